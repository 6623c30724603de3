"""deploy/nocturnal/workers.yaml, with an application whose image has no C library."""

import noctua
import pytest
from test_chart_runs import SPEC, group, wait_until  # noqa: F401

EAST, WEST = "us-east-1", "us-west-2"
APPLICATION = r"""
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(int argc, char **argv) {
    printf("%s in epoch %s\n", argv[1], getenv("NOCTUA_EPOCH"));
    fflush(stdout);
    return strcmp(argv[1], "scheduler") == 0 ? pause() : 0;
}
"""


def kubectl(group, region, words):
    return group.shell(f"kubectl -n {region} {words}", check=False)


def run_job(group, region, name):
    """Returns the log of a job that has succeeded."""
    kubectl(group, region, f"create job {name} --from=cronjob/invoices")
    assert "condition met" in kubectl(group, region, f"wait job/{name} --for=condition=Complete --timeout=120s")
    return kubectl(group, region, f"logs job/{name} -c invoices")


@pytest.mark.parametrize("group", ["work"], indirect=True)
def test_the_scheduler_and_the_cron_job_follow_a_switchover(cluster, group):
    group.shell("cc -static -x c -o nocturnal -", text=APPLICATION)
    cluster.import_image("localhost/app:v41", [group.directory / "nocturnal"], ["nocturnal"])
    group.start()
    group.shell("noctuactl spec apply -",
                text=SPEC.replace("GROUP", "work").replace("confirm: 3s", "confirm: 3s, lease: 20s"))
    manifest = (noctua.ROOT / "deploy/nocturnal/workers.yaml").read_text()
    for old, new in [("registry.nocturnal.com", "localhost"), ("- nocturnal\n", "- shop\n"),
                     (".nocturnal.com", ".work.test"), ("--node=", "--node=http.")]:
        manifest = manifest.replace(old, new)
    for region in (EAST, WEST):
        cluster.apply("v1", "Namespace", {"name": region, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
        group.shell(f"kubectl -n {region} apply -f -", text=manifest.replace("REGION", region))

    def log(region):
        return kubectl(group, region, "logs deployment/scheduler -c scheduler")

    wait_until(lambda: "scheduler in epoch 1" in log(EAST) and "waits for the lease" in log(WEST), "east works")
    assert "send-invoices in epoch 1" in run_job(group, EAST, "first")
    assert "another region is active" in run_job(group, WEST, "first") and "scheduler in" not in log(WEST)

    group.shell(f"noctuactl switchover shop --to {WEST} --yes --wait")
    assert "the command has ended" in log(EAST)
    wait_until(lambda: "scheduler in epoch 2" in log(WEST), "west works")
    assert "send-invoices in epoch 2" in run_job(group, WEST, "second")
    assert "another region is active" in run_job(group, EAST, "second") and log(EAST).count("scheduler in") == 1
    group.shell(f"kubectl delete namespace {EAST} {WEST} --wait=false")

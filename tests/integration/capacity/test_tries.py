"""A try raises the standby, checks it and lowers it again. No lowering empties a region that has users."""

import contextlib
import threading

import mongod
import noctua
import pytest
from conftest import running_group, running_world
from regional_apis import RegionalApis

pytestmark = pytest.mark.slow

EAST, WEST = "us-east-1", "us-west-2"
APP = "deployments/nocturnal/app"
CAPACITY = """    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: app}
        replicas: 4
        standby: 0
        ready_within: 10s
"""
WEEKLY = """    runbooks:
      weekly: [try: standby, run: smoke.sh]
"""


def install_smoke_test(group):
    program = group.directory / "bin" / "smoke.sh"
    program.parent.mkdir(mode=0o755)
    program.write_text(f'#!/bin/sh\necho "tested $NOCTUA_TO"\ntest ! -e {group.directory}/fails\n')
    program.chmod(0o755)
    for node in group.nodes.values():
        node.write_config(more=f"programs: {program.parent}")


@contextlib.contextmanager
def cold(tmp_path, extra=""):
    """The standby keeps an autoscaler, which Kubernetes ignores while there are no pods."""
    with running_world(tmp_path / "world", "--kubernetes") as world:
        world.kubernetes(EAST, object=APP, create={"replicas": 4})
        world.kubernetes(WEST, object=APP, create={"replicas": 0}, ready_ms=1500)
        world.kubernetes(WEST, object="horizontalpodautoscalers/nocturnal/app", create={
            "minReplicas": 1, "maxReplicas": 9,
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "app"}})
        with running_group(tmp_path / "group", world, install_smoke_test) as group:
            group.wait_for_level()
            adopt_cold(group, extra)
            yield group


def adopt_cold(group, extra):
    spec = group.spec_text(extra=CAPACITY + extra)
    group.apply_spec(spec.replace("        rise: 2\n", "        rise: 2\n        standby: skip\n"))
    group.adopt()
    wait_until_may_try(group)


def wait_until_may_try(group):
    def preview(check):
        return group.ctl("capacity", "nocturnal", "--try", "--dry-run", check=check)

    try:
        noctua.wait_until(lambda: preview(False).returncode == 0, 30, "a try may begin")
    except noctua.TimedOut:
        preview(True)


def run_try(group, *options):
    wait_until_may_try(group)
    done = group.ctl("capacity", "nocturnal", "--try", "--yes", *options, check=False)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def copies(group):
    return group.world.control("GET", f"/kubernetes/{WEST}")["objects"][APP]["spec"]["replicas"]


def row_of_try(group):
    return next(row for row in group.ask("ready", "nocturnal", check=False)["rows"] if row["what"] == "try")


def test_a_try_finds_a_fault_and_passes_when_it_is_mended(tmp_path):
    with cold(tmp_path) as group:
        assert row_of_try(group)["result"] == "warning"
        assert "+ scale-up" in group.ctl("status", check=False).stdout
        group.world.region(f"{WEST}/http", "status:503")
        status, said = run_try(group, "--wait")
        assert status != 0 and "all copies are ready, but the checks don't pass: api" in said, said
        assert copies(group) == 0 and row_of_try(group)["result"] == "FAIL"

        group.world.region(f"{WEST}/http", "up")
        status, said = run_try(group, "--wait")
        assert status == 0 and "with 4 copies in" in said, said
        assert copies(group) == 0 and row_of_try(group)["result"] == "pass"
        assert "+ scale-up" not in group.ctl("status", check=False).stdout
        assert group.world.dig() == [noctua.ADDRESSES[EAST]]
        assert [move["kind"] for move in group.ask("history")["moves"]] == ["try", "adopt"]


def test_a_try_names_the_tool_that_resets_the_count(tmp_path):
    with cold(tmp_path) as group:
        group.world.kubernetes(WEST, object=APP, undo={"replicas": 0, "after_ms": 700})
        status, said = run_try(group, "--wait")
        assert status != 0 and "set back by argocd" in said.partition("Result:")[2], said


def test_a_runbook_tests_the_raised_standby(tmp_path):
    with cold(tmp_path, WEEKLY) as group:
        group.ctl("run", "nocturnal", "weekly", "--yes", "--wait")
        assert f"tested {WEST}" in group.ctl("runs", group.ask("runs")["runs"][0]["number"]).stdout
        wait_until_may_try(group)
        assert copies(group) == 0
        (group.directory / "fails").touch()
        assert group.ctl("run", "nocturnal", "weekly", "--yes", "--wait", check=False).returncode != 0
        noctua.wait_until(lambda: copies(group) == 0, 30, "the standby is lowered")


def test_the_next_leader_lowers_the_standby(tmp_path):
    with cold(tmp_path) as group:
        run_try(group)
        noctua.wait_until(lambda: copies(group) == 4, 20, "the standby is raised")
        group.leader().kill()
        noctua.wait_until(lambda: copies(group) == 0, 60, "the standby is lowered")
        group.revive()


def test_a_failover_takes_over_from_a_try(tmp_path):
    with cold(tmp_path) as group:
        group.world.kubernetes(WEST, object=APP, ready_ms=6000)
        run_try(group)
        group.world.region(EAST, "refuse")
        group.wait_for_active(WEST)
        group.wait_for_end()
        assert copies(group) == 4 and group.detail()["owed_lowering"] is None


def test_a_region_to_which_dns_leads_is_not_lowered(tmp_path):
    with cold(tmp_path) as group:
        group.world.kubernetes(WEST, object=APP, ready_ms=4000)
        run_try(group)
        group.world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "TTL": 60, "Type": "A",
                                  "Values": [noctua.ADDRESSES[WEST]]}})
        noctua.wait_until(lambda: "DNS records send users to" in (group.detail()["owed_lowering"] or ""), 40,
                          "Noctua's own lowering is refused")
        done = group.ctl("capacity", "nocturnal", "--standby", "--yes", check=False)
        assert done.returncode == 3 and "can't be lowered" in done.stderr, done
        assert copies(group) == 4


def test_a_drill_sends_no_user_to_a_broken_standby_beside_mongodb(tmp_path):
    with mongod.running(tmp_path / "set", "world-4.4", [EAST, WEST, "eu-west-1"]) as replica_set, \
            cold(tmp_path, f"    mongo: {{uri: '{replica_set.uri}'}}\n") as group:
        group.world.region(f"{WEST}/http", "status:503")
        noctua.wait_until(lambda: group.ctl("switchover", "nocturnal", "--yes", check=False).returncode == 0, 40,
                          "the drill begins")
        assert group.wait_for_end(60)["result"] != "done"
        assert copies(group) == 4 and group.world.dig() == [noctua.ADDRESSES[EAST]]


class LateLowerings(RegionalApis):
    def __init__(self):
        super().__init__()
        self.is_sent, self.arrives, self.has_arrived = threading.Event(), threading.Event(), threading.Event()

    def answer(self, api, region, action, request):
        if action != "UpdateService" or request["desiredCount"] > 0:
            return super().answer(api, region, action, request)
        self.is_sent.set()
        self.arrives.wait(120)
        reply = super().answer(api, region, action, request)
        self.has_arrived.set()
        return reply


def test_tasks_that_a_late_lowering_has_stopped_are_asked_for_again(tmp_path, world):
    def use(group):
        group.environment.update(aws.environment)

    with LateLowerings() as aws, running_group(tmp_path / "group", world, use, inspect="200ms") as group:
        aws.desired[EAST, "api"] = aws.desired[WEST, "api"] = 8
        group.wait_for_level()
        group.apply_spec(extra="    capacity:\n      api: {ecs: {cluster: a, service: api}, replicas: 8, standby: 0}\n")
        group.adopt()
        group.wait_for_health()
        group.ctl("capacity", "nocturnal", "--standby", "--yes")
        assert aws.is_sent.wait(30)
        world.region(EAST, "refuse")
        group.wait_for_active(WEST)
        group.wait_for_end()
        aws.arrives.set()
        assert aws.has_arrived.wait(10)
        noctua.wait_until(lambda: aws.desired[WEST, "api"] == 8, 30, "the tasks are asked for again")

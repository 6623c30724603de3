"""The Helm chart's pods at work, under the Pod Security level `restricted`."""

import base64
import contextlib
import json

import cert_manager
import manual
import name_servers
import noctua
import pytest
import released
import yaml

CHART = "deploy/helm/noctua"
CHART_LINE = manual.examples(manual.section(manual.read("operate.md"), "Upgrade"), "sh")[1]
RECOVERY_LINES = manual.examples(manual.section(manual.read("operate.md"), "The quorum is lost for good"), "sh")[1]
REGIONS = {"n1": "us-east-1", "n2": "us-west-2", "n3": "eu-west-1", "n4": "us-east-1"}
FIRST = ["n1", "n2", "n3"]
# The nodes' HTTP ports stand for the application.
SPEC = """
version: 1
regions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}
services:
  shop:
    mode: auto
    home: us-east-1
    policy: {confirm: 3s}
    checks:
      port: {url: {us-east-1: "tcp://http.n1.GROUP.test:7602", us-west-2: "tcp://http.n2.GROUP.test:7602"}}
"""
DNS = """\
    dns:
      - zone: go.test
        server: SERVER
        server_region: eu-west-1
        key: file:noctua.key
        records:
          shop.go.test:
            cname: {us-east-1: east.example.test, us-west-2: west.example.test}
"""


def wait_until(condition, what):
    return noctua.wait_until(condition, 120, what)


class Group:
    """Each node is the release `noctua` in the namespace GROUP-NODE."""

    def __init__(self, cluster, directory, name):
        self.cluster, self.directory, self.name = cluster, directory, name
        self.members = FIRST
        self.zone = None  # the name server of the service's record, if it has one
        (directory / "deploy").symlink_to(noctua.ROOT / "deploy")
        self.shell(f"noctuactl pki init {name}; noctuactl pki issue user alice --role admin --out alice")

    def shell(self, commands, node=None, **options):
        """In the commands, the namespace `noctua` stands for that of the node."""
        return self.cluster.shell(commands.replace("-n noctua ", f"-n {self.name}-{node} "), cwd=self.directory,
                                  NOCTUA_TLS="alice", **options,
                                  NOCTUA_ENDPOINTS=",".join(f"{n}.{self.name}.test:7601" for n in self.members))

    def ask(self, command):
        """The JSON answer, or {}."""
        with contextlib.suppress(ValueError):
            return json.loads(self.shell(f"noctuactl {command} -o json 2>/dev/null", check=False))
        return {}

    def write_values(self, node, tag="latest", first_start="bootstrap", **more):
        config = {"cluster": self.name, "node": node, "region": REGIONS[node], "first_start": first_start,
                  "peers": {n: f"{n}.{self.name}.test:7600" for n in self.members}, "control": ["10.88.0.1:6443"]}
        (self.directory / f"{node}.yaml").write_text(yaml.safe_dump({
            "image": {"repository": "localhost/noctua", "tag": tag}, "config": config,
            "peerService": {"type": "ClusterIP"},  # `helm --wait` would wait for a load balancer
            "env": [{"name": "AWS_EC2_METADATA_DISABLED", "value": "true"}], **more}))

    def add_namespace(self, node):
        """With the node's Secret, as `noctuactl pki` writes its files."""
        self.cluster.apply("v1", "Namespace", {"name": f"{self.name}-{node}",
                                               "labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
        self.shell(f"noctuactl pki issue node {node} --out {node}-tls\n"
                   f"kubectl -n noctua create secret generic noctua-tls --from-file={node}-tls", node)
        if self.zone:
            self.shell("kubectl -n noctua create secret generic noctua-secrets "
                       f"--from-file=noctua.key={self.zone.key_file}", node)

    def install(self, node, chart=CHART):
        self.cluster.add_volume()
        self.shell(f"helm install noctua {chart} -n noctua -f {node}.yaml", node)
        self.cluster.add_name(f"{node}.{self.name}.test", f"{self.name}-{node}", "noctua-peers")
        self.cluster.add_name(f"http.{node}.{self.name}.test", f"{self.name}-{node}", "noctua")

    def start(self, chart=CHART, **values):
        for node in FIRST:
            self.add_namespace(node)
            self.write_values(node, **values)
            self.install(node, chart)
        self.wait_for_nodes()
        spec = SPEC.replace("GROUP", self.name) + (DNS.replace("SERVER", self.zone.endpoint) if self.zone else "")
        self.shell("noctuactl spec apply -; noctuactl adopt shop --yes --wait", text=spec)
        wait_until(lambda: self.ask("ready shop").get("ready"), "a failover would work")

    def wait_for_nodes(self):
        def voters():
            return {row["name"] for row in self.ask("nodes").get("nodes", [])
                    if row["role"] in ("leader", "follower") and row["link"]}

        wait_until(lambda: voters() == set(self.members), f"{self.members} are the group")
        for node in self.members:
            self.shell("kubectl -n noctua wait pod/noctua-0 --for=condition=Ready --timeout=120s", node)

    def log(self, node):
        return self.shell("kubectl -n noctua logs noctua-0", node, check=False)

    def routes_to(self, node, region):
        with contextlib.suppress(OSError):
            return noctua.http_request(f"http.{node}.{self.name}.test:7602", "GET",
                                       f"/services/shop/regions/{region}/active")[0] == 200
        return False


@pytest.fixture
def group(cluster, tmp_path, request):
    group = Group(cluster, tmp_path, request.param)
    yield group
    # pytest shows this output only after a failure.
    print(cluster.shell("kubectl get pods -A; kubectl get events -A --field-selector type=Warning | tail", False))
    for node in group.members:
        print(group.log(node)[-2500:])
        group.shell("helm uninstall noctua -n noctua --no-hooks", node, check=False)


def renew(group):
    """A Secret of cert-manager takes the place of the first one, and later gets a bad key."""
    def replace(files):
        data = {name: base64.b64encode(content).decode() for name, content in files.items()}
        group.shell("kubectl -n noctua replace -f -", "n2", text=json.dumps(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "noctua-tls"}, "data": data}))

    pki = group.directory / "pki"
    files = {**cert_manager.secret(pki, f"{group.name}/node/n2"), "crl.pem": (pki / "crl.pem").read_bytes()}
    replace({**files, "tls.key": (group.directory / "n2-tls" / "node.key").read_bytes()})
    wait_until(lambda: "tls.key doesn't belong to tls.crt" in json.dumps(group.ask("status")), "status names the key")
    replace(files)
    wait_until(lambda: ("n2", 89) in [(row["name"], row["certificate_days"])
                                      for row in group.ask("nodes").get("nodes", [])], "n2 has the new certificate")
    assert group.log("n2").count("node_started") == 1 and "certificates_reloaded" in group.log("n2")


def fail_over(group):
    assert group.zone.query("shop.go.test", "CNAME") == ["east.example.test."]
    group.shell("kubectl -n noctua scale statefulset noctua --replicas=0", "n1")
    wait_until(lambda: group.routes_to("n2", "us-west-2") and group.routes_to("n3", "us-west-2"), "the failover")
    wait_until(lambda: group.zone.query("shop.go.test", "CNAME") == ["west.example.test."], "the record has changed")


def lose_volume(group):
    """n1 returns without its volume, and is replaced as docs/topics/kubernetes.md#operate says."""
    group.cluster.add_volume()
    group.shell("kubectl -n noctua delete pvc data-noctua-0; kubectl -n noctua scale statefulset noctua --replicas=1",
                "n1")
    wait_until(lambda: "has the group's data" in group.shell("kubectl -n noctua get pod noctua-0 -o json", "n1",
                                                             check=False), "the empty node stops, and says why")
    group.members = [*FIRST, "n4"]
    for node in ("n2", "n3"):
        group.write_values(node)
        group.shell(f"helm upgrade noctua {CHART} -n noctua -f {node}.yaml --wait", node)
    group.shell("helm uninstall noctua -n noctua --wait; kubectl -n noctua delete pvc data-noctua-0", "n1")
    group.add_namespace("n4")
    group.write_values("n4", first_start="join")
    group.install("n4")
    wait_until(lambda: any(row["name"] == "n4" and row["link"] for row in group.ask("nodes").get("nodes", [])),
               "n4 has a link")
    group.shell("noctuactl nodes replace n1 n4")
    group.members = ["n2", "n3", "n4"]
    group.wait_for_nodes()
    wait_until(lambda: group.routes_to("n4", "us-west-2"), "n4 knows the move")


@pytest.mark.parametrize("group", ["new"], indirect=True)
def test_install_renewal_failover_and_lost_volume(group):
    with name_servers.Knot(group.directory / "knot", "go.test", address="10.88.0.1", port=5300,
                           records=["shop CNAME east.example.test."]) as group.zone:
        group.start(networkPolicy={"enabled": True})
        renew(group)
        fail_over(group)
        lose_volume(group)


@pytest.mark.parametrize("group", ["lost"], indirect=True)
def test_the_documented_recovery(group):
    group.start()
    group.shell("noctuactl veto shop --reason kept; noctuactl backup noctua.backup")
    for node in ("n2", "n3"):
        group.shell("helm uninstall noctua -n noctua --wait", node)
    group.members = ["n1"]
    restore = "sh -c 'rm -r /var/lib/noctua/*; noctuad restore /tmp/noctua.backup --yes'"
    copy = "kubectl -n noctua exec -i noctua-0 -- sh -c 'cat >/tmp/noctua.backup' <noctua.backup\n"
    for lines in (RECOVERY_LINES.replace("noctuad recover", "noctuad recover --yes"),
                  RECOVERY_LINES.replace("kubectl", copy + "kubectl").replace("noctuad recover", restore)):
        assert "n1 is now a new group" in group.shell(lines, "n1")
        group.wait_for_nodes()
        group.shell("noctuactl adopt shop --to us-east-1 --yes --wait")
        wait_until(lambda: group.routes_to("n1", "us-east-1"), "n1 names the active region")
        assert [row["reason"] for row in group.ask("status shop")["overrides"]] == ["kept"]


@pytest.mark.parametrize("group", ["old"], indirect=True)
def test_the_documented_upgrade_from_the_last_release(group):
    group.start(released.chart(group.directory / "released"), tag="released")
    group.shell("noctuactl veto shop --reason 'its pods stand for the application'")
    assert group.ask("version")["feature_level"] < noctua.FEATURE_LEVEL
    for node in FIRST:
        group.write_values(node)
        said = group.shell(CHART_LINE.replace("n1", node), node)
        assert f"{node} can stop now" in said and "has been upgraded" in said
        # `--wait` has waited for the new pod. Otherwise the next line might still find the old one.
        pod = json.loads(group.shell("kubectl -n noctua get pod noctua-0 -o json", node))
        assert pod["spec"]["containers"][0]["image"].endswith(":latest")
        assert pod["status"]["containerStatuses"][0]["ready"]
    wait_until(lambda: group.ask("version").get("feature_level") == noctua.FEATURE_LEVEL, "the new feature level")
    group.wait_for_nodes()
    assert "its pods stand for the application" in json.dumps(group.ask("status shop"))
    assert all(group.routes_to(node, "us-east-1") for node in FIRST)


# --- deploy/nocturnal/workers.yaml, with an application whose image has no C library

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
        cluster.apply("v1", "Namespace", {"name": region,
                                          "labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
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

"""Replica sets as operators and Atlas expose them: members with split-horizon names, and Atlas's region tags.

Each process has its own /etc/hosts and asks no name server. The members and node n3 are inside the cluster, and know
only the names of the config. The nodes n1 and n2 are outside, and know only the names of the horizon.
"""

import contextlib

import mongod
import noctua
import pytest
from conftest import running_group
from test_mongo_forced import readmit
from test_mongo_steer import wait_for_set
from test_mongo_watch import openssl
from test_network import can_have_views, unshare

EAST, WEST, EU = noctua.REGIONS
ATLAS = ["US_EAST_1", "US_WEST_2", "EU_WEST_1"]
INSIDE, OUTSIDE = "db.inside.test", "db.outside.test"

pytestmark = [pytest.mark.real, pytest.mark.slow, pytest.mark.parametrize("version", mongod.VERSIONS)]


def knowing(folder, name):
    """A wrapper for a process that can resolve only this name."""
    if not can_have_views():
        pytest.skip("no mount namespaces here")
    (folder / name).write_text(f"127.0.0.1 localhost {name}\n")
    (folder / "nsswitch.conf").write_text("hosts: files\n")
    script = 'mount --bind "$0" /etc/hosts && mount --bind "$1" /etc/nsswitch.conf && shift && exec "$@"'
    return [*unshare(), "sh", "-c", script, str(folder / name), str(folder / "nsswitch.conf")]


def outside(member):
    return f"{OUTSIDE}:{member.port}"


class SetWithHorizons(mongod.ReplicaSet):
    """Servers tell horizons apart by the name in the TLS handshake, so horizons need TLS."""

    def __init__(self, folder, version, **options):
        self.ca = folder / "ca.pem"
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", folder / "key", "-out", self.ca,
                "-subj", "/O=test/CN=db", "-addext", f"subjectAltName=IP:127.0.0.1,DNS:{INSIDE},DNS:{OUTSIDE}")
        (folder / "server.pem").write_text(self.ca.read_text() + (folder / "key").read_text())
        arguments = ["--tlsMode", "requireTLS", "--tlsCertificateKeyFile", folder / "server.pem",
                     "--tlsCAFile", self.ca, "--tlsAllowConnectionsWithoutCertificates"]
        super().__init__(folder / "set", version, ATLAS, arguments=arguments,
                         connection={"tls": True, "tlsCAFile": str(self.ca)}, **options)
        for member in self.members:
            member.host = f"{INSIDE}:{member.port}"
            member.process.arguments = [*knowing(folder, INSIDE), *member.process.arguments]

    def config(self):
        config = super().config()
        for entry, member in zip(config["members"], self.members):
            entry["horizons"] = {"outside": outside(member)}
        return config


@contextlib.contextmanager
def on_both_sides(folder, world, version, steer, **options):
    """The `uri` names only the east's member, once for each side."""
    def prepare(group):
        for name, node in group.nodes.items():
            node.wrapper = knowing(folder, INSIDE if name == "n3" else OUTSIDE)

    mongod.program(version)
    replica_set = SetWithHorizons(folder, version, **options)
    try:
        east = replica_set.start().members[0]
        with running_group(folder / "group", world, prepare, inspect="1s") as group:
            group.wait_for_level()
            group.apply_spec(extra=f"""    mongo:
      uri: mongodb://{outside(east)},{east.host}/?replicaSet=rs0&tlsCAFile={replica_set.ca}
      steer: {steer}
      write_check: nocturnal.noctua
      interval: 1s
      timeout: 900ms
      fall: 10
""")
            wait_for_set(group)
            group.adopt()
            group.wait_for_health()
            yield group, replica_set
    finally:
        replica_set.end()


def let_lead(group, name):
    def leads():
        group.ctl("transfer-leader", name, check=False)
        return group.wait_for_leader().name == name

    noctua.wait_until(leads, 30, f"{name} leads")


def switchover(group, region):
    noctua.wait_until(lambda: group.ctl("plan", "nocturnal", "--to", region, check=False).returncode == 0, 30,
                      "the gates are open")
    group.ctl("switchover", "nocturnal", "--to", region, "--yes", "--wait", "60", timeout=90)
    assert group.wait_for_end()["result"] == "done"


def reaches_all(node):
    return 'noctua_mongo_members_answering{service="nocturnal"} 3' in node.get("/metrics")[1]


def test_a_config_is_steered_from_both_sides(tmp_path, world, version):
    with on_both_sides(tmp_path, world, version, "config") as (group, replica_set):
        east, west, eu = replica_set.members
        shown = group.detail()["mongo"]["members"]
        assert [(row["host"], row["region"]) for row in shown] == [(east.host, EAST), (west.host, WEST), (eu.host, EU)]
        noctua.wait_until(lambda: all(map(reaches_all, group.nodes.values())), 20, "every node reaches all members")
        noctua.wait_until(lambda: f",{west.host}/?" in group.ask("plan", "nocturnal", "--shell")["script"], 20,
                          "the script finds the set without the east")
        let_lead(group, "n3")
        switchover(group, WEST)
        assert west.says_writable()
        let_lead(group, "n1")
        noctua.wait_until(lambda: not [row for row in group.ask("ready", "nocturnal", check=False)["rows"]
                                       if "mongo" in row["what"] and row["result"] != "pass"], 30, "`ready` passes")

        world.region(WEST, "refuse")
        west.kill()
        eu.kill()
        words = ("nocturnal", "--to", EAST, "--declare-dead", f"{WEST},{EU}", "--skip", "replication_lag")
        noctua.wait_until(lambda: group.ctl("plan", *words, check=False).returncode == 0, 60, "there is a plan")
        group.ctl("failover", *words, "--reason", "INC-1", "--yes", "--wait", "60", timeout=90)
        assert group.wait_for_end()["result"] == "done" and east.says_writable()

        # The node forgets the members that were left out. Their outside names are in the group's state.
        group.nodes["n1"].kill()
        group.nodes["n1"].start()
        eu.start_and_wait()
        let_lead(group, "n1")
        readmit(group, replica_set, eu)
        config = east.command("replSetGetConfig")["config"]
        assert [(m["host"], m["horizons"]) for m in config["members"]] == [
            (m.host, {"outside": outside(m)}) for m in (east, eu)]


def test_a_failover_from_outside_after_a_restart(tmp_path, world, version):
    """The only member of the `uri` dies with the east, so the nodes outside need the horizons in the roster."""
    with on_both_sides(tmp_path, world, version, "primary", priorities=[2, 1, 0]) as (group, replica_set):
        east, west, _ = replica_set.members
        noctua.wait_until(lambda: any(node.logged("mongo_members_stored") for node in group.nodes.values()), 20,
                          "the roster is stored")
        for node in group.nodes.values():
            node.kill()
        world.region(EAST, "refuse")
        east.kill()
        group.nodes["n1"].start()
        group.nodes["n2"].start()
        group.wait_for_leader()
        words = ("nocturnal", "--to", WEST, "--skip", "replication_lag", "--reason", "INC-1", "--yes")
        noctua.wait_until(lambda: group.ctl("failover", *words, check=False).returncode == 0, 60, "the gates are open")
        assert group.wait_for_end(60)["result"] == "done" and west.says_writable()
        assert [row["trouble"] for row in group.detail()["mongo"]["members"]] == ["refused", None, None]
        group.revive()

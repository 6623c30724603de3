"""Noctua counts votes and majority writes as a real server does, and says what a server is."""

import signal

import mongod
import noctua
import pytest
from test_mongo_move import EAST, EU, WEST, section

pytestmark = [pytest.mark.slow, pytest.mark.real, pytest.mark.parametrize("version", mongod.VERSIONS)]

KINDS = {
    "v": {},
    "p": {"priority": 0},
    "h": {"priority": 0, "hidden": True},
    "d": {"priority": 0, "hidden": True, "secondaryDelaySecs": 3600},
    "n": {"priority": 0, "votes": 0},
    "a": {"arbiterOnly": True},
}
# The members besides the first one, a letter of KINDS each.
SHAPES = ["v", "a", "n", "vv", "va", "vd", "vn", "aa", "vvv", "vva", "van", "vhp", "vaa", "vvvv", "vvva", "vvaa",
          "vvdn", "vvvvv", "vvvaa", "vvvvvv", "vvvvva", "vvvaaa", "vphdann", "vvvvvvnnnnnnnnnnnn"]
SEVERAL_ARBITERS = ["--setParameter", "allowMultipleArbiters=true"]


def shown(group):
    return (group.detail() or {}).get("mongo") or {}


def column(group, key):
    return [member[key] for member in shown(group).get("members", [])]


def reconfigure(member, change, **more):
    config = member.command("replSetGetConfig")["config"]
    change(config["members"])
    member.command("replSetReconfig", {**config, "version": config["version"] + 1}, **more)


def expect_the_servers_counts(group, member, shape):
    status = member.command("replSetGetStatus")
    version = member.command("replSetGetConfig")["config"]["version"]
    ours = noctua.wait_until(lambda: (s := shown(group)).get("config_version") == version and s, 30, f"{shape} is read")
    assert ours["voters"] == status["votingMembersCount"], shape
    assert ours["write_majority"] == status["writeMajorityCount"], shape
    return ours


def test_counts_of_many_shapes(bare_group, tmp_path, version):
    """A server counts by its config alone, so one server is enough: the other members never run."""
    ports = noctua.free_ports(max(map(len, SHAPES)))
    with mongod.running(tmp_path / "set", version, [EAST], arguments=SEVERAL_ARBITERS) as replica_set:
        first = replica_set.members[0]
        first.command("setDefaultRWConcern", defaultWriteConcern={"w": 1})
        bare_group.apply_spec(extra=section(replica_set))

        def document(kind, place):
            return {"_id": place + 1, "host": f"127.0.0.1:{ports[place]}", **KINDS[kind]}

        def keep_the_first(members):
            del members[1:]

        for place, kind in enumerate("vnphd"):  # none of them ends its first sync
            reconfigure(first, lambda members: members.append(document(kind, place)))
            ours = expect_the_servers_counts(bare_group, first, f"{kind}, just added")
            assert [m["host"] for m in ours["members"] if m["votes"]] == [first.host]
        for shape in SHAPES:
            reconfigure(first, keep_the_first, force=True)  # no member may change its kind
            others = [document(kind, place) for place, kind in enumerate(shape)]
            reconfigure(first, lambda members: members.extend(others), force=True)
            expect_the_servers_counts(bare_group, first, shape)


@pytest.mark.parametrize("trouble,words", [("no_replica_set", "without --replSet"), ("mongos", "is a mongos")])
def test_a_server_of_no_replica_set(bare_group, tmp_path, version, trouble, words):
    arguments = ["--configsvr"] if trouble == "mongos" else []
    with mongod.running(tmp_path / "set", version, [EAST], arguments=arguments) as replica_set:
        server = replica_set.add_mongos() if trouble == "mongos" else replica_set.add_standalone()
        bare_group.apply_spec(extra=section(replica_set).replace(replica_set.members[0].host, server.host))
        noctua.wait_until(lambda: column(bare_group, "trouble") == [trouble], 60, "status tells")
        adopt = bare_group.ctl("adopt", "nocturnal", "--yes", "--wait", "30", check=False)
        assert adopt.returncode != 0 and words in adopt.stdout + adopt.stderr, adopt


def test_a_member_that_shuts_down(bare_group, tmp_path, version):
    """For 15 s the server refuses every hello, which the driver reports as a refused login."""
    with mongod.running(tmp_path / "set", version, [EAST, WEST, EU]) as replica_set:
        witness = replica_set.members[2]
        bare_group.apply_spec(extra=section(replica_set))
        noctua.wait_until(lambda: column(bare_group, "state").count("SECONDARY") == 2, 60, "all are well")
        witness.process.signal(signal.SIGTERM)

        def troubles():
            return {e["trouble"] for node in bare_group.nodes.values() for e in node.events()
                    if e["event"] == "mongo_member"}

        noctua.wait_until(lambda: "refused" in troubles(), 90, "it has ended")
        assert "shutting_down" in troubles() and "auth" not in troubles(), troubles()

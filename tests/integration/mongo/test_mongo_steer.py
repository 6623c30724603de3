"""Replica sets that have other writers: an operator that restores the config, or a second service."""

import contextlib
import json
import threading

import mongod
import noctua
import pymongo.errors
import pytest
from conftest import running_group
from test_mongo_move import OUTLASTS_ELECTIONS, Writer, config_of_set, section, steps
from test_pages import paged, wait_for

EAST, WEST, EU = THREE = noctua.REGIONS
# Only the members in the two serving regions can be elected, and neither takes the primary back.
EQUAL = [1, 1, 0]


def put_members(member, config, members):
    config.pop("term", None)
    member.command("replSetReconfig", {**config, "members": members, "version": config["version"] + 1})


class Operator:
    """Writes its own members into the config whenever they differ, as Kubernetes operators do."""

    def __init__(self, replica_set):
        self.replica_set = replica_set
        self.wanted = config_of_set(replica_set)["members"]
        self.dead = []
        self.looks = self.repairs = 0
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.stopping.wait(0.3):
            primary = self.replica_set.primary(self.dead)
            with contextlib.suppress(pymongo.errors.PyMongoError):
                if primary is not None:
                    config = primary.command("replSetGetConfig")["config"]
                    if config["members"] != self.wanted:
                        self.repairs += 1
                        put_members(primary, config, self.wanted)
                    self.looks += 1

    def wait_for_a_look(self):
        looks = self.looks
        noctua.wait_until(lambda: self.looks > looks + 1, 30, "the operator looks at the config")

    def end(self):
        self.stopping.set()
        self.thread.join(20)


def wait_for_set(group, name="nocturnal"):
    def knows_all():
        members = (group.detail(name)["mongo"] or {}).get("members", [])
        return len(members) == 3 and all(m["lag_ms"] is not None for m in members)

    noctua.wait_until(knows_all, 40, f"the set of {name} is known")


def ready_row(group, what, name="nocturnal"):
    rows = json.loads(group.ctl("ready", name, "-o", "json", check=False).stdout)["rows"]
    return next((row for row in rows if row["what"] == what), None)


def wait_for_fence_row(group, words, name="nocturnal"):
    def says_so():
        row = ready_row(group, "mongo fence", name)
        return row if words in row["value"] else None

    return noctua.wait_until(says_so, 30, f"`ready` says of the fence: {words}")


@pytest.mark.slow
@pytest.mark.real
@pytest.mark.parametrize("version", mongod.VERSIONS)
def test_primary_beside_an_operator(bare_group, world, tmp_path, version):
    """Only the east can be elected at first, so the first primary is known; the operator's config
    lets the west stand, too. After the west has died, only the east can be elected."""
    group = bare_group
    with mongod.running(tmp_path / "set", version, THREE, priorities=[1, 0, 0], election_ms=10000,
                        far=True) as replica_set, contextlib.ExitStack() as stack:
        east, west, _ = replica_set.members
        config = config_of_set(replica_set)
        put_members(east, config, [{**m, "priority": p} for m, p in zip(config["members"], EQUAL)])
        version_before = config_of_set(replica_set)["version"]
        operator = Operator(replica_set)
        stack.callback(operator.end)
        writer = Writer(replica_set)
        stack.callback(writer.end)
        group.wait_for_level()
        group.apply_spec(extra=section(replica_set, OUTLASTS_ELECTIONS + "      steer: primary\n"))
        wait_for_set(group)
        group.adopt()
        group.wait_for_health()
        assert ready_row(group, "mongo fence") is None and ready_row(group, "mongo priorities") is None

        # With equal priorities, only Noctua's promotion moves the primary.
        noctua.wait_until(lambda: group.ctl("plan", "nocturnal", "--to", WEST, check=False).returncode == 0,
                          30, "the gates are open")
        group.ctl("switchover", "nocturnal", "--to", WEST, "--yes", "--wait", "60", timeout=90)
        assert steps(group.wait_for_end()) == dict.fromkeys(["promote", "write", "switch", "dns"], "done")
        assert west.says_writable()
        with west.client(w=3, wTimeoutMS=30000) as client:  # the old primary follows the new one
            client.app.followed.insert_one({})
        group.wait_for_health()

        writer.wait_for_more()
        operator.dead.append(west)
        world.region(WEST, "refuse")
        west.kill()
        group.wait_for_active(EAST, seconds=60)
        assert group.wait_for_end()["result"] == "done"
        writer.wait_for_more()
        operator.wait_for_a_look()
        assert east.says_writable() and writer.lost() == []
        assert operator.repairs == 0
        assert east.command("replSetGetConfig")["config"]["version"] == version_before


@pytest.mark.slow
def test_a_fence_that_vanishes(tmp_path, world):
    """The next regular read of the targets is an hour away."""
    with running_group(tmp_path / "group", world, inspect="1h") as group, \
            mongod.running(tmp_path / "set", "world-4.4", THREE, election_ms=10000) as replica_set:
        in_the_file = config_of_set(replica_set)["members"]
        group.wait_for_level()
        group.apply_spec(mode="advise", extra=section(replica_set))
        wait_for_set(group)
        for advice in "noctuactl adopt nocturnal", "`steer: primary`":
            group.adopt()
            wait_for_fence_row(group, "as it should be")
            put_members(replica_set.members[0], config_of_set(replica_set), in_the_file)
            row = wait_for_fence_row(group, "gone")
            assert row["result"] == "FAIL" and advice in row["value"], row


def two_services(world, replica_set, steer_of_admin):
    def service(steer):
        check = {"url": {r: world.service_url(r) for r in (EAST, WEST)}, "interval": "300ms", "timeout": "250ms"}
        return {"mode": "advise", "home": EAST, "targets": [WEST], "checks": {"api": check},
                "mongo": {"uri": replica_set.uri, "write_check": "nocturnal.noctua", "interval": "500ms",
                          "timeout": "400ms", "steer": steer}}

    return json.dumps({"version": 1, "regions": {EAST: {}, WEST: {}, EU: {"role": "witness"}},
                       "services": {"nocturnal": service("config"), "admin": service(steer_of_admin)}})


@pytest.mark.slow
def test_two_services_share_a_set(bare_group, world, tmp_path):
    group = bare_group
    with mongod.running(tmp_path / "set", "world-4.4", THREE, election_ms=10000) as replica_set:
        group.wait_for_level()
        applied = group.apply_spec(two_services(world, replica_set, "config"))
        assert "steers the same replica set" in applied.stdout + applied.stderr
        wait_for_set(group)
        group.adopt()
        fenced = config_of_set(replica_set)
        refused = group.ctl("adopt", "admin", "--yes", "--wait", "30", check=False)
        assert refused.returncode != 0 and "`steer: none`" in refused.stdout + refused.stderr, refused

        group.apply_spec(two_services(world, replica_set, "none"))
        wait_for_set(group, "admin")
        group.adopt("admin")
        group.wait_for_health(name="admin")
        group.ctl("switchover", "admin", "--to", WEST, "--yes", "--wait", "30")
        assert steps(group.wait_for_end(name="admin")) == {"write": "done", "switch": "done"}
        assert replica_set.members[0].says_writable() and config_of_set(replica_set) == fenced
        assert wait_for_fence_row(group, "as it should be")["result"] == "pass"


@pytest.mark.slow
def test_an_unsteered_service_stays_without_a_primary(paged_group, world, receiver, tmp_path):
    """The service would use the same set in the other region, so no move can help."""
    group = paged_group
    with mongod.running(tmp_path / "set", "world-4.4", THREE, election_ms=1000) as replica_set:
        group.wait_for_level()
        group.apply_spec(extra=section(replica_set, "      steer: none\n"))
        wait_for_set(group)
        group.adopt()
        group.wait_for_health()
        for member in replica_set.members[1:]:
            member.command("replSetFreeze", 120)
        with contextlib.suppress(pymongo.errors.AutoReconnect):
            replica_set.members[0].command("replSetStepDown", 120, force=True)
        noctua.wait_until(lambda: paged(receiver, "no_primary") or group.events("suspect"), 40, "a page")
        assert group.events("suspect") == []
        assert "moving won't help" in wait_for(receiver, "no_primary")["summary"]
        assert "NO PRIMARY" in group.ctl("status", check=False).stdout
        assert group.votes(EAST)["verdict"] == "degraded"

        replica_set.members[1].command("replSetFreeze", 0)
        wait_for(receiver, "no_primary", "resolve")
        assert group.service()["active"] == EAST and paged(receiver, "errors") == []
        world.region(EAST, "refuse")  # the service's own check decides as before
        group.wait_for_active(WEST)


@pytest.mark.parametrize("tags, doubts", [(["US_EAST_1", "US_WEST_2", "EU_WEST_1"], False), (["US_EAST_1"] * 3, True)])
def test_ready_reads_the_tags_of_atlas(bare_group, tmp_path, tags, doubts):
    """A cluster that lies wholly in the active region dies with that region."""
    group = bare_group
    with mongod.running(tmp_path / "set", "world-4.4", tags) as replica_set:
        group.wait_for_level()
        group.apply_spec(extra=section(replica_set, "      steer: none\n"))
        wait_for_set(group)
        group.adopt()
        group.wait_for_health()
        rows = group.ask("ready", "nocturnal", check=False)["rows"]
        said = {row["what"]: row["value"] for row in rows if "mongo" in row["what"] and row["result"] != "pass"}
        assert f"without {EAST} the replica set has no majority" in said["mongo majority"] if doubts else not said

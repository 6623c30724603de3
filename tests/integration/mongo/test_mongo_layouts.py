"""A region dies under sets whose members don't all acknowledge writes: arbiters, delayed members, and members in their
first sync. Real servers only: the test world has no users, delays or first syncs."""

import contextlib
import re
import shlex

import mongod
import noctua
import pytest
from load import Load
from test_mongo_counts import column, reconfigure, shown
from test_mongo_move import EAST, EU, KEY, PASSWORD, PRIVILEGES, WEST, row_of, section, section_with_login, steps

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("version", mongod.VERSIONS)]

REFUSED = 3  # noctuactl's exit status
NEVER_SYNCS = ["--setParameter", "enableTestCommands=1",
               "--setParameter", "failpoint.initialSyncHangAfterDataCloning={mode:'alwaysOn'}"]


def adopt(group, replica_set):
    """The window outlasts a round of questions, so that a decision knows which members have died."""
    if replica_set.login:
        group.apply_spec(confirm="8s", extra=section_with_login(replica_set))
    else:
        group.apply_spec(confirm="3s", extra=section(replica_set))
    noctua.wait_until(lambda: shown(group).get("voters_answering") == len(replica_set.regions), 60, "all voters answer")
    group.adopt()
    group.wait_for_health()


@contextlib.contextmanager
def two_and_an_arbiter(group, directory, version, default_w):
    """With authentication, far apart, adopted, and under load."""
    for node in group.nodes.values():
        (node.directory / "secrets" / "mongo").write_text(f"noctua:{PASSWORD}\n")
    with mongod.running(directory, version, [EAST, WEST, EU], key=KEY, arbiters=[EU], far=True) as replica_set:
        first = replica_set.members[0]
        replica_set.add_user("root", PASSWORD, "root")
        login = replica_set.login = {"username": "root", "password": PASSWORD, "authSource": "admin"}
        reading = {"resource": {"cluster": True}, "actions": ["getDefaultRWConcern"]}
        first.command("createRole", "noctua", privileges=[*PRIVILEGES, reading], roles=[], login=login)
        replica_set.add_user("noctua", PASSWORD, "noctua", login=login)
        first.command("setDefaultRWConcern", defaultWriteConcern={"w": default_w}, writeConcern={"w": 2}, login=login)
        adopt(group, replica_set)
        with Load(replica_set.uri, **login) as load:
            load.wait_for_more()
            yield replica_set


def ready_rows(group):
    rows = group.ask("ready", "nocturnal", check=False)["rows"]
    return "\n".join(f"{r['what']}: {r['value']}" for r in rows if r["result"] != "pass")


def offered(group, flag):
    """The words of the failover with that flag that `explain` shows, once it has a plan."""
    def find():
        line = re.search(rf"noctuactl failover (.*{flag}.*) --reason", group.ctl("explain", "nocturnal").stdout)
        words = line and [*shlex.split(line[1]), "--skip", "replication_lag"]
        return words if words and group.ctl("plan", *words, check=False).returncode == 0 else None

    return noctua.wait_until(find, 90, f"a failover with {flag}")


def once_gates_pass(group, *words):
    """After the set's own election, the gate mongo_config fails until the nodes have read the new term's config."""
    def ask():
        done = group.ctl(*words, check=False)
        return None if done.returncode == REFUSED else done

    return noctua.wait_until(ask, 30, f"the gates let `{words[0]}` pass")


def readmit(group, member, check=True):
    """The nodes see a member's last change a round of questions after it is done."""
    if check:
        noctua.wait_until(lambda: group.ctl("mongo", "readmit", "nocturnal", member.host, "--reason", "test",
                                            "--dry-run", check=False).returncode == 0, 60, "the preview passes")
    return group.ctl("mongo", "readmit", "nocturnal", member.host, "--reason", "test", "--yes", "--wait", "60",
                     check=check, timeout=90)


def give_vote(group, member):
    def has_caught_up():
        return any(m["host"] == member.host and m["state"] == "SECONDARY" and m["lag_ms"] in range(3000)
                   for m in shown(group).get("members", []))

    noctua.wait_until(has_caught_up, 90, f"{member.host} has caught up")
    readmit(group, member)


def in_config(replica_set, teller, member):
    config = teller.command("replSetGetConfig", login=replica_set.login)["config"]
    return next(m for m in config["members"] if m["host"] == member.host)


@pytest.mark.real
def test_an_approved_move_beside_an_arbiter(bare_group, tmp_path, world, version):
    group = bare_group
    with two_and_an_arbiter(group, tmp_path / "set", version, 1) as replica_set:
        east, west, _ = replica_set.members
        assert "mongo login" not in ready_rows(group)
        world.region(EAST, "refuse")
        east.kill()
        words = offered(group, "--skip mongo_data")
        assert "mongo_majority" not in group.ask("explain", "nocturnal")["failing"]
        assert group.service()["active"] == EAST  # automation never does this
        planned = once_gates_pass(group, "plan", *words)
        assert planned.returncode == 0, planned
        plan = planned.stdout
        assert "nocturnal.noctua w:1" in " ".join(plan.split()), plan
        assert f"new writes are lost if {west.host} fails" in plan, plan
        once_gates_pass(group, "failover", *words, "--reason", "test", "--yes", "--wait", "1")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[WEST]], 60, "users go west")
        # The set takes new priorities only with majority writes.
        noctua.wait_until(lambda: "until majority writes work again" in group.ctl("status", "nocturnal").stdout, 30,
                          "prefer says why it waits")
        east.start()
        execution = group.wait_for_end(120)
        assert execution["result"] == "done", execution
        assert row_of(group, execution)["lost"] == "0; w:1 only"
        assert in_config(replica_set, west, west)["priority"] > in_config(replica_set, west, east)["priority"]


@pytest.mark.real
def test_an_emptied_member_returns_beside_an_arbiter(bare_group, tmp_path, world, version):
    group = bare_group
    with two_and_an_arbiter(group, tmp_path / "set", version, 2) as replica_set:
        east, west, arbiter = replica_set.members
        noctua.wait_until(lambda: f"without {EAST} the default write concern is w:2" in ready_rows(group), 60,
                          "ready warns")
        world.region(EAST, "refuse")
        east.kill()
        arbiter.kill()
        words = offered(group, "--declare-dead")
        assert "the default write concern is w:2, and only 1 member can acknowledge" in group.ctl("plan", *words).stdout
        group.ctl("failover", *words, "--reason", "test", "--yes", "--wait", "60", timeout=90)
        # As the preview says it.
        west.command("setDefaultRWConcern", defaultWriteConcern={"w": "majority"}, writeConcern={"w": 1},
                     login=replica_set.login)
        arbiter.start_and_wait()
        readmit(group, arbiter)
        east.empty()
        east.start_and_wait()
        readmit(group, east)
        give_vote(group, east)
        back = in_config(replica_set, west, east)
        assert back["votes"] == 1 and back["priority"] > 0 and "noctua_was" not in back["tags"], back


def test_a_delayed_voter(bare_group, tmp_path, world, version):
    group = bare_group
    with mongod.running(tmp_path / "set", version, [EAST, WEST, EU]) as replica_set:
        east = replica_set.members[0]
        adopt(group, replica_set)
        reconfigure(east, lambda members: members[2].update(hidden=True, priority=0, secondaryDelaySecs=3600))
        noctua.wait_until(lambda: "A delayed member acknowledges too late" in ready_rows(group), 30, "ready warns")
        world.region(EAST, "refuse")
        east.kill()
        words = offered(group, "--skip mongo_data")
        assert group.service()["active"] == EAST
        once_gates_pass(group, "failover", *words, "--reason", "test", "--yes", "--wait", "1")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[WEST]], 60, "users go west")


def test_a_forced_config_and_the_way_back_beside_a_delayed_voter(bare_group, tmp_path, world, version):
    group = bare_group
    with mongod.running(tmp_path / "set", version, [EAST, EAST, WEST, EU]) as replica_set:
        first, second, west, delayed = replica_set.members
        adopt(group, replica_set)
        reconfigure(first, lambda members: members[3].update(hidden=True, priority=0, secondaryDelaySecs=3600))
        noctua.wait_until(lambda: any(column(group, "delay_s")), 30, "the delay is known")
        world.region(EAST, "refuse")
        first.kill()
        second.kill()
        words = offered(group, "--declare-dead")
        assert f"lose their vote until you readmit them: {delayed.host}" in group.ctl("plan", *words).stdout
        group.ctl("failover", *words, "--reason", "test", "--yes", "--wait", "60", timeout=90)
        assert west.command("replSetGetStatus")["writeMajorityCount"] == 1
        noctua.wait_until(lambda: "readmit the others first" in readmit(group, delayed, check=False).stderr, 30,
                          "its vote would stop writes")
        # Somebody has given the first member's _id away: the set refuses that member every time.
        other = {"_id": 0, "host": f"127.0.0.1:{noctua.free_ports(1)[0]}", "votes": 0, "priority": 0}
        reconfigure(west, lambda members: members.append(other))
        first.start_and_wait()
        readmit(group, first, check=False)
        execution = group.wait_for_end(60)
        assert steps(execution) == {"readmit": "refused"} and "_id" in execution["steps"][0]["detail"], execution
        first.kill()
        second.empty()
        second.start_and_wait()
        readmit(group, second)
        give_vote(group, second)
        noctua.wait_until(lambda: shown(group)["voters_answering"] == 2, 30, "two members carry the writes")
        readmit(group, delayed)
        assert in_config(replica_set, west, delayed)["votes"] == 1


@pytest.mark.real
def test_a_member_in_its_first_sync_has_no_vote(bare_group, tmp_path, world, version):
    group = bare_group
    with mongod.running(tmp_path / "set", version, [EAST, WEST, EU], priorities=[3, 2, 1]) as replica_set:
        east = replica_set.members[0]
        adopt(group, replica_set)
        new = replica_set.add_server(NEVER_SYNCS)
        reconfigure(east, lambda members: members.append({"_id": 3, "host": new.host, "tags": {"region": EAST}}))
        noctua.wait_until(lambda: "STARTUP2" in column(group, "state"), 30, "the new member syncs")
        world.region(EAST, "refuse")
        east.kill()
        new.kill()
        assert group.wait_for_active(WEST, 90)
        assert group.wait_for_end(60)["result"] == "done"


def test_no_automatic_move_goes_to_the_old_side(bare_group, tmp_path, world, version):
    """After a forced move the new set dies with its region, and the members that were left out elect a primary."""
    group = bare_group
    with mongod.running(tmp_path / "set", version, [EAST, EAST, WEST]) as replica_set:
        *old_side, west = replica_set.members
        adopt(group, replica_set)
        world.region(EAST, "refuse")
        for member in old_side:
            member.kill()
        words = offered(group, "--declare-dead")
        group.ctl("failover", *words, "--reason", "test", "--yes", "--wait", "60", timeout=90)
        epoch = group.wait_for_end()["epoch"]
        group.ctl("veto", "nocturnal", "--for", "10m", "--reason", "test")
        west.kill()
        world.region(WEST, "refuse")
        world.region(EAST, "up")
        for member in old_side:
            member.start()
        # Another timeout makes the nodes forget the forced config, as a restart would.
        group.apply_spec(extra=section(replica_set).replace("400ms", "450ms"))
        noctua.wait_until(lambda: shown(group).get("primary_region") == EAST, 60, "the old side has a primary")
        noctua.wait_until(lambda: "were left out by the forced config" in group.ctl("explain", "nocturnal").stdout, 60,
                          "explain says so")
        group.ctl("unveto", "nocturnal")
        noctua.wait_until(lambda: group.ask("explain", "nocturnal")["failing"] == ["mongo_config"], 60,
                          "that gate alone holds the move")
        assert group.execution()["epoch"] == epoch


def test_adopt_waits_for_a_primary(bare_group, tmp_path, version):
    group = bare_group
    with mongod.running(tmp_path / "set", version, [EAST, WEST, EU], priorities=[1, 0, 0]) as replica_set:
        east = replica_set.members[0]
        group.apply_spec(extra=section(replica_set))
        noctua.wait_until(lambda: column(group, "state").count("SECONDARY") == 2, 60, "all are well")
        east.command("replSetStepDown", 600, force=True)
        group.ctl("adopt", "nocturnal", "--yes", "--wait", "1", check=False)
        noctua.wait_until(lambda: "the replica set has no primary" in group.ctl("status", "nocturnal").stdout, 20,
                          "adopt says why it waits")
        east.command("replSetFreeze", 0)
        assert group.wait_for_end(60)["result"] == "done"

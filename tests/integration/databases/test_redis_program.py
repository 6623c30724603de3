"""The program `redis` with real servers: no move loses a write that it could keep, and each leaves a writable primary.

test_redis_settings.py has the servers' settings and the program's file.
"""

import itertools
import shutil
import signal
import threading

import pytest
import redis_servers
from noctua import wait_until
from redis_servers import DURABLE, EAST, WEST, WITH_PASSWORD

slow = pytest.mark.slow
# The commands that the manual asks for.
NOCTUA = "user noctua on >password +info +config +replicaof +pubsub\n"
REPLICATOR = "user copier on >other +psync +replconf +ping\nmasteruser copier\nmasterauth other\n"
# Sentinel bears a second primary for four publish periods. That is several looks here, so none can race with a drill.
QUICK_PACE = ["INFO-PERIOD", 1000, "PUBLISH-PERIOD", 800]


@pytest.fixture
def pair(tmp_path):
    with redis_servers.running(tmp_path, both=DURABLE + WITH_PASSWORD + NOCTUA,
                               own="user = noctua\npassword = password\n") as pair:
        yield pair


def fail_over(pair):
    """Row 1 is only in the east, which is dead, and row 2 only in the west."""
    pair.west.signal(signal.SIGSTOP)
    pair.east.ask("CLIENT", "KILL", "TYPE", "replica")
    assert pair.east.add(1)
    pair.east.kill()
    pair.west.signal(signal.SIGCONT)
    assert "may still take writes" in pair.move("failover", WEST)
    assert pair.west.add(2)


def go_home(pair, rows):
    pair.run("follow", active=WEST)
    pair.east.wait_to_follow(pair.west)
    pair.move("switchover", EAST)
    pair.west.wait_to_follow(pair.east)
    assert pair.east.rows() == pair.west.rows() == rows


def killing_client(directory):
    """Returns a PATH whose redis-cli kills the program instead of sending request number FATAL, and its counter."""
    client, counter = directory / "bin" / "redis-cli", directory / "requests"
    client.parent.mkdir()
    client.write_text(f'#!/bin/sh\necho >>{counter}\n[ "$(wc -l <{counter})" != "$FATAL" ] || exec kill -KILL $PPID\n'
                      f'exec {shutil.which("redis-cli")} "$@"\n')
    client.chmod(0o755)
    return f"{client.parent}:/usr/bin:/bin", counter


def run_quick_sentinel(pair):
    sentinel = pair.run_sentinel("sentinel down-after-milliseconds shop 1000\n")
    assert sentinel.ask("SENTINEL", "DEBUG", *QUICK_PACE) == "OK"
    return sentinel


def wait_for_election(sentinel, server):
    wait_until(lambda: sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop").endswith(f"\n{server.port}"), 90,
               f"Sentinel has elected {server.name}")


# --- readings


def test_the_status_that_noctua_reads(pair):
    primary = pair.read(EAST)
    assert (primary["role"], primary["followers"]) == ("primary", [WEST])
    wait_until(lambda: pair.read(WEST)["position"] >= primary["position"] > 0, 20, "the replica has caught up")
    assert pair.read(WEST).keys() == {"role", "position"} and pair.read(WEST)["role"] == "standby"
    assert pair.findings(EAST) == pair.findings(WEST) == {}
    for server in (pair.east, pair.west):
        assert "config|set" not in server.ask("INFO", "all") and "REWRITE" not in server.text()
    pair.west.cut_off(pair.east)
    assert pair.east.add(1)
    assert pair.read(EAST)["followers"] == [] and pair.read(WEST)["position"] < pair.read(EAST)["position"]
    pair.move("failover", WEST)
    assert (pair.read(EAST)["role"], pair.read(WEST)["role"]) == ("changing", "primary")
    pair.east.kill()
    assert "Connection refused" in pair.run("status", EAST, status=1)


@slow
def test_a_server_that_hangs_is_no_obstacle_for_the_other(pair):
    for region, other in ((WEST, pair.east), (EAST, pair.west)):
        other.signal(signal.SIGSTOP)
        assert pair.findings(region) == {}
        other.signal(signal.SIGCONT)


def test_only_a_refusal_of_config_is_an_obstacle(pair, tmp_path):
    """A wrapper of redis-cli makes the server hang between the two requests of a reading."""
    client = tmp_path / "bin" / "redis-cli"
    client.parent.mkdir()
    client.write_text(f'#!/bin/sh\ncase "$*" in *CONFIG*) kill -STOP {pair.west.pid} ;; esac\n'
                      f'exec {shutil.which("redis-cli")} "$@"\n')
    client.chmod(0o755)
    answer = pair.run("status", WEST, PATH=f"{client.parent}:/usr/bin")
    pair.west.signal(signal.SIGCONT)
    assert '"standby"' in answer and "obstacle" not in answer
    pair.west.ask("ACL", "SETUSER", "noctua", "-config")
    assert "needs the command CONFIG" in pair.findings(WEST, keys="")["obstacle"]
    assert "NOPERM" in pair.move("switchover", WEST, status=1) and pair.east.takes_writes()


# --- switchovers


@slow
def test_a_drill_loses_no_write(pair):
    acknowledged, is_over = set(), threading.Event()

    def write():
        for row in range(10 ** 6):
            if any(server.add(row) for server in (pair.east, pair.west)):
                acknowledged.add(row)
            if is_over.is_set():
                return

    (writer := threading.Thread(target=write, daemon=True)).start()
    for region in (WEST, EAST):
        wait_until(lambda count=len(acknowledged): len(acknowledged) > count + 10, 30, "the client writes")
        assert "is told to follow" in pair.move("switchover", region)
        wait_until(lambda region=region: pair.read(region)["followers"], 30, f"{region} has a follower")
    is_over.set()
    writer.join()
    assert acknowledged <= pair.east.rows() and not pair.west.add(-1)


def test_a_switchover_waits_for_a_replica_that_is_behind(tmp_path):
    """A replica that is paused for writes answers, but applies nothing."""
    with redis_servers.running(tmp_path) as pair:
        pair.west.ask("CLIENT", "PAUSE", 600000, "WRITE")
        assert pair.east.add(1)
        with pair.begin("promote", active=WEST, kind="switchover") as program:
            wait_until(lambda: not pair.east.takes_writes(), 20, "the writes are stopped")
            program.terminate()
        assert pair.east.add(2), "a program that is ended lets the old primary write again"
        with pair.begin("promote", active=WEST, kind="switchover") as program:
            wait_until(lambda: not pair.east.takes_writes(), 20, "the writes are stopped")
            pair.west.ask("CLIENT", "UNPAUSE")
            assert "is told to follow" in program.stdout.read()
        assert pair.west.rows() == {1, 2}


def test_a_replica_that_lacks_writes(pair):
    east, west = pair.east, pair.west
    west.cut_off(east)
    assert east.add(1)
    assert f"{EAST} stays the primary" in pair.move("switchover", WEST, status=1)
    assert east.add(2) and not west.add(3)
    assert "min-replicas-to-write 1000" not in east.file.read_text(), "it also takes writes after a restart"

    for _ in range(2):
        assert "keeps what only it has" in pair.move("failover", WEST)
    # The failover is cancelled, and so the east is still the active region.
    assert "promote it first" in pair.run("follow", active=EAST, status=1)
    east.restart()
    assert "both are primaries" in pair.move("switchover", WEST, status=1)
    assert west.add(4) and not east.add(5)
    pair.move("undo", EAST)
    assert east.add(6) and not west.add(7) and (east.rows(), west.rows()) == ({1, 2, 6}, {4})


def test_a_refused_promotion_leaves_both_servers_as_they_were(pair):
    for server in (pair.east, pair.west):
        server.ask("ACL", "SETUSER", "noctua", "-replicaof")
    assert "NOPERM" in pair.move("switchover", WEST, status=1)
    assert pair.east.add(1)
    pair.west.restart()
    pair.west.wait_to_follow(pair.east)
    assert "is the primary" in pair.move("undo", EAST)


def test_the_undo_of_a_killed_switchover_keeps_the_new_writes(pair):
    pair.east.set("min-replicas-to-write", 1000)
    wait_until(lambda: pair.read(EAST)["position"] == pair.read(WEST)["position"], 30, "the replica has caught up")
    pair.west.ask("REPLICAOF", "NO", "ONE")
    assert pair.west.add(1)
    assert "is told to follow" in pair.move("undo", EAST)
    assert pair.east.add(2) and pair.east.rows() == {1, 2}


@slow
@pytest.mark.parametrize("every, then", [(9, "undo"), (1, "undo"), (1, "switchover")])
def test_a_switchover_is_killed_before_any_request(tmp_path, every, then):
    """Whichever run comes next, the pair ends with one primary, all rows, and its own settings."""
    path, counter = killing_client(tmp_path)
    with redis_servers.running(tmp_path, both=WITH_PASSWORD + "min-replicas-to-write 1\n") as pair:
        servers, home, away, rows = {EAST: pair.east, WEST: pair.west}, EAST, WEST, set()
        for fatal in itertools.count(every, every):
            counter.write_text("")
            with pair.begin("promote", active=away, kind="switchover", FATAL=str(fatal), PATH=path) as program:
                output = program.stdout.read()
            if program.returncode != -signal.SIGKILL:
                assert program.returncode == 0 and fatal > 20, output
                return
            writable = [server for server in servers.values() if server.add(fatal)]
            assert len(writable) <= 1
            rows |= {fatal} if writable else set()
            if then == "switchover":
                home, away = away, home
            pair.move(then, home)
            servers[away].wait_to_follow(servers[home])
            assert servers[home].rows() == rows and not any(server.is_guarded() for server in servers.values()), fatal
            assert [server.setting("min-replicas-to-write") for server in servers.values()] == ["1", "1"], fatal


@slow
def test_a_restart_with_replicaof_after_a_drill_erases_nothing(pair):
    """The guard is off by then. The old primary lacks row 2, but gives no copy while its own link is down."""
    east, west = pair.east, pair.west
    west.arguments += f"--{pair.replicaof}".split()
    pair.move("switchover", WEST)
    assert not west.is_guarded() and west.add(1)
    east.terminate(30)
    assert west.add(2)
    west.restart()
    east.start()
    wait_until(lambda: "NOMASTERLINK" in west.text(), 30, "the old primary refuses a copy")
    assert west.rows() == {1, 2}
    pair.move("", WEST)
    east.wait_to_follow(west)
    assert east.rows() == west.rows() == {1, 2}


# --- failovers


@slow
@pytest.mark.parametrize("old_primary", ["dead", "alive"])
def test_a_failover_is_killed_before_any_request(tmp_path, old_primary):
    """A server that is read as primary takes writes, and the next run ends the failover."""
    path, counter = killing_client(tmp_path)
    with redis_servers.running(tmp_path, both=WITH_PASSWORD + "min-replicas-to-write 1\n") as pair:
        servers, home, away = {EAST: pair.east, WEST: pair.west}, EAST, WEST
        for fatal in itertools.count(1):
            old, new = servers[home], servers[away]
            if old_primary == "dead":
                old.kill()
            counter.write_text("")
            with pair.begin("promote", active=away, kind="failover", FATAL=str(fatal), PATH=path) as program:
                output = program.stdout.read()
            if program.returncode != -signal.SIGKILL:
                assert program.returncode == 0 and fatal > 10, output
                return
            assert new.takes_writes() == (pair.read(away)["role"] == "primary"), fatal
            pair.move("failover", away)
            assert new.add(fatal)
            if old_primary == "dead":
                old.start()
            pair.run("follow", active=away)
            old.wait_to_follow(new)
            assert old.rows() == set(range(1, fatal + 1)) and not old.is_guarded() and not new.is_guarded(), fatal
            assert [server.setting("min-replicas-to-write") for server in (old, new)] == ["1", "1"], fatal
            home, away = away, home


@slow
@pytest.mark.parametrize("restarts", [True, False], ids=["after a restart", "without a restart"])
def test_a_server_is_not_promoted_over_its_successor(pair, restarts):
    """The west is still guarded when somebody else promotes the east, and points the west to it."""
    east, west = pair.east, pair.west
    fail_over(pair)
    east.start()
    east.ask("REPLICAOF", "127.0.0.1", west.port)
    east.wait_to_follow(west)
    assert "still has its guard" in pair.findings(WEST).get("warnings", "")
    east.ask("REPLICAOF", "NO", "ONE")
    assert east.add(3)
    if restarts:
        west.restart()
    west.ask("REPLICAOF", "127.0.0.1", east.port)
    assert "promoted later" in pair.move("", WEST, status=1) and east.add(4)
    assert pair.findings(WEST).keys() == {"obstacle"}
    pair.run("follow", active=EAST)
    assert west.rows() == {2, 3, 4}


@slow
@pytest.mark.parametrize("old_primary", ["dead", "hung"])
def test_a_failover_and_the_way_back(pair, old_primary, tmp_path):
    east, west = pair.east, pair.west
    east.signal(signal.SIGKILL if old_primary == "dead" else signal.SIGSTOP)
    pair.move("switchover", WEST, status=1)
    assert not west.takes_writes()
    assert "may still take writes" in pair.move("failover", WEST)
    east.kill()
    west.restart()
    east.start()
    assert east.add(1) and west.add(2)
    assert "both are primaries" in pair.move("switchover", EAST, status=1)
    assert "--rdb" in pair.run("stop", active=WEST)
    assert not east.add(3) and east.rows() == {1}
    east.ask("--rdb", tmp_path / "copy.rdb")
    assert b"rows" in (tmp_path / "copy.rdb").read_bytes()
    assert "nothing was changed" in pair.run("follow", active=EAST, status=1)
    assert west.is_guarded()
    pair.run("follow", active=WEST)
    assert not west.is_guarded()
    east.restart()
    go_home(pair, {2})
    for server in (east, west):
        server.restart()
    west.wait_to_follow(east)


@slow
@pytest.mark.parametrize("login, place", [
    (WITH_PASSWORD, "command line"), ("", "command line"), (WITH_PASSWORD + REPLICATOR, "included file"),
    (WITH_PASSWORD, "command line with masterauth"), (WITH_PASSWORD + REPLICATOR, "command line with masteruser")],
    ids=["a password", "no password", "an included file", "masterauth as an option", "masteruser as an option"])
def test_a_restart_with_replicaof_erases_nothing(tmp_path, login, place):
    with redis_servers.running(tmp_path, both=DURABLE + login) as pair:
        east, west = pair.east, pair.west
        own_login = [west.setting(name) for name in ("masteruser", "masterauth")]
        if place == "included file":
            (tmp_path / "included.conf").write_text(pair.replicaof + REPLICATOR.partition("\n")[2])
            text = west.file.read_text().replace(pair.replicaof, "").replace(REPLICATOR.partition("\n")[2], "")
            west.file.write_text(f"{text.replace('masterauth password', '')}include {tmp_path}/included.conf\n")
        else:
            west.arguments += f"--{pair.replicaof}".split()
            west.arguments += {"masterauth": ["--masterauth", "password"],
                               "masteruser": ["--masteruser", "copier"]}.get(place.split()[-1], [])
        west.restart()
        west.wait_to_follow(east)
        fail_over(pair)
        east.start()
        west.restart()
        west.wait_to_be_turned_away(east)
        assert west.rows() == {2} and not west.add(3)

        assert pair.read(WEST)["role"] == "changing" and "redis promote" in pair.findings(WEST)["warnings"]
        assert "may lack writes" in pair.move("switchover", EAST, status=1)
        assert "promote it first" in pair.run("follow", active=WEST, status=1)
        assert "keeps what only it has" in pair.move("", WEST)
        assert west.add(4) and not east.add(5) and east.rows() == {1}
        go_home(pair, {2, 4})
        assert [west.setting(name) for name in ("masteruser", "masterauth")] == own_login
        assert "noctua-guard" not in west.file.read_text()


def test_a_failover_back_leaves_the_data_of_a_server_that_was_made_a_replica(pair):
    fail_over(pair)
    pair.east.start()
    pair.west.ask("REPLICAOF", "127.0.0.1", pair.east.port)
    assert "keeps what only it has" in pair.move("failover", EAST)
    assert f"may have data that {EAST} lacks" in pair.run("stop", active=EAST)
    pair.west.wait_to_be_turned_away(pair.east)
    assert (pair.east.rows(), pair.west.rows()) == ({1}, {2})


def test_a_file_that_cannot_be_written_blocks_only_a_switchover(pair):
    east, west = pair.east, pair.west
    with west.file_unwritable():
        assert "Let the server write" in pair.move("switchover", WEST, status=1)
        assert east.takes_writes() and not west.takes_writes()
        assert pair.findings(WEST).keys() == {"switchover_obstacle"}
    with east.file_unwritable():
        assert "Let the server write" in pair.move("switchover", WEST, status=1) and east.takes_writes()
        assert pair.findings(EAST).keys() == {"switchover_obstacle"} and pair.findings(WEST) == {}
        assert "is told to follow" in pair.move("undo", EAST)
    east.kill()
    with west.file_unwritable():
        assert "RESTART WOULD ERASE" in pair.move("failover", WEST, status=1) and west.takes_writes()
    assert west.is_guarded()


# --- beside Sentinel, which looks at a server every 10 s


@slow
def test_sentinel_returns_with_the_old_region(tmp_path):
    with redis_servers.running(tmp_path, west="replica-priority 0\n") as pair:
        east, west, sentinel = pair.east, pair.west, pair.run_sentinel()
        assert pair.findings(EAST).keys() == pair.findings(WEST).keys() == {"warnings"}
        sentinel.kill()
        fail_over(pair)
        east.start()
        sentinel.start()
        wait_until(lambda: west.info().get("role") == "slave", 60, "Sentinel makes the new primary a replica")
        west.wait_to_be_turned_away(east)
        assert west.rows() == {2}
        wait_until(lambda: "role-reported\nslave" in sentinel.ask("SENTINEL", "REPLICAS", "shop"), 30,
                   "Sentinel has seen its success, and so won't repeat its order at once")

        pair.move("", WEST)
        wait_until(lambda: "role-reported\nslave" in sentinel.ask("SENTINEL", "MASTER", "shop"), 30,
                   "Sentinel has no primary any more that the west could be told to follow")
        assert west.add(3) and not east.add(4) and east.rows() == {1}
        assert f"{east.folder}/dump.rdb" in pair.run("stop", active=WEST)
        assert east.ask("SAVE") == "OK" and b"rows" in (east.folder / "dump.rdb").read_bytes()
        go_home(pair, {2, 3})


@slow
@pytest.mark.parametrize("pace", [QUICK_PACE, []], ids=["quick pace", "usual pace"])
def test_a_drill_beside_sentinel(tmp_path, pace):
    with redis_servers.running(tmp_path) as pair:
        sentinel = pair.run_sentinel("sentinel down-after-milliseconds shop 1000\n")
        assert not pace or sentinel.ask("SENTINEL", "DEBUG", *pace) == "OK"
        for row, region, new, old in ((1, WEST, pair.west, pair.east), (2, EAST, pair.east, pair.west)):
            pair.move("switchover", region)
            assert new.add(row)
            wait_for_election(sentinel, new)
            old.wait_to_follow(new)
        assert pair.east.rows() == pair.west.rows() == {1, 2}


@slow
def test_sentinel_fails_over_by_itself_after_a_drill(tmp_path):
    with redis_servers.running(tmp_path) as pair:
        east, west, sentinel = pair.east, pair.west, run_quick_sentinel(pair)
        for region, new in ((WEST, west), (EAST, east)):
            pair.move("switchover", region)
            wait_for_election(sentinel, new)
            wait_until(lambda: "master-link-status\nok" in sentinel.ask("SENTINEL", "REPLICAS", "shop"), 30,
                       "Sentinel knows the replica")
        assert not east.is_guarded()
        east.kill()
        wait_for_election(sentinel, west)
        assert west.add(1)
        east.start()
        east.wait_to_follow(west)
        wait_until(lambda: "role-reported\nslave" in sentinel.ask("SENTINEL", "REPLICAS", "shop"), 30,
                   "Sentinel has seen its success, and so won't repeat its order at once")
        pair.move("", EAST)
        assert east.add(2) and east.rows() == {1, 2} and not east.is_guarded()


@slow
def test_an_order_to_follow_just_after_a_drill_erases_nothing(pair):
    """Sentinel gives this order if it has seen the promotion, but not yet the old primary's new role."""
    east, west = pair.east, pair.west
    pair.move("switchover", WEST)
    assert not west.is_guarded()
    east.cut_off(west)
    assert west.add(1)
    west.ask("REPLICAOF", "127.0.0.1", east.port)
    wait_until(lambda: "NOMASTERLINK" in west.text(), 30, "the old primary refuses a copy")
    east.mend_link()
    pair.move("", WEST)
    east.wait_to_follow(west)
    assert east.rows() == west.rows() == {1}


@slow
def test_a_sentinel_with_a_third_server_is_an_obstacle_while_the_primary_answers(tmp_path):
    with redis_servers.running(tmp_path) as pair:
        east, west, third = pair.east, pair.west, pair.run_server("third", pair.both + pair.replicaof)
        third.wait_to_follow(east)
        assert pair.findings(EAST) == pair.findings(WEST) == {}
        sentinel = run_quick_sentinel(pair)
        assert "SENTINEL REMOVE" in pair.findings(WEST, keys="").get("obstacle", "")
        for kind in ("switchover", "failover"):
            assert "SENTINEL REMOVE" in pair.move(kind, WEST, status=1) and east.takes_writes()
        sentinel.signal(signal.SIGSTOP)  # so that the promotion comes before the election
        third.kill()
        east.kill()
        assert pair.findings(WEST, keys="") == {}
        pair.move("failover", WEST)
        sentinel.signal(signal.SIGCONT)
        wait_for_election(sentinel, west)
        assert west.takes_writes()


@slow
@pytest.mark.parametrize("old_primary", ["dead", "a replica"])
def test_the_guard_stays_while_sentinel_may_have_elected_a_third_server(tmp_path, old_primary):
    with redis_servers.running(tmp_path, west="replica-priority 0\n") as pair:
        east, west, third = pair.east, pair.west, pair.run_server("third", pair.both + pair.replicaof)
        third.wait_to_follow(east)
        sentinel = run_quick_sentinel(pair)
        east.kill()
        wait_for_election(sentinel, third)
        wait_until(lambda: "+switch-master" in sentinel.text(), 60, "Sentinel has ended its failover")
        wait_until(lambda: west.ask("PUBSUB", "NUMSUB", "__sentinel__:hello").endswith("\n1"), 30, "Sentinel is back")
        sentinel.signal(signal.SIGSTOP)  # so that the way back fits between two of its orders
        if old_primary == "a replica":
            east.start()
            east.ask("REPLICAOF", "127.0.0.1", third.port)
            east.wait_to_follow(third)
        pair.move("failover", WEST)
        assert west.add(1)
        if old_primary == "dead":
            east.start()
        output = pair.run("follow", active=WEST)
        sentinel.signal(signal.SIGCONT)
        wait_until(lambda: west.info().get("role") == "slave", 90, "Sentinel makes the new primary a replica")
        west.wait_to_be_turned_away(third)
        assert west.rows() == {1} and "keeps its guard" in output

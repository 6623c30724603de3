"""The program `patroni` by itself, with real Patroni clusters: interruptions, the user's settings, and the way back."""

import signal
import sys

import postgres
import pytest
from noctua import free_ports, wait_until
from postgres import EAST, WEST
from test_patroni import pair  # noqa: F401

# flake8: noqa: F811

pytestmark = [pytest.mark.real, pytest.mark.slow]

# Runs the program, and kills it as soon as its Nth change has been sent.
KILLER = """
import http.client, os, runpy, sys, time
left, send = int(sys.argv[1]), http.client.HTTPConnection.request
def request(connection, method, path, body, headers):
    global left
    send(connection, method, path, body, headers)
    if method != "GET" and "noctua_probe" not in body and (left := left - 1) == 0:
        time.sleep(0.1)
        os.kill(os.getpid(), 9)
http.client.HTTPConnection.request = request
sys.argv = sys.argv[2:]
runpy.run_path(sys.argv[0], run_name="__main__")
"""

# Runs the program, and answers each change N times with 409, as Patroni does if another writer was faster.
RIVAL = """
import http.client, runpy, sys
conflicts, send, receive = int(sys.argv[1]), http.client.HTTPConnection.request, http.client.HTTPConnection.getresponse
sent = 0
def request(connection, method, path, body, headers):
    global sent
    is_change = method == "PATCH" and "noctua_probe" not in body
    sent += is_change
    connection.is_refused = is_change and sent % (conflicts + 1) != 0
    send(connection, *(("GET", path, None) if connection.is_refused else (method, path, body)), headers)
def getresponse(connection):
    reply = receive(connection)
    reply.status = 409 if connection.is_refused else reply.status
    return reply
http.client.HTTPConnection.request, http.client.HTTPConnection.getresponse = request, getresponse
sys.argv = sys.argv[2:]
runpy.run_path(sys.argv[0], run_name="__main__")
"""


def succeeds(done):
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def assert_is_in_order(pair, primary, writers):
    standby, = (cluster for cluster in pair.clusters.values() if cluster is not primary)
    wait_until(primary.takes_writes, 30, f"{primary.region} takes writes")
    wait_until(primary.is_followed, 60, f"{standby.region} follows")
    assert standby.ask("select pg_is_in_recovery()") == [True]
    acknowledged = {row for _, _, row in list(writers.acknowledged)}
    assert acknowledged <= primary.rows()
    for cluster in (primary, standby):
        config = cluster.config()
        assert not {"pause", "noctua_hold", "noctua_overrides"} & config.keys()
        assert config["postgresql"]["parameters"] == {"wal_keep_size": "256MB", "wal_sender_timeout": "70s"}


@pytest.mark.parametrize("login", ["API", "SQL"])
@pytest.mark.parametrize("cure", ["switchover", "undo"])
def test_a_program_that_is_killed_at_any_step_is_put_right(pair, cure, login):
    if login == "SQL":
        pair.use_sql_login()
    for cluster in pair.clusters.values():
        cluster.patch({"postgresql": {"parameters": {"wal_sender_timeout": "70s"}}})
    old, new = pair.east, pair.west
    with postgres.Writers([old.sql, new.sql], count=1, statement=postgres.AS_GO) as writers:
        for step in range(1, 20):
            killer = [sys.executable, "-c", KILLER, str(step), pair.programs / "patroni"]
            first = pair.run("promote", active=new.region, kind="switchover", program=killer)
            if first.returncode != -signal.SIGKILL:
                assert succeeds(first) and step > 5
                break
            assert [cluster.ask("select pg_is_in_recovery()") for cluster in (old, new)] != [[False], [False]]
            old, new = (old, new) if cure == "undo" else (new, old)
            print(step, succeeds(pair.run("promote", active=old.region, kind=cure)))
            assert_is_in_order(pair, old, writers)


def test_a_standby_that_misses_the_last_writes_isnt_promoted(pair):
    """The link stalls between the hold and the shutdown."""
    stall = f'os.kill({pair.east.links[1].pid}, {int(signal.SIGSTOP)}); time.sleep(0.5)'
    program = [sys.executable, "-c", KILLER.replace("os.kill(os.getpid(), 9)", stall), "1", pair.programs / "patroni"]
    with postgres.Writers([pair.east.sql, pair.west.sql], count=1) as writers:
        done = pair.run("promote", active=WEST, kind="switchover", program=program)
        assert f"the last writes haven't reached {WEST}, so {EAST} stays the primary" in done.stderr
        writers.wait_for_more()
    assert not writers.lost_in(pair.east) and not pair.west.takes_writes()


def test_a_change_that_meets_another_writer_is_sent_again(pair):
    rival = [sys.executable, "-c", RIVAL, "2", pair.programs / "patroni"]
    succeeds(pair.run("promote", active=WEST, kind="switchover", program=rival))
    assert pair.west.takes_writes() and not pair.east.takes_writes()


def test_a_change_that_patroni_never_stores_fails_with_its_cause(pair):
    rival = [sys.executable, "-c", RIVAL, "3", pair.programs / "patroni"]
    done = pair.run("promote", active=WEST, kind="switchover", program=rival)
    assert done.returncode != 0 and "couldn't store a change in 3 attempts" in done.stderr, done.stderr
    assert pair.east.takes_writes() and not pair.west.takes_writes()


def test_a_drill_keeps_the_users_settings(pair):
    settings = pair.directory / "patroni.conf"
    settings.write_text(settings.read_text().replace("[settings]\n", '[settings]\nslot = "noctua" ; as usual\n'))
    own = {"restore_command": "false", "create_replica_methods": ["basebackup"]}
    pair.west.patch({"standby_cluster": own})
    for region in (WEST, EAST):
        succeeds(pair.run("promote", active=region, kind="switchover"))
        wait_until(pair.clusters[region].is_followed, 60, "the old primary follows")
    assert own.items() <= pair.west.config()["standby_cluster"].items()


def test_the_way_back_after_a_power_loss(pair):
    pair.east.kill()
    succeeds(pair.run("promote", active=WEST, kind="failover"))
    assert pair.west.ask("insert into rows values (8)") == []
    assert "noctua" not in pair.west.config().get("slots", {}), "an unread slot would fill the disk"
    pair.east.start()
    wait_until(pair.east.takes_writes, postgres.START_S, "the old primary is back")
    assert "needs a rebuild" in succeeds(pair.run("stop", active=WEST))
    asked = pair.run("follow", active=WEST)
    assert asked.returncode == 1 and "rebuild it" in asked.stderr
    for member, command in postgres.rebuild_commands(asked.stdout, [pair.east]):
        if command.startswith("systemctl"):
            member.patroni.kill() if "stop" in command else member.patroni.start()
        else:
            postgres.run_on_member(command, member.directory)
    assert f"{EAST} follows {WEST}" in succeeds(pair.run("follow", active=WEST))
    assert pair.west.ask("select active from pg_replication_slots") == [True]
    succeeds(pair.run("promote", active=EAST, kind="switchover"))
    assert pair.east.takes_writes() and pair.east.rows() == {8}


def test_a_silent_member_isnt_taken_for_stopped(pair):
    settings = pair.directory / "patroni.conf"
    silent = f"[{EAST}]\nsecond = https://127.0.0.1:{free_ports(1)[0]} 127.0.0.1:1\n"
    settings.write_text(settings.read_text().replace(f"[{EAST}]\n", silent))
    pair.east.links[1].kill()
    wait_until(lambda: not pair.east.is_followed(), 60, "the standby is cut off")
    assert "may still take writes: second" in succeeds(pair.run("promote", active=WEST, kind="failover"))
    assert "second doesn't answer" in succeeds(pair.run("stop", active=WEST))


def test_the_set_up_is_examined_only_for_a_node_that_asks(pair):
    def warnings(region):
        return " ".join(pair.read(region, "role warnings")["warnings"])

    pair.use_sql_login()
    assert "warnings" not in succeeds(pair.run("status", EAST))
    assert "max_slot_wal_keep_size" in warnings(EAST)
    for cluster in pair.clusters.values():
        cluster.patch({"postgresql": {"parameters": {"max_slot_wal_keep_size": "1GB"}}})
    wait_until(lambda: not warnings(EAST) and not warnings(WEST), 60, "a good set-up has no warning")
    pair.west.patch({"ignore_slots": [{"type": "logical"}], "postgresql": {"use_slots": False},
                     "standby_cluster": {"recovery_min_apply_delay": "5min"}})
    words = ("apply_delay", "use_slots", "logical")
    wait_until(lambda: all(word in warnings(WEST) for word in words), 60, "the warnings")
    assert not {"obstacle", "switchover_obstacle"} & pair.read(WEST).keys()

    # A node that doesn't know the key `switchover_obstacle` would reject the reading, so it gets a warning instead.
    (pair.directory / "login").write_text("noctua:wrong")
    wait_until(lambda: "401" in warnings(EAST), 60, "the warning")
    assert pair.read(EAST, "warnings").keys() == {"role", "position", "followers", "warnings"}

"""Noctua and deploy/patroni with real Patroni clusters, 70 ms apart. The judge is the clients' acknowledged rows."""

import json
import os
import statistics
import time

import noctua
import postgres
import pytest
from conftest import running_group, running_world, serve
from postgres import EAST, WEST
from receiver import Receiver

pytestmark = [pytest.mark.real, pytest.mark.slow]

SWITCHOVERS = int(os.environ.get("NOCTUA_SWITCHOVERS", "2"))


@pytest.fixture
def pair(own_network, tmp_path):
    if why := postgres.why_unavailable():
        pytest.skip(why)
    with postgres.running(tmp_path / "postgres") as pair:
        yield pair


@pytest.fixture
def group(pair, tmp_path):
    receiver = Receiver()

    def prepare(group):
        group.pages = receiver
        for node in group.nodes.values():
            node.write_config(heartbeat="100ms", election="2s",
                              more=f"programs: {pair.programs}\nalarm: {{url: {receiver.url}/hook}}")

    with running_world(tmp_path / "world") as world, running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        spec = group.spec_text(confirm="3s", extra=postgres.SPEC.format(", max_lag: 6s"))
        serve(group, text=spec.replace("interval: 200ms", "interval: 1s").replace("timeout: 150ms", "timeout: 900ms"))
        wait_for_ready(group)
        yield group
    receiver.end()


def failing_rows(group):
    return {row["what"] for row in group.ask("ready", "nocturnal", check=False)["rows"] if row["result"] == "FAIL"}


def wait_for_ready(group):
    noctua.wait_until(lambda: not failing_rows(group), 60, "`ready` passes")


def wait_for_concern(group, word, seconds=60):
    return noctua.wait_until(lambda: next((c for c in group.ask("status")["concerns"] if c["word"] == word), None),
                             seconds, f"status shows {word}")


def switch_over(group, to):
    """Just after a move, a gate refuses until the old primary has caught up."""
    def is_accepted():
        done = group.ctl("switchover", "nocturnal", "--to", to, "--yes", "--wait", "100", check=False, timeout=120)
        assert done.returncode == 0 or done.stdout.startswith("REFUSED"), done
        return done.returncode == 0

    wait_for_ready(group)
    noctua.wait_until(is_accepted, 60, "the gates open")


def run_runbook(group, name, check=True):
    return group.ctl("run", "nocturnal", name, "--yes", "--reason", "test", "--wait", check=check, timeout=180).stdout


def stays_in(group, region):
    """The active region is dead, but the gate keeps the service there."""
    assert "lag" in wait_for_concern(group, "BLOCKED")["text"]
    assert group.service()["active"] == region


@pytest.mark.parametrize("login", ["API", "SQL"])
def test_switchovers_under_load_lose_no_row(group, pair, login):
    pauses = []
    if login == "SQL":
        pair.use_sql_login()
    writers = postgres.Writers([pair.east.sql, pair.west.sql], statement=postgres.AS_GO)
    with postgres.benchmark(pair), writers:
        for number in range(SWITCHOVERS):
            to, began = (WEST, EAST)[number % 2], time.time()
            switch_over(group, to)
            writers.wait_for_more()
            assert writers.acknowledged[-1][1] == pair.clusters[to].sql
            pauses.append(writers.longest_pause(began))
    print(f"\n{SWITCHOVERS} switchovers, {login} login, {len(writers.acknowledged)} rows; writes paused for "
          f"{statistics.median(pauses):.1f} s ({min(pauses):.1f}–{max(pauses):.1f})")
    assert not writers.lost_in(pair.clusters[to])
    wait_for_ready(group)
    assert not [page for page in group.pages.bodies("/hook") if "primar" in page["key"] or "store" in page["key"]]


def test_a_standby_that_is_behind_is_promoted_only_by_a_person(group, pair):
    with postgres.Writers([pair.east.sql], count=1) as writers:
        pair.east.stall()
        noctua.wait_until(lambda: "replication_lag" in failing_rows(group), 60, "`ready` fails")
        refused = pair.run("promote", active=WEST, kind="switchover")
        assert refused.returncode == 1 and f"{EAST} stays the primary" in refused.stderr, refused
        writers.wait_for_more()
        pair.east.kill()
    group.world.region(EAST, "refuse")
    stays_in(group, EAST)
    assert not pair.west.takes_writes()
    done = group.ctl("failover", "nocturnal", "--to", WEST, "--skip", "replication_lag", "--reason", "test", "--yes",
                     "--wait", "60", timeout=90)
    assert "of acknowledged writes" in done.stdout + done.stderr
    assert pair.west.takes_writes() and writers.lost_in(pair.west)


def test_a_rebooted_primary_is_paged_and_keeps_its_rows(group, pair):
    pair.east.stall()
    assert pair.east.ask("insert into rows values (7)") == []
    pair.east.kill()
    group.world.region(EAST, "refuse")
    group.wait_for_active(WEST, 60)
    assert pair.west.takes_writes(), "users are sent only to a writable database"
    assert group.wait_for_end()["result"] == "done"

    pair.east.start()
    group.world.region(EAST, "up")
    noctua.wait_until(pair.east.takes_writes, postgres.START_S, "the old primary is back")
    noctua.wait_until(lambda: "trigger" in group.pages.actions("/hook", "test/two_primaries/nocturnal"), 60, "a page")
    assert f"Keep the one in {WEST}" in wait_for_concern(group, "TWO PRIMARIES")["text"]
    assert "replication_lag" in failing_rows(group)

    assert "needs a rebuild" in run_runbook(group, "stop-old-primary")
    assert not pair.east.takes_writes() and pair.east.rows() == {7}
    noctua.wait_until(lambda: "resolve" in group.pages.actions("/hook", "test/two_primaries/nocturnal"), 60, "its end")
    assert "replication_lag" in failing_rows(group), "the standby has diverged"
    group.world.region(WEST, "refuse")
    stays_in(group, WEST)
    assert pair.west.takes_writes() and pair.east.rows() == {7}


def test_the_way_back_of_a_primary_that_was_cut_off(group, pair):
    pair.west.patch({"loop_wait": 20, "ttl": 60})  # Patroni's history shows a promotion only after this time
    for link in pair.east.links:
        link.kill()
    group.world.region(EAST, "refuse")
    group.wait_for_active(WEST, 60)
    group.wait_for_end()
    assert pair.east.ask("insert into rows values (7)") == [] and pair.west.ask("insert into rows values (8)") == []
    for link in pair.east.links:
        link.start()
    group.world.region(EAST, "up")
    wait_for_concern(group, "TWO PRIMARIES")
    refused = group.ctl("switchover", "nocturnal", "--to", EAST, "--skip", "replication_lag",
                        "--skip", "target_healthy", "--reason", "test", "--yes", check=False).stdout
    assert refused.startswith("REFUSED") and "database_source" in refused and "has two primaries" in refused

    assert f"bytes of WAL that {WEST} lacks" in run_runbook(group, "stop-old-primary")
    assert not pair.east.takes_writes() and pair.east.rows() == {7}
    assert "are erased" in run_runbook(group, "region-is-back")
    switch_over(group, EAST)
    assert pair.east.takes_writes() and pair.east.rows() == {8}


def test_obstacles_are_found_before_they_matter(pair):
    def obstacle():
        return json.loads(pair.run("status", WEST).stdout).get("obstacle", "")

    noctua.wait_until(lambda: not obstacle(), 60, "the standby has a leader")
    assert json.loads(pair.run("status", EAST).stdout)["followers"] == [WEST]
    (pair.directory / "login").write_text("noctua:wrong")
    assert "401" in obstacle()
    assert "401" in pair.run("promote", active=WEST, kind="failover").stderr
    (pair.directory / "login").write_text("noctua:password")

    pair.west.patch({"pause": True})
    noctua.wait_until(lambda: "is paused" in obstacle(), 60, "the pause is seen")
    assert "is paused" in pair.run("promote", active=WEST, kind="switchover").stderr
    assert "takes no writes" in pair.run("follow", active=WEST).stderr
    assert pair.east.takes_writes() and not pair.west.takes_writes()

    pair.west.kill()
    assert "can't be read" in pair.run("status", WEST).stderr

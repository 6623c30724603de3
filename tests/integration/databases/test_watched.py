"""Watched databases whose programs misbehave, and the manual's program for plain PostgreSQL."""

import itertools
import json
import os
import re
import subprocess
import time

import noctua
import postgres
import pytest
from conftest import running_group, serve
from postgres import EAST, WEST
from test_adopt_all import restore, started

SPEC = """    databases:
      ledger: {program: db.sh, interval: 1s, timeout: 2s}
    before_switch: prepare
    runbooks:
      prepare: [{run: db.sh promote}]
"""
# Each argument names a script that the test has written.
PROGRAM = '#!/bin/sh\ncd {}\n. "./$1"\n'
PRIMARY = f"""echo '{{"role": "primary", "position": 7, "followers": ["{WEST}"]}}'"""
STANDBY = """echo '{"role": "standby", "position": 7}'"""


def write_scripts(group, **scripts):
    for name, text in scripts.items():
        (group.directory / "new").write_text(text)
        (group.directory / "new").rename(group.directory / {"east": EAST, "west": WEST}.get(name, name))


def install_program(group):
    program = group.directory / "bin" / "db.sh"
    program.parent.mkdir(mode=0o755)
    program.write_text(PROGRAM.format(group.directory))
    program.chmod(0o755)
    write_scripts(group, east=PRIMARY, west=STANDBY, promote="true")
    for node in group.nodes.values():
        node.write_config(more=f"programs: {program.parent}")


@pytest.fixture
def group(tmp_path, world):
    with running_group(tmp_path / "group", world, install_program) as group:
        group.wait_for_level()
        serve(group, extra=SPEC)
        wait_for_row(group, WEST, lambda row: row["lag_ms"] == 0)
        yield group


def wait_for_row(group, region, holds):
    def found():
        return next((row for row in group.detail()["databases"] if row["region"] == region and holds(row)), None)
    return noctua.wait_until(found, 40, f"the reading of {region}")


def test_users_are_sent_only_to_a_database_that_is_read_as_primary(group, world):
    """The runbook succeeds, but promotes nothing."""
    write_scripts(group, east="echo password hunter2 >&2; exit 3")
    world.region(EAST, "refuse")
    noctua.wait_until(lambda: f"ledger in {WEST} is standby" in group.ctl("status", "nocturnal").stdout, 40,
                      "the step `writable` says why it waits")
    choices = group.ctl("explain", "nocturnal").stdout
    assert "--step writable" in choices and "to run before_switch again" in choices
    assert group.service()["active"] == EAST and world.dig() == [noctua.ADDRESSES[EAST]]
    leader = group.wait_for_leader()
    assert "hunter2" in group.ctl("status", "nocturnal").stdout
    assert "hunter2" not in leader.get("/status")[1] + leader.get("/services/nocturnal")[1]
    assert f'noctua_database_primary{{service="nocturnal",database="ledger",region="{WEST}"}} 0' in leader.get(
        "/metrics")[1]
    write_scripts(group, west=PRIMARY)
    assert group.wait_for_end()["result"] == "done" and world.dig() == [noctua.ADDRESSES[WEST]]
    assert group.ask("history")["moves"][0]["lost"].startswith("up to ")
    assert "only cut off" in group.ctl("history").stdout


@pytest.mark.slow
@pytest.mark.parametrize("script, words", [
    ("trap '' TERM; echo $$ >> pids; sleep 600", "didn't end within its timeout"),
    ("yes", "printed more than 4096 bytes"),
    ("yes >&2", "printed more than 4096 bytes"),
    ("echo primary", "isn't one JSON object"),
    (f"{STANDBY}; echo no login >&2; exit 2", "ended with status 2: no login"),
], ids=["hangs", "floods", "floods-errors", "nonsense", "fails"])
def test_a_bad_program_makes_the_role_unknown_and_delays_nothing_else(group, world, script, words):
    write_scripts(group, west=script)
    assert words in wait_for_row(group, WEST, lambda row: row["role"] == "unknown")["trouble"]
    assert "database_target" in [row["what"] for row in group.ask("ready", "nocturnal", check=False)["rows"]
                                 if row["result"] == "FAIL"]
    write_scripts(group, east=STANDBY)
    wait_for_row(group, EAST, lambda row: row["role"] == "standby")
    write_scripts(group, west=STANDBY)
    wait_for_row(group, WEST, lambda row: row["role"] == "standby")
    for pid in (group.directory / "pids").read_text().split() if "pids" in script else []:
        noctua.wait_until(lambda: subprocess.run(["pgrep", "-g", pid], capture_output=True, check=False).returncode,
                          20, "the hung program and its child are gone")


@pytest.mark.slow
def test_readings_that_overload_the_machine_take_turns(tmp_path):
    """The node has one core. Its programs for the standby would need more, and those for home hang. If a
    hanging program kept its turn, the node would learn too late that home is dead, and the lags would grow too old."""
    service = """  s%d:
    home: us-east-1
    checks: {api: {url: "tcp://127.0.0.1:1", interval: 60s}}
    databases: {ledger: {program: db.sh, interval: 1s, timeout: 1m}}
    before_switch: prepare
    runbooks: {prepare: [{run: db.sh promote}]}
"""
    group = noctua.Group(tmp_path / "group", None, regions=[EAST]).make()
    install_program(group)
    group.nodes["n1"].wrapper = ("taskset", "--cpu-list", str(min(os.sched_getaffinity(0))))
    write_scripts(group, east="echo $NOCTUA_SERVICE >> hung; sleep 60", read="", hung="", west=f"""echo + >> running
        i=0; while [ $i -lt 50000 ]; do i=$((i + 1)); done
        echo - >> running; echo $NOCTUA_SERVICE >> read; {STANDBY}""")
    try:
        group.start().wait_for_level()
        group.apply_spec(f"version: 1\nregions: {{{EAST}: {{}}, {WEST}: {{}}}}\nservices:\n"
                         + "".join(service % i for i in range(64)))
        for name in ("read", "hung"):
            noctua.wait_until(lambda: len(set((group.directory / name).read_text().split())) == 64, 25,
                              f"all 64 programs have {name}, before any program for home has ended")
    finally:
        assert not group.end()
    signs = (group.directory / "running").read_text().split()
    assert max(itertools.accumulate(1 if sign == "+" else -1 for sign in signs)) <= 12


@pytest.mark.slow
def test_an_examination_that_fails_isnt_repeated_at_once(group):
    examination = "case $NOCTUA_KEYS in *warnings*) echo >> examined; exit 1;; esac"
    write_scripts(group, west=f"{examination}; echo >> read; {STANDBY}")
    group.apply_spec(extra=SPEC, confirm="7s")

    def count(name):
        return sum(len(file.read_text()) for file in group.directory.rglob(name))

    noctua.wait_until(lambda: count("read") >= 18, 60, "each node has read the database several times")
    assert count("examined") <= 9


def test_a_programs_warnings_appear_in_ready_and_previews_and_block_nothing(group):
    write_scripts(group, west="""case $NOCTUA_KEYS in *warnings*)
        more=", \\"warnings\\": [\\"$NOCTUA_CONFIRM_MS is short\\"]";; esac
                  echo "{\\"role\\": \\"standby\\", \\"position\\": 7$more}" """)
    group.apply_spec(extra=SPEC, confirm="7s")
    warning = f"ledger in {WEST}: 7000 is short"
    noctua.wait_until(lambda: warning in group.ctl("ready", "nocturnal", check=False).stdout, 40,
                      "`ready` has the warning")
    rows = group.ask("ready", "nocturnal", check=False)["rows"]
    assert [row["result"] for row in rows if row["what"].startswith("database")].count("FAIL") == 0
    assert "is short" not in group.wait_for_leader().get("/services/nocturnal")[1]
    for kind in ("switchover", "failover"):
        assert warning in group.ctl(kind, "nocturnal", "--to", WEST, "--dry-run").stdout


def test_an_obstacle_to_a_switchover_refuses_only_the_switchover(group):
    write_scripts(group, east=PRIMARY.replace("}", ', "switchover_obstacle": "stop the feed"}'))
    wait_for_row(group, EAST, lambda row: row["trouble"] == "no switchover: stop the feed")
    cause = f"ledger in {EAST} allows no switchover (stop the feed)"

    def is_refused():
        done = group.ctl("switchover", "nocturnal", "--to", WEST, "--dry-run", check=False)
        return done.returncode == 3 and cause in " ".join(done.stdout.split())

    noctua.wait_until(is_refused, 40, "the switchover is refused with its cause")
    rows = group.ask("ready", "nocturnal", check=False)["rows"]
    assert [(row["value"], row["result"]) for row in rows if row["what"] == "switchover"] == [(cause, "warning")]
    assert "stop the feed" not in group.wait_for_leader().get("/services/nocturnal")[1]
    group.ctl("failover", "nocturnal", "--to", WEST, "--dry-run")


@pytest.mark.slow
def test_a_standby_that_needs_its_primary_gets_the_users_after_its_promotion(group, world):
    write_scripts(group, west=STANDBY.replace("}", ', "needs_primary": true}'), primary=PRIMARY, east="exit 1",
                  promote=f"cp primary {WEST}")
    wait_for_row(group, EAST, lambda row: row["role"] == "unknown")
    world.region(EAST, "refuse")
    world.region(WEST, "refuse")
    wait_for_row(group, WEST, lambda row: row["role"] == "primary")
    assert world.dig() == [noctua.ADDRESSES[EAST]]
    world.region(WEST, "up")
    assert group.wait_for_end()["result"] == "done" and world.dig() == [noctua.ADDRESSES[WEST]]


@pytest.mark.slow
def test_a_hung_reader_is_the_kernels_first_victim_and_leaves_no_process(group):
    descendant = "cat /proc/$$/oom_score_adj >> ranks; echo $$ >> pids; exec sleep 100"
    write_scripts(group, west=f"sleep 0.3; timeout 100 sh -c '{descendant}'")
    wait_for_row(group, WEST, lambda row: row["role"] == "unknown")
    write_scripts(group, west=STANDBY)
    assert set((group.directory / "ranks").read_text().split()) == {"500"}
    for pid in (group.directory / "pids").read_text().split():
        state = ["ps", "-o", "state=", pid]
        noctua.wait_until(lambda: subprocess.run(state, capture_output=True, check=False).stdout.strip()
                          in (b"", b"Z"), 20, "the client is gone")


def test_a_second_primary_is_answered_with_the_runbook_of_the_way_back(group):
    group.apply_spec(extra=SPEC + "      region-is-back: [{run: db.sh follow}]\n")
    write_scripts(group, east=PRIMARY.replace(f'"{WEST}"', ""), west=PRIMARY)
    command = "noctuactl run nocturnal region-is-back"
    noctua.wait_until(lambda: any(command in str(concern) for concern in group.ask("status")["concerns"]
                                  if concern["word"] == "TWO PRIMARIES"), 40, "the concern names the runbook")
    assert command in group.ctl("explain", "nocturnal", check=False).stdout


@pytest.mark.slow
def test_a_promotion_that_fails_once_needs_nobody(group, world):
    write_scripts(group, east="exit 1", mended=f"cat > {WEST} <<'END'\n{PRIMARY}\nEND\n",
                  promote="mv mended promote; exit 1")
    world.region(EAST, "refuse")
    group.wait_for_active(WEST, 90)
    assert group.wait_for_end()["result"] == "done" and world.dig() == [noctua.ADDRESSES[WEST]]
    assert "began the failover again" in group.ctl("status", check=False).stdout


def test_a_switchover_that_leaves_no_primary_says_so(group):
    write_scripts(group, promote=f"cp {WEST} {EAST}; exit 1")
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    noctua.wait_until(lambda: "DATABASE DOWN" in group.ctl("status", check=False).stdout, 40, "status says so")


def test_a_switchover_that_its_runbook_refuses_is_undone_and_says_why(group):
    write_scripts(group, promote="echo true > promote; echo the standby lacks writes; exit 1")
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    said = noctua.wait_until(lambda: next((concern["text"] for concern in group.ask("status", check=False)["concerns"]
                                           if concern["word"] == "MOVE UNDONE"), None), 40, "it is undone")
    assert re.search(r"Run \d+ of prepare failed at step 1: .*the standby lacks writes", said), said


@pytest.mark.slow
def test_a_person_decides_if_home_dies_in_a_switchover_and_its_node_lives(tmp_path, world):
    """The runbook itself may have stopped home's database, so a failover could lose writes needlessly."""
    spec = SPEC.replace("[{run: db.sh promote}]", "{timeout: 20s, steps: [{run: db.sh promote, timeout: 20s}]}")
    with running_group(tmp_path / "group", world, install_program) as group:
        group.wait_for_level()
        serve(group, extra=spec)
        wait_for_row(group, WEST, lambda row: row["lag_ms"] == 0)
        write_scripts(group, primary=PRIMARY, promote=(
            f'[ "$NOCTUA_MOVE_KIND" != failover ] || exec cp primary {WEST}\n'
            "touch begun; until [ -e dead ]; do sleep 0.1; done; exit 1"))
        group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
        noctua.wait_until((group.directory / "begun").exists, 30, "the runbook has begun")
        write_scripts(group, east="exit 1")
        world.region(EAST, "refuse")
        noctua.wait_until(lambda: all(row["role"] == "unknown" for row in group.detail()["databases"]
                                      if row["region"] == EAST), 30, "home's database is silent")
        time.sleep(3)  # every node has read that
        write_scripts(group, dead="")
        noctua.wait_until(lambda: "gate database_target fails" in " ".join(
            group.ctl("status", check=False).stdout.split()), 30, "the undo waits for home's database")
        time.sleep(30)  # longer than the runbook's timeout and a failover's countdown
        assert group.detail()["execution"]["kind"] == "switchover"
        assert world.dig() == [noctua.ADDRESSES[EAST]]
        choices = group.ctl("explain", "nocturnal").stdout
        command = re.search(r"noctuactl (failover nocturnal .*?) --reason", choices)
        assert command, choices
        group.ctl(*command[1].split(), "--reason", "home is dead", "--yes")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[WEST]], 60, "users are sent to the standby")


@pytest.mark.slow
def test_a_new_leader_knows_the_lag_although_the_source_is_dead(group, world):
    group.ctl("veto", "nocturnal", "--for", "10m", "--reason", "test")
    time.sleep(2)  # every node has measured the lag
    write_scripts(group, east="exit 1", promote=f"cat > {WEST} <<'END'\n{PRIMARY}\nEND\n")
    world.region(EAST, "refuse")
    leader = group.wait_for_leader()
    leader.kill()
    group.wait_for_leader(besides=[leader.name])
    leader.start()
    group.apply_spec(extra=SPEC, cooldown="1s")
    text = group.ctl("spec", "get").stdout
    assert "regions:\n" in text
    group.apply_spec(text.replace("regions:\n", "regions:\n  ap-south-1: {role: witness}\n", 1))  # shifts all indexes
    group.ctl("unveto", "nocturnal")
    group.wait_for_active(WEST, 40)


@pytest.mark.slow
@pytest.mark.real
def test_the_manuals_program_for_plain_postgresql(own_network, tmp_path):
    if why := postgres.why_unavailable():
        pytest.skip(why)
    page = (noctua.ROOT / "docs" / "topics" / "databases.md").read_text()
    program = tmp_path / "status.sh"
    program.write_text(re.search(r"(?s)```sh\n(#!/bin/sh\n.*?)```", page)[1])
    ports = dict(zip((EAST, WEST), noctua.free_ports(2)))
    (tmp_path / "services").write_text("".join(f"[{region}]\nhost=127.0.0.1\nport={port}\nuser=postgres\n"
                                               for region, port in ports.items()))
    program.write_text(program.read_text().replace("/etc/noctua/pg_service.conf", str(tmp_path / "services")))

    def run(name, *arguments):
        subprocess.run([*postgres.as_machine(), f"{postgres.BINARIES}/{name}", *arguments], check=True,
                       capture_output=True, timeout=120)

    def start(region):
        command = [f"{postgres.BINARIES}/postgres", "-D", tmp_path / region, "-p", ports[region], "-k", "", "-c",
                   f"cluster_name={region}", "-c", "dynamic_shared_memory_type=sysv"]
        server = noctua.Process(region, [*postgres.as_machine(), *command], tmp_path / "log")
        server.start()
        noctua.wait_until(lambda: postgres.query(ports[region], "select 1"), 60, f"{region} answers")
        return server

    def read(region):
        done = subprocess.run(["sh", program, region], capture_output=True, text=True, timeout=60, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    run("initdb", "-N", "-U", "postgres", tmp_path / EAST)
    east = start(EAST)
    assert read(EAST)["followers"] == []
    run("pg_basebackup", "-NR", "-c", "fast", "-d", f"host=127.0.0.1 port={ports[EAST]} user=postgres", "-D",
        tmp_path / WEST)
    west = start(WEST)
    primary = noctua.wait_until(lambda: read(EAST)["followers"] == [WEST] and read(EAST), 60, "the standby is listed")
    assert primary["role"] == "primary" and isinstance(primary["position"], int) and read(WEST)["role"] == "standby"
    noctua.wait_until(lambda: read(WEST)["position"] >= primary["position"], 60, "the standby has caught up")
    east.kill()
    noctua.wait_until(lambda: read(EAST) is None, 60, "a dead server fails the program")
    postgres.query(ports[WEST], "select pg_promote()")
    assert read(WEST)["role"] == "primary"
    west.kill()


@pytest.mark.slow
@pytest.mark.parametrize("east, west, found", [
    (STANDBY, f"sleep 1.5; {PRIMARY}", WEST),
    ("exit 1", PRIMARY, WEST),
    (PRIMARY, STANDBY, EAST),
], ids=["promoted", "promoted-beside-a-dead-home", "at-home"])
def test_a_restored_group_adopts_only_where_records_and_primary_agree(tmp_path, world, east, west, found):
    """The records still lead to the east. In the first case, the command comes before the first reading of the west."""
    with started(tmp_path, world, prepare=install_program) as group:
        serve(group, extra=SPEC.replace("timeout: 2s", "timeout: 10s"))
        group.ctl("backup", tmp_path / "backup")
        write_scripts(group, east=east, west=west)
        restore(group, tmp_path / "backup")
        said = group.ctl("adopt", "--all", "--yes", check=False, timeout=90)
        words = " ".join((said.stdout + said.stderr).split())
        assert f"records: {EAST}; primary of ledger: {found}" in words
        if found == EAST:
            assert said.returncode == 0
        else:
            assert said.returncode == 6 and f"--to {WEST}" in words and group.service()["active"] is None
            group.ctl("adopt", "nocturnal", "--to", WEST, "--yes")
        group.wait_for_active(found)

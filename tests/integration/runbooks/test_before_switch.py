"""Runbooks that begin by themselves: before a move's switch, after a move, and by the calendar."""

import datetime
import json
import pathlib
import zoneinfo

import noctua
import pytest
from conftest import running_group, serve

pytestmark = pytest.mark.slow

EAST, WEST = noctua.REGIONS[:2]
SPEC = """      lease: 1s
    before_switch: prepare
    runbooks:
      prepare:
        timeout: {timeout}
        steps:
          - run: step.sh promote
          - run: step.sh sync
      verify:
        after: failover
        steps: [{{run: step.sh verify}}]
"""
# It notes its start, waits while the file hold-NAME exists, and fails if fail-NAME does.
PROGRAM = """#!/bin/sh
echo "$1 $NOCTUA_FROM $NOCTUA_TO {node} ${{NOCTUA_MOVE_KIND-unset}}" >> {directory}/began
echo "$NOCTUA_USERS_REGION $NOCTUA_DEAD_REGIONS_FILE" > {directory}/told
while [ -e {directory}/hold-$1 ]; do sleep 0.1; done
echo password hunter2
[ ! -e {directory}/fail-$1 ]
"""


@pytest.fixture
def group(tmp_path, world):
    def prepare(group):
        for node in group.nodes.values():
            program = node.directory / "bin" / "step.sh"
            program.parent.mkdir()
            program.write_text(PROGRAM.format(node=node.name, directory=group.directory))
            program.chmod(0o755)
            node.write_config(more=f"programs: {program.parent}")

    with running_group(tmp_path / "group", world, prepare) as group:
        try:
            group.wait_for_level()
            yield group
        finally:
            (group.directory / "hold-promote").unlink(missing_ok=True)


def began(group):
    log = group.directory / "began"
    return [line.split() for line in log.read_text().splitlines()] if log.exists() else []


def wait_for_concern(group, word):
    def found():
        return next((c for c in group.ask("status")["concerns"] if c["word"] == word), None)
    return noctua.wait_until(found, 40, f"status shows {word}")


def test_users_follow_the_runbook_though_the_leader_dies(group, world):
    serve(group, extra=SPEC.format(timeout="10m"))
    home = world.dig()
    (group.directory / "hold-promote").touch()
    world.region(EAST, "refuse")
    noctua.wait_until(lambda: began(group), 40, "the runbook begins")
    assert "users wait for prepare" in wait_for_concern(group, "moving")["text"]
    leader = group.wait_for_leader()
    leader.kill()
    group.wait_for_leader(besides=[leader.name])
    leader.start()
    assert group.service()["active"] == EAST and world.dig() == home
    (group.directory / "hold-promote").unlink()
    execution = group.wait_for_end()
    assert execution["result"] == "done" and world.dig() != home
    assert [step["name"] for step in execution["steps"]] == ["lease", "before_switch", "switch", "dns"]
    noctua.wait_until(lambda: len(began(group)) >= 3, 30, "the runbook with `after` begins")
    assert [line[:3] for line in began(group)] == [[name, EAST, WEST] for name in ("promote", "sync", "verify")]
    assert "n1" not in [line[3] for line in began(group)[:2]], "n1 is in the failed region"
    assert [line[4] for line in began(group)] == ["failover"] * 3


def test_a_running_program_learns_that_a_region_has_died_and_returned(group, world):
    def told():
        return (group.directory / "told").read_text().split() if (group.directory / "told").exists() else []

    def wait_for_dead(text, why):
        noctua.wait_until(lambda: dead.read_text() == text, 40, why)

    serve(group, extra=SPEC.format(timeout="10m"))
    (group.directory / "hold-promote").touch()
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    users, path = noctua.wait_until(told, 40, "the runbook begins")
    dead = pathlib.Path(path)
    assert users == EAST and dead.read_text() == ""
    written = dead.stat().st_mtime
    noctua.wait_until(lambda: dead.stat().st_mtime > written + 2, 20, "the file stays fresh without news")
    world.region(EAST, "refuse")
    wait_for_dead(f"{EAST}\n", "the program is told of the death")
    world.region(EAST, "up")
    wait_for_dead("", "the program is told of the return")
    world.region(EAST, "refuse")
    wait_for_dead(f"{EAST}\n", "the program is told of the second death")
    for node in group.nodes.values():
        if node.name != began(group)[0][3]:
            node.kill()
    wait_for_dead("", "a node without a leader vouches for no vote")


def test_the_http_port_shows_no_output_of_the_runbook(group, world):
    serve(group, extra=SPEC.format(timeout="10m"))
    (group.directory / "fail-sync").touch()
    world.region(EAST, "refuse")
    group.wait_for_active(WEST, 60)
    assert "hunter2" in wait_for_concern(group, "RUNBOOK FAILED")["text"]
    for node in group.nodes.values():
        for path in "/status", "/page/group", "/page/services/nocturnal":
            text = noctua.wait_until(lambda: "ended with status 1" in (text := node.get(path)[1]) and text, 30,
                                     f"{path} of {node.name} tells of the failure")
            assert "hunter2" not in text, text
    step = next(step for step in json.loads(text)["operation"]["steps"] if step["kind"] == "before_switch")
    assert step["target"] == "prepare"


def test_a_failover_goes_on_when_the_time_is_over(group, world):
    serve(group, extra=SPEC.format(timeout="3s"))
    (group.directory / "hold-promote").touch()
    world.region(EAST, "refuse")
    group.wait_for_active(WEST, 60)
    text = wait_for_concern(group, "RUNBOOK FAILED")["text"]
    assert f"the failover to {WEST} went on without prepare" in text and "timeout is over" in text


def test_a_switchover_asks_after_a_failure(group):
    serve(group, extra=SPEC.format(timeout="10m"))
    assert "lacks the runbook prepare" in group.ctl("plan", "nocturnal", "--shell").stdout
    (group.directory / "fail-sync").touch()
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    assert f"the switchover to {WEST} waits for prepare, step 2" in wait_for_concern(group, "RUNBOOK WAITS")["text"]
    assert group.service()["active"] == EAST
    (group.directory / "fail-sync").unlink()
    group.ctl("runs", "retry", group.ask("runs")["runs"][0]["number"])
    assert group.wait_for_end()["result"] == "done"
    assert [line[0] for line in began(group)] == ["promote", "sync", "sync"]
    assert [line[4] for line in began(group)] == ["switchover"] * 3
    for runbook in ("prepare", "verify"):
        group.ctl("run", "nocturnal", runbook, "--yes", "--reason", "by hand", "--wait")
    assert [line[4:] for line in began(group)[3:]] == [[]] * 3, "no move started these runs"


def test_a_missed_run_is_shown_until_the_next_run(group):
    """The group is down at the yearly run's time, which a zone without summer time names."""
    due = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)
    local = due.astimezone(zoneinfo.ZoneInfo("Asia/Kathmandu"))
    serve(group, extra=f"""    runbooks:
      audit:
        at: day {local.day} of {local:%b %H:%M}
        time_zone: Asia/Kathmandu
        steps: [{{run: step.sh audit}}]
""")
    when = f"{due:%Y-%m-%dT%H:%M}"
    noctua.wait_until(lambda: when in (group.ask("report")["runbooks"][0]["next_at"] or ""), 20, "it counts")
    for node in group.nodes.values():
        node.terminate()
    for node in group.nodes.values():
        node.wrapper = noctua.at_offset("+2h")
        node.start()
    group.wait_for_leader(30)
    concern = wait_for_concern(group, "missed run")
    assert concern["text"] == f"audit didn't begin at {when} UTC"
    group.ctl(*concern["command"].split()[1:], "--yes")
    noctua.wait_until(lambda: "missed" not in group.ctl("status").stdout, 20, "the concern ends")
    assert group.ask("report")["runbooks"][0]["missed"] == 1

"""Commands, moves, runs and schedules go on while a group of the last release is upgraded."""

import contextlib
from datetime import datetime

import mongod
import noctua
import pytest
import released
from moving_set import EAST, FIVE, WEST, Writer, knows_all, region_of_primary, section, steps
from test_runbooks import install
from test_upgrade import HOME, OTHER, Load, lead, level, move, restart, running_release, two_services

pytestmark = pytest.mark.slow


@pytest.fixture
def released_group(tmp_path, world):
    with running_release(tmp_path / "group", world) as group:
        yield group


def test_from_the_last_release(released_group, tmp_path, world):
    """With a replica set, and moves that leaders of both versions carry out."""
    group = released_group
    with mongod.running(tmp_path / "set", "world-4.4", FIVE) as replica_set:
        two_services(group, extra=section(replica_set))
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        with Load(group) as load:
            load.goes_on()
            restart(group, "n1", noctua.NOCTUAD)
            lead(group, "n2")
            move(group, load, OTHER)
            # It may still be taken back, with what it has written meanwhile.
            restart(group, "n1", released.noctuad())
            load.goes_on()
            restart(group, "n1", noctua.NOCTUAD)
            restart(group, "n3", noctua.NOCTUAD)
            lead(group, "n1")
            move(group, load, HOME)
            assert {level(n) for n in group.nodes.values()} == {released.LEVEL}
            for leader in ("n1", "n2"):  # this version's client, and a leader of each version
                lead(group, leader)
                group.ctl("spec", "apply", group.directory / "spec.yaml", "--dry-run")
                group.ctl("backup", tmp_path / f"backup-{leader}")
            restart(group, "n2", noctua.NOCTUAD)
            noctua.wait_until(lambda: {level(n) for n in group.nodes.values()} == {noctua.FEATURE_LEVEL}, 30, "level")
            group.ctl("spec", "apply", group.directory / "spec.yaml")
            load.goes_on()
            group.wait_for_health()
            move(group, load, OTHER)
        load.check()
        # What the old version stored is there: here in the snapshots that all have loaded.
        assert [m["to"] for m in group.ask("history", "nocturnal")["moves"]][:3] == [OTHER, HOME, OTHER]
        assert world.dig() == [noctua.ADDRESSES[OTHER]]


def hold_the_promotion(replica_set, world):
    """The new region's members fall behind, but by less than `max_lag`."""
    def lag(behind):
        for member in replica_set.members[2:4]:
            member.lag(behind)

    lag(True)
    return lambda: lag(False)


def hold_the_records(replica_set, world):
    fault = world.fault(kind="hang", operation="change", count=0)
    return lambda: world.remove_fault(fault)


@pytest.mark.parametrize("step, hold", [("promote", hold_the_promotion), ("dns", hold_the_records)])
def test_an_open_move_outlasts_the_upgrade(released_group, tmp_path, world, step, hold):
    group = released_group
    with mongod.running(tmp_path / "set", "world-4.4", FIVE) as replica_set:
        group.apply_spec(extra=section(replica_set, "      max_lag: 10m\n"))
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        group.adopt()
        group.wait_for_health()
        epoch = group.service()["epoch"] + 1
        let_go = hold(replica_set, world)
        writer = Writer(replica_set)
        try:
            writer.wait_for_more()
            group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
            before = {"promote": "prefer", "dns": "switch"}[step]
            noctua.wait_until(lambda: steps(group.execution())[before] == "done", 40, f"the step {before} is done")
            for name in group.nodes:
                restart(group, name, noctua.NOCTUAD)
            group.wait_for_level()
            assert steps(group.execution())[step] != "done"
            assert world.dig() == [noctua.ADDRESSES[EAST]]

            let_go()
            execution = group.wait_for_end(120, epoch=epoch)
            assert execution["result"] == "done" and set(steps(execution).values()) == {"done"}, execution
            assert (group.service()["epoch"], region_of_primary(replica_set)) == (epoch, WEST)
            assert world.dig() == [noctua.ADDRESSES[WEST]]
            writer.wait_for_more()
        finally:
            writer.end()
        assert writer.lost() == []


RUNBOOKS = """    runbooks:
      backup: {every: 1m, counts_as: backup, steps: [{run: restore.sh backup}]}
      restore: [{run: restore.sh restore, timeout: 30m}]
      careful: [{approve: May it go on?}, {run: restore.sh careful}]
"""


def test_runs_and_schedules_outlast_an_upgrade(tmp_path, world):
    """The last release starts a program, asks a person and makes one minute's backup. This version
    ends both runs and makes the next minute's backup. The service moves under both."""
    def backups():
        return [r for r in group.ask("runs")["runs"] if r["runbook"] == "backup"]

    def backups_beyond(count):
        def each_ran_once():
            runs = backups()
            starts = [line for line in began() if line.startswith("backup")]
            return len(starts) == len(runs) > count and {r["phase"] for r in runs} == {"done"} and runs
        return each_ran_once

    def phase(runbook):
        return next(r["phase"] for r in group.ask("runs")["runs"] if r["runbook"] == runbook)

    with contextlib.ExitStack() as stack:
        group = stack.enter_context(running_release(tmp_path / "group", world,
                                                    more=f"programs: {tmp_path}/group/programs"))
        go_on = tmp_path / "go-on"
        stack.callback(go_on.touch)
        began = install(group, f'[ "$1" != restore ] || until [ -e {go_on} ]; do sleep 0.2; done')
        lead(group, "n2")
        two_services(group, extra=RUNBOOKS)
        restart(group, "n1", noctua.NOCTUAD)
        # Moves and restarts come right after a backup: a move makes an open run ask a person, and the
        # release loses a program whose leader restarts as the step begins.
        before = len(noctua.wait_until(backups_beyond(len(backups())), 90, "the release's backup"))
        with Load(group) as load:
            move(group, load, OTHER)
            group.ctl("run", "nocturnal", "restore", "--yes")
            group.ctl("run", "nocturnal", "careful", "--yes")
            noctua.wait_until(lambda: any(line.startswith("restore") for line in began()), 30, "it began")
            lead(group, "n1")
            restart(group, "n2", noctua.NOCTUAD)
            restart(group, "n3", noctua.NOCTUAD)
            group.wait_for_level()
            noctua.wait_until(lambda: load.polls > 100, 30, "the endpoints were polled")
        load.check()

        assert phase("restore") == "running"
        go_on.touch()
        careful = next(r for r in group.ask("runs")["runs"] if r["runbook"] == "careful")
        group.ctl("runs", "approve", careful["number"])
        noctua.wait_until(lambda: phase("restore") == phase("careful") == "done", 60, "both runs end")
        runs = noctua.wait_until(backups_beyond(before), 90, "this version's backup")
        minutes = sorted(int(datetime.fromisoformat(r["began_at"]).timestamp()) // 60 for r in runs)
        assert minutes == list(range(minutes[0], minutes[0] + len(runs))), runs
        assert sorted(line.split()[0] for line in began() if not line.startswith("backup")) == [
            "careful", "restore"]
        move(group, load, HOME)
        assert world.dig() == [noctua.ADDRESSES[HOME]]

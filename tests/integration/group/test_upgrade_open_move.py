"""A move that a release has begun stays open while every node is upgraded, and ends at this version's level."""

import contextlib

import latch
import mongod
import noctua
import pytest
import released
from conftest import running_world
from moving_set import EAST, FIVE, OUTLASTS_ELECTIONS, WEST, Writer, knows_all, region_of_primary, section, steps
from test_early_raise import APP, scales
from test_latch import records
from test_upgrade import lead, released_group, restart, running_release  # noqa: F401

pytestmark = pytest.mark.slow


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
@pytest.mark.parametrize("release", released.EACH[1:])
def test_an_open_move_outlasts_the_upgrade(released_group, tmp_path, world, step, hold):  # noqa: F811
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


CAPACITY = """    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: app}
        replicas: 4
        standby: 1
"""


@pytest.mark.parametrize("release", released.EACH[3:])
def test_an_upgrade_with_a_rollback_while_only_the_latch_moves_users(release, tmp_path):
    """Home and Route 53's API have died. The release has scaled up, promoted and pulled the latch, and can't change
    the records. Every node is upgraded meanwhile, and one is rolled back for a while."""
    with contextlib.ExitStack() as stack:
        world = stack.enter_context(running_world(tmp_path / "world", "--kubernetes", *latch.FAST))
        latch.make_bucket(world)
        for region, replicas in ((EAST, 4), (WEST, 1)):
            world.kubernetes(region, object=APP, create={"replicas": replicas})
        replica_set = stack.enter_context(mongod.running(tmp_path / "set", "world-4.4", FIVE))
        group = stack.enter_context(running_release(release, tmp_path / "group", world, inspect="300ms"))
        old_level = int(release.suffix[1:])
        group.wait_for_level(old_level)
        group.apply_spec(latch.in_spec(group.spec_text(extra=CAPACITY + section(replica_set, OUTLASTS_ELECTIONS))))
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        group.adopt()
        group.wait_for_health()
        latch.arm(world, latch.make_check(world))
        traffic, writer = latch.Traffic(world), Writer(replica_set)
        stack.callback(traffic.end)
        stack.callback(writer.end)
        writer.wait_for_more()
        epoch = group.service()["epoch"] + 1

        dead_api = world.fault(kind="dead")
        world.region(EAST, "refuse")
        traffic.wait_for(WEST)
        old = released.noctuad(release)
        for name, program in (("n1", noctua.NOCTUAD), ("n2", noctua.NOCTUAD), ("n2", old), ("n2", noctua.NOCTUAD),
                              ("n3", noctua.NOCTUAD)):
            assert group.ask("version")["feature_level"] == old_level
            restart(group, name, program)
            lead(group, name)
            writer.wait_for_more()
            assert steps(group.execution())["dns"] != "done"
        world.release(dead_api)
        execution = group.wait_for_end(120, epoch=epoch)
        assert (execution["result"], group.service()["epoch"]) == ("done", epoch), execution
        assert (records(world), region_of_primary(replica_set), scales(group)) == ([WEST, WEST], WEST, [(1, 4)])
        assert traffic.regions() == [EAST, WEST]

        group.wait_for_level()
        world.region(EAST, "up")
        noctua.wait_until(lambda: group.ctl("switchover", "nocturnal", "--to", EAST, "--dry-run",
                                            check=False).returncode == 0, 60, "the way back is open")
        group.ctl("switchover", "nocturnal", "--to", EAST, "--yes", "--wait", "60")
        traffic.wait_for(EAST)
        writer.wait_for_more()
        assert (traffic.regions(), writer.lost()) == ([EAST, WEST, EAST], [])

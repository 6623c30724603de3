"""A move that a release has begun stays open while every node is upgraded, and ends at this version's level."""

import mongod
import noctua
import pytest
import released
from moving_set import EAST, FIVE, WEST, Writer, knows_all, region_of_primary, section, steps
from test_upgrade import released_group, restart  # noqa: F401

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("release", released.EACH[1:])]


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

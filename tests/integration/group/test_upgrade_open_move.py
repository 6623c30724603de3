"""A move that a release has begun stays open while every node is upgraded, and ends at this version's level."""

import contextlib
import itertools
import json

import latch
import mongod
import noctua
import pytest
import released
from conftest import running_world
from moving_set import EAST, FIVE, OUTLASTS_ELECTIONS, WEST, Writer, knows_all, region_of_primary, section, steps
from test_early_raise import APP, scales
from test_hold import holding, work_in
from test_latch import records
from test_upgrade import lead, restart, running_release

pytestmark = pytest.mark.slow

LEASE_S = round(12 * noctua.PATIENCE)  # outlasts an election on a busy machine
CAPACITY = """    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: app}
        replicas: 4
        standby: 1
"""
# Notes that it has started, and then each piece of work.
WORKER = 'echo started >>"$0"; while :; do echo "$NOCTUA_EPOCH $(date +%s.%N)" >>"$0"; sleep 0.2; done'


def released_worker(group, region, file):
    nodes = [f"--node={node.http}" for node in group.nodes.values()]
    return holding([released.hold(), "nocturnal", "--region", region, "--grace", "500ms", *nodes,
                    "--", "bash", "-c", WORKER, file])


def wait_for_work(file):
    before = len(work_in(file))
    noctua.wait_until(lambda: len(work_in(file)) > before, LEASE_S + 30, f"the worker in {file.name} works")


def wait_for_renewal(group, region):
    """A leader that has just started withholds leases for some seconds if it can't read the fences. Several such
    leaders in a row would let the lease run out."""
    def is_renewed(node):
        status, body = node.get(f"/services/nocturnal/regions/{region}/lease")[:2]
        return status == 200 and json.loads(body)["expires_in_ms"] > 1000 * LEASE_S * 2 / 3

    noctua.wait_until(lambda: all([is_renewed(node) for node in group.nodes.values()]), 30, "the lease is renewed")


def test_an_upgrade_with_a_rollback_while_only_the_latch_moves_users(tmp_path):
    """Home and Route 53's API have died. The release has scaled up, promoted and pulled the latch, and can't change
    the records. Every node is upgraded meanwhile, and two are rolled back for a while: a follower, and the leader.
    The release's `noctua-hold` is never restarted, and runs its worker in the active region only."""
    with contextlib.ExitStack() as stack:
        world = stack.enter_context(running_world(tmp_path / "world", "--kubernetes", *latch.FAST))
        latch.make_bucket(world)
        for region, replicas in ((EAST, 4), (WEST, 1)):
            world.kubernetes(region, object=APP, create={"replicas": replicas})
        replica_set = stack.enter_context(mongod.running(tmp_path / "set", "world-4.4", FIVE))
        group = stack.enter_context(running_release(tmp_path / "group", world, inspect="300ms"))
        extra = f"      lease: {LEASE_S}s\n" + CAPACITY + section(replica_set, OUTLASTS_ELECTIONS)
        group.apply_spec(latch.in_spec(group.spec_text(extra=extra)))
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        group.adopt()
        group.wait_for_health()
        latch.arm(world, latch.make_check(world))
        traffic, writer = latch.Traffic(world), Writer(replica_set)
        stack.callback(traffic.end)
        stack.callback(writer.end)
        writer.wait_for_more()
        work = {region: tmp_path / region for region in (EAST, WEST)}
        for region, file in work.items():
            stack.enter_context(released_worker(group, region, file))
        wait_for_work(work[EAST])
        epoch = group.service()["epoch"] + 1

        dead_api = world.fault(kind="dead")
        world.region(EAST, "refuse")
        traffic.wait_for(WEST)
        wait_for_work(work[WEST])
        old, new = released.noctuad(), noctua.NOCTUAD
        # Each node leads after its turn. So n2 is rolled back as the leader, and n1 as a follower.
        for name, program in (("n1", new), ("n2", new), ("n2", old), ("n1", old),
                              ("n1", new), ("n2", new), ("n3", new)):
            assert group.ask("version")["feature_level"] == released.LEVEL
            restart(group, name, program)
            lead(group, name)
            writer.wait_for_more()
            wait_for_renewal(group, WEST)
            wait_for_work(work[WEST])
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

        wait_for_work(work[EAST])
        assert [file.read_text().count("started") for file in work.values()] == [2, 1]
        in_order = sorted((at, its_epoch, region) for region, file in work.items() for its_epoch, at in work_in(file))
        turns = [turn for turn, _ in itertools.groupby(piece[1:] for piece in in_order)]
        assert turns == [(epoch - 1, EAST), (epoch, WEST), (epoch + 1, EAST)]

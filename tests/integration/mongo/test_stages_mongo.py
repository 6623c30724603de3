"""An undo brings a replica set's primary home, and loses no majority write."""

import mongod
import noctua
import pytest
from test_mongo_move import FIVE, Writer, knows_all, priorities, region_of_primary, section
from test_stages import EAST, LEASE, RUNBOOK, WEST, assert_undone, staged


@pytest.mark.real
@pytest.mark.slow
@pytest.mark.parametrize("version", ["world-4.4", *mongod.VERSIONS])
def test_the_new_region_dies_with_its_primary_before_the_switch(tmp_path, version):
    with mongod.running(tmp_path / "set", version, FIVE, far=version in mongod.VERSIONS) as replica_set, \
            staged(tmp_path) as group:
        spec = group.spec_text(confirm="4s", extra=LEASE + section(replica_set) + RUNBOOK)
        group.apply_spec(spec)
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        group.adopt()
        group.wait_for_health()
        writer = Writer(replica_set)
        try:
            writer.wait_for_more()
            group.store.hold("promote")
            group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
            group.store.wait_for("promote")
            assert region_of_primary(replica_set) == WEST
            assert min(priorities(replica_set)[2:4]) > max(priorities(replica_set)[:2])
            writer.wait_for_more()  # the west has acknowledged these
            dead = replica_set.members[2:4]
            group.world.region(WEST, "refuse")
            group.nodes["n2"].kill()
            for member in dead:
                member.kill()
            assert_undone(group)
            assert region_of_primary(replica_set, dead) == EAST
            assert min(priorities(replica_set)[:2]) > max(priorities(replica_set)[2:])
            writer.wait_for_more()
        finally:
            writer.end()
        assert writer.lost() == []

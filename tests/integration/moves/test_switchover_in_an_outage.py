"""A team's own monitor may answer an outage with `switchover`. tests/unit/explain/test_choices.c says when a
program in `before_switch` makes Noctua refuse that."""

import mongod
import noctua
import pytest
from conftest import running_group, running_world, serve
from moving_set import FIVE, knows_all, region_of_primary, section
from test_early_raise import APP, wait_for_wanted

pytestmark = pytest.mark.slow

EAST, WEST, _ = noctua.REGIONS
LEASE = "      lease: 1s\n"
CAPACITY = """    capacity:
      app: {kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: app}, standby: 2}
"""
RUNBOOK = "    before_switch: prepare\n    runbooks: {prepare: [{wait: 1s}]}\n"


def switch_over_out_of_the_dead_east(group):
    group.world.region(EAST, "refuse")
    group.nodes["n1"].kill()
    noctua.wait_until(lambda: group.events("would-have"), 40, "the outage is confirmed")
    group.ctl("switchover", "nocturnal", "--to", WEST, "--reason", "outage", "--yes", "--wait", "40")
    assert group.world.dig() == [noctua.ADDRESSES[WEST]]


@pytest.mark.parametrize("extra", ["", LEASE + RUNBOOK], ids=["plain", "lease-and-runbook"])
def test_without_a_database(bare_group, extra):
    bare_group.wait_for_level()
    switch_over_out_of_the_dead_east(serve(bare_group, mode="observe", extra=extra))


def test_with_capacity(tmp_path):
    with running_world(tmp_path / "world", "--kubernetes") as world:
        for region, replicas in {EAST: 6, WEST: 2}.items():
            world.kubernetes(region, object=APP, create={"replicas": replicas})
        with running_group(tmp_path / "group", world, inspect="200ms") as group:
            group.wait_for_level()
            serve(group, mode="observe", extra=CAPACITY)
            wait_for_wanted(group, 6)
            switch_over_out_of_the_dead_east(group)


def test_with_a_replica_set(bare_group, tmp_path):
    with mongod.running(tmp_path / "set", "world-4.4", FIVE) as replica_set:
        bare_group.wait_for_level()
        bare_group.apply_spec(mode="observe", extra=section(replica_set))
        noctua.wait_until(lambda: knows_all(bare_group), 40, "the set is known")
        bare_group.adopt()
        bare_group.wait_for_health()
        dead = replica_set.members[:2]
        for member in dead:
            member.kill()
        switch_over_out_of_the_dead_east(bare_group)
        assert region_of_primary(replica_set, dead) == WEST

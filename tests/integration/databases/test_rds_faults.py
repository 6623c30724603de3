"""AWS refuses for long, or falls silent, in the middle of a move of noctua-rds."""

import concurrent.futures
import os
import threading
import time

import noctua
import pytest
from rds_world import Rds
from test_rds import lose_home, shop, started, switch_over, wait_until_served
from test_rds_program import promote

pytestmark = pytest.mark.slow

EAST, WEST, EU = noctua.REGIONS


def test_a_switchover_is_still_requested_after_30_seconds_of_refusals():
    with Rds() as rds:
        rds.settled_at = time.monotonic() + 28
        assert promote(rds, "switchover", NOCTUA_USERS_REGION=EAST)[0] == 0 and rds.writable("orders") == [WEST]


def test_an_undo_loses_writes_only_while_the_node_says_that_their_region_is_dead(tmp_path):
    """Each undo waits for a minute, so they run side by side."""
    def undo(dead, age_s):
        path, over = tmp_path / f"{dead}-{age_s}", threading.Event()

        def tell():
            while not over.wait(1):
                path.with_suffix(".new").write_text(f"{dead}\n")
                os.utime(path.with_suffix(".new"), (time.time() - age_s,) * 2)
                path.with_suffix(".new").replace(path)

        with Rds() as rds:
            rds.hanging.add(EAST)
            threading.Thread(target=tell, daemon=True).start()
            status, _ = promote(rds, "undo", NOCTUA_FROM=EAST, NOCTUA_DEAD_REGIONS_FILE=str(path))
            over.set()
            assert status == 0 and rds.writable("orders") == [WEST]
            return rds.allowed_loss()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert list(pool.map(undo, (EAST, EU, EAST), (0, 0, 60))) == [True, False, False]


def test_the_way_back_after_a_cancel_outlasts_aws_refusals(tmp_path, world, receiver):
    rds = Rds(switchover_s=8, settle_s=55)
    with shop(tmp_path, world, receiver, rds) as group:
        switch_over(group, WEST)
        noctua.wait_until(rds.changes, 30, "AWS has the request")
        group.ctl("cancel", "nocturnal", "--reason", "the wrong day")
        noctua.wait_until(lambda: rds.writable("orders") == [WEST], 60, "AWS has ended")
        switch_over(group, EAST)
        wait_until_served(group, rds, EAST)
        assert started(rds) == [("SwitchoverGlobalCluster", EAST), ("SwitchoverGlobalCluster", WEST)]


def test_a_failover_goes_on_when_a_person_detaches_the_secondary(tmp_path, world, receiver):
    rds = Rds()
    with shop(tmp_path, world, receiver, rds) as group:
        rds.fault("Failover.*", "InvalidGlobalClusterStateFault", 1000)
        lose_home(group, rds)
        noctua.wait_until(rds.changes, 60, "AWS refuses")
        rds.detach(WEST)
        wait_until_served(group, rds, WEST)
        rds.revive(EAST)
        world.region(EAST, "up")
        group.revive()
        noctua.wait_until(lambda: any(page["alarm"] == "two_primaries" for page in receiver.bodies("/hook")), 90,
                          "a page tells of both writers")

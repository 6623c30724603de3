"""`foreign_change: repair`: somebody writes the old records again after a failover."""

import noctua
import pytest
from conftest import serve

HOME, AWAY = noctua.REGIONS[:2]


def apply_old_record(world):
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": [noctua.ADDRESSES[HOME]]}})


def wait_for_page(receiver, alarm, words):
    def told():
        return any(body["alarm"] == alarm and body["action"] == "trigger" and words in body["summary"]
                   for body in receiver.bodies("/hook"))

    noctua.wait_until(told, 60, f"{alarm}: {words}")


def wait_for_obstacle(group, words):
    noctua.wait_until(lambda: f"No automatic repair: {words}" in str(group.ask("status")), 60, words)


@pytest.mark.slow
def test_old_records_are_repaired_while_their_region_is_down(paged_group, world, receiver):
    group = serve(paged_group, cooldown="1h", extra="      foreign_change: repair\n")
    world.region(HOME, "refuse")
    group.wait_for_active(AWAY)
    group.wait_for_end(epoch=2)

    apply_old_record(world)
    wait_for_page(receiver, "records_repaired", f"to {HOME}, which was down. Noctua began repair")
    noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[AWAY]], 60, "the record is back")
    execution = group.wait_for_end()
    assert (execution["kind"], execution["actor"], execution["automatic"]) == ("repair", "auto", True)

    world.region(HOME, "up")
    group.wait_for_health()
    apply_old_record(world)
    wait_for_obstacle(group, "that region isn't voted down")
    assert world.dig() == [noctua.ADDRESSES[HOME]]

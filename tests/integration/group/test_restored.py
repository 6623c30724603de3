"""All nodes' disks are put back from yesterday's copies, as a restored virtual machine has them: the
targets know moves that the group has forgotten."""

import shutil

import noctua
import pytest
from conftest import serve

HOME, OTHER = "us-east-1", "us-west-2"


def stop(group):
    for node in group.nodes.values():
        assert node.terminate() == 0


def start(group):
    for node in group.nodes.values():
        node.start()
    group.wait_for_leader(40)


def move_three_times(group):
    for to in (OTHER, HOME, OTHER):
        group.ctl("switchover", "nocturnal", "--to", to, "--yes", "--wait", "40")


@pytest.fixture
def restored(tmp_path, world, receiver):
    """Active in us-east-1, as the group knows; really three moves later in us-west-2. (Its epochs begin
    anew, so the usual invariants of one history don't hold over the whole log.)"""
    group = noctua.Group(tmp_path / "group", world).make(inspect="300ms")
    for node in group.nodes.values():
        with open(node.config, "a", encoding="utf-8") as config:
            config.write(f"alarm: {{url: {receiver.url}/hook}}\n")
    try:
        group.start()
        serve(group)
        stop(group)
        for node in group.nodes.values():
            shutil.copytree(node.directory / "data", node.directory / "copy")
        start(group)
        group.wait_for_health()
        move_three_times(group)
        stop(group)
        for node in group.nodes.values():
            shutil.rmtree(node.directory / "data")
            (node.directory / "copy").rename(node.directory / "data")
        start(group)
        yield group
    finally:
        complaints = group.end()
    assert not complaints, "\n".join(complaints)


@pytest.mark.slow
def test_one_adoption_brings_a_restored_group_up(restored, receiver, world):
    group = restored
    assert group.service()["active"] == HOME
    group.wait_for_health()
    noctua.wait_until(lambda: any("newer than the group" in b["summary"] and
                                  "noctuactl adopt nocturnal --to us-west-2" in b["summary"]
                                  for b in receiver.bodies("/hook")), 20, "it is paged, with its cure")
    # Until then nobody moves it by mistake, not even by force.
    done = group.ctl("failover", "nocturnal", "--to", OTHER, "--skip", "target_ready",
                     "--reason", "test", "--yes", check=False)
    assert done.returncode == 3, done
    assert "target_ready" in done.stderr
    group.ctl("adopt", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    assert (group.service()["active"], group.service()["epoch"]) == (OTHER, 5)
    noctua.wait_until(lambda: group.ctl("ready", "nocturnal", check=False).returncode == 0, 20, "ready")
    world.region(OTHER, "refuse")
    group.wait_for_active(HOME, 30)
    noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[HOME]], 20, "DNS follows")

"""One bit of a node's snapshot flips, in the standby's address. The damage must stay with that node: the group names
it, replaces its state, and still moves the service to the right address."""

import noctua
import pytest
import recorded
import released
from conftest import running_group

EAST, WEST = "us-east-1", "us-west-2"
RIGHT = noctua.ADDRESSES[WEST]
RELEASE = released.named("0.4.0")  # the last without checksums

pytestmark = pytest.mark.slow


def snapshots(node):
    found = (node.directory / "data" / "raft").glob("snapshot-*[0-9]")
    return sorted(found, key=lambda path: int(path.name.split("-")[2]))


def fill_the_log(group, node):
    """Until the node has a snapshot with the spec."""
    def has_snapshot():
        group.ctl("pause", "nocturnal", "--reason", "to fill the log")
        group.ctl("resume", "nocturnal")
        return len(snapshots(node)) > before

    before = len(snapshots(node))
    assert before < 2, "libraft keeps only two"
    noctua.wait_until(has_snapshot, 60, "a snapshot")


def flip_the_address(node):
    path = snapshots(node)[-1]
    content = bytearray(path.read_bytes())
    # The spec's own text has the address in brackets. The node acts on the other copy.
    at = next(i for i in range(len(content))
              if content.startswith(RIGHT.encode(), i) and content[i + len(RIGHT)] != ord("]"))
    content[at + len(RIGHT) - 1] ^= 1
    path.write_bytes(content)
    node.has_damage = True


def named(group):
    return {event["subject"] for event in group.events("damaged")}


def hand_the_lead_to(group, node):
    noctua.wait_until(lambda: group.ctl("transfer-leader", node.name, check=False) and node.is_leader(), 30, "it leads")


def moves_by_itself(group, world):
    group.wait_for_health()
    world.region(EAST, "refuse")
    noctua.wait_until(lambda: world.dig() != [noctua.ADDRESSES[EAST]], 60, "the service moves")
    assert world.dig() == [RIGHT]


def test_the_damaged_node_is_named_and_mended(tmp_path, world):
    with running_group(tmp_path / "group", world, threshold=64) as group:
        group.wait_for_level()
        group.apply_spec()
        group.adopt()
        node = group.nodes["n3"]  # a failover needs its opinion
        fill_the_log(group, node)
        for other in group.nodes.values():
            other.terminate()
        flip_the_address(node)
        refused = node.daemon("recover", "--yes")
        assert refused.returncode != 0 and "is damaged" in refused.stderr and "`noctuad restore FILE`" in refused.stderr
        node.start()
        noctua.wait_until(lambda: node.logged("state_damaged") and node.status(), 20, "it notices")
        node.wait_for_log("routes_withheld")
        assert node.get(f"/services/nocturnal/regions/{EAST}/active")[0] == 503

        def ask(*words):
            return group.ctl(*words, "--timeout", "2s", check=False, nodes=["n3"])

        assert "STATE DAMAGED" in ask("status").stdout
        assert ask("backup", tmp_path / "backup").returncode != 0
        assert "the state of n3 is damaged" in ask("spec", "get").stderr

        group.nodes["n1"].start()
        group.nodes["n2"].start()
        noctua.wait_until(lambda: node.is_ready() and named(group), 30, "it is mended")
        assert named(group) == {"n3"}
        for command in ("status", "nodes", "history"):
            lines = [line for line in group.ctl(command, check=False).stdout.splitlines() if "damaged" in line.lower()]
            assert lines and all("n3" in line and "n1" not in line and "n2" not in line for line in lines), command
        noctua.wait_until(lambda: "on n3;" in str(group.nodes["n1"].logged("alarm")), 10, "the alarm names it")
        hand_the_lead_to(group, node)
        moves_by_itself(group, world)


def test_a_released_snapshot_without_a_checksum_never_reaches_dns(own_network, tmp_path):
    """The damaged node starts last: beside only one other node, it would halt automation, as neither has a majority."""
    with recorded.stopped_group(RELEASE, tmp_path) as scene:
        group, world, node = scene.group, scene.world, scene.group.nodes["n1"]
        flip_the_address(node)
        for name in ("n2", "n3"):
            group.nodes[name].start()
        group.wait_for_leader()
        node.start().wait_for_log("state_replaced")
        assert noctua.wait_until(lambda: named(group), 20, "the history names the node") == {"n1"}
        hand_the_lead_to(group, node)
        assert group.wait_for_end()["result"] == "done"
        recorded.switch_over(group, "nocturnal", WEST, "--wait", "60")
        assert world.dig() == [RIGHT]
        group.check()

"""What the nodes that survive a region need: the members of the replica set, and a main loop that runs."""

import contextlib
import os
import subprocess

import mongod
import noctua
import pytest
from test_mongo_move import EAST, FIVE, WEST, knows_all, section


@pytest.mark.slow
def test_the_only_seed_dies_and_every_survivor_restarts(bare_group, tmp_path, world):
    group = bare_group
    group.wait_for_level()
    with mongod.running(tmp_path / "set", "world-4.4", FIVE) as members:
        only_home = f"mongodb://{members.members[0].host}/?replicaSet={mongod.SET}"
        group.apply_spec(extra=section(members).replace(members.uri, only_home))
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        group.adopt()
        group.wait_for_health()
        noctua.wait_until(lambda: any("mongo_members_stored" in n.process.text() for n in group.nodes.values()),
                          20, "the members are stored")
        for node in group.nodes.values():
            node.kill()
        world.region(EAST, "refuse")
        for member in members.members[:2]:
            member.kill()
        for name in ("n2", "n3"):
            group.nodes[name].start()
        group.wait_for_leader()
        group.wait_for_active(WEST, seconds=60)
        assert group.wait_for_end(60)["result"] == "done"


def full_pipe():
    """(reading end, writing end); the next write blocks."""
    reading, writing = os.pipe()
    os.set_blocking(writing, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writing, b"\n" * 4096)
    os.set_blocking(writing, True)
    return reading, writing


@pytest.mark.slow
def test_nobody_reads_the_log_of_the_witness(group, world):
    witness = group.nodes["n3"]
    assert witness.terminate() == 0
    reading, writing = full_pipe()
    # A killed process with the same pid has left libmongoc's counters behind. The library warns of that before main().
    after_a_crash = ["sh", "-c", ': >"/dev/shm/mongoc-$$" && exec "$@"', "sh"]
    process = subprocess.Popen([*after_a_crash, *witness.process.arguments], stdin=subprocess.DEVNULL, stdout=writing,
                               stderr=writing, env=witness.process.environment)
    try:
        noctua.wait_until(witness.is_ready, 20, "the witness is back")
        assert not any(os.path.exists(f"/dev/shm/mongoc-{pid}") for pid in (process.pid, group.nodes["n2"].process.pid))
        noctua.wait_until(lambda: group.ctl("transfer-leader", "n2", check=False).returncode == 0, 20, "n2 leads")
        world.region(EAST, "refuse")
        group.wait_for_active(WEST)
        assert "noctua_log_lines_dropped_total 0" in witness.get("/metrics")[1]  # they wait in memory
        process.terminate()
        assert process.wait(20 * noctua.PATIENCE) == 0
    finally:
        process.kill()
        process.wait()
        os.close(reading)
        os.close(writing)

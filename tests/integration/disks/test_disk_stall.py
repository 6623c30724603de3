"""A stalled disk never blocks a node's main loop, which would miss systemd's watchdog."""

import contextlib
import os
import re
import signal
import time

import disks
import noctua
import pytest
from conftest import running_group, running_world, serve
from test_capacity import APP, SPEC, copies
from test_lifecycle import Supervisor

pytestmark = pytest.mark.slow

RUNBOOK = "    runbooks:\n      count: [{run: count.sh, on: n3}]\n"
LAST_WORD_S = 12  # so long after its start, a node first looks at the file last-word
# NOCTUA_STALLS=all adds the other combinations.
STALLS = [("ext4", "slow")]
STALLS += [("ext4", "frozen"), ("xfs", "slow"), ("xfs", "frozen")] * (os.environ.get("NOCTUA_STALLS") == "all")


def settings(tmp_path):
    program = tmp_path / "bin" / "count.sh"
    program.parent.mkdir()
    program.write_text(f"#!/bin/sh\necho $NOCTUA_ID | tee -a {tmp_path}/starts\n")
    program.chmod(0o755)
    return {"more": f"programs: {program.parent}", "threshold": 64}


def insist(group, *arguments):
    """An election may refuse the command for a while."""
    noctua.wait_until(lambda: group.ctl(*arguments, "--timeout=2s", check=False).returncode == 0, 10, str(arguments))


def commit(group, pairs):
    for _ in range(pairs):
        insist(group, "pause", "nocturnal", "--reason", "to write")
        group.ctl("resume", "nocturnal", check=False)


def commit_until_snapshot(group, node):
    before = len(node.logged("snapshot_stored"))
    while len(node.logged("snapshot_stored")) == before:
        commit(group, 1)


def make_leader(group, node):
    noctua.wait_until(lambda: node.is_leader() or not group.ctl("transfer-leader", node.name, check=False), 10,
                      f"{node.name} leads")


def begin_run(group):
    def has_begun():
        group.ctl("run", "nocturnal", "count", "--yes", check=False)
        return any(run["phase"] != "done" or run["number"] not in before for run in group.ask("runs")["runs"])

    before = [run["number"] for run in group.ask("runs")["runs"]]
    noctua.wait_until(has_begun, 10, "a run begins")


def wait_for_runs(group):
    noctua.wait_until(lambda: all(run["phase"] == "done" for run in group.ask("runs")["runs"]), 30, "the runs are done")


@pytest.mark.parametrize("kind, how", STALLS)
def test_a_node_lives_through_a_stall_of_its_disk(own_mounts, tmp_path, world, kind, how):
    """Freezing the node's file system blocks every write. Freezing the file system that holds the node's image blocks
    only what waits for the device, as a slow volume does. The node's log is on the same disk."""
    data = tmp_path / "group" / "n3" / "data"
    supervisor = Supervisor(tmp_path / "notify")

    def prepare(group):
        group.nodes["n3"].environment.update(NOTIFY_SOCKET=str(tmp_path / "notify"), WATCHDOG_USEC="400000")
        (data.parent / "noctuad.log").symlink_to(data / "noctuad.log")

    def assert_alive():
        """The stall lasts until this returns, so a loop that waits for the disk can't pass."""
        for _ in range(3):
            supervisor.has()
            supervisor.told.clear()
            noctua.wait_until(lambda: supervisor.has("WATCHDOG=1"), 5, "the main loop turns")

    with contextlib.ExitStack() as stack:
        outer = stack.enter_context(disks.Disk(tmp_path / "outer.img", tmp_path / "outer", size_mib=400))
        disk = stack.enter_context(disks.Disk(outer.place / "disk.img", data, kind))
        group = stack.enter_context(running_group(tmp_path / "group", world, prepare, **settings(tmp_path)))
        n1, n2, n3 = group.nodes.values()
        group.wait_for_level()
        serve(group, extra=RUNBOOK)
        commit_until_snapshot(group, n2)
        for leader in (n1, n3):
            make_leader(group, leader)
            commit(group, 15)  # brings the next snapshot near, since a node ends after a stall of 30 s
            with (outer if how == "slow" else disk).frozen():
                commit_until_snapshot(group, n2)
                begin_run(group)
                assert_alive()
                make_leader(group, n2)
                n3.process.signal(signal.SIGHUP)
                commit(group, 1)
                assert_alive()
            wait_for_runs(group)
            noctua.wait_until(n3.is_ready, 20, "n3 has caught up")
        starts = (tmp_path / "starts").read_text().split()
        assert len(starts) == len(set(starts)) == 2


def calls_on_data(trace, data):
    """The calls of a trace, from the first turn of the loop on, that name the data directory. Two calls on a segment
    of the log never wait: setting its flags, and closing it while another descriptor is open (kernel_aio.h).
    epoll_ctl does no I/O; libraft passes it the number of a descriptor that it has closed."""
    running = re.split(r"^epoll_p?wait\(", trace.read_text(), maxsplit=1, flags=re.M)[1]
    on_data = re.compile(rf'^\w+\((?!\d+<(socket|pipe):).*[<"]{re.escape(str(data))}[/>"]')
    harmless = re.compile(rf"epoll_ctl|(close|fcntl)\(\d+<{re.escape(str(data))}/raft/(open-\d+|\d+-\d+)>")
    return [line for line in running.splitlines() if on_data.match(line) and not harmless.match(line)]


def test_the_main_thread_never_touches_the_data_directory(tmp_path):
    """Without -f, strace follows only the main thread. With -D, the node keeps its pid."""
    def trace(node, name):
        node.wrapper = ["strace", "-D", "-y", "-s", "0", "-o", tmp_path / f"{node.name}.{name}.trace"]

    def prepare(group):
        for node in group.nodes.values():
            trace(node, "first")

    with running_world(tmp_path / "world", "--kubernetes") as world, \
            running_group(tmp_path / "group", world, prepare, inspect="200ms", **settings(tmp_path)) as group:
        started = time.monotonic()
        n1, n2, n3 = group.nodes.values()
        for region in noctua.ADDRESSES:
            world.kubernetes(region, object=APP, create={"replicas": 2})
        group.wait_for_level()
        serve(group, extra=SPEC + RUNBOOK)
        noctua.wait_until(lambda: copies(group, "us-west-2").get("ready") == 2, 20, "EKS has named the clusters")
        begin_run(group)
        wait_for_runs(group)
        assert "nocturnal/" in group.ctl("runs", group.ask("runs")["runs"][0]["number"], "--output").stdout
        n3.process.signal(signal.SIGHUP)
        n3.wait_for_log("config_reloaded")

        # n1 appends an entry alone, and has to give it up. Meanwhile the others write snapshots, and n1 needs one.
        make_leader(group, n1)
        for node in (n2, n3):
            node.kill()
            trace(node, "second")
        group.ctl("pause", "nocturnal", "--reason", "lost", "--timeout=500ms", check=False, nodes=["n1"])
        n1.stopped = True
        n1.process.signal(signal.SIGSTOP)
        for node in (n2, n3):
            node.start()
        group.wait_for_leader()
        n1.resume()
        noctua.wait_until(n1.is_ready, 20, "n1 follows")
        make_leader(group, n1)
        n2.kill()
        for _ in range(3):
            commit_until_snapshot(group, n1)
        trace(n2, "third")
        n2.start().wait_for_log("snapshot_stored", from_leader=True)

        world.region("us-east-1", "refuse")  # routes and incidents change
        group.ctl("resume", "nocturnal", check=False)
        n1.wait_to_route_to("us-west-2")
        time.sleep(max(0, started + LAST_WORD_S + 1 - time.monotonic()))
        found = {call for path in tmp_path.glob("*.trace")
                 for call in calls_on_data(path, group.directory / path.name.split(".")[0] / "data")}
        assert not found, "\n".join(sorted({re.sub(r"\d+", "N", call)[:200] for call in found}))

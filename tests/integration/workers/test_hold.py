"""noctua-hold. Most tests play the node, so that they decide when the lease ends."""

import contextlib
import http.server
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

import noctua
import pytest
from conftest import serve
from noctua import HOLD, wait_until

EAST, WEST, _ = noctua.REGIONS
LENGTH_S = 4.5
# Ignores SIGTERM, and leaves a worker in a session of its own. Each worker notes its id and the time.
STUBBORN = """trap '' TERM; work() { while :; do echo "$NOCTUA_EPOCH $(date +%s.%N)" >>"$0"; sleep 0.05; done; }
              setsid bash -c "$(declare -f work); echo \\$\\$ >>$0.pids; work" "$0" & echo $$ >>"$0.pids"; work"""


class Node(http.server.ThreadingHTTPServer):
    """Grants the lease while `grants` is set. `until` is when the last grant ends."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.grants, self.epoch, self.until, self.switch, self.length_s = True, 7, 0, "KEEP", LENGTH_S
        self.age_ms, self.is_silent = 0, False
        self.address = f"127.0.0.1:{self.server_port}"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        node, (status, body) = self.server, (503, "no lease\n")
        if node.is_silent:
            return
        if "/shop/" not in self.path:
            status, body = 404, "no such service\n"
        elif self.path.startswith("/switch/"):
            status, body = 200, f"{node.switch}-{EAST}"
        elif node.grants:
            node.until = time.time() + node.length_s
            status, body = 200, f'{{"epoch": {node.epoch}, "expires_in_ms": {int(node.length_s * 1000)}}}\n'
        self.send_response_only(status)
        self.send_header("Noctua-Lease-Ms", str(int(node.length_s * 1000)))
        self.send_header("Noctua-Age-Ms", str(node.age_ms))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


@pytest.fixture
def node():
    with Node() as node:
        threading.Thread(target=node.serve_forever, args=(0.05,), daemon=True).start()
        yield node
        node.shutdown()


def words(*addresses, service="shop", region=EAST):
    return [HOLD, service, "--region", region, "--grace", "500ms", *(f"--node={address}" for address in addresses)]


def run(*command, **more):
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, **more)


@contextlib.contextmanager
def holding(command, **more):
    with subprocess.Popen(command, **more) as process:
        limit = threading.Timer(120 * noctua.PATIENCE, process.kill)  # ends any read of its output
        limit.start()
        try:
            yield process
        finally:
            limit.cancel()
            process.kill()


def work_in(file):
    """The epoch and time of each piece of work."""
    lines = file.read_text().splitlines() if file.exists() else []
    return [(int(line.split()[0]), float(line.split()[1])) for line in lines if len(line.split()) == 2]


def workers_of(file):
    pids = Path(f"{file}.pids")
    return [pid for pid in (pids.read_text().split() if pids.exists() else []) if Path(f"/proc/{pid}").exists()]


@pytest.mark.slow
def test_stubborn_workers_end_before_the_lease_and_start_again(node, tmp_path):
    """Another node hangs, and nobody reads the log, which the command has filled."""
    work, (unread, log) = tmp_path / "work", os.pipe()
    script = "yes >&2 &\n" + STUBBORN
    with (socket.create_server(("127.0.0.1", 0)) as hanging,
          holding([*words(f"127.0.0.1:{hanging.getsockname()[1]}", node.address), "--", "bash", "-c", script, work],
                  stderr=log)):
        wait_until(lambda: len(workers_of(work)) == 2, 20, "both workers run")
        node.grants = False
        wait_until(lambda: not workers_of(work), 20, "both have ended")
        assert work_in(work)[-1][1] < node.until
        node.grants, node.epoch = True, 9
        wait_until(lambda: work_in(work)[-1][0] == 9, 20, "the command runs again")
    os.close(unread), os.close(log)


@pytest.mark.parametrize("victim", ["wrapper", "keeper"])
def test_the_command_ends_if_the_wrapper_is_killed(node, tmp_path, victim):
    work = tmp_path / "work"
    with holding([*words(node.address), "--", "bash", "-c", STUBBORN, work]) as process:
        wait_until(lambda: len(workers_of(work)) == 2, 20, "both workers run")
        [keeper] = run("pgrep", "-P", str(process.pid)).stdout.split()
        resident_kib = [int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1])
                        for pid in (process.pid, keeper)]
        assert sum(resident_kib) < 5000
        assert "noctua-hold" not in Path(f"/proc/{keeper}/comm").read_text()  # `pkill` must leave one of the two
        os.kill(process.pid if victim == "wrapper" else int(keeper), signal.SIGKILL)
        wait_until(lambda: not workers_of(work), 20, "both have ended")


@pytest.mark.slow
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_a_command_that_cannot_be_killed_ends_the_wrapper(node):
    command = ["unshare", "--pid", "--fork", "--kill-child", "setpriv", "--bounding-set=-kill", *words(node.address),
               "--", "setpriv", "--reuid=65534", "sleep", "60"]
    with holding(command, stderr=subprocess.PIPE, text=True) as process:
        assert "starting" in process.stderr.readline()
        node.grants = False
        assert process.wait(20) == 1 and "survives SIGKILL" in process.stderr.read()


@pytest.mark.slow
def test_a_worker_waits_while_the_spec_has_no_lease(node):
    with holding([*words(node.address), "--", "sleep", "60"], stderr=subprocess.PIPE, text=True) as process:
        assert "starting" in process.stderr.readline()
        node.length_s = 0
        assert any("waits" in line and "shop has no lease" in line for line in process.stderr)
        node.length_s = LENGTH_S
        assert any("starting" in line for line in process.stderr)


def test_status_and_signals_pass_through(node, tmp_path):
    hold = [*words(node.address), "--"]
    done = run(*hold, "sh", "-c", 'read line; echo "$line $NOCTUA_EPOCH"; sleep 600 & exit 42', input="epoch\n",
               env={**os.environ, "NOCTUA_EPOCH": "1"})
    assert (done.returncode, done.stdout) == (42, "epoch 7\n")
    left = """bash -c 'trap "echo left; exit" TERM; kill -USR1 $PPID; while :; do sleep 0.05; done' &"""
    assert run(*hold, "sh", "-c", f"trap 'exit 0' USR1; {left} wait").stdout == "left\n"
    done = run(*hold, "no-such-program")
    assert done.returncode == 127 and "can't run no-such-program" in done.stderr
    script = "trap 'echo reloaded' HUP; trap 'exit 3' TERM; echo runs; while :; do sleep 0.05; done"
    with holding([*hold, "sh", "-c", script], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "runs\n"
        process.send_signal(signal.SIGHUP)
        assert process.stdout.readline() == "reloaded\n"
        process.terminate()
        assert process.wait(20) == 3
    node.grants = False
    with holding([*hold, "touch", tmp_path / "ran"], stderr=subprocess.PIPE, text=True) as process:
        assert "waits for the lease of shop (127.0.0.1: no lease)" in process.stderr.readline()
        process.terminate()
        assert process.wait(20) == 0 and not (tmp_path / "ran").exists()


@pytest.mark.slow
@pytest.mark.parametrize("grants, switch, age_ms, status", [
    (False, "EVICT", 0, 0), (False, "EVICT", 60_000, 75), (False, "KEEP", 0, 75), (True, "KEEP", 0, 75)])
def test_a_cron_job_fails_unless_it_ran_or_belongs_elsewhere(node, grants, switch, age_ms, status):
    node.grants, node.switch, node.age_ms = grants, switch, age_ms
    script = "trap 'echo stops; exit 0' TERM; echo runs; while :; do sleep 0.05; done"
    with holding([*words(node.address), "--once", "--", "sh", "-c", script], stdout=subprocess.PIPE) as process:
        assert process.stdout.readline() == (b"runs\n" if grants else b"")
        node.grants = False
        assert process.wait(20) == status and process.stdout.read() == (b"stops\n" if grants else b"")


def test_mistakes_are_named(node):
    environment = {name: value for name, value in os.environ.items() if name != "AWS_REGION"}
    good = words(node.address)
    for command, cause in [
            ([HOLD], "name a service"), ([*good, "true"], "write -- before the command 'true'"),
            ([*good, "--"], "after -- the command"), ([*good, "--grace", "5", "--", "true"], "with its unit"),
            ([*good, "--node", "http://n1", "--", "true"], "takes one address"), ([*good, "--nod"], "needs a value"),
            ([*good, "--node", "--once", "--", "true"], "takes one address"),
            ([*good, "--node", "a,b", "--", "true"], "takes one address"), ([*good, "--x"], "no option --x"),
            ([HOLD, "shop", "--node", "n1", "--", "true"], "AWS_REGION"),
            ([*words(node.address, service="a/b"), "--", "true"], "can't be the name of a service"),
            ([*words(node.address, service="shoop"), "--", "true"], f"shoop in {EAST}: no such service"),
            ([*good, "--grace", "10s", "--", "true"], "needs a `policy.lease` of at least 20000ms")]:
        done = run(*command, env=environment)
        assert done.returncode == 2 and cause in done.stderr, done


def test_it_runs_as_process_1_without_a_c_library(own_mounts, node, tmp_path):
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/hosts").write_text("127.0.0.1 n1\n")
    (tmp_path / "etc/nsswitch.conf").write_text("hosts: mdns4_minimal [NOTFOUND=return] resolve\n")
    shutil.copy(HOLD, tmp_path)
    done = run("unshare", "--pid", "--fork", "--root", tmp_path, "/noctua-hold", *words(f"n1:{node.server_port}")[1:],
               "--", "/noctua-hold", "--version")
    assert done.returncode == 0 and done.stdout.startswith("noctua-hold "), done


@pytest.mark.slow
def test_workers_follow_a_switchover_without_overlap(bare_group, tmp_path):
    group, files = bare_group, {region: tmp_path / region for region in (EAST, WEST)}
    addresses = [f"127.0.0.1:{node.http_port}" for node in group.nodes.values()]
    serve(group)
    done = run(*words(*addresses, service="nocturnal", region=WEST), "--", "true")
    assert done.returncode == 2 and "nocturnal has no lease: add `policy" in done.stderr
    group.apply_spec(extra="      lease: 8s\n")
    with contextlib.ExitStack() as stack:
        for region, file in files.items():
            stack.enter_context(holding([*words(*addresses, service="nocturnal", region=region), "--", "bash", "-c",
                                         STUBBORN, file]))
        wait_until(lambda: work_in(files[EAST]), 20, "east works")
        group.ctl("switchover", "nocturnal", "--to", WEST, "--yes", "--wait", "60")
        wait_until(lambda: work_in(files[WEST]), 20, "west works")
        assert not workers_of(files[EAST])
    assert work_in(files[EAST])[-1] < work_in(files[WEST])[0]
    assert work_in(files[EAST])[-1][1] < work_in(files[WEST])[0][1]


@pytest.mark.slow
def test_a_worker_outlasts_a_lost_quorum_with_the_shortest_lease(bare_group, tmp_path):
    """The only node that answers has restarted, and knows no lease. Later, nobody else polls the lease."""
    group, work = bare_group, tmp_path / "work"
    serve(group, extra="      lease: 4400ms\n")
    first, *others = group.nodes.values()
    command = [*words(f"127.0.0.1:{first.http_port}", service="nocturnal"), "--", "bash", "-c", STUBBORN, work]
    with holding(command) as process:
        wait_until(lambda: workers_of(work), 20, "it works")
        for node in (*others, first):
            node.terminate()
        first.start()
        wait_until(lambda: not workers_of(work), 20, "the lease has ended")
        wait_until(lambda: first.says_ok(f"/services/nocturnal/regions/{EAST}/active"), 20, "old answers")
        assert run(*command[:-5], "--once", "--", "true").returncode == 75 and process.poll() is None
        others[0].start()
        wait_until(lambda: workers_of(work), 30, "it works again")

"""noctua-hold among the things around a worker: supervisors, systemd, terminals, proxies, resolvers, and no quorum."""

import contextlib
import json
import os
import pty
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

import noctua
import pytest
from noctua import wait_until
from test_hold import Handler, holding, node, run, words, work_in  # noqa: F401

# flake8 takes the fixture `node` for an unused name that the tests define again.
# flake8: noqa: F811

EAST, WEST, _ = noctua.REGIONS
# A main process and its pool, which print each SIGTERM. The main process ends a second after the first.
COUNTER = """
import os, signal, time
name = "pool" if os.fork() == 0 else "main"
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
os.write(1, f"{name} {os.getpid()}\\n".encode())
while signal.sigtimedwait([signal.SIGTERM], 60 if "got" not in dir() else 1):
    got = os.write(1, f"{name} got SIGTERM\\n".encode())
os.write(1, f"{name} ends\\n".encode())
"""


def counting(node, *options):
    node.length_s = 10
    return holding([*words(node.address), "--grace", "4s", *options, "--", sys.executable, "-c", COUNTER],
                   stdout=subprocess.PIPE, text=True)


def read_pids(process):
    return [int(process.stdout.readline().split()[1]) for _ in range(2)]


def read_lines(process, count):
    return [process.stdout.readline().strip() for _ in range(count)]


# --- signals


@pytest.mark.slow
def test_the_pool_gets_sigterm_only_when_the_main_process_has_ended(node):
    with counting(node) as process:
        read_pids(process)
        node.grants = False
        assert read_lines(process, 4) == ["main got SIGTERM", "main ends", "pool got SIGTERM", "pool ends"]


@pytest.mark.slow
def test_an_option_signals_the_whole_group(node):
    with counting(node, "--signal-group") as process:
        read_pids(process)
        node.grants = False
        assert sorted(read_lines(process, 2)) == ["main got SIGTERM", "pool got SIGTERM"]
        assert sorted(read_lines(process, 2)) == ["main ends", "pool ends"]


@pytest.mark.parametrize("sender", ["supervisor", "systemd", "pkill"])
def test_each_process_gets_one_sigterm(node, sender):
    with counting(node) as process:
        pids = read_pids(process)
        keeper = int(run("pgrep", "-P", str(process.pid)).stdout)
        if sender == "pkill":
            run("kill", str(process.pid), str(keeper))
        else:
            for pid in [process.pid, keeper, *pids] if sender == "systemd" else [process.pid]:
                os.kill(pid, signal.SIGTERM)
        lines = sorted(process.stdout.read().splitlines())
        assert lines == ["main ends", "main got SIGTERM", "pool ends", "pool got SIGTERM"]
        assert process.wait(20) == 0


def behind(node, script, before=(), inside=(), options=()):
    """In the script, "$@" runs the counter."""
    node.length_s = 10
    return holding([*before, *words(node.address), "--grace", "4s", *options, "--", *inside, "bash", "-c", script, "-",
                    "/usr/bin/python3", "-c", COUNTER], stdout=subprocess.PIPE, text=True)


TRAP = 'trap : TERM; "$@"; :'
AS_NOBODY = {"before": ["setpriv", "--bounding-set=-sys_ptrace"], "inside": ["setpriv", "--reuid=65534"]}


@pytest.mark.parametrize("script, wrappers", [
    ('("$@" &); trap : TERM; while :; do sleep 1; done', {}), (f"set -m; {TRAP}", {}), (TRAP, AS_NOBODY),
    ('"$@" 2>&1 | cat | cat', {}), ('exec > >(cat); trap : TERM; "$@"', {})],
    ids=["an orphan", "job control", "another user in a container", "a pipeline", "a script's logger"])
def test_a_worker_behind_a_script_gets_one_sigterm(node, script, wrappers):
    if wrappers and os.geteuid() != 0:
        pytest.skip("needs root")
    with behind(node, script, **wrappers) as process:
        read_pids(process)
        node.length_s = 5
        assert read_lines(process, 2) == ["main got SIGTERM", "main ends"]


@pytest.mark.slow
def test_an_option_leaves_the_signals_to_a_script(node):
    script = """ "$@" & worker=$!; trap 'sleep 1; echo deregistered; kill $worker; wait; exit' TERM; wait"""
    with behind(node, script, options=["--signal-script"]) as process:
        read_pids(process)
        node.length_s = 5
        assert read_lines(process, 4) == ["deregistered", "main got SIGTERM", "main ends", "pool got SIGTERM"]


@pytest.mark.slow
def test_a_script_that_has_ignored_its_supervisor_doesnt_shield_its_worker(node):
    with behind(node, TRAP) as process:
        read_pids(process)
        process.terminate()
        node.grants = False
        assert read_lines(process, 2) == ["main got SIGTERM", "main ends"]


@pytest.mark.slow
def test_a_supervisors_sigterm_isnt_added_to_that_of_the_lease(node):
    with counting(node) as process:
        read_pids(process)
        node.grants = False
        assert read_lines(process, 1) == ["main got SIGTERM"]
        process.terminate()
        assert read_lines(process, 1) == ["main ends"]


def test_a_shell_may_signal_both_processes_by_name(node):
    shell = ["bash", "-c", '"$@" & read line; kill $! $(pgrep -P $!); wait', "-"]
    with holding([*shell, *words(node.address), "--", sys.executable, "-c", COUNTER.replace("60", "10")],
                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        read_pids(process)
        process.stdin.close()
        assert read_lines(process, 1) == ["main got SIGTERM"]


def test_a_signal_arrives_although_none_can_be_queued(node):
    with behind(node, 'exec "$@"', before=["prlimit", "--sigpending=0"]) as process:
        read_pids(process)
        process.terminate()
        assert select.select([process.stdout], [], [], 10)[0] and read_lines(process, 1) == ["main got SIGTERM"]


@pytest.mark.slow
def test_many_shells_dont_delay_the_end(node, tmp_path):
    script = """trap '' TERM; mkfifo "$0.never"; for i in $(seq 900); do (read <>"$0.never") & done
                while :; do echo "7 $EPOCHREALTIME" >>"$0"; sleep 0.05; done"""
    with holding([*words(node.address), "--", "bash", "-c", script, tmp_path / "work"], stderr=subprocess.PIPE,
                 text=True) as process:
        wait_until(lambda: work_in(tmp_path / "work"), 60, "the command works")
        node.grants = False
        assert any("the command has ended" in line for line in process.stderr)
    assert work_in(tmp_path / "work")[-1][1] < node.until


# --- systemd

NOTIFIER = """
import os, signal, socket, sys, time
def tell(text):
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(text, os.environ["NOTIFY_SOCKET"].replace("@", "\\0"))
signal.signal(signal.SIGTERM, lambda *_: sys.exit(tell(b"STOPPING=1\\nSTATUS=bye")))
assert "WATCHDOG_PID" not in os.environ
sys.stdin.readline()
tell(b"READY=1\\nMAINPID=1")
time.sleep(60)
"""


class Manager:
    """Plays systemd's socket. `lines` has what the unit's main process has sent."""

    def __init__(self, path):
        self.socket, self.lines = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), []
        self.socket.bind(str(path))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        self.environment = {**os.environ, "NOTIFY_SOCKET": str(path), "WATCHDOG_USEC": "400000", "WATCHDOG_PID": "1"}

    def hear(self, pid, seconds):
        """Returns the lines that come within this time."""
        heard, end = [], time.monotonic() + seconds
        while select.select([self.socket], [], [], max(0, end - time.monotonic()))[0]:
            text, [(_, _, sender)], _, _ = self.socket.recvmsg(4096, socket.CMSG_SPACE(12))
            assert struct.unpack("iii", sender)[0] == pid
            heard += text.decode().splitlines()
        self.lines += heard
        return heard

    def wait_for(self, pid, line):
        wait_until(lambda: line in self.hear(pid, 0.1), 20, f"systemd hears {line}")


@pytest.mark.slow
def test_a_unit_is_ready_and_fed_while_it_runs_and_while_it_waits(node, tmp_path):
    manager = Manager(tmp_path / "notify")
    with manager.socket, holding([*words(node.address), "--", sys.executable, "-c", NOTIFIER], env=manager.environment,
                                 stdin=subprocess.PIPE) as unit:
        manager.wait_for(unit.pid, "STATUS=running the command")
        manager.lines.clear()
        manager.wait_for(unit.pid, "WATCHDOG=1")
        assert "READY=1" not in manager.lines  # the command is still starting
        os.write(unit.stdin.fileno(), b"\n")
        manager.wait_for(unit.pid, "READY=1")
        assert manager.hear(unit.pid, 1) == []  # a command that hangs starves the watchdog
        node.grants = False
        manager.wait_for(unit.pid, "STATUS=waiting for the lease (127.0.0.1: no lease)")
        manager.wait_for(unit.pid, "WATCHDOG=1")
    assert manager.lines.count("READY=1") == 2 and "STATUS=bye" in manager.lines
    assert not {"STOPPING=1", "MAINPID=1"} & set(manager.lines)


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_only_the_command_speaks_for_the_unit(node, tmp_path):
    def as_nobody(text):
        return ["setpriv", "--reuid=65534", "/usr/bin/python3", "-c", f"""import os, socket, time
name = os.environ["NOTIFY_SOCKET"]
socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"{text}", name.replace("@", "\\0"))
time.sleep(0.5)"""]

    manager = Manager(tmp_path / "notify")
    script = 'echo $NOTIFY_SOCKET; read line; "$@"; sleep 60'
    with manager.socket, holding([*words(node.address), "--", "sh", "-c", script, "-", *as_nobody("STATUS=own")],
                                 env=manager.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as unit:
        assert run(*as_nobody("STATUS=foreign"), env={"NOTIFY_SOCKET": unit.stdout.readline().strip(),
                                                      "PATH": os.environ["PATH"]}).returncode == 0
        unit.stdin.close()
        manager.wait_for(unit.pid, "STATUS=own")
    assert "STATUS=foreign" not in manager.lines


# Answers each connection to systemd's socket with its process's IDs, and with what its variables say.
LISTENER = """
import json, os, socket
ids = {"LISTEN_PID": str(os.getpid()), "LISTEN_PIDFDID": str(os.fstat(os.pidfd_open(os.getpid())).st_ino)}
variables = {name: value for name, value in os.environ.items() if name.startswith("LISTEN_")}
listener = socket.socket(fileno=3)
while True:
    with listener.accept()[0] as client:
        client.sendall(json.dumps([ids, variables]).encode())
"""
# Stands between an older systemd and noctua-hold, and adds the variable of newer versions.
ADDS_PIDFDID = """
import os, sys
os.environ["LISTEN_PIDFDID"] = str(os.fstat(os.pidfd_open(os.getpid())).st_ino + int(sys.argv[1]))
os.execv(sys.argv[2], sys.argv[2:])
"""


@contextlib.contextmanager
def activated(node, path, *wrapper):
    """Yields a function that connects to the socket, and returns the answer of LISTENER."""
    def ask():
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(30 * noctua.PATIENCE)
            wait_until(lambda: client.connect_ex(str(path)) == 0, 20, "the socket listens")
            return json.loads(client.makefile().read())

    with holding(["systemd-socket-activate", f"--listen={path}", "--fdname=web", *wrapper, *words(node.address), "--",
                  sys.executable, "-c", LISTENER], start_new_session=True) as unit:
        try:
            yield ask
        finally:
            os.killpg(unit.pid, signal.SIGKILL)


def test_the_command_gets_the_sockets_of_systemd(node, tmp_path):
    with activated(node, tmp_path / "socket", "env", "-u", "LISTEN_PIDFDID") as ask:
        ids, variables = ask()
    assert variables == {"LISTEN_PID": ids["LISTEN_PID"], "LISTEN_FDS": "1", "LISTEN_FDNAMES": "web"}


@pytest.mark.slow
def test_each_start_of_the_command_gets_the_sockets(node, tmp_path):
    with activated(node, tmp_path / "socket", sys.executable, "-c", ADDS_PIDFDID, "0") as ask:
        for _ in range(2):
            node.grants = True
            ids, variables = ask()
            assert variables == {**ids, "LISTEN_FDS": "1", "LISTEN_FDNAMES": "web"}
            node.grants = False
            wait_until(lambda pid=ids["LISTEN_PID"]: not os.path.exists(f"/proc/{pid}"), 20, "the command is stopped")


@pytest.mark.parametrize("wrapper", [["sh", "-c", '"$@"; :', "-"], [sys.executable, "-c", ADDS_PIDFDID, "1"]],
                         ids=["another process", "an earlier process with the same number"])
def test_the_command_isnt_given_the_sockets_of_another_process(node, tmp_path, wrapper):
    with activated(node, tmp_path / "socket", *wrapper) as ask:
        assert ask()[1] == {}


def test_the_shipped_unit_is_valid(tmp_path):
    text = (noctua.ROOT / "deploy" / "examples" / "worker.service").read_text()
    (tmp_path / "worker.service").write_text(text.replace("/usr/bin/noctua-hold", str(noctua.HOLD)))
    checked = run("systemd-analyze", "verify", tmp_path / "worker.service")
    assert (checked.returncode, checked.stderr) == (0, "") and "\nKillMode=mixed\n" in text


# --- a terminal


@contextlib.contextmanager
def on_terminal(*command):
    """Yields a function that types some text, and waits until the terminal shows some other text."""
    terminal, inner = pty.openpty()
    shown = []

    def expect(typed, wanted):
        def is_shown():
            shown.append(os.read(terminal, 4096).decode() if select.select([terminal], [], [], 0.1)[0] else "")
            return wanted in "".join(shown)

        os.write(terminal, typed.encode())
        wait_until(is_shown, 20, f"the terminal shows {wanted}")

    try:
        with holding(["setsid", "--ctty", *command], stdin=inner, stdout=inner, stderr=inner):
            yield expect
    finally:
        os.close(terminal), os.close(inner)


def test_a_command_may_use_the_terminal(node):
    script = 'stty -echo; echo begins; read a; echo "got $a"; read a; echo "got $a"'
    with on_terminal(*words(node.address), "--", "sh", "-c", script) as expect:
        expect("", "begins")
        expect("one\n", "got one")
        expect("\x1a", "can't be suspended")
        expect("two\n", "got two")


def test_a_commands_child_may_use_the_terminal(node):
    with on_terminal(*words(node.address), "--", "timeout", "60", "sed", "s/one/two/;q") as expect:
        expect("one\n", "two")


def test_a_command_in_the_background_says_that_it_needs_the_terminal(node):
    script = 'set -m; "$@" & read line; fg'
    with on_terminal("bash", "-c", script, "-", *words(node.address), "--", "sh", "-c", "stty -echo; echo 1$((1 + 1))3") as expect:
        expect("", "it needs the terminal")
        expect("\n", "123")


# --- the network


class Mesh(Handler):
    """Refuses HTTP/1.0, answers in chunks, and keeps the connection open."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.request_version != "HTTP/1.1" or self.headers["Host"] != self.server.address:
            return self.send_error(426)
        self.wfile.write(b"HTTP/1.1 200 OK\r\nx-trace: " + b"x" * 3000 + b"\r\ntransfer-encoding: chunked\r\n\r\n")
        for part in (b'{"epoch": 7, "expires_in_ms": 4', b"500}\n", b""):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(part), part))
            time.sleep(0.02)
        return self.rfile.read(1)


def test_the_lease_comes_through_a_mesh(node):
    node.RequestHandlerClass = Mesh
    assert run(*words(node.address), "--", "sh", "-c", "echo $NOCTUA_EPOCH").stdout == "7\n"


def resolve(server, queries, is_away):
    """Says that every name has the address 127.0.0.1."""
    with contextlib.suppress(OSError):
        while True:
            query, client = server.recvfrom(512)
            question = query[12:query.index(b"\0", 12) + 5]
            answer = b"\xc0\x0c" + struct.pack("!HHIH4B", 1, 1, 300, 4, 127, 0, 0, 1) if question[-3] == 1 else b""
            queries.append(question)
            if not is_away.is_set():
                server.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, bool(answer), 0, 0) + question + answer, client)


@pytest.mark.slow
def test_a_worker_outlasts_its_resolver(own_network, own_mounts, node, tmp_path):
    queries, is_away = [], threading.Event()
    (tmp_path / "resolv.conf").write_text("nameserver 127.0.0.53\noptions timeout:1 attempts:1\n")
    command = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', tmp_path / "resolv.conf",
               *words(f"n1.example.test:{node.server_port}"), "--", "sleep", "100"]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.53", 53))
        threading.Thread(target=resolve, args=(server, queries, is_away), daemon=True).start()
        with holding(command, stderr=subprocess.PIPE, text=True) as process:
            assert "starting" in process.stderr.readline()
            time.sleep(3)
            assert len(queries) <= 2  # one for each address family
            is_away.set()
            node.is_silent = True  # which makes noctua-hold look the name up again
            assert "sent SIGTERM" in process.stderr.readline()
            wait_until(lambda: len(queries) > 4, 20, "a lookup has failed")
            node.is_silent = False
            assert any("starting" in line for line in process.stderr)


# --- an emergency

WORK = ["--", "sh", "-c", "trap 'echo stops; exit' TERM; echo runs in $NOCTUA_EPOCH; while :; do sleep 0.05; done"]


def in_emergency(node, region):
    return holding([*words(node.address), *WORK], env={**os.environ, "NOCTUA_EMERGENCY": region},
                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


@pytest.mark.slow
@pytest.mark.parametrize("switch", ["EVICT", "KEEP"])
def test_an_emergency_ends_when_a_quorum_names_a_region(node, switch):
    node.grants, node.switch, node.age_ms = False, "EVICT", 60_000
    with in_emergency(node, EAST) as process:
        assert "the node has no quorum" in process.stderr.readline()
        assert "WITHOUT the lease" in process.stderr.readline() and process.stdout.readline() == "runs in 0\n"
        node.grants, node.switch, node.age_ms = switch == "KEEP", switch, 0
        assert process.stdout.readline() == "stops\n"
        if switch == "KEEP":
            assert process.stdout.readline() == "runs in 7\n"
        else:
            node.age_ms = 60_000
            assert not select.select([process.stdout], [], [], 5)[0]


@pytest.mark.slow
def test_a_job_that_began_in_an_emergency_goes_on_under_the_lease(node):
    node.grants, node.switch, node.age_ms = False, "KEEP", 60_000
    with holding([*words(node.address), "--once", "--", "sh", "-c", "echo runs; sleep 4"], stdout=subprocess.PIPE,
                 env={**os.environ, "NOCTUA_EMERGENCY": EAST}) as process:
        process.stdout.readline()
        node.grants, node.age_ms = True, 0
        assert process.wait(20) == 0


@pytest.mark.slow
@pytest.mark.parametrize("region, age_ms", [(EAST, 0), (WEST, 60_000)], ids=["a quorum", "another region"])
def test_the_variable_alone_starts_nothing(node, region, age_ms):
    node.grants, node.switch, node.age_ms = False, "EVICT", age_ms
    with in_emergency(node, region) as process:
        assert "NOCTUA_EMERGENCY" in process.stderr.readline()
        assert not select.select([process.stdout], [], [], 5)[0]

"""`DNS=real make demo` as a person uses it, the demo's end, and its answers to unusual variables.

The suites `debian13` and `real` of tests/run play the demo's other variants."""

import contextlib
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

import noctua
import pytest

RUN = noctua.ROOT / "tests" / "demo" / "run"
UNSET = dict.fromkeys(("DNS", "MODE", "CONTROL_PLANE", "REAL", "KEEP", "SICK", "DB"), "")
UNAVAILABLE = 77


class Demo:
    def __init__(self, directory, variables):
        self.temporary, self.log = directory / "tmp", directory / "screen"
        self.temporary.mkdir()
        environment = {**os.environ, **UNSET, "DNS": "real", **variables, "NOCTUA_BUILD": str(noctua.BUILD),
                       "TMPDIR": str(self.temporary)}
        with self.log.open("w") as log:
            self.process = subprocess.Popen([RUN], env=environment, stdin=subprocess.PIPE, stdout=log, stderr=log)

    def screen_with(self, words):
        noctua.wait_until(lambda: words in self.log.read_text() or self.process.poll() is not None, 120, words)
        screen = self.log.read_text()
        if self.process.returncode == UNAVAILABLE:
            pytest.skip(screen)
        assert words in screen, screen
        return screen

    def processes(self):
        """The names of the demo's processes, and of those that a person has started in the demo's folder."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (f"TMPDIR={self.temporary}\0".encode() in (process / "environ").read_bytes()
                        or self.temporary in (process / "cwd").readlink().parents):
                    found.append((process / "comm").read_text().strip())
        return found

    def wait(self):
        return self.process.wait(60 * noctua.PATIENCE)


@contextlib.contextmanager
def running_demo(directory, **variables):
    demo = Demo(directory, variables)
    try:
        yield demo
    finally:
        demo.process.kill()
        demo.process.communicate()


def hint(screen, begin):
    """The command that the demo suggests, without its comment."""
    return re.search(rf"^  ({begin}.*?)(    #.*)?$", screen.partition("It runs on")[2], re.M)[1]


def enter(screen, command):
    """Types the command into the shell that the demo suggests."""
    return subprocess.run(shlex.split(hint(screen, r"\S+/enter")), input=command, capture_output=True, text=True,
                          timeout=90 * noctua.PATIENCE, check=False)


@pytest.mark.slow
def test_a_user_is_served_again_and_a_person_moves_the_service_home(tmp_path):
    with running_demo(tmp_path, KEEP="1") as demo:
        screen = demo.screen_with("Press Enter")
        rows = {words: float(re.search(rf"^ *([\d.]+)  {words}", screen, re.M)[1])
                for words in ("user +FAILS", "decided", "user +SERVED AGAIN at 127.0.2.1")}
        failed, decided, served = rows.values()
        assert failed < decided < served, screen
        seconds = re.search(r"The user: \d+ requests failed.* Served again after ([\d.]+) s, by us-west-2", screen)[1]
        assert abs(float(seconds) - served) < 0.1
        assert "changed the zone exactly once" in screen and "may wait up to 5 s longer" in screen
        assert "timers are shortened" in screen

        running = demo.processes()
        assert (running.count("knotd"), running.count("unbound"), running.count("nginx")) == (2, 1, 1), running
        assert "noctua-world" not in running
        assert re.findall(r"^\d+: (\w+):.*\bUP\b", enter(screen, "ip link").stdout, re.M) == ["lo"]
        assert enter(screen, hint(screen, "curl")).stdout == "Hello from us-west-2\n"
        assert "Noctua" in noctua.http_request(hint(screen, "http:").split("/")[2], "GET", "/")[1]

        enter(screen, f"exec >/dev/null 2>&1\n{hint(screen, 'nginx')}\n{hint(screen, 'noctuad')}\n")
        noctua.wait_until(lambda: enter(screen, "noctuactl plan nocturnal --to us-east-1").returncode == 0, 60,
                          "us-east-1 may take the service back")
        moved = enter(screen, hint(screen, "noctuactl switchover") + " --yes")
        assert moved.returncode == 0, moved.stdout + moved.stderr
        assert enter(screen, "dig @127.0.3.53 +short www.nocturnal.test").stdout == "127.0.1.1\n"

        demo.process.stdin.write(b"\n")
        demo.process.stdin.flush()
        assert demo.wait() == 0, demo.log.read_text()
        assert not demo.processes() and not list(demo.temporary.iterdir())


@pytest.mark.slow
def test_mode_observe_moves_nothing_and_no_process_outlives_a_killed_demo(tmp_path):
    with running_demo(tmp_path, MODE="observe", KEEP="1") as demo:
        screen = demo.screen_with("Press Enter")
        assert "the record never changed" in screen and re.search(r"requests failed.* until now", screen)
        assert {"knotd", "unbound", "nginx", "noctuad"} <= set(demo.processes())
        demo.process.kill()
        noctua.wait_until(lambda: not demo.processes(), 20, "all processes have ended")


@pytest.mark.slow
def test_an_interrupted_demo_leaves_nothing_behind(tmp_path):
    with running_demo(tmp_path) as demo:
        demo.screen_with("The web page")
        assert "noctuad" in demo.processes()
        demo.process.send_signal(signal.SIGINT)
        assert demo.wait() == 130 and not demo.processes() and not list(demo.temporary.iterdir())
        assert "Traceback" not in demo.log.read_text()


@pytest.mark.slow
def test_no_process_outlives_a_killed_demo_without_namespaces(tmp_path):
    with running_demo(tmp_path, DNS="", SICK="40", REAL="1") as demo:
        assert "REAL=1 is ignored" in demo.screen_with("The web page")
        assert {"noctua-world", "noctuad"} <= set(demo.processes())
        demo.process.kill()
        noctua.wait_until(lambda: not demo.processes(), 20, "all processes have ended")


@pytest.mark.slow
@pytest.mark.real
@pytest.mark.in_ci
def test_the_demo_of_postgresql(tmp_path):
    with running_demo(tmp_path, DNS="", DB="postgres", KEEP="1") as demo:
        screen = demo.screen_with("Press Enter")
        assert int(re.search(r"The failover lost (\d+) rows", screen)[1]) > 0
        enter, count = re.search(r"(\S+/enter) ", screen)[1], re.search(r"psql .*", screen)[0]
        assert b"(1 row)" in subprocess.run([enter, "sh", "-c", count], capture_output=True, check=True).stdout
        demo.process.communicate(b"\n", 60 * noctua.PATIENCE)
        assert demo.wait() == 0 and not demo.processes()


def check(variables):
    return subprocess.run([RUN, "--check"], env={**os.environ, **UNSET, **variables}, capture_output=True, text=True,
                          timeout=60 * noctua.PATIENCE, check=False)


def test_variables_that_never_had_an_effect_do_not_stop_the_demo():
    """A person's shell may have such common names for other purposes."""
    for variables in ({"DNS": "192.0.2.53", "CONTROL_PLANE": "192.0.2.1", "KEEP": "yes", "REAL": "no"},
                      {"SICK": "40", "MODE": "advise", "CONTROL_PLANE": "dead", "REAL": "1"}):
        done = check(variables)
        assert (done.returncode, done.stdout + done.stderr) == (0, "")


def test_variables_that_make_no_sense_are_refused():
    for variables, words in (({"MODE": "advise"}, "MODE can't be 'advise'. Write MODE=observe"),
                             ({"DNS": "real", "SICK": "40"}, "DNS=real and SICK=40 don't go together"),
                             ({"DNS": "real", "CONTROL_PLANE": "dead"}, "DNS=real and CONTROL_PLANE=dead don't go"),
                             ({"SICK": "99"}, "from 25 to 90")):
        done = check(variables)
        assert (done.returncode, done.stdout) == (2, "") and words in done.stderr, done.stderr

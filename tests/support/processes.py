"""What every test with real processes needs: bounded waits, free ports, HTTP requests, and a process with its log.

Tests use these names through the module `noctua`, which builds groups of nodes on them.
"""

import contextlib
import http.client
import itertools
import json
import os
import random
import signal
import socket
import subprocess
import time
from pathlib import Path

# Sanitizers make everything slower; waits are bounds, not expectations.
PATIENCE = float(os.environ.get("NOCTUA_TEST_PATIENCE", "1"))
# A command's wrapper: the kernel kills the command when the thread that started it ends, however that ends.
ENDS_WITH_US = ("setpriv", "--pdeathsig", "KILL")


class TimedOut(AssertionError):
    pass


def wait_until(condition, seconds, what):
    """The first true value of condition(), or TimedOut after so many seconds. It is asked less often the
    longer it takes: most conditions start a process, and others wait for the processor."""
    begun = time.monotonic()
    end = begun + seconds * PATIENCE
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() >= end:
            raise TimedOut(f"not within {seconds * PATIENCE:.0f} s: {what}")
        time.sleep(min(max(0.02, (time.monotonic() - begun) / 20), 0.25))


def lowest_ephemeral_port():
    try:
        return int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    except (OSError, ValueError):
        return 32768


def own_ports():
    """Below what the kernel gives to others, and for this worker of pytest alone: between our choice
    and the daemon's bind() nobody gets it."""
    low, high = 10240, lowest_ephemeral_port()
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    width = (high - low) // workers
    ports = range(low + worker * width, low + (worker + 1) * width)
    begin = random.randrange(width)
    return itertools.cycle([*ports[begin:], *ports[:begin]])


PORTS = own_ports()


def free_ports(count):
    ports = []
    while len(ports) < count:
        port = next(PORTS)
        with socket.socket() as s, contextlib.suppress(OSError):
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind(("127.0.0.1", port))
            ports.append(port)
    return ports


def http_request(address, method, path, body=None, timeout=5):
    host, port = address.rsplit(":", 1)
    connection = http.client.HTTPConnection(host, int(port), timeout=timeout)
    try:
        headers = {"Content-Type": "application/json"} if body is not None else {}
        data = None if body is None else json.dumps(body)
        connection.request(method, path, body=data, headers=headers)
        reply = connection.getresponse()
        return reply.status, reply.read().decode(), dict(reply.getheaders())
    finally:
        connection.close()


class Process:
    def __init__(self, name, arguments, log, environment=None, own_group=False):
        self.name = name
        self.own_group = own_group
        self.arguments = [str(a) for a in arguments]
        self.log = Path(log)
        self.environment = {**os.environ, **(environment or {})}
        self.popen = None

    def start(self):
        with open(self.log, "ab") as log:
            self.popen = subprocess.Popen(
                self.arguments,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=self.environment,
                process_group=0 if self.own_group else None,
            )

    @property
    def pid(self):
        return self.popen.pid

    def running(self):
        return self.popen is not None and self.popen.poll() is None

    def stands_still(self):
        """Whether a SIGSTOP has taken effect."""
        return Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()[0] == "T"

    def signal(self, number):
        if self.running():
            os.kill(self.pid, number)

    def wait(self, seconds=10):
        return self.popen.wait(seconds * PATIENCE)

    def kill(self):
        """kill -9, and gone when this returns."""
        if self.popen is not None:
            self.signal(signal.SIGKILL)
            self.popen.wait()

    def terminate(self, seconds=10):
        if not self.running():
            return self.popen.returncode if self.popen else None
        self.signal(signal.SIGCONT)
        self.signal(signal.SIGTERM)
        try:
            return self.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"{self.name} didn't end after SIGTERM; see {self.log}") from None

    def text(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""

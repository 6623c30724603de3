"""A crowd of clients around a group. It runs at the lowest priority, because real clients don't share the nodes'
processors. tests/bench/run starts it as a program:

    crowd.py SECONDS HTTP_ADDRESS,... NOCTUACTL [OPTION...]

It prints how many commands have ended with each exit status, as JSON."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import resource
import socket
import subprocess
import sys
import time
from pathlib import Path

COMMANDS = 200
IDLE_CONNECTIONS = 2000
SLOW_READERS = 100
SERVICES = 64
READS = ("status", "status {}", "explain {}", "history {}", "nodes", "spec get")
WRITES = ("pause {} --reason load", "resume {} --reason load")


def give_way():
    """Linux may share the processors among sessions first (autogroup), so the session must be weak too."""
    os.setsid()
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text("19")
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


def type_commands(noctuactl, number, end):
    """Each service has one client that also writes. Returns the exit statuses."""
    lines = itertools.cycle(READS + WRITES if number < SERVICES else READS)
    statuses = []
    for line in itertools.islice(lines, number % len(READS), None):
        if time.monotonic() >= end:
            break
        words = line.format(f"load{number % SERVICES}").split()
        statuses.append(subprocess.run([*noctuactl, *words], capture_output=True, timeout=120, check=False).returncode)
    return statuses


def connect(address, request):
    host, port = address.split(":")
    stream = socket.socket()
    stream.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
    stream.settimeout(5)
    with contextlib.suppress(OSError):  # a full node may refuse
        stream.connect((host, int(port)))
        stream.sendall(request)
    stream.setblocking(False)
    return stream


def is_open_after_a_read(stream):
    try:
        return bool(stream.recv(256))
    except BlockingIOError:
        return True
    except OSError:
        return False


def hold_connections(addresses, count, request, end):
    """Reads a few bytes of each connection every second, and replaces those that the node has closed."""
    targets = list(itertools.islice(itertools.cycle(addresses), count))
    streams = [connect(address, request) for address in targets]
    while time.monotonic() < end:
        time.sleep(1)
        for i, stream in enumerate(streams):
            if time.monotonic() < end and not is_open_after_a_read(stream):
                stream.close()
                streams[i] = connect(targets[i], request)


def main(seconds, addresses, *noctuactl):
    give_way()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    end, addresses = time.monotonic() + int(seconds), addresses.split(",")
    long_answers = b"GET /metrics HTTP/1.1\r\nHost: node\r\n\r\nGET /status HTTP/1.1\r\nHost: node\r\n\r\n" * 10
    with concurrent.futures.ThreadPoolExecutor(COMMANDS + 2) as pool:
        holders = [pool.submit(hold_connections, addresses, IDLE_CONNECTIONS, b"", end),
                   pool.submit(hold_connections, addresses, SLOW_READERS, long_answers, end)]
        typists = [pool.submit(type_commands, noctuactl, number, end) for number in range(COMMANDS)]
    for holder in holders:
        holder.result()
    print(json.dumps(collections.Counter(status for typist in typists for status in typist.result())))


if __name__ == "__main__":
    main(*sys.argv[1:])

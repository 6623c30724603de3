"""The delayed links of jepsen/. The test runs this file as a program, in namespaces of its own."""

import concurrent.futures
import os
import runpy
import shutil
import socket
import subprocess
import sys

import noctua
import pytest

sys.path.append(str(noctua.ROOT))

from jepsen import network  # noqa: E402

SIZE = 24 << 20  # as the base backup of an empty PostgreSQL cluster


def exchange_bulk(directory):
    network.Network(directory, [70] * len(network.PAIRS))
    here, there = network.PAIRS[0]
    socket.setdefaulttimeout(120 * noctua.PATIENCE)
    server = network.call_in(here, socket.create_server, (network.HOSTS[here], 0))
    ends = [network.call_in(there, socket.create_connection, server.getsockname()), server.accept()[0]]
    data = os.urandom(SIZE)
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        for end in ends:
            threads.submit(end.sendall, data)
        assert all(threads.map(lambda end: end.makefile("rb").read(SIZE) == data, ends))


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("wirefilter"), reason="run: deploy/bootstrap/install jepsen")
def test_a_link_carries_bulk_in_both_directions(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    runner = runpy.run_path(str(noctua.ROOT / "jepsen" / "run"))
    if reason := runner["why_unavailable"]():
        pytest.skip(reason)
    subprocess.run([*runner["ISOLATED"], sys.executable, "-B", __file__, tmp_path], check=True,
                   timeout=300 * noctua.PATIENCE, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)})


if __name__ == "__main__":
    exchange_bulk(sys.argv[1])

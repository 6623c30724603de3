"""What looks fine and isn't: backups, programs and `control` hosts, as `ready` doubts them."""

import http.server
import threading
import time
import urllib.parse

import noctua
import pytest
from conftest import running_group, serve

HOUR, DAY, MIB = 3600, 86400, 1 << 20

# The age in seconds and the size of each key.
OBJECTS = {
    **{f"good/{900 - n}.gz": (n * HOUR, 8 * MIB) for n in range(48)},
    **{f"empty/{900 - n}.gz": (n * HOUR, 20 if n < 30 else 8 * MIB) for n in range(48)},
    **{f"mixed/{900 - n}.oplog": (n * 600, 2 * MIB) for n in range(300)},
    **{f"mixed/{900 - n}.tar": (n * DAY, 900 * MIB) for n in range(14, 24)},
}

PROGRAMS = {
    "good.sh": (b"#!/usr/bin/env sh\n", None),
    "windows.sh": (b"#!/bin/sh\r\n", "it has Windows line ends"),
    "other.py": (b"#!/usr/bin/env python9\n", "env finds no executable python9"),
}

BACKUPS = """    backups:
      good: {s3: safe/good/, region: us-east-1, at: mon-fri 03:00, time_zone: Europe/Berlin, min_size: 1MB}
      empty: {s3: safe/empty/, region: us-east-1, every: 1h}
      mixed: {s3: safe/mixed/, region: us-east-1, every: 1d}
      full: {s3: safe/mixed/, region: us-east-1, at: "03:00", suffix: .tar, min_size: 1GiB}
"""


class Bucket(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        prefix, = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)["prefix"]
        rows = (f"<Contents><Key>{key}</Key><Size>{size}</Size><LastModified>"
                f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() - age))}</LastModified></Contents>"
                for key, (age, size) in sorted(OBJECTS.items()) if key.startswith(prefix))
        body = f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(rows)}</ListBucketResult>".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


@pytest.fixture
def s3():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def group(tmp_path, world, s3):
    def prepare(group):
        programs = group.directory / "programs"
        programs.mkdir(0o755)
        for name, (content, _) in PROGRAMS.items():
            (programs / name).write_bytes(content)
            (programs / name).chmod(0o755)
        for node in group.nodes.values():
            # All hosts are 127.0.0.1, so only the port shows that n2 depends on the active region.
            control = world.addresses["regions"]["us-east-1"]["http"] if node.name == "n2" else world.addresses["sts"]
            node.write_config(more=f"programs: {programs}\ncontrol: ['{control}']")
            node.environment["AWS_ENDPOINT_URL_S3"] = s3

    runbooks = "".join(f"      {name}: [{{run: {name}, on_failure: stop}}]\n" for name in PROGRAMS)
    with running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        yield serve(group, extra=f"{BACKUPS}    runbooks:\n{runbooks}")


def wait_for_warnings(group, what, *beginnings):
    def found():
        warnings = group.warnings(what)
        return len(warnings) == len(beginnings) and all(map(str.startswith, warnings, beginnings)) and warnings

    return noctua.wait_until(found, 30, f"`ready` warns of {beginnings}")


@pytest.mark.slow
def test_ready_names_the_cause_and_the_cure(group):
    wait_for_warnings(group, "control", "n2 would not vote")

    faulty = {name: cause for name, (_, cause) in PROGRAMS.items() if cause}
    wait_for_warnings(group, "programs",
                      *(f"{name}, step 1: n1, n2, n3 can't start {name}: {cause}" for name, cause in faulty.items()))
    for name, cause in faulty.items():
        group.ctl("run", "nocturnal", name, "--yes")
        noctua.wait_until(lambda: cause in str(group.ask("runs")), 30, "the failed step names the same cause")

    states = {"good": "ok", "empty": "small", "mixed": "ok", "full": "late"}
    noctua.wait_until(lambda: {row["name"]: row["state"] for row in group.detail()["backups"]} == states, 30,
                      f"the backups are {states}")
    small, _, hidden, late = wait_for_warnings(group, "backup", "empty: the newest", "empty: backups had 8.0 MiB",
                                               "mixed: the last object of about 900.0 MiB", "full: the newest")
    assert small.endswith("the usual size is 8.0 MiB")
    assert "write `suffix: .tar`" in hidden
    assert late.endswith("one is due at 03:00")
    assert "write `suffix: .tar`" in " ".join(group.ctl("status", "nocturnal").stdout.split())

"""noctuactl in a bad environment: streams that can't be written, and endpoints that are of no use."""

import contextlib
import json
import os
import socket
import ssl
import struct
import subprocess
import threading

import noctua
import pytest

DONE, INTERNAL, USAGE, UNREACHABLE = 0, 1, 2, 4
BAD_OUTPUTS = [">/dev/full", ">&-", "<&- >&- 2>&-", ">/dev/full 2>&1", "pipe"]


def with_streams(streams, *words):
    """Runs noctuactl with a shell's redirections, or into a pipe that nobody reads."""
    command = [str(noctua.NOCTUACTL), *map(str, words)]
    reader, writer = os.pipe()
    os.close(reader)
    if streams != "pipe":
        command = ["sh", "-c", f'exec "$@" {streams}', "sh", *command]
    try:
        return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=writer, stderr=subprocess.PIPE, text=True,
                              timeout=60 * noctua.PATIENCE, check=False)
    finally:
        os.close(writer)


@pytest.mark.parametrize("streams", BAD_OUTPUTS)
def test_offline_commands(tmp_path, streams):
    for words in (["spec", "schema"], ["--help"], ["--version"], ["completion", "bash"]):
        done = with_streams(streams, *words)
        assert done.returncode == INTERNAL, done
        assert ("can't write to standard output" in done.stderr) == (streams in (">/dev/full", ">&-")), done
    assert with_streams(streams, "pki", "init", "prod", "--directory", tmp_path).returncode == DONE
    assert (tmp_path / "ca.pem").read_text().endswith("-----END CERTIFICATE-----\n")


@pytest.mark.slow
def test_reading_fails_and_changing_succeeds(group):
    to_group = ["--endpoints", ",".join(n.api for n in group.nodes.values()), "--tls", group.user("alice")]
    for streams in BAD_OUTPUTS:
        for words in (["spec", "get"], ["status", "-o", "json"], ["status", "-w"], ["plan", "nocturnal"],
                      ["spec", "apply", group.directory / "spec.yaml", "--dry-run"]):
            done = with_streams(streams, *to_group, *words)
            assert done.returncode == INTERNAL, done
        done = with_streams(streams, *to_group, "veto", "nocturnal", "--reason", "bad streams")
        assert done.returncode == DONE and group.service()["state"] == "vetoed", done
        group.ctl("unveto", "nocturnal")
    done = with_streams("<&- >&- 2>&-", *to_group, "switchover", "nocturnal", "--yes", "--wait", "60")
    assert done.returncode == DONE and group.service()["active"] == "us-west-2", done


@contextlib.contextmanager
def played_node(tls, talk=None):
    """Shakes hands with a node's certificate, and passes the connection to `talk`. Without it, never answers."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tls / "node.pem", tls / "node.key")
    held = []

    def serve():
        with contextlib.suppress(OSError):
            while True:
                accepted = server.accept()[0]
                accepted.settimeout(5)
                with contextlib.suppress(OSError):
                    held.append(context.wrap_socket(accepted, server_side=True))
                    if talk:
                        talk(held[-1])

    with socket.create_server(("127.0.0.1", 0)) as server:
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield f"127.0.0.1:{server.getsockname()[1]}"
        finally:
            server.shutdown(socket.SHUT_RDWR)
            thread.join()
            for connection in held:
                connection.close()


@pytest.mark.slow
@pytest.mark.sanitizers
def test_one_node_that_answers_is_enough(group, tmp_path):
    other = tmp_path / "other"
    group.ctl("pki", "init", "other", "--directory", other)
    group.ctl("pki", "issue", "node", "n1", "--name", "127.0.0.1", "--directory", other, "--out", other / "n1")
    last, *hung = group.nodes.values()
    with played_node(hung[0].directory / "tls") as mute, played_node(other / "n1") as stranger, \
            socket.create_server(("127.0.0.1", 0)) as silent:
        # A name with an empty label is refused without asking a name server.
        useless = [mute, *[f"127.0.0.1:{silent.getsockname()[1]}"] * 4, stranger, "127.0.0.1:1", "no..name:1"]

        def ask(endpoints, *words):
            return group.ctl("--endpoints", ",".join(endpoints), *words, check=False)

        done = ask([*useless, last.api], "veto", "nocturnal", "--reason", "only one answers")
        assert done.returncode == DONE, done
        done = ask([stranger, "127.0.0.1:1"], "status", "--timeout", f"{int(noctua.PATIENCE)}s")
        assert done.returncode == UNREACHABLE and "not signed by our CA" in done.stderr, done
        assert "127.0.0.1:1: " in done.stderr, done

        for node in hung:
            node.stop()
        noctua.wait_until(lambda: (last.status() or {"leader": "?"})["leader"] is None, 30, "it knows no leader")
        done = ask([*(node.api for node in hung), *useless, last.api], "status", "-o", "json")
        assert done.returncode == UNREACHABLE and json.loads(done.stdout)["services"][0]["active"] == "us-east-1"


@pytest.mark.slow
def test_a_watch_leaves_a_node_that_hangs(group, tmp_path):
    leader = group.wait_for_leader()
    others = [node.name for node in group.followers()]
    endpoints = ",".join(node.api for node in [leader, *group.followers()])
    watch = noctua.Process("watch", [noctua.NOCTUACTL, "--endpoints", endpoints, "--tls", group.user("alice"), "watch"],
                           tmp_path / "watch.log")
    watch.start()

    def shows_a_new_veto():
        group.ctl("veto", "nocturnal", "--reason", "before")
        return "before" in watch.text()

    try:
        noctua.wait_until(shows_a_new_veto, 20, "the watch has begun")
        leader.stop()
        group.ctl("pause", "nocturnal", "--reason", "afterwards", "--timeout", "30s", nodes=others)
        noctua.wait_until(lambda: "afterwards" in watch.text(), 40, "the watch goes on at another node")
    finally:
        watch.kill()


def answering(document):
    """Answers every request of a connection with a Reply that has only a version and this document."""
    text = json.dumps(document).encode()
    assert len(text) < 128  # so that its length takes one byte
    reply = bytes([1 << 3, 1, 5 << 3 | 2, len(text)]) + text

    def talk(connection):
        with connection.makefile("rb") as requests:
            while head := requests.read(8):
                requests.read(int.from_bytes(head[4:], "big"))
                connection.sendall(head[:1] + struct.pack(">BHI", 33, 0, len(reply)) + reply)
    return talk


def test_a_node_older_than_the_last_release_is_not_believed(group):
    def ask(version, *words):
        """The level is an old one in both cases, as in a node that was upgraded alone."""
        talk = answering({"version": version, "node": "n9", "feature_level": 4})
        with played_node(group.nodes["n1"].directory / "tls", talk) as endpoint:
            return group.ctl("--endpoints", endpoint, *words, check=False)

    for words in (["status", "--check"], ["nodes", "prepare-stop", "n1"], ["evacuate", "us-east-1", "--yes"]):
        done = ask("0.6.0", *words)
        assert (done.returncode, done.stdout) == (USAGE, ""), done
        assert "n9 runs Noctua 0.6.0" in done.stderr and "docs/operate.md#upgrade" in done.stderr, done
    for version in ("0.7.0", "0.10.0"):
        assert ask(version, "status", "--check").returncode == DONE

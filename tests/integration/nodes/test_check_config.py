"""`noctuad --check-config` against a real start: each slip fails both with the same words, or neither."""

import contextlib
import os
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

import pytest

import noctua

NOBODY = 65534
AS_NOBODY = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


def edit(old, new):
    def slip(node, _):
        text = node.config.read_text()
        wanted = old.format(node=node)
        assert wanted in text
        node.config.write_text(text.replace(wanted, new.format(node=node)))
    return slip


def shell(command):
    return lambda node, _: subprocess.run(["sh", "-ec", command], cwd=node.directory, check=True)


def occupy(port):
    return lambda node, stack: stack.enter_context(socket.create_server(("127.0.0.1", getattr(node, port))))


def both(*slips):
    return lambda node, stack: [slip(node, stack) for slip in slips]


def variable(name, value):
    return lambda node, _: node.environment.update({name: value})


BY_ITSELF = edit("listen:", "first_start: bootstrap\nlisten:")
DAMAGE_THE_LOG = "for f in data/raft/0*; do echo damage | dd of=$f bs=1 seek=20 conv=notrunc status=none; done"
# The slip, and the words of both failures; None if the node starts.
SLIPS = [
    (shell("true"), None),
    (edit("http: {node.http}", "http: none"), None),
    (both(BY_ITSELF, shell("rm -r data")), None),
    (both(BY_ITSELF, shell("rm -r data/*")), None),
    (shell("echo x > data/peer-marks"), None),
    (lambda node, _: node.config.write_text(node.config.read_text(), encoding="utf-16", newline="\r\n"), None),
    (shell("sed 's/^/  /' tls/ca.pem > more; cat more >> tls/ca.pem"), "ca.pem isn't valid PEM"),
    (occupy("peer_port"), "listen.peer: can't listen on 127.0.0.1 port"),
    (occupy("api_port"), "listen.api: can't listen on 127.0.0.1 port"),
    (occupy("http_port"), "already in use by another process"),
    (edit("api: 127.0.0.1", "api: localhost"), "listen.api: can't listen on 'localhost': write an IP address"),
    (edit("http: 127.0.0.1", "http: 192.0.2.1"), "this machine doesn't have that address"),
    (variable("AWS_ENDPOINT_URL", "example"), "AWS_ENDPOINT_URL"),
    (shell("rm tls/node.key"), "node.key"),
    (shell("rm tls/*; cp ../users/alice/* tls"), "holds a user's certificate, and no node.pem"),
    (edit("cluster: test", "cluster: other"), "of cluster 'test', not 'other'"),
    (shell("rm -r data"), "no data in {data}: run 'noctuad bootstrap'"),
    (shell("rm -r data/*"), "no data in {data}: run 'noctuad bootstrap'"),
    (shell("rm -r data; touch data"), "Not a directory"),
    (both(BY_ITSELF, edit("/data\n", "/no/data\n")), "can't make"),
    (shell("rm -r data/*; touch data/notes"), "name an empty directory"),
    (shell("rm data/meta"), "{data}/meta is missing"),
    (shell("sed -i 's/^node n1/node n2/; $d' data/meta"), "{data} belongs to node n2"),  # $d: no checksum
    (shell("sed -i 's/^node n1/node n3/' data/meta"), "{data}/meta is damaged"),
    (shell("sed -i 's/^noctua-data 1/noctua-data 9/; $d' data/meta"), "has format 9"),
    (shell("echo x > data/high-water"), None),
    (shell("rm data/raft/0* data/raft/snapshot-*"), "the log in {data} is gone"),
    (shell(DAMAGE_THE_LOG), None),  # the snapshot of the clean stop has every entry
    (shell(f"{DAMAGE_THE_LOG}; rm data/raft/snapshot-*"), "a file in raft/ is damaged"),
]
# Root checks these for a node that runs as another user.
SLIPS_OF_ROOT = [
    (shell("true"), None),
    (shell("chgrp 0 data; chown 0 noctuad.yaml; chmod 640 noctuad.yaml"), None),  # the user's group counts
    (shell("chown 0 tls/node.key"), "node.key: Permission denied"),
    (shell("chown 0 data/high-water"), "{data}/high-water: Permission denied"),
    (shell("chown 0 data/raft/metadata*"), "ermission denied"),
    (shell("chown 0 data/raft"), "ermission denied"),
    (shell("chown 0 noctuad.yaml; chmod 600 noctuad.yaml"), "Permission denied"),
]


def contents(folder):
    return {path: (path.lstat().st_mtime_ns, path.lstat().st_size) for path in [folder, *folder.rglob("*")]}


def check(node):
    """Runs the check, which must change nothing and leave nothing behind."""
    with tempfile.TemporaryDirectory() as scratch:
        os.chmod(scratch, 0o777)
        done = subprocess.run([node.program, "-c", node.config, "--check-config"], capture_output=True, text=True,
                              env={**os.environ, **node.environment, "TMPDIR": scratch}, check=False,
                              timeout=30 * noctua.PATIENCE)
        assert not os.listdir(scratch)
    return done


@contextlib.contextmanager
def lone_node(folder):
    """A node of a group of one, which runs."""
    group = noctua.Group(folder, None, noctua.REGIONS[:1]).make()
    try:
        yield group.start().nodes["n1"]
    finally:
        group.end()


def compare(node, slips):
    (node.directory / "noctuad.log").unlink()
    kept = node.directory.with_name("kept")
    subprocess.run(["cp", "-a", node.directory, kept], check=True)
    for number, (slip, words) in enumerate(slips):
        with contextlib.ExitStack() as stack:
            slip(node, stack)
            before = contents(node.directory)
            done = check(node)
            assert contents(node.directory) == before, number
            node.start()
            noctua.wait_until(lambda: not node.running() or node.logged("node_started"), 20, "the start's end")
            if words is None:
                assert done.returncode == 0 and "is good" in done.stdout and node.running(), (number, done)
                node.kill()
            else:
                words = words.format(data=node.directory / "data")
                assert done.returncode == 2 and words in done.stderr, (number, done)
                assert not node.running() and words in node.process.text(), (number, node.process.text())
        node.environment = {}
        shutil.rmtree(node.directory)
        subprocess.run(["cp", "-a", kept, node.directory], check=True)


@pytest.mark.slow
def test_the_check_fails_where_the_start_does(tmp_path):
    with lone_node(tmp_path) as node:
        node.terminate()
        compare(node, SLIPS)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_root_checks_as_the_nodes_user():
    with tempfile.TemporaryDirectory() as folder, lone_node(folder) as node:
        node.terminate()
        node.program = Path(shutil.copy(node.program, folder))
        node.wrapper = [*AS_NOBODY, "--pdeathsig=keep"]
        subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", folder], check=True)
        compare(node, SLIPS_OF_ROOT)


def check_after(commands, node, scratch, *wrapper):
    return subprocess.run([*wrapper, "sh", "-ec", f'{commands}; exec "$@"', "sh", node.program, "-c", node.config,
                           "--check-config"], capture_output=True, text=True, check=False,
                          env={**os.environ, "TMPDIR": str(scratch)}, timeout=30 * noctua.PATIENCE)


def test_a_check_that_can_try_nothing_fails(tmp_path):
    node = noctua.Group(tmp_path / "group", None, noctua.REGIONS[:1]).make().nodes["n1"]
    done = check_after("trap '' XFSZ; ulimit -f 0", node, tmp_path)
    assert done.returncode == 1 and "set TMPDIR" in done.stderr and not done.stdout, done


def test_a_full_temporary_folder_is_passed_over(tmp_path):
    node = noctua.Group(tmp_path / "group", None, noctua.REGIONS[:1]).make().nodes["n1"]
    (tmp_path / "small").mkdir()
    for size in ("4k", "16k"):  # too small for the copy, and for the start on it
        done = check_after(f'mount -t tmpfs -o size={size} none "$TMPDIR"', node, tmp_path / "small", "unshare", "-rm")
        if done.stderr.startswith(("unshare:", "mount:")):
            pytest.skip(f"no file system can be mounted here: {done.stderr}")
        assert done.returncode == 0 and "is good" in done.stdout and "No space" in done.stderr, done


def test_beside_the_running_node(tmp_path):
    with lone_node(tmp_path) as node, socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        edit("listen:", f"control: ['127.0.0.1:{port}']\nlisten:")(node, None)
        assert check(node).returncode == 0
        edit("api: {node.api}", f"api: 127.0.0.1:{port}")(node, None)
        done = check(node)
        assert done.returncode == 2 and f"port {port}: address already in use" in done.stderr, done
        other.setblocking(False)
        with pytest.raises(BlockingIOError):  # the check has contacted nobody
            other.accept()
        assert node.running()


def test_the_check_dials_no_peer(tmp_path):
    """A peer would take the copy for the node, and later refuse the node itself as an older copy."""
    nodes = list(noctua.Group(tmp_path, None, noctua.REGIONS[:2]).make().nodes.values())
    for node, other in (nodes, reversed(nodes)):  # only one of the two dials
        with socket.create_server(("127.0.0.1", other.peer_port)) as peer:
            assert check(node).returncode == 0
            peer.setblocking(False)
            with pytest.raises(BlockingIOError):
                peer.accept()


def test_beside_a_node_that_waits_for_its_peers(tmp_path):
    group = noctua.Group(tmp_path, None).make(more="first_start: bootstrap")
    node = group.nodes["n1"]
    shutil.rmtree(node.directory / "data")
    try:
        node.start().wait_for_log("first_start")
        assert check(node).returncode == 0
    finally:
        group.end()

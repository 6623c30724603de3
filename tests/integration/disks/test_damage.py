"""Each kind of file in a data directory is cut short, emptied, removed, or has one bit flipped. The node then starts
with its whole log and its vote, or it ends with one line of advice. `--check-config` says the same.

With NOCTUA_SWEEP, more places of each file are damaged, and a node that starts must also catch up with its group.
"""

import os
import random
import shutil
import subprocess

import noctua
import pytest
from conftest import running_group, running_world, serve
from test_check_config import check, lone_node
from test_runbook_programs import install, wait_for

pytestmark = pytest.mark.slow

SWEEP = os.environ.get("NOCTUA_SWEEP")
ADVICE = ("Keep this data directory", "replace this node under a new name", "`noctuad recover` on an undamaged node")


def data(node):
    return node.directory / "data"


def snapshots(folder):
    return sorted(folder.glob("raft/snapshot-*[0-9]"), key=lambda path: int(path.name.split("-")[2]))


def segments(folder):
    return sorted(folder.glob("raft/0*"))


def open_segment(folder, is_used):
    return next(path for path in sorted(folder.glob("raft/open-*")) if is_used == any(path.read_bytes()[:8]))


def vote_file(folder, which):
    return which(folder.glob("raft/metadata?"), key=lambda path: int.from_bytes(path.read_bytes()[8:16], "little"))


def with_meta(path):
    return path.with_name(f"{path.name}.meta")


def small_files(folder):
    return [path for path in folder.rglob("*")
            if path.is_file() and path.stat().st_size > 0 and path.name != "meta" and path.parent.name != "raft"]


NEEDED = {
    "meta": lambda folder: folder / "meta",
    "newer vote": lambda folder: vote_file(folder, max),
    "older vote": lambda folder: vote_file(folder, min),
    "newest snapshot": lambda folder: snapshots(folder)[-1],
    "newest snapshot's meta": lambda folder: with_meta(snapshots(folder)[-1]),
    "segment in the middle": lambda folder: segments(folder)[-2],
    "last closed segment": lambda folder: segments(folder)[-1],
    "open segment": lambda folder: open_segment(folder, True),
}
DISPENSABLE = {
    "small files": lambda folder: folder / "high-water",  # and at the same time all others of small_files()
    "older snapshot": lambda folder: snapshots(folder)[0],
    "older snapshot's meta": lambda folder: with_meta(snapshots(folder)[0]),
    "segment before the snapshot": lambda folder: segments(folder)[0],
    "unused open segment": lambda folder: open_segment(folder, False),
}


def flip(path, at):
    with open(path, "r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ 1 << at % 8]))


def used_bytes(path):
    """An open segment ends in zeros."""
    return len(path.read_bytes().rstrip(b"\0")) or 64


def damages(size):
    places = [size // 2]
    if SWEEP:
        places += [*range(0, min(size, 40), 3), size - 1, *random.Random(size).sample(range(size), 6)]
    yield "missing", os.unlink
    for length in sorted({0, *places[::4]}):
        yield f"cut to {length} bytes", lambda path, length=length: os.truncate(path, length % path.stat().st_size)
    for at in sorted(set(places)):
        yield f"bit flipped in byte {at}", lambda path, at=at: flip(path, at % path.stat().st_size)


def copy(source, target):
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)


def start_alone(node):
    """Returns what the node has loaded, or None if it has ended."""
    (node.directory / "noctuad.log").unlink(missing_ok=True)
    node.start()
    noctua.wait_until(lambda: not node.running() or node.logged("node_started"), 20, "the start's end")
    started = node.running() and node.logged("replica_started")[0]
    return (started["last_log_index"], started["term"]) if started else None


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """n2 of a group whose nodes were all killed, with a copy `kept` of each data directory. n2 has two snapshots,
    and after them two closed segments and an open one."""
    folder = tmp_path_factory.mktemp("damage")

    def prepare(group):
        for member in group.nodes.values():
            (member.directory / "bin").mkdir()
            install(member, "note.sh", "echo done")
            member.write_config(threshold=64, more=f"programs: {member.directory}/bin")

    def write():
        group.ctl("pause", "nocturnal", "--reason", "to fill the log")
        group.ctl("resume", "nocturnal")

    with running_world(folder / "world") as world:
        with running_group(folder / "group", world, prepare) as group:
            node = group.nodes["n2"]
            group.wait_for_level()
            serve(group, mode="advise", extra="    runbooks: {note: [{run: note.sh, on: n2}]}\n")
            group.ctl("run", "nocturnal", "note", "--yes")
            wait_for(group, "done")
            for count in (1, 2, 2, 2):
                while len(snapshots(data(node))) < count:
                    write()
                write()
                node.kill()
                noctua.wait_until(node.start().is_ready, 60, "n2 is back")
            write()
            noctua.wait_until(lambda: any(any(path.read_bytes()[:8]) for path in data(node).glob("raft/open-*")),
                              20, "n2 has written to an open segment")
            group.check()
            for member in group.nodes.values():
                member.kill()
                copy(data(member), member.directory / "kept")
            group.check = lambda: None
        node.whole = start_alone(node)
        node.kill()
        try:
            yield node
        finally:
            group.end()


def assert_catches_up(node):
    group = node.group
    others = [member for member in group.nodes.values() if member is not node]
    for member in others:
        copy(member.directory / "kept", data(member))
        member.start()
    try:
        group.wait_for_leader()
        group.ctl("pause", "nocturnal", "--reason", "after the damage", "--timeout", "20s")
        index = group.ask("status")["applied_index"]
        noctua.wait_until(lambda: node.is_ready() and node.status()["applied_index"] >= index, 30, "n2 catches up")
    finally:
        for member in others:
            member.kill()


def assert_advises(node, checked):
    assert node.process.wait() == 1
    [failure] = node.logged("node_failed")
    assert node.events()[-1] == failure and all(words in failure["why"] for words in ADVICE), failure["why"]
    assert checked.returncode == 2 and failure["why"] in checked.stderr, checked.stderr


def lasting_files(node):
    return {path.name: path.read_bytes() for path in snapshots(data(node)) + segments(data(node))}


@pytest.mark.parametrize("kind", [*NEEDED, *DISPENSABLE])
def test_damage(node, kind):
    kept = node.directory / "kept"
    path = {**NEEDED, **DISPENSABLE}[kind](kept)
    paths = small_files(kept) if kind == "small files" else [path]
    outcomes = []
    for name, damage in damages(used_bytes(path)):
        print(f"{kind}: {name}")
        copy(kept, data(node))
        for damaged in paths:
            damage(data(node) / damaged.relative_to(kept))
        before = lasting_files(node)
        checked = check(node)
        loaded = start_alone(node)
        try:
            if loaded:
                # A higher term is harmless: any node may begin one at any time.
                assert loaded[0] == node.whole[0] and loaded[1] >= node.whole[1], (loaded, node.whole)
                assert checked.returncode == 0, checked.stderr
                # Instead of a missing or empty snapshot, the node takes the older one.
                is_wrong = kind == "newest snapshot" and name not in ("missing", "cut to 0 bytes")
                assert bool(node.logged("state_damaged")) == is_wrong
                if SWEEP and random.Random(name).random() < 0.15:
                    assert_catches_up(node)
            else:
                assert kind in NEEDED, node.events()[-1]
                assert_advises(node, checked)
                assert before.items() <= lasting_files(node).items(), "a refused start has destroyed data"
                assert not start_alone(node), "the second start has forgotten the damage"
        finally:
            node.kill()
        outcomes.append(bool(loaded))
    print(f"{kind}: {outcomes.count(True)} starts, {outcomes.count(False)} refusals")


@pytest.mark.parametrize("lost", ["raft", "meta"])
def test_the_only_node_is_not_told_to_destroy_its_data(tmp_path, lost):
    with lone_node(tmp_path) as node:
        node.terminate()
        (data(node) / lost).rename(tmp_path / "lost")
        assert not start_alone(node)
        why = node.events()[-1]["why"]
        assert "keep it" in why and "`noctuad restore FILE`" in why and "new name" not in why
        assert why in check(node).stderr
        refused = node.daemon("bootstrap")
        assert refused.returncode == 1 and "empty it" not in refused.stderr


def test_recover_refuses_a_damaged_node(node):
    copy(node.directory / "kept", data(node))
    os.truncate(segments(data(node))[-1], 0)
    refused = node.daemon("recover", "--yes")
    assert refused.returncode != 0 and "is damaged" in refused.stderr and "`noctuad restore FILE`" in refused.stderr

"""`noctuad recover` and `noctuad restore`. test_adopt_all.py has the adoptions, test_one_group.py other groups.
With NOCTUA_SWEEP=ext4 or xfs, every kind of crash follows every step, and not only each rename."""

import contextlib
import hashlib
import json
import os
import pty
import re
import shutil
import signal
import subprocess

import disks
import manual
import noctua
import pytest
import released
from conftest import running_group, running_world, serve
from noctua import wait_until
from test_members import join, know, newcomer

EAST, WEST, _ = noctua.REGIONS
STOP_AND_RECOVER, _, ADOPT, RESUME, BACKUP, RESTORE = manual.examples(
    manual.section(manual.read("operate.md"), "The quorum is lost for good"), "sh")
SWEEP = os.environ.get("NOCTUA_SWEEP")


def files(node):
    data = node.directory / "data"
    return {str(path.relative_to(data)): path.is_file() and path.read_bytes() for path in data.rglob("*")}


def refusal(node, *arguments):
    """The command fails, and leaves the data directory as it was."""
    before = files(node)
    done = node.daemon(*arguments)
    assert done.returncode == 1 and done.stderr.endswith("Nothing was changed\n"), done
    assert files(node) == before
    return done.stderr


def succeeds(node, *arguments):
    done = node.daemon(*arguments)
    assert done.returncode == 0, done
    return done.stdout


def overrides(group, **options):
    return sorted(row["kind"] for row in group.detail(**options)["overrides"])


def number_of(group, name):
    return hashlib.sha256(f"{group.cluster}/{name}".encode()).digest()


def by_number(group):
    """The nodes in the order of their Raft ids. Each dials those after it."""
    return sorted(group.nodes.values(), key=lambda node: number_of(group, node.name))


def lose_all_but(group, survivor):
    """The survivor has caught up, and still runs."""
    index = group.leaders_status()["applied_index"]
    wait_until(lambda: survivor.status()["applied_index"] >= index, 20, f"{survivor.name} has caught up")
    for node in group.nodes.values():
        if node is not survivor:
            node.kill()
            # The invariants compare the logs by index, and the new group may use later indexes again.
            kept = [json.dumps(line) + "\n" for line in node.events() if line.get("index", 0) <= index]
            (node.directory / "noctuad.log").write_text("".join(kept))


def ends_as_old(node):
    wait_until(lambda: not node.running(), 30, f"{node.name} ends")
    why = node.logged("node_failed")[-1]["why"]
    assert "incarnation" in why and "wipe" in why, why
    assert node.process.wait(5) == 3


@contextlib.contextmanager
def own_group(tmp_path, world, regions=noctua.REGIONS, **config):
    """Like running_group, for a test that leaves the automation halted."""
    group = noctua.Group(tmp_path / "group", world, regions).make(**config)
    try:
        yield group
    finally:
        complaints = group.end()
    assert not complaints


def type_in(node, block):
    """Runs the manual's commands on the node's machine, says yes, and plays systemd. Returns what they said."""
    said = ""
    for program, *words in map(str.split, block.splitlines()):
        words = [node.group.directory / word if word.endswith(".backup") else word for word in words]
        if program == "systemctl":
            assert words == ["stop", "noctuad"] and node.terminate() == 0
        elif program == "noctuad":
            said += succeeds(node, *words, "--yes")
            wait_until(node.start().is_ready, 20, f"{node.name} leads")
        else:
            said += node.group.ctl(*words, *(["--yes"] if words[0] == "adopt" else []), nodes=[node.name]).stdout
    return said


@pytest.mark.slow
@pytest.mark.sanitizers
def test_the_page_leads_from_a_lone_survivor_to_automatic_failovers(bare_group, world):
    group, (n1, n2, n3) = bare_group, bare_group.nodes.values()
    lease = f"/services/nocturnal/regions/{EAST}/lease"
    group.wait_for_level()
    serve(group, extra="      lease: 2s\n")
    lose_all_but(group, n2)
    world.region(EAST, "refuse")

    assert "adopt --all" in type_in(n2, STOP_AND_RECOVER)
    assert n2.get(lease)[0] == n2.get(lease.replace("lease", "active"))[0] == 503
    type_in(n2, ADOPT)
    assert [step["phase"] for step in group.execution()["steps"] if step["name"] == "lease"] == ["done"]
    wait_until(lambda: n2.get(lease)[0] == 200, 20, "the lease is granted")
    epoch = json.loads(n2.get(lease)[1])["epoch"]
    assert 1000 < epoch < 2**31
    group.ctl("failover", "nocturnal", "--to", WEST, "--reason", "east is gone", "--yes", "--wait", "60")
    assert world.dig() == [noctua.ADDRESSES[WEST]]
    assert [move["epoch"] for move in group.ask("history")["moves"]] == [epoch + 1, epoch, 1]

    world.region(EAST, "up")
    n4 = newcomer(group, region=EAST)
    know(group, n4)
    ends_as_old(n1.start())
    shutil.rmtree(n3.directory / "data")  # a wiped node may also keep its name
    join(group, n4), join(group, n3)
    assert "the group was recovered" in group.ctl("status").stdout
    type_in(n2, RESUME)
    group.ctl("switchover", "nocturnal", "--to", EAST, "--yes", "--wait", "60")
    group.wait_for_health()
    world.region(EAST, "refuse")
    group.wait_for_active(WEST)
    assert group.wait_for_end()["result"] == "done"


@pytest.mark.slow
def test_old_nodes_end_and_leave_the_new_group_alone(tmp_path, world, lost):
    """They have no snapshot, so they start without a state, and they know the new node with another disk."""
    with own_group(tmp_path, world) as group:
        first, survivor, last = by_number(group)
        serve(group.start().wait_for_everybody())
        lose_all_but(group, survivor)
        survivor.kill()
        for running in (first, last):
            wait_until(running.start().status, 20, f"{running.name} runs")
            assert f"node {running.name} is running" in refusal(survivor, "recover", "--yes")
            running.kill()

        shutil.rmtree(survivor.directory / "data")
        succeeds(survivor, "restore", lost.backup, "--yes")
        survivor.start()
        group.wait_for_leader()
        group.ctl("adopt", "nocturnal", "--to", EAST, "--skip", "target_ready", "--reason", "the others are lost",
                  "--yes", "--wait", "30", nodes=[survivor.name])
        roles = survivor.logged("raft_role")
        first.start(), last.start()
        ends_as_old(first), ends_as_old(last)
        shutil.rmtree(first.directory / "data")  # a slip: the wiped node is bootstrapped
        succeeds(first, "bootstrap")
        ends_as_old(first.start())
        group.ctl("pause", "nocturnal", "--reason", "it still works", nodes=[survivor.name])
        assert survivor.logged("raft_role") == roles
        assert overrides(group, nodes=[survivor.name]) == ["pause", "veto"]


# --- one node, without peers, so that no command waits for a roll call


@pytest.fixture(scope="module")
def lost(tmp_path_factory):
    """A stopped group that has a snapshot, a veto and a backup. A later pause is only in the nodes' logs."""
    folder = tmp_path_factory.mktemp("lost")
    with running_world(folder / "world") as world, running_group(folder / "group", world, threshold=64) as group:
        group.wait_for_level()
        serve(group)
        while not group.nodes["n2"].logged("snapshot_stored"):
            group.ctl("pause", "nocturnal", "--reason", "fills the log"), group.ctl("resume", "nocturnal")
        group.ctl("veto", "nocturnal", "--reason", "kept")
        type_in(group.nodes["n1"], BACKUP)
        group.ctl("pause", "nocturnal", "--reason", "later")
        lose_all_but(group, group.nodes["n2"])
        assert "n2 is running. Stop it first" in group.nodes["n2"].daemon("recover", "--yes").stderr
    group.backup = group.directory / "noctua.backup"
    return group


@pytest.fixture
def node(lost, tmp_path):
    """A copy of n2."""
    group = noctua.Group(tmp_path / "group", None)
    shutil.copytree(lost.directory, group.directory)
    group.nodes = {"n2": group.nodes["n2"]}
    group.nodes["n2"].write_config()
    (group.nodes["n2"].directory / "noctuad.log").unlink()
    yield group.nodes["n2"]
    assert not group.end()


def overrides_after_start(node):
    node.start()
    wait_until(lambda: node.is_ready() or not node.running(), 20, "the node leads")
    assert node.running(), node.process.text()[-1000:]
    status = node.group.ask("status")
    assert status["automation"] == "halted" and status["services"][0]["epoch"] > 1000
    return overrides(node.group)


@pytest.mark.slow
def test_recover_shows_and_asks_before_it_changes_anything(node):
    before = files(node)
    shown = succeeds(node, "recover", "--show")
    for line in [r"log +term \d+, index \d+", r"last event +\S+Z, \w+ ago", "nodes +n1, n2, n3",
                 f"nocturnal: active in {EAST}, epoch 1", "veto +nocturnal, by alice: kept"]:
        assert re.search(line, shown), shown
    dry = succeeds(node, "recover", "--dry-run", "--yes")
    assert "vouch" not in shown and "old group (n1, n3) runs" in dry and "May be missing" in dry
    assert "lengthened a `lease`, apply that spec before you adopt" in dry
    assert files(node) == before

    keys, terminal = pty.openpty()
    command = [noctua.NOCTUAD, "--config", node.config, "recover"]

    def answer(text, stdin=terminal):
        os.write(keys, text)
        return subprocess.run(command, stdin=stdin, capture_output=True, text=True, timeout=60, check=False)

    assert "add --yes" in answer(b"", subprocess.DEVNULL).stderr
    assert "wasn't yes" in answer(b"y\n").stderr and files(node) == before
    with subprocess.Popen(command, stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waiting:
        assert any(b"Recover on one node only" in line for line in iter(waiting.stdout.readline, b""))
        wait_until(node.start().status, 20, "the node runs")
        node.kill()
        os.write(keys, b"yes\n")
        assert b"has run since its data was read" in waiting.communicate(timeout=60)[1]
    before = files(node)
    old_log = re.search(r"old log is kept in .*/(\S+)\.\n", answer(b"yes\n").stdout)[1]
    os.close(keys), os.close(terminal)
    after = files(node)
    assert all(after[name.replace("raft", old_log)] == before[name] for name in before if name.startswith("raft/"))
    assert "needs no recovery" in succeeds(node, "recover", "--yes") and files(node) == after
    assert overrides_after_start(node) == ["pause", "veto"]
    assert "the group was recovered" in node.group.ctl("status").stdout


@pytest.mark.slow
@pytest.mark.sanitizers
@pytest.mark.parametrize("release", released.ALL, ids=lambda release: release.name)
def test_a_survivor_of_an_earlier_release_is_recovered(own_network, release, tmp_path, world):
    """Each has a long life behind it."""
    group = noctua.Group(tmp_path / "group", world, noctua.REGIONS[:1], cluster="test-group").make()
    node, data = group.nodes["n1"], group.nodes["n1"].directory / "data"
    shutil.rmtree(data / "raft")
    shutil.copytree(release / "raft", data / "raft")
    shutil.copy(release / "meta-n1", data / "meta")
    shutil.copy(release / "high-water", data)
    assert_has_a_long_history(group, succeeds(node, "recover", "--yes"))


def assert_has_a_long_history(group, report):
    name = re.search(r"service +(\S+):", report)[1]
    try:
        group.start()
        assert group.ask("version")["feature_level"] == noctua.FEATURE_LEVEL
        assert len(group.ask("history")["moves"]) > 5
        for words in (["status"], ["status", name], ["explain", name], ["report"], ["nodes"], ["runs"]):
            assert group.ctl(*words).stdout
        assert group.nodes["n1"].get("/metrics")[0] == 200
    finally:
        complaints = group.end()
    assert not complaints


def test_the_backups_of_releases_are_restored(own_network, tmp_path, world):
    backups = [release / "backup" for release in released.ALL if (release / "backup").exists()]
    assert backups
    for backup in backups:
        group = noctua.Group(tmp_path / backup.parent.name, world, noctua.REGIONS[:1], cluster="test-group").make()
        shutil.rmtree(group.nodes["n1"].directory / "data")
        assert_has_a_long_history(group, succeeds(group.nodes["n1"], "restore", backup, "--yes"))


def test_a_damaged_survivor_is_refused(node, lost):
    for snapshot in (node.directory / "data/raft").glob("snapshot-*[0-9]"):
        os.truncate(snapshot, snapshot.stat().st_size // 2)
    assert "A damaged node can't be the source" in refusal(node, "recover", "--yes")
    assert "Move the files of the data directory aside" in refusal(node, "restore", lost.backup, "--yes")


def with_level(backup, level):
    """The backup as a later version would write it (codec/backup_codec.h)."""
    body = backup[:36] + level.to_bytes(4, "big") + backup[40:-32]
    return body + hashlib.sha256(body).digest()


def test_restore_refuses_a_bad_backup_and_takes_a_good_one(node, lost, tmp_path):
    good, file = lost.backup.read_bytes(), tmp_path / "file"
    assert "holds a state of the group" in refusal(node, "restore", lost.backup, "--yes")
    shutil.rmtree(node.directory / "data")
    assert "holds no state" in refusal(node, "recover", "--yes")
    assert "No such file" in refusal(node, "restore", file, "--yes")
    for content, cause in [(b"", "empty"), (good[:-1], "cut short"), (good[:300] + b"?!" + good[302:], "damaged"),
                           (with_level(good, 99), "level 99"), (node.config.read_bytes(), "backup")]:
        file.write_bytes(content)
        assert cause in refusal(node, "restore", file, "--yes").removeprefix(f"noctuad: {file}")
    config = node.config.read_text()
    node.config.write_text(config.replace("cluster: test", "cluster: other"))
    assert "of the group test" in refusal(node, "restore", lost.backup, "--yes")
    node.config.write_text(config)
    assert re.search(r"taken +\S+Z, \w+ ago", succeeds(node, "restore", lost.backup, "--dry-run"))
    assert not (node.directory / "data").exists()

    succeeds(node, "bootstrap")  # as the chart's nodes do on empty volumes
    wait_until(node.start().is_ready, 20, "the empty group works")
    node.kill()
    type_in(node, RESTORE)
    assert overrides(node.group) == ["veto"]


def test_root_writes_as_the_owner_of_the_data_and_has_systemd_start_the_node(own_mounts, node, tmp_path):
    """In a mount namespace, where the node's files are in /run and /etc, and a script stands for systemctl."""
    systemctl = tmp_path / "systemctl"
    systemctl.write_text('#!/bin/sh\necho "user $(id -u): $*" >&2; echo SubState=running\n')
    systemctl.chmod(0o755)
    script = f"""mount -t tmpfs none /run; mount -t tmpfs none /etc; mkdir -p /run/systemd/system /etc/noctua
        cp -a {node.directory} /run/node; chown -R 4711:4711 /run/node; chmod 755 /run/node
        sed s,{node.directory},/run/node, {node.config} >/etc/noctua/noctuad.yaml
        PATH={tmp_path}:$PATH TMPDIR=/run "$0" recover --yes; find /run/node/data ! -uid 4711 -printf 'foreign %p'"""
    done = subprocess.run(["unshare", "--mount", "sh", "-ec", script, noctua.NOCTUAD],
                          capture_output=True, text=True, timeout=60 * noctua.PATIENCE, check=False)
    assert done.returncode == 0 and "n2 runs." in done.stdout and "foreign" not in done.stdout, done
    assert "user 0: start" in done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("how", list(disks.CRASHES) if SWEEP else ["power"])
@pytest.mark.parametrize("command", ["recover", "restore"])
def test_a_crash_after_any_step_loses_nothing(own_mounts, node, lost, tmp_path, command, how):
    words = [command, "--yes", *([lost.backup] if command == "restore" else [])]
    data, original = node.directory / "data", tmp_path / "original"
    held = re.search("term .*", succeeds(node, "recover", "--show"))[0]
    data.rename(original)
    with disks.Disk(tmp_path / "image", data, SWEEP or "ext4") as disk:
        stopper = disks.Stopper(tmp_path / "stopper", data)
        stops = []
        for n in range(1, 100):
            for path in data.iterdir():
                shutil.rmtree(path) if path.is_dir() else path.unlink()
            if command == "recover":
                shutil.copytree(original, data, dirs_exist_ok=True)
            disk.sync()
            process = noctua.Process(command, [noctua.NOCTUAD, "--config", node.config, *words], tmp_path / "log",
                                     stopper.environment)
            stopper.arm(n, only="." if SWEEP else "rename")
            process.start()
            wait_until(lambda: stopper.has_stopped() or not process.running(), 60, "the command stops or ends")
            has_ended = not stopper.has_stopped()
            stopper.disarm()
            disks.crash(how, [process], [disk])
            if command == "recover":
                shown = succeeds(node, "recover", "--show")
                assert held in shown or re.search("nodes +n2\n", shown), shown
            if not has_ended:
                succeeds(node, *words)
            disks.crash("power", [], [disk])
            try:
                assert overrides_after_start(node) == (["pause", "veto"] if command == "recover" else ["veto"])
            finally:
                node.kill()
            assert command == "restore" or len(list(data.glob("raft-before-*"))) == 1
            if has_ended:
                break
            stops.append(stopper.steps()[n - 1])
        print(f"{len(stops)} stops")
        assert has_ended and "rename ./raft" in stops


def test_a_disk_that_fills_up_keeps_the_old_log(own_mounts, node, tmp_path):
    data, original = node.directory / "data", tmp_path / "original"
    data.rename(original)
    with disks.Disk(tmp_path / "image", data, size_mib=64) as disk:
        shutil.copytree(original, data, dirs_exist_ok=True)
        stopper = disks.Stopper(tmp_path / "stopper", data)
        process = noctua.Process("recover", [noctua.NOCTUAD, "--config", node.config, "recover", "--yes"],
                                 tmp_path / "log", stopper.environment)
        stopper.arm(1, ignored=r"[^1]$|[0-9]1$")  # it stops at metadata1, just before the snapshot
        process.start()
        try:
            wait_until(stopper.has_stopped, 60, "the command stops")
            for _ in range(3):  # a sync frees the room that the file system had reserved
                with open(data / "filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
                    while filler.write(bytes(1024)):
                        pass
                disk.sync()
            os.kill(int(stopper.lines()[0][0]), signal.SIGCONT)
            assert process.wait(60) == 1 and "the disk is full" in process.text(), process.text()
        finally:
            disks.crash("kill", [process], [])
        (data / "filler").unlink()
        assert not list(data.glob("raft-before-*")) and "n1, n2, n3" in succeeds(node, "recover", "--show")

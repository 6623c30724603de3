"""A crash at any instant needs no person.

For each operation that writes to the disk, a node is stopped after its first step on the disk, then after its
second, and so on. Each time its machine crashes, and the node is started three times with commands in between,
because what a crash leaves may be fatal only at a later start.

By default, only a part runs. NOCTUA_SWEEP=ext4 or NOCTUA_SWEEP=xfs runs every operation, with every step and every
kind of crash, on that file system; `-s` shows the steps.
"""

import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import time

import disks
import noctua
import pytest
from conftest import running_group, serve
from noctua import wait_until
from test_damage import flip
from test_members import newcomer
from test_new_group import Desk, free_nodes
from test_runbook_programs import began, install, last

pytestmark = pytest.mark.slow

SWEEP = os.environ.get("NOCTUA_SWEEP")
THRESHOLD = 64
NOBODY = 65534
ROUNDS_MAX = 120
# Other sweeps have the steps of a start, and the periodic ones.
NOT_OF_SNAPSHOTS = f"append|/data$|/lock|/meta|probe|open-|authorities|{disks.Stopper.PERIODIC}"
LATE_STEPS_S = 0.3  # how long steps in the background are awaited after an operation has ended


def crashes(*by_default):
    """Runs a test with these kinds of crash, or in a sweep with all kinds."""
    left_out = pytest.param("kill", marks=pytest.mark.skip("only with NOCTUA_SWEEP"))
    return pytest.mark.parametrize("how", list(disks.CRASHES) if SWEEP else by_default or [left_out])


class Machine:
    """A disk of its own at `place`, and the means to crash at a step on it."""

    def __init__(self, folder, place, how):
        self.how = how
        self.disk = disks.Disk(folder / "disk.img", place, SWEEP or "ext4")
        self.stopper = disks.Stopper(folder / "stopper", place)
        self.n, self.choice = 0, {}

    def empty(self):
        for path in self.disk.place.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.disk.sync()

    def arm(self):
        self.stopper.arm(self.n, **self.choice)

    def crash_at_stop(self, process, has_ended):
        """If the operation ends with fewer steps, the machine crashes then."""
        wait_until(lambda: self.stopper.has_stopped() or has_ended(), 60, "the operation stops or ends")
        end = time.monotonic() + LATE_STEPS_S
        wait_until(lambda: self.stopper.has_stopped() or time.monotonic() > end, 20, "late steps")
        self.stopper.disarm()
        disks.crash(self.how, [process], [self.disk])

    def sweep(self, play, key_step, only=".", at=None, ignored=disks.Stopper.PERIODIC):
        """Calls play() for n = 1, 2, ... until the operation has fewer steps. A busy machine can make a round go
        another way, so that last round counts only if it had the key step. Without NOCTUA_SWEEP, only the steps that
        match `only` are counted, and n is just `at`, if that is given."""
        only, at = (".", None) if SWEEP else (only, at)
        self.n, self.choice = at or 1, {"ignored": ignored, "only": only}
        stops = []
        for _ in range(ROUNDS_MAX):
            try:
                play()
            except AssertionError as error:
                raise AssertionError(f"{self.how} after {self.stopper.steps()[:self.n]}: {error}") from error
            steps = self.stopper.steps()
            if len(steps) >= self.n:
                stops.append(steps[self.n - 1])
                self.n += 1
                is_over = at is not None
            else:
                is_over = at is None and any(re.search(key_step, step) for step in steps)
            if is_over:
                print(f"\n{os.environ['PYTEST_CURRENT_TEST']}: {len(stops)} stops: {', '.join(stops)}")
                return
        raise AssertionError(f"no end after {stops}")


@pytest.fixture
def machine(own_mounts, tmp_path, how):
    machine = Machine(tmp_path, tmp_path / "disk", how)
    with machine.disk:
        yield machine


def move_in(node, machine, keeps_data=True):
    """Puts the node's data directory on the machine's disk."""
    data = node.directory / "data"
    if keeps_data:
        shutil.move(data, machine.disk.place)
        machine.disk.sync()
    else:
        shutil.rmtree(data, ignore_errors=True)
    write_config = node.write_config

    def write_own_config(**settings):
        write_config(**settings)
        node.config.write_text(node.config.read_text().replace(str(data), f"{machine.disk.place}/data"))

    node.write_config = write_own_config
    node.environment.update(machine.stopper.environment)
    return node


def runs(node):
    assert node.running(), f"{node.name} has ended: {node.process.text().splitlines()[-1]}"
    return True


def has_caught_up(node):
    leader = node.group.leader()
    wanted, own = leader and leader.status(), runs(node) and node.status()
    return wanted and own and own["applied_index"] >= wanted["applied_index"] and node.is_ready()


def write(group, count=1, nodes=None):
    """So many entries, unless an election intervenes."""
    path = group.directory / "spec.yaml"
    for _ in range(count):
        path.write_text(f"{group.spec}# {time.monotonic_ns()}\n")
        group.ctl("spec", "apply", path, check=False, nodes=nodes)


def restart_thrice(node, machine, works=has_caught_up):
    """The first start ends with a loss of power, which takes what a kill has left only in the page cache."""
    for end in (lambda: disks.crash("power", [node.process], [machine.disk]), node.terminate, lambda: None):
        node.start()
        wait_until(lambda: runs(node) and works(node), 60, f"{node.name} is back")
        if works is not noctua.Node.status:
            write(node.group)
            wait_until(lambda: works(node), 60, f"{node.name} has the next entry")
        end()


# --- making a node


@contextlib.contextmanager
def new_group(folder, world, machine, regions, **config):
    """Configured and bootstrapped; no node runs."""
    shutil.rmtree(folder, ignore_errors=True)
    machine.empty()
    group = noctua.Group(folder, world, regions).make(**config)
    group.spec = "version: 1\nregions: {us-east-1: {}, us-west-2: {}}\nservices: {}\n"
    try:
        yield group
    finally:
        complaints = group.end()
    assert not complaints


def run_until_crash(machine, command, log):
    process = noctua.Process("noctuad", command, log, machine.stopper.environment)
    machine.arm()
    process.start()
    machine.crash_at_stop(process, lambda: not process.running())


@crashes("kill")
@pytest.mark.parametrize("command", ["bootstrap", "join"])
def test_making_the_directory(machine, tmp_path, world, command):
    """The command is repeated, as a script or a person would after the machine's restart."""
    with new_group(tmp_path / "group", world, machine, noctua.REGIONS) as group:
        node = move_in(group.nodes["n1"], machine, keeps_data=False)
        node.write_config()

        def play():
            machine.empty()
            run_until_crash(machine, [node.program, "--config", node.config, command], tmp_path / "log")
            again = node.daemon(command)
            assert again.returncode == 0 or "to start this node, run noctuad" in again.stderr, again.stderr
            disks.crash("power", [], [machine.disk])
            restart_thrice(node, machine, works=noctua.Node.status)
            node.kill()

        machine.sweep(play, "rename ./data/meta", only="rename|mkdir")


@crashes("kill")
def test_first_start(machine, tmp_path, world):
    def play():
        with new_group(tmp_path / "group", world, machine, noctua.REGIONS) as group:
            node = move_in(group.nodes["n3"], machine, keeps_data=False)
            machine.arm()
            for member in group.nodes.values():
                shutil.rmtree(member.directory / "data", ignore_errors=True)
                member.write_config(more="first_start: bootstrap")
                member.start()
            machine.crash_at_stop(node.process, lambda: has_caught_up(node))
            restart_thrice(node, machine)

    machine.sweep(play, "fsync ./data/meta.new", only="meta.new", at=1)


@crashes()
@pytest.mark.parametrize("victim", ["n1", "n2"])
def test_change_of_members(machine, tmp_path, world, victim):
    """n2 joins a group of one, with `first_start: join`. Neither node can do without the other afterwards."""
    def is_added(group):
        group.ctl("nodes", "add", "n2", "--timeout", "1s", check=False, nodes=["n1"])
        done = group.ctl("nodes", "-o", "json", "--timeout", "1s", check=False, nodes=["n1"])
        rows = json.loads(done.stdout).get("nodes", []) if done.stdout else []
        return any(row["name"] == "n2" and row["role"] in ("follower", "leader") for row in rows)

    def play():
        with new_group(tmp_path / "group", world, machine, noctua.REGIONS[:1]) as group:
            n1, n2 = group.nodes["n1"], newcomer(group, "n2")
            node = move_in(group.nodes[victim], machine, keeps_data=victim == "n1")
            n1.write_config()
            n2.write_config(more="first_start: join")
            wait_until(n1.start().is_ready, 20, "n1 leads")
            machine.arm()
            n2.start()
            machine.crash_at_stop(node.process, lambda: is_added(group) and has_caught_up(n2))
            restart_thrice(node, machine, works=noctua.Node.status)
            wait_until(lambda: runs(n1) and runs(n2) and is_added(group), 60, "n2 has its vote")
            write(group)
            wait_until(lambda: has_caught_up(n1) and has_caught_up(n2), 60, "both nodes have the log")

    machine.sweep(play, "append")


@crashes("kill")
def test_install(machine, tmp_path):
    """The node's user must be able to read whatever an interrupted `install` has made."""
    desk = Desk(tmp_path)
    (tmp_path / "secret").write_text("text\n")
    desk.init("--secret=secret", nodes=free_nodes())
    place = machine.disk.place
    (tmp_path / "bundle").write_text(desk.bundle("n1", "disk/etc").replace("disk/etc/data", "disk/data"))
    command = [noctua.NOCTUAD, "install", "--config", place / "etc/noctuad.yaml", tmp_path / "bundle"]

    def make_machine():
        machine.empty()
        (place / "data").mkdir()
        os.chown(place / "data", NOBODY, NOBODY)
        machine.disk.sync()

    def installed():
        """The last check of `install` fails, because pytest's folders are closed to the node's user."""
        assert "is installed in" in desk.run(*command, status=None)
        disks.crash("power", [], [machine.disk])
        return {path: (path.stat().st_mode, path.stat().st_gid, path.is_file() and path.read_bytes())
                for path in place.rglob("*") if ".noctuad-install" not in str(path) and path.suffix != ".new"}

    def play():
        make_machine()
        run_until_crash(machine, command, tmp_path / "log")
        assert installed() == whole

    make_machine()
    whole = installed()
    machine.sweep(play, "rename ./etc/noctuad.yaml", only="mkdir|rename ./etc/noctuad.yaml")


# --- a node of a running group


@pytest.fixture
def node(machine, tmp_path, world):
    """n2 of a group that serves, with the invariants checked at the end."""
    def prepare(group):
        move_in(group.nodes["n2"], machine)
        for node in group.nodes.values():
            (node.directory / "bin").mkdir()
            install(node, "note.sh", f"echo began >> {group.directory}/began")
            node.write_config(threshold=THRESHOLD, inspect="2s", more=f"programs: {node.directory}/bin")

    with running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        settings = {"mode": "advise", "extra": "    runbooks: {note: [{run: note.sh, on: n2}]}\n"}
        group.spec = group.spec_text(**settings)
        yield serve(group, **settings).nodes["n2"]


OTHERS = ["n1", "n3"]


def lead(group, name):
    def leads():
        return group.nodes[name].is_leader() or group.ctl("transfer-leader", name, check=False) is None

    wait_until(leads, 60, f"{name} leads")
    wait_until(lambda: all(map(has_caught_up, group.nodes.values())), 60, "all nodes follow")


def sweep_node(node, machine, act, key_step, afterwards=lambda: None, **choice):
    """act() arms the machine, and begins the operation."""
    def play():
        act()
        machine.crash_at_stop(node.process, lambda: has_caught_up(node))
        restart_thrice(node, machine)
        afterwards()

    machine.sweep(play, key_step, **choice)


def fill(group, count):
    """Like write(), at a quarter of the cost, but needs the service."""
    for _ in range(count):
        group.ctl("pause", "nocturnal", "--reason", time.monotonic_ns(), check=False, nodes=OTHERS)


def newest_snapshot(node_folder):
    return max((int(path.name.split("-")[2]) for path in node_folder.glob("data/raft/snapshot-*")), default=0)


def remove_old_snapshots(node, machine):
    """A loss of power brings removed files back, and the next snapshot must remove them again. If that snapshot were
    the next round's, each round would have more steps than the last, and the sweep would never end."""
    def are_gone():
        return len(list(machine.disk.place.glob("data/raft/snapshot-*[0-9]"))) <= 2 or fill(node.group, 4)

    wait_until(are_gone, 120, "the old snapshots are removed")


@crashes()
def test_start(machine, node):
    """The start closes the segment that the last process left open, and begins a new one."""
    def act():
        node.kill()
        write(node.group, nodes=OTHERS)
        machine.arm()
        node.start()

    sweep_node(node, machine, act, "append")


@crashes()
def test_stop(machine, node):
    def play():
        machine.arm()
        node.process.signal(signal.SIGTERM)
        machine.crash_at_stop(node.process, lambda: not node.running())
        restart_thrice(node, machine)

    machine.sweep(play, "rename ./data/raft/0")


@crashes()
@pytest.mark.parametrize("candidate", ["n2", "n3"])
def test_vote(machine, node, candidate):
    """With the sync of the copy in `vote`."""
    def act():
        lead(node.group, "n1")
        machine.arm()
        node.group.ctl("transfer-leader", candidate, "--timeout", "2s", check=False, nodes=["n1"])

    sweep_node(node, machine, act, "metadata", ignored="high-water|peer-marks|routes|incidents")


@crashes()
@pytest.mark.parametrize("leader", ["n1", "n2"])
def test_append(machine, node, leader):
    """With the syncs of `high-water` and `peer-marks`, which follow within a second."""
    def act():
        lead(node.group, leader)
        machine.arm()
        write(node.group, 2, nodes=OTHERS)
        wait_until(lambda: machine.stopper.has_stopped() or "high-water" in str(machine.stopper.steps()), 20, "a sync")

    sweep_node(node, machine, act, "high-water", ignored="routes|incidents")


@crashes("kill")
@pytest.mark.parametrize("has_snapshot", [False, True] if SWEEP else [False])
def test_truncation(machine, node, has_snapshot):
    """A leader has an entry that no other node has. When it returns, it removes that entry from its log."""
    group = node.group
    fill(group, THRESHOLD if has_snapshot else 0)
    for member in group.nodes.values():  # a further snapshot would change the steps of a round
        member.write_config(threshold=100000)
    node.terminate()
    wait_until(node.start().is_ready, 60, "n2 is back")

    def act():
        lead(group, "n2")
        for name in OTHERS:
            group.nodes[name].kill()
        group.ctl("pause", "nocturnal", "--reason", "never committed", "--timeout", "200ms", check=False, nodes=["n2"])
        node.stop()
        for name in OTHERS:
            group.nodes[name].start()
        group.wait_for_leader(besides=["n2"])
        machine.arm()
        node.resume()

    sweep_node(node, machine, act, "raft/tmp-", only="rename ./data/raft/0", at=2,
               ignored="peer-marks|vote|routes|incidents")


@crashes()
def test_taking_a_snapshot(machine, node):
    """From the third snapshot on, each removes the oldest one, and segments."""
    def act():
        lead(node.group, "n1")
        before = newest_snapshot(machine.disk.place)
        machine.arm()
        while not machine.stopper.has_stopped() and newest_snapshot(machine.disk.place) == before:
            fill(node.group, 2)

    fill(node.group, 2 * THRESHOLD)
    sweep_node(node, machine, act, "unlink ./data/raft/0", lambda: remove_old_snapshots(node, machine),
               ignored=f"append|{disks.Stopper.PERIODIC}")


@crashes("kill")
def test_installing_a_snapshot(machine, node):
    """The node is away until the others have removed the entries that it needs."""
    group = node.group

    def act():
        lead(group, "n1")
        node.kill()
        for _ in range(2):
            before = newest_snapshot(group.nodes["n1"].directory)
            while newest_snapshot(group.nodes["n1"].directory) == before:
                fill(group, 4)
        write(group, nodes=OTHERS)
        machine.arm()
        node.start()

    sweep_node(node, machine, act, "^link", lambda: SWEEP and remove_old_snapshots(node, machine),
               only="^link", at=2, ignored=NOT_OF_SNAPSHOTS)


@crashes()
def test_replacing_a_damaged_snapshot(machine, node):
    """The node starts with a flipped bit in its snapshot, gets the leader's state, and writes a new snapshot."""
    def act():
        lead(node.group, "n1")
        node.kill()
        before = newest_snapshot(machine.disk.place)
        [path] = machine.disk.place.glob(f"data/raft/snapshot-*-{before}-*[0-9]")
        flip(path, path.stat().st_size // 2)
        machine.disk.sync()
        machine.arm()
        node.start()
        wait_until(lambda: machine.stopper.has_stopped() or newest_snapshot(machine.disk.place) > before
                   or fill(node.group, 1), 60, "a new snapshot")

    node.has_damage = True
    fill(node.group, 2 * THRESHOLD)
    sweep_node(node, machine, act, "^link", lambda: remove_old_snapshots(node, machine), ignored=NOT_OF_SNAPSHOTS)


@crashes("power")
def test_records_of_programs(machine, node):
    """A program never begins twice. If it may have begun, the run asks whether to repeat it, as after any crash
    during a program."""
    group = node.group

    def has_ended():
        return (run := last(group))["phase"] in ("done", "asks") and run

    def play():
        lead(group, "n1")
        (group.directory / "began").unlink(missing_ok=True)
        machine.arm()
        group.ctl("run", "nocturnal", "note", "--yes", nodes=OTHERS)
        machine.crash_at_stop(node.process, has_ended)
        # The next loss of power waits for the run's end, because it could hit a program that has begun meanwhile.
        restart_thrice(node, machine, works=lambda node: has_caught_up(node) and has_ended())
        run = has_ended()
        assert len(began(group)) == 1 if run["phase"] == "done" else len(began(group)) <= 1
        if run["phase"] == "asks":
            assert any("programs/" in step for step in machine.stopper.steps()), f"no record, yet it asks: {run}"
            group.ctl("runs", "abort", run["number"], "--reason", "a test")

    machine.sweep(play, "fsync ./data/programs/", only="append", at=1)


@crashes()
def test_incidents(machine, node, world):
    """A node that forgets an incident can't end it."""
    def point_to(address):
        world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": [address]}})

    def knows():
        return b"foreign_change" in (machine.disk.place / "data/incidents").read_bytes()

    def play():
        lead(node.group, "n1")
        machine.arm()
        point_to("198.51.100.7")
        machine.crash_at_stop(node.process, knows)
        assert knows() or (machine.how != "kill" and machine.n == 1), "the incident is forgotten"
        restart_thrice(node, machine)
        point_to(noctua.ADDRESSES["us-east-1"])
        wait_until(lambda: "foreign_change" not in str(node.group.ask("status")) and not knows(), 60, "it has ended")

    machine.sweep(play, "fsync ./data/incidents", ignored="append|raft|high-water|peer-marks|vote|routes")


@crashes()
def test_routes(machine, node):
    regions = itertools.cycle(["us-west-2", "us-east-1"])

    def play():
        region = next(regions)
        lead(node.group, "n1")
        node.group.wait_for_health()
        machine.arm()
        node.group.ctl("switchover", "nocturnal", "--to", region, "--yes", "--wait", "60", nodes=OTHERS)
        machine.crash_at_stop(node.process, lambda: has_caught_up(node))
        restart_thrice(node, machine)
        node.wait_to_route_to(region)

    machine.sweep(play, "routes", ignored="append|high-water|peer-marks|vote|incidents")

"""Rolling upgrades under load, from this version to `noctuad-next`, which plays a version with a higher feature
level: from there on a veto or pause needs a reason of eight characters. Nodes of both versions apply the same log;
were a rule to hold before all of them know it, their states would differ."""

import contextlib
import http.client
import re
import threading
import time

import invariants
import noctua
import pytest
import released
from conftest import running_group

HOME = "us-east-1"
OTHER = "us-west-2"
SHORT = "so"
THIS = noctua.FEATURE_LEVEL  # `noctuad-next` has one more


class Load:
    """Commands one after the other, each with a reason of its own, and polls of every endpoint."""

    def __init__(self, group):
        self.group = group
        self.over = threading.Event()
        self.taken, self.failed, self.wrong = [], [], []
        self.polls = 0
        self.regions = {HOME}  # where it may be active now
        self.threads = [threading.Thread(target=t) for t in (self.command, self.poll)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        for thread in self.threads:
            thread.join()

    def command(self):
        number = 0
        while not self.over.is_set():
            verb = "pause" if number % 2 == 0 else "resume"
            reason = f"load number {number}"
            done = self.group.ctl(verb, "other", "--reason", reason, check=False)
            (self.taken if done.returncode == 0 else self.failed).append((reason, done.stderr))
            number += done.returncode == 0

    def poll(self):
        while not self.over.is_set():
            for node in list(self.group.nodes.values()):
                try:
                    serving = [r for r in (HOME, OTHER)
                               if node.get(f"/services/nocturnal/regions/{r}/active")[0] == 200]
                except (OSError, http.client.HTTPException):
                    continue  # it is being upgraded
                self.polls += 1
                # Two questions aren't one: while it switches, both answers may be yes.
                if not set(serving) <= self.regions:
                    self.wrong.append((node.name, serving))
            time.sleep(0.01)

    def goes_on(self):
        before = len(self.taken)
        noctua.wait_until(lambda: len(self.taken) > before + 5, 30, "the load goes on")

    def check(self):
        """Nothing failed, and each command that was answered is in the log, once."""
        assert not self.failed, self.failed
        assert not self.wrong, self.wrong
        assert self.polls > 100

        def logged():
            return [e["why"] for e, _ in invariants.committed_events(self.group.nodes.values())
                    if e["kind"].startswith("override") and e["why"].startswith("load number")]

        # A node's own thread writes its log lines, perhaps after the answer.
        noctua.wait_until(lambda: self.taken[-1][0] in logged(), 10, "the last command is logged")
        seen = logged()
        assert len(seen) == len(set(seen))
        assert set(seen) == {reason for reason, _ in self.taken}


def level(node):
    for line in node.get("/metrics")[1].splitlines():
        if line.startswith("noctua_feature_level"):
            return int(float(line.split()[-1]))
    return None


def restart(group, name, program):
    node = group.nodes[name]
    assert node.terminate() == 0
    node.program = program
    node.start()
    noctua.wait_until(lambda: node.running() and ready(node), 30, f"{name} is back")


def ready(node):
    try:
        return node.get("/readyz")[0] == 200
    except (OSError, http.client.HTTPException):
        return False


def veto(group, reason):
    done = group.ctl("veto", "nocturnal", "--for", "1h", "--reason", reason, check=False)
    if done.returncode == 0:
        group.ctl("unveto", "nocturnal", "--reason", "test")
    return done.returncode


def two_services(group, **settings):
    """`other` takes the load's commands, so that `nocturnal` may move in the middle of it."""
    extra = """  other:
    mode: observe
    home: us-east-1
    targets: [us-west-2]
    checks:
      api: {url: "tcp://127.0.0.1:9", interval: 1s, timeout: 500ms}
"""
    group.apply_spec(group.spec_text(**settings) + extra)
    group.adopt()
    group.wait_for_health()


def has_probed(node):
    """Until then the group may show the opinions of the node's last life, which its first report takes back."""
    checks = re.findall(r'^noctua_check{service="nocturnal".*} (\d)$', node.get("/metrics")[1], re.M)
    return set(checks) == {"1"}


def move(group, load, to):
    noctua.wait_until(lambda: all(map(has_probed, group.nodes.values())), 30, "every node has probed")
    group.wait_for_health()
    load.regions = {HOME, OTHER}
    group.ctl("switchover", "nocturnal", "--to", to, "--yes", "--wait", "60")
    noctua.wait_until(lambda: all(n.get(f"/services/nocturnal/regions/{to}/active")[0] == 200
                                  for n in group.nodes.values()), 20, "everybody says so")
    load.regions = {to}


def lead(group, name):
    def leads():
        if not group.nodes[name].is_leader():
            group.ctl("transfer-leader", name, check=False)
        return group.nodes[name].is_leader()

    noctua.wait_until(leads, 30, f"{name} leads")


def stays_at_this_level(group):
    """A node that has just started shows the first level until it has read its log; none ever shows the next
    one, which would not go down again."""
    noctua.wait_until(lambda: {level(n) for n in group.nodes.values()} == {THIS}, 10, "this version's level")


@pytest.mark.slow
def test_rolling_upgrade(bare_group, world):
    group = bare_group
    two_services(group)
    with Load(group) as load:
        load.goes_on()
        restart(group, "n1", noctua.NOCTUAD_NEXT)
        load.goes_on()
        restart(group, "n2", noctua.NOCTUAD_NEXT)
        load.goes_on()
        # Two of three are new, and whoever leads, the old rules hold.
        for leader in ("n1", "n3"):
            group.ctl("transfer-leader", leader, check=False)
            assert veto(group, SHORT) == 0
            stays_at_this_level(group)
        # It may still be taken back.
        restart(group, "n2", noctua.NOCTUAD)
        load.goes_on()
        move(group, load, OTHER)
        restart(group, "n2", noctua.NOCTUAD_NEXT)
        load.goes_on()
        stays_at_this_level(group)
        restart(group, "n3", noctua.NOCTUAD_NEXT)
        noctua.wait_until(lambda: {level(n) for n in group.nodes.values()} == {THIS + 1}, 30, "level")
        load.goes_on()
        assert veto(group, SHORT) == 2
        assert veto(group, "a better reason") == 0
    load.check()
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    # Now there is no way back: an old one stops and says why, and the others go on.
    old = group.nodes["n3"]
    assert old.terminate() == 0
    old.program = noctua.NOCTUAD
    old.start()
    noctua.wait_until(lambda: not old.running(), 30, "the old version stops")
    assert re.search("the snapshot was written by a newer version .*: upgrade this node", old.process.text())
    assert veto(group, "a better reason") == 0
    old.program = noctua.NOCTUAD_NEXT
    old.start()
    noctua.wait_until(lambda: ready(old), 30, "the new one runs again")


@contextlib.contextmanager
def running_release(directory, world, **config):
    """A group of the last release, from its first byte on; its snapshots come soon."""
    with contextlib.ExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(noctua, "NOCTUAD", released.noctuad())
            group = stack.enter_context(running_group(directory, world, threshold=64, **config))
        group.wait_for_level(released.LEVEL)
        yield group


def test_a_new_group_does_not_wait_for_a_late_node(tmp_path, world):
    group = noctua.Group(tmp_path / "group", world).make()
    try:
        group.nodes["n1"].start(), group.nodes["n2"].start()
        group.wait_for_leader()
        assert group.ask("version", nodes=["n1", "n2"])["feature_level"] == THIS
    finally:
        complaints = group.end()
    assert not complaints


@pytest.mark.slow  # wants a build of the last release
def test_a_new_leader_hears_nodes_of_the_last_release_that_began_at_a_low_level(tmp_path, world):
    """Those nodes keep sending fields in their reports that only the low levels used."""
    group = noctua.Group(tmp_path / "group", world).make()
    n1, n2, n3 = group.nodes.values()
    n1.program = n2.program = released.noctuad()
    try:
        n1.start(), n2.start()
        group.wait_for_leader()
        time.sleep(3)  # they fill those fields once the log has been idle for a second
        n3.start()
        group.wait_for_level(released.LEVEL)
        noctua.wait_until(lambda: group.ctl("transfer-leader", "n3", check=False).returncode == 0, 30, "n3 leads")
        group.wait_for_everybody()
        assert not n3.logged("raft_message_dropped")
    finally:
        complaints = group.end()
    assert not complaints


def numbers(proto):
    """{"Message.field": "type = number"}, and likewise of enums."""
    found = {}
    scope = []
    for token in re.finditer(r"(?:message|enum|oneof) (\w+) {|}|([\w ]*?)(\w+) = (\d+);",
                             re.sub(r"//.*", "", proto)):
        if token[1]:
            scope.append(token[1])
        elif token[0] == "}":
            scope.pop()
        else:
            found[".".join([*scope, token[3]])] = f"{token[2].strip()} = {token[4]}"
    return found


def test_released_numbers_stay():
    """Fields and values that a release has written are in proto/noctua.proto as they were."""
    now = numbers((noctua.ROOT / "proto" / "noctua.proto").read_text())
    for proto in (noctua.ROOT / "tests" / "released").glob("*/noctua.proto"):
        then = numbers(proto.read_text())
        assert len(then) > 500, proto
        changed = {name: (was, now.get(name)) for name, was in then.items() if now.get(name) != was}
        assert not changed, f"{proto.parent.name} wrote them so, and its data must stay readable"


@pytest.mark.slow  # wants another build of the daemon
def test_an_old_node_does_not_join_a_newer_group(bare_group):
    """Its log is empty, so only what it says of itself tells."""
    group = bare_group
    group.apply_spec()
    for name in group.nodes:
        restart(group, name, noctua.NOCTUAD_NEXT)
    noctua.wait_until(lambda: {level(n) for n in group.nodes.values()} == {THIS + 1}, 30, "level")
    node = noctua.Node(group, "n4", OTHER, noctua.free_ports(3))
    (node.directory / "secrets").mkdir(parents=True)
    group.pki("issue", "node", "n4", "--out", str(node.directory / "tls"))
    group.nodes["n4"] = node
    for other in list(group.nodes.values()):
        other.write_config()
    for name in ("n1", "n2", "n3"):
        restart(group, name, noctua.NOCTUAD_NEXT)
    assert node.daemon("join").returncode == 0
    node.start()
    noctua.wait_until(lambda: not node.running(), 30, "it stops")
    assert f"supports {THIS}: install a newer one there" in node.process.text()
    done = group.ctl("nodes", "add", "n4", check=False)
    assert done.returncode == 3, done
    del group.nodes["n4"]

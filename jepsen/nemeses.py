"""The faults. A fault is a generator: it breaks something, yields a Hold, and then mends what it broke."""

import contextlib
import itertools
import math
import os
import shutil
import threading
import time
from typing import Callable, NamedTuple

import disks
import noctua

from jepsen import checkers, network
from jepsen.cluster import SERVING, START_S

OVERLAP_S = 15  # two faults last no longer: one may prevent what the other waits for

fault = contextlib.contextmanager


class Hold(NamedTuple):
    """A fault lasts some seconds. With `until`, the fault lasts until that is true, but at most `at_most_s`."""
    target: str
    until: Callable = lambda: True
    at_most_s: float = 0


def names(nodes):
    return " ".join(node.name for node in nodes)


def victims(cluster, random, count):
    """Running nodes; mostly the leader is among them."""
    nodes = [node for node in cluster.nodes if node.running() and not node.stopped]
    random.shuffle(nodes)
    if random.random() < 0.75:
        nodes.sort(key=lambda node: not node.is_leader())
    return nodes[:count]


def some_region(cluster, random):
    """The active region, the leader's, or any."""
    leaders = [node.region for node in victims(cluster, random, 1)]
    return random.choice([cluster.dns_region("nocturnal"), *leaders, random.choice(noctua.REGIONS)])


def both_ways(pairs, percent=100):
    return [(a, b, percent) for pair in pairs for a, b in (pair, pair[::-1])]


def links_of(region):
    return [pair for pair in network.PAIRS if region in pair]


@contextlib.contextmanager
def killed(cluster, nodes, members=()):
    nodes = [node for node in nodes if node.running() and not node.stopped]  # others belong to another fault
    for node in nodes:
        cluster.kill(node)
    for member in members:
        member.kill()
    yield
    for process in [*nodes, *members]:
        process.start()


@contextlib.contextmanager
def left_to_automation(cluster, region):
    """Operators begin and cancel no move. Gives a Hold that lasts until all users have left the region."""
    cluster.hands_off += 1
    yield Hold(region, lambda: all(cluster.dns_region(name) not in (region, None) for name in cluster.services), 40)
    cluster.hands_off -= 1


# --- processes

@fault
def kill_some(cluster, random):
    nodes = victims(cluster, random, random.randint(1, 2))
    with killed(cluster, nodes):
        yield Hold(names(nodes))


@fault
def kill_most(cluster, random):
    nodes = victims(cluster, random, random.randint(3, 5))
    with killed(cluster, nodes):
        yield Hold(names(nodes))


@fault
def stop(cluster, random):
    nodes = victims(cluster, random, random.randint(1, 3))
    for node in nodes:
        node.stop()
    yield Hold(names(nodes))
    for node in nodes:
        node.resume()


@fault
def upgrade(cluster, random):
    """One more node restarts with this version."""
    node = random.choice([node for node in cluster.nodes if node.program != noctua.NOCTUAD] or cluster.nodes)
    node.program = noctua.NOCTUAD
    cluster.restart(node)
    yield Hold(node.name, node.is_ready, 20)


# --- regions

@fault
def region_dies(cluster, random):
    """The active region goes silent, with its nodes, its servers and its copy of the services."""
    region = cluster.dns_region("nocturnal")
    with cluster.dropping(both_ways(links_of(region))), left_to_automation(cluster, region) as hold:
        cluster.world.region(region, "hang")
        with killed(cluster, cluster.nodes_in(region), cluster.members_in(region) + cluster.name_servers_in(region)):
            yield hold
        cluster.world.region(region, "up")


@fault
def region_fails_in_part(cluster, random):
    """The services of the active region answer 503 for 45 % of the time."""
    region = cluster.dns_region("nocturnal")
    modes = itertools.cycle(random.choices(["status:503", "up"], [45, 55], k=1000))
    over = threading.Event()

    def flicker():
        while not over.wait(0.2):
            cluster.world.region(region, next(modes))

    thread = threading.Thread(target=flicker, daemon=True)
    thread.start()
    with left_to_automation(cluster, region) as hold:
        yield hold
    over.set()
    thread.join()
    cluster.world.region(region, "up")


@fault
def stranded(cluster, random):
    """The services fail in both regions while the group has no quorum. Only a page can help the users."""
    with killed(cluster, [cluster.nodes[position] for position in (random.randint(0, 1), random.randint(2, 3), 4)]):
        for region in SERVING:
            cluster.world.region(region, "refuse")
        yield Hold("no quorum", lambda: False, checkers.PAGE_WITHIN_S + 3)
        for region in SERVING:
            cluster.world.region(region, "up")


# --- links

@fault
def cut_region(cluster, random):
    region = some_region(cluster, random)
    with cluster.dropping(both_ways(links_of(region))):
        yield Hold(region)


@fault
def cut_one_way(cluster, random):
    region = some_region(cluster, random)
    is_deaf = random.random() < 0.5
    with cluster.dropping([drop for drop in both_ways(links_of(region)) if (drop[1] == region) == is_deaf]):
        yield Hold(f"{'to' if is_deaf else 'from'} {region}")


@fault
def cut_bridge(cluster, random):
    """Two regions lose each other, and both reach the third."""
    pair = random.choice(links_of(some_region(cluster, random)))
    with cluster.dropping(both_ways([pair])):
        yield Hold(" ".join(pair))


@fault
def slow_links(cluster, random):
    region, round_trip_ms = some_region(cluster, random), random.choice([300, 600, 1200])
    for pair in links_of(region):
        cluster.network.delay(pair, round_trip_ms, jitter_ms=round_trip_ms / 6)
    yield Hold(f"{region} {round_trip_ms} ms")
    for pair in links_of(region):
        cluster.network.delay(pair)


@fault
def lossy_links(cluster, random):
    region, percent = some_region(cluster, random), random.choice([5, 15, 30])
    with cluster.dropping(both_ways(links_of(region), percent)):
        yield Hold(f"{region} {percent} %")


# --- machines

@fault
def clocks_jump(cluster, random):
    offsets = {node: random.choice([-1, 1]) * random.choice([3, 20, 600, 3600])
               for node in victims(cluster, random, random.randint(1, 3))}
    for node, offset_s in offsets.items():
        node.clock_is_true = False
        cluster.set_clock(node, offset_s)
    yield Hold(" ".join(f"{node.name} {offset_s:+d} s" for node, offset_s in offsets.items()))
    for node in offsets:
        cluster.set_clock(node, 0)


@fault
def disk_full(cluster, random):
    """A node may end of a full disk. The node must continue when there is room again."""
    nodes = victims(cluster, random, random.randint(1, 2))
    cluster.may_end.update(nodes)
    for node in nodes:
        with open(node.directory / "data" / "ballast", "wb") as ballast, contextlib.suppress(OSError):
            for size in itertools.count(1 << 16, 1 << 16):
                os.posix_fallocate(ballast.fileno(), 0, size)
    yield Hold(names(nodes), lambda: not any(node.running() for node in nodes), 20)
    for node in nodes:
        cluster.kill(node)
        cluster.may_end.remove(node)
        (node.directory / "data" / "ballast").unlink(missing_ok=True)  # a power cut may have taken it
        node.start()


@contextlib.contextmanager
def without_power(cluster, random, count):
    """The nodes and their programs end at one instant, and their disks lose what wasn't synced."""
    nodes, how = victims(cluster, random, count), random.choice(["power", "journal"])
    disks.crash(how, [node.process for node in nodes], [cluster.disks[node] for node in nodes])
    yield Hold(f"{names(nodes)} ({how})")
    for node in nodes:
        node.start()


def power_of_one(cluster, random):
    return without_power(cluster, random, 1)


def power_of_two(cluster, random):
    return without_power(cluster, random, 2)


def power_of_all(cluster, random):
    return without_power(cluster, random, len(cluster.nodes))


def empty(directory):
    def is_empty():
        for entry in directory.iterdir():
            shutil.rmtree(entry, ignore_errors=True) if entry.is_dir() else entry.unlink()
        return not any(directory.iterdir())

    noctua.wait_until(is_empty, START_S, "a runbook's program, which outlives its node, writes no more")


@contextlib.contextmanager
def started_with_amnesia(cluster, node):
    """The group must refuse a node that has forgotten its votes. Afterwards an operator replaces the node."""
    cluster.may_end.add(node)
    node.start()
    yield Hold(node.name, lambda: not node.running(), START_S)
    if node.running():
        cluster.history.add("machine", "info", "admitted", node.name)
    cluster.kill(node)
    cluster.replace(node)


@fault
def directory_wiped(cluster, random):
    node, = victims(cluster, random, 1)
    cluster.kill(node)
    empty(node.directory / "data")
    cluster.make_data(node, "bootstrap")
    with started_with_amnesia(cluster, node) as hold:
        yield hold


@fault
def directory_restored(cluster, random):
    node, = victims(cluster, random, 1)
    data, copy = node.directory / "data", node.directory / "copy"
    node.stop()
    shutil.copytree(data, copy, ignore=shutil.ignore_patterns("programs"))  # a program may write there meanwhile
    node.resume()
    time.sleep(random.uniform(2, 4))  # the copy grows old
    for _ in range(2):  # the other nodes see a boot number that the copy can't reach with one start
        cluster.restart(node)
        noctua.wait_until(node.is_ready, START_S, f"{node.name} is back")
    cluster.kill(node)
    empty(data)
    shutil.copytree(copy, data, dirs_exist_ok=True)
    shutil.rmtree(copy)
    with started_with_amnesia(cluster, node) as hold:
        yield hold


# --- Route 53

@contextlib.contextmanager
def armed(cluster, faults, changes):
    """The test world's faults hit changes of records, until so many more changes have taken effect. Requests that
    the faults hold back arrive then."""
    before = len(cluster.world.effects())
    ids = [cluster.world.fault(operation="change", **settings) for settings in faults]
    yield Hold(" ".join(settings["kind"] for settings in faults),
               lambda: len(cluster.world.effects()) >= before + changes, 40)
    for fault_id in ids:
        cluster.world.release(fault_id)
        cluster.world.remove_fault(fault_id)


def route53_loses(cluster, random):
    faults = [{"kind": "drop_reply"}, {"kind": "error", "status": 500}, {"kind": "error", "code": "Throttling"}]
    return armed(cluster, random.sample(faults, len(faults)), changes=2)


def route53_is_late(cluster, random):
    faults = [{"kind": "duplicate"}, {"kind": "delay", "client": "close"}]
    return armed(cluster, random.sample(faults, len(faults)), changes=4)


@fault
def route53_is_dead(cluster, random):
    fault_id = cluster.world.fault(kind="dead")
    yield Hold("no changes")
    cluster.world.release(fault_id)


# --- name servers

@fault
def primary_killed(cluster, random):
    """The nemesis's other faults come from proxy.py, all through the run: an update must be late by a whole move."""
    with cluster.zone.killing, killed(cluster, [], [cluster.zone.primary.process]):
        yield Hold("name server")


class Nemesis(NamedTuple):
    faults: list  # a run has each of them at least once
    needs: tuple = ()  # of the cluster
    overlaps: bool = True  # with a fault of another nemesis


NEMESES = {
    "kill": Nemesis([kill_some, kill_most]),
    "stop": Nemesis([stop]),
    "cut": Nemesis([cut_region, cut_one_way, cut_bridge]),
    "links": Nemesis([slow_links, lossy_links]),
    "clock": Nemesis([clocks_jump], needs=("clocks",)),
    "disk": Nemesis([disk_full], needs=("disks",)),
    "power": Nemesis([power_of_one, power_of_two, power_of_all], needs=("disks",)),
    "route53": Nemesis([route53_loses, route53_is_late, route53_is_dead]),
    "rfc2136": Nemesis([primary_killed], needs=("name servers",)),
    "region": Nemesis([region_dies]),
    "partial": Nemesis([region_fails_in_part], needs=("errors",)),
    # The other nodes can refuse a node with amnesia only while they are a majority.
    "directory": Nemesis([directory_wiped, directory_restored], overlaps=False),
    "upgrade": Nemesis([upgrade] * 5, needs=("release",), overlaps=False),
    "outage": Nemesis([stranded], overlaps=False),
}


def choose(text, random):
    """The nemeses that NEMESIS names. `mixed` stands for four that may overlap, chosen by the seed."""
    chosen = []
    too_new = {"rfc2136"} if "upgrade" in text.split(",") else set()  # for the last release
    mixable = [name for name in NEMESES if NEMESES[name].overlaps and name not in too_new]
    for name in text.split(","):
        if name != "mixed" and name not in NEMESES:
            raise ValueError(f"there is no nemesis '{name}'; there are: {', '.join(NEMESES)}, mixed")
        if name in too_new:
            raise ValueError(f"'{name}' can't go with 'upgrade': the last release doesn't know such zones")
        chosen += random.sample(mixable, 4) if name == "mixed" else [name]
    return list(dict.fromkeys(chosen))


def one_round(chosen, random):
    """Each fault of the chosen nemeses once, in groups that strike together: a fault, or two of two nemeses."""
    waiting = [(name, strike) for name in chosen for strike in NEMESES[name].faults]
    random.shuffle(waiting)
    while waiting:
        name, strike = waiting.pop()
        partners = [entry for entry in waiting
                    if entry[0] != name and NEMESES[entry[0]].overlaps and NEMESES[name].overlaps]
        if partners:
            waiting.remove(partners[0])
        yield [strike] + [partner for _, partner in partners[:1]]


def inflict(cluster, random, strikes):
    """Begins the faults, holds them, and mends them in the reverse order."""
    history = cluster.history
    with contextlib.ExitStack() as stack:
        holds = []
        for strike in strikes:
            history.add("nemesis", "info", "start", strike.__name__)
            stack.callback(history.add, "nemesis", "info", "stop", strike.__name__)
            holds.append(stack.enter_context(strike(cluster, random)))
            history.add("nemesis", "info", "target", holds[-1].target)
        begun = history.now()
        longest_s = OVERLAP_S if len(strikes) > 1 else math.inf
        time.sleep(random.uniform(4, 8))
        for hold in holds:
            while history.now() < begun + min(hold.at_most_s, longest_s) and not hold.until():
                time.sleep(0.2)

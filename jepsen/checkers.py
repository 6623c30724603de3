"""The judges. A checker reads the operations of a history, and nothing else. It returns a sentence about what it has
seen, or raises Violation. The numbers are those of the invariants in docs/internals/protocol.md."""

import collections
import math
import re
import statistics
import types
from typing import NamedTuple

import invariants
from noctua import REHEARSAL

from jepsen.history import select

PAGE_WITHIN_S = 64  # fall × interval + timeout + 60 s
RECOVERY_S = 120
LOAD_RATE = 200  # writes a second
# A run with fewer successful operations has tested too little.
MINIMUM = {"read": 10, "cas": 5, "write": 20, "lease": 20, "poll": 50, "request": 20, "run": 1}
REPLAYS = ("late", "doubled")


class Violation(Exception):
    pass


def require(condition, complaint):
    if not condition:
        raise Violation(complaint)


def at(operation):
    return f"{operation.process} at {operation.begin:.2f} s"


def final(history, f):
    """What the harness has read at the end of the run."""
    reads = select(history, f, "ok")
    require(reads, f"the history has no successful `{f}`")
    return reads[-1].value


def grouped(operations, *keys):
    groups = collections.defaultdict(list)
    for operation in operations:
        groups[tuple(operation.argument[key] for key in keys)].append(operation)
    return groups


def first_step_back(ranked):
    """`ranked` has pairs of an operation and its rank. Finds an operation that began after another one with a higher
    rank had ended, and returns both. An `info` has no end: it may take effect at any later time."""
    ended = sorted((pair for pair in ranked if pair[0].type != "info"), key=lambda pair: pair[0].end, reverse=True)
    highest = (None, -math.inf)
    for operation, rank in sorted(ranked, key=lambda pair: pair[0].begin):
        while ended and ended[-1][0].end < operation.begin:
            highest = max(highest, ended.pop(), key=lambda pair: pair[1])
        if rank < highest[1] and operation.type != "fail":
            return highest[0], operation
    return None


def register_chain(reads, changes):
    """The changes that took effect, and the position of each value. Values are unique, and each change names the
    version that it replaces, so only one order is possible."""
    value_of = {}
    for read in reads:
        known = value_of.setdefault(read.value["version"], read.value["value"])
        require(known == read.value["value"], f"version {read.value['version']} has two values: {at(read)}")
    seen = set(value_of.values())
    require(len(seen) == len(value_of), "a value has two versions: a change took effect twice")
    successors = {}
    for change in changes:
        if change.type == "ok" or change.argument["value"] in seen:
            require(change.type != "fail", f"a refused change took effect: {at(change)}")
            rival = successors.setdefault(value_of[change.argument["expected"]], change)
            require(rival is change, f"two changes replaced the same version: {at(rival)} and {at(change)}")
    value, positions = "first", {"first": 0}
    while value in successors:
        value = successors[value].argument["value"]
        require(value not in positions, f"the changes form a circle at {value}")
        positions[value] = len(positions)
    require(seen <= positions.keys(), f"no chain of changes leads to {sorted(seen - positions.keys())[:3]}")
    return successors.values(), positions, value_of


def register(history):
    """The spec is a linearizable register (17, 19)."""
    reads, changes = select(history, "read", "ok"), select(history, "cas")
    taken, positions, value_of = register_chain(reads, changes)
    ranked = [(change, 2 * positions[change.argument["value"]]) for change in taken]
    ranked += [(read, 2 * positions[read.value["value"]] + 1) for read in reads]
    by_value = {change.argument["value"]: change for change in taken}
    by_version = {change.argument["expected"]: change for change in taken}
    for refused in select(changes, "cas", "fail"):
        # A refusal has read some later version. An unknown change that nobody has read may have made that version.
        expected = refused.argument["expected"]
        causes = [by_version[expected]] if expected in by_version else [
            change for change in select(changes, "cas", "info") if change.argument["expected"] == expected]
        require(any(cause.begin < refused.end for cause in causes), f"the current version was refused: {at(refused)}")
        ranked.append((refused, 2 * positions[value_of[expected]] + 3))
    for read in reads:
        change = by_value.get(read.value["value"])
        require(change is None or change.begin < read.end, f"{at(read)} read a value before it was written")
    if back := first_step_back(ranked):
        raise Violation(f"{at(back[1])} saw an older version than {at(back[0])} had seen")
    return f"{len(reads)} reads and {len(taken)} changes are linearizable"


def writes(history):
    """The replica set keeps every write that a majority has acknowledged (2)."""
    kept = set(final(history, "final-writes"))
    acknowledged = {write.argument for write in select(history, "write", "ok")}
    require(acknowledged <= kept, f"{len(acknowledged - kept)} writes are lost: {sorted(acknowledged - kept)[:3]}")
    possible = {write.argument for write in select(history, "write", "ok", "info")}
    require(kept <= possible, f"values that nobody has sent: {sorted(kept - possible)[:3]}")
    return f"{len(acknowledged)} acknowledged, none lost"


def load(history):
    """The same under load (2). The set may roll `w: 1` writes back, since the faults kill primaries."""
    seen = final(history, "final-load")
    lost = {concern: set(seen[concern]) - set(seen["kept"]) for concern in ("w:majority", "w:1")}
    require(not lost["w:majority"], f"{len(lost['w:majority'])} writes are lost: {sorted(lost['w:majority'])[:3]}")
    require(seen["w:majority"] and seen["w:1"], "one kind of write never succeeded")
    # Faults slow the writers down, so only the best quarter of the seconds must have the full rate.
    require(seen["rates"][3 * len(seen["rates"]) // 4] >= LOAD_RATE, f"fewer than {LOAD_RATE} writes a second")
    return (f"{statistics.median_low(seen['rates'])} writes a second; {len(seen['w:majority'])} with w:majority, "
            f"none lost; {len(seen['w:1'])} with w:1, {len(lost['w:1'])} rolled back")


def effects(history):
    """Each change at Route 53 has a committed attempt, and took effect once (11 to 13)."""
    ledger = final(history, "final-ledger")
    world = types.SimpleNamespace(ledger=lambda: ledger)
    invariants.check_ledger(world)
    invariants.check_effects(world, final(history, "final-events"), clocks_are_true=False)
    return f"{sum(map(invariants.is_of_group, ledger))} changes of records, each once"


def changesets(text):
    """From the output of kjournalprint: for each change, the removed and the added records, as lists of values by
    type. The value of an SOA record is its serial."""
    found = []
    for line in text.splitlines():
        if line.startswith(";; Changes between"):
            found.append((collections.defaultdict(list), collections.defaultdict(list)))
        elif line in (";; Removed", ";; Added"):
            records = found[-1][line == ";; Added"]
        else:
            require(found and not line.startswith(";"), f"the journal has an unknown line: {line}")
            _, _, kind, *data = line.split()
            records[kind].append(int(data[2]) if kind == "SOA" else " ".join(data).strip('"'))
    return found


def fences_of_journal(text, places, home):
    """Plays the journal. Returns each change's old fence, its new fence and the region of the record after it."""
    fence, region, changes = None, home, []
    for serial, (removed, added) in enumerate(changesets(text), 1):
        require((removed["SOA"], added["SOA"]) == ([serial], [serial + 1]), f"the journal has a gap at serial {serial}")
        require({*removed, *added} <= {"SOA", "TXT", "A"}, f"serial {serial + 1} changed records outside the spec")
        values = removed["TXT"] + added["TXT"] + removed["A"] + added["A"]
        if values and all(value.startswith(f"{REHEARSAL}/") for value in values):
            continue
        require(len(added["TXT"]) == 1, f"serial {serial + 1} changed the zone without one new fence")
        new, = added["TXT"]
        require(removed["TXT"] == [fence] * (fence is not None), f"{new} didn't replace {fence}: the chain is broken")
        if removed["A"] or added["A"]:
            require(not invariants.is_burnt(new), f"{new} changed the record")
            require([places.get(address) for address in removed["A"]] == [region] and len(added["A"]) == 1,
                    f"{new} didn't replace one address by another")
            region = places.get(added["A"][0])
        changes.append((fence, new, region))
        fence = new
    return changes


def journal(history):
    """By the primary name server's own journal, each change took effect once, together with its fence, and as a
    committed move wanted it (11 to 13). No change is lost, and the secondary has the same zone."""
    if not select(history, "name-servers"):
        return "this run had no name servers"
    setting, seen = select(history, "name-servers")[0].value, final(history, "final-zone")
    places = {address: region for region, address in setting["addresses"].items()}
    changes = fences_of_journal(seen["journal"], places, home=next(iter(places.values())))
    serials = [int(line.split()[6]) for line in seen["primary"] if line.split()[3] == "SOA"]
    count = len(changesets(seen["journal"]))
    require(serials == [count + 1], f"the journal has {count} changes, and the zone has serial {serials}")
    events = [pair for pair in final(history, "final-events") if pair[0]["service"] == setting["service"]]
    world = types.SimpleNamespace(ledger=lambda: [
        {"kind": "change", "effective": True, "access_key": "noctua", "fence_before": old, "fence_after": new}
        for old, new, _ in changes])
    invariants.check_ledger(world)
    invariants.check_effects(world, events, clocks_are_true=False)
    wanted = {event["epoch"]: event["to"] for event, _ in events if event["kind"] == "moving"}
    written = {invariants.parse_fence(new)[2]: region for _, new, region in changes if not invariants.is_burnt(new)}
    for epoch, region in written.items():
        require(region == wanted.get(epoch), f"epoch {epoch} led users to {region}, not to {wanted.get(epoch)}")
    done = {event["epoch"] for event, _ in events if (event["kind"], event.get("subject")) == ("done", "dns")}
    require(done <= written.keys(), f"done without a change: epochs {sorted(done - written.keys())[:3]}")
    # An update that writes what is there already leaves no trace in the journal.
    accepted = collections.Counter(update.argument["fence"] for update in select(history, "update", "ok")
                                   if update.value == "NOERROR")
    for fence, count in accepted.items():
        require(count == 1, f"the server accepted {fence} {count} times")
        require(fence in (new for _, new, _ in changes), f"the server accepted {fence}, and lost it")
    require(seen["secondary"] == seen["primary"], "the secondary's zone differs from the primary's")
    return (f"{len(changes)} changes, each once; after a later move, the server refused "
            + " and ".join(f"{len(overtaken(history, how))} {how}" for how in REPLAYS) + " updates")


def overtaken(history, how):
    """The late or doubled updates that reached the server after a later move's update. These three answers show that
    the server has accepted the signature, and has judged the prerequisites."""
    def epoch(update):
        return invariants.parse_fence(update.argument["fence"])[2]

    judged = [update for update in select(history, "update", "ok") if update.value in ("NOERROR", "NXRRSET", "YXRRSET")]
    return [update for update in judged if update.argument["how"] == how and any(
        later.value == "NOERROR" and later.end < update.begin and epoch(later) > epoch(update) for later in judged)]


def programs(history):
    """A program of a runbook starts once at most, and has started if its run is done (26)."""
    starts = collections.Counter(final(history, "final-starts"))
    twice = [name for name, count in starts.items() if count > 1]
    require(not twice, f"started more than once: {twice[:3]}")
    started = {int(re.search(r"\.r(\d+)/", name)[1]) for name in starts}
    done = {run["number"] for runs in select(history, "runs", "ok") for run in runs.value if run["phase"] == "done"}
    require(done <= started, f"done without a start: runs {sorted(done - started)[:3]}")
    return f"{len(starts)} programs, each started once"


def leases(history):
    """Two regions never hold a service's lease at the same time (2)."""
    grants = select(history, "lease", "ok")
    for (service,), own in grouped(grants, "service").items():
        held = {}  # region -> (until, grant)
        for grant in sorted(own, key=lambda grant: grant.end):
            region, until = grant.argument["region"], grant.begin + grant.value["expires_in_ms"] / 1000
            for rival_until, rival in (held[name] for name in held if name != region):
                overlap = min(until, rival_until) - grant.end
                require(overlap <= 0, f"{service}: {at(rival)} and {at(grant)} overlap by {overlap:.3f} s")
            held[region] = max(held.get(region, (0, None)), (until, grant), key=lambda pair: pair[0])
    return f"{len(grants)} grants, no overlap"


def workers(history):
    """The workers of two regions never work at the same time (2), and a restart of the nodes stops no worker."""
    work, restart = final(history, "final-work"), final(history, "final-restart")
    highest = changes = 0
    for (before, earlier), (region, epoch) in zip(work, work[1:]):
        highest = max(highest, earlier)
        changes += region != before
        require(region == before or epoch > highest, f"{region} worked in epoch {epoch}, after {before} in {highest}")
    require(changes > 0, "only one region has worked")
    require(restart["working"] > 0, "no worker ran before the nodes restarted")
    require(restart["stopped"] == 0, f"the nodes' restarts stopped {restart['stopped']} workers")
    return f"the work changed its region {changes} times, without overlap"


def epochs(history):
    """Epochs only rise: in the logs, at each node's endpoints, and from one region's lease to the next (3, 20)."""
    events = final(history, "final-events")
    invariants.check_epochs(events)
    for (service, node), polls in grouped(select(history, "poll", "ok"), "service", "node").items():
        if back := first_step_back([(poll, poll.value["epoch"]) for poll in polls]):
            raise Violation(f"{node} went back to epoch {back[1].value['epoch']} of {service}: {at(back[1])}")
    for (service,), grants in grouped(select(history, "lease", "ok"), "service").items():
        valid = [grant for grant in grants if grant.begin + grant.value["expires_in_ms"] / 1000 > grant.end]
        valid.sort(key=lambda grant: grant.end)
        for earlier, later in zip(valid, valid[1:]):
            require(earlier.argument["region"] == later.argument["region"]
                    or earlier.value["epoch"] < later.value["epoch"],
                    f"{service}: the lease changed its region without a higher epoch: {at(later)}")
    return f"{sum(event['kind'] == 'moving' for event, _ in events)} epochs, all rising"


def outages(requests):
    """(from, to) of each unbroken row of failed requests."""
    begin = None
    for request, following in zip(requests, requests[1:] + [None]):
        if request.type != "ok":
            begin = request.begin if begin is None else begin
            if following is None or following.type == "ok":
                yield begin, request.begin
                begin = None


def pages(history):
    """No outage is silent: an incident about the service is open in time (30)."""
    longest = 0
    for (service,), requests in grouped(select(history, "request"), "service").items():
        own = [page for page in select(history, "page") if service in page.value.get("services", [])]
        for begin, end in outages(requests):
            longest = max(longest, end - begin)
            before = {page.value["key"]: page.value["action"] for page in own if page.begin < begin}
            during = [page.value["action"] for page in own if begin <= page.begin <= begin + PAGE_WITHIN_S]
            require(end - begin < PAGE_WITHIN_S or "trigger" in [*before.values(), *during],
                    f"{service} was down from {begin:.0f} s to {end:.0f} s, and nobody was paged in {PAGE_WITHIN_S} s")
    return f"longest outage {longest:.0f} s; " + ("paged in time" if longest >= PAGE_WITHIN_S else "too short to judge")


def is_settled(view):
    """`view`: for each service, the region that each source names. None stands for no answer, or an open move."""
    return all(None not in sources.values() and len(set(sources.values())) == 1 for sources in view.values())


def recovery(history):
    """After the faults, DNS, endpoints, leases and the primary agree, and every kind of client succeeds (22)."""
    healed = select(history, "healed")
    require(healed, "the faults were never healed")
    since = healed[-1].begin
    later = [operation for operation in history if since <= operation.begin and operation.end <= since + RECOVERY_S]
    views = select(later, "view", "ok")
    settled = [view.end for view in views if is_settled(view.value)]
    require(settled, f"not settled within {RECOVERY_S} s: {views[-1].value if views else 'no view'}")
    for f in ("request", "write", "read", "cas", "lease"):
        require(select(later, f, "ok"), f"no successful `{f}` within {RECOVERY_S} s")
    helped = len(select(later, "advice", "ok"))
    return f"settled {settled[0] - since:.0f} s after the faults" + (f", by {helped} advised commands" * (helped > 0))


def nodes(history):
    """No node crashes or halts, and the group refuses a node that has lost data."""
    for end in select(history, "exit"):
        require(end.value["expected"] and end.value["status"] == 1,
                f"{end.value['node']} ended with status {end.value['status']}: {end.value['said']}")
    for admitted in select(history, "admitted"):
        raise Violation(f"{admitted.value} kept running on a wiped or restored directory")
    kinds = {event["kind"] for event, _ in final(history, "final-events")}
    require(not kinds & {"halt", "damaged"}, "states differed")
    return f"no crash; {len(select(history, 'exit'))} ended as they should"


def activity(history):
    """The part of `coverage` for which the faults continue."""
    for error in select(history, "error"):
        raise Violation(f"the run broke off: {error.value.strip().splitlines()[-1]}")
    for f, minimum in MINIMUM.items():
        count = len(select(history, f, "ok"))
        require(count >= minimum, f"only {count} successful `{f}`, fewer than {minimum}")
    moves = 0
    for requests in grouped(select(history, "request", "ok", "fail"), "service").values():
        moves += sum(a.value["region"] != b.value["region"] for a, b in zip(requests, requests[1:]))
    require(moves > 0, "no service has moved")
    require(select(history, "start"), "there was no fault")
    return f"{len(select(history, 'start'))} faults, {moves} moves"


def replays(history):
    """The part of `coverage` for which the service in the own zone is moved again after the faults."""
    for how in REPLAYS if select(history, "name-servers") else []:
        require(overtaken(history, how), f"no {how} update has reached the name server after a later move")


def coverage(history):
    """The run has tested something."""
    words = activity(history)
    replays(history)
    return words


CHECKERS = [register, writes, load, effects, journal, programs, leases, workers, epochs, pages, recovery, nodes,
            coverage]


class Verdict(NamedTuple):
    checker: str
    holds: bool
    words: str


def judge(checker, history):
    try:
        return Verdict(checker.__name__, True, checker(history))
    except (Violation, AssertionError) as violation:  # tests/support/invariants.py asserts
        return Verdict(checker.__name__, False, str(violation))

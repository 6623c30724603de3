"""The checkers of jepsen/: each accepts a good history, and refuses histories that are known to be bad."""

import sys
import types

import noctua
import pytest
from name_servers import Knot

sys.path.append(str(noctua.ROOT))

from jepsen import checkers, history, network, proxy, trial  # noqa: E402

EAST, WEST = "us-east-1", "us-west-2"


def op(f, begin, end=None, argument=None, value=None, kind="ok"):
    return history.Operation(f"{f}-{begin}", f, kind, argument, value, begin, begin + 0.1 if end is None else end)


def read(begin, version, value, end=None):
    return op("read", begin, end, value={"version": version, "value": value})


def cas(begin, expected, value, kind="ok", end=None):
    return op("cas", begin, end, {"expected": expected, "value": value}, kind=kind)


def write(begin, value, kind="ok"):
    return op("write", begin, argument=value, kind=kind)


def final(what, value):
    return op(f"final-{what}", 999, value=value)


def load(majority="a", alone="b", kept="ab", rates=(1, 200)):
    return [final("load", {"w:majority": list(majority), "w:1": list(alone), "kept": list(kept), "rates": rates})]


def work(*pieces, working=2, stopped=0):
    return [final("work", pieces), final("restart", {"working": working, "stopped": stopped})]


def event(kind, epoch=2, **more):
    return {"kind": kind, "service": "api", "epoch": epoch, **more}, "2026-01-01T00:00:00.000Z"


def effect(before, after):
    return {"kind": "change", "effective": True, "access_key": "AKIDNODE",
            "fence_before": f"test/api/1.{before}/0", "fence_after": f"test/api/1.{after}/0"}


def changeset(serial, old, new, addresses=()):
    """As kjournalprint shows it."""
    lines = [f";; Changes between zone versions: {serial} -> {serial + 1}, changeset: {serial}"]
    for side, (heading, fence) in enumerate([("Removed", old), ("Added", new)]):
        lines += [f";; {heading}", f"go.test.\t10\tSOA\tns1.go.test. hostmaster.go.test. {serial + side} 5 5 604800 5"]
        lines += [f'_noctua-api.go.test.\t10\tTXT\t"{fence}"'] if fence else []
        lines += [f"shop.go.test.  \t2\tA\t{addresses[side]}"] if addresses and addresses[side] else []
    return "".join(f"{line}\n" for line in lines)


def update(begin, fence, rcode, how="in time"):
    return op("update", begin, argument={"fence": fence, "how": how}, value=rcode)


def journal(*changes, events=(), serial=None, behind=0, text=None):
    """After the adoption in epoch 1, these changes. The group has decided moves to the west (2) and back (3)."""
    def zone(number):
        return [f"go.test. 10 IN SOA ns1.go.test. hostmaster.go.test. {number} 5 5 604800 5"]

    changes = [(None, F1), *changes]
    text = text or "".join(changeset(number, *change) for number, change in enumerate(changes, 1))
    serial = serial or len(changes) + 1
    moves = [pair for epoch, to in enumerate([EAST, WEST, EAST], 1)
             for pair in (event("moving", epoch, to=to), event("attempt", epoch))]
    return [NAME_SERVERS, final("events", [*moves, *events]),
            final("zone", {"journal": text, "primary": zone(serial), "secondary": zone(serial - behind)})]


def runs(number, phase):
    return op("runs", 1, value=[{"number": number, "phase": phase}])


def lease(begin, region, epoch, seconds=4, end=None, service="api"):
    return op("lease", begin, end, {"service": service, "region": region},
              {"epoch": epoch, "expires_in_ms": 1000 * seconds})


def poll(begin, node, epoch):
    return op("poll", begin, argument={"service": "api", "node": node}, value={"epoch": epoch})


def requests(begin, end, kind="ok", region=EAST):
    return [op("request", second, argument={"service": "api"}, value={"region": region}, kind=kind)
            for second in range(begin, end)]


def page(begin, action="trigger", services=("api",)):
    return op("page", begin, value={"action": action, "key": "test/down", "services": services}, kind="info")


def view(begin, **sources):
    return op("view", begin, value={"api": {"dns": WEST, "lease": WEST, "n1": WEST, **sources}})


def ended(status, expected):
    return op("exit", 1, value={"node": "n1", "status": status, "expected": expected, "said": ""}, kind="info")


FIRST = read(0, 5, "first")
NO_EVENTS = final("events", [])
ATTEMPTS = final("events", [event("attempt", 2), event("attempt", 3)])
LONG_OUTAGE = requests(0, 10) + requests(10, 90, "fail") + requests(90, 95)
HEALED = op("healed", 10, kind="info")
SERVED = [op(f, 12) for f in ("request", "write", "read", "cas", "lease")]
BUSY = [op(f, 1) for f, count in checkers.MINIMUM.items() if f != "request" for _ in range(count)]
MOVED = requests(0, 20) + requests(20, 40, region=WEST)
FAULT = op("start", 1, kind="info")
NAME_SERVERS = op("name-servers", 0, value={"service": "api", "addresses": noctua.ADDRESSES}, kind="info")
F1, F2, F3, F4 = (f"test/api/1.{epoch}/0" for epoch in range(1, 5))
THERE = (noctua.ADDRESSES[EAST], noctua.ADDRESSES[WEST])
BACK = THERE[::-1]
ENOUGH = [*BUSY, *MOVED, FAULT, NAME_SERVERS, update(1, F2, "NOERROR"), update(3, F3, "NOERROR")]
LATE, DOUBLED = (update(4, F2, "NXRRSET", how) for how in checkers.REPLAYS)

GOOD = {
    "register": {
        "in turn": [FIRST, cas(1, 5, "a"), read(2, 8, "a"), cas(3, 5, "b", "fail"), cas(4, 8, "c")],
        "reads beside a change": [FIRST, cas(1, 5, "a", end=5), read(2, 5, "first"), read(3, 8, "a")],
        "an unknown change never happens": [FIRST, cas(1, 5, "a", "info"), cas(2, 5, "b"), read(3, 9, "b")],
        "an unknown change happens late": [FIRST, cas(1, 5, "a", "info"), read(2, 5, "first"), read(3, 8, "a")],
        "an unknown change explains a refusal": [FIRST, cas(1, 5, "a", "info"), cas(2, 5, "b", "fail")],
    },
    "writes": {"unknown writes": [write(1, "a"), write(2, "b", "info"), write(3, "c", "info"),
                                  final("writes", ["a", "c"])]},
    "load": {"a w:1 write is rolled back": load(kept="a")},
    "effects": {"two moves": [final("ledger", [effect(1, 2), effect(2, 3)]), ATTEMPTS]},
    "journal": {
        "there and back": [*journal((F1, F2, THERE), (F2, F3, BACK), events=[event("done", 3, subject="dns")]),
                           update(1, F2, "NOERROR"), update(3, F3, "NOERROR"), LATE, DOUBLED],
        "a burnt step": journal((F1, f"void({F2})"), (f"void({F2})", F3), events=[event("closing")]),
        "no name servers": [],
    },
    "programs": {"a stopped run may not start": [runs(7, "done"), runs(8, "stopped"), final("starts", ["a/1.r7/0"])]},
    "leases": {
        "one after the other": [lease(0, EAST, 1), lease(1, EAST, 1), lease(5, WEST, 2)],
        "a late answer has expired": [lease(0, EAST, 1, end=6), lease(5, WEST, 2)],
        "two services": [lease(0, EAST, 1), lease(1, WEST, 1, service="shop")],
    },
    "workers": {"one worker has restarted": work((EAST, 1), (EAST, 3), (EAST, 1), (WEST, 4), (EAST, 5))},
    "epochs": {"a node lags": [NO_EVENTS, poll(1, "n1", 3), poll(2, "n2", 2), lease(0, EAST, 1), lease(5, WEST, 2)]},
    "pages": {
        "paged": [*LONG_OUTAGE, page(40)],
        "the incident is open already": [*LONG_OUTAGE, page(5)],
        "short outages": requests(0, 40, "fail") + requests(40, 41) + requests(41, 80, "fail"),
    },
    "recovery": {"after a while": [HEALED, view(11, n1=None), view(20), *SERVED]},
    "nodes": {"a full disk": [NO_EVENTS, ended(1, expected=True)]},
    "coverage": {"enough": [*BUSY, *MOVED, FAULT], "with name servers": [*ENOUGH, LATE, DOUBLED]},
}

# checker: {what is wrong: (history, words of the verdict)}
BAD = {
    "register": {
        "a stale read": ([FIRST, cas(1, 5, "a"), read(2, 5, "first")], "older version"),
        "reads go back": ([FIRST, cas(1, 5, "a", "info"), read(2, 8, "a"), read(3, 5, "first")], "older version"),
        "a stale read after a refusal": (
            [FIRST, cas(1, 5, "a", "info"), cas(2, 5, "b", "fail"), read(3, 5, "first")], "older version"),
        "a lost update": ([FIRST, cas(1, 5, "a"), cas(2, 5, "b")], "the same version"),
        "an unknown change overwrites": ([FIRST, cas(1, 5, "a", "info"), cas(2, 5, "b"), read(3, 9, "a")], "the same"),
        "a refused change shows": ([FIRST, cas(1, 5, "a", "fail"), read(2, 8, "a")], "refused change took effect"),
        "a refusal without a cause": ([FIRST, cas(1, 5, "a", "fail"), cas(2, 5, "b")], "current version was refused"),
        "a change happens twice": ([FIRST, cas(1, 5, "a"), read(2, 8, "a"), read(3, 9, "a")], "two versions"),
        "nodes differ": ([FIRST, cas(1, 5, "a"), read(2, 5, "a")], "two values"),
        "a value from nowhere": ([FIRST, read(2, 8, "a")], "no chain"),
        "a value from the future": ([FIRST, read(1, 8, "a"), cas(2, 5, "a")], "before it was written"),
    },
    "writes": {
        "a lost write": ([write(1, "a"), write(2, "b"), final("writes", ["b"])], "1 writes are lost"),
        "a failed write shows": ([write(1, "a", "fail"), final("writes", ["a"])], "nobody has sent"),
        "no last read": ([write(1, "a")], "no successful `final-writes`"),
    },
    "load": {
        "a lost write": (load(kept="b"), "1 writes are lost"),
        "no majority write": (load(majority=""), "never succeeded"),
        "too little load": (load(rates=[199] * 9 + [300]), "fewer than 200"),
    },
    "effects": {
        "twice": ([final("ledger", [effect(1, 2), effect(2, 3), effect(3, 2)]), ATTEMPTS], "applied twice"),
        "late": ([final("ledger", [effect(1, 3), effect(3, 2)]), ATTEMPTS], "not rising"),
        "unannounced": ([final("ledger", [effect(1, 4)]), ATTEMPTS], "without a committed attempt"),
    },
    "journal": {
        "twice": (journal((F1, F2, THERE), (F2, F3, BACK), (F3, F2, THERE)), "applied twice"),
        "twice in a row": ([*journal((F1, F2, THERE)), update(1, F2, "NOERROR"), update(2, F2, "NOERROR", "doubled")],
                           "2 times"),
        "late": (journal((F1, F3), (F3, F2, THERE)), "not rising"),
        "a second fence": (journal((None, F2, THERE)), "chain is broken"),
        "the record alone": (journal((F1, F2), (None, None, THERE)), "without one new fence"),
        "the fence alone": (journal((F1, F2)), f"led users to {EAST}, not to {WEST}"),
        "the record is gone": (journal((F1, F2, (THERE[0], None))), "one address by another"),
        "a second address": (journal((F1, F2, (None, THERE[1]))), "one address by another"),
        "a burn moves users": (journal((F1, f"void({F2})", THERE), events=[event("closing")]), "changed the record"),
        "unannounced": (journal((F1, F4, THERE)), "without a committed attempt"),
        "an attempt without a move": (journal((F1, F4, THERE), events=[event("attempt", 4)]), "not to None"),
        "done, but lost": (journal(events=[event("done", 2, subject="dns")]), "done without a change"),
        "accepted, but lost": ([*journal(), update(1, F2, "NOERROR")], "lost it"),
        "a gap": (journal(text=changeset(1, None, F1) + changeset(3, F1, F2, THERE)), "gap at serial 2"),
        "the journal's end is missing": (journal(serial=3), "the zone has serial [3]"),
        "another record": (journal(text=changeset(1, None, F1) + "go.test. 10 NS ns3.go.test."), "outside the spec"),
        "the secondary lags": (journal((F1, F2, THERE), behind=1), "secondary's zone differs"),
        "no last read": ([NAME_SERVERS], "no successful `final-zone`"),
    },
    "programs": {
        "twice": ([final("starts", ["a/1.r7/0", "a/1.r7/0"])], "more than once"),
        "never": ([runs(8, "done"), final("starts", ["a/1.r7/0"])], "done without a start"),
    },
    "leases": {
        "an overlap": ([lease(0, EAST, 1), lease(3, WEST, 2)], "overlap by 0.900 s"),
        "a long grant before a short one": (
            [lease(0, EAST, 1, seconds=9), lease(1, EAST, 1, seconds=1), lease(5, WEST, 2)], "overlap"),
    },
    "workers": {
        "an overlap": (work((EAST, 1), (WEST, 2), (EAST, 1)), "us-east-1 worked in epoch 1"),
        "no move": (work((EAST, 1), (EAST, 2)), "only one region"),
        "nobody to stop": (work((EAST, 1), (WEST, 2), working=0), "no worker ran"),
        "stopped": (work((EAST, 1), (WEST, 2), stopped=1), "stopped 1 workers"),
    },
    "epochs": {
        "used again": ([final("events", [event("moving"), event("moving")])], "epoch 2 after 2"),
        "an endpoint goes back": ([NO_EVENTS, poll(1, "n1", 3), poll(2, "n1", 2)], "n1 went back"),
        "two regions in one epoch": ([NO_EVENTS, lease(0, EAST, 2), lease(5, WEST, 2)], "without a higher epoch"),
    },
    "pages": {
        "silence": (LONG_OUTAGE, "nobody was paged"),
        "silence to the end": (requests(10, 90, "fail"), "nobody was paged"),
        "too late": ([*LONG_OUTAGE, page(80)], "nobody was paged"),
        "resolved before": ([*LONG_OUTAGE, page(2), page(5, "resolve")], "nobody was paged"),
        "about something else": ([*LONG_OUTAGE, page(40, services=())], "nobody was paged"),
    },
    "recovery": {
        "DNS differs": ([HEALED, view(20, dns=EAST), *SERVED], "not settled"),
        "nobody holds the lease": ([HEALED, view(20, lease=None), *SERVED], "not settled"),
        "too late": ([HEALED, view(11 + checkers.RECOVERY_S), *SERVED], "not settled"),
        "writes only before": ([write(1, "a"), HEALED, view(20), SERVED[0], *SERVED[2:]], "no successful `write`"),
    },
    "nodes": {
        "an assertion": ([NO_EVENTS, ended(-6, expected=True)], "status -6"),
        "an end without a fault": ([NO_EVENTS, ended(1, expected=False)], "status 1"),
        "amnesia": ([NO_EVENTS, op("admitted", 1, value="n1", kind="info")], "n1 kept running"),
        "a halt": ([final("events", [event("halt")])], "states differed"),
    },
    "coverage": {
        "too few operations": ([*BUSY[1:], *MOVED, FAULT], "fewer than"),
        "no move": ([*BUSY, *requests(0, 40), FAULT], "no service has moved"),
        "no fault": ([*BUSY, *MOVED], "no fault"),
        "no late update": ([*ENOUGH, DOUBLED], "no late update"),
        "doubled before the next move": ([*ENOUGH, LATE, update(2, F2, "NXRRSET", "doubled")], "no doubled update"),
        "the signature had expired": ([*ENOUGH, DOUBLED, update(4, F2, "NOTAUTH", "late")], "no late update"),
        "a client has crashed": ([*BUSY, *MOVED, FAULT, op("error", 2, value="KeyError\n", kind="info")], "KeyError"),
    },
}


def judged(name, operations):
    return checkers.judge(getattr(checkers, name), sorted(operations, key=lambda operation: operation.begin))


def test_checkers_accept_good_histories():
    for checker in checkers.CHECKERS:
        for what, operations in GOOD[checker.__name__].items():
            verdict = judged(checker.__name__, operations)
            assert verdict.holds, (what, verdict)


def test_checkers_refuse_bad_histories():
    for checker in checkers.CHECKERS:
        for what, (operations, words) in BAD[checker.__name__].items():
            verdict = judged(checker.__name__, operations)
            assert not verdict.holds and words in verdict.words, (what, verdict)


def test_a_run_without_replays_gets_them_after_the_faults(tmp_path, monkeypatch):
    """Here a message is its fence, the server accepts only higher epochs, and a leader repeats a lost update."""
    record, epochs, pauses = history.History(tmp_path / "history.jsonl"), [1], [{"kind": "pause"}]

    def exchange(fence):
        is_new = proxy.epoch_of(fence) > epochs[-1]
        epochs.extend([proxy.epoch_of(fence)] * is_new)
        return bytes([0, 0, 0, 0 if is_new else 8])

    def ctl(verb, *_):
        if verb == "resume":
            pauses.clear()
        while verb == "switchover" and not pauses and not between._change(f"test/shop/1.{epochs[-1] + 1}/0"):
            pass
        return types.SimpleNamespace(returncode=0, stderr="")

    monkeypatch.setattr(network, "enter", lambda place: None)
    monkeypatch.setattr(proxy.Proxy, "_listen", lambda self: None)
    monkeypatch.setattr(proxy, "new_fence", str)
    monkeypatch.setattr(proxy, "exchange", exchange)
    process = types.SimpleNamespace(running=lambda: True)
    between = proxy.Proxy(types.SimpleNamespace(primary=types.SimpleNamespace(process=process)), record)
    record.add("harness", "info", "name-servers", {})
    trial.complete_replays(types.SimpleNamespace(history=record, proxy=between, ctl=ctl,
                                                 ask=lambda *_: {"active": EAST, "overrides": pauses}))
    assert judged("replays", record.operations()).holds and not history.select(record.operations(), "error")


@pytest.mark.skipif(not Knot.is_installed(), reason="Knot isn't installed")
def test_a_real_journal_has_every_change_of_a_long_run(own_network, tmp_path):
    fences = [f"test/api/1.{epoch}/0" for epoch in range(1, 26)]
    with Knot(tmp_path, "go.test") as server:
        for fence in fences:
            server.edit("delete fence TXT", f'add fence 10 TXT "{fence}"')
        changes = checkers.fences_of_journal(server.journal(), {}, EAST)
    assert [new for _, new, _ in changes] == fences


def test_lines_become_operations(tmp_path):
    record = history.History(tmp_path / "history.jsonl")
    record.add("slow", "invoke", "cas", "a")
    record.perform("quick", "read", lambda: ("ok", 7), "which")
    record.add("nemesis", "info", "start", "kill")
    record.file.close()
    assert [set(line) for line in record.lines] == [{"process", "type", "f", "value", "time"}] * 4
    assert len((tmp_path / "history.jsonl").read_text().splitlines()) == 4
    found = {operation.process: operation for operation in record.operations()}
    assert found["slow"][1:5] == ("cas", "info", "a", None) and found["slow"].end == pytest.approx(float("inf"))
    assert found["quick"][1:5] == ("read", "ok", "which", 7)
    assert found["nemesis"].value == "kill"

"""The driver of dynamic updates, judged by Knot, BIND and PowerDNS. `make test` runs each test with Knot."""

import re
from pathlib import Path

import noctua
import pytest
from name_servers import AUTHORITIES, Key
from rfc2136_tool import EAST, FENCE_NAME, RECORDS, WEST, ZONE, installed, running_tool, running_zone, shown
from route53_tool import fence

pytestmark = pytest.mark.usefixtures("own_network")
IDLE_KEY = Key("idle")


@pytest.fixture(params=AUTHORITIES)
def kind(request):
    return request.param


@pytest.fixture
def zone(tmp_path, kind):
    with running_zone(tmp_path, kind, other_keys=[IDLE_KEY]) as zone:
        yield zone


def is_stale(reply):
    return reply["reply"] == "REFUSED" and "no longer as it was read" in reply["message"]


@pytest.mark.sanitizers
def test_adopt_move_burn_and_release(zone):
    tool, server = zone.tool, zone.server
    target = zone.target("www A", "www AAAA", "shop CNAME", "note TXT")
    serial = server.serial()
    reading = zone.read(target)
    assert (reading["fence"], reading["against"], reading["sync"]) == (None, "", "INSYNC")
    assert reading["summary"] == (f"www.{ZONE} A {EAST}, www.{ZONE} AAAA 2001:db8::1, shop.{ZONE} CNAME "
                                  rf'east.example.test, note.{ZONE} TXT "a\042b" "\310" ""')
    assert zone.ask("test_write", target)["denial"] is None
    assert server.serial() == serial

    assert zone.adopt(target)["change_id"]
    assert is_stale(tool.send(None, fence(9), target=target))
    serial = server.serial()
    assert zone.ask("test_write", target)["denial"] is None
    move = zone.plan(f"{WEST}\n192.0.2.3", "2001:db8::2", "west.example.test", "x" * 300, target=target, ttl=7)
    assert server.serial() == serial
    assert tool.send(fence(1), fence(2), **move)["reply"] == "ACCEPTED"
    assert zone.shows() == ([f'"{fence(2)}"'], [WEST, "192.0.2.3"])
    assert server.records(f"shop.{ZONE}", "CNAME") == [(f"shop.{ZONE}.", 7, "CNAME", "west.example.test.")]
    assert server.query(f"note.{ZONE}", "TXT") == [f'"{"x" * 255}" "{"x" * 45}"']
    assert zone.read(target)["state"] == move["states"][1]
    assert is_stale(tool.send(fence(1), fence(2), **move))

    # A repair changes only the TTL.
    repair = zone.plan(f"{WEST}\n192.0.2.3", "2001:db8::2", "west.example.test", "x" * 300, target=target, ttl=9)
    assert tool.send(fence(2), fence(3), **repair)["reply"] == "ACCEPTED"
    assert zone.read(target)["state"] == repair["states"][1] != move["states"][1]

    late = zone.plan(EAST)
    burnt = f"void({fence(4)})"
    assert tool.send(fence(3), burnt, target=target)["reply"] == "ACCEPTED"
    assert is_stale(tool.send(fence(3), fence(4), **late))
    assert zone.read()["fence"] == burnt
    assert tool.send(burnt, None, target=target, comment="release")["reply"] == "ACCEPTED"
    assert zone.shows() == ([], [WEST, "192.0.2.3"])


def test_a_race_has_one_winner(zone):
    zone.adopt()
    before = fence(1)
    for turn in range(10):
        moves = {fence(10 * turn + i + 2): (f"10.0.{turn}.{i}", zone.plan(f"10.0.{turn}.{i}")) for i in range(4)}
        calls = {after: zone.tool.begin_send(before, after, **move) for after, (_, move) in moves.items()}
        reads = [zone.tool.begin("read", target=zone.target()) for _ in range(4)]
        replies = {after: zone.tool.wait(call) for after, call in calls.items()}
        winners = [after for after, reply in replies.items() if not is_stale(reply)]
        assert len(winners) == 1 and replies[winners[0]]["reply"] == "ACCEPTED", replies
        old, new = moves[winners[0]][1]["states"]
        for reading in map(zone.tool.wait, reads):
            assert (reading.get("fence"), reading.get("state")) in [(before, old), (winners[0], new)], reading
        before = winners[0]
        assert zone.shows() == ([f'"{before}"'], [moves[before][0]])


def test_a_foreign_edit_stops_the_change(zone):
    zone.adopt()
    for edit in [["add www 10 A 192.0.2.9"], ["delete www A", "add www 10 A 192.0.2.8"],
                 ['add _noctua-shop 60 TXT "owner: " "web team"']]:
        move = zone.plan(WEST)
        zone.server.edit(*edit)
        edited = zone.shows()
        assert is_stale(zone.tool.send(fence(1), fence(2), **move))
        assert zone.shows() == edited
    assert zone.tool.send(fence(1), fence(2), **zone.plan(WEST))["reply"] == "ACCEPTED"
    assert zone.shows() == shown(2, WEST)


def test_a_cname_in_the_way_is_never_skipped_silently(zone):
    """BIND and Knot drop an address or a text beside a CNAME, and apply the rest of the update."""
    zone.server.edit("add _noctua-shop 10 CNAME elsewhere.test.")
    assert is_stale(zone.tool.send(None, fence(1), target=zone.target()))
    reading = zone.read()
    assert zone.tool.send(reading["fence"], fence(1), target=zone.target(),
                          fence_form=reading["fence_form"])["reply"] == "ACCEPTED"
    move = zone.plan(WEST)
    zone.server.edit("delete www")
    zone.server.edit("add www 10 CNAME elsewhere.test.")
    assert is_stale(zone.tool.send(fence(1), fence(2), **move))
    reading = zone.read()
    assert (reading["fence"], reading["state"]) == (fence(1), "")
    assert reading["against"] == f"record www.{ZONE} A is not in zone {ZONE}, where there is a CNAME: write `cname`"
    assert "where there is an A record" in zone.read(zone.target("ns1 CNAME"))["against"]


def test_a_signed_zone_keeps_its_cname(tmp_path):
    with running_zone(tmp_path, "knot", signed=True) as zone:
        target = zone.target("shop CNAME", "www A")
        zone.adopt(target)
        for number, (name, ttl) in enumerate([("west", 10), ("west", 10), ("west", 20), ("east", 20)], 1):
            move = zone.plan(f"{name}.example.test", WEST, target=target, ttl=ttl)
            assert zone.tool.send(fence(number), fence(number + 1), **move)["reply"] == "ACCEPTED"
            assert zone.server.query(f"shop.{ZONE}", "CNAME") == [f"{name}.example.test."]
            assert zone.read(target)["state"] == move["states"][1]


def test_a_wildcard_lends_nothing(tmp_path, kind):
    with running_zone(tmp_path, kind, records=["* CNAME east.example.test."]) as zone:
        reading = zone.read(zone.target("shop CNAME"))
        assert reading["fence"] is None and reading["against"].endswith("create it there")
        target = zone.target("* CNAME")
        zone.adopt(target)
        move = zone.plan("west.example.test", target=target)
        assert zone.tool.send(fence(1), fence(2), **move)["reply"] == "ACCEPTED"
        assert zone.server.query(f"any.{ZONE}", "CNAME") == ["west.example.test."]
        assert [f"*.{ZONE}", "CNAME", "west.example.test"] in zone.read({**target, "listing": True})["listing"]


def test_the_listing_and_the_name_servers(tmp_path, kind):
    records = [*RECORDS, "www HTTPS 1 . ipv4hint=192.0.2.1", "@ NS ns.example.test."]
    with running_zone(tmp_path, kind, records=records, name_servers={"b": "127.0.0.2", "a": "127.0.0.1"}) as zone:
        listing = {(name, of): sorted(values.split("\n"))
                   for name, of, values in zone.read(zone.target(listing=True))["listing"]}
        assert listing.pop((ZONE, "SOA"))
        assert listing == {(f"www.{ZONE}", "A"): [EAST], (f"www.{ZONE}", "AAAA"): ["2001:db8::1"],
                           (f"www.{ZONE}", "HTTPS"): ["1 . ipv4hint=192.0.2.1"],
                           (ZONE, "NS"): [f"a.{ZONE}", f"b.{ZONE}", "ns.example.test"]}
        servers = noctua.wait_until(lambda: zone.ask("servers")["servers"], 10, "the servers are known")
        assert servers == [["ns.example.test", ""], [f"a.{ZONE}", "127.0.0.1"], [f"b.{ZONE}", "127.0.0.2"]]


def failures(zone, target=None, reads=True, replies=("REFUSED",)):
    """What a change, a test of the right to write and a read say. None of them may give up, or change anything."""
    target = target or zone.target()
    sent = zone.tool.send(None, fence(1), target=target)
    assert sent["reply"] in replies and not sent["for_good"], sent
    messages = [sent["message"], zone.ask("test_write", target)["denial"]]
    if reads:
        reading = zone.ask("read", target)
        assert reading["error"] in ("unavailable", "this node has no credentials"), reading
        messages.append(reading["message"])
    assert zone.shows() == ([], [EAST])
    assert all(message.startswith(f"name server {target['server']}: ") for message in messages), messages
    return messages


@pytest.mark.sanitizers
def test_each_refusal_names_its_cause(zone, kind):
    good = zone.server.key
    # PowerDNS answers a wrong secret and a wrong name alike.
    vague = kind == "powerdns" and "and doesn't say why: compare its secret"
    for key, words in [(Key(), vague or "another secret for the key noctua"),
                       (Key("other", secret=good.secret), vague or "knows no hmac-sha256 key named other"),
                       (Key(algorithm="hmac-sha512", secret=good.secret), vague or "knows no hmac-sha512 key")]:
        zone.use_key(key)
        for message in failures(zone, replies=["UNKNOWN"]):  # the server can't sign its refusal
            assert words in message and key.secret not in message
    zone.use_key(IDLE_KEY)
    for message in failures(zone, reads=False, replies=["UNKNOWN" if kind == "knot" else "REFUSED"]):
        assert ("refuses an update, and doesn't say why" if kind == "powerdns" else
                f"the key idle lacks the right to change these records of zone {ZONE}") in message
    zone.use_key(good)
    elsewhere = {**zone.target(), "zone": "other.test", "fence_name": "_noctua.other.test", "records": []}
    for target in [elsewhere, zone.target(zone=f"www.{ZONE}", fence_name=f"_noctua.www.{ZONE}")]:
        for message in failures(zone, target, replies=["REFUSED", "UNKNOWN"]):
            assert f"it has no zone {target['zone']} (" in message
    outside = zone.tool.send(None, fence(1), target=zone.target(fence_name="_noctua.other.test"))
    assert outside["reply"] == "REFUSED" and outside["for_good"] and f"outside zone {ZONE}" in outside["message"]

    (zone.secrets / "key").write_text(good.secret + "\n")
    unsent = zone.tool.send(None, fence(1), target=zone.target())
    assert unsent["reply"] == "NOT_SENT" and "file:key: a key needs its name" in unsent["message"]
    assert zone.ask("test_write")["denial"] == unsent["message"]


def test_forbidden_queries_are_not_taken_for_a_missing_zone(tmp_path, monkeypatch):
    configure = AUTHORITIES["bind"].configure

    def allow_only_unsigned_queries(server):
        arguments = configure(server)
        path = server.directory / "named.conf"
        path.write_text(path.read_text().replace("recursion no;", "recursion no; allow-query { !key noctua; any; };"))
        return arguments

    monkeypatch.setattr(AUTHORITIES["bind"], "configure", allow_only_unsigned_queries)
    with running_zone(tmp_path, "bind") as zone:
        assert f"it refuses this node's queries for zone {ZONE} (REFUSED)" in zone.ask("read")["message"]


@pytest.mark.parametrize("offset, words", [(400, "behind"), (-4000, "ahead of")])
def test_a_wrong_clock_is_named_with_its_difference(zone, kind, offset, words):
    library = next(iter(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")), None)
    if library is None:
        pytest.skip("faketime isn't installed")
    with running_tool(zone.secrets, LD_PRELOAD=str(library), FAKETIME=f"{offset:+}",
                      FAKETIME_DONT_FAKE_MONOTONIC="1") as zone.tool:
        for message in failures(zone, replies=["UNKNOWN" if kind == "powerdns" else "REFUSED"]):
            if kind == "powerdns":  # it never tells its time
                assert "its clock differs from this node's by more than the 300 s" in message
                continue
            found = re.search(rf"its clock is (\d+) s {words} this node's", message)
            assert found and abs(int(found[1]) - abs(offset)) < 20, message


def test_spellings_of_values(tmp_path, kind):
    cases = [("a AAAA ::FFFF:192.0.2.1", "2001:0DB8:0::2", "2001:db8::2"),
             ('strings TXT "Ab" "cD"', '"AB" "CD"\nab', '"AB" "CD", "ab"'),
             (r'marks TXT "a;b\\c <&> \009"', 'say "é" \\', r'"say \042\303\251\042 \134"'),
             ("dangling CNAME gone", "West.Test.", "west.test")]
    with running_zone(tmp_path, kind, records=[*(case[0] for case in cases), "long AAAA 2001:0db8::1"]) as zone:
        target = zone.target(*(" ".join(case[0].split()[:2]) for case in cases))
        zone.adopt(target)
        move = zone.plan(*(case[1] for case in cases), target=target)
        assert zone.tool.send(fence(1), fence(2), **move)["reply"] == "ACCEPTED"
        summary = zone.read(target)["summary"]
        assert all(case[2] in summary for case in cases), summary
        before, after = zone.plan(*(case[1] for case in cases), target=target)["states"]
        assert before == after
        # PowerDNS compares a prerequisite with the text in its database, and so confirms no reading of this value.
        reading = zone.ask("read", zone.target("long AAAA"))
        assert "PowerDNS must store" in reading["message"] if kind == "powerdns" else "error" not in reading


def test_a_key_with_capitals_and_sha512(tmp_path, kind):
    with running_zone(tmp_path, kind, key=Key("Noctua.Key", "hmac-sha512")) as zone:
        zone.adopt()
        assert zone.read(zone.target(server=f"localhost:{zone.server.port}"))["fence"] == fence(1)


def test_a_secondary_gives_no_old_reading(zone, kind, tmp_path):
    """Nobody notifies this secondary, so it is behind for seconds after each change."""
    primary = zone.server
    with installed(kind)(tmp_path / "secondary", ZONE, key=primary.key,
                         primary=(primary.address, primary.port)) as secondary:
        target = zone.target(server=secondary.endpoint)
        if kind == "bind":
            assert all("must be the primary" in message for message in failures(zone, target))
            return
        zone.adopt(target)
        assert primary.query(FENCE_NAME, "TXT") == [f'"{fence(1)}"']
        assert is_stale(zone.tool.send(None, fence(2), target=target))
        reading = zone.ask("read", target)
        assert reading.get("fence") == fence(1) or "must be the primary" in reading.get("message", ""), reading


def test_a_killed_server_keeps_what_it_accepted(zone):
    zone.adopt()
    move = zone.plan(WEST)
    assert zone.tool.send(fence(1), fence(2), **move)["reply"] == "ACCEPTED"
    zone.server.kill()
    reply = zone.tool.send(fence(1), fence(2), **move)
    assert reply["reply"] == "NOT_SENT" and "connection refused" in reply["message"]
    assert zone.ask("read")["error"] == zone.ask("test_write")["error"] == "unavailable"
    zone.server.start()
    assert is_stale(zone.tool.send(fence(1), fence(2), **move))
    assert zone.shows() == shown(2, WEST)


def test_64_services_with_32_records(tmp_path, kind):
    names = [f"r{i} A" for i in range(32)]
    with running_zone(tmp_path, kind, records=[f"{name} {EAST}" for name in names]) as zone:
        targets = [zone.target(*names[:32 if i == 0 else 1], fence_name=f"_s{i}.{ZONE}", listing=True)
                   for i in range(64)]
        calls = [zone.tool.begin_send(None, fence(i), target=target, ms=60000) for i, target in enumerate(targets)]
        assert [zone.tool.wait(call)["reply"] for call in calls] == ["ACCEPTED"] * 64
        calls = [zone.tool.begin("read", target=target) for target in targets]
        assert [zone.tool.wait(call).get("fence") for call in calls] == [fence(i) for i in range(64)]
        move = zone.plan(*[WEST] * 32, target=targets[0])
        assert zone.tool.send(fence(0), fence(99), **move)["reply"] == "ACCEPTED"
        assert zone.read(targets[0])["state"] == move["states"][1]

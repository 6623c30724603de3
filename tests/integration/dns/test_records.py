"""DNS follows the active region, or says so: `status`, `ready`, and a page whose command heals it."""

import re
import shlex

import noctua
import pytest
from conftest import serve

HOME = "us-east-1"
OTHER = "us-west-2"
FENCE = f"_noctua-nocturnal.{noctua.DOMAIN}."


@pytest.fixture
def group(paged_group):
    return serve(paged_group)


def pages(receiver, *alarms):
    """What holds now, by any node's word: the text of each."""
    held = {}
    for body in receiver.bodies("/hook"):
        if body["action"] == "trigger":
            held.setdefault(body["alarm"], body["summary"])
        else:
            held.pop(body["alarm"], None)
    return [text for alarm, text in held.items() if alarm in alarms]


def wait_for_page(receiver, alarm, *words, seconds=60):
    def told():
        return next((t for t in pages(receiver, alarm) if all(w in t for w in words)), None)

    return noctua.wait_until(told, seconds, f"{alarm} {words}: {receiver.got[-5:]}")


def wait_for_peace(receiver):
    alarms = ("records_elsewhere", "foreign_change", "move_stopped")
    noctua.wait_until(lambda: not pages(receiver, *alarms), 30, f"all over: {receiver.got[-5:]}")


def heal(group, words):
    """Types the commands that the words name, in their order."""
    commands = re.findall(r"noctuactl ([^;,:]+)", words)
    assert commands, words
    for command in commands:
        more = [] if command.startswith("resume") else ["--yes", "--wait", "30"]
        done = group.ctl(*shlex.split(command), *more, check=False)
        assert done.returncode == 0, (command, done.stdout, done.stderr)


def leave(group, world):
    """The region dies. Its service moves, as far as the zone lets it."""
    world.region(HOME, "refuse")
    group.wait_for_active(OTHER)


def mark(world):
    zone = world.control("GET", f"/zones/{noctua.ZONE}")
    return next(s for s in zone["record_sets"] if s["Name"] == FENCE)


def set_record(world, address):
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": [address]}})


def is_told(group, receiver, page="records_elsewhere"):
    """By status, ready and a page; returns the page."""
    text = wait_for_page(receiver, page, HOME, "noctuactl repair nocturnal")
    for view in (["status"], ["status", "nocturnal"], ["ready", "nocturnal"]):
        done = group.ctl(*view, check=False)
        assert "noctuactl repair nocturnal" in done.stdout and HOME in done.stdout, done
        assert done.returncode == (3 if view[0] == "ready" else 0), done
    assert group.service()["state"] != "ok"
    return text


@pytest.mark.slow
@pytest.mark.sanitizers
@pytest.mark.parametrize("lands", ["before the repair", "after the repair"])
def test_a_released_step(group, world, receiver, lands):
    """Its request is on its way still, and DNS with the dead region."""
    held = world.fault(kind="delay", operation="change", count=1, client="close")
    hung = world.fault(kind="hang", operation="change", count=0)
    leave(group, world)
    noctua.wait_until(lambda: all(f["fired"] for f in world.faults()), 30, "two attempts")
    group.ctl("release", "nocturnal", "--step", "dns", "--reason", "no answer")
    assert group.wait_for_end()["result"] == "released"
    world.remove_fault(hung)
    text = is_told(group, receiver)
    assert world.dig() == [noctua.ADDRESSES[HOME]]
    if lands == "before the repair":
        world.release(held)
        noctua.wait_until(lambda: len(world.effects()) == 2, 10, "it lands")
    heal(group, text)
    if lands == "after the repair":
        world.release(held)
        noctua.wait_until(lambda: [e for e in world.ledger() if e["kind"] == "refused"], 10,
                          "refused late")
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    assert group.detail()["debts"] == []
    wait_for_peace(receiver)
    assert "repair" not in group.ctl("status").stdout


@pytest.mark.slow
def test_a_released_step_of_a_dead_control_plane(group, world, receiver):
    """Nobody can read what the records say: it is told as what it most likely is."""
    dead = world.fault(kind="dead")
    leave(group, world)
    group.ctl("release", "nocturnal", "--step", "dns", "--reason", "Route 53 is down")
    text = is_told(group, receiver)
    world.remove_fault(dead)
    heal(group, text)
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


@pytest.mark.slow
def test_somebody_points_it_to_the_other_region(group, world, receiver):
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    set_record(world, noctua.ADDRESSES[HOME])
    heal(group, is_told(group, receiver))
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


@pytest.mark.slow
def test_a_team_fails_over_by_hand_while_noctua_observes(paged_group, world, receiver):
    """Whoever types the page's command must not send the users back to the dead region."""
    group = serve(paged_group, mode="observe")
    world.region(HOME, "refuse")
    noctua.wait_until(lambda: f"{HOME} is down" in group.ctl("status").stdout, 30, "home is down")
    set_record(world, noctua.ADDRESSES[OTHER])
    text = wait_for_page(receiver, "records_elsewhere")
    heal(group, text)
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    assert "Users may be affected" in text
    group.wait_for_active(OTHER)
    wait_for_peace(receiver)


@pytest.mark.slow
def test_a_move_cancelled_behind_its_switch(group, world, receiver):
    refused = world.fault(kind="error", operation="change", code="AccessDenied", count=0)
    leave(group, world)
    noctua.wait_until(lambda: any("AccessDenied" in (step["trouble"] or "")
                                  for step in group.detail()["execution"]["steps"]), 20, "refused")
    group.ctl("cancel", "nocturnal", "--reason", "second thoughts")
    world.remove_fault(refused)
    assert group.wait_for_end(60)["result"] == "half-moved"
    heal(group, is_told(group, receiver))
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    assert not group.detail()["half_moved"]
    wait_for_peace(receiver)


@pytest.mark.slow
def test_the_fence_is_gone(group, world, receiver):
    """Two commands, and nobody edits a record by hand."""
    world.edit({"delete": {"Name": FENCE, "Type": "TXT"}})
    leave(group, world)
    assert group.wait_for_end()["result"] == "half-moved"
    text = wait_for_page(receiver, "move_stopped", "step dns is refused", "no fence", "adopt")
    heal(group, text)
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


def weighted(identifier, value):
    return {"set": {"Name": FENCE, "Type": "TXT", "TTL": 60, "SetIdentifier": identifier,
                    "Weight": 1, "Values": [value]}}


def touch(world, how):
    """A tool that goes over every record of the zone, or a hand that slips."""
    value = mark(world)["Values"][0]
    halves = f'"{value[1:9]}" "{value[9:-1]}"'
    record = {"Name": FENCE, "Type": "TXT", "TTL": 60, "Values": [value]}
    delete = {"delete": {"Name": FENCE, "Type": "TXT"}}
    world.edit({"changes": {
        "ttl": [{"set": {**record, "TTL": 300}}],
        "case": [{"set": {**record, "Values": [value.upper()]}}],
        "quoting": [{"set": {**record, "Values": [halves]}}],
        "second value": [{"set": {**record, "Values": [value, '"heritage=external-dns"']}}],
        "weighted": [delete, weighted("a", value), weighted("b", '"something else"')],
    }[how]})


@pytest.mark.slow
@pytest.mark.parametrize("how", ["ttl", "case", "quoting", "second value", "weighted"])
def test_a_fence_in_another_form_is_still_ours(group, world, receiver, how):
    touch(world, how)
    leave(group, world)
    assert group.wait_for_end()["result"] == "done"
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    after = mark(world)
    assert after["TTL"] == 60 and len(after["Values"]) == 1, after
    assert "SetIdentifier" not in after
    assert not pages(receiver, "foreign_change", "move_stopped", "records_elsewhere")


@pytest.mark.slow
def test_a_fence_that_is_touched_while_its_change_is_pending(group, world):
    slow = world.fault(kind="error", operation="getchange", status=500, count=0)
    leave(group, world)
    noctua.wait_until(lambda: len(world.effects()) == 2, 20, "Route 53 took it")
    touch(world, "ttl")
    world.remove_fault(slow)
    assert group.wait_for_end()["result"] == "done"


@pytest.mark.slow
@pytest.mark.parametrize("operation", ["list", "change"])
@pytest.mark.parametrize("code", ["AccessDenied", "Throttling"])
def test_a_step_that_cannot_be_sent_is_told(group, world, receiver, operation, code):
    """It goes on by itself when that is mended."""
    refused = world.fault(kind="error", operation=operation, code=code, count=0)
    leave(group, world)
    text = wait_for_page(receiver, "move_stopped", "step dns", code, "noctuactl status nocturnal")
    assert "The step goes on once that is fixed" in text
    assert code in group.ctl("status").stdout and code in group.ctl("status", "nocturnal").stdout
    world.remove_fault(refused)
    assert group.wait_for_end()["result"] == "done"
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


@pytest.mark.slow
def test_a_pause_behind_the_switch_is_told(group, world, receiver):
    refused = world.fault(kind="error", operation="list", code="Throttling", count=0)
    leave(group, world)
    group.ctl("pause", "nocturnal", "--reason", "wait a moment")
    world.remove_fault(refused)
    heal(group, wait_for_page(receiver, "move_stopped", "paused by alice"))
    assert group.wait_for_end()["result"] == "done"
    assert world.dig() == [noctua.ADDRESSES[OTHER]]


@pytest.mark.slow
def test_a_veto_does_not_hold_the_cure_up(group, world, receiver):
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    group.ctl("veto", "nocturnal", "--for", "30m", "--reason", "no moves today")
    set_record(world, noctua.ADDRESSES[HOME])
    heal(group, wait_for_page(receiver, "records_elsewhere", "repair nocturnal --skip vetoed"))
    assert world.dig() == [noctua.ADDRESSES[OTHER]]


@pytest.mark.slow
def test_a_change_that_is_refused_for_good(group, world, receiver):
    """Nothing but another change can help: it ends, and says why."""
    refused = world.fault(kind="error", operation="change", code="InvalidInput", status=400, count=5)
    leave(group, world)
    assert group.wait_for_end(60)["result"] == "half-moved"
    text = wait_for_page(receiver, "move_stopped", "step dns is refused", "InvalidInput", "repair")
    world.remove_fault(refused)
    heal(group, text)
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


@pytest.mark.slow
@pytest.mark.parametrize("when", ["before", "during"])
def test_the_zone_is_gone(group, world, receiver, when):
    held = world.fault(kind="error", operation="change", code="Throttling", count=0)
    if when == "during":
        leave(group, world)
        noctua.wait_until(lambda: world.faults()[0]["fired"], 30, "an attempt")
    gone = world.fault(kind="error", operation="any", code="NoSuchHostedZone", status=404, count=0)
    world.remove_fault(held)
    leave(group, world)
    assert group.wait_for_end(60)["result"] == "half-moved"
    text = wait_for_page(receiver, "move_stopped", "step dns", "NoSuchHostedZone", "adopt")
    world.edit({"delete": {"Name": FENCE, "Type": "TXT"}})
    world.remove_fault(gone)
    heal(group, text)
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


@pytest.mark.slow
def test_a_cname_in_the_place_of_the_fence(group, world, receiver):
    world.edit({"changes": [{"delete": {"Name": FENCE, "Type": "TXT"}},
                            {"set": {"Name": FENCE, "Type": "CNAME", "TTL": 60,
                                     "Values": ["example.org"]}}]})
    leave(group, world)
    assert group.wait_for_end()["result"] == "half-moved"
    heal(group, wait_for_page(receiver, "move_stopped", "step dns is refused", "adopt"))
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


@pytest.mark.slow
def test_a_record_of_another_type(group, world, receiver):
    """Somebody has made an alias of it: `values` can't be written there."""
    alias = {"HostedZoneId": "Z35SXDOTRQ7X7K", "EvaluateTargetHealth": False,
             "DNSName": f"web.{HOME}.elb.amazonaws.com."}
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "AliasTarget": alias}})
    leave(group, world)
    assert group.wait_for_end()["result"] == "half-moved"
    text = wait_for_page(receiver, "move_stopped", "step dns is refused", "is an alias", "repair")
    set_record(world, "198.51.100.7")
    heal(group, text)
    assert world.dig() == [noctua.ADDRESSES[OTHER]]
    wait_for_peace(receiver)


# --- what stands in the zone, as other tools write it --------------------------------------------


def describe(group, records):
    """The usual service with these records, not adopted yet."""
    text = group.spec_text()
    start, end = text.index(f"        {noctua.DOMAIN}:"), text.index("    policy:")
    lines = "".join(f"        {name}: {noctua.json.dumps(record)}\n" for name, record in records.items())
    group.apply_spec(text[:start] + lines + text[end:])


def adopt(group):
    return group.ctl("adopt", "nocturnal", "--yes", "--wait", "20", check=False)


def row_of(group, what):
    rows = noctua.json.loads(group.ctl("ready", "nocturnal", "-o", "json", check=False).stdout)["rows"]
    return next(r for r in rows if r["what"] == what)


def wait_for_row(group, what, result, words=""):
    def found():
        row = row_of(group, what)
        return row if row["result"] == result and words in row["value"] else None

    return noctua.wait_until(found, 20, f"{what} {result} {words}")


def values_of(world, name):
    sets = world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]
    return next(s["Values"] for s in sets if s["Name"] == f"{name}.{noctua.DOMAIN}.")


FORMS = {  # name: type, as it is written, what the spec says
    "c": ("CNAME", ["East.example.org."], "east.example.org"),
    "v6": ("AAAA", ["2001:0DB8:0:0::2", "2001:db8:0:0:0:0:0:1"], ["2001:db8::1", "2001:db8::2"]),
    "t": ("TXT", ['"v=spf1 \\052 " "-all"'], "v=spf1 * -all"),
}


@pytest.mark.slow
def test_records_in_other_words(paged_group, world):
    """They are right, nobody rewrites them, and a move there and back is one like any other."""
    records = {}
    for name, (kind, there, wanted) in FORMS.items():
        world.edit({"set": {"Name": f"{name}.{noctua.DOMAIN}.", "Type": kind, "TTL": 60,
                            "Values": there}})
        other = {"CNAME": "west.example.org", "AAAA": "2001:db8::9", "TXT": "-"}[kind]
        by_region = {HOME: wanted, OTHER: other}
        records[f"{name}.{noctua.DOMAIN}"] = (
            {"cname": by_region} if kind == "CNAME" else {"type": kind, "values": by_region})
    describe(paged_group, records)
    assert adopt(paged_group).returncode == 0
    paged_group.wait_for_health()
    wait_for_row(paged_group, f"zone {noctua.ZONE}", "pass")
    paged_group.ctl("repair", "nocturnal", "--yes", "--wait", "30")
    for name, (_, there, _) in FORMS.items():
        assert sorted(values_of(world, name)) == sorted(there)
    paged_group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    assert values_of(world, "c") == ["west.example.org"]
    paged_group.ctl("switchover", "nocturnal", "--to", HOME, "--yes", "--wait", "30")
    wait_for_row(paged_group, f"zone {noctua.ZONE}", "pass")


@pytest.mark.slow
def test_another_ttl_is_a_warning(paged_group, world, receiver):
    """Until a repair, or a move, writes the spec's."""
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 3600,
                        "Values": [noctua.ADDRESSES[HOME]]}})
    serve(paged_group)
    row = wait_for_row(paged_group, "ttl", "warning", "3600s in the zone, 60s in the spec")
    assert row_of(paged_group, f"zone {noctua.ZONE}")["result"] == "pass"
    heal(paged_group, row["value"])
    wait_for_row(paged_group, "ttl", "pass", "60s")
    sets = world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]
    assert [s["TTL"] for s in sets if s["Type"] == "A"] == [60]
    assert not pages(receiver, "foreign_change", "records_elsewhere")


SHOP = f"shop.{noctua.DOMAIN}"


def put_sets(world, routings, check=(), ttl=60):
    """A set of SHOP for each region; with a health check in those of `check`."""
    world.edit({"changes": [
        {"set": {"Name": f"{SHOP}.", "Type": "A", "TTL": ttl, "SetIdentifier": region,
                 "Values": [noctua.ADDRESSES[region]], **routing,
                 **({"HealthCheckId": f"1111-{region}"} if region in check else {})}}
        for region, routing in routings.items()]})


def describe_shop(group, **more):
    describe(group, {SHOP: {"type": "A", "values": {r: noctua.ADDRESSES[r] for r in (HOME, OTHER)},
                            **more}})


PAIR = {HOME: {"Failover": "PRIMARY"}, OTHER: {"Failover": "SECONDARY"}}


def test_a_failover_pair_needs_two_health_checks(paged_group, world):
    """Route 53 would refuse the move: the adoption says so. With both checks it moves and returns."""
    describe_shop(paged_group, routing="failover")
    put_sets(world, PAIR, check=[HOME])
    refused = adopt(paged_group)
    assert refused.returncode != 0
    assert f"{OTHER} has no health check" in refused.stdout + refused.stderr
    put_sets(world, PAIR, check=[HOME, OTHER])
    assert adopt(paged_group).returncode == 0
    paged_group.wait_for_health()
    for region in (OTHER, HOME):
        paged_group.ctl("switchover", "nocturnal", "--to", region, "--yes", "--wait", "30")
        assert world.dig(SHOP) == [noctua.ADDRESSES[region]]


@pytest.mark.slow
def test_a_health_check_that_is_taken_away(paged_group, world, receiver):
    """`ready` and `status` say it before a move is needed, and the step that is refused."""
    describe_shop(paged_group, routing="failover")
    put_sets(world, PAIR, check=[HOME, OTHER])
    assert adopt(paged_group).returncode == 0
    paged_group.wait_for_health()
    wait_for_row(paged_group, f"zone {noctua.ZONE}", "pass")
    put_sets(world, PAIR, check=[HOME])
    wait_for_row(paged_group, f"zone {noctua.ZONE}", "FAIL", f"{OTHER} has no health check")
    assert "has no health check" in paged_group.ctl("status").stdout
    assert not pages(receiver, "foreign_change")
    leave(paged_group, world)
    assert paged_group.wait_for_end()["result"] == "half-moved"
    text = wait_for_page(receiver, "move_stopped", "step dns is refused", "has no health check")
    assert "records still point to us-east-1" in noctua.wait_until(
        lambda: next((t for t in pages(receiver, "records_elsewhere")), None), 20, "elsewhere")
    put_sets(world, PAIR, check=[HOME, OTHER])
    heal(paged_group, text)
    assert world.dig(SHOP) == [noctua.ADDRESSES[OTHER]]


@pytest.mark.slow
def test_weighted_sets_have_one_ttl(paged_group, world):
    """Where there are others than the service's, it stays as it is: Route 53 would refuse the move."""
    describe_shop(paged_group, routing="weighted")
    put_sets(world, {HOME: {"Weight": 1}, OTHER: {"Weight": 0}}, ttl=300)
    assert adopt(paged_group).returncode == 0
    paged_group.wait_for_health()
    wait_for_row(paged_group, "ttl", "warning", "noctuactl repair nocturnal")
    world.edit({"set": {"Name": f"{SHOP}.", "Type": "A", "TTL": 300, "SetIdentifier": "spare",
                        "Weight": 0, "Values": ["192.0.2.99"]}})
    wait_for_row(paged_group, "ttl", "warning", "by hand")
    paged_group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    assert world.dig(SHOP) == [noctua.ADDRESSES[OTHER]]
    world.edit({"delete": {"Name": f"{SHOP}.", "Type": "A", "SetIdentifier": "spare"}})
    paged_group.ctl("switchover", "nocturnal", "--to", HOME, "--yes", "--wait", "30")
    wait_for_row(paged_group, "ttl", "pass", "60s")


def set_warnings(group):
    rows = group.ask("ready", "nocturnal", check=False)["rows"]
    return [r["value"] for r in rows if r["what"] == "record sets" and r["result"] == "warning"]


@pytest.mark.slow
def test_a_set_of_others_that_gets_traffic(paged_group, world):
    """It gets its share after a move, too, wherever it leads."""
    canary = {"Name": f"{SHOP}.", "Type": "A", "TTL": 60, "SetIdentifier": "canary",
              "Values": ["192.0.2.99"]}
    describe_shop(paged_group, routing="weighted")
    put_sets(world, {HOME: {"Weight": 10}, OTHER: {"Weight": 0}})
    world.edit({"set": {**canary, "Weight": 1}})
    assert adopt(paged_group).returncode == 0
    told = noctua.wait_until(lambda: set_warnings(paged_group), 20, "the canary is told")
    assert f"{SHOP} A has weighted sets that aren't in the spec" in told[0]
    world.edit({"set": {**canary, "Weight": 0}})
    noctua.wait_until(lambda: not set_warnings(paged_group), 20, "it gets nothing any more")


@pytest.mark.parametrize("routings", [{HOME: {"Weight": 1}, OTHER: {"Weight": 0}}, PAIR])
def test_a_set_that_leads_elsewhere(paged_group, world, routings):
    """A move keeps what each set says: another value than the spec's is told before one needs it."""
    def warnings():
        return set_warnings(paged_group)

    describe_shop(paged_group, routing="failover" if routings is PAIR else "weighted")
    put_sets(world, routings, check=[HOME, OTHER])
    assert adopt(paged_group).returncode == 0
    wait_for_row(paged_group, f"zone {noctua.ZONE}", "pass")
    assert warnings() == []
    world.edit({"set": {"Name": f"{SHOP}.", "Type": "A", "TTL": 60, "SetIdentifier": OTHER,
                        "Values": ["192.0.2.99"], "HealthCheckId": "1", **routings[OTHER]}})
    told = noctua.wait_until(warnings, 20, "the set is told")
    assert f"{SHOP} A, set {OTHER}" in told[0]
    assert row_of(paged_group, f"zone {noctua.ZONE}")["result"] == "pass"
    put_sets(world, routings, check=[HOME, OTHER])
    noctua.wait_until(lambda: not warnings(), 20, "it is right again")


@pytest.mark.parametrize("kind, routing", [
    ("latency", lambda region: {"Region": region}),
    ("geolocation", lambda region: {"GeoLocation": {"CountryCode": "US" if region == HOME else "*"}}),
    ("multivalue", lambda region: {"MultiValueAnswer": True}),
])
def test_routing_that_is_not_supported(paged_group, world, kind, routing):
    describe_shop(paged_group)
    put_sets(world, {region: routing(region) for region in (HOME, OTHER)})
    refused = adopt(paged_group)
    assert refused.returncode != 0
    assert f"is a {kind} record, which is not supported" in refused.stdout + refused.stderr

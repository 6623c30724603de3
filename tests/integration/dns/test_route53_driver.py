"""The Route 53 driver against the strict Route 53 of noctua-world: what it reads, what it sends, and
what it makes of every way in which a request can go wrong."""

import json

import noctua
import pytest
import route53_tool
from route53_tool import DOMAIN, EAST, FENCE_NAME, TARGET, Tool, WEST, ZONE, environment_of, fence, move, records_of

# The shared fixtures.
quiet_world = route53_tool.quiet_world
tool = route53_tool.tool


# --- reading ------------------------------------------------------------------------------------


@pytest.mark.sanitizers
def test_reads_the_records_without_a_fence(quiet_world, tool):
    reading = tool.read()
    assert reading["fence"] is None
    assert reading["sync"] == "NOT_ASKED"
    assert reading["summary"] == f"{DOMAIN} A {EAST}"
    assert reading["state"] == tool.read()["state"]


def test_a_missing_record_is_named(quiet_world, tool):
    records = [*TARGET["records"], {"name": f"www.{DOMAIN}", "type": "AAAA"}]
    tool.adopt()
    reply = tool.read({**TARGET, "records": records})
    assert f"www.{DOMAIN}. AAAA" in reply["against"]
    assert reply["fence"] == fence(1)


def test_a_zone_that_does_not_exist(quiet_world, tool):
    reply = tool.read({**TARGET, "zone": "ZNOSUCH"})
    assert reply["error"] == "not found"
    assert "NoSuchHostedZone" in reply["message"]


def test_a_fence_that_somebody_touched_is_replaced_as_it_stands(quiet_world, tool):
    tool.adopt()
    other = {"Name": f"{FENCE_NAME}.", "Type": "TXT", "TTL": 300, "Values": [f'"{fence(1)}"']}
    quiet_world.edit({"set": other})
    reading = tool.read()
    assert reading["fence"] == fence(1)
    assert move(tool, fence(1), fence(2), WEST)[1]["reply"] == "REFUSED"
    sent = move(tool, fence(1), fence(2), WEST, fence_form=reading["fence_form"])[1]
    assert sent["reply"] == "ACCEPTED", sent
    assert records_of(quiet_world, FENCE_NAME, "TXT")[0]["TTL"] == 60


def test_get_change_is_asked_before_the_list(quiet_world, tool):
    change = tool.adopt()["change_id"]
    tool.insync(change)
    assert tool.read(change_id=f"/change/{change}")["sync"] == "INSYNC"
    lists = quiet_world.fault(kind="error", operation="list", status=500, code="X", skip=1000)
    quiet_world.fault(kind="error", operation="getchange", status=500, code="InternalFailure")
    assert tool.read(change_id=change)["error"] == "unavailable"
    assert quiet_world.control("GET", f"/faults/{lists}")["matched"] == 0


def test_an_unknown_change(quiet_world, tool):
    assert tool.read(change_id="CNOSUCHCHANGE")["sync"] == "NO_SUCH_CHANGE"


def test_a_zone_of_several_pages(tmp_path):
    world = noctua.World(tmp_path / "world")
    sets = json.loads(world.records.read_text())
    for i in range(700):
        sets[ZONE].append({"Name": f"h{i:04}.{DOMAIN}.", "Type": "A", "TTL": 60, "Values": [WEST]})
    names = [f"*.wild.{DOMAIN}", f"zz.{DOMAIN}"]
    for name in names:
        sets[ZONE].append({"Name": f"{name}.", "Type": "A", "TTL": 60, "Values": [EAST]})
    world.records.write_text(json.dumps(sets))
    world.start()
    tool = Tool(environment_of(world))
    try:
        target = {**TARGET, "records": [{"name": n, "type": "A"} for n in [*names, DOMAIN]]}
        tool.adopt(target=target)
        reading = tool.read(target)
        assert reading.get("fence") == fence(1), reading
        assert "\\052.wild" in reading["state"]
        assert reading["state"].count("<ResourceRecordSet>") == 3
    finally:
        assert tool.end() == 0
        world.process.terminate()


# --- changing -----------------------------------------------------------------------------------


@pytest.mark.sanitizers
def test_adopt_move_and_back(quiet_world, tool):
    adopted = tool.adopt()
    assert tool.insync(adopted["change_id"])["fence"] == fence(1)
    states, sent = move(tool, fence(1), fence(2), WEST)
    assert sent["reply"] == "ACCEPTED", sent
    reading = tool.insync(sent["change_id"])
    assert reading["fence"] == fence(2)
    assert reading["state"] == states[1], "what is read is byte for byte what was wanted"
    assert quiet_world.dig() == [WEST]
    _, sent = move(tool, fence(2), fence(3), EAST)
    assert sent["reply"] == "ACCEPTED", sent
    assert [e["fence_after"] for e in quiet_world.effects()] == [fence(1), fence(2), fence(3)]
    assert [e["comment"] for e in quiet_world.effects()] == [fence(1), fence(2), fence(3)]


def test_a_stale_fence_is_refused(quiet_world, tool):
    tool.adopt()
    _, sent = move(tool, fence(0), fence(2), WEST)
    assert sent["reply"] == "REFUSED"
    assert "values provided do not match the current values" in sent["message"]
    assert not sent["retry_later"]
    assert quiet_world.dig() == [EAST]


def test_stale_records_are_refused_as_a_whole(quiet_world, tool):
    tool.adopt()
    reading = tool.read()
    wanted = tool.desired(reading["state"], [{"action": "values", "text": WEST}])
    other = {"Name": f"{DOMAIN}.", "Type": "A", "TTL": 60, "Values": ["192.0.2.99"]}
    quiet_world.edit({"set": other})
    sent = tool.send(fence(1), fence(2), states=(reading["state"], wanted["state"]))
    assert sent["reply"] == "REFUSED"
    assert tool.read()["fence"] == fence(1)


def test_adopting_twice_is_refused(quiet_world, tool):
    tool.adopt()
    sent = tool.send(None, fence(2))
    assert sent["reply"] == "REFUSED"
    assert "already exists" in sent["message"]


def test_burn_and_touch_leave_the_records(quiet_world, tool):
    tool.adopt()
    state = tool.read()["state"]
    sent = tool.send(fence(1), f"void({fence(2)})")
    assert sent["reply"] == "ACCEPTED"
    assert tool.insync(sent["change_id"])["fence"] == f"void({fence(2)})"
    late_states, late = move(tool, fence(1), fence(2), WEST)
    assert late["reply"] == "REFUSED", "the burnt attempt can't land any more"
    sent = tool.send(f"void({fence(2)})", f"void({fence(2)})")
    assert sent["reply"] == "ACCEPTED"
    reading = tool.insync(sent["change_id"])
    assert reading["state"] == state
    assert late_states[0] == state


@pytest.mark.parametrize(
    "change",
    [
        {"before": None, "after": fence(2), "moves": True},
        {"before": fence(1), "after": "no fence!", "moves": False},
        {"before": fence(1), "after": fence(2), "comment": "x" * 257, "moves": False},
    ],
)
def test_what_contradicts_itself_is_never_sent(quiet_world, tool, change):
    tool.adopt()
    count = len(quiet_world.ledger())
    state = tool.read()["state"]
    states = (state, state) if change["moves"] else (None, None)
    sent = tool.send(
        change["before"], change["after"], states=states, comment=change.get("comment", "x")
    )
    assert sent["reply"] == "NOT_SENT"
    assert len(quiet_world.ledger()) == count


def test_nothing_leaves_after_the_deadline(quiet_world, tool):
    sent = tool.send(None, fence(1), ms=-1000)
    assert sent["reply"] == "NOT_SENT"
    assert "deadline" in sent["message"]
    assert quiet_world.ledger() == []


# --- every kind of record -----------------------------------------------------------------------


def elb(name, region):
    return f"dualstack.{name}.{region}.elb.amazonaws.com"


RECORDS = [
    {
        "Name": f"alias.{DOMAIN}.",
        "Type": "A",
        "AliasTarget": {
            "HostedZoneId": "Z35SXDOTRQ7X7K",
            "DNSName": elb("web-1", "us-east-1") + ".",
            "EvaluateTargetHealth": True,
        },
    },
    {
        "Name": f"www.{DOMAIN}.",
        "Type": "CNAME",
        "TTL": 300,
        "Values": ["east.example.com"],
    },
    {
        "Name": f"txt.{DOMAIN}.",
        "Type": "TXT",
        "TTL": 60,
        "Values": ['"region=us-east-1 & \\"quoted\\" <x>"', '"other"'],
    },
    *(
        {
            "Name": f"w.{DOMAIN}.",
            "Type": "A",
            "SetIdentifier": region,
            "Weight": weight,
            "TTL": 60,
            "Values": [noctua.ADDRESSES[region]],
        }
        for region, weight in [("us-east-1", 120), ("us-west-2", 0)]
    ),
    *(
        {
            "Name": f"f.{DOMAIN}.",
            "Type": "A",
            "SetIdentifier": region,
            "Failover": role,
            "TTL": 60,
            "Values": [noctua.ADDRESSES[region]],
            "HealthCheckId": "11111111-2222-3333-4444-555555555555",
        }
        for region, role in [("us-east-1", "PRIMARY"), ("us-west-2", "SECONDARY")]
    ),
]


@pytest.mark.sanitizers
def test_every_kind_of_record_in_one_batch(tmp_path):
    world = noctua.World(tmp_path / "world")
    world.records.write_text(json.dumps({ZONE: RECORDS}))
    world.start()
    tool = Tool(environment_of(world))
    try:
        keys = [
            {"name": r["Name"], "type": r["Type"], "set_identifier": r.get("SetIdentifier", "")}
            for r in RECORDS
        ]
        target = {**TARGET, "records": keys}
        values = [
            {"action": "alias", "text": elb("web-2", "us-west-2")},
            {"action": "cname", "text": "west.example.com", "ttl": 60},
            {"action": "values", "text": "region=us-west-2"},
            {"action": "weighted", "chosen": False},
            {"action": "weighted", "chosen": True},
            {"action": "failover", "chosen": False},
            {"action": "failover", "chosen": True},
        ]
        tool.adopt(target=target)
        reading = tool.read(target)
        assert "error" not in reading, reading
        wanted = tool.desired(reading["state"], values, target)
        assert "error" not in wanted, wanted
        states = (reading["state"], wanted["state"])
        sent = tool.send(fence(1), fence(2), target=target, states=states)
        assert sent["reply"] == "ACCEPTED", sent
        after = tool.insync(sent["change_id"], target)
        assert after["fence"] == fence(2)
        assert after["state"] == wanted["state"]
        alias = records_of(world, f"alias.{DOMAIN}", "A")[0]["AliasTarget"]
        assert alias["HostedZoneId"] == "Z1H1FL5HABSF5"
        assert alias["EvaluateTargetHealth"] is True
        weights = {r["SetIdentifier"]: r["Weight"] for r in records_of(world, f"w.{DOMAIN}", "A")}
        assert weights == {"us-east-1": 0, "us-west-2": 120}
        roles = {r["SetIdentifier"]: r["Failover"] for r in records_of(world, f"f.{DOMAIN}", "A")}
        assert roles == {"us-east-1": "SECONDARY", "us-west-2": "PRIMARY"}
        assert records_of(world, f"www.{DOMAIN}", "CNAME")[0]["TTL"] == 60
    finally:
        assert tool.end() == 0, "".join(tool.errors)
        world.process.terminate()


# --- what can go wrong on the way ---------------------------------------------------------------


@pytest.mark.sanitizers
def test_a_lost_reply_is_unknown_and_is_never_sent_again(quiet_world, tool):
    tool.adopt()
    quiet_world.fault(kind="drop_reply", operation="change")
    _, sent = move(tool, fence(1), fence(2), WEST)
    assert sent["reply"] == "UNKNOWN"
    reading = tool.read()
    assert reading["fence"] == fence(2)
    kinds = [e["kind"] for e in quiet_world.ledger() if e.get("comment") == fence(2)]
    assert kinds.count("change") == 1
    assert "refused" not in kinds, "a second request would have been refused"


def test_a_hung_request_is_unknown_and_may_land_later(quiet_world, tool):
    tool.adopt()
    fault = quiet_world.fault(kind="delay", operation="change", release=True)
    _, sent = move(tool, fence(1), fence(2), WEST)
    assert sent["reply"] == "UNKNOWN"
    assert tool.read()["fence"] == fence(1)
    burnt = tool.send(fence(1), f"void({fence(2)})")
    assert burnt["reply"] == "ACCEPTED", burnt
    quiet_world.release(fault)
    reading = tool.insync(burnt["change_id"])
    assert reading["fence"] == f"void({fence(2)})"
    assert quiet_world.dig() == [EAST]


@pytest.mark.parametrize("status", [500, 503])
def test_a_server_error_is_unknown(quiet_world, tool, status):
    quiet_world.fault(kind="error", operation="change", status=status, code="InternalFailure")
    sent = tool.send(None, fence(1))
    assert sent["reply"] == "UNKNOWN"
    assert "InternalFailure" in sent["message"]


@pytest.mark.parametrize("code", ["Throttling", "PriorRequestNotComplete"])
def test_an_effect_is_put_off_by_the_caller(quiet_world, tool, code):
    quiet_world.fault(kind="error", operation="change", code=code)
    sent = tool.send(None, fence(1))
    assert sent["reply"] == "REFUSED"
    assert sent["retry_later"]
    assert tool.send(None, fence(1))["reply"] == "ACCEPTED"


@pytest.mark.parametrize("code", ["Throttling", "PriorRequestNotComplete"])
def test_a_read_waits_and_asks_again(quiet_world, tool, code):
    fault = quiet_world.fault(kind="error", operation="list", code=code, count=3)
    assert tool.read()["summary"] == f"{DOMAIN} A {EAST}"
    assert quiet_world.control("GET", f"/faults/{fault}")["fired"] == 3


def test_a_read_gives_up_at_its_time(quiet_world):
    tool = Tool(environment_of(quiet_world, TOOL_READ_TIMEOUT_MS="1500"))
    quiet_world.fault(kind="error", operation="list", code="Throttling", count=0)
    reply = tool.read()
    assert reply["error"] in ("unavailable", "timed out")
    assert tool.end() == 0


def test_a_server_error_fails_the_read_at_once(quiet_world, tool):
    quiet_world.fault(kind="error", operation="list", status=500, code="InternalFailure")
    reply = tool.read()
    assert reply["error"] == "unavailable"


def test_a_dead_control_plane_is_not_sent_and_comes_back(quiet_world, tool):
    tool.adopt()
    fault = quiet_world.fault(kind="dead")
    sent = tool.send(fence(1), fence(2))
    assert sent["reply"] == "NOT_SENT", sent
    assert tool.read()["error"] == "unavailable"
    quiet_world.remove_fault(fault)
    assert tool.read()["fence"] == fence(1)


@pytest.mark.parametrize("status", ["missing", "pending"])
def test_a_forgotten_change_is_seen(quiet_world, tool, status):
    tool.adopt()
    quiet_world.fault(kind="forget", operation="change", ms=50, status=status)
    _, sent = move(tool, fence(1), fence(2), WEST)
    assert sent["reply"] == "ACCEPTED"

    def forgotten():
        reading = tool.read(change_id=sent["change_id"])
        return reading if reading["fence"] == fence(1) else None

    noctua.wait_until(forgotten, 10, "the change is forgotten")
    reading = tool.read(change_id=sent["change_id"])  # the one before may have asked for it sooner
    assert reading["sync"] == ("NO_SUCH_CHANGE" if status == "missing" else "PENDING")


def test_one_listing_at_a_time_and_none_holds_an_effect_up(quiet_world):
    tool = Tool(environment_of(quiet_world, TOOL_REQUEST_TIMEOUT_MS="20000"))
    tool.adopt()
    held = quiet_world.fault(kind="delay", operation="list", count=1)
    reads = [tool.begin("read", target=TARGET, change_id="")]
    noctua.wait_until(lambda: quiet_world.faults()[0]["fired"], 10, "the first read")
    reads += [tool.begin("read", target=TARGET, change_id="") for _ in range(3)]
    assert tool.send(fence(1), fence(2))["reply"] == "ACCEPTED"
    assert not tool.replies.keys() & reads
    quiet_world.release(held)
    assert [tool.wait(n)["fence"] for n in reads] == [fence(2)] * 4
    assert tool.end() == 0


def test_a_hung_zone_does_not_hold_up_the_end(quiet_world):
    tool = Tool(environment_of(quiet_world))
    quiet_world.fault(kind="hang", operation="list")
    numbers = [tool.begin("read", target=TARGET, change_id="") for _ in range(3)]
    numbers.append(tool.begin_send(None, fence(1)))
    closing = tool.begin("close")
    assert tool.wait(closing)["closed"]
    replies = [tool.wait(n) for n in numbers]
    assert all(r.get("error") == "cancelled" for r in replies[:3]), replies
    assert replies[3]["reply"] == "NOT_SENT"
    assert tool.end() == 0

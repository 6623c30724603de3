"""The faults that noctua-world injects into Route 53 and STS, its ledger of changes, and edits by others."""

import socket
import time

import botocore.exceptions
import pytest
import world_clients
from world_clients import LOST, EAST, FENCE, WAIT_S, WEST, ZONE, alias, fence, refusal, swap, wait_for

# The shared fixtures.
world = world_clients.world


# --- faults -------------------------------------------------------------------------------------


def test_fault_drop_reply(world):
    number = world.arm(kind="drop_reply", operation="change")
    with pytest.raises(botocore.exceptions.ConnectionClosedError):
        world.change(swap("void", "e1"))
    assert world.fence_value() == "e1"
    ledger = world.ledger()
    kinds = [(entry["kind"], entry["effective"]) for entry in ledger]
    assert kinds == [("change", True), ("dropped_reply", False)]
    assert ledger[0]["change_id"] == ledger[1]["change_id"]
    assert world.fault(number)["fired"] == 1
    world.change(swap("e1", "e2", WEST, EAST))  # once only


def test_fault_delay_until_release(world):
    number = world.arm(kind="delay", operation="change")
    with pytest.raises(botocore.exceptions.ReadTimeoutError):
        world.change(swap("void", "late"), timeout=1)
    assert world.fence_value() == "void"
    # Others pass by; the late one must then find that it lost.
    world.change(swap("void", "e1"))
    assert world.fault(number)["held"] == 1
    assert world.control("POST", f"/faults/{number}/release")[1]["released"] == 1
    assert world.fence_value() == "e1"
    late = world.ledger()[-1]
    assert (late["kind"], late["late"], late["comment"]) == ("refused", "delayed", "late")


def test_fault_delay_lands_after_the_client_has_gone(world):
    number = world.arm(kind="delay", operation="change", client="close", ms=300)
    with pytest.raises(botocore.exceptions.ConnectionClosedError):
        world.change(swap("void", "e1"))
    wait_for(lambda: world.fence_value() == "e1", "the delayed change")
    entry = world.effective()[-1]
    assert (entry["kind"], entry["late"], entry["fault"]) == ("change", "delayed", number)


def test_fault_delay_answers_a_client_that_waits(world):
    world.arm(kind="delay", operation="change", ms=200)
    before = time.monotonic()
    assert world.change(swap("void", "e1"))["Status"] == "PENDING"
    assert time.monotonic() - before >= 0.2


def test_fault_delay_may_expire(world):
    number = world.arm(kind="delay", operation="change", client="close", expire=True)
    with pytest.raises(LOST):
        world.change(swap("void", "e1"))
    world.control("POST", "/clock", {"offset_ms": 301_000})
    world.control("POST", f"/faults/{number}/release")
    assert world.fence_value() == "void"
    assert "Signature expired" in world.ledger()[-1]["message"]


def test_fault_duplicate(world):
    number = world.arm(kind="duplicate", operation="change")
    world.change(swap("void", "e1"))
    world.control("POST", f"/faults/{number}/release")
    again = world.ledger()[-1]
    assert (again["kind"], again["late"]) == ("refused", "duplicate")
    assert len(world.effective()) == 1
    # An UPSERT is not protected: that is what the ledger is for.
    number = world.arm(kind="duplicate", operation="change")
    upsert = {"Changes": [{"Action": "UPSERT", "ResourceRecordSet": fence("e2")}]}
    world.change(upsert)
    world.change(swap("e2", "e3", WEST, EAST))
    world.control("POST", f"/faults/{number}/release")
    assert world.fence_value() == "e2"
    assert [entry["fence_after"] for entry in world.effective()] == ["e1", "e2", "e3", "e2"]


@pytest.mark.parametrize("status", ["pending", "missing"])
def test_fault_forget(world, status):
    number = world.arm(kind="forget", status=status)
    # What is refused is not accepted, so it can't be forgotten.
    refusal(world.change, swap("other", "e0"))
    info = world.change(swap("void", "e1"))
    assert world.fence_value() == "e1"
    world.control("POST", f"/faults/{number}/release")
    assert world.fence_value() == "void"
    entry = world.ledger()[-1]
    assert (entry["kind"], entry["effective"]) == ("forgotten", True)
    assert (entry["fence_before"], entry["fence_after"]) == ("e1", "void")
    client = world.client()
    if status == "missing":
        assert refusal(client.get_change, Id=info["Id"])[0] == "NoSuchChange"
    else:
        assert client.get_change(Id=info["Id"])["ChangeInfo"]["Status"] == "PENDING"
    world.change(swap("void", "e2"))


@pytest.mark.parametrize(
    "fault, code, status",
    [
        ({"status": 500}, "InternalFailure", 500),
        ({"status": 503}, "ServiceUnavailable", 503),
        ({"code": "Throttling"}, "Throttling", 400),
        ({"code": "PriorRequestNotComplete"}, "PriorRequestNotComplete", 400),
    ],
)
def test_fault_error(world, fault, code, status):
    world.arm(kind="error", operation="change", count=2, **fault)
    for _ in range(2):
        assert refusal(world.change, swap("void", "e1"))[::2] == (code, status)
    assert world.fence_value() == "void"
    world.client().list_resource_record_sets(HostedZoneId=ZONE)
    world.change(swap("void", "e1"))


def test_fault_hang(world):
    number = world.arm(kind="hang", operation="list")
    with pytest.raises(botocore.exceptions.ReadTimeoutError):
        world.client(timeout=1).list_resource_record_sets(HostedZoneId=ZONE)
    assert world.fault(number)["fired"] == 1
    assert world.control("DELETE", f"/faults/{number}")[0] == 200
    assert world.control("GET", f"/faults/{number}")[0] == 404
    world.client().list_resource_record_sets(HostedZoneId=ZONE)


def test_fault_slow_goes_with_another(world):
    world.arm(kind="slow", ms=300, count=0)
    world.arm(kind="error", code="Throttling", operation="list")
    before = time.monotonic()
    assert refusal(
        world.client().list_resource_record_sets, HostedZoneId=ZONE
    )[0] == "Throttling"
    assert time.monotonic() - before >= 0.3


def test_fault_dead(world):
    client = world.client()
    client.list_hosted_zones()
    number = world.arm(kind="dead")
    with pytest.raises(LOST):
        client.list_hosted_zones()
    host, port = world.addresses["route53"].split(":")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((host, int(port)), timeout=5)
    world.client("sts").get_caller_identity()  # it has an endpoint of its own
    assert world.control("POST", f"/faults/{number}/release")[0] == 200
    client.list_hosted_zones()  # at the same port
    world.arm(kind="dead")
    assert world.control("POST", "/faults", {"kind": "alive"})[0] == 200
    client.list_hosted_zones()


def test_fault_of_sts_and_by_comment(world):
    world.arm(kind="error", status=500, operation="sts")
    assert refusal(world.client("sts").get_caller_identity)[2] == 500
    world.arm(kind="drop_reply", comment="e2")
    world.change(swap("void", "e1"))
    with pytest.raises(LOST):
        world.change(swap("e1", "e2", WEST, EAST))
    assert world.fence_value() == "e2"


# --- the ledger and foreign edits ---------------------------------------------------------------


def test_ledger_of_a_change(world):
    info = world.change(swap("void", "group e1"))
    (entry,) = world.ledger()
    assert entry["kind"] == "change" and entry["effective"] is True
    assert entry["zone"] == ZONE and entry["comment"] == "group e1"
    assert "/change/" + entry["change_id"] == info["Id"]
    assert entry["fence_name"] == FENCE
    assert (entry["fence_before"], entry["fence_after"]) == ("void", "group e1")
    assert abs(entry["t_ms"] / 1000 - time.time()) < WAIT_S
    assert abs(entry["mono_ms"] / 1000 - time.clock_gettime(time.CLOCK_BOOTTIME)) < WAIT_S
    records = {(record["name"], record["type"]): record for record in entry["records"]}
    assert set(records) == {(FENCE, "TXT"), ("nocturnal.com.", "A")}
    record = records[("nocturnal.com.", "A")]
    assert record["before"]["AliasTarget"]["DNSName"] == EAST
    assert record["after"]["AliasTarget"]["DNSName"] == WEST


def test_a_change_without_effect_is_accepted(world):
    info = world.change(swap("void", "void", EAST, EAST))
    (entry,) = world.ledger()
    assert entry["kind"] == "change" and entry["effective"] is False
    assert "/change/" + entry["change_id"] == info["Id"]
    assert entry["records"] == []
    assert (entry["fence_before"], entry["fence_after"]) == ("void", "void")


def test_foreign_edits(world):
    path = f"/zones/{ZONE}/edit"
    status, reply = world.control("POST", path, {"delete": {"Name": FENCE, "Type": "TXT"},
                                                 "comment": "clean-up"})
    assert status == 200 and reply["effective"]
    assert world.fence_value() is None
    refused = refusal(world.change, swap("void", "e1"))
    assert "but it was not found" in str(refused[1])
    status, _ = world.control("POST", path, {"changes": [{"set": fence("void")},
                                                         {"set": alias(WEST)}]})
    assert status == 200
    kinds = [(entry["kind"], entry["effective"]) for entry in world.ledger()]
    assert kinds == [("foreign", True), ("refused", False), ("foreign", True)]
    assert world.ledger()[0]["comment"] == "clean-up"
    world.change(swap("void", "e1", WEST, EAST))
    assert world.control("POST", path, {"delete": {"Name": "no.", "Type": "A"}})[0] == 404
    assert world.control("POST", path, {"nothing": 1})[0] == 400
    assert world.control(
        "POST", path, {"set": {"Name": "a.other.com", "Type": "A", "TTL": 1, "Values": ["1.2.3.4"]}}
    )[0] == 409

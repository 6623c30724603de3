"""The driver of dynamic updates, when the network delays, damages or loses Knot's replies."""

import socket
import struct

import noctua
import pytest
from rfc2136_tool import EAST, WEST, Relay, framed, is_update, running_tool, running_zone, shown
from route53_tool import fence

pytestmark = [pytest.mark.usefixtures("own_network"), pytest.mark.sanitizers]


@pytest.fixture
def zone(tmp_path):
    with running_zone(tmp_path, "knot") as zone:
        yield zone


def to_last(change):
    return lambda replies: b"".join(map(framed, [*replies[:-1], change(replies[-1])]))


def with_code(reply, code):
    return reply[:3] + bytes([reply[3] & 0xf0 | code]) + reply[4:]


def header(reply, *counts):
    return reply[:4] + struct.pack("!4H", *counts)


DAMAGE = {
    "without a valid signature": [
        to_last(lambda reply: header(reply, 0, 0, 0, 0)),
        to_last(lambda reply: reply[:-8] + bytes([reply[-8] ^ 1]) + reply[-7:]),
        to_last(lambda reply: with_code(reply, 3)),  # NXDOMAIN, a failed prerequisite
        to_last(lambda reply: with_code(reply, 10)),  # NOTZONE
    ],
    "a reply to another request": [to_last(lambda reply: bytes([reply[0] ^ 0x80]) + reply[1:]),
                                   to_last(lambda reply: reply[:2] + bytes([reply[2] ^ 0x28]) + reply[3:])],
    "a reply to another question": [to_last(lambda reply: reply[:13] + b"x" + reply[14:])],
    "a malformed reply": [to_last(lambda reply: reply[:-10]),
                          to_last(lambda reply: header(reply, 1, 0, 0, 0) + b"\xc0\x0c\0\6\0\1")],  # a loop
    "more than 1024 records": [to_last(lambda reply: header(reply, 1, 2000, 0, 0) + reply[12:])],
    "no complete DNS reply": [lambda replies: b"\0\0", lambda replies: framed(b"SSH-2.0-OpenSSH_9.2\r\n")],
    "closed the connection": [lambda replies: None],
}


def test_a_damaged_reply_proves_nothing(zone):
    zone.adopt()
    number = 1
    for words, changes in DAMAGE.items():
        for change in changes:
            with Relay(zone.server, change) as relay:
                target = zone.target(server=relay.endpoint)
                reply = zone.tool.send(fence(number), fence(number + 1), target=target)
                assert (reply["reply"], reply["for_good"]) == ("UNKNOWN", False) and words in reply["message"], reply
                for what in ("read", "test_write"):
                    answer = zone.ask(what, target)
                    assert answer.get("error") == "unavailable" and words in answer["message"], answer
            number += 1
            assert zone.shows() == shown(number, EAST)


def test_an_unsigned_refusal_proves_nothing(zone):
    """The relay refuses updates as a proxy would, although the server has applied them. The clock isn't to blame."""
    def refuse(replies):
        return b"".join(framed(with_code(header(reply, 0, 0, 0, 0), 5) if is_update(reply) else reply)
                        for reply in replies)

    def refuse_and_hang_up_on_the_probe(replies):
        return refuse(replies) if len(replies) == 1 else None

    for number, change in enumerate([refuse, refuse_and_hang_up_on_the_probe], 1):
        with Relay(zone.server, change) as relay:
            reply = zone.tool.send(fence(1) if number > 1 else None, fence(number),
                                   target=zone.target(server=relay.endpoint))
        assert "refuses an update, and doesn't say why" in reply["message"]
        assert (reply["reply"], reply["for_good"]) == ("UNKNOWN", False)
        assert zone.shows() == shown(number, EAST)


def test_an_old_reply_is_not_accepted_again(zone):
    seen = []

    def replay(reply):
        seen.append(reply)
        return reply[:2] + seen[0][2:]

    with Relay(zone.server, to_last(replay)) as relay:
        target = zone.target(server=relay.endpoint)
        zone.adopt(target)
        assert zone.tool.send(fence(7), fence(8), target=target)["reply"] == "UNKNOWN"


def test_round_trips_and_replies_in_any_order(zone):
    with Relay(zone.server, lambda replies: b"".join(map(framed, reversed(replies)))) as relay:
        target = zone.target("www A", "shop CNAME", "note TXT", server=relay.endpoint, listing=True)
        zone.adopt(target)
        assert [len(batch) for batch in relay.batches] == [1]
        assert zone.read(target)["fence"] == fence(1)
        assert len(relay.batches) == 3 and len(relay.batches[2]) == 1


def test_a_change_between_query_and_confirmation_is_read_again(zone):
    edits = [WEST]

    def edit_after_queries(replies):
        if edits and not any(map(is_update, replies)) or len(edits) > 1:
            zone.server.edit("delete www A", f"add www 10 A {edits.pop()}")
        return b"".join(map(framed, replies))

    with Relay(zone.server, edit_after_queries) as relay:
        target = zone.target(server=relay.endpoint)
        assert zone.read(target)["summary"].endswith(WEST)
        edits += [f"10.0.0.{i}" for i in range(20)]
        assert zone.ask("read", target)["message"].endswith("keeps changing: 5 readings in a row were out of date")


def test_answers_from_a_cache_are_not_called_changes(zone):
    """The record has the same value at each query, and another one at each confirmation."""
    def flip(replies):
        confirms = len(replies) == 1
        zone.server.edit("delete www A", f"add www 10 A {EAST if confirms else WEST}")
        return b"".join(map(framed, replies))

    with Relay(zone.server, flip) as relay:
        message = zone.ask("read", zone.target(server=relay.endpoint))["message"]
    assert "doesn't confirm its own answers" in message and "keeps changing" not in message


def test_a_silent_server(zone):
    with Relay(zone.server, lambda replies: b"\xff\xff") as relay, \
            running_tool(zone.secrets, TOOL_REQUEST_TIMEOUT_MS="500") as zone.tool:
        target = zone.target(server=relay.endpoint)
        read = zone.tool.begin("read", target=target)
        reply = zone.tool.send(None, fence(1), target=target)
        assert reply["reply"] == "UNKNOWN" and "no reply within 500ms" in reply["message"]
        assert zone.tool.wait(read)["error"] == "timed out"


def test_64_reads_of_a_silent_server_name_the_cause(zone):
    with socket.create_server(("127.0.0.1", 0), backlog=128) as silent, \
            running_tool(zone.secrets, TOOL_REQUEST_TIMEOUT_MS="300", TOOL_READ_TIMEOUT_MS="600") as tool:
        target = zone.target(server=f"127.0.0.1:{silent.getsockname()[1]}")
        readings = list(map(tool.wait, [tool.begin("read", target=target) for _ in range(64)]))
    assert {reading["error"] for reading in readings} == {"timed out"}
    assert any("it is silent or slow" in reading["message"] for reading in readings)


def test_nothing_is_sent_after_the_deadline(zone):
    assert zone.tool.send(None, fence(1), target=zone.target(), ms=0)["reply"] == "NOT_SENT"
    assert zone.shows() == ([], [EAST])


def test_connections_are_bounded_and_closing_ends_every_call(zone):
    tool = zone.tool
    with socket.create_server(("127.0.0.1", 0), backlog=128) as silent:
        silent.settimeout(20 * noctua.PATIENCE)
        target = zone.target(server=f"127.0.0.1:{silent.getsockname()[1]}")
        sends = [tool.begin_send(None, fence(1), target=target, ms=60000) for _ in range(64)]
        others = [tool.begin(what, target=target) for what in ("read", "test_write")]
        tool.begin("prepare", target=target)
        accepted = [silent.accept()[0] for _ in range(8)]
        assert all(connection.recv(1) for connection in accepted)
        assert zone.read()["fence"] is None  # another server doesn't wait
        others.append(tool.begin("read", target=zone.target(server="localhost:1")))
        assert tool.wait(tool.begin("close"))["closed"]
        assert [tool.wait(call)["reply"] for call in sends] == ["UNKNOWN"] * 8 + ["NOT_SENT"] * 56
        assert [tool.wait(call)["error"] for call in others[:2]] == ["cancelled"] * 2
        assert tool.wait(others[2])["error"]
        for connection in accepted:
            connection.close()

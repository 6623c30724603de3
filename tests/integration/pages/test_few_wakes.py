"""What real nodes send to the pager and the chat. tests/unit/notify/test_urgency.c has the rules."""

import time

import noctua
import pytest
from conftest import running_group, serve
from noctua import wait_until

EAST, WEST, _ = noctua.REGIONS


@pytest.fixture
def group(tmp_path, world, receiver, request):
    quorum_after = getattr(request, "param", "1h")

    def prepare(group):
        for node in group.nodes.values():
            node.write_config(more=f"alarm: {{url: '{receiver.url}/hook', slack: '{receiver.url}/chat', "
                                   f"not_ready_after: 5s, no_quorum_after: {quorum_after}}}")

    with running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        yield group


def pages(receiver, alarm):
    return [body for body in receiver.bodies("/hook") if (body["action"], body["alarm"]) == ("trigger", alarm)]


def chat(receiver, key):
    return [body["text"].partition("]")[0][1:] for body in receiver.bodies("/chat") if key in body["text"]]


@pytest.mark.slow
def test_a_good_drill_wakes_nobody_and_the_chat_hears_of_it_once(group, receiver):
    serve(group)
    group.ctl("switchover", "nocturnal", "--to", WEST, "--reason", "drill", "--yes", "--wait")
    wait_until(lambda: "resolved" in chat(receiver, "test/moving/nocturnal"), 40, "the chat hears of the end")
    time.sleep(3)
    assert chat(receiver, "test/moving/nocturnal") == ["no action needed", "resolved"]
    assert {page["urgency"] for page in pages(receiver, "moving")} == {"know"}


@pytest.mark.slow
def test_a_person_acknowledges_a_dead_region_and_hears_when_it_is_back(group, receiver, world):
    serve(group)
    world.region(EAST, "refuse")
    command = f"noctuactl maintenance {EAST} --for"
    wait_until(lambda: any(command in page["summary"] for page in pages(receiver, "moving")), 60, "the failover ends")
    assert pages(receiver, "suspect")[0]["summary"].startswith("test: Users seem to get no service. ")
    group.ctl("maintenance", EAST, "--for", "8h", "--reason", "known")
    page = wait_until(lambda: pages(receiver, "not_ready"), 60, "not_ready")[0]
    assert page["urgency"] == "know" and page["summary"].startswith("test: Users are served. ")
    group.ctl("unmaintenance", EAST)
    wait_until(lambda: pages(receiver, "not_ready")[-1]["urgency"] == "now", 30, "not_ready rises")
    assert receiver.actions("/hook", "test/not_ready/nocturnal")[-2:] == ["resolve", "trigger"]
    group.ctl("maintenance", EAST, "--for", "8h", "--reason", "known")
    world.region(EAST, "up")
    page = wait_until(lambda: pages(receiver, "region_back"), 60, "region_back")[0]
    assert page["urgency"] == "soon" and "noctuactl unmaintenance" in page["summary"]


@pytest.mark.slow
def test_mode_observe_tells_a_webhook_once_and_pages_nobody(group, receiver, world):
    serve(group, mode="observe", extra=f"notify:\n  team: {{webhook: '{receiver.url}/team'}}\n"
                                       f"  bosses: {{webhook: '{receiver.url}/bosses', observe: false}}\n")
    world.region(EAST, "refuse")
    wait_until(lambda: receiver.bodies("/team"), 40, "the message")
    time.sleep(3)
    message, = receiver.bodies("/team")
    assert (message["kind"], message["severity"], message["to"]) == ("observed", "P3", WEST)
    assert not receiver.bodies("/bosses") and not receiver.bodies("/hook")


@pytest.mark.slow
def test_a_lease_that_ends_without_a_quorum_is_paged_and_reported(group, receiver):
    serve(group, extra="      lease: 10s\n")
    others = [node for node in group.nodes.values() if node is not group.wait_for_leader()]
    for node in others:
        node.kill()
    wait_until(lambda: pages(receiver, "no_quorum") and chat(receiver, "test/no_quorum"), 40, "the page")
    time.sleep(3)
    others[0].start()
    group.wait_for_leader()
    outage, = wait_until(lambda: group.ask("report", check=False).get("outages"), 30, "the report has the outage")
    assert outage["cause"] == "no quorum" and outage["lasted_ms"] > 2000


def test_a_refusal_is_shown_until_an_alarm_is_accepted(group, receiver):
    serve(group)
    receiver.statuses.extend([400] * 2)
    group.ctl("alarm", "test", "n2", check=False)
    wait_until(lambda: "refused the last alarm with status 400" in str(group.ask("status")["concerns"]), 20, "status")
    assert "status 400" in group.warnings("pages")[0]
    group.ctl("alarm", "test", "n2")
    wait_until(lambda: "refused" not in str(group.ask("status")["concerns"]), 20, "the concern ends")


@pytest.mark.slow
@pytest.mark.parametrize("group", ["10s"], indirect=True)
def test_a_leader_that_was_frozen_through_a_failover_pages_nothing_false(group, receiver, world):
    serve(group)
    frozen = group.nodes["n1"]
    group.ctl("transfer-leader", "n1", check=False)
    wait_until(lambda: group.wait_for_leader() is frozen, 20, "n1 leads")
    time.sleep(7)  # a new leader judges some alarms only after 5 s
    frozen.stop()
    world.region(EAST, "refuse")
    wait_until(lambda: world.dig() == [noctua.ADDRESSES[WEST]], 60, "the failover")
    time.sleep(12)
    frozen.resume()
    time.sleep(8)
    assert not any(pages(receiver, alarm) for alarm in ("foreign_change", "records_elsewhere", "no_quorum"))

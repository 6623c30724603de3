"""Clocks that jump, processes that are stopped, windows that outlive their leader."""

import calendar
import re
import time

import noctua
import pytest
from conftest import WINDOW, WINDOW_S, running_group, serve

DEAD = "us-east-1"
NEW = "us-west-2"


def set_clock(node, offset):
    """Jumps the node's wall clock while it runs; its stopwatch (CLOCK_BOOTTIME) goes on."""
    path = node.directory / "clock"
    path.with_suffix(".new").write_text(f"{offset}\n")
    path.with_suffix(".new").rename(path)
    node.clock_is_true = False


@pytest.fixture
def clocked(tmp_path, world, receiver):
    """A group whose clocks can be set, and which pages the receiver's /hook."""
    def prepare(group):
        group.issue_again(*noctua.at_offset("-3d"))  # valid also for a clock that goes back
        for node in group.nodes.values():
            set_clock(node, "+0")
            node.environment.update(noctua.clock_from(node.directory / "clock"))
            with open(node.config, "a", encoding="utf-8") as config:
                config.write(f"alarm: {{url: {receiver.url}/hook}}\n")

    with running_group(tmp_path / "group", world, prepare) as group:
        yield serve(group)


def wall_ms(at):
    seconds, fraction = at.rstrip("Z").split(".")
    return calendar.timegm(time.strptime(seconds, "%Y-%m-%dT%H:%M:%S")) * 1000 + int(fraction)


def wait_for_jump(node):
    noctua.wait_until(
        lambda: abs(wall_ms(node.status()["wall_at"]) - time.time() * 1000) > 3600e3, 10,
        f"the clock of {node.name} has jumped",
    )


@pytest.mark.slow
@pytest.mark.parametrize("offset", ["+1d", "-1d"])
def test_a_followers_clock_jumps(clocked, world, receiver, offset):
    """One clock of three moves no committed time: a veto ends when its time is over, not before,
    and it does end. Whose clock it is gets paged."""
    group = clocked
    jumping = group.followers()[0]
    group.ctl("veto", "nocturnal", "--for", "5s", "--reason", "clock test")
    veto = group.detail()["overrides"][0]
    set_clock(jumping, offset)
    wait_for_jump(jumping)
    world.region(DEAD, "refuse")
    group.wait_for_active(NEW, 40)
    assert time.time() * 1000 >= wall_ms(veto["until_at"]) - 50
    assert group.wait_for_end()["result"] == "done"
    wait_for_page(receiver, "clock_wrong", "trigger", f"{jumping.name}'s clock is 1d ")


def wait_for_page(receiver, alarm, action, words=""):
    return noctua.wait_until(
        lambda: next((b for b in receiver.bodies("/hook") if b["key"] == f"test/{alarm}"
                      and b["action"] == action and words in b["summary"]), None),
        30, f"{alarm} {action}: {words}")


def led_by_another(group, leader):
    return noctua.wait_until(lambda: group.leader() not in (None, leader) and group.leader(), 30,
                             "a node whose clock is right leads")


@pytest.mark.slow
@pytest.mark.parametrize("offset, words", [("+1h", "1h ahead of"), ("-1h", "1h behind")])
def test_the_leaders_clock_jumps(clocked, world, receiver, offset, words):
    """Nothing moves by itself under it, so it hands leadership over, once; and whose clock it is
    gets paged, before anything dies."""
    group = clocked
    leader = group.wait_for_leader()
    set_clock(leader, offset)
    heir = led_by_another(group, leader)
    wait_for_page(receiver, "clock_wrong", "trigger",
                  f"{leader.name}'s clock is {words} the others': fix its NTP")
    sample = rf'^noctua_clock_offset_seconds{{peer="{leader.name}"}} (.*)$'
    shown = noctua.wait_until(lambda: re.search(sample, heir.get("/metrics")[1], re.M), 10, sample)
    assert abs(float(shown[1]) - (3600 if offset == "+1h" else -3600)) < 30
    refused = group.ctl("transfer-leader", leader.name, check=False)
    assert refused.returncode == 3 and "fix its NTP" in refused.stderr
    world.region(DEAD, "refuse")
    group.wait_for_active(NEW)
    assert group.wait_for_end()["result"] == "done"
    assert group.leader() is heir
    set_clock(leader, "+0")
    wait_for_page(receiver, "clock_wrong", "resolve")


@pytest.mark.slow
def test_it_jumps_while_the_window_runs(clocked, world):
    """The window goes on under the next leader, with the approval that a person gave."""
    group = clocked
    group.apply_spec(mode="advise")
    world.region(DEAD, "refuse")
    noctua.wait_until(lambda: group.ask("explain", "nocturnal")["failing"] == ["mode"], 30, "asked")
    leader = group.wait_for_leader()
    set_clock(leader, "+1h")
    group.ctl("approve", "nocturnal", "--to", NEW)
    group.wait_for_active(NEW)
    assert group.wait_for_end()["epoch"] == 2


@pytest.mark.slow
def test_an_override_ends_by_the_groups_time(clocked):
    """Commanded through a leader whose clock is wrong, it ends when its time is over."""
    group = clocked
    leader = group.wait_for_leader()
    set_clock(leader, "+1h")
    group.ctl("veto", "nocturnal", "--for", "30s", "--reason", "clock test")
    end_ms = wall_ms(group.detail()["overrides"][0]["until_at"])
    assert abs(end_ms - time.time() * 1000) < 60e3


@pytest.mark.slow
def test_no_majority_of_clocks_agrees(clocked, world, receiver):
    """Nobody knows who is right: nothing moves by itself, and that is said."""
    group = clocked
    leader = group.wait_for_leader()
    ahead, behind = group.followers()
    set_clock(ahead, "+1h")
    set_clock(behind, "-1h")
    page = wait_for_page(receiver, "clocks_differ", "trigger", "no majority of the clocks agrees")
    assert f"{ahead.name}'s clock is 1h ahead of {leader.name}'s" in page["summary"]
    row = next(r for r in group.ask("ready", "nocturnal", check=False)["rows"]
               if r["what"] == "clock")
    assert row["result"] == "FAIL" and "no majority" in row["value"]
    refused = group.ctl("ready", "nocturnal", check=False)
    assert refused.returncode == 3 and "could not be moved" in refused.stderr
    world.region(DEAD, "refuse")
    noctua.wait_until(lambda: group.ask("explain", "nocturnal")["failing"] == ["clock"], 30,
                      "only the clock is left")
    assert group.leader() is leader
    set_clock(ahead, "+0")
    group.wait_for_active(NEW)
    wait_for_page(receiver, "clocks_differ", "resolve")


# --- stopped processes


def confirming(group, world, region=DEAD):
    world.region(region, "refuse")
    noctua.wait_until(lambda: group.service()["state"] == "confirming", 20, "the window runs")


def outlast_the_window():
    """Afterwards the window would be over by the clock alone."""
    time.sleep(WINDOW_S)


@pytest.mark.slow
@pytest.mark.sanitizers
def test_stopped_observers_dont_pass_off_old_results(bare_group, world):
    """Both observers are stopped in the window, the region comes back, they go on: what they saw
    before is no evidence any more."""
    group = serve(bare_group, confirm=WINDOW)
    confirming(group, world)
    observers = [group.nodes["n2"], group.nodes["n3"]]
    for node in observers:
        node.stop()
    world.region(DEAD, "up")
    outlast_the_window()
    for node in observers:
        node.resume()
    group.wait_for_leader()
    group.wait_for_health()
    noctua.wait_until(lambda: group.service()["state"] == "ok", 20, "the suspicion is over")
    assert group.service()["epoch"] == 1
    assert len(world.effects()) == 1


@pytest.mark.slow
def test_everybody_is_stopped_in_the_window(bare_group, world):
    """The same for the whole group, leader and all, as when one machine is suspended."""
    group = serve(bare_group, confirm=WINDOW)
    confirming(group, world)
    for node in group.nodes.values():
        node.stop()
    world.region(DEAD, "up")
    outlast_the_window()
    for node in group.nodes.values():
        node.resume()
    group.wait_for_leader()
    group.wait_for_health()
    assert group.service()["epoch"] == 1


@pytest.mark.slow
def test_follower_stopped_in_the_window_delays_the_move(bare_group, world):
    """Without its vote there are too few; with it again, the move happens."""
    group = serve(bare_group, confirm=WINDOW)
    group.wait_to_lead(group.nodes["n2"])
    group.wait_for_health()
    confirming(group, world)
    group.nodes["n3"].stop()
    noctua.wait_until(
        lambda: "verdict" in group.ask("explain", "nocturnal")["failing"], 20, "a vote is missing"
    )
    assert group.service()["epoch"] == 1
    group.nodes["n3"].resume()
    group.wait_for_active(NEW)
    assert group.wait_for_end()["result"] == "done"


@pytest.mark.slow
@pytest.mark.parametrize("how", ["stop", "kill"])
def test_window_survives_an_election(bare_group, world, how):
    """The leader falls silent while the window runs; the next one goes on with the same window."""
    group = serve(bare_group, confirm=WINDOW)
    leader = group.wait_to_lead(group.nodes["n1"])
    group.wait_for_health()
    confirming(group, world)
    getattr(leader, how)()
    group.wait_for_active(NEW, 40)
    assert group.wait_for_end()["result"] == "done"
    assert len(group.events("suspect")) == 1
    assert not group.events("unsuspect")
    if how == "stop":
        leader.resume()


@pytest.mark.slow
def test_flapping(bare_group, world):
    """The region dies and comes back within the window again and again: the service stays. When
    the region dies for good, the service moves after a longer window."""
    group = serve(bare_group, confirm=WINDOW)
    for n in range(5):
        confirming(group, world)
        world.region(DEAD, "up")
        noctua.wait_until(lambda: group.service()["state"] == "ok", 15, "well again")
        assert len(group.events("unsuspect")) == n + 1
    assert group.service()["epoch"] == 1
    world.region(DEAD, "refuse")
    group.wait_for_active(NEW, 60)
    assert group.wait_for_end()["result"] == "done"
    confirmed = next(g for g in group.ask("history", "nocturnal")["moves"][0]["gates"] if g["gate"] == "confirmed")
    assert confirmed["limit"] == f"{4 * int(WINDOW[:-1])}s", confirmed
    assert world.dig() == [noctua.ADDRESSES[NEW]]

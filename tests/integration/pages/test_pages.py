"""What is paged about services, and what isn't (the list: docs/reference/alarms.md)."""

import json
import signal

import noctua
import pytest
from conftest import serve

HOME = "us-east-1"
OTHER = "us-west-2"


@pytest.fixture
def group(paged_group):
    return paged_group


def paged(receiver, alarm):
    """By any node: "trigger" and "resolve" in order, without repetitions (one key, one incident)."""
    actions = receiver.actions("/hook", f"test/{alarm}/nocturnal")
    return [a for i, a in enumerate(actions) if i == 0 or a != actions[i - 1]]


def wait_for(receiver, alarm, action="trigger"):
    noctua.wait_until(lambda: paged(receiver, alarm)[-1:] == [action], 30,
                      f"{alarm} {action}: {receiver.got[-5:]}")
    return next(b for b in reversed(receiver.bodies("/hook")) if b["key"] == f"test/{alarm}/nocturnal")


@pytest.mark.sanitizers
def test_a_failover(group, world, receiver):
    """Suspected, moving, over; each told by whoever can, as one incident."""
    serve(group)
    world.region(HOME, "refuse")
    assert f"{HOME} is down. nocturnal moves to {OTHER}" in wait_for(receiver, "suspect")["summary"][:100]
    assert f"{HOME} -> {OTHER}, epoch 2, by auto" in wait_for(receiver, "moving")["summary"]
    group.wait_for_end()
    wait_for(receiver, "moving", "resolve")
    wait_for(receiver, "suspect", "resolve")
    assert paged(receiver, "move_stopped") == []


def test_an_approval(group, world, receiver):
    serve(group, mode="advise")
    world.region(HOME, "refuse")
    page = wait_for(receiver, "approval_wanted")
    assert "noctuactl approve nocturnal" in page["summary"]
    assert (page["service"], page["services"], page["region"]) == ("nocturnal", ["nocturnal"], None)
    samples = ['noctua_alarm{alarm="approval_wanted"} 1',
               'noctua_alarm{alarm="approval_wanted",service="nocturnal"} 1']
    noctua.wait_until(lambda: all(s in group.nodes[page["node"]].get("/metrics")[1] for s in samples),
                      20, "the metrics show it")
    group.ctl("approve", "nocturnal", "--to", OTHER)
    wait_for(receiver, "approval_wanted", "resolve")
    group.wait_for_active(OTHER)


@pytest.mark.slow
def test_blocked(group, world, receiver):
    serve(group)
    world.region(OTHER, "refuse")
    world.region(HOME, "refuse")
    assert "noctuactl explain nocturnal" in wait_for(receiver, "blocked")["summary"]
    world.region(HOME, "up")
    wait_for(receiver, "blocked", "resolve")


def shorten(group, key):
    """Not to wait for minutes, or hours."""
    for node in group.nodes.values():
        text = node.config.read_text()
        node.config.write_text(text.replace("/hook}", f"/hook, {key}: 2s}}"))
        node.process.signal(signal.SIGHUP)


@pytest.mark.slow
def test_a_pause_that_is_forgotten(group, receiver):
    serve(group)
    shorten(group, "pause_forgotten_after")
    group.ctl("pause", "nocturnal", "--reason", "lunch")
    page = wait_for(receiver, "pause_forgotten")
    assert "every move: by alice" in page["summary"] and '"lunch"; noctuactl resume' in page["summary"]
    group.ctl("resume", "nocturnal")
    wait_for(receiver, "pause_forgotten", "resolve")


@pytest.mark.slow
def test_not_ready_for_a_while(group, world, receiver):
    """Nothing is wrong with what serves; but where it would go nothing answers."""
    serve(group)
    shorten(group, "not_ready_after")
    world.region(OTHER, "refuse")
    assert "noctuactl ready nocturnal" in wait_for(receiver, "not_ready")["summary"]
    world.region(OTHER, "up")
    wait_for(receiver, "not_ready", "resolve")
    assert paged(receiver, "suspect") == []


@pytest.mark.slow
def test_a_move_that_stopped(group, world, receiver):
    """Until the next one goes through."""
    serve(group)
    name = next(r["name"] for r in world.effects()[0]["records"] if r["type"] == "TXT")
    world.edit({"delete": {"Name": name, "Type": "TXT"}})
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes")
    assert group.wait_for_end()["result"] == "half-moved"
    assert "between two regions" in wait_for(receiver, "move_stopped")["summary"]
    wait_for(receiver, "foreign_change")
    record = {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60,
              "Values": [noctua.ADDRESSES[OTHER]]}
    world.edit({"set": record})
    group.ctl("adopt", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    wait_for(receiver, "move_stopped", "resolve")
    wait_for(receiver, "foreign_change", "resolve")


@pytest.mark.slow
def test_a_new_leader_goes_on_with_what_the_old_one_paged(group, world, receiver):
    """Deposed, it takes nothing back; the next one does, once it is over."""
    serve(group)
    record = {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": ["198.51.100.7"]}
    world.edit({"set": record})
    wait_for(receiver, "foreign_change")
    old = group.wait_for_leader()
    group.ctl("transfer-leader", "--reason", "test")
    new = group.wait_for_leader(besides=[old.name])
    noctua.wait_until(
        lambda: any(b["node"] == new.name and b["alarm"] == "foreign_change"
                    for b in receiver.bodies("/hook")), 20, "the new leader has read it, too")
    assert paged(receiver, "foreign_change") == ["trigger"]
    world.edit({"set": {**record, "Values": [noctua.ADDRESSES[HOME]]}})
    wait_for(receiver, "foreign_change", "resolve")


@pytest.mark.slow
@pytest.mark.parametrize("why", ["observe", "one node's view", "a node down", "leader"])
def test_what_is_not_paged(group, world, receiver, why):
    serve(group, mode="observe" if why == "observe" else "auto")
    if why == "observe":
        world.region(HOME, "refuse")
        noctua.wait_until(lambda: group.events("would-have"), 20, "it would have moved")
    elif why == "one node's view":
        group.nodes["n3"].stop()
        noctua.wait_until(lambda: group.events("expire"), 20, "its opinions are unknown")
        group.nodes["n3"].resume()
    elif why == "a node down":
        group.followers()[0].kill()
    else:
        group.ctl("transfer-leader", "--reason", "test")
    # Something that is paged comes after it: then what came before would be here. Only a failover leaves a dead region.
    verb = "failover" if why == "observe" else "switchover"
    group.ctl(verb, "nocturnal", "--to", OTHER, "--yes", "--skip", "target_healthy",
              "--reason", "test", "--wait", "30")
    wait_for(receiver, "moving", "resolve")
    assert {b["key"] for b in receiver.bodies("/hook")} == {"test/moving/nocturnal"}


@pytest.mark.slow
def test_a_veto_from_before_the_outage_silences_nothing(group, world, receiver):
    serve(group)
    group.ctl("veto", "nocturnal", "--reason", "last week's deploy")
    world.region(HOME, "refuse")
    assert "alice vetoed moves" in wait_for(receiver, "blocked")["summary"]


def knows_incident(node, line):
    return line in (node.directory / "data" / "incidents").read_text()


@pytest.mark.slow
@pytest.mark.parametrize("restarted", [False, True])
def test_an_incident_ends_though_its_leader_is_dead(group, world, receiver, restarted):
    """The trouble ends while nobody can page: only the other nodes' memory, or disks, know of it."""
    serve(group)
    record = {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": ["198.51.100.7"]}
    world.edit({"set": record})
    leader = group.nodes[wait_for(receiver, "foreign_change")["node"]]
    others = [node for node in group.nodes.values() if node is not leader]
    noctua.wait_until(lambda: all(knows_incident(n, "foreign_change nocturnal") for n in others), 20,
                      "the leader has told the other nodes")
    for node in [leader, *(others if restarted else [])]:
        node.kill()
    world.edit({"set": {**record, "Values": [noctua.ADDRESSES[HOME]]}})
    for node in others if restarted else []:
        node.start()
    assert wait_for(receiver, "foreign_change", "resolve")["node"] != leader.name
    assert {b["alarm"] for b in receiver.bodies("/hook")} == {"foreign_change"}


@pytest.mark.slow
def test_a_region_takes_many_services(group, world, receiver):
    """They are one incident; the one that nobody approves gets its own."""
    names = [f"s{i}" for i in range(7)]
    check = {"url": {r: world.service_url(r) for r in (HOME, OTHER)}, "interval": "500ms", "timeout": "400ms"}
    service = {"mode": "advise", "home": HOME, "targets": [OTHER], "checks": {"api": check},
               "policy": {"confirm": "2s"}}
    regions = {HOME: {}, OTHER: {}, "eu-west-1": {"role": "witness"}}
    group.apply_spec(json.dumps({"version": 1, "regions": regions, "services": dict.fromkeys(names, service)}))
    for name in names:
        group.adopt(name)
        group.wait_for_health(name=name)
    world.region(HOME, "refuse")

    def asking():
        return {b["key"].split("/")[2]: b for b in receiver.bodies("/hook") if b["alarm"] == "approval_wanted"}

    together = f"region:{HOME}"
    noctua.wait_until(lambda: sorted(asking().get(together, {}).get("services", [])) == names, 40, "one incident")
    for name in names[1:]:
        group.ctl("approve", name, "--to", OTHER)
    noctua.wait_until(lambda: "s0" in asking() and asking()[together]["action"] == "resolve", 60, "s0 is left")
    assert asking()["s0"]["action"] == "trigger"


@pytest.mark.slow
def test_a_move_that_waits_for_route_53_hides_no_outage(group, world, receiver):
    """Route 53 has taken the change, so the users are in the new region, but it never confirms the change."""
    serve(group)
    world.fault(kind="error", operation="getchange", status=500, count=0)
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes")
    noctua.wait_until(lambda: any(event["epoch"] == 2 for event in group.events("accepted")), 30, "it is accepted")
    world.region(OTHER, "refuse")
    noctua.wait_until(lambda: paged(receiver, "suspect"), 60, "the outage is paged")
    group.wait_for_active(HOME)
    noctua.wait_until(lambda: group.ask("history")["moves"][0]["ending"] == "gave-way", 30, "history tells of it")


@pytest.mark.slow
def test_an_outage_before_the_records_follow_is_paged_as_an_undo(group, world, receiver):
    serve(group)
    world.fault(kind="hang", operation="change", count=0)
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes")
    group.wait_for_active(OTHER)
    world.region(OTHER, "refuse")
    assert f"{OTHER} was down, so Noctua began epoch 3 to undo" in wait_for(receiver, "move_turned")["summary"]
    group.wait_for_active(HOME)
    noctua.wait_until(lambda: group.ask("history")["moves"][0]["ending"] == "undone", 30, "history tells of it")


@pytest.mark.slow
def test_each_run_that_waits_is_paged(group, receiver):
    group.wait_for_level()
    serve(group, extra="    runbooks:\n      drill: [{approve: now}]\n      restore: [{approve: really}]\n")
    for runbook in ("drill", "restore"):
        group.ctl("run", "nocturnal", runbook, "--yes")
        noctua.wait_until(lambda: any(f"{runbook}, step 1" in page["summary"] for page in receiver.bodies("/hook")),
                          40, f"a page names {runbook}")

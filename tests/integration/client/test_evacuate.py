"""`noctuactl evacuate`: every service out of a region, whatever happens meanwhile."""

import json
import signal
import subprocess

import noctua
import pytest
from conftest import running_group, running_world
from test_capacity import APP, SPEC, scaled

HOME, OTHER, WITNESS = noctua.REGIONS
ZONE = "Z0000000000EVA"


def names(count):
    return [f"s{n:02}" for n in range(count)]


def spec(world, count, dns):
    """The later in the list, the shorter the RTO. s00 has none."""
    text = f"version: 1\nregions: {{{HOME}: {{}}, {OTHER}: {{}}, {WITNESS}: {{role: witness}}}}\nservices:\n"
    for n, name in enumerate(names(count)):
        urls = f'{{{HOME}: "{world.service_url(HOME)}", {OTHER}: "{world.service_url(OTHER)}"}}'
        text += f"""  {name}:
    home: {HOME}
    targets: [{OTHER}]
    checks: {{api: {{url: {urls}, interval: 500ms, timeout: 400ms, fall: 2}}}}
    policy: {{confirm: 10s, cooldown: 0s}}
"""
        text += f"    objectives: {{api: {{rto: {(count - n) * 5}m}}}}\n" if n else ""
        if dns:
            addresses = f"{HOME}: [{noctua.ADDRESSES[HOME]}], {OTHER}: [{noctua.ADDRESSES[OTHER]}]"
            text += f"""    dns:
      zone: {ZONE}
      records: {{{name}.eva.com: {{type: A, values: {{{addresses}}}}}}}
"""
    return text


def adopt(group, world, count, dns=False):
    group.apply_spec(spec(world, count, dns))
    for name in names(count):
        group.ctl("adopt", name, "--yes")
    noctua.wait_until(lambda: [s["state"] for s in services(group)] == count * ["ok"], 60,
                      "all are adopted")
    for name in names(count):
        group.wait_for_health(name=name)


def services(group):
    done = group.ctl("status", "-o", "json", check=False)
    return json.loads(done.stdout)["services"] if done.returncode == 0 else []


def evacuate(group, *arguments, **options):
    return group.ctl("evacuate", HOME, *arguments, check=False, **options)


def moves(group):
    """How each ended: {service: (kind, result)}. One move a service."""
    rows = [m for m in group.ask("history")["moves"] if m["kind"] in ("failover", "switchover")]
    ended = {m["service"]: (m["kind"], m["result"]) for m in rows}
    assert len(ended) == len(rows), rows
    return ended


def began(group):
    """In which order they left; the first epoch is an adoption's."""
    return [e["service"] for e in group.events("moving") if e["epoch"] == 2]


def test_in_peace(bare_group, world):
    """One is vetoed: it is skipped, and the next run goes on with it."""
    group = bare_group
    adopt(group, world, 4)
    group.ctl("veto", "s02", "--reason", "bad deploy")
    asked = evacuate(group)
    assert asked.returncode == 7 and "nothing was done" in asked.stderr
    assert f"Type '{HOME}' to move 3 of 4 services" in asked.stdout
    wordy = evacuate(group, "--reason", "x" * 5000, "--yes")
    assert "the reason is longer than" in wordy.stdout + wordy.stderr and not moves(group)
    first = evacuate(group, "--reason", "INC-1", input=f"{HOME}\n")
    assert first.returncode == 6, first
    assert "s02: vetoed: noctuactl unveto s02" in first.stdout
    assert f"To go on: noctuactl evacuate {HOME} --reason INC-1" in first.stderr
    assert moves(group) == dict.fromkeys(["s00", "s01", "s03"], ("switchover", "done"))
    assert began(group) == ["s03", "s01", "s00"]
    group.ctl("unveto", "s02")
    last = json.loads(evacuate(group, "--yes", "-o", "json").stdout)
    assert last["maintenance"]
    assert [(s["name"], s["state"]) for s in last["services"]] == [("s02", "moved")]
    assert {s["active"] for s in services(group)} == {OTHER}
    again = evacuate(group)
    assert again.returncode == 0 and "in maintenance already" in again.stdout


@pytest.fixture
def many(tmp_path):
    """Twelve services with a record each; their checks fail fast."""
    records = [{"Name": f"{name}.eva.com.", "Type": "A", "TTL": 60,
                "Values": [noctua.ADDRESSES[HOME]]} for name in names(12)]
    (tmp_path / "records.json").write_text(json.dumps({ZONE: records}))
    arguments = ["--records", tmp_path / "records.json", "--zone", f"{ZONE}:eva.com"]
    with running_world(tmp_path / "world", *arguments) as world:
        with running_group(tmp_path / "group", world, noctua.Group.with_test_points) as group:
            adopt(group, world, 12, dns=True)
            yield group, world


def begin(group, *arguments):
    """In the background, with what it says."""
    command = [noctua.NOCTUACTL, "--endpoints", ",".join(n.api for n in group.nodes.values()), "--tls",
               group.user("alice"), "evacuate", HOME, "--yes", *arguments]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def check_records(world, count):
    """All point to the other region; each adoption and each move has changed its record once."""
    records = world.control("GET", f"/zones/{ZONE}")["record_sets"]
    assert [r["Values"] for r in records if r["Type"] == "A"] == count * [[noctua.ADDRESSES[OTHER]]]
    effects = [e["comment"] for e in world.effects()]
    assert len(effects) == len(set(effects)) == 2 * count


@pytest.mark.slow
def test_region_and_leader_die(many):
    """The leader is killed when half of the services have switched."""
    group, world = many
    world.region(HOME, "refuse")
    noctua.wait_until(lambda: {s["verdict"] for s in services(group)} == {"down"}, 30, "all is down")
    group.arm("after-switch", nth=6)
    done = evacuate(group, "--yes", "--reason", f"{HOME} is dying", timeout=120)
    assert group.wait_for_victim()
    assert done.returncode == 0, done
    assert f"{HOME}  services 12  moved 12" in done.stdout
    assert moves(group) == dict.fromkeys(names(12), ("failover", "done"))
    assert began(group) == [*names(12)[:0:-1], "s00"]
    assert {(s["active"], s["epoch"]) for s in services(group)} == {(OTHER, 2)}
    check_records(world, 12)
    assert "maintenance" in [c["word"] for c in group.ask("status")["concerns"]]


@pytest.mark.slow
def test_interrupted(many):
    """Ctrl-C says where it stands; a second run follows what is open."""
    group, world = many
    fault = world.fault(kind="hang", operation="change", count=0)
    running = begin(group)
    noctua.wait_until(lambda: any(s["active"] == OTHER for s in services(group)), 20, "one switched")
    running.send_signal(signal.SIGINT)
    said, complaints = running.communicate(timeout=20)
    assert running.returncode == -signal.SIGINT, (said, complaints)
    assert f"of 12 services have left {HOME}" in complaints
    assert f"To go on: noctuactl evacuate {HOME}\n" in complaints
    world.remove_fault(fault)
    again = evacuate(group, "--yes", timeout=120)
    assert again.returncode == 0, again
    assert moves(group) == dict.fromkeys(names(12), ("switchover", "done"))
    check_records(world, 12)


@pytest.mark.slow
def test_region_dies_while_capacity_is_prepared(tmp_path):
    """In mode observe, where nothing moves by itself: a failover takes the switchover's place."""
    capacity = SPEC.replace("20s", "2m")
    with scaled(tmp_path, capacity) as group:
        group.apply_spec(mode="observe", extra=capacity)
        group.world.kubernetes("us-west-2", object=APP, room=4)
        running = begin(group)
        noctua.wait_until(lambda: services(group)[0]["move"]["phase"] == "preparing", 20, "it prepares")
        group.world.region(HOME, "refuse")
        said, complaints = running.communicate(timeout=60)
        assert running.returncode == 0, (said, complaints)
        move = services(group)[0]["move"]
        assert (move["kind"], move["phase"]) == ("failover", "raising")
        assert "stopped" in group.ctl("history").stdout  # the switchover

"""What would stop a move is known before it is needed: `ready`, and what others change."""

import noctua
import pytest
from conftest import serve

HOME = "us-east-1"
OTHER = "us-west-2"


@pytest.fixture
def group(paged_group):
    return serve(paged_group)


def rows(group, *arguments):
    done = group.ctl("ready", "nocturnal", *arguments, "-o", "json", check=False)
    assert done.returncode in (0, 3), done
    document = noctua.json.loads(done.stdout)
    assert document["ready"] == (done.returncode == 0)
    return {r["what"]: r for r in document["rows"]}


def wait_for(group, what, result, words=""):
    def found():
        row = rows(group)[what]
        return row if row["result"] == result and words in row["value"] else None

    return noctua.wait_until(found, 20, f"{what} {result} {words}: {rows(group)}")


def zone():
    return f"zone {noctua.ZONE}"


def set_record(world, address):
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": [address]}})


@pytest.mark.sanitizers
def test_all_is_well(group):
    wait_for(group, zone(), "pass", "as it should be")
    done = group.ctl("ready", "nocturnal", "--gates")
    assert f"nocturnal could be moved to {OTHER} now." in done.stdout
    assert "FAIL" not in done.stdout and "target_healthy" in done.stdout
    assert rows(group)["mode"]["value"] == "auto"


@pytest.mark.slow
def test_ready_waits_for_the_first_probes(bare_group):
    """The probes take 4 s. On a very busy machine they are over before `ready` begins, which then says nothing."""
    bare_group.apply_spec(bare_group.spec_text().replace("rise: 2", "rise: 20"))
    bare_group.adopt()
    done = bare_group.ctl("ready", "nocturnal", "-o", "json")
    assert noctua.json.loads(done.stdout)["ready"] and done.stderr.count("Waiting") <= 1


@pytest.mark.slow
def test_a_record_that_somebody_else_changed(group, world, receiver):
    """It is told with both states, paged, and over when the record is put back."""
    wait_for(group, zone(), "pass")
    set_record(world, "198.51.100.7")
    row = wait_for(group, zone(), "FAIL", "198.51.100.7")
    assert noctua.ADDRESSES[HOME] in row["value"]
    refused = group.ctl("ready", "nocturnal", check=False)
    assert refused.returncode == 3 and "could not be moved" in refused.stderr
    key = "test/foreign_change/nocturnal"
    noctua.wait_until(lambda: "trigger" in receiver.actions("/hook", key), 20, "paged")
    set_record(world, noctua.ADDRESSES[HOME])
    wait_for(group, zone(), "pass")
    noctua.wait_until(lambda: receiver.actions("/hook", key)[-1] == "resolve", 20, "over")
    for event in ("target_foreign", "target_right"):
        group.wait_for_leader().wait_for_log(event)
    assert len(world.effects()) == 1, "it only reads"


def test_a_fence_that_is_gone(group, world):
    wait_for(group, zone(), "pass")
    name = next(r["name"] for r in world.effects()[0]["records"] if r["type"] == "TXT")
    world.edit({"delete": {"Name": name, "Type": "TXT"}})
    wait_for(group, zone(), "FAIL", "the fence is gone")


@pytest.mark.slow
def test_a_zone_that_cannot_be_read(group, world):
    wait_for(group, zone(), "pass")
    fault = world.fault(kind="error", operation="list", code="AccessDenied", status=403, count=0)
    wait_for(group, zone(), "FAIL", "AccessDenied")
    world.remove_fault(fault)
    wait_for(group, zone(), "pass")


@pytest.mark.slow
def test_after_a_move_it_is_read_again(group):
    """Right is now what the new region says."""
    wait_for(group, zone(), "pass")
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    wait_for(group, zone(), "pass")
    assert f"moved to {HOME} now" in group.ctl("ready", "nocturnal").stdout


@pytest.mark.slow
def test_a_target_that_is_down(group, world):
    world.region(OTHER, "refuse")
    wait_for(group, "target_healthy", "FAIL")
    done = group.ctl("ready", "nocturnal", "--to", OTHER, check=False)
    assert done.returncode == 3


@pytest.mark.slow
def test_a_quorum_that_goes_with_the_region(group):
    """Two of three nodes are enough now, and not once the active region's is gone as well."""
    assert rows(group)["quorum"]["result"] == "pass"
    group.nodes["n3"].kill()
    row = wait_for(group, "quorum", "FAIL")
    assert row["value"] == f"1 without {HOME}"


def test_what_is_not_there(group):
    done = group.ctl("ready", "nothing", check=False)
    assert done.returncode == 2 and "there are nocturnal" in done.stderr
    done = group.ctl("ready", "nocturnal", "--to", "mars", check=False)
    assert done.returncode == 2 and "no region mars" in done.stderr


@pytest.mark.slow
def test_a_spec_that_changes_under_a_reading(group, world):
    """What was read belongs to the old one, and counts for nothing."""
    wait_for(group, zone(), "pass")
    leader = group.wait_for_leader()
    held = world.fault(kind="delay", operation="list", count=len(group.nodes))
    noctua.wait_until(lambda: all(f["fired"] == len(group.nodes) for f in world.faults()), 20,
                      "a reading of every node is held")
    text = group.spec_text().replace(f"        {noctua.DOMAIN}:\n", f"""        www.{noctua.DOMAIN}:
          cname: {{us-east-1: east.example.org, us-west-2: west.example.org}}
        {noctua.DOMAIN}:
""")
    group.apply_spec(text)
    world.release(held)
    wait_for(group, zone(), "FAIL", "www")
    assert leader.running()


@pytest.mark.slow
def test_after_a_switchover_it_still_moves_by_itself(paged_group, world):
    """What a person moved holds no failover up; what moved by itself does, and `ready` says so."""
    group = serve(paged_group, cooldown="30m")
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--reason", "patching", "--yes", "--wait",
              "30")
    group.wait_for_health()
    wait_for(group, zone(), "pass")
    assert {r["result"] for r in rows(group).values()} == {"pass"}
    world.region(OTHER, "refuse")
    group.wait_for_active(HOME)
    assert group.wait_for_end()["result"] == "done"
    world.region(OTHER, "up")
    group.wait_for_health()
    row = wait_for(group, "cooldown", "warning", "until ")
    assert row["limit"] == "30m"


def test_what_stops_automation_is_no_pass(group):
    wait_for(group, zone(), "pass")
    shown = rows(group)
    assert {"automation", "clock", "cooldown", "flapping", "observers", "mode"} <= shown.keys()
    group.ctl("maintenance", HOME, "--reason", "patching")
    wait_for(group, "maintenance", "warning", HOME)
    noctua.wait_until(lambda: group.service()["if_active_died"] == "nothing: in maintenance", 10,
                      "every node says so")

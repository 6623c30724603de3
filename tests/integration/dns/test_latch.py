"""The DNS latch, row by row of docs/topics/latch.md, "During a failover". The judge is what DNS answers over time."""

import time

import latch
import noctua
import pytest
from conftest import running_group, running_world, serve

HOME, OTHER = latch.HOME, latch.REGION


@pytest.fixture
def world(tmp_path):
    with running_world(tmp_path / "world", *latch.FAST) as world:
        yield world


@pytest.fixture
def group(tmp_path, world):
    """Its latch is armed, by hand."""
    latch.make_bucket(world)
    with running_group(tmp_path / "group", world, inspect="300ms") as group:
        group.wait_for_level()
        serve(group, text=latch.in_spec(group.spec_text()))
        latch.arm(world, latch.make_check(world))
        yield group


@pytest.fixture
def traffic(world):
    traffic = latch.Traffic(world)
    yield traffic
    traffic.end()


def word(world):
    """What the object says."""
    objects = world.control("GET", "/buckets")["buckets"][0]["objects"]
    return objects[latch.KEY]["text"].splitlines()[0] if latch.KEY in objects else None


def records(world):
    """Where the pair leads: primary, secondary."""
    sets = world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]
    values = {s.get("SetIdentifier"): s["Values"][0] for s in sets if s["Type"] == "A"}
    regions = {address: region for region, address in noctua.ADDRESSES.items()}
    return [regions[values[role]] for role in ("primary", "secondary")]


def wait_for_records(world, *regions):
    noctua.wait_until(lambda: records(world) == list(regions), 30, f"the pair leads to {regions}")


def wait_for_step(group, name):
    def done():
        return any(s["name"] == name and s["phase"] == "done" for s in group.execution()["steps"])

    noctua.wait_until(done, 20, f"{name} is done")


def test_region_and_control_plane_die(group, world, traffic):
    dead = world.fault(kind="dead")
    world.region(HOME, "hang")
    traffic.wait_for(OTHER)
    assert group.wait_for_active(OTHER)
    assert records(world) == [HOME, OTHER]
    world.release(dead)
    wait_for_records(world, OTHER, OTHER)
    assert group.wait_for_end()["result"] == "done"
    assert traffic.regions() == [HOME, OTHER]


@pytest.mark.slow
def test_region_dies(group, world, traffic):
    world.region(HOME, "hang")
    wait_for_records(world, OTHER, OTHER)
    assert group.wait_for_end()["result"] == "done"
    assert word(world) == latch.EVICT
    assert traffic.regions() == [HOME, OTHER]


@pytest.mark.slow
def test_standby_dies(group, world, traffic):
    world.region(OTHER, "hang")
    traffic.stay(HOME)
    world.region(OTHER, "up")
    traffic.stay(HOME)
    assert traffic.regions() == [HOME]


@pytest.mark.slow
def test_standbys_s3_dies_after_a_move(group, world, traffic):
    world.region(HOME, "hang")
    wait_for_records(world, OTHER, OTHER)
    world.control("POST", f"/regions/{OTHER}/s3", {"mode": "hang"})
    traffic.stay(OTHER)
    assert traffic.regions() == [HOME, OTHER]


@pytest.mark.slow
def test_standbys_s3_dies_before_the_records_follow(group, world, traffic):
    """Two failures at once: users are back in the dead region until Route 53 takes changes again."""
    dead = world.fault(kind="dead")
    world.region(HOME, "hang")
    traffic.wait_for(OTHER)
    world.control("POST", f"/regions/{OTHER}/s3", {"mode": "hang"})
    traffic.wait_for(HOME)
    world.release(dead)
    traffic.wait_for(OTHER)
    wait_for_records(world, OTHER, OTHER)


@pytest.mark.slow
def test_checkers_are_cut_off(group, world, traffic):
    for i in range(13):
        world.control("POST", f"/checkers/{i}", {"mode": "blind"})
    traffic.stay(HOME)
    world.fault(kind="dead")
    world.region(HOME, "hang")
    traffic.wait_for(OTHER)  # 3 of 16 are more than 18 %


@pytest.mark.slow
@pytest.mark.parametrize("change", [{"key": latch.KEY, "delete": True}, {"checkers_shut_out": True}])
def test_nobody_can_read_the_object(group, world, traffic, change):
    world.control("POST", f"/buckets/{latch.BUCKET}", change)
    traffic.stay(HOME)
    world.region(HOME, "hang")
    wait_for_records(world, OTHER, OTHER)
    traffic.stay(OTHER)
    assert traffic.regions() == [HOME, OTHER]


@pytest.mark.slow
def test_an_outage_of_the_bucket_does_not_excuse_its_policy(group, world):
    """Otherwise a move would rely on a latch that no checker can read, while Route 53's API is down."""
    def row(what):
        return next(row for row in group.ask("ready", "nocturnal", check=False)["rows"] if row["what"] == what)

    def stays_shut_out():
        end = time.monotonic() + 6  # two readings of the latch
        while time.monotonic() < end:
            assert "the bucket's policy" in row("latch checkers")["value"]
            time.sleep(0.5)

    latch.make_named_checks(world)
    world.control("POST", f"/buckets/{latch.BUCKET}", {"checkers_shut_out": True})
    noctua.wait_until(lambda: "the bucket's policy" in row("latch checkers")["value"], 30, "the fault is found")
    stays_shut_out()
    world.region(OTHER, "refuse")
    world.fault(kind="dead")
    stays_shut_out()
    world.region(OTHER, "up")
    noctua.wait_until(lambda: row("latch rights")["result"] == "pass", 30, "the bucket works again")
    stays_shut_out()


@pytest.mark.slow
def test_there_and_back(group, world, traffic):
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "60")
    traffic.wait_for(OTHER)
    assert (word(world), records(world)) == (latch.EVICT, [OTHER, OTHER])
    group.ctl("switchover", "nocturnal", "--to", HOME, "--yes", "--wait", "60")
    traffic.wait_for(HOME)
    assert (word(world), records(world)) == (latch.KEEP, [HOME, HOME])
    assert traffic.regions() == [HOME, OTHER, HOME]


@pytest.mark.slow
def test_standby_dies_too(group, world, traffic):
    """What can't be read leads home by itself; the open move is cancelled, and the service follows. When the
    standby is back with its old word, Noctua is faster than the checkers."""
    dead = world.fault(kind="dead")
    world.region(HOME, "hang")
    traffic.wait_for(OTHER)
    wait_for_step(group, "dns-latch")
    world.region(OTHER, "hang")
    world.region(HOME, "up")
    traffic.wait_for(HOME)
    group.ctl("cancel", "nocturnal", "--reason", "the standby died, too")
    group.wait_for_health(regions=(HOME,))
    group.ctl("failover", "nocturnal", "--to", HOME, "--yes")
    group.wait_for_active(HOME)
    world.control("POST", "/checkers", {"speed": 2})  # ten seconds, where Noctua has some
    world.region(OTHER, "up")
    noctua.wait_until(lambda: word(world) == latch.KEEP, 30, "the word is taken back")
    world.control("POST", "/checkers", {"speed": 1000})
    traffic.stay(HOME)
    world.release(dead)
    wait_for_records(world, HOME, HOME)
    assert traffic.regions() == [HOME, OTHER, HOME]


@pytest.mark.slow
def test_late_and_doubled_writes(group, world, traffic):
    """Neither counts: the ETag that it names is gone."""
    late = world.fault(kind="delay", operation="putobject", comment="EVICT", client="close")
    world.region(HOME, "hang")
    traffic.wait_for(OTHER)
    world.region(HOME, "up")
    group.wait_for_health()
    group.wait_for_end()
    twice = world.fault(kind="duplicate", operation="putobject", comment="KEEP")
    group.ctl("switchover", "nocturnal", "--to", HOME, "--yes", "--wait", "60")
    before = word(world)
    world.release(late)
    world.release(twice)
    assert word(world) == before == latch.KEEP
    traffic.stay(HOME)


@pytest.mark.slow
def test_a_person_writes_the_word(group, world, traffic):
    """As bad as an edited record: traffic goes where the service isn't, and somebody is told."""
    world.control("POST", f"/buckets/{latch.BUCKET}", {"key": latch.KEY, "text": f"{latch.EVICT}\n"})
    traffic.wait_for(OTHER)
    noctua.wait_until(lambda: group.ctl("ready", "nocturnal", check=False).returncode != 0, 30, "not ready")

"""Moves during which a region fails or recovers: where the users, the lease and a store end up."""

import contextlib
import json
import time

import noctua
import pytest
from conftest import running_group, running_world
from sick_service import SickService

pytestmark = pytest.mark.slow

EAST, WEST, EU = noctua.REGIONS
APP = "deployments/nocturnal/app"
LEASE_S = 1
LEASE = f"      lease: {LEASE_S}s\n"
RUNBOOK = """    before_switch: prepare
    runbooks:
      prepare:
        steps:
          - run: store.sh copy
          - run: store.sh promote
"""
# At its end, a step waits while the file hold-STEP-REGION exists, and then fails if fail-STEP-KIND exists. With the
# file `stubborn`, a step that gets SIGTERM works on for three seconds. The folder `writable` has a file for each
# region whose store takes writes. With the file `unreachable`, a promotion leaves the old region's store as it is.
PROGRAM = """#!/bin/sh
cd {directory}
[ -e stubborn ] && trap 'sleep 3; touch "writable/$NOCTUA_TO"; echo "stopped $NOCTUA_TO" >> steps; exit 1' TERM
if [ $1 = promote ]; then [ -e unreachable ] || rm -f "writable/$NOCTUA_FROM"; touch "writable/$NOCTUA_TO"; fi
echo "$NOCTUA_MOVE_KIND" > kind-$NOCTUA_TO
echo "$1 $NOCTUA_TO" >> steps
while [ -e hold-$1-$NOCTUA_TO ]; do sleep 0.1; done
[ ! -e fail-$1-$NOCTUA_MOVE_KIND ]
"""


class Store:
    """A data store that the runbook `prepare` promotes. At first it is writable in the east."""

    def __init__(self, directory):
        self.directory = directory
        self.unreachable = directory / "unreachable"
        (directory / "writable").mkdir(parents=True)
        (directory / "writable" / EAST).touch()
        (directory / "steps").touch()
        (directory / "bin").mkdir()
        program = directory / "bin" / "store.sh"
        program.write_text(PROGRAM.format(directory=directory))
        program.chmod(0o755)
        self.config = f"programs: {program.parent}"

    def writable(self):
        return sorted(path.name for path in (self.directory / "writable").iterdir())

    def steps(self):
        return (self.directory / "steps").read_text().splitlines()

    def hold(self, step):
        (self.directory / f"hold-{step}-{WEST}").touch()

    def fail(self, step, move_kind):
        (self.directory / f"fail-{step}-{move_kind}").touch()

    def wait_for(self, step):
        noctua.wait_until(lambda: f"{step} {WEST}" in self.steps(), 40, f"the runbook is at `{step}`")

    def release(self):
        for path in self.directory.glob("hold-*"):
            path.unlink()


@contextlib.contextmanager
def staged(tmp_path, *world_arguments):
    """A group without a spec, whose nodes can run the programs of `group.store`."""
    store = Store(tmp_path / "store")
    with running_world(tmp_path / "world", *world_arguments) as world, \
            running_group(tmp_path / "group", world, more=store.config) as group:
        group.store = store
        group.wait_for_level()
        try:
            yield group
        finally:
            store.release()


@pytest.fixture
def group(tmp_path):
    with staged(tmp_path) as group:
        yield group


@pytest.fixture
def clusters(tmp_path):
    with staged(tmp_path, "--kubernetes") as group:
        group.world.kubernetes(EAST, object=APP, create={"replicas": 2})
        group.world.kubernetes(WEST, object=APP, create={"replicas": 0})
        yield group


def capacity(ready_within):
    return f"""    capacity:
      app:
        kubernetes: {{cluster: eks/nocturnal, namespace: nocturnal, deployment: app}}
        replicas: 2
        ready_within: {ready_within}
"""


def cold(spec):
    return spec.replace("        rise: 2\n", "        rise: 2\n        standby: skip\n").replace(
        "        replicas: 2\n", "        replicas: 2\n        standby: 0\n")


def with_errors(service, group, **settings):
    """`fall` is so high that a share of failures never makes a region down."""
    return service.spec(group, "15% in 12s", **settings).replace("fall: 3", "fall: 10")


def serve(group, spec, regions=(EAST, WEST)):
    group.apply_spec(spec)
    group.adopt()
    group.wait_for_health(regions=regions)


def wait_for_move(group):
    """The move that follows the adoption."""
    noctua.wait_until(lambda: group.polled_service()["epoch"] > 1, 40, "a move is decided")


def phase_of(group, step):
    return next(s["phase"] for s in group.execution()["steps"] if s["name"] == step)


def wait_for_lease(group, region, seconds=10):
    path = f"/services/nocturnal/regions/{region}/lease"
    noctua.wait_until(lambda: group.nodes["n3"].get(path)[0] == 200, seconds, f"{region} holds the lease")


def stays(condition, seconds):
    """For what must not happen: the condition is true whenever it is asked within this time."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert condition()
        time.sleep(0.1)


def assert_undone(group):
    undo = group.wait_for_end(60, epoch=3)
    assert (undo["to"], undo["result"]) == (EAST, "done")
    wait_for_lease(group, EAST)
    assert group.store.writable() == [EAST]
    assert group.world.dig() == [noctua.ADDRESSES[EAST]]
    assert {event["to"] for event in group.events("switch")} == {EAST}


def test_a_switchover_is_undone_when_its_destination_dies(group):
    serve(group, group.spec_text(extra=LEASE + RUNBOOK))
    group.store.hold("promote")
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    group.store.wait_for("promote")
    assert group.store.writable() == [WEST]
    group.world.region(WEST, "refuse")
    noctua.wait_until(lambda: group.votes(WEST).get("verdict") == "down", 20, "the west is voted down")
    group.store.release()
    assert_undone(group)
    kinds = [(group.store.directory / f"kind-{region}").read_text() for region in (WEST, EAST)]
    assert kinds == ["switchover\n", "undo\n"]


def test_an_undo_waits_for_a_stopped_program_that_works_on(group):
    serve(group, group.spec_text(extra=LEASE + RUNBOOK))
    (group.store.directory / "stubborn").touch()
    group.store.hold("promote")
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    group.store.wait_for("promote")
    group.world.region(WEST, "refuse")
    assert_undone(group)
    assert group.store.steps()[2:] == [f"stopped {WEST}", f"copy {EAST}", f"promote {EAST}"]


def test_a_failover_to_a_cold_standby_that_never_starts_is_undone(clusters):
    group = clusters
    group.world.region(f"{WEST}/http", "status:503")
    serve(group, cold(group.spec_text(extra=LEASE + capacity("10s") + RUNBOOK)), regions=[EAST])
    group.world.region(f"{EAST}/http", "status:503")
    group.store.wait_for("copy")
    group.world.region(f"{EAST}/http", "up")
    assert_undone(group)


def test_a_pause_holds_the_runbook_between_two_steps(group):
    serve(group, group.spec_text(extra=RUNBOOK))
    group.store.hold("copy")
    group.world.region(EAST, "refuse")
    group.store.wait_for("copy")
    group.ctl("pause", "nocturnal", "--reason", "let me look first")
    group.store.release()
    noctua.wait_until(lambda: group.ask("runs")["runs"][0]["steps"][0]["phase"] == "done", 20, "the copy is done")
    stays(lambda: group.store.steps() == [f"copy {WEST}"], 2)
    group.ctl("resume", "nocturnal")
    group.wait_for_active(WEST)
    assert group.store.writable() == [WEST]


def test_the_way_home_makes_the_other_store_read_only_after_a_repair(group):
    serve(group, group.spec_text(extra=LEASE + RUNBOOK))
    group.store.hold("promote")
    group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    group.store.wait_for("promote")
    group.ctl("cancel", "nocturnal", "--reason", "wrong day")
    group.wait_for_end()
    group.ctl("repair", "nocturnal", "--reason", "tidy up", "--yes")
    group.wait_for_end(epoch=3)
    group.ctl("switchover", "nocturnal", "--to", EAST, "--yes")
    assert group.wait_for_end(epoch=4)["result"] == "done"
    assert group.store.writable() == [EAST]
    wait_for_lease(group, EAST)


def test_records_that_waited_for_route_53_do_not_follow_to_a_dead_region(group):
    serve(group, group.spec_text(cooldown="30m"))
    outage = group.world.fault(kind="dead")
    group.world.region(EAST, "refuse")
    group.wait_for_active(WEST)
    group.world.region(EAST, "up")
    group.world.region(WEST, "refuse")
    group.wait_for_active(EAST)
    group.world.release(outage)
    assert group.wait_for_end(60)["result"] == "done"
    assert group.world.dig() == [noctua.ADDRESSES[EAST]]
    assert noctua.ADDRESSES[WEST] not in json.dumps(group.world.effects())


def test_a_region_with_errors_keeps_its_lease_until_the_copies_are_ready(clusters):
    group = clusters
    with SickService() as service:
        serve(group, with_errors(service, group, extra=LEASE + capacity("3m")))
        group.world.kubernetes(WEST, object=APP, controller_ms=-1)
        service.percent[EAST] = 40
        wait_for_move(group)
        stays(lambda: phase_of(group, "lease") == "waiting", 2 * LEASE_S)
        wait_for_lease(group, EAST)
        assert phase_of(group, "lease") == "waiting"
        group.world.kubernetes(WEST, object=APP, controller_ms=10)
        wait_for_lease(group, WEST, 40)


def test_errors_try_a_cold_standby_that_does_not_start_only_once(clusters):
    group = clusters
    with SickService() as service:
        service.percent[WEST] = 100
        spec = with_errors(service, group, cooldown="30m", extra=LEASE + capacity("10s"))
        serve(group, cold(spec), regions=[EAST])
        service.percent[EAST] = 40
        wait_for_move(group)
        move = group.wait_for_end(epoch=2)
        assert move["result"] == "cancelled"
        started = [event["subject"] for event in group.events("intent")]
        assert "capacity" in started and "lease" not in started
        wait_for_lease(group, EAST)
        noctua.wait_until(lambda: group.ask("explain", "nocturnal")["failing"] == ["target_healthy"], 30,
                          "the errors are confirmed again, and only the standby blocks a second try")
        assert f"{WEST} didn't pass its checks within ready_within" in group.ctl("explain", "nocturnal").stdout
        stays(lambda: group.service()["epoch"] == 2, 2)


def test_a_failover_is_redirected_when_its_destination_dies_too(tmp_path):
    addresses = {**noctua.ADDRESSES, EU: "192.0.2.3"}
    with staged(tmp_path, "--region", EU) as group:
        spec = group.spec_text(extra=LEASE + RUNBOOK).replace("{role: witness}", "{}")
        spec = spec.replace(f"targets: [{WEST}]", f"targets: [{WEST}, {EU}]")
        spec = spec.replace("        url:\n", f"        url:\n          {EU}: {group.world.service_url(EU)}\n")
        spec = spec.replace("          values:\n", f"          values:\n            {EU}: [{addresses[EU]}]\n")
        serve(group, spec, regions=addresses)
        group.store.hold("copy")
        group.world.region(EAST, "refuse")
        group.store.wait_for("copy")
        group.world.region(WEST, "refuse")
        assert group.wait_for_end(epoch=3)["result"] == "done"
        wait_for_lease(group, EU)
        assert group.world.dig() == [addresses[EU]]
        assert group.store.writable() == [EU]

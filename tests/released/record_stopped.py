"""Makes the folder `stopped` of a release, for record.py: a whole group after a short life, and its targets."""

import contextlib
import json
import os
import shutil

import latch
import name_servers
import noctua
import recorded
from moving_set import EAST, OUTLASTS_ELECTIONS, WEST, knows_all, section, steps
from noctua import wait_until

RUNBOOKS = "    runbooks:\n      careful: [{approve: May it go on?}, {wait: 1s}]\n"


def spec(scene):
    """`nocturnal` has records in Route 53, a latch, a replica set and a runbook. `shop` has copies and an own zone."""
    shop = f"""  shop:
    mode: advise
    home: {EAST}
    targets: [{WEST}]
    checks:
      api:
        url: {{{EAST}: "{scene.world.service_url(EAST)}", {WEST}: "{scene.world.service_url(WEST)}"}}
        interval: 1s
        timeout: 900ms
    capacity:
      app:
        kubernetes: {{cluster: eks/nocturnal, namespace: shop, deployment: app}}
        replicas: 4
        standby: 1
    dns:
      zone: {recorded.OWN_ZONE}
      server: {recorded.OWN_SERVER}
      server_region: outside
      key: file:noctua.key
      records:
        shop.{recorded.OWN_ZONE}: {{type: A, values: {json.dumps(noctua.ADDRESSES)}}}
"""
    mongo = section(scene.replica_set, OUTLASTS_ELECTIONS, interval_ms=1000)
    text = scene.group.spec_text(confirm="10m", extra=mongo + RUNBOOKS + shop)
    return latch.in_spec(text.replace("interval: 200ms", "interval: 1s").replace("timeout: 150ms", "timeout: 900ms"))


def adopt_and_move(scene):
    group, world = scene.group, scene.world
    for region, replicas in ((EAST, 4), (WEST, 1)):
        world.kubernetes(region, object=recorded.APP, create={"replicas": replicas})
    latch.make_bucket(world)
    group.start().wait_for_level()
    group.apply_spec(spec(scene))
    wait_until(lambda: knows_all(group), 60, "the set is known")
    for name in ("nocturnal", "shop"):
        group.adopt(name)
        group.wait_for_health(60, name)
    latch.arm(world, latch.make_named_checks(world))
    for name in ("nocturnal", "shop"):
        recorded.switch_over(group, name, WEST, "--reason", "drill", "--wait", "60")
    scene.scale(EAST, 1)


def run_twice(group):
    """The first run ends, and the second waits for a person."""
    def run_until_it_asks(count):
        group.ctl("run", "nocturnal", "careful", "--yes", "--reason", f"INC-{count}")
        wait_until(lambda: len(group.events("run-asks")) == count, 30, "the run asks")

    run_until_it_asks(1)
    group.ctl("runs", "approve", group.ask("runs")["runs"][0]["number"])
    wait_until(lambda: group.events("run-ended"), 30, "the run ends")
    run_until_it_asks(2)


def begin_moves(scene):
    """One has switched, and its change of the records is in doubt. The other waits for copies before its switch.
    That one is a failover, because a switchover is given up when it has waited for some minutes."""
    def only_records_are_left():
        return [name for name, phase in steps(group.execution()).items() if phase != "done"] == ["dns"]

    group = scene.group
    recorded.switch_over(group, "nocturnal", EAST, "--reason", "drill")
    wait_until(lambda: scene.world.faults()[0]["held"] and only_records_are_left(), 60, "the change hangs")
    scene.world.kubernetes(EAST, ready_ms=-1)
    group.ctl("failover", "shop", "--to", EAST, "--yes", "--reason", "drill")
    wait_until(lambda: scene.deployment(EAST)["spec"]["replicas"] == 4, 30, "the copies are asked for")
    wait_until(lambda: group.execution("shop")["course"]["waits_for"] == "copies", 30, "the move waits for them")


def shorten_open_segments(raft):
    for segment in raft.glob("open-*"):  # 8 MiB each, nearly all of it zeros
        os.truncate(segment, len(segment.read_bytes().rstrip(b"\0")) // 4096 * 4096 + 8192)


def record(directory, target):
    target.mkdir()
    with name_servers.own_network(), contextlib.ExitStack() as stack:
        scene = recorded.Scene(directory, stack)
        group = scene.group
        adopt_and_move(scene)
        run_twice(group)
        with scene.records_held():
            begin_moves(scene)
            (target / "shown.json").write_text(json.dumps(recorded.shown(group)) + "\n")
            group.ctl("backup", target / "backup")
            index = group.leaders_status()["applied_index"]
            wait_until(lambda: group.nodes["n1"].status()["applied_index"] >= index, 20, "n1 has caught up")
            group.nodes["n3"].kill()
            scene.end_group()
            (target / "targets.json").write_text(json.dumps(scene.targets()) + "\n")
    for node in group.nodes.values():
        shutil.copytree(node.directory / "data", target / node.name)
        shorten_open_segments(target / node.name / "raft")

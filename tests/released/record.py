"""Makes tests/released/VERSION.LEVEL: what a node of this version has on disk after a full life. README.md.

One group lives through every kind of event that people and outages bring about, and is stopped in the
middle of a move. It is the log that counts: nothing is asserted here but that each scene took place.
record_stopped.py adds a second group with a short life, of which everything is kept."""

import concurrent.futures
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
INTEGRATION = HERE.parent / "integration"
sys.path[:0] = map(str, [HERE, HERE.parent / "support", INTEGRATION, *sorted(INTEGRATION.glob("[a-z]*/"))])

import mongod  # noqa: E402
import noctua  # noqa: E402
import record_stopped  # noqa: E402
import recorded  # noqa: E402
from conftest import running_world  # noqa: E402
from test_damage import flip  # noqa: E402
from test_damaged_state import snapshots  # noqa: E402
from test_early_raise import APP, SPEC as EARLY_RAISE  # noqa: E402
from test_members import join, newcomer  # noqa: E402
from test_mongo_forced import forced, lose_the_majority, readmit, survivors  # noqa: E402
from test_mongo_move import EAST, FIVE, WEST, knows_all, section  # noqa: E402
from test_people import begin_and_hold, clear  # noqa: E402
from test_targets import RECORDS, record_sets  # noqa: E402
from test_tries import CAPACITY, run_try  # noqa: E402
from test_watched import PRIMARY, PROGRAM, SPEC as WATCHED, STANDBY, wait_for_row, write_scripts  # noqa: E402

VERSION = re.search(r"^  version: '(.*)'", (ROOT / "meson.build").read_text(), re.M)[1]
TARGET = HERE / f"{VERSION}.{noctua.FEATURE_LEVEL}"
CLUSTER = "test-group"  # of tests/unit/replica/group.h, which runs the nodes again
# Never adopted: only its declaration counts.
DECLARED = f"""  declared:
    owner: web
    mode: advise
    home: {EAST}
    checks:
      tls: {{url: "https://127.0.0.1:9/$region", expect: [200, 300-399], match: fine, interval: 10s,
            insecure: true, critical: false, standby: skip, server_name: www.{noctua.DOMAIN}}}
      port: {{url: {{{EAST}: "tcp://127.0.0.1:9", {WEST}: "tcp://127.0.0.1:10"}}, interval: 5s,
             keep_alive: false}}
    policy: {{lease: 15s}}
    objectives: {{api.rto: 5m}}
"""


def with_records(text):
    return text.replace(f"        {noctua.DOMAIN}:\n", f"{RECORDS}        {noctua.DOMAIN}:\n")


def spec(group, replica_set, **settings):
    return with_records(group.spec_text(extra=section(replica_set) + DECLARED, **settings))


def wait_for_event(group, kind, count=1):
    noctua.wait_until(lambda: len(group.events(kind)) >= count, 60, f"{count} events '{kind}'")


def fall(group, world, region):
    group.wait_for_health()
    world.region(region, "refuse")


def switch_over(group, to, *more):
    recorded.switch_over(group, "nocturnal", to, *more)


def modes(group, replica_set, world):
    """Observe, advise (rejected, then approved), auto."""
    group.apply_spec(spec(group, replica_set, mode="observe"))
    noctua.wait_until(lambda: knows_all(group), 60, "the set is known")
    group.adopt()
    fall(group, world, EAST)
    wait_for_event(group, "would-have")
    world.region(EAST, "up")
    wait_for_event(group, "unsuspect")
    group.apply_spec(spec(group, replica_set, mode="advise"))
    fall(group, world, EAST)
    wait_for_event(group, "approval-wanted")
    group.ctl("reject", "nocturnal", "--reason", "a test of the alarm")
    world.region(EAST, "up")
    wait_for_event(group, "unsuspect", 2)
    fall(group, world, EAST)
    wait_for_event(group, "approval-wanted", 2)
    group.ctl("approve", "nocturnal", "--to", WEST, "--reason", "INC-1")
    group.wait_for_active(WEST)
    group.wait_for_end()
    world.region(EAST, "up")
    group.apply_spec(spec(group, replica_set, mode="auto", cooldown="1s"))
    fall(group, world, WEST)
    group.wait_for_active(EAST)
    group.wait_for_end()
    world.region(WEST, "up")


def suspicions(group, replica_set, world):
    """That end for other reasons than health."""
    group.apply_spec(spec(group, replica_set, confirm="1m"))
    fall(group, world, EAST)
    wait_for_event(group, "suspect", len(group.events("suspect")) + 1)
    group.apply_spec(spec(group, replica_set, cooldown="1s"))
    group.ctl("veto", "nocturnal", "--reason", "it stays where it is")
    wait_for_event(group, "blocked")
    group.ctl("maintenance", EAST, "--for", "30m", "--reason", "new switches")
    group.ctl("unmaintenance", EAST)
    world.region(EAST, "up")
    group.ctl("unveto", "nocturnal")


def overrides(group, world):
    """Veto and pause hold a move; one ends by itself."""
    group.ctl("veto", "nocturnal", "--for", "1h", "--reason", "bad deploy")
    fall(group, world, EAST)
    wait_for_event(group, "blocked", len(group.events("blocked")) + 1)
    group.ctl("pause", "--all", "--for", "5s", "--reason", "let me look")
    group.ctl("unveto", "nocturnal", "--reason", "it was something else")
    group.wait_for_active(WEST)
    group.wait_for_end()
    world.region(EAST, "up")


def people(group, world):
    """Moves that are cancelled, released, refused."""
    for phase, words in (("switched", ["cancel", "nocturnal"]),
                         ("attempted", ["release", "nocturnal", "--step", "dns"])):
        group.wait_for_health()
        epoch, active, _, undo = begin_and_hold(group, world, phase)
        busy = group.ctl("failover", "nocturnal", "--to", active, "--yes", check=False)
        assert busy.returncode == 3, busy
        group.ctl(*words, "--reason", "it never answers")
        group.wait_for_end(epoch=epoch)
        undo()
        clear(world)
        group.wait_for_health()
        switch_over(group, active, "--wait", "60")
    group.ctl("repair", "nocturnal", "--yes", "--wait", "30", "--reason", "INC-2")
    group.ctl("release", "--service", "nocturnal", "--yes", "--wait", "30", "--reason", "leaving")
    group.ctl("adopt", "nocturnal", "--yes", "--wait", "30", "--reason", "back")


def tried(group, replica_set, world):
    """A try fails, and the next one passes."""
    standby = WEST if group.service()["active"] == EAST else EAST
    group.apply_spec(spec(group, replica_set, cooldown="1s").replace("  declared:\n", CAPACITY + "  declared:\n"))
    noctua.wait_until(lambda: group.ctl("capacity", "nocturnal", "--standby", "--yes", "--wait", "30",
                                        check=False).returncode == 0, 60, "the standby is lowered")
    world.region(f"{standby}/http", "status:503")
    noctua.wait_until(lambda: group.votes(standby).get("verdict") == "down", 30, "the standby is seen down")
    assert run_try(group, "--wait")[0] != 0
    world.region(f"{standby}/http", "up")
    assert run_try(group, "--wait")[0] == 0


def quorum_lost(group, replica_set):
    """The lease runs out meanwhile, which counts as an outage."""
    text = spec(group, replica_set, cooldown="1s")
    group.apply_spec(text.replace("      confirm:", "      lease: 2s\n      confirm:"))
    for name in ("n2", "n3"):
        group.nodes[name].kill()
    time.sleep(15)
    group.revive()
    noctua.wait_until(lambda: "quorum" in group.ctl("report", check=False).stdout, 60, "the outage is recorded")


def removed(group):
    node = newcomer(group)
    node.write_config(threshold=1000000)
    join(group, node)
    group.ctl("nodes", "remove", node.name)
    noctua.wait_until(lambda: group.ask("nodes")["quorum"]["total"] == 3, 30, "the node is out")
    group.nodes.pop(node.name).terminate()


def runbooks(group, replica_set):
    """One run ends, and one still waits for a person. The capacity keeps the tries' result in the state."""
    steps = CAPACITY + "    runbooks:\n      careful:\n        - approve: Has the team been told?\n        - wait: 1s\n"
    group.apply_spec(spec(group, replica_set, cooldown="1s").replace("  declared:\n", steps + "  declared:\n"))
    asked = len(group.events("run-asks"))
    group.ctl("run", "nocturnal", "careful", "--yes", "--reason", "INC-3")
    wait_for_event(group, "run-asks", asked + 1)
    ended = len(group.events("run-ended"))
    group.ctl("runs", "approve", str(group.ask("runs")["runs"][0]["number"]))
    wait_for_event(group, "run-ended", ended + 1)
    group.ctl("run", "nocturnal", "careful", "--yes")


def combined(group, replica_set, world):
    """A failover with `errors`, a lease and a runbook before its switch; then a repair, and the way back."""
    steps = "    before_switch: prepare\n    runbooks:\n      prepare: [{wait: 1s}]\n"
    text = spec(group, replica_set, cooldown="1s").replace("  declared:\n", steps + "  declared:\n")
    text = text.replace("      confirm:", "      foreign_change: repair\n      lease: 5s\n      confirm:")
    group.apply_spec(text.replace("        expect: 200\n", "        expect: 200\n        errors: 50% in 2m\n"))
    active = group.service()["active"]
    fall(group, world, active)
    group.wait_for_active(WEST if active == EAST else EAST)
    epoch = group.wait_for_end()["epoch"]
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "Type": "A", "TTL": 60, "Values": [noctua.ADDRESSES[active]]}})
    group.wait_for_end(120, epoch=epoch + 1)
    world.region(active, "up")
    group.wait_for_health()
    switch_over(group, active, "--wait", "60")


def undone(group, replica_set, world):
    """The standby is raised early. It dies while the failover runs its runbook, and the old region returns."""
    for region in (EAST, WEST):
        world.kubernetes(region, object=APP, create={"replicas": 6 if region == group.service()["active"] else 2})
    steps = "    before_switch: prepare\n    runbooks:\n      prepare: [{wait: 15s}]\n"
    text = group.spec_text(confirm="3s", extra=EARLY_RAISE + section(replica_set) + steps + DECLARED)
    group.apply_spec(with_records(text))
    noctua.wait_until(lambda: group.detail()["capacity"][0]["wanted"] == 6, 30, "the copies were counted")
    active, epoch, runs = group.service()["active"], group.service()["epoch"], len(group.events("run"))
    standby = WEST if active == EAST else EAST
    fall(group, world, active)
    wait_for_event(group, "raising")
    wait_for_event(group, "run", runs + 1)
    world.region(active, "up")
    world.region(standby, "refuse")
    assert group.wait_for_end(120, epoch=epoch + 2)["to"] == active
    world.region(standby, "up")


def watched(group, replica_set, world):
    """A failover promotes a watched database, while `public_url` fails. Then the way back."""
    url = "    public_url: {url: 'http://127.0.0.1:9/', record: none}\n"
    active = group.service()["active"]
    standby = WEST if active == EAST else EAST
    swap = f"mv {EAST} swapped; mv {WEST} {EAST}; mv swapped {WEST}"
    primary = PRIMARY.replace(f'"{WEST}"', f'"{EAST}", "{WEST}"')
    write_scripts(group, **{active: primary, standby: STANDBY}, promote=swap)
    group.apply_spec(spec(group, replica_set, cooldown="1s").replace("  declared:\n", WATCHED + url + "  declared:\n"))
    wait_for_row(group, standby, lambda row: row["lag_ms"] == 0)
    fall(group, world, active)
    group.wait_for_active(standby)
    group.wait_for_end()
    world.region(active, "up")
    group.wait_for_health()
    switch_over(group, active, "--wait", "60")


def missed(group, replica_set):
    """A scheduled run still waits for a person when the next two are due."""
    steps = "    runbooks:\n      often: {every: 1m, steps: [{approve: May it go on?}]}\n"
    group.apply_spec(spec(group, replica_set, cooldown="1s").replace("  declared:\n", steps + "  declared:\n"))
    for count, waits_s in ((1, 125), (2, 0)):
        noctua.wait_until(lambda: len(group.events("run-asks")) == count, 90, "a run asks")
        time.sleep(waits_s)
        group.ctl("runs", "abort", str(group.ask("runs")["runs"][0]["number"]), "--reason", "nobody answers")
    wait_for_event(group, "run-missed")


def damaged(group):
    node = group.nodes["n3"]
    noctua.wait_until(lambda: snapshots(node), 30, "n3 has a snapshot")
    node.terminate()
    flip(snapshots(node)[-1], 1000)
    node.has_damage = True
    node.start()
    wait_for_event(group, "damaged")


def refused(group):
    """What the leader lets through, and the log refuses: too late, or done before."""
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        region = group.service()["active"]
        to = WEST if region == EAST else EAST
        words = ["switchover", "nocturnal", "--to", to, "--yes", "--reason", "drill"]
        list(pool.map(lambda _: group.ctl(*words, check=False), range(4)))
    group.wait_for_end()
    name = f"{group.ask('status')['applied_index']}-{'ab' * 16}"
    for _ in range(2):
        group.ctl("veto", "nocturnal", "--reason", "once", "--id", name, check=False)
    for _ in range(2):
        group.ctl("unveto", "nocturnal", check=False)
    for verb in ("cancel", "reject", "approve"):
        group.ctl(verb, "nocturnal", "--reason", "nothing is open", check=False)


def write_later_fence(world):
    sets = world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]
    fence = next(r for r in sets if r["Name"].startswith("_noctua-"))
    later = re.sub(r"/(\d+)\.", lambda m: f"/{int(m[1]) + 1}.", fence["Values"][0])
    world.edit({"set": {**fence, "Values": [later]}})


def take_back(group, count, region):
    wait_for_event(group, "superseded", count)
    group.ctl("adopt", "nocturnal", "--take-back", "--to", region, "--yes", "--wait", "30", "--reason", "a mistake")


def recovered_elsewhere(group, world):
    """Somebody's later incarnation has been at the zone, during a move and between moves. Each time the group gives
    the service up, and a person takes it back."""
    group.wait_for_health()
    _, active, _, undo = begin_and_hold(group, world, "attempted")
    write_later_fence(world)
    undo()
    clear(world)
    group.wait_for_end()
    take_back(group, 1, active)
    write_later_fence(world)
    take_back(group, 2, active)


def leaders(group, world):
    """Leaders die; one of them between its decision and the first step."""
    active = group.service()["active"]
    group.arm("before-intent")
    fall(group, world, active)
    group.wait_for_victim().start()
    wait_for_event(group, "lapsed")
    group.wait_for_active(WEST if active == EAST else EAST)
    group.wait_for_end()
    world.region(active, "up")
    for _ in range(2):
        leader = group.wait_for_leader()
        leader.kill()
        group.wait_for_leader(besides=(leader.name,))
        wait_for_event(group, "expire")
        leader.start()
    noctua.wait_until(lambda: group.ask("nodes")["quorum"]["seen"] == 3, 30, "all are there")


def majority_lost(group, replica_set, world):
    """A forced config leaves three members out; one comes back."""
    group.ctl("failover", "nocturnal", "--to", EAST, "--yes", "--wait", "60", check=False)
    group.wait_for_active(EAST)
    group.wait_for_end()
    group.wait_for_health()
    lose_the_majority(group, replica_set, world)
    forced(group, "--wait", "120")
    back = next(m for m in replica_set.members if m not in survivors(replica_set))
    back.start()
    readmit(group, replica_set, back)
    world.region(EAST, "up")


def last_log_index(group):
    """Of all nodes, by what each says when it starts."""
    found = [e["last_log_index"] for n in group.nodes.values() for e in n.events()
             if e.get("event") == "replica_started"]
    return max(found)


def stop(group):
    complaints = group.end()
    assert not complaints, complaints


def test_record(tmp_path):
    assert not TARGET.exists(), f"{TARGET.name} is released: first raise `version` in meson.build"
    record_stopped.record(tmp_path / "short", tmp_path / "stopped")
    with (running_world(tmp_path / "world", "--kubernetes") as world,
          mongod.running(tmp_path / "set", "world-4.4", FIVE) as replica_set):
        world.edit({"changes": [{"set": s} for s in record_sets()]})
        program = tmp_path / "bin" / "db.sh"
        program.parent.mkdir(mode=0o755)
        program.write_text(PROGRAM.format(tmp_path / "group"))
        program.chmod(0o755)
        group = noctua.Group(tmp_path / "group", world, cluster=CLUSTER).make(
            threshold=1000000, inspect="1s", more=f"programs: {program.parent}")
        group.with_test_points()
        try:
            group.start()
            modes(group, replica_set, world)
            suspicions(group, replica_set, world)
            overrides(group, world)
            people(group, world)
            combined(group, replica_set, world)
            undone(group, replica_set, world)
            watched(group, replica_set, world)
            missed(group, replica_set)
            quorum_lost(group, replica_set)
            removed(group)
            tried(group, replica_set, world)
            runbooks(group, replica_set)
            refused(group)
            leaders(group, world)
            recovered_elsewhere(group, world)
            majority_lost(group, replica_set, world)
            # A snapshot soon, and the whole log before it.
            stop(group)
            group.start()
            stop(group)
            for node in group.nodes.values():
                node.write_config(threshold=last_log_index(group) + 10)
            group.start()
            group.wait_for_health()
            # In the snapshot: a debt, and a move that can't settle it yet.
            epoch, active, _, _ = begin_and_hold(group, world, "attempted")
            group.ctl("release", "nocturnal", "--step", "dns", "--reason", "it never answers")
            group.wait_for_end(epoch=epoch)
            switch_over(group, active)
            group.ctl("veto", "--all", "--reason", "until it is over")
            node = group.nodes["n1"]
            noctua.wait_until(lambda: group.ctl("pause", "declared", "--reason", "x") and list(
                (node.directory / "data" / "raft").glob("snapshot-*.meta")), 30, "a snapshot")
            damaged(group)
            group.ctl("resume", "declared")
            group.ctl("backup", group.directory / "backup")
            last = group.ask("status")["applied_index"]
        finally:
            stop(group)
        kinds = {e["kind"] for e in group.events(*EVENTS)}
        print("never happened:", *sorted(set(EVENTS) - kinds - {"recovered", "halt", "halt-end"}))
        keep(group, last)
    shutil.copytree(tmp_path / "stopped", TARGET / "stopped")


EVENTS = re.findall(r'^    X\(\w+, "([a-z-]+)",',
                    (ROOT / "coordinator/core/include/core/state.h").read_text(), re.M)


def keep(group, last):
    """The log of one node, and what tells the nodes apart."""
    TARGET.mkdir()
    data = group.nodes["n1"].directory / "data"
    shutil.copytree(data / "raft", TARGET / "raft")
    record_stopped.shorten_open_segments(TARGET / "raft")
    shutil.copy(data / "high-water", TARGET)
    for name, node in group.nodes.items():
        shutil.copy(node.directory / "data" / "meta", TARGET / f"meta-{name}")
    shutil.copyfile(group.directory / "backup", TARGET / "backup")
    shutil.copy(ROOT / "proto" / "noctua.proto", TARGET)
    with open(TARGET / "commit", "w", encoding="ascii") as commit:
        subprocess.run(["git", "-C", HERE, "rev-parse", "HEAD"], stdout=commit, check=True)
    program = noctua.BUILD / "tests" / "unit" / "replica" / "test-replica-released"
    subprocess.run([program, "--record", TARGET, str(last)], check=True)

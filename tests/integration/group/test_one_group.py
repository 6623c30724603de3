"""After `noctuad recover` or `restore`, only one group acts, also if the old nodes live on or somebody made a mistake.
Most tests use groups of one node that can't reach each other, and share only the zone."""

import contextlib
import json
import re
import shutil
import subprocess
import time

import manual
import noctua
import pytest
from conftest import serve
from links import Network
from noctua import ADDRESSES, wait_until
from test_adopt_all import adopt_all, restore, start_anew, started, switch_over, type_in, world_with
from test_evacuate import names, spec
from test_members import newcomer
from test_recover import by_number, ends_as_old, number_of

EAST, WEST, _ = noctua.REGIONS
[TAKE_BACK] = manual.examples(manual.section(manual.read("topics/old-groups.md"), "Undo a mistaken recovery"), "sh")
LEASE = "      lease: 1s\n"
pytestmark = pytest.mark.slow


def answer(node, region, what="lease"):
    return node.get(f"/services/nocturnal/regions/{region}/{what}")


def epoch_in(node, region):
    return json.loads(wait_until(lambda: (got := answer(node, region))[0] == 200 and got[1], 30, "a lease"))["epoch"]


def fail_over(group, **options):
    group.ctl("failover", "nocturnal", "--to", WEST, "--skip", "target_healthy", "--reason", "east is gone", "--yes",
              "--wait", "40", **options)


def without_dns(text):
    return re.sub(r"(?s)    dns:\n.*?(?=    policy:)", "    dns: none\n", text)


@contextlib.contextmanager
def restored_elsewhere(tmp_path, world, backup):
    other = noctua.Group(tmp_path / "other", world, [WEST]).make(inspect="500ms")
    try:
        shutil.rmtree(other.nodes["n1"].directory / "data")
        start_anew(other.nodes["n1"], "restore", backup)
        yield other
    finally:
        complaints = other.end()
    assert not complaints


def test_an_old_majority_gives_the_service_up_at_the_new_fence(tmp_path, world):
    networks, promoted = [], tmp_path / "promoted"

    def prepare(group):
        networks.append(Network(group))
        programs = group.directory / "programs"
        programs.mkdir(mode=0o755)
        (programs / "promote").write_text(f'#!/bin/sh\necho "$NOCTUA_TO" >>{promoted}\n')
        (programs / "promote").chmod(0o755)
        for node in group.nodes.values():
            text = node.config.read_text().replace("every: 60s", "every: 500ms")
            node.config.write_text(text + f"programs: {programs}\n")

    with started(tmp_path, world, prepare=prepare) as group:
        serve(group, extra=LEASE + "    before_switch: promote\n    runbooks:\n      promote: [{run: promote}]\n")
        new, old = group.nodes["n2"], {"nodes": ["n1", "n3"]}
        new.wait_to_route_to(EAST)
        networks[0].isolate("n2")
        new.terminate()
        start_anew(new, "recover")
        group.nodes["n1"].wait_for_log("state_event", kind="expire")
        # Until the adoption, nothing stops the old group. The adoption follows what it has done.
        switch_over(group, WEST, **old)
        assert answer(new, EAST)[0] == answer(new, WEST)[0] == 503
        assert adopt_all(group, nodes=["n2"])["nocturnal"]["to"] == WEST
        group.wait_for_end(nodes=["n2"])
        effects = world.effects()

        wait_until(lambda: "has taken over nocturnal" in group.ask("status", **old)["summary"], 20, "it is given up")
        wait_until(lambda: any(group.nodes[name].logged("alarm", alarm="superseded") for name in old["nodes"]), 20,
                   "the old group pages")
        world.region(WEST, "refuse")
        for command in (["failover", "--to", EAST, "--reason", "test"], ["repair"], ["adopt", "--to", WEST]):
            done = group.ctl(*command, "nocturnal", "--yes", check=False, **old)
            assert done.returncode == 3 and "a newer group has taken" in done.stderr, done
        for name in old["nodes"]:
            assert {answer(group.nodes[name], region, what)[0] for region in (EAST, WEST)
                    for what in ("lease", "active")} == {503}
        assert world.effects() == effects and promoted.read_text() == WEST + "\n"
        networks[0].heal()
        for name in old["nodes"]:
            ends_as_old(group.nodes[name])
        networks[0].end()


@pytest.mark.parametrize("is_frozen", [False, True])
def test_an_old_group_that_returns_reads_each_fence_before_it_grants_the_lease(tmp_path, is_frozen):
    last = f"/services/{names(16)[-1]}/regions/{EAST}/lease"
    with world_with(tmp_path, 16 * [EAST]) as world, started(tmp_path, world, [EAST]) as group:
        old = group.nodes["n1"]
        group.apply_spec(spec(world, 16, dns=True).replace("policy: {", "policy: {lease: 3s, "))
        adopt_all(group)
        wait_until(lambda: old.get(last)[0] == 200, 30, "a lease")
        group.ctl("backup", tmp_path / "backup")
        leave, come_back = (old.stop, old.resume) if is_frozen else (old.terminate, old.start)
        leave()
        with restored_elsewhere(tmp_path, world, tmp_path / "backup") as other:
            adopt_all(other)
            wait_until(lambda: len(world.effects()) == 32, 60, "each service has its new fence")
            time.sleep(5 * is_frozen)  # a shorter pause counts as no absence
            come_back()
            wait_until(old.is_ready, 30, "the old node runs")
            seen = set()
            wait_until(lambda: seen.add(old.get(last)[0]) or len(old.logged("state_event", kind="superseded")) == 16,
                       60, "all are given up")
            assert seen == {503}


def test_a_mistaken_restore_is_taken_back(tmp_path, world):
    with started(tmp_path, world, [EAST], inspect="500ms") as group:
        real = group.nodes["n1"]
        text = group.spec_text(extra="      lease: 3s\n")
        serve(group, text=text.replace("regions:\n", f"regions:\n  {WEST}: {{}}\n"))
        group.ctl("backup", tmp_path / "backup")
        with restored_elsewhere(tmp_path, world, tmp_path / "backup") as other:
            adopt_all(other)
            mistaken = epoch_in(other.nodes["n1"], EAST)
            wait_until(lambda: answer(real, EAST, "active")[0] == 503, 20, "the real group gives the service up")
            assert group.ask("status")["summary_parts"]["command"] == TAKE_BACK.strip()
            assert not real.logged("target_foreign")
            assert "--take-back" in adopt_all(group, 6)["nocturnal"]["command"]

            began = time.monotonic()
            type_in(group, TAKE_BACK)
            assert mistaken < epoch_in(real, EAST) < 2**31 and time.monotonic() - began > 3
            wait_until(lambda: answer(other.nodes["n1"], EAST)[0] == 503, 20, "the other group gives it up")
        group.wait_for_end()
        fail_over(group)
        assert world.dig() == [ADDRESSES[WEST]] and group.ask("status")["automation"] != "halted"


@pytest.mark.parametrize("number", ["lowest", "highest"])
def test_old_nodes_are_asked_and_told_whatever_the_new_node_is_called(tmp_path, world, number):
    """The nodes' numbers come from their names, and decide who dials. The service has no fence."""
    with started(tmp_path, world) as group:
        group.apply_spec(without_dns(group.spec_text(extra=LEASE)))
        group.adopt()
        group.ctl("backup", tmp_path / "backup")
        old = list(group.nodes.values())
        names = sorted((f"n{i}" for i in range(4, 40)), key=lambda name: number_of(group, name))
        new = newcomer(group, name=names[0 if number == "lowest" else -1], region=WEST)
        new.write_config()
        assert by_number(group)[0 if number == "lowest" else -1] is new
        done = new.daemon("restore", tmp_path / "backup", "--yes")
        assert done.returncode == 1 and "is running" in done.stderr and "--try" in done.stderr

        for node in old:
            node.kill()
        start_anew(new, "restore", tmp_path / "backup")
        assert "nothing shows where" in (row := adopt_all(group, 6, nodes=[new.name])["nocturnal"])["why"]
        type_in(group, row["command"], "--wait", "30", nodes=[new.name])
        mistaken = epoch_in(new, EAST)
        for node in old[:2]:
            node.start()
        for node in old[:2]:
            ends_as_old(node)
        new.kill()
        for node in old[:2]:
            ends_as_old(node.start())
        assert "stays stopped" in old[0].daemon("--check-config").stderr

        # The restore was a mistake.
        for node in old[:2]:
            (node.directory / "data/superseded").unlink()
            node.start()
        real = {"nodes": [node.name for node in old[:2]]}
        wait_until(lambda: "has taken over" in group.ctl("status", check=False, **real).stdout, 30, "it is given up")
        type_in(group, adopt_all(group, 6, "--take-back", **real)["nocturnal"]["command"], "--wait", "30", **real)
        assert mistaken < epoch_in(old[0], EAST) < 2**31
        # The real nodes have no snapshot yet, so after a restart only their logs know of that.
        old[1].kill(), old[0].kill()
        old[0].start()
        ends_as_old(new.start())
        assert old[0].running()


def test_a_recovery_that_has_adopted_nothing_yields_and_keeps_its_data(tmp_path, world):
    networks = []
    with started(tmp_path, world, prepare=lambda group: networks.append(Network(group))) as group:
        serve(group)
        working, late = group.nodes["n2"], group.nodes["n3"]
        for node in group.nodes.values():
            node.wait_to_route_to(EAST)
        for node in group.nodes.values():
            node.kill()
        networks[0].isolate("n3")
        start_anew(working, "recover")
        adopt_all(group, nodes=["n2"])
        start_anew(late, "recover")
        networks[0].heal()
        assert late.process.wait(30) == 3 and "Its data is kept" in late.logged("node_failed")[-1]["why"]
        assert answer(working, EAST, "active")[0] == 200
        working.kill()
        wait_until(late.start().is_ready, 30, "n3 can still take over")
        networks[0].end()


@pytest.mark.parametrize("has_fence", [False, True])
def test_epochs_rise_however_often_one_backup_is_restored(tmp_path, world, has_fence):
    with started(tmp_path, world, [EAST]) as group:
        text = group.spec_text(extra=LEASE).replace("regions:\n", f"regions:\n  {WEST}: {{}}\n")
        group.apply_spec(text if has_fence else without_dns(text))
        group.adopt()
        group.ctl("backup", tmp_path / "backup")
        epochs = [epoch_in(group.nodes["n1"], EAST)]
        for region in (EAST, WEST):
            restore(group, tmp_path / "backup")
            group.ctl("adopt", "nocturnal", "--to", region, "--skip", "target_ready", "--reason", "restored", "--yes",
                      "--wait", "30")
            if region == EAST:
                fail_over(group)
            epochs.append(epoch_in(group.nodes["n1"], WEST))
        assert epochs[0] < epochs[1] < epochs[2] < 2**31


def test_large_epochs_go_on_and_an_older_backup_can_join_them(tmp_path, world):
    """0.6.0 gave a recovered group epochs of 13 digits, as the option does. The service has no fence."""
    def restore_and_adopt(backup, *options):
        node.kill()
        shutil.rmtree(node.directory / "data")
        start_anew(node, "restore", tmp_path / backup, *options)
        group.ctl("adopt", "nocturnal", "--to", EAST, "--reason", "restored", "--yes", "--wait", "30")
        return epoch_in(node, EAST)

    with started(tmp_path, world, [EAST]) as group:
        node = group.nodes["n1"]
        group.apply_spec(without_dns(group.spec_text(extra=LEASE)).replace("regions:\n", f"regions:\n  {WEST}: {{}}\n"))
        group.adopt()
        group.ctl("backup", tmp_path / "small")
        began_ms = time.time() * 1000
        first = restore_and_adopt("small", "--large-epochs")
        group.ctl("backup", tmp_path / "large")
        assert began_ms < first < restore_and_adopt("large") < restore_and_adopt("small", "--large-epochs") < 2**53


def test_records_that_are_newer_than_the_backup_get_no_advice_to_repair(tmp_path, world):
    with started(tmp_path, world, [EAST], inspect="500ms") as group:
        text = group.spec_text(mode="advise").replace("regions:\n", f"regions:\n  {WEST}: {{}}\n")
        serve(group, text=text)
        group.ctl("backup", tmp_path / "backup")
        newer = text.replace(f"[{ADDRESSES[EAST]}]", "[192.0.2.11]")
        group.apply_spec(newer)
        group.ctl("repair", "nocturnal", "--reason", "new load balancer", "--yes", "--wait", "30")
        restore(group, tmp_path / "backup")
        group.apply_spec(text.replace("confirm: 1s", "confirm: 2s"))  # the newest that the operator finds
        row = adopt_all(group, 6)["nocturnal"]
        assert "if there is a newer spec, apply it first" in row["why"]
        type_in(group, row["command"], "--wait", "30")
        wait_until(lambda: "Find the newest spec" in group.ctl("status").stdout, 20, "the records are read")
        assert "noctuactl repair" not in group.ctl("status").stdout + group.ctl("ready", check=False).stdout
        group.apply_spec(newer)
        wait_until(lambda: "Find the newest spec" not in group.ctl("status").stdout, 20, "the records fit")
        assert world.dig() == ["192.0.2.11"]


def test_a_backup_is_tried_without_a_configuration_or_any_effect(bare_group, tmp_path):
    serve(bare_group)
    bare_group.ctl("backup", tmp_path / "backup")
    (tmp_path / "short").write_bytes((tmp_path / "backup").read_bytes()[:-1])

    def attempt(name):
        command = ["strace", "-f", "-o", tmp_path / "calls", noctua.NOCTUAD, "restore", tmp_path / name, "--try"]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)

    done = attempt("backup")
    assert done.returncode == 0 and f"nocturnal: active in {EAST}" in done.stdout and "can be restored" in done.stdout
    calls = re.sub(".*/dev/shm/mongoc.*", "", (tmp_path / "calls").read_text())  # that library's counters
    assert not re.search(r"socket\(|O_WRONLY|O_RDWR|O_CREAT", calls)
    done = attempt("short")
    assert done.returncode == 1 and "cut short" in done.stderr

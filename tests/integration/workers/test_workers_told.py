"""What `ready` and `status` say of workers that no lease holds, and of services that a move has left behind."""

import mongod
import noctua
from conftest import running_group, running_world, serve
from test_capacity import patch_app
from test_hold import holding, words
from test_mongo_steer import THREE, two_services, wait_for_set

EAST, WEST, _ = noctua.REGIONS
CAPACITY = "    capacity:\n" + "".join(
    f"      {name}:\n        kubernetes: {{cluster: eks/nocturnal, namespace: nocturnal, deployment: {name}}}\n"
    f"        replicas: 1\n        standby: {standby}\n"
    for name, standby in {"api": 0, "consumer": 1, "nocturnal-app": 0, "scheduler": 0}.items())


def test_ready_warns_of_a_scheduler_until_the_lease_is_polled(tmp_path):
    with running_world(tmp_path / "world", "--kubernetes") as world:
        for region in (EAST, WEST):
            for name in ("api", "consumer", "nocturnal-app", "scheduler"):
                container = {"name": name, "image": name, "ports": [{"containerPort": 80}] * (name == "api")}
                world.kubernetes(region, object=f"deployments/nocturnal/{name}", create={
                    "replicas": int(region == EAST or name == "consumer"),
                    "template": {"spec": {"containers": [container]}}})
        with running_group(tmp_path / "group", world, inspect="200ms") as group:
            def wait_for_advice(*advice):
                expected = [f"scheduler would run in both regions after a move or an early raise: {a}" for a in advice]
                noctua.wait_until(lambda: group.warnings("workers") == expected, 30, f"`ready` says {expected}")

            patch_app(group, {"metadata": {"annotations": {"noctua.io/scalable": "true"}}}, WEST)
            serve(group, extra=CAPACITY)
            wait_for_advice("set policy.lease, and start it with noctua-hold")
            group.apply_spec(extra="      lease: 5s\n" + CAPACITY)
            wait_for_advice("nobody polls the lease, so start it with noctua-hold")
            address = f"127.0.0.1:{group.leader().http_port}"
            with holding([*words(address, service="nocturnal"), "--", "sleep", "600"]):
                wait_for_advice()


def test_ready_warns_of_a_held_worker_with_a_probe(tmp_path):
    held = {"command": ["/noctua/noctua-hold", "nocturnal", "--node=n1", "--"]}
    containers = {"api": {"readinessProbe": {"httpGet": {"port": 80}}},
                  "consumer": {**held, "livenessProbe": {"exec": {"command": ["pgrep", "noctua-hold"]}}},
                  "nocturnal-app": held, "scheduler": {**held, "readinessProbe": {"httpGet": {"port": 7433}}}}
    with running_world(tmp_path / "world", "--kubernetes") as world:
        for region in (EAST, WEST):
            for name, more in containers.items():
                world.kubernetes(region, object=f"deployments/nocturnal/{name}", create={
                    "replicas": int(region == EAST), "template": {"spec": {"containers": [{"name": name, **more}]}}})
        with running_group(tmp_path / "group", world, inspect="200ms") as group:
            def warned():
                return [f"{row['what']}: {row['value']}" for row in group.ask("ready", "nocturnal", check=False)["rows"]
                        if "while noctua-hold waits" in str(row["value"])]

            serve(group, extra="      lease: 5s\n" + CAPACITY)
            [warning] = noctua.wait_until(warned, 30, "`ready` warns")
            assert "scheduler" in warning and "readinessProbe" in warning


def test_status_and_the_preview_name_a_service_that_stays(bare_group, world, tmp_path):
    group = bare_group

    def apart():
        return [(row["service"], row["text"], row["command"], row["alarm"])
                for row in group.ask("status", check=False)["concerns"] if "the primary are" in row["text"]]

    with mongod.running(tmp_path / "set", "world-4.4", THREE, election_ms=1000) as replica_set:
        group.wait_for_level()
        group.apply_spec(two_services(world, replica_set, "none"))
        for name in ("nocturnal", "admin"):
            wait_for_set(group, name)
            group.adopt(name)
            group.wait_for_health(name=name)
        assert apart() == []
        moved = group.ctl("switchover", "nocturnal", "--to", WEST, "--yes", "--wait", "60")
        assert f"admin uses the same replica set from {EAST}" in " ".join((moved.stdout + moved.stderr).split())
        advice = f"noctuactl switchover admin --to {WEST}"
        noctua.wait_until(lambda: apart() == [
            ("admin", f"it is in {EAST}, but nocturnal and the primary are in {WEST}", advice, None)],
            30, "the concern")
        group.ctl(*advice.split()[1:], "--yes", "--wait", "60")
        assert apart() == []

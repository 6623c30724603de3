"""A standby without copies, which no check looks at: a move raises it, probes it, and then switches."""

import contextlib

import noctua
import pytest
from conftest import running_group, running_world

pytestmark = pytest.mark.slow

APP = "deployments/nocturnal/app"
CAPACITY = """    capacity:
      app:
        kubernetes: {{cluster: eks/nocturnal, namespace: nocturnal, deployment: app}}
        replicas: 4
        standby: 0
        ready_within: {}
"""


@contextlib.contextmanager
def cold(tmp_path, ready_within):
    with running_world(tmp_path / "world", "--kubernetes") as world:
        world.kubernetes("us-east-1", object=APP, create={"replicas": 4})
        world.kubernetes("us-west-2", object=APP, create={"replicas": 0})
        world.region("us-west-2/http", "status:503")
        with running_group(tmp_path / "group", world, inspect="200ms") as group:
            group.wait_for_level()
            spec = group.spec_text(extra=CAPACITY.format(ready_within))
            group.apply_spec(spec.replace("        rise: 2\n", "        rise: 2\n        standby: skip\n"))
            group.adopt()
            noctua.wait_until(lambda: group.ctl("ready", "nocturnal", check=False).returncode == 0, 20, "it is ready")
            yield group


def step(group, name):
    return next((s for s in group.execution()["steps"] if s["name"] == name), {})


def test_users_move_when_its_checks_pass(tmp_path):
    with cold(tmp_path, "3m") as group:
        group.world.region("us-east-1", "refuse")
        group.nodes["n1"].kill()
        noctua.wait_until(lambda: step(group, "capacity").get("trouble") == "the checks of us-west-2 don't pass yet",
                          40, "all copies are ready, and the move waits")
        assert group.service()["active"] == "us-east-1"
        group.world.region("us-west-2/http", "up")
        group.wait_for_active("us-west-2")


def test_users_leave_a_dead_region_in_the_end(tmp_path):
    with cold(tmp_path, "10s") as group:
        group.world.kubernetes("us-west-2", denied="patch deployments")
        noctua.wait_until(lambda: group.ctl("ready", "nocturnal", check=False).returncode != 0, 10,
                          "`ready` fails, since the standby would stay empty")
        group.world.kubernetes("us-west-2", denied="")
        group.world.region("us-east-1", "refuse")
        noctua.wait_until(lambda: group.execution()["kind"] == "failover", 30, "the move begins")
        # Otherwise Noctua tries the old region, which is now a cold standby too, a moment after the move.
        group.ctl("maintenance", "us-east-1", "--reason", "INC-1")
        group.wait_for_active("us-west-2", 40)
        noctua.wait_until(lambda: "took over as a cold standby" in group.ctl("status", check=False).stdout, 10,
                          "people are told")
        group.world.region("us-west-2/http", "up")
        noctua.wait_until(lambda: "cold standby" not in group.ctl("status", check=False).stdout, 10, "it is over")

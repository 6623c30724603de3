"""`prepare: suspected`: the standby's copies start while the active region is only suspected."""

import shlex

import noctua
import pytest
from conftest import running_group, running_world, serve

APP = "deployments/nocturnal/app"
SCALER = "horizontalpodautoscalers/nocturnal/app"
SPEC = """      prepare: suspected
    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: app}
        standby: 2
"""


def scales(group):
    """What changed in the standby, as (before, after)."""
    return [(e["before"], e["after"]) for e in group.world.ledger()
            if e["kind"] == "scale" and e["region"] == "us-west-2" and e["before"] not in (None, e["after"])]


def wait_for_wanted(group, copies):
    noctua.wait_until(lambda: group.detail()["capacity"][0]["wanted"] == copies, 20, f"a move wants {copies}")


def still_raised(group):
    return next((c for c in group.ask("status", check=False)["concerns"] if "is still raised" in c["text"]), None)


def suspect(group, raises):
    group.world.region("us-east-1", "refuse")
    noctua.wait_until(lambda: len(group.events("raising")) == raises, 20, "the standby is raised")


def recover(group):
    group.world.region("us-east-1", "up")
    group.wait_for_health()
    return noctua.wait_until(lambda: still_raised(group), 20, "status tells of the standby")


@pytest.mark.slow
def test_false_alarms_and_then_a_failover(tmp_path):
    with running_world(tmp_path / "world", "--kubernetes") as world:
        for region, replicas in {"us-east-1": 6, "us-west-2": 2}.items():
            world.kubernetes(region, object=APP, create={"replicas": replicas})
        world.kubernetes("us-east-1", object=SCALER, create={
            "minReplicas": 6, "maxReplicas": 20,
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "app"}})
        with running_group(tmp_path / "group", world, inspect="200ms") as group:
            group.wait_for_level()
            serve(group, mode="advise", extra=SPEC)
            wait_for_wanted(group, 6)

            # A false alarm. The API fails at first, and the leader asks again.
            world.kubernetes("us-west-2", denied="patch deployments")
            suspect(group, 1)
            noctua.wait_until(lambda: any(n.logged("effect_sent", step="early-raise") for n in group.nodes.values()),
                              20, "a request is refused")
            world.kubernetes("us-west-2", denied="")
            noctua.wait_until(lambda: scales(group) == [(2, 6)], 20, "the copies are asked for")
            concern = recover(group)
            assert (concern["level"], concern["alarm"]) == ("know", None)
            assert concern["command"] == "noctuactl capacity nocturnal --standby --to us-west-2"

            # The active region has grown, but another false alarm asks for no more.
            world.kubernetes("us-east-1", object=SCALER, load=8)
            wait_for_wanted(group, 8)
            suspect(group, 2)
            recover(group)
            events = group.ask("history", "nocturnal")["events"]
            assert [e["text"] for e in events if e["kind"] == "raising"] == 2 * [
                "us-west-2 is being scaled up ahead of a failover: 6 of app"]
            group.ctl(*shlex.split(concern["command"])[1:], "--yes", "--wait", "20")
            assert scales(group) == [(2, 6), (6, 2)]
            assert not still_raised(group)

            # The copies are ready before the person approves, and the failover adds none.
            suspect(group, 3)
            noctua.wait_until(lambda: group.detail()["capacity"][0]["regions"][1]["ready"] == 8, 20, "all are ready")
            assert "ahead of a failover" in group.ctl("explain", "nocturnal", check=False).stdout
            group.ctl("approve", "nocturnal")
            group.wait_for_active("us-west-2")
            noctua.wait_until(lambda: not group.execution()["open"], 20, "the move has ended")
            assert scales(group) == [(2, 6), (6, 2), (2, 8)]
            assert not still_raised(group)
            report = group.ctl("report", "nocturnal", "--move", str(group.execution()["epoch"])).stdout
            assert "asked the standby for its copies early" in " ".join(report.split()), report

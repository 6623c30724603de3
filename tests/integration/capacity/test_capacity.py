"""Capacity: a region runs enough before users come, and no dead API holds a failover up."""

import contextlib
import json
import re
import urllib.request

import noctua
import pytest
from conftest import running_group, running_world, serve

APP = "deployments/nocturnal/nocturnal-app"
SPEC = """    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: nocturnal-app}
        enough: 50%
        ready_within: 20s
        standby: 2
"""


@contextlib.contextmanager
def scaled(tmp_path, spec=SPEC, world_options=(), **config):
    """Six copies in the active region, two in the other."""
    with running_world(tmp_path / "world", "--kubernetes", *world_options) as world:
        for region, replicas in {"us-east-1": 6, "us-west-2": 2}.items():
            world.kubernetes(region, object=APP, create={"replicas": replicas})
        with running_group(tmp_path / "group", world, inspect="200ms", **config) as group:
            group.wait_for_level()
            serve(group, extra=spec)
            noctua.wait_until(lambda: copies(group, "us-east-1").get("ready") == 6, 20,
                              "the peak is known")
            noctua.wait_until(lambda: capacity(group)["wanted"] == 6, 10, "and committed")
            noctua.wait_until(lambda: copies(group, "us-west-2").get("ready") == 2, 20, "the standby is read")
            yield group


@pytest.fixture
def group(tmp_path):
    with scaled(tmp_path) as group:
        yield group


def capacity(group):
    return group.detail()["capacity"][0]


def copies(group, region):
    return next(r for r in capacity(group)["regions"] if r["region"] == region)


def scales(group, region="us-west-2"):
    """What changed there, as (before, after)."""
    return [(e["before"], e["after"]) for e in group.world.ledger()
            if e["kind"] == "scale" and e["region"] == region and e["before"] is not None
            and e["before"] != e["after"]]


def steps(group):
    return {s["name"]: s for s in group.execution()["steps"]}


def test_a_failover_raises_the_standby_first(group):
    ready = {row["what"]: row for row in group.ask("ready", "nocturnal", check=False)["rows"]}
    assert ready["capacity app"]["value"].startswith(
        "us-west-2 has 2 of the 6 copies that it needs"), ready
    plan = group.ctl("plan", "nocturnal").stdout
    assert "scale-app  app" in plan and "2 -> 6" in plan, plan
    assert "us-west-2 serves all users in about" in plan and "plus the time for copies to start" in plan, plan
    assert re.search(r"users served in ~\d+s \+ scale-up", group.ctl("status").stdout)
    group.world.region("us-east-1", "refuse")
    group.wait_for_active("us-west-2")
    assert scales(group) == [(2, 6)]
    noctua.wait_until(lambda: not group.execution()["open"], 20, "all are ready")
    assert steps(group)["scale-app"]["detail"] == "6 of 6 ready"
    shown = group.ctl("capacity", "nocturnal").stdout
    assert "us-west-2 *" in shown, shown


@pytest.mark.slow
def test_copies_that_never_come_hold_nobody_up(group):
    group.world.kubernetes("us-west-2", object=APP, room=3)
    group.world.region("us-east-1", "refuse")
    group.wait_for_active("us-west-2")
    assert not steps(group)["capacity"]["detail"]  # three of six are enough
    assert steps(group)["scale-app"]["trouble"].startswith("3 of 6 ready")
    shown = group.ctl("status").stdout
    assert "TOO LITTLE CAPACITY" in shown, shown
    group.world.region("us-east-1", "up")
    group.wait_for_health()
    # What still rises makes room for the next move.
    group.ctl("switchover", "nocturnal", "--to", "us-east-1", "--yes", "--wait", "40")
    assert group.service()["active"] == "us-east-1"


@pytest.mark.slow
@pytest.mark.parametrize("mishap", ["refuse", "hang", "denied"])
def test_a_dead_api_holds_nobody_up(group, mishap):
    if mishap == "denied":
        group.world.kubernetes("us-west-2", denied="*")
    else:
        group.world.region("us-west-2/kubernetes", mishap)
    group.world.region("us-east-1", "refuse")
    group.wait_for_active("us-west-2", 40)
    assert scales(group) == []
    assert "app: " in steps(group)["capacity"]["detail"]


@pytest.mark.parametrize("mishap", [
    {"kind": "answer", "status": 429, "retry_after": 1, "count": 3},
    {"kind": "answer", "status": 500}, {"kind": "lose_reply", "method": "PATCH"}, {"kind": "bloat"},
], ids=lambda m: str(m.get("status", m["kind"])))
@pytest.mark.slow
def test_a_mishap_loses_nothing(group, mishap):
    group.world.kubernetes("us-west-2", mishap=mishap)
    group.world.region("us-east-1", "refuse")
    group.wait_for_active("us-west-2", 40)
    noctua.wait_until(lambda: not group.execution()["open"], 20, "all are ready")
    assert scales(group) == [(2, 6)]


@pytest.mark.slow
def test_a_switchover_begins_when_all_are_ready(group):
    group.world.kubernetes("us-west-2", object=APP, room=5)
    group.ctl("switchover", "nocturnal", "--yes")
    noctua.wait_until(lambda: scales(group) == [(2, 6)], 10, "the copies are asked for")
    noctua.wait_until(lambda: "5 of 6 ready" in (steps(group)["capacity"]["trouble"] or ""), 10, "5 come")
    assert "Preparing us-west-2" in group.detail()["sentence"]
    assert group.service()["active"] == "us-east-1"
    group.world.kubernetes("us-west-2", object=APP, room=100)
    group.wait_for_active("us-west-2")


@pytest.mark.slow
def test_a_switchover_without_capacity_moves_nothing(tmp_path):
    with scaled(tmp_path, SPEC.replace("20s", "10s")) as group:
        group.world.kubernetes("us-west-2", object=APP, quota=3)
        done = group.ctl("switchover", "nocturnal", "--yes", "--wait", "40", check=False)
        assert done.returncode == 6, done.stdout
        assert "3 of 6 ready" in steps(group)["capacity"]["detail"]
        assert "quota" in steps(group)["capacity"]["detail"]
        cause = "app: 3 of 6 ready: FailedCreate [see noctuactl history nocturnal --epoch 2]"
        noctua.wait_until(lambda: cause in group.nodes["n1"].get("/page/services/nocturnal")[1], 20,
                          "the web page names the cause")
        assert group.service()["active"] == "us-east-1"


@pytest.mark.slow
def test_standby_takes_it_back(group):
    group.ctl("failover", "nocturnal", "--to", "us-west-2", "--reason", "drill", "--yes",
              "--wait", "40")
    group.ctl("switchover", "nocturnal", "--to", "us-east-1", "--yes", "--wait", "40")
    assert scales(group) == [(2, 6)]
    done = group.ctl("capacity", "nocturnal", "--standby", "--yes", "--wait", "20")
    assert scales(group) == [(2, 6), (6, 2)], done.stdout
    assert scales(group, "us-east-1") == []
    assert done.stdout.startswith("lower the copies in us-west-2 (us-east-1 stays active)"), done.stdout
    assert "moving" not in done.stdout and "to us-west-2" not in done.stdout, done.stdout


@pytest.mark.slow
def test_who_sets_it_back_is_named(tmp_path):
    with scaled(tmp_path, SPEC.replace("20s", "10s")) as group:
        group.world.kubernetes("us-west-2", object=APP, ready_ms=5000,
                               undo={"replicas": 2, "after_ms": 1000, "manager": "argocd"})
        group.world.region("us-east-1", "refuse")
        group.wait_for_active("us-west-2", 40)
        assert scales(group) == [(2, 6), (6, 2)]
        assert "set back by argocd: 2 asked for" in steps(group)["scale-app"]["trouble"]


def too_little(group):
    return next((c["text"] for c in group.ask("status", check=False)["concerns"] if c["alarm"] == "capacity"), "")


def ready_row(group, what="capacity app"):
    return next(row for row in group.ask("ready", "nocturnal", check=False)["rows"] if row["what"] == what)


@pytest.mark.slow
def test_ready_warns_of_a_raise_that_would_be_refused(group):
    noctua.wait_until(lambda: ready_row(group)["result"] == "pass", 10, "the standby is read")
    group.world.kubernetes("us-west-2", denied="patch deployments")
    noctua.wait_until(lambda: "a dry run of the raise failed" in ready_row(group)["value"], 10, "the dry run fails")
    assert ready_row(group)["result"] == "warning"
    assert "to Noctua's Role" in copies(group, "us-west-2")["trouble"]
    assert scales(group) == []


def patch_app(group, patch, region="us-east-1", manager="a-person"):
    address = group.world.addresses["regions"][region]["kubernetes"]
    request = urllib.request.Request(
        f"http://{address}/apis/apps/v1/namespaces/nocturnal/deployments/nocturnal-app", json.dumps(patch).encode(),
        {"Content-Type": "application/merge-patch+json", "User-Agent": manager}, method="PATCH")
    urllib.request.urlopen(request, timeout=10).close()


@pytest.mark.slow
def test_a_quota_from_the_warning_to_the_last_pod(tmp_path):
    with scaled(tmp_path, SPEC.replace("20s", "2m").replace("50%", "100%")) as group:
        group.world.kubernetes("us-west-2", object=APP, quota=5, ready_ms=7000)
        noctua.wait_until(lambda: "room for 5 of 6 pods" in group.ctl("ready", "nocturnal", check=False).stdout, 20,
                          "ready warns")
        assert ready_row(group, "raise app")["result"] == "warning"
        assert " ago)" in ready_row(group)["value"]
        group.ctl("failover", "nocturnal", "--to", "us-west-2", "--reason", "drill", "--yes")
        group.wait_for_active("us-west-2", 60)
        assert steps(group)["capacity"]["detail"].startswith("app: 5 of 6 ready")
        noctua.wait_until(lambda: steps(group)["dns"]["phase"] == "done", 30, "the records have changed")
        assert "continues to raise" in group.ctl("repair", "nocturnal", "--yes", "--wait", "60").stdout
        noctua.wait_until(lambda: "5 of 6 ready" in too_little(group), 20, "the alarm stays")
        group.world.kubernetes("us-west-2", object=APP, quota=100, ready_ms=0)
        noctua.wait_until(lambda: not group.execution()["open"] and not too_little(group), 30, "the last pod comes")
        patch_app(group, {"spec": {"replicas": 2}}, "us-west-2", "argocd")
        noctua.wait_until(lambda: "argocd has set the number back to 2 of 6" in too_little(group), 20, "it pages")
        assert scales(group) == [(2, 6), (6, 2)]


@pytest.mark.slow
def test_a_restart_that_cannot_succeed_fails_at_once(tmp_path):
    """Not after the step's timeout of ten minutes."""
    def rollouts():
        return [e for e in group.world.ledger() if e.get("rollout")]

    def has_failed(shown, words):
        return any("failed" in line and words in line for line in shown.stdout.splitlines())

    runbooks = "    runbooks:\n      first: [{restart: app}]\n      second: [{restart: app, on_failure: stop}]\n"
    runbooks += "      third: [{restart: app, outage: accept}]\n"
    with scaled(tmp_path, SPEC + runbooks) as group:
        group.world.kubernetes("us-east-1", object=APP, ready_ms=-1)
        group.ctl("run", "nocturnal", "first", "--yes")
        noctua.wait_until(rollouts, 20, "the restart has begun")
        patch_app(group, {"spec": {"template": {"metadata": {"annotations": None}}, "strategy": {"type": "Recreate"}}})
        noctua.wait_until(lambda: has_failed(group.ctl("runs", check=False), "undone the rollout"), 20, "it fails")
        before = rollouts()
        noctua.wait_until(lambda: len(group.warnings("restart")) >= 2, 20, "`ready` warns")
        assert {warning.split(",")[0] for warning in group.warnings("restart")} == {"first", "second"}
        assert "outage: accept" in group.ctl("run", "nocturnal", "second", "--dry-run").stdout
        assert has_failed(group.ctl("run", "nocturnal", "second", "--yes", "--wait", "60", check=False), "Recreate")
        assert rollouts() == before
        group.ctl("run", "nocturnal", "third", "--yes")
        noctua.wait_until(lambda: rollouts() != before, 20, "the accepted restart has begun")


@pytest.mark.slow
def test_eks_is_reached_through_a_role(tmp_path):
    role = "arn:aws:iam::444455556666:role/capacity"
    spec = SPEC.replace("nocturnal-app}", f"nocturnal-app, role: '{role}', external_id: ID}}")
    with scaled(tmp_path, spec.replace("ID", "right"), world_options=("--role", f"{role}:right")) as group:
        assert list(group.directory.rglob("eks-us-east-1-nocturnal.444455556666.json"))
        group.apply_spec(group.spec_text(extra=spec.replace("ID", "wrong")))
        noctua.wait_until(lambda: "AccessDenied" in copies(group, "us-east-1")["trouble"], 20, "STS refuses")

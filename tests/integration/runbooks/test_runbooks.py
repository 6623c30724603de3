"""Runbooks: a run survives whoever carries it out, asks where it must, and delays no move."""

import contextlib
import subprocess
import time
import urllib.request

import noctua
import pytest
from test_capacity import APP, SPEC, scaled, scales

RUNBOOKS = """    runbooks:
      app-failure:
        - {scale: app, to: 8}
        - restart: app
        - {http: "%(url)s", for: 1s, expect: 200, timeout: 60s}
      careful:
        - approve: Has the team been told?
        - wait: 1s
        - {http: "%(url)s", timeout: 2s}
      restore:
        - {run: restore.sh latest 'a b', timeout: 60s}
"""


@pytest.fixture
def group(tmp_path):
    with scaled(tmp_path, more=f"programs: {tmp_path}/group/programs") as group:
        text = RUNBOOKS % {"url": group.world.service_url("us-east-1")}
        group.apply_spec(extra=SPEC + text)
        yield group


def run(group, number=None):
    runs = group.ask("runs", *([number] if number else []))["runs"]
    return runs[0] if runs else None


def phases(group):
    return [step["phase"] for step in run(group)["steps"]]


def restarts(group):
    return [e for e in group.world.ledger() if e.get("rollout")]


def test_a_runbook_runs_from_top_to_bottom(group):
    shown = group.ctl("run", "nocturnal", "app-failure", "--dry-run").stdout
    assert "scale app to 8" in shown and "restart app" in shown, shown
    assert run(group) is None
    done = group.ctl("run", "nocturnal", "app-failure", "--yes", "--wait", "50", "--reason", "INC-1")
    assert "3/3  http" in done.stdout, done.stdout
    assert scales(group, "us-east-1") == [(6, 8)]
    assert len(restarts(group)) == 1
    assert run(group)["phase"] == "done" and run(group)["reason"] == "INC-1"
    assert [e["kind"] for e in group.events("run", "run-ended")] == ["run", "run-ended"]


@pytest.mark.slow
def test_a_run_outlives_its_leader(group):
    group.world.kubernetes("us-east-1", object=APP, ready_ms=3000)
    group.ctl("run", "nocturnal", "app-failure", "--yes")
    noctua.wait_until(lambda: len(restarts(group)) == 1, 30, "the restart is asked for")
    group.wait_for_leader().kill()
    noctua.wait_until(lambda: run(group)["phase"] == "done", 60, "another leader ends the run")
    assert len(restarts(group)) == 1


@pytest.mark.slow
def test_a_run_asks(group):
    group.ctl("run", "nocturnal", "careful", "--yes")
    shown = noctua.wait_until(lambda: "RUNBOOK WAITS" in (s := group.ctl("status").stdout) and s, 10,
                              "it asks")
    assert "Has the team been told?: noctuactl runs approve" in shown, shown
    number = run(group)["number"]
    again = group.ctl("run", "nocturnal", "careful", "--yes", check=False)
    assert again.returncode == 3 and "runs already" in again.stderr, again.stderr
    assert group.ctl("runs", "retry", number, check=False).returncode == 3
    group.ctl("pause", "nocturnal", "--reason", "only the run is of interest")
    group.world.region("us-east-1", "status:503")
    assert group.ctl("runs", "approve", number, "--step", 2, check=False).returncode == 8
    group.ctl("runs", "approve", number, "--step", 1)
    noctua.wait_until(lambda: run(group)["phase"] == "asks", 20, "the check fails")
    assert phases(group) == ["done", "done", "failed"]
    assert "503" in run(group)["steps"][2]["detail"]
    group.world.region("us-east-1", "up")
    group.ctl("runs", "retry", number)
    noctua.wait_until(lambda: run(group)["phase"] == "done", 20, "the run ends")


@pytest.mark.slow
def test_a_long_run_pages_and_may_hold_moves(group):
    held = """      restore-by-hand:
        expect: 5s
        moves: hold
        steps:
          - approve: Is the backup there?
"""
    text = RUNBOOKS % {"url": group.world.service_url("us-east-1")}
    group.apply_spec(extra=SPEC + text + held)
    group.ctl("run", "nocturnal", "restore-by-hand", "--yes")
    moved = group.ctl("failover", "nocturnal", "--to", "us-west-2", "--yes", check=False)
    assert moved.returncode == 3 and "vetoed" in moved.stdout + moved.stderr, moved
    leader = group.wait_for_leader()
    noctua.wait_until(lambda: 'alarm="run_late"} 1' in leader.get("/metrics")[1], 20,
                      "a long run pages")
    group.ctl("runs", "approve", run(group)["number"])
    assert run(group)["phase"] == "done"
    group.ctl("switchover", "nocturnal", "--to", "us-west-2", "--yes", "--wait", "40")


@pytest.mark.slow
def test_a_run_delays_no_move(group):
    group.world.kubernetes("us-east-1", object=APP, room=6)  # the two more never come
    command = [noctua.NOCTUACTL, "--endpoints", ",".join(n.api for n in group.nodes.values()),
               "--tls", group.user("alice"), "run", "nocturnal", "app-failure", "--yes", "--wait", "90"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as waiting:
        assert any(line.startswith("step 1: 6 of 8 ready") for line in waiting.stdout)
        group.ctl("failover", "nocturnal", "--to", "us-west-2", "--yes", "--wait", "40")
        assert "step 1: 6 of 8 ready\n" not in waiting.stdout.read()  # it is told once
    assert run(group)["phase"] == "asks"
    assert run(group)["steps"][0]["detail"] == "the service moved meanwhile"
    group.ctl("runs", "abort", run(group)["number"])
    assert run(group)["phase"] == "aborted"


def install(group, body):
    """A program that tells in a file when it began, and then does `body`."""
    log = group.directory / "began"
    path = group.directory / "programs" / "restore.sh"
    path.parent.mkdir(exist_ok=True)
    path.write_text(f"""#!/bin/sh
echo "$1 $2 $NOCTUA_SERVICE $NOCTUA_FROM" >> {log}
{body}
""")
    path.chmod(0o755)
    return lambda: log.read_text().splitlines() if log.exists() else []


def test_a_program_runs_once(group):
    go_on = group.directory / "go-on"
    began = install(group, f"until [ -e {go_on} ]; do sleep 0.1; done; echo 12 collections restored")
    group.ctl("run", "nocturnal", "restore", "--yes")
    noctua.wait_until(began, 10, "it begins")
    node = group.wait_for_leader()
    node.kill()
    group.wait_for_leader(besides=[node.name])
    assert phases(group) == ["started"]
    node.start()
    go_on.touch()
    noctua.wait_until(lambda: run(group)["phase"] == "done", 30, "its node tells how it ended")
    assert "12 collections restored" in run(group)["steps"][0]["detail"]
    assert began() == ["latest a b nocturnal us-east-1"]


@pytest.mark.slow
def test_a_program_that_fails(group):
    group.ctl("run", "nocturnal", "restore", "--yes")
    noctua.wait_until(lambda: run(group)["phase"] == "asks", 20, "there is no such program")
    assert "programs can't be used" in run(group)["steps"][0]["detail"]
    began = install(group, "echo no space left; exit 3")
    for times in [1, 2]:
        group.ctl("runs", "retry", run(group)["number"])
        noctua.wait_until(lambda n=times: len(began()) == n and run(group)["phase"] == "asks", 20,
                          "it fails")
    assert "3: no space left" in run(group)["steps"][0]["detail"]
    install(group, "trap 'echo ended >> $0.log; exit 1' TERM; sleep 50 & wait")
    group.ctl("runs", "retry", run(group)["number"])
    noctua.wait_until(lambda: len(began()) == 3, 20, "it runs")
    group.ctl("runs", "abort", run(group)["number"])
    log = group.directory / "programs" / "restore.sh.log"
    noctua.wait_until(log.exists, 20, "an abort ends the program")


@pytest.mark.slow
def test_the_http_port_never_shows_what_a_program_printed(group):
    install(group, "echo login: hunter2; exit 3")
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with contextlib.ExitStack() as streams:
        events = [streams.enter_context(direct.open(f"http://{node.http}/events", timeout=30))
                  for node in group.nodes.values()]
        group.ctl("run", "nocturnal", "restore", "--yes")
        for stream in events:
            asks = next(line for line in stream if b'"kind":"run-asks"' in line)
            assert b"status 3" in asks and b"hunter2" not in asks
    assert "hunter2" in group.ctl("status").stdout

    def read(node, path):
        text = node.get(path)[1]
        assert "hunter2" not in text and "latest" not in text, path
        return "status 3" in text

    for node in group.nodes.values():
        for path in ("/status", "/page/group", "/page/services/nocturnal"):
            noctua.wait_until(lambda n=node, p=path: read(n, p), 20, f"{path} of {node.name} shows the failure")
        read(node, "/metrics")


@pytest.mark.slow
def test_a_drill_goes_there_and_back(group, receiver):
    drill = """      drill:
        counts_as: drill
        steps:
          - notify: initial
          - switchover: us-west-2
          - switchover: us-east-1
          - notify: We are back.
"""
    text = RUNBOOKS % {"url": group.world.service_url("us-east-1")}
    group.apply_spec(extra=SPEC + text + drill +
                     f"notify: {{hook: {{webhook: '{receiver.url}/hook'}}}}\n")
    group.ctl("run", "nocturnal", "drill", "--yes", "--wait", "50", "--reason", "monthly")
    assert phases(group) == ["done"] * 4
    assert "hook told" in run(group)["steps"][0]["detail"]
    moves = group.ask("history", "nocturnal")["moves"]
    assert [(m["to"], m["by"], m["reason"]) for m in moves if m["kind"] == "switchover"] == [
        ("us-east-1", "alice", "monthly"), ("us-west-2", "alice", "monthly")]
    texts = [body["text"] for body in receiver.bodies("/hook")]
    assert "We are back." in texts, texts
    shown = group.ctl("report").stdout
    assert [line.split()[:3] for line in shown.splitlines() if " drill " in line] == [
        ["nocturnal", "drill", "drill"]], shown


@pytest.mark.slow
def test_a_schedule_begins_one_run_each_time(group):
    began = install(group, "true")
    backup = """      backup:
        every: 1m
        counts_as: backup
        steps:
          - run: restore.sh backup
"""
    text = RUNBOOKS % {"url": group.world.service_url("us-east-1")}
    group.apply_spec(extra=SPEC + text + backup)
    noctua.wait_until(began, 70, "the minute begins")
    node = group.wait_for_leader()
    node.kill()
    group.wait_for_leader(besides=[node.name])
    time.sleep(3)  # the next leader has looked at the schedule more than once
    runs = group.ask("runs")["runs"]
    assert [(r["actor"], r["runbook"]) for r in runs] == [("schedule", "backup")], runs
    assert len(began()) == 1
    node.start()

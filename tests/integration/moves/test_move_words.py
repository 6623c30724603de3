"""What people read, and what is paged, when a move is undone or leaves a store writable."""

import concurrent.futures

import noctua
import pytest
from conftest import running_group, serve

pytestmark = pytest.mark.slow

EAST, WEST = noctua.REGIONS[:2]
SPEC = """      lease: 1s
    before_switch: prepare
    runbooks:
      prepare:
        steps: [{run: prepare.sh}]
"""
# It waits while the file hold-REGION exists for its new region, and fails while the file fail does.
PROGRAM = """#!/bin/sh
touch {directory}/began
while [ -e {directory}/hold-$NOCTUA_TO ]; do sleep 0.1; done
[ ! -e {directory}/fail ]
"""


@pytest.fixture
def group(tmp_path, world, receiver):
    def prepare(group):
        program = tmp_path / "bin" / "prepare.sh"
        program.parent.mkdir()
        program.write_text(PROGRAM.format(directory=group.directory))
        program.chmod(0o755)
        for node in group.nodes.values():
            node.write_config(more=f"programs: {program.parent}\nalarm: {{url: {receiver.url}/hook}}")

    with running_group(tmp_path / "group", world, prepare) as group:
        try:
            group.wait_for_level()
            yield group
        finally:
            for hold in group.directory.glob("hold-*"):
                hold.unlink()


def wait_for_page(receiver, alarm, action="trigger"):
    def found():
        return next((b for b in receiver.bodies("/hook") if (b["alarm"], b["action"]) == (alarm, action)), None)
    return noctua.wait_until(found, 40, f"{alarm} {action}")["summary"]


def test_a_person_approves_the_undo_of_a_switchover(group, world, receiver):
    serve(group, mode="advise", extra=SPEC)
    for region in (EAST, WEST):
        (group.directory / f"hold-{region}").touch()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(group.ctl, "switchover", "nocturnal", "--to", WEST, "--yes", "--wait", "55", check=False)
        noctua.wait_until((group.directory / "began").exists, 30, "the runbook begins")
        world.region(f"{WEST}/http", "refuse")
        page = wait_for_page(receiver, "approval_wanted")
        assert f"Users are in {EAST}, which is up; no region has the lease" in page
        assert page.endswith(f"noctuactl approve nocturnal --to {EAST}")
        assert f"undoes the move of nocturnal, back to {EAST}" in group.ctl("approve", "nocturnal").stdout
        waited = waiting.result()
    assert waited.returncode == 6 and "epoch 2 undone in" in waited.stdout
    assert f"to undo the switchover, back to {EAST}" in waited.stderr
    assert f"{WEST} was down" in wait_for_page(receiver, "move_turned")
    status = group.ask("status")
    assert status["services"][0]["move"]["turn"] == "undo"
    assert "HALF MOVED" not in [concern["word"] for concern in status["concerns"]]

    (group.directory / f"hold-{EAST}").unlink()
    assert group.wait_for_end(epoch=3)["result"] == "done"
    assert f"Users are in {EAST}, which is up and has the lease" in group.ask("status")["summary"]
    assert "undone" in group.ctl("history", "nocturnal").stdout
    assert "to undo the switchover" in group.ctl("report", "nocturnal", "--move", "2").stdout


def test_the_page_about_a_writable_store_names_the_cure(group, world, receiver):
    serve(group, extra=SPEC)
    (group.directory / "fail").touch()
    world.region(f"{EAST}/http", "refuse")

    def newest():
        return ([{}] + [b for b in receiver.bodies("/hook") if b["alarm"] == "store_writable"])[-1]

    def cure():
        page = newest()
        return page.get("action") == "trigger" and "; noctuactl run " in page["summary"] and page["summary"]

    page = noctua.wait_until(cure, 60, "the page names the run, once the move has ended")
    assert f"writable in {EAST}" in page
    (group.directory / "fail").unlink()
    world.region(f"{EAST}/http", "up")
    group.wait_for_health()
    epoch = group.service()["epoch"]
    (group.directory / f"hold-{WEST}").touch()
    group.ctl(*page.split("; noctuactl ")[1].split(), "--yes")
    world.region(f"{WEST}/http", "refuse")  # the runbook restarts the application, for longer than `confirm`
    assert "runbook prepare is running" in wait_for_page(receiver, "blocked")
    world.region(f"{WEST}/http", "up")
    (group.directory / f"hold-{WEST}").unlink()
    noctua.wait_until(lambda: "STORE WRITABLE" not in group.ctl("status", check=False).stdout, 40, "the run has ended")
    noctua.wait_until(lambda: newest()["action"] == "resolve", 40, "the page is resolved")
    assert group.service()["epoch"] == epoch

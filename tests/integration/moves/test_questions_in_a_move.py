"""Monitors run `ready` and `plan` at any moment. In every stage of a move, both print their document and exit with
0 or 3. tests/unit/explain/test_ready.c asks after each single step, and during a redirection."""

import json

import noctua
import pytest
from test_people import HELD, begin_and_hold, group, shared_group, shared_world, standing, world  # noqa: F401


def check_questions(group):  # noqa: F811
    """Both commands speak of a failover out of the active region, into the other one."""
    _, _, standby = standing(group)
    for command in ("ready", "plan"):
        done = group.ctl(command, "nocturnal", "-o", "json", check=False)
        assert done.returncode in (0, 3) and done.stdout, done
        assert json.loads(done.stdout)["to"] == standby, done


def wait_until_down(group, region):  # noqa: F811
    noctua.wait_until(lambda: group.votes(region).get("verdict") == "down", 20, f"{region} is seen down")


@pytest.mark.parametrize("phase", HELD)
def test_in_a_switchover(group, world, phase):  # noqa: F811
    begin_and_hold(group, world, phase)
    check_questions(group)


def test_in_a_half_moved_service(group, world):  # noqa: F811
    epoch, _, _, _ = begin_and_hold(group, world, "switched")
    group.ctl("cancel", "nocturnal", "--reason", "a test")
    group.wait_for_end(epoch=epoch)
    assert group.detail()["half_moved"]
    check_questions(group)


@pytest.mark.slow
def test_in_a_failover_whose_old_region_is_dead(group, world):  # noqa: F811
    """No region could take the service now, and `plan` says why in its document."""
    _, active, standby = standing(group)
    world.fault(**HELD["attempted"])
    world.region(active, "refuse")
    group.wait_for_active(standby)
    check_questions(group)
    assert "target_healthy" in group.ask("plan", "nocturnal", check=False)["failing"]


@pytest.mark.slow
def test_before_and_in_an_undo(group, world):  # noqa: F811
    """The new region dies while DNS waits. A pause holds the undo, and a failover needs no --to to lead back."""
    epoch, old, new, _ = begin_and_hold(group, world, "switched")
    group.ctl("pause", "nocturnal", "--reason", "a test")
    world.region(new, "refuse")
    wait_until_down(group, new)
    check_questions(group)
    assert group.ask("failover", "nocturnal", "--skip", "paused", "--reason", "a test", "--dry-run")["to"] == old
    group.ctl("resume", "nocturnal")
    noctua.wait_until(lambda: group.service()["epoch"] > epoch, 30, "the undo begins")
    check_questions(group)

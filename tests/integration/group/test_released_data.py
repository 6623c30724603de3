"""This version opens what each release has left behind: data directories, backups and fences. No release is built."""

import contextlib
import copy
import re
import shutil

import noctua
import pytest
import recorded
import released
from invariants import parse_fence
from moving_set import WEST, region_of_primary, steps
from noctua import ADDRESSES, wait_until
from test_recover import own_group, succeeds

WITH_BACKUP = [release for release in released.ALL if (release / "stopped" / "backup").exists()]
# These go on changing while a run or a move is open.
PASSING = re.compile(r"\.runs\[0\]\.took_ms|\.executions\.\w+\.(course\.stalled_ms|steps\[\d\]\.(attempts|trouble))")
# These stay as they are when a move goes on: of its row in the history, of its execution, and of each step.
MOVE = ("epoch", "kind", "from", "to", "reason")
EXECUTION = (*MOVE, "actor", "decide_index", "began_at")
STEP = ("name", "kind", "target", "needs")


def differences(old, new, path=""):
    """What `new` lacks of `old`, or has with another value. It may have more keys, and more events at the end."""
    if isinstance(old, dict) and isinstance(new, dict):
        return [found for key in old for found in differences(old[key], new.get(key, "nothing"), f"{path}.{key}")]
    if isinstance(old, list) and isinstance(new, list):
        if len(old) == len(new) or (len(old) < len(new) and path.endswith(".events")):
            return [found for i, inner in enumerate(old) for found in differences(inner, new[i], f"{path}[{i}]")]
    return [] if old == new or PASSING.fullmatch(path) else [f"{path}: {old!r}, now {new!r}"]


def differences_beside_ended(then, now, names):
    """The moves of these services may have been open then, and have ended now: they must be the same moves."""
    then = copy.deepcopy(then)
    for name in names:
        execution = then["executions"][name]
        if execution["phase"] != "ended":
            move = now["history"][name]["moves"].pop(0)
            assert [move[key] for key in MOVE] == [execution[key] for key in MOVE]
            then["executions"][name] = {key: execution[key] for key in EXECUTION} | {
                "steps": [{key: step[key] for key in STEP} for step in execution["steps"]]}
    return differences(then, now)


def assert_shows(group, then):
    """A new leader reads the targets before it knows what a move waits for."""
    def found():
        return differences_beside_ended(then, recorded.shown(group), ["shop"])

    with contextlib.suppress(noctua.TimedOut):
        return wait_until(lambda: not found(), 20, "the group shows what the release did")
    assert found() == []


def fences(targets):
    """{target: {(service, incarnation, epoch)}}"""
    return {target: {parse_fence(fence)[:3] for fence in re.findall(r"test/\w+/\d+\.\d+/\d+", str(content))}
            for target, content in targets.items()}


def finish_the_run(group, number):
    """It has asked a person, and the service has moved since."""
    def phase():
        return next(run["phase"] for run in group.ask("runs")["runs"] if run["number"] == number)

    group.ctl("runs", "retry", number)
    wait_until(lambda: group.ctl("runs", "approve", number, check=False).returncode == 0, 30, "the run asks again")
    wait_until(lambda: phase() == "done", 30, "the run ends")


@pytest.mark.slow
@pytest.mark.parametrize("release", released.ALL, ids=lambda release: release.name)
def test_a_stopped_group_goes_on(own_network, release, tmp_path):
    then, old_fences = recorded.read(release, "shown.json"), fences(recorded.read(release, "targets.json"))
    with recorded.stopped_group(release, tmp_path, just_stopped=True) as scene:
        group = scene.group
        with scene.records_held():
            group.start().wait_for_level()
            group.wait_for_end(60, "shop")  # its copies have got ready meanwhile
            assert_shows(group, then)

        for name, execution in then["executions"].items():
            ended = group.wait_for_end(60, name, execution["epoch"])
            assert ended["result"] == "done" and set(steps(ended).values()) == {"done"}, ended
        if then["runs"]:
            finish_the_run(group, then["runs"][0]["number"])

        epochs = {name: execution["epoch"] + 1 for name, execution in then["executions"].items()}
        for name, execution in then["executions"].items():
            recorded.switch_over(group, name, execution["from"])
        for name, epoch in epochs.items():
            assert group.wait_for_end(60, name, epoch)["result"] == "done"
        assert (scene.world.dig(), region_of_primary(scene.replica_set)) == ([ADDRESSES[WEST]], WEST)
        assert fences(scene.targets()) == {
            target: {(name, incarnation, epochs[name]) for name, incarnation, _ in found}
            for target, found in old_fences.items()}
        assert not group.events("superseded", "closing")
        assert not [line for node in group.nodes.values() for line in node.logged("target_foreign")]
        group.check()


def assert_keeps(group, then):
    """A new group ends the moves and the run that were open, and changes nothing else."""
    for execution in then["executions"].values():
        for step in execution["steps"]:
            del step["eid"]  # it is shown with the new group's incarnation
    if then["runs"]:
        then["runs"][0] |= {"phase": "stopped", "step": None, "waits": False, "choices": []}
        del then["runs"][0]["ended_at"]
    assert differences_beside_ended(then, recorded.shown(group), then["executions"]) == []
    assert group.ask("version")["feature_level"] == noctua.FEATURE_LEVEL


@pytest.mark.parametrize("release", released.ALL, ids=lambda release: release.name)
def test_a_survivor_is_recovered(own_network, release, tmp_path, world):
    with own_group(tmp_path, world, noctua.REGIONS[:1]) as group:
        recorded.copy_data(release, group.nodes["n1"])
        succeeds(group.nodes["n1"], "recover", "--yes")
        assert_keeps(group.start(), recorded.read(release, "shown.json"))


@pytest.mark.parametrize("release", WITH_BACKUP, ids=lambda release: release.name)
def test_a_backup_is_restored(own_network, release, tmp_path, world):
    with own_group(tmp_path, world, noctua.REGIONS[:1]) as group:
        shutil.rmtree(group.nodes["n1"].directory / "data")
        succeeds(group.nodes["n1"], "restore", release / "stopped" / "backup", "--yes")
        assert_keeps(group.start(), recorded.read(release, "shown.json"))

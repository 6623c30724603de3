"""`noctuactl dns prepare`, followed by the letter: its script runs as it is printed, and then a region dies together
with Route 53's control plane."""

import subprocess

import latch
import noctua
import pytest
from conftest import running_group, running_world, serve

HOME, OTHER = latch.HOME, latch.REGION
ZONE_LINE = f"      zone: {noctua.ZONE}\n"


def spec_of(group):
    return group.spec_text().replace(ZONE_LINE, f"{ZONE_LINE}      latch: {{{OTHER}: {latch.BUCKET}}}\n")


@pytest.fixture
def world(tmp_path):
    with running_world(tmp_path / "world", *latch.FAST) as world:
        yield world


@pytest.fixture
def group(tmp_path, world):
    with running_group(tmp_path / "group", world, inspect="300ms") as group:
        group.wait_for_level()
        serve(group, text=spec_of(group))
        yield group


def prepare(group, directory):
    """Follows what it prints until it says `prepared`; returns all that it said."""
    said, scripts = [], []

    def step():
        done = group.ctl("dns", "prepare", "nocturnal", check=False)
        said.append(done.stdout + done.stderr)
        if done.stdout.startswith("#!"):
            scripts.append(done.stdout)
            ran = subprocess.run(["sh", "-c", done.stdout], env=latch.shell(group.world, directory),
                                 capture_output=True, text=True, timeout=300, check=False)
            assert ran.returncode == 0, ran.stdout + ran.stderr
        return "prepared: " in said[-1] or latch.spare_quota()

    noctua.wait_until(step, 120, "it says prepared")
    print("".join(said[:6] + said[-2:]))
    return said, scripts


def row(group, what):
    return next(r for r in group.ask("ready", "nocturnal", check=False)["rows"] if r["what"] == what)


@pytest.mark.slow
def test_prepared_by_the_letter(group, world, tmp_path):
    noctua.wait_until(lambda: row(group, "latch records")["result"] == "FAIL", 20, "not armed")
    said, scripts = prepare(group, tmp_path)
    assert len(scripts) == 1, said
    noctua.wait_until(lambda: row(group, "latch records")["result"] == "pass", 10, "armed")
    noctua.wait_until(lambda: row(group, "latch checkers")["result"] == "pass", 10, "checked")
    # The script can be run again.
    ran = subprocess.run(["sh", "-c", scripts[0]], env=latch.shell(world, tmp_path),
                         capture_output=True, text=True, timeout=300, check=False)
    assert ran.returncode == 0, ran.stderr
    world.fault(kind="dead")
    world.region(HOME, "hang")
    noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[OTHER]], 60, "traffic moved")
    assert group.wait_for_active(OTHER)
    noctua.wait_until(lambda: "The latch is written; records follow" in str(
        group.ask("status", "nocturnal")["concerns"]), 60, "said so")

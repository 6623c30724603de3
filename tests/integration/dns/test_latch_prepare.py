"""`noctuactl dns prepare`, followed by the letter: its scripts run as they are printed."""

import json
import re

import latch
import noctua
import pytest
from conftest import running_group, running_world, serve

HOME, OTHER = latch.HOME, latch.REGION


@pytest.fixture
def world(tmp_path):
    """A checker's ten seconds are one second."""
    with running_world(tmp_path / "world", "--checkers-speed", "10") as world:
        yield world


@pytest.fixture
def group(tmp_path, world):
    with running_group(tmp_path / "group", world, inspect="300ms", asks_dns=True, rehearses=False) as group:
        group.wait_for_level()
        serve(group, text=latch.in_spec(group.spec_text()))
        yield group


def thresholds(world):
    """Of all health checks, in the order of their creation."""
    checks = latch.client(world, "route53").list_health_checks()["HealthChecks"]
    return [check["HealthCheckConfig"]["FailureThreshold"] for check in checks]


def wait_for_promise(group, seconds):
    def promised_ms():
        parts = noctua.line_of(group.ask("status"), "nocturnal")["served"]["parts"]
        return next(part["ms"] for part in parts if part["part"] == "dns")

    noctua.wait_until(lambda: promised_ms() == 1000 * seconds, 30, f"`status` counts {seconds} s for the latch")


def row(group, what):
    return next(r for r in group.ask("ready", "nocturnal", check=False)["rows"] if r["what"] == what)


@pytest.mark.slow
def test_prepared_by_the_letter(group, world, tmp_path):
    noctua.wait_until(lambda: row(group, "latch records")["result"] == "FAIL", 20, "not armed")
    script, = latch.prepare(group, tmp_path)
    noctua.wait_until(lambda: row(group, "latch records")["result"] == "pass", 10, "armed")
    noctua.wait_until(lambda: row(group, "latch checkers")["result"] == "pass", 10, "checked")
    wait_for_promise(group, 40)

    assert group.ctl("dns", "prepare", "nocturnal", "--threshold", "4", check=False).returncode == 2
    change, = latch.prepare(group, tmp_path, "--threshold", "1")
    assert "s3api" not in change and thresholds(world) == [1, 3]
    wait_for_promise(group, 20)
    latch.run_script(script, world, tmp_path)
    assert thresholds(world) == [1, 3], "the first script can be run again, and undoes nothing"

    world.fault(kind="dead")
    world.region(HOME, "hang")
    noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[OTHER]], 60, "traffic moved")
    assert group.wait_for_active(OTHER)
    noctua.wait_until(lambda: "Traffic moved by latch" in str(
        group.ask("status", "nocturnal")["concerns"]), 60, "said so")


@pytest.mark.slow
def test_a_latch_counts_as_soon_as_it_is_prepared(world, tmp_path):
    """If Route 53's API dies before the next periodic reading, the finding from before the setup must be gone."""
    with running_group(tmp_path / "group", world, inspect="10m", rehearses=False) as group:
        group.wait_for_level()
        serve(group, text=latch.in_spec(group.spec_text()))
        noctua.wait_until(lambda: "no health check" in row(group, "latch checkers")["value"], 30, "read once")
        latch.prepare(group, tmp_path)
        assert row(group, "latch checkers")["result"] == "pass"


@pytest.mark.slow
def test_selftest_times_a_copy_of_the_latch(group, world, tmp_path):
    def selftest():
        done = group.ctl("selftest", noctua.ZONE, "--yes", "-o", "json", check=False, timeout=120)
        return next(row for row in json.loads(done.stdout)["checks"] if row["check"] == "latch"), done

    def sets():
        return world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]

    world.ledger = lambda whole=world.ledger: [entry for entry in whole() if entry.get("comment") != "noctua-selftest"
                                               and "_nocturnal" not in entry.get("key", "")]
    early = group.ctl("dns", "prepare", "nocturnal", "--timer", check=False)
    assert (early.returncode, early.stdout) == (3, ""), early
    latch.prepare(group, tmp_path, "--threshold", "2")
    before, text = sets(), latch.read(world)
    found, done = selftest()
    assert (found["code"], done.returncode) == ("no_timer", 0) and "dns prepare nocturnal --timer" in done.stderr

    script = group.ctl("dns", "prepare", "nocturnal", "--timer").stdout
    assert re.fullmatch(r"[\w .:/=+@-]+", re.search(r'Key=Name,Value=(.*)"', script)[1]), "what Route 53 takes in a tag"
    latch.run_script(script, world, tmp_path)
    assert thresholds(world) == [2, 3, 2]
    traffic = latch.Traffic(world)
    # As after an interrupted test.
    latch.client(world, "s3", OTHER).put_object(Bucket=latch.BUCKET, Key="noctua/test/_nocturnal", Body=b"EVICT-timer")
    for _ in range(2):
        found, done = selftest()
        assert (found["result"], done.returncode) == ("pass", 0), done
        assert found["took_ms"] >= 1000, "each checker must have read the object twice"
    traffic.end()
    assert traffic.regions() == [HOME] and latch.read(world) == text

    world.control("POST", f"/regions/{OTHER}/s3", {"mode": "refuse"})
    found, done = selftest()
    assert (found["code"], done.returncode) == ("no_answer", 3) and latch.BUCKET in done.stderr

    latch.run_script(script, world, tmp_path, "remove")
    assert sets() == before and thresholds(world) == [2, 3]

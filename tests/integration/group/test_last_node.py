"""Two regions are lost, and somebody restarts the last node."""

import contextlib
import json
import os
import re

import noctua
import pytest

EAST, WEST, _ = noctua.REGIONS
UNREACHABLE = 4

pytestmark = pytest.mark.slow


def active(node, region):
    return node.get(f"/services/nocturnal/regions/{region}/active")


def restart(group, node, change=lambda routes: None):
    """Kills the node and starts it again; returns the log line in which it decides about its stored answers."""
    def decisions():
        return [e for e in node.events() if e["event"] in ("routes_repeated", "routes_withheld")]

    before = len(decisions())
    node.kill()
    change(node.directory / "data" / "routes")
    node.start()
    noctua.wait_until(lambda: len(decisions()) > before, 30, "it decides")
    noctua.wait_until(lambda: (node.status() or {}).get("services"), 10, "/status shows the disk")
    return decisions()[-1]


def an_hour_older(routes):
    without_checksum = routes.read_text().partition("\0")[0]
    routes.write_text(re.sub(r"wall_ms=(\d+)", lambda m: f"wall_ms={int(m[1]) - 3600000}", without_checksum))


def with_a_flipped_bit(routes):
    content = bytearray(routes.read_bytes())
    content[content.index(b" age_ms=") - 1] ^= 1
    routes.write_bytes(content)


def test_the_last_node_shows_its_disk_and_repeats_its_answers(bare_group):
    group = bare_group
    group.wait_for_level()
    group.apply_spec(extra="    runbooks: {rest: [{wait: 10m}]}\n")
    group.adopt()
    group.wait_for_health()
    group.ctl("switchover", "nocturnal", "--yes", "--wait", "60")
    group.ctl("run", "nocturnal", "rest", "--yes")
    number = group.ask("runs")["runs"][0]["number"]
    last = group.wait_for_leader()
    noctua.wait_until(lambda: f"active={WEST}" in (last.directory / "data" / "routes").read_text(), 10, "stored")
    for node in group.followers():
        node.kill()

    def ask(*words):
        return group.ctl(*words, check=False, nodes=[last.name])

    assert restart(group, last)["event"] == "routes_repeated"
    status, text, headers = active(last, WEST)
    assert (status, text) == (200, "active epoch=2\n") and int(headers["Noctua-Age-Ms"]) >= 5000
    assert active(last, EAST)[0] == 503
    assert last.get(f"/services/nocturnal/regions/{WEST}/lease")[0] == 503
    assert last.get("/readyz")[0] == 503

    saved = ask("spec", "get")
    assert (saved.returncode, saved.stdout) == (0, (group.directory / "spec.yaml").read_text())
    assert re.search(rf"no quorum: this is what {last.name} has on its disk from \S+ ago", saved.stderr), saved
    shown = ask("runs", number, "-o", "json")
    assert shown.returncode == UNREACHABLE and json.loads(shown.stdout)["runs"][0]["runbook"] == "rest"
    for words in (["runs", number + 1], ["status", "other"], ["spec", "get", "--revision", "99999"]):
        unknown = ask(*words)
        assert unknown.returncode == UNREACHABLE and "on its disk from" in unknown.stderr, unknown

    assert "a minute or more" in restart(group, last, an_hour_older)["why"]
    assert active(last, WEST)[0] == 503
    status = json.loads(ask("status", "-o", "json").stdout)
    assert status["services"][0]["active"] == WEST and status["age_ms"] > 3600000

    group.revive()
    noctua.wait_until(lambda: active(last, WEST)[0] == 200, 30, "it answers from the group's state")


@pytest.mark.slow
def test_damaged_answers_are_not_repeated(group):
    last = group.followers()[0]
    routes = last.directory / "data" / "routes"
    noctua.wait_until(lambda: routes.exists() and f"active={EAST}" in routes.read_text(), 10, "stored")
    for node in group.nodes.values():
        node.kill()
    assert restart(group, last, with_a_flipped_bit)["why"] == "no answers are stored"
    group.revive()


def test_a_store_that_hangs_holds_nothing_up_and_revives_no_region(group):
    last = group.followers()[0]
    routes = last.directory / "data" / "routes"
    noctua.wait_until(lambda: routes.exists() and f"active={EAST}" in routes.read_text(), 10, "stored")
    pipe = last.directory / "pipe"
    os.mkfifo(pipe)

    def blocks_the_store():  # opening a pipe that nobody reads never returns
        with contextlib.suppress(FileExistsError):
            os.link(pipe, routes.with_suffix(".new"))
        return routes.with_suffix(".new").is_fifo()

    noctua.wait_until(blocks_the_store, 10, "no store is under way")
    group.ctl("switchover", "nocturnal", "--yes", "--wait", "60")
    noctua.wait_until(lambda: active(last, WEST)[0] == 200, 10, "the endpoints show the move")
    assert f"active={EAST}" in routes.read_text()
    for node in group.nodes.values():
        if node is not last:
            node.kill()
    decision = restart(group, last, lambda routes: routes.with_suffix(".new").unlink())
    assert "the log has other answers" in decision["why"]
    assert active(last, EAST)[0] == active(last, WEST)[0] == 503
    assert "endpoints answer 503" in group.ctl("status", check=False, nodes=[last.name]).stdout

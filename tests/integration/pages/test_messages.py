"""People are told of a move: each message arrives, and once, whoever leads meanwhile."""

import noctua
import pytest
from conftest import running_group, serve


def notify(receiver, more=""):
    return f"notify:\n  hook: {{webhook: '{receiver.url}/hook'}}\n{more}"


def told(receiver, path="/hook"):
    return [(b["epoch"], b["kind"]) for b in receiver.bodies(path)]


def wait_for_kinds(receiver, *kinds):
    noctua.wait_until(lambda: [k for _, k in told(receiver)] == list(kinds), 20,
                      f"{kinds}, not {told(receiver)}")


def move(group, *options):
    to = "us-west-2" if group.service()["active"] == "us-east-1" else "us-east-1"
    group.ctl("switchover", "nocturnal", "--to", to, "--yes", *options)


def test_beginning_and_end_are_told(bare_group, receiver):
    bare_group.wait_for_level()
    serve(bare_group, extra=notify(receiver, "  gone: {slack: file:gone}\n"
                                   f"  partners: {{webhook: '{receiver.url}/partners', severity: P0}}\n"))
    move(bare_group, "--wait", "30")
    wait_for_kinds(receiver, "initial", "resolution")
    first, last = receiver.bodies("/hook")
    assert "nocturnal is moving from us-east-1 to us-west-2" in first["text"]
    assert last["severity"] == "P3" and "running in us-west-2" in last["text"]
    assert told(receiver, "/partners") == []
    # Who can't be reached holds nobody up, and is named.
    noctua.wait_until(lambda: any(r["what"] == "messages" and "gone can't be told" in r["value"]
                                  for r in bare_group.ask("ready", "nocturnal", check=False)["rows"]), 20, "named")
    shown = bare_group.ctl("notify", "--test", "nocturnal", check=False)
    assert shown.returncode == 3, shown
    assert "reached" in shown.stdout and "FAILED" in shown.stdout, shown.stdout
    assert told(receiver)[-1] == (0, "test")


def test_a_new_leader_repeats_nothing(bare_group, world, receiver):
    bare_group.wait_for_level()
    serve(bare_group, extra=notify(receiver))
    hung = world.fault(kind="hang", operation="change", count=0)
    move(bare_group)
    wait_for_kinds(receiver, "initial")
    leader = bare_group.wait_for_leader()
    leader.wait_for_log("message_sent")
    bare_group.ask("version")  # what was proposed before is committed
    leader.kill()
    bare_group.wait_for_leader(30, besides=[leader.name])
    world.remove_fault(hung)
    wait_for_kinds(receiver, "initial", "resolution")
    leader.start()


@pytest.mark.slow
def test_a_leader_that_dies_before_it_tells(tmp_path, world, receiver):
    with running_group(tmp_path / "group", world, noctua.Group.with_test_points) as group:
        group.wait_for_level()
        serve(group, extra=notify(receiver))
        group.arm("after-intent")
        move(group, "--timeout", "20s")
        victim = group.wait_for_victim()
        wait_for_kinds(receiver, "initial", "resolution")
        victim.start()


@pytest.mark.slow
def test_a_receiver_that_is_down_hears_it_later(bare_group, receiver):
    bare_group.wait_for_level()
    serve(bare_group, extra=notify(receiver))
    receiver.statuses = [503, 429]
    move(bare_group, "--wait", "30")
    wait_for_kinds(receiver, "initial", "resolution")


def delayed(receiver, severity):
    """`late` hears of what lasts 5 s, `never` of what lasts an hour."""
    return notify(receiver, f"  late: {{webhook: '{receiver.url}/late', delay: {{{severity}: 5s}}}}\n"
                            f"  never: {{webhook: '{receiver.url}/never', delay: {{{severity}: 1h}}}}\n")


def kinds(receiver, path):
    """Without the one repeat that a change of leader allows: it has the same id."""
    return list({body["id"]: body["kind"] for body in receiver.bodies(path)}.values())


def wait_until_both_know(receiver, *wanted):
    noctua.wait_until(lambda: kinds(receiver, "/hook") == kinds(receiver, "/late") == list(wanted), 40, f"{wanted}")


def replace_leader(group):
    leader = group.wait_for_leader()
    leader.kill()
    group.wait_for_leader(30, besides=[leader.name])
    leader.start()


@pytest.mark.slow
def test_a_delay_outlasts_the_leader(bare_group, world, receiver):
    bare_group.wait_for_level()
    serve(bare_group, extra=delayed(receiver, "P3"))
    hung = world.fault(kind="hang", operation="change", count=0)
    move(bare_group)
    noctua.wait_until(lambda: told(receiver), 20, "the move has begun")
    replace_leader(bare_group)
    wait_until_both_know(receiver, "initial")
    world.remove_fault(hung)
    wait_until_both_know(receiver, "initial", "resolution")
    assert told(receiver, "/never") == []


@pytest.mark.slow
def test_a_new_leader_closes_the_incident_of_an_aborted_run(bare_group, receiver):
    bare_group.wait_for_level()
    serve(bare_group, extra="    runbooks: {breach: [notify: initial, wait: 1h, notify: resolution]}\n"
                            + delayed(receiver, "P0"))
    bare_group.ctl("run", "nocturnal", "breach", "--yes", "--reason", "a laptop was stolen")
    noctua.wait_until(lambda: told(receiver), 20, "the incident has begun")
    replace_leader(bare_group)
    wait_until_both_know(receiver, "initial")
    bare_group.ctl("runs", "abort", told(receiver)[0][0])
    wait_until_both_know(receiver, "initial", "stopped")
    assert "closing this incident" in receiver.bodies("/late")[-1]["text"]
    assert told(receiver, "/never") == []
    assert "stolen" not in str(receiver.got) and "breach" not in str(receiver.got)

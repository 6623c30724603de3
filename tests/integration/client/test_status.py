"""What `status` and the answers to commands tell while a region is down, and that their advice works."""

import shlex

import noctua
import pytest

HOME, TARGET = "us-east-1", "us-west-2"


@pytest.fixture
def group(bare_group):
    return bare_group


def check(group, *arguments):
    return group.ctl("status", *arguments, "--check", check=False).returncode


def type_advice(group, text):
    """Runs the command that the text ends with."""
    command = shlex.split(text[text.rindex("noctuactl "):].replace('"..."', "advised"))[1:]
    return group.ctl(*command, "--yes")


def wait_for_summary(group, *parts):
    def said():
        line = group.ctl("status", check=False).stdout.partition("\n")[0]
        return all(part in line for part in parts) and line

    return noctua.wait_until(said, 40, f"status begins with {parts}")


@pytest.mark.slow
def test_an_outage_while_the_witness_is_away(group):
    group.apply_spec()
    group.adopt()
    group.wait_for_health()
    wait_for_summary(group, "All is well")
    assert check(group) == check(group, "nocturnal") == 0

    group.nodes["n3"].terminate()
    group.wait_for_leader()
    group.world.region(HOME, "status:403")
    summary = wait_for_summary(group, f"{HOME} looks down", "n3 doesn't vote", "To move it")
    assert check(group) == check(group, "nocturnal") == 6
    assert "status 403" in group.ctl("status").stdout
    assert "status 403" in group.ctl("status", "nocturnal").stdout
    type_advice(group, summary)
    group.wait_for_active(TARGET)


@pytest.mark.slow
def test_an_approval_names_what_still_holds_the_move(group):
    group.apply_spec(mode="advise")
    group.adopt()
    group.wait_for_health()
    group.ctl("pause", "nocturnal", "--reason", "yesterday's deploy")
    group.world.region(HOME, "refuse")
    wait_for_summary(group, f"{HOME} is down", "alice paused moves")
    noctua.wait_until(lambda: group.detail()["suspect"], 20, "the window is open")
    answer = group.ctl("approve", "nocturnal").stdout
    assert "does NOT move yet" in answer and "alice paused moves" in answer
    type_advice(group, answer)
    group.wait_for_active(TARGET)


@pytest.mark.slow
def test_run_says_that_it_waits_for_its_user(group):
    group.wait_for_level()
    group.apply_spec(extra="    runbooks:\n      restore: [{approve: Restore over what is there?}]\n")
    group.adopt()
    waited = group.ctl("run", "nocturnal", "restore", "--yes", "--wait", "2", check=False)
    assert waited.returncode == 5
    assert "waits for YOUR approval" in waited.stderr and "--step 1" in waited.stderr


@pytest.mark.slow
def test_from_the_adoption_to_a_lost_quorum(group):
    world = group.world
    group.apply_spec(mode="advise")
    fault = world.fault(kind="error", status=403, code="AccessDenied", operation="any", count=0)
    group.ctl("adopt", "nocturnal", "--yes")
    wait_for_summary(group, "The adoption of nocturnal is under way", "AccessDenied")
    for command in (["ready", "nocturnal"], ["failover", "nocturnal", "--to", TARGET, "--yes"]):
        refused = group.ctl(*command, check=False)
        assert refused.returncode == 3 and "is under way" in refused.stderr and "noctuactl adopt" not in refused.stderr
    world.remove_fault(fault)
    group.wait_for_end()
    group.wait_for_health()

    world.fault(kind="error", status=403, code="AccessDenied", operation="change", count=3)
    world.region(HOME, "status:503")
    waited = group.ctl("failover", "nocturnal", "--to", TARGET, "--yes", "--wait", "60").stdout
    # A new leader tells the cause again.
    assert 1 <= waited.count("AccessDenied") <= 1 + waited.count(" leader ") and "attempt 2" not in waited, waited
    wait_for_summary(group, "nocturnal failed over", f" ago to {TARGET}, and {HOME} is still down")

    first, second = group.followers()
    first.terminate()
    noctua.wait_until(lambda: "nodes 2/3" in group.ctl("status", check=False).stdout, 20, "the node is missed")
    second.terminate()
    wait_for_summary(group, "has no quorum", "noctuactl plan nocturnal --shell")
    group.revive()


def test_no_spec_and_no_quorum(group):
    """No screen advises `spec apply`, which the group would refuse."""
    for name in ("n1", "n2"):
        group.nodes[name].kill()
    wait_for_summary(group, "n3 has no quorum")
    for command in (["status"], ["spec", "history"]):
        ran = group.ctl(*command, check=False)
        said = ran.stdout + ran.stderr
        assert "knows of no" in said and "spec apply" not in said, said

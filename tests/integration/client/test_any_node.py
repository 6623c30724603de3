"""Any one node is enough for an operator: what a follower can't do itself it passes on to the leader."""

import contextlib
import json
import subprocess

import noctua
import pytest
from conftest import running_group


def only(node):
    return {"nodes": [node.name]}


@pytest.mark.sanitizers
def test_one_follower_is_enough(bare_group):
    group = bare_group
    follower = group.followers()[0]
    spec = group.directory / "spec.yaml"
    spec.write_text(group.spec_text())
    group.ctl("spec", "apply", spec, **only(follower))
    group.ctl("adopt", "nocturnal", "--yes", "--wait", "30", **only(follower))
    group.wait_for_health()
    group.ctl("veto", "nocturnal", "--reason", "lunch", **only(follower))
    group.ctl("unveto", "nocturnal", **only(follower))
    status = group.ask("status", **only(follower))
    assert status["stale"] is False and status["leader"] == group.wait_for_leader().name
    done = group.ctl("switchover", "nocturnal", "--yes", "--wait", "60", **only(follower))
    assert "done" in done.stdout
    assert group.service()["active"] == "us-west-2"
    # The one that is asked may also be the one that is to lead.
    group.ctl("transfer-leader", follower.name, **only(follower))
    noctua.wait_until(follower.is_leader, 20, "it leads")


def vetoes(group):
    return [e for e in group.events("override") if e["service"] == "nocturnal"]


@pytest.mark.parametrize("end", ["kill", "stop"])
def test_the_leader_is_lost_under_a_command(group, end):
    """The follower's passed request dies with its leader; noctuactl asks again, and it is done once."""
    leader = group.wait_for_leader()
    follower = group.followers()[0]
    before = len(vetoes(group))
    if end == "stop":
        leader.stop()  # its links stay up for seconds
    command = [str(noctua.NOCTUACTL), "--endpoints", follower.api, "--tls", str(group.user("alice")),
               "--timeout", "30s", "veto", "nocturnal", "--reason", "it burns"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as asked:
        if end == "kill":
            leader.kill()
        output, errors = asked.communicate(timeout=60 * noctua.PATIENCE)
    assert asked.returncode == 0, (output, errors)
    group.revive()
    noctua.wait_until(lambda: len(vetoes(group)) > before, 20, "the veto is seen")
    assert len(vetoes(group)) == before + 1


@pytest.mark.slow
def test_without_a_leader_the_right_node_is_named(bare_group):
    group = bare_group
    leader = group.wait_for_leader()
    follower, other = group.followers()
    leader.kill()
    other.kill()
    done = group.ctl("veto", "--all", "--reason", "x", "--timeout", "3s", check=False,
                     **only(follower))
    assert done.returncode == 4, done
    assert follower.name in done.stderr and "majority" in done.stderr, done
    assert "no answer" not in done.stderr, done
    # What it knows itself it still tells.
    told = group.ctl("status", "-o", "json", check=False, **only(follower))
    assert json.loads(told.stdout)["stale"] is True


def test_nodes_are_removed_by_way_of_any(tmp_path, world):
    """A region's only node isn't let go without a yes; one of several is."""
    with four_nodes(tmp_path, world) as group:
        group.ctl("transfer-leader", "n1")
        noctua.wait_until(group.nodes["n1"].is_leader, 20, "n1 leads")
        asked = only(group.nodes["n2"])
        done = group.ctl("nodes", "remove", "n3", check=False, **asked)
        assert done.returncode == 7, done
        assert "only node in eu-west-1" in done.stdout
        assert "automatic failover needs nodes in 3" in done.stdout
        assert group.ask("nodes")["quorum"]["total"] == 4
        done = group.ctl("nodes", "remove", "n4", **asked)
        assert "only node" not in done.stdout
        group.nodes.pop("n4").terminate()


def test_a_region_is_given_up_with_a_yes(tmp_path, world):
    with four_nodes(tmp_path, world) as group:
        group.ctl("transfer-leader", "n1")
        noctua.wait_until(group.nodes["n1"].is_leader, 20, "n1 leads")
        done = group.ctl("nodes", "remove", "n3", "--yes", **only(group.nodes["n2"]))
        assert "only node in eu-west-1" in done.stdout
        assert group.ask("nodes", nodes=["n1"])["quorum"]["total"] == 3
        group.nodes.pop("n3").terminate()


@contextlib.contextmanager
def four_nodes(tmp_path, world):
    regions = [*noctua.REGIONS, noctua.REGIONS[0]]
    with running_group(tmp_path / "group", world, regions=regions) as group:
        yield group


@pytest.mark.parametrize("arguments, words", [
    (["status", "nocturn"], "no service nocturn: did you mean nocturnal?"),
    (["watch", "nocturn"], "no service nocturn: did you mean nocturnal?"),
    (["explain", "reports"], "no service reports: there are nocturnal"),
    (["history", "nocturnl"], "did you mean nocturnal?"),
    (["ready", "nocturnl"], "did you mean nocturnal?"),
    (["failover", "nocturn", "--yes"], "did you mean nocturnal?"),
    (["veto", "nocturn", "--reason", "x"], "did you mean nocturnal?"),
    (["cancel", "nocturn", "--reason", "x"], "did you mean nocturnal?"),
    (["failover", "nocturnal", "--to", "us-wst-2"], "no region us-wst-2: did you mean us-west-2?"),
    (["ready", "nocturnal", "--to", "us-wst-2"], "did you mean us-west-2?"),
    (["approve", "nocturnal", "--to", "us-wst-2"], "did you mean us-west-2?"),
    (["maintenance", "us-wst-2", "--reason", "x"], "did you mean us-west-2?"),
    (["unmaintenance", "us-wst-2"], "did you mean us-west-2?"),
    (["failover", "nocturnal", "--skip", "replication_lg", "--reason", "x"],
     "no gate replication_lg: did you mean replication_lag?"),
    (["nodes", "remove", "n11"], "no node n11: did you mean n1?"),
    (["nodes", "replace", "n11", "n4"], "no node n11: did you mean n1?"),
    (["transfer-leader", "n11"], "no node n11: did you mean n1?"),
])
def test_unknown_names(group_of_names, arguments, words):
    done = group_of_names.ctl(*arguments, check=False)
    assert done.returncode == 2, done
    assert words in done.stderr, done


def test_a_viewer_is_not_asked_for_a_yes(group_of_names):
    group = group_of_names
    group.pki("issue", "user", "vera", "--out", str(group.user("vera")))
    done = group.ctl("failover", "nocturnal", "--skip", "target_healthy", "--reason", "x",
                     user="vera", check=False)
    assert done.returncode == 9, done
    assert "needs the role operator" in done.stderr and "Type" not in done.stdout, done


@pytest.fixture(scope="module")
def group_of_names(tmp_path_factory):
    directory = tmp_path_factory.mktemp("names")
    world = noctua.World(directory / "world").start()
    try:
        with running_group(directory / "group", world) as group:
            group.apply_spec()
            group.adopt()
            yield group
    finally:
        world.process.terminate()


@pytest.mark.slow
def test_a_dry_run_says_what_apply_says(group):
    """The same rules, so the same answer; and nothing is changed by it."""
    text = group.spec_text()
    other = text.replace("home: us-east-1", "home: us-west-2").replace("targets: [us-west-2]",
                                                                      "targets: [us-east-1]")
    revision = group.ask("spec", "history")["revisions"][0]["index"]
    for name, changed, options in (
            ("none", text.split("services:")[0] + "services:\n", []), ("home", other, []),
            ("revision", text, ["--expected", str(revision - 1)]),
            ("reason", text, ["--reason", "x" * 5000]), ("same", text, [])):
        path = group.directory / f"{name}.yaml"
        path.write_text(changed)
        dry = group.ctl("spec", "apply", path, "--dry-run", *options, check=False)
        assert group.ask("spec", "history")["revisions"][0]["index"] == revision
        wet = group.ctl("spec", "apply", path, *options, check=False)
        assert dry.returncode == wet.returncode, (name, dry, wet)
        assert (dry.returncode == 0) == (name == "same"), (name, dry)
        if name != "same":
            assert dry.stderr == wet.stderr, (name, dry, wet)

"""Nodes that join and leave a running group."""

import contextlib
import http.client

import noctua
import pytest


def rows(group, **options):
    return {row["name"]: row for row in group.ask("nodes", **options)["nodes"]}


def is_ready(node):
    with contextlib.suppress(OSError, http.client.HTTPException):
        return node.get("/readyz")[0] == 200
    return False


def newcomer(group, name="n4", region="us-west-2"):
    """Ports and certificate of a node that no other knows yet."""
    node = noctua.Node(group, name, region, noctua.free_ports(3))
    (node.directory / "secrets").mkdir(parents=True)
    group.pki("issue", "node", name, "--out", str(node.directory / "tls"))
    group.nodes[name] = node
    return node


def know(group, node):
    """The newcomer in everybody's `peers`, and everybody restarted, one by one."""
    for other in group.nodes.values():
        other.write_config()
    for other in list(group.nodes.values()):
        if other is not node and other.running():
            assert other.terminate() == 0
            other.start()
            noctua.wait_until(lambda n=other: is_ready(n), 30, f"{other.name} is back")


def join(group, node):
    done = node.daemon("join")
    assert done.returncode == 0, done.stderr
    node.start()
    noctua.wait_until(lambda: rows(group).get(node.name, {}).get("link"), 30, f"{node.name} is there")
    done = group.ctl("nodes", "add", node.name, "--reason", "a spare for n1")
    assert f"{node.name} joins" in done.stdout, done
    noctua.wait_until(lambda: rows(group)[node.name]["role"] in ("follower", "leader"), 30,
                      f"{node.name} has its vote")


@pytest.mark.slow
@pytest.mark.sanitizers
def test_a_lost_node_is_replaced(bare_group):
    group = bare_group
    group.wait_for_level()
    group.apply_spec()
    node = newcomer(group)
    node.write_config()
    join(group, node)
    noctua.wait_until(lambda: rows(group)["n4"]["region"] == "us-west-2", 20, "its region is known")
    assert group.ask("nodes")["quorum"] == {"need": 3, "seen": 4, "total": 4}
    # n1 is lost for good.
    group.ctl("transfer-leader", "n2")
    lost = group.nodes["n1"]
    lost.kill()
    noctua.wait_until(lambda: rows(group)["n1"]["role"] == "silent", 30, "n1 is missed")
    done = group.ctl("nodes", "remove", "n1", "--reason", "burnt down", "--yes")
    assert "n1 is out of the group" in done.stdout
    noctua.wait_until(lambda: group.ask("nodes")["quorum"]["total"] == 3, 20, "three nodes again")
    assert group.ask("nodes")["quorum"] == {"need": 2, "seen": 3, "total": 3}
    # n4 counts: with it, another one may be lost.
    group.nodes["n3"].kill()
    group.ctl("pause", "nocturnal", "--reason", "n2 and n4 are a majority")
    group.ctl("resume", "nocturnal")
    group.nodes["n3"].start()
    del group.nodes["n1"]


def test_the_leader_is_replaced_by_one_command(bare_group):
    group = bare_group
    node = newcomer(group)
    know(group, node)
    group.wait_to_lead(group.nodes["n1"])
    refused = group.ctl("nodes", "replace", "n1", "n4", "--wait", "1", check=False)
    assert refused.returncode == 3 and "On that node, run `noctuad join`" in refused.stderr, refused
    assert node.daemon("join").returncode == 0
    node.start()
    done = group.ctl("nodes", "replace", "n1", "n4", "--wait", "60", "--reason", "a new machine")
    assert "n4 has its vote" in done.stdout and "n1 is out of the group" in done.stdout, done
    noctua.wait_until(lambda: rows(group, nodes=["n2", "n3", "n4"])["n1"]["role"] == "not added",
                      20, "n1 is out")
    again = group.ctl("nodes", "replace", "n1", "n4", nodes=["n2", "n3", "n4"], check=False)
    assert again.returncode == 2 and "no node n1: did you mean" in again.stderr, again
    group.nodes.pop("n1").kill()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["n4", "n13"])  # the names decide who dials
def test_a_node_that_was_away_learns_of_a_new_member(bare_group, name):
    group, n3 = bare_group, bare_group.nodes["n3"]
    group.wait_for_level()
    n3.kill()
    node = newcomer(group, name)
    node.write_config()
    join(group, node)
    group.wait_to_lead(node)
    noctua.wait_until(n3.start().is_ready, 30, "n3 follows a leader that its file lacks")
    saved = n3.directory / "data/peers"
    noctua.wait_until(lambda: saved.exists() and name in saved.read_text(), 20, "n3 has saved the address")
    node.kill(), n3.kill()
    noctua.wait_until(n3.start().is_ready, 30, "n3 is back")
    assert name in {peer["name"] for peer in group.ask("version", nodes=["n3"])["peers"]}
    assert len(n3.logged("peer_learned")) == 1
    node.start()


@pytest.mark.slow
def test_two_new_nodes_learn_of_each_other(bare_group):
    group = bare_group
    group.wait_for_level()
    old = {node.name: f"127.0.0.1:{node.peer_port}" for node in group.nodes.values()}
    n4, n5 = newcomer(group), newcomer(group, "n5")
    for node in (n4, n5):
        node.write_config(peers={**old, node.name: f"127.0.0.1:{node.peer_port}"})
        join(group, node)
    n4.wait_for_log("peer_link_up", peer="n5")
    group.ctl("nodes", "remove", "n5", "--yes")
    group.nodes.pop("n5").kill()
    noctua.wait_until(lambda: "n5" not in (n4.directory / "data/peers").read_text(), 20, "n5 is forgotten")


@pytest.mark.slow
def test_a_new_node_takes_the_place_of_a_silent_stranger(bare_group):
    group, n1 = bare_group, bare_group.nodes["n1"]
    group.wait_for_level()
    gone = "".join(f"  gone{i}: 127.0.0.1:{port}\n" for i, port in enumerate(noctua.free_ports(6)))
    n1.config.write_text(n1.config.read_text().replace("peers:\n", "peers:\n" + gone))
    n1.terminate()
    noctua.wait_until(n1.start().is_ready, 30, "n1 is back")
    group.wait_to_lead(n1)
    node = newcomer(group)
    node.write_config()
    join(group, node)
    assert len(rows(group)) == 9


def test_membership_survives_the_leader(bare_group):
    """The vote is given, and NODES follows, whoever leads when the newcomer is level."""
    group = bare_group
    node = newcomer(group)
    know(group, node)
    assert node.daemon("join").returncode == 0
    node.start()
    noctua.wait_until(lambda: rows(group)["n4"]["link"], 30, "n4 is there")
    group.ctl("nodes", "add", "n4")
    leader = group.wait_for_leader()
    leader.kill()
    noctua.wait_until(lambda: rows(group)["n4"]["role"] in ("follower", "leader"), 30,
                      "n4 has its vote")
    leader.start()
    noctua.wait_until(lambda: group.ask("nodes")["quorum"]["seen"] == 4, 30, "four nodes")


@pytest.mark.slow
def test_changes_that_are_refused(bare_group):
    group = bare_group
    leader = group.wait_for_leader().name
    victim = group.followers()[0]

    def refused(status, words, *arguments, **options):
        done = group.ctl("nodes", *arguments, check=False, **options)
        assert done.returncode == status and words in done.stderr, done

    refused(3, "belongs to the group already", "add", leader)
    refused(3, "n9 hasn't told the leader", "add", "n9")
    refused(2, "can't be the name of a node", "add", "N 9")
    refused(2, "no node n9: did you mean n1, n2", "remove", "n9")
    refused(3, "First: noctuactl transfer-leader", "remove", leader)
    group.pki("issue", "user", "olga", "--role", "operator", "--out", str(group.user("olga")))
    refused(9, "needs the role admin", "remove", victim.name, user="olga")
    refused(3, "2 voting nodes are left", "remove", victim.name)
    victim.kill()
    noctua.wait_until(lambda: rows(group)[victim.name]["role"] == "silent", 30, "it is missed")
    other = next(node.name for node in group.followers() if node is not victim)
    refused(3, "without " + other + ", 2 nodes are needed, and only 1 can be reached", "remove", other)
    victim.start()
    noctua.wait_until(lambda: is_ready(victim), 30, "it is back")
    # One that doesn't run can't join.
    node = newcomer(group)
    know(group, node)
    refused(3, "n4 doesn't answer", "add", "n4")
    del group.nodes["n4"]

"""`first_start`: a group that makes itself, and lost volumes, which look like a first start."""

import shutil

import noctua
import pytest
import released

pytestmark = pytest.mark.slow

BOOTSTRAP = "first_start: bootstrap"


@pytest.fixture
def group(tmp_path):
    """Configured, without data directories; no node runs."""
    group = noctua.Group(tmp_path, None).make(more=BOOTSTRAP)
    group.environment = {"TMPDIR": str(tmp_path), "AWS_EC2_METADATA_DISABLED": "true"}
    for node in group.nodes.values():
        lose_volume(node)
    yield group
    assert not group.end()


def data(node):
    return node.directory / "data"


def lose_volume(node):
    if node.running():
        node.kill()
    shutil.rmtree(data(node))
    node.directory.joinpath("noctuad.log").unlink(missing_ok=True)


def waits_for(node, names):
    node.wait_for_log("first_start", waits_for=names)
    assert not node.logged("node_started")


def assert_refuses_to_start(node):
    assert node.process.wait(30) == 1, node.process.text()
    assert "replace the node under a new name" in node.logged("node_failed")[-1]["why"]
    assert not data(node).exists()


def start_all(group):
    for node in group.nodes.values():
        if not node.running():
            node.start()
    return group.wait_for_everybody()


@pytest.mark.sanitizers
def test_a_group_makes_itself_once_every_peer_is_there(group):
    n1, n2, n3 = group.nodes.values()
    assert n1.daemon("--check-config").returncode == 0
    n1.start(), n2.start()
    for node in (n1, n2):
        waits_for(node, "n3")
        assert not data(node).exists()
    assert n2.terminate() == 0
    data(n3).joinpath("lost+found").mkdir(parents=True)  # a new volume
    start_all(group)

    # Later starts wait for nobody.
    for node in group.nodes.values():
        node.kill()
    n1.start(), n2.start()
    group.wait_for_leader()


def test_no_node_runs_before_the_slowest_has_its_directory(group):
    """As if n3 had answered, and had died before it made its own directory."""
    n1, n2, _ = group.nodes.values()
    for node in (n1, n2):
        assert node.daemon("bootstrap").returncode == 0
        node.start()
    for node in (n1, n2):
        waits_for(node, "n3")
    start_all(group)


def test_a_node_that_made_its_directory_follows_peers_that_run(group):
    """As if n3 had died at the moment when the others started. One running peer is enough."""
    n1, n2, n3 = group.nodes.values()
    for node in (n1, n3):
        assert node.daemon("bootstrap").returncode == 0
    n1.write_config()
    n1.start(), n3.start()
    group.wait_for_leader()
    assert n2.process is None


def test_peers_with_different_lists_make_no_group(group):
    n1, n2, n3 = group.nodes.values()
    n1.write_config({node.name: f"127.0.0.1:{node.peer_port}" for node in (n1, n2)}, more=BOOTSTRAP)
    for node in (n1, n2, n3):
        node.start()
    noctua.wait_until(lambda: "different names in `peers`" in n1.process.text(), 20, "n1 says why it waits")
    waits_for(n2, "n1")
    assert not any(data(node).exists() for node in (n1, n2, n3))


@pytest.mark.parametrize("peers", ["this version", "last release"])
def test_a_lost_volume_makes_no_group(group, peers):
    """Each node in turn, since one node dials and another is dialled."""
    def run_as_peer(node):
        if peers == "last release":
            node.program = released.noctuad()
            node.write_config()
        if peers == "last release" and not data(node).exists():
            assert node.daemon("bootstrap").returncode == 0
        node.start()

    for node in group.nodes.values():
        run_as_peer(node)
    group.wait_for_everybody()
    for node in group.nodes.values():
        node.kill()
        kept = data(node).rename(node.directory / "kept")
        node.program = noctua.NOCTUAD
        node.write_config(more=BOOTSTRAP)
        assert_refuses_to_start(node.start())
        # The question has done no harm: the volume was only not mounted.
        kept.rename(data(node))
        run_as_peer(node)
        group.wait_for_everybody()


def test_a_majority_of_lost_volumes_waits_for_the_last_node(group):
    n1, n2, n3 = start_all(group).nodes.values()
    n3.kill()
    lose_volume(n1), lose_volume(n2)
    n1.start(), n2.start()
    for node in (n1, n2):
        waits_for(node, "n3")
    n3.start()
    for node in (n1, n2):
        assert_refuses_to_start(node)


def test_an_answer_counts_only_while_its_link_is_up(group):
    n1, n2, n3 = group.nodes.values()
    n1.start(), n2.start()
    waits_for(n1, "n3")
    n2.kill()
    n1.wait_for_log("peer_link_down", peer="n2")
    n3.start()
    waits_for(n1, "n2")
    assert not data(n1).exists()


def test_a_new_node_joins(group):
    start_all(group)
    n4 = group.nodes["n4"] = noctua.Node(group, "n4", "eu-west-1", noctua.free_ports(3))
    n4.directory.joinpath("secrets").mkdir(parents=True)
    group.pki("issue", "node", "n4", "--out", str(n4.directory / "tls"))
    for node in group.nodes.values():
        if node.running():
            node.kill()
        node.write_config(more="first_start: join" if node is n4 else BOOTSTRAP)
        node.start()
    leader = group.wait_for_leader()
    noctua.wait_until(lambda: all(any(line["peer"] == "n4" for line in node.logged("peer_link_up"))
                                  for node in group.nodes.values() if node is not n4), 20, "n4 is linked")
    assert leader is not n4
    group.ctl("nodes", "add", "n4", nodes=["n1", "n2", "n3"])
    noctua.wait_until(n4.is_ready, 20, "n4 has the log")


@pytest.mark.sanitizers
def test_a_waiting_node_loads_corrected_certificates(group, tmp_path):
    """n1 begins with the files of another CA. The right ones arrive in two parts."""
    n1 = group.nodes["n1"]
    tls, right = n1.directory / "tls", tmp_path / "right"
    tls.rename(right)
    shutil.copytree(noctua.Group(tmp_path / "other", None).make().nodes["n1"].directory / "tls", tls)
    for node in group.nodes.values():
        node.start()
    waits_for(n1, "n2,n3")
    shutil.copy(right / "node.key", tls)
    noctua.wait_until(lambda: n1.logged("certificates_not_used"), 20, "n1 says that the key doesn't fit")
    shutil.copytree(right, tls, dirs_exist_ok=True)
    group.wait_for_everybody()
    assert n1.logged("certificates_reloaded")

"""A node that was removed stays out, although its certificate is still valid."""

import shutil
import subprocess
import time

import noctua
import pytest
import recorded
import released
from noctua import wait_until
from test_members import join, newcomer, rows

pytestmark = pytest.mark.slow
MEMBERS = ["n2", "n3", "n4"]
TWO_DIALS_S = 4.5  # a node that is refused tries again within 2 s


def replace_n1(group):
    """Returns n1, which still runs."""
    node = newcomer(group)
    node.write_config()
    join(group, node)
    group.ctl("nodes", "replace", "n1", "n4", "--wait", "60")
    wait_until(lambda: group.ask("nodes", nodes=MEMBERS)["quorum"]["total"] == 3, 20, "n1 is out")
    return group.nodes.pop("n1")


def restart_members(group, **settings):
    """Without the removed node in `peers`."""
    for node in group.nodes.values():
        node.terminate()
        node.write_config(**settings)
        wait_until(node.start().is_ready, 30, f"{node.name} is back")


def count_welcomes(group, retired):
    return sum(len(node.logged(event, peer=retired.name)) for node in group.nodes.values()
               for event in ("peer_learned", "peer_link_up"))


def assert_no_command_passes(group, retired):
    done = subprocess.run([noctua.NOCTUACTL, "--endpoints", retired.api, "--tls", group.user("alice"),
                           "--timeout", "2s", "alarm", "test", "n2"], capture_output=True, text=True, check=False)
    assert f"{retired.name} has no link to n2" in done.stdout, done


def test_a_removed_node_loses_its_links_and_its_name(bare_group):
    group = bare_group
    group.wait_for_level()
    retired = replace_n1(group)
    try:
        for node in group.nodes.values():
            wait_until(lambda n=node: any("was removed" in line["why"] for line in n.logged("peer_refused", peer="n1")),
                       20, f"{node.name} refuses n1")
        assert_no_command_passes(group, retired)
        wait_until(lambda: "was removed from the group" in retired.status()["summary"], 30, "n1 says why it is alone")
        assert "Start the silent nodes" not in retired.status()["summary"]
        welcomes = count_welcomes(group, retired)
        restart_members(group)

        retired.terminate()
        shutil.rmtree(retired.directory / "data")
        assert retired.daemon("join").returncode == 0
        retired.start()
        time.sleep(TWO_DIALS_S)
        assert count_welcomes(group, retired) == welcomes and "n1" not in rows(group)

        # Without a quorum, a node that has started knows of the removal only from its log.
        for node in group.nodes.values():
            node.kill()
        group.nodes["n2"].start()
        time.sleep(TWO_DIALS_S)
        assert count_welcomes(group, retired) == welcomes
        group.nodes["n3"].start(), group.nodes["n4"].start()
        group.wait_for_everybody()
        done = group.ctl("nodes", "add", "n1", check=False)
        assert done.returncode == 3 and "n1 was removed" in done.stderr and "new name" in done.stderr, done
    finally:
        retired.kill()


def test_a_node_that_a_release_has_removed_stays_out(own_network, tmp_path):
    """That release kept no list of removed names. Its recording has the data of n4, which it has removed."""
    release = released.named("0.6.0")
    with recorded.stopped_group(release, tmp_path) as scene:
        group = scene.group
        group.start().wait_for_level()
        retired = newcomer(group)
        retired.peer_port = recorded.FIRST_NODE_PORT + 3
        retired.write_config()
        del group.nodes["n4"]
        recorded.copy_data(release, retired)
        try:
            wait_until(retired.start().status, 20, "n4 runs")
            restart_members(group, **recorded.SETTINGS)
            time.sleep(TWO_DIALS_S)
            assert count_welcomes(group, retired) == 0 and "n4" not in rows(group)
            assert_no_command_passes(group, retired)
        finally:
            retired.kill()

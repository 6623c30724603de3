"""Every node reports what it can reach, and the node that reaches the most leads."""

import socket

import noctua
import pytest
from conftest import running_group, serve
from test_network import networked_group

HOME, STANDBY = noctua.REGIONS[:2]


def restart(node, **environment):
    node.terminate()
    node.environment.update(environment)
    node.start()
    noctua.wait_until(node.is_ready, 20, f"{node.name} is back")


def wait_for_row(group, what, result, words):
    def found():
        rows = group.ask("ready", "nocturnal", check=False)["rows"]
        return any(r["what"] == what and r["result"] == result and words in r["value"] for r in rows)

    noctua.wait_until(found, 30, f"ready has {what}: {words}: {result}")


@pytest.fixture
def closed_port():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield unused.getsockname()[1]


@pytest.mark.slow
def test_ready_names_nodes_without_credentials(group):
    restart(group.nodes["n2"], AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="")
    group.wait_to_lead(group.nodes["n1"])
    wait_for_row(group, "reach", "warning", "n2 can't use zone")
    restart(group.nodes["n3"], AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="")
    wait_for_row(group, "reach", "FAIL", "no AWS credentials")
    assert group.ctl("ready", "nocturnal", check=False).returncode == 3


@pytest.mark.slow
def test_ready_names_nodes_that_tell_nobody(tmp_path, world, receiver, closed_port):
    def prepare(group):
        for name, url in (("n1", receiver.url), ("n2", f"http://127.0.0.1:{closed_port}")):
            with open(group.nodes[name].config, "a", encoding="utf-8") as config:
                config.write(f"alarm: {{url: {url}/page}}\n")
            (group.nodes[name].directory / "secrets" / "chat").write_text(f"{receiver.url}/chat\n")

    with running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        addresses = "email: a@example.org, from: b@example.org"
        serve(group, extra="notify:\n  chat: {slack: file:chat}\n"
                           f"  mail: {{{addresses}, server: 'smtp://127.0.0.1:{closed_port}'}}\n"
                           f"  open: {{{addresses}, server: 'smtp://{receiver.url[7:]}'}}\n")
        wait_for_row(group, "pages", "warning", "n2 can't use alarm.url")
        wait_for_row(group, "pages", "warning", "n3 can't page")
        wait_for_row(group, "messages", "warning", "n3 can't use receiver chat")
        wait_for_row(group, "messages", "warning", "can't use receiver mail")
        rows = group.ask("ready", "nocturnal")["rows"]
        assert [r for r in rows if r["what"] == "messages" and r["value"].startswith(("n1", "n2"))
                and "receiver mail" not in r["value"]] == []
        # The tests themselves send nothing.
        assert [got for got in receiver.got if got[1] != "/page" or got[0] != "POST"] == []
        assert [body for body in receiver.bodies("/page") if body["action"] == "trigger"] == []


@pytest.mark.slow
@pytest.mark.parametrize("hangs", [False, True])
def test_a_leader_without_a_route_hands_over(group, world, hangs):
    """With the default `inspect.every`: the failed request must start the tests on all nodes."""
    with socket.socket() as dead_end:
        dead_end.bind(("127.0.0.1", 0))
        if hangs:
            dead_end.listen()
        restart(group.nodes["n1"], AWS_ENDPOINT_URL_ROUTE_53=f"http://127.0.0.1:{dead_end.getsockname()[1]}")
        noctua.wait_until(lambda: group.ctl("transfer-leader", "n1", check=False).returncode == 0, 20, "n1 leads")
        world.region(HOME, "refuse")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[STANDBY]], 50, "users have moved")
    reasons = [e["reason"] for e in group.nodes["n1"].events() if e["event"] == "leadership_transfer"]
    assert any(r.endswith("and n1 doesn't") and "reaches zone" in r for r in reasons), reasons


@pytest.mark.slow
def test_a_leader_that_lacks_a_voter_hands_over(tmp_path, world):
    with networked_group(tmp_path / "group", world) as group:
        serve(group)
        group.wait_to_lead(group.nodes["n1"])
        group.network.cut("n1", "n3")
        world.region(HOME, "refuse")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[STANDBY]], 50, "users have moved")
        # A busy machine may cause further elections, so look at the handover and not at the present leader.
        assert group.nodes["n1"].logged("leadership_transfer", to="n2")


@pytest.mark.slow
def test_the_heir_needs_no_link_to_the_failed_region(tmp_path, world, closed_port):
    with networked_group(tmp_path / "group", world) as group:
        serve(group)
        restart(group.nodes["n2"], AWS_ENDPOINT_URL_ROUTE_53=f"http://127.0.0.1:{closed_port}")
        noctua.wait_until(lambda: group.ctl("transfer-leader", "n2", check=False).returncode == 0, 20, "n2 leads")
        group.network.cut("n1", "n3")
        world.region(HOME, "refuse")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[STANDBY]], 60, "users have moved")

"""noctuad as the first process of a container, which takes all other processes with it."""

import os
import signal
import subprocess
from pathlib import Path

import noctua
import pytest
from conftest import running_group, serve
from test_runbook_programs import began, install, last, wait_for

pytestmark = pytest.mark.slow

WITH_INIT = ("sh", "-c", 'exec "$@" --init', "sh")
AS_PROCESS_1 = ("unshare", "--user", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc")


def children(pid):
    return [int(word) for word in subprocess.run(["pgrep", "-P", str(pid)], capture_output=True).stdout.split()]


@pytest.fixture
def node(tmp_path, receiver):
    group = noctua.Group(tmp_path, None, noctua.REGIONS[:1]).make(more=f"alarm: {{url: {receiver.url}/hook}}")
    group.environment = {"TMPDIR": str(tmp_path), "AWS_EC2_METADATA_DISABLED": "true"}
    node = group.nodes["n1"]
    node.wrapper = WITH_INIT
    yield node
    if node.running():
        node.kill()


@pytest.mark.parametrize("wrapper", [AS_PROCESS_1, WITH_INIT], ids=["process 1", "--init"])
def test_the_page_stopped_is_out_before_the_container_ends(node, receiver, wrapper):
    if wrapper == AS_PROCESS_1 and subprocess.run([*wrapper, "true"], capture_output=True).returncode != 0:
        pytest.skip("this machine allows no process namespace")
    node.wrapper = wrapper
    (node.directory / "tls" / "node.key").write_text("no key\n")
    assert node.start().process.wait(30) == 1
    assert receiver.actions("/hook", "test/stopped/n1") == ["trigger"]


def test_signals_reach_the_daemon_and_its_status_comes_back(node):
    node.start().wait_for_log("node_started")
    node.process.signal(signal.SIGHUP)
    node.wait_for_log("config_reloaded")
    assert node.terminate() == 0 and node.logged("node_stopping", signal=signal.SIGTERM)

    node.start()
    noctua.wait_until(lambda: len(node.logged("node_started")) == 2, 20, "the node runs again")
    [daemon] = children(node.process.pid)
    os.kill(daemon, signal.SIGKILL)
    assert node.process.wait() == 128 + signal.SIGKILL


@pytest.mark.parametrize("daemon_gets", [signal.SIGTERM, signal.SIGKILL])
def test_a_run_says_that_its_program_ended_with_the_container(tmp_path, world, daemon_gets):
    def prepare(group):
        for node in group.nodes.values():
            node.wrapper = WITH_INIT
            (node.directory / "bin").mkdir()
            node.write_config(more=f"programs: {node.directory}/bin")
            install(node, "hold.sh", f"echo half done; echo $$ >> {group.directory}/began; exec sleep 100")

    with running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        serve(group, extra="    runbooks: {hold: [{run: hold.sh, on: n3}]}\n")
        group.ctl("run", "nocturnal", "hold", "--yes")
        [program] = noctua.wait_until(lambda: began(group), 20, "the program begins")
        n3 = group.nodes["n3"]
        [daemon] = children(n3.process.pid)
        os.kill(daemon, daemon_gets)
        n3.process.wait(30)
        assert not Path("/proc", program).exists()
        n3.start()
        noctua.wait_until(n3.is_ready, 20, "n3 is back")
        wait_for(group, "asks")
        said = group.ctl("runs", last(group)["number"]).stdout
        assert "was ended with its node's container" in said and "half done" in said
        assert began(group) == [program]

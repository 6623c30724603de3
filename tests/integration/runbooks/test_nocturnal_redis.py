"""deploy/nocturnal's redis.sh with real Redis servers: it loses no write, and its changes outlast a restart."""

import json
import subprocess
import threading

import noctua
import nocturnal
import pytest
import redis_servers
from nocturnal import EAST, WEST

pytestmark = [pytest.mark.real, pytest.mark.slow]


class Scene:
    def __init__(self, directory, servers):
        self.east, self.west = servers[EAST], servers[WEST]
        self.program = nocturnal.install_programs(directory, redis_servers.settings(servers)) / "redis.sh"
        self.path, self.keys = "/usr/bin:/bin", ""

    def start(self, command, old, new="", kind=""):
        variables = {"PATH": self.path, "NOCTUA_FROM": old, "NOCTUA_TO": new, "NOCTUA_MOVE_KIND": kind,
                     "NOCTUA_KEYS": self.keys}
        return subprocess.Popen([*noctua.ENDS_WITH_US, self.program, *command.split()], env=variables, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, *arguments, status=0):
        """Returns the last line, which is what people are shown."""
        with self.start(*arguments) as process:
            output = process.communicate(timeout=120 * noctua.PATIENCE)[0]
        assert process.returncode == status, output
        return output.splitlines()[-1]

    def move(self, kind, to, status=0):
        return self.run("promote", WEST if to == EAST else EAST, to, kind, status=status)


@pytest.fixture
def scene(own_network, tmp_path):
    nocturnal.require_servers("NOCTUA_MOTO")
    with redis_servers.running(tmp_path / "redis", EAST, WEST) as servers:
        yield Scene(tmp_path / "etc", servers)


def test_the_status_that_noctua_reads(scene):
    def read(region):
        return json.loads(scene.run(f"status {region}", ""))

    primary = read(EAST)
    assert (primary["role"], primary["followers"]) == ("primary", [WEST])
    noctua.wait_until(lambda: read(WEST)["position"] >= primary["position"] > 0, 20, "the replica has caught up")
    assert read(WEST).keys() == {"role", "position"} and read(WEST)["role"] == "standby"
    scene.keys = "role warnings"
    assert read(EAST)["warnings"] == []
    scene.west.cut_off(scene.east)
    scene.east.ask("SET", "only", "here")
    assert "followers" not in read(EAST) and read(WEST)["position"] < read(EAST)["position"]
    scene.move("failover", WEST)
    assert (read(EAST)["role"], read(WEST)["role"]) == ("changing", "primary"), "the old primary takes no writes"
    scene.east.kill()
    assert "Connection refused" in scene.run(f"status {EAST}", "", status=1)


@pytest.mark.in_ci
def test_a_failover_writes_restarts_and_the_way_home(scene, tmp_path):
    east, west = scene.east, scene.west
    west.cut_off(east)
    east.ask("SET", "never-replicated", "1")
    east.kill()
    west.mend_link()
    assert "nothing was changed" in scene.move("switchover", WEST, status=1) and not west.takes_writes()
    assert "run region-is-back" in scene.move("failover", WEST)
    assert west.ask("SET", "since", "the failover") == "OK"
    west.restart()
    assert west.takes_writes(), "the promotion lasts"
    east.start()

    assert "both are primaries" in scene.move("switchover", EAST, status=1)
    assert west.takes_writes() and west.ask("GET", "since") == "the failover"

    with nocturnal.running_tools(tmp_path / "tools") as tools:
        scene.path = tools.path
        with tools.refusing("PUT /"):
            assert "can't upload" in scene.run("follow", WEST, status=1)
        assert east.ask("GET", "never-replicated") == "1"
        for _ in range(2):
            assert f"follows {WEST}" in scene.run("follow", WEST) and east.follows(west)
        copy, = nocturnal.stored(tools, WEST, "damaged", ".rdb")
        assert b"never-replicated" in nocturnal.read_stored(tools, WEST, copy)
    east.restart()
    east.wait_to_follow(west)
    assert "isn't a primary" in scene.run("follow", EAST, status=1)

    for _ in range(2):
        scene.move("switchover", EAST)
    for server in (east, west):
        server.restart()
    west.wait_to_follow(east)
    assert east.takes_writes() and east.ask("GET", "since") == "the failover"


def test_a_failover_while_the_old_data_is_saved(scene, tmp_path):
    east, west = scene.east, scene.west
    west.cut_off(east)
    east.ask("SET", "only", "here")
    west.ask("REPLICAOF", "NO", "ONE")
    with nocturnal.running_tools(tmp_path / "tools") as tools:
        scene.path = tools.path
        with tools.holding("PUT /") as arrived:
            program = scene.start("follow", WEST)
            noctua.wait_until(arrived.is_set, 30, "the copy is uploaded")
            scene.move("failover", EAST)
        output = program.communicate(timeout=60 * noctua.PATIENCE)[0]
    assert program.returncode == 1 and "was promoted meanwhile" in output, output
    assert east.takes_writes() and east.ask("GET", "only") == "here"


def test_a_switchover_keeps_every_acknowledged_write(scene):
    """The replica is behind when the program begins, and a client writes all the time."""
    east, west = scene.east, scene.west
    acknowledged = []

    def write():
        while (answer := east.ask("INCR", "counter")).isdigit():
            acknowledged.append(answer)

    west.cut_off(east)
    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    noctua.wait_until(lambda: acknowledged, 20, "the client writes")
    with scene.start("promote", EAST, WEST, "switchover") as program:
        writer.join(30 * noctua.PATIENCE)
        west.mend_link()
        assert program.wait(60 * noctua.PATIENCE) == 0, program.stdout.read()
    assert west.ask("GET", "counter") == acknowledged[-1] and west.takes_writes()
    east.wait_to_follow(west)


def test_a_replica_that_lacks_writes(scene):
    east, west = scene.east, scene.west
    west.cut_off(east)
    east.ask("SET", "only", "here")
    with scene.start("promote", EAST, WEST, "switchover") as program:
        noctua.wait_until(lambda: not east.takes_writes(), 20, "the writes are stopped")
        program.terminate()
    assert east.takes_writes(), "a program that is ended lets the old primary write again"
    assert "hasn't caught up" in scene.move("switchover", WEST, status=1)
    assert east.takes_writes() and not west.takes_writes()
    assert "min-replicas-to-write 1000" not in east.config.read_text(), "it also takes writes after a restart"

    for _ in range(2):
        assert "run region-is-back" in scene.move("failover", WEST)
    west.mend_link()
    # The failover is cancelled, and so the east is still the active region.
    assert "run prepare-region" in scene.run("follow", EAST, status=1)
    assert "run region-is-back" in scene.move("switchover", WEST)
    east.restart()
    assert "both are primaries" in scene.move("switchover", WEST, status=1)
    assert west.takes_writes() and not east.takes_writes() and east.ask("GET", "only") == "here"
    scene.move("undo", EAST)
    assert east.takes_writes() and not west.takes_writes() and east.ask("GET", "only") == "here"


def test_a_server_that_cannot_keep_a_promotion(scene):
    east, west = scene.east, scene.west
    settings, command = west.config.read_text(), west.process.arguments

    def restart_west(more):
        west.kill()
        west.config.write_text(settings + more)
        west.start()
        west.wait_to_follow(east)

    east.ask("CONFIG", "SET", "min-replicas-max-lag", "0")
    assert "can't stop the writes" in scene.move("switchover", WEST, status=1) and not west.takes_writes()
    east.ask("CONFIG", "SET", "min-replicas-max-lag", "10")

    restart_west('rename-command CONFIG ""\nrename-command REPLICAOF ""\n')
    assert "ElastiCache" in scene.move("switchover", WEST, status=1) and east.takes_writes()
    restart_west('rename-command REPLICAOF ""\n')
    assert "lacks REPLICAOF" in scene.move("switchover", WEST, status=1) and east.takes_writes()

    west.process.arguments = [*command[:-1], "--include", command[-1]]  # it has no file of its own to rewrite
    restart_west("")
    assert "would forget" in scene.move("switchover", WEST, status=1)
    assert east.takes_writes() and not west.takes_writes()
    east.kill()
    assert "would forget" in scene.move("failover", WEST, status=1) and west.takes_writes()

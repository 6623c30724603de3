"""The step `promote` of `noctuactl plan --shell`, run by the real mongosh against real replica sets.

mongosh sends telemetry and looks for updates, so it runs only in a network with nothing but loopback.
"""

import contextlib
import os
import pty
import select
import signal
import subprocess
import time

import mongod
import noctua
import pytest
from conftest import running_group
from test_mongo_horizons import OUTSIDE, SetWithHorizons, knowing, outside

EAST, WEST, EU = noctua.REGIONS
PASSWORD = "the-password-of-alice"
PROMPT = b"Enter password"

pytestmark = [
    pytest.mark.real, pytest.mark.slow, pytest.mark.parametrize("version", mongod.VERSIONS),
    pytest.mark.skipif(not os.environ.get("NOCTUA_MONGOSH"),
                       reason="NOCTUA_MONGOSH is not set: see deploy/bootstrap/servers")]


def print_scripts(folder, world, mongo):
    """Returns the script for each destination. No node runs afterwards."""
    with running_group(folder / "group", world) as group:
        group.wait_for_level()
        group.apply_spec(mode="observe", extra=f"    mongo: {mongo}\n")
        return {to: group.ask("plan", "nocturnal", "--shell", "--to", to)["script"] for to in (EAST, WEST)}


def promote(folder, script, options, password="", wrapper=()):
    """Runs the step on a terminal, and types the password when asked. Returns the exit status and the screen."""
    terminal, of_script = pty.openpty()
    process = subprocess.Popen(
        [*wrapper, "sh", "-c", script, "move.sh", "promote"], stdin=of_script, stdout=of_script, stderr=of_script,
        start_new_session=True,
        env={"PATH": f"{os.environ['NOCTUA_MONGOSH']}:/usr/bin:/bin", "HOME": folder, "MONGOSH_OPTIONS": options})
    os.close(of_script)
    screen, typed = b"", 0
    try:
        with contextlib.suppress(OSError):  # reading fails when the script has ended
            while select.select([terminal], [], [], 120)[0]:
                screen += os.read(terminal, 4096)
                if screen.count(PROMPT) > typed:
                    os.write(terminal, f"{password}\r".encode())
                    typed += 1
        return process.wait(10), screen.decode()
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        os.close(terminal)


def config_of(member, login=None):
    return member.command("replSetGetConfig", login=login)["config"]


def stop_elections(replica_set):
    """From now on, the set holds no election by itself, so only the script can move the primary."""
    first, login = replica_set.members[0], replica_set.login

    def has_settled():
        status = first.command("replSetGetStatus", login=login)
        return [row["state"] for row in status["members"]] == [1, 2, 2]

    noctua.wait_until(has_settled, 60, "the first member is primary, and the others follow it")
    config = config_of(first, login)
    config["version"] += 1
    config["settings"]["electionTimeoutMillis"] = 600_000
    first.command("replSetReconfig", config, login=login)


def test_the_primary_moves_once_and_failures_end_the_script(own_network, tmp_path, world, version):
    with mongod.running(tmp_path / "set", version, noctua.REGIONS, key="thekeyoftheset",
                        priorities=[2, 1, 0]) as replica_set:
        east, west, _ = replica_set.members
        replica_set.add_user("alice", PASSWORD, "clusterManager")
        login = replica_set.login = {"username": "alice", "password": PASSWORD}
        scripts = print_scripts(tmp_path, world, f'{{uri: "{replica_set.uri}", steer: config}}')
        stop_elections(replica_set)

        def run(to, password=PASSWORD):
            return promote(tmp_path, scripts[to], "--username alice", password)

        status, screen = run(WEST, "wrong")
        assert status != 0 and "Authentication failed" in screen and east.says_writable(), screen

        status, screen = run(WEST)
        assert status == 0 and f"{west.host} is primary" in screen and west.says_writable(), screen
        assert screen.count(PROMPT.decode()) == 2 and PASSWORD not in screen, "only the keyboard gives the password"
        config = config_of(west, login)
        assert [member["priority"] for member in config["members"]] == [2, 3, 0]

        status, screen = run(WEST)
        assert status == 0 and f"{west.host} is primary" in screen, screen
        assert config_of(west, login) == config, "neither the config's version nor the term has changed"

        east.kill()
        noctua.wait_until(lambda: west.command("replSetGetStatus", login=login)["members"][0]["health"] == 0, 30,
                          "the primary misses the east")
        status, screen = run(EAST)
        assert status != 0 and f"no member in {EAST} may become primary" in screen, screen
        assert west.says_writable() and config_of(west, login) == config, "a step that can't work changes nothing"


def test_the_primary_is_moved_from_outside_with_the_config_untouched(own_network, tmp_path, world, version):
    """mongosh can resolve only the names of the horizon, and the members have Atlas's tags."""
    with contextlib.ExitStack() as stack:
        replica_set = SetWithHorizons(tmp_path, version, priorities=[1, 1, 0])
        stack.callback(replica_set.end)
        east, west, _ = replica_set.start().members
        scripts = print_scripts(
            tmp_path, world, f'{{uri: "mongodb://{outside(east)}/?replicaSet=rs0&tls=true", steer: primary}}')
        stop_elections(replica_set)
        before, began = config_of(east)["version"], time.monotonic()
        status, screen = promote(tmp_path, scripts[WEST], f"--tlsCAFile {replica_set.ca}",
                                 wrapper=knowing(tmp_path, OUTSIDE))
        assert status == 0 and f"{outside(west)} is primary" in screen and west.says_writable(), screen
        assert time.monotonic() - began < 30, "mongosh has not spent its 30 s on waiting for a primary"
        assert config_of(west)["version"] == before

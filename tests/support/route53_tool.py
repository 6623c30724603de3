"""The Route 53 driver in its tool (tests/unit/driver/route53_tool.c), and the fixtures that run the tool
against noctua-world. The files tests/integration/dns/test_route53_*.py share them."""

import itertools
import json
import os
import subprocess
import threading

import noctua
import pytest

TOOL = noctua.BUILD / "tests" / "unit" / "driver" / "route53-tool"
ZONE = noctua.ZONE
DOMAIN = noctua.DOMAIN
FENCE_NAME = f"_noctua-nocturnal.{DOMAIN}"
EAST, WEST = noctua.ADDRESSES["us-east-1"], noctua.ADDRESSES["us-west-2"]
TARGET = {
    "service": "nocturnal",
    "zone": ZONE,
    "fence_name": FENCE_NAME,
    "records": [{"name": DOMAIN, "type": "A"}],
}


def fence(n):
    return f"test/nocturnal/1.{n}/1"


class Tool:
    """The driver in a process of its own, spoken to in lines of JSON."""

    def __init__(self, environment):
        self.popen = subprocess.Popen(
            [TOOL],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env={**os.environ, "TOOL_REQUEST_TIMEOUT_MS": "2000", **environment},
        )
        self.ids = itertools.count(1)
        self.replies = {}
        self.arrived = threading.Condition()
        self.errors = []
        self.readers = [
            threading.Thread(target=self._read_replies),
            threading.Thread(target=self._read_errors),
        ]
        for reader in self.readers:
            reader.start()

    def _read_replies(self):
        for line in self.popen.stdout:
            reply = json.loads(line)
            with self.arrived:
                assert reply["id"] not in self.replies, "answered twice"
                self.replies[reply["id"]] = reply
                self.arrived.notify_all()

    def _read_errors(self):
        for line in self.popen.stderr:
            self.errors.append(line)

    def begin(self, what, **arguments):
        number = next(self.ids)
        self.popen.stdin.write(json.dumps({"id": number, "do": what, **arguments}) + "\n")
        self.popen.stdin.flush()
        return number

    def wait(self, number, seconds=20):
        with self.arrived:
            if not self.arrived.wait_for(
                lambda: number in self.replies, seconds * noctua.PATIENCE
            ):
                raise noctua.TimedOut(f"no answer to {number}; {''.join(self.errors)}")
            return self.replies[number]

    def read(self, target=TARGET, change_id=""):
        return self.wait(self.begin("read", target=target, change_id=change_id))

    def begin_send(self, before, after, target=TARGET, states=(None, None), comment=None, ms=10000,
                   fence_form=""):
        return self.begin(
            "send",
            target=target,
            fence_before=before,
            fence_after=after,
            fence_form=fence_form,
            state_before=states[0],
            state_after=states[1],
            comment=comment or after,
            deadline_in_ms=ms,
        )

    def send(self, *arguments, **more):
        return self.wait(self.begin_send(*arguments, **more))

    def desired(self, state, values, target=TARGET):
        return self.wait(self.begin("desired", target=target, state=state, values=values))

    def adopt(self, after=None, target=TARGET):
        reply = self.send(None, after or fence(1), target=target)
        assert reply["reply"] == "ACCEPTED", reply
        return reply

    def insync(self, change_id, target=TARGET):
        def asked():
            reading = self.read(target, change_id)
            return reading if reading.get("sync") == "INSYNC" else None

        return noctua.wait_until(asked, 10, "the change is INSYNC")

    def end(self):
        if self.popen.poll() is None:
            self.popen.stdin.close()
        try:
            status = self.popen.wait(20 * noctua.PATIENCE)
        except subprocess.TimeoutExpired:
            self.popen.kill()
            status = self.popen.wait()
        for reader in self.readers:
            reader.join()
        return status


@pytest.fixture
def quiet_world(tmp_path):
    world = noctua.World(tmp_path / "world").start()
    yield world
    world.process.terminate()


def environment_of(world, **more):
    address = world.addresses.get("sts", world.addresses["route53"])
    return {
        **world.aws_environment(),
        "AWS_ENDPOINT_URL_STS": f"http://{address}",
        "HOME": str(world.directory),
        **more,
    }


@pytest.fixture
def tool(quiet_world):
    tool = Tool(environment_of(quiet_world))
    yield tool
    assert tool.end() == 0, "".join(tool.errors)


def records_of(world, name, kind):
    sets = world.control("GET", f"/zones/{ZONE}")["record_sets"]
    return [s for s in sets if s["Name"] == f"{name}." and s["Type"] == kind]


def move(tool, before, after, address, **more):
    """A whole move as the executor does it: read, desired, send."""
    reading = tool.read()
    wanted = tool.desired(reading["state"], [{"action": "values", "text": address}])
    states = (reading["state"], wanted["state"])
    return states, tool.send(before, after, states=states, **more)

"""One version's part in the story: its group, its own world and receiver, and the ways to question them."""

import contextlib
import os
import tempfile
from collections import namedtuple

import facts
import mongod
import noctua
from conftest import running_world
from moving_set import FIVE, section
from receiver import Receiver

Version = namedtuple("Version", "noctuad noctuactl level")

EAST, WEST, _ = noctua.REGIONS
LEADER, FOLLOWER = "n2", "n3"
TIMEOUT = "20s"
APP = "deployments/shop/app"
# Only `nocturnal` fails and moves. The others bring the keys and metrics of a replica set, capacity, runs and a lease.
OTHER_SERVICES = """  jobs:
    mode: observe
    home: us-east-1
    targets: [us-west-2]
    checks: {{port: {{url: "tcp://{always_up}", interval: 2s, timeout: 1900ms}}}}
    policy: {{lease: 5s}}
  shop:
    mode: observe
    home: us-east-1
    targets: [us-west-2]
    checks: {{port: {{url: "tcp://{always_up}", interval: 2s, timeout: 1900ms}}}}
{mongo}    capacity:
      app: {{kubernetes: {{cluster: eks/nocturnal, namespace: shop, deployment: app}}, standby: 2}}
    runbooks: {{careful: [{{approve: May it go on?}}]}}
notify:
  hook: {{webhook: "{receiver}/message"}}
"""


class Side:
    def __init__(self, version, directory):
        self.version = version
        self.directory = directory
        self.names = {"spec": directory / "spec.yaml", "active": EAST, "standby": WEST, "run": 1}
        self.timeout = TIMEOUT
        self.stale_alarms = set()
        self.stack = contextlib.ExitStack()

    def start(self):
        self.world = self.stack.enter_context(running_world(self.directory / "world", "--kubernetes"))
        for region, replicas in {EAST: 6, WEST: 2}.items():
            self.world.kubernetes(region, object=APP, create={"replicas": replicas})
        self.replica_set = self.stack.enter_context(mongod.running(self.directory / "set", "world-4.4", FIVE))
        self.receiver = Receiver()
        self.stack.callback(self.receiver.end)
        self.group = noctua.Group(self.directory / "group", self.world)
        self.stack.callback(self.end_group)
        for node in self.group.nodes.values():
            node.program = self.version.noctuad
        alarm = f"alarm: {{url: {self.receiver.url}/alarm, no_quorum_after: 5s}}"
        self.group.make(heartbeat="200ms", election="3s", inspect="2s", more=alarm).start()
        self.group.wait_for_level(self.version.level)

    def end_group(self):
        complaints = self.group.end()
        assert not complaints, "\n".join(complaints)

    def write_spec(self, confirm):
        always_up = self.world.addresses["control"]
        extra = OTHER_SERVICES.format(always_up=always_up, mongo=section(self.replica_set, interval_ms=2000),
                                      receiver=self.receiver.url)
        text = self.group.spec_text(confirm=confirm, extra=extra)
        self.names["spec"].write_text(text.replace("interval: 200ms", "interval: 1s").replace("150ms", "900ms"))

    def lead(self):
        """The leader knows more than a follower, so the same node must lead on both sides."""
        def leads():
            if not self.group.nodes[LEADER].is_leader():
                self.group.ctl("transfer-leader", LEADER, check=False)
            return self.group.nodes[LEADER].is_leader()

        noctua.wait_until(leads, 40, f"{LEADER} leads")

    def has_alarm(self, alarm):
        return any(page["alarm"] == alarm for page in facts.open_alarms(self.receiver.bodies("/alarm")))

    def set_timeout(self, timeout):
        self.timeout = timeout

    def words_of(self, command, *more):
        """`more` is for noctuactl alone."""
        program, *words = (word.format(**self.names) for word in command.split())
        if program == "noctuad":
            return [self.version.noctuad, "--config", self.group.nodes[LEADER].config, *words]
        endpoints = ",".join(node.api for node in self.group.nodes.values() if node.running())
        return [self.version.noctuactl, "--endpoints", endpoints, "--tls", self.group.user("alice"),
                "--timeout", self.timeout, *words, *more]

    @contextlib.contextmanager
    def workplace(self):
        """An empty directory, which is also the user's home."""
        with tempfile.TemporaryDirectory(dir=self.directory) as home:
            environment = {**os.environ, **self.group.environment, "HOME": home, "XDG_CONFIG_HOME": home}
            yield {"cwd": home, "env": environment}

    def type_in_script(self, line):
        """The facts of a line's commands, each with its command."""
        with self.workplace() as where:
            return {(command, fact) for command in line
                    for fact in facts.of_script(self.words_of(command, "-o", "json"), **where)}

    def type_on_terminal(self, line):
        found = set()
        with self.workplace() as where:
            for command in line:
                told = facts.of_terminal(self.words_of(command), **where)
                found |= {(command, fact) for fact in told}
                if not told:  # it has asked, and may still have to undo the line's first command
                    facts.of_script(self.words_of(command), **where)
        return found

    def fetch(self, name, path):
        return {(f"GET {path} at {name}", fact) for fact in facts.of_path(self.group.nodes[name], path)}

    def alarms(self):
        pages = self.receiver.bodies("/alarm")
        return facts.of_alarms(page for page in pages if page["alarm"] not in self.stale_alarms)

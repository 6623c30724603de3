"""The demo's servers as the test world plays them: Route 53, DNS, the regions' services, MongoDB and Kubernetes.

real_dns.py and real_servers.py have real ones, with the same methods.
"""

import json
import subprocess
import time

import balancers
import latch
import noctua
from common import DEAD, NEW, REPLICAS, WITNESS, make_group, run_ctl, say, wait_for_users
from timeline import Follower, find, wall

PROGRAM = noctua.BUILD / "tests" / "demo" / "demo-replica-set"  # replica_set.c


def control_hint(world, path, body):
    return f"curl -d '{json.dumps(body)}' http://{world.addresses['control']}/{path}"


class ReplicaSet:
    """The test world's, a member's region in its tag.

    When us-east-1 is gone it elects by itself, and by its priorities goes to eu-west-1, where the
    service can't be: somebody has to bring them together. Its times are a tenth of the defaults, as
    `confirm` is.
    """

    NAME = "rs0"
    REGIONS = (DEAD, DEAD, NEW, NEW, WITNESS)
    PRIORITIES = (2, 2, 1, 1, 2)
    SETTINGS = {"electionTimeoutMillis": 1000, "heartbeatIntervalMillis": 200}
    ARGUMENTS = ("--mongo", f"{NAME}:4.4:{len(REGIONS)}", "--mongo-fresh")
    words = "simulated"

    def __init__(self, world):
        self.world = world
        self.hosts = world.addresses["mongo"]["members"]
        self.uri = f"mongodb://{','.join(self.hosts)}/?replicaSet={self.NAME}"

    def initiate(self, path):
        members = [{"_id": i, "host": host, "tags": {"region": self.REGIONS[i]},
                    "priority": self.PRIORITIES[i]} for i, host in enumerate(self.hosts)]
        path.write_text(json.dumps({"_id": self.NAME, "members": members,
                                    "settings": self.SETTINGS}))
        uri = f"mongodb://{self.hosts[0]}/?directConnection=true"
        done = subprocess.run([PROGRAM, "initiate", uri, path], capture_output=True, text=True,
                              timeout=60, check=False)
        assert done.returncode == 0, done.stderr
        return self

    def section(self):
        return f"""    mongo:
      uri: {self.uri}
      write_check: nocturnal.noctua
      interval: 500ms
      timeout: 400ms
"""

    def places(self, region):
        return [i for i, its in enumerate(self.REGIONS) if its == region]

    def kill(self, region):
        for i in self.places(region):
            self.world.control("POST", f"/mongo/{i}", {"fate": "kill"})

    def config_version(self):
        return max(p["config_version"] for p in self.world.control("GET", "/mongo")["processes"])

    def primary(self):
        """Host and region of the member that lives and takes writes; None while they elect."""
        processes = self.world.control("GET", "/mongo")["processes"]
        return next(((p["host"], self.REGIONS[i]) for i, p in enumerate(processes)
                     if p["up"] and p["writable"]), None)

    def hints(self):
        return [control_hint(self.world, f"mongo/{i}", {"fate": "start"}) + f"    # starts a member in {DEAD}"
                for i in self.places(DEAD)]


class Deployment:
    """What runs the service, in the test world's clusters."""

    NAME = "deployments/nocturnal/nocturnal-app"
    ARGUMENTS = ("--kubernetes",)
    words = "simulated"
    SECTION = """    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: nocturnal-app}
"""

    def __init__(self, world):
        for region, replicas in REPLICAS.items():
            world.kubernetes(region, object=self.NAME, create={"replicas": replicas}, ready_ms=300)
        self.world = world

    def set_room(self, replicas):
        self.world.kubernetes(NEW, object=self.NAME, room=replicas)

    def kill(self, region):
        """The test world's cluster has died with its region."""

    def scaled(self):
        """The replicas in us-west-2 before and after the move."""
        return next((e["before"], e["after"]) for e in self.world.ledger() if e["kind"] == "scale"
                    and e["region"] == NEW and e["before"] not in (None, e["after"]))

    def hints(self):
        return []


class Writer:
    """Inserts documents, w:majority, from `start` to `end`, which tells what became of them."""

    def __init__(self, replica_set, log):
        self.process = noctua.Process("the writer", [*noctua.ENDS_WITH_US, PROGRAM, "write", replica_set.uri], log)

    def start(self):
        self.process.start()
        noctua.wait_until(lambda: "writing\n" in self.process.text() or not self.process.running(),
                          40, "the first writes")
        assert self.process.running(), self.process.text()

    def kill(self):
        self.process.kill()

    def end(self):
        """At its end it writes some more, and reads all back."""
        code = self.process.terminate(60)
        assert code == 0, f"the writer failed: {self.process.text().strip()}"
        return json.loads(self.process.text().splitlines()[-1])


class ControlPlane:
    """Route 53's, which dies with us-east-1. The health checkers go on, ten times as fast as real ones."""

    ARGUMENTS = ("--checkers-speed", "10")

    def __init__(self, group, world):
        self.group, self.world = group, world
        self.fault = self.revived_at = None

    def prepare(self, directory):
        say("\nThe latch, which moves users while Route 53 takes no changes:")
        say("$ noctuactl dns prepare nocturnal")
        for script in latch.prepare(self.group, directory):
            say(f"a script of {len(script.splitlines())} lines, which the admin's `aws` has run as it stands")
            say("$ noctuactl dns prepare nocturnal")
        say("prepared")

    def die(self):
        self.fault = self.world.fault(kind="dead")

    def revive(self):
        say("Half a minute later, as after every step that waits:")
        noctua.wait_until(lambda: "records follow" in self.group.ctl("status").stdout, 60, "status says so")
        run_ctl(self.group, "status")
        say("\n*** Route 53 takes changes again ***")
        self.revived_at = time.time()
        self.world.release(self.fault)

    def rows(self, events):
        return [(wall(find(events, "done", subject="dns-latch")), "latch", f"its object says {latch.EVICT}"),
                (self.revived_at, "route 53", "takes changes again")]


class Site:
    """A zone at the test world's Route 53, and a load balancer in front of each of the world's regions."""

    LEDGER = "The simulated Route 53"
    ABOUT_ESTIMATE = ("That estimate allows 60 s for the real Route 53, and 60 s for DNS caches.\n"
                      "The simulated Route 53 answers at once, and this demo has no caches.")

    def __init__(self, directory, variant, running, backend_url=None):
        self.directory = directory
        running.enter_context(balancers.records_on_loopback())
        self.plays_backend = not (variant.real_servers or variant.sick_percent or variant.postgres)
        arguments = ReplicaSet.ARGUMENTS + Deployment.ARGUMENTS if self.plays_backend else ()
        self.world = noctua.World(directory / "world", arguments=arguments + ControlPlane.ARGUMENTS)
        self.world.process.arguments[:0] = noctua.ENDS_WITH_US
        running.callback(self.world.process.terminate)
        self.group = make_group(directory, variant, self.world.start())
        self.fronts = running.enter_context(
            balancers.Balancers(directory / "balancers", backend_url or self.world.service_url))
        self.fronts.give_ca(self.group)
        self.page = f"http://{self.group.nodes['n3'].http}/"  # of the witness, which outlives the outage
        self.has_latch = variant.control_plane_dies
        self.control = ControlPlane(self.group, self.world)
        self.victims = ("Route 53's control plane",) if self.has_latch else ()
        self.answers = Follower(self.world.dig)

    def public_url(self):
        return f"    public_url: {self.fronts.public_url()}\n"

    def spec(self, variant, confirm, extra):
        spec = self.group.spec_text(confirm=confirm, mode=variant.mode, extra=self.public_url() + extra)
        if variant.real_servers or variant.postgres:  # they share the processor with the checks
            spec = spec.replace("interval: 200ms", "interval: 500ms").replace("timeout: 150ms", "timeout: 450ms")
        return latch.in_spec(spec) if self.has_latch else spec

    def finish_setup(self):
        if self.has_latch:
            self.control.prepare(self.directory)

    def watch(self, watching):
        watching.enter_context(self.answers)
        noctua.wait_until(lambda: self.answers.changes, 10, "DNS answers")

    def kill(self, region):
        if self.has_latch:
            self.control.die()
        self.world.region(region, "hang")

    def revive(self, region):
        self.world.region(region, "up")

    def wait_for_move(self):
        noctua.wait_until(lambda: self.answers.first_saw([noctua.ADDRESSES[NEW]]), 60, "DNS moved")
        if self.has_latch:
            self.control.revive()

    def rows(self, events, _):
        address = noctua.ADDRESSES[NEW]
        return [*(self.control.rows(events) if self.has_latch else []),
                (wall(find(events, "accepted", subject="dns")), "DNS", "Route 53 has accepted the new record"),
                (self.answers.first_saw([address]), "DNS", f"{noctua.DOMAIN} now leads to {NEW}"),
                (wall(find(events, "done", subject="dns")), "done", "all of Route 53's name servers have the change")]

    def fences(self):
        """The fence after each effect. Fails if an effect came twice or out of order."""
        noctua.check_ledger(self.world)
        return [effect["fence_after"] for effect in self.world.effects()]

    def check_answer(self, region):
        assert self.world.dig() == [noctua.ADDRESSES[region]], f"DNS answers {self.world.dig()}"

    def report(self, died_at, region):
        """No user sends requests during the outage."""

    def show_user(self, region):
        """A user opens the service, which must be answered by this region. With None, nobody must answer."""
        wait_for_users(self.group, "served" if region else "not-served")
        address, status, body = self.fronts.open_as_user(self.world)
        say(f"\nA user opens {self.fronts.url()}")
        say(f"  the name server says: {noctua.DOMAIN} is {address}")
        say(f"  {address} answers {status}: {body.strip()}")
        if region:
            assert status == 200 and json.loads(body)["region"] == region, f"the user isn't served by {region}"
        else:
            assert status >= 500, "a dead region has served the user"

    def hints(self, serving):
        nodes = self.group.nodes.values()
        host, port = self.world.addresses["dns"].rsplit(":", 1)
        dig = f"dig @{host} -p {port} {noctua.DOMAIN} +short"
        way_back = [f"ctl switchover nocturnal --to {DEAD} --wait    (after bringing it back:)",
                    control_hint(self.world, f"regions/{DEAD}", {"mode": "up"})]
        return [f"alias ctl='{noctua.NOCTUACTL} --endpoints {','.join(node.api for node in nodes)} "
                f"--tls {self.group.user('alice')}'",
                "ctl status; ctl status nocturnal; ctl nodes; ctl watch",
                dig,
                f"curl --cacert {self.fronts.ca} --connect-to ::$({dig}): {self.fronts.url()}",
                *(f"{node.name}: http://{node.http}/   log {node.process.log}" for node in nodes),
                *(way_back if self.plays_backend and serving != DEAD else [])]

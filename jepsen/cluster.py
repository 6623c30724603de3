"""The system under test: five nodes, a replica set of five members and their services, over three regions."""

import concurrent.futures
import contextlib
import itertools
import json
import shutil

import disks
import mongod
import noctua
from receiver import Receiver

from jepsen import network, proxy, zone
from jepsen.network import system

EAST, WEST, WITNESS = noctua.REGIONS
SERVING = [EAST, WEST]
LAYOUT = [EAST, EAST, WEST, WEST, WITNESS]  # of the nodes, and of the members
# `nocturnal` has the replica set. `api` has none, so its moves are short and frequent.
SERVICES = {"nocturnal": "nocturnal.com", "api": "api.nocturnal.com"}
DISK_MIB = 96
START_S = 120  # a bound for whatever starts on a busy machine

SPEC = """# register {value}
version: 1
regions: {{us-east-1: {{}}, us-west-2: {{}}, eu-west-1: {{role: witness}}}}
services:
  nocturnal:
    mode: auto
    home: us-east-1
    checks: {checks}
    mongo: {{uri: "{uri}", write_check: nocturnal.noctua{mongo}}}
    dns: {{zone: {zone}, records: {{nocturnal.com: {record}}}}}
    runbooks:
      count: [{{run: count.sh, timeout: 10s, on_failure: stop}}]
    policy: {{{policy}}}
  api:
    mode: auto
    home: us-east-1
    checks: {checks}
    dns: {{zone: {zone}, records: {{api.nocturnal.com: {record}}}}}
    policy: {{{policy}}}
"""
# The third service, of a run with real name servers.
SHOP = """  shop:
    mode: auto
    home: us-east-1
    checks: {checks}
    dns:
      zone: {zone}
      server: "{server[0]}:{server[1]}"
      server_region: eu-west-1
      key: file:zone.key
      records:
        {name}: {{ttl: {ttl}s, {record}
    policy: {{{policy}}}
"""
SHOP_TTL_S = 2
CHECKS = '{{health: {{url: {{us-east-1: "{}", us-west-2: "{}"}}{}}}}}'
RECORD = "{type: A, values: {us-east-1: [192.0.2.1], us-west-2: [192.0.2.2]}}"
# Several moves must fit into a minute. The lease is longer than `confirm`, so every move has to wait for the lease.
HURRIED = {"check": ", interval: 1s, timeout: 900ms", "mongo": ", interval: 1500ms, timeout: 1400ms",
           "policy": "confirm: 2s, cooldown: 0s, max_moves: 16/1m, lease: 4s"}
ERRORS = ", errors: 25% in 20s"


def port_of(address):
    return int(address.rsplit(":", 1)[1])


def mongo_version():
    """The newest real server of NOCTUA_MONGOD, else the test world's set."""
    return max(mongod.programs(), default="world-4.4")


class Cluster:
    """`needs` may name: "clocks" (libfaketime), "disks" (small ext4 images), "release" (the nodes start with the
    daemon `released`), "defaults" (no setting is hurried), "many moves" (no `cooldown`), "name servers" (the service
    `shop`, in a zone of its own), "no set" (no replica set), "kubernetes" (the test world's clusters)."""

    def __init__(self, directory, history, round_trips_ms, needs, released=None, set_options=None):
        self.directory, self.history, self.needs = directory, history, needs
        self.network = network.Network(directory, round_trips_ms)
        self.pager = Receiver()
        self.world = noctua.World(directory / "world", arguments=["--kubernetes"] * ("kubernetes" in needs)).start()
        self.world.edit({"set": {"Name": SERVICES["api"], "Type": "A", "TTL": 60, "Values": [noctua.ADDRESSES[EAST]]}})
        self.network.place([port_of(self.world.addresses[name]) for name in ("route53", "sts", "s3")]
                           + [port_of(self.pager.url)], network.OUTSIDE)
        for region in SERVING:
            ports = [port_of(address) for address in self.world.addresses["regions"][region].values()]
            self.network.place(ports, region, played=True)
        self.set = None if "no set" in needs else self._make_set(set_options or {})
        self.services = dict(SERVICES)
        self.zone = self.proxy = self.resolver = None
        if "name servers" in needs:
            self.services["shop"] = zone.RECORD
            self.zone = zone.Zone(directory / "zone", SHOP_TTL_S)
            self.proxy = proxy.Proxy(self.zone, history)
            self.resolver = self.zone.start_resolver(network.OUTSIDE)
            history.add("harness", "info", "name-servers", {"service": "shop", "addresses": noctua.ADDRESSES})
        self.group = noctua.Group(directory / "group", self.world, LAYOUT)
        self.nodes = list(self.group.nodes.values())  # a replacement takes its predecessor's position
        self.retired = []
        self.disks = {}  # by node
        self.names = (f"n{number}" for number in itertools.count(len(LAYOUT) + 1))
        self.program = released if "release" in needs else noctua.NOCTUAD
        self.starts, self.work = directory / "starts", directory / "work"
        self.may_end = set()  # nodes that a fault has given a reason to end
        self.hands_off = 0  # so many faults want an automatic move: operators begin and cancel none

    # --- making it

    def _make_set(self, options):
        options = {"election_ms": 10_000 if "defaults" in self.needs else 3000, **options}
        replica_set = mongod.ReplicaSet(self.directory / "set", mongo_version(), LAYOUT, **options)
        for member, region in zip(replica_set.members, LAYOUT):
            self.network.place([member.port], region, played=replica_set.world is not None)
            if replica_set.world is None:
                system("mount", "-t", "tmpfs", "mongod", member.directory)
                member.process.arguments[:0] = network.inside(region)
        for (i, one), (j, other) in itertools.combinations(enumerate(LAYOUT), 2):
            if replica_set.world is not None and one != other:  # its members talk inside one process
                replica_set.delay(i, j, self.network.round_trips_ms[one, other])
        return replica_set

    def _install_program(self):
        program = self.directory / "programs" / "count.sh"
        program.parent.mkdir(mode=0o755)
        program.write_text(f"#!/bin/sh\necho \"$NOCTUA_ID\" >>'{self.starts}'\nsleep 0.5\n")
        program.chmod(0o755)
        self.starts.touch()

    def _equip(self, node):
        (node.directory / "secrets").mkdir(parents=True)
        if self.zone:
            self.zone.primary.key.write(node.directory / "secrets" / "zone.key")
        self.network.place([node.peer_port, node.api_port, node.http_port], node.region)
        node.wrapper = network.inside(node.region)
        node.program = self.program
        data = node.directory / "data"
        data.mkdir(mode=0o700)
        if "disks" in self.needs:
            self.disks[node] = disks.Disk(node.directory / "disk.img", data, size_mib=DISK_MIB)
            (data / "lost+found").rmdir()
        if "clocks" in self.needs:
            self.set_clock(node, 0)
            node.environment.update(noctua.clock_from(node.directory / "clock"))

    def _write_configs(self):
        more = f"programs: {self.directory}/programs\nalarm: {{url: {self.pager.url}/hook}}"
        often = {} if "defaults" in self.needs else {"threshold": 64, "inspect": "5s"}
        for node in self.group.nodes.values():
            node.write_config(heartbeat="100ms", election="1s", more=more, **often)

    def spec_text(self, value):
        settings = dict.fromkeys(HURRIED, "") if "defaults" in self.needs else dict(HURRIED)
        settings["policy"] += "cooldown: 0s, max_moves: 16/1m" if "many moves" in self.needs else ""
        settings["check"] += ERRORS if "errors" in self.needs and "release" not in self.needs else ""
        checks = CHECKS.format(*map(self.world.service_url, SERVING), settings["check"])
        text = SPEC.format(value=value, checks=checks, record=RECORD, uri=self.set.uri, zone=noctua.ZONE, **settings)
        if self.zone:
            text += SHOP.format(checks=checks, zone=zone.NAME, server=proxy.ADDRESS, name=zone.RECORD, ttl=SHOP_TTL_S,
                                record=RECORD.removeprefix("{"), **settings)
        return text

    def start(self):
        """Returns when the group has adopted the services."""
        self._install_program()
        for node in self.nodes:
            self._equip(node)
        self._write_configs()
        self.group.user("alice").parent.mkdir()
        self.group.issue(*noctua.at_offset("-3d"))  # valid also for a clock that goes back
        for node in self.nodes:
            self.make_data(node, "bootstrap")
        for node in self.nodes:
            node.start()
        for servers in filter(None, [self.zone, self.set]):
            servers.start()
        self.group.wait_for_leader(START_S)
        spec = self.directory / "spec.yaml"
        spec.write_text(self.spec_text("first"))
        checked = self.ctl("spec", "validate", spec)
        assert checked.returncode == 0, checked.stdout + checked.stderr
        self.insist("spec", "apply", spec)  # `errors` is refused until the feature level has risen
        if self.set:
            noctua.wait_until(self.knows_members, START_S, "the group knows the members")
        with concurrent.futures.ThreadPoolExecutor() as threads:
            list(threads.map(self._take_over, self.services))

    def _take_over(self, service):
        noctua.wait_until(lambda: self.adopt(service), START_S, f"{service} is adopted")
        self.group.wait_for_health(START_S, service)

    def knows_members(self):
        members = (self.ask("status", "nocturnal").get("mongo") or {}).get("members", [])
        return len(members) == len(LAYOUT) and all(m["state"] in ("PRIMARY", "SECONDARY") for m in members)

    def adopt(self, service):
        """Asks the status, since an election may end the command although the adoption continues."""
        self.ctl("adopt", service, "--yes", "--wait", START_S)
        return (self.ask("status", service).get("execution") or {}).get("result") == "done"

    @staticmethod
    def make_data(node, command):
        done = node.daemon(command)
        assert done.returncode == 0, done.stderr

    # --- asking it

    def ctl(self, *arguments, nodes=None):
        names = [node.name for node in nodes or self.nodes]
        return self.group.ctl(*arguments, nodes=names, check=False, timeout=2 * START_S)

    def insist(self, *arguments):
        """A command that is done in the end. An election may refuse it meanwhile."""
        said = []

        def done():
            said[:] = [self.ctl(*arguments)]
            return said[0].returncode == 0

        try:
            noctua.wait_until(done, START_S, f"noctuactl {arguments}")
        except noctua.TimedOut as error:
            raise noctua.TimedOut(f"{error}: {said[0].stderr}") from None

    def ask(self, *question):
        """The document of a command that only reads; {} unless the leader answers."""
        done = self.ctl(*question, "-o", "json", "--timeout", "3s")
        document = json.loads(done.stdout) if done.returncode == 0 else {}
        return {} if document.get("stale") else document

    def server_of(self, service):
        """The name server at which the service's record changes."""
        is_own = self.services[service] == zone.RECORD
        return zone.PRIMARY if is_own else ("127.0.0.1", port_of(self.world.addresses["dns"]))

    def dns_region(self, service):
        """The region that this server names. None while the server is dead."""
        return zone.look_up(self.server_of(service), self.services[service], timeout_s=30)[0]

    def users_region(self, service):
        """The region to which DNS sends users, or None. Only users of `shop` have a resolver with a cache."""
        return zone.look_up(self.resolver, zone.RECORD)[0] if service == "shop" else self.dns_region(service)

    def nodes_in(self, region):
        return [node for node in self.nodes if node.region == region]

    def members_in(self, region):
        return [member for member, at in zip(self.set.members if self.set else [], LAYOUT) if at == region]

    def name_servers_in(self, region):
        """Of a serving region."""
        return [self.zone.secondary.process] if self.zone and region == WEST else []

    # --- changing it

    def note_end(self, node):
        """Records that the node's process has ended by itself."""
        lines = node.process.text().splitlines()
        said = [line for line in lines if '"level":"info"' not in line] or [""]
        self.history.add("machine", "info", "exit", {"node": node.name, "status": node.process.popen.returncode,
                                                     "expected": node in self.may_end, "said": said[-1]})

    def kill(self, node):
        if not node.running():
            self.note_end(node)
        node.kill()

    def restart(self, node):
        if not node.running() or node.terminate() != 0:
            self.note_end(node)
        node.start()

    @staticmethod
    def set_clock(node, offset_s):
        (node.directory / "clock.new").write_text(f"{offset_s:+d}\n")
        (node.directory / "clock.new").rename(node.directory / "clock")

    @contextlib.contextmanager
    def dropping(self, drops):
        """While the block runs, (sender, receiver, percent) lose packets."""
        self._set_drops(self.network.drops + drops)
        yield
        left = list(self.network.drops)
        for drop in drops:
            left.remove(drop)
        self._set_drops(left)

    def _set_drops(self, drops):
        before = {drop[:2] for drop in self.network.drops if drop[2] == 100}
        after = {drop[:2] for drop in drops if drop[2] == 100}
        self.network.set_drops(drops)
        if self.set is None or self.set.world is None:
            return
        # The members of the test world's set talk inside one process, so that process has to cut their links.
        for (i, sender), (j, receiver) in itertools.permutations(enumerate(LAYOUT), 2):
            if (sender, receiver) in before ^ after:
                self.set.world.control("POST", "/mongo/links", {"from": i, "to": j, "cut": (sender, receiver) in after})

    def replace(self, old):
        """Replaces a node that has ended by a node with a new name, as docs/operate.md says."""
        new = noctua.Node(self.group, next(self.names), old.region, noctua.free_ports(3))
        self._equip(new)
        self.group.pki("issue", "node", new.name, "--out", str(new.directory / "tls"), wrapper=noctua.at_offset("-1d"))
        self.group.nodes[new.name] = new
        for gone in self.retired:
            self.group.nodes.pop(gone.name, None)
        self._write_configs()
        for node in (node for node in self.nodes if node is not old):
            self.restart(node)
            noctua.wait_until(node.is_ready, START_S, f"{node.name} is back")
        self.make_data(new, "join")
        new.start()
        self.nodes[self.nodes.index(old)] = new
        self.retired.append(old)
        self.insist("nodes", "replace", old.name, new.name, "--reason", "lost its data", "--wait", "30")

    def remove_data(self):
        """Keeps the logs. Data directories are large, and matter only after a failure."""
        for node in self.nodes + self.retired:
            node.kill()
            shutil.rmtree(node.directory / "data", ignore_errors=True)  # a mount point stays
        for disk in self.disks.values():
            disk.image.unlink()  # the kernel frees the image with the mount

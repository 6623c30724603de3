"""The guide's shop in two regions, with its name servers, its Noctua group and its pager.

It must run in a network namespace of its own. Only Kubernetes is played by the test world, so the spec's `capacity`
changes numbers that no program depends on. The queue of jobs is a RabbitMQ in the witness region.
"""

import contextlib
import re
import shlex
import shutil
import subprocess
import time
from pathlib import Path

import manual
import noctua
import postgres
import yaml
from customers import RESOLVER, Customers
from name_servers import Knot, Unbound, program
from processes import wait_until
from receiver import Receiver
from region import BROKER, SITE, Machine, Region, ip, issue_certificate

EAST, WEST, WITNESS = noctua.REGIONS
NETWORKS = {EAST: "198.51.100", WEST: "203.0.113"}
PRIMARY_DNS, SECONDARY_DNS = "10.2.0.53", "10.3.0.53"
PROGRAMS = ("patroni", "etcd", "haproxy", "pgbouncer", "nginx", "gunicorn", "celery", "rabbitmq-server", "knotd",
            "unbound")


def missing_programs():
    return [name for name in PROGRAMS if not program(name)]


def spec_of_the_guide():
    """The guide's whole spec, with the lines that the guide gives for an own name server, in mode `auto`."""
    text = manual.read("spec.md")
    spec = yaml.safe_load(manual.examples(text, "yaml")[-1])
    shop = spec["services"]["shop"]
    shop["dns"].update(yaml.safe_load(manual.examples(manual.section(text, "2. DNS"), "yaml")[-1]))
    shop["mode"] = "auto"
    return yaml.safe_dump(spec, sort_keys=False)


class Shop:
    def __init__(self, directory, running, noctuad):
        self.directory, self.running = directory, running
        self.typed = []  # the time of each command, and whether it has worked
        (directory / "jobs").touch()
        self.make_network()
        self.pager = Receiver()
        running.callback(self.pager.end)
        self.start_witness()
        self.group = noctua.Group(directory / "group", self.world, cluster="prod")
        self.regions = [Region(directory, name, network, self.hold(name)) for name, network in NETWORKS.items()]
        self.east, self.west = self.regions
        self.start_regions()
        self.customers = running.enter_context(Customers(directory))
        self.start_group(noctuad)

    def make_network(self):
        """A region's addresses that aren't configured swallow their packets."""
        for network in NETWORKS.values():
            ip("route", "add", f"{network}.0/24", "dev", "lo")
        for address in (RESOLVER, PRIMARY_DNS, SECONDARY_DNS, BROKER):
            ip("address", "add", f"{address}/32", "dev", "lo")
        Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0")
        (self.directory / "resolv.conf").write_text(f"nameserver {RESOLVER}\n")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=authority", "-keyout", "ca.key", "-out", "ca.pem"], cwd=self.directory,
                       capture_output=True, check=True)
        issue_certificate(self.directory, SITE)

    def start_witness(self):
        records = [f"www CNAME {EAST}", *(f"{name} A {network}.1" for name, network in NETWORKS.items())]
        servers = {"ns1": PRIMARY_DNS, "ns2": SECONDARY_DNS}
        self.knot = Knot(self.directory / "ns1", "example.com", address=PRIMARY_DNS, port=53, records=records,
                         name_servers=servers, notify=[(SECONDARY_DNS, 53)])
        secondary = Knot(self.directory / "ns2", "example.com", address=SECONDARY_DNS, port=53,
                         primary=(PRIMARY_DNS, 53))
        resolver = Unbound(self.directory / "resolver", {"example.com": [(at, 53) for at in servers.values()]},
                           address=RESOLVER, port=53)
        for server in (self.knot, secondary, resolver):
            self.running.enter_context(server)
        self.start_broker()
        self.world = noctua.World(self.directory / "world", arguments=["--kubernetes=prod"])
        self.running.callback(self.world.start().process.terminate)
        for name, replicas in ((EAST, 4), (WEST, 2)):
            self.world.kubernetes(name, object="deployments/shop/web", create={"replicas": replicas}, ready_ms=4000)

    def start_broker(self):
        folder = self.directory / "broker"
        folder.mkdir()
        (folder / "rabbitmq.conf").write_text("loopback_users = none\n")
        settings = {"NODENAME": "rabbit@localhost", "CONFIG_FILE": f"{folder}/rabbitmq.conf", "LOGS": "-",
                    "LOG_BASE": str(folder), "MNESIA_BASE": str(folder), "ENABLED_PLUGINS_FILE": f"{folder}/plugins"}
        broker = Machine("rabbitmq", ["/usr/lib/rabbitmq/bin/rabbitmq-server"], folder,
                         {"HOME": str(folder), **{f"RABBITMQ_{name}": value for name, value in settings.items()}})
        broker.start()
        self.running.callback(broker.kill)
        wait_until(lambda: "Server startup complete" in broker.text() or not broker.running(), 120, "RabbitMQ runs")
        assert broker.running(), broker.text()

    def hold(self, region):
        nodes = [word for node in self.group.nodes.values() for word in ("--node", node.http)]
        return [noctua.HOLD, "shop", "--region", region, *nodes, "--"]

    def start_regions(self):
        self.east.configure_database(slots={"noctua": {"type": "physical"}})
        self.west.configure_database(standby_cluster={"host": ",".join(m.address for m in self.east.members),
                                                      "port": 5432, "primary_slot_name": "noctua"})
        for region in self.regions:
            self.running.callback(region.kill)
            region.connect()
            region.etcd.start()
        first, *others = members = [*self.east.members, *self.west.members]
        first.start()
        wait_until(lambda: first.ask("select 1 from pg_replication_slots"), postgres.START_S, "the primary runs")
        first.ask("create table orders (id bigint primary key, is_mailed boolean)")
        subprocess.run([f"{postgres.BINARIES}/pgbench", "-h", first.address, "-U", "postgres", "--initialize",
                        "--scale=5", "postgres"], capture_output=True, check=True)
        for each in (*others, *self.east.front, *self.west.front):
            each.start()
        wait_until(lambda: all(m.ask("select 1") for m in members), postgres.START_S, "all members run")

    def start_group(self, noctuad):
        programs = self.directory / "programs"
        programs.mkdir(mode=0o755)
        Path(shutil.copy(postgres.PROGRAM, programs)).chmod(0o755)
        (self.directory / "patroni.conf").write_text("".join(
            f"[{region.name}]\n" + "".join(f"{m.name} = http://{m.address}:8008 {m.address}:5432\n"
                                           for m in region.members) for region in self.regions))
        self.group.make(heartbeat="100ms", election="1s", more=f"""programs: {programs}
control: ["{PRIMARY_DNS}:53", "{SECONDARY_DNS}:53"]
alarm: {{pagerduty: "file:pagerduty", pagerduty_url: {self.pager.url}/v2/enqueue}}""")
        # Each node has the shop's resolver, and trusts the shop's authority.
        mounts = ('mount --bind "$0/resolv.conf" /etc/resolv.conf && '
                  'mount --bind "$0/ca.pem" /etc/ssl/certs/ca-certificates.crt && exec "$@"')
        for node in self.group.nodes.values():
            node.program, node.wrapper = noctuad, ("unshare", "--mount", "sh", "-c", mounts, self.directory)
            if noctuad != noctua.NOCTUAD:
                shutil.rmtree(node.directory / "data")
                assert node.daemon("bootstrap").returncode == 0
            self.knot.key.write(node.directory / "secrets" / "noctua.key")
            (node.directory / "secrets" / "pagerduty").write_text("0" * 32)
        self.running.callback(self.group.end)
        self.group.start().wait_for_everybody()
        wait_until(lambda: self.group.ask("version")["feature_level"] > 1, 20, "the group's feature level rises")
        self.group.apply_spec(spec_of_the_guide())
        wait_until(lambda: self.group.ctl("adopt", "shop", "--yes", "--wait", check=False).returncode == 0, 60,
                   "the shop is adopted")
        wait_until(lambda: self.group.ctl("ready", "shop", check=False).returncode == 0, 120, "`ready` passes")
        wait_until(lambda: self.jobs("finished") and self.customers.are_served(5), 60, "the shop works")

    def type(self, command, timeout=180):
        """A person types the command. Nobody is there to answer its question, so `--yes` does that."""
        began, words = time.time(), shlex.split(command)
        asks = words[0] in ("switchover", "run") or "--standby" in words or "--try" in words
        done = self.group.ctl(*words, *["--yes"] * asks, check=False, timeout=timeout)
        self.typed.append((began, done.returncode == 0))
        print(f"{time.strftime('%T')} $ noctuactl {command}\n{done.stdout}{done.stderr}")
        return done

    def jobs(self, word):
        """Returns the number, region and time of each such note of the application."""
        notes = re.findall(rf"^{word} (\d+) (\S+) (\S+)\n", (self.directory / "jobs").read_text(), re.M)
        return [(int(number), region, float(at)) for number, region, at in notes]

    def users_region(self):
        address = next(order.address for order in reversed(sorted(self.customers.orders)) if order.address)
        return next(region for region in self.regions if region.address == address)


@contextlib.contextmanager
def running(directory, noctuad=noctua.NOCTUAD):
    with contextlib.ExitStack() as stack:
        shop = Shop(directory, stack, noctuad)
        try:
            yield shop
        finally:
            for command in (["status", "shop"], ["history", "shop"]):
                print(shop.group.ctl(*command, check=False).stdout)

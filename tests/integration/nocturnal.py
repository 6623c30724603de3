"""The platform of deploy/nocturnal on loopback: its spec and its programs, with the test world's addresses."""

import contextlib
import http.server
import os
import re
import shutil
import threading

import aws_tools
import balancers
import latch
import mongod
import noctua
import pytest
import redis_servers
from conftest import running_group, running_world
from test_capacity import APP, capacity
from test_mongo_move import FIVE, knows_all

SHIPPED = noctua.ROOT / "deploy" / "nocturnal"
EAST, WEST = noctua.REGIONS[:2]


def region_of_users(world):
    answer = world.dig()
    return next((region for region, address in noctua.ADDRESSES.items() if answer == [address]), None)


@contextlib.contextmanager
def front_door(world):
    """https://nocturnal.com as users have it: the answer of the region that DNS names. Yields the URL."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status = 502
            with contextlib.suppress(OSError, KeyError):
                address = world.addresses["regions"][region_of_users(world)]["http"]
                status = noctua.http_request(address, "GET", "/health")[0]
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *arguments):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}/"
        finally:
            server.shutdown()


def spec_on_loopback(world, replica_set, fronts, front_url, receiver, confirm):
    """Only addresses, the login and times differ from the shipped spec. No schedule starts a run in a test."""
    text = (SHIPPED / "spec.yaml").read_text()
    for pattern, replacement in [
        (r"https://\$region\S+", f"{{{EAST}: '{world.service_url(EAST)}', {WEST}: '{world.service_url(WEST)}'}}"),
        (r"http: https://nocturnal.com\S+", f"http: {front_url}"),
        (r"public_url: \S+", f"public_url: {fronts.public_url()}"),
        (r"(\S+): \[192\.0\.2\.\d\]", lambda found: f"{found[1]}: [{noctua.ADDRESSES[found[1]]}]"),
        (r"mongodb://\S+\n +credentials: \S+", replica_set.uri),
        (r"(\w+): \{(slack|webhook|statuspage): file:[\w-]+", rf"\1: {{webhook: '{receiver.url}/\1'"),
        (r"page: \w+, components: \S+", "severity: P2,"),
        (r"(?m)^ {8}(every|at|time_zone): .*\n", ""),
        (r"\b(for|wait): \w+", r"\1: 1s"),
        (r"( +)(expect: 200|write_check: .*)\n", r"\g<0>\1interval: 1s\n\1timeout: 900ms\n"),
        (r"confirm: \w+", f"confirm: {confirm}"),
        (r"lease: \w+", "lease: 2s"),
        (r"rto: \w+", "rto: 2h"),  # `confirm` may be an hour
    ]:
        text, count = re.subn(pattern, replacement, text)
        assert count, f"the spec has no {pattern}"
    # The nodes look the public URL's host up at the world's name server.
    assert set(re.findall(r"://([\w.$-]+)", text.replace(fronts.url(), ""))) == {"127.0.0.1"}
    return text


def install_programs(directory, settings, redis=None):
    """As the README says, with further lines in nocturnal.conf, and the addresses of the pair `redis`. Returns the
    programs' folder."""
    programs = shutil.copytree(SHIPPED / "programs", directory / "programs")
    shutil.copy(redis_servers.PROGRAM, programs)
    for path in [programs, *programs.iterdir()]:
        path.chmod(path.stat().st_mode & 0o755)
    (directory / "nocturnal.conf").write_text(f"{(SHIPPED / 'nocturnal.conf').read_text()}WORK={directory}\n{settings}")
    if redis:
        shipped = (SHIPPED / "redis.conf").read_text()
        (directory / "redis.conf").write_text(shipped.partition("[servers]")[0] + redis.addresses)
    (directory / "secrets").mkdir(mode=0o700, exist_ok=True)
    (directory / "secrets" / "redis").write_text(f"{redis_servers.PASSWORD}\n")
    return programs


def require_servers(variable):
    if not os.environ.get(variable):
        pytest.skip(f"{variable} is not set: see deploy/bootstrap/servers")


@contextlib.contextmanager
def running_tools(directory):
    """The real aws CLI and OpenTofu, and the backups' buckets in moto. Needs the fixture `own_network`."""
    require_servers("NOCTUA_MOTO")
    with aws_tools.running(directory) as tools:
        for region in (EAST, WEST):
            tools.make_bucket(f"nocturnal-backups-{region}", region)
        yield tools


def stored(tools, region, folder, suffix):
    """The keys in this folder of the region's backup bucket."""
    listing = tools.call("s3", "list_objects_v2", region, Bucket=f"nocturnal-backups-{region}", Prefix=f"{folder}/")
    return [entry["Key"] for entry in listing.get("Contents", []) if entry["Key"].endswith(suffix)]


def read_stored(tools, region, key):
    return tools.call("s3", "get_object", region, Bucket=f"nocturnal-backups-{region}", Key=key)["Body"].read()


class Platform:
    """The nodes reach the test world. Their programs reach moto and real servers, through `tools`."""

    def __init__(self, world, replica_set, receiver, tools, settings, redis):
        self.world = world
        self.replica_set = replica_set
        self.receiver = receiver
        self.tools = tools
        self.settings = settings
        self.redis = redis
        self.group = None

    def install(self, group):
        self.group = group
        # Without tools, a program finds no command, and so it can't reach anything.
        group.environment["PATH"] = self.tools.path if self.tools else str(group.directory / "no-tools")
        group.pki("issue", "user", "bob", "--role", "operator", "--out", str(group.user("bob")))
        for node in group.nodes.values():
            programs = install_programs(node.directory, self.settings, self.redis)
            node.write_config(inspect="500ms", asks_dns=True, rehearses=False, more=f"programs: {programs}")

    def put_secret(self, name, text):
        for node in self.group.nodes.values():
            (node.directory / "secrets" / name).write_text(text)

    @contextlib.contextmanager
    def leader_killed_at(self, request):
        """What the body starts is held at its next such request to AWS, until the leader has been replaced."""
        with self.tools.holding(request) as arrived:
            hooks = self.tools.gateway.hooks
            hooks.insert(0, hooks.pop())  # before any hook that answers the request
            yield
            noctua.wait_until(arrived.is_set, 90, f"a program sends {request}")
            self.replace_leader()

    def replace_leader(self):
        leader = self.group.wait_for_leader()
        leader.kill()
        self.group.wait_for_leader(besides=[leader.name])
        leader.start()
        noctua.wait_until(leader.is_ready, 30, f"{leader.name} is back")

    def start(self, runbook, **inputs):
        sets = [word for name, value in inputs.items() for word in ("--set", f"{name}={value}")]
        self.group.ctl("run", "nocturnal", runbook, "--yes", "--reason", "test", *sets)

    def last_run(self, runbook):
        runs = [run for run in self.group.ask("runs")["runs"] if run["runbook"] == runbook]
        return max(runs, key=lambda run: run["number"], default=None)

    def wait_for(self, runbook, phase):
        """The runbook's last run, once it has ended or waits for a person. `asks` stands for an approval too."""
        def rests():
            run = self.last_run(runbook)
            return run if run and (run["waits"] or run["ended_at"]) else None

        run = noctua.wait_until(rests, 90, f"{runbook} ends or asks")
        assert ("asks" if run["waits"] else run["phase"]) == phase, run
        return run

    def approve(self, runbook):
        self.group.ctl("runs", "approve", self.wait_for(runbook, "asks")["number"], user="bob")

    def wait_until_told(self, receiver, *kinds):
        """A message may come twice when the leader changes."""
        def told():
            return list(dict.fromkeys(body["kind"] for body in self.receiver.bodies(f"/{receiver}")))

        noctua.wait_until(lambda: told() == list(kinds), 30, f"{receiver} is told {kinds}")

    def wait_for_users(self, region):
        noctua.wait_until(lambda: region_of_users(self.world) == region, 60, f"DNS sends users to {region}")


@contextlib.contextmanager
def running(directory, receiver, confirm="1h", armed_by_hand=True, tools=None, settings="", redis=None):
    """Adopted and well, with the latch armed. With the default `confirm`, no test races with a failover."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(balancers.records_on_loopback())
        world = stack.enter_context(running_world(directory / "world", "--kubernetes", *latch.FAST))
        for region, replicas in {EAST: 4, WEST: 2}.items():
            world.kubernetes(region, object=APP, create={"replicas": replicas})
            for change in ({"create": region}, {"key": "backups/20260101_000000.tar.gz", "text": "a backup"}):
                world.control("POST", f"/buckets/nocturnal-backups-{region}", change)
        latch.make_bucket(world)
        replica_set = stack.enter_context(
            mongod.running(directory / "set", "world-4.4", FIVE, priorities=[3, 2, 1, 1, 1]))
        front_url = stack.enter_context(front_door(world))
        fronts = stack.enter_context(balancers.Balancers(directory / "balancers", world.service_url))
        platform = Platform(world, replica_set, receiver, tools, settings, redis)
        group = stack.enter_context(running_group(directory / "group", world, platform.install))
        fronts.give_ca(group)
        group.wait_for_level()
        spec = spec_on_loopback(world, replica_set, fronts, front_url, receiver, confirm)
        group.apply_spec(spec if redis else re.sub(r" +databases:.*\n.*\n", "", spec))
        noctua.wait_until(lambda: knows_all(group), 40, "the set is known")
        group.adopt()
        group.wait_for_health()
        if armed_by_hand:
            latch.arm(world, latch.make_check(world))
        else:
            latch.arm(world, latch.make_named_checks(world), secondary=EAST)
            latch.prepare(group, directory)
        noctua.wait_until(lambda: capacity(group)["wanted"] == 4, 20, "the peak is committed")
        noctua.wait_until(lambda: all(row["lag_ms"] is not None for row in group.detail()["databases"]), 30,
                          "the lag of Redis is known")
        yield platform

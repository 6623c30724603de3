"""Measures the time from a region's death until the slowest user is served again (docs/reference/performance.md).

Each run of a row is a set-up of its own: one service, and a web server in each serving region. Settings that the row
doesn't name have their defaults.
The active region goes silent, with the group's leader and the replica set's primary.
"""

import contextlib
import fcntl
import http.server
import json
import random
import shutil
import statistics
import threading
import time
from pathlib import Path
from typing import NamedTuple

import invariants
import latch
import noctua
import postgres
import pymongo.errors

from jepsen import nemeses, network, trial, workloads, zone
from jepsen.cluster import EAST, RECORD, SERVING, START_S, WEST, WITNESS, Cluster
from jepsen.figures import ROUND_TRIPS_MS, seconds_of
from jepsen.history import History

SERVICE = "nocturnal"
TTL_S, ROUTE53_TTL_S, CONFIRM_S = 10, 60, 30  # the defaults
DEPLOYMENT, COPIES, COPY_START_S = "deployments/shop/app", 6, 25
PHASES = ["election", "detection", "confirm", "decision", "promotion", "update", "secondary", "cache", "request"]
# The witness's member can't be elected, so it splits no vote.
QUICK_SET = {"election_ms": 5000, "priorities": [2, 1, 1, 1, 0]}


class Row(NamedTuple):
    title: str
    is_route53: bool = False
    has_set: bool = False
    has_copies: bool = False
    has_postgres: bool = False
    confirm_s: int = CONFIRM_S
    ttl_s: int = TTL_S
    has_latch: bool = False  # with the failure threshold 1; Route 53's API dies with the region
    check: str = ""  # more keys of the health check
    set_options: dict = {}  # of mongod.ReplicaSet

    @property
    def has_resolvers(self):
        """Otherwise one user asks without a cache, and the TTL is added."""
        return self.ttl_s <= TTL_S


ROWS = {
    "zone": Row(f"RFC 2136, TTL {TTL_S} s"),
    "mongodb": Row("the same, with {set} under writes", has_set=True),
    "copies": Row(f"the same, and copies need {COPY_START_S} s to start, with `prepare: suspected`", has_set=True,
                  has_copies=True),
    "postgres": Row("the first row with PostgreSQL under writes, promoted by `patroni`", has_postgres=True),
    "confirm": Row("the first row with `confirm: 10s`", confirm_s=10),
    "tight": Row("the second row with the tightest settings", has_set=True, confirm_s=10, ttl_s=1,
                 check=", interval: 1s", set_options=QUICK_SET),
    "hasty-mongodb": Row("the same with `confirm: 4s`, and an election timeout of 3 s", has_set=True, confirm_s=4,
                         ttl_s=1, check=", interval: 1s", set_options={**QUICK_SET, "election_ms": 3000}),
    "hasty": Row("the same without MongoDB", confirm_s=4, ttl_s=1, check=", interval: 1s"),
    "latch": Row(f"simulated Route 53 with its API dead, latch with threshold 1, TTL {TTL_S} s, {{set}} under writes",
                 is_route53=True, has_set=True, has_latch=True),
    "route53": Row(f"simulated Route 53, TTL {ROUTE53_TTL_S} s", is_route53=True, ttl_s=ROUTE53_TTL_S),
    "route53-mongodb": Row("the same, with {set} under writes", is_route53=True, ttl_s=ROUTE53_TTL_S, has_set=True),
}

KUBECONFIG = """apiVersion: v1
kind: Config
current-context: world
contexts: [{{name: world, context: {{cluster: world, user: noctua}}}}]
clusters: [{{name: world, cluster: {{server: "http://{}"}}}}]
users: [{{name: noctua, user: {{token: any}}}}]
"""


class SetUp(Cluster):
    def __init__(self, directory, row):
        needs = {"defaults", *["no set"] * (not row.has_set), *["kubernetes"] * row.has_copies}
        super().__init__(directory, History(directory / "history.jsonl"), ROUND_TRIPS_MS, needs,
                         set_options=row.set_options)
        self.row = row
        self.zone = None if row.is_route53 else zone.Zone(directory / "zone", row.ttl_s)
        self.services = {SERVICE: noctua.DOMAIN if row.is_route53 else zone.RECORD}
        self.pair = postgres.Pair(directory / "postgres", 0, network.inside) if row.has_postgres else None
        for region, cluster in self.pair.clusters.items() if self.pair else []:
            self.network.place([cluster.api, cluster.sql], region)

    def spec_text(self, value):
        urls = ", ".join(f'{region}: "http://{network.HOSTS[region]}/health"' for region in SERVING)
        where = (f"zone: {noctua.ZONE}" if self.row.is_route53 else
                 f'zone: {zone.NAME}, server: {zone.PRIMARY[0]}, server_region: {WITNESS}, key: "file:zone.key"')
        where += f", latch: {{{WEST}: {latch.BUCKET}}}" * self.row.has_latch
        record = RECORD.replace("{", f"{{ttl: {self.row.ttl_s}s, ", 1)
        keys = ["mode: auto", f"home: {EAST}", f"checks: {{health: {{url: {{{urls}}}{self.row.check}}}}}",
                f"dns: {{{where}, records: {{{self.services[SERVICE]}: {record}}}}}"]
        policy = [f"confirm: {self.row.confirm_s}s"] * (self.row.confirm_s != CONFIRM_S)
        if self.row.has_set:
            keys += [f'mongo: {{uri: "{self.set.uri}", write_check: nocturnal.noctua}}']
        if self.row.has_copies:
            keys += ['capacity: {app: {kubernetes: {kubeconfig: "file:kube-$region", namespace: shop, '
                     f"deployment: app}}, replicas: {COPIES}, standby: 1}}}}"]
            policy += ["prepare: suspected"]
        keys += [f"policy: {{{', '.join(policy)}}}"]
        databases = postgres.SPEC.format("").replace(
            "patroni ", f"patroni --config {self.pair.directory}/patroni.conf ") if self.pair else ""
        return (f"version: 1\nregions: {{{EAST}: {{}}, {WEST}: {{}}, {WITNESS}: {{role: witness}}}}\n"
                f"services:\n  {SERVICE}:\n" + "".join(f"    {key}\n" for key in keys) + databases)

    def _install_program(self):
        super()._install_program()
        if self.pair:
            shutil.copy(self.pair.programs / "patroni", self.directory / "programs")

    def _equip(self, node):
        super()._equip(node)
        for region in SERVING if self.row.has_copies else []:
            config = node.directory / "secrets" / f"kube-{region}"
            config.write_text(KUBECONFIG.format(self.world.addresses["regions"][region]["kubernetes"]))
            config.chmod(0o600)

    def start(self):
        for region, count in {EAST: COPIES, WEST: 1}.items() if self.row.has_copies else []:
            self.world.kubernetes(region, object=DEPLOYMENT, create={"replicas": count})
            noctua.wait_until(lambda: self.ready_copies(region) == count, START_S, f"copies run in {region}")
            self.world.kubernetes(region, ready_ms=1000 * COPY_START_S)
        if self.pair:
            self.pair.start()
        for region in SERVING:
            threading.Thread(target=serve, args=(self, region), daemon=True).start()
        super().start()
        if self.row.has_latch:
            latch.prepare(self.group, self.directory, "--threshold", "1")

    def start_resolver(self):
        """The slowest user's resolver asks the name server that is last to change. Returns the resolver's place and
        address."""
        if self.zone:
            return WITNESS, self.zone.start_resolver(WITNESS, [zone.SECONDARY])
        return network.OUTSIDE, zone.start_resolver(self.directory, network.OUTSIDE,
                                                    {noctua.DOMAIN: [self.server_of(SERVICE)]})

    def ready_copies(self, region):
        objects = self.world.control("GET", f"/kubernetes/{region}")["objects"]
        return objects[DEPLOYMENT]["status"].get("availableReplicas", 0)


def serve(cluster, region):
    """A region's web server. The standby's one copy passes the health check, since a service with a replica set can't
    have a cold standby. But the region serves no user until all copies run."""
    network.enter(region)
    client = cluster.set and workloads.connect(cluster)

    def can_serve():
        if cluster.row.has_copies and network.call_in(network.OUTSIDE, cluster.ready_copies, region) < COPIES:
            return False
        if cluster.pair:
            return cluster.pair.clusters[region].takes_writes()
        with contextlib.suppress(pymongo.errors.PyMongoError):
            return client is None or workloads.written(client).insert_one({}).acknowledged
        return False

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.path == "/health" or can_serve() else 503)
            self.send_header("Region", region)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 64

        def server_bind(self):  # the base class would look its own name up
            self.socket.bind(self.server_address)

    Server(("", 80), Handler).serve_forever()


class Watcher(workloads.Client):
    """Asks one server for the service's address all the time, and notes when the answer last changed."""

    pause_s = 0.05
    region = changed = None

    def step(self):
        server, = self.subject
        region, _ = zone.look_up(server, self.cluster.services[SERVICE])
        if region not in (None, self.region):
            self.region, self.changed = region, time.time()
            self.cluster.history.add(self.name, "info", "answer", region)


class Visitor(Watcher):
    """A user, who sends requests to each new address until one is served. So the user spends no time on requests to
    the dead region: how long those take depends on the user's program."""

    pause_s = 0.15
    served_by = served = None

    def step(self):
        super().step()
        if self.region != self.served_by and self.perform("request", self.request, self.region)[0] == "ok":
            self.served_by, self.served = self.region, time.time()

    def request(self):
        with contextlib.suppress(*workloads.NO_ANSWER):
            status, _, headers = noctua.http_request(f"{network.HOSTS[self.region]}:80", "GET", "/")
            return "ok" if (status, headers["Region"]) == (200, self.region) else "fail", status
        return "fail", None


@contextlib.contextmanager
def setting_up(path):
    """Set-ups that run side by side leave this block together, since starting one keeps the processors busy."""
    with open(path, "a", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        yield
        fcntl.flock(lock, fcntl.LOCK_UN)
        fcntl.flock(lock, fcntl.LOCK_EX)


def processor_ticks():
    """Of the whole machine: busy, and all."""
    ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
    return sum(ticks) - ticks[3] - ticks[4], sum(ticks)


def moments_of_move(cluster, death):
    """When the group had a new leader, suspected the region, had confirmed that, decided, and switched."""
    events = [(event["kind"], seconds_of(at)) for event, at in invariants.committed_events(cluster.nodes)]
    first = {kind: at for kind, at in reversed(events) if at > death}
    confirmed = min(first["suspect"] + cluster.row.confirm_s, first["moving"])
    return [min(first["leader"], first["suspect"]), first["suspect"], confirmed, first["moving"], first["switch"]]


def first_write(cluster, death):
    """When the replica set first acknowledged a write that the standby's writer began after the death."""
    lines = [line for line in cluster.history.lines if line["process"] == f"writer/{WEST}"]
    start = time.time() - cluster.history.now()
    times = [(start + line["time"] / 1e9, line["type"]) for line in lines]
    begun = min(at for at, kind in times if kind == "invoke" and at > death)
    return min(at for at, kind in times if kind == "ok" and at > begun)


def wait_for_users(cluster, visitors, watchers, region):
    def are_there():
        for line in list(cluster.history.lines):
            assert line["f"] != "error", line["value"]
        return {*(visitor.served_by for visitor in visitors), *(watcher.region for watcher in watchers)} == {region}

    noctua.wait_until(are_there, START_S, f"{region} serves every user: see {cluster.directory}")


def measure(directory, name, seed):
    """One run of a row. Writes figure.json, and returns whether `status` had promised enough time."""
    row = ROWS[name]
    with setting_up(directory.parent / "setting-up"):
        cluster = SetUp(directory, row)
        cluster.start()
        # Unbound counts whole seconds, and keeps an answer through the second in which its TTL is 0. So with one
        # resolver for each of these seconds, some resolver has always just fetched the answer.
        asked = ([cluster.start_resolver() for _ in range(row.ttl_s + 1)] if row.has_resolvers else
                 [(network.OUTSIDE, cluster.server_of(SERVICE))])
        visitors = [Visitor(cluster, seed, place, server) for place, server in asked]
        servers = [cluster.server_of(SERVICE)] + [zone.SECONDARY] * (not row.is_route53)
        watchers = [Watcher(cluster, seed, network.OUTSIDE, server) for server in servers]
    workloads.start({*watchers, *(workloads.Writer(cluster, seed, region) for region in SERVING if row.has_set)})
    if cluster.pair:  # the clients write until the run's namespaces end
        network.call_in(WITNESS, postgres.Writers([cluster.pair.east.sql, cluster.pair.west.sql]).__enter__)
    cluster.insist("transfer-leader", next(node for node in cluster.nodes_in(EAST) if not node.is_leader()).name)
    for visitor in visitors:
        time.sleep(1 - time.time() % 1)
        visitor.start()
    wait_for_users(cluster, visitors, watchers, EAST)
    # The death falls anywhere between two probes, and after some seconds of writes.
    time.sleep(random.Random(f"{name} {seed}").uniform(*((0, 2) if row.ttl_s == TTL_S else (5, 7))))
    assert cluster.group.leader().region == EAST, "the leader has left the region that is to die"
    assert not row.has_set or cluster.set.primary() in cluster.members_in(EAST), "the primary has left that region"
    assert not row.has_copies or cluster.ready_copies(WEST) == 1, "the standby was raised before the death"
    promise = noctua.line_of(cluster.ask("status"), SERVICE)["served"]

    ticks, death = processor_ticks(), time.time()
    if row.has_latch:
        cluster.world.fault(kind="dead")
    dead = nemeses.region_dies(cluster, None)
    dead.__enter__()  # the region stays dead until the run's namespaces end
    if cluster.pair:
        cluster.pair.east.kill()
    if row.has_copies:
        time.sleep(max(0, death + COPY_START_S - time.time()))
        assert cluster.ready_copies(WEST) == 1, "the copies have started too fast"
    wait_for_users(cluster, visitors, watchers, WEST)
    busy, total = (now - before for now, before in zip(processor_ticks(), ticks))

    updated, copied = watchers[0].changed, watchers[-1].changed
    expired = max(visitor.changed for visitor in visitors) if row.has_resolvers else updated + row.ttl_s
    assert expired - copied > row.ttl_s - 1, "no resolver had fetched the old answer just before the change"
    last = max(expired, *(visitor.served for visitor in visitors))
    moments = [death, *moments_of_move(cluster, death), updated, max(updated, copied), expired, last]
    figure = {"row": name, "title": row.title.format(set=trial.describe_set()), "last": last - death,
              "first": min(visitor.served for visitor in visitors) - death, "busy": busy / total,
              "promised": promise["in_ms"] / 1000,
              **{phase: end - begin for phase, begin, end in zip(PHASES, moments, moments[1:])}}
    if row.has_set:
        figure["database"] = first_write(cluster, death) - death
    (directory / "figure.json").write_text(json.dumps(figure, indent=2) + "\n")
    print(f"... {name}, run {seed}: the slowest user is served after {figure['last']:.1f} s; `status` had promised "
          f"{figure['promised']:.0f} s{' and more' * bool(promise['on_top'])}")
    cluster.remove_data()
    for database in cluster.pair.clusters.values() if cluster.pair else []:
        database.kill()
        for folder in ("data", "etcd"):
            shutil.rmtree(database.directory / folder, ignore_errors=True)
    return figure["last"] <= figure["promised"] or bool(promise["on_top"])


def print_tables(results):
    """In Markdown, from the runs below this folder."""
    figures = [json.loads(path.read_text()) for path in results.glob("*/figure.json")]
    rows = {name: runs for name in ROWS if (runs := [figure for figure in figures if figure["row"] == name])}

    def spread(runs, key):
        values = [run[key] for run in runs]
        return f"{statistics.median(values):.1f} ({min(values):.1f}–{max(values):.1f})"

    def table(headings, lines):
        print(f"\n| {' | '.join(headings)} |\n{'|---' * len(headings)}|")
        print("\n".join(f"| {' | '.join(line)} |" for line in lines))

    if not figures:
        return
    print("\nSeconds after the region's death, as median (range):")
    table(["set-up", "first user", "slowest user"],
          ([runs[0]["title"], spread(runs, "first"), spread(runs, "last")] for runs in rows.values()))
    print("\nWhere the slowest user's seconds go, as medians. Each phase begins where the one before it ends:")
    table(["row", "runs", *PHASES],
          ([name, str(len(runs)), *(f"{statistics.median(run[phase] for run in runs):.1f}" for phase in PHASES)]
           for name, runs in rows.items()))
    for name, runs in rows.items():
        if ROWS[name].has_set:
            print(f"In the row {name}, the replica set took majority writes again after {spread(runs, 'database')} s.")
    print(f"\nIn an outage, the processors were up to {max(run['busy'] for run in figures):.0%} busy.")

"""The clients. Each client is a thread in a region or outside, and records its operations in the history."""

import http.client
import itertools
import json
import random
import re
import threading
import traceback

import noctua
import pymongo
import pymongo.errors
from processes import Process

from jepsen import network
from jepsen.cluster import EAST, LAYOUT, SERVING, WEST, WITNESS

NO_ANSWER = (OSError, http.client.HTTPException)
EXIT_CHANGED = 8


def other(region):
    return WEST if region == EAST else EAST


def ask_active(node, service):
    """What the node's endpoint tells a load balancer."""
    try:
        status, text, _ = node.get(f"/services/{service}/regions/{EAST}/active", timeout=2)
    except NO_ANSWER:
        return "fail", None
    epoch = re.search(r"epoch=(\d+)", text)
    if epoch is None:
        return "fail", text.strip()
    return "ok", {"region": EAST if status == 200 else WEST, "epoch": int(epoch[1])}


def written(client):
    return client.app.get_collection("written", write_concern=pymongo.WriteConcern("majority", wtimeout=3000),
                                     read_concern=pymongo.read_concern.ReadConcern("majority"))


def connect(cluster):
    return pymongo.MongoClient(cluster.set.uri, serverSelectionTimeoutMS=2000, connectTimeoutMS=2000,
                               socketTimeoutMS=4000, heartbeatFrequencyMS=2000, retryWrites=False)


class Client(threading.Thread):
    """Repeats step(), with a pause of about `pause_s` between two steps."""

    pause_s = 0.5

    def __init__(self, cluster, seed, place, *subject):
        super().__init__(name="/".join(map(str, [type(self).__name__.lower(), place, *subject])), daemon=True)
        self.cluster, self.place, self.subject = cluster, place, subject
        self.random = random.Random(f"{seed} {self.name}")
        self.values = (f"{self.name}/{number}" for number in itertools.count(1))  # unique in the run
        self.over = threading.Event()

    def run(self):
        try:
            network.enter(self.place)
            while not self.over.wait(self.pause_s * self.random.uniform(0.5, 1.5)):
                self.step()
        except Exception:  # a client that ends early would make the run look harmless
            self.cluster.history.add("harness", "info", "error", traceback.format_exc())

    def perform(self, f, action, argument=None):
        return self.cluster.history.perform(self.name, f, action, argument)

    def ctl(self, *arguments):
        """Asks some nodes, in any order: followers and cut-off nodes must get their turn."""
        nodes = self.random.sample(self.cluster.nodes, self.random.choice([1, len(LAYOUT)]))
        return self.cluster.ctl(*arguments, "--timeout", "3s", nodes=nodes)

    def command(self, f, *arguments):
        def action():
            done = self.ctl(*arguments)
            return "ok" if done.returncode == 0 else "info", {"exit": done.returncode, "said": done.stderr[-200:]}

        return self.perform(f, action, list(arguments))[0] == "ok"


class Register(Client):
    """The spec as a register: a comment holds the value, and the revision is the value's version.

    Changes come in bursts. After each change the leader waits for new reports, so a steady stream of changes would
    hold up every move."""

    pause_s = 0.2

    def step(self):
        kind, seen = self.perform("read", self.read)
        if kind == "ok" and self.cluster.history.now() % 6 < 3:
            change = {"expected": seen["version"], "value": next(self.values)}
            self.perform("cas", lambda: self.compare_and_set(**change), change)

    def read(self):
        done = self.ctl("spec", "get", "-o", "json")
        spec = json.loads(done.stdout) if done.returncode == 0 else None
        if spec is None or spec.get("stale"):  # an answer that admits its age claims nothing
            return "fail", None
        return "ok", {"version": spec["index"], "value": spec["text"].split()[2]}

    def compare_and_set(self, expected, value):
        path = self.cluster.directory / f"spec-{self.place}.yaml"
        path.write_text(self.cluster.spec_text(value))
        done = self.ctl("spec", "apply", path, "--expected", expected, "-o", "json")
        if done.returncode == 0:
            return "ok", None
        return "fail" if done.returncode == EXIT_CHANGED else "info", {"exit": done.returncode}


class Mover(Client):
    """An operator who moves a service back and forth, and completes a move that ended half-way."""

    def step(self):
        service, = self.subject
        self.pause_s = 1.5
        detail = self.cluster.ask("status", service)
        if not detail or (self.cluster.hands_off and not detail["half_moved"]):
            return
        verb = self.random.choice(["switchover", "failover"])
        to = other(detail["active"])
        if self.command("move", verb, service, "--to", to, "--reason", "test", "--yes", "--wait=20"):
            self.pause_s = 6 if service == "nocturnal" else 2  # runbooks run between the moves of `nocturnal`


class Meddler(Client):
    """An operator who gets in the way."""

    pause_s = 6

    def step(self):
        service = self.random.choice(list(self.cluster.services))
        verb, undo = self.random.choice([("veto", "unveto"), ("pause", "resume"), ("cancel", None), (None, None)])
        if verb is None:
            self.command("meddle", "transfer-leader", self.random.choice(self.cluster.nodes).name)
        elif undo is None:
            if not self.cluster.hands_off:
                self.command("meddle", verb, service, "--reason", "test")
        else:
            self.command("meddle", verb, service, "--for", "5s", "--reason", "test")
            self.over.wait(self.random.uniform(0.2, 2))
            self.command("meddle", undo, service)


class Poller(Client):
    """A load balancer, which polls the node beside it."""

    def step(self):
        node = self.cluster.nodes[self.subject[0]]
        for service in self.cluster.services:
            self.perform("poll", lambda: ask_active(node, service), {"service": service, "node": node.name})


class LeaseHolder(Client):
    """A writer that fences itself. Its lease counts from the invocation, as docs/topics/http.md#leases demands."""

    def step(self):
        node = self.cluster.nodes[self.subject[0]]
        for service in self.cluster.services:
            self.perform("lease", lambda: self.ask(node, service), {"service": service, "region": self.place})

    def ask(self, node, service):
        try:
            status, text, _ = node.get(f"/services/{service}/regions/{self.place}/lease", timeout=1)
        except NO_ANSWER:
            return "fail", None
        return ("ok", json.loads(text)) if status == 200 else ("fail", None)


class Worker(Client):
    """A program under noctua-hold. All workers append to one file, whose lines are thus in the order of the work."""

    WORK = 'work() { while :; do echo "$1 $NOCTUA_EPOCH" >>"$0"; read -t 0.05; done <> <(:); }; '
    SCRIPTS = {"polite": 'work "$1"',
               "stubborn": 'trap "" TERM; export -f work; setsid bash -c \'work "$1"\' "$0" "$1" & work "$1"'}
    process = None

    def step(self):
        """An operator starts the worker anew when a node has been replaced."""
        nodes = [f"--node=127.0.0.1:{node.http_port}" for node in self.cluster.nodes
                 if node.region in (self.place, WITNESS)]
        command = [*network.inside(self.place), noctua.HOLD, "api", f"--region={self.place}", "--grace=100ms", *nodes,
                   "--", "bash", "-c", self.WORK + self.SCRIPTS[self.subject[0]], self.cluster.work, self.place]
        process = Process(self.name, command, self.cluster.directory / f"{self.name.replace('/', '-')}.log")
        if self.process is None or self.process.arguments != process.arguments:
            self.end()
            self.process = process
            process.start()
        assert self.process.running(), self.process.text()[-300:]

    def end(self):
        if self.process:
            self.process.kill()


class Writer(Client):
    """An application that inserts unique values with w:majority."""

    pause_s = 0.2
    client = None

    def step(self):
        self.client = self.client or connect(self.cluster)  # here, so that its threads are in the region too
        value = next(self.values)
        self.perform("write", lambda: self.insert(value), value)

    def insert(self, value):
        try:
            written(self.client).insert_one({"_id": value})
        except pymongo.errors.PyMongoError as error:
            return "fail" if isinstance(error, pymongo.errors.ServerSelectionTimeoutError) else "info", None
        return "ok", None


class Runner(Client):
    """An operator who starts the runbook `count`, and aborts a run that asks."""

    pause_s = 1

    def step(self):
        kind, runs = self.perform("runs", self.list)
        if kind != "ok":
            return
        if not runs or runs[0]["ended"]:
            self.command("run", "run", "nocturnal", "count", "--yes")
        elif runs[0]["phase"] == "asks":
            self.command("meddle", "runs", "abort", runs[0]["number"], "--reason", "test")

    def list(self):
        done = self.ctl("runs", "-o", "json")
        if done.returncode != 0:
            return "fail", None
        return "ok", [{"number": run["number"], "phase": run["phase"], "ended": run["ended_at"] is not None}
                      for run in json.loads(done.stdout)["runs"][:3]]


class User(Client):
    """Looks the service up in DNS, and sends a request to that region."""

    pause_s = 0.25

    def step(self):
        service, = self.subject
        self.perform("request", lambda: self.request(service), {"service": service})

    def request(self, service):
        region = self.cluster.users_region(service)
        if region is None:
            return "info", None
        try:
            status = noctua.http_request(self.cluster.world.addresses["regions"][region]["http"], "GET", "/health",
                                         timeout=1)[0]
        except NO_ANSWER:
            status = None
        return "ok" if status == 200 else "fail", {"region": region}


class Pager(Client):
    """Copies pages into the history."""

    pause_s = 0.2
    copied = 0

    def step(self):
        for page in self.cluster.pager.bodies("/hook")[self.copied:]:
            self.cluster.history.add(self.name, "info", "page", page)
            self.copied += 1


def bystanders(cluster, seed):
    """The clients that give the group no commands."""
    return [Pager(cluster, seed, network.OUTSIDE),
            *(User(cluster, seed, network.OUTSIDE, service) for service in cluster.services),
            *(Writer(cluster, seed, region) for region in SERVING),
            *(Poller(cluster, seed, region, position) for position, region in enumerate(LAYOUT))]


def customers(cluster, seed):
    """The clients that use the group, and move nothing."""
    return [Runner(cluster, seed, WITNESS),
            *(Register(cluster, seed, region) for region in noctua.REGIONS),
            *(LeaseHolder(cluster, seed, region, position) for region in SERVING
              for position, at in enumerate(LAYOUT) if at in (region, WITNESS))]


def workers(cluster, seed):
    return [Worker(cluster, seed, region, kind) for region in SERVING for kind in Worker.SCRIPTS]


def operators(cluster, seed):
    return [Meddler(cluster, seed, network.OUTSIDE),
            *(Mover(cluster, seed, network.OUTSIDE, service) for service in cluster.services)]


def start(clients):
    for client in clients:
        client.start()
    return clients


def stop(clients):
    for client in clients:
        client.over.set()
    for client in clients:
        client.join()

"""A group of real noctuad processes and the test world beside it, for scenario tests and the demo.

Nothing here waits for a fixed time: every wait is for a condition, with a bound. Every process that
is started is ended, by pid, whatever happens to the test.
"""

import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

import invariants
from invariants import ADMIN_KEY, check_ledger  # noqa: F401
from processes import (ENDS_WITH_US, PATIENCE, PORTS, Process, TimedOut, free_ports, http_request,  # noqa: F401
                       lowest_ephemeral_port, own_ports, wait_until)

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("NOCTUA_BUILD", ROOT / "build" / "debug"))
NOCTUAD = BUILD / "coordinator" / "main" / "noctuad"
NOCTUAD_TEST_POINTS = BUILD / "coordinator" / "main" / "noctuad-test-points"
NOCTUAD_NEXT = BUILD / "coordinator" / "main" / "noctuad-next"
NOCTUACTL = BUILD / "client" / "noctuactl"
HOLD = BUILD / "hold" / "noctua-hold"
RDS = BUILD / "rds" / "noctua-rds"
WORLD = BUILD / "tests" / "world" / "noctua-world"

FEATURE_LEVEL = 7  # of this version
ELECTION_S = 20  # how long a group may be without a leader on a busy machine
REGIONS = ["us-east-1", "us-west-2", "eu-west-1"]
ZONE = "Z1234567890ABC"
DOMAIN = "nocturnal.com"
REHEARSAL = "noctua-rehearsal"  # the comment of a rehearsed change, and the start of its value
ACCESS_KEY = "AKIDEXAMPLE"
SECRET_KEY = "wJalrXUtnFEMIK7MDENGbPxRfiCYEXAMPLEKEY"
ADDRESSES = {"us-east-1": "192.0.2.1", "us-west-2": "192.0.2.2"}


class World:
    """noctua-world: regions with services, Route 53, DNS, and its ledger."""

    def __init__(self, directory, regions=REGIONS[:2], arguments=()):
        self.directory = Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.records = self.directory / "records.json"
        self.records.write_text(
            json.dumps(
                {
                    ZONE: [
                        {
                            "Name": f"{DOMAIN}.",
                            "Type": "A",
                            "TTL": 60,
                            "Values": [ADDRESSES["us-east-1"]],
                        }
                    ]
                }
            )
        )
        options = [WORLD, "--directory", self.directory, "--zone", f"{ZONE}:{DOMAIN}"]
        options += ["--access-key", f"{ACCESS_KEY}:{SECRET_KEY}", "--records", self.records]
        options += ["--access-key", f"{ADMIN_KEY}:{SECRET_KEY}"]
        for region in regions:
            options += ["--region", region]
        self.process = Process("world", [*options, *arguments], self.directory / "world.log")
        self.addresses = None

    def start(self):
        self.process.start()
        path = self.directory / "world.json"

        def ready():
            if not self.process.running():
                raise AssertionError(f"the world didn't start: {self.process.text()}")
            return path.exists() and json.loads(path.read_text())

        self.addresses = wait_until(ready, 10, "the world is ready")
        return self

    def control(self, method, path, body=None):
        status, text, _ = http_request(self.addresses["control"], method, path, body)
        if status >= 300:
            raise AssertionError(f"world: {method} {path} {body}: {status} {text}")
        return json.loads(text) if text.strip() else None

    def region(self, region, mode):
        """up, refuse, hang, reset, slow:MS, status:CODE"""
        return self.control("POST", f"/regions/{region}", {"mode": mode})

    def kubernetes(self, region, **body):
        """How the region's cluster behaves: tests/world/README.md, "A Kubernetes cluster"."""
        return self.control("POST", f"/kubernetes/{region}", body)

    def fault(self, **fault):
        return self.control("POST", "/faults", fault)["id"]

    def release(self, fault_id):
        return self.control("POST", f"/faults/{fault_id}/release")

    def remove_fault(self, fault_id):
        return self.control("DELETE", f"/faults/{fault_id}")

    def faults(self):
        return self.control("GET", "/faults")["faults"]

    def edit(self, body):
        return self.control("POST", f"/zones/{ZONE}/edit", body)

    def ledger(self):
        """Without the rehearsals, which must leave the fence alone."""
        path = self.directory / "ledger.jsonl"
        if not path.exists():
            return []
        entries = [json.loads(line) for line in path.read_text().splitlines() if line.strip()]
        for entry in entries:
            assert entry.get("comment") != REHEARSAL or entry["fence_before"] == entry["fence_after"], entry
        return [entry for entry in entries if entry.get("comment") != REHEARSAL]

    def effects(self):
        """Effective changes of zones that came from nodes, in order."""
        return [e for e in self.ledger() if e["kind"] == "change" and invariants.is_of_group(e)]

    def dig(self, name=DOMAIN, kind="A"):
        host, port = self.addresses["dns"].rsplit(":", 1)
        command = ["dig", f"@{host}", "-p", port, "+short", "+tries=2", "+time=2", name, kind]
        done = subprocess.run(command, capture_output=True, text=True, timeout=20, check=False)
        return done.stdout.split()

    def service_url(self, region):
        return f"http://{self.addresses['regions'][region]['http']}/health"

    def aws_environment(self):
        regional = f"http://{self.addresses['sts']}"  # doesn't die with Route 53's control plane
        return {
            "AWS_ACCESS_KEY_ID": ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
            "AWS_ENDPOINT_URL_ROUTE_53": f"http://{self.addresses['route53']}",
            "AWS_ENDPOINT_URL_STS": regional,
            "AWS_ENDPOINT_URL_S3": f"http://{self.addresses['s3']}",
            "AWS_ENDPOINT_URL_EKS": regional,
            "AWS_ENDPOINT_URL_SERVICE_QUOTAS": regional,  # the world doesn't play it, and refuses
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_REGION": "us-east-1",
        }


class Node:
    def __init__(self, group, name, region, ports):
        self.group = group
        self.name = name
        self.region = region
        self.directory = group.directory / name
        self.peer_port, self.api_port, self.http_port = ports
        self.process = None
        self.program = NOCTUAD
        self.environment = {}
        self.wrapper = ()
        self.stopped = False
        self.cut_off = False  # from the others, by links.Network
        self.clock_is_true = True
        self.has_damage = False  # the test has damaged its state

    @property
    def api(self):
        return f"127.0.0.1:{self.api_port}"

    @property
    def http(self):
        return f"127.0.0.1:{self.http_port}"

    @property
    def config(self):
        return self.directory / "noctuad.yaml"

    def write_config(self, peers=None, **changes):
        addresses = peers or {
            n.name: f"127.0.0.1:{n.peer_port}" for n in self.group.nodes.values()
        }
        peers = "\n".join(f"  {name}: {address}" for name, address in addresses.items())
        settings = {"heartbeat": "50ms", "election": "500ms", "threshold": 1024,
                    "inspect": "60s", "asks_dns": False, "rehearses": True, "more": "", **changes}
        name_server = f", name_server: '{self.group.world.addresses['dns']}'" if settings["asks_dns"] else ""
        rehearse = "" if settings["rehearses"] else ", rehearse: false"
        self.config.write_text(
            f"""cluster: {self.group.cluster}
node: {self.name}
region: {self.region}
peers:
{peers}
data: {self.directory}/data
tls: {self.directory}/tls
secrets: {self.directory}/secrets
{settings["more"]}
listen:
  peer: 127.0.0.1:{self.peer_port}
  api: 127.0.0.1:{self.api_port}
  http: 127.0.0.1:{self.http_port}
raft:
  heartbeat: {settings["heartbeat"]}
  election: {settings["election"]}
  snapshot_threshold: {settings["threshold"]}
inspect: {{every: {settings["inspect"]}{name_server}{rehearse}}}
log: {{level: info, format: json}}
"""
        )

    def daemon(self, *arguments):
        command = [str(self.program), "--config", str(self.config), *arguments]
        return subprocess.run(
            command, capture_output=True, text=True, timeout=30 * PATIENCE, check=False
        )

    def start(self, **environment):
        """Runs `program` under `wrapper`, which must replace itself by it (exec)."""
        self.stopped = False
        self.process = Process(
            self.name,
            [*self.wrapper, self.program, "--config", self.config],
            self.directory / "noctuad.log",
            {**self.group.environment, **self.environment, **environment},
        )
        self.process.start()
        return self

    def running(self):
        return self.process is not None and self.process.running()

    def kill(self):
        self.process.kill()
        self.stopped = False

    def stop(self):
        """SIGSTOP: it holds its sockets and does nothing."""
        self.stopped = True
        self.process.signal(signal.SIGSTOP)
        wait_until(lambda: not self.running() or self.process.stands_still(), 10, f"{self.name} stands still")

    def resume(self):
        self.stopped = False
        self.process.signal(signal.SIGCONT)

    def terminate(self):
        self.stopped = False
        return self.process.terminate()

    def is_leader(self):
        return self.says_ok("/leader")

    def is_ready(self):
        return self.says_ok("/readyz")

    def says_ok(self, path):
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.get(path, timeout=1)[0] == 200
        return False

    def get(self, path, method="GET", timeout=5):
        return http_request(self.http, method, path, timeout=timeout)

    def status(self):
        """As of the node's last rendering, which may be older than the answer to a command."""
        with contextlib.suppress(OSError, http.client.HTTPException, ValueError):
            status, text, _ = self.get("/status", timeout=2)
            return json.loads(text) if status == 200 else None
        return None

    def events(self):
        """This process's log lines, parsed; lines that aren't JSON (sanitizers) are left out."""
        lines = []
        for line in self.process.text().splitlines():
            with contextlib.suppress(ValueError):
                lines.append(json.loads(line))
        return lines

    def logged(self, event, **fields):
        return [line for line in self.events() if line["event"] == event and fields.items() <= line.items()]

    def wait_for_log(self, event, **fields):
        """These lines, once there is one. A node may log an effect after others have seen that effect."""
        return wait_until(lambda: self.logged(event, **fields), 20, f"{self.name} logs {event} {fields}")

    def wait_to_route_to(self, region):
        """A node shows a routing answer only when its entry is on the node's own disk."""
        path = f"/services/nocturnal/regions/{region}/active"
        wait_until(lambda: self.get(path)[0] == 200, 20, f"{self.name} routes to {region}")


def faketime_library():
    """Preloaded without the program `faketime`, which fails where an ended process of the same pid
    left its semaphore."""
    found = sorted(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    assert found, "libfaketime isn't installed: run deploy/bootstrap/install test"
    return str(found[0])


def clock_from(path):
    """The environment of a process whose wall clock is off by what the file says. Without the last variable,
    libfaketime ends each timed wait on the monotonic clock at once, and the waiting threads spin."""
    return {"LD_PRELOAD": faketime_library(), "FAKETIME_TIMESTAMP_FILE": str(path), "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


def at_offset(offset):
    """A command's wrapper: it runs with its clock that far off."""
    return ["env", f"LD_PRELOAD={faketime_library()}", f"FAKETIME={offset}"]


def is_stale(done):
    """Whether noctuactl printed what a node knows by itself, because no leader answered."""
    marks = r'"stale": ?true|STALE: as of|(no quorum|no leader answered): this is what'
    return re.search(marks, done.stdout + done.stderr) is not None


def line_of(status, name):
    return next((service for service in (status or {}).get("services", []) if service["name"] == name), None)


class Group:
    """Nodes n1, n2, ... one a region, in the order of `regions`."""

    def __init__(self, directory, world, regions=REGIONS, cluster="test"):
        self.directory = Path(directory)
        self.world = world
        self.cluster = cluster
        self.environment = world.aws_environment() if world else {}
        self.nodes = {}
        ports = free_ports(3 * len(regions))
        for i, region in enumerate(regions):
            name = f"n{i + 1}"
            self.nodes[name] = Node(self, name, region, ports[3 * i : 3 * i + 3])

    # --- making it

    def pki(self, *arguments, wrapper=()):
        command = [*wrapper, str(NOCTUACTL), "pki", *arguments, "--directory",
                   str(self.directory / "pki")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def issue(self, *wrapper):
        """The authority, and everybody's certificate; `wrapper`: under which it runs."""
        self.pki("init", self.cluster, wrapper=wrapper)
        for node in self.nodes.values():
            tls = str(node.directory / "tls")
            self.pki("issue", "node", node.name, "--out", tls, wrapper=wrapper)
        out = str(self.user("alice"))
        self.pki("issue", "user", "alice", "--role", "admin", "--out", out, wrapper=wrapper)

    def issue_again(self, *wrapper):
        for old in [self.directory / "pki", self.user("alice")]:
            shutil.rmtree(old)
        for node in self.nodes.values():
            shutil.rmtree(node.directory / "tls")
        self.issue(*wrapper)

    def make(self, **config):
        (self.directory / "users").mkdir(parents=True, exist_ok=True)
        for node in self.nodes.values():
            (node.directory / "secrets").mkdir(parents=True)
            node.write_config(**config)
        self.issue()
        for node in self.nodes.values():
            done = node.daemon("bootstrap")
            assert done.returncode == 0, done.stderr
        return self

    def user(self, name):
        return self.directory / "users" / name

    def start(self):
        for node in self.nodes.values():
            node.start()
        self.wait_for_leader()
        for node in self.nodes.values():
            wait_until(lambda n=node: n.status() or not n.running(), 20, f"{node.name} answers")
            assert node.running(), f"{node.name} ended: {node.process.text()[-2000:]}"
        return self

    def wait_for_everybody(self):
        """A leader needs only a majority. Here all nodes are linked, follow it, and have reported to it."""
        for node, peer in itertools.permutations(self.nodes.values(), 2):
            node.wait_for_log("peer_link_up", peer=peer.name)
        wait_until(lambda: all(node.is_ready() for node in self.nodes.values()), 20, "all nodes are ready")
        wait_until(lambda: all(row["version"] for row in self.ask("nodes")["nodes"]), 20, "all nodes have reported")
        return self

    def end(self):
        """Ends every process; returns what the sanitizers had to say, if anything."""
        for node in self.nodes.values():
            if node.running():
                node.process.signal(signal.SIGCONT)
                node.process.signal(signal.SIGTERM)
                node.process.signal(signal.SIGINT)  # at once: nobody is left to lead
        complaints = []
        for node in self.nodes.values():
            if node.process is None:
                continue
            try:
                node.process.wait(15)
            except subprocess.TimeoutExpired:
                complaints.append(f"{node.name} didn't end after SIGTERM")
                node.kill()
            text = node.process.text()
            for mark in ("runtime error:", "ERROR: AddressSanitizer", "WARNING: ThreadSanitizer",
                         "ERROR: LeakSanitizer", "Assertion"):
                if mark in text:
                    at = text.index(mark)
                    complaints.append(f"{node.name}: {text[max(0, at - 200):at + 3000]}")
        return complaints

    # --- asking it

    def ctl(self, *arguments, user="alice", check=True, nodes=None, input=None, timeout=60, wrapper=(), stale=False):
        """Runs noctuactl. With `check`, it must succeed. A busy machine can cause an election at any moment, so a
        query that a node answered from its own state is then repeated until there is a leader again, unless
        the test expects a `stale` answer."""
        endpoints = ",".join(self.nodes[name].api for name in nodes or self.nodes)
        command = [*wrapper, NOCTUACTL, "--endpoints", endpoints, "--tls", self.user(user), *map(str, arguments)]
        end = time.monotonic() + ELECTION_S * PATIENCE
        while True:
            done = subprocess.run(command, capture_output=True, text=True, timeout=timeout * PATIENCE, check=False,
                                  input=input or "")
            if stale or not check or not is_stale(done) or time.monotonic() >= end:
                break
            time.sleep(0.1)
        assert done.returncode == 0 or not check, (arguments, done.returncode, done.stdout, done.stderr)
        return done

    def ask(self, *arguments, **options):
        return json.loads(self.ctl(*arguments, "-o", "json", **options).stdout)

    def leader(self):
        for node in self.nodes.values():
            if node.running() and not node.stopped and not node.cut_off and node.is_leader():
                return node
        return None

    def wait_for_leader(self, seconds=20, besides=()):
        """A leader that has applied what was committed: one just elected knows no service yet."""

        def found():
            leader = self.leader()
            return leader if leader and leader.name not in besides and leader.is_ready() else None

        return wait_until(found, seconds, "a leader")

    def wait_to_lead(self, wanted, seconds=60):
        """Kills leaders, and starts them again, until the wanted node leads."""

        def leads():
            leader = self.leader()
            if leader is None or leader is wanted:
                return leader
            leader.kill()
            leader.start()
            return None

        return wait_until(leads, seconds, f"{wanted.name} leads")

    def followers(self):
        leader = self.wait_for_leader()
        return [n for n in self.nodes.values() if n is not leader]

    def revive(self):
        """Everything that a test did to the processes is over: all run, and one leads."""
        for node in self.nodes.values():
            if node.stopped:
                node.resume()
            if not node.running():
                node.start()
        self.wait_for_leader()

    # --- boundaries (executor/test_point.h)

    def with_test_points(self):
        self.environment["NOCTUA_TEST_POINT"] = str(self.directory / "test-point")
        for node in self.nodes.values():
            node.program = NOCTUAD_TEST_POINTS
        return self

    def arm(self, point, action="kill", nth=1):
        """Whoever gets there first, with the N-th time, kills or stops itself."""
        path = self.directory / "test-point"
        self.lost_before = {n.name for n in self.nodes.values() if n.stopped or not n.running()}
        path.with_suffix(".new").write_text(f"{point} {action} {nth}\n")
        path.with_suffix(".new").rename(path)

    def wait_for_victim(self, seconds=30):
        """Whom the armed test point has killed, or stopped."""

        def hit(node):
            if not node.running():
                return True
            node.stopped = node.process.stands_still()
            return node.stopped

        def victim():
            fresh = (n for n in self.nodes.values() if n.name not in self.lost_before)
            return next((n for n in fresh if hit(n)), None)

        return wait_until(victim, seconds, "a node gets to the test point")

    def leaders_status(self):
        """With every command in it that was answered before; None while no leader answers."""
        leader = self.leader()
        if leader is None:
            return None
        done = self.ctl("status", "-o", "json", "--timeout", "2s", check=False, nodes=[leader.name])
        return json.loads(done.stdout) if done.stdout else None

    def polled_service(self, name="nocturnal"):
        """The service's line of /status on any node that answers, the leader first. Cheap, and so for waits,
        but it may be out of date."""
        leader = self.leader()
        order = ([leader] if leader else []) + list(self.nodes.values())
        lines = (line_of(node.status(), name) for node in order if node.running() and not node.stopped)
        return next(filter(None, lines), None)

    def service(self, name="nocturnal"):
        """The service's line of the leader's status; without a leader, of any node's."""
        return line_of(self.leaders_status(), name) or self.polled_service(name)

    def detail(self, name="nocturnal", **options):
        return self.ask("status", name, **options)

    def execution(self, name="nocturnal", **options):
        return self.detail(name, **options).get("execution")

    def wait_for_active(self, region, seconds=30, name="nocturnal"):
        return wait_until(
            lambda: (self.polled_service(name) or {}).get("active") == region
            and (self.service(name) or {}).get("active") == region, seconds,
            f"{name} active in {region}: {self.polled_service(name)}",
        )

    def wait_for_end(self, seconds=40, name="nocturnal", epoch=None, nodes=None):
        """The last execution, once it has ended."""

        def ended():
            done = self.ctl("status", name, "-o", "json", check=False, nodes=nodes)
            if done.returncode != 0:
                return None
            execution = json.loads(done.stdout).get("execution")
            right = execution and (epoch is None or execution["epoch"] == epoch)
            assert right or not execution or execution["epoch"] < epoch, f"a later move has begun: {execution}"
            return execution if right and execution["phase"] == "ended" else None

        return wait_until(ended, seconds, f"the end of a move of {name}")

    # --- the usual service

    def spec_text(self, mode="auto", confirm="1s", cooldown="0s", max_moves="16/1h", extra="",
                  urls=None):
        urls = "\n".join(
            f"          {region}: {(urls or {}).get(region) or self.world.service_url(region)}"
            for region in self.world.addresses["regions"]
            if region in ADDRESSES
        )
        regions = "\n".join(
            f"  {region}: {'{}' if region in ADDRESSES else '{role: witness}'}"
            for region in dict.fromkeys(n.region for n in self.nodes.values())
        )
        values = "\n".join(f"            {r}: [{a}]" for r, a in ADDRESSES.items())
        return f"""version: 1
regions:
{regions}
services:
  nocturnal:
    owner: platform
    mode: {mode}
    home: us-east-1
    targets: [us-west-2]
    checks:
      api:
        url:
{urls}
        expect: 200
        interval: 200ms
        timeout: 150ms
        fall: 3
        rise: 2
    dns:
      zone: {ZONE}
      records:
        {DOMAIN}:
          type: A
          values:
{values}
    policy:
      confirm: {confirm}
      cooldown: {cooldown}
      max_moves: {max_moves}
{extra}"""

    def wait_for_level(self, level=FEATURE_LEVEL):
        """After an upgrade, the level rises when the leader has heard that every node supports it."""
        return wait_until(lambda: self.ask("version")["feature_level"] >= level, 20,
                          f"feature level {level}")

    def apply_spec(self, text=None, **settings):
        path = self.directory / "spec.yaml"
        path.write_text(text or self.spec_text(**settings))
        return self.ctl("spec", "apply", path)

    def adopt(self, name="nocturnal", *options):
        """An election on a busy machine may outlast noctuactl's usual timeout."""
        done = self.ctl("adopt", name, "--yes", "--wait", "30", f"--timeout={round(ELECTION_S * PATIENCE)}s", *options)
        wait_until(lambda: (self.service(name) or {}).get("active"), 10, "adopted")
        return done

    def votes(self, region, name="nocturnal"):
        """What each node says of the region, by the committed opinions; {} without an answer."""
        done = self.ctl("status", name, "-o", "json", check=False)
        if done.returncode != 0:
            return {}
        rows = json.loads(done.stdout)["regions"]
        return next((r for r in rows if r["name"] == region), {})

    def warnings(self, what, name="nocturnal"):
        """The values of the rows of `ready` that have this name and warn."""
        rows = self.ask("ready", name, check=False)["rows"]
        return [row["value"] for row in rows if (row["what"], row["result"]) == (what, "warning")]

    def wait_for_health(self, seconds=20, name="nocturnal", regions=("us-east-1", "us-west-2")):
        def healthy():
            return all(self.votes(r, name).get("verdict") == "up" for r in regions)

        return wait_until(healthy, seconds, f"{regions} seen up")

    # --- what must hold

    def check(self):
        invariants.check_group(self, self.world, wait_until)

    def events(self, *kinds):
        """Committed events of these kinds, oldest first."""
        self.leaders_status()  # a leader that answers has logged what it applied before
        committed = invariants.committed_events(self.nodes.values())
        return [event for event, _ in committed if event["kind"] in kinds]

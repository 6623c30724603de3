"""The stopped groups in tests/released/*/stopped, and the world that they lived in. tests/released/README.md.

A stored spec names addresses, so everything here has a fixed port, and must run in `own_network`."""

import contextlib
import functools
import json
import shutil
import time

import latch
import mongod
import noctua
from moving_set import EAST, FIVE, WEST, config_of_set, step_up_by_hand
from name_servers import Knot

SERVICE_PORTS = {EAST: 8001, WEST: 8002}
FIRST_NODE_PORT = 7001
FIRST_MEMBER_PORT = 9001
OWN_ZONE, OWN_SERVER = "go.example.com", "127.0.0.2"
OWN_RECORDS = [(f"shop.{OWN_ZONE}", "A"), (f"_noctua-shop.{OWN_ZONE}", "TXT")]
STOPS_WITHIN_S = 30  # of the last event in its history
SETTINGS = {"heartbeat": "100ms", "election": "1s", "threshold": 128, "inspect": "1s", "rehearses": False}
APP = "deployments/shop/app"
APP_PATH = "/apis/apps/v1/namespaces/shop/deployments/app"


class Scene:
    """Route 53, S3, Kubernetes, a replica set and a name server, none with a fence yet; and a group that hasn't been
    started. The certificates and the zone's key are new each time. The name server and Noctua's programs run under
    `wrapper`."""

    def __init__(self, directory, stack, wrapper=()):
        self.world = noctua.World(directory / "world", [f"{r}:http={port}" for r, port in SERVICE_PORTS.items()],
                                  ("--kubernetes", *latch.FAST))
        stack.callback(self.world.process.terminate)
        self.world.start()
        self.replica_set = stack.enter_context(
            mongod.running(directory / "set", "world-4.4", FIVE, first_port=FIRST_MEMBER_PORT))
        self.name_server = stack.enter_context(Knot(directory / "zone", OWN_ZONE, address=OWN_SERVER, port=53,
                                                    prefix=wrapper, records=[f"shop A {noctua.ADDRESSES[EAST]}"]))
        self.group = noctua.Group(directory / "group", self.world)
        for number, node in enumerate(self.group.nodes.values()):
            node.peer_port = FIRST_NODE_PORT + number
            node.wrapper, node.clock_is_true = wrapper, not wrapper
        self.group.make(**SETTINGS)
        if wrapper:
            self.group.issue_again(*wrapper)
            self.group.ctl = functools.partial(self.group.ctl, wrapper=wrapper)
        for node in self.group.nodes.values():
            self.name_server.key.write(node.directory / "secrets" / "noctua.key")
        stack.callback(self.end_group)

    def end_group(self):
        complaints = self.group.end()
        assert not complaints, "\n".join(complaints)

    @contextlib.contextmanager
    def records_held(self):
        """Route 53 doesn't answer a change."""
        fault = self.world.fault(kind="hang", operation="change", count=0)
        yield
        self.world.remove_fault(fault)

    def deployment(self, region, method="GET", body=None):
        status, text, _ = noctua.http_request(self.world.addresses["regions"][region]["kubernetes"], method, APP_PATH,
                                              body)
        assert status == 200, text
        return json.loads(text)

    def scale(self, region, replicas, annotations=None):
        wanted = self.deployment(region)
        wanted["spec"]["replicas"] = replicas
        if annotations is not None:
            wanted["metadata"]["annotations"] = annotations
        del wanted["metadata"]["resourceVersion"]
        self.deployment(region, "PUT", wanted)

    def targets(self):
        """What the group has left in its targets, with all fences."""
        zone = self.world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]
        buckets = self.world.control("GET", "/buckets")["buckets"]
        config = config_of_set(self.replica_set)
        deployments = {region: self.deployment(region) for region in (EAST, WEST)}
        return {
            "zone": [record_set for record_set in zone if record_set["Type"] not in ("SOA", "NS")],
            "own_zone": [f"{name} {ttl} {kind} {value}" for record in OWN_RECORDS
                         for name, ttl, kind, value in self.name_server.records(*record) if kind != "SOA"],
            "latch": next((kept["text"] for bucket in buckets for kept in bucket["objects"].values()), None),
            "replica_set": {"version": config["version"], "members": config["members"],
                            "primary": self.replica_set.primary().host},
            "deployments": {region: {"annotations": found["metadata"].get("annotations", {}),
                                     "replicas": found["spec"]["replicas"]}
                            for region, found in deployments.items()},
        }

    def seed(self, targets):
        """The opposite of `targets`."""
        self.seed_zone(targets["zone"], targets["latch"])
        self.name_server.edit("delete shop A", *(f"add {line}" for line in targets["own_zone"]))
        self.seed_replica_set(**targets["replica_set"])
        for region, deployment in targets["deployments"].items():
            self.seed_deployment(region, **deployment)

    def seed_zone(self, record_sets, latch_text):
        if latch_text is not None:
            latch.make_bucket(self.world)
            assert latch.put(self.world, latch_text) == 200
            [check] = (each["HealthCheckId"] for each in record_sets if "HealthCheckId" in each)
            self.world.control("POST", "/checkers", {"check": latch.make_named_checks(self.world), "id": check})
        self.world.edit({"changes": [{"delete": {"Name": f"{noctua.DOMAIN}.", "Type": "A"}},
                                     *({"set": each} for each in record_sets)]})

    def seed_replica_set(self, version, members, primary):
        config = config_of_set(self.replica_set) | {"version": version, "members": members}
        config.pop("term", None)
        self.replica_set.primary().command("replSetReconfig", config)
        wanted = next(member for member in self.replica_set.members if member.host == primary)
        step_up_by_hand(wanted)
        noctua.wait_until(wanted.says_writable, 30, f"{primary} is primary")

    def seed_deployment(self, region, annotations, replicas):
        self.world.kubernetes(region, object=APP, create={"replicas": replicas})
        self.scale(region, replicas, annotations)


def shown(group):
    """What `noctuactl` shows of the things that must outlast an upgrade."""
    services = [service["name"] for service in group.ask("status", check=False)["services"]]
    return without_sentences({
        "spec": group.ctl("spec", "get").stdout,
        "history": {name: group.ask("history", name, "--limit", 200) for name in services},
        "runs": group.ask("runs")["runs"],
        "executions": {name: group.execution(name, check=False) for name in services},
    })


def without_sentences(value):
    """A later version may word these better."""
    if isinstance(value, dict):
        return {key: without_sentences(inner) for key, inner in value.items() if key not in ("doc", "text")}
    return list(map(without_sentences, value)) if isinstance(value, list) else value


def switch_over(group, name, to, *more):
    """Waits for the gates, which may still hold it just after a start or the replica set's last election."""
    words = ["switchover", name, "--to", to]
    noctua.wait_until(lambda: group.ctl(*words, "--dry-run", check=False).returncode == 0, 60, "the gates pass")
    group.ctl(*words, "--yes", *more)


def read(release, name):
    return json.loads((release / "stopped" / name).read_text())


def copy_data(release, node):
    """Gives the node its recorded data directory. Git keeps no permissions."""
    data = node.directory / "data"
    shutil.rmtree(data, ignore_errors=True)
    shutil.copytree(release / "stopped" / node.name, data)
    for path in [data, *data.rglob("*")]:
        path.chmod(0o700 if path.is_dir() else 0o600)


def seconds_since_stop(release):
    events = [event for history in read(release, "shown.json")["history"].values() for event in history["events"]]
    return round(time.time() - max(event["wall_ms"] for event in events) / 1000) - STOPS_WITHIN_S


@contextlib.contextmanager
def stopped_group(release, directory, just_stopped=False):
    """The scene as that release has left it. No node runs yet. With `just_stopped`, all clocks are set to that time:
    a run waits for a person for only a day."""
    wrapper, offset_s = (), 0
    if just_stopped:
        offset_s = -seconds_since_stop(release)
        (directory / "offset").write_text(f"{offset_s:+}\n")
        wrapper = ["env", *map("=".join, noctua.clock_from(directory / "offset").items())]
    with contextlib.ExitStack() as stack:
        scene = Scene(directory, stack, wrapper)
        scene.seed(read(release, "targets.json"))
        scene.world.control("POST", "/clock", {"offset_ms": 1000 * offset_s})
        for node in scene.group.nodes.values():
            copy_data(release, node)
        yield scene

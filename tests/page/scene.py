"""A group that has something to show in each part of the web page."""

import contextlib
import sys
from pathlib import Path

import pymongo

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import noctua  # noqa: E402

HOME, NEXT, WITNESS = noctua.REGIONS
DEPLOYMENT = "deployments/nocturnal/nocturnal-app"
WORLD = ("--kubernetes", "--mongo", "rs0:4.4:3", "--mongo-fresh")
# A browser shares the processor with the nodes, so probes and elections have more time than in other tests.
TIMES = "interval: 1s, timeout: 900ms, fall: 3, rise: 1"


def plain_service(world, name, home=HOME, targets=(NEXT,), mode="auto", confirm="10m"):
    """Has a check, and nothing to move but its endpoints. Regions that the world lacks are probed in NEXT."""
    urls = ", ".join(f'{region}: "{world.service_url(region if region in noctua.REGIONS else NEXT)}"'
                     for region in (home, *targets))
    return f"""  {name}:
    mode: {mode}
    home: {home}
    targets: [{", ".join(targets)}]
    checks:
      api: {{url: {{{urls}}}, {TIMES}}}
    policy: {{confirm: {confirm}, cooldown: 0s, max_moves: 16/1h}}
"""


def full_service(world, mode, confirm):
    """nocturnal, with DNS, a replica set, a Deployment and runbooks."""
    members = ",".join(world.addresses["mongo"]["members"])
    values = ", ".join(f"{region}: [{address}]" for region, address in noctua.ADDRESSES.items())
    return plain_service(world, "nocturnal", mode=mode, confirm=confirm) + f"""    owner: platform
    objectives: {{api.rto: 15m}}
    dns: {{zone: {noctua.ZONE}, records: {{{noctua.DOMAIN}: {{type: A, values: {{{values}}}}}}}}}
    mongo: {{uri: "mongodb://{members}/?replicaSet=rs0", write_check: nocturnal.noctua, max_lag: 1h}}
    capacity:
      app:
        kubernetes: {{cluster: eks/nocturnal, namespace: nocturnal, deployment: nocturnal-app}}
        replicas: 12
        ready_within: 10m
    runbooks:
      backup:
        - run: backup.sh
      restart:
        - approve: Has the team been told?
        - http: {world.service_url(NEXT)}?token=in-a-url
"""


def apply(group, services):
    regions = dict.fromkeys(node.region for node in group.nodes.values())
    group.apply_spec("version: 1\nregions:\n" + "".join(f"  {region}: {{}}\n" for region in regions) +
                     "services:\n" + "".join(services))


def adopt_full_service(group):
    def knows_set():
        found = group.detail()["mongo"]
        return found["primary_region"] == HOME and [m["lag_ms"] is not None for m in found["members"]] == [True] * 3

    noctua.wait_until(knows_set, 60, "the replica set is known")
    group.adopt()
    group.wait_for_health(60)


def initiate_set(world):
    """A member in each region; the primary is at HOME."""
    hosts = world.addresses["mongo"]["members"]
    members = [{"_id": i, "host": host, "tags": {"region": noctua.REGIONS[i]}, "priority": 2 - i}
               for i, host in enumerate(hosts)]
    settings = {"electionTimeoutMillis": 2000, "heartbeatIntervalMillis": 200}
    with pymongo.MongoClient(hosts[0], directConnection=True) as client:
        client.admin.command("replSetInitiate", {"_id": "rs0", "members": members, "settings": settings})


def set_room(world, copies):
    """So many copies can become ready in NEXT. A failover waits for six."""
    world.kubernetes(NEXT, object=DEPLOYMENT, room=copies)


@contextlib.contextmanager
def running_group(directory, regions=noctua.REGIONS, cluster="nocturnal-prod"):
    """The group has no spec yet. Its world is `group.world`."""
    with contextlib.ExitStack() as running:
        world = noctua.World(directory / "world", noctua.REGIONS, WORLD).start()
        running.callback(world.process.terminate)
        initiate_set(world)
        for region, replicas in ((HOME, 12), (NEXT, 2)):
            world.kubernetes(region, object=DEPLOYMENT, create={"replicas": replicas})
        group = noctua.Group(directory / "group", world, regions, cluster)
        group.make(heartbeat="150ms", election="1500ms", inspect="1s")
        complaints = []
        running.callback(lambda: complaints.extend(group.end()))
        group.start().wait_for_everybody().wait_for_level()
        yield group
    assert not complaints, "\n".join(complaints)

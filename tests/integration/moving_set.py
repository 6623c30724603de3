"""What tests use to move a service with its replica set: its spec, a writer that counts, and a view of the set."""

import contextlib
import threading
import time

import noctua
import pymongo
import pymongo.errors
from load import Load

EAST, WEST, EU = noctua.REGIONS
FIVE = [EAST, EAST, WEST, WEST, EU]
DOWN = 3  # of an opinion


# Before 4.4 each election leaves two seconds without a primary, and several may come in a row. A
# test that causes elections gives the check of the set 10 s, so that they don't start a failover.
OUTLASTS_ELECTIONS = "      fall: 20\n"


class Writer:
    """Inserts documents, w:majority, one after the other, from now until `end`. If the members are far away,
    a whole application writes beside it."""

    def __init__(self, replica_set):
        self.acknowledged = []
        self.gap = 0.0  # longest time between two acknowledged writes
        self.stopping = False
        self.client = pymongo.MongoClient(replica_set.uri, serverSelectionTimeoutMS=2000,
                                          socketTimeoutMS=4000, retryWrites=False)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        self.load = Load(replica_set.uri) if replica_set.far else None

    def collection(self):
        concern = pymongo.WriteConcern("majority", wtimeout=3000)
        return self.client.app.get_collection("written", write_concern=concern)

    def run(self):
        number = 0
        last = time.monotonic()
        while not self.stopping:
            number += 1
            try:
                self.collection().insert_one({"_id": number})
            except pymongo.errors.PyMongoError:
                continue
            self.acknowledged.append(number)
            self.gap = max(self.gap, time.monotonic() - last)
            last = time.monotonic()
            time.sleep(0.01)  # a load, not a race

    def wait_for_more(self, seconds=30):
        count = len(self.acknowledged)
        noctua.wait_until(lambda: len(self.acknowledged) > count + 5, seconds, "writes go on")

    def end(self):
        self.stopping = True
        self.thread.join(20)
        if self.load:
            self.load.end()

    def lost(self):
        acknowledged = list(self.acknowledged)  # before the read: the writer may go on meanwhile
        concern = pymongo.read_concern.ReadConcern("majority")
        kept = {d["_id"] for d in self.client.app.get_collection("written",
                                                                 read_concern=concern).find()}
        return [n for n in acknowledged if n not in kept] + (self.load.lost() if self.load else [])


def section(replica_set, more="", interval_ms=None):
    """A round of questions takes several round trips, so members that are far away get more time."""
    interval_ms = interval_ms or (1500 if getattr(replica_set, "far", False) else 500)
    return f"""    mongo:
      uri: {replica_set.uri}
      write_check: nocturnal.noctua
      interval: {interval_ms}ms
      timeout: {interval_ms - 100}ms
{more}"""


def section_with_login(replica_set):
    """Each look at the set logs in at every member anew, which takes a busy processor more than 400 ms."""
    return section(replica_set, "      credentials: file:mongo\n", interval_ms=3000)


def knows_all(group, count=len(FIVE)):
    shown = (group.detail() or {}).get("mongo") or {}
    members = shown.get("members", [])
    return len(members) == count and all(
        m["state"] in ("SECONDARY", "PRIMARY") and m["lag_ms"] is not None for m in members)


def steps(execution):
    return {s["name"]: s["phase"] for s in execution["steps"]}


def row_of(group, execution):
    """What history keeps of it."""
    return group.ask("history", "nocturnal", "--epoch", execution["epoch"])["moves"][0]


def region_of_primary(replica_set, besides=()):
    """Waits through an election: after a move, the priorities may pass the primary on inside its region."""
    primary = noctua.wait_until(lambda: replica_set.primary(besides), 60, "the set has a primary")
    return replica_set.regions[replica_set.members.index(primary)]


def wins_election(member):
    try:
        member.command("replSetStepUp")
        return True
    except pymongo.errors.OperationFailure as error:
        assert error.code == 125, error
        return False


def step_up_by_hand(member):
    """Refused while it hasn't caught up, or has no votes: then once more, as a person would."""
    noctua.wait_until(lambda: wins_election(member), 30, f"{member.host} steps up")


@contextlib.contextmanager
def primary_by_hand(replica_set, number):
    """The member is primary inside the block. The other members are frozen until the block ends:
    their priorities could take the primary back before anybody has seen the change."""
    chosen = replica_set.members[number]
    others = [member for member in replica_set.members if member is not chosen]
    patience_ends = time.monotonic() + 10

    def freeze(seconds):
        for member in others:
            with contextlib.suppress(pymongo.errors.PyMongoError):  # a primary can't be frozen
                member.command("replSetFreeze", seconds)

    def stop_writes():
        """Under writes, a distant member may lose every election, because the voters have newer data."""
        for member in others:
            with contextlib.suppress(pymongo.errors.PyMongoError):  # only a primary can step down
                member.command("replSetStepDown", 60)

    def holds():
        freeze(600)
        if chosen.command("replSetGetStatus")["myState"] != 1:
            if not wins_election(chosen) and time.monotonic() > patience_ends:
                stop_writes()
            return False
        return chosen.says_writable()

    noctua.wait_until(holds, 60, f"{chosen.host} is primary")
    yield
    freeze(0)


def config_of_set(replica_set):
    primary = noctua.wait_until(replica_set.primary, 30, "a primary")
    return primary.command("replSetGetConfig")["config"]


def tags(replica_set):
    return [m["tags"].get("noctua") for m in config_of_set(replica_set)["members"]]


def priorities(replica_set):
    return [m["priority"] for m in config_of_set(replica_set)["members"]]


# The least that watching and promoting take (docs/topics/mongodb.md); serverStatus is for a figure only.
PRIVILEGES = [
    {"resource": {"cluster": True}, "actions": [
        "replSetGetStatus", "replSetGetConfig", "replSetConfigure", "replSetStateChange"]},
    {"resource": {"db": "local", "collection": "oplog.rs"}, "actions": ["find"]},
    {"resource": {"db": "nocturnal", "collection": "noctua"},
     "actions": ["find", "update", "insert"]},
]
PASSWORD = "correct-horse-battery"
KEY = "c2VjcmV0a2V5Zm9ydGVzdHM" * 3

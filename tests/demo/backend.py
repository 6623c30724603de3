"""What stands behind the demo's web servers: a replica set, an application that writes to it, and a Deployment.

The service runs six replicas in us-east-1 and two in us-west-2. The replica set has five members in the three
regions. The servers are those of simulated.py or of real_servers.py.
"""

import noctua
import simulated
from common import DEAD, NEW, REPLICAS, detail_of, say
from timeline import Follower, find, wall


class Backend:
    victims = ("its cluster", "two members of the replica set")
    with_data = " with its data"

    def __init__(self, directory, replica_set, deployment, writer_class):
        self.directory, self.replica_set, self.deployment = directory, replica_set, deployment
        self.writer_class = writer_class
        self.primaries = self.writer = self.written = self.config_version = None
        deployment.set_room(4)  # until add_machines
        say(f"The service has a MongoDB replica set ({replica_set.words}), with five members in three regions.")
        say(f"It runs on Kubernetes ({deployment.words}): {REPLICAS[DEAD]} pods in {DEAD}, {REPLICAS[NEW]} in {NEW}.")

    def section(self):
        """Of the spec."""
        return self.replica_set.section() + self.deployment.SECTION

    def is_set_known(self, group):
        members = (detail_of(group, "mongo") or {}).get("members", [])
        return len(members) == len(self.replica_set.hosts) and all(
            m["state"] in ("PRIMARY", "SECONDARY") and m["lag_ms"] is not None for m in members)

    def wait_for_set(self, group):
        noctua.wait_until(lambda: self.is_set_known(group), 60, "the replica set is known")

    def wait_for_replicas(self, group):
        """The active region's peak is what the next region needs."""
        noctua.wait_until(lambda: (detail_of(group, "capacity") or [{}])[0].get("wanted") == REPLICAS[DEAD],
                          30, "the replicas are counted")

    def watch(self, watching):
        """Follows the primary, and writes until end_writes."""
        self.primaries = watching.enter_context(Follower(self.replica_set.primary))
        self.writer = self.writer_class(self.replica_set, self.directory / "writer.log")
        watching.callback(self.writer.kill)
        self.writer.start()
        self.config_version = self.replica_set.config_version()

    def end_writes(self):
        self.written = self.writer.end()

    def kill(self, region):
        self.replica_set.kill(region)
        self.deployment.kill(region)

    def revive(self, region):
        self.replica_set.revive(region)
        self.deployment.revive(region)

    def add_machines(self):
        self.deployment.set_room(100)

    def rows(self, events, died_at):
        return self.rows_of_set(events, died_at) + self.rows_of_capacity(events)

    def rows_of_set(self, events, died_at):
        """Its steps with the times of `noctuactl watch`, and what the set itself and its client saw."""
        meanings = {"promote": f"Noctua has promoted a member in {NEW}",
                    "write": "a majority has acknowledged Noctua's test write",
                    "prefer": f"the members in {NEW} now have the highest priority"}
        rows = [(wall(e), "database", meanings[e["subject"]] if e["kind"] == "done" else f"{e['kind']}: {e['text']}")
                for e in events if e["subject"] in meanings and e["kind"] in ("done", "refused", "unknown")]
        decided_at = wall(find(events, "moving"))
        rows += [(at, "database", f"the primary is in {region}" + ", by MongoDB's own election" * (at < decided_at))
                 for at, (_, region) in self.primaries.changes]
        rows.append((self.written["gap_end_unix_ms"] / 1000, "database",
                     f"the application can write again, after {self.written['gap_ms'] / 1000:.1f} s"))
        return [row for row in rows if row[0] >= died_at]

    def rows_of_capacity(self, events):
        """The change in the cluster, and when it had come far enough."""
        before, after = self.deployment.scaled()
        asked, enough, ready = (find(events, kind, subject=step) for kind, step in
                                (("attempt", "scale-app"), ("done", "capacity"), ("done", "scale-app")))
        return [(wall(asked), "capacity", f"Noctua scales {NEW} up from {before} to {after} pods"),
                (wall(enough), "capacity", "enough pods are ready for the users"),
                (wall(ready), "capacity", ready["detail"])]

    def check_moved(self, region):
        noctua.wait_until(lambda: (self.replica_set.primary() or ("", ""))[1] == region, 15,
                          f"the set's primary in {region}")
        self.check_writes()

    def check_untouched(self, died_at):
        assert self.replica_set.config_version() == self.config_version, "mode observe has touched the set's config"
        elected = [region for at, (_, region) in self.primaries.changes if at >= died_at]
        say(f"The set's config is as it was. It elected by itself: {', then '.join(elected)}.")
        self.check_writes()

    def check_writes(self):
        written = self.written
        assert written["lost"] == 0, f"{written['lost']} acknowledged writes are lost"
        say(f"The application made {written['acknowledged']} majority writes meanwhile, and lost none.")
        if "alone" in written:
            say(f"Of its {written['alone']} writes with w:1, {written['alone_lost']} were rolled back. "
                f"It made {written['rate']} writes a second in all.")

    def hints(self):
        return [*self.deployment.hints(), *self.replica_set.hints(), f"the replica set: '{self.replica_set.uri}'"]


class NoBackend:
    """For a service that has only web servers."""

    victims = ()
    with_data = ""

    def section(self):
        return ""

    def nothing(self, *_):
        return []

    wait_for_set = wait_for_replicas = watch = end_writes = kill = add_machines = nothing
    rows = check_moved = check_untouched = hints = nothing


def start(directory, variant, site, running):
    if variant.real_servers:
        import real_servers  # needs packages that the other variants don't install
        say("Starting five MongoDB servers and two Kubernetes control planes, in half a minute ...")
        deployment = real_servers.Deployment(directory, site.group, running, REPLICAS)
        replica_set = real_servers.ReplicaSet(directory, site.group, running)
        return Backend(directory, replica_set, deployment, real_servers.Writer)
    if variant.real_dns:
        say("The service has no database and no Deployment; REAL=1 adds real ones.")
        return NoBackend()
    replica_set = simulated.ReplicaSet(site.world).initiate(directory / "set.json")
    return Backend(directory, replica_set, simulated.Deployment(site.world), simulated.Writer)

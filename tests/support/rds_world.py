"""RDS and CloudWatch in several regions, on loopback, for noctua-rds. Signatures are judged by moto (tests/moto).

There is a global cluster `orders`, with a cluster `orders-REGION` in each region, and an instance `reports-REGION` in
each region, of which all but the first are read replicas. What AWS doesn't document is an attribute of the class."""

import collections
import copy
import datetime
import http.server
import itertools
import re
import threading
import time

from regional_apis import ACCOUNT, Handler, refusal, result, xml

Request = collections.namedtuple("Request", "region action form outcome")


class Refused(Exception):
    """The arguments are the status and the code."""


def arn(region, kind, name):
    return f"arn:aws:rds:{region}:{ACCOUNT}:{kind}:{name}-{region}"


def items(name, contents):
    return "".join(xml(**{name: content}) for content in contents)


def tag_list(tags):
    return items("Tag", [xml(Key=key, Value=value) for key, value in tags.items()])


class Rds(http.server.ThreadingHTTPServer):
    request_queue_size = 128
    switchover_s = failover_s = promote_s = 4
    engine, metric, metric_delay_s = "aurora-postgresql", "AuroraGlobalDBRPOLag", 120
    version = "16.6"  # of each cluster that `versions` doesn't name
    global_version = None  # the global cluster shows this, and not its writer's version
    settle_s = 0  # after a switchover, the next one is refused for this long
    retention_days = 7  # of the instances' backups
    source_dimension = False  # the lag also has the dimension SourceRegion
    state_stays = False  # FailoverState stays while the old writer is dead
    overtakes = True  # a failover is accepted during a switchover
    gives_up = False  # a switchover is accepted, and ends with the old writer
    link_drops = True  # a secondary of a dead writer is `pending-resync`
    loses_source_early = False  # a promoted replica shows no source before its reboot
    empty_pages = 0  # so many pages of each list are empty

    def __init__(self, regions=("us-east-1", "us-west-2"), stale_s=None, **settings):
        super().__init__(("127.0.0.1", 0), Handler)
        assert all(hasattr(self, key) for key in settings), settings
        vars(self).update(settings)
        self.regions, self.stale_s = regions, stale_s or {}
        self.instances, self.versions = {}, {}
        self.instance_statuses = {}  # region: the statuses of the cluster's instances
        self.replication = {}  # region: the replica's status of replication
        self.maintenance = {}  # region: the cluster's pending Action, and its OptInStatus
        self.modified = set()  # the regions whose clusters have a pending modification
        self.strangers = {}  # name: the fields of a cluster that every region has besides
        self.tags = {}  # region: the tags of its cluster
        self.former_secondaries = set()  # the strangers that have had a lag
        self.settled_at = 0
        self.lock, self.is_over = threading.RLock(), threading.Event()
        self.requests, self.faults, self.hanging, self.workers = [], [], set(), []
        self.states = [(0, {"writer": regions[0], "writable": {regions[0]}, "operation": None, "dead": set(),
                            "behind": set(), "lag_s": 0.2, "replicas": set(regions[1:]), "statuses": {},
                            "detached": set()})]
        self.environment = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.server_port}", "AWS_ACCESS_KEY_ID": "a",
                            "AWS_SECRET_ACCESS_KEY": "b", "AWS_EC2_METADATA_DISABLED": "true"}

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for worker in self.workers:
            worker.join()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        pass

    # --- for tests

    def state(self, age_s=0):
        return next(state for at, state in reversed(self.states) if at <= time.monotonic() - age_s or at == 0)

    def set(self, **change):
        with self.lock:
            self.states.append((time.monotonic(), {**copy.deepcopy(self.state()), **change}))

    def kill(self, region):
        """The region's databases die, and its APIs hang."""
        self.set(dead=self.state()["dead"] | {region})
        self.hanging.add(region)

    def revive(self, region):
        self.hanging.discard(region)
        state = self.state()
        self.set(dead=state["dead"] - {region}, behind=state["behind"] - {region}, operation=None)

    def detach(self, region):
        """A person removes the region's cluster from the global cluster."""
        self.set(detached=self.state()["detached"] | {region})

    def fault(self, action, what, times=1):
        """`action` is a pattern. `what` is an error's code, or `lost` (only the reply is), or `hung`."""
        self.faults += [(action, what)] * times

    def writable(self, database):
        state = self.state()
        able = state["writable"] | state["detached"] if database == "orders" else {
            region for region in self.regions if region not in state["replicas"] and region not in state["statuses"]}
        return sorted(able - state["dead"])

    def changes(self):
        return [request for request in self.requests if not request.action.startswith(("Describe", "Get"))]

    def allowed_loss(self):
        return any("AllowDataLoss" in change.form or "Replica" in change.action for change in self.changes())

    # --- what an operation does to real servers, if a test has some

    def stop_writes(self, region):
        pass

    def start_writes(self, region):
        pass

    def follow(self, region, writer):
        pass

    # --- requests

    def answer(self, _api, region, action, form):
        with self.lock:
            fault = next((fault for fault in self.faults if re.fullmatch(fault[0], action)), None)
            outcome = "hung" if region in self.hanging else self.faults.pop(self.faults.index(fault))[1] if fault \
                else "ok"
            try:
                if outcome not in ("ok", "lost", "hung"):
                    raise Refused({"AccessDenied": 403, "InternalFailure": 500}.get(outcome, 400), outcome)
                if outcome != "hung":
                    reply = result(action, **getattr(self, action)(region, form))
            except Refused as refused:
                outcome, reply = refused.args[1], refusal(*refused.args)
            self.requests.append(Request(region, action, form, outcome))
        if outcome in ("hung", "lost"):
            self.is_over.wait(60 if outcome == "hung" else 0)
            raise ConnectionAbortedError
        return reply

    def page(self, form, name, item, contents):
        number = int(form.get("Marker", "page+0=").strip("page+="))
        return {"Marker": f"page+{number + 1}="} if number < self.empty_pages else {name: items(item, contents)}

    def seen(self, region):
        return self.state(self.stale_s.get(region, 0))

    def DescribeGlobalClusters(self, region, form):
        if form["GlobalClusterIdentifier"] != "orders":
            raise Refused(404, "GlobalClusterNotFoundFault")
        state = self.seen(region)
        behind = set(self.regions) if self.link_drops and state["writer"] in state["dead"] else state["behind"]
        members = [xml(DBClusterArn=arn(member, "cluster", "orders"), IsWriter=str(member == state["writer"]).lower(),
                       SynchronizationStatus="pending-resync" if member in behind - {state["writer"]} else "connected")
                   for member in self.regions if member not in state["detached"]]
        status, to, loses = state["operation"] or (None, None, None)
        operation = xml(Status=status, ToDbClusterArn=arn(to, "cluster", "orders"),
                        IsDataLossAllowed=str(loses).lower()) if status else ""
        return self.page(form, "GlobalClusters", "GlobalClusterMember", [xml(
            GlobalClusterIdentifier="orders", Engine=self.engine, FailoverState=operation, DatabaseName="orders",
            EngineVersion=self.global_version or self.version_in(state["writer"]),
            GlobalClusterMembers=items("GlobalClusterMember", members))])

    def version_in(self, region):
        return self.versions.get(region, self.version)

    def status(self, region):
        state = self.seen(region)
        is_promoted = state["operation"] and state["operation"][1] == region and region not in state["writable"]
        return "modifying" if is_promoted else "available"

    def names_of_instances(self, region):
        return [f"orders-{region}-{number}" for number in range(self.instances.get(region, 2))]

    def DescribeDBClusters(self, region, form):
        if form.get("DBClusterIdentifier", f"orders-{region}") != f"orders-{region}":
            raise Refused(404, "DBClusterNotFoundFault")
        state = self.seen(region)
        members = [xml(DBInstanceIdentifier=name, IsClusterWriter=str(
            name.endswith("-1") and region in {state["writer"], *state["detached"]}).lower())
            for name in self.names_of_instances(region)]
        own = xml(DBClusterIdentifier=f"orders-{region}", Status=self.status(region), Engine=self.engine,
                  EngineVersion=self.version_in(region), DBClusterMembers=items("DBClusterMember", members),
                  GlobalClusterIdentifier="" if region in state["detached"] else "orders",
                  PendingModifiedValues=xml(Port=1) if region in self.modified else "",
                  TagList=tag_list(self.tags.get(region, {})))
        others = [xml(**{"DBClusterIdentifier": name, "Engine": self.engine, "EngineVersion": self.version,
                         "Status": "available", **fields})
                  for name, fields in self.strangers.items() if "DBClusterIdentifier" not in form]
        return self.page(form, "DBClusters", "DBCluster", others + [own] * (region in self.regions))

    def DescribePendingMaintenanceActions(self, region, form):
        assert form["ResourceIdentifier"] == arn(region, "cluster", "orders")
        action, opt_in = self.maintenance.get(region, (None, None))
        pending = xml(ResourceIdentifier=form["ResourceIdentifier"], PendingMaintenanceActionDetails=xml(
            PendingMaintenanceAction=xml(Action=action, OptInStatus=opt_in)))
        return self.page(form, "PendingMaintenanceActions", "ResourcePendingMaintenanceActions",
                         [pending] if action else [])

    def DescribeDBInstances(self, region, form):
        if form.get("Filters.Filter.1.Name") == "db-cluster-id":
            assert form["Filters.Filter.1.Values.Value.1"] == f"orders-{region}"
            statuses = self.instance_statuses.get(region) or itertools.repeat(self.status(region))
            return self.page(form, "DBInstances", "DBInstance", [
                xml(DBInstanceIdentifier=name, DBInstanceStatus=status)
                for name, status in zip(self.names_of_instances(region), statuses)])
        if form["DBInstanceIdentifier"] in self.names_of_instances(region):
            return self.page(form, "DBInstances", "DBInstance", [xml(
                DBInstanceIdentifier=form["DBInstanceIdentifier"], Engine=self.engine, DBInstanceStatus="available",
                DBClusterIdentifier=f"orders-{region}")])
        if form["DBInstanceIdentifier"] != f"reports-{region}":
            raise Refused(404, "DBInstanceNotFound")
        state, source = self.seen(region), self.regions[0]
        link = xml(ReadReplicaDBInstanceIdentifiers=items("ReadReplicaDBInstanceIdentifier", [
            arn(replica, "db", "reports") for replica in state["replicas"] if region == source]))
        if region in state["replicas"]:
            health = "error" if self.link_drops and source in state["dead"] else "replicating"
            link = xml(ReadReplicaSourceDBInstanceIdentifier=arn(source, "db", "reports"), StatusInfos=xml(
                DBInstanceStatusInfo=xml(StatusType="read replication", Status=self.replication.get(region, health))))
        return self.page(form, "DBInstances", "DBInstance", [xml(
            DBInstanceIdentifier=f"reports-{region}", Engine="mysql", BackupRetentionPeriod=self.retention_days,
            DBInstanceStatus=state["statuses"].get(region, "available")) + link])

    def GetMetricStatistics(self, region, form):
        state = self.seen(region)
        dimensions = {form[key]: form[key.replace("Name", "Value")] for key in form if key.endswith(".Name")}
        cluster = dimensions.get("DBClusterIdentifier")
        of_cluster = {"DBClusterIdentifier": cluster if cluster in self.former_secondaries else f"orders-{region}",
                      **({"SourceRegion": state["writer"]} if self.source_dimension else {})}
        # Where Aurora MySQL doesn't measure the RPO lag, it publishes zeros.
        known = {**({("AWS/RDS", "AuroraGlobalDBRPOLag"): (of_cluster, 0)} if self.engine == "aurora-mysql" else {}),
                 ("AWS/DocDB" if self.engine == "docdb" else "AWS/RDS", self.metric): (of_cluster, 1000),
                 ("AWS/RDS", "ReplicaLag"): ({"DBInstanceIdentifier": f"reports-{region}"}, 1)}
        wanted, unit = known.get((form["Namespace"], form["MetricName"]), (None, 0))
        now = datetime.datetime.now(datetime.timezone.utc)
        has_ended = region in state["detached"] or cluster in self.former_secondaries
        delay_s = 3 * 86400 if has_ended else self.metric_delay_s
        times = {older_s: f"{now - datetime.timedelta(seconds=delay_s + older_s):%FT%TZ}" for older_s in (60, 0, 120)}
        points = [xml(Timestamp=at, Maximum=float(state["lag_s"] * unit + older_s)) for older_s, at in times.items()
                  if dimensions == wanted and state["lag_s"] is not None and at[:19] >= form["StartTime"][:19]]
        return {"Datapoints": items("member", points)}

    # --- operations

    def later(self, seconds, operation, *phases):
        """Plays the phases, unless another operation takes over."""
        def play():
            for phase in phases:
                if self.is_over.wait(seconds / len(phases)) or (operation and self.operation is not operation):
                    return
                phase()

        self.workers.append(threading.Thread(target=play))
        self.workers[-1].start()
        return {}

    def begin(self, form, loses):
        state = self.state()
        to = next(region for region in self.regions if arn(region, "cluster", "orders") ==
                  form["TargetDbClusterIdentifier"])
        if to in state["detached"]:
            raise Refused(404, "DBClusterNotFoundFault")
        if state["operation"] and not (loses and self.overtakes and not state["operation"][2]):
            raise Refused(400, "InvalidGlobalClusterStateFault")
        is_unfit = not loses and (state["writer"] in state["dead"] or to in state["behind"] | state["dead"])
        is_unsettled = not loses and time.monotonic() < self.settled_at
        do_versions_matter = not loses or self.engine != "aurora-postgresql"
        do_versions_differ = self.version_in(to) != self.version_in(state["writer"])
        if to == state["writer"] or is_unfit or is_unsettled or (do_versions_matter and do_versions_differ):
            raise Refused(400, "InvalidDBClusterStateFault")
        self.operation = object()
        self.set(operation=("pending", to, loses))
        return state["writer"], to

    def SwitchoverGlobalCluster(self, region, form):
        if region != self.state()["writer"]:
            raise Refused(400, "InvalidParameterValue")
        return self.switch_over(form)

    def switch_over(self, form):
        old, to = self.begin(form, False)
        end = old if self.gives_up else to

        def stop():
            self.set(operation=("switching-over", to, False), writable=set())
            self.stop_writes(old)

        def start():
            self.start_writes(end)
            self.follow(old, end)
            self.settled_at = time.monotonic() + self.settle_s
            self.set(operation=None, writable={end})

        return self.later(self.switchover_s, self.operation, stop, lambda: self.set(writer=end), start)

    def FailoverGlobalCluster(self, region, form):
        if arn(region, "cluster", "orders") != form["TargetDbClusterIdentifier"]:
            raise Refused(400, "InvalidParameterValue")
        if "AllowDataLoss" not in form:
            return self.switch_over(form)
        assert form["AllowDataLoss"] == "true"
        old, to = self.begin(form, True)

        def start():
            self.start_writes(to)
            dead = {old} & self.state()["dead"]
            self.set(writable={to}, behind=dead, **({} if dead and self.state_stays else {"operation": None}))

        return self.later(self.failover_s, self.operation,
                          lambda: self.set(operation=("failing-over", to, True), writable=set()),
                          lambda: self.set(writer=to), start)

    def PromoteReadReplica(self, region, form):
        if form["DBInstanceIdentifier"] != f"reports-{region}":
            raise Refused(404, "DBInstanceNotFound")
        if region not in self.state()["replicas"] or region in self.state()["statuses"]:
            raise Refused(400, "InvalidDBInstanceState")
        self.retention_days = int(form.get("BackupRetentionPeriod", 1))
        others = self.state()["replicas"] - {region}
        self.set(statuses={region: "modifying"}, **({"replicas": others} if self.loses_source_early else {}))
        return self.later(self.promote_s, None, lambda: self.set(statuses={region: "rebooting"}),
                          lambda: self.set(statuses={}, replicas=others))

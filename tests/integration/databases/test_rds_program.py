"""noctua-rds by itself, beside a simulation of RDS and CloudWatch."""

import json
import subprocess

import noctua
import pytest
from rds_world import Rds, arn

EAST, WEST, EU = noctua.REGIONS
GLOBAL = ("--global-cluster", "orders")
REPLICA = ("--instance", f"{EAST}=reports-{EAST}", f"--instance={WEST}=Reports-{WEST}")
KEYS = "role position lag_ms lag_age_ms followers obstacle one_way warnings"
SHOWN = 90  # so many characters of an error fit into `status`


def run(rds, *arguments, **environment):
    return subprocess.run([noctua.RDS, *arguments], capture_output=True, text=True, timeout=150, check=False,
                          env={**rds.environment, "NOCTUA_KEYS": KEYS, **environment})


def read(rds, region, database=GLOBAL, **environment):
    done = run(rds, "status", *database, region, **environment)
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def promote(rds, kind, database=GLOBAL, to=WEST):
    done = run(rds, "promote", *database, NOCTUA_TO=to, NOCTUA_MOVE_KIND=kind)
    return done.returncode, (done.stdout + done.stderr).splitlines()[-1]


def started(rds):
    return [(change.action, change.region) for change in rds.changes() if change.outcome in ("ok", "lost")]


@pytest.mark.parametrize("settings", [
    {}, {"source_dimension": True, "metric": "AuroraGlobalDBReplicationLag", "empty_pages": 2},
    {"engine": "docdb", "metric": "GlobalClusterReplicationLag"}], ids=["aurora", "old-mysql", "documentdb"])
def test_each_region_is_read_by_its_own_api(settings):
    with Rds(noctua.REGIONS, **settings) as rds:
        assert read(rds, EAST) == {"role": "primary", "followers": [WEST, EU], "warnings": []}
        rds.requests.clear()
        standby = read(rds, WEST)
        assert 120000 <= standby.pop("lag_age_ms") < 180000
        assert standby == {"role": "standby", "lag_ms": 200, "warnings": []}
        assert {request.region for request in rds.requests} == {WEST}


def test_a_replica_is_one_way_and_an_older_node_gets_only_its_own_keys():
    with Rds() as rds:
        rds.set(lag_s=3)
        assert read(rds, EAST, REPLICA) == {"role": "primary", "followers": [WEST], "one_way": True, "warnings": []}
        assert read(rds, WEST, REPLICA)["lag_ms"] == 3000
        old = read(rds, WEST, REPLICA, NOCTUA_KEYS="")
        assert old.keys() == {"role", "lag_ms"} and old["lag_ms"] >= 123000


@pytest.mark.parametrize("change, words", [
    (lambda rds: rds.set(lag_s=None), "has no lag"), (lambda rds: rds.set(lag_s=-1), "has stopped"),
    (lambda rds: rds.set(behind={WEST}), "doesn't replicate"),
    (lambda rds: rds.fault("Get.*", "AccessDenied"), "allow cloudwatch:GetMetricStatistics"),
    (lambda rds: rds.fault("Get.*", "hung"), "its lag is unknown")])
def test_a_missing_lag_leaves_the_role(change, words):
    with Rds() as rds:
        change(rds)
        reading = read(rds, WEST)
        assert reading.keys() == {"role", "warnings"} and words in reading["warnings"][0], reading


def test_obstacles():
    with Rds() as rds:
        rds.versions[WEST] = "16.8"
        assert "16.8" in read(rds, WEST)["obstacle"]
        rds.instances[WEST] = 0
        assert "no instance" in read(rds, WEST)["obstacle"]
        assert promote(rds, "failover") == (1, f"the cluster in {WEST} has no instance: add one")
        assert not rds.changes()


def test_throttled_reads_are_repeated():
    with Rds() as rds:
        rds.fault("DescribeGlobalClusters", "Throttling", 2)
        rds.fault("DescribeDBClusters", "InternalFailure")
        assert read(rds, EAST)["role"] == "primary"


@pytest.mark.parametrize("arguments, status, words", [
    (("status", "--global-cluster", "order", EAST), 1,
     "AWS has no global cluster order: correct the name, or add --role"),
    (("status", "--instance", f"{EAST}=a", EAST), 1, "AWS has no instance a: correct the name"),
    (("status", "--instance", f"{EAST}=a", WEST), 1, f"add --instance {WEST}=NAME"),
    (("status", *GLOBAL, EU), 1, f"orders has no cluster in {EU}: add one"),
    (("status", *GLOBAL, "frankfurt"), 2, "is no AWS region"),
    (("status", *GLOBAL), 2, "needs a region"),
    (("promote", *GLOBAL), 2, "NOCTUA_TO"),
    ((), 2, "must be status or promote")])
def test_a_mistake_is_named_with_its_cure(arguments, status, words):
    with Rds() as rds:
        done = run(rds, *arguments)
        assert (done.returncode, done.stdout) == (status, "") and words in done.stderr[:SHOWN], done


def test_missing_credentials_are_named_once(tmp_path):
    with Rds() as rds:
        done = run(rds, "status", *GLOBAL, EAST, AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="", HOME=str(tmp_path))
        assert done.returncode == 1 and done.stderr.count("no AWS credentials") == 1, done
        assert "no AWS credentials: none in the environment" in done.stderr[:SHOWN]


def test_a_missing_permission_is_named():
    with Rds() as rds:
        rds.fault("DescribeDBClusters", "AccessDenied")
        assert "allow rds:DescribeDBClusters, as `noctuactl spec needs` prints" in run(
            rds, "status", *GLOBAL, EAST).stderr[:SHOWN]
        rds.fault("Failover.*", "AccessDenied")
        status, said = promote(rds, "failover")
        assert status == 1 and "allow rds:FailoverGlobalCluster" in said


def test_a_replica_is_not_promoted_in_a_switchover():
    with Rds() as rds:
        for kind in ("switchover", ""):
            assert promote(rds, kind, REPLICA)[0] == 1
        assert not rds.changes()


@pytest.mark.slow
@pytest.mark.parametrize("stale_s", [{}, {WEST: 14}, {EAST: 5, WEST: 5}], ids=["fresh", "one-stale", "both-stale"])
def test_a_switchover_whose_reply_is_lost_is_started_once(stale_s):
    with Rds(stale_s=stale_s) as rds:
        rds.fault("Switchover.*", "Throttling")
        rds.fault("Switchover.*", "lost")
        assert promote(rds, "switchover") == (0, f"{WEST} is the primary")
        assert rds.writable("orders") == [WEST] and not rds.allowed_loss()
        assert [change.outcome for change in rds.changes()] == ["Throttling", "lost"]


@pytest.mark.slow
@pytest.mark.parametrize("settings", [{}, {"state_stays": True, "link_drops": False}], ids=["clears", "stays"])
def test_a_failover_never_asks_the_dead_region(settings):
    with Rds(**settings) as rds:
        rds.kill(EAST)
        assert promote(rds, "failover")[0] == 0 and rds.writable("orders") == [WEST]
        assert read(rds, WEST)["role"] == "primary"
        assert {request.region for request in rds.requests} == {WEST} and len(rds.changes()) == 1


@pytest.mark.slow
@pytest.mark.parametrize("overtakes", [True, False])
def test_a_failover_overtakes_a_switchover_or_waits_for_it(overtakes):
    with Rds(overtakes=overtakes) as rds:
        rds.begin({"TargetDbClusterIdentifier": arn(WEST, "cluster", "orders")}, False)
        rds.later(45, rds.operation, lambda: rds.set(writer=WEST, writable={WEST}, operation=None))
        assert promote(rds, "failover")[0] == 0 and rds.writable("orders") == [WEST]
        assert len(started(rds)) == overtakes and len(rds.changes()) == 1


@pytest.mark.slow
def test_a_switchover_that_aws_abandons_fails():
    with Rds(gives_up=True, switchover_s=6) as rds:
        status, said = promote(rds, "switchover")
        assert status == 1 and "abandoned" in said and len(rds.changes()) == 1


@pytest.mark.slow
@pytest.mark.parametrize("early", [False, True])
def test_a_replica_is_promoted_only_after_its_reboot(early):
    with Rds(promote_s=8, loses_source_early=early) as rds:
        rds.kill(EAST)
        assert promote(rds, "failover", REPLICA)[0] == 0 and rds.writable("reports") == [WEST]
        assert started(rds) == [("PromoteReadReplica", WEST)]


def test_an_undo_moves_a_living_writer_without_loss():
    with Rds() as rds:
        rds.fault("Switchover.*", "InvalidDBClusterStateFault")
        assert promote(rds, "undo")[0] == 0 and rds.writable("orders") == [WEST] and not rds.allowed_loss()


def test_no_switchover_leaves_a_promoted_replicas_writes_behind():
    with Rds() as rds:
        rds.set(replicas=set())
        done = run(rds, "promote", *REPLICA, NOCTUA_FROM=WEST, NOCTUA_TO=EAST, NOCTUA_MOVE_KIND="switchover")
        assert done.returncode == 1 and f"the instance in {WEST} also takes writes" in done.stderr

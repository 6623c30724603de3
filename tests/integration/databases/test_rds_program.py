"""noctua-rds by itself, beside a simulation of RDS and CloudWatch."""

import json
import subprocess

import noctua
import pytest
from rds_world import Rds, arn, tag_list

EAST, WEST, EU = noctua.REGIONS
GLOBAL = ("--global-cluster", "orders")
REPLICA = ("--instance", f"{EAST}=reports-{EAST}", f"--instance={WEST}=Reports-{WEST}")
KEYS = "role position lag_ms lag_age_ms followers obstacle switchover_obstacle one_way needs_primary warnings"
DOCUMENTDB = {"engine": "docdb", "version": "5.0.0", "metric": "GlobalClusterReplicationLag"}
MYSQL = {"engine": "aurora-mysql", "version": "8.0.mysql_aurora.3.10.2"}
SHOWN = 90  # so many characters of an error fit into `status`


def run(rds, *arguments, **environment):
    return subprocess.run([noctua.RDS, *arguments], capture_output=True, text=True, timeout=150, check=False,
                          env={**rds.environment, "NOCTUA_KEYS": KEYS, **environment})


def read(rds, region, database=GLOBAL, **environment):
    done = run(rds, "status", *database, region, **environment)
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def promote(rds, kind, database=GLOBAL, to=WEST, **environment):
    done = run(rds, "promote", *database, NOCTUA_TO=to, NOCTUA_MOVE_KIND=kind, **environment)
    return done.returncode, (done.stdout + done.stderr).splitlines()[-1]


def started(rds):
    return [(change.action, change.region) for change in rds.changes() if change.outcome in ("ok", "lost")]


@pytest.mark.parametrize("settings", [
    {}, {"source_dimension": True, "metric": "AuroraGlobalDBReplicationLag", "empty_pages": 2}, MYSQL],
    ids=["aurora", "other-metric", "mysql"])
def test_each_region_is_read_by_its_own_api(settings):
    with Rds(noctua.REGIONS, **settings) as rds:
        assert read(rds, EAST) == {"role": "primary", "followers": [WEST, EU], "warnings": []}
        rds.requests.clear()
        standby = read(rds, WEST)
        assert 120000 <= standby.pop("lag_age_ms") < 180000
        assert standby == {"role": "standby", "lag_ms": 200, "warnings": []}
        assert {request.region for request in rds.requests} == {WEST}


@pytest.mark.parametrize("version", ["8.0.mysql_aurora.3.03.3", "5.7.mysql_aurora.2.11.5"])
def test_a_metric_that_is_always_zero_is_never_read(version):
    with Rds(engine="aurora-mysql", version=version, metric="AuroraGlobalDBReplicationLag") as rds:
        rds.set(lag_s=90)
        assert read(rds, WEST)["lag_ms"] == 90000
        rds.metric = "none"
        assert "lag_ms" not in read(rds, WEST)


def test_a_replica_is_one_way():
    with Rds() as rds:
        rds.set(lag_s=3)
        assert read(rds, EAST, REPLICA) == {"role": "primary", "followers": [WEST], "one_way": True, "warnings": []}
        assert read(rds, WEST, REPLICA)["lag_ms"] == 3000


@pytest.mark.parametrize("change, key, words", [
    (lambda rds: rds.set(lag_s=None), "warnings", "has no lag"),
    (lambda rds: rds.set(lag_s=-1), "switchover_obstacle", "doesn't replicate"),
    (lambda rds: rds.set(behind={WEST}), "switchover_obstacle", "doesn't replicate"),
    (lambda rds: rds.fault("Get.*", "AccessDenied"), "warnings", "allow cloudwatch:GetMetricStatistics"),
    (lambda rds: rds.fault("Get.*", "hung"), "warnings", "its lag is unknown")])
def test_a_missing_lag_leaves_the_role(change, key, words):
    with Rds() as rds:
        change(rds)
        reading = read(rds, WEST)
        assert reading.keys() == {"role", "warnings", key} and words in str(reading[key]), reading


def obstacles(rds, region=WEST, database=GLOBAL):
    """Of a reading that doesn't ask for warnings, as most don't."""
    reading = read(rds, region, database, NOCTUA_KEYS=KEYS.replace(" warnings", ""))
    return {key: text for key, text in reading.items() if key.endswith("obstacle")}


def test_no_failover_goes_to_a_cluster_that_cannot_take_writes():
    with Rds() as rds:
        rds.instance_statuses[WEST] = ["incompatible-parameters", "upgrade-failed"]
        assert "incompatible-parameters" in obstacles(rds)["obstacle"]
        assert promote(rds, "failover")[0] == 1
        rds.instances[WEST] = 0
        assert "no instance" in obstacles(rds)["obstacle"]
        assert promote(rds, "failover") == (1, f"{WEST}: the cluster has no instance: add one")
        assert not rds.changes()


def test_a_clusters_instance_is_no_replica():
    with Rds() as rds:
        named = [f"--instance={region}=orders-{region}-0" for region in (EAST, WEST)]
        assert "use --global-cluster" in obstacles(rds, WEST, named)["obstacle"]
        assert promote(rds, "failover", named)[0] == 1


def test_a_replica_that_was_stopped_is_an_obstacle_and_one_whose_source_died_is_not():
    with Rds() as rds:
        rds.kill(EAST)
        assert "obstacle" not in obstacles(rds, WEST, REPLICA)
        rds.replication[WEST] = "terminated"
        assert not read(rds, WEST, REPLICA).keys() & {"obstacle", "lag_ms"}
        rds.replication[WEST] = "stopped"
        assert "would lose writes" in obstacles(rds, WEST, REPLICA)["obstacle"]


@pytest.mark.parametrize("settings, version, key", [
    ({}, "16.8", "switchover_obstacle"), ({}, "17.5", "obstacle"), (MYSQL, "8.0.mysql_aurora.3.10.3", "obstacle"),
    (DOCUMENTDB, "8.0.0", "obstacle")], ids=["postgresql-minor", "postgresql-major", "mysql-patch", "documentdb"])
def test_another_version_blocks_only_the_moves_that_aws_refuses(settings, version, key):
    with Rds(**settings) as rds:
        rds.versions[WEST] = version
        assert obstacles(rds) == {key: f"it runs {version} and {EAST} {rds.version}: upgrade to the same version"}
        assert not obstacles(rds, EAST)
        status, said = promote(rds, "switchover")
        assert status == 1 and version in said and not rds.changes()


def test_only_the_primary_can_confirm_a_version_that_blocks_a_failover():
    with Rds(global_version="8.0.mysql_aurora.3.10.1", **MYSQL) as rds:
        assert not obstacles(rds)
        rds.hanging.add(EAST)
        assert obstacles(rds).keys() == {"switchover_obstacle"}


def test_a_node_of_the_last_release_is_warned_of_what_it_cannot_be_told():
    with Rds(version="15.4") as rds:
        rds.versions[WEST] = "15.5"
        reading = read(rds, WEST, NOCTUA_KEYS="role position lag_ms lag_age_ms followers obstacle one_way warnings")
        assert reading.keys() == {"role", "lag_ms", "lag_age_ms", "warnings"}
        assert "upgrade Noctua" in reading["warnings"][0] and "15.5" in reading["warnings"][1]


@pytest.mark.parametrize("change, words", [
    (lambda rds: rds.modified.add(WEST), "pending modification"),
    (lambda rds: rds.maintenance.update({WEST: ("os-upgrade", "next-maintenance")}), "undo-opt-in"),
    (lambda rds: rds.versions.update({EU: "8.0.0"}), f"{EU} 8.0.0")],
    ids=["modification", "scheduled", "third-region"])
def test_what_keeps_documentdb_from_moving_is_an_obstacle(change, words):
    with Rds(noctua.REGIONS, **DOCUMENTDB) as rds:
        change(rds)
        assert words in obstacles(rds)["obstacle"] and not obstacles(rds, EAST)


@pytest.mark.parametrize("region, words", [
    (EAST, f"waits in {EAST} but not in {WEST}"), (WEST, f"waits in {WEST} but not in {EAST}"),
    (EU, f"waits in {EU} but not in {WEST}")])
def test_a_patch_that_waits_in_one_region_blocks_only_a_switchover(region, words):
    with Rds(noctua.REGIONS, **DOCUMENTDB) as rds:
        rds.maintenance[region] = ("system-update", "")
        found = obstacles(rds)
        assert found.keys() == {"switchover_obstacle"} and words in found["switchover_obstacle"]


def test_maintenance_that_harms_no_move_is_no_obstacle():
    with Rds(**DOCUMENTDB) as rds:
        rds.modified.add(EAST)
        rds.maintenance = {EAST: ("system-update", "next-maintenance"), WEST: ("system-update", "")}
        standby = read(rds, WEST)
        del standby["lag_age_ms"]
        assert standby == {"role": "standby", "lag_ms": 200, "needs_primary": True, "warnings": []}
        assert not obstacles(rds, EAST)
    with Rds() as rds:
        rds.modified.add(WEST)
        rds.maintenance[WEST] = ("system-update", "next-maintenance")
        assert not obstacles(rds)


@pytest.mark.parametrize("change, words", [
    (lambda rds: rds.fault("DescribePending.*", "AccessDenied", 9), "allow rds:DescribePendingMaintenanceActions"),
    (lambda rds: rds.hanging.add(EAST), f"can't be read in {EAST}")], ids=["no-permission", "dead-region"])
def test_maintenance_that_cannot_be_read_blocks_nothing(change, words):
    with Rds(**DOCUMENTDB) as rds:
        rds.maintenance = dict.fromkeys((EAST, WEST), ("system-update", ""))
        change(rds)
        reading = read(rds, WEST)
        assert reading.keys() == {"role", "lag_ms", "lag_age_ms", "needs_primary", "warnings"}
        assert words in reading["warnings"][0]


def test_a_secondary_that_restarts_with_its_writer_is_no_obstacle():
    with Rds(version="16.4") as rds:
        rds.kill(EAST)
        rds.instance_statuses[WEST] = ["failed", "rebooting"]
        reading = read(rds, WEST)
        assert reading["needs_primary"] and reading["role"] == "standby" and "obstacle" not in reading


def test_a_detached_cluster_is_a_primary_that_nobody_follows():
    with Rds(noctua.REGIONS) as rds:
        rds.strangers = {"billing": {}, "orders-us-staging": {}}
        rds.former_secondaries = {"billing"}
        rds.detach(WEST)
        reading = read(rds, WEST)
        assert f"orders-{WEST} was detached" in reading.pop("switchover_obstacle")
        assert reading == {"role": "primary", "followers": [], "warnings": []}
        assert read(rds, EAST)["followers"] == [EU]
        for old, new in ((WEST, EAST), (EAST, WEST), (WEST, EU)):
            status, said = promote(rds, "switchover", to=new, NOCTUA_FROM=old)
            assert status == 1 and "RDS can't copy" in said and not rds.changes()


@pytest.mark.parametrize("name, fields", [
    ("orders", {"GlobalClusterIdentifier": "billing"}), ("orders", {"ReplicationSourceIdentifier": "other"}),
    ("orders", {"Engine": "aurora-mysql"}), ("orders", {"DatabaseName": "billing"}),
    ("orders", {"EngineVersion": "13.4"}), ("billing", {}), ("orders-staging", {}), ("orders-2", {}),
    (f"orders-{EU}-old", {}), (f"orders-{EU}0", {}), ("billing", {"TagList": tag_list({"detached-from": "billing"})})])
def test_no_stranger_is_taken_for_a_detached_cluster_or_looked_up_in_cloudwatch(name, fields):
    with Rds() as rds:
        rds.strangers, rds.former_secondaries = {name: fields}, {name}
        said = run(rds, "status", *GLOBAL, EU).stderr[:SHOWN]
        assert f"orders has no cluster in {EU}" in said and "detached-from=orders" in said
        assert "GetMetricStatistics" not in [request.action for request in rds.requests]


@pytest.mark.parametrize("change", [
    lambda rds: rds.set(lag_s=None), lambda rds: rds.detach(EAST),
    lambda rds: rds.fault("Get.*", "InternalFailure", 99), lambda rds: rds.strangers.update({"orders-secondary": {}})],
    ids=["no-lag", "no-writer-left", "cloudwatch-fails", "twin"])
def test_a_doubtful_cluster_is_named_and_a_tag_settles_the_doubt(change):
    with Rds(source_dimension=True) as rds:
        rds.detach(WEST)
        rds.strangers["billing"] = {}
        assert read(rds, WEST)["role"] == "primary"
        change(rds)
        done = run(rds, "status", *GLOBAL, WEST)
        assert done.returncode == 1, done
        assert f"orders-{WEST}" in done.stderr[:SHOWN] and "tag it detached-from=orders" in done.stderr[:SHOWN]
        rds.tags[WEST] = {"team": "shop", "detached-from": "orders"}
        rds.requests.clear()
        assert read(rds, WEST)["role"] == "primary"
        assert "GetMetricStatistics" not in [request.action for request in rds.requests]


def test_two_tagged_clusters_are_not_guessed_between():
    with Rds() as rds:
        rds.detach(WEST)
        rds.tags[WEST] = {"detached-from": "orders"}
        rds.strangers = {"clone": {"TagList": tag_list(rds.tags[WEST])}}
        done = run(rds, "status", *GLOBAL, WEST)
        assert done.returncode == 1 and f"clone and orders-{WEST} have the tag" in done.stderr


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


def test_the_file_of_keys_is_read_as_meant_or_refused_without_its_secrets(tmp_path):
    path = tmp_path / "keys"

    def read_with(text):
        if text is not None:
            path.write_text(f"[default]\n{text}\n")
        return run(rds, "status", *GLOBAL, EAST, AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="", HOME=str(tmp_path),
                   AWS_SHARED_CREDENTIALS_FILE=str(path))

    with Rds() as rds:
        assert "AWS_SHARED_CREDENTIALS_FILE: No such file" in read_with(None).stderr[:SHOWN]
        assert read_with("aws_access_key_id = 'a'  # ours\naws_secret_access_key = \"hunter2\"").returncode == 0
        for line in ("hunter2", "aws_secret_access_key = hunter2 hunter2", "[hunter2"):
            done = read_with(f"aws_access_key_id = a\n{line}")
            assert done.returncode == 1 and f"{path}:3: " in done.stderr and "hunter2" not in done.stderr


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
        assert started(rds) == [("PromoteReadReplica", WEST)] and rds.retention_days == 7


@pytest.mark.parametrize("days, sent", [(14, "14"), (0, None)])
def test_a_promoted_replica_keeps_its_backups_or_gets_some(days, sent):
    with Rds(retention_days=days) as rds:
        rds.fault("Promote.*", "AccessDenied")
        promote(rds, "failover", REPLICA)
        assert rds.changes()[0].form.get("BackupRetentionPeriod") == sent


@pytest.mark.slow
def test_an_undo_moves_a_living_writer_without_loss():
    with Rds() as rds:
        rds.fault("Switchover.*", "InvalidDBClusterStateFault")
        assert promote(rds, "undo")[0] == 0 and rds.writable("orders") == [WEST] and not rds.allowed_loss()


def test_no_switchover_leaves_a_promoted_replicas_writes_behind():
    with Rds() as rds:
        rds.set(replicas=set())
        done = run(rds, "promote", *REPLICA, NOCTUA_FROM=WEST, NOCTUA_TO=EAST, NOCTUA_MOVE_KIND="switchover")
        assert done.returncode == 1 and f"the instance in {WEST} also takes writes" in done.stderr

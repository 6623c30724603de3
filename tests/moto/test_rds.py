"""moto judges the reads of noctua-rds, its signatures, and the permissions of `spec needs`. It can't switch a global
cluster over, and a replica that it has promoted keeps its source."""

import datetime
import json
import subprocess

import manual
import noctua
import pytest
import yaml

pytestmark = pytest.mark.real

EAST, WEST = noctua.REGIONS[:2]
LOGIN = {"MasterUsername": "admin", "MasterUserPassword": "a-long-password"}
SPEC, OF_REPLICA = (yaml.safe_load(example) for example in manual.examples(manual.read("topics/rds.md"), "yaml"))


def add_user(moto, tmp_path, spec, without=None):
    """Returns the environment of a user that has the actions of `spec needs`. moto judges no RDS resources."""
    (tmp_path / "spec.yaml").write_text(yaml.safe_dump(spec))
    needs = subprocess.run([noctua.NOCTUACTL, "spec", "needs", tmp_path / "spec.yaml", "-o", "json"], check=True,
                           capture_output=True, text=True)
    actions = [action for statement in json.loads(needs.stdout)["aws"][0]["policy"]["Statement"]
               for action in statement["Action"] if action != without]
    # moto calls CloudWatch by its name in signatures.
    actions += [action.replace("cloudwatch:", "monitoring:") for action in actions]
    name = f"user-{without}".replace(":", "-")
    moto.call("iam", "create_user", UserName=name)
    moto.call("iam", "put_user_policy", UserName=name, PolicyName="noctua", PolicyDocument=json.dumps(
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]}))
    key = moto.call("iam", "create_access_key", UserName=name)["AccessKey"]
    return moto.keys(key["AccessKeyId"], key["SecretAccessKey"])


def put_lag(moto, metric, dimension, name, value):
    moto.call("cloudwatch", "put_metric_data", WEST, Namespace="AWS/RDS", MetricData=[{
        "MetricName": metric, "Dimensions": [{"Name": dimension, "Value": name}], "Value": value,
        "Timestamp": (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=2)).isoformat()}])


def status(service, region, environment):
    """The answer, or the error."""
    database, = service["databases"].values()
    done = subprocess.run([noctua.RDS, *database["program"].split()[1:], region], env=environment, text=True,
                          capture_output=True, timeout=60, check=False)
    return json.loads(done.stdout) if done.returncode == 0 else done.stderr


def test_a_global_cluster(moto, tmp_path):
    engine = {"Engine": "aurora-postgresql", "EngineVersion": "16.6"}
    for name in ("other", "orders"):
        moto.call("rds", "create_global_cluster", EAST, GlobalClusterIdentifier=name, **engine)
    for region in (EAST, WEST):
        moto.call("rds", "create_db_cluster", region, DBClusterIdentifier=f"orders-{region}",
                  GlobalClusterIdentifier="orders", **engine, **LOGIN)
        moto.call("rds", "create_db_instance", region, DBInstanceIdentifier="first", DBInstanceClass="db.r6g.large",
                  DBClusterIdentifier=f"orders-{region}", Engine=engine["Engine"])
    put_lag(moto, "AuroraGlobalDBRPOLag", "DBClusterIdentifier", f"orders-{WEST}", 800)
    user, lacking = add_user(moto, tmp_path, SPEC), add_user(moto, tmp_path, SPEC, "rds:DescribeDBClusters")
    moto.enforce(True)
    shop = SPEC["services"]["shop"]
    assert status(shop, EAST, user) == {"role": "primary", "followers": [WEST]}
    standby = status(shop, WEST, user)
    assert (standby["role"], standby["lag_ms"]) == ("standby", 800) and 110000 < standby["lag_age_ms"] < 240000
    # moto writes these refusals in EC2's format, and not in that of RDS, so they have no code.
    assert "DescribeDBClusters: HTTP status 403" in status(shop, EAST, lacking)
    assert "DescribeGlobalClusters: HTTP status 403" in status(shop, EAST, {**user, "AWS_SECRET_ACCESS_KEY": "wrong"})


def test_a_read_replica(moto, tmp_path):
    source = moto.call("rds", "create_db_instance", EAST, DBInstanceIdentifier="reports", Engine="mysql",
                       DBInstanceClass="db.t3.small", AllocatedStorage=20, **LOGIN)["DBInstance"]["DBInstanceArn"]
    moto.call("rds", "create_db_instance_read_replica", WEST, DBInstanceIdentifier="reports-west",
              SourceDBInstanceIdentifier=source)
    put_lag(moto, "ReplicaLag", "DBInstanceIdentifier", "reports-west", 2)
    shop = {**SPEC["services"]["shop"], **OF_REPLICA}
    user = add_user(moto, tmp_path, {**SPEC, "services": {"shop": shop}})
    moto.enforce(True)
    assert status(shop, EAST, user)["role"] == "primary"
    assert status(shop, WEST, user)["lag_ms"] == 2000

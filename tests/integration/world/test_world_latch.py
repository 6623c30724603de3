"""The data plane that outlives Route 53's control plane, as noctua-world plays it: objects in S3, health checkers
that read them, and DNS that follows."""

import json
import subprocess

import latch
import pytest
from conftest import running_world

HOME, OTHER = latch.HOME, latch.REGION


@pytest.fixture
def world(tmp_path):
    with running_world(tmp_path / "world", *latch.FAST) as world:
        yield world


@pytest.fixture
def bucket(world):
    world.control("POST", f"/buckets/{latch.BUCKET}", {"create": OTHER})
    return world


def objects(world):
    """What each write left there, oldest first; with who it was, if it came late."""
    return [(e["after"], e.get("late")) for e in world.ledger() if e["kind"] == "object"]


def test_conditions(bucket):
    put = latch.put
    assert put(bucket, "a", If_Match='"anything"') == 404
    assert put(bucket, "a", If_None_Match="*") == 200
    assert put(bucket, "b", If_None_Match="*") == 412
    _, tag = latch.read(bucket)
    assert put(bucket, "b", If_Match=tag) == 200
    assert put(bucket, "c", If_Match=tag) == 412
    assert latch.read(bucket)[0] == "b"
    # A person restores the old version: its ETag is back, and a late write matches.
    bucket.control("POST", f"/buckets/{latch.BUCKET}", {"key": latch.KEY, "restore": 1})
    assert put(bucket, "c", If_Match=tag) == 200


def test_a_condition_is_judged_when_the_write_is_applied(bucket):
    assert latch.put(bucket, "a") == 200
    _, tag = latch.read(bucket)
    late = bucket.fault(kind="delay", operation="putobject", comment="late", client="close")
    assert latch.put(bucket, "late", If_Match=tag) == 0
    assert latch.put(bucket, "b", If_Match=tag) == 200
    bucket.release(late)
    assert objects(bucket) == [("a", None), ("b", None)]
    refused = [e for e in bucket.ledger() if e["kind"] == "refused"]
    assert [(e["status"], e["late"], e["fault"]) for e in refused] == [(412, "delayed", late)]


def test_faults_of_writes(bucket):
    assert latch.put(bucket, "a") == 200
    _, tag = latch.read(bucket)
    twice = bucket.fault(kind="duplicate", operation="putobject")
    assert latch.put(bucket, "b", If_Match=tag) == 200
    bucket.release(twice)
    assert objects(bucket) == [("a", None), ("b", None)]
    bucket.fault(kind="drop_reply", operation="putobject", bucket=latch.BUCKET)
    assert latch.put(bucket, "c") == 0
    assert latch.read(bucket)[0] == "c"
    for code, status in [("ConditionalRequestConflict", 409), ("AccessDenied", 403), ("SlowDown", 503)]:
        bucket.fault(kind="error", operation="putobject", code=code)
        assert latch.put(bucket, "d") == status
    assert latch.read(bucket)[0] == "c"


def test_s3_dies_with_its_region(bucket):
    assert latch.put(bucket, "a") == 200
    bucket.region(HOME, "refuse")
    assert latch.put(bucket, "b") == 200
    bucket.region(OTHER, "refuse")
    assert latch.put(bucket, "c") == 0
    bucket.region(OTHER, "status:503")
    assert latch.put(bucket, "c") == 503
    bucket.region(OTHER, "up")
    assert latch.read(bucket)[0] == "b"


def test_dns_moves_without_the_control_plane(world):
    latch.make(world)
    traffic = latch.Traffic(world)
    world.region(HOME, "hang")
    world.fault(kind="dead")
    traffic.stay(HOME)  # nobody has said so yet
    assert latch.put(world, f"{latch.EVICT}\nfence: 2\n") == 200
    traffic.wait_for(OTHER)
    # What can't be read says "stay": the primary.
    world.region(OTHER, "hang")
    traffic.wait_for(HOME)
    traffic.end()


def test_what_only_checkers_meet(world):
    check = latch.make(world)
    traffic = latch.Traffic(world)
    key = f"/buckets/{latch.BUCKET}"
    world.control("POST", key, {"checkers_shut_out": True})
    assert latch.put(world, f"{latch.EVICT}\n") == 200
    traffic.stay(HOME)
    world.control("POST", key, {"checkers_shut_out": False})
    traffic.wait_for(OTHER)
    # 2 of 16 aren't more than 18 %.
    for i in range(14):
        world.control("POST", f"/checkers/{i}", {"mode": "blind"})
    traffic.wait_for(HOME)
    world.control("POST", "/checkers/0", {"mode": "up"})
    traffic.wait_for(OTHER)
    # Disabled, it is healthy; inverted, that is unhealthy.
    assert latch.put(world, f"{latch.KEEP}\n") == 200
    traffic.wait_for(HOME)
    latch.client(world, "route53").update_health_check(HealthCheckId=check, Disabled=True)
    traffic.wait_for(OTHER)
    traffic.end()


SCRIPT = f"""set -e
aws s3api create-bucket --bucket {latch.BUCKET} --region {OTHER} \\
  --create-bucket-configuration LocationConstraint={OTHER}
aws s3api put-public-access-block --bucket {latch.BUCKET} --region {OTHER} --public-access-block-configuration \\
  BlockPublicAcls=true,IgnorePublicAcls=true,BlockPublicPolicy=true,RestrictPublicBuckets=true
aws s3api put-bucket-policy --bucket {latch.BUCKET} --region {OTHER} --policy "$(cat policy.json)"
aws s3api put-object --bucket {latch.BUCKET} --region {OTHER} --key {latch.KEY} --body policy.json
id=$(aws route53 create-health-check --caller-reference r --query HealthCheck.Id --output text \\
  --health-check-config Type=HTTPS,FullyQualifiedDomainName={latch.HOST},ResourcePath=/{latch.KEY})
aws route53 change-tags-for-resource --resource-type healthcheck --resource-id "$id" \\
  --add-tags "Key=Name,Value=noctua nocturnal: disabling this MOVES TRAFFIC"
aws route53 get-health-check-status --health-check-id "$id"
"""


@pytest.mark.slow
def test_aws_cli(world, tmp_path):
    (tmp_path / "policy.json").write_text(latch.policy(["15.177.0.0/18"]))
    done = subprocess.run(["bash", "-c", SCRIPT], cwd=tmp_path, env=latch.shell(world, tmp_path),
                          capture_output=True, text=True, timeout=200, check=False)
    assert done.returncode == 0, done.stderr
    told = json.loads(done.stdout[done.stdout.rindex('{\n    "HealthCheckObservations"'):])
    assert {o["StatusReport"]["Status"] for o in told["HealthCheckObservations"]} == {
        "Success: HTTP Status Code 200, OK"}
    assert len(told["HealthCheckObservations"]) == 16

"""A whole group of nodes: the Auto Scaling group of the region that takes over grows before users come."""

import contextlib
import copy
import subprocess

import botocore.session
import noctua
import pytest

pytestmark = pytest.mark.real

ROLE = "arn:aws:iam::444455556666:role/noctua"
SPEC = """    capacity:
      web: {autoscaling: {group: web-$region}, ready_within: 20s, standby: 2}
    runbooks:
      grow:
        - scale: web
          to: 7
"""


@pytest.fixture
def nodes(moto, tmp_path):
    """The service runs on six instances in its region, and on two in the other."""
    for region, count in {"us-east-1": 6, "us-west-2": 2}.items():
        moto.add_group(f"web-{region}", count, region)
    (tmp_path / "world").mkdir()
    (tmp_path / "group").mkdir()
    with contextlib.ExitStack() as stack:
        world = noctua.World(tmp_path / "world").start()
        stack.callback(world.process.terminate)
        group = noctua.Group(tmp_path / "group", world).make(inspect="200ms")
        group.environment["AWS_ENDPOINT_URL_AUTO_SCALING"] = group.environment["AWS_ENDPOINT_URL_STS"] = moto.url
        group.environment["AWS_ENDPOINT_URL"] = moto.url  # for every API that the world doesn't play
        stack.callback(group.end)
        group.start().wait_for_level()
        group.apply_spec(extra=SPEC)
        group.adopt()
        group.wait_for_health()
        yield group


def capacity(group):
    return group.detail()["capacity"][0]


def account_of(moto, role):
    """The same server, as that role's account sees it."""
    keys = moto.call("sts", "assume_role", RoleArn=role, RoleSessionName="test")["Credentials"]
    account = copy.copy(moto)
    account.session, account.clients = botocore.session.get_session(), {}
    account.session.set_credentials(keys["AccessKeyId"], keys["SecretAccessKey"], keys["SessionToken"])
    return account


@pytest.mark.in_ci
def test_a_failover_into_another_account_and_back_to_standby(moto, nodes):
    def sizes_of_standby():
        group, = other.call("autoscaling", "describe_auto_scaling_groups", "us-west-2")["AutoScalingGroups"]
        return group["MinSize"], group["DesiredCapacity"], group["MaxSize"]

    noctua.wait_until(lambda: capacity(nodes)["wanted"] == 6, 30, "the peak is known")
    other = account_of(moto, ROLE)
    other.add_group("spare", 2, "us-west-2")
    nodes.apply_spec(extra=SPEC.replace("web-$region", "{us-east-1: web-us-east-1, us-west-2: spare}, "
                                        f"role: {{us-east-1: none, us-west-2: '{ROLE}'}}, external_id: xy"))
    nodes.wait_for_health()
    nodes.world.region("us-east-1", "refuse")
    nodes.wait_for_active("us-west-2")
    assert sizes_of_standby() == (6, 6, 9)
    nodes.world.region("us-east-1", "up")
    nodes.wait_for_health()
    nodes.ctl("run", "nocturnal", "grow", "--yes", "--wait", "40")
    assert sizes_of_standby() == (7, 7, 9)
    nodes.ctl("capacity", "nocturnal", "--standby", "--yes", "--wait", "40")
    assert moto.sizes("web-us-east-1", "us-east-1") == (2, 2, 9)
    assert sizes_of_standby() == (7, 7, 9)


def test_the_script_of_plan_shell_raises_ecs_and_auto_scaling(service, nodes, tmp_path):
    moto = service
    target = {"ServiceNamespace": "ecs", "ScalableDimension": "ecs:service:DesiredCount"}
    moto.call("application-autoscaling", "register_scalable_target", ResourceId="service/main/api", MinCapacity=2,
              MaxCapacity=4, **target)
    of_web, of_api = moto.add_target_group("web"), moto.add_target_group("api", TargetType="ip")
    moto.call("autoscaling", "attach_load_balancer_target_groups", AutoScalingGroupName="web-us-west-2",
              TargetGroupARNs=[of_web])
    moto.call("elb", "create_load_balancer", LoadBalancerName="old", AvailabilityZones=["us-west-2a"],
              Listeners=[{"Protocol": "HTTP", "LoadBalancerPort": 80, "InstancePort": 80}])
    moto.call("autoscaling", "attach_load_balancers", AutoScalingGroupName="web-us-west-2", LoadBalancerNames=["old"])
    moto.call("ecs", "update_service", cluster="main", service="api",
              loadBalancers=[{"targetGroupArn": of_api, "containerName": "api", "containerPort": 80}])
    for arn in of_web, of_api:
        moto.call("elbv2", "register_targets", TargetGroupArn=arn, Targets=[{"Id": "10.0.0.1"}])
    nodes.apply_spec(extra="    capacity:\n"
                           "      web: {autoscaling: {group: web-$region}, replicas: 12, ready_by: load_balancer}\n"
                           "      api: {ecs: {cluster: main, service: api}, replicas: 5, ready_by: load_balancer,\n"
                           "            ready_within: 10s}\n")
    script = nodes.ctl("plan", "nocturnal", "--shell").stdout
    nodes.end()  # the script needs no node, and their readings would keep moto busy
    (tmp_path / "aws").write_text(f'#!/bin/sh\nexec /usr/bin/aws --endpoint-url {moto.url} "$@"\n')
    (tmp_path / "aws").chmod(0o755)
    assert "steps='scale-web scale-api wait-web wait-api dns'" in script
    done = subprocess.run(["sh", "-c", script.replace("seconds=10", "seconds=0"), "move.sh", "scale-web", "scale-api",
                           "wait-web", "wait-api"], check=True, timeout=200, capture_output=True, text=True,
                          env={"PATH": f"{tmp_path}:/usr/bin:/bin", **moto.keys("admin", "admin")})
    assert "12 of 12 are healthy, and 6 are enough" in done.stdout
    assert "1 of 5 are healthy, and 3 are enough" in done.stdout
    assert done.stderr == "ready_within is over: going on\n"
    assert moto.sizes("web-us-west-2") == (12, 12, 12)
    assert moto.call("ecs", "describe_services", cluster="main", services=["api"])["services"][0]["desiredCount"] == 5
    (bounds,) = moto.call("application-autoscaling", "describe_scalable_targets", **target)["ScalableTargets"]
    assert (bounds["MinCapacity"], bounds["MaxCapacity"]) == (5, 5)

"""moto_server on loopback, which plays AWS's APIs, and the drivers of capacity beside it.

These tests run the aws CLI, so the whole run has a network with loopback only.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import aws_tools  # noqa: E402
import drivers  # noqa: E402
from name_servers import NoNamespace  # noqa: E402
from plan import Plan  # noqa: E402

REGION = aws_tools.REGION
ACCOUNT = "123456789012"


class Moto(aws_tools.Moto):
    def aws(self, *arguments, region=REGION):
        """What a person would see: the witness of what a driver says that it did."""
        environment = {**os.environ, **self.keys("admin", "admin"), "AWS_PAGER": ""}
        done = subprocess.run(
            [aws_tools.AWS, "--endpoint-url", self.url, "--region", region, "--output", "json", *arguments],
            capture_output=True, text=True, timeout=60, check=False, env=environment)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def keys(self, key, secret):
        return {"AWS_ENDPOINT_URL": self.url, "AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret,
                "NO_PROXY": "127.0.0.1"}

    def driver(self, kind, settings, key="admin", secret="admin"):
        return Driver(kind, settings, self.keys(key, secret))

    def add_group(self, name, count, region=REGION, most=9):
        """An Auto Scaling group of so many instances."""
        self.call("autoscaling", "create_launch_configuration", region, LaunchConfigurationName=name,
                  ImageId="ami-12c6146b", InstanceType="t2.micro")
        self.call("autoscaling", "create_auto_scaling_group", region, AutoScalingGroupName=name,
                  LaunchConfigurationName=name, AvailabilityZones=[f"{region}a"], MinSize=count, MaxSize=most)

    def add_target_group(self, name, region=REGION, **more):
        """Returns its ARN. moto calls each registered target healthy, unless it is a stopped instance."""
        vpc = self.call("ec2", "describe_vpcs", region)["Vpcs"][0]["VpcId"]
        made = self.call("elbv2", "create_target_group", region, Name=name, Protocol="HTTP", Port=80, VpcId=vpc, **more)
        return made["TargetGroups"][0]["TargetGroupArn"]

    def sizes(self, name, region=REGION):
        """Its minimum, desired and maximum."""
        group, = self.aws("autoscaling", "describe-auto-scaling-groups", "--auto-scaling-group-names", name,
                          region=region)["AutoScalingGroups"]
        return group["MinSize"], group["DesiredCapacity"], group["MaxSize"]

    def enforce(self, rights):
        """From now on requests are refused that are signed wrongly or not allowed; or not any more."""
        self.post("reset-auth", "0" if rights else "inf")


class Driver(drivers.Driver):
    def __init__(self, kind, settings, environment):
        super().__init__(kind, **environment)
        self.settings = settings

    def do(self, what, aim, number=0, **more):
        return super().do(what, aim, number, **{"settings": self.settings, "region": REGION, **more})


def pytest_configure():
    try:
        aws_tools.enter_own_network()
    except NoNamespace as reason:
        pytest.exit(f"tests/moto can't run: {reason}", returncode=1)


def pytest_itemcollected(item):
    if not item.get_closest_marker("real"):
        raise pytest.UsageError(f"{item.nodeid} lacks the mark `real`, so no stage would run it")


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    server = Moto(tmp_path_factory.mktemp("moto") / "moto.log")
    try:
        yield server.start()
    finally:
        server.process.terminate()


@pytest.fixture
def moto(server):
    """Without anything in it."""
    server.enforce(False)
    server.post("reset")
    return server


@pytest.fixture
def plan(moto, tmp_path):
    with aws_tools.running(tmp_path / "tools", moto) as tools:
        yield Plan(tmp_path, tools)


@pytest.fixture
def service(moto):
    """An ECS service that is to run two tasks."""
    moto.call("ecs", "create_cluster", clusterName="main")
    moto.call("ecs", "register_task_definition", family="api", containerDefinitions=[
        {"name": "api", "image": "api", "memory": 64}])
    moto.call("ecs", "create_service", cluster="main", serviceName="api", taskDefinition="api", desiredCount=2)
    return moto


@pytest.fixture
def group(moto):
    """An Auto Scaling group of two instances, at most four."""
    moto.add_group("web", 2, most=4)
    return moto


@pytest.fixture
def ecs(service):
    driver = service.driver("ecs", "cluster main\nservice api\n")
    yield driver
    driver.end()


@pytest.fixture
def autoscaling(group):
    driver = group.driver("autoscaling", "group web\n")
    yield driver
    driver.end()

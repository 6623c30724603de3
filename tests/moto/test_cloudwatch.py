"""A whole group of nodes whose service has a CloudWatch alarm as a check."""

import noctua
import pytest

pytestmark = pytest.mark.real

EAST, WEST = noctua.REGIONS[:2]
NAME = "nocturnal 5xx > 20% & more"
CHECK = "      users: {cloudwatch: {alarm: '$service 5xx > 20% & more'}, interval: 1s, timeout: 900ms}\n"


def set_alarm(moto, region, state):
    moto.call("cloudwatch", "set_alarm_state", region, AlarmName=NAME, StateValue=state, StateReason="test")


def add_alarm(moto, region, state):
    moto.call("cloudwatch", "put_metric_alarm", region, AlarmName=NAME, Namespace="shop", MetricName="5xx",
              Statistic="Sum", Period=60, EvaluationPeriods=1, Threshold=20, ComparisonOperator="GreaterThanThreshold")
    set_alarm(moto, region, state)


@pytest.fixture
def nodes(moto, tmp_path):
    (tmp_path / "world").mkdir()
    world = noctua.World(tmp_path / "world").start()
    group = noctua.Group(tmp_path / "group", world)
    group.environment["AWS_ENDPOINT_URL_CLOUDWATCH"] = moto.url
    try:
        group.make().start().wait_for_level()
        group.apply_spec(group.spec_text().replace("    checks:\n", "    checks:\n" + CHECK))
        group.adopt()
        group.wait_for_health()
        yield group
    finally:
        complaints = group.end()
        world.process.terminate()
    assert not complaints, "\n".join(complaints)


def wait_for_silence(nodes, regions, why):
    wanted = [f"check users of {region} is left out on n1, n2, n3: {why}" for region in regions]
    noctua.wait_until(lambda: nodes.warnings("sources") == wanted, 40, f"`ready` warns {wanted}")


def test_an_alarm_moves_the_service_to_an_idle_standby(moto, nodes):
    wait_for_silence(nodes, (EAST, WEST), "CloudWatch has no alarm of that name")
    add_alarm(moto, EAST, "OK")
    add_alarm(moto, WEST, "INSUFFICIENT_DATA")
    wait_for_silence(nodes, (), "")
    assert nodes.service()["active"] == EAST

    set_alarm(moto, EAST, "ALARM")
    nodes.wait_for_active(WEST)
    nodes.wait_for_end()
    assert nodes.votes(EAST)["worst"]["code"] == "alarm"
    wait_for_silence(nodes, (WEST,), "the alarm has insufficient data")

    moto.enforce(True)  # moto doesn't know the nodes' keys
    wait_for_silence(nodes, (EAST, WEST), "CloudWatch refuses the credentials")
    nodes.wait_for_health()

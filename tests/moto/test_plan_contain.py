"""contain.sh of deploy/nocturnal, with the real aws CLI."""

import time

import pytest
from aws_tools import SECRET
from plan import EAST, WEST

pytestmark = pytest.mark.real

ADDRESS = "203.0.113.7"


@pytest.fixture
def tools(plan):
    plan.set(plan.tools.prepare_breach([EAST, WEST]))
    return plan.tools


def without_effect(tools, operation, body=b"<Response/>"):
    return tools.before(operation, lambda: (200, {}, body))


def add_rule(tools, region, number, action, addresses, protocol="-1"):
    tools.call("ec2", "create_network_acl_entry", region, NetworkAclId=tools.acls[region], RuleNumber=number,
               Protocol=protocol, RuleAction=action, Egress=False, CidrBlock=addresses,
               PortRange={"From": 22, "To": 22})


def blocks(tools, region):
    acl, = tools.call("ec2", "describe_network_acls", region, NetworkAclIds=[tools.acls[region]])["NetworkAcls"]
    return sorted(rule["RuleNumber"] for rule in acl["Entries"] if rule["CidrBlock"] == f"{ADDRESS}/32")


def current_version(tools, region, secret=SECRET):
    stages = tools.call("secretsmanager", "describe_secret", region, SecretId=secret)["VersionIdsToStages"]
    return next(version for version in stages if "AWSCURRENT" in stages[version])


def test_a_key(plan):
    tools = plan.tools
    key = tools.make_access_key("ci")
    with without_effect(tools, "UpdateAccessKey"):
        assert "doesn't show" in plan.refuses(f"contain.sh key {key}", WEST)
    plan.set("unset CONTAIN_WAIT")  # as in an older nocturnal.conf
    assert plan.run(f"contain.sh key {key}", WEST) == f"the key {key} of ci is inactive"
    assert tools.call("iam", "list_access_keys", UserName="ci")["AccessKeyMetadata"][0]["Status"] == "Inactive"


def test_an_address_during_an_outage_and_afterwards(plan, tools):
    # Neither rule blocks the address: one is for one port, and the other comes after the rule that allows all.
    add_rule(tools, WEST, 1, "deny", f"{ADDRESS}/32", protocol="6")
    add_rule(tools, WEST, 200, "deny", f"{ADDRESS}/32")
    tools.set_dead(EAST)
    last_line = plan.refuses(f"contain.sh address {ADDRESS}", WEST)
    assert blocks(tools, WEST) == [1, 2, 200] and f"in {EAST}" in last_line and WEST not in last_line
    tools.set_dead()
    plan.run(f"contain.sh address {ADDRESS}", EAST)
    assert (blocks(tools, EAST), blocks(tools, WEST)) == ([1], [1, 2, 200])


def test_a_silent_region_does_not_use_up_the_time_of_the_step(plan, tools):
    plan.set("ANSWER_WAIT=5")
    began = time.monotonic()
    with tools.holding(f"ec2 {EAST}"):
        assert f"in {EAST}" in plan.refuses(f"contain.sh address {ADDRESS}", EAST)
    assert blocks(tools, WEST) == [1]
    assert time.monotonic() - began < 60, "by itself, the aws CLI waits a minute for each attempt"


def test_a_block_that_would_have_no_effect(plan, tools):
    add_rule(tools, EAST, 1, "allow", "0.0.0.0/0")
    with without_effect(tools, "CreateNetworkAclEntry"):
        last_line = plan.refuses(f"contain.sh address {ADDRESS}", EAST)
    assert f"{EAST} has no free number" in last_line and f"{WEST} doesn't block" in last_line
    assert "not an IPv4 address" in plan.refuses("contain.sh address 203.0.113.256", EAST)


def test_secrets_after_a_failover(plan, tools):
    """One secret is a replica in the active region. Of the other, each region has its own."""
    for region in (EAST, WEST):
        tools.call("secretsmanager", "create_secret", region, Name="own", SecretString="stolen")
    places = [(WEST, SECRET), (WEST, "own"), (EAST, "own")]
    stolen = {current_version(tools, *place) for place in places}
    tools.set_dead(EAST)
    assert "is a replica" in plan.refuses("contain.sh secrets", WEST)
    # The last line is cut at about 240 bytes, so the command has a line of its own.
    assert f"\naws secretsmanager stop-replication-to-replica --region {WEST} --secret-id {SECRET}\n" in plan.output

    tools.set_dead()
    plan.set("ROTATED_SECRETS+=(own)")
    before = len(tools.requests("RotateSecret"))
    plan.run("contain.sh secrets", WEST)
    assert not stolen & {current_version(tools, *place) for place in places}
    assert len(tools.requests("RotateSecret")) - before == 3


def test_a_rotation_that_never_ends(plan):
    plan.tools.call("secretsmanager", "create_secret", EAST, Name=SECRET, SecretString="stolen")
    with without_effect(plan.tools, "RotateSecret", b'{"VersionId": "pending"}'):
        last_line = plan.refuses("contain.sh secrets", EAST)
    assert "still has its old value" in last_line and WEST not in last_line

"""The scenarios of deploy/nocturnal/README.md, from deploy/nocturnal, each with the leader killed in the middle.

The scenarios that run programs need the real tools, and are marked `real`. test_nocturnal_data.py has more of them.
"""

import re
import subprocess

import noctua
import nocturnal
import pytest
import redis_servers
from nocturnal import EAST, SHIPPED, WEST
from test_capacity import APP, scales
from test_mongo_move import knows_all, region_of_primary
from test_public_url import wait_for_doubts, wait_for_users

slow = pytest.mark.slow


@pytest.fixture
def platform(tmp_path, receiver, request):
    with nocturnal.running(tmp_path, receiver, **getattr(request, "param", {})) as platform:
        yield platform


@pytest.fixture
def tools(own_network, tmp_path):
    nocturnal.require_servers("NOCTUA_TOFU")
    with nocturnal.running_tools(tmp_path / "tools") as tools:
        yield tools


@pytest.fixture
def redis(own_network, tmp_path):
    with redis_servers.running(tmp_path / "redis") as pair:
        yield pair


def running_with_programs(tmp_path, receiver, tools, redis, **options):
    settings = tools.prepare_moves([EAST, WEST])
    return nocturnal.running(tmp_path, receiver, tools=tools, settings=settings, redis=redis, **options)


def applied(tools):
    """The regions whose Terraform state has the configuration's resource."""
    def state(region):
        listing = tools.call("s3", "list_objects_v2", region, Bucket=f"terraform-{region}")
        return "state" in [entry["Key"] for entry in listing.get("Contents", [])] and b"terraform_data" in tools.call(
            "s3", "get_object", region, Bucket=f"terraform-{region}", Key="state")["Body"].read()

    return [region for region in (EAST, WEST) if state(region)]


def moves(group):
    return [(move["kind"], move["to"]) for move in reversed(group.ask("history", "nocturnal")["moves"])
            if move["kind"] in ("failover", "switchover")]


def test_the_spec_has_no_warning_and_names_what_is_shipped():
    done = subprocess.run([noctua.NOCTUACTL, "spec", "validate", SHIPPED / "spec.yaml"],
                          capture_output=True, text=True, timeout=60, check=False)
    assert (done.returncode, done.stderr) == (0, "") and "warning" not in done.stdout.lower(), done
    spec = (SHIPPED / "spec.yaml").read_text()
    programs = {path.name for path in [*(SHIPPED / "programs").iterdir(), redis_servers.PROGRAM]}
    assert {*re.findall(r"- run: (\S+)", spec), "common.sh"} == programs
    page = (SHIPPED / "README.md").read_text()
    runbooks = re.findall(r"(?m)^ {6}([a-z-]+):$", spec.partition("runbooks:")[2])
    assert runbooks and [name for name in runbooks if f"`{name}`" not in page] == []


@slow
def test_the_primary_dies_and_then_the_whole_set(platform):
    group, replica_set = platform.group, platform.replica_set
    first, second = replica_set.members[:2]
    first.kill()
    noctua.wait_until(second.says_writable, 60, "the set elects the other member of the region")
    group.wait_for_health(60)

    for member in replica_set.members:
        member.do(fate="wipe")
    noctua.wait_until(lambda: group.votes(EAST).get("verdict") == "down", 60, "the loss is seen")
    platform.replace_leader()
    for member in replica_set.members:
        member.start()
    replica_set.start()
    group.wait_for_health(60)
    noctua.wait_until(lambda: knows_all(group), 40, "the new set is known")
    group.adopt()
    assert "noctua" in first.command("replSetGetConfig")["config"]["members"][0]["tags"]
    assert moves(group) == [] and group.service()["active"] == EAST


@slow
def test_the_application_fails(platform):
    group, world = platform.group, platform.world

    def rollouts():
        return [entry for entry in world.ledger() if entry.get("rollout")]

    world.control("POST", f"/regions/{EAST}/http", {"mode": "status:503"})
    group.ctl("veto", "nocturnal", "--for", "30m", "--reason", "a restart is enough")
    platform.start("restart-app")
    noctua.wait_until(rollouts, 40, "the restart is asked for")
    platform.replace_leader()
    platform.wait_until_told("users", "initial")
    world.control("POST", f"/regions/{EAST}/http", {"mode": "up"})
    platform.wait_for("restart-app", "done")
    assert scales(group, EAST) == [(4, 6)] and [entry["object"] for entry in rollouts()] == [APP]
    platform.wait_until_told("users", "initial", "resolution")
    assert moves(group) == []


@slow
@pytest.mark.real
def test_the_region_dies_with_route_53(tools, redis, tmp_path, receiver):
    with running_with_programs(tmp_path, receiver, tools, redis, confirm="1s") as platform:
        group, world, lost = platform.group, platform.world, platform.replica_set.members[:2]
        tools.call("s3", "put_object", EAST, Bucket=f"nocturnal-uploads-{EAST}", Key="late", Body=b"not replicated")
        tools.set_dead(EAST)
        redis.east.kill()
        route_53 = world.fault(kind="dead")
        with platform.leader_killed_at(f"/terraform-{WEST}"):
            for member in lost:
                member.kill()
            world.region(EAST, "refuse")
        group.nodes["n1"].kill()
        platform.wait_for_users(WEST)
        platform.wait_for("prepare-region", "done")
        assert region_of_primary(platform.replica_set, besides=lost) == WEST
        assert scales(group, WEST) == [(2, 4)]
        assert redis.west.ask("SET", "since", "the failover") == "OK"
        assert redis.west.calls("replicaof") == 1 and applied(tools) == [WEST]

        world.release(route_53)
        steps = platform.wait_for("after-move", "stopped")["steps"]
        assert steps[0]["phase"] == "done" and "run region-is-back" in steps[1]["detail"], steps
        for name in ("team", "users", "executives", "support", "partners"):
            platform.wait_until_told(name, "initial", "resolution")

        tools.set_dead()
        redis.east.start()
        noctua.wait_until(lambda: "TWO PRIMARIES" in group.ctl("status").stdout, 40, "the old primary is seen")
        platform.start("region-is-back")
        platform.wait_for("region-is-back", "asks")
        assert not redis.east.takes_writes() and not redis.east.follows(redis.west)
        platform.approve("region-is-back")
        platform.wait_for("region-is-back", "done")
        assert redis.east.follows(redis.west) and redis.east.ask("GET", "since") == "the failover"
        upload = tools.call("s3", "get_object", WEST, Bucket=f"nocturnal-uploads-{WEST}", Key="late")
        assert upload["Body"].read() == b"not replicated"
        assert moves(group) == [("failover", WEST)]


@slow
@pytest.mark.parametrize("platform", [{"armed_by_hand": False}], ids=["prepared"], indirect=True)
def test_a_well_platform_has_no_warning(platform):
    wait_for_doubts(platform.group, [])
    wait_for_users(platform.group, "served", f"answers 200 in {EAST}")
    assert platform.group.ask("status")["concerns"] == []


@slow
def test_the_nodes_lose_each_other(platform):
    group = platform.group
    followers = group.followers()
    for node in followers:
        node.stop()
    leader = next(node for node in group.nodes.values() if node not in followers)
    noctua.wait_until(lambda: not leader.is_leader(), 30, "the quorum is lost")
    leader.kill()
    assert nocturnal.region_of_users(platform.world) == EAST
    for node in followers:
        node.resume()
    leader.start()
    group.wait_for_leader()
    group.wait_for_health(60)
    assert moves(group) == [] and group.ask("runs")["runs"] == []


@slow
def test_somebody_edits_the_record(platform):
    group, world = platform.group, platform.world
    sets = world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]
    primary = next(found for found in sets if found.get("SetIdentifier") == "primary")
    world.edit({"set": {**primary, "Values": ["203.0.113.9"]}})
    noctua.wait_until(lambda: "noctuactl repair nocturnal" in group.ctl("status").stdout, 30, "status has the cure")
    held = world.fault(kind="delay", operation="change")
    group.ctl("repair", "nocturnal", "--yes")
    noctua.wait_until(lambda: world.control("GET", f"/faults/{held}")["fired"], 30, "the change is on its way")
    platform.replace_leader()
    world.release(held)
    assert group.wait_for_end(60)["result"] == "done"
    platform.wait_for_users(EAST)


@slow
@pytest.mark.real
def test_the_quarterly_drill(tools, redis, tmp_path, receiver):
    """The west's Redis doesn't follow at first, so the drill waits for a person."""
    def can_switch_over():
        return group.ctl("switchover", "nocturnal", "--to", WEST, "--dry-run", check=False).returncode == 0

    with running_with_programs(tmp_path, receiver, tools, redis) as platform:
        group = platform.group
        redis.west.cut_off(redis.east)
        redis.east.ask("SET", "last", "write")
        noctua.wait_until(lambda: not can_switch_over(), 40, "the broken link is seen")
        platform.start("quarterly-drill")
        platform.approve("quarterly-drill")
        run = platform.wait_for("quarterly-drill", "asks")
        assert "database_source" in run["steps"][run["step"] - 1]["detail"] and redis.east.takes_writes()
        redis.west.mend_link()
        noctua.wait_until(can_switch_over, 40, "the mended link is seen")
        with platform.leader_killed_at(f"/terraform-{WEST}"):
            group.ctl("runs", "retry", run["number"])
        platform.approve("quarterly-drill")
        platform.wait_for("quarterly-drill", "done")
        assert moves(group) == [("switchover", WEST), ("switchover", EAST)]
        assert redis.west.follows(redis.east) and redis.east.takes_writes()
        assert [server.promotions() for server in (redis.east, redis.west)] == [1, 1]
        assert redis.east.ask("GET", "last") == "write" and applied(tools) == [EAST, WEST]
        platform.wait_for_users(EAST)
        assert platform.receiver.bodies("/team") and not platform.receiver.bodies("/users")

"""A group stays within the default quotas of an AWS account, and knows what a CloudWatch alarm's state means."""

import concurrent.futures
import contextlib
import json

import noctua
import pytest
from conftest import running_group, running_world
from noctua import wait_until
from regional_apis import ACCOUNT, QUOTAS, RegionalApis

pytestmark = pytest.mark.slow

EAST, WEST, WITNESS = noctua.REGIONS
OK, ALARM = {"StateValue": "OK"}, {"StateValue": "ALARM"}
ROUTE53_BURST = 50


@contextlib.contextmanager
def account(directory):
    with RegionalApis() as aws, running_world(directory / "world") as world:
        with running_group(directory / "group", world, lambda new: new.environment.update(aws.environment)) as group:
            group.wait_for_level()
            yield aws, world, group


def service(world, alarms, **more):
    pace = {"interval": "1s", "timeout": "3s", "fall": 2, "rise": 1}
    checks = {name: {"cloudwatch": {"alarm": alarm}, **pace} for name, alarm in alarms.items()}
    checks["api"] = {"url": {region: world.service_url(region) for region in (EAST, WEST)}, **pace, "interval": "3s"}
    return {"mode": "auto", "home": EAST, "targets": [WEST], "dns": "none", "checks": checks,
            "policy": {"confirm": "1s"}, **more}


def serve(group, services):
    group.apply_spec(json.dumps({"version": 1, "regions": {EAST: {}, WEST: {}, WITNESS: {"role": "witness"}},
                                 "services": services}))
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda name: group.ctl("adopt", name, "--yes", "--wait", "30"), services))


def active_in(group, region):
    return {line["name"] for line in (group.leaders_status() or {}).get("services", []) if line["active"] == region}


def terms(group):
    return {line["term"] for node in group.nodes.values() for line in node.logged("raft_role")}


def assert_within_quotas(aws, world, elections):
    """Each election may cost one burst, because the new leader doesn't know what the old one has used. A stall may
    cost one more at the regional APIs: many requests are under way there, and then arrive together."""
    assert world.control("GET", "/stats")["throttled"] <= ROUTE53_BURST * elections
    assert all(count < QUOTAS[api][1] * (1 + elections) for api, count in aws.throttled.copy().items()), aws.throttled


def test_64_services_leave_a_region_within_the_quotas(tmp_path):
    """Half of them run on ECS, and half in Auto Scaling groups. Both halves ask the load balancers."""
    names = [f"shop{n:02}" for n in range(64)]
    with account(tmp_path) as (aws, world, group):
        first_terms = terms(group)
        aws.alarms = {(region, f"{name}-{kind}"): OK for region in (EAST, WEST) for name in names
                      for kind in ("5xx", "slow")}
        services = {}
        for n, name in enumerate(names):
            where = {"ecs": {"cluster": "main", "service": name}} if n % 2 else {"autoscaling": {"group": name}}
            capacity = {"app": {**where, "replicas": 3, "ready_by": "load_balancer" if n % 4 < 2 else "platform"}}
            services[name] = service(world, {"errors": "$service-5xx", "latency": "$service-slow"}, capacity=capacity)
            if n % 8 == 0:
                records = {f"{name}.{noctua.DOMAIN}": {"type": "A", "values": noctua.ADDRESSES}}
                services[name]["dns"] = {"zone": noctua.ZONE, "records": records}
                world.edit({"set": {"Name": f"{name}.{noctua.DOMAIN}.", "Type": "A", "TTL": 60,
                                    "Values": [noctua.ADDRESSES[EAST]]}})
        serve(group, services)
        aws.alarms.update({(EAST, f"{name}-5xx"): ALARM for name in names})

        def all_have_moved():
            moved = active_in(group, WEST)
            assert {name for name in moved if aws.desired[WEST, name] != 3} == set(), "moved before it was scaled"
            return len(moved) == len(names)

        wait_until(all_have_moved, 120, "all services have moved")
        for name in names[::8]:
            group.wait_for_end(name=name)
        assert_within_quotas(aws, world, len(terms(group) - first_terms))


def test_each_alarm_is_judged_by_itself(tmp_path):
    with account(tmp_path) as (aws, world, group):
        doubted = {**OK, "Type": "CompositeAlarm", "ActionsSuppressor": "deploys", "AlarmRule": "ALARM(a)"}
        for region in (EAST, WEST):
            aws.alarms.update({(region, "5xx"): OK, (region, "composite"): doubted, (region, "secret"): OK,
                               (region, "logs"): {**OK, "Type": "LogAlarm"}})
        aws.alarms[EAST, "5xx"] = ALARM
        aws.denied_alarms, aws.page_size = {"secret"}, 2
        serve(group, {
            "foreign": service(world, {"users": "arn:aws:cloudwatch:$region:999988887777:alarm:5xx"}),
            "doubted": service(world, {"denied": "secret", "users": "composite"}),
            "logged": service(world, {"users": f"arn:aws:cloudwatch:$region:{ACCOUNT}:alarm:logs"})})

        def wait_for_warnings(name, what, count, words):
            def holds():
                found = [row for row in group.warnings(what, name) if "quota" not in row]
                return len(found) == count and all(words in row for row in found)

            wait_until(holds, 40, f"{count} warnings of {name} say: {words}")

        aws.alarms[EAST, "logs"] = {**ALARM, "Type": "LogAlarm"}
        wait_for_warnings("foreign", "sources", 2, "left out on n1, n2, n3: the credentials belong to another account")
        wait_for_warnings("doubted", "sources", 2, "left out on n1, n2, n3: the credentials lack the right")
        wait_for_warnings("doubted", "check alarm", 1, f"check users of {EAST}, {WEST}: the alarm has a suppressor")
        wait_until(lambda: active_in(group, WEST) == {"logged"}, 40, "only the log alarm has moved its service")
        wait_for_warnings("logged", "check alarm", 0, "")

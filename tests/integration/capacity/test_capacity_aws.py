"""Capacity in ECS and Auto Scaling, against an API whose copies are ready at once."""

import contextlib
import http.server
import json
import re
import threading
import time
import urllib.parse

import noctua
import pytest
from conftest import running_group, running_world, serve

pytestmark = pytest.mark.slow

SPEC = """    capacity:
      api: {ecs: {cluster: main, service: api}, replicas: 6}
      web: {autoscaling: {group: web}, replicas: 6}
    runbooks:
      again: [{restart: web, on_failure: stop}]
"""
INSTANCE = ("<member><InstanceId>i-{}</InstanceId><LifecycleState>InService</LifecycleState>"
            "<HealthStatus>Healthy</HealthStatus></member>")
TARGET = "<member><Target><Id>i-{}</Id></Target><TargetHealth><State>{}</State></TargetHealth></member>"


class Aws(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.copies = {region: {"api": count, "web": count} for region, count in (("us-east-1", 6), ("us-west-2", 2))}
        self.writes = 0
        self.denied = None  # the ECS action that is refused
        self.refresh = None  # its status
        self.refresh_reads = []  # when
        self.booted = 6  # so many instances of a region are healthy targets
        self.quotas = {}  # (region, service code): (the applied value or None, the default); others are denied
        self.quota_calls = {}  # (region, service code, action): the times of its requests
        self.throttles_quota = True  # only the first request for a default
        self.balancer_answers = threading.Event()  # its requests hang while this is clear
        self.balancer_answers.set()

    def handle_error(self, request, client_address):
        """Nodes that end reset their connections."""

    def of_ecs(self, copies, action, body):
        if action == "UpdateService":
            copies["api"] = body["desiredCount"]
            self.writes += 1
        return {"ScalableTargets": [],
                "services": [{"status": "ACTIVE", "desiredCount": copies["api"], "runningCount": copies["api"],
                              "launchType": "FARGATE"}]}

    def of_quota(self, region, action, body):
        assert body["QuotaCode"] == {"ec2": "L-1216C47A", "fargate": "L-3032A538"}[body["ServiceCode"]]
        self.quota_calls.setdefault((region, body["ServiceCode"], action), []).append(time.monotonic())
        if action == "GetAWSDefaultServiceQuota" and self.throttles_quota:
            self.throttles_quota = False
            return 400, json.dumps({"__type": "TooManyRequestsException"})
        if (region, body["ServiceCode"]) not in self.quotas:
            return 400, json.dumps({"__type": "AccessDeniedException"})
        value = self.quotas[region, body["ServiceCode"]][action == "GetAWSDefaultServiceQuota"]
        if value is None:
            return 400, json.dumps({"__type": "NoSuchResourceException"})
        return 200, json.dumps({"Quota": {"Value": float(value)}})

    def of_group(self, copies, action, form):
        if action == "UpdateAutoScalingGroup":
            copies["web"] = int(form["MinSize"])
            self.writes += 1
        elif action == "StartInstanceRefresh":
            self.refresh = "InProgress"
        elif action == "DescribeInstanceRefreshes" and self.refresh:
            self.refresh_reads.append(time.monotonic())
            return (f"<InstanceRefreshes><member><Status>{self.refresh}</Status><StartTime>"
                    f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())}</StartTime></member></InstanceRefreshes>")
        count = copies["web"]
        if action == "DescribeTargetHealth":
            self.balancer_answers.wait()
            targets = "".join(TARGET.format(i, "healthy" if i < self.booted else "initial") for i in range(count))
            return f"<TargetHealthDescriptions>{targets}</TargetHealthDescriptions>"
        if action == "DescribeLifecycleHooks":
            return "<LifecycleHooks/>"
        return (f"<AutoScalingGroups><member><MinSize>{count}</MinSize><MaxSize>9</MaxSize><DesiredCapacity>{count}"
                f"</DesiredCapacity><Instances>{''.join(map(INSTANCE.format, range(count)))}</Instances>"
                "<TargetGroupARNs><member>arn:web</member></TargetGroupARNs></member></AutoScalingGroups>")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        region = re.search(r"/\d{8}/([\w-]+)/", self.headers["Authorization"]).group(1)
        copies = self.server.copies[region]
        status = 200
        if self.headers.get("X-Amz-Target", "").startswith("ServiceQuotasV20190624."):
            status, text = self.server.of_quota(region, self.headers["X-Amz-Target"].split(".")[1], json.loads(body))
        elif self.headers.get("X-Amz-Target", "").split(".")[-1] == self.server.denied:
            status, text = 400, json.dumps({"__type": "AccessDeniedException", "message": "not authorized"})
        elif "X-Amz-Target" in self.headers:
            text = json.dumps(self.server.of_ecs(copies, self.headers["X-Amz-Target"].split(".")[1], json.loads(body)))
        else:
            form = dict(urllib.parse.parse_qsl(body))
            name = form["Action"]
            result = self.server.of_group(copies, name, form)
            text = f"<{name}Response><{name}Result>{result}</{name}Result></{name}Response>"
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *arguments):
        pass


@contextlib.contextmanager
def scaled(tmp_path, quotas=(), **config):
    with Aws() as aws, running_world(tmp_path / "world") as world:
        aws.quotas.update(quotas)
        threading.Thread(target=aws.serve_forever, daemon=True).start()
        environment = {f"AWS_ENDPOINT_URL_{name}": f"http://127.0.0.1:{aws.server_port}"
                       for name in ("ECS", "APPLICATION_AUTO_SCALING", "AUTO_SCALING", "ELASTIC_LOAD_BALANCING_V2",
                                    "SERVICE_QUOTAS")}
        try:
            with running_group(tmp_path / "group", world, lambda made: made.environment.update(environment),
                               **config) as group:
                group.wait_for_level()
                serve(group, extra=SPEC)
                yield aws, group
        finally:
            aws.balancer_answers.set()
            aws.shutdown()


def too_little(group):
    return next((c["text"] for c in group.ask("status", check=False)["concerns"] if c["alarm"] == "capacity"), "")


def test_a_number_that_is_set_back_pages(tmp_path):
    with scaled(tmp_path, inspect="200ms") as (aws, group):
        group.ctl("switchover", "nocturnal", "--to", "us-west-2", "--yes", "--wait", "60")
        assert not too_little(group)
        writes = aws.writes
        for name in ("api", "web"):
            aws.copies["us-west-2"][name] = 2
            words = f"{name}: somebody has set the number back to 2 of 6"
            noctua.wait_until(lambda: words in too_little(group), 20, "it pages")
            aws.copies["us-west-2"][name] = 6
            noctua.wait_until(lambda: not too_little(group), 20, "the alarm ends")
        assert aws.writes == writes


def test_ready_warns_of_a_lower_vcpu_quota(tmp_path):
    quotas = {("us-east-1", "fargate"): (4000, 6), ("us-west-2", "fargate"): (None, 6), ("us-east-1", "ec2"): (64, 5)}
    with scaled(tmp_path, quotas, inspect="200ms") as (aws, group):
        warning, = noctua.wait_until(lambda: group.warnings("vcpu quota api"), 30, "`ready` warns")
        assert "6 on-demand vCPUs in us-west-2 and 4000 in us-east-1" in warning and "Fargate On-Demand" in warning
        noctua.wait_until(lambda: len(aws.quota_calls) == 5, 30, "every quota is asked for")
        assert not group.warnings("vcpu quota web"), "the standby's quota may not be read"
        applied, default = (aws.quota_calls["us-west-2", "fargate", f"Get{which}ServiceQuota"]
                            for which in ("", "AWSDefault"))
        assert default[0] - applied[0] > 0.9, "at most one request a second"
        for call in ("us-east-1", "fargate", "GetServiceQuota"), ("us-west-2", "ec2", "GetServiceQuota"):
            assert len(aws.quota_calls[call]) <= len(group.nodes), "each leader keeps a value, and a denial too"
        group.ctl("switchover", "nocturnal", "--to", "us-west-2", "--yes", "--wait", "60")
        assert not group.warnings("vcpu quota api"), "the standby now has the higher quota"


def test_an_early_raise_that_is_refused_shows_in_status(tmp_path):
    def raised():
        return next((c for c in group.ask("status", check=False)["concerns"] if c["word"] == "standby raised"),
                    {"text": ""})

    with scaled(tmp_path, inspect="200ms") as (aws, group):
        early = "      prepare: suspected\n" + SPEC.replace("replicas: 6", "replicas: 6, standby: 2")
        group.apply_spec(mode="advise", extra=early)
        group.wait_for_health()
        aws.denied = "UpdateService"
        group.world.region("us-east-1", "refuse")
        noctua.wait_until(lambda: aws.copies["us-west-2"] == {"api": 2, "web": 6}, 20, "the group is raised")
        noctua.wait_until(lambda: "but api has trouble: the early raise failed" in raised()["text"], 10, "it shows")
        assert "not authorized" in group.ctl("capacity", "nocturnal").stdout
        aws.denied = None
        noctua.wait_until(lambda: aws.copies["us-west-2"]["api"] == 6 and "trouble" not in raised()["text"], 40,
                          "the request is repeated")

        group.world.region("us-east-1", "up")
        noctua.wait_until(lambda: "is still raised" in raised()["text"], 20, "the alarm was false")
        group.ctl(*raised()["command"].split()[1:], "--yes", "--wait", "20")
        assert aws.copies["us-west-2"]["api"] == 2 and aws.copies["us-west-2"]["web"] == 2
        assert not raised()["text"]


def test_copies_are_read_again_after_a_change(tmp_path):
    def asked():
        return [row["asked"] for capacity in group.detail()["capacity"] for row in capacity["regions"]]

    with scaled(tmp_path, inspect="10m") as (_, group):
        group.ctl("switchover", "nocturnal", "--to", "us-west-2", "--yes", "--wait", "60")
        noctua.wait_until(lambda: asked() == [6] * 4, 30, "the new numbers show")
        assert " AGE " in group.ctl("capacity", "nocturnal").stdout


def test_users_wait_for_the_load_balancer_but_not_for_its_api(tmp_path):
    def step(name):
        return next(step for step in group.execution()["steps"] if step["name"] == name)

    with scaled(tmp_path, inspect="200ms") as (aws, group):
        warning, = noctua.wait_until(lambda: group.warnings("raise web"), 20, "`ready` warns")
        assert "still boots" in warning and "ready_by: load_balancer" in warning
        group.apply_spec(extra=SPEC.replace("web}, ", "web}, ready_by: load_balancer, ready_within: 10s, "))
        noctua.wait_until(lambda: any("2 of the 6 copies" in row["value"] for row in group.ask(
            "ready", "nocturnal", check=False)["rows"] if row["what"] == "capacity web"), 20, "the standby is read")
        assert not group.warnings("raise web")

        group.wait_for_health()
        aws.booted = 2
        group.ctl("switchover", "nocturnal", "--to", "us-west-2", "--yes")
        noctua.wait_until(lambda: "calls 2 of 6 running copies healthy" in (step("capacity")["trouble"] or ""), 20,
                          "the switchover waits")
        assert group.service()["active"] == "us-east-1"
        aws.booted = 6
        noctua.wait_until(lambda: not group.execution()["open"], 20, "the switchover ends")
        assert group.service()["active"] == "us-west-2"

        aws.copies["us-east-1"]["web"] = 2
        aws.balancer_answers.clear()
        group.ctl("failover", "nocturnal", "--to", "us-east-1", "--reason", "drill", "--yes")
        group.wait_for_active("us-east-1", 20)
        assert "its load balancer can't be asked" in step("capacity")["detail"]
        assert aws.copies["us-east-1"]["web"] == 6


def test_a_refresh_is_read_seldom_until_it_is_cancelled(tmp_path):
    with scaled(tmp_path) as (aws, group):
        term = group.ask("status", check=False)["term"]
        began = time.monotonic()
        group.ctl("run", "nocturnal", "again", "--yes")
        noctua.wait_until(lambda: len(aws.refresh_reads) >= 2, 40, "the refresh is read twice")
        # Each new leader reads at once.
        assert aws.refresh_reads[1] - began > 9 or group.ask("status", check=False)["term"] != term
        aws.refresh = "Cancelled"
        noctua.wait_until(lambda: "has failed or was undone" in group.ctl("runs", check=False).stdout, 30, "it ends")

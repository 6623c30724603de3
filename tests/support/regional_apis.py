"""The regional AWS APIs that the test world lacks, on loopback: CloudWatch's alarms, ECS, Auto Scaling and load
balancers. Each API throttles at an account's default quota in each region. Signatures are not verified."""

import collections
import http.server
import json
import re
import threading
import time
import urllib.parse

ACCOUNT = "111122223333"
# Requests a second, and the burst. AWS doesn't publish the quotas of the two Auto Scaling APIs; these are the load
# balancers'.
QUOTAS = {"monitoring": (9, 9), "ecs": (20, 100), "ecs changes": (5, 50), "elasticloadbalancing": (10, 40),
          "application-autoscaling": (10, 40), "autoscaling": (10, 40)}
VARIABLES = ["CLOUDWATCH", "ECS", "APPLICATION_AUTO_SCALING", "AUTO_SCALING", "ELASTIC_LOAD_BALANCING_V2"]
LISTS = {"MetricAlarm": "MetricAlarms", "CompositeAlarm": "CompositeAlarms", "LogAlarm": "LogAlarms"}


def xml(**elements):
    return "".join(f"<{name}>{content}</{name}>" for name, content in elements.items())


def result(action, **elements):
    return 200, xml(**{f"{action}Response": xml(**{f"{action}Result": xml(**elements)})})


def refusal(status, code):
    return status, xml(ErrorResponse=xml(Error=xml(Code=code, Message="refused")))


def target_group(region, name):
    return f"arn:aws:elasticloadbalancing:{region}:{ACCOUNT}:targetgroup/{name}"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        region, api = re.search(r"Credential=[^/]+/\d+/([^/]+)/([^/]+)/", self.headers["Authorization"]).groups()
        target = self.headers["X-Amz-Target"]
        request = json.loads(body) if target else dict(urllib.parse.parse_qsl(body))
        status, reply = self.server.answer(api, region, target.split(".")[1] if target else request["Action"], request)
        self.wfile.write(f"HTTP/1.1 {status} -\r\nContent-Length: {len(reply)}\r\n\r\n{reply}".encode())

    def log_message(self, *_):
        pass


class RegionalApis(http.server.ThreadingHTTPServer):
    """`alarms` maps (region, name) to the alarm's fields, and its `Type` unless it is a metric alarm. `desired` maps
    (region, name) to the replicas of an ECS service or a group, which are all ready at once."""
    request_queue_size = 256

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.alarms, self.denied_alarms, self.page_size = {}, set(), 100
        self.desired = collections.defaultdict(lambda: 1)
        self.answered, self.throttled = collections.Counter(), collections.Counter()
        self.buckets, self.lock = {}, threading.Lock()
        self.environment = {f"AWS_ENDPOINT_URL_{name}": f"http://127.0.0.1:{self.server_port}" for name in VARIABLES}

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        pass  # nodes that end reset their connections

    def answer(self, api, region, action, request):
        api = "ecs changes" if action == "UpdateService" else api
        rate, burst = QUOTAS[api]
        with self.lock:
            now = time.monotonic()
            tokens, then = self.buckets.get((api, region), (burst, now))
            tokens = min(burst, tokens + (now - then) * rate)
            self.buckets[api, region] = (tokens - (tokens >= 1), now)
            (self.answered if tokens >= 1 else self.throttled)[api] += 1
            if tokens >= 1:
                return getattr(self, action)(region, request)
        return refusal(400, "Throttling") if "Action" in request else (400, '{"__type": "ThrottlingException"}')

    def DescribeAlarms(self, region, request):
        names, types = ([value for key, value in request.items() if key.startswith(start)]
                        for start in ("AlarmNames.member.", "AlarmTypes.member."))
        if len(names) > 100:
            return refusal(400, "ValidationError")
        if self.denied_alarms.intersection(names):
            return refusal(403, "AccessDenied")
        found = [(name, {"Type": "MetricAlarm", **self.alarms[region, name]})
                 for name in sorted(names) if (region, name) in self.alarms]
        found = [(name, fields) for name, fields in found if fields["Type"] in (types or ["MetricAlarm"])]
        first = int(request.get("NextToken", "+0=")[1:-1])
        end = first + min(self.page_size, int(request.get("MaxRecords", 50)))
        lists = dict.fromkeys(LISTS.values(), "")
        for name, fields in found[first:end]:
            arn = f"arn:aws:cloudwatch:{region}:{ACCOUNT}:alarm:{name}"
            kind = fields.pop("Type")
            lists[LISTS[kind]] += xml(member=xml(AlarmName=name, AlarmArn=arn, **fields))
        return result("DescribeAlarms", **lists, **({"NextToken": f"+{end}="} if end < len(found) else {}))

    def DescribeServices(self, region, request):
        name, = request["services"]
        count = self.desired[region, name]
        return 200, json.dumps({"services": [{
            "status": "ACTIVE", "desiredCount": count, "runningCount": count, "pendingCount": 0,
            "loadBalancers": [{"targetGroupArn": target_group(region, name)}]}]})

    def DescribeScalableTargets(self, _region, _request):
        return 200, '{"ScalableTargets": []}'

    def UpdateService(self, region, request):
        self.desired[region, request["service"]] = request["desiredCount"]
        return 200, "{}"

    def DescribeTargetHealth(self, region, request):
        count = self.desired[region, request["TargetGroupArn"].rsplit("/", 1)[1]]
        return result("DescribeTargetHealth", TargetHealthDescriptions="".join(
            xml(member=xml(Target=xml(Id=f"i-{n}"), TargetHealth=xml(State="healthy"))) for n in range(count)))

    def DescribeAutoScalingGroups(self, region, request):
        name = request["AutoScalingGroupNames.member.1"]
        count = self.desired[region, name]
        instances = "".join(xml(member=xml(InstanceId=f"i-{n}", LifecycleState="InService", HealthStatus="Healthy"))
                            for n in range(count))
        return result("DescribeAutoScalingGroups", AutoScalingGroups=xml(member=xml(
            MinSize=count, MaxSize=100, DesiredCapacity=count, Instances=instances,
            TargetGroupARNs=xml(member=target_group(region, name)))))

    def DescribePolicies(self, _region, _request):
        return result("DescribePolicies", ScalingPolicies="")

    def DescribeLifecycleHooks(self, _region, _request):
        return result("DescribeLifecycleHooks", LifecycleHooks="")

    def UpdateAutoScalingGroup(self, region, request):
        self.desired[region, request["AutoScalingGroupName"]] = int(request["MinSize"])
        return result("UpdateAutoScalingGroup")

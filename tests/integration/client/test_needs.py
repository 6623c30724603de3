"""`spec needs`: what the drivers declare, held against the example policies and the manual's firewall table."""

import fnmatch
import json
import re

import botocore.session
import manual
import noctua
import pytest
import yaml
from test_cli_offline import USAGE, ctl, refuses

EXAMPLE = (noctua.ROOT / "deploy" / "examples" / "nocturnal.yaml").read_text()
POLICIES = noctua.ROOT / "deploy" / "aws"
ROLE = "arn:aws:iam::444455556666:role/noctua"

# Every kind of target and of receiver, under the names of the examples in deploy/.
EVERYTHING = EXAMPLE.replace("    dns:\n", """\
        ca: ca.pem
        headers: {Authorization: "env:PROBE"}
      errors: {url: "http://prometheus.$region.internal:9090", prometheus: {query: errors, above: 0.2}}
      users: {cloudwatch: {alarm: nocturnal-5xx}}
    dns:
      latch: {us-west-2: nocturnal-latch-usw2}
""") + """\
    mongo:
      uri: mongodb://db-e1,db-w1:27018/?replicaSet=rs0&tls=true&tlsCAFile=/etc/db.pem
      credentials: file:mongo
    capacity:
      app: {kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: nocturnal-app}}
      own: {kubernetes: {kubeconfig: "file:kube-$region", statefulset: queue}}
      api: {ecs: {cluster: nocturnal-production, service: nocturnal-api}, ready_by: load_balancer}
      web: {autoscaling: {group: nocturnal-web-$region}}
    runbooks:
      look: [{http: "http://admin.example.com/state"}]
  shop:
    home: us-east-1
    checks: {api: {url: "https://$region.shop.example.com/"}}
    dns:
      - zone: Z1234567890ABC
        records:
          shop.example.com: {type: A, routing: weighted, values: {us-east-1: 192.0.2.1, us-west-2: 192.0.2.2}}
      - zone: go.example.com  # rfc2136: it has a server
        server: ns1.example.com:5353
        server_region: outside
        key: file:tsig
        records:
          shop.go.example.com: {cname: {us-east-1: east.example.com, us-west-2: west.example.com}}
notify:
  incidents: {slack: "file:slack"}
  customers: {statuspage: "file:statuspage", page: abc}
  managers: {email: a@example.org, from: b@example.org, server: "smtps://smtp.example.org", login: "file:smtp"}
  tickets: {webhook: "https://tickets.example.org:8443/noctua?token=hidden"}
"""
WITH_ROLE = EVERYTHING.replace("nocturnal-app}", f"nocturnal-app, role: '{ROLE}', external_id: xy}}")


def needs(spec):
    done = ctl("spec", "needs", "-", "-o", "json", input=spec)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def listed(value):
    return value if isinstance(value, list) else [value]


def grants(policy):
    """(action, condition, resource) of each thing that the policy allows."""
    return {(action, json.dumps(statement.get("Condition")), resource) for statement in policy["Statement"]
            for action in listed(statement["Action"]) for resource in listed(statement["Resource"])}


def test_the_example_policies_are_what_the_drivers_need():
    identity, = needs(EVERYTHING)["aws"]
    needed = grants(identity["policy"])
    given = {grant for path in POLICIES.glob("*.json") for grant in grants(json.loads(path.read_text()))}
    assert {grant[:2] for grant in given} == {grant[:2] for grant in needed}
    for action, condition, resource in needed:
        assert any(grant[:2] == (action, condition) and fnmatch.fnmatch(resource, grant[2].replace("111122223333", "*"))
                   for grant in given), (action, resource)
    assert ("cloudwatch:PutMetricAlarm", "null", "*") in needed


def test_the_first_policy_of_the_manual_is_enough():
    page = manual.read("start.md")
    policy = json.loads(re.search(r'^```json\n(\{"Version".*?)^```', page, re.M | re.S).group(1))
    assert grants(policy) == grants(needs(EXAMPLE)["aws"][0]["policy"])


def test_the_example_role_is_what_the_driver_needs():
    def verbs(role):
        return {(*rule["apiGroups"], *rule["resources"], verb) for rule in role["rules"] for verb in rule["verbs"]}

    example = next(yaml.safe_load_all((noctua.ROOT / "deploy" / "kubernetes" / "rbac.yaml").read_text()))
    roles = {place["cluster"]: place["role"] for place in needs(EVERYTHING)["kubernetes"]}
    assert set(roles) == {"eks/nocturnal in us-east-1", "eks/nocturnal in us-west-2", "file:kube-us-east-1",
                          "file:kube-us-west-2"}
    role = roles["eks/nocturnal in us-west-2"]
    assert verbs(role) == verbs(example)
    assert (role["metadata"], role["rules"][0]) == (example["metadata"], example["rules"][0])
    assert roles["file:kube-us-west-2"]["rules"][0]["resources"] == ["statefulsets"]


def test_every_host_of_aws_is_listed_for_the_firewall():
    hosts = needs(WITH_ROLE)["hosts"]
    of_aws = {re.sub(r"\w\w-\w+-\d", "REGION", host["host"]).removesuffix(".amazonaws.com")
              for host in hosts if (host["host"] or "").endswith(".amazonaws.com") and host["key"] != "public_url"}
    regional = ("nocturnal-latch-usw2.s3", "monitoring", "sts", "ecs", "application-autoscaling", "autoscaling",
                "servicequotas", "elasticloadbalancing", "eks")
    assert of_aws == {"route53", *(f"{name}.REGION" for name in regional)}


def test_the_test_spec_has_every_kind_of_target():
    """A new driver gets its example policy, and its hosts in the test above."""
    table = (noctua.ROOT / "coordinator/core/include/core/target_kinds.def").read_text()
    kinds = re.findall(r"^X\(\d+, \w+, (\w+),", table, re.M)
    assert [kind for kind in kinds if f"{kind}:" not in EVERYTHING] == ["route53"]


def test_an_own_zone_needs_its_key_and_server_and_nothing_of_aws():
    found = needs(re.sub(r"(?s)    dns:\n.*", "", EXAMPLE) + """\
    dns: {zone: example.com, server: 10.2.0.53, server_region: outside, key: "env:TSIG",
          records: {a.example.com: {cname: {us-east-1: east.example.com, us-west-2: west.example.com}}}}
""")
    assert found["aws"] == [] and "amazonaws" not in json.dumps(found) and "TSIG" in json.dumps(found["secrets"])
    assert {(host["host"], host["port"]) for host in found["hosts"] if host["key"] == "dns"} == {
        ("10.2.0.53", 53), (None, 53)}


def test_sources():
    found = needs(EXAMPLE.replace("    checks:\n", f"""    checks:
      errors: {{url: "http://prometheus.$region.internal:9090", prometheus: {{query: errors, above: 0.2}}}}
      users:
        cloudwatch:
          alarm: {{us-east-1: a, us-west-2: "arn:aws:cloudwatch:eu-west-1:444455556666:alarm:b"}}
          role: {ROLE}
"""))
    hosts = {(host["host"], host["port"]) for host in found["hosts"] if host["key"] in ("prometheus", "cloudwatch")}
    assert hosts == {("prometheus.us-east-1.internal", 9090), ("prometheus.us-west-2.internal", 9090),
                     ("monitoring.us-east-1.amazonaws.com", 443), ("monitoring.eu-west-1.amazonaws.com", 443)}
    own, role = found["aws"]
    assert ("sts:AssumeRole", "null", ROLE) in grants(own["policy"])
    assert grants(role["policy"]) == {("cloudwatch:DescribeAlarms", "null", "*")}


def test_hosts_and_secrets():
    found = needs(EVERYTHING)
    hosts = [(host["host"], host["port"]) for host in found["hosts"] if host["host"]]
    assert len(hosts) == len(set(hosts))
    assert {("us-west-2.api.example.com", 443), ("db-e1", 27017), ("db-w1", 27018), ("admin.example.com", 80),
            ("api.statuspage.io", 443), ("smtp.example.org", 465), ("tickets.example.org", 8443)} <= set(hosts)
    assert "eu-west-1" not in json.dumps(found) and "hidden" not in json.dumps(found)
    assert {secret["secret"] for secret in found["secrets"]} == {
        "file:ca.pem", "env:PROBE", "file:mongo", "file:/etc/db.pem", "file:kube-us-east-1", "file:kube-us-west-2",
        "file:slack", "file:statuspage", "file:smtp", "file:tsig"}


def test_the_public_url_needs_the_values_of_its_record():
    def hosts(spec):
        return [(host["host"], host["port"]) for host in needs(spec)["hosts"] if host["key"] == "public_url"]

    assert hosts(EXAMPLE) == [("example.com", 443), ("dualstack.web-1.us-east-1.elb.amazonaws.com", 443),
                              ("dualstack.web-2.us-west-2.elb.amazonaws.com", 443)]
    spec = EXAMPLE.partition("          alias:")[0].replace("https://example.com/", "http://example.com:81/")
    spec += "          values: {us-east-1: [192.0.2.1, '::1'], us-west-2: [192.0.2.2, 192.0.2.3, '::2']}\n"
    assert hosts(spec) == [
        (host, 81) for host in ("example.com", "192.0.2.1", "::1", "192.0.2.2", "192.0.2.3", "::2")]


def test_a_role_has_its_own_policy():
    own, role = needs(WITH_ROLE)["aws"]
    assert (own["role"], role["role"], role["external_id"]) == (None, ROLE, "xy")
    assert ("sts:AssumeRole", "null", ROLE) in grants(own["policy"])
    assert "eks:" not in json.dumps(own)
    assert grants(role["policy"]) == {
        *(("eks:DescribeCluster", "null", f"arn:aws:eks:{region}:*:cluster/nocturnal")
          for region in ("us-east-1", "us-west-2")),
        *((f"servicequotas:Get{which}ServiceQuota", "null", "*") for which in ("", "AWSDefault"))}


def test_a_role_can_be_assumed_from_pod_identity():
    """Its sessions carry transitive tags, so both sides must allow sts:TagSession."""
    def trusted(spec):
        return {statement["Action"]: statement.get("Condition")
                for statement in needs(spec)["aws"][1]["trust_policy"]["Statement"]}

    own = needs(WITH_ROLE)["aws"][0]
    assert ("sts:TagSession", "null", ROLE) in grants(own["policy"]) and own["trust_policy"] is None
    assert trusted(WITH_ROLE) == {"sts:AssumeRole": {"StringEquals": {"sts:ExternalId": "xy"}}, "sts:TagSession": None}
    assert trusted(WITH_ROLE.replace(", external_id: xy", "")) == {"sts:AssumeRole": None, "sts:TagSession": None}
    assert '"sts:ExternalId": "xy"' in ctl("spec", "needs", "-", input=WITH_ROLE).stdout


# The calls of REST APIs have no name in the code. These are the pieces of code that write their paths.
REST_CALLS = {
    '"hostedzone/%s/rrset/"': "route53:ChangeResourceRecordSets",
    '"hostedzone/%s/rrset?"': "route53:ListResourceRecordSets",
    '"hostedzone/%s/rrset?maxitems="': "route53:ListResourceRecordSets",
    '"change/%s"': "route53:GetChange",
    '"healthcheck/%s%s"': "route53:GetHealthCheck",
    '"2013-04-01/healthcheck/%s/status"': "route53:GetHealthCheckStatus",
    '"2013-04-01/healthcheck?"': "route53:ListHealthChecks",
    '"clusters/%s"': "eks:DescribeCluster",
    '"list-type"': "s3:ListBucket",
    "path, op->key": "s3:GetObject",
    '"PUT"': "s3:PutObject",
}
REST_PATH = r'"(?:2013-04-01/)?(?:hostedzone|healthcheck|change|clusters)[/?][^" ]*"'
# For the other APIs: the name in the code, the prefix of the permissions, and botocore's models.
NAMED_APIS = {
    "monitoring": ("cloudwatch", ["cloudwatch"]),
    "elasticloadbalancing": ("elasticloadbalancing", ["elb", "elbv2"]),
    "servicequotas": ("servicequotas", ["service-quotas"]),
    **{name: (name, [name]) for name in ("application-autoscaling", "autoscaling", "ecs", "sts")},
}


def calls_in(code, session):
    """The permissions for the AWS calls that one file writes."""
    apis = set(re.findall(r'\.name = "([\w-]+)",\s+\.variable', code)) - {"eks", "route53", "s3"}
    words = set(re.findall(r"\w+", " ".join(re.findall(r'"(?:[^"\\\n]|\\.)*"', code))))
    calls = {f"{NAMED_APIS[api][0]}:{operation}" for api in apis for model in NAMED_APIS[api][1]
             for operation in words & set(session.get_service_model(model).operation_names)}
    calls |= {REST_CALLS[path] for path in re.findall(REST_PATH, code)}
    if "service = &aws_s3" in code:
        calls |= {call for piece, call in REST_CALLS.items() if piece in code}
        assert set(re.findall(r'method = "(\w+)"', code)) <= {"PUT"}
    return calls


def test_every_call_in_the_code_has_its_permission():
    called, session = set(), botocore.session.get_session()
    for path in (noctua.ROOT / "coordinator").rglob("*.c"):
        code = re.sub(r"(?s)/\*\s.*?\*/", "", path.read_text())
        calls = calls_in(code, session)
        assert calls or not re.search(r"->service = &", code), f"{path} calls AWS in a way that this test can't read"
        called |= calls
    printed = {grant[0] for identity in needs(WITH_ROLE)["aws"] for grant in grants(identity["policy"])}
    assert called - printed == {"sts:AssumeRoleWithWebIdentity"}, "only this call needs no permission"
    assert printed - called == {"sts:TagSession", "cloudwatch:PutMetricAlarm", "cloudwatch:DeleteAlarms"}, (
        "AWS checks only these as a part of other calls")


def test_rds_may_promote_only_the_named_databases():
    def promotions(spec):
        return {(action, resource) for action, _, resource in grants(needs(json.dumps(spec))["aws"][0]["policy"])
                if action.startswith("rds:") and "Describe" not in action}

    spec, replica = (yaml.safe_load(example) for example in manual.examples(manual.read("topics/rds.md"), "yaml"))
    assert promotions(spec) == {
        (f"rds:{verb}GlobalCluster", f"arn:aws:rds:{resource}") for verb in ("Failover", "Switchover")
        for resource in (":*:global-cluster:orders", "us-east-1:*:cluster:*", "us-west-2:*:cluster:*")}
    assert "rds:DescribePendingMaintenanceActions" in json.dumps(needs(json.dumps(spec)))
    spec["services"]["shop"].update(replica)
    assert promotions(spec) == {("rds:PromoteReadReplica", f"arn:aws:rds:{resource}")
                                for resource in ("us-east-1:*:db:reports", "us-west-2:*:db:reports-west")}


def test_only_ready_by_needs_the_load_balancer():
    without = EVERYTHING.replace(", ready_by: load_balancer", "")
    assert "elasticloadbalancing" not in json.dumps(needs(without))
    found = json.dumps(needs(without.replace("web-$region}", "web-$region}, ready_by: load_balancer")))
    assert "elasticloadbalancing:DescribeTargetHealth" in found and "DescribeLifecycleHooks" not in found
    assert "elasticloadbalancing.us-west-2.amazonaws.com" in found


def test_another_partition():
    spec = EVERYTHING.replace("us-east-1", "cn-north-1").replace("us-west-2", "cn-northwest-1")
    found = json.dumps(needs(spec.replace("elb.amazonaws.com", "elb.amazonaws.com.cn")))
    assert "arn:aws-cn:ecs:cn-north-1:" in found and '"route53.amazonaws.com.cn"' in found
    assert "arn:aws:" not in found and '.amazonaws.com"' not in found


def test_the_european_sovereign_cloud():
    spec = EVERYTHING.replace("us-west-2", "eusc-de-east-1").replace("us-east-1", "eusc-de-west-1")
    spec = re.sub(r"(?s)          alias:.*?(?=    mongo:)",
                  "          values: {eusc-de-west-1: 192.0.2.1, eusc-de-east-1: 192.0.2.2}\n", spec)
    found = json.dumps(needs(spec.replace("eu-west-1", "elsewhere").replace("[A, AAAA]", "[A]")))
    assert '"nocturnal-latch-usw2.s3.eusc-de-east-1.amazonaws.eu"' in found
    assert '"arn:aws-eusc:s3:::nocturnal-latch-usw2"' in found
    assert "arn:aws:" not in found and "amazonaws.com" not in found


@pytest.mark.sanitizers
def test_for_people():
    shown = ctl("spec", "needs", "-", input=WITH_ROLE).stdout
    assert f"# IAM policy of {ROLE}, which must trust the nodes with the external ID xy\n" in shown
    assert "kind: Role" in shown and re.search(r"^file:mongo +mongo$", shown, re.M)
    assert re.search(r"^\? +443 +the API server of eks/nocturnal in us-west-2$", shown, re.M)
    assert not refuses(USAGE, "hme", "spec", "needs", "-", input=EXAMPLE.replace("home:", "hme:")).stdout


def with_groups(services, each):
    groups = ", ".join(f"w{n}: {{autoscaling: {{group: production-$service-web-{n}}}}}" for n in range(each))
    return WITH_ROLE.replace("  shop:\n", "".join(
        f"  shop-{n}: {{home: us-east-1, checks: {{api: {{url: 'tcp://$region.test:1'}}}}, capacity: {{{groups}}}}}\n"
        for n in range(services)) + "  shop:\n")


@pytest.mark.sanitizers
@pytest.mark.parametrize("services, each, count", [(0, 0, 1), (40, 1, 2), (16, 16, 10), (18, 16, 11)])
def test_the_policies_fit_iam(services, each, count):
    spec = with_groups(services, each)
    own, role = needs(spec)["aws"]
    assert role["policies"] == [role["policy"]]
    sizes = [len(json.dumps(part, separators=(",", ":"))) for part in own["policies"]]
    assert len(sizes) == count and max(sizes) <= 6144
    assert all(size > 5800 for size in sizes[:-1]), "a role can have only a few"
    parts = [grants(part) for part in own["policies"]]
    assert set().union(*parts) == grants(own["policy"]) and sum(map(len, parts)) == len(grants(own["policy"]))
    for part in own["policies"]:
        assert part["Version"] == "2012-10-17"
        assert all(statement["Resource"] and statement["Effect"] == "Allow" for statement in part["Statement"])

    shown = ctl("spec", "needs", "-", input=spec).stdout
    printed = [json.loads(text) for text in re.findall(r"^\{$.*?^\}$", shown, re.M | re.S)]
    assert printed == [*own["policies"], role["policy"], role["trust_policy"]]
    assert ("6,144" in shown) == (count > 1)
    assert ("only 10 managed policies" in shown) == (count > 10)


def test_each_region_has_its_own_cluster_and_account():
    found = needs(EXAMPLE + f"""    capacity:
      api:
        ecs:
          cluster: {{us-east-1: prod-use1, us-west-2: prod-usw2}}
          service: api
          role: {{us-east-1: none, us-west-2: "{ROLE}"}}
          external_id: xy
      app:
        kubernetes:
          cluster: {{us-east-1: eks/prod-use1, us-west-2: eks/prod-usw2}}
          namespace: {{us-east-1: live, us-west-2: spare}}
          deployment: {{us-east-1: app, us-west-2: app-dr}}
""")
    assert [identity["external_id"] for identity in found["aws"]] == [None, "xy"]
    assert {identity["role"]: {grant[2] for grant in grants(identity["policy"]) if "prod-" in grant[2]}
            for identity in found["aws"]} == {
        None: {"arn:aws:ecs:us-east-1:*:service/prod-use1/api", "arn:aws:eks:us-east-1:*:cluster/prod-use1",
               "arn:aws:eks:us-west-2:*:cluster/prod-usw2"},
        ROLE: {"arn:aws:ecs:us-west-2:*:service/prod-usw2/api"}}
    assert [(place["cluster"], place["namespace"], place["role"]["rules"][0]["resourceNames"])
            for place in found["kubernetes"]] == [("eks/prod-use1 in us-east-1", "live", ["app"]),
                                                  ("eks/prod-usw2 in us-west-2", "spare", ["app-dr"])]


def test_a_watched_backup_needs_to_be_listed(tmp_path):
    spec = tmp_path / "spec.yaml"
    spec.write_text(EXAMPLE + "    backups: {db: {s3: safe/db/, region: eu-west-1, every: 1h}}\n")
    shown = ctl("spec", "needs", spec, "-o", "json").stdout
    for need in ("s3:ListBucket", '"arn:aws:s3:::safe"', "safe.s3.eu-west-1.amazonaws.com"):
        assert need in shown, shown
    assert "s3:GetObject" not in shown

"""The Helm chart and the probes of docs/topics/http.md, under the Pod Security level `restricted`. No pod runs."""

import copy
import json
import os
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path

import manual
import noctua
import pytest
import released
import yaml

pytestmark = pytest.mark.real

CHART = noctua.ROOT / "deploy" / "helm" / "noctua"
VALUES = noctua.ROOT / "deploy" / "examples" / "helm-values.yaml"
CORE = "/api/v1/namespaces/noctua"


def helm(home, *arguments, status=0):
    program = os.environ.get("NOCTUA_HELM")
    assert program, "NOCTUA_HELM is not set: run this through `deploy/bootstrap/servers kubernetes helm -- COMMAND`"
    done = subprocess.run([program, *arguments], env={"HOME": str(home)}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=120 * noctua.PATIENCE, check=False)
    assert done.returncode == status, done.stdout
    return done.stdout


@pytest.fixture(scope="module")
def pod(server):
    """Installs the chart, and gives the pod that the StatefulSet's controller would create."""
    labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
    server.do("POST", "/api/v1/namespaces", {"metadata": {"name": "noctua", "labels": labels}})
    said = helm(server.directory, "install", "noctua", CHART, "--namespace", "noctua", "--values", VALUES,
                "--kubeconfig", server.directory / "kube-admin")
    assert "PodSecurity" not in said
    spec = server.do("GET", "/apis/apps/v1/namespaces/noctua/statefulsets/noctua")["spec"]
    pod = spec["template"]
    pod["metadata"]["name"] = "noctua-0"
    pod["spec"]["volumes"] += [{"name": claim["metadata"]["name"], "persistentVolumeClaim": {"claimName": "data"}}
                               for claim in spec["volumeClaimTemplates"]]
    return pod


def admission(server, pod, **container):
    """The status of the answer to that pod, with these keys of its container replaced."""
    pod = copy.deepcopy(pod)
    pod["spec"]["containers"][0].update(container)
    return server.ask("POST", f"{CORE}/pods?dryRun=All", pod)[0]


def test_lint(tmp_path):
    helm(tmp_path, "lint", CHART)
    helm(tmp_path, "lint", "--strict", CHART, "--values", VALUES)
    assert "set config.region" in helm(tmp_path, "template", CHART, "--values", VALUES, "--set", "config.region=",
                                       status=1)


def render(tmp_path, values, *more, chart=CHART, status=0):
    """What Helm makes of the example's values and these."""
    (tmp_path / "own.yaml").write_text(values)
    return helm(tmp_path, "template", "noctua", chart, "--values", VALUES, "--values", tmp_path / "own.yaml", *more,
                status=status)


def objects(text):
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}


def test_stray_values_are_refused(tmp_path):
    for values, word in [("alarm: {pagerduty: 'file:pagerduty'}", "alarm"),
                         ("loadBalancerSourceRanges: [10.0.0.0/8]", "loadBalancerSourceRanges"),
                         ("volume: {storageClass: gp3}", "storageClass"),
                         ("config: {alarm: {pagerdutty: 'file:pagerduty'}}", "pagerdutty"),
                         ("networkPolicy: {httpFrom: [{podSelector: {app: shop}}]}", "app")]:
        said = render(tmp_path, values, status=1)
        assert "schema" in said and word in said


def test_a_stopped_pod_runs_no_node_and_ends_at_a_signal(tmp_path):
    def container(*more):
        pod = objects(render(tmp_path, "{}", *more))["StatefulSet", "noctua"]["spec"]["template"]
        return pod["spec"]["containers"][0]

    usual, stopped = container(), container("--set", "stopped=true")
    assert container("--set-string", "stopped=false") == usual
    command = stopped.pop("command")
    assert stopped == {key: value for key, value in usual.items() if not key.endswith("Probe")}
    process = subprocess.Popen(command, start_new_session=True)
    try:
        noctua.wait_until(Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text, 20, "it waits")
        process.terminate()
        assert process.wait(20) == 0
    finally:
        os.killpg(process.pid, signal.SIGKILL)


def test_a_number_is_a_tag(tmp_path):
    assert '/noctua:20261226"' in render(tmp_path, "image: {tag: 20261226}")
    assert '/noctua:20261226"' in render(tmp_path, "{}", "--set", "image.tag=20261226")
    assert '/noctua:20261226.1"' in render(tmp_path, "image: {tag: 20261226.1}")
    assert '/noctua:1.10"' in render(tmp_path, "image: {tag: '1.10'}")


def test_the_notes_warn_of_a_tag_that_is_a_number(server, tmp_path):
    def notes(tag):
        (tmp_path / "own.yaml").write_text(f"image: {{tag: {tag}}}")
        return helm(tmp_path, "install", "notes", CHART, "--dry-run=client", "--values", VALUES, "--values",
                    tmp_path / "own.yaml", "--kubeconfig", server.directory / "kube-admin").split("NOTES:")[1]

    assert "Warning: image.tag was read as the number 1.1." in notes("1.10")
    assert "Warning" not in notes("'1.10'")


EVERY_RELEASED_VALUE = """
image: {repository: registry.test/noctua, tag: 7, pullPolicy: Always}
imagePullSecrets: [{name: registry}]
config: {first_start: join, listen: {public: "0.0.0.0:7603"}, raft: {snapshot_threshold: 64}, alarm: {url: "file:a"}}
tlsSecret: 1
filesSecret: files
env: [{name: A, valueFrom: {secretKeyRef: {name: a, key: a}}}]
serviceAccount: {create: false, name: other, annotations: null}
peerService: {type: NodePort, loadBalancerSourceRanges: [10.0.0.0/8], annotations: {a: b}}
networkPolicy: {enabled: true, peersFrom: [{ipBlock: {cidr: 10.0.0.0/8}}], httpFrom: [{podSelector: {}}]}
volume: {size: 5, storageClassName: gp3}
work: {size: 50Gi}
stopped: true
ipv6: true
resources: {requests: {cpu: 1, ephemeral-storage: 1Gi}, limits: null}
podAnnotations: {a: b}
priorityClassName: high
nodeSelector: {a: b}
tolerations: [{operator: Exists}]
affinity: {podAntiAffinity: {}}
"""


# Numbers for strings, strings for numbers and booleans, and null.
OTHER_TYPES = """
image: {repository: 5, tag: 1.5, pullPolicy: null}
imagePullSecrets: null
config: {cluster: 7, node: 1, listen: null, raft: {snapshot_threshold: "64"}, http: {max_connections: "9"},
         programs_use_proxy: "true", control: none, alarm: null, log: {level: null}, heartbeat: ""}
tlsSecret: 1.5
filesSecret: true
env: null
serviceAccount: {create: "yes", name: 5, annotations: null}
peerService: {type: null, loadBalancerSourceRanges: "", annotations: null}
volume: {size: 1.5, storageClassName: 3}
resources: null
podAnnotations: ""
priorityClassName: 1
nodeSelector: null
tolerations: null
affinity: null
"""


@pytest.mark.parametrize("values", [EVERY_RELEASED_VALUE, OTHER_TYPES,
                                    *(f"image: {{tag: {tag}}}" for tag in ("1.10", "2.0", "0", "true", "null"))],
                         ids=lambda values: values.strip().split("\n")[0])
def test_the_released_values_have_the_same_effect(tmp_path, values):
    old = released.chart(tmp_path / "released")
    (old / "Chart.yaml").write_text((CHART / "Chart.yaml").read_text())  # the version is in labels and the image's tag
    assert yaml.safe_load(EVERY_RELEASED_VALUE).keys() == yaml.safe_load((old / "values.yaml").read_text()).keys()
    then, now = (objects(render(tmp_path, values, chart=chart)) for chart in (old, CHART))
    assert now == then


def node_keys():
    reference = manual.section(manual.read("reference/configuration.md"), "noctuad.yaml")
    return set(re.findall(r"^\| `([\w.]+)` \|", reference, re.M))


def test_a_key_of_the_node_may_be_written_with_its_dot(tmp_path):
    """noctuad reads `log.level: debug` like `log: {level: debug}`."""
    dotted = {key: "a" for key in node_keys() if "." in key}
    config = objects(render(tmp_path, yaml.safe_dump({"config": dotted})))["ConfigMap", "noctua"]["data"]
    assert dotted.items() <= yaml.safe_load(config["noctuad.yaml"]).items()
    assert "log.levl" in render(tmp_path, "config: {log.levl: debug}", status=1)


def test_it_is_a_subchart(tmp_path):
    parent = tmp_path / "parent"
    shutil.copytree(CHART, parent / "charts" / "noctua")
    (parent / "Chart.yaml").write_text("{apiVersion: v2, name: parent, version: 1.0.0,\n"
                                       " dependencies: [{name: noctua, version: '*', condition: noctua.enabled}]}")
    values = {"global": {"team": "web"}, "noctua": {"enabled": True, **yaml.safe_load(VALUES.read_text())}}
    (parent / "values.yaml").write_text(yaml.safe_dump(values))
    assert ("StatefulSet", "noctua") in objects(helm(tmp_path, "template", "noctua", parent))


def test_the_schema_has_the_keys_of_the_chart_and_of_the_node():
    def paths(schema):
        return {f"{key}.{inner}" if inner else key
                for key, value in schema.get("properties", {}).items() for inner in paths(value) or [""]}

    schema = json.loads((CHART / "values.schema.json").read_text())
    assert paths(schema["properties"]["config"]) == node_keys()
    assert schema["properties"].keys() == {"global", "enabled", *yaml.safe_load((CHART / "values.yaml").read_text())}


def test_the_network_policy(server, pod, tmp_path):
    def rules(values):
        policy = objects(render(tmp_path, values)).get(("NetworkPolicy", "noctua"))
        if policy is None:
            return None
        path = "/apis/networking.k8s.io/v1/namespaces/noctua/networkpolicies?dryRun=All&fieldValidation=Strict"
        spec = server.do("POST", path, policy)["spec"]
        assert spec["podSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
        assert spec["policyTypes"] == ["Ingress"]
        return {port["port"]: rule.get("from", "everybody") for rule in spec["ingress"] for port in rule["ports"]}

    assert rules("{}") is None and rules("networkPolicy: null") is None
    assert rules("networkPolicy: {enabled: true}") == {7600: "everybody", 7601: "everybody"}
    networks, pods = [{"ipBlock": {"cidr": "10.0.0.0/8"}}], [{"podSelector": {}}]
    values = {"networkPolicy": {"enabled": True, "peersFrom": networks, "httpFrom": pods}}
    assert rules(yaml.safe_dump(values)) == {7600: networks, 7601: networks, 7602: pods}


def test_the_pod_is_restricted(server, pod):
    assert admission(server, pod) == 201
    assert admission(server, pod, securityContext={}) == 403


@pytest.mark.parametrize("value, kind", [("work.size=", "emptyDir"), ("work=null", "emptyDir"),
                                         ("work.size=50Gi", "ephemeral")])
def test_programs_have_a_work_folder(server, pod, tmp_path, value, kind):
    """`helm upgrade --reuse-values` from an older chart has no `work` at all."""
    text = helm(tmp_path, "template", "noctua", CHART, "--values", VALUES, "--set", value,
                "--show-only", "templates/statefulset.yaml")
    spec = yaml.safe_load(text)["spec"]["template"]["spec"]
    [mount] = [mount for mount in spec["containers"][0]["volumeMounts"] if mount["mountPath"] == "/var/tmp"]
    [work] = [volume for volume in spec["volumes"] if volume["name"] == mount["name"]]
    assert set(work) == {"name", kind} and not mount.get("readOnly")
    changed = copy.deepcopy(pod)
    changed["spec"]["volumes"] = [work if old["name"] == work["name"] else old for old in pod["spec"]["volumes"]]
    assert admission(server, changed) == 201


def test_the_documented_probes_are_restricted(server, pod):
    page = (noctua.ROOT / "docs/topics/http.md").read_text()
    probes = re.findall(r"^```yaml\n(# the container of .*?)^```", page, re.M | re.S)
    assert [admission(server, pod, **yaml.safe_load(text)) for text in probes] == [201, 201]


def test_services_and_account_belong_to_the_pod(server, pod):
    ports = {port["name"]: port["containerPort"] for port in pod["spec"]["containers"][0]["ports"]}
    for name, wanted in [("noctua-peers", [7600, 7601]), ("noctua", [7602])]:
        service = server.do("GET", f"{CORE}/services/{name}")["spec"]
        assert service["publishNotReadyAddresses"]
        assert service["selector"].items() <= pod["metadata"]["labels"].items()
        assert [ports[port["targetPort"]] for port in service["ports"]] == wanted
    account = server.do("GET", f"{CORE}/serviceaccounts/{pod['spec']['serviceAccountName']}")
    assert "eks.amazonaws.com/role-arn" in account["metadata"]["annotations"]


def test_the_daemon_takes_the_config_and_the_key(server, pod, tmp_path):
    node = noctua.Group(tmp_path, None, cluster="nocturnal-prod").make().nodes["n1"]
    config = yaml.safe_load(server.do("GET", f"{CORE}/configmaps/noctua")["data"]["noctuad.yaml"])
    # `control` stays out, since the check would look its names up.
    node.config.write_text(yaml.safe_dump({**config, "control": "none", "tls": str(node.directory / "tls"),
                                           "data": str(tmp_path / "missing"),
                                           "listen": {"peer": f"127.0.0.1:{node.peer_port}", "api": node.api,
                                                      "http": node.http}}))
    [mode] = [volume["secret"]["defaultMode"] for volume in pod["spec"]["volumes"] if volume["name"] == "tls"]
    (node.directory / "tls" / "node.key").chmod(mode)
    done = node.daemon("--check-config")
    assert done.returncode == 0, done.stderr


def test_in_an_ipv6_cluster_the_node_answers_at_an_ipv6_address(tmp_path):
    def listen(rendered):
        return yaml.safe_load(rendered["ConfigMap", "noctua"]["data"]["noctuad.yaml"])["listen"]

    usual, rendered = (objects(render(tmp_path, values)) for values in ("{}", "ipv6: true"))
    assert rendered["StatefulSet", "noctua"] != usual["StatefulSet", "noctua"], "an upgrade replaces the pod"
    assert rendered["Service", "noctua-peers"]["metadata"]["annotations"] == {
        **usual["Service", "noctua-peers"]["metadata"]["annotations"],
        "service.beta.kubernetes.io/aws-load-balancer-ip-address-type": "dualstack"}
    own = "config: {listen: {public: '0.0.0.0:7603', api: '[::1]:7601'}, listen.peer: '0.0.0.0:7600'}"
    assert listen(objects(render(tmp_path, own, "--set", "ipv6=true"))) == {
        "peer": "[::]:7600", "api": "[::1]:7601", "http": "[::]:7602", "public": "[::]:7603"}
    assert listen(objects(render(tmp_path, "{ipv6: true, config: {listen: null}}"))) == listen(rendered)

    node = noctua.Group(tmp_path, None, noctua.REGIONS[:1]).make().nodes["n1"]
    ports = {"7600": node.peer_port, "7601": int(node.api.rpartition(":")[2]), "7602": node.http_port}
    addresses = {key: f"{text[:-4]}{ports[text[-4:]]}" for key, text in listen(rendered).items()}
    node.config.write_text(yaml.safe_dump({**yaml.safe_load(node.config.read_text()), "listen": addresses}))
    node.start()
    try:
        noctua.wait_until(node.is_ready, 40, "it answers over IPv4 too")
        for port in ports.values():
            socket.create_connection(("::1", port), 10).close()
    finally:
        node.kill()

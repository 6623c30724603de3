"""The Helm chart and the probes of docs/topics/http.md, under the Pod Security level `restricted`. No pod runs."""

import copy
import os
import re
import subprocess

import noctua
import pytest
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

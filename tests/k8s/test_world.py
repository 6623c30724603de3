"""The test world's cluster beside a real API server."""

import os
import subprocess

import noctua
import pytest
from conftest import DEPLOYMENT
from control_plane import MERGE, program, workload
from kubernetes_replay import Console, read_cases, replay

pytestmark = pytest.mark.real

CONSOLE = noctua.BUILD / "tests" / "world" / "kubernetes-console"
TRANSCRIPTS = noctua.ROOT / "tests" / "world" / "kubernetes" / "transcripts.jsonl"
# The transcripts are of Kubernetes 1.20. Where 1.34 answers otherwise: the beginning of the case's name, and of each
# difference. None: the whole answer.
CHANGED_SINCE = {
    "namespace": (".metadata.labels:",),
    "hpa list v2": None,  # v2 has replaced v2beta2
    "GET deployments/nobody/scale": (".details.kind:", ".message:"),
    "POST statefulsets": (".spec.persistentVolumeClaimRetentionPolicy:", ".status.availableReplicas:"),
    # JSON patches that are malformed.
    'PATCH deployments/nocturnal-app "spec": "replicas": 1': (".message:",),
    'PATCH deployments/nocturnal-app ["replace", "/spec/replicas", 1]': None,
}


def ask_real(server):
    def send(request, token=None):
        return server.ask(request["method"], request["path"], request["body"], request["type"], token or "admin")
    return send


def unexplained(name, differences):
    changed = next((paths for case, paths in CHANGED_SINCE.items() if name.startswith(case)), ())
    return [] if changed is None else [found for found in differences if not found.startswith(changed)]


def test_the_transcripts(server):
    """The world is judged by them in its unit tests: here, whether a real server still answers so."""
    complaints = [f"{name}: {difference}" for name, found in replay(read_cases(TRANSCRIPTS), ask_real(server))
                  for difference in unexplained(name, found)]
    assert not complaints, "\n".join(complaints)


def owners(deployment):
    """Who wrote the number of replicas."""
    return [entry["manager"] for entry in deployment["metadata"]["managedFields"]
            if "f:replicas" in entry["fieldsV1"].get("f:spec", {})]


def test_who_wrote_the_number(server):
    """The same on both: the last one, and nobody else."""
    console = Console(CONSOLE)
    try:
        for send in (ask_real(server), console.send):
            def do(method, path, body=None, kind="application/json", send=send):
                status, reply = send({"method": method, "path": path, "type": kind, "body": body})
                assert status < 300 or status == 409, reply
                return reply

            do("POST", "/api/v1/namespaces", {"metadata": {"name": "nocturnal"}})
            do("POST", DEPLOYMENT.rsplit("/", 1)[0], workload("Deployment", 2))
            for manager, replicas in (("noctuad", 6), ("argocd-controller", 2), ("noctuad", 6)):
                do("PATCH", f"{DEPLOYMENT}?fieldManager={manager}", {"spec": {"replicas": replicas}}, MERGE)
                assert owners(do("GET", DEPLOYMENT)) == [manager]
            do("PATCH", f"{DEPLOYMENT}?fieldManager=another", {"metadata": {"annotations": {"a": "b"}}}, MERGE)
            assert owners(do("GET", DEPLOYMENT)) == ["noctuad"]
    finally:
        console.end()


def test_kubectl_on_the_test_world(tmp_path):
    """What people type works there, too."""
    world = noctua.World(tmp_path, arguments=["--kubernetes"]).start()
    try:
        world.kubernetes("us-east-1", object="deployments/nocturnal/app", create={"replicas": 2})

        def kubectl(*arguments):
            address = world.addresses["regions"]["us-east-1"]["kubernetes"]
            command = [program("kubectl"), "--server", f"http://{address}", "-n", "nocturnal", *arguments]
            return subprocess.run(command, check=True, capture_output=True, text=True, timeout=60,
                                  env={**os.environ, "HOME": str(tmp_path), "KUBECONFIG": "/dev/null"}).stdout

        kubectl("scale", "deployment", "app", "--replicas", "5", "--current-replicas", "2")
        kubectl("rollout", "restart", "deployment", "app")
        kubectl("annotate", "deploy", "app", "a=b")
        assert kubectl("get", "deploy", "app", "-o", "jsonpath={.spec.replicas} {.metadata.annotations.a}") == "5 b"
        # When the status changes between kubectl's read and its write, the write is refused and made again.
        changes = [e for e in world.ledger() if e.get("status") != 409]
        assert [e.get("rollout", False) for e in changes] == [False, False, True, False]
    finally:
        world.process.terminate()

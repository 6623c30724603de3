"""The test world's Kubernetes clusters over sockets, with clients that share no code with it."""

import base64
import http.client
import json
import ssl
import subprocess

import botocore.session
import noctua
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError
from conftest import running_world

APP = "/apis/apps/v1/namespaces/nocturnal/deployments/app"
TOKEN = "a-token"
RAISE = [{"op": "test", "path": "/spec/replicas", "value": 2}, {"op": "replace", "path": "/spec/replicas", "value": 6}]


@pytest.fixture
def cluster(tmp_path):
    with running_world(tmp_path, "--kubernetes", "--kubernetes-token", TOKEN) as world:
        world.kubernetes("us-east-1", object="deployments/nocturnal/app", create={"replicas": 2})
        yield world


def ask(world, method="GET", path=APP, body=None, token=TOKEN, region="us-east-1", timeout=5):
    host, port = world.addresses["regions"][region]["kubernetes"].split(":")
    connection = http.client.HTTPConnection(host, int(port), timeout=timeout)
    try:
        connection.request(method, path, None if body is None else json.dumps(body),
                           {"Authorization": f"Bearer {token}", "User-Agent": "noctuad/1",
                            "Content-Type": "application/json-patch+json"})
        reply = connection.getresponse()
        return reply.status, reply.read(), dict(reply.getheaders())
    finally:
        connection.close()


def session():
    made = botocore.session.Session()
    made.set_credentials(noctua.ACCESS_KEY, noctua.SECRET_KEY)
    return made


def eks(world, region):
    return session().create_client("eks", region_name=region, endpoint_url=f"http://{world.addresses['sts']}",
                                   config=Config(retries={"max_attempts": 0}))


def test_a_raise_and_its_ledger(cluster):
    status, body, _ = ask(cluster, "PATCH", body=RAISE)
    assert (status, json.loads(body)["spec"]["replicas"]) == (200, 6)
    noctua.wait_until(lambda: json.loads(ask(cluster)[1])["status"].get("availableReplicas") == 6, 10, "ready")
    assert ask(cluster, "PATCH", body=RAISE)[0] == 422
    raised, refused = cluster.ledger()[-2:]
    assert [raised[k] for k in ("kind", "region", "object", "before", "after", "annotation", "manager")] == [
        "scale", "us-east-1", "deployments/nocturnal/app", 2, 6, {}, "noctuad"]
    assert (refused["kind"], refused["status"]) == ("refused", 422)
    assert ask(cluster, region="us-west-2")[0] == 404
    assert ask(cluster, token="another")[0] == 401


def test_an_api_that_is_dead_or_dying(cluster):
    for mode, error in (("refuse", ConnectionRefusedError), ("hang", TimeoutError), ("reset", ConnectionError)):
        cluster.region("us-east-1/kubernetes", mode)
        with pytest.raises(error):
            ask(cluster, timeout=0.2 if mode == "hang" else 20)
    cluster.region("us-east-1/kubernetes", "up")
    cluster.kubernetes("us-east-1", mishap={"kind": "answer", "status": 429, "retry_after": 7})
    status, _, headers = ask(cluster)
    assert (status, headers["Retry-After"]) == (429, "7")
    cluster.kubernetes("us-east-1", mishap={"kind": "lose_reply"})
    with pytest.raises(http.client.RemoteDisconnected):
        ask(cluster, "PATCH", body=RAISE)
    cluster.kubernetes("us-east-1", mishap={"kind": "bloat"})
    status, body, _ = ask(cluster)
    assert len(body) > 10_000_000 and json.loads(body)["spec"]["replicas"] == 6


def test_eks(cluster):
    for region in ("us-east-1", "us-west-2"):
        found = eks(cluster, region).describe_cluster(name="nocturnal")["cluster"]
        assert found["endpoint"] == "http://" + cluster.addresses["regions"][region]["kubernetes"]
    with pytest.raises(ClientError, match="No cluster found for name: another"):
        eks(cluster, "us-east-1").describe_cluster(name="another")


@pytest.mark.parametrize("name, status", [("nocturnal", 200), ("another", 401)])
def test_a_token_of_eks(cluster, name, status):
    environment = {"PATH": "/usr/bin:/bin", "AWS_ACCESS_KEY_ID": noctua.ACCESS_KEY,
                   "AWS_SECRET_ACCESS_KEY": noctua.SECRET_KEY}
    done = subprocess.run(["aws", "--region", "us-east-1", "eks", "get-token", "--cluster-name", name],
                          env=environment, capture_output=True, timeout=60, check=True)
    token = json.loads(done.stdout)["status"]["token"]
    assert ask(cluster, token=token)[0] == status
    # One character of the signature is another.
    assert ask(cluster, token=token[:-3] + ("A" if token[-3] != "A" else "B") + token[-2:])[0] == 401


def test_tls(tmp_path):
    certificate, key = tmp_path / "certificate.pem", tmp_path / "key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-keyout", key, "-out", certificate, "-subj", "/CN=cluster", "-addext",
                    "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True, timeout=60)
    with running_world(tmp_path / "world", "--kubernetes=prod", "--tls", f"{certificate}:{key}") as world:
        found = eks(world, "us-west-2").describe_cluster(name="prod")["cluster"]
        address = world.addresses["regions"]["us-west-2"]["kubernetes"]
        assert found["endpoint"] == f"https://{address}"
        authority = base64.b64decode(found["certificateAuthority"]["data"]).decode()
        context = ssl.create_default_context(cadata=authority)
        connection = http.client.HTTPSConnection(address, context=context, timeout=5)
        connection.request("GET", "/apis/apps/v1/deployments")
        assert json.loads(connection.getresponse().read())["items"] == []
        connection.close()

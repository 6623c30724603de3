"""A real Kubernetes control plane on loopback, and the driver's tool beside it."""

import http.server
import json
import sys
import threading
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "unit" / "world"))

import control_plane  # noqa: E402
import drivers  # noqa: E402

DEPLOYMENT = "/apis/apps/v1/namespaces/nocturnal/deployments/nocturnal-app"
AUTOSCALER = "/apis/autoscaling/v2/namespaces/nocturnal/horizontalpodautoscalers/nocturnal-app"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Without controllers: nobody makes pods, and tests write an object's status themselves."""
    with control_plane.running(tmp_path_factory.mktemp("kubernetes"), controllers=False) as server:
        yield server


class Recorder(http.server.ThreadingHTTPServer):
    """Stands between the driver and the API server, and keeps what the driver sends."""

    daemon_threads = True

    def __init__(self, server):
        super().__init__(("127.0.0.1", 0), RecorderHandler)
        self.server = server
        self.sent = []
        self.meanwhile = []  # called, one each, before a change reaches the server
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def repeat(self):
        """The last change once more, as a network may deliver it late."""
        request = next(r for r in reversed(self.sent) if r[0] == "PATCH")
        status, text, _ = self.server.send(*request)
        return status, json.loads(text)


class RecorderHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def forward(self):
        data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = {k: v for k, v in self.headers.items() if k.lower() not in ("host", "accept-encoding")}
        if self.command == "PATCH" and self.server.meanwhile:
            self.server.meanwhile.pop(0)()
        self.server.sent.append((self.command, self.path, data, headers))
        status, text, _ = self.server.server.send(self.command, self.path, data, headers)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PATCH = forward

    def log_message(self, *_):
        pass


class Driver(drivers.Driver):
    """Its requests go through a recorder."""

    def __init__(self, server, directory, user="noctua", namespace="nocturnal"):
        self.namespace = namespace
        self.recorder = Recorder(server)
        port = self.recorder.server_address[1]
        server.write_kubeconfig(directory / "kube", f"http://127.0.0.1:{port}", user)
        super().__init__("kubernetes", TOOL_SECRETS=str(directory), TOOL_DATA=str(directory))

    def do(self, what, aim, number=0, name="deployment nocturnal-app", **more):
        settings = f"kubeconfig file:kube\nnamespace {self.namespace}\n{name}\n"
        return super().do(what, aim, number, settings=settings, **more)

    def patches(self):
        return len([r for r in self.recorder.sent if r[0] == "PATCH"])

    def end(self):
        super().end()
        self.recorder.shutdown()
        self.recorder.server_close()


@pytest.fixture(scope="module")
def cluster(server):
    """With the namespace and the rights that operators are told to give."""
    server.add_namespace()
    return server


@pytest.fixture
def app(cluster):
    """The Deployment nocturnal-app with 2 replicas, and nothing else."""
    for path in (DEPLOYMENT, AUTOSCALER):
        cluster.ask("DELETE", path)
    cluster.do("POST", DEPLOYMENT.rsplit("/", 1)[0], control_plane.workload("Deployment", 2))
    return cluster


@pytest.fixture
def driver(app, tmp_path):
    driver = Driver(app, tmp_path)
    yield driver
    driver.end()

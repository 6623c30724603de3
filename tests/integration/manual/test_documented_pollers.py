"""The examples of docs/topics/http.md for pollers that no machine of ours runs: read from the page, and asked
as the kubelet and an Application Load Balancer ask."""

import http.client
import http.server
import shlex
import subprocess
import threading
import urllib.parse

import manual
import noctua
import pytest
import yaml

HOME, OTHER = "us-east-1", "us-west-2"
PAGE = manual.read("topics/http.md").replace("/shop/", "/nocturnal/")
POD = "127.0.0.2"  # an address of the machine that isn't its own localhost
NODE = "10.0.1.20"  # a noctuad's, on the page
SERVICE = "noctua.noctua"  # likewise
PORT = 7602  # likewise


def examples(heading, language):
    """The blocks of one section."""
    return manual.examples(manual.section(PAGE, heading), language)


def ask(host, port, path, agent):
    """The status; None: no answer."""
    connection = http.client.HTTPConnection(host, port, timeout=2)
    try:
        connection.request("GET", path, headers={"User-Agent": agent, "Accept": "*/*",
                                                 "Connection": "close"})
        return connection.getresponse().status
    except OSError:
        return None
    finally:
        connection.close()


def listen_as_documented(node, listen):
    """Starts it again with the page's `listen`, at the test's port."""
    port = str(node.http_port)
    assert node.terminate() == 0
    text = node.config.read_text()
    assert f"http: 127.0.0.1:{port}\n" in text
    node.config.write_text(text.replace(f"http: 127.0.0.1:{port}\n",
                                        f"http: {listen['http'].replace(str(PORT), port)}\n"))
    node.start()


def kubelet_finds_it_good(probe, node):
    """As its prober: a command's exit status; or 200 to 399 at the pod's address, the path as it stands."""
    if "exec" in probe:
        command = [word.replace(f"{SERVICE}:{PORT}", f"{POD}:{node.http_port}") for word in probe["exec"]["command"]]
        assert command != probe["exec"]["command"]
        return subprocess.run(command, env={"PATH": "/usr/bin:/bin"}, capture_output=True, timeout=30).returncode == 0
    action = probe["httpGet"]
    assert action["port"] == PORT and "host" not in action
    status = ask(POD, node.http_port, action["path"], "kube-probe/1.31")
    return status is not None and 200 <= status < 400


def test_kubernetes(group):
    config, noctuad, application = (yaml.safe_load(text) for text in examples("Kubernetes probes", "yaml"))
    node = group.followers()[0]
    assert not kubelet_finds_it_good(noctuad["livenessProbe"], node), "without `listen` nobody is there"
    listen_as_documented(node, config["listen"])
    for name in ("livenessProbe", "readinessProbe"):
        noctua.wait_until(lambda n=name: kubelet_finds_it_good(noctuad[n], node), 20, name)
    ready = application["readinessProbe"]
    noctua.wait_until(lambda: kubelet_finds_it_good(ready, node), 20, "ready where it is active")
    group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
    noctua.wait_until(lambda: not kubelet_finds_it_good(ready, node), 20, "not ready any more")
    ready["exec"]["command"] = [word.replace(HOME, OTHER) for word in ready["exec"]["command"]]
    noctua.wait_until(lambda: kubelet_finds_it_good(ready, node), 20, "ready in the other region")


def test_haproxy(group, world, tmp_path):
    """The page's backend; the whole example has a test of its own (test_endpoints.py)."""
    (front,) = noctua.free_ports(1)
    (backend,) = examples("Load balancers", "haproxy")
    for old, new in (("10.0.1.10:8080", world.addresses["regions"][HOME]["http"]),
                     (f"port {PORT}", f"port {group.nodes['n2'].http_port}")):
        assert old in backend
        backend = backend.replace(old, new)
    config = tmp_path / "haproxy.cfg"
    config.write_text(f"""defaults
    mode http
    timeout connect 2s
    timeout client 5s
    timeout server 5s
frontend nocturnal
    bind 127.0.0.1:{front}
    default_backend {HOME}
{backend}""")
    haproxy = noctua.Process("haproxy", ["haproxy", "-db", "-f", config], tmp_path / "haproxy.log")
    haproxy.start()

    def status():
        try:
            return noctua.http_request(f"127.0.0.1:{front}", "GET", "/")[0]
        except OSError:
            return None

    try:
        noctua.wait_until(lambda: status() == 200, 20, f"it sends to {HOME}: {haproxy.text()}")
        group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
        noctua.wait_until(lambda: status() == 503, 20, "it sends there no more")
    finally:
        haproxy.terminate()


class LoadBalancing(http.server.BaseHTTPRequestHandler):
    """AWS's API, as far as the page's command needs it: keeps what it is told."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.told.append(dict(urllib.parse.parse_qsl(body)))
        answer = (b"<ModifyTargetGroupResponse><ModifyTargetGroupResult><TargetGroups/>"
                  b"</ModifyTargetGroupResult></ModifyTargetGroupResponse>")
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


def target_group(command):
    """What the API gets when the command is typed."""
    server = http.server.HTTPServer(("127.0.0.1", 0), LoadBalancing)
    server.told = []
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        program, *arguments = shlex.split(command.replace("\\\n", " "))
        assert program == "aws"
        done = subprocess.run(
            ["/usr/bin/aws", *arguments, "--endpoint-url", f"http://127.0.0.1:{server.server_port}"],
            env={"PATH": "/usr/bin:/bin", "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b",
                 "AWS_DEFAULT_REGION": HOME, "AWS_EC2_METADATA_DISABLED": "true",
                 "AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null"},
            capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stderr
    finally:
        server.shutdown()
        server.server_close()
    (told,) = server.told
    return told


def run_targets(location, node, directory):
    """A web server with the page's location in each region, by region, and its process."""
    ports = dict(zip((HOME, OTHER), noctua.free_ports(2)))
    assert f"{NODE}:{PORT}" in location and HOME in location
    location = location.replace(f"{NODE}:{PORT}", node.http)
    servers = "".join(f"server {{ listen 127.0.0.1:{port}; {location.replace(HOME, region)} }}\n"
                      for region, port in ports.items())
    config = directory / "nginx.conf"
    config.write_text(f"user root; pid {directory}/nginx.pid; error_log stderr warn; events {{}}\n"
                      f"http {{ access_log off;\n{servers}}}\n")
    nginx = noctua.Process("nginx", ["nginx", "-p", directory, "-e", "stderr", "-c", config,
                                     "-g", "daemon off;"], directory / "nginx.log")
    nginx.start()
    return ports, nginx


@pytest.mark.slow
def test_application_load_balancer(group, tmp_path):
    settings = target_group(examples("Load balancers", "sh")[0])
    interval, timeout = (int(settings[f"HealthCheck{n}Seconds"]) for n in ("Interval", "Timeout"))
    assert 5 <= interval <= 300 and 2 <= timeout < interval
    assert all(2 <= int(settings[f"{n}ThresholdCount"]) <= 10 for n in ("Healthy", "Unhealthy"))
    (location,) = examples("Load balancers", "nginx")
    ports, nginx = run_targets(location, group.nodes["n2"], tmp_path)

    def healthy():
        """Each target is asked at its own address; one status alone is good."""
        return [region for region, port in ports.items() if settings["Matcher.HttpCode"] == str(
            ask("127.0.0.1", port, settings["HealthCheckPath"], "ELB-HealthChecker/2.0"))]

    try:
        noctua.wait_until(lambda: healthy() == [HOME], 20, f"only {HOME}: {nginx.text()}")
        group.ctl("switchover", "nocturnal", "--to", OTHER, "--yes", "--wait", "30")
        noctua.wait_until(lambda: healthy() == [OTHER], 20, f"only {OTHER}: {nginx.text()}")
    finally:
        nginx.terminate()

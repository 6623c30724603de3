"""Markers in every secret and in every error from outside: no output shows a secret, the HTTP port shows no outside
text, and noctuactl does show that text."""

import contextlib
import http.client
import http.server
import json
import threading
import time

import mongod
import noctua
import pytest
from conftest import running_group
from moving_set import FIVE, knows_all, section
from noctua import wait_until

EAST, WEST = noctua.REGIONS[:2]
SECRET, OUTSIDE = "s3cr3t", "outside-"
PATHS = ("/status", "/metrics", "/livez?verbose", "/readyz", "/page/group", "/page/services/nocturnal",
         "/page/services/shop", "/services/shop/primary")

MORE = """  shop:
    mode: observe
    home: us-east-1
    targets: [us-west-2]
    dns: none
    checks:
      api: {url: "%(healthy)s", interval: 200ms, timeout: 150ms}
      body: {url: "%(url)s/check", headers: {Authorization: file:header}, critical: false, interval: 1s, timeout: 900ms}
      query: {url: "%(url)s/prometheus", prometheus: {query: up, below: 1}, critical: false}
      alarm: {cloudwatch: {alarm: shop}, critical: false}
    capacity:
      app: {kubernetes: {kubeconfig: file:token.yaml, namespace: shop, deployment: app}, standby: 1}
      jobs: {kubernetes: {kubeconfig: file:exec.yaml, namespace: shop, deployment: jobs}, standby: 1}
    backups:
      db: {s3: dumps/db/, region: us-east-1, every: 1m}
    runbooks:
      restore: [{run: fail program}]
      tell: [{notify: initial}]
  store:
    mode: observe
    home: us-east-1
    targets: [us-west-2]
    dns: none
    checks:
      api: {url: "%(healthy)s"}
    mongo: {uri: "mongodb://127.0.0.1:1/?replicaSet=rs0", credentials: file:mongo}
notify:
  hook: {webhook: "%(url)s/hook"}
  private: {webhook: file:hook}
"""


def aws_error(code, source):
    return f"<ErrorResponse><Error><Code>{code}</Code><Message>{OUTSIDE}{source}</Message></Error></ErrorResponse>"


class Outside(http.server.BaseHTTPRequestHandler):
    """Every other system. It refuses all requests, except those that it passes on to the world's Route 53."""

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        status, text = self.choose(body)
        self.send_response(status)
        self.send_header("Server", OUTSIDE + "header")
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def choose(self, body):
        if self.path.startswith("/2013-04-01/"):
            if self.server.refuses_changes and b"192.0.2." in body:
                return 400, aws_error("InvalidInput", "route53")
            with contextlib.closing(http.client.HTTPConnection(self.server.route53, timeout=20)) as world:
                world.request(self.command, self.path, body, dict(self.headers))
                reply = world.getresponse()
                return reply.status, reply.read().decode()
        if self.path.startswith("/apis/"):
            return 403, json.dumps({"kind": "Status", "message": OUTSIDE + "kubernetes"})
        if self.path.startswith("/dumps"):
            return 400, aws_error("CodeOfTomorrow", "s3")
        if self.path.startswith(("/hook", "/alarm")):
            self.server.messages.append(body.decode())
            return (400, OUTSIDE + "webhook") if self.path.startswith("/hook") else (200, "")
        return 400, aws_error("ValidationError", "check")

    do_GET = do_POST = answer

    def log_message(self, *_):
        pass


@pytest.fixture
def outside(world):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Outside) as server:
        server.url = f"http://127.0.0.1:{server.server_address[1]}"
        server.route53, server.refuses_changes, server.messages = world.addresses["route53"], False, []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def kubeconfig(url, user):
    return json.dumps({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
                       "clusters": [{"name": "c", "cluster": {"server": url}}], "users": [{"name": "u", "user": user}]})


def plant(group, outside, programs):
    keys = json.dumps({"Version": 1, "AccessKeyId": noctua.ACCESS_KEY, "SecretAccessKey": noctua.SECRET_KEY})
    programs.mkdir(mode=0o755)
    for name, script in (("fail", f'echo "Refused: {OUTSIDE}$1" >&2; exit 3'),
                         ("keys", f"test -e {programs}/expired && exec {programs}/fail keys; echo '{keys}'")):
        (programs / name).write_text(f"#!/bin/sh\n{script}\n")
        (programs / name).chmod(0o755)
    (programs / "config").write_text(f"[default]\ncredential_process = /bin/sh -c 'exec $KEYS' {SECRET}\n")
    group.environment.update(AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="", AWS_SHARED_CREDENTIALS_FILE="/dev/null",
                             AWS_CONFIG_FILE=str(programs / "config"), KEYS=str(programs / "keys"),
                             **{f"AWS_ENDPOINT_URL_{name}": outside.url for name in ("ROUTE_53", "S3", "CLOUDWATCH")})
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": str(programs / "fail"),
              "args": ["plugin", SECRET], "env": [{"name": "PIN", "value": SECRET}], "interactiveMode": "Never"}
    secrets = {"header": f"Bearer {SECRET}", "mongo": f"noctua:{SECRET}", "hook": f"{outside.url}/hook/{SECRET}",
               "token.yaml": kubeconfig(outside.url, {"token": SECRET}),
               "exec.yaml": kubeconfig(outside.url, {"exec": plugin})}
    for node in group.nodes.values():
        for name, text in secrets.items():
            (node.directory / "secrets" / name).write_text(text + "\n")
        with open(node.config, "a", encoding="utf-8") as config:
            config.write(f"programs: {programs}\nalarm: {{url: {outside.url}/alarm}}\n")


def assert_clean(text, where, *more):
    for marker in (SECRET, noctua.SECRET_KEY, *more):
        assert marker not in text, f"{where} shows {text[max(0, text.index(marker) - 200):text.index(marker) + 50]}"


def wait_for_port(group, *wanted):
    """Every node shows these words on some path, and never more than it may."""
    def shows(node):
        texts = {path: node.get(path)[1] for path in PATHS}
        for path, text in texts.items():
            assert_clean(text, f"{path} of {node.name}", OUTSIDE)
        missing[:] = [words for words in wanted if words not in "".join(texts.values())]
        return not missing

    missing = []
    for node in group.nodes.values():
        wait_until(lambda n=node: shows(n), 30, missing)


def wait_for_command(group, command, *sources):
    wait_until(lambda: (text := group.ctl(*command.split(), check=False).stdout) and
               all(OUTSIDE + source in text for source in sources), 30, f"{command} shows the text of {sources}")


def read_events(node, until):
    with contextlib.closing(http.client.HTTPConnection(node.http, timeout=60)) as connection:
        connection.request("GET", "/events", headers={"Last-Event-ID": "1"})
        text = ""
        end = time.monotonic() + 60  # the stream's own signs of life would keep it open for ever
        for line in connection.getresponse():
            assert time.monotonic() < end, text
            text += line.decode()
            if all(words in text for words in until):
                return text
    raise AssertionError(text)


def keys_of(value, path=""):
    if isinstance(value, dict):
        return {key for name, inner in value.items() for key in keys_of(inner, f"{path}.{name}")} | {path}
    return {key for inner in value for key in keys_of(inner, path)} | {path} if isinstance(value, list) else {path}


def check_other_outputs(group, outside):
    for command in ("status", "status shop", "status store", "status nocturnal", "ready shop", "explain nocturnal",
                    "plan shop", "history nocturnal --epoch 2", "runs", "nodes", "report", "spec get"):
        for form in ("table", "json", "yaml"):
            done = group.ctl(*command.split(), "-o", form, check=False)
            assert done.returncode != 2, done.stderr
            assert_clean(done.stdout + done.stderr, f"{command} as {form}")
    for node in group.nodes.values():
        assert_clean(node.process.text(), f"the log of {node.name}")
    assert_clean("".join(outside.messages), "a message")


@pytest.mark.slow
def test_no_secret_anywhere_and_no_outside_text_on_the_port(tmp_path, world, outside):
    programs = tmp_path / "programs"
    with running_group(tmp_path / "group", world, lambda g: plant(g, outside, programs), inspect="300ms") as group:
        group.wait_for_level()
        group.apply_spec(extra=MORE % {"url": outside.url, "healthy": world.service_url(EAST)})
        group.adopt()
        group.adopt("shop")
        group.wait_for_health()
        outside.refuses_changes = True
        group.ctl("switchover", "nocturnal", "--to", WEST, "--reason", "INC-7: a drill", "--yes")
        group.ctl("run", "shop", "restore", "--yes")
        group.ctl("run", "shop", "tell", "--yes")

        # Each text is shown by the command that the port names in its place.
        runs = {run["runbook"]: f"runs {run['number']}" for run in group.ask("runs")["runs"]}
        wait_for_command(group, "history nocturnal --epoch 2", "route53")
        wait_for_command(group, "status shop", "kubernetes", "plugin", "s3")
        wait_for_command(group, runs["restore"], "program")
        wait_for_command(group, runs["tell"], "webhook")
        refusal, failure = "InvalidInput [see noctuactl history nocturnal --epoch 2]", "ended with status 3 [see "
        wait_for_port(group, refusal, f"{failure}noctuactl {runs['restore']}]", "INC-7: a drill",
                      "refused (403) [see noctuactl status shop]", "it ended with status 3 [see noctuactl status shop]",
                      "CodeOfTomorrow [see noctuactl status shop]", f"HTTP 400 [see noctuactl {runs['tell']}]")
        for node in group.nodes.values():
            events = read_events(node, (refusal, failure, "nocturnal.com A [see "))
            assert_clean(events, f"/events of {node.name}", OUTSIDE)
        wait_until(lambda: keys_of(group.ask("status")) in [keys_of(n.status()) for n in group.nodes.values()], 30,
                   "/status has the keys of noctuactl status")
        wait_until(lambda: any(OUTSIDE + "route53" in text for text in outside.messages), 30, "a page has the text")
        check_other_outputs(group, outside)

        # After a restart, the old texts come from the disk, and the nodes have no AWS keys any more.
        (programs / "expired").touch()
        for node in group.nodes.values():
            node.kill()
        group.start()
        wait_for_command(group, "status shop", "keys")
        wait_for_port(group, refusal, "credential_process /bin/sh: it ended with status 3 [see noctuactl status shop]")
        assert_clean(group.ctl("status", "shop", check=False).stdout, "status")
        for node in group.nodes.values():
            assert_clean(node.process.text(), f"the log of {node.name}")


@pytest.mark.slow
def test_no_text_of_a_replica_set_on_the_port(group, tmp_path):
    refusal = "not authorized on admin"
    with mongod.running(tmp_path / "set", "world-4.4", FIVE) as replica_set:
        for member in replica_set.members:
            member.do(denied="replSetReconfig")
        group.wait_for_level()
        group.apply_spec(extra=section(replica_set))
        wait_until(lambda: knows_all(group), 40, "the set is known")
        group.ctl("adopt", "nocturnal", "--yes", "--wait", "1", check=False)
        wait_until(lambda: refusal in json.dumps(group.ask("status", "nocturnal")), 30, "noctuactl shows the refusal")
        hosts = [f"{member.host} [see noctuactl status nocturnal]" for member in replica_set.members]

        def names_member(node):
            texts = {path: node.get(path)[1] for path in PATHS}
            for path, text in texts.items():
                assert_clean(text, f"{path} of {node.name}", refusal)
            return any(host in text for host in hosts for text in texts.values())

        for node in group.nodes.values():
            wait_until(lambda n=node: names_member(n), 30, "the port names the member that refuses")

"""Checks that see more than a health URL: a query of a real Prometheus, and certificates that end."""

import contextlib
import http.server
import ssl
import subprocess
import threading

import noctua
import pytest
from conftest import serve
from noctua import wait_until

pytestmark = pytest.mark.slow

EAST, WEST = noctua.REGIONS[:2]
PACE = "interval: 500ms, timeout: 450ms"


@contextlib.contextmanager
def serving(page, tls=None):
    """The port of a server that answers every GET with page()."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = page().encode()
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls is not None:
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


@pytest.fixture
def prometheus(tmp_path):
    """It scrapes `.counts`: by region, failed requests and all requests. The west is idle."""
    counts = {EAST: (1, 100), WEST: (0, 0)}

    def page():
        return "".join(f'failed{{region="{region}"}} {failed}\nrequests{{region="{region}"}} {requests}\n'
                       for region, (failed, requests) in counts.copy().items())

    with serving(page) as target:
        port, = noctua.free_ports(1)
        config = tmp_path / "prometheus.yml"
        config.write_text("global: {scrape_interval: 1s}\n"
                          "scrape_configs:\n"
                          f"  - {{job_name: app, static_configs: [{{targets: ['127.0.0.1:{target}']}}]}}\n")
        server = noctua.Process("prometheus", [
            *noctua.ENDS_WITH_US, "prometheus", f"--config.file={config}", f"--web.listen-address=127.0.0.1:{port}",
            f"--storage.tsdb.path={tmp_path / 'series'}"], tmp_path / "prometheus.log")
        server.url, server.counts = f"http://127.0.0.1:{port}", counts
        server.start()
        try:
            yield server
        finally:
            server.kill()


def with_checks(group, *checks):
    return group.spec_text().replace("    checks:\n", "    checks:\n" + "".join(f"      {c}\n" for c in checks))


def query_check(name, prometheus, query):
    return f"{name}: {{url: '{prometheus.url}', prometheus: {{query: '{query}', above: 0.2}}, {PACE}}}"


def wait_for_warnings(group, what, *ends):
    def holds():
        found = group.warnings(what)
        return len(found) == len(ends) and all(value.endswith(end) for value, end in zip(found, ends))

    wait_until(holds, 40, f"`ready` warns of {what}: {ends}")


def test_a_query_moves_the_service_to_an_idle_standby(bare_group, prometheus):
    group = bare_group
    group.wait_for_level()
    share = 'failed{region="$region"} / (requests{region=~"$region|a+b&c"} + 0)'
    serve(group, text=with_checks(group, query_check("errors", prometheus, share),
                                  query_check("typo", prometheus, "sum($region"),
                                  query_check("range", prometheus, 'up{region!="$region"}[1m]')))
    refused = "n1, n2, n3: Prometheus refuses the query"
    no_number = "n1, n2, n3: the query's result is no number"
    wait_for_warnings(group, "sources", f"typo of {EAST} is left out on {refused}", no_number, refused, no_number)
    assert group.service()["active"] == EAST

    prometheus.counts[EAST] = (40, 100)
    group.wait_for_active(WEST)
    group.wait_for_end()
    assert group.votes(EAST)["worst"]["code"] == "threshold"
    wait_for_warnings(group, "sources", refused, no_number,
                      f"errors of {WEST} is left out on n1, n2, n3: the query has no data", refused, no_number)

    # What a dead Prometheus said last neither keeps a region down nor up.
    prometheus.kill()
    wait_for_warnings(group, "sources", *["n1, n2, n3: Prometheus doesn't answer"] * 6)
    group.wait_for_health()
    group.world.region(WEST, "refuse")
    group.wait_for_active(EAST)
    group.wait_for_end()


def tls_server(group, name, days):
    """A server whose certificate is its own authority: NAME.pem in the group's directory."""
    key, certificate = group.directory / f"{name}.key", group.directory / f"{name}.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-keyout", key, "-out", certificate, "-days", str(days), "-subj", "/CN=127.0.0.1",
                    "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True, timeout=60)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    return serving(lambda: "ok", tls)


def test_ready_warns_of_a_certificate_that_ends_within_a_week(bare_group):
    group = bare_group
    group.wait_for_level()
    with tls_server(group, "soon", 6) as soon, tls_server(group, "later", 8) as later:
        authorities = group.directory / "ca.pem"
        authorities.write_text("".join((group.directory / f"{name}.pem").read_text() for name in ("soon", "later")))
        urls = f"{{{EAST}: 'https://127.0.0.1:{later}/', {WEST}: 'https://127.0.0.1:{soon}/'}}"
        serve(group, text=with_checks(group, f"web: {{url: {urls}, ca: {authorities}}}"))
        warning, = wait_until(lambda: group.warnings("check certificate"), 20, "the warning")
        assert warning.startswith(f"check web of {WEST}: a certificate of the server expires in 5d")
        wait_until(lambda: group.ctl("ready", "nocturnal", check=False).returncode == 0, 20, "it is only a warning")

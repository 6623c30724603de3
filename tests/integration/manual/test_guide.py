"""What the guide shows is true: its screens, its growing spec, and its advice for a CDN."""

import contextlib
import http.server
import re
import sys
import threading

import balancers
import manual
import noctua
import pytest
import yaml
from conftest import running_group

sys.path.append(str(noctua.ROOT / "tests" / "manual"))

import shop  # noqa: E402

SHOWN = {name: block for page in manual.MANUAL for name, block in shop.SCREEN.findall(page.read_text())}


def words_of(block):
    """Times, numbers and the leader differ from run to run, and so do the places where lines are broken. Regions
    must come in the same order."""
    words = sorted(word for word in block.split() if word != "\\" and not re.search(r"\d", word))
    return words, re.findall("|".join(noctua.REGIONS), block)


@pytest.mark.slow
def test_the_screens_are_what_the_programs_print(tmp_path):
    printed = shop.play(tmp_path, lambda name, block: words_of(block) == words_of(SHOWN[name]))
    assert printed.keys() == SHOWN.keys()


def test_no_output_in_the_manual_is_written_by_hand_or_wider_than_a_terminal():
    assert sum(page.read_text().count("```console") for page in manual.MANUAL) == len(SHOWN) > 10
    assert not [line for block in SHOWN.values() for line in block.splitlines() if len(line) > shop.COLUMNS]


def test_the_steps_of_the_spec_add_up_to_the_whole():
    spec, *steps, whole = map(yaml.safe_load, manual.examples(manual.read("spec.md"), "yaml"))
    del steps[1]  # the lines for an own name server, with which tests/year runs this spec
    for step in steps:
        spec["services"]["shop"].update(step)
    assert spec == whole and len(steps) == 4


def test_no_page_for_users_needs_the_internals():
    pages = [page for page in manual.MANUAL if page.parent.name != "internals"]
    assert not [page.name for page in pages if "internals/" in page.read_text()]


class Origin(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.server.region.encode())

    def log_message(self, *_):
        pass


def start_origins(port, running):
    for region, address in balancers.IPV4.items():
        server = running.enter_context(http.server.HTTPServer((address, port), Origin))
        server.region = region
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        running.callback(server.shutdown)


def start_nginx(directory, port, location, running):
    temporary = "".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    config = directory / "nginx.conf"
    config.write_text(f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {temporary}"
                      f"server {{ listen 127.0.0.1:{port}; {location} }} }}")
    nginx = noctua.Process("nginx", ["nginx", "-p", directory, "-e", "stderr", "-c", config], directory / "nginx.log")
    nginx.start()
    running.callback(nginx.terminate)


def region_behind(port):
    with contextlib.suppress(OSError):
        return noctua.http_request(f"127.0.0.1:{port}", "GET", "/")[1]


@pytest.mark.slow
def test_nginx_as_a_cdn_follows_a_move(tmp_path):
    """nginx knows only the name that Noctua moves, and asks the world's name server for it."""
    location, = manual.examples(manual.read("fit.md"), "nginx")
    port, origin_port = noctua.free_ports(2)
    with contextlib.ExitStack() as running:
        running.enter_context(balancers.records_on_loopback())
        world = noctua.World(tmp_path / "world")
        world.records.write_text(world.records.read_text().replace('"TTL": 60', '"TTL": 2'))
        running.callback(world.start().process.terminate)
        group = running.enter_context(running_group(tmp_path / "group", world))
        group.apply_spec(group.spec_text().replace("type: A", "type: A\n          ttl: 2s"))
        group.adopt()
        group.wait_for_health()
        start_origins(origin_port, running)
        location = location.replace("127.0.0.1", world.addresses["dns"])
        start_nginx(tmp_path, port, location.replace("shop.go.example.com", f"{noctua.DOMAIN}:{origin_port}"), running)
        noctua.wait_until(lambda: region_behind(port) == shop.EAST, 20, "nginx serves from the home region")
        group.ctl("switchover", "nocturnal", "--yes", "--wait")
        noctua.wait_until(lambda: region_behind(port) == shop.WEST, 20, "nginx follows the move")

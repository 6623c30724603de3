"""A group moves records in a zone that takes signed dynamic updates. The name servers are real."""

import contextlib
import http.server
import json
import re
import select
import socket
import subprocess
import threading

import manual
import noctua
import pytest
from conftest import running_group
from name_servers import Bind, Key, Knot, program
from test_dns_in_force import switch_over, wait_for_row
from test_records import heal, wait_for_page, wait_for_peace

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("own_network")]

EAST, WEST = noctua.REGIONS[:2]
ZONE, SHOP, API, FENCE = "go.example.com", "shop.go.example.com", "api.go.example.com", "_noctua-nocturnal"
PRIMARY, SECONDARY, REPLACEMENT = "127.0.0.2", "127.0.0.3", "127.0.0.4"
SERVERS = {"ns1": PRIMARY, "ns2": SECONDARY}
AWKWARD = "it's \"`id`\" \\ $(touch pwned); é" + "x" * 300
RECORDS = ["shop CNAME east.example.net.", "api A 192.0.2.1", 'text TXT "east"', "*.any A 192.0.2.1"]
KEY = Key()


def own_zone(server=PRIMARY):
    return {"zone": ZONE, "server": server, "server_region": "eu-west-1", "key": "file:noctua.key", "records": {
        SHOP: {"cname": {EAST: "east.example.net", WEST: "west.example.net"}},
        API: {"type": "A", "values": {EAST: "192.0.2.1", WEST: ["192.0.2.2", "192.0.2.3"]}},
        f"*.any.{ZONE}": {"type": "A", "values": noctua.ADDRESSES},
        f"text.{ZONE}": {"type": "TXT", "values": {EAST: "east", WEST: AWKWARD}}}}


def describe(group, *zones, extra=""):
    text = re.sub(r"(?s)    dns:\n.*?(?=    policy:)", lambda _: f"    dns: {json.dumps(zones, ensure_ascii=False)}\n",
                  group.spec_text(extra=extra))
    return group.apply_spec(text)


def give_key(group, key):
    for node in group.nodes.values():
        key.write(node.directory / "secrets" / "new").rename(node.directory / "secrets" / "noctua.key")


def primary(directory, kind=Knot, address=PRIMARY, records=RECORDS, **options):
    return kind(directory, ZONE, address=address, port=53, records=records, **{"key": KEY, **options})


def region_at(server):
    """The region to which all records lead."""
    found = (server.query(SHOP, "CNAME"), server.query(API), server.query(f"a.any.{ZONE}"))
    return next((region for region, values in {
        EAST: (["east.example.net."], ["192.0.2.1"], ["192.0.2.1"]),
        WEST: (["west.example.net."], ["192.0.2.2", "192.0.2.3"], ["192.0.2.2"])}.items() if values == found), None)


def fence_at(server):
    return server.query(f"{FENCE}.{ZONE}", "TXT")


def doubts(group):
    return [row for row in group.ask("ready", "nocturnal", check=False)["rows"] if row["result"] != "pass"]


@contextlib.contextmanager
def web_server():
    """Answers at the addresses of both regions, which the test's own network gets. Yields the port."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(204)
            self.end_headers()

        def log_message(self, *arguments):
            pass

    subprocess.run([program("ip"), "address", "add", "192.0.2.1/24", "dev", "lo"], check=True)
    with http.server.ThreadingHTTPServer(("0.0.0.0", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def primary_of_the_manual(directory):
    """Knot with the manual's configuration and zone file, in which only addresses and paths differ."""
    def example(language, beginning):
        text = re.search(rf"^```{language}\n({re.escape(beginning)}.*?)^```", manual.read("topics/dns.md"),
                         re.M | re.S)[1]
        return text.replace("10.2.0.53", PRIMARY).replace("10.3.0.53", SECONDARY).replace("/etc/knot", str(directory))

    class OfManual(Knot):
        def configure(self):
            arguments = super().configure()
            (directory / "noctua.key").write_text(self.run("keymgr", "-t", "noctua", "hmac-sha256").stdout)
            self.key = Key(secret=re.search(r"secret: (\S+)", (directory / "noctua.key").read_text())[1])
            self.zone_file.write_text("\n".join(["$TTL 10", example("text", "@"), *RECORDS[1:], ""])
                                      .replace("east-lb.example.com", "east.example.net"))
            (directory / "knot.conf").write_text(
                f"server:\n  rundir: {directory}\n  udp-workers: 1\n  tcp-workers: 2\n  background-workers: 1\n"
                f"control:\n  listen: /proc/self/cwd/knot.sock\ndatabase:\n  storage: {directory}\n"
                f"template:\n  - id: default\n    file: {self.zone_file}\n" + example("text", "include:"))
            return arguments

    return primary(directory, OfManual)


def test_the_life_of_an_own_zone_without_aws(tmp_path, world, receiver):
    def without_aws(group):
        """Whatever a node would ask of AWS or of a metadata service reaches the socket `aws`."""
        url = f"http://127.0.0.1:{aws.getsockname()[1]}"
        group.environment = {"HOME": str(tmp_path), "AWS_ENDPOINT_URL": url, "AWS_EC2_METADATA_SERVICE_ENDPOINT": url}

    with contextlib.ExitStack() as stack:
        aws = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        first = stack.enter_context(primary_of_the_manual(tmp_path / "primary"))
        second = stack.enter_context(Knot(tmp_path / "secondary", ZONE, address=SECONDARY, port=53,
                                          primary=(PRIMARY, 53)))
        group = stack.enter_context(running_group(tmp_path / "group", world, without_aws, inspect="300ms",
                                                  rehearses=False, more=f"alarm: {{url: {receiver.url}/hook}}"))
        for node in group.nodes.values():
            (node.directory / "secrets" / "noctua.key").write_text((first.directory / "noctua.key").read_text())
        group.wait_for_level()
        public_url = f"    public_url: http://{API}:{stack.enter_context(web_server())}/\n"
        assert re.findall(r"warning: (\w+)", describe(group, own_zone(), extra=public_url).stderr) == ["confirm"]
        assert "warning" not in group.adopt().stdout.lower()
        assert fence_at(first) and region_at(first) == EAST
        group.wait_for_health()
        wait_for_row(group, "dns answers", "pass", f"leads to {EAST}")
        wait_for_row(group, "dns server", "pass", "eu-west-1")
        wait_for_row(group, "public url", "pass")
        noctua.wait_until(lambda: not doubts(group), 20, f"ready has no warning: {doubts(group)}")

        serial = first.serial()
        world.region(EAST, "refuse")
        group.wait_for_active(WEST)
        execution = group.wait_for_end()
        assert (execution["result"], region_at(first), first.serial()) == ("done", WEST, serial + 1)
        assert "differ" not in json.dumps(execution)
        assert first.records(API, "A")[0][1] == 10
        wait_for_row(group, "dns answers", "pass", f"leads to {WEST}")
        assert region_at(second) == WEST
        noctua.wait_until(lambda: group.ask("report")["outages"][0]["ended_at"], 20, "the outage ends")
        outage = group.ask("report")["outages"][0]
        assert (outage["verified"], outage["ttl_ms"]) == (True, 10000), outage
        world.region(EAST, "up")

        first.edit("delete api A", "add api 10 A 192.0.2.1", "add api 10 AAAA 2001:db8::1")
        wait_for_row(group, "record sets", "warning", f"{API} AAAA isn't in the spec")
        heal(group, wait_for_page(receiver, "records_elsewhere", f"records still point to {EAST}"))
        assert region_at(first) == WEST
        wait_for_peace(receiver)

        second.kill()
        with primary(tmp_path / "cut-off", address=SECONDARY):
            wait_for_row(group, "dns answers", "warning", f"leads to {EAST}", f"at ns2.{ZONE}")
            assert "ANSWERS ELSEWHERE" in group.ctl("status").stdout
        assert f"ns2.{ZONE} gives no answer" in switch_over(group, EAST)
        group.wait_for_health()
        assert region_at(first) == EAST
        wait_for_row(group, "dns answers", "warning", f"ns2.{ZONE}")

        script = group.ctl("plan", "nocturnal", "--shell").stdout
        group.ctl("release", "--service", "nocturnal", "--reason", "test", "--yes")
        group.wait_for_end()
        noctua.wait_until(lambda: fence_at(first) == [], 20, "the fence is gone")
        assert region_at(first) == EAST
        assert not select.select([aws], [], [], 0)[0], "a node has connected to AWS"
        assert not [line for node in group.nodes.values() for line in node.events() if "credentials" in line["event"]]

        (tmp_path / "move.sh").write_text(script)
        secrets = group.nodes["n1"].directory / "secrets"
        of_keymgr = (secrets / "noctua.key").read_text()
        comments = f"# {Key()}\n/* a key\n * of ours */ // key old\n"
        for key in [str(Key()), of_keymgr, *of_keymgr.split("\n", 1), f"\ufeff{first.key}\r\n",
                    str(first.key).replace("hmac-sha256", "HMAC-SHA256"),
                    comments + first.key.for_bind(), (comments + first.key.for_bind()).replace("\n", "\r")]:
            works = first.key.secret in key
            (secrets / "noctua.key").write_text(key)
            first.edit("delete api A", "add api 10 A 192.0.2.1")
            done = subprocess.run(["sh", "move.sh", "all"], cwd=tmp_path, capture_output=True, text=True, timeout=60,
                                  env={"PATH": "/usr/bin:/bin", "NOCTUA_SECRETS": secrets}, check=False)
            assert (done.returncode == 0, region_at(first)) == (works, WEST if works else EAST), done
        text = "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', first.query(f"text.{ZONE}", "TXT")[0]))
        unescaped = re.sub(r"\\(\d{3}|.)", lambda found: chr(int(found[1])) if found[1].isdigit() else found[1], text)
        assert unescaped.encode("latin-1").decode() == AWKWARD


@pytest.mark.skipif(not Bind.is_installed(), reason="BIND isn't installed")
def test_a_primary_that_refuses_and_is_replaced(tmp_path, world, receiver):
    """The service has a hosted zone too, which follows each move at once."""
    hosted = {"zone": noctua.ZONE, "records": {noctua.DOMAIN: {"type": "A", "values": noctua.ADDRESSES}}}
    without_rights = Key("reader")
    with contextlib.ExitStack() as stack:
        group = stack.enter_context(running_group(tmp_path / "group", world, inspect="300ms",
                                                  rehearses=False, more=f"alarm: {{url: {receiver.url}/hook}}"))
        group.wait_for_level()
        give_key(group, KEY)
        with primary(tmp_path / "early", prefix=noctua.at_offset("+1000s")) as early:
            describe(group, hosted, own_zone())
            group.ctl("adopt", "nocturnal", "--yes")
            noctua.wait_until(lambda: "clock" in json.dumps(group.execution()), 20, "the step names the clock")
            assert (early.serial(), fence_at(early)) == (1, [])

        old = stack.enter_context(primary(tmp_path / "old", Bind, other_keys=[without_rights]))
        assert group.wait_for_end()["result"] == "done"
        group.wait_for_health()
        wait_for_row(group, "dns answers", "warning", "only name server")
        serial, fence = old.serial(), fence_at(old)

        give_key(group, Key())
        wait_for_row(group, f"zone {ZONE}", "FAIL", "secret")
        wait_for_row(group, "reach", "FAIL", f"zone {ZONE}", "secret")
        give_key(group, without_rights)
        wait_for_row(group, "reach", "FAIL", f"zone {ZONE}", "lacks the right")
        wait_for_row(group, f"zone {ZONE}", "pass")

        world.region(EAST, "refuse")
        noctua.wait_until(lambda: world.dig() == [noctua.ADDRESSES[WEST]], 30, "the hosted zone follows")
        wait_for_page(receiver, "move_stopped", "lacks the right")
        assert (old.serial(), region_at(old)) == (serial, EAST)

        old.kill()
        group.ctl("release", "nocturnal", "--step", "dns-2", "--reason", "the primary is gone", "--yes")
        group.wait_for_end()
        assert len(group.detail()["debts"]) == 1
        give_key(group, KEY)
        new = stack.enter_context(primary(tmp_path / "new", address=REPLACEMENT,
                                          records=[*RECORDS, f"{FENCE} 60 TXT {fence[0]}"]))
        describe(group, hosted, own_zone(REPLACEMENT))
        group.ctl("repair", "nocturnal", "--yes", "--wait", "30")
        assert region_at(new) == WEST and not group.detail()["debts"]
        assert "void(" in new.journal()
        wait_for_row(group, "reach", "pass")

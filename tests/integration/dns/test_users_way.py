"""The user's whole way: the public name, every machine of a zone, rehearsed changes, signatures and views. The name
servers and the resolver are real."""

import contextlib
import fnmatch
import http.server
import json
import re
import subprocess
import tempfile
import threading
import time

import manual
import noctua
import pytest
import yaml
from conftest import running_group
from name_servers import Bind, Key, Knot, PowerDns, Unbound, program
from noctua import wait_until
from test_dns_in_force import switch_over, wait_for_row

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("own_network")]

EAST, WEST = noctua.REGIONS[:2]
AT = noctua.ADDRESSES
PARENT_ZONE, ZONE, SHOP, PUBLIC = "example.test", "go.example.test", "shop.go.example.test", "shop.example.test"
REHEARSAL = f"rehearsal._noctua-nocturnal.{ZONE}"
PRIMARY, SECONDARY, THIRD, PARENT, RESOLVER = (f"127.0.0.{n}" for n in (2, 3, 4, 9, 53))
SERVERS = {"ns1": PRIMARY, "ns2": SECONDARY}
KEY = Key()


class Scene(contextlib.ExitStack):
    """Starts the servers and the group of one test."""

    def __init__(self, folder, world):
        super().__init__()
        self.folder, self.world = folder, world

    def server(self, kind, address, zone=ZONE, **options):
        if not kind.is_installed():
            pytest.skip(f"{kind.PROGRAM} isn't installed")
        return self.enter_context(kind(self.folder / f"{kind.__name__}-{address}", zone, address=address, port=53,
                                       **{"key": KEY, **options}))

    def primary(self, kind=Knot, **options):
        return self.server(kind, PRIMARY, **{"records": [f"shop 2 A {AT[EAST]}"], "name_servers": SERVERS,
                                             "notify": [(SECONDARY, 53)], **options})

    def secondary(self, kind=Knot, address=SECONDARY):
        return self.server(kind, address, primary=(PRIMARY, 53))

    def parent(self, *records):
        """The parent zone, and the resolver of the nodes and the users."""
        delegation = [f"go NS {name}.go\n{name}.go A {address}" for name, address in SERVERS.items()]
        parent = self.server(Knot, PARENT, PARENT_ZONE, records=[*delegation, *records])
        zones = {PARENT_ZONE: [(PARENT, 53)], ZONE: [(PRIMARY, 53)]}
        return parent, self.enter_context(Unbound(self.folder / "resolver", zones, address=RESOLVER, port=53))

    def site(self):
        """Answers at the addresses of both regions. Returns the port."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response_only(204)
                self.end_headers()

        subprocess.run([program("ip"), "address", "add", f"{AT[EAST]}/24", "dev", "lo"], check=True)
        server = self.enter_context(http.server.ThreadingHTTPServer(("0.0.0.0", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(server.shutdown)
        return server.server_port

    def group(self, *zones, keys=None, extra="", **config):
        def use_resolver(group):
            (self.folder / "resolv.conf").write_text(f"nameserver {RESOLVER}\n")
            for node in group.nodes.values():
                node.wrapper = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"',
                                self.folder / "resolv.conf")
                for name, key in (keys or {"noctua.key": KEY}).items():
                    key.write(node.directory / "secrets" / name)

        group = self.enter_context(running_group(self.folder / "group", self.world, use_resolver,
                                                 **{"inspect": "500ms", **config}))
        group.wait_for_level()
        dns = f"    dns: {json.dumps(zones or [zone_entry()])}\n"
        group.apply_spec(re.sub(r"(?s)    dns:\n.*?(?=    policy:)", dns, group.spec_text(extra=extra)))
        group.adopt()
        group.wait_for_health()
        return group


@pytest.fixture
def scene(own_network, tmp_path, world):
    with Scene(tmp_path, world) as scene:
        yield scene


def zone_entry(key="noctua.key", values=AT):
    return {"zone": ZONE, "server": PRIMARY, "server_region": "eu-west-1", "key": f"file:{key}",
            "records": {SHOP: {"type": "A", "ttl": "2s", "values": values}}}


def promise(group):
    """The parts of the time until users are served, in ms; None for a part of unknown length."""
    found = wait_until(lambda: group.service()["served"], 20, "a failover could begin")
    return {part["part"]: part["ms"] for part in found["parts"]} | dict.fromkeys(found["on_top"])


def last_outage(group):
    return group.ask("report")["outages"][0]


def test_an_outage_is_verified_only_along_the_public_name(scene):
    scene.primary(), scene.secondary()
    parent, resolver = scene.parent("shop 1 CNAME east-lb", f"east-lb 1 A {AT[EAST]}")
    group = scene.group(extra=f"    public_url: {{url: 'http://{PUBLIC}:{scene.site()}/', record: {SHOP}}}\n")
    wait_for_row(group, "public name", "warning", f"leads to {EAST} through east-lb.{PARENT_ZONE}", f"CNAME of {SHOP}")

    scene.world.region(EAST, "refuse")
    group.wait_for_active(WEST)
    wait_until(lambda: f"{PUBLIC} leads to {EAST}, but {WEST} is active" in json.dumps(last_outage(group)), 30,
               "the report says why users aren't served")
    assert not last_outage(group)["ended_at"]

    parent.edit(f"add shop 3600 CNAME {SHOP}.")
    wait_until(lambda: last_outage(group)["ended_at"], 30, "the outage ends")
    assert last_outage(group)["verified"]
    wait_for_row(group, "public name", "pass", f"leads through {SHOP}")

    # The resolver now keeps the CNAME for an hour, and its users follow the next move all the same.
    scene.world.region(EAST, "up")
    group.wait_for_health()
    assert promise(group)["ttl"] == 2000
    switch_over(group, EAST)
    wait_until(lambda: resolver.query(PUBLIC) == [AT[EAST]], 20, "the resolver follows")


def test_ready_says_what_it_cannot_see_of_the_public_name(scene):
    scene.primary(), scene.secondary()
    parent, _ = scene.parent(f"shop 90 A {AT[EAST]}", "cdn 1 A 192.0.2.77")
    port = scene.site()
    group = scene.group(extra=f"    public_url: {{url: 'http://{PUBLIC}:{port}/', record: {SHOP}}}\n")
    wait_for_row(group, "public name", "warning", f"has the address of {EAST} itself")
    assert promise(group)["ttl"] > 60000

    text = group.ctl("spec", "get").stdout
    group.apply_spec(text.replace(PUBLIC, f"cdn.{PARENT_ZONE}").replace(f"record: {SHOP}", "record: none"))
    wait_for_row(group, "public name", "pass", f"can't see whether the origin is {SHOP}")
    group.apply_spec(text.replace(PUBLIC, f"missing.{PARENT_ZONE}"))
    wait_for_row(group, "public name", "warning", "gives no address")


def test_a_wildcard_does_not_prove_that_the_host_follows(scene):
    scene.primary(records=[f"shop 2 A {AT[EAST]}", f"* 2 A {AT[EAST]}"]), scene.secondary()
    scene.parent()
    entry = zone_entry()
    entry["records"] = {f"*.{ZONE}": entry["records"][SHOP]}
    group = scene.group(entry, extra=f"    public_url: http://{SHOP}:{scene.site()}/\n")
    wait_for_row(group, "public name", "pass", "unless it has a record of its own")
    scene.world.region(EAST, "refuse")
    group.wait_for_active(WEST)
    wait_until(lambda: f"{SHOP} leads to {EAST}, but {WEST} is active" in json.dumps(last_outage(group)), 30,
               "the report says why users aren't served")


@pytest.mark.parametrize("named_by", ["the zone", "the parent"])
def test_every_machine_of_the_zone_is_asked(scene, named_by):
    """A forgotten machine answers from a copy that it never renews."""
    second_address = [f"ns2 A {THIRD}"] * (named_by == "the zone")
    scene.primary(records=[f"shop 2 A {AT[EAST]}", *second_address]), scene.secondary()
    scene.server(Knot, THIRD, records=[f"shop 2 A {AT[EAST]}"])
    scene.parent(*["go NS old", f"old A {THIRD}"] * (named_by == "the parent"))
    machine = f"ns2.{ZONE} ({THIRD})" if second_address else f"old.{PARENT_ZONE}"
    group = scene.group()
    wait_for_row(group, "dns rehearsal", "warning", f"{machine} still lacked a change")
    assert promise(group)["dns"] is None
    switch_over(group, WEST)
    wait_for_row(group, "dns answers", "warning", f"leads to {EAST}", machine)
    assert "ANSWERS ELSEWHERE" in group.ctl("status", check=False).stdout


@pytest.mark.parametrize("first, second", [(Knot, PowerDns), (Bind, Knot), (PowerDns, Bind)])
def test_a_rehearsal_is_timed_and_release_removes_its_record(scene, first, second):
    primary, secondary = scene.primary(first), scene.secondary(second)
    group = scene.group()
    fence = primary.query(f"_noctua-nocturnal.{ZONE}", "TXT")
    wait_for_row(group, "dns rehearsal", "pass", "reached every name server within")
    value = primary.query(REHEARSAL, "TXT")
    wait_until(lambda: secondary.query(REHEARSAL, "TXT") not in (value, []), 30, "the next rehearsal")
    assert primary.query(f"_noctua-nocturnal.{ZONE}", "TXT") == fence

    group.ctl("release", "--service", "nocturnal", "--reason", "test", "--yes")
    wait_until(lambda: primary.query(REHEARSAL, "TXT") == [], 30, "the record is gone")


def test_the_manuals_filters_cover_every_record_that_noctua_adds(scene):
    """The tools aren't installed, so their patterns are matched here as their documentation says."""
    primary = scene.primary(name_servers=None, notify=())
    before = {line.split()[0] for line in transfer(primary)}
    wait_for_row(scene.group(), "dns rehearsal", "pass", "reached every name server within")
    added = {name.removesuffix(f".{ZONE}.") for name in {line.split()[0] for line in transfer(primary)} - before}

    section = manual.section(manual.read("topics/drift.md"), "Tools that own a whole zone")
    octodns, = yaml.safe_load(manual.examples(section, "yaml")[0])["processors"].values()
    expressions = [pattern[1:-1] for pattern in octodns["rejectlist"] if pattern.startswith("/")]
    globs = re.findall(r'IGNORE\("(.*)", "TXT"\)', section)
    assert len(added) == 2 and "records_exclusive" in section
    for name in added:
        assert any(re.search(expression, name) for expression in expressions), name
        assert any(fnmatch.fnmatch(name, glob) for glob in globs), name


def test_a_policy_may_forbid_the_rehearsal(scene):
    class Strict(Bind):
        def configure(self):
            arguments = super().configure()
            rules = f"grant noctua name {SHOP} A; grant noctua name _noctua-nocturnal.{ZONE} TXT;"
            arguments[-1].write_text(arguments[-1].read_text().replace("grant noctua zonesub ANY;", rules))
            return arguments

    scene.primary(Strict), scene.secondary()
    group = scene.group()
    wait_for_row(group, "dns rehearsal", "pass", "a policy forbids", REHEARSAL)
    assert "done" in switch_over(group, WEST)


def transfer(server):
    """The lines of the server's zone."""
    text = server.run("kdig", f"@{server.address}", ZONE, "AXFR").stdout
    return list(dict.fromkeys(re.findall(r"(?m)^[^;\n].*", text)))


def primary_of(scene, lines, address=PRIMARY, **options):
    primary = Knot(tempfile.mkdtemp(dir=scene.folder), ZONE, address=address, port=53, key=KEY, **options)
    primary.zone_file.write_text("\n".join(lines) + "\n")
    return scene.enter_context(primary)


def signed_beforehand(scene):
    """A primary that serves a signed zone without having its keys."""
    signer = scene.primary(signed=True)
    signed = transfer(signer)
    signer.kill()
    return primary_of(scene, signed, notify=[(SECONDARY, 53)])


def without_signatures(lines):
    return [line for line in lines if line.split()[3] not in ("RRSIG", "NSEC", "DNSKEY", "CDS", "CDNSKEY")]


def sign_by_job(scene, primary, lines):
    """Replaces the primary with one that has no keys, and serves these records with a job's signatures."""
    signer = primary_of(scene, without_signatures(lines), THIRD, signed=True)
    signed = transfer(signer)
    signer.kill(), primary.kill()
    return primary_of(scene, signed)


def elect_another(group):
    old = group.wait_for_leader()
    group.ctl("transfer-leader", group.followers()[0].name)
    group.wait_for_leader(besides=[old.name])


UNPROVEN = "its primary wasn't seen to sign a change"


def test_a_primary_that_signs_is_rehearsed_by_each_leader(scene):
    primary = scene.primary(signed=True)
    scene.secondary()
    group = scene.group()
    wait_for_row(group, "dns rehearsal", "pass", "reached every name server within")
    elect_another(group)
    wait_for_row(group, "dns rehearsal", "pass", "reached every name server within")
    assert "done" in switch_over(group, WEST)

    # Another server may lack the keys, although its copy of the zone has a new and valid signature.
    copy = primary_of(scene, transfer(primary), THIRD)
    serial = copy.serial()
    group.apply_spec(group.ctl("spec", "get").stdout.replace(PRIMARY, THIRD))
    wait_for_row(group, "dns rehearsal", "pass", UNPROVEN)
    elect_another(group)
    wait_for_row(group, "dns rehearsal", "pass", UNPROVEN)
    assert copy.serial() == serial


def test_a_zone_that_a_job_signs_is_not_rehearsed(scene):
    def leaves_alone(primary):
        signed = transfer(primary)
        wait_for_row(group, "dns rehearsal", "pass", UNPROVEN, "noctuactl adopt nocturnal")
        assert transfer(primary) == signed
        assert group.ctl("ready", "nocturnal", check=False).returncode == 0

    primary = scene.primary(name_servers=None, notify=())
    group = scene.group()
    wait_for_row(group, "dns rehearsal", "pass", "reached every name server within")
    # The job also signs the last rehearsal, which is seconds old. This leader knows that it was unsigned.
    lines = transfer(primary)
    primary = sign_by_job(scene, primary, lines)
    leaves_alone(primary)

    # A new leader finds that rehearsal with the job's signature, or finds none.
    for found in (lines, [line for line in lines if not line.startswith(REHEARSAL)]):
        primary = sign_by_job(scene, primary, found)
        elect_another(group)
        leaves_alone(primary)

    primary.kill()
    primary = primary_of(scene, lines, signed=True)
    group.adopt()
    wait_for_row(group, "dns rehearsal", "pass", "reached every name server within")

    # The primary has lost its keys since a rehearsal an hour ago, which it signed.
    an_hour_ago = f"{noctua.REHEARSAL}/{int(time.time() - 3600) * 1000}"
    lines = [re.sub(rf"{noctua.REHEARSAL}/\d+", an_hour_ago, line) for line in transfer(primary)]
    primary = sign_by_job(scene, primary, lines)
    elect_another(group)
    leaves_alone(primary)


def test_only_a_dead_region_is_left_if_the_primary_cannot_sign(scene):
    primary = signed_beforehand(scene)
    scene.secondary()
    group = scene.group()
    wait_for_row(group, "dns signatures", "FAIL", "doesn't sign changes")
    assert [row["what"] for row in group.ask("ready", "nocturnal", check=False)["rows"]
            if row["result"] == "FAIL"] == ["dns signatures"]
    for command in ("switchover", "failover"):
        refused = group.ctl(command, "nocturnal", "--to", WEST, "--yes", "--reason", "drill", check=False)
        assert refused.returncode != 0 and "DNSSEC" in refused.stdout + refused.stderr
    group.ctl("transfer-leader", group.followers()[0].name)
    group.wait_for_leader()
    time.sleep(1)  # the new leader finds that out with its first read, and doesn't wait for the second, 2 s later
    for _ in range(5):
        time.sleep(0.2)
        assert group.ctl("switchover", "nocturnal", "--to", WEST, "--dry-run", check=False).returncode != 0
    assert (primary.query(SHOP), primary.query(REHEARSAL, "TXT")) == ([AT[EAST]], [])

    scene.world.region(EAST, "refuse")
    wait_until(lambda: primary.query(SHOP) == [AT[WEST]], 30, "users of resolvers that don't validate are moved")
    assert "validating resolvers" in group.leader().wait_for_log("alarm", alarm="unsigned")[0]["detail"]


OUTSIDER, VIEW_KEYS = "127.0.0.77", {"inside": Key("inside"), "outside": Key("outside")}


def primary_with_views(scene, inside_clients, values):
    clients = {"inside": inside_clients, "outside": "any;"}

    class WithViews(Bind):
        def configure(self):
            arguments = super().configure()
            text = arguments[-1].read_text().split(f"zone {ZONE} ")[0]
            for view in VIEW_KEYS:
                (self.directory / view).write_text(self.zone_file.read_text().replace(AT[EAST], values[view][EAST]))
                text += (f'view {view} {{ match-clients {{ {clients[view]} }}; zone {ZONE} {{ type primary; '
                         f'file "{view}"; allow-update {{ key inside; key outside; }}; }}; }};\n')
            arguments[-1].write_text(text)
            return arguments

    return scene.primary(WithViews, key=VIEW_KEYS["inside"], other_keys=[VIEW_KEYS["outside"]], name_servers=None,
                         notify=())


def test_two_keys_that_reach_one_view_are_noticed(scene):
    primary_with_views(scene, f"!{OUTSIDER}; any;", dict.fromkeys(VIEW_KEYS, AT))
    group = scene.group(zone_entry("inside"), keys=VIEW_KEYS)
    dns = f"    dns: {json.dumps([zone_entry(view) for view in VIEW_KEYS])}\n"
    group.apply_spec(re.sub(r"(?s)    dns:\n.*?(?=    policy:)", dns, group.spec_text()))
    wait_for_row(group, "dns rehearsal", "warning", "reaches the same view as")


def test_two_views_follow_a_move(scene):
    outsider, keys = OUTSIDER, VIEW_KEYS
    values = {"inside": AT, "outside": {EAST: "198.51.100.1", WEST: "198.51.100.2"}}

    def answers():
        return [server.run("kdig", f"@{PRIMARY}", "-b", source, "+short", SHOP).stdout.strip()
                for source in ("127.0.0.1", outsider)]

    server = primary_with_views(scene, f"!key outside; key inside; !{outsider}; any;", values)
    group = scene.group(*(zone_entry(view, values[view]) for view in keys), keys=keys)
    wait_for_row(group, "dns rehearsal", "pass", f"{ZONE}@inside", "reached every name server")
    scene.world.region(EAST, "refuse")
    wait_until(lambda: answers() == [values[view][WEST] for view in keys], 30, "both views follow")
    wait_for_row(group, "dns rehearsal", "pass", f"{ZONE}@outside", "another view")
    wait_for_row(group, "dns answers", "pass", "another view")
    assert "PASS" in group.ctl("selftest", f"{ZONE}@inside", "--yes").stdout.upper()


def test_route_53_is_rehearsed_and_an_alias_counts_with_its_targets_ttl(scene):
    world, name = scene.world, f"shop.{noctua.DOMAIN}"
    targets = {region: {"name": f"{region}.{noctua.DOMAIN}", "zone_id": noctua.ZONE} for region in (EAST, WEST)}
    for region, target in targets.items():
        world.edit({"set": {"Name": target["name"], "Type": "A", "TTL": 3600, "Values": [AT[region]]}})
    for alias, target in ((name, targets[EAST]["name"]), (f"www.{noctua.DOMAIN}", name)):
        world.edit({"set": {"Name": alias, "Type": "A", "AliasTarget": {
            "HostedZoneId": noctua.ZONE, "DNSName": target, "EvaluateTargetHealth": False}}})
    url = f"http://www.{noctua.DOMAIN}:{scene.site()}/"
    group = scene.group({"zone": noctua.ZONE, "records": {name: {"alias": targets}}}, asks_dns=True,
                        extra=f"    public_url: {{url: '{url}', record: {name}}}\n")
    wait_for_row(group, "ttl", "warning", "3600s")
    wait_for_row(group, "public name", "pass", f"leads through {name}")
    wait_for_row(group, "dns rehearsal", "pass", "reached `inspect.name_server`")
    parts = promise(group)
    assert parts["ttl"] == 3600000 and parts["dns"] < 60000

    world.edit({"set": {"Name": f"www.{noctua.DOMAIN}", "Type": "A", "AliasTarget": {
        "HostedZoneId": noctua.ZONE, "DNSName": targets[EAST]["name"], "EvaluateTargetHealth": False}}})
    wait_for_row(group, "public name", "warning", f"leads to {EAST} through {targets[EAST]['name']}")

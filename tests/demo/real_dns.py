"""The site of `DNS=real make demo`, in which nothing is simulated.

A Knot primary takes Noctua's signed updates, and a Knot secondary copies the zone. Each serving region has an nginx.
A user, and the nodes' checks, find these web servers through Unbound. `Site` has the methods of its namesake in
simulated.py.
"""

import functools
import re
import shlex
import shutil

import balancers
import invariants
import name_servers
import namespace
import noctua
from common import DEAD, NEW, WITNESS, make_group, say, wait_for_users
from timeline import Follower, find, wall
from user import User
from web_server import Nginx

ZONE = "nocturnal.test"
HOST = f"www.{ZONE}"
URL = f"https://{HOST}/"
FENCE = f"_noctua-nocturnal.{ZONE}"
TTL_S = 5
WEB = balancers.IPV4
PRIMARY, SECONDARY = "127.0.3.53", "127.0.4.53"
DNS_PORT = 53
RECORDS = [f"www {TTL_S} A {WEB[DEAD]}", *(f"{region} 300 A {address}" for region, address in WEB.items())]
DNS_SECTION = f"""    dns:
      zone: {ZONE}
      server: {PRIMARY}
      server_region: {WITNESS}
      key: file:noctua.key
      records:
        {HOST}:
          type: A
          ttl: {TTL_S}s
          values: {{{DEAD}: [{WEB[DEAD]}], {NEW}: [{WEB[NEW]}]}}
"""


def version_of(server):
    done = server.run(server.PROGRAM, "-V")
    return re.search(r"\d+(\.\d+)+", done.stdout + done.stderr)[0]


class Site:
    LEDGER = "Knot's journal"
    ABOUT_ESTIMATE = "That estimate is for the slowest user, and allows for an election."
    victims = ("its web server",)
    has_latch = False

    def __init__(self, directory, variant, running):
        self.directory = directory
        namespace.use_own_resolver(directory)
        self.group = make_group(directory, variant, None)
        self.page = namespace.publish(self.group.nodes["n3"].http_port)
        say("Nothing is simulated. Everything runs in a network namespace that has only loopback.")
        self.primary, self.secondary = self.start_dns(running)
        self.ca = directory / "ca.pem"
        self.web_servers = self.start_web_servers(running)
        self.user = User(HOST, self.ca)
        self.answers = {name: Follower(functools.partial(server.query, HOST), 0.1)
                        for name, server in (("primary", self.primary), ("secondary", self.secondary))}

    def start_dns(self, running):
        primary = running.enter_context(name_servers.Knot(
            self.directory / "primary", ZONE, address=PRIMARY, port=DNS_PORT, records=RECORDS,
            name_servers={"ns1": PRIMARY, "ns2": SECONDARY}, notify=[(SECONDARY, DNS_PORT)]))
        secondary = running.enter_context(name_servers.Knot(
            self.directory / "secondary", ZONE, address=SECONDARY, port=DNS_PORT, primary=(PRIMARY, DNS_PORT)))
        resolver = running.enter_context(name_servers.Unbound(
            self.directory / "resolver", {ZONE: [(PRIMARY, DNS_PORT), (SECONDARY, DNS_PORT)]},
            address=namespace.RESOLVER, port=DNS_PORT))
        for node in self.group.nodes.values():
            primary.key.write(node.directory / "secrets" / "noctua.key")
        say(f"Name servers (Knot {version_of(primary)}): a primary {PRIMARY} in {WITNESS}, a secondary {SECONDARY}.")
        say(f"A resolver (Unbound {version_of(resolver)}): {resolver.address}.")
        return primary, secondary

    def start_web_servers(self, running):
        balancers.issue(self.directory, "ca", "ca.invalid", signed=False)
        balancers.issue(self.directory, "web", ZONE)
        for node in self.group.nodes.values():
            shutil.copy(self.ca, node.directory / "secrets")
        servers = {region: running.enter_context(Nginx(
            self.directory / region, address, region, self.directory / "web.pem")) for region, address in WEB.items()}
        say(f"Web servers (nginx {version_of(servers[DEAD])}): {WEB[DEAD]} in {DEAD}, {WEB[NEW]} in {NEW}.")
        return servers

    def spec(self, variant, confirm, extra):
        say(f"\nThe service has this record:\n{DNS_SECTION.rstrip()}")
        return f"""version: 1
regions: {{{DEAD}: {{}}, {NEW}: {{}}, {WITNESS}: {{role: witness}}}}
services:
  nocturnal:
    owner: platform
    mode: {variant.mode}
    home: {DEAD}
    targets: [{NEW}]
    public_url: {{url: "{URL}", ca: {self.ca.name}}}
    checks:
      web:
        url: https://$region.{ZONE}/
        ca: {self.ca.name}
        expect: 200
        match: Hello
        interval: 500ms
        timeout: 450ms
    policy: {{confirm: {confirm}, cooldown: 0s, max_moves: 16/1h}}
{DNS_SECTION}{extra}"""

    def finish_setup(self):
        wait_for_users(self.group, "served")

    def watch(self, watching):
        for follower in (self.user, *self.answers.values()):
            watching.enter_context(follower)
        noctua.wait_until(lambda: self.user.has_settled_in(DEAD), 20, f"{DEAD} serves the user")
        say(f"\nA user requests {URL} ten times a second, through the resolver: {self.user.requests[-1].outcome}")

    def kill(self, region):
        self.web_servers[region].kill()

    def revive(self, region):
        self.web_servers[region].start()

    def wait_for_move(self):
        noctua.wait_until(lambda: all(follower.first_saw([WEB[NEW]]) for follower in self.answers.values()), 60,
                          "both name servers have the new address")
        noctua.wait_until(lambda: self.user.has_settled_in(NEW), 30, f"{NEW} serves the user")
        for follower in (self.user, *self.answers.values()):
            follower.end()

    def rows(self, events, died_at):
        failed, served = self.user.outage(died_at)
        return [(failed[0].ended, "user", f"FAILS at {failed[0].address}: {failed[0].outcome}"),
                (wall(find(events, "accepted", subject="dns")), "DNS", "the primary took the signed update"),
                (wall(find(events, "done", subject="dns")), "done", "Noctua has read its change back"),
                *((follower.first_saw([WEB[NEW]]), "DNS", f"the {name} answers {WEB[NEW]}")
                  for name, follower in self.answers.items()),
                (served.ended, "user", f"SERVED AGAIN at {served.address}, which the resolver now answers: "
                                       f"{served.outcome}")]

    def fences(self):
        """The fence after each change in the primary's journal. Fails if a step came twice or out of order."""
        journal = self.primary.journal()
        added = [re.search(rf'^{FENCE}\.\s.*"(.+)"', change.partition(";; Added")[2], re.M)
                 for change in journal.split(";; Changes between")[1:] if noctua.REHEARSAL not in change]
        assert added and all(added), f"Knot's journal has no change, or one without a fence:\n{journal}"
        fences = [fence[1] for fence in added]
        order = [invariants.parse_fence(fence) for fence in fences]
        assert order == sorted(set(order)), f"the fences don't rise: {fences}"
        return fences

    def check_answer(self, region):
        noctua.wait_until(lambda: self.primary.query(HOST) == self.secondary.query(HOST) == [WEB[region]], 20,
                          f"both name servers answer {WEB[region]}")

    def report(self, died_at, region):
        """What the user has seen. This region must serve the user now; with None, no region must."""
        failed, served = self.user.outage(died_at)
        assert (served.region if served else None) == region, f"after the outage, the user got {served}"
        words = f"The user: {len(failed)} requests failed, from {failed[0].ended - died_at:.1f} s after the death"
        if served:
            say(f"{words}. Served again after {served.ended - died_at:.1f} s, by {region}.")
            say(f"A resolver keeps an answer for the record's TTL, so other users may wait up to {TTL_S} s longer.")
        else:
            say(f"{words} until now.")

    def show_user(self, region):
        def expected():
            request = self.user.request()
            return request.region == (region or "") and request

        wait_for_users(self.group, "served" if region else "not-served")
        request = noctua.wait_until(expected, 30, f"{region or 'no region'} serves the user")
        say(f"\nA user opens {URL}")
        say(f"  the resolver says: {HOST} is {request.address}")
        say(f"  {request.address} answers: {request.outcome}")

    def hints(self, serving):
        variables = {"NOCTUA_ENDPOINTS": ",".join(node.api for node in self.group.nodes.values()),
                     "NOCTUA_TLS": self.group.user("alice"), "CURL_CA_BUNDLE": self.ca}
        enter = namespace.write_entrance(self.directory, variables, [noctua.NOCTUACTL.parent, noctua.NOCTUAD.parent])
        if serving == DEAD:
            moves = [f"noctuactl switchover nocturnal --to {NEW} --wait"]
        else:
            moves = [f"nginx -p {DEAD} -e stderr -c nginx.conf &    # {DEAD} comes back",
                     "noctuad --config group/n1/noctuad.yaml >>group/n1/noctuad.log 2>&1 &"]
            moves.append(f"noctuactl switchover nocturnal --to {DEAD} --wait" if serving
                         else f"noctuactl failover nocturnal --to {NEW} --reason demo --wait")
        return [f"{self.page}    # the web page, in your browser",
                f"{shlex.quote(str(enter))}    # in another terminal: a shell in the namespace, for all that follows",
                f"curl {URL}", f"dig {HOST}", f"dig @{PRIMARY} {ZONE} axfr",
                "noctuactl status; noctuactl ready nocturnal", *moves]

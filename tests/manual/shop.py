"""Plays the life of the guide's shop on real nodes, and yields the screens that the manual shows.

The spec is that of docs/spec.md, with the test world's addresses. The world plays Route 53, Kubernetes and
MongoDB, and a shell script plays Patroni. All timers have their defaults, so the story takes about two minutes.
"""

import contextlib
import fcntl
import json
import os
import pty
import re
import struct
import subprocess
import termios
import unittest.mock
from typing import NamedTuple

import balancers
import manual
import noctua
import pymongo
import yaml

EAST, WEST, WITNESS = noctua.REGIONS
HOST = "www.example.com"
COLUMNS = 80
# A screen in a page: the comment with its name, and the block below it.
SCREEN = re.compile(r"^<!-- screen: (\w+) -->\n```console\n(.*?)^```$", re.M | re.S)
# As long as the addresses that they replace, so that tables stay aligned.
MEMBERS = ("db-east-1:27017", "db-west-1:27017", "db-euro-1:27017")

PATRONI = """#!/bin/sh
cd {}
case $1 in
status) cat "$2" ;;
promote) sleep 2; echo '{{"role": "primary", "position": 8, "followers": []}}' >"$NOCTUA_TO" ;;
esac
"""


class Screen(NamedTuple):
    """`words` appear in the output once the group has reached the wanted state. Only the lines from the first that
    matches `begin` to the line before `end` are shown."""

    name: str
    command: str
    words: str
    begin: str = ""
    end: str = ""


class Shop:
    def __init__(self, directory, running):
        running.enter_context(unittest.mock.patch.object(noctua, "DOMAIN", "example.com"))
        self.directory = directory
        self.world = noctua.World(directory / "world", noctua.REGIONS,
                                  ("--kubernetes=prod", "--mongo", "rs0:4.4:3", "--mongo-fresh"))
        self.world.records.write_text(json.dumps({noctua.ZONE: [
            {"Name": f"{HOST}.", "Type": "A", "TTL": 10, "Values": [balancers.IPV4[EAST]]}]}))
        running.callback(self.world.start().process.terminate)
        for region, replicas in ((EAST, 10), (WEST, 2)):
            self.world.kubernetes(region, object="deployments/shop/web", create={"replicas": replicas}, ready_ms=4000)
        self.fronts = running.enter_context(balancers.Balancers(directory / "balancers", self.world.service_url))
        for listener in self.fronts.listeners:
            self.fronts.certificates[listener.address, HOST] = self.fronts.issue("shop", noctua.DOMAIN)
        self.group = self.make_group()
        running.callback(self.group.end)
        self.group.start().wait_for_everybody().wait_for_level()
        self.group.ctl("transfer-leader", "n2", check=False)

    def make_group(self):
        program = self.directory / "programs" / "patroni"
        program.parent.mkdir(mode=0o755)
        program.write_text(PATRONI.format(self.directory))
        program.chmod(0o755)
        self.set_primary(EAST, WEST)
        witness = self.world.addresses["regions"][WITNESS]["http"]
        more = (f"programs: {program.parent}\ncontrol: ['{witness}', '{self.world.addresses['sts']}']\n"
                f"alarm: {{url: '{self.world.service_url(WITNESS)}'}}")
        group = noctua.Group(self.directory / "group", self.world, cluster="prod")
        group.make(heartbeat="150ms", election="1500ms", inspect="2s", asks_dns=True, rehearses=False, more=more)
        self.fronts.give_ca(group)
        return group

    def set_primary(self, primary, standby):
        (self.directory / primary).write_text(json.dumps({"role": "primary", "position": 9, "followers": [standby]}))
        (self.directory / standby).write_text(json.dumps({"role": "standby", "position": 9}))

    def spec(self):
        spec = yaml.safe_load(manual.examples(manual.read("spec.md"), "yaml")[-1])
        shop = spec["services"]["shop"]
        shop["mode"] = "auto"
        del shop["policy"]["confirm"]  # the manual's screens show the default
        shop["checks"]["api"]["url"] = {region: self.world.service_url(region) for region in (EAST, WEST)}
        shop["dns"]["records"][HOST] = {"ttl": "10s", "type": "A",
                                        "values": {region: [balancers.IPV4[region]] for region in (EAST, WEST)}}
        shop["public_url"] = yaml.safe_load(self.fronts.public_url(HOST))
        return spec

    def apply(self, spec):
        self.group.apply_spec(yaml.safe_dump(spec, sort_keys=False))

    def type(self, command):
        """Returns what a terminal shows, with the manual's addresses in place of the world's."""
        screen, terminal = pty.openpty()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 24, COLUMNS, 0, 0))
        environment = {**os.environ, "TERM": "dumb", "NOCTUA_TLS": str(self.group.user("alice")),
                       "NOCTUA_ENDPOINTS": ",".join(node.api for node in self.group.nodes.values())}
        shown = b""
        with subprocess.Popen([noctua.NOCTUACTL, *command.split()], env=environment, stdin=subprocess.DEVNULL,
                              stdout=terminal, stderr=terminal), open(screen, "rb", buffering=0) as output:
            os.close(terminal)
            with contextlib.suppress(OSError):  # reading fails at the end
                while piece := output.read(4096):
                    shown += piece
        text = shown.decode().replace("\r", "").replace(f":{self.fronts.port}", "")
        for address, name in zip(self.world.addresses["mongo"]["members"], MEMBERS):
            text = text.replace(address, name)
        return text.replace(self.world.service_url(EAST), f"https://{HOST}/health")

    def capture(self, screen):
        """Returns the block for the manual, or None if the group hasn't reached the screen's state."""
        text = self.type(screen.command)
        self.last_output = text
        begin = re.search(f"^{screen.begin}", text, re.M)
        if not begin or not re.search(screen.words, " ".join(text.split())):
            return None
        shown = text[begin.start():]
        end = screen.end and re.search(f"^{screen.end}", shown, re.M)
        lines = [f"$ noctuactl {screen.command}", *["..."] * (begin.start() > 0),
                 *(shown[:end.start()] if end else shown).splitlines(), *["..."] * bool(end)]
        return "".join(line.rstrip() + "\n" for line in lines)


def watch_a_replica_set(shop):
    hosts = shop.world.addresses["mongo"]["members"]
    members = [{"_id": i, "host": host, "tags": {"region": noctua.REGIONS[i]}, "priority": 3 - i}
               for i, host in enumerate(hosts)]
    with pymongo.MongoClient(hosts[0], directConnection=True) as client:
        client.admin.command("replSetInitiate", {"_id": "rs0", "members": members,
                                                 "settings": {"electionTimeoutMillis": 2000}})
    mongo = {"uri": f"mongodb://{','.join(hosts)}/?replicaSet=rs0", "write_check": "shop.noctua"}
    shop.apply({**shop.spec(), "services": {"shop": {"home": EAST, "mongo": mongo}}})
    yield Screen("mongo", "status shop", r"in us-east-1; w:majority write.*writes/s.*SECONDARY.*SECONDARY", "Replica")


def live_a_calm_day(shop):
    shop.apply(shop.spec())
    shop.group.adopt("shop")
    yield Screen("ready", "ready shop", "^WHAT.*dns answers.*public url.*could be moved")
    yield Screen("calm", "status", "All is well")
    yield Screen("nodes", "nodes", r"(2/2.*){3}")
    yield Screen("plan", "plan shop", r"2 -> 11")
    yield Screen("interruption", "switchover shop --dry-run", "Interruption", "Interruption", "Gates")
    yield Screen("verdicts", "status shop", "(up up up up -.*){2}Users are served", "REGION", "DATABASE")
    yield Screen("databases", "status shop", r"primary \d.* standby \d", "DATABASE", "CAPACITY")
    yield Screen("capacity", "capacity shop", "11")


def run_a_runbook(shop):
    spec = shop.spec()
    runbooks = yaml.safe_load(manual.examples(manual.read("topics/runbooks.md"), "yaml")[0])["runbooks"]
    runbooks["restart-web"][-1]["http"] = shop.world.service_url(EAST)
    spec["services"]["shop"]["runbooks"].update(runbooks)
    shop.apply(spec)
    shop.group.ctl("run", "shop", "restart-web", "--reason", "INC-4711", "--yes")
    number = shop.group.ask("runs")["runs"][0]["number"]
    yield Screen("run", f"runs {number}", "Has the team been told")
    shop.group.ctl("runs", "abort", number, "--reason", "only an example")


def lose_a_region(shop):
    shop.world.region(EAST, "hang")
    shop.group.nodes["n1"].kill()
    (shop.directory / EAST).unlink()
    yield Screen("countdown", "status", r"moves to us-west-2 in [12]\ds.*nodes 2/3")
    shop.group.wait_for_active(WEST, 90, "shop")
    shop.group.wait_for_end(name="shop")
    yield Screen("history", "history shop", "failover auto")
    yield Screen("report", "report shop --since 30d", "move 2 to us-west-2", "", r"\nSERVICE +RUNBOOK")


def lose_the_other_region(shop):
    shop.set_primary(WEST, EAST)
    shop.world.region(EAST, "up")
    shop.group.nodes["n1"].start()
    shop.group.wait_for_health(60, "shop")
    noctua.wait_until(lambda: shop.group.votes(EAST, "shop").get("standing") == "well", 90, "us-east-1 is well")
    shop.world.region(WEST, "status:503")
    noctua.wait_until(lambda: shop.group.ask("history")["blocked"], 120, "the failover is blocked")
    yield Screen("blocked", "explain shop", "cooldown")


def try_the_standby(shop):
    shop.apply(shop.spec())
    shop.group.adopt("shop")
    noctua.wait_until(lambda: shop.group.ctl("capacity", "shop", "--try", "--dry-run", check=False).returncode == 0
                      and shop.group.detail("shop")["capacity"][0]["wanted"] == 11, 60, "a try may begin")
    yield Screen("try", "capacity shop --try --yes", "tries us-west-2")
    yield Screen("tried", "capacity shop", r"us-west-2 2 2 .*passed on(?!.*still raised)")


# Each story has its own shop.
STORIES = [(watch_a_replica_set, live_a_calm_day, run_a_runbook, lose_a_region, lose_the_other_region),
           (try_the_standby,)]


def play(directory, accepts=lambda name, block: True):
    """Returns each screen's block by its name. A command is repeated until `accepts` is content with its block."""
    blocks = {}
    for number, chapters in enumerate(STORIES):
        with contextlib.ExitStack() as running:
            (directory / str(number)).mkdir()
            shop = Shop(directory / str(number), running)
            for chapter in chapters:
                for screen in chapter(shop):
                    blocks[screen.name] = wait_for_block(shop, screen, accepts)
    return blocks


def wait_for_block(shop, screen, accepts):
    def accepted():
        block = shop.capture(screen)
        return block and accepts(screen.name, block) and block

    try:
        return noctua.wait_until(accepted, 60, screen.name)
    except noctua.TimedOut:
        raise AssertionError(f"The screen '{screen.name}' isn't as expected. If the program is right, run "
                             f"`make reference`. It has printed:\n{shop.last_output}") from None

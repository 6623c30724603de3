"""Real Redis servers and Sentinels on loopback, and the program `redis` with a pair of such servers."""

import contextlib
import json
import os
import re
import shutil
import subprocess

import noctua
import pytest
from processes import ENDS_WITH_US, PATIENCE, Process, free_ports, wait_until

EAST, WEST, _ = noctua.REGIONS
PROGRAM = noctua.ROOT / "deploy" / "redis" / "redis"
PASSWORD = "password"
WITH_PASSWORD = f"requirepass {PASSWORD}\nmasterauth {PASSWORD}\n"
DURABLE = "appendonly yes\nappendfsync always\n"
ALL_KEYS = "warnings switchover_obstacle"


class Server(Process):
    """`options` follow the file on the command line. With `certificate`, the server speaks only TLS."""

    def __init__(self, directory, settings, options=(), certificate=None):
        directory.mkdir(parents=True)
        self.port, = free_ports(1)
        self.folder, self.file = directory, directory / "etc" / "redis.conf"
        self.tls = ["--tls", "--cacert", certificate] if certificate else []
        self.login = {"REDISCLI_AUTH": PASSWORD} if "requirepass" in settings else {}
        listens = f"port {self.port}\n"
        if certificate:
            listens = (f"port 0\ntls-port {self.port}\ntls-cert-file {certificate}\ntls-ca-cert-file {certificate}\n"
                       f"tls-key-file {certificate.with_suffix('.key')}\n")
            self.tls += ["--cert", certificate, "--key", certificate.with_suffix(".key")]
        self.file.parent.mkdir()
        self.file.write_text(f"bind 127.0.0.1\n{listens}dir {directory}\n{settings}")
        super().__init__(directory.name, [*ENDS_WITH_US, "redis-server", self.file, *options], directory / "log")

    def ask(self, *command):
        return subprocess.run(["redis-cli", "-p", str(self.port), *self.tls, *map(str, command)], text=True,
                              env={**os.environ, **self.login}, capture_output=True, timeout=30 * PATIENCE,
                              check=False).stdout.strip()

    def info(self, section="replication"):
        return dict(re.findall(r"(?m)^(\w+):(.*)$", self.ask("INFO", section)))

    def setting(self, name):
        return self.ask("CONFIG", "GET", name).partition("\n")[2]

    def set(self, name, value):
        assert self.ask("CONFIG", "SET", name, value) == "OK"

    def start(self):
        super().start()
        wait_until(lambda: self.ask("PING") == "PONG", 30, f"{self.name} answers")

    def restart(self):
        """Redis refuses to end while it writes its first append-only file, as it does after a full copy."""
        def is_writing():
            info = self.info("persistence")
            return "1" in (info.get("aof_rewrite_in_progress"), info.get("aof_rewrite_scheduled"))

        wait_until(lambda: not is_writing(), 30, f"{self.name} has written its file")
        self.terminate(30)
        self.start()

    def add(self, row):
        """Writes with a script, because old versions let scripts pass a stop."""
        return self.ask("EVAL", "return redis.call('sadd', KEYS[1], ARGV[1])", 1, "rows", row) == "1"

    def rows(self):
        return set(map(int, self.ask("SMEMBERS", "rows").split()))

    def takes_writes(self):
        return self.ask("INCR", "writes").isdigit()

    def follows(self, primary):
        info = self.info()
        return (info.get("master_port"), info.get("master_link_status")) == (str(primary.port), "up")

    def wait_to_follow(self, primary):
        """Until writes stream: after a full copy, that begins with the replica's first acknowledgement."""
        beat = wait_until(lambda: re.fullmatch(r"\d+", primary.ask("INCR", "beat")), 30, "the primary writes")[0]
        wait_until(lambda: self.follows(primary) and self.ask("GET", "beat") == beat, 30,
                   f"{self.name} follows {primary.name}")

    def wait_to_be_turned_away(self, primary):
        """Until this replica has tried to log in, or has copied the primary's data after all."""
        refusals = self.text().count("Unable to AUTH")
        wait_until(lambda: self.follows(primary) or self.text().count("Unable to AUTH") > refusals, 30,
                   f"{self.name} tries to follow {primary.name}")

    def cut_off(self, primary):
        """This replica gets no more writes until mend_link."""
        self.set("masterauth", "wrong")
        primary.ask("CLIENT", "KILL", "TYPE", "replica")

    def mend_link(self):
        self.set("masterauth", PASSWORD)

    @contextlib.contextmanager
    def file_unwritable(self):
        """Permissions don't bind root, so the file's folder is taken away."""
        away = self.file.parent.rename(self.folder / "away")
        yield
        away.rename(self.file.parent)

    def is_guarded(self):
        return "noctua-guard" in self.setting("masteruser") + self.setting("masterauth") + self.file.read_text()

    def promotions(self):
        return self.text().count("MASTER MODE enabled")

    def calls(self, command):
        """Since the server's start."""
        return int(re.match(r"calls=(\d+)", self.info("commandstats").get(f"cmdstat_{command}", "calls=0"))[1])


class Pair:
    """The west's server follows the east's by a line in its file. `both`, `east` and `west` are the files' other lines,
    and `own` has the program's settings. `stack` ends the servers."""

    def __init__(self, directory, stack, both=DURABLE + WITH_PASSWORD, east="", west="", own="", certificate=None):
        if not shutil.which("redis-server"):
            pytest.skip("no redis-server (Debian: redis-server)")
        self.directory, self.stack, self.both = directory, stack, f"repl-diskless-sync-delay 0\n{both}"
        self.east = self.run_server("east", self.both + east, certificate=certificate)
        self.replicaof = f"replicaof 127.0.0.1 {self.east.port}\n"
        self.west = self.run_server("west", self.both + self.replicaof + west, certificate=certificate)
        self.addresses = f"[servers]\n{EAST} = 127.0.0.1:{self.east.port}\n{WEST} = 127.0.0.1:{self.west.port}\n"
        (directory / "password").write_text(f"{PASSWORD}\n")
        own = own or "password = password\n" * ("requirepass" in both)
        self.file = directory / "redis.conf"
        self.file.write_text(f"[settings]\ncatch_up = {round(5 * PATIENCE)}\n{own}{self.addresses}")
        self.west.wait_to_follow(self.east)

    def run_server(self, name, settings, **more):
        server = Server(self.directory / name, settings, **more)
        self.stack.callback(server.kill)
        server.start()
        return server

    def run_sentinel(self, more=""):
        """It watches the east's server, and knows the west's."""
        sentinel = self.run_server("sentinel", f"sentinel monitor shop 127.0.0.1 {self.east.port} 1\n"
                                   f"sentinel auth-pass shop {PASSWORD}\n{more}", options=["--sentinel"])
        wait_until(lambda: self.west.ask("PUBSUB", "NUMSUB", "__sentinel__:hello").endswith("\n1")
                   and "role-reported\nslave" in sentinel.ask("SENTINEL", "REPLICAS", "shop"), 30, "Sentinel watches")
        return sentinel

    def begin(self, *words, active="", kind="", **environment):
        environment = {"PATH": os.environ["PATH"], "NOCTUA_TO": active, "NOCTUA_MOVE_KIND": kind, **environment}
        return subprocess.Popen([*ENDS_WITH_US, PROGRAM, "--config", self.file, *words], env=environment, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, *words, status=0, **more):
        with self.begin(*words, **more) as process:
            output = process.communicate(timeout=90 * PATIENCE)[0]
        assert process.returncode == status, output
        return output

    def move(self, kind, to, status=0):
        return self.run("promote", active=to, kind=kind, status=status)

    def read(self, region, keys=""):
        return json.loads(self.run("status", region, NOCTUA_KEYS=keys))

    def findings(self, region, keys=ALL_KEYS):
        """The obstacles and warnings of a reading. Noctua shows only the beginning of a long obstacle."""
        reading = self.read(region, keys)
        assert all(len(reading.get(key, "")) <= 190 for key in ("obstacle", "switchover_obstacle")), reading
        return {key: " ".join(reading[key]) if key == "warnings" else reading[key]
                for key in ("obstacle", "switchover_obstacle", "warnings") if reading.get(key)}


@contextlib.contextmanager
def running(directory, **settings):
    with contextlib.ExitStack() as stack:
        yield Pair(directory, stack, **settings)

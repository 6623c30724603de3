"""Replica sets on loopback, for tests: of real MongoDB servers, and of the test world.

The servers: NOCTUA_MONGOD=path[:path], and no others. Without it the tests that need one are
skipped, with the reason.
"""

import contextlib
import ctypes
import itertools
import os
import shutil
import signal
import socket
import sys
from pathlib import Path

import noctua
import pytest

try:
    import pymongo
    import pymongo.errors
except ImportError:
    pymongo = None

SET = "rs0"
ROUND_TRIP_MS = 70  # as between two regions of one continent
DEFAULT_HEARTBEAT_MS = 2000


def speaks_to_36():
    """Whether the product's libmongoc does: from 1.28 on (Debian 13) servers have to be 4.0 or newer."""
    with contextlib.suppress(OSError):
        return ctypes.CDLL("libmongoc-1.0.so.0").mongoc_get_minor_version() < 28
    return False


def programs():
    """By version, "3.6" first."""
    by_version = {}
    for path in [Path(p) for p in os.environ.get("NOCTUA_MONGOD", "").split(":") if p]:
        digits = path.name.removeprefix("mongod-").split(".")
        by_version[".".join(digits[:2]) if len(digits) > 1 else path.name] = path
    return by_version


VERSIONS = list(programs()) or ["none"]
# What the test world plays is judged by the same scripts.
ALL = ["world-3.6", "world-4.4", *VERSIONS]


def program(version):
    if pymongo is None:
        pytest.skip("no pymongo (Debian: python3-pymongo)")
    if version == "none":
        pytest.skip("no mongod: set NOCTUA_MONGOD=path[:path]")
    if version == "3.6" and not speaks_to_36():
        pytest.skip("this libmongoc speaks to no MongoDB 3.6")
    path = programs()[version]
    assert os.access(path, os.X_OK), f"NOCTUA_MONGOD: {path} is no program"
    return path


class Member:
    proxy = None

    def __init__(self, mongod, directory, port, arguments, connection):
        directory.mkdir(parents=True)
        self.directory = directory
        self.connection = connection
        self.port = port
        self.host = f"127.0.0.1:{port}"
        options = ["--replSet", SET, "--port", port, "--bind_ip", "127.0.0.1", "--nounixsocket",
                   "--dbpath", directory, "--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "16"]
        # The server ends at SIGHUP, so it gets a process group of its own. It must stay in our session: Linux gives
        # each session an equal share of a busy processor, so five servers would starve the nodes and the writers.
        self.process = noctua.Process(f"mongod {port}", [mongod, *options, *arguments],
                                      directory.parent / f"{port}.log", own_group=True)

    def move_far_away(self):
        """The config names a proxy that delays all traffic. The test's own commands still go straight to `port`."""
        [port] = noctua.free_ports(1)
        self.host = f"127.0.0.1:{port}"
        self.proxy = noctua.Process(
            f"proxy {port}", [*noctua.ENDS_WITH_US, sys.executable, noctua.ROOT / "tests" / "support" / "distance.py",
                              port, self.port, ROUND_TRIP_MS], self.directory.parent / f"{self.port}-proxy.log")

    def start(self):
        def proxy_listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", int(self.host.split(":")[1]))) == 0

        if self.proxy is not None and not self.proxy.running():
            self.proxy.start()
            # A server finds itself in its config by connecting to each name there, once.
            noctua.wait_until(proxy_listens, 30, f"{self.proxy.name} listens")
        self.process.start()

    def start_and_wait(self):
        def answers():
            with contextlib.suppress(pymongo.errors.PyMongoError):
                return self.command("isMaster")

        self.start()
        noctua.wait_until(answers, 60, f"{self.host} answers")

    def empty(self):
        """Empties the data directory of a server that has ended."""
        shutil.rmtree(self.directory)
        self.directory.mkdir()

    def client(self, **login):
        return pymongo.MongoClient("127.0.0.1", self.port, directConnection=True,
                                   serverSelectionTimeoutMS=5000, **self.connection, **login)

    def command(self, *command, login=None, **more):
        with self.client(**(login or {})) as client:
            return client.admin.command(*command, **more)

    def says_writable(self, login=None):
        try:
            return self.command("isMaster", login=login)["ismaster"]
        except pymongo.errors.PyMongoError:
            return False

    def kill(self):
        self.process.kill()
        if self.proxy is not None:
            self.proxy.kill()

    def stop(self):
        self.process.signal(signal.SIGSTOP)

    def resume(self):
        self.process.signal(signal.SIGCONT)

    def lag(self, behind):
        """It answers, and applies nothing any more, until `behind` is False."""
        with self.client() as client:
            if behind:
                client.admin.command("fsync", lock=True)
            else:
                client.admin.command("fsyncUnlock")

    def end(self):
        """Its log is kept, its data isn't: 300 MB of journal each."""
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


class WorldMember(Member):
    """A process of the test world's set (tests/world/README.md)."""

    def __init__(self, world, number):
        self.world = world
        self.number = number
        self.host = world.addresses["mongo"]["members"][number]
        self.port = int(self.host.split(":")[1])
        self.connection = {}

    def do(self, **change):
        self.world.control("POST", f"/mongo/{self.number}", change)

    def start(self):
        self.do(fate="start")

    def kill(self):
        self.do(fate="kill")

    def stop(self):
        self.do(fate="stop")

    def resume(self):
        self.do(fate="continue")

    def lag(self, behind):
        self.do(apply_delay_ms=-1 if behind else 0)

    def end(self):
        pass


class ReplicaSet:
    """Members tagged with these regions; the first has the highest priority. `far`: a round trip to a real member
    takes ROUND_TRIP_MS, and so does one between the test world's members of two regions. `first_port` gives the
    test world's members fixed ports."""

    def __init__(self, directory, version, regions, key=None, election_ms=2000, arguments=(),
                 connection=None, priorities=None, arbiters=(), far=False, first_port=None):
        self.directory = Path(directory)
        self.login = None
        self.far = far
        self.others = []
        arguments = list(arguments)
        self.directory.mkdir(parents=True)
        if key is not None:
            file = self.directory / "key"
            file.write_text(key)
            file.chmod(0o600)
            arguments += ["--keyFile", file]
        self.regions = regions
        self.election_ms = election_ms
        self.priorities = priorities or [2] + [1] * (len(regions) - 1)
        self.arbiters = arbiters  # of which regions; they carry no tags
        self.world = None
        if version.startswith("world-"):
            release = version.removeprefix("world-")
            if release == "3.6" and not speaks_to_36():
                release = "4.0"  # the same rules by another name
            ports = ("--mongo-port", first_port) if first_port else ()
            self.world = noctua.World(self.directory / "world", arguments=(
                "--mongo", f"{SET}:{release}:{len(regions)}", "--mongo-fresh", *ports)).start()
            self.members = [WorldMember(self.world, i) for i in range(len(regions))]
            for (i, one), (j, other) in itertools.combinations(enumerate(regions), 2):
                if far and one != other:
                    self.delay(i, j, ROUND_TRIP_MS)
            return
        mongod = self.program = program(version)
        ports = noctua.free_ports(len(regions))
        self.members = [Member(mongod, self.directory / str(port), port, arguments, connection or {})
                        for port in ports]
        for member in self.members if far else []:
            member.move_far_away()

    def delay(self, one, other, round_trip_ms):
        """Between two members of the test world."""
        self.world.control("POST", "/mongo/links",
                           {"from": one, "to": other, "delay_ms": round_trip_ms // 2, "both": True})

    @property
    def uri(self):
        return f"mongodb://{','.join(m.host for m in self.members)}/?replicaSet={SET}"

    def config(self):
        settings = {"electionTimeoutMillis": self.election_ms}
        # A real primary hears from a member in initial sync only through heartbeats. If those are a whole election
        # timeout apart, the primary sometimes declares a healthy member down, and may step down.
        if self.world is None and self.election_ms <= DEFAULT_HEARTBEAT_MS:
            settings["heartbeatIntervalMillis"] = self.election_ms // 2
        return {"_id": SET, "settings": settings,
                "members": [{"_id": i, "host": m.host, "arbiterOnly": True}
                            if self.regions[i] in self.arbiters else
                            {"_id": i, "host": m.host, "tags": {"region": self.regions[i]},
                             "priority": self.priorities[i]}
                            for i, m in enumerate(self.members)]}

    def start(self):
        for member in self.members if self.world is None else []:
            member.start()

        def initiated():
            try:
                self.members[0].command("replSetInitiate", self.config())
                return True
            except pymongo.errors.OperationFailure as error:
                return error.code == 23  # it was taken, and the answer lost
            except pymongo.errors.PyMongoError:
                return False

        noctua.wait_until(initiated, 30, "the set is initiated")
        noctua.wait_until(self.members[0].says_writable, 40, "a primary")
        return self

    def add_server(self, arguments=(), command=None):
        """Starts a server that no config names, and ends it with the set. `command` changes its command line."""
        port = noctua.free_ports(1)[0]
        server = Member(self.program, self.directory / str(port), port, arguments, {})
        if command is not None:
            server.process.arguments = command(server)
        self.others.append(server)
        server.start_and_wait()
        return server

    def add_standalone(self):
        return self.add_server(command=lambda s: [a for a in s.process.arguments if a not in ("--replSet", SET)])

    def add_mongos(self):
        """This set is its config server."""
        return self.add_server(command=lambda server: [
            str(self.program.resolve().with_name("mongos")), "--port", str(server.port),
            "--bind_ip", "127.0.0.1", "--nounixsocket", "--configdb", f"{SET}/{self.members[0].host}"])

    def primary(self, besides=()):
        return next((m for m in self.members
                     if m not in besides and m.says_writable(self.login)), None)

    def add_user(self, name, password, role, login=None):
        """The first one, by the localhost exception, administers; the others come from it."""
        def added():
            try:
                self.members[0].command("createUser", name, pwd=password, roles=[role], login=login)
                return True
            except pymongo.errors.OperationFailure as error:
                assert error.code in (211, 11000, 51003), error  # its keys aren't ready yet; known
                return error.code != 211

        noctua.wait_until(added, 20, f"user {name}")

    def end(self):
        for member in self.members + self.others:
            member.end()
        if self.world is not None:
            self.world.process.terminate()


@contextlib.contextmanager
def running(directory, version, regions, **options):
    replica_set = ReplicaSet(directory, version, regions, **options)
    try:
        yield replica_set.start()
    finally:
        replica_set.end()

"""The program `redis` with real servers, which have TLS, ports of their own, and a user for Noctua."""

import contextlib
import json
import os
import shutil
import subprocess
import threading

import noctua
import pytest
from noctua import wait_until
from processes import ENDS_WITH_US, Process

EAST, WEST, _ = noctua.REGIONS
PROGRAM = noctua.ROOT / "deploy" / "redis" / "redis"
needs_redis = pytest.mark.skipif(not shutil.which("redis-server"), reason="needs redis-server")


class Server(Process):
    def __init__(self, directory, port, more=""):
        self.port, self.tls = port, directory / "tls.pem"
        (folder := directory / str(port)).mkdir()
        (folder / "redis.conf").write_text(
            f"bind 127.0.0.1\nport 0\ntls-port {port}\ntls-replication yes\ntls-auth-clients no\ndir {folder}\n"
            f"tls-cert-file {self.tls}\ntls-key-file {directory}/tls.key\ntls-ca-cert-file {self.tls}\nappendonly yes\n"
            f"requirepass own\nmasterauth own\nuser noctua on >p#ss ~* &* +@all\nrepl-diskless-sync-delay 0\n{more}")
        super().__init__("Redis", [*ENDS_WITH_US, "redis-server", folder / "redis.conf"], folder / "log")

    def client(self, *words):
        return ["redis-cli", "--tls", "--cacert", self.tls, "-h", "127.0.0.1", "-p", str(self.port), "-a", "own",
                "--no-auth-warning", *words]

    def ask(self, *words):
        done = subprocess.run(self.client(*words), text=True, capture_output=True, check=False, timeout=30)
        return done.stdout.strip()

    def boot(self):
        self.start()
        wait_until(lambda: self.ask("PING") == "PONG", 30, "Redis answers")

    def add(self, row):
        return self.ask("EVAL", "return redis.call('sadd', KEYS[1], ARGV[1])", "1", "rows", str(row)) == "1"

    def rows(self):
        return set(map(int, self.ask("SMEMBERS", "rows").split()))


class Pair:
    def __init__(self, directory):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=redis", "-keyout", "tls.key", "-out", "tls.pem"],
                       cwd=directory, capture_output=True, check=True)
        first, second = noctua.free_ports(2)
        self.east, self.west = Server(directory, first), Server(directory, second, f"replicaof 127.0.0.1 {first}\n")
        (directory / "password").write_bytes(b"\xef\xbb\xbfp#ss\r\n")
        self.file = directory / "redis.conf"
        self.file.write_text("[settings]\nuser = noctua\npassword = password\ntls = yes\nca = tls.pem\ncatch_up = 2\n"
                             f"[servers]\n{EAST} = 127.0.0.1:{first}\n{WEST} = 127.0.0.1:{second}\n")

    def run(self, *words, active="", kind="", status=0, **environment):
        environment.update(PATH=os.environ["PATH"], NOCTUA_TO=active, NOCTUA_MOVE_KIND=kind)
        done = subprocess.run([PROGRAM, "--config", self.file, *words], text=True, capture_output=True, check=False,
                              timeout=90, env=environment)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def read(self, region, **environment):
        return json.loads(self.run("status", region, **environment))

    def wait_for_follower(self, region):
        wait_until(lambda: self.read(region).get("followers"), 30, f"{region} has a follower")


@pytest.fixture
def pair(tmp_path):
    pair = Pair(tmp_path)
    with contextlib.ExitStack() as stack:
        for server in (pair.east, pair.west):
            stack.callback(server.kill)
            server.boot()
        pair.wait_for_follower(EAST)
        yield pair


@needs_redis
@pytest.mark.slow
def test_a_drill_loses_no_write(pair):
    acknowledged, is_over = set(), threading.Event()

    def write():
        for row in range(10 ** 6):
            if any(server.add(row) for server in (pair.east, pair.west)):
                acknowledged.add(row)
            if is_over.is_set():
                return

    (writer := threading.Thread(target=write, daemon=True)).start()
    for region in (WEST, EAST):
        wait_until(lambda count=len(acknowledged): len(acknowledged) > count + 10, 30, "the client writes")
        assert "is told to follow" in pair.run("promote", active=region, kind="switchover")
        pair.wait_for_follower(region)
    is_over.set()
    writer.join()
    assert acknowledged <= pair.east.rows() and not pair.west.add(-1)


@needs_redis
@pytest.mark.slow
def test_a_switchover_to_a_replica_that_lacks_writes_is_refused(pair):
    pair.west.ask("CONFIG", "SET", "masterauth", "wrong")
    pair.east.ask("CLIENT", "KILL", "TYPE", "replica")
    assert pair.east.add(1)
    assert f"{EAST} stays the primary" in pair.run("promote", active=WEST, kind="switchover", status=1)
    assert pair.east.add(2) and not pair.west.add(3)


@needs_redis
def test_a_refused_promotion_leaves_the_old_primary_writable(pair):
    for server in (pair.east, pair.west):
        server.ask("ACL", "SETUSER", "noctua", "-replicaof")
    assert "NOPERM" in pair.run("promote", active=WEST, kind="switchover", status=1)
    assert pair.east.add(1)
    assert "is the primary" in pair.run("promote", active=EAST, kind="undo")


@needs_redis
def test_a_failover_warns_if_a_restart_would_undo_it(pair):
    pair.east.kill()
    pair.west.ask("ACL", "SETUSER", "noctua", "-config|rewrite")
    assert "RESTART WOULD ERASE" in pair.run("promote", active=WEST, kind="failover", status=1)
    assert pair.west.add(1)


@needs_redis
@pytest.mark.slow
def test_the_undo_of_a_killed_switchover_keeps_the_new_writes(pair):
    pair.east.ask("CONFIG", "SET", "min-replicas-to-write", "1000")
    wait_until(lambda: pair.read(EAST)["position"] == pair.read(WEST)["position"], 30, "the replica has caught up")
    pair.west.ask("REPLICAOF", "NO", "ONE")
    assert pair.west.add(1)
    assert "is told to follow" in pair.run("promote", active=EAST, kind="undo")
    assert pair.east.add(2) and pair.east.rows() == {1, 2}


@needs_redis
@pytest.mark.slow
def test_a_failover_and_the_way_back(pair):
    pair.east.kill()
    assert "may still take writes" in pair.run("promote", active=WEST, kind="failover")
    pair.west.terminate(30)
    for server in (pair.east, pair.west):
        server.boot()
    assert pair.east.add(1) and pair.west.add(2)
    assert "both are primaries" in pair.run("promote", active=EAST, kind="switchover", status=1)
    assert "--rdb" in pair.run("stop", active=WEST)
    assert not pair.east.add(3) and pair.east.rows() == {1}
    assert "nothing was changed" in pair.run("follow", active=EAST, status=1)
    pair.run("follow", active=WEST)
    pair.run("promote", active=EAST, kind="switchover")
    assert pair.east.rows() == {2} and pair.east.add(4)


@needs_redis
def test_the_set_up_is_examined_only_for_a_node_that_asks(pair):
    def warnings(region):
        return " ".join(pair.read(region, NOCTUA_KEYS="role warnings")["warnings"])

    assert "warnings" not in pair.read(EAST) and warnings(EAST) == warnings(WEST) == ""
    pair.west.ask("CONFIG", "SET", "min-replicas-to-write", "1", "replica-read-only", "no", "maxmemory", "1")
    assert all(word in warnings(WEST) for word in ("min-replicas-to-write", "replica-read-only", "maxmemory"))
    with subprocess.Popen(pair.east.client("SUBSCRIBE", "__sentinel__:hello"), stdout=subprocess.DEVNULL) as sentinel:
        try:
            wait_until(lambda: "Sentinel" in warnings(EAST), 20, "the Sentinel is found")
        finally:
            sentinel.kill()


@pytest.mark.parametrize("text, words", [
    ("[servers]\na = h:1\n", "with two regions"), ("[servers]\na = h:1\nb = h:1\n", "the same server"),
    ("[servers]\na = redis://h\nb = h:1\n", "write a = HOST:6379"),
    ("[settings]\ntls = maybe\n[servers]\na = h:1\nb = h:2\n", "tls is yes or no")])
def test_a_wrong_file_is_explained(tmp_path, text, words):
    (tmp_path / "redis.conf").write_text(text)
    done = subprocess.run([PROGRAM, "--config", tmp_path / "redis.conf", "status", "c"], text=True,
                          capture_output=True, check=False)
    assert done.returncode == 1 and words in done.stderr

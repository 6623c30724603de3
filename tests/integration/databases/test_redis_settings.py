"""The program `redis` handles a server's setting, or names it as an obstacle. It checks its own file when it starts."""

import os
import shutil
import subprocess

import pytest
import redis_servers
from noctua import wait_until
from redis_servers import DURABLE, EAST, PROGRAM, WEST, WITH_PASSWORD

slow = pytest.mark.slow


def make_certificate(directory, name="tls"):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=redis", "-keyout", f"{name}.key", "-out", f"{name}.pem"],
                   cwd=directory, capture_output=True, check=True)
    return directory / f"{name}.pem"


def switch_over(pair):
    assert pair.findings(EAST) == pair.findings(WEST) == {}
    assert "is told to follow" in pair.move("switchover", WEST)
    pair.east.wait_to_follow(pair.west)
    assert not pair.east.add(1)


def fail_to_save(server):
    (server.folder / "dump.rdb").unlink(missing_ok=True)
    (server.folder / "dump.rdb").mkdir()
    server.ask("BGSAVE")
    wait_until(lambda: server.info("persistence")["rdb_last_bgsave_status"] == "err", 30, "the snapshot fails")


# --- settings that a move handles


@slow
def test_a_primary_that_needs_a_replica_takes_writes_without_the_dead_region(tmp_path):
    with redis_servers.running(tmp_path, both=DURABLE + WITH_PASSWORD + "min-replicas-to-write 1\n") as pair:
        east, west = pair.east, pair.west
        switch_over(pair)
        assert east.setting("min-replicas-to-write") == west.setting("min-replicas-to-write") == "1"
        west.kill()
        pair.move("failover", EAST)
        east.restart()
        assert east.takes_writes() and "lowered from 1" in pair.findings(EAST)["warnings"]
        west.start()
        pair.run("follow", active=EAST)
        assert east.setting("min-replicas-to-write") == west.setting("min-replicas-to-write") == "1"
        assert pair.findings(EAST) == pair.findings(WEST) == {}


def test_a_primary_whose_rule_for_replicas_is_off_is_stopped(tmp_path):
    with redis_servers.running(tmp_path, east="min-replicas-max-lag 0\nmin-replicas-to-write 2\n") as pair:
        assert pair.findings(EAST) == {}
        pair.west.cut_off(pair.east)
        assert pair.east.add(1)
        pair.move("failover", WEST)
        assert not pair.east.add(2) and pair.read(EAST)["role"] == "changing"
        pair.move("undo", EAST)
        assert pair.east.add(3)
        assert [pair.east.setting(f"min-replicas-{name}") for name in ("max-lag", "to-write")] == ["0", "2"]


@pytest.mark.parametrize("west", ["masterauth password\n", "masteruser copier\nmasterauth \"two\\nlines\"\n"],
                         ids=["a password", "a user"])
def test_an_old_primary_without_masterauth_follows(tmp_path, west):
    """A wrapper of redis-cli notes its arguments."""
    both = 'requirepass password\nuser copier on ">two\\nlines" +psync +replconf +ping\n'
    client = tmp_path / "bin" / "redis-cli"
    client.parent.mkdir()
    client.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/arguments\nexec {shutil.which("redis-cli")} "$@"\n')
    client.chmod(0o755)
    with redis_servers.running(tmp_path, both=both, west=west) as pair:
        assert pair.findings(EAST) == {}
        pair.run("promote", active=WEST, kind="switchover", PATH=f"{client.parent}:/usr/bin")
        pair.east.wait_to_follow(pair.west)
    arguments = (tmp_path / "arguments").read_text()
    assert "masterauth" in arguments and "password" not in arguments and "lines" not in arguments


def test_an_old_primary_becomes_a_read_only_replica(tmp_path):
    with redis_servers.running(tmp_path, both=WITH_PASSWORD + "replica-read-only no\n") as pair:
        switch_over(pair)


def test_an_old_primary_follows_with_tls(tmp_path):
    own = "password = password\ntls = yes\nca = tls.pem\ncertificate = tls.pem\nkey = tls.key\n"
    with redis_servers.running(tmp_path, west="tls-replication yes\n", own=own,
                               certificate=make_certificate(tmp_path)) as pair:
        switch_over(pair)


@pytest.mark.parametrize("policy", ["allkeys-lru", "noeviction"])
def test_a_promoted_server_has_room_for_its_data(tmp_path, policy):
    with redis_servers.running(tmp_path, west=f"maxmemory 4mb\nmaxmemory-policy {policy}\n") as pair:
        pair.east.ask("EVAL", "for i = 1, 100 do redis.call('setrange', i, 80000, 'x') end", 0)
        pair.west.wait_to_follow(pair.east)
        keys = int(pair.west.ask("DBSIZE"))
        assert pair.findings(WEST).keys() == {"warnings"} and "will raise it" in pair.findings(WEST)["warnings"]
        pair.east.kill()
        pair.move("failover", WEST)
        assert pair.west.add(1) and int(pair.west.ask("DBSIZE")) == keys + 1 > 100


def test_drills_dont_enlarge_a_full_cache(tmp_path):
    with redis_servers.running(tmp_path, both="maxmemory 4mb\nmaxmemory-policy allkeys-lru\n") as pair:
        pair.east.ask("EVAL", "for i = 1, 100 do redis.call('setrange', i, 80000, 'x') end", 0)
        pair.west.wait_to_follow(pair.east)
        pair.west.ask("EVAL", f"return '{'x' * 100000}'", 0)  # a replica's own memory takes it over the limit
        assert int(pair.west.info("memory")["used_memory"]) > 4 << 20
        switch_over(pair)
        assert pair.west.setting("maxmemory") == str(4 << 20)


def test_a_promoted_server_saves_its_data(tmp_path):
    with redis_servers.running(tmp_path, both='save ""\n') as pair:
        assert "restarts empty" in pair.findings(EAST)["warnings"]
        assert pair.findings(WEST).keys() == {"warnings"}
        pair.east.kill()
        pair.move("failover", WEST)
        assert pair.west.add(1)
        assert pair.west.setting("appendonly") == "no", "a full disk would then block writes"
        pair.west.restart()
        assert pair.west.rows() == {1}
        fail_to_save(pair.west)
        assert pair.west.add(2)


def test_a_standby_that_cannot_save_takes_writes_as_primary(tmp_path):
    with redis_servers.running(tmp_path, both="") as pair:
        pair.east.kill()
        fail_to_save(pair.west)
        assert pair.findings(WEST).keys() == {"warnings"} and "Mend its disk" in pair.findings(WEST)["warnings"]
        pair.move("failover", WEST)
        assert pair.west.add(1)


# --- obstacles


def test_a_server_without_a_file(tmp_path):
    with redis_servers.running(tmp_path) as pair:
        for server in (pair.east, pair.west):
            server.arguments.insert(-1, "--include")
            server.restart()
        pair.west.wait_to_follow(pair.east)
        assert pair.findings(EAST, keys="switchover_obstacle").keys() == {"switchover_obstacle"}
        assert pair.findings(EAST, keys="warnings").keys() == {"warnings"} and pair.findings(EAST, keys="") == {}
        assert "without a redis.conf" in pair.findings(WEST, keys="")["obstacle"]
        for kind in ("switchover", "failover"):
            pair.move(kind, WEST, status=1)
            assert pair.east.takes_writes() and not pair.west.takes_writes()


def test_a_member_of_a_cluster(own_network, tmp_path):
    """The cluster's own port isn't among the test's free ports."""
    with redis_servers.running(tmp_path, both="") as pair:
        member = pair.run_server("member", "cluster-enabled yes\n")
        pair.file.write_text(pair.addresses.replace(str(pair.west.port), str(member.port)))
        assert "Redis Cluster" in pair.findings(WEST, keys="")["obstacle"]
        assert "Redis Cluster" in pair.move("failover", WEST, status=1) and pair.east.takes_writes()


@slow
def test_redis_5_is_guarded_by_masterauth_alone(tmp_path):
    """A wrapper of redis-cli shows that version, and knows no masteruser."""
    client = tmp_path / "bin" / "redis-cli"
    client.parent.mkdir()
    client.write_text(f'#!/bin/bash\nset -o pipefail\n[[ "$*" != *masteruser* ]] || exit 1\n'
                      f'{shutil.which("redis-cli")} "$@" | '
                      "sed 's/^redis_version:.*/redis_version:5.0.14/; s/masteruser/unknown/'\n")
    client.chmod(0o755)
    path = f"{client.parent}:/usr/bin:/bin"
    with redis_servers.running(tmp_path, both=DURABLE + WITH_PASSWORD + "min-replicas-to-write 1\n") as pair:
        east, west = pair.east, pair.west
        reading = pair.run("status", WEST, PATH=path, NOCTUA_KEYS="switchover_obstacle")
        assert '"switchover_obstacle"' in reading and '"obstacle"' not in reading
        east.kill()
        pair.run("promote", active=WEST, kind="failover", PATH=path)
        assert west.add(1)
        east.start()
        west.ask("REPLICAOF", "127.0.0.1", east.port)
        west.wait_to_be_turned_away(east)
        for command in ("promote", "follow"):
            pair.run(command, active=WEST, PATH=path)
        assert east.rows() == {1} and not west.is_guarded() and west.setting("min-replicas-to-write") == "1"


@slow
@pytest.mark.real
@pytest.mark.skipif(not os.environ.get("NOCTUA_OLD_REDIS"), reason="no old Redis: see deploy/bootstrap/servers")
def test_a_version_whose_scripts_ignore_a_stop_blocks_only_a_switchover(tmp_path):
    with redis_servers.running(tmp_path) as pair:
        for server in (pair.east, pair.west):
            server.kill()
            server.arguments[-2] = os.environ["NOCTUA_OLD_REDIS"]
            (server.folder / "dump.rdb").unlink(missing_ok=True)
            server.start()
        pair.west.wait_to_follow(pair.east)
        for region in (EAST, WEST):
            assert pair.findings(region, keys="switchover_obstacle").keys() == {"switchover_obstacle"}
        assert "Lua scripts" in pair.move("switchover", WEST, status=1) and pair.east.add(1)
        pair.west.cut_off(pair.east)
        assert pair.east.add(2)
        pair.move("failover", WEST)
        pair.east.wait_to_be_turned_away(pair.west)
        assert pair.west.add(3) and not pair.east.add(4) and pair.east.rows() == {1, 2}
        pair.run("follow", active=WEST)
        assert pair.east.rows() == pair.west.rows()


# --- the program's file


@pytest.mark.parametrize("folder", ["redis", "nocturnal"])
def test_the_shipped_files_are_valid(tmp_path, folder):
    """No server is asked, because the region is unknown."""
    (tmp_path / "secrets").mkdir()
    (tmp_path / "secrets" / "redis").write_text("password\n")
    file = shutil.copy(PROGRAM.parents[1] / folder / "redis.conf", tmp_path)
    done = subprocess.run([PROGRAM, "--config", file, "status", "c"], text=True, capture_output=True, check=False)
    assert done.stderr == f"{file} has no server for c\n"


def test_quotes_and_comments_are_read_as_meant(tmp_path):
    with redis_servers.running(tmp_path, both=WITH_PASSWORD + "user a#b on >p#ss +@all\n") as pair:
        (tmp_path / "my # file").write_bytes(b"\xef\xbb\xbfp#ss \r\n \r\n")
        pair.file.write_text(f"""\ufeff; a comment\r
            [settings] # a comment
            user=a#b\t; it's a comment
            password = "my # file" # a "comment"
            ca = # none
            tls = 'no'
            [servers]
            {EAST} = '127.0.0.1:{pair.east.port}' ; a comment
            {WEST} = 127.0.0.1:{pair.west.port} #a comment""")
        assert pair.read(EAST)["followers"] == [WEST]


SERVERS = "[servers]\na = 127.0.0.1:1\nb = 127.0.0.1:2\n"
WRONG_FILES = {
    "[servers]\na = 127.0.0.1:1\n": "with two regions",
    "[servers]\na = 127.0.0.1:1\nb = 127.0.0.1:01\n": "the same server",
    "[servers]\na = redis://:SECRET@127.0.0.1:1\n": "line 2: write REGION = HOST:PORT",
    "[servers]\na = 127.0.0.1:65536\n": "line 2: write REGION = HOST:PORT, with a port from 1 to 65535",
    "[servers]\nredis://:SECRET@127.0.0.1:1/?db=0\n": "line 2: begin the line with a region's name",
    "[servers]\nSECRET = 127.0.0.1:1\nSECRET = 127.0.0.1:2\n": "line 3: an earlier line",
    "password = SECRET\n": "line 1: begin a section",
    "[settings]\n[SECRET]\n": "line 2: begin a section",
    "[settings]\npassword: SECRET\n": "line 2: write NAME = VALUE",
    "[settings]\nSECRET==\n": "line 2: [settings] takes only",
    "[settings]\npassword = 'SECRET\n": "line 2: end the value with the quote",
    '[settings]\npassword = "SECRET"SECRET\n': "line 2: end the value with the quote",
    "[settings]\npassword = SECRET\n": "line 2: the file of `password` can't be read",
    "[settings]\npassword = two-lines\n": "must have one line",
    "[settings]\npassword = empty\n": "must have one line",
    "[settings]\npassword = utf-16\n": "isn't UTF-8",
    "[settings]\npassword = pasted\n": "has an invisible character",
    "[settings]\nuser = noctua SECRET\n": "line 2: user is the name",
    f"[settings]\nuser = SECRET\n{SERVERS}": "no effect without `password`",
    "[settings]\ntls = SECRET\n": "line 2: tls is yes or no",
    "[settings]\ncatch_up = 3601\n": "from 0 to 3600",
    f"[settings]\nca = tls.pem\n{SERVERS}": "add `tls = yes`",
    f"[settings]\ntls = yes\nca = two-lines\n{SERVERS}": "`ca` must be",
    f"[settings]\ntls = yes\ncertificate = tls.pem\n{SERVERS}": "both `certificate` and `key`",
    f"[settings]\ntls = yes\ncertificate = tls.pem\nkey = other.key\n{SERVERS}": "a matching pair",
}


def test_a_wrong_file_is_explained_without_its_words(tmp_path):
    for name in ("tls", "other"):
        make_certificate(tmp_path, name)
    for name, data in {"two-lines": b"SECRET\nSECRET\n", "empty": b"", "utf-16": "SECRET".encode("utf-16"),
                       "pasted": "SECRET\u200b\n".encode()}.items():
        (tmp_path / name).write_bytes(data)
    file = tmp_path / "redis.conf"
    for text, words in WRONG_FILES.items():
        file.write_text(text)
        done = subprocess.run([PROGRAM, "--config", file, "status", "c"], text=True, capture_output=True, check=False)
        assert done.returncode == 1 and done.stderr.startswith(str(file)), (text, done.stderr)
        assert words in done.stderr and "SECRET" not in done.stdout + done.stderr, (text, done.stderr)

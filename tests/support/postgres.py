"""Real PostgreSQL: a Patroni cluster with its etcd in each serving region, and clients that count their rows.

The clusters need a network namespace without a way out, such as the fixture `own_network`."""

import contextlib
import glob
import itertools
import json
import pwd
import re
import shutil
import signal
import subprocess
import sys
import textwrap
import threading
import time
from pathlib import Path

import noctua
from processes import ENDS_WITH_US, Process, free_ports, wait_until

try:
    import psycopg2
except ImportError:
    psycopg2 = None

EAST, WEST = noctua.REGIONS[:2]
PROGRAM = noctua.ROOT / "deploy" / "patroni" / "patroni"
BINARIES = max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
START_S = 120
# Go's driver begins every transaction so, which overrides default_transaction_read_only.
AS_GO = "begin read write; set local synchronous_commit = off; insert into rows values (%s); commit"
SPEC = """    databases:
      ledger: {{program: patroni status{}}}
    before_switch: prepare-region
    runbooks:
      prepare-region: [{{run: patroni promote}}]
      stop-old-primary: [{{run: patroni stop, on_failure: stop}}]
      region-is-back: [{{run: patroni follow, on_failure: stop}}]
"""


def why_unavailable():
    if not (psycopg2 and BINARIES and shutil.which("patroni") and shutil.which("etcd")):
        return "no Patroni: run deploy/bootstrap/install demo-postgres"
    return None


def patroni_version():
    said = subprocess.run(["patroni", "--version"], text=True, capture_output=True, check=True).stdout
    return tuple(int(number) for number in re.findall(r"\d+", said))


def as_machine():
    """A command's wrapper. The command runs as the user postgres, with its caller's files. Killing the wrapper ends
    all of the command's processes at once, as a loss of power does."""
    user = pwd.getpwnam("postgres")
    return [*ENDS_WITH_US, "unshare", f"--map-user={user.pw_uid}", f"--map-group={user.pw_gid}", "--ipc", "--pid",
            "--kill-child", "--mount-proc"]


def connect(port, host="127.0.0.1"):
    connection = psycopg2.connect(host=host, port=port, user="postgres", sslmode="disable", connect_timeout=2,
                                  tcp_user_timeout=2000)
    connection.autocommit = True
    return connection


def query(port, statement, host="127.0.0.1"):
    """Returns the first column, or None if the server refuses."""
    with contextlib.suppress(psycopg2.Error), contextlib.closing(connect(port, host)) as connection:
        cursor = connection.cursor()
        cursor.execute(statement)
        return [row[0] for row in cursor.fetchall()] if cursor.description else []
    return None


def rebuild_commands(output, members):
    """Yields each member with each command that the output of `patroni follow` tells a person to type there."""
    blocks = re.findall(r"(?s)# \d\. ([^\n]*)\n(.*?)(?=# \d\.|(?<=start patroni)\n)", output)
    assert len(blocks) == 3, output
    for heading, lines in blocks:
        commands = re.split(r"(?<=patroni)\n", textwrap.dedent(lines).strip())
        yield from itertools.product(members if "each" in heading else members[:1], commands)


def run_on_member(command, directory):
    subprocess.run(["sh", "-ec", command.replace("/etc/patroni/config.yml", f"{directory}/patroni.yml")], check=True,
                   env={"PATH": "/usr/bin:/bin"}, timeout=60)


class Member:
    """A PostgreSQL server with its Patroni, whose API needs TLS, and for changes a login and a client certificate.
    Others reach the API and the server at `far_api` and `far_sql`."""

    def __init__(self, directory, region, name, etcd, round_trip_ms, wrapper):
        self.directory, self.region, self.member, self.etcd = directory, region, name, etcd
        self.directory.mkdir()
        self.api, self.sql = free_ports(2)
        self.far_api, self.far_sql = free_ports(2) if round_trip_ms else (self.api, self.sql)
        self.links = [Process("a link", [*ENDS_WITH_US, sys.executable, Path(__file__).with_name("distance.py"), far,
                                         near, round_trip_ms], self.directory / "links.log")
                      for far, near in [(self.far_api, self.api), (self.far_sql, self.sql)] if round_trip_ms]
        # With PGHOST, no connection can end up at the socket of the machine's own server.
        self.patroni = Process("Patroni", [*wrapper, *as_machine(), "patroni", self.directory / "patroni.yml"],
                               self.directory / "patroni.log",
                               {"PGHOST": str(self.directory), "HOME": str(self.directory), "LC_ALL": "C.UTF-8"})

    def configure(self, tags=None, **dynamic):
        api, sql, tls = f"127.0.0.1:{self.api}", f"127.0.0.1:{self.sql}", self.directory.parent
        (self.directory / "patroni.yml").write_text(json.dumps({
            "scope": self.region, "name": self.member, "etcd3": {"host": f"127.0.0.1:{self.etcd}"},
            "watchdog": {"mode": "off"}, "tags": tags or {},
            "restapi": {"listen": api, "connect_address": api, "certfile": f"{tls}/tls.pem",
                        "keyfile": f"{tls}/tls.key", "cafile": f"{tls}/tls.pem", "verify_client": "optional",
                        "authentication": {"username": "noctua", "password": "password"}},
            "bootstrap": {"initdb": ["data-checksums", "no-sync"],
                          "dcs": {"postgresql": {"use_pg_rewind": True, "parameters": {"wal_keep_size": "256MB"}},
                                  **dynamic}},
            "postgresql": {"listen": sql, "connect_address": sql, "bin_dir": BINARIES,
                           "data_dir": f"{self.directory}/data", "pgpass": f"{self.directory}/pgpass",
                           "authentication": {"superuser": {"username": "postgres"},
                                              "replication": {"username": "replicator"}},
                           "parameters": {"unix_socket_directories": "", "shared_buffers": "16MB",
                                          "dynamic_shared_memory_type": "sysv"},
                           "pg_hba": ["host all all all trust", "host replication all all trust"],
                           "basebackup": [{"checkpoint": "fast"}, "no-sync"]}}))

    def edit_file(self, edit):
        """Lets the function change the member's own configuration, and makes Patroni read it again."""
        path = self.directory / "patroni.yml"
        edit(content := json.loads(path.read_text()))
        path.write_text(json.dumps(content))
        self.send("POST", "/reload", {})

    def start(self):
        (self.directory / "data" / "postmaster.pid").unlink(missing_ok=True)  # its pid is of another namespace
        for process in (self.patroni, *self.links):
            process.start()

    def kill(self):
        for process in (self.patroni, *self.links):
            process.kill()

    def stall(self, is_stalled=True):
        """The other cluster's connections to this one stay open, but carry nothing."""
        self.links[1].signal(signal.SIGSTOP if is_stalled else signal.SIGCONT)

    def send(self, method, path, body):
        tls = self.directory.parent
        subprocess.run(["curl", "-fsS", "--noproxy", "*", "--cacert", tls / "tls.pem", "--cert", tls / "tls.pem",
                        "--key", tls / "tls.key", "-u", "noctua:password", "-X", method, "-d", json.dumps(body),
                        f"https://127.0.0.1:{self.api}{path}"], capture_output=True, check=True)

    def patch(self, change):
        """Changes Patroni's dynamic configuration, as an admin would."""
        self.send("PATCH", "/config", change)

    def get(self, path):
        reply = subprocess.run(["curl", "-fsSk", "--noproxy", "*", f"https://127.0.0.1:{self.api}{path}"],
                               capture_output=True, check=False)
        return json.loads(reply.stdout or "{}")

    def config(self):
        return self.get("/config")

    def leads(self):
        return bool(self.get("/leader"))

    def ask(self, statement):
        return query(self.sql, statement)

    def takes_writes(self):
        return self.ask("insert into rows values (-1)") is not None

    def rows(self):
        return set(wait_until(lambda: self.ask("select id from rows union select -1"), START_S, "the rows")) - {-1}

    def is_followed(self):
        return self.ask("select 1 from pg_stat_replication where state = 'streaming' and application_name like '%-db'")


class Cluster(Member):
    """A cluster's first member, and its etcd."""

    def __init__(self, directory, region, round_trip_ms, wrapper):
        etcd, etcd_peer = free_ports(2)
        super().__init__(directory / region, region, f"{region}-db", etcd, round_trip_ms, wrapper)
        self.others = []  # further members
        url, peer_url = f"http://127.0.0.1:{self.etcd}", f"http://127.0.0.1:{etcd_peer}"
        self.store = Process("etcd", [*wrapper, *ENDS_WITH_US, "etcd", f"--data-dir={self.directory}/etcd",
                                      f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
                                      f"--listen-peer-urls={peer_url}", f"--initial-advertise-peer-urls={peer_url}",
                                      f"--initial-cluster=default={peer_url}"], self.directory / "etcd.log")

    def start(self):
        self.store.start()
        super().start()

    def kill(self):
        for member in self.others:
            member.kill()
        super().kill()
        self.store.kill()


class Pair:
    """East is the primary cluster. `programs` is a folder for the nodes, with deploy/patroni's program."""

    def __init__(self, directory, round_trip_ms=70, wrapper=lambda region: ()):
        directory.mkdir(parents=True)
        self.directory, self.programs = directory, directory / "programs"
        self.clusters = {region: Cluster(directory, region, round_trip_ms, wrapper(region)) for region in (EAST, WEST)}
        self.east, self.west = self.clusters.values()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=patroni", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "tls.key", "-out",
                        "tls.pem"], cwd=directory, capture_output=True, check=True)
        self.programs.mkdir(mode=0o755)
        Path(shutil.copy(PROGRAM, self.programs)).chmod(0o755)
        (directory / "login").write_text("noctua:password\n")
        (directory / "patroni.conf").write_text(
            "[settings]\nlogin = login\nca = tls.pem\ncertificate = tls.pem\nkey = tls.key\n" + "".join(
                f"[{c.region}]\n{c.member} = https://127.0.0.1:{c.far_api} 127.0.0.1:{c.far_sql}\n"
                for c in self.clusters.values()))
        self.east.configure(slots={"noctua": {"type": "physical"}})
        self.west.configure(standby_cluster={"host": "127.0.0.1", "port": self.east.far_sql,
                                             "primary_slot_name": "noctua"})

    def start(self):
        self.west.store.start()
        self.east.start()
        wait_until(lambda: self.east.ask("select 1 from pg_replication_slots"), START_S,
                   f"a primary with its slot: see {self.east.patroni.log}")
        self.east.ask("create table rows (id bigint)")
        for process in (self.west.patroni, *self.west.links):
            process.start()
        wait_until(self.east.is_followed, START_S, f"the standby streams: see {self.west.patroni.log}")
        wait_until(self.west.config, START_S, "the standby cluster has stored its configuration")
        return self

    def kill(self):
        for cluster in self.clusters.values():
            cluster.kill()

    def run(self, *arguments, active="", kind="", program=None, **environment):
        """Runs the program as a node would."""
        return subprocess.run([*(program or [self.programs / "patroni"]), *arguments], text=True, capture_output=True,
                              env={"NOCTUA_TO": active, "NOCTUA_MOVE_KIND": kind, "PATH": "/usr/bin", **environment},
                              check=False, timeout=2 * START_S)

    def add_member(self, cluster, tags=None):
        """Starts a replica in a running cluster, and lists it in the program's configuration."""
        name = f"{cluster.member}{len(cluster.others) + 2}"
        member = Member(self.directory / name, cluster.region, name, cluster.etcd, 2, ())
        cluster.others.append(member)
        member.configure(tags)
        member.start()
        settings, heading = self.directory / "patroni.conf", f"[{cluster.region}]\n"
        settings.write_text(settings.read_text().replace(
            heading, f"{heading}{name} = https://127.0.0.1:{member.far_api} 127.0.0.1:{member.far_sql}\n"))
        wait_until(lambda: member.ask("select 1 from pg_stat_wal_receiver where status = 'streaming'"), START_S,
                   f"the member streams: see {member.patroni.log}")
        return member

    def read(self, region, keys="switchover_obstacle"):
        """Returns a reading. A node lists `warnings` only now and then."""
        done = self.run("status", region, NOCTUA_KEYS=keys)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def use_sql_login(self):
        (self.directory / "sql_login").write_text("postgres:\n")
        settings = self.directory / "patroni.conf"
        settings.write_text(settings.read_text().replace("[settings]\n", "[settings]\nsql_login = sql_login\n"))


@contextlib.contextmanager
def running(directory):
    pair = Pair(directory)
    try:
        yield pair.start()
    finally:
        pair.kill()


@contextlib.contextmanager
def benchmark(pair):
    """Runs pgbench on whichever cluster is the primary, and keeps autovacuum busy."""
    def pgbench(*options):
        subprocess.run([f"{BINARIES}/pgbench", *options, target], capture_output=True, check=False, timeout=START_S)

    def work():
        while not is_over.wait(0.1):
            pgbench("--no-vacuum", "--time=3", "--client=2", "--rate=200")

    target = f"host=127.0.0.1,127.0.0.1 port={pair.east.sql},{pair.west.sql} user=postgres target_session_attrs=primary"
    for cluster in pair.clusters.values():
        cluster.patch({"postgresql": {"parameters": {"autovacuum_naptime": "1s"}}})
    pgbench("--initialize")
    is_over, thread = threading.Event(), threading.Thread(target=work, daemon=True)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


class Writers:
    """Clients that insert rows without pauses. A client that is refused tries the next port."""

    def __init__(self, ports, count=3, statement="insert into rows values (%s)"):
        self._statement = statement
        self.acknowledged = []  # (time, port, id)
        self._ids, self._is_over = itertools.count(time.time_ns()), False
        self._threads = [threading.Thread(target=self._write, args=(ports,), daemon=True) for _ in range(count)]

    def _write(self, ports):
        for port in itertools.takewhile(lambda _: not self._is_over, itertools.cycle(ports)):
            with contextlib.suppress(psycopg2.Error), contextlib.closing(connect(port)) as connection:
                cursor = connection.cursor()
                while not self._is_over:
                    cursor.execute(self._statement, [row := next(self._ids)])
                    self.acknowledged.append((time.time(), port, row))
            time.sleep(0.1)

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        self.wait_for_more()
        return self

    def __exit__(self, *_):
        self._is_over = True
        for thread in self._threads:
            thread.join()

    def wait_for_more(self):
        count = len(self.acknowledged)
        wait_until(lambda: len(self.acknowledged) > count + 100, START_S, "the clients write")

    def lost_in(self, cluster):
        return {row for _, _, row in self.acknowledged} - cluster.rows()

    def longest_pause(self, since):
        times = sorted(at for at, _, _ in list(self.acknowledged) if at >= since)
        return max(after - before for before, after in itertools.pairwise([since, *times]))

"""Real name servers for tests: Knot, BIND and PowerDNS as primary or secondary, and Unbound as a resolver.

They must run in a network without a way out: inside `own_network()`, or behind a `prefix` such as
("ip", "netns", "exec", NAME). Their clients, kdig and knsupdate, run behind the same prefix.
"""

import base64
import contextlib
import ctypes
import os
import re
import shutil
import sqlite3
import subprocess
from pathlib import Path

from processes import ENDS_WITH_US, PATIENCE, Process, free_ports, wait_until

CLONE_NEWNET = 0x40000000
SEARCH_PATH = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"


class NoNamespace(Exception):
    pass


def program(name):
    """The path of a program, or None. Debian keeps servers outside an ordinary user's PATH."""
    return shutil.which(name, path=SEARCH_PATH)


@contextlib.contextmanager
def own_network():
    """This thread, and the threads and processes that it starts, have loopback and nothing else."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as before:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise NoNamespace(f"no network namespace can be made here: {os.strerror(ctypes.get_errno())}")
        try:
            subprocess.run([program("ip"), "link", "set", "lo", "up"], check=True)
            yield
        finally:
            assert libc.setns(before.fileno(), CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())


class Key:
    """A TSIG key. str() gives the one-line form."""

    def __init__(self, name="noctua", algorithm="hmac-sha256", secret=None):
        self.name, self.algorithm = name, algorithm
        self.secret = secret or base64.b64encode(os.urandom(32)).decode()

    def __str__(self):
        return f"{self.algorithm}:{self.name}:{self.secret}"

    def for_bind(self):
        """As tsig-keygen prints it, and as `nsupdate -k` reads it."""
        return f'key "{self.name}" {{\n\talgorithm {self.algorithm};\n\tsecret "{self.secret}";\n}};\n'

    def write(self, path):
        path = Path(path)
        path.touch(0o600)
        path.write_text(self.for_bind())
        return path


class Server:
    """What the authoritative servers and the resolver have in common."""

    def __init__(self, directory, address, port, prefix):
        self.directory = Path(directory).absolute()
        self.directory.mkdir(parents=True, exist_ok=True)
        self.address, self.port = address, port or free_ports(1)[0]
        self.prefix = [str(word) for word in prefix]
        self.process = None

    @classmethod
    def is_installed(cls):
        return bool(program(cls.PROGRAM) and program("kdig"))

    @property
    def endpoint(self):
        return f"{self.address}:{self.port}"

    def start(self, wait=True):
        """Also after kill(): the zone is then as the server left it."""
        if self.process is None:
            # A server's control socket is in /proc/self/cwd, because the directory's own path may be too long.
            command = [*self.prefix, *ENDS_WITH_US, "env", "-C", self.directory, program(self.PROGRAM),
                       *self.configure()]
            self.process = Process(self.PROGRAM, command, self.directory / "log")
        self.process.start()
        if wait:
            wait_until(self.has_started, 20, f"{self.PROGRAM} answers; see {self.process.log}")
        return self

    def has_started(self):
        assert self.process.running(), self.process.text()
        return self.answers()

    def kill(self):
        if self.process is not None:
            self.process.kill()

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.kill()
            raise

    def __exit__(self, *_):
        self.kill()

    def run(self, name, *arguments, text=None):
        return subprocess.run([*self.prefix, program(name), *map(str, arguments)], input=text, text=True,
                              capture_output=True, timeout=30 * PATIENCE, check=False)

    def records(self, name, kind):
        """The answer section as (name, TTL, type, value), or None if the server is silent or fails."""
        done = self.run("kdig", f"@{self.address}", "-p", self.port, "+tcp", "+timeout=2", "+retry=0", name, kind)
        if not re.search(r"status: (NOERROR|NXDOMAIN)", done.stdout):
            return None
        rows = [line.split(None, 4) for line in done.stdout.splitlines() if line and not line.startswith(";")]
        return [(owner, int(ttl), found, value) for owner, ttl, _, found, value in rows]

    def query(self, name, kind="A"):
        """The sorted values of this type, as in a zone file, or None if the server is silent or fails."""
        rows = self.records(name, kind)
        return None if rows is None else sorted(value for _, _, found, value in rows if found == kind)


class Authority(Server):
    """A server of one zone.

    records       lines of a zone file, relative to the zone; their default TTL is 10 s
    name_servers  {"ns1": address}: the zone's NS set; by default this server alone
    key           may update the zone; other_keys are known to the server, but have no right to update
    notify        the secondaries, as (address, port); anybody may transfer the zone
    primary       (address, port): this server is then a secondary
    signed        with DNSSEC; only Knot
    """

    def __init__(self, directory, zone, *, address="127.0.0.1", port=None, prefix=(), key=None, other_keys=(),
                 records=(), name_servers=None, notify=(), primary=None, signed=False):
        super().__init__(directory, address, port, prefix)
        self.zone, self.key = zone.rstrip("."), key or Key()
        self.keys = [self.key, *other_keys]
        self.notify, self.primary, self.signed = list(notify), primary, signed
        self.key_file = self.key.write(self.directory / "update.key")
        self.zone_file = self.directory / "zone"
        if primary is None:
            hosts = name_servers or {"ns1": address}
            lines = [f"$ORIGIN {self.zone}.", "$TTL 10", f"@ SOA {next(iter(hosts))} hostmaster 1 5 5 604800 5",
                     *(f"@ NS {host}" for host in hosts), *(f"{host} A {at}" for host, at in hosts.items()), *records]
            self.zone_file.write_text("\n".join(lines) + "\n")

    def answers(self):
        """A secondary answers only after its first transfer."""
        return bool(self.query(self.zone, "SOA"))

    def serial(self):
        return int(self.query(self.zone, "SOA")[0].split()[2])

    def edit(self, *changes):
        """Somebody else's update, such as edit("delete www A", "add www 10 A 192.0.2.1")."""
        script = [f"server {self.address} {self.port}", f"zone {self.zone}.", f"origin {self.zone}.",
                  *(f"update {change}" for change in changes), "send", ""]
        done = self.run("knsupdate", "-v", "-y", self.key, text="\n".join(script))
        assert done.returncode == 0, done.stdout + done.stderr


class Knot(Authority):
    PROGRAM = "knotd"

    def configure(self):
        remotes = [self.primary] if self.primary else self.notify
        names = ", ".join(f"remote{i}" for i in range(len(remotes)))
        lines = ["server:", f"  rundir: {self.directory}", f"  listen: {self.address}@{self.port}",
                 "  udp-workers: 1", "  tcp-workers: 2", "  background-workers: 1",
                 "control:", f"  listen: /proc/self/cwd/{self.PROGRAM}.sock",
                 "log:", "  - target: stderr", "    any: info",
                 "database:", f"  storage: {self.directory}", "key:"]
        for key in self.keys:
            lines += [f"  - id: {key.name}", f"    algorithm: {key.algorithm}", f"    secret: {key.secret}"]
        for i, (address, port) in enumerate(remotes):
            lines += ["remote:", f"  - id: remote{i}", f"    address: {address}@{port}", f"    via: {self.address}"]
        lines += ["acl:", "  - id: update", f"    key: {self.key.name}", "    action: update",
                  "  - id: transfer", "    action: [transfer, notify]",
                  "  - id: read", f"    key: [{', '.join(key.name for key in self.keys)}]", "    action: transfer",
                  "zone:", f"  - domain: {self.zone}", f"    file: {self.zone_file}",
                  "    acl: [update, transfer, read]",
                  "    journal-max-depth: 100000",  # by default, Knot merges all but the last 20 changes
                  "    zonefile-sync: -1", f"    dnssec-signing: {'on' if self.signed else 'off'}"]
        if remotes:
            lines += [f"    {'master' if self.primary else 'notify'}: [{names}]"]
        (self.directory / "knot.conf").write_text("\n".join(lines) + "\n")
        return ["-c", self.directory / "knot.conf"]

    def journal(self):
        """Every change since the zone file, as kjournalprint shows it."""
        done = self.run("kjournalprint", "-c", self.directory / "knot.conf", self.zone)
        return re.sub(r"\x1b\[[0-9;]*m", "", done.stdout)


class Bind(Authority):
    PROGRAM = "named"

    def configure(self):
        if self.primary:
            role = f"type secondary; primaries {{ {self.primary[0]} port {self.primary[1]}; }}; allow-notify {{any;}};"
        else:
            role = f"type primary; update-policy {{ grant {self.key.name} zonesub ANY; }};"
        notified = "".join(f"{address} port {port}; " for address, port in self.notify)
        (self.directory / "named.conf").write_text("".join(key.for_bind() for key in self.keys) + f"""
controls {{}};
options {{
    directory "{self.directory}"; pid-file none; session-keyfile none;
    listen-on port {self.port} {{ {self.address}; }}; listen-on-v6 {{ none; }};
    recursion no; dnssec-validation no; allow-transfer {{ any; }};
    notify explicit; notify-delay 0; also-notify {{ {notified}}}; min-refresh-time 5; min-retry-time 5;
}};
zone {self.zone} {{ file "{self.zone_file}"; {role} }};
""")
        # BIND listens only on addresses that an interface has.
        if self.address.startswith("127.") and self.address != "127.0.0.1":
            self.run("ip", "address", "add", f"{self.address}/8", "dev", "lo")
        return ["-g", "-n", "1", "-c", self.directory / "named.conf"]


class PowerDns(Authority):
    PROGRAM = "pdns_server"
    SCHEMA = Path("/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql")

    def configure(self):
        with contextlib.closing(sqlite3.connect(self.directory / "db")) as database:
            database.executescript(self.SCHEMA.read_text())
        settings = ["launch=gsqlite3", f"gsqlite3-database={self.directory}/db", "gsqlite3-dnssec=yes",
                    f"local-address={self.endpoint}", f"query-local-address={self.address}",
                    "socket-dir=/proc/self/cwd", "security-poll-suffix=", "disable-syslog=yes", "dnsupdate=yes",
                    "allow-dnsupdate-from=0.0.0.0/0", "allow-axfr-ips=0.0.0.0/0", "xfr-cycle-interval=1",
                    "only-notify=", f"also-notify={','.join(f'{address}:{port}' for address, port in self.notify)}",
                    "secondary=yes" if self.primary else "primary=yes"]
        (self.directory / "pdns.conf").write_text("\n".join(settings) + "\n")
        if self.primary:
            self.manage("create-secondary-zone", self.zone, f"{self.primary[0]}:{self.primary[1]}")
        else:
            self.manage("load-zone", self.zone, self.zone_file)
            # For a zone of the kind "primary", a thread records each notified serial. An update that meets this
            # write finds SQLite locked, and gets SERVFAIL.
            self.manage("set-kind", self.zone, "primary" if self.notify else "native")
            self.manage("set-meta", self.zone, "NOTIFY-DNSUPDATE", "1")
        for key in self.keys:
            self.manage("import-tsig-key", key.name, key.algorithm, key.secret)
        self.manage("set-meta", self.zone, "TSIG-ALLOW-DNSUPDATE", self.key.name)
        return [f"--config-dir={self.directory}"]

    def manage(self, *arguments):
        done = self.run("pdnsutil", f"--config-dir={self.directory}", *arguments)
        assert done.returncode == 0, done.stdout + done.stderr


class Unbound(Server):
    """A resolver. `zones` is {zone: [(address, port), ...]}, the name servers of each; it refuses other names."""

    PROGRAM = "unbound"

    def __init__(self, directory, zones, *, address="127.0.0.1", port=None, prefix=()):
        super().__init__(directory, address, port, prefix)
        self.zones = zones

    def configure(self):
        lines = ["server:", f"  interface: {self.address}@{self.port}", f'  directory: "{self.directory}"',
                 '  username: ""', '  chroot: ""', '  pidfile: ""', "  use-syslog: no", "  do-ip6: no",
                 "  access-control: 0.0.0.0/0 allow", "  do-not-query-localhost: no", "  module-config: iterator",
                 '  local-zone: "." refuse', *(f'  local-zone: "{zone}" transparent' for zone in self.zones)]
        for zone, servers in self.zones.items():
            lines += ["stub-zone:", f'  name: "{zone}"', *(f"  stub-addr: {at}@{port}" for at, port in servers)]
        (self.directory / "unbound.conf").write_text("\n".join(lines) + "\n")
        return ["-d", "-c", self.directory / "unbound.conf"]

    def answers(self):
        return bool(self.query("localhost"))


AUTHORITIES = {"knot": Knot, "bind": Bind, "powerdns": PowerDns}

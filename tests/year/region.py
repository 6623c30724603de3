"""One region of the shop: nginx, two web servers, pgbouncer, HAProxy, a Patroni cluster of two, and workers.

Each program keeps its stock settings, apart from addresses, paths and what Noctua's manual asks for.
"""

import contextlib
import json
import os
import signal
import subprocess
import time
from pathlib import Path

import noctua
import postgres
from name_servers import program
from processes import Process, wait_until

HERE = Path(__file__).resolve().parent
SITE = "www.example.com"
BROKER = "10.2.0.79"
WEB_PORTS = (8001, 8002)


def ip(*words):
    subprocess.run([program("ip"), *words], check=True)


def issue_certificate(directory, name, *wrapper):
    """Signs for 90 days, counted on the clock of the wrapper, with the authority in the directory."""
    subprocess.run([*wrapper, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                    "-nodes", "-days", "90", "-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}",
                    "-addext", "basicConstraints=CA:FALSE", "-CA", "ca.pem", "-CAkey", "ca.key",
                    "-keyout", f"{name}.key", "-out", f"{name}.pem"], cwd=directory, capture_output=True, check=True)


class Machine(Process):
    """A program on a machine of its own. `kill` cuts the power, and `ask_to` signals the program as systemd would."""

    def __init__(self, name, command, directory, environment=None):
        super().__init__(name, [*postgres.as_machine(), "env", "-C", directory, *command], directory / f"{name}.log",
                         environment)

    def ask_to(self, number):
        os.kill(int(Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text()), number)

    def restart(self):
        self.ask_to(signal.SIGTERM)
        self.wait(90)
        self.start()


class Member:
    """A PostgreSQL server with its Patroni."""

    def __init__(self, region, number):
        self.name, self.address = f"{region.name}-db{number}", f"{region.network}.{10 + number}"
        self.directory = region.directory / self.name
        self.directory.mkdir()
        self.machine = Machine("patroni", ["patroni", "patroni.yml"], self.directory,
                               {"PGHOST": str(self.directory), "HOME": str(self.directory), "LC_ALL": "C.UTF-8"})

    def configure(self, region, dynamic):
        api, sql = f"{self.address}:8008", f"{self.address}:5432"
        (self.directory / "patroni.yml").write_text(json.dumps({
            "scope": region.name, "name": self.name, "etcd3": {"host": f"{region.address}:2379"},
            "watchdog": {"mode": "off"}, "restapi": {"listen": api, "connect_address": api},
            "bootstrap": {"initdb": ["data-checksums", "no-sync"],
                          "dcs": {"postgresql": {"use_pg_rewind": True}, **dynamic}},
            "postgresql": {"listen": sql, "connect_address": sql, "bin_dir": postgres.BINARIES,
                           "data_dir": f"{self.directory}/data", "pgpass": f"{self.directory}/pgpass",
                           "authentication": {"superuser": {"username": "postgres"},
                                              "replication": {"username": "replicator"}},
                           "parameters": {"unix_socket_directories": "", "dynamic_shared_memory_type": "sysv"},
                           "pg_hba": ["host all all all trust", "host replication all all trust"],
                           "basebackup": [{"checkpoint": "fast"}, "no-sync"]}}))

    def start(self):
        (self.directory / "data" / "postmaster.pid").unlink(missing_ok=True)  # its pid is of another namespace
        self.machine.start()

    def ask(self, statement):
        return postgres.query(5432, statement, self.address)

    def is_primary(self):
        return self.ask("select pg_is_in_recovery()") == [False]


class Region:
    def __init__(self, shop_directory, name, network, hold):
        """`hold` is the command that runs a worker in this region, up to its `--`."""
        self.name, self.network, self.address = name, network, f"{network}.1"
        self.host, self.shop_directory = f"{name}.example.com", shop_directory
        self.directory = shop_directory / name
        self.directory.mkdir()
        self.members = [Member(self, number) for number in (1, 2)]
        self.addresses = [self.address, *(member.address for member in self.members)]
        self.database = f"host={self.address} port=6432 user=postgres dbname=postgres connect_timeout=2"
        environment = {"REGION": name, "BROKER": f"amqp://{BROKER}", "DATABASE": self.database,
                       "RECORD": str(shop_directory / "jobs"), "FAULTS": str(shop_directory), "PYTHONPATH": str(HERE),
                       "PYTHONDONTWRITEBYTECODE": "1", "PATH": f"/usr/bin:{os.environ['PATH']}"}
        self.etcd = Machine("etcd", self.etcd_command(), self.directory)
        self.proxies = [Machine("haproxy", self.haproxy_command(), self.directory),
                        Machine("pgbouncer", self.pgbouncer_command(), self.directory)]
        self.nginx = Machine("nginx", self.nginx_command(), self.directory)
        self.web_servers = [Machine(f"web{port}", ["gunicorn", "--bind", f"{self.address}:{port}", "--threads", "4",
                                                   "application:web"], self.directory, environment)
                            for port in WEB_PORTS]
        self.workers = [Machine(kind, [*hold, "celery", "-A", "application.jobs", kind, *options], self.directory,
                                environment)
                        for kind, options in (("worker", ["--concurrency", "4"]), ("beat", []))]
        self.front = [*self.proxies, *self.web_servers, self.nginx, *self.workers]

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return self.directory / name

    def etcd_command(self):
        client, peer = f"http://{self.address}:2379", f"http://{self.address}:2380"
        return ["etcd", "--data-dir=etcd", f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                f"--initial-cluster=default={peer}"]

    def haproxy_command(self):
        servers = "".join(f"  server {m.name} {m.address}:5432 check port 8008\n" for m in self.members)
        return [program("haproxy"), "-f", self.write("haproxy.cfg", f"""global
  maxconn 200
defaults
  mode tcp
  timeout client 30m
  timeout connect 4s
  timeout server 30m
  timeout check 5s
listen leader
  bind {self.address}:5000
  option httpchk GET /leader
  default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
{servers}""")]

    def pgbouncer_command(self):
        return [program("pgbouncer"), self.write("pgbouncer.ini", f"""[databases]
postgres = host={self.address} port=5000
[pgbouncer]
listen_addr = {self.address}
unix_socket_dir =
auth_type = trust
auth_file = {self.write("userlist.txt", '"postgres" ""')}
""")]

    def nginx_command(self):
        issue_certificate(self.shop_directory, self.host)
        folders = "".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        upstream = "".join(f"server {self.address}:{port};" for port in WEB_PORTS)
        servers = "".join(f"""server {{
            listen {self.address}:443 ssl; server_name {name};
            ssl_certificate {self.shop_directory}/{name}.pem; ssl_certificate_key {self.shop_directory}/{name}.key;
            location / {{ proxy_pass http://web; }} }}""" for name in (SITE, self.host))
        config = self.write("nginx.conf", f"""daemon off; pid nginx.pid; events {{}}
            http {{ access_log off; {folders} upstream web {{ {upstream} }} {servers} }}""")
        return [program("nginx"), "-p", self.directory, "-e", "stderr", "-c", config]

    def connect(self):
        for address in self.addresses:
            ip("address", "add", f"{address}/32", "dev", "lo")

    def configure_database(self, **dynamic):
        for member in self.members:
            member.configure(self, dynamic)

    def primary(self):
        return next((member for member in self.members if member.is_primary()), None)

    def start(self):
        self.connect()
        for each in (self.etcd, *self.members, *self.front):
            each.start()

    def kill(self):
        for machine in (*self.front, *(member.machine for member in self.members), self.etcd):
            machine.kill()

    def lose_power(self):
        """From now on, packets to the region get no answer."""
        for address in self.addresses:
            ip("address", "delete", f"{address}/32", "dev", "lo")
        self.kill()

    def deploy(self, is_broken=False, pause_s=0):
        """Replaces one web server after the other, and then the workers."""
        for server, port in zip(self.web_servers, WEB_PORTS):
            server.environment["BROKEN"] = "yes" * is_broken
            server.restart()
            wait_until(lambda port=port: self.answers(port), 60, f"{server.name} answers")
            time.sleep(pause_s)
        for worker in self.workers:
            worker.restart()

    def answers(self, port):
        with contextlib.suppress(OSError):
            return noctua.http_request(f"{self.address}:{port}", "GET", "/")
        return None

    def rebuild(self, output):
        """Types the commands that `patroni follow` has printed. Returns the time and the success of each."""
        typed = []
        for member, command in postgres.rebuild_commands(output, self.members):
            if command.startswith("systemctl stop"):
                member.machine.ask_to(signal.SIGTERM)
                member.machine.wait(90)
            elif command.startswith("systemctl start"):
                member.start()
            else:
                postgres.run_on_member(command, member.directory)
            typed.append((time.time(), True))
        return typed

    def is_healthy(self):
        """Asks the region's own address, as a customer would if there were no Noctua."""
        command = ["curl", "-fsk", "--noproxy", "*", "--max-time", "1", f"https://{self.address}/health"]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    def renew_certificate(self, *wrapper):
        issue_certificate(self.shop_directory, self.host, *wrapper)
        self.nginx.ask_to(signal.SIGHUP)

"""For `REAL=1 make demo`: real MongoDB servers and Kubernetes control planes, in place of the test world's.

Each class has the methods of its namesake in simulated.py. The members are 70 ms apart, and the application
writes about 80 times a second. deploy/bootstrap/servers says where the programs are.
"""

import secrets
import shutil
import subprocess
import time
import urllib.parse

import control_plane
import load
import mongod
import noctua
import pymongo
from common import DEAD, NEW, WITNESS


class ReplicaSet:
    """Five mongod, far apart, that demand TLS and a login.

    Noctua's user has the role of docs/topics/mongodb.md, and no more."""

    REGIONS = (DEAD, DEAD, NEW, NEW, WITNESS)
    PRIORITIES = (3, 2, 1, 1, 2)
    PRIVILEGES = [
        {"resource": {"cluster": True}, "actions": [
            "replSetGetStatus", "replSetGetConfig", "replSetConfigure", "replSetStateChange", "serverStatus",
            "getDefaultRWConcern"]},
        {"resource": {"db": "local", "collection": "oplog.rs"}, "actions": ["find"]},
        {"resource": {"db": "nocturnal", "collection": "noctua"}, "actions": ["find", "update", "insert"]},
    ]

    def __init__(self, directory, group, running):
        self.passwords = {user: secrets.token_hex(12) for user in ("root", "noctua", "app")}
        self.certificate = directory / "mongo-ca.pem"
        arguments = ["--tlsMode", "requireTLS", "--tlsCertificateKeyFile", self.issue(directory / "mongod.pem"),
                     "--tlsCAFile", self.certificate, "--tlsAllowConnectionsWithoutCertificates"]
        self.set = running.enter_context(mongod.running(
            directory / "set", mongod.VERSIONS[-1], self.REGIONS, key=secrets.token_hex(32), arguments=arguments,
            connection={"tls": True, "tlsCAFile": str(self.certificate)}, priorities=self.PRIORITIES,
            far=True))
        self.hosts = [member.host for member in self.set.members]
        self.uri = self.uri_of("app")
        self.add_users()
        self.client = running.enter_context(pymongo.MongoClient(self.uri_of("root"), heartbeatFrequencyMS=500))
        self.words = f"MongoDB {self.client.server_info()['version']}, with TLS and logins"
        self.words += f", round trips of {mongod.ROUND_TRIP_MS} ms"
        for node in group.nodes.values():
            (node.directory / "secrets" / "mongo").write_text(f"noctua:{self.passwords['noctua']}\n")
            shutil.copy(self.certificate, node.directory / "secrets")

    def issue(self, both):
        """One self-signed certificate for all members; returns the file that has its key, too."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-keyout", both, "-out", self.certificate, "-days", "2", "-subj", "/CN=127.0.0.1",
                        "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True, timeout=60)
        both.write_text(self.certificate.read_text() + both.read_text())
        return both

    def add_users(self):
        root = {"username": "root", "password": self.passwords["root"], "authSource": "admin"}
        self.set.add_user("root", self.passwords["root"], "root")
        self.set.members[0].command("createRole", "noctua", privileges=self.PRIVILEGES, roles=[], login=root)
        self.set.add_user("noctua", self.passwords["noctua"], "noctua", login=root)
        self.set.add_user("app", self.passwords["app"], {"role": "readWrite", "db": "app"}, login=root)

    def uri_of(self, user):
        uri = self.set.uri.replace("//", f"//{user}:{self.passwords[user]}@", 1)
        return f"{uri}&tls=true&tlsCAFile={urllib.parse.quote(str(self.certificate))}"

    def section(self):
        return f"""    mongo:
      uri: {self.set.uri}&tls=true&tlsCAFile={self.certificate.name}
      credentials: file:mongo
      write_check: nocturnal.noctua
      interval: 2s
      timeout: 1900ms
"""

    def members(self, region):
        return [member for member, its in zip(self.set.members, self.REGIONS) if its == region]

    def kill(self, region):
        for member in self.members(region):
            member.kill()

    def revive(self, region):
        for member in self.members(region):
            member.start()

    def config_version(self):
        return self.client.admin.command("replSetGetConfig")["config"]["version"]

    def primary(self):
        """As a driver sees it."""
        address = self.client.primary
        host = address and f"{address[0]}:{address[1]}"
        return host and (host, self.REGIONS[self.hosts.index(host)])

    def hints(self):
        return []


class Writer:
    """The application: about 80 writes a second, two thirds of them with `w: 1`. The tests' full load, five
    mongod and two control planes together leave two slow cores no time to answer Noctua."""

    def __init__(self, replica_set, _):
        self.uri = replica_set.uri
        self.load = None

    def start(self):
        self.load = load.Load(self.uri, share=1 / 3)
        self.load.wait_for_more(60)
        time.sleep(2)  # until all its threads have logged in

    def kill(self):
        if self.load is not None:
            self.load.close()

    def end(self):
        self.load.wait_for_more(60)
        self.load.end()
        gap_s, gap_end = self.load.longest_gap()
        return {"acknowledged": len(self.load.acknowledged(load.MAJORITY)), "lost": len(self.load.lost()),
                "gap_ms": 1000 * gap_s, "gap_end_unix_ms": 1000 * (time.time() - time.monotonic() + gap_end),
                "alone": len(self.load.acknowledged(load.ALONE)), "alone_lost": len(self.load.lost(load.ALONE)),
                "rate": self.load.rate()}


class Deployment:
    """A cluster in each region. Noctua's token has the rights of deploy/kubernetes/rbac.yaml, and no more."""

    PATH = "/apis/apps/v1/namespaces/nocturnal/deployments"
    SECTION = """    capacity:
      app:
        kubernetes: {kubeconfig: "file:kube-$region", namespace: nocturnal, deployment: nocturnal-app}
"""

    def __init__(self, directory, group, running, replicas):
        self.planes = {}
        for region, count in replicas.items():
            plane = self.planes[region] = running.enter_context(control_plane.running(directory / region))
            plane.add_namespace()
            plane.do("POST", self.PATH, control_plane.workload("Deployment", count))
            for node in group.nodes.values():
                plane.write_kubeconfig(node.directory / "secrets" / f"kube-{region}")
        for region, count in replicas.items():
            noctua.wait_until(lambda r=region, n=count: self.read(r)["status"].get("availableReplicas") == n, 60,
                              f"{count} pods are ready in {region}")
        self.before = self.read(NEW)
        self.words = f"Kubernetes {self.planes[NEW].do('GET', '/version')['gitVersion']}; no containers run"

    def read(self, region):
        return self.planes[region].do("GET", f"{self.PATH}/nocturnal-app")

    def set_room(self, replicas):
        self.planes[NEW].kubelet.room["nocturnal"] = replicas

    def kill(self, region):
        self.planes[region].end()

    def revive(self, region):
        self.planes[region].revive()

    def scaled(self):
        after = self.read(NEW)
        changes = after["metadata"]["generation"] - self.before["metadata"]["generation"]
        assert changes == 1, f"the Deployment in {NEW} was changed {changes} times"
        assert after["status"]["availableReplicas"] == after["spec"]["replicas"], after["status"]
        return self.before["spec"]["replicas"], after["spec"]["replicas"]

    def hints(self):
        kubeconfig = self.planes[NEW].directory / "kube-admin"
        return [f"{control_plane.program('kubectl')} --kubeconfig {kubeconfig} -n nocturnal get deployments"]

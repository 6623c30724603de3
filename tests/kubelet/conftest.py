"""What the chart needs on the node that tests/kubelet/run has started: images, volumes and names.

A namespace stands for a cluster, a loop device that the kubelet formats for an EBS volume, and a Service's cluster
address for its load balancer."""

import hashlib
import io
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import noctua  # noqa: E402
import released  # noqa: E402


class Cluster:
    def __init__(self):
        assert "NOCTUA_KUBELET" in os.environ, "run this through tests/kubelet/run"
        self.directory = Path(os.environ["NOCTUA_KUBELET"])
        self.volume_numbers = itertools.count(1)
        folders = [noctua.NOCTUACTL.parent, os.environ["NOCTUA_KUBERNETES"], Path(os.environ["NOCTUA_HELM"]).parent]
        self.environment = {"PATH": ":".join([*map(str, folders), os.environ["PATH"]]), "HOME": str(self.directory),
                            "KUBECONFIG": os.environ["KUBECONFIG"]}

    def shell(self, commands, check=True, text=None, cwd=None, **environment):
        """What the commands print."""
        done = subprocess.run(["sh", "-ec", commands], input=text or "", stdout=subprocess.PIPE, text=True, cwd=cwd,
                              stderr=subprocess.STDOUT, env={**self.environment, **environment},
                              timeout=180 * noctua.PATIENCE, check=False)
        assert done.returncode == 0 or not check, f"{commands}\n{done.stdout}"
        return done.stdout

    def apply(self, version, kind, metadata, **rest):
        self.shell("kubectl apply -f -", text=json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata,
                                                          **rest}))

    def import_image(self, name, programs, command):
        """Makes an image of these programs and their libraries, with the user of deploy/Containerfile."""
        libraries = set(re.findall(r"(/\S+) \(0x", self.shell(f"ldd {' '.join(map(str, programs))}", check=False)))
        layer = io.BytesIO()
        with tarfile.open(fileobj=layer, mode="w", dereference=True) as files:
            # Without its cache, the loader wouldn't find the libraries of a GCC that is installed beside Debian's.
            for path in [*sorted(libraries), "/etc/ld.so.cache"]:
                files.add(path)
            for path in programs:
                files.add(path, f"usr/bin/{Path(path).name}")
        config = {"architecture": self.shell("dpkg --print-architecture").strip(), "os": "linux",
                  "config": {"Cmd": command, "User": "10001:10001", "Env": ["PATH=/usr/bin"]},
                  "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer.getvalue()).hexdigest()}"]}}
        manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
        with tarfile.open(self.directory / "image.tar", "w") as archive:
            for member, content in [("layer.tar", layer.getvalue()), ("config.json", json.dumps(config).encode()),
                                    ("manifest.json", json.dumps(manifest).encode())]:
                header = tarfile.TarInfo(member)
                header.size = len(content)
                archive.addfile(header, io.BytesIO(content))
        self.shell(f"ctr -n k8s.io images import {self.directory}/image.tar")

    def add_volume(self):
        name = f"disk{next(self.volume_numbers)}"
        device = self.shell(f"truncate -s 2G {name}; losetup --find --show {name}", cwd=self.directory).strip()
        # A device that is detached while it is open goes away with its last user, even if this process is killed.
        os.open(device, os.O_RDONLY)
        self.shell(f"losetup --detach {device}")
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node"]}]}
        self.apply("v1", "PersistentVolume", {"name": name}, spec={
            "capacity": {"storage": "2Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "disk",
            "local": {"path": device, "fsType": "ext4"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}}})

    def add_name(self, name, namespace, service):
        address = self.shell(f"kubectl -n {namespace} get service {service} -o jsonpath={{.spec.clusterIP}}")
        hosts = self.directory / "hosts"
        others = [line for line in hosts.read_text().splitlines(True) if line.split()[1] != name]
        hosts.write_text("".join([*others, f"{address} {name}\n"]))
        os.kill(int(Path("/run/dnsmasq.pid").read_text()), signal.SIGHUP)


@pytest.fixture(scope="session")
def cluster():
    """With the images localhost/noctua:latest and localhost/noctua:released."""
    cluster = Cluster()
    cluster.import_image("localhost/pause:1", ["/bin/sleep"], ["sleep", "infinity"])
    cluster.import_image("localhost/noctua:released", [released.noctuad()], ["noctuad", "--init"])
    if "NOCTUA_IMAGE" in os.environ:
        cluster.shell('ctr -n k8s.io images import "$FILE"', FILE=os.environ["NOCTUA_IMAGE"])
    else:
        cluster.import_image("localhost/noctua:latest",
                             [noctua.NOCTUAD, noctua.HOLD, "/bin/sh", "/bin/sleep", "/bin/cat", "/bin/cp", "/bin/rm"],
                             ["noctuad", "--init"])
    cluster.apply("storage.k8s.io/v1", "StorageClass", provisioner="kubernetes.io/no-provisioner", metadata={
        "name": "disk", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}})
    return cluster

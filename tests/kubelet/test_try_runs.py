"""A try of a cold standby beside a real replica set. The pods run nginx, and a namespace stands for a region."""

import contextlib
import json
import shutil
import sys
import threading
import time
import urllib.request

import noctua
import pymongo

sys.path.append(str(noctua.ROOT / "tests" / "integration"))

import mongod  # noqa: E402

EAST, WEST, _ = noctua.REGIONS
IMAGE = "localhost/shop:1"
NGINX = "daemon off; pid /var/lib/nginx/pid; events {} http { access_log off; server { listen 8080; return 200; } }"
SPEC = """    mongo: {{uri: '{}'}}
    capacity:
      web:
        kubernetes: {{kubeconfig: 'file:kube', namespace: shop-$region, deployment: web}}
        replicas: 2
        standby: 0
        ready_within: 30s
"""


def add_secret(cluster, region):
    cluster.shell(f"kubectl -n shop-{region} create secret generic database --from-literal=PASSWORD=secret")


def deploy(cluster, region, replicas):
    """Returns the URL of the region's Service."""
    name, labels = {"name": "web", "namespace": f"shop-{region}"}, {"app": "web"}
    cluster.apply("v1", "Namespace", {"name": name["namespace"]})
    cluster.apply("v1", "ConfigMap", name, data={"nginx.conf": NGINX})
    cluster.apply("v1", "Service", name, spec={"selector": labels, "ports": [{"port": 8080}]})
    container = {"name": "web", "image": IMAGE, "imagePullPolicy": "Never",
                 "envFrom": [{"secretRef": {"name": "database"}}], "ports": [{"containerPort": 8080}],
                 "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 1},
                 "volumeMounts": [{"name": "config", "mountPath": "/etc/nginx"},
                                  {"name": "work", "mountPath": "/var/lib/nginx"}]}
    volumes = [{"name": "config", "configMap": {"name": "web"}}, {"name": "work", "emptyDir": {}}]
    cluster.apply("apps/v1", "Deployment", name, spec={
        "replicas": replicas, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container], "volumes": volumes}}})
    return f"http://{cluster.shell(f'kubectl -n shop-{region} get service web -o jsonpath={{.spec.clusterIP}}')}:8080/"


@contextlib.contextmanager
def users(world, urls, uri):
    """Each request goes where DNS leads, and then writes to the database. Yields a list of None or the error."""
    by_address = {noctua.ADDRESSES[region]: url for region, url in urls.items()}
    results, is_over = [], threading.Event()

    def request_again_and_again():
        with pymongo.MongoClient(uri, w="majority", retryWrites=False, serverSelectionTimeoutMS=5000) as client:
            while not is_over.wait(0.1):
                try:
                    urllib.request.urlopen(by_address[world.dig()[0]], timeout=5).close()
                    client.shop.orders.insert_one({"at": time.time()})
                    results.append(None)
                except (OSError, pymongo.errors.PyMongoError) as error:
                    results.append(error)

    thread = threading.Thread(target=request_again_and_again)
    thread.start()
    try:
        yield results
    finally:
        is_over.set()
        thread.join()


def run_try(cluster, group):
    """Returns whether the try has passed."""
    command = ("capacity", "nocturnal", "--try")
    noctua.wait_until(lambda: group.ctl(*command, "--dry-run", check=False).returncode == 0, 60, "a try may begin")
    done = group.ctl(*command, "--yes", "--wait", check=False, timeout=180)
    print(done.stdout, done.stderr)
    assert json.loads(cluster.shell(f"kubectl -n shop-{WEST} get deployment web -o json"))["spec"]["replicas"] == 0
    assert group.detail()["tries"][0]["result"] == ("passed" if done.returncode == 0 else "failed")
    return done.returncode == 0


def test_a_try_finds_a_missing_secret_and_a_missing_image(cluster, tmp_path):
    cluster.import_image(IMAGE, [shutil.which("nginx", path="/usr/sbin")], ["nginx", "-e", "stderr"])
    urls = {EAST: deploy(cluster, EAST, 2), WEST: deploy(cluster, WEST, 0)}
    add_secret(cluster, EAST)
    cluster.shell(f"kubectl -n shop-{EAST} rollout status deployment web --timeout=150s")
    with contextlib.ExitStack() as running:
        replica_set = running.enter_context(mongod.running(tmp_path / "set", mongod.VERSIONS[0], noctua.REGIONS))
        world = noctua.World(tmp_path / "world").start()
        running.callback(world.process.terminate)
        group = noctua.Group(tmp_path / "group", world).make(heartbeat="150ms", election="1500ms")
        running.callback(group.end)
        for node in group.nodes.values():
            shutil.copy(cluster.environment["KUBECONFIG"], node.directory / "secrets" / "kube")
        group.start().wait_for_everybody().wait_for_level()
        spec = group.spec_text(confirm="30s", urls=urls, extra=SPEC.format(replica_set.uri))
        group.apply_spec(spec.replace("interval: 200ms", "interval: 1s").replace("timeout: 150ms", "timeout: 900ms")
                         .replace("        rise: 2\n", "        rise: 2\n        standby: skip\n"))
        group.adopt()
        with users(world, urls, replica_set.uri) as results:
            assert not run_try(cluster, group)
            add_secret(cluster, WEST)
            cluster.shell(f"kubectl -n shop-{WEST} set image deployment/web web=localhost/shop:2")
            assert not run_try(cluster, group)
            cluster.shell(f"ctr -n k8s.io images tag {IMAGE} localhost/shop:2")
            assert run_try(cluster, group)
        assert len(results) > 100 and not any(results), [error for error in results if error][:5]

"""`noctuactl init`, `noctuad install` without systemd, and how noctuactl finds its settings.
tests/package/test_getting_started.py has the same commands with systemd."""

import contextlib
import json
import os
import pty
import re
import resource
import shutil
import signal
import socket
import subprocess

import manual
import noctua
import pytest
import yaml
from receiver import Receiver

pytestmark = pytest.mark.sanitizers

NODES = ["n1,us-east-1,127.0.0.11", "n2,us-west-2,127.0.0.12", "n3,eu-west-1,127.0.0.13"]
USAGE, REFUSED, UNREACHABLE = 2, 3, 4


class Desk:
    """A user's home directory, in which commands are typed."""

    def __init__(self, home):
        self.home = home
        self.settings = home / ".config/noctua"

    def run(self, *command, status=0, variables=None, **more):
        kept = {name: value for name, value in os.environ.items() if not name.startswith(("NOCTUA_", "XDG_"))}
        more = more if "input" in more else {"stdin": subprocess.DEVNULL, **more}
        done = subprocess.run(command, cwd=self.home, env={**kept, "HOME": str(self.home), **(variables or {})},
                              capture_output=True, text=True, timeout=60 * noctua.PATIENCE, **more)
        assert status in (None, done.returncode), done
        return done.stdout + done.stderr

    def ctl(self, *arguments, **more):
        return self.run(noctua.NOCTUACTL, *arguments, **more)

    def init(self, *arguments, name="prod", nodes=NODES, **more):
        return self.ctl("init", name, *(f"--node={node}" for node in nodes), *arguments, **more)

    def files(self):
        return {str(path.relative_to(self.home)): path.read_bytes() for path in self.home.rglob("*") if path.is_file()}

    def config(self, node="n1", group="prod"):
        return yaml.safe_load(yaml.safe_load((self.home / group / f"{node}.bundle").read_text())["config"])

    def bundle(self, node, machine, group="prod"):
        """The node's bundle, edited for a machine that is a folder."""
        places = "".join(f"  {key}: {self.home / machine / key}\n" for key in ("data", "tls", "secrets"))
        return (self.home / group / f"{node}.bundle").read_text().replace("config: |\n", "config: |\n" + places)

    def install(self, machine, text, **more):
        return self.run(noctua.NOCTUAD, "install", "--config", self.home / machine / "noctuad.yaml", input=text, **more)


@pytest.fixture
def desk(tmp_path):
    return Desk(tmp_path)


def free_nodes():
    """Nodes on loopback, each with three free ports in a row."""
    ports = []
    while len(ports) < 3:
        first, *others = noctua.free_ports(3)
        ports += [first] if others == [first + 1, first + 2] else []
    return [f"n{i + 1},{region},127.0.0.1:{ports[i]}" for i, region in enumerate(noctua.REGIONS)]


# --- init


def test_init_writes_everything_and_overwrites_nothing(desk):
    said = desk.init(nodes=["n1,us-east-1,N1.Example", "n2,eu-central-1,[2001:DB8:0::2]:7700", "3,us-west-2,192.0.2.3"],
                     umask=0)
    files = desk.files()
    keys = [name for name, text in files.items() if b"PRIVATE KEY" in text]
    assert sorted(keys) == [".config/noctua/prod/user.key", "prod/3.bundle", "prod/n1.bundle", "prod/n2.bundle",
                            "prod/pki/ca.key"]
    assert {(desk.home / name).stat().st_mode & 0o777 for name in keys} == {0o600}
    assert files[".config/noctua/prod/endpoints"] == b"n1.example:7601\n[2001:db8::2]:7701\n192.0.2.3:7601\n"
    assert desk.config("n2") == {
        "cluster": "prod", "node": "n2", "region": "eu-central-1", "first_start": "bootstrap",
        "peers": {"n1": "n1.example:7600", "n2": "[2001:db8::2]:7700", "3": "192.0.2.3:7600"},
        "listen": {"peer": "[::]:7700", "api": "[::]:7701", "http": "127.0.0.1:7702"},
        "control": ["sts.ca-central-1.amazonaws.com:443", "sts.us-east-2.amazonaws.com:443"]}
    assert "ssh root@n1.example noctuad install < prod/n1.bundle" in said and "--group" not in said

    assert "prod exists, and init overwrites nothing" in desk.init("--out=other", status=USAGE)
    assert "name a new directory with --out" in desk.init("--out=prod/", name="other", status=USAGE)
    assert desk.files() == files


def test_init_names_the_service_and_opens_the_http_port(desk):
    nodes = ["n1,us-east-1,n1.example", "n2,us-west-2,n2.example:7700", "n3,eu-west-1,n3.example"]
    assert "noctuactl adopt shop" in desk.init("--service=shop", "--http=0.0.0.0", nodes=nodes)
    assert list(yaml.safe_load((desk.home / "prod/spec.yaml").read_text())["services"]) == ["shop"]
    assert desk.config()["listen"] == {"peer": "0.0.0.0:7600", "api": "0.0.0.0:7601", "http": "0.0.0.0:7602"}
    assert desk.config("n2")["listen"]["http"] == "0.0.0.0:7702"
    desk.init("--http=[::]:8080", name="other", nodes=nodes)
    assert desk.config(group="other")["listen"]["http"] == "[::]:8080"
    for options, words in [(["--http=10.0.0.1"], "write 0.0.0.0"), (["--http=http://x/"], "is no address"),
                           (["--http=0.0.0.0", "--image=noctua"], "the chart opens"),
                           (["--service=My Shop"], "a service's name")]:
        assert words in desk.init(*options, name="third", status=USAGE)


def test_the_spec_is_valid_but_cannot_be_applied(desk):
    desk.init()
    said = desk.ctl("spec", "validate", "prod/spec.yaml")
    assert "is good" in said and "placeholder" in said and "warning" not in said
    spec = desk.home / "prod/spec.yaml"
    for placeholder, value in [("fill-in.invalid", "shop.example"), ("ZFILLIN", "Z1234567890ABC")]:
        assert f"replace the placeholder {placeholder}" in desk.ctl("spec", "apply", spec, status=USAGE)
        spec.write_text(re.sub(rf"^([^#\n]*){placeholder}", rf"\g<1>{value}", spec.read_text(), flags=re.M))
    assert desk.ctl("spec", "validate", "prod/spec.yaml") == "prod/spec.yaml is good\n"


def test_init_refuses_slips(desk):
    (desk.home / "empty").touch()
    for last, words in [
        ([], "nodes in 3 regions, not in 2"), (["n3,us-east-1,127.0.0.13"], "not in 2"),
        ([NODES[2], "n4,d,127.0.0.14"], "odd number"),
        ([NODES[2], "n4,us-east-1,127.0.0.14", "n5,us-east-1,127.0.0.15"], "most of the nodes are in us-east-1"),
        (["n1,c,127.0.0.13"], "two nodes have the name n1"), (["../n3,c,127.0.0.13"], "can't be a node's name"),
        (["n3,EU West,127.0.0.13"], "can't be a region's name"), (["n3,127.0.0.13,c"], "the region comes first"),
        (["n3,127.0.0.13"], "NAME,REGION,HOST"), (["n3,c,127.0.0.12:7602"], "n2 has the address"),
        (["n3,c,127.0.0.13:70000"], "the port in"), (["n3,c,127.0.0.256"], "is no address"),
        (["n3,c,https://n3.example"], "is no address"), (["n3,c,[::1"], "is no address"),
        (["n3,c,\x1b[2J"], "' [2J' is no address"), (["n3,c,0.0.0.0"], "no other machine"),
        (["n3,c,192.0.2.3"], "only one is on loopback"),
    ]:
        assert words in desk.init(nodes=NODES[:2] + last, status=USAGE), last
    for option, words in [("--secret=gone", "can't read gone"), ("--secret=empty", "is empty"),
                          ("--control=a b", "--control: 'a b' is no address"), ("--image=noctua:1", "without a tag"),
                          ("--image=ecr..example/noctua", "single quotes")]:
        assert words in desk.init(option, status=USAGE)
    assert "can't ask without a terminal" in desk.ctl("init", status=USAGE)
    assert os.listdir(desk.home) == ["empty"]


def test_a_failure_halfway_leaves_nothing(desk):
    def little_room():
        resource.setrlimit(resource.RLIMIT_FSIZE, (1500, 1500))  # certificates fit, and bundles don't

    def interrupted():
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
        os.kill(os.getpid(), signal.SIGINT)

    assert "n1.bundle: File too large" in desk.init(preexec_fn=little_room, status=1)
    assert "interrupted" in desk.init(preexec_fn=interrupted, status=1)
    assert not desk.files() and os.listdir(desk.home) == [".config"] and not os.listdir(desk.settings)
    desk.init()


def test_init_asks_on_a_terminal(desk):
    keys, terminal = pty.openpty()
    os.write(keys, b"prod\n\n\x04")
    assert "nothing was written" in desk.ctl("init", stdin=terminal, status=USAGE) and not desk.files()
    os.write(keys, b"Prod\nprod\n\na\n127.0.0.11\n west \nb\n127.0.0.11\n127.0.0.12\n\nc\n127.0.0.13\n\n")
    said = desk.ctl("init", stdin=terminal)
    os.close(keys), os.close(terminal)
    assert "'Prod' can't be a group's name" in said and "n1 has the address" in said and "without --control" in said
    assert desk.config("west")["peers"] == {"n1": "127.0.0.11:7600", "west": "127.0.0.12:7600", "n3": "127.0.0.13:7600"}


def test_init_writes_values_and_secrets_for_the_chart(desk):
    (desk.home / "key").write_bytes(b"\xef\xbb\xbf  indented: 'x' # y\r\n\r\nend: true")
    said = desk.init("--image=registry.$region.example/noctua", "--secret=key", name="no")
    values = yaml.safe_load((desk.home / "no/n2.values.yaml").read_text())
    assert values["image"] == {"repository": "registry.us-west-2.example/noctua"}
    assert values["config"]["cluster"] == "no" and "listen" not in values["config"]
    tls, secrets = yaml.safe_load_all((desk.home / "no/n2.secret.yaml").read_text())
    chart = yaml.safe_load((noctua.ROOT / "deploy/helm/noctua/values.yaml").read_text())
    assert [tls["metadata"]["name"], secrets["metadata"]["name"]] == [chart["tlsSecret"], chart["filesSecret"]]
    assert set(tls["stringData"]) == {"ca.pem", "crl.pem", "node.pem", "node.key"}
    assert secrets["stringData"] == {"key": "  indented: 'x' # y\n\nend: true\n"}
    assert "helm install noctua deploy/helm/noctua -n noctua -f no/n2.values.yaml" in said


# --- install


def test_a_bad_bundle_is_refused_with_its_cause(desk):
    (desk.home / "key").write_text("secret\n")
    desk.init("--secret=key", "--control=none", nodes=free_nodes())
    good, other = desk.bundle("n1", "m"), desk.bundle("n2", "m")
    key = re.compile(r"BEGIN PRIVATE.*END PRIVATE", re.S)
    before = desk.files()
    for text, words in [
        ("", "is empty"), (good[:len(good) // 2], "is cut off"), (good[:-3], "is cut off"),
        (before["prod/spec.yaml"].decode(), "is not a bundle"), ("\x7fELF\0", "is not a bundle"),
        ("x" * 2**21, "more than"), (good.replace("bundle: 1", "bundle: 2"), "has a format that"),
        (good.replace('"key"', '"../key"'), "'../key' is not a secret's name"),
        (good.replace('"crl.pem"', '"../crl.pem"'), "lacks crl.pem"),
        (good.replace("m/tls", "m/../tls"), "only beside the configuration"),
        (good.replace("m/secrets", "elsewhere"), "only beside the configuration"),
        (good.replace("  region:", "  regoin:"), "has a mistake in line"),
        (key.sub(lambda _: key.search(other)[0], good), "certificate can't be used"),
    ]:
        assert words in desk.install("m", text, status=USAGE)
        assert desk.files() == before
    assert "n1 wasn't started, because" in desk.install("m", "\ufeff" + good.replace("\n", "\r\n"))
    assert (desk.home / "m/secrets/key").read_text() == "secret\n"
    (desk.home / "utf-16").write_text(desk.bundle("n1", "w"), encoding="utf-16")
    desk.run(noctua.NOCTUAD, "install", "--config", desk.home / "w/noctuad.yaml", desk.home / "utf-16")
    assert (desk.home / "w/tls/node.key").read_bytes() == (desk.home / "m/tls/node.key").read_bytes()


def test_install_replaces_nothing_and_can_be_repeated(desk):
    nodes = free_nodes()
    desk.init("--control=none", nodes=nodes)
    bundle, config = desk.bundle("n1", "m"), desk.home / "m/noctuad.yaml"
    with socket.create_server(("127.0.0.1", int(nodes[0].rpartition(":")[2]))):
        assert "the check failed, so n1 wasn't started" in desk.install("m", bundle, status=1)
    installed = desk.files()
    assert (desk.home / "m/tls/node.key").stat().st_mode & 0o777 == 0o600
    config.unlink(), (desk.home / "m/tls/ca.pem").unlink()  # as after a kill
    desk.install("m", bundle)
    assert desk.files() == installed

    config.write_text(config.read_text() + "log: {level: debug}\n")
    desk.init("--control=none", "--out=again", nodes=nodes, variables={"XDG_CONFIG_HOME": str(desk.home / "other")})
    before = desk.files()
    assert f"Kept {config}" in desk.install("m", bundle)
    assert "but the bundle is for node n2" in desk.install("m", desk.bundle("n2", "m"), status=USAGE)
    assert "not with this bundle's key" in desk.install("m", desk.bundle("n1", "m", "again"), status=USAGE)
    assert desk.files() == before

    desk.run(noctua.NOCTUAD, "--config", config, "bootstrap")
    config.unlink(), shutil.rmtree(desk.home / "m/tls")
    before = desk.files()
    assert "may hold another node's data" in desk.install("m", desk.bundle("n2", "m"), status=USAGE)
    assert desk.files() == before
    assert "Kept the node's data" in desk.install("m", bundle)  # a rebuilt machine with its old volume
    assert before.items() <= desk.files().items() and config.exists()


def test_install_refuses_the_data_of_an_earlier_group(desk):
    nodes, data = free_nodes(), desk.home / "m/data"
    desk.init("--control=none", nodes=nodes)
    desk.init("--control=none", "--out=again", nodes=nodes, variables={"XDG_CONFIG_HOME": str(desk.home / "other")})
    first, second, config = desk.bundle("n1", "m"), desk.bundle("n1", "m", "again"), desk.home / "m/noctuad.yaml"

    def forget_files():
        config.unlink(), shutil.rmtree(desk.home / "m/tls")

    desk.install("m", first)
    config.write_text(config.read_text().replace("first_start: bootstrap", ""))
    desk.run(noctua.NOCTUAD, "--config", config, "bootstrap")
    node = noctua.Process("n1", [*noctua.ENDS_WITH_US, noctua.NOCTUAD, "--config", config], desk.home / "n1.log", {})
    node.start()
    try:
        noctua.wait_until(lambda: (data / "authorities").exists(), 30, "the node has noted its CA")
    finally:
        node.kill()
    forget_files()
    before = desk.files()
    said = desk.install("m", second, status=USAGE)
    assert "earlier group" in said and "another CA" in said and f"empty {data}" in said
    assert desk.files() == before
    assert "Kept the node's data" in desk.install("m", first)

    forget_files()
    noted = (data / "authorities").read_bytes()
    for damaged in (b"", noted[:20], bytes([noted[0] ^ 1]) + noted[1:]):
        (data / "authorities").write_bytes(damaged)
        said = desk.install("m", first, status=None)
        assert "authorities is damaged" in said and "earlier group" not in said and not config.exists()
    (data / "authorities").unlink()  # as the released version leaves the directory
    assert "older version" in desk.install("m", second, status=USAGE)
    shutil.rmtree(data)
    desk.install("m", second)


def test_install_spares_other_files_and_shows_no_key(desk):
    desk.init("--control=none", nodes=free_nodes())
    bundle, mine = desk.bundle("n1", "m"), desk.home / "m/.new/notes"
    mine.parent.mkdir(parents=True), mine.touch()
    desk.install("m", bundle)
    assert mine.exists()
    for name in (bundle, "a\x1b[2J.bundle"):  # the first is a slip: install "$(cat n1.bundle)"
        said = desk.run(noctua.NOCTUAD, "install", "--config", desk.home / "m/noctuad.yaml", name, status=USAGE)
        assert "can't be read" in said and "PRIVATE KEY" not in said and "\x1b" not in said


def start_node(desk, group, node, variables):
    desk.install(node, desk.bundle(node, node, group))
    command = [*noctua.ENDS_WITH_US, noctua.NOCTUAD, "--config", desk.home / node / "noctuad.yaml"]
    process = noctua.Process(node, command, desk.home / f"{node}.log", variables)
    process.start()
    return process


@contextlib.contextmanager
def running_nodes(desk, group, variables):
    processes = []
    try:
        for node in ("n1", "n2", "n3"):
            processes.append(start_node(desk, group, node, variables))
        yield processes
    finally:
        for process in processes:
            process.kill()


@pytest.mark.slow
def test_the_page_leads_to_a_drill_with_route_53(own_network, desk):
    page = manual.read("start.md")
    commands = [line.split()[1:] for heading in ("2. Describe the service", "3. Run a drill")
                for block in manual.examples(manual.section(page, heading), "sh")
                for line in block.splitlines() if line.startswith("noctuactl")]
    world = noctua.World(desk.home / "world")
    www, answers = f"www.{noctua.DOMAIN}", []
    records = [("www", "CNAME", f"home.{noctua.DOMAIN}"), ("home", "A", "192.0.2.1"), ("standby", "A", "192.0.2.2")]
    world.records.write_text(json.dumps({noctua.ZONE: [
        {"Name": f"{host}.{noctua.DOMAIN}.", "Type": kind, "TTL": 60, "Values": [value]}
        for host, kind, value in records]}))
    receiver = Receiver()
    (desk.home / "url").write_text(f"{receiver.url}/hook\r\n")
    desk.init("--control=none", "--webhook=url", "--service=shop", name="prod")
    with contextlib.ExitStack() as stack:
        stack.callback(receiver.server.shutdown)
        stack.callback(world.start().process.terminate)
        stack.enter_context(running_nodes(desk, "prod", world.aws_environment()))
        spec = desk.home / "prod/spec.yaml"
        text = spec.read_text().replace("ZFILLIN", noctua.ZONE).replace("fill-in.invalid", noctua.DOMAIN)
        for host, region in zip(("home", "standby"), noctua.REGIONS):
            text = text.replace(f"https://{host}.{noctua.DOMAIN}/health", world.service_url(region))
        spec.write_text(text)
        noctua.wait_until(lambda: "nodes 3/3" in desk.ctl("status", status=None), 60, "the group answers")
        for command in commands:
            if command[0] == "ready":
                assert "could be moved" in desk.ctl(*command)
                continue
            said = desk.ctl(*command, *(["--yes"] if "--wait" in command else []))
            assert "warning" not in said.lower(), said
            answers.append(world.dig(www, "CNAME"))
        noctua.wait_until(lambda: any(body["alarm"] == "moving" for _, _, body, _ in receiver.got), 20, "a page")
    assert answers == [[f"{host}.{noctua.DOMAIN}."] for host in ("home", "home", "standby", "home")]


@pytest.mark.slow
def test_every_node_is_replaced_without_a_restart(own_network, desk):
    """A colleague, whose settings are a copy, looks at the group only now and then."""
    desk.init("--control=none")
    colleague = Desk(desk.home / "colleague")
    shutil.copytree(desk.settings, colleague.settings)
    with running_nodes(desk, "prod", {}) as processes:
        noctua.wait_until(lambda: "nodes 3/3" in desk.ctl("status", status=None), 60, "the group answers")
        for old, region in enumerate(noctua.REGIONS, 1):
            new = f"n{old + 3}"
            said = desk.ctl("init", f"--add={new},{region},127.0.0.1{3 if old == 3 else old + 3}", "--control=none")
            assert ("nodes prepare-stop n3" in said) == (old == 3)
            assert f"noctuad install < prod/{new}.bundle" in said and f"nodes replace OLD {new}" in said
            processes[old - 1].kill()
            processes.append(start_node(desk, "prod", new, {}))
            desk.ctl("nodes", "replace", f"n{old}", new, "--wait", "60")
            if old == 2:
                colleague.ctl("status")
        noctua.wait_until(lambda: "nodes 3/3" in colleague.ctl("status"), 20, "the colleague finds the new nodes")
        assert "n5 already" in desk.ctl("init", "--add=n5,us-east-1,127.0.0.20", status=USAGE)
        assert "prod has answered" in desk.ctl("init", "other", "--add=n7,us-east-1,127.0.0.20", status=USAGE)
        (desk.home / "prod/pki/ca.key").rename(desk.home / "offline")
        assert "put it back" in desk.ctl("init", "--add=n7,us-east-1,127.0.0.20", status=USAGE)
    assert "with --node" in desk.ctl("init", "--add=n7,us-east-1,127.0.0.20", "--timeout=1s", status=UNREACHABLE)


@pytest.mark.slow
def test_a_running_node_is_not_replaced_by_a_faulty_one(own_network, desk):
    """n5 was given a wrong address, so only the nodes that it dials itself have a link to it."""
    def add(node, address, control, edits):
        desk.ctl("init", f"--add={node},us-east-1,{address}", f"--control={control}")
        bundle = desk.home / f"prod/{node}.bundle"
        bundle.write_text(re.sub(*edits, bundle.read_text()))
        processes.append(start_node(desk, "prod", node, {}))
        noctua.wait_until(lambda: any(row["name"] == node and row["link"] for row in nodes()), 20, "it is linked")

    def nodes():
        return json.loads(desk.ctl("nodes", "-o", "json"))["nodes"]

    def correct(old, new):
        config = desk.home / "n5/noctuad.yaml"
        config.write_text(config.read_text().replace(old, new))
        processes[-1].kill()
        processes[-1].start()

    desk.init("--control=none")
    with running_nodes(desk, "prod", {}) as processes:
        noctua.wait_until(lambda: "nodes 3/3" in desk.ctl("status", status=None), 60, "the group answers")
        desk.ctl("transfer-leader", "n2", status=None)
        assert "n2 in us-west-2 has" in desk.ctl("init", "--add=n4,us-east-1,127.0.0.12", status=USAGE)
        add("n5", "127.0.0.45", "127.0.0.1:9", (r'((?:peer|api|http): "?)127.0.0.4', r"\g<1>127.0.0.1"))
        replace = ("nodes", "replace", "n1", "n5", "--wait")
        assert "n5 has no link to n3" in desk.ctl(*replace, "8", status=REFUSED)
        correct("127.0.0.45", "127.0.0.15")
        noctua.wait_until(lambda: "control hosts" in desk.ctl(*replace, "2", status=None), 60, "the next fault")
        assert [row["role"] for row in nodes() if row["name"] == "n1"] != ["not added"]
        correct('"127.0.0.1:9"', "")
        assert "n1 is out of the group" in desk.ctl(*replace, "60")


@pytest.mark.parametrize("key, is_odd", [
    ("\ufeff\u201c%s\u201d\u200b\u00a0\r\n" % ("a1" * 16), False), ("u+AbCdEf", True)])
def test_init_cleans_a_pasted_key_and_doubts_an_odd_one(desk, key, is_odd):
    (desk.home / "key").write_text(key)
    (desk.home / "chat").write_text("'https://hooks.example/T1'\n")
    assert ("32 letters" in desk.init("--pagerduty=key", "--slack=chat")) == is_odd
    assert desk.config("n1")["alarm"] == {"pagerduty": "file:pagerduty", "slack": "file:slack"}
    assert "warning" not in desk.install("n1", desk.bundle("n1", "n1"))


def test_init_takes_receivers_also_for_a_node_beside_a_lost_group(desk):
    for name, text in {"key": "0123456789abcdef0123456789abcdef\n", "url": "https://monitor.example/ping"}.items():
        (desk.home / name).write_text(text)
    said = desk.init("--pagerduty=url", status=USAGE)
    assert "--pagerduty: the file must hold only a routing key" in said and "monitor" not in said
    assert "--heartbeat: the file must hold only a URL" in desk.init("--heartbeat=key", status=USAGE)
    assert "pages nobody" in desk.init()
    assert "pages nobody" not in desk.init("--add=n4,us-east-1,127.0.0.14", "--pagerduty=key", "--heartbeat=url")
    config = desk.config("n4")
    assert (config["alarm"], config["heartbeat"]) == ({"pagerduty": "file:pagerduty"}, {"url": "file:heartbeat"})
    assert config["first_start"] == "join" and sorted(config["peers"]) == ["n1", "n2", "n3", "n4"]
    assert "warning" not in desk.install("n4", desk.bundle("n4", "n4"))
    assert (desk.home / "n4/secrets/heartbeat").read_text().strip() == "https://monitor.example/ping"
    assert "overwrites nothing" in desk.init("--add=n4,us-east-1,127.0.0.14", status=USAGE)


# --- settings


def test_settings_never_choose_among_groups(desk):
    def origin(*arguments, **variables):
        said = desk.ctl("status", "--timeout=50ms", *arguments, variables=variables, status=UNREACHABLE)
        found = re.search(r"addresses came from (.*), and the certificate from (\S*)", said)
        return [text.replace(f"{desk.settings}/", "") for text in found.groups()]

    def refusal(*arguments, **variables):
        return desk.ctl("status", *arguments, variables=variables, status=USAGE)

    desk.init(nodes=free_nodes())
    prod = {"NOCTUA_ENDPOINTS": "127.0.0.1:1", "NOCTUA_TLS": str(desk.settings / "prod")}
    assert origin() == ["prod/endpoints", "prod"]
    assert origin("--endpoints=127.0.0.1:1") == ["--endpoints", "prod"]

    assert "spec apply test/spec.yaml --group test" in desk.init(name="test", nodes=free_nodes())
    assert "has prod, test" in refusal() and "has prod, test" in refusal("--endpoints=127.0.0.1:1")
    assert "has prod, test" in desk.ctl("nodes", "prepare-stop", "n1", "--timeout=50ms", status=USAGE)
    assert "no group 'tset'" in refusal("--group=tset") and "no group '..'" in refusal("--group=..")
    assert "may mean different groups" in refusal(NOCTUA_GROUP="test", **prod)
    assert origin(**prod) == ["NOCTUA_ENDPOINTS", "prod"]
    assert origin("--group=test", **prod) == origin(NOCTUA_GROUP="test") == ["test/endpoints", "test"]
    desk.ctl("version")

    (desk.settings / "test/endpoints").unlink()
    assert "has prod, test" in refusal() and "test/endpoints: No such file" in refusal("--group=test")
    shutil.rmtree(desk.settings / "test")
    assert "--group new" in desk.init(name="new", variables={**prod, "XDG_CONFIG_HOME": str(desk.home / "other")})


@pytest.fixture
def unshare():
    """Runs a script that may mount an /etc of its own."""
    words = ["unshare", "--map-root-user", "--mount", "sh", "-ec"]
    if subprocess.run([*words, "mount -t tmpfs none /etc"], capture_output=True, check=False).returncode != 0:
        pytest.skip("no mount namespace can be made here")
    return words


def test_before_init_the_closed_directory_of_the_package_is_no_error(desk, unshare):
    script = """mount -t tmpfs none /etc; mkdir -p /etc/noctua/tls; chmod 0 /etc/noctua/tls
        exec setpriv --bounding-set=-all --inh-caps=-all "$0" "$@" """
    as_user = [unshare[0], "--net", *unshare[1:], script, noctua.NOCTUACTL]
    assert desk.run(*as_user, "version") == desk.ctl("--version")
    assert "Permission denied" in desk.run(*as_user, "version", "--tls=/etc/noctua/tls/alice", status=None)
    assert "noctuactl init" in desk.run(*as_user, "status", status=None)


@pytest.mark.parametrize("name", ["user.pem", "tls.crt"])
def test_saved_settings_do_not_displace_the_default_certificate(desk, unshare, name):
    desk.init(nodes=free_nodes())
    script = f"""mount -t tmpfs none /etc; mkdir -p /etc/noctua/tls
        cp .config/noctua/prod/user.pem /etc/noctua/tls/{name}; exec "$0" status --timeout=50ms"""
    assert "or add --tls /etc/noctua/tls" in desk.run(*unshare, script, noctua.NOCTUACTL, status=USAGE)

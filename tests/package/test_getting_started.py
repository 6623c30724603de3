"""Types the commands of docs/start.md on a workstation, for three machines with systemd, ssh and the package.
The zone is on a real Knot. tests/package/machines prepares the files, and runs this in namespaces of its own,
whose end also ends every process and mount."""

import contextlib
import http.server
import os
import pty
import re
import select
import subprocess
import sys
import threading
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import manual  # noqa: E402
from processes import PATIENCE, wait_until  # noqa: E402

FOLDER = Path(os.environ["NOCTUA_MACHINES"])
PAGE = manual.read("start.md")
COMMANDS = [line for heading in re.findall(r"^## (\d\. .*)", PAGE, re.M)
            for block in manual.examples(manual.section(PAGE, heading), "sh")
            for line in block.replace("\\\n", "").splitlines()]
NODES = {"n1": "10.77.0.11", "n2": "10.77.0.12", "n3": "10.77.0.13"}
NAME_SERVER, EAST, WEST, CONTROL = "10.77.0.1", "10.77.0.21", "10.77.0.22", ["10.77.0.31", "10.77.0.32"]
ZONE = "example.com"
# What the page tells a reader to add who has an own name server, and no Internet.
OWN_OPTIONS = " --secret noctua.key" + "".join(f" --control {host}:80" for host in CONTROL)
# The reader's editor does what the comments in the spec say.
EDITOR = rf"""#!/bin/sh
sed -i -e 's/https:/http:/; s/zone: ZFILLIN/zone: {ZONE}/; s/fill-in\.invalid/{ZONE}/' \
    -e 's/# \(server\|server_region\|key\):/\1:/' "$1"
"""


def sh(script):
    done = subprocess.run(["sh", "-ec", script], cwd=FOLDER, capture_output=True, text=True, timeout=60 * PATIENCE)
    assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
    return done.stdout


def make_root(name):
    sh(f"""mkdir {name} {name}.changes {name}.work
        mount -t overlay -o lowerdir=system.changes:package,upperdir={name}.changes,workdir={name}.work overlay {name}
        echo nameserver {NAME_SERVER} >{name}/etc/resolv.conf
        echo {name} >{name}/etc/hostname""")


def make_workstation():
    make_root("desk")
    (FOLDER / "desk/usr/local/bin/editor").write_text(EDITOR)
    sh("""chmod 755 desk/usr/local/bin/editor
        mount --rbind /dev desk/dev
        chroot desk useradd --create-home --uid 1000 alice
        keymgr -t noctua hmac-sha256 >desk/home/alice/noctua.key""")
    type_in("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519")
    type_in("echo \"* $(cat /etc/ssh/ssh_host_ed25519_key.pub)\" >.ssh/known_hosts")


def boot(name, address, prepare="install -D ../desk/home/alice/.ssh/id_ed25519.pub root/.ssh/authorized_keys"):
    """`prepare` is a script that runs in the machine's root folder first."""
    make_root(name)
    sh(f"""(cd {name}; {prepare})
        systemd-id128 new >{name}/etc/machine-id
        ip netns add {name}
        ip link add {name} type veth peer name eth0 netns {name}
        ip link set {name} master br0 up
        ip -n {name} address add {address}/24 dev eth0
        ip -n {name} link set eth0 up
        ip -n {name} link set lo up""")
    # The limits are low because root may not be allowed to raise its own.
    subprocess.Popen(["sh", "-ec", f"""
        for cgroup in $NOCTUA_CGROUPS; do mkdir $cgroup/{name}; echo $$ >$cgroup/{name}/cgroup.procs; done
        exec systemd-nspawn --quiet --directory={name} --boot --register=no --keep-unit --resolv-conf=off \
            --network-namespace-path=/run/netns/{name} --link-journal=no --console=passive \
            --rlimit=NOFILE=16384 --rlimit=NPROC=4096 --rlimit=SIGPENDING=4096 --rlimit=MEMLOCK=65536"""],
                     cwd=FOLDER, stdin=subprocess.DEVNULL)


def serve_zone():
    hosts = {**NODES, "ns": NAME_SERVER, "home": EAST, "standby": WEST}
    (FOLDER / "zone").write_text("$TTL 10\n@ SOA ns hostmaster 1 5 5 1w 10\n@ NS ns\nwww CNAME home\n"
                                 + "".join(f"{name} A {address}\n" for name, address in hosts.items()))
    (FOLDER / "knot.conf").write_text(f"""include: {FOLDER}/desk/home/alice/noctua.key
server:
  listen: {NAME_SERVER}
  rundir: {FOLDER}
database:
  storage: {FOLDER}
acl:
  - id: update
    key: noctua
    action: update
zone:
  - domain: {ZONE}
    file: {FOLDER}/zone
    acl: update
""")
    subprocess.Popen(["knotd", "--config", FOLDER / "knot.conf"], stdin=subprocess.DEVNULL)


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def try_typing(command):
    """Alice types the command on a terminal, and answers its question. Gives the exit status and the screen."""
    screen, terminal = pty.openpty()
    shell = subprocess.Popen(["setsid", "--ctty", "--wait", "chroot", "--userspec=1000:1000", FOLDER / "desk",
                              "env", "-i", "--chdir=/home/alice", "HOME=/home/alice",
                              "PATH=/usr/local/bin:/usr/bin:/bin", "TERM=dumb", "bash", "-c", command],
                             stdin=terminal, stdout=terminal, stderr=terminal)
    os.close(terminal)
    shown = b""
    with open(screen, "r+b", buffering=0) as keys:  # closing it hangs up, so the shell must end first
        with contextlib.suppress(OSError):  # reading fails at the end
            while select.select([keys], [], [], 90 * PATIENCE)[0]:
                shown += keys.read(4096)
                if question := re.search(rb"Type '(\w+)' to go: $", shown):
                    keys.write(question[1] + b"\n")
                elif re.search(rb"(Enter a value:\S* \S*|\[fingerprint\]\)\? )$", shown[-80:]):  # Terraform, ssh
                    keys.write(b"yes\n")
        return shell.wait(5), shown.decode().replace("\r", "")


def type_in(command, status=0):
    its_status, shown = try_typing(command)
    print(f"$ {command}\n{shown}")
    assert its_status == status, f"{command}\n{shown}"
    return shown


def on(node, command, status=0):
    return type_in(f"ssh root@{node}.{ZONE} '{command}'", status)


def install(node, bundle, status=0):
    return type_in(f"ssh root@{node}.{ZONE} noctuad install < prod/{bundle}.bundle", status)


def wait_for_output(command, words):
    wait_until(lambda: re.search(words, try_typing(command)[1], re.M), 60, f"'{command}' shows '{words}'")


@pytest.fixture(scope="module", name="screens")
def typed_page():
    """What each command of the page has shown. Each is typed once, and must succeed."""
    sh("mount -t tmpfs none /run; ip link set lo up; ip link add br0 type bridge; ip link set br0 up")
    sh("ip link set br0 address 02:00:00:00:00:01")  # or it changes as machines are plugged in
    for address in [NAME_SERVER, EAST, WEST, *CONTROL]:
        sh(f"ip address add {address}/24 dev br0")
    make_workstation()
    serve_zone()
    threading.Thread(target=http.server.ThreadingHTTPServer(("", 80), Healthy).serve_forever, daemon=True).start()
    for name, address in NODES.items():
        boot(name, address)
    for name in NODES:
        wait_for_output(f"ssh root@{name}.{ZONE} systemctl is-system-running", "^(running|degraded)")
    screens = []
    for command in COMMANDS:
        if command.startswith("editor"):  # a person edits for longer than the group needs to form
            wait_for_output("noctuactl status", "nodes 3/3")
        screens.append(type_in(command + (OWN_OPTIONS if command.startswith("noctuactl init") else "")))
    return screens


def test_the_page_has_few_commands():
    """With the one that lets the nodes change the zone, they are twelve."""
    assert len(COMMANDS) == 11 and "Eleven commands" in PAGE
    assert not [command for command in COMMANDS if re.search(r"[;&|`]|\$\(", command)]
    assert "add `--secret noctua.key`" in PAGE and "add `--control HOST:PORT`" in PAGE


def test_the_nodes_start_without_a_warning(screens):
    n1, n2, n3 = screens[1:4]
    assert "n1 has started, and waits for n2,n3." in n1
    # On a busy machine, a peer may answer after the command has ended.
    assert re.search(r"n2 has started, and waits for (n1,)?n3\.", n2) and re.search("n3 runs|n3 has started", n3)
    assert "warning" not in "".join(screens[:6]).lower()
    assert on("n1", "systemctl is-enabled noctuad; stat -c %U:%G:%a /etc/noctua/tls/node.key").split() == [
        "enabled", "root:noctua:640"]


def test_init_prints_the_commands_of_the_page(screens):
    assert re.findall(r"^  (\S+ .*)", screens[0].partition("Install")[2], re.M) == [
        command for command in COMMANDS[1:] if not command.startswith("dig")]


def test_the_drill_changes_the_record_and_changes_it_back(screens):
    assert screens[-2].split() == [f"standby.{ZONE}.", WEST]
    assert type_in(COMMANDS[-2]).split() == [f"home.{ZONE}.", EAST]
    wait_for_output("noctuactl status", "nodes 3/3")


def test_another_install_disturbs_no_running_node(screens):
    state = "systemctl show --property=MainPID noctuad; cat /etc/noctua/noctuad.yaml /etc/noctua/tls/* | cksum"
    before = on("n1", state)
    assert "n1 runs." in install("n1", "n1")
    assert "set up as node n1 of prod, but the bundle is for node n2" in install("n1", "n2", status=2)
    assert on("n1", state) == before


def test_a_wiped_machine_does_not_vote_again(screens):
    [wipe] = [span for span in manual.spans(PAGE) if span.startswith("systemctl stop noctuad; rm")]
    on("n3", wipe)
    status, shown = try_typing(COMMANDS[3])
    print(shown)
    if status == 0:  # on a busy machine, the peers may answer after the command has ended
        assert "n3 has started, and waits" in shown
        wait_for_output(f"ssh root@n3.{ZONE} journalctl --no-pager -u noctuad", "replace the node under a new name")
    else:
        assert status == 1 and "replace the node under a new name" in shown and "n3 failed to start" in shown
        assert on("n3", "systemctl is-enabled noctuad", status=1).split() == ["disabled"]
    assert on("n3", "ls -A /var/lib/noctua") == ""

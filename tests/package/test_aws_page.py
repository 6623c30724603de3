"""Types the commands of docs/topics/aws.md, from moto's empty account to a drill that pages, and replaces a node.

For each instance that Terraform makes, a machine of test_getting_started.py boots, without the package, and with the
instance's address and firewall. This process plays the rest of the world: Route 53 (by moto), PagerDuty, the control
hosts, the instance metadata and the service. `tests/package/run aws` runs it, on a network without a way out.
"""

import http.server
import json
import re
import shlex
import ssl
import sys
import threading
from pathlib import Path

import pytest
from test_getting_started import FOLDER, boot, make_root, sh, try_typing, type_in, wait_for_output

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "terraform"))

import aws_tools  # noqa: E402
import manual  # noqa: E402
from account import Account, Handler, write_tofu_settings  # noqa: E402
from processes import wait_until  # noqa: E402

PAGE = manual.read("topics/aws.md")
COMMANDS = "".join(manual.examples(manual.section(PAGE, "From an account to a drill"), "sh")).splitlines()
HOME = FOLDER / "desk/home/alice"
DESK, WORLD, STRANGER = "203.0.113.1", "203.0.113.2", "203.0.113.3"
ZONE, ROUTING_KEY = "nocturnal.example", "0123456789abcdef0123456789abcdef"
HOSTS = ["route53.amazonaws.com", "events.pagerduty.com", "sts.eu-central-1.amazonaws.com",
         "sts.ca-central-1.amazonaws.com", f"home.{ZONE}", f"standby.{ZONE}", f"metadata.{ZONE}"]
# The reader's editor does what the page and the files' comments say.
EDITOR = """#!/bin/sh
case $1 in
main.tf) sed -i 's/198.51.100.7/{desk}/' "$1" ;;
pagerduty.key) echo {key} >"$1" ;;
*) sed -i 's/zone: ZFILLIN/zone: {zone_id}/; s/fill-in.invalid/{zone}/' "$1" ;;
esac
"""


class World(Handler):
    def serve(self):
        cloud, host = self.server.cloud, self.headers["Host"]
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = 200, b""
        if host == "route53.amazonaws.com":
            status, _, answer = self.forward(body) if cloud.may_use_zone(self.client_address[0]) else aws_tools.error(
                403, "AccessDenied")
        elif host == "events.pagerduty.com":
            cloud.pages.append(json.loads(body))
            status = 202
        elif self.path.endswith("/security-credentials/role"):
            answer = json.dumps({"Code": "Success", "AccessKeyId": "role", "SecretAccessKey": "role", "Token": "role",
                                 "Expiration": "2099-01-01T00:00:00Z"}).encode()
        elif self.path.startswith("/latest/"):  # the metadata's token, and the role's name
            answer = b"role"
        self.send_response_only(status)
        self.send_header("Content-Length", len(answer))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_PUT = do_POST = serve


class Cloud:
    def __init__(self):
        sh("mount -t tmpfs none /run; ip link set lo up; ip link add br0 type bridge; ip link set br0 up")
        sh("ip link set br0 address 02:00:00:00:00:01")  # or it changes as machines are plugged in
        for address in (DESK, WORLD, STRANGER):
            sh(f"ip address add {address}/24 dev br0")
        self.account, self.pages, self.machines, self.policies = Account(FOLDER), [], {}, {}
        self.directory = "."
        zone = self.route53("create_hosted_zone", Name=ZONE, CallerReference="1")["HostedZone"]
        self.zone = zone["Id"].rpartition("/")[2]
        self.route53("change_resource_record_sets", HostedZoneId=self.zone, ChangeBatch={"Changes": [{
            "Action": "CREATE", "ResourceRecordSet": {
                "Name": f"www.{ZONE}.", "Type": "CNAME", "TTL": 60, "ResourceRecords": [{"Value": f"home.{ZONE}."}]}}]})
        self.serve_world()
        self.make_workstation()

    def route53(self, operation, **parameters):
        return self.account.moto.call("route53", operation, **parameters)

    def record(self):
        record, = [record for record in self.route53("list_resource_record_sets", HostedZoneId=self.zone)
                   ["ResourceRecordSets"] if record["Type"] == "CNAME"]
        return record["ResourceRecords"][0]["Value"].rstrip(".")

    def may_use_zone(self, address):
        """A rough stand-in for IAM: a policy of the machine's role must name the zone."""
        return f'hostedzone/{self.zone}"' in json.dumps(self.policies.get(address))

    def serve_world(self):
        sh(f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=world -days 30 \
            -addext subjectAltName={",".join(f"DNS:{host}" for host in HOSTS)} -keyout world.key -out world.pem""")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(FOLDER / "world.pem", FOLDER / "world.key")
        server = http.server.ThreadingHTTPServer((WORLD, 443), World)
        server.cloud, server.account, server.moto = self, self.account, self.account.moto
        server.handle_error = lambda *_: None  # a node only connects to its control hosts
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def make_workstation(self):
        make_root("desk")
        tofu = aws_tools.installed("NOCTUA_TOFU", "tofu")
        for folder in (tofu, aws_tools.installed("NOCTUA_AWS_PROVIDER", "aws-provider")):
            there = shlex.quote(f"desk{folder}")
            sh(f"mkdir -p {there}; mount --bind -o ro {shlex.quote(str(folder))} {there}")
        (FOLDER / "desk/usr/local/bin/terraform").symlink_to(tofu / "bin/tofu")
        (FOLDER / "desk/usr/local/bin/editor").write_text(
            EDITOR.format(desk=DESK, key=ROUTING_KEY, zone_id=self.zone, zone=ZONE))
        # Debian 12's aws knows no AWS_ENDPOINT_URL.
        (FOLDER / "desk/usr/local/bin/aws").write_text(
            '#!/bin/sh\nexec /usr/bin/aws --endpoint-url "$AWS_ENDPOINT_URL" "$@"\n')
        sh("""chmod 755 desk/usr/local/bin/editor desk/usr/local/bin/aws
            mount --rbind /dev desk/dev
            mount -t proc proc desk/proc
            chroot desk useradd --create-home --uid 1000 alice
            cp desk/root/noctua.deb desk/home/alice/noctua_VERSION_ARCH.deb""")
        write_tofu_settings(HOME, "/home/alice")
        (HOME / ".profile").write_text("".join(f"export {k}={v}\n" for k, v in self.account.environment().items()))
        type_in("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519")

    def follow_moto(self):
        """Boots the new instances, and gives all machines their present firewall and policies."""
        for name, machine in self.account.machines().items():
            self.policies[machine["address"]] = self.account.policies(machine)
            if name not in self.machines:
                boot(name, machine["address"], self.image(machine))
            self.machines[name] = machine
            rules = "".join(f"ip saddr {network} tcp dport {port} accept\n" for port, network in machine["admits"])
            sh(f"""ip netns exec {name} nft -f - <<END
                flush ruleset
                table ip firewall {{
                    chain input {{
                        type filter hook input priority 0; policy drop
                        iif lo accept
                        ct state established,related accept
                        {rules}
                    }}
                }}\nEND""")

    def image(self, machine):
        """A script that turns a root into Debian's image. It keeps the package's libraries, as apt has no mirror."""
        key = self.account.ssh_keys[self.account.launches[machine["id"]]["KeyName"]]
        return f"""chroot . dpkg --purge noctua
            chroot . useradd --create-home admin
            echo '{key}' | install -D /dev/stdin home/admin/.ssh/authorized_keys
            echo 'admin ALL=(ALL) NOPASSWD:ALL' >etc/sudoers.d/admin
            : >etc/apt/sources.list
            echo 127.0.0.1 localhost $(cat etc/hostname) >etc/hosts
            printf '{WORLD} %s\\n' {" ".join(HOSTS)} >>etc/hosts
            cat ../world.pem >>etc/ssl/certs/ca-certificates.crt
            mkdir -p etc/systemd/system/noctuad.service.d
            printf '[Service]\\nEnvironment=AWS_EC2_METADATA_SERVICE_ENDPOINT=https://metadata.{ZONE}\\n' \
                >etc/systemd/system/noctuad.service.d/metadata.conf"""

    def in_shell(self, command):
        return f". ~/.profile; cd {self.directory}; {command}"

    def type(self, command, status=0):
        shown = type_in(self.in_shell(command), status)
        if command.startswith("cd "):
            self.directory = command.removeprefix("cd ")
        if command.startswith("terraform apply"):
            self.follow_moto()
        return shown

    def has_paged(self, action):
        return [page for page in self.pages if page["event_action"] == action and page["routing_key"] == ROUTING_KEY
                and page["dedup_key"] == "nocturnal/moving/nocturnal"]


@pytest.fixture(scope="module", name="cloud")
def typed_page():
    """Each command of the page is typed once, and must succeed."""
    cloud = Cloud()
    cloud.screens, cloud.records = {}, []
    for command in COMMANDS:
        if command.startswith("editor nocturnal/"):  # a person edits for longer than the group needs to form
            wait_for_output("noctuactl status", "nodes 3/3")
        cloud.screens[command.split()[0]] = cloud.type(command)
        if "switchover" in command:
            cloud.records.append(cloud.record())
    return cloud


def test_the_page_has_few_commands():
    assert len(COMMANDS) <= 15
    assert not [command for command in COMMANDS if re.search(r"[;&|`]|\$\(", command)]


def test_the_drill_moves_the_record_and_pages(cloud):
    assert cloud.records == [f"standby.{ZONE}", f"home.{ZONE}"]
    wait_until(lambda: cloud.has_paged("trigger") and cloud.has_paged("resolve"), 60, "the drill's page and its end")


def test_the_script_shows_host_keys_and_can_be_repeated(cloud):
    assert cloud.screens["./install-nocturnal.sh"].count("SHA256:of-the-console") == 3
    main_process = f"ssh admin@{cloud.machines['n1']['address']} systemctl show --property=MainPID noctuad"
    before = cloud.type(main_process)
    script, = [command for command in COMMANDS if command.startswith("./install-nocturnal.sh")]
    assert "n1 runs." in cloud.type(script)
    assert cloud.type(main_process) == before


def test_the_script_refuses_the_bundles_of_an_earlier_group(cloud):
    address = cloud.machines["n1"]["address"]
    cloud.type(f"sed 's/{address}/{STRANGER}/' install-nocturnal.sh > ~/later.sh")
    assert "made for another address" in cloud.type("sh ~/later.sh ~/noctua_*.deb", 2)


def test_the_firewall_admits_only_the_operator(cloud):
    def connects(source, port):
        program = (f"import socket; socket.create_connection(('{cloud.machines['n1']['address']}', {port}), 3, "
                   f"('{source}', 0))")
        return try_typing(f'python3 -c "{program}"')[0] == 0

    assert [(source, port) for source in (DESK, STRANGER) for port in (22, 7600, 7601) if connects(source, port)] == [
        (DESK, 22), (DESK, 7601)]


def test_git_gets_no_key_and_the_job_for_ci_finds_stale_needs(cloud):
    job, = manual.examples(manual.section(PAGE, "Check the spec in CI"), "sh")
    (HOME / "job").write_text(job)
    cloud.type("git init -q && git add . && "
               "git -c user.name=a -c user.email=a@b commit -qm spec && git update-ref refs/remotes/origin/main HEAD")
    assert cloud.type("git ls-files | cat").split() == [
        ".gitignore", ".terraform.lock.hcl", "main.tf", "needs.json", "network.tf", "nocturnal/.gitignore",
        "nocturnal/spec.yaml"]
    for edit, status, words in [("s/mode: observe/mode: auto/", 0, "auto"), ("s/zone: /&Z/", 1, "hostedzone/"),
                                ("s/mode: observe/mode: never/", 2, "never")]:
        assert words in cloud.type(f"git checkout -q .; sed -i '{edit}' nocturnal/spec.yaml; sh ~/job", status)
    cloud.type("git checkout -q .")


def test_a_node_is_replaced_as_the_page_says(cloud):
    install, replace = [span for span in manual.spans(manual.section(PAGE, "Replace a node")) if " n4" in span]
    cloud.type("""sed -i '/n3 = /a n4 = { region = "us-east-1" }' main.tf""")
    cloud.type("terraform apply")
    cloud.type(install)
    cloud.type(replace)
    cloud.type("""sed -i '/n1 = /s/ }/, protected = false }/' main.tf""")
    cloud.type("terraform apply")
    cloud.type("sed -i '/n1 = /d' main.tf")
    cloud.type("terraform apply")
    sh("ip link set n1 down")
    assert sorted(cloud.account.machines()) == ["n2", "n3", "n4"]
    wait_for_output("noctuactl status", "nodes 3/3")
    cloud.pages.clear()
    cloud.type("noctuactl alarm test")
    assert any(page["dedup_key"] == "nocturnal/test/n4" for page in cloud.pages)


def test_no_secret_is_in_the_state(cloud):
    state = (HOME / cloud.directory / "terraform.tfstate").read_text()
    assert cloud.machines["n2"]["id"] in state and ROUTING_KEY not in state and "PRIVATE KEY" not in state

"""The module in deploy/terraform and its example, with OpenTofu and the AWS provider against moto.

The tests share one group. Each must leave it as it was, except the last one, which replaces a node.
"""

import json
import os
import re
import shutil
import subprocess
import zipfile

import pytest
from account import Account, write_tofu_settings  # also puts tests/support on the path

import aws_tools
import noctua

pytestmark = pytest.mark.real

OPERATOR = "198.51.100.7/32"
N1, N2, N3 = (f'n{number + 1} = {{ region = "{region}" }}' for number, region in enumerate(noctua.REGIONS[:3]))
REFUSED = "may not be terminated"


class Example:
    """A copy of the module, used through its example."""

    def __init__(self, home, account):
        self.home, self.account, self.folder = home, account, home / "terraform/example"
        shutil.copytree(noctua.ROOT / "deploy/terraform", home / "terraform")
        write_tofu_settings(home, home)
        self.make_ssh_key()
        self.tofu("init")

    def make_ssh_key(self):
        shutil.rmtree(self.home / ".ssh", ignore_errors=True)
        (self.home / ".ssh").mkdir()
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.home / ".ssh/id_ed25519"], check=True)

    def tofu(self, *arguments, status=0):
        done = subprocess.run(
            [*noctua.ENDS_WITH_US, aws_tools.installed("NOCTUA_TOFU", "tofu") / "bin/tofu", *arguments, "-no-color"],
            env={**self.account.environment(), "HOME": str(self.home), "PATH": os.defpath}, cwd=self.folder,
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400 * noctua.PATIENCE)
        assert done.returncode == status, done.stdout[-6000:] + done.stderr
        return " ".join((done.stdout + done.stderr).split())

    def apply(self, *options, status=0):
        return self.tofu("apply", "-auto-approve", *options, status=status)

    def edit(self, old, new, name="main.tf"):
        text = (self.folder / name).read_text()
        assert old in text
        (self.folder / name).write_text(text.replace(old, new))

    def set(self, setting):
        self.edit('module "noctua" {', f'module "noctua" {{\n{setting}')

    def seen(self):
        """What the nodes live on."""
        return {name: {**machine, "policies": self.account.policies(machine)}
                for name, machine in self.account.machines().items()}


def needs(count):
    """As `spec needs` prints them, with so many policies. The policy of another role isn't the nodes'."""
    def policy(name):
        return {"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": ["s3:PutObject"], "Resource": [f"arn:aws:s3:::{name}/*"]}]}

    return {"aws": [{"role": "arn:aws:iam::123456789012:role/dns", "policy": policy("x"), "policies": [policy("x")]},
                    {"role": None, "policy": policy("all"), "policies": [policy(f"b{n}") for n in range(count)]}]}


@pytest.fixture(scope="module", name="account")
def empty_account(tmp_path_factory):
    aws_tools.enter_own_network()
    account = Account(tmp_path_factory.mktemp("account"))
    yield account
    account.end()


@pytest.fixture(scope="module", name="applied")
def applied_example(tmp_path_factory, account):
    example = Example(tmp_path_factory.mktemp("home"), account)
    (example.folder / "needs.json").write_text(json.dumps(needs(2)))
    example.apply()
    return example


@pytest.fixture(name="example")
def restored_example(applied):
    files = {path: path.read_text() for path in [*applied.folder.glob("*.tf"), applied.folder / "needs.json"]}
    applied.before = applied.seen()
    yield applied
    applied.account.gateway.dead = set()
    for path, text in files.items():
        path.write_text(text)


def unprotected(entry):
    return entry.replace(" }", ", protected = false }")


def links(machines, kind="address"):
    """Which node admits which."""
    return {(name, other) for name, machine in machines.items() for other in machines
            if (7600, f"{machines[other][kind]}/32") in machine["admits"]}


def all_pairs(*names):
    return {(name, other) for name in names for other in names if name != other}


def test_the_machines_are_as_the_manual_says(example):
    machines = example.before
    assert [machines[name]["region"] for name in ("n1", "n2", "n3")] == list(noctua.REGIONS[:3])
    for name, machine in machines.items():
        peers = {(7600, f"{other['address']}/32") for other_name, other in machines.items() if other_name != name}
        assert len(peers) == 2 and machine["admits"] == peers | {(22, OPERATOR), (7601, OPERATOR)}
        assert machine["routed"] and machine["may_send"] and machine["policies"] == needs(2)["aws"][1]["policies"]
        launch = example.account.launches[machine["id"]]
        assert {"InstanceType": "t3.micro", "DisableApiTermination": "true", "MetadataOptions.HttpTokens": "required",
                "BlockDeviceMapping.1.Ebs.Encrypted": "true", "BlockDeviceMapping.1.Ebs.VolumeSize": "8",
                "ImageId": "ami-00000013"}.items() <= launch.items() and "UserData" not in launch


def test_a_newer_image_and_another_instance_type_plan_nothing(example):
    example.edit("debian         = 13", "debian = 12")
    example.set('instance_type = "t3.small"')
    assert "No changes." in example.tofu("plan")


def test_routine_changes_leave_the_machines_alone(example):
    """A colleague applies, with her own key, another network and a smaller spec."""
    example.make_ssh_key()
    example.edit(OPERATOR, "192.0.2.0/24")
    example.set('pollers = ["10.1.0.0/16"]')
    (example.folder / "needs.json").write_text(json.dumps(needs(1)))
    example.apply()
    changed = {(22, "192.0.2.0/24"), (7601, "192.0.2.0/24"), (7602, "10.1.0.0/16"), (22, OPERATOR), (7601, OPERATOR)}
    assert example.seen() == {
        name: {**machine, "admits": machine["admits"] ^ changed, "policies": needs(1)["aws"][1]["policies"]}
        for name, machine in example.before.items()}
    example.edit("192.0.2.0/24", OPERATOR)
    example.edit('pollers = ["10.1.0.0/16"]', "")
    (example.folder / "needs.json").write_text(json.dumps(needs(2)))
    example.apply()
    assert example.seen() == example.before


def test_destroy_fails_and_keeps_what_the_nodes_need(example):
    assert REFUSED in example.tofu("destroy", "-auto-approve", status=1)
    assert example.seen() == example.before
    example.apply()
    assert example.seen() == example.before


@pytest.mark.parametrize("old, new", [('"nocturnal"', '"other"'), ("needs  ", "public = false\nneeds  ")],
                         ids=["name", "public"])
def test_the_name_and_the_kind_of_address_are_fixed(example, old, new):
    example.edit(old, new)
    assert 'made with name = "nocturnal" and public = true' in example.apply(status=1)
    assert example.seen() == example.before


@pytest.mark.parametrize("old, new, name", [
    ("10.76.0.0/24", "10.77.0.0/24", "network.tf"),
    ("aws_vpc.this[node.region].id", '"vpc-00000001"', "main.tf"),
    ('"us-east-1"', '"us-east-2"', "main.tf"),  # n1's region, and `home`
], ids=["network", "vpc", "region"])
def test_another_place_for_a_machine_is_refused(example, old, new, name):
    example.edit(old, new, name)
    assert REFUSED in example.apply(status=1)
    assert example.seen() == example.before
    example.edit(new, old, name)
    example.apply()
    assert example.seen() == example.before


def test_a_renamed_entry_keeps_the_quorum_and_can_be_restored(example):
    example.edit("n1 =", "n9 =")
    assert REFUSED in example.apply(status=1)
    machines = example.seen()
    assert machines["n1"] == example.before["n1"] and all_pairs("n2", "n3") <= links(machines)
    example.edit("n9 =", "n1 =")
    example.apply()
    assert example.seen() == example.before


def test_no_key_is_in_the_state_or_in_a_plan(example, tmp_path):
    """The group's directory lies beside the configuration, where the script makes it."""
    (tmp_path / "token").write_text("a-secret-of-the-nodes")
    subprocess.run([noctua.NOCTUACTL, "init", "nocturnal", "--secret", tmp_path / "token",
                    *(f"--node={name},{m['region']},{m['address']}" for name, m in example.before.items())],
                   cwd=example.folder, env={"HOME": str(tmp_path)}, check=True, capture_output=True)
    example.apply()
    example.tofu("plan", f"-out={tmp_path}/plan")
    with zipfile.ZipFile(tmp_path / "plan") as plan:
        kept = b"".join([(example.folder / "terraform.tfstate").read_bytes(), *map(plan.read, plan.namelist())])
    files = [example.home / ".ssh/id_ed25519", example.folder / "nocturnal/pki/ca.key",
             *example.folder.glob("nocturnal/*.bundle")]
    keys = [re.search(r"PRIVATE KEY-----\s+\S+\s+(\S+)", path.read_text())[1] for path in files]
    secrets = [*keys, "PRIVATE KEY", "a-secret-of-the-nodes", example.account.environment()["AWS_SECRET_ACCESS_KEY"]]
    assert len(keys) == 5 and not [secret for secret in secrets if secret.encode() in kept]
    assert (example.home / ".ssh/id_ed25519.pub").read_bytes().split()[1] in kept


def test_a_node_is_replaced_while_its_region_and_iam_are_dead(example):
    example.account.gateway.dead = {"us-east-1"}
    example.edit(N3, f'{N3}\nn4 = {{ region = "us-east-2" }}')
    said = example.apply("-refresh=false", "-var=dead_region=us-east-1", status=1)
    assert said.count(" Error: ") == 1
    assert 'with module.noctua.module.node["n1"].aws_vpc_security_group_ingress_rule.this["node n4"]' in said
    machines = example.seen()
    assert links(machines) == all_pairs("n1", "n2", "n3", "n4") - {("n1", "n4")}
    assert machines["n4"]["routed"] and machines["n4"]["policies"] == example.before["n1"]["policies"]
    assert f"n4,us-east-2,{machines['n4']['address']}" in (example.folder / "install-nocturnal.sh").read_text()

    example.account.gateway.dead = set()
    example.edit(N1, unprotected(N1))
    example.apply()
    assert links(example.seen()) == all_pairs("n1", "n2", "n3", "n4")
    example.edit(unprotected(N1), "")
    assert "one of the nodes' regions" in example.tofu("plan", status=1)
    example.edit('home = "us-east-1"', 'home = "us-west-2"')
    example.apply()
    assert example.tofu("output", "-raw", "home") == "us-west-2"
    after = example.seen()
    assert {name: machine["id"] for name, machine in after.items()} == {
        name: machines[name]["id"] for name in ("n2", "n3", "n4")}
    assert links(after) == all_pairs("n2", "n3", "n4") and all(len(m["admits"]) == 4 for m in after.values())
    assert not example.account.ec2("describe_addresses", "us-east-1")["Addresses"]


def test_a_private_group_can_be_made_and_destroyed(tmp_path):
    aws_tools.enter_own_network()
    account = Account(tmp_path)
    try:
        example = Example(tmp_path, account)
        example.set("public = false")
        example.edit('"10.76.0.0/24"', 'cidrsubnet("10.76.0.0/16", 8, index(sort(local.regions), each.key))',
                     "network.tf")
        example.apply()
        machines = example.seen()
        assert links(machines, "private") == all_pairs("n1", "n2", "n3")
        for name, machine in machines.items():
            assert machine["address"] is None and machine["policies"] == []
            script = (example.folder / "install-nocturnal.sh").read_text()
            assert f"{name},{machine['region']},{machine['private']}" in script
        example.apply("-var=discard=true")
        example.tofu("destroy", "-auto-approve")
        assert account.machines() == {}
    finally:
        account.end()

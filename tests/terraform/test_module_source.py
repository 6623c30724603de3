"""What can be checked of deploy/terraform in seconds, without the AWS provider. test_module.py has the rest."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import aws_tools  # noqa: E402
import noctua  # noqa: E402

pytestmark = pytest.mark.real

MODULE = noctua.ROOT / "deploy/terraform"


def tofu(folder, *arguments):
    aws_tools.enter_own_network()
    return subprocess.run([aws_tools.installed("NOCTUA_TOFU", "tofu") / "bin/tofu", *arguments, "-no-color"],
                          cwd=folder, env={"HOME": str(folder), "PATH": os.defpath}, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=60 * noctua.PATIENCE)


def nodes(*regions):
    return {f"n{number}": {"region": region, "vpc_id": "vpc-1", "subnet_id": "subnet-1", "ami": "ami-1"}
            for number, region in enumerate(regions)}


def policy(size):
    """Of so many characters, as IAM counts them."""
    return {"Sid": "x" * (size - len('{"Sid":""}'))}


def needs(*policies, role=None):
    return json.dumps({"aws": [{"role": role, "policy": policy(7000), "policies": policies}]}, indent=2)


def plan_variables(folder, **changes):
    shutil.copy(MODULE / "variables.tf", folder)
    (folder / "terraform.tfvars.json").write_text(json.dumps({
        "name": "nocturnal", "nodes": nodes("a", "b", "c"), "operators": ["198.51.100.7/32"],
        "ssh_public_key": "ssh-ed25519 AAAA alice@desk\n", **changes}))
    return tofu(folder, "plan", "-input=false")


def apply_install_script(folder, **changes):
    """Applies the part of the module that makes the script, with fixed addresses in place of the machines."""
    for name in ("install.tf", "install.sh.tftpl"):
        shutil.copy(MODULE / name, folder)
    (folder / "stand-in.tf").write_text(
        'locals { addresses = { for number, name in keys(var.nodes) : name => "192.0.2.${number + 1}" } }\n'
        'output "script" { value = local.install_script }\n')
    planned = plan_variables(folder, **changes)
    return planned if planned.returncode != 0 else tofu(folder, "apply", "-auto-approve", "-input=false")


def test_the_files_are_formatted():
    done = tofu(MODULE, "fmt", "-check", "-diff", "-recursive")
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_module_reads_nothing_and_starts_no_script():
    code = "".join(path.read_text() for path in [*MODULE.glob("*.tf"), *MODULE.glob("node/*.tf")])
    assert not re.findall(r'^data "|provisioner "|user_data\w* *=|force_destroy|\bfile\(', code, re.M)


def test_a_machine_is_protected_and_depends_on_what_it_needs():
    def listed(key, name):
        return set(re.split(r"[, ]+", ",".join(re.findall(rf"{key} *= \[(.*)\]", (MODULE / name).read_text()))))

    assert re.search(r"disable_api_termination *= var.protected", (MODULE / "node/main.tf").read_text())
    assert {"ami", "instance_type", "key_name", "user_data"} <= listed("ignore_changes", "node/main.tf")
    assert {f"aws_vpc_security_group_{way}_rule.this" for way in ("ingress", "egress")} <= listed(
        "depends_on", "node/main.tf")
    assert {"aws_eip.node", "aws_iam_role_policy_attachment.needs"} <= listed("depends_on", "main.tf")


def test_values_at_the_limits_are_accepted(tmp_path):
    real = subprocess.run([noctua.NOCTUACTL, "spec", "needs", noctua.ROOT / "deploy/nocturnal/spec.yaml", "-o", "json"],
                          capture_output=True, text=True, check=True).stdout
    for text in (real, needs(*[policy(6144)] * 10), needs(policy(7000), role="another"),
                 (MODULE / "example/needs.json").read_text()):
        done = plan_variables(tmp_path, nodes=nodes("a", "b", "c", "a"), needs=text)
        assert done.returncode == 0, done.stderr


def test_the_regions_of_every_partition_are_accepted(tmp_path):
    done = plan_variables(tmp_path, nodes=nodes(
        "us-east-1", "ap-southeast-7", "cn-northwest-1", "us-gov-west-1", "us-iso-east-1", "us-isob-east-1",
        "us-isof-south-1", "eu-isoe-west-1", "eusc-de-east-1"))
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("given, home, standby", [(None, "us-west-2", "eu-west-1"),
                                                  ("us-east-1", "us-east-1", "us-west-2")])
def test_the_script_says_which_region_it_makes_home(tmp_path, given, home, standby):
    done = apply_install_script(tmp_path, nodes=nodes("us-west-2", "eu-west-1", "us-east-1"), home=given)
    assert done.returncode == 0, done.stderr
    outputs = json.loads(tofu(tmp_path, "output", "-json").stdout)
    assert outputs["home"]["value"] == home

    (tmp_path / "install.sh").write_text(outputs["script"]["value"])
    (tmp_path / "noctua.deb").touch()
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/noctuactl").symlink_to(noctua.NOCTUACTL)
    (tmp_path / "bin/aws").symlink_to(shutil.which("false"))
    (tmp_path / "bin/ssh").symlink_to(shutil.which("true"))
    said = subprocess.run(["sh", "install.sh", "noctua.deb"], cwd=tmp_path, stdin=subprocess.DEVNULL, check=True,
                          env={"HOME": str(tmp_path), "PATH": f"{tmp_path}/bin:{os.defpath}"}, capture_output=True,
                          text=True).stdout
    assert f"home is {home}, and its standby is {standby}" in said
    assert f"home: {home}\n    targets: [{standby}]" in (tmp_path / "nocturnal/spec.yaml").read_text()


def test_a_home_without_a_node_is_refused(tmp_path):
    done = apply_install_script(tmp_path, home="d")
    assert done.returncode == 1 and done.stderr.count("Error:") == 1
    assert "one of the nodes' regions: a, b, c" in " ".join(done.stderr.split())


@pytest.mark.parametrize("words, change", [
    ("three regions", {"nodes": nodes("a", "b", "b")}),
    ("Only one node", {"nodes": {name: {**node, "protected": name == "n0"}
                                 for name, node in nodes("a", "b", "c").items()}}),
    ("The name must", {"name": "it's"}),
    ("A node's name must", {"nodes": {f"{name},": node for name, node in nodes("a", "b", "c").items()}}),
    ("A node's region must", {"nodes": nodes("a", "b", "it's")}),
    ("A node's region must", {"nodes": nodes("a", "b", "us-east-1\n")}),
    ("at least one IPv4 network", {"operators": []}),
    ("at least one IPv4 network", {"operators": ["198.51.100.7"]}),
    ("only IPv4 networks", {"pollers": ["::/0"]}),
    ("one public", {"ssh_public_key": "-----BEGIN OPENSSH PRIVATE KEY-----\n"}),
    ("must be the output", {"needs": ""}),
    ("6,144", {"needs": needs(policy(100), policy(6145))}),
    ("6,144", {"needs": json.dumps({"aws": [{"role": None, "policy": policy(6145)}]})}),
    ("10 policies", {"needs": needs(*[policy(100)] * 11)}),
], ids=lambda value: value if isinstance(value, str) else "")
def test_a_wrong_value_is_refused(tmp_path, words, change):
    done = plan_variables(tmp_path, **change)
    assert done.returncode == 1 and done.stderr.count("Error:") == 1 and words in " ".join(done.stderr.split())
    assert "PRIVATE KEY" not in done.stdout + done.stderr

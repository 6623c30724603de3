"""The lines of docs/topics/drift.md, with OpenTofu and the AWS provider against the test world's Route 53."""

import contextlib
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import aws_tools  # noqa: E402
import invariants  # noqa: E402
import noctua  # noqa: E402

HOME, AWAY = noctua.REGIONS[:2]
BALANCERS = {HOME: ("web-1.us-east-1.elb.amazonaws.com", "Z35SXDOTRQ7X7K"),
             AWAY: ("web-2.us-west-2.elb.amazonaws.com", "Z1H1FL5HABSF5")}


def values(region):
    return f'ttl = 60\n  records = ["{noctua.ADDRESSES[region]}"]'


def alias(region):
    name, zone = BALANCERS[region]
    return f'alias {{\n    name = "{name}"\n    zone_id = "{zone}"\n    evaluate_target_health = false\n  }}'


def member(region, policy, setting):
    return f'set_identifier = "{region}"\n  {policy}_routing_policy {{ {setting} }}'


# Each kind of record, as it stands in git: the service is at home.
RESOURCES = [
    ("simple", [values(HOME)]),
    ("alias", [alias(HOME)]),
    ("weighted", [values(HOME), member(HOME, "weighted", "weight = 100")]),
    ("weighted", [values(AWAY), member(AWAY, "weighted", "weight = 0")]),
    ("failover", [alias(HOME), member(HOME, "failover", 'type = "PRIMARY"')]),
    ("failover", [alias(AWAY), member(AWAY, "failover", 'type = "SECONDARY"')]),
]
ADDRESSES = ", ".join(f"{region}: {address}" for region, address in noctua.ADDRESSES.items())
ALIASES = ", ".join(f"{region}: {name}" for region, (name, _) in BALANCERS.items())
SPEC_RECORDS = f"""        simple.{noctua.DOMAIN}: {{type: A, values: {{{ADDRESSES}}}}}
        alias.{noctua.DOMAIN}: {{type: A, alias: {{{ALIASES}}}}}
        weighted.{noctua.DOMAIN}: {{type: A, values: {{{ADDRESSES}}}, routing: weighted}}
        failover.{noctua.DOMAIN}: {{type: A, alias: {{{ALIASES}}}, routing: failover}}
"""


class Tofu:
    """It inherits no environment, and every endpoint is the world's: nothing leaves loopback."""

    def __init__(self, directory, world):
        self.folder, self.directory = aws_tools.installed("NOCTUA_TOFU", "tofu"), directory
        directory.mkdir()
        self.environment = {
            **world.aws_environment(), "AWS_ENDPOINT_URL": f"http://{world.addresses['sts']}",
            "AWS_ACCESS_KEY_ID": invariants.ADMIN_KEY, "HOME": str(directory), "PATH": os.defpath}
        (directory / "provider.tf").write_text(f"""
terraform {{
  required_providers {{
    aws = {{ source = "registry.terraform.io/hashicorp/aws" }}
  }}
}}
provider "aws" {{
  skip_credentials_validation = true
  skip_metadata_api_check = true
  skip_requesting_account_id = true
  endpoints {{
    route53 = "http://{world.addresses['route53']}"
    sts = "http://{world.addresses['sts']}"
  }}
}}
""")
        self.run("init", f"-plugin-dir={aws_tools.installed('NOCTUA_AWS_PROVIDER', 'aws-provider') / 'plugins'}")

    def run(self, *arguments):
        done = subprocess.run(
            [*noctua.ENDS_WITH_US, self.folder / "bin" / "tofu", *arguments, "-no-color", "-input=false"],
            cwd=self.directory, env=self.environment, capture_output=True, text=True, timeout=240 * noctua.PATIENCE)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def write(self, lifecycle):
        (self.directory / "records.tf").write_text("".join(
            f'resource "aws_route53_record" "{name}_{number}" {{\n  zone_id = "{noctua.ZONE}"\n'
            f'  name = "{name}.{noctua.DOMAIN}"\n  type = "A"\n  ' + "\n  ".join(lines) + f"\n{lifecycle}}}\n"
            for number, (name, lines) in enumerate(RESOURCES)))


def documented_lifecycle():
    block, = re.findall(r"```hcl\n(.*?)```", (noctua.ROOT / "docs/topics/drift.md").read_text(), re.S)
    return block


def records(world):
    return world.control("GET", f"/zones/{noctua.ZONE}")["record_sets"]


@contextlib.contextmanager
def serving(directory, world):
    """A group whose service has Terraform's records."""
    group = noctua.Group(directory, world).make()
    try:
        group.start().wait_for_everybody()
        first = f"        {noctua.DOMAIN}:\n"
        text = group.spec_text(cooldown="1h").replace("timeout: 150ms", "timeout: 1s")
        group.apply_spec(text.replace("interval: 200ms", "interval: 2s").replace(first, SPEC_RECORDS + first))
        group.adopt()
        group.wait_for_health()
        yield group
        group.check()
    finally:
        complaints = group.end()
    assert not complaints, "\n".join(complaints)


@pytest.fixture
def world(tmp_path):
    aws_tools.enter_own_network()
    world = noctua.World(tmp_path / "world").start()
    yield world
    world.process.terminate()


@pytest.mark.real
def test_apply_changes_nothing_after_a_failover(tmp_path, world):
    tofu = Tofu(tmp_path / "tofu", world)
    tofu.write(documented_lifecycle())
    assert f"{len(RESOURCES)} added" in tofu.run("apply", "-auto-approve")
    with serving(tmp_path / "group", world) as group:
        world.region(HOME, "refuse")
        group.wait_for_active(AWAY, 60)
        assert group.wait_for_end(epoch=2)["result"] == "done"
    moved = records(world)

    assert "0 added, 0 changed, 0 destroyed" in tofu.run("apply", "-auto-approve")
    assert records(world) == moved

    # Without the lines, Terraform would undo the move in every record.
    tofu.write("")
    assert f"0 to add, {len(RESOURCES)} to change" in tofu.run("plan")

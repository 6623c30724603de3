"""Starts noctua-world, and reaches it with clients that are not ours: Debian's aws CLI and botocore, which is
an independent signer. The tests of the world itself share this file. Run them with the system's python3.
NOCTUA_BUILD names the build directory."""

import json
import os
import pathlib
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request

import botocore.exceptions
import botocore.session
import pytest
from botocore.config import Config

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("NOCTUA_BUILD", ROOT / "build" / "debug"))
WORLD = BUILD / "tests" / "world" / "noctua-world"
AWS = "/usr/bin/aws"
ZONE = "Z1234567890ABC"
KEY = "AKIDEXAMPLE"
SECRET = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
ROLE = "arn:aws:iam::111122223333:role/noctua-dns"
EAST = "dualstack.web-1.us-east-1.elb.amazonaws.com."
WEST = "dualstack.web-2.us-west-2.elb.amazonaws.com."
FENCE = "_noctua-nocturnal.nocturnal.com."
WAIT_S = 20
# What botocore raises when a reply doesn't come.
LOST = (
    botocore.exceptions.ConnectionClosedError,
    botocore.exceptions.ReadTimeoutError,
    botocore.exceptions.EndpointConnectionError,
)

# Nothing of the machine's own AWS set-up may leak in.
for name in list(os.environ):
    if name.startswith("AWS_"):
        del os.environ[name]
os.environ["AWS_CONFIG_FILE"] = "/dev/null"
os.environ["AWS_SHARED_CREDENTIALS_FILE"] = "/dev/null"
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"


def alias(target):
    return {
        "Name": "nocturnal.com.",
        "Type": "A",
        "AliasTarget": {
            "HostedZoneId": {EAST: "Z35SXDOTRQ7X7K", WEST: "Z1H1FL5HABSF5"}[target],
            "DNSName": target,
            "EvaluateTargetHealth": False,
        },
    }


def fence(text):
    return {
        "Name": FENCE,
        "Type": "TXT",
        "TTL": 60,
        "ResourceRecords": [{"Value": f'"{text}"'}],
    }


def swap(old, new, source=EAST, target=WEST):
    """The batch that a move sends."""
    return {
        "Comment": new,
        "Changes": [
            {"Action": "DELETE", "ResourceRecordSet": fence(old)},
            {"Action": "CREATE", "ResourceRecordSet": fence(new)},
            {"Action": "DELETE", "ResourceRecordSet": alias(source)},
            {"Action": "CREATE", "ResourceRecordSet": alias(target)},
        ],
    }


class World:
    def __init__(self, directory, *options):
        self.directory = directory
        records = directory / "records.json"
        records.write_text(
            json.dumps({ZONE: [alias(EAST), fence("void")]})
        )
        self.process = subprocess.Popen(
            [
                str(WORLD),
                f"--directory={directory}",
                "--region=us-east-1",
                "--region=us-west-2:api",
                f"--zone={ZONE}:nocturnal.com",
                f"--records={records}",
                f"--access-key={KEY}:{SECRET}",
                "--throttle=none",  # these clients don't pace themselves
                *options,
            ],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        if self.process.stdout.readline() != "ready\n":
            raise RuntimeError(self.process.communicate()[1])
        self.addresses = json.loads((directory / "world.json").read_text())

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            _, errors = self.process.communicate(timeout=WAIT_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise
        assert self.process.returncode == 0, errors
        assert errors == ""

    def control(self, method, path, body=None):
        """Status and JSON of a control request."""
        request = urllib.request.Request(
            f"http://{self.addresses['control']}{path}",
            method=method,
            data=None if body is None else json.dumps(body).encode(),
        )
        try:
            with urllib.request.urlopen(request, timeout=WAIT_S) as reply:
                return reply.status, json.load(reply)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def arm(self, **fault):
        status, reply = self.control("POST", "/faults", fault)
        assert status == 201, reply
        return reply["id"]

    def fault(self, number):
        return self.control("GET", f"/faults/{number}")[1]

    def ledger(self):
        lines = (self.directory / "ledger.jsonl").read_text().splitlines()
        return [json.loads(line) for line in lines]

    def effective(self):
        return [entry for entry in self.ledger() if entry["effective"]]

    def client(self, service="route53", key=KEY, secret=SECRET, token=None, timeout=5):
        return botocore.session.get_session().create_client(
            service,
            region_name="us-east-1",
            endpoint_url=f"http://{self.addresses[service]}",
            aws_access_key_id=key,
            aws_secret_access_key=secret,
            aws_session_token=token,
            config=Config(
                retries={"total_max_attempts": 1}, read_timeout=timeout, connect_timeout=timeout
            ),
        )

    def change(self, batch, **options):
        return self.client(**options).change_resource_record_sets(
            HostedZoneId=ZONE, ChangeBatch=batch
        )["ChangeInfo"]

    def fence_value(self):
        _, zone = self.control("GET", f"/zones/{ZONE}")
        values = [s["Values"][0] for s in zone["record_sets"] if s["Name"] == FENCE]
        return values[0].strip('"') if values else None

    def dig(self, *arguments):
        host, port = self.addresses["dns"].split(":")
        return subprocess.run(
            ["dig", f"@{host}", "-p", port, "+short", "+tries=1", "+time=5", *arguments],
            check=True,
            capture_output=True,
            text=True,
            timeout=WAIT_S,
        ).stdout.split()

    def aws(self, *arguments, check=True):
        """The unchanged CLI of Debian."""
        done = subprocess.run(
            [AWS, "--endpoint-url", f"http://{self.addresses['route53']}", *arguments],
            capture_output=True,
            text=True,
            timeout=60,
            env={
                "PATH": "/usr/bin:/bin",
                "HOME": str(self.directory),
                "AWS_ACCESS_KEY_ID": KEY,
                "AWS_SECRET_ACCESS_KEY": SECRET,
                "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_MAX_ATTEMPTS": "1",
                "AWS_PAGER": "",
                "AWS_EC2_METADATA_DISABLED": "true",
            },
        )
        if not check:
            return done
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout) if done.stdout else None


@pytest.fixture
def world(tmp_path):
    made = World(tmp_path)
    yield made
    made.stop()


@pytest.fixture
def make_world(tmp_path):
    made = []

    def make(*options):
        directory = tmp_path / str(len(made))
        directory.mkdir()
        made.append(World(directory, *options))
        return made[-1]

    yield make
    for one in made:
        one.stop()


def wait_for(condition, what):
    end = time.monotonic() + WAIT_S
    while True:
        value = condition()
        if value:
            return value
        assert time.monotonic() < end, f"waited {WAIT_S} s in vain: {what}"
        threading.Event().wait(0.01)


def refusal(call, *arguments, **options):
    """(code, message, HTTP status) of an AWS error."""
    with pytest.raises(botocore.exceptions.ClientError) as caught:
        call(*arguments, **options)
    reply = caught.value.response
    return (
        reply["Error"].get("Code"),
        reply["Error"].get("Message"),
        reply["ResponseMetadata"]["HTTPStatusCode"],
    )

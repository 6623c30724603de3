"""The images `noctua` and `noctua-knot`, in podman: tests/image/run builds them.

The commands are those of docs/topics/containers.md#try-it-on-one-machine."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import manual  # noqa: E402
import noctua  # noqa: E402
from receiver import Receiver  # noqa: E402

START, DESCRIBE, KILL, REMOVE = manual.examples(
    manual.section(manual.read("topics/containers.md"), "Try it on one machine"), "sh")
START = re.sub(r"\Apodman build .*\n", "", START)  # needs a network, so tests/image/run has typed it
FUNCTIONS = START.partition("\n\n")[0]


def shell(commands, check=True):
    """What the commands print, with the page's functions. `timeout` ends the page's loops."""
    done = subprocess.run(["timeout", str(120 * noctua.PATIENCE), "sh", "-ec", f"{FUNCTIONS}\n{commands}"],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == 0 or not check, "\n".join([done.stdout[-3000:], done.stderr[-3000:],
                                                         shell("podman logs --tail 20 noctua-n2 2>&1", False)])
    return done.stdout


def says(words, commands):
    return noctua.wait_until(lambda: words in (said := shell(commands, False)) and said, 60, f"{commands}: {words}")


def addresses(said):
    """Of the service's record, in what kdig has printed."""
    return re.findall(r"^www\.shop\.test\.\s+\d+\s+IN\s+A\s+(\S+)", said, re.M)


@pytest.fixture(scope="module")
def moved():
    """The page up to its last block: n1 is dead. Gives what the block that kills n1 has printed."""
    try:
        shell(START)
        shell(DESCRIBE)
        assert addresses(shell(KILL.splitlines()[-1])) == ["127.0.0.11"]
        yield shell(KILL)
    finally:
        shell(REMOVE, check=False)


def test_the_image_is_small_and_whole():
    image, base = json.loads(shell(f"podman image inspect noctua {os.environ['BASE']}"))
    print(f"{(image['Size'] - base['Size']) / 1e6:.1f} MB above the base")
    assert image["Size"] - base["Size"] <= 70e6
    assert shell("podman run --rm noctua id") == "uid=10001(noctua) gid=10001(noctua) groups=10001(noctua)\n"
    shell("podman run --rm noctua cat /etc/ssl/certs/ca-certificates.crt /usr/share/zoneinfo/America/New_York "
          "/usr/share/doc/noctua/examples/nocturnal.yaml >/dev/null")


def test_the_service_leaves_a_killed_container(moved):
    assert re.search(r"us-west-2 +failover +auto", moved), moved
    assert addresses(moved) == ["127.0.0.12"], moved
    for node in ("127.0.0.12:7602", "127.0.0.13:7602"):
        noctua.wait_until(lambda n=node: noctua.http_request(n, "GET", "/services/shop/regions/us-west-2/active")[0]
                          == 200, 30, f"{node} answers us-west-2")
    status = shell("podman exec noctua-n2 cat /proc/1/status /proc/1/mounts")
    assert re.search(r"^CapBnd:\s+0+$", status, re.M) and re.search(r"^\S+ / \S+ ro,", status, re.M)


@pytest.mark.parametrize("command", ["", "noctuad"], ids=["the image's command", "own command"])
def test_a_node_that_lost_its_volume_stops_and_pages(moved, tmp_path, command):
    receiver = Receiver()
    try:
        config = shell("run --rm noctua cat n1.yaml").replace("data: /var/lib/noctua/n1", "data: /tmp/empty")
        file = tmp_path / "noctuad.yaml"
        file.write_text(f"{config}alarm: {{url: {receiver.url}/hook}}\n")
        file.chmod(0o644)
        said = shell(f"run --rm --volume {file}:/etc/noctua/noctuad.yaml:ro noctua {command} 2>&1 || echo status $?")
        assert "has the group's data" in said and said.endswith("status 1\n")
        assert receiver.actions("/hook", "try/stopped/n1") == ["trigger"]
    finally:
        receiver.end()


def test_a_run_says_that_its_program_ended_with_the_container(moved, tmp_path):
    tmp_path.chmod(0o755)
    (tmp_path / "hold.sh").write_text("#!/bin/sh\necho half done\nexec sleep 600\n")
    (tmp_path / "hold.sh").chmod(0o755)
    shell("podman rm noctua-n1\n"
          f"run --detach --name noctua-n1 --volume {tmp_path}:/etc/noctua/programs:ro noctua noctuad -c n1.yaml\n"
          "run --rm noctua sed -i '$a\\    runbooks: {hold: [{run: hold.sh, on: n1}]}' service.yaml")
    says("nodes 3/3", "noctuactl status")
    says(f'"feature_level": {noctua.FEATURE_LEVEL}', "noctuactl version -o json")
    says("noctua-hold ", "run --rm noctua sh -c 'cp /usr/bin/noctua-hold /tmp && /tmp/noctua-hold --version'")
    says("no AWS credentials", "podman run --rm --network none -e AWS_EC2_METADATA_DISABLED=true noctua sh -c "
         "'/etc/noctua/programs/rds status --global-cluster orders us-east-1 2>&1; true'")
    shell("noctuactl spec apply service.yaml; noctuactl run shop hold --yes")
    number = json.loads(shell("noctuactl runs -o json"))["runs"][0]["number"]
    says("half done", f"noctuactl runs {number} --output")
    shell("podman stop --time 30 noctua-n1")
    assert shell("podman inspect --format '{{.State.ExitCode}}' noctua-n1") == "0\n"
    shell("podman start noctua-n1")
    says("was ended with its node's container", f"noctuactl runs {number}")

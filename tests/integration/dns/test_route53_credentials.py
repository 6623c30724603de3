"""How the Route 53 driver signs in to noctua-world: keys, profiles, roles, and a clock that is wrong."""

import json

import noctua
import pytest
import route53_tool
from route53_tool import DOMAIN, EAST, TARGET, Tool, environment_of, fence

# The shared fixtures.
quiet_world = route53_tool.quiet_world
tool = route53_tool.tool


# --- credentials --------------------------------------------------------------------------------


def without_keys(world, **more):
    environment = environment_of(world, **more)
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
        environment[name] = ""
    return environment


def test_no_credentials_at_all(quiet_world):
    tool = Tool(without_keys(quiet_world))
    reply = tool.read()
    assert "no AWS credentials" in reply["message"]
    sent = tool.send(None, fence(1))
    assert sent["reply"] == "NOT_SENT"
    assert tool.end() == 0
    assert quiet_world.ledger() == []


def test_a_wrong_secret_is_refused(quiet_world):
    tool = Tool(environment_of(quiet_world, AWS_SECRET_ACCESS_KEY="guessed"))
    reply = tool.read()
    assert reply["error"] == "not authorised"
    assert tool.send(None, fence(1))["reply"] == "REFUSED"
    assert tool.end() == 0


def test_shared_file_with_a_profile(quiet_world, tmp_path):
    (tmp_path / "credentials").write_text(
        f"[default]\naws_access_key_id = wrong\naws_secret_access_key = wrong\n\n"
        f"[noctua]\naws_access_key_id={noctua.ACCESS_KEY}\n"
        f"aws_secret_access_key = {noctua.SECRET_KEY}\n"
    )
    path = str(tmp_path / "credentials")
    tool = Tool(
        without_keys(quiet_world, AWS_SHARED_CREDENTIALS_FILE=path, AWS_PROFILE="noctua")
    )
    assert tool.read()["summary"] == f"{DOMAIN} A {EAST}"
    assert tool.end() == 0


ROLE = "arn:aws:iam::111122223333:role/noctua-dns"


@pytest.fixture
def role_world(tmp_path):
    world = noctua.World(tmp_path / "world", arguments=["--role", f"{ROLE}:the-external-id"])
    world.start()
    yield world
    world.process.terminate()


def test_role_with_an_external_id(role_world):
    tool = Tool(environment_of(role_world))
    target = {**TARGET, "role": ROLE, "external_id": "the-external-id"}
    assert tool.read(target)["summary"] == f"{DOMAIN} A {EAST}"
    assert tool.send(None, fence(1), target=target)["reply"] == "ACCEPTED"
    wrong = tool.read({**target, "external_id": "another"})
    assert wrong["error"] == "this node has no credentials"  # which can pass, and ends no step
    assert "STS" in wrong["message"]
    assert tool.end() == 0


def test_role_of_a_profile(role_world, tmp_path):
    (tmp_path / "credentials").write_text(
        f"[base]\naws_access_key_id={noctua.ACCESS_KEY}\n"
        f"aws_secret_access_key={noctua.SECRET_KEY}\n"
    )
    (tmp_path / "config").write_text(
        f"[profile dns]\nrole_arn = {ROLE}\nsource_profile = base\n"
        f"external_id = the-external-id\nregion = us-west-2\ns3 =\n  max_queue = 3\n"
    )
    tool = Tool(
        without_keys(
            role_world,
            AWS_SHARED_CREDENTIALS_FILE=str(tmp_path / "credentials"),
            AWS_CONFIG_FILE=str(tmp_path / "config"),
            AWS_PROFILE="dns",
        )
    )
    assert tool.read()["summary"] == f"{DOMAIN} A {EAST}"
    assert tool.end() == 0


def test_role_over_a_program(role_world, tmp_path):
    keys = {
        "Version": 1,
        "AccessKeyId": noctua.ACCESS_KEY,
        "SecretAccessKey": noctua.SECRET_KEY,
    }
    (tmp_path / "some keys").write_text(json.dumps(keys))
    (tmp_path / "config").write_text(
        f"[default]\n  Role_Arn = {ROLE}\n  External_Id = the-external-id\n"
        f'  Source_Profile = the program\n[profile "the program"]\n'
        f"  credential_process = cat '{tmp_path}/some keys'\n"
    )
    tool = Tool(without_keys(role_world, AWS_CONFIG_FILE=str(tmp_path / "config")))
    assert tool.read()["summary"] == f"{DOMAIN} A {EAST}"
    assert tool.end() == 0


def test_web_identity(quiet_world, tmp_path):
    (tmp_path / "token").write_text("a.web.token\n")
    tool = Tool(
        without_keys(
            quiet_world,
            AWS_WEB_IDENTITY_TOKEN_FILE=str(tmp_path / "token"),
            AWS_ROLE_ARN=ROLE,
        )
    )
    assert tool.read()["summary"] == f"{DOMAIN} A {EAST}"
    assert tool.end() == 0


def test_the_last_good_keys_outlive_sts(role_world):
    tool = Tool(environment_of(role_world))
    target = {**TARGET, "role": ROLE, "external_id": "the-external-id"}
    assert "error" not in tool.read(target)
    role_world.fault(kind="error", operation="sts", status=503, code="ServiceUnavailable", count=0)
    # Once refused they are fetched anew; that fails, and the old ones serve on.
    role_world.fault(kind="error", operation="list", status=403, code="ExpiredToken")
    assert tool.read(target)["summary"] == f"{DOMAIN} A {EAST}"
    assert "AKID" not in "".join(tool.errors)
    assert tool.end() == 0


@pytest.mark.parametrize("hours", [1, -1])
def test_a_clock_that_is_off_is_taken_from_the_reply(role_world, hours):
    """STS and Route 53: each asked once more at once, and never again."""
    tool = Tool(environment_of(role_world))
    target = {**TARGET, "role": ROLE, "external_id": "the-external-id"}
    role_world.control("POST", "/clock", {"offset_ms": hours * 3600 * 1000})
    assert tool.read(target)["summary"] == f"{DOMAIN} A {EAST}"
    assert tool.send(None, fence(1), target=target)["reply"] == "ACCEPTED"
    assert tool.read(target)["fence"] == fence(1)
    assert tool.end() == 0
    assert "".join(tool.errors).count("aws_clock_differs") == 1


def test_an_effect_is_not_repeated_for_the_clock(quiet_world, tool):
    """Its refusal is for the caller to read; the next request has the right date."""
    quiet_world.control("POST", "/clock", {"offset_ms": 3600 * 1000})
    sent = tool.send(None, fence(1))
    assert sent["reply"] == "REFUSED"
    assert "this machine's clock is" in sent["message"]
    assert "behind Route 53's: set it" in sent["message"]
    assert [e["kind"] for e in quiet_world.ledger()] == ["refused"]
    assert tool.read()["fence"] is None
    assert tool.send(None, fence(1))["reply"] == "ACCEPTED"


def test_a_clock_that_is_days_off_is_named(quiet_world, tool):
    quiet_world.control("POST", "/clock", {"offset_ms": 25 * 3600 * 1000})
    reply = tool.read()
    assert reply["error"] == "unavailable"
    assert "behind Route 53's: set it" in reply["message"]

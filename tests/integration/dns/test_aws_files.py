"""AWS's shared files as the driver reads them, beside what botocore reads there."""

import json
import os
import shlex
import subprocess

import botocore.session
import noctua
import pytest
from botocore.exceptions import BotoCoreError

TOOL = noctua.BUILD / "tests" / "unit" / "aws" / "aws-profile"
SETTINGS = (
    "aws_access_key_id aws_secret_access_key aws_session_token role_arn role_session_name "
    "external_id source_profile credential_source web_identity_token_file credential_process region"
).split()

KEYS = "aws_access_key_id = AKIA1\naws_secret_access_key = a=b/c+d==\n"

# name: (profile, credentials file, config file). botocore reads each of them.
FORMS = {
    "plain": ("default", f"[default]\n{KEYS}", "[default]\nregion = eu-west-1\n"),
    "indented": ("default", "", "[default]\n  aws_access_key_id = A\n  aws_secret_access_key = S\n"),
    "indented by tabs": ("default", "", "[default]\n\taws_access_key_id = A\n\tregion = x\n"),
    "indented less and less": ("default", "", "[default]\n   role_arn = r\n  region = x\n external_id = e\n"),
    "indented sections": ("x", "  [default]\n  region = no\n  [x]\n  region = yes\n", ""),
    "capital keys": ("default", "[default]\nAWS_ACCESS_KEY_ID=A\nAws_Secret_Access_Key=S\n", ""),
    "colons": ("default", "[default]\naws_access_key_id: A\nrole_arn: arn:aws:iam::1:role/x\n", ""),
    "no blanks": ("default", "[default]\naws_access_key_id=A\naws_secret_access_key=S=\n", ""),
    "many blanks": ("default", "[default]\naws_access_key_id\t =  A \t\n\n\n  \nregion = x", ""),
    "windows line ends": ("default", f"[default]\n{KEYS}".replace("\n", "\r\n"), ""),
    "comments": ("default", f"# a\n;b\n[default] # c\n  # d\n{KEYS}  ; e\nregion = x\n", ""),
    "carriage returns": ("default", f"[default]\n{KEYS}".replace("\n", "\r"), ""),
    "quoted profile": ("a b", "", '[profile "a b"]\nregion = x\n[profile a b]\nregion = y\n'),
    "other quotes": ("a b", "", "[profile 'a b']\nregion = x\n"),
    "escaped blank": ("a b", "", "[profile a\\ b]\nregion = x\n"),
    "blank in credentials": ("a b", f"[a b]\n{KEYS}", ""),
    "wide sections": ("x", "", "[profile   x]\nregion = x\n"),
    "quoted default": ("default", "", '[profile "default"]\nregion = x\n'),
    "default twice": ("default", "", "[profile default]\nregion = x\nrole_arn = r\n[default]\nregion = y\n"),
    "twice by quotes": ("x", f"[x]\n{KEYS}", "[profile x]\nregion = x\n[profile 'x']\nrole_arn = r\n"),
    "both files": ("x", f"[x]\n{KEYS}region = one\n", "[profile x]\nregion = two\nrole_arn = r\n"),
    "nested": ("default", "", "[default]\ns3 =\n  region = no\n  max = 1\nregion = yes\n"),
    "nested deeper": ("default", "", "[default]\n  s3 =\n    role_arn = no\n\n    x = 1\n  region = yes\n"),
    "other sections": ("x", "", "[sso-session x]\nregion = no\n[services x]\n[profile x]\nregion = yes\n"),
    "defaults of all": ("x", "", "[DEFAULT]\nregion = all\nrole_arn = r\n[profile x]\nregion = own\n"),
    "command": ("default", "", "[default]\ncredential_process = \"/a b/c\" --d 'e # f' # g\n"),
    "command of lines": ("default", "", "[default]\ncredential_process = /a/b\n   --c\n\n   d\nregion = x\n"),
    "source": ("x", f"[b c]\n{KEYS}", "[profile x]\nrole_arn = r\nsource_profile = b c\n"),
    "umlauts": ("größe", "", "# für alle\n[profile größe]\nregion = x\n"),
    "unknown keys": ("default", "[default]\nfoo = bar\nregion = x\noutput = json\n", ""),
    "absent profile": ("x", "[y]\nregion = x\n", "[x]\nregion = x\n[profilex]\n[profile x y]\n"),
}


@pytest.fixture
def read(tmp_path, monkeypatch):
    """Writes both files; gives the reading of ours and of botocore, None where there is none."""
    credentials, config = tmp_path / "credentials", tmp_path / "config"
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(credentials))
    monkeypatch.setenv("AWS_CONFIG_FILE", str(config))

    def of_botocore(profile):
        found = botocore.session.Session().full_config["profiles"].get(profile)
        return found and {k: v for k, v in found.items() if k in SETTINGS}

    def of_ours(profile):
        done = subprocess.run(
            [TOOL, profile], capture_output=True, text=True, timeout=20, env=os.environ
        )
        assert done.returncode in (0, 3), done.stdout
        return json.loads(done.stdout) if done.returncode == 0 else None

    def read_both(profile, credentials_text, config_text):
        credentials.write_bytes(credentials_text.encode())
        config.write_bytes(config_text.encode())
        return of_ours(profile), of_botocore(profile)

    return read_both


def words(reading):
    """A command is the same when its words are."""
    if reading and "credential_process" in reading:
        return {**reading, "credential_process": shlex.split(reading["credential_process"])}
    return reading


@pytest.mark.parametrize("form", FORMS)
def test_as_botocore_reads_it(read, form):
    ours, botocores = read(*FORMS[form])
    assert words(ours) == words(botocores)
    assert ours or form == "absent profile"


def test_a_byte_order_mark(read):
    """botocore refuses the file that Notepad saves."""
    with pytest.raises(BotoCoreError):
        read("default", f"\ufeff[default]\n{KEYS}", "")
    assert subprocess.run([TOOL, "default"], capture_output=True).returncode == 0

"""deploy/bootstrap/servers: what it installs, and what it says when it can't."""

import shutil
import subprocess

import noctua
import pytest

TOOLS = ["dirname", "flock", "ln", "mkdir", "printenv", "rm", "sort", "tail", "touch", "xargs", "echo"]


@pytest.fixture
def servers(tmp_path):
    """Runs a copy of the script in a tree of its own, with no installer on PATH."""
    script = tmp_path / "deploy" / "bootstrap" / "servers"
    script.parent.mkdir(parents=True)
    shutil.copy(noctua.ROOT / "deploy" / "bootstrap" / "servers", script)
    (tmp_path / "bin").mkdir()
    for tool in TOOLS:
        (tmp_path / "bin" / tool).symlink_to(shutil.which(tool))

    def run(*arguments, **environment):
        return subprocess.run([script, *arguments], env={"PATH": str(tmp_path / "bin"), **environment},
                              capture_output=True, text=True, timeout=60, check=False)

    return run


def put_conda(tmp_path, status):
    """It makes the folder and notes its arguments."""
    conda = tmp_path / "bin" / "conda"
    conda.write_text(f'#!/bin/sh\nmkdir -p "$5"; echo "$@" >>"{tmp_path}/asked"; exit {status}\n')
    conda.chmod(0o755)


@pytest.mark.parametrize("server, environment, words", [
    ("mongodb", {}, "set NOCTUA_MONGOD"), ("kubernetes", {}, "install micromamba"),
    ("mongodb", {"MONGO": "9.9"}, "not one of: 7.0 8.0 8.3"),
    ("mongo-tools", {"NOCTUA_MONGO_TOOLS": "/nothing"}, "/nothing/mongodump is not a program"),
    ("mongosh", {}, "set NOCTUA_MONGOSH"),
    ("moto", {"NOCTUA_MOTO": "/nothing"}, "/nothing is not a program")])
def test_a_missing_server_is_named(servers, server, environment, words):
    done = servers(server, "--", "echo", "ran", **environment)
    assert (done.returncode, done.stdout) == (1, "") and words in done.stderr, done


def test_a_server_of_ones_own_needs_no_installer(servers):
    assert servers("mongodb", "--", "printenv", "NOCTUA_MONGOD", NOCTUA_MONGOD="/bin/sh").stdout == "/bin/sh\n"


def test_a_version_is_installed_until_that_has_worked_once(servers, tmp_path):
    put_conda(tmp_path, 1)
    assert "conda could not install mongodb=7.0" in servers("mongodb", MONGO="7.0").stderr
    put_conda(tmp_path, 0)
    for _ in range(2):
        done = servers("mongodb", "--", "printenv", "NOCTUA_MONGOD", MONGO="7.0")
        assert done.stdout.endswith("/build/servers/mongod-7.0\n"), done
    asked = (tmp_path / "asked").read_text().splitlines()
    assert len(asked) == 2 and "--override-channels --channel conda-forge mongodb=7.0." in asked[1]

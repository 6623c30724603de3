"""Programs of runbooks: where they run, what they get, what they print, and nodes that go away."""

import shutil

import noctua
import pytest
from conftest import running_group, serve

pytestmark = pytest.mark.slow

RUNBOOKS = """    runbooks:
      restore:
        inputs: {backup: {pattern: "[0-9]{8}( [a-z']+)?"}}
        steps:
          - {approve: "Restore $backup?", by: another}
          - {run: tell.sh --from=$backup, on: eu-west-1}
      anywhere:
        - {run: hold.sh, timeout: 20m}
      nowhere:
        - {run: hold.sh, on: n9}
"""


@pytest.fixture
def group(tmp_path, world):
    def prepare(group):
        group.with_test_points()
        for node in group.nodes.values():
            (node.directory / "bin").mkdir()
            node.write_config(more=f"programs: {node.directory}/bin")
            install(node, "hold.sh", f"echo {node.name} >> {group.directory}/began\n"
                                     f"until [ -e {group.directory}/go-on ]; do sleep 0.1; done")

    with running_group(tmp_path / "group", world, prepare) as group:
        try:
            group.wait_for_level()
            yield serve(group, extra=RUNBOOKS)
        finally:
            (group.directory / "go-on").touch()


def install(node, name, body):
    path = node.directory / "bin" / name
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(0o755)


def began(group):
    log = group.directory / "began"
    return log.read_text().split() if log.exists() else []


def last(group):
    return max(group.ask("runs")["runs"], key=lambda run: run["number"])


def wait_for(group, phase):
    return noctua.wait_until(lambda: (run := last(group))["phase"] == phase and run, 40, f"the run is {phase}")


def refused(group, status, *arguments, **options):
    answer = group.ctl(*arguments, check=False, **options)
    assert answer.returncode == status, answer
    return answer.stderr


def test_a_restore_of_a_named_backup_on_a_named_node(group):
    for name, role in [("bob", "operator"), ("vera", "viewer")]:
        group.pki("issue", "user", name, "--role", role, "--out", str(group.user(name)))
    restore = ("run", "nocturnal", "restore")
    lacking = "restore, step 2: n3 can't start tell.sh"
    noctua.wait_until(lambda: lacking in str(group.warnings("programs")), 20, "ready warns")
    assert "`on: n9` names no node" in str(group.warnings("programs"))
    assert lacking in group.ctl(*restore, "--set", "backup=20261123", "--dry-run").stdout
    install(group.nodes["n3"], "tell.sh", 'echo "$# $1"; seq 100000; echo the end')
    noctua.wait_until(lambda: lacking not in str(group.warnings("programs")), 20, "the warning ends")

    assert "--set backup=VALUE" in refused(group, 2, *restore, "--yes").replace("'", "")
    assert "doesn't match" in refused(group, 2, *restore, "--set", "backup=20261123 --drop", "--yes")
    assert "did you mean backup?" in refused(group, 2, *restore, "--set", "bakup=20261123", "--yes")
    group.ctl(*restore, "--set", "backup=20261123 it's", "--yes")
    number = noctua.wait_until(lambda: (run := last(group))["waits"] and run["number"], 20, "it asks")
    assert last(group)["steps"][0]["text"] == "Restore 20261123 it's?"
    assert "ask another operator" in refused(group, 9, "runs", "approve", number)
    group.ctl("runs", "approve", number, user="bob")
    assert wait_for(group, "done")["steps"][1]["node"] == "n3"

    printed = "1 --from=20261123 it's\n" + "".join(f"{i}\n" for i in range(1, 100001)) + "the end\n"
    for node in group.nodes.values():
        shown = group.ctl("runs", number, "--output", nodes=[node.name])
        assert shown.stdout == printed and "step 2 on n3" in shown.stderr, node.name
    assert group.ask("runs", number, "--output")["steps"][0]["output"] == printed
    assert '"phase": "done"' in group.ctl("runs", number, "--output", "json").stdout
    assert "role operator" in refused(group, 9, "runs", number, "--output", user="vera")
    group.nodes["n3"].kill()
    group.wait_for_leader(besides=["n3"])
    assert "no link to n3: start n3" in refused(group, 4, "runs", number, "--output")


@pytest.mark.parametrize("moves", [False, True])
def test_a_silent_node_is_named_and_declared_dead(group, moves):
    group.ctl("run", "nocturnal", "anywhere", "--yes")
    [name] = noctua.wait_until(lambda: began(group), 20, "the program begins")
    number = last(group)["number"]
    dead = ("runs", "retry", number, "--reason", "it is off", "--declare-dead")
    assert "is not a silent node" in refused(group, 3, *dead, "n9")
    group.nodes[name].kill()
    group.wait_for_leader(besides=[name])
    noctua.wait_until(lambda: f"(run on {name}): {name} is silent" in group.ctl("status").stdout, 30,
                      "status names the node")
    if moves:  # then the run asks, and the old program may run all the same
        group.ctl("failover", "nocturnal", "--to", "us-west-2", "--skip", "target_healthy", "--reason", "a test",
                  "--yes", "--wait", "40")
        wait_for(group, "asks")
    assert f"--declare-dead {name}" in refused(group, 3, "runs", "retry", number)
    assert f"--declare-dead {name}" in last(group)["choices"][0]
    group.ctl(*dead, name)
    noctua.wait_until(lambda: len(began(group)) == 2, 20, "another node runs the program")
    assert began(group)[1] != name


@pytest.mark.parametrize("loses_records", [False, True])
def test_a_restart_starts_only_what_never_began(group, loses_records):
    """The leader dies between the commit of the step and the start of its program."""
    (group.directory / "go-on").touch()
    group.arm("after-run-step")
    group.ctl("run", "nocturnal", "anywhere", "--yes")
    victim = group.wait_for_victim()
    if loses_records:
        shutil.rmtree(victim.directory / "data" / "programs")
    victim.start()
    run = wait_for(group, "asks" if loses_records else "done")
    assert run["steps"][0]["phase"] == ("unknown" if loses_records else "done")
    assert began(group) == ([] if loses_records else [victim.name])


def test_a_program_gets_the_role_and_no_secret(tmp_path, world):
    """The nodes have keys, which come first, so they use none of the other settings themselves."""
    role = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"http://{world.addresses['sts']}/", "AWS_ROLE_ARN": "role",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(tmp_path / "token"), "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(tmp_path / "token")}
    proxy = {"https_proxy": f"http://{world.addresses['sts']}", "no_proxy": "*",
             "AWS_CA_BUNDLE": "/etc/ssl/certs/ca-certificates.crt"}
    of_check, of_receiver, of_node = secrets = "AWS_CONTAINER_AUTHORIZATION_TOKEN", "HTTPS_PROXY", "HTTP_PROXY"

    def prepare(group):
        group.environment.update(role, **proxy, **dict.fromkeys(secrets, world.service_url("us-east-1")))
        group.environment.update(TZ="UTC", LANG="C")
        for node in group.nodes.values():
            (node.directory / "bin").mkdir()
            more = f"programs_use_proxy: true\nheartbeat: {{url: 'env:{of_node}'}}" if node.name == "n2" else ""
            node.write_config(more=f"programs: {node.directory}/bin\n{more}")
            install(node, "env.sh", f"env > {tmp_path}/{node.name}.env")

    with running_group(tmp_path / "group", world, prepare) as group:
        group.wait_for_level()
        spec = group.spec_text(extra="    runbooks: {tell: [{run: env.sh, on: n1}, {run: env.sh, on: n2}]}\n")
        group.apply_spec(spec.replace("    checks:\n", f"""    checks:
      other: {{url: "{world.service_url("us-east-1")}?$region", headers: {{X-A: "env:{of_check}", X-B: "env:TZ"}}}}
""") + f"notify: {{team: {{webhook: 'env:{of_receiver}'}}}}\n")
        group.adopt()
        group.ctl("run", "nocturnal", "tell", "--yes", "--wait", "60")
    for name, expected in ("n1", role), ("n2", {**role, **proxy}):
        got = dict(line.split("=", 1) for line in (tmp_path / f"{name}.env").read_text().splitlines())
        assert {key: got[key] for key in got if key.startswith("AWS_") or key in (*proxy, *secrets)} == expected
        assert "TZ" not in got and got["LANG"] == "C"

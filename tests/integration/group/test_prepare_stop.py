"""`noctuactl nodes prepare-stop`, and the upgrade of docs/operate.md. tests/unit/client/test_stop.c has each cause."""

import contextlib
import os
import subprocess

import manual
import noctua
import pytest
import released
from conftest import running_group
from test_upgrade import Load, two_services

PACKAGE_LINE = manual.examples(manual.section(manual.read("operate.md"), "Upgrade"), "sh")[0]


def type_line(group, name):
    """Starts the documented line for that node. `ssh` only prints its command, and the test carries it out."""
    environment = {"PATH": f"{noctua.NOCTUACTL.parent}:{os.environ['PATH']}", "NOCTUA_TLS": str(group.user("alice")),
                   "NOCTUA_ENDPOINTS": ",".join(node.api for node in group.nodes.values())}
    script = 'ssh() { echo "ssh $*"; }\n' + PACKAGE_LINE.replace("n1", name)
    return subprocess.Popen(["timeout", str(60 * noctua.PATIENCE), "sh", "-c", script], env=environment,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


@pytest.mark.slow
def test_the_documented_upgrade_keeps_the_quorum(tmp_path, world, monkeypatch):
    """From the last release, the leader first. Each node comes back only after the next line has begun to wait."""
    with contextlib.ExitStack() as stack:
        with monkeypatch.context() as patch:
            patch.setattr(noctua, "NOCTUAD", released.noctuad())
            group = stack.enter_context(running_group(tmp_path / "group", world))
        two_services(group)
        leader, away = group.wait_for_leader(), None
        with Load(group) as load:
            for node in sorted(group.nodes.values(), key=lambda node: node is not leader):
                with type_line(group, node.name) as typed:
                    if away is not None:
                        cause = f"Waiting: the leader doesn't hear from {away.name}\n"
                        assert cause in iter(typed.stdout.readline, "")
                        away.start()
                    said = typed.stdout.read()
                assert said.endswith(f"ssh {node.name} sudo systemctl restart noctuad\n"), said
                assert f"{node.name} can stop now" in said and f"now: {node.name} leads" not in said
                assert away is None or (cause not in said and away.logged("peer_link_up"))
                assert node.terminate() == 0
                node.program, away = noctua.NOCTUAD, node
            away.start()
            group.wait_for_level()
        load.check()


def test_when_it_is_not_safe(bare_group):
    group = bare_group
    group.pki("issue", "user", "victor", "--role", "viewer", "--out", str(group.user("victor")))

    def ends_with(status, words, *arguments, **options):
        done = group.ctl("nodes", "prepare-stop", *arguments, check=False, **options)
        return done.returncode == status and words in done.stderr and done

    assert ends_with(2, "no node n9", "n9")
    noctua.wait_until(lambda: ends_with(9, "operator", group.wait_for_leader().name, user="victor"), 30,
                      "a viewer can't hand the leadership over")

    # A frozen node keeps its links, and for some seconds `status` still counts it.
    frozen, other = group.followers()
    frozen.stop()
    try:
        done = ends_with(5, f"don't stop {other.name} yet: ", other.name, "--wait", "1", "-o", "json")
        assert done and done.stdout == "" and done.stderr.count("Waiting: the leader doesn't hear from") <= 1
    finally:
        frozen.resume()

"""Help and completion of noctuactl."""

import os
import re
import shlex
import subprocess

import noctua
import pytest
from test_reference import commands_and_options, ctl

# zsh's own widgets need a terminal: these stand in for them, and print what they are given.
ZSH_WIDGETS = """compdef() { :; }; compset() { :; }
_files() { print -l -- *; }
_describe() { print -l -- ${${(P)2}%%:*}; }
"""


def complete(shell, line, cwd=None, **environment):
    """What the shell offers at the end of the line."""
    script = ctl("completion", shell).stdout
    words = [str(noctua.NOCTUACTL), *line.split(" ")]
    if shell == "bash":
        words = [part for word in words for part in re.findall(r"[=:]|[^=:]+", word) or [""]]
        script += (f"COMP_WORDS=({shlex.join(words)}); COMP_CWORD={len(words) - 1}; _noctuactl\n"
                   'printf "%s\\n" "${COMPREPLY[@]}"')
    else:
        script = f"{ZSH_WIDGETS}{script}words=({shlex.join(words)}); CURRENT={len(words)}; _noctuactl"
    done = subprocess.run([shell, "-c", script], capture_output=True, text=True, check=True, cwd=cwd,
                          timeout=30 * noctua.PATIENCE,
                          env={**os.environ, "NOCTUA_ENDPOINTS": "127.0.0.1:1", **environment})
    assert done.stderr == ""
    begun = re.split("[ =]", line)[-1]
    return {offer for offer in done.stdout.split() if offer.startswith(begun)}


@pytest.mark.parametrize("shell", ["bash", "zsh"])
def test_words_of_the_tables(shell, tmp_path):
    (tmp_path / "a-file").touch()
    commands = commands_and_options()
    for line, offers in {
        "": {command.split()[0] for command in commands},
        "fail": {"failover"},
        "spec ": {command.split()[1] for command in commands if command.startswith("spec ")},
        "-o json nodes ": {"add", "remove", "replace", "accept-regions", "prepare-stop"},
        "nodes add n4 --re": {"--reason"},
        "failover shop --t": {"--to", "--tls", "--timeout"},
        "veto --t": {"--tls", "--timeout"},
        "failover shop --skip target_": {"target_healthy", "target_maintenance", "target_ready"},
        "failover shop --skip=ve": {"vetoed"},
        "failover shop --skip cool": set(),  # holds no operator's move
        "status -o ": {"table", "json", "yaml"},
        "completion ": {"bash", "zsh"},
        "help nodes ": {"add", "remove", "replace", "accept-regions", "prepare-stop"},
        "spec apply ": {"a-file"},
        "spec diff x --against ": {"a-file"},
        # No node answers, or only the user knows: no files instead.
        "failover ": set(), "failover shop --to ": set(), "veto shop --reason ": set(), "pki init ": set(),
        "status shop ": set(),
    }.items():
        assert complete(shell, line, cwd=tmp_path) == offers, line


def wait_for_offers(offers, shell, line, **environment):
    """The script gives the group only a second, and offers nothing after that. A user presses Tab again."""
    assert noctua.wait_until(lambda: complete(shell, line, **environment), 20, f"{shell} completes '{line}'") == offers


@pytest.mark.slow
def test_names_in_the_group(bare_group):
    group = bare_group
    group.wait_for_level()
    group.apply_spec(extra="    runbooks: {rest: [{wait: 10m}], ask: [{approve: Really}, {wait: 1s}]}\n")
    group.adopt()
    reach = {"NOCTUA_ENDPOINTS": group.wait_for_leader().api, "NOCTUA_TLS": str(group.user("alice"))}
    for shell in ("bash", "zsh"):
        for line, offers in {
            "explain ": {"nocturnal"},
            "failover --reason why n": {"nocturnal"},
            "failover nocturnal --to us": {"us-east-1", "us-west-2"},
            "failover nocturnal --to=us-w": {"us-west-2"},
            "maintenance us-east-1 ": {"nocturnal"},
            "run nocturnal ": {"rest", "ask"},
            "transfer-leader ": set(group.nodes),
        }.items():
            wait_for_offers(offers, shell, line, **reach)
        line = f"--endpoints {reach['NOCTUA_ENDPOINTS']} --tls={reach['NOCTUA_TLS']} status "
        wait_for_offers({"nocturnal"}, shell, line)

    listed = group.ctl("run", "nocturnal").stdout
    assert re.search(r"^ask +- +approve, wait$", listed, re.M) and "noctuactl run nocturnal RUNBOOK" in listed
    assert group.ctl("run", "nocturnal", "--yes", check=False).returncode == 2


def test_help_fits_a_terminal_and_has_options_at_their_commands():
    commands = commands_and_options()
    overview = ctl("--help").stdout
    listed, _, rest = overview.partition("Options of every command:")
    assert listed.index("  status ") < listed.index("  failover ") < listed.index("  pki init ")
    assert "--skip" not in overview and "--endpoints" in rest
    for command, options in commands.items():
        assert len(re.findall(rf"^  {command}(?: [A-Z\[]| \S+\||  )", listed, re.M)) == 1, command
        own = ctl("help", *command.split()).stdout
        assert set(re.findall(r"^  (?:-\w, )?(--[a-z-]+)", own, re.M)) == options, command
        assert max(map(len, (own + overview).splitlines())) <= 80, command

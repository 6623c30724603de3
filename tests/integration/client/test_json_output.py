"""With `-o json`, every command of noctuactl prints JSON and nothing else on standard output."""

import json
import re

import manual
import noctua
import pytest
from conftest import running_group
from test_capacity import SPEC, scaled
from test_members import know, newcomer

EAST, WEST, _ = noctua.REGIONS
WHY = "--reason=a-test"
RUNBOOKS = """    runbooks:
      careful:
        - approve: Has the team been told?
        - approve: Really?
"""
PRINT_TEXT = {"help", "completion", "reference"}

# Each row: the command line, the exit status, how many documents it prints (None: a series), what is typed.
OFFLINE = [
    ("version", 0, 1), ("spec schema", 0, 1), ("spec validate {spec}", 0, 1), ("spec needs {spec}", 0, 1),
    ("spec diff {spec} --against {spec}", 0, 1),
    ("init other --out {folder}/other --node a,a,127.0.0.1 --node b,b,127.0.0.2 --node c,c,127.0.0.3", 0, 1),
    ("pki init other --directory {folder}/ca", 0, 1),
    ("pki issue user bob --directory {folder}/ca --out {folder}/bob", 0, 1),
    ("pki revoke {folder}/bob/user.pem --directory {folder}/ca", 0, 1), ("pki crl --directory {folder}/ca", 0, 1),
]
QUESTIONS = [
    ("version", 0, 1), ("status", 0, 1), ("status nocturnal", 0, 1), ("status -w --wait 1", 0, 1),
    ("explain nocturnal", 0, 1), ("history", 0, 1), ("nodes", 0, 1), ("ready nocturnal", 0, 1),
    (f"plan nocturnal --to {WEST}", 0, 1), ("plan nocturnal --shell", 0, 1),
    ("capacity nocturnal", 0, 1), ("runs", 0, 1), ("report", 0, 1),
    ("spec get", 0, 1), ("spec history", 0, 1), ("watch --wait 1", 5, None), ("status nobody", 2, 0),
    ("backup {spec}.backup", 0, 1),
]
CHANGES = [
    (f"veto nocturnal {WHY}", 0, 1), ("unveto nocturnal", 0, 1), (f"pause --all {WHY}", 0, 1), ("resume --all", 0, 1),
    (f"maintenance {WEST} {WHY}", 0, 1), (f"unmaintenance {WEST}", 0, 1),
    ("spec apply {spec} --dry-run", 0, 1), ("spec rollback", 7, 0, "no\n"), ("spec rollback --dry-run", 0, 1),
    ("spec rollback", 0, 1, "yes\n"), ("spec rollback --yes", 0, 1),
    ("run nocturnal careful --dry-run", 0, 1), ("run nocturnal careful", 7, 0, ""),
    ("run nocturnal careful --wait 1", 5, 1, "careful\n"),
]
DECISIONS = [("runs retry {run}", 3, 0), ("runs approve {run}", 0, 1), (f"runs abort {{run}} {WHY}", 0, 1),
             (f"runs skip {{run}} {WHY}", 3, 0), ("runs {run} --output", 3, 0)]
MOVES = [
    (f"failover nocturnal --to {WEST}", 7, 1, "no\n"),
    (f"switchover nocturnal --to {WEST} --wait 60", 0, None, "nocturnal\n"),
    ("repair nocturnal --dry-run", 0, 1), (f"release --service nocturnal --dry-run {WHY}", 0, 1),
    (f"evacuate {WEST}", 7, 1, ""), (f"evacuate {WEST} --yes", 0, 1),
]
# Nothing is there for these to do: whether they refuse or agree, the form of their output counts.
IDLE = ["adopt nocturnal --yes --dry-run", "adopt --all",
        "approve nocturnal", f"reject nocturnal {WHY}", f"cancel nocturnal {WHY}",
        "dns prepare nocturnal", "mongo readmit nocturnal 127.0.0.1:1 --yes", "notify --test", "alarm test",
        f"resume-automation {WHY}", "nodes add n9", "nodes accept-regions",
        f"selftest {noctua.ZONE} --dry-run"]
MEMBERS = [("transfer-leader n1", 0, 1), ("nodes replace n1 n5 --wait 60", 0, 1),
           ("nodes prepare-stop n4", 0, 1),
           # Three regions remain, so nobody is asked.
           (f"nodes remove n4 {WHY}", 0, 1)]


def documents(text):
    found = []
    while text := text.lstrip():
        document, end = json.JSONDecoder().raw_decode(text)
        assert isinstance(document, dict), text
        found.append(document)
        text = text[end:]
    return found


def play(group, rows, **values):
    for line, status, count, *typed in rows:
        words = [word.format(**values) for word in line.split()]
        done = group.ctl(*words, "-o", "json", check=False, input="".join(typed))
        printed = len(documents(done.stdout))
        assert done.returncode == status and count in (None, printed), done


def test_every_command_is_tried():
    reference = manual.section(manual.read("reference/cli.md"), "Commands")
    commands = {words.strip() for words in re.findall(r"^\| `((?:[a-z-]+(?: |(?=`)))+)", reference, re.M)}
    lines = [row[0] for row in OFFLINE + QUESTIONS + CHANGES + DECISIONS + MOVES + MEMBERS] + IDLE
    tried = {" ".join(line.split()[:length]) for line in lines for length in (1, 2)}
    assert "nodes remove" in commands and commands - tried == PRINT_TEXT


def test_commands_without_a_group(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    spec = tmp_path / "spec.yaml"
    spec.write_text("version: 1\nregions: {a: , b: , c: }\nservices: null\n")
    play(noctua.Group(tmp_path, None), OFFLINE, spec=spec, folder=tmp_path)


@pytest.mark.slow
def test_commands_of_a_service(tmp_path):
    with scaled(tmp_path) as group:
        group.apply_spec(extra=SPEC + RUNBOOKS)
        play(group, QUESTIONS + CHANGES, spec=group.directory / "spec.yaml")
        play(group, DECISIONS, run=group.ask("runs")["runs"][0]["number"])
        for line in IDLE:
            done = group.ctl(*line.split(), "-o", "json", check=False)
            assert len(documents(done.stdout)) == 1 or (done.returncode != 0 and not done.stdout), done
        group.wait_for_health()
        play(group, MOVES)


@pytest.mark.slow
def test_changes_of_members(tmp_path):
    with running_group(tmp_path, None, regions=[*noctua.REGIONS, "sa-east-1"]) as group:
        node = newcomer(group, "n5", EAST)
        know(group, node)
        assert node.daemon("join").returncode == 0
        node.start()
        noctua.wait_until(lambda: all(row["link"] for row in group.ask("nodes")["nodes"]), 30, "n5 is there")
        play(group, MEMBERS[:2])
        group.nodes.pop("n1").kill()
        noctua.wait_until(lambda: group.ask("nodes")["quorum"] == {"need": 3, "seen": 4, "total": 4}, 30, "n1 is out")
        play(group, MEMBERS[2:])
        group.nodes.pop("n4").kill()

"""The runner of tests/suites, with catalogues of its own, and the two gaps that the real catalogue can't close."""

import re
import shutil
import signal
import subprocess
from pathlib import Path

import noctua
import pytest

CATALOGUE = noctua.ROOT / "tests/suites/catalogue.py"
# These variables name a program or a machine for the tests. Any other variable is taken to switch tests on.
NAME_SOMETHING = {f"NOCTUA_{name}" for name in ("BUILD", "CHROMIUM", "HELM", "IMAGE", "KUBELET", "KUBERNETES",
                                                "MACHINES", "MONGOSH", "MONGO_TOOLS", "OLD_REDIS", "TEST_POINT")}


def tracked(pattern):
    return subprocess.check_output(["git", "ls-files", pattern], cwd=noctua.ROOT, text=True).split()


def test_a_suite_sets_every_variable_that_adds_tests():
    switches = {name for path in tracked("tests/*/test_*.py")
                for name in re.findall(r'environ\S*"(NOCTUA_\w+)"', (noctua.ROOT / path).read_text())}
    assert switches - NAME_SOMETHING == set(re.findall(r"(NOCTUA_\w+)=", CATALOGUE.read_text())) - {"NOCTUA_TESTS"}


def test_every_unit_test_is_compiled():
    compiled = (noctua.BUILD / "compile_commands.json").read_text()
    assert [path for path in tracked("tests/unit/*test_*.c") if path not in compiled] == []


class Tree:
    """A copy of the runner, whose installer only writes down what it was asked for."""

    def __init__(self, root):
        self.root = root
        shutil.copytree(CATALOGUE.parent, root / "tests/suites")
        shutil.copy(noctua.ROOT / "tests/run", root / "tests")
        self.script("deploy/bootstrap/install", 'echo "$*" >>installed')
        subprocess.run(["git", "init", "-q", root], check=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def script(self, name, text):
        self.write(name, f"#!/bin/sh\n{text}\n")
        (self.root / name).chmod(0o755)

    def start(self, *suites):
        """Each suite is its name, its steps, and more of its fields."""
        rows = [f'Suite("{name}", Tier.TEST, "", [{steps}], **{ {"build": None} | fields})'
                for name, steps, fields in suites]
        self.write("tests/suites/catalogue.py", f"{CATALOGUE.read_text()}\nSUITES = [{', '.join(rows)}]\n")
        return subprocess.Popen([self.root / "tests/run"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run(self, *suites):
        runner = self.start(*suites)
        return runner.communicate(timeout=120 * noctua.PATIENCE)[0], runner.returncode


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def test_a_failure_stops_no_other_suite_and_is_repeated_at_the_end(tree):
    tree.script("bad", "echo the cause; exit 1")
    tree.script("many", "echo 7 passed, 0 failed")
    said, status = tree.run(("a", 'Script("./bad")', {"packages": "lint"}), ("b", 'Script("./many", counts=True)', {}))
    assert status == 1 and said.endswith("\n7 passed, 1 failed\n"), said
    assert "the cause" in said.partition("=== b")[2]
    assert (tree.root / "installed").read_text() == "build\nlint test\n"
    assert re.search(r"\t[\d.]+\tb$", (tree.root / "build/times/runs.tsv").read_text(), re.M)


@pytest.mark.parametrize("step, text, closing", [
    ('Script("./check")', "exit 0", "1 passed, 0 failed"),
    ('Script("./check", counts=True)', "exit 0", "0 passed, 1 failed"),
    ('Script("./check", counts=True)', "echo 2 passed, 0 failed; exit 1", "2 passed, 1 failed"),
    ('Script("./check")', "exit 77", "0 passed, 1 failed"),
    ('Script("./check", otherwise="true")', "exit 77", "1 passed, 0 failed"),
    ('Script("./missing")', "", "0 passed, 1 failed"),
    ('Pytest("check")', "", "0 passed, 1 failed"),
])
def test_only_a_check_that_has_run_passes(tree, step, text, closing):
    tree.script("check", text)
    said, status = tree.run(("a", step, {"may_skip": False}))
    assert said.endswith(f"\n{closing}\n") and (status == 0) == closing.endswith(" 0 failed"), said


def test_a_folder_that_no_suite_names_is_run(tree):
    tree.write("tests/new/test_new.py", "def test_good(): pass\ndef test_bad(): assert False\n")
    tree.write("tests/named/test_named.py", "def test_bad(): assert False\n")
    said, _ = tree.run(("a", "OtherFolders()", {}), ("b", 'Script("true", folder="tests/named")', {}))
    assert said.endswith("\n2 passed, 1 failed\n") and "FAILED: test_bad" in said, said
    assert "::test_good" in (tree.root / "build/times/a.tsv").read_text()


def test_unit_tests_are_built_run_and_counted(tree):
    tree.write("meson.build", """project('p')
made = custom_target('made', output: 'made', command: ['touch', '@OUTPUT@'])
sh = find_program('sh')
test('good', sh, args: ['-c', 'test -e $0 && echo "[  PASSED  ] 3 test(s)."', made], suite: 'new')
test('bad', sh, args: ['-c', 'echo the cause; exit 1'])
test('later', sh, args: ['-c', 'exit 1'], suite: ['new', 'slow'])
""")
    tree.script("deploy/bootstrap/configure", "meson setup build/$1")
    said, _ = tree.run(("a", 'Meson(without="slow")', {"build": "debug", "targets": ""}))
    assert said.endswith("\n3 passed, 1 failed\n") and "--- bad\nFAIL\nthe cause\n" in said, said


def test_a_failed_build_fails_its_suite_only(tree):
    tree.script("deploy/bootstrap/configure", "echo no compiler; exit 1")
    said, _ = tree.run(("a", 'Script("true")', {"build": "debug"}), ("b", 'Script("true")', {}))
    assert said.endswith("\n1 passed, 1 failed\n") and "no compiler" in said.partition("=== b")[2], said


@pytest.mark.parametrize("is_timeless", [True, False])
def test_a_suite_that_hangs_is_stopped(tree, is_timeless):
    said, status = tree.run(("a", 'Script("sleep 600")', {"limit_s": 1, "is_timeless": is_timeless}))
    assert status == 1 and "stopped: took more than 1 s" in said, said


def test_a_timeless_suite_begins_early_with_idle_time_and_ends_with_the_runner(tree):
    tree.script("early", "echo $$ >pid.new; mv pid.new pid; exec sleep 600")
    runner = tree.start(("a", 'Script("sleep 600")', {}), ("b", 'Script("./early")', {"is_timeless": True}))
    try:
        noctua.wait_until((tree.root / "pid").exists, 120, "the timeless suite begins")
        pid = (tree.root / "pid").read_text().strip()
        assert "SCHED_IDLE" in subprocess.check_output(["chrt", "--pid", pid], text=True)
    finally:
        runner.send_signal(signal.SIGINT)
        said = runner.communicate(timeout=60 * noctua.PATIENCE)[0]
    assert runner.returncode == 130 and not Path(f"/proc/{pid}").exists(), said

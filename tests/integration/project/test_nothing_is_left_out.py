"""Every test belongs to a stage of CI, or to the list for releases, which is `make test-release`."""

import json
import os
import re
import subprocess
import sys
from fnmatch import fnmatch

import noctua
import pytest

RUNNER = (noctua.ROOT / "tests" / "run").read_text()
NO_MONGOD = re.compile(r"test_mongo_.*[\[-]none[\]-]|\[none\b")  # the version, if there is no real mongod
# These variables name a program or a machine for the tests. Any other variable is taken to switch tests on.
NAME_SOMETHING = {f"NOCTUA_{name}" for name in ("BUILD", "CHROMIUM", "HELM", "IMAGE", "KUBELET", "KUBERNETES",
                                                "MACHINES", "MONGOSH", "MONGO_TOOLS", "OLD_REDIS", "TEST_POINT")}


def output_of(*command, **environment):
    own = {name: value for name, value in os.environ.items()
           if not name.startswith(("NOCTUA_TESTS", "NOCTUA_MONGO", "NOCTUA_SWEEP", "PYTEST_", "MAKE"))}
    done = subprocess.run(command, cwd=noctua.ROOT, env=own | environment, capture_output=True, text=True, check=False)
    assert done.returncode in (0, pytest.ExitCode.NO_TESTS_COLLECTED), done.stdout + done.stderr
    return done.stdout


def collect(*arguments, **environment):
    listed = output_of(sys.executable, "-B", "-m", "pytest", "--collect-only", "-q", "-p", "no:cacheprovider",
                       *arguments, **environment)
    return [line for line in listed.splitlines() if "::" in line]


def functions(tests):
    return {test.partition("[")[0] for test in tests}


def tracked(pattern):
    return output_of("git", "ls-files", pattern).split()


def release_commands():
    return output_of("make", "--dry-run", "test-release")


@pytest.mark.slow
def test_every_integration_test_is_run():
    """CI or the stage `rare` runs each test that needs no real mongod. Of the others, the stage `real` runs
    those that are marked `real`."""
    def simulated(tests):
        return functions(test for test in tests if not NO_MONGOD.search(test))

    everything = collect("tests/integration", NOCTUA_MONGO="all")
    parts = {part: collect("tests/integration", NOCTUA_TESTS=part) for part in ("once", "rest", "rare", "real")}
    assert all(f"NOCTUA_TESTS={part} " in RUNNER for part in parts)
    in_stages = functions(parts.pop("real")).union(*map(simulated, parts.values()))
    assert simulated(everything) - in_stages == set()
    left = functions(everything) - in_stages
    patterns = re.findall(r"tests/(integration/\S+\.py)", release_commands())
    assert [test for test in left if not any(fnmatch(test, f"{pattern}::*") for pattern in patterns)] == []


def test_a_release_sets_every_variable_that_adds_tests():
    commands = release_commands().replace("\\\n", " ").splitlines()
    switches = [(path, name) for path in tracked("tests/*/test_*.py")
                for name in re.findall(r'environ\S*"(NOCTUA_\w+)"', (noctua.ROOT / path).read_text())
                if name not in NAME_SOMETHING]
    assert switches
    assert [(path, name) for path, name in switches
            if not any(f"{name}=" in command and path in command for command in commands)] == []


@pytest.mark.slow
def test_every_other_folder_of_tests_is_run():
    folders = {path.rpartition("/")[0] for path in tracked("tests/*/test_*.py")
               if not path.startswith(("tests/integration/", "tests/unit/"))}
    commands = [line for line in RUNNER.splitlines() if not line.lstrip().startswith("#")]
    run_whole = release_commands() + "\n".join(line for line in commands if "run_real " not in line)
    for folder in sorted(folder for folder in folders if not re.search(rf"{folder}(/run)?\s", run_whole)):
        assert any(folder in line for line in commands), f"nothing runs {folder}"
        assert collect(folder, "-m", "not real") == [], f"only the tests marked real are run in {folder}"


def test_every_stage_is_run():
    groups = {option: re.search(rf"^readonly {name}=\((.*)\)$", RUNNER, re.M)[1].split()
              for option, name in (("", "SHORT"), ("--rest", "REST"), ("--long", "LONG"))}
    commands = output_of("make", "--dry-run", "test") + (noctua.ROOT / ".ci" / "run").read_text() + release_commands()
    words = [word for line in re.findall(r"tests/run\b([^#\n]*)", commands) for word in line.split() or [""]]
    run = {stage for word in words for stage in groups.get(word, [word])}
    assert set(output_of("tests/run", "--list").split()) - run == set()


def test_every_unit_test_is_in_a_suite_that_is_run():
    suites = set(re.findall(r"run_meson \w+ (\w+)", RUNNER))
    tests = json.loads((noctua.BUILD / "meson-info" / "intro-tests.json").read_text())
    assert [test["name"] for test in tests if not suites & {suite.partition(":")[2] for suite in test["suite"]}] == []
    compiled = (noctua.BUILD / "compile_commands.json").read_text()
    assert [path for path in tracked("tests/unit/*test_*.c") if path not in compiled] == []

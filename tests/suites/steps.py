"""The kinds of steps that a suite is made of. Each runs a command, and counts what passed and what failed.

A step's command is written as for a shell: variables first, then words, with quotes where needed.
"""

import json
import re
import shlex
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from lanes import Lane

PYTHON = "/usr/bin/python3"  # Debian's, which has the packages that the tests import
CANNOT_RUN_HERE = 77  # a script's exit status; its last line says why


@dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    notes: list[str] = field(default_factory=list)
    output: list[str] = field(default_factory=list)  # printed when the suite has ended
    causes: dict[str, str] = field(default_factory=dict)  # of failures, by the test's name
    times: list[tuple[float, str, str]] = field(default_factory=list)  # wall time, processor time or "", test

    def fail(self, note: str) -> None:
        self.failed += 1
        self.notes.append(note)


@dataclass
class Scene:
    """What the steps of one suite share."""

    lane: Lane
    build: Path
    log: Path
    wrapper: list[str]  # of each command
    variables: dict[str, str]
    folders: set[str]  # of the Python tests that the catalogue names
    workers: int  # for unit tests
    result: Result

    def call(self, command: list[str], variables: Mapping[str, str] = {}) -> int:
        return self.lane.call([*self.wrapper, *command], self.variables | dict(variables))

    def call_quietly(self, command: list[str], variables: Mapping[str, str] = {}) -> tuple[int, list[str]]:
        """Adds the output to the suite's log, and returns its lines too."""
        with open(self.log, "ab+") as log:
            start = log.tell()
            status = self.lane.call([*self.wrapper, *command], self.variables | dict(variables), log)
            log.seek(start)
            return status, log.read().decode(errors="replace").splitlines()


def split_command(text: str) -> tuple[dict[str, str], list[str]]:
    variables, words = {}, shlex.split(text)
    while match := re.fullmatch(r"([A-Z_]+)=(.*)", words[0]):
        variables[match[1]] = match[2]
        del words[0]
    return variables, words


class Step:
    def run(self, scene: Scene) -> None:
        raise NotImplementedError

    def targets(self, build: Path) -> list[str]:
        """What ninja must build for this step."""
        return []

    def folders(self) -> list[str]:
        """The folders of Python tests that this step answers for."""
        return []


@dataclass
class Script(Step):
    """A program whose exit status is one check."""

    command: str
    otherwise: str = ""  # the command for a machine on which the first can't run
    counts: bool = False  # it has many checks, and says "N passed, N failed"
    tells: bool = False  # its last line belongs into the summary
    folder: str = ""  # it runs the Python tests of this folder

    def folders(self) -> list[str]:
        return [self.folder] if self.folder else []

    def run(self, scene: Scene) -> None:
        result = scene.result
        variables, words = split_command(self.command)
        status, lines = scene.call_quietly(words, variables)
        last_line = lines[-1] if lines else ""
        if status == CANNOT_RUN_HERE:
            result.notes.append(f"{words[0]} can't run here: {last_line}")
            if self.otherwise:
                Script(self.otherwise).run(scene)
            else:
                result.skipped += 1
            return
        passed, failed = self.count(status, lines)
        result.passed += passed
        result.failed += failed
        if self.tells:
            result.notes.append(last_line)
        if failed:
            result.output += lines[-400:]
            verdicts = [line for line in lines if re.search("FAILED|BROKEN|^again: ", line)]
            result.causes[words[0]] = "\n".join((verdicts or lines)[-15:])
            result.notes.append(f"see {scene.log}")

    def count(self, status: int, lines: list[str]) -> tuple[int, int]:
        if not self.counts:
            return (1, 0) if status == 0 else (0, 1)
        for line in reversed(lines):
            if match := re.fullmatch(r"(\d+) passed, (\d+) failed", line):
                return int(match[1]), max(int(match[2]), int(status != 0))
        return 0, 1


@dataclass
class Meson(Step):
    """Unit tests, chosen by their suites in meson.build. Without a choice, all of them."""

    only: str = ""
    without: str = ""

    def takes(self, test: dict[str, Any]) -> bool:
        suites = {suite.partition(":")[2] for suite in test["suite"]}
        return (not self.only or self.only in suites) and not suites & set(self.without.split())

    def targets(self, build: Path) -> list[str]:
        def introspect(what: str) -> Any:
            return json.loads((build / f"meson-info/intro-{what}.json").read_text())

        needed = {target for test in introspect("tests") if self.takes(test) for target in test["depends"]}
        return [str(Path(file).relative_to(build)) for target in introspect("targets") if target["id"] in needed
                for file in target["filename"]]

    def run(self, scene: Scene) -> None:
        name = scene.log.stem
        report = scene.build / f"meson-logs/{name}.json"
        report.unlink(missing_ok=True)
        choice = [f"--suite={suite}" for suite in self.only.split()]
        choice += [f"--no-suite={suite}" for suite in self.without.split()]
        status, lines = scene.call_quietly(["meson", "test", "-C", str(scene.build), "--no-rebuild", *choice,
                                            f"--num-processes={scene.workers}", f"--logbase={name}"])
        tests = [json.loads(line) for line in report.read_text().splitlines()] if report.exists() else []
        failed_before = scene.result.failed
        for test in tests:
            count_unit_test(test, scene.result)
        if not tests or (status != 0 and scene.result.failed == failed_before):
            scene.result.output += lines[-40:]
            scene.result.fail(f"meson test failed or ran nothing, see {scene.log}")


def count_unit_test(test: dict[str, Any], result: Result) -> None:
    """Counts the cases that cmocka reports inside one of meson's tests."""
    name = test["name"].split()[-1]
    output = test.get("stdout", "") + "\n" + test.get("stderr", "")
    passed = sum(map(int, re.findall(r"^\[  PASSED  \] (\d+) test", output, re.M)))
    failed = sum(map(int, re.findall(r"^\[  FAILED  \] (\d+) test", output, re.M)))
    result.times.append((test["duration"], "", name))
    if test["result"] == "OK":
        result.passed += max(passed, 1)
    elif test["result"] == "SKIP":
        result.skipped += 1
    else:
        result.passed += passed
        result.failed += max(failed, 1)
        lines = [line for line in output.splitlines() if line and not re.match(r"\[ (RUN     |      OK) \]", line)]
        result.output += [f"--- {name}: {test['result']}", *lines[-100:]]
        result.causes[name] = "\n".join([test["result"], *lines[-14:]])


@dataclass
class Pytest(Step):
    """Python tests. The arguments are pytest's."""

    arguments: str
    workers: int = 1

    def folders(self) -> list[str]:
        """A single file, or a choice by marks, leaves the rest of its folder to another step."""
        words = split_command(self.arguments)[1]
        return [] if "-m" in words else [word for word in words if re.fullmatch(r"tests/\w+", word)]

    def run(self, scene: Scene) -> None:
        report = scene.log.with_suffix(".xml")
        report.unlink(missing_ok=True)
        variables, words = split_command(self.arguments)
        workers = ["-n", str(self.workers)] if self.workers > 1 else []
        failed_before = scene.result.failed
        try:
            status = scene.call([PYTHON, "-m", "pytest", "-v", "-rfEs", "--tb=short", "--durations=5", "-p",
                                 "no:cacheprovider", f"--junitxml={report}", *workers, *words], variables)
        finally:  # pytest writes its report also when it is stopped
            cases = [case for case in read_cases(report) if case.get("name")]
            for case in cases:
                count_python_test(case, scene.result)
        if not cases or (status != 0 and scene.result.failed == failed_before):
            scene.result.fail(f"pytest ran {len(cases)} tests of {words[0]}, and exited with {status}")


def read_cases(report: Path) -> list[ElementTree.Element]:
    try:
        return list(ElementTree.parse(report).iter("testcase"))
    except (OSError, ElementTree.ParseError):
        return []


def count_python_test(case: ElementTree.Element, result: Result) -> None:
    name = case.get("name", "")
    properties = {each.get("name"): each.get("value", "") for each in case.iter("property")}
    result.times.append((float(case.get("time", 0)), properties.get("processor_s", ""),
                         f"{case.get('classname')}::{name}"))
    troubles = [part for part in case if part.tag in ("failure", "error")]
    skip = case.find("skipped")
    if troubles:
        result.failed += 1
        message, text = troubles[0].get("message", ""), troubles[0].text or ""
        result.causes[name] = "\n".join(message.splitlines()[:5] + text.splitlines()[:10])
    elif skip is not None and skip.get("type") != "pytest.xfail":
        result.skipped += 1
    else:
        result.passed += 1


class OtherFolders(Step):
    """The Python tests that no step of the catalogue answers for. Those below tests/unit are meson's."""

    def run(self, scene: Scene) -> None:
        listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*/test_*.py"],
                                capture_output=True, text=True, check=True).stdout
        named = tuple(f"{folder}/" for folder in {*scene.folders, "tests/unit"})
        files = [Path(name) for name in listed.split("\0") if name and not name.startswith(named)]
        # One folder at a time, because each may have a module `conftest`.
        for folder in sorted({file.parent for file in files}):
            Pytest(shlex.quote(str(folder))).run(scene)

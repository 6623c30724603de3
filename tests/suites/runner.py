"""Runs suites of tests, from the catalogue in tests/suites/catalogue.py.

Missing packages and servers are installed first, and build directories are set up once. A failed suite doesn't stop
the others. The end is one line a suite, and the closing line "N passed, N failed". Exit status: 0 nothing failed.

The times of all suites are added to build/times/runs.tsv, and those of a suite's tests go to build/times/SUITE.tsv.
"""

import argparse
import contextlib
import fcntl
import functools
import os
import platform
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import lanes
from catalogue import QUICK_WORKERS, SUITES, Suite, Tier
from lanes import Job, Lane, Stopped
from steps import PYTHON, Result, Scene

ROOT = Path(__file__).resolve().parents[2]
LOGS = Path("build/logs")
TIMES = Path("build/times")
SUMMARY = Path("build/test-summary.txt")  # .ci/run repeats this, because CI may keep only the end of the output
PREPARATION_LIMIT_S = 3600
NAMED_FAILURES = 3  # of each suite, in the summary
SANITIZED_BUILDS = ("asan", "tsan")


class NotPrepared(Exception):
    """What a suite needs could not be installed or built. The argument is the log, if there is one."""


def idle_seconds() -> float:
    """For how long the machine's processors have had nothing to do, all together."""
    idle, waiting_for_disk = Path("/proc/stat").read_text().split()[4:6]
    return (int(idle) + int(waiting_for_disk)) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def timed(what: str, lane: Lane) -> Iterator[None]:
    clock, wall, processor, idle = time.strftime("%F %T"), time.monotonic(), lane.processor_s, idle_seconds()
    try:
        yield
    finally:
        with open(TIMES / "runs.tsv", "a", encoding="utf-8") as file:
            if file.tell() == 0:
                file.write("began\twall_s\tprocessor_s\tmachine_idle_s\twhat\n")
            file.write(f"{clock}\t{time.monotonic() - wall:.1f}\t{lane.processor_s - processor:.1f}\t"
                       f"{idle_seconds() - idle:.1f}\t{what}\n")


def sanitizer_options(findings: Path) -> dict[str, str]:
    """Sanitizers write their findings to files of their own, so that none is lost in a daemon's discarded output,
    or hidden by a test that expects its daemon to die."""
    log = f'log_path="{findings}/report"'  # quoted: blanks and colons end an option
    return {"ASAN_OPTIONS": f"halt_on_error=1:detect_leaks=1:strict_string_checks=1:{log}",
            "UBSAN_OPTIONS": f"halt_on_error=1:print_stacktrace=1:{log}",
            "TSAN_OPTIONS": f'suppressions="{ROOT}/tests/support/tsan.supp":halt_on_error=0:exitcode=66:'
                            f"second_deadlock_stack=1:{log}"}


def count_findings(findings: Path, result: Result) -> None:
    reports = [text for file in sorted(findings.iterdir()) if (text := file.read_text(errors="replace"))]
    for report in reports[:5]:
        result.output += report.splitlines()[:40]
    if reports:
        result.causes["a sanitizer's finding"] = "\n".join(reports[0].splitlines()[:15])
        result.fail(f"{len(reports)} findings in {findings.relative_to(ROOT)}")


def wrapper_of(suite: Suite) -> list[str]:
    wrapper = ["deploy/bootstrap/servers", *suite.servers.split(), "--"] if suite.servers else []
    # ThreadSanitizer's shadow memory doesn't fit beside a randomised layout on newer kernels.
    fixed = ["setarch", platform.machine(), "--addr-no-randomize"]
    if suite.build == "tsan" and subprocess.run([*fixed, "true"], capture_output=True, check=False).returncode == 0:
        wrapper += fixed
    return wrapper


def can_run(suite: Suite) -> bool:
    return not suite.needs_root or os.geteuid() == 0


class Run:
    """Suites that depend on time run one after the other, and mostly wait. Meanwhile one lane prepares the later
    suites, and another runs the timeless ones."""

    def __init__(self, suites: list[Suite]) -> None:
        self.suites = [suite for suite in suites if can_run(suite)]
        self.installer, self.builder, self.background, self.foreground = Lane(), Lane(), Lane(), Lane()
        self.results = {suite.name: Result() for suite in suites}
        self.packages = Job(self.installer, self.install_packages)
        self.preparations = {suite.name: Job(self.builder, functools.partial(self.prepare, suite))
                             for suite in self.suites}
        self.timeless = {suite.name: Job(self.background, functools.partial(self.run_steps, suite, self.background))
                         for suite in self.suites if suite.is_timeless}

    @contextlib.contextmanager
    def working_ahead(self) -> Iterator[None]:
        self.installer.hurry(PREPARATION_LIMIT_S)
        with timed("packages of the build", self.installer):
            if self.installer.call(["deploy/bootstrap/install", "build"]) != 0:
                raise NotPrepared()
        self.builder.hurry(PREPARATION_LIMIT_S)  # the first suite is waiting already
        threads = [lanes.begin(list(jobs))
                   for jobs in ([self.packages], self.preparations.values(), self.timeless.values())]
        try:
            yield
        finally:
            lanes.interrupted.set()
            for thread in threads:
                thread.join()

    def install_packages(self) -> None:
        sets = sorted({name for suite in self.suites for name in suite.packages.split()})
        with timed("packages of the tests", self.installer):
            if self.installer.call(["deploy/bootstrap/install", *sets]) != 0:
                raise NotPrepared()

    def prepare(self, suite: Suite) -> None:
        path = LOGS / f"{suite.name}-preparation.log"

        def call(*command: str) -> None:
            if self.builder.call(command, log=log) != 0:
                raise NotPrepared(path)

        with open(path, "wb") as log, timed(f"preparation of {suite.name}", self.builder):
            if suite.build is not None:
                build = ROOT / "build" / suite.build
                call("deploy/bootstrap/configure", suite.build)
                call("ninja", "-C", str(build), "build.ninja")  # brings meson's list of tests up to date
                call("ninja", "-C", str(build), *suite.targets.split(),
                     *(target for step in suite.steps for target in step.targets(build)))
            if suite.servers:
                call("deploy/bootstrap/servers", *suite.servers.split())
            if suite.needs_last_release:
                self.packages.wait()
                call(PYTHON, "tests/support/released.py")

    def run_steps(self, suite: Suite, lane: Lane) -> None:
        self.packages.wait()
        self.preparations[suite.name].wait()
        build = ROOT / "build" / (suite.build or "debug")
        folders = {folder for each in SUITES for step in each.steps for folder in step.folders()}
        scene = Scene(lane, build, LOGS / f"{suite.name}.log", wrapper_of(suite),
                      {"NOCTUA_BUILD": str(build)} if suite.build else {}, folders, QUICK_WORKERS,
                      self.results[suite.name])
        scene.log.unlink(missing_ok=True)
        findings = build / "findings"
        if suite.build in SANITIZED_BUILDS:
            shutil.rmtree(findings, ignore_errors=True)
            findings.mkdir()
            scene.variables |= sanitizer_options(findings)
        try:
            with timed(suite.name, lane):
                for step in suite.steps:
                    step.run(scene)
        finally:
            if suite.build in SANITIZED_BUILDS:
                count_findings(findings, scene.result)

    def finish(self, suite: Suite) -> None:
        preparation = self.preparations[suite.name]
        if not preparation.done.wait(3):
            print(f"Preparing what it needs (log: {LOGS}/{suite.name}-preparation.log) ...", flush=True)
        preparation.finish(PREPARATION_LIMIT_S)
        self.packages.wait()
        if suite.is_timeless:
            self.timeless[suite.name].finish(suite.limit_s)
        else:
            self.foreground.hurry(suite.limit_s)
            self.run_steps(suite, self.foreground)

    def result_of(self, suite: Suite) -> Result:
        """Runs the suite, or waits for it."""
        result = self.results[suite.name]
        if not can_run(suite):
            result.notes.append("skipped: needs root")
            result.failed += 0 if suite.may_skip else 1
            return result
        try:
            self.finish(suite)
        except Stopped as reason:
            log = LOGS / f"{suite.name}.log"
            result.output += log.read_text(errors="replace").splitlines()[-40:] if log.exists() else []
            result.fail(f"stopped: {reason}")
        except NotPrepared as error:
            if not error.args:
                raise
            lines = [line for line in error.args[0].read_text(errors="replace").splitlines() if line[:1] != "["]
            result.output += lines[-40:]
            result.causes[f"the preparation of {suite.name}"] = "\n".join(lines[-15:])
            result.fail(f"see {error.args[0]}")
        except (OSError, subprocess.CalledProcessError) as error:
            result.fail(str(error))
        if result.skipped:
            result.notes.append(f"{result.skipped} skipped")
            result.failed += 0 if suite.may_skip else result.skipped
        return result


def line_of(suite: Suite, result: Result, took_s: float) -> str:
    failures = list(result.causes)[:NAMED_FAILURES]
    notes = result.notes + ([f"FAILED: {', '.join(failures)}"] if failures else [])
    return (f"{suite.name:<15} {result.passed:4} passed {result.failed:4} failed {took_s:7.1f} s  "
            + "; ".join(notes)).rstrip()


def write_times(suite: Suite, result: Result) -> None:
    rows = [f"{wall_s:.2f}\t{processor_s}\t{name}\n" for wall_s, processor_s, name in sorted(result.times)[::-1]]
    if rows:
        (TIMES / f"{suite.name}.tsv").write_text("".join(["wall_s\tprocessor_s\ttest\n", *rows]))


def run_suites(suites: list[Suite]) -> int:
    began = time.monotonic()
    run = Run(suites)
    summary, causes = [], []
    with run.working_ahead():
        for suite in suites:
            print(f"=== {suite.name}", flush=True)
            turn = time.monotonic()
            result = run.result_of(suite)
            if lanes.interrupted.is_set():
                raise Stopped("interrupted")
            summary.append(line_of(suite, result, time.monotonic() - turn))
            print(*result.output, f"    {summary[-1]}", sep="\n", flush=True)
            write_times(suite, result)
            for name, cause in list(result.causes.items())[:NAMED_FAILURES]:
                causes += [f"--- {name}", *(line[:200] for line in cause.splitlines())]
    passed = sum(result.passed for result in run.results.values())
    failed = sum(result.failed for result in run.results.values())
    end = "\n".join([*causes, "===", *summary, f"{time.monotonic() - began:.0f} s in all, with packages and builds",
                     f"{passed} passed, {failed} failed"])
    SUMMARY.write_text(end + "\n")
    print(end)
    return 1 if failed else 0


def list_suites() -> str:
    lines = []
    for tier in Tier:
        lines.append(f"make {tier.value}\n")
        lines += [f"  {suite.name:<15} {suite.says}{' (root)' if suite.needs_root else ''}\n"
                  for suite in SUITES if suite.tier is tier]
    return "".join(lines)


def choose_suites() -> list[Suite]:
    parser = argparse.ArgumentParser("tests/run", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="SUITE", help="without a name, all suites of the tier")
    parser.add_argument("--tier", choices=[tier.value for tier in Tier], default=Tier.TEST.value,
                        help="the target of the Makefile that runs this tier (default: test)")
    parser.add_argument("--list", action="store_true", help="list the suites")
    options = parser.parse_args()
    if options.list:
        sys.stdout.write(list_suites())
        sys.exit(0)
    by_name = {suite.name: suite for suite in SUITES}
    for name in options.names:
        if name not in by_name:
            parser.error(f"there is no suite '{name}'; there are: {' '.join(by_name)}")
    if options.names:
        return [by_name[name] for name in dict.fromkeys(options.names)]
    if options.tier == Tier.RELEASE.value and os.geteuid() != 0:
        parser.error("many suites of a release need root")
    return [suite for suite in SUITES if suite.tier.value == options.tier]


def main() -> int:
    suites = choose_suites()
    # Tests run in other folders, so TMPDIR must be absolute. Python replaces one that can't be written.
    os.environ["TMPDIR"] = tempfile.gettempdir()
    # Meson would fill each block of memory that is got or given back. A state has 40 MB, so most tests of one
    # would take twenty times as long. What that finds, the sanitizers find.
    os.environ["MALLOC_PERTURB_"] = "0"
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
    os.chdir(ROOT)
    for folder in (LOGS, TIMES):
        folder.mkdir(parents=True, exist_ok=True)
    with open("build/.test-lock", "wb") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print("Another test run uses this tree; waiting for it", flush=True)
            fcntl.flock(lock, fcntl.LOCK_EX)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: lanes.interrupted.set())
        try:
            return run_suites(suites)
        except NotPrepared:
            return 1  # the installer has said why
        except Stopped as reason:
            print(reason)
            return 130


if __name__ == "__main__":
    sys.exit(main())

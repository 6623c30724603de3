"""All suites of tests: what each runs, what it needs, and when it runs. The runner takes them in this order.

No test can fall between the suites. Every suite has a tier. A unit test or a folder of Python tests that no suite names
runs in `make test`. An integration test that no other suite takes runs in `rare` (tests/integration/parts.py).
"""

import enum
import os
from dataclasses import dataclass

from steps import Meson, OtherFolders, Pytest, Script, Step


class Tier(enum.Enum):
    """When a suite runs. The value is the target of the Makefile."""

    TEST = "test"  # every part of the product, within 8 minutes on a new machine with two cores
    CI = "test-ci"  # within 45 minutes, together with TEST
    RELEASE = "test-release"  # some hours


@dataclass(frozen=True)
class Suite:
    name: str
    tier: Tier
    says: str
    steps: list[Step]
    packages: str = "test"  # sets of deploy/bootstrap/install
    servers: str = ""  # names of deploy/bootstrap/servers
    build: str | None = "debug"  # a kind of deploy/bootstrap/configure
    targets: str = "integration"  # of ninja; a step of meson adds its own programs
    needs_root: bool = False
    needs_last_release: bool = False  # its programs, which tests/support/released.py builds
    # The result doesn't depend on time, so the suite may begin early, with the processor time that others leave.
    is_timeless: bool = False
    may_skip: bool = True  # otherwise a skipped test is a failure
    limit_s: int = 2400  # only ends what hangs: each test has a limit of its own


CORES = len(os.sched_getaffinity(0))
# Tests of processes wait more than they work, and the slow ones work only a sixth of their time. With more workers
# than these, the nodes of a slow machine miss their heartbeats.
QUICK_WORKERS = 2 * CORES
SLOW_WORKERS = 3 * CORES

INTEGRATION = "tests/integration"
SIMULATOR = "tests/sim/noctua-sim"
REAL_TARGETS = "demo integration tests/unit/driver/capacity-tool tests/world/kubernetes-console"
HOURS_S = 3 * 3600

# Real DNS needs a network namespace. Where none can be made, the demo runs with simulated DNS.
REAL_DEMO = Script("DNS=real REAL=1 tests/demo/run", otherwise="DNS= REAL=1 tests/demo/run")


def integration(*paths: str) -> str:
    return " ".join(f"{INTEGRATION}/{path}" for path in paths)


def part(name: str, workers: int) -> Pytest:
    """The integration tests that parts.py gives to this suite. A file's tests may share a group of nodes."""
    return Pytest(f"NOCTUA_TESTS={name} {INTEGRATION} --dist loadfile", workers)


def worlds(name: str) -> Script:
    return Script(f"tests/sim/worlds build/debug/{SIMULATOR} {name}", counts=True)


SUITES = [
    Suite("integration", Tier.TEST, "real processes on loopback: each quick test, with its first parameters",
          [part("integration", QUICK_WORKERS), OtherFolders()]),
    Suite("unit", Tier.TEST, "each module alone",
          [Meson(without="lengthy slow fuzz")], targets="", limit_s=600),
    Suite("format", Tier.TEST, "every C file is as clang-format writes it",
          [Script("tests/format")], build=None, is_timeless=True, limit_s=600),
    Suite("sim", Tier.TEST, "whole groups on virtual time: the set `short` of tests/sim/worlds",
          [worlds("short")], targets=SIMULATOR, is_timeless=True),

    Suite("jepsen", Tier.CI, "two minutes of real faults in network namespaces",
          [Script("jepsen/run --nemesis short")], packages="jepsen", needs_root=True, limit_s=1200),
    Suite("page", Tier.CI, "the web page in headless Chromium, against real nodes",
          [Pytest("tests/page")], packages="test page"),
    Suite("drill", Tier.CI, "the drill of the ordinary year, in a shop of real programs",
          [Pytest("tests/year -m in_ci")], packages="test year", needs_root=True, may_skip=False, limit_s=1200),
    Suite("cases", Tier.CI, "the quick integration tests' other parameters, the slow ones' first, and slow unit tests",
          [Meson(only="slow"), part("cases", SLOW_WORKERS)],
          packages="test cases", targets="all", needs_last_release=True),
    Suite("failovers", Tier.CI, "one failover on each kind of real server; the Helm chart and the Terraform source",
          [Pytest(f"NOCTUA_TESTS=real {INTEGRATION} -m in_ci", CORES), Pytest("tests/moto -m in_ci"),
           Pytest("tests/k8s/test_chart.py"), Pytest("tests/terraform/test_module_source.py"), REAL_DEMO],
          packages="test real", servers="mongodb kubernetes helm moto tofu", targets=REAL_TARGETS, may_skip=False),
    Suite("sanitizers", Tier.CI, "under ASan and UBSan: unit tests, the fuzzers' corpora, quick tests marked so",
          [Meson(without="slow"), Pytest(f"NOCTUA_TESTS=sanitizers {INTEGRATION} --dist loadfile", QUICK_WORKERS)],
          packages="test cases", build="asan"),
    Suite("tsan", Tier.CI, "the unit tests with threads, under ThreadSanitizer",
          [Meson(only="tsan")], build="tsan", targets="", limit_s=600),
    Suite("lint", Tier.CI, "flake8, mypy and shellcheck over the scripts; tsc and eslint over the web page",
          [Script("tests/lint", tells=True)], packages="test lint", build=None, is_timeless=True, limit_s=600),
    Suite("coverage", Tier.CI, "the unit tests of core run at least 95 % of its lines and branches",
          [Script("tests/coverage", tells=True)], build=None, is_timeless=True, limit_s=600),
    Suite("mutants-apply", Tier.CI, "each deliberate bug of tests/sim/bugs applies to the sources, and compiles",
          [Script("tests/sim/mutants --check", tells=True)], targets=SIMULATOR, is_timeless=True, limit_s=600),
    Suite("sim-more", Tier.CI, "the set `more` of tests/sim/worlds",
          [worlds("more")], targets=SIMULATOR, is_timeless=True),
    Suite("tidy", Tier.CI, "clang-tidy over every C file, cached by content",
          [Script("tests/tidy build/debug", tells=True)], packages="test tidy", targets="all", is_timeless=True),

    Suite("rare", Tier.RELEASE, "the slow integration tests about rare faults, and all slow ones' other parameters",
          [part("rare", SLOW_WORKERS)], packages="test cases", targets="all", needs_last_release=True),
    Suite("sanitizers-slow", Tier.RELEASE, "under ASan and UBSan: the slow tests marked so",
          [Pytest(f"NOCTUA_TESTS=sanitizers-slow {INTEGRATION} --dist loadfile", QUICK_WORKERS)],
          packages="test cases", build="asan", targets="all"),
    Suite("sweep", Tier.RELEASE, "crashes, damage, stalled disks and recovery at full length, on ext4 and on XFS",
          [Pytest("NOCTUA_SWEEP=ext4 NOCTUA_STALLS=all "
                  + integration("disks/test_crashes.py", "disks/test_damage.py", "disks/test_disk_stall.py",
                                "group/test_adopt_all.py", "group/test_recover.py"), CORES),
           Pytest("NOCTUA_SWEEP=xfs " + integration("disks/test_crashes.py", "group/test_recover.py"), CORES)],
          packages="test cases", servers="mongodb", needs_root=True, limit_s=HOURS_S),
    Suite("real", Tier.RELEASE, "the integration tests marked `real`, and the demo, on real servers",
          [Pytest(f"NOCTUA_TESTS=real {INTEGRATION}", CORES), REAL_DEMO], packages="test cases real",
          servers="mongodb mongo-tools mongosh kubernetes moto old-redis tofu", targets=REAL_TARGETS,
          may_skip=False, limit_s=3000),
    Suite("mongo", Tier.RELEASE, 'all tests with replica sets, simulated and real; MONGO="7.0 8.3" chooses versions',
          [Pytest(f"NOCTUA_TESTS=mongo {INTEGRATION}", CORES)], servers="mongodb mongosh", limit_s=HOURS_S),
    Suite("postgres", Tier.RELEASE, "all tests on real Patroni, with 20 switchovers under load",
          [Pytest(f"NOCTUA_TESTS=postgres NOCTUA_SWITCHOVERS=20 {INTEGRATION} -rfEsP", CORES)],
          packages="test real", needs_root=True, limit_s=HOURS_S),
    Suite("k8s", Tier.RELEASE, "the driver of Kubernetes, the chart and the test world, on a real control plane",
          [Pytest("tests/k8s --dist loadfile", CORES)], packages="test real", servers="kubernetes helm",
          targets=REAL_TARGETS, may_skip=False),
    Suite("moto", Tier.RELEASE, "ECS, Auto Scaling, CloudWatch, RDS and the recovery plan's programs, on moto",
          [Pytest("tests/moto", CORES)], packages="test real", servers="moto tofu", targets=REAL_TARGETS,
          may_skip=False),
    Suite("terraform", Tier.RELEASE, "the Terraform module and docs/topics/drift.md, with the AWS provider (1.3 GB)",
          [Pytest("tests/terraform")], packages="test terraform", servers="tofu aws-provider moto", may_skip=False,
          limit_s=3000),
    Suite("year", Tier.RELEASE, "the events of an ordinary year, in a shop of real programs",
          [Pytest("tests/year", 2)], packages="test year", needs_root=True, needs_last_release=True, limit_s=HOURS_S),
    Suite("kubelet", Tier.RELEASE, "the Helm chart under a real kubelet",
          [Script("tests/kubelet/run", folder="tests/kubelet")], packages="test kubelet",
          servers="kubernetes helm mongodb", needs_root=True, needs_last_release=True, limit_s=1200),
    Suite("package", Tier.RELEASE, "the Debian package in a fresh Debian: Get started on three machines",
          [Script("tests/package/run", folder="tests/package")], packages="test roots", build=None, needs_root=True,
          limit_s=1200),
    Suite("package-aws", Tier.RELEASE, "docs/topics/aws.md, typed for moto and three machines",
          [Script("tests/package/run aws")], packages="test roots terraform", servers="tofu aws-provider moto",
          build=None, needs_root=True, limit_s=1200),
    Suite("image", Tier.RELEASE, "`make image` on a minimal Debian 13: three containers, and a failover",
          [Script("tests/image/run", folder="tests/image")], packages="test roots", build=None, needs_root=True,
          limit_s=1200),
    Suite("debian13", Tier.RELEASE, "the demo of what is committed, in a fresh Debian 13",
          [Script("SUITE=trixie tests/clean-root 'make demo'")], packages="roots", build=None, needs_root=True,
          limit_s=1200),
    Suite("arm64", Tier.RELEASE, "the package and the image for arm64: a failover on an emulated machine",
          [Script("tests/arm64/run")], packages="arm64", build=None, needs_root=True, may_skip=False,
          limit_s=HOURS_S),
    Suite("mutants", Tier.RELEASE, "the simulator finds each deliberate bug",
          [Script("tests/sim/mutants", tells=True)], targets=SIMULATOR, limit_s=HOURS_S),
    Suite("model", Tier.RELEASE, "every reachable state of the protocol's models, and wrong protocols",
          [Script("tests/model/check", counts=True)], packages="model", build=None, limit_s=900),
    Suite("tidy-deep", Tier.RELEASE, "clang-tidy, whose static analyzer follows more paths",
          [Script("tests/tidy --deep build/debug", tells=True)], packages="test tidy", targets="all", is_timeless=True),
    Suite("sim-long", Tier.RELEASE, "the set `long` of tests/sim/worlds",
          [worlds("long")], targets=SIMULATOR, is_timeless=True, limit_s=HOURS_S),
    Suite("sim-pairs", Tier.RELEASE, "worlds in which every pair of features and faults must meet",
          [worlds("pairs")], targets=SIMULATOR, is_timeless=True, limit_s=HOURS_S),
]

import contextlib
import fcntl
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
# Tests use each other's helpers, also across the folders.
sys.path[:0] = map(str, [HERE.parent / "support", *sorted({path.parent for path in HERE.glob("*/test_*.py")})])

import disks  # noqa: E402
import name_servers  # noqa: E402
import noctua  # noqa: E402
import parts  # noqa: E402
from receiver import Receiver  # noqa: E402


def in_user_namespace(item):
    """Only root can give a running process a network of its own. For other users, this replacement of the test
    runs the test in another pytest, which is root in a user namespace."""
    def run():
        command = ["unshare", "--map-root-user", "--net"]
        if subprocess.run([*command, "true"], capture_output=True, check=False).returncode != 0:
            pytest.skip("no network namespace can be made here")
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run([*command, "env", "-u", "NOCTUA_TESTS", sys.executable, "-m", "pytest", "-q", "-rs",
                                   "-p", "no:cacheprovider", f"--basetemp={folder}", f"{item.path}::{item.name}"],
                                  text=True, capture_output=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        if "1 skipped" in done.stdout:
            pytest.skip(done.stdout)

    replacement = pytest.Function.from_parent(item.parent, name=item.name, callobj=run)
    replacement.own_markers += item.own_markers
    replacement.fixturenames.clear()
    return replacement


@pytest.hookimpl(hookwrapper=True)
def pytest_collection():
    """Each worker of each suite collects all files, and rewriting their assertions takes seven seconds. So the first
    worker keeps the result below build/, while the others wait for it."""
    with contextlib.ExitStack() as stack:
        if "NOCTUA_TESTS" in os.environ:
            cache = noctua.ROOT / "build" / "pycache"
            cache.mkdir(parents=True, exist_ok=True)
            fcntl.flock(stack.enter_context(open(cache / "lock", "wb")), fcntl.LOCK_EX)
            patch = stack.enter_context(pytest.MonkeyPatch.context())
            patch.setattr(sys, "pycache_prefix", str(cache))
            patch.setattr(sys, "dont_write_bytecode", False)
        yield


def pytest_collection_modifyitems(config, items):
    """NOCTUA_TESTS names the suite whose tests are run (parts.py). Without it, all are."""
    if suite := os.environ.get("NOCTUA_TESTS"):
        chosen = parts.choose(suite, items)
        config.hook.pytest_deselected(items=list(set(items) - set(chosen)))
        items[:] = parts.longest_files_first(chosen)
    if os.geteuid() != 0:
        items[:] = [in_user_namespace(item) if "own_network" in item.fixturenames else item for item in items]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """A test that is skipped for lack of a real server must be marked `real`, or no suite would ever run it."""
    report = (yield).get_result()
    if report.skipped and "deploy/bootstrap/servers" in str(report.longrepr) and not item.get_closest_marker("real"):
        report.outcome, report.longrepr = "failed", "this test needs a real server: mark it `real`"


# For a test that acts while a confirm window runs: long enough to be in time on a busy machine, and shorter
# than the 5 s after which a silent node's opinions expire.
WINDOW_S = 4
WINDOW = f"{WINDOW_S}s"


@contextlib.contextmanager
def running_world(directory, *arguments):
    world = noctua.World(directory, arguments=arguments).start()
    try:
        yield world
    finally:
        world.process.terminate()


@contextlib.contextmanager
def running_group(directory, world, prepare=None, regions=noctua.REGIONS, **config):
    """A node a region, running, without a spec. The invariants are asserted at the end."""
    group = noctua.Group(directory, world, regions).make(**config)
    if prepare is not None:
        prepare(group)
    complaints = []
    try:
        yield group.start().wait_for_everybody()
        group.check()
    finally:
        complaints = group.end()
    assert not complaints, "\n".join(complaints)


def serve(group, **settings):
    """The usual service, adopted, mode auto, everything seen up."""
    group.apply_spec(**settings)
    group.adopt()
    group.wait_for_health()
    return group


@pytest.fixture(autouse=True)
def processor_time(request):
    """Reports what the test has cost, with the processes that have ended in it, for build/times."""
    before = sum(os.times()[:4])
    yield
    request.node.user_properties.append(("processor_s", f"{sum(os.times()[:4]) - before:.2f}"))


@pytest.fixture
def own_network():
    """The test has a network of its own, with loopback only. Name this fixture before those that start processes."""
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(name_servers.own_network())
        except name_servers.NoNamespace as reason:
            pytest.skip(str(reason))
        yield


@pytest.fixture
def own_mounts():
    """The test may make a disks.Disk. Name this fixture before those that start processes."""
    if disks.why_no_mounts():
        pytest.skip(disks.why_no_mounts())


@pytest.fixture
def world(tmp_path):
    with running_world(tmp_path / "world") as world:
        yield world


@pytest.fixture
def bare_group(tmp_path, world):
    with running_group(tmp_path / "group", world) as group:
        yield group


@pytest.fixture
def group(bare_group):
    return serve(bare_group)


@pytest.fixture
def receiver():
    receiver = Receiver()
    yield receiver
    receiver.end()


@pytest.fixture
def paged_group(tmp_path, world, receiver):
    """Its nodes page the receiver's /hook, and look at their targets all the time. No spec yet."""
    def prepare(group):
        for node in group.nodes.values():
            with open(node.config, "a", encoding="utf-8") as config:
                config.write(f"alarm: {{url: {receiver.url}/hook}}\n")

    with running_group(tmp_path / "group", world, prepare, inspect="200ms") as group:
        yield group

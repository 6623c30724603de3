import contextlib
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
from receiver import Receiver  # noqa: E402


# The tests with the test world's replica sets that `make test` and `make test-all` run: each script once, and
# each version that the world plays somewhere. `make test-mongo` runs all of these files.
SHORT = {
    "test_mongo_watch.py": {
        "test_a_set_that_comes_later_has_no_fence[world-4.4]", "test_a_node_that_starts_beside_a_dead_set_votes",
    },
    "test_mongo_move.py": {
        "test_elections_do_not_put_off_the_page_about_a_primary_elsewhere[world-4.4]",
        "test_handover_and_back[world-3.6]", "test_region_dies[world-4.4]",
        "test_majority_lost_is_for_a_person[world-4.4]", "test_only_laggards_are_left[world-3.6]",
        "test_region_that_is_left_is_up", "test_a_new_spec_leaves_the_set_known",
        "test_double_failure[world-4.4]", "test_somebody_else_promotes[world-3.6]",
        "test_primary_goes_to_and_fro[world-4.4]",
        "test_a_refused_step_pages_while_the_move_goes_on",
        "test_primary_is_followed[world-4.4]", "test_a_config_is_sent_once",
        "test_region_hangs[world-4.4]", "test_configs_that_differ_in_their_term_hold_nothing_up",
        "test_nobody_takes_it_back[world-4.4-False]", "test_nobody_takes_it_back[world-4.4-True]",
        "test_false_alarm[world-3.6]", "test_primary_moves_by_itself[world-4.4]",
        "test_without_a_write_check[world-3.6]",
    },
    "test_mongo_forced.py": {
        "test_a_declaration_is_checked[world-3.6]", "test_leader_killed_at[world-4.4-after-reply]",
        "test_a_write_concern_is_missed_beforehand", "test_hung_members_hold_nothing_up[world-4.4]",
    },
    "test_mongo_races.py": {
        "test_somebody_changes_the_config_meanwhile[world-4.4]",
        "test_a_late_step_up_heals_by_itself[world-3.6]",
        "test_how_a_forced_config_counts[world-3.6]", "test_how_a_forced_config_counts[world-4.4]",
    },
}


# One worker runs all tests of a file: those that take longest come first, or the others end and wait.
LONGEST = ["test_records.py", "test_mongo_move.py", "test_mongo_boundaries.py", "test_time.py", "test_targets.py",
           "test_promise.py", "test_upgrade.py", "test_any_node.py", "test_lease.py", "test_pages.py", "test_people.py",
           "test_move.py", "test_lifecycle.py", "test_ready.py", "test_runbooks.py", "test_quotas.py", "test_nights.py",
           "test_released_data.py"]


def of_replica_sets(item):
    """Whether it is run at all: NOCTUA_MONGO=all runs every one."""
    return (os.environ.get("NOCTUA_MONGO") == "all" or item.path.name not in SHORT
            or item.name in SHORT[item.path.name])


def on_real_servers(items):
    """The tests marked `real`, without their runs on the test world's replica sets, and with only one set of
    parameters for the longest test of Patroni. `make test-postgres` runs its other parameters."""
    def is_left_out(name):
        return "world-" in name or ("killed_at_any_step" in name and not name.endswith("[undo-SQL]"))

    return [item for item in items if item.get_closest_marker("real") and not is_left_out(item.name)]


# The slow tests of these files are about rare faults, which CI leaves to the simulator.
RARE = ["checks/test_reach.py", "databases/test_rds_faults.py",
        "disks/*", "dns/test_latch*", "dns/test_targets.py", "dns/test_users_way.py",
        "group/test_adopt_all.py", "group/test_last_node.py", "group/test_network.py", "group/test_one_group.py",
        "group/test_time.py", "group/test_upgrade_open_work.py",
        "mongo/test_mongo_boundaries.py", "mongo/test_mongo_counts.py",
        "mongo/test_mongo_forced.py", "mongo/test_mongo_layouts.py", "mongo/test_mongo_load.py",
        "mongo/test_mongo_races.py", "moves/test_boundaries.py", "moves/test_stages.py", "nodes/test_first_start.py",
        "nodes/test_hostile.py", "nodes/test_init.py", "nodes/test_slips.py", "project/test_other_systems.py",
        "promise/test_broken_promise.py", "runbooks/test_nocturnal.py", "*/test_quotas.py"]
# CI runs the slow tests of these files with all their parameters.
WHOLE = ["test_released_data.py"]


def part_of(item, has_first_parameters):
    if not item.get_closest_marker("slow"):
        return "once" if has_first_parameters else "rest"
    is_in_ci = (has_first_parameters or item.path.name in WHOLE) and not any(map(item.path.match, RARE))
    return "rest" if is_in_ci else "rare"


def of_part(items, part):
    chosen, seen = [], set()
    for item in filter(of_replica_sets, items):
        test = (item.path, getattr(item, "originalname", item.name))
        its_part = part_of(item, test not in seen)
        # Only tests of replica sets can run on simulated servers too. The stage `real` runs the others.
        is_only_real = its_part != "once" and item.get_closest_marker("real") and item.path.parent.name != "mongo"
        if part is None or (its_part == part and not is_only_real):
            chosen.append(item)
        seen.add(test)
    return chosen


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


def pytest_collection_modifyitems(config, items):
    """NOCTUA_TESTS chooses a part. `once` runs each test that isn't slow with its first parameters. `rest` runs their
    other parameters, and the slow tests with their first. `rare` runs the slow tests' other parameters, and the slow
    tests of RARE. `real` is the selection for real servers."""
    part = os.environ.get("NOCTUA_TESTS")
    if part == "real":
        chosen = on_real_servers(items)
    else:
        chosen = of_part(items, part)
    config.hook.pytest_deselected(items=[i for i in items if i not in chosen])
    if os.geteuid() != 0:
        chosen = [in_user_namespace(item) if "own_network" in item.fixturenames else item for item in chosen]
    items[:] = sorted(chosen, key=lambda i: i.path.name not in LONGEST)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """A test that is skipped for lack of a real server must be marked `real`, or no stage would ever run it."""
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

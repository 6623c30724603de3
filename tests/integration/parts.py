"""Which integration tests a suite of tests/suites/catalogue.py runs, and in which order.

Every test has one home, which is the suite that always runs it. Some suites also repeat tests of other homes.
"""

import collections

import mongod

# Of these files, only the listed tests run before a release: each script once, and each version that the test world
# plays somewhere.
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

# `make test` has no time for the quick tests of these files. They test the test world, other tools of the tests, the
# manual's lines for other programs, and rare settings.
LATER = ["world/*", "project/test_jepsen_*", "project/test_real_servers_script.py", "manual/test_documented_query.py",
         "manual/test_documented_pollers.py", "databases/test_redis_settings.py"]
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
# One worker runs all tests of a file, so a long file must begin early, or the other workers end and wait for it.
# These files take much longer than their number of tests suggests.
LONGEST = ["test_promise.py", "test_mongo_move.py", "test_guide.py", "test_upgrade.py", "test_rds.py",
           "test_documented_examples.py", "test_nocturnal_uploads.py", "test_mongo_boundaries.py", "test_time.py"]
USUAL_S, USUAL_SLOW_S = 2, 12


def is_marked(test, mark):
    return test.get_closest_marker(mark) is not None


def is_left_to_mongo(test):
    return test.path.name in SHORT and test.name not in SHORT[test.path.name]


def is_of_patroni(test):
    return test.path.match("databases/test_patroni*.py")


def is_left_to_postgres(test):
    """The longest test of Patroni has one set of parameters in the suite `real`."""
    return is_of_patroni(test) and "killed_at_any_step" in test.name and not test.name.endswith("[undo-SQL]")


def runs_on_real_servers(test):
    return is_marked(test, "real") and "world-" not in test.name and not is_left_to_postgres(test)


def runs_on_real_mongod(test):
    parameters = test.callspec.params.values() if hasattr(test, "callspec") else ()
    return any(isinstance(value, str) and value in mongod.VERSIONS for value in parameters)


def home_of(test, has_first_parameters):
    is_slow = is_marked(test, "slow")
    if is_left_to_mongo(test):
        return "mongo"
    if has_first_parameters and not is_slow:
        return "cases" if any(map(test.path.match, LATER)) else "integration"
    if is_left_to_postgres(test):
        return "postgres"
    # The tests of replica sets can run on simulated servers too.
    if runs_on_real_servers(test) and test.path.parent.name != "mongo":
        return "real"
    if not is_slow:
        return "cases"
    if (has_first_parameters or test.path.name in WHOLE) and not any(map(test.path.match, RARE)):
        return "cases"
    return "rare"


def is_repeated_by(suite, test):
    match suite:
        case "sanitizers" | "sanitizers-slow":
            return (is_marked(test, "sanitizers") and is_marked(test, "slow") == (suite == "sanitizers-slow")
                    and not is_left_to_mongo(test))
        case "real":
            return runs_on_real_servers(test)
        case "mongo":
            return (test.path.match("mongo/test_mongo_*.py") or test.path.name == "test_world_mongo.py"
                    or (runs_on_real_mongod(test) and not runs_on_real_servers(test)))
        case "postgres":
            return is_of_patroni(test)
    return False


def choose(suite, tests):
    chosen, seen = [], set()
    for test in tests:
        function = (test.path, test.originalname)
        home = home_of(test, function not in seen)
        if home == suite or is_repeated_by(suite, test):
            chosen.append(test)
        if home != "mongo":
            seen.add(function)
    return chosen


def longest_files_first(tests):
    seconds = collections.Counter()
    for test in tests:
        seconds[test.path] += USUAL_SLOW_S if is_marked(test, "slow") else USUAL_S

    def rank(test):
        place = LONGEST.index(test.path.name) if test.path.name in LONGEST else len(LONGEST)
        return place, -seconds[test.path]

    return sorted(tests, key=rank)

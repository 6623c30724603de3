/* The feature level at which a group begins to work, the versions that get no link, and the
 * snapshots that spare a later version the entries of a lower level. */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "group.h"
#include "replica_private.h"

static const struct group_options three = {.count = 3};

static void start_with_level(struct group *group, uint32_t place, uint32_t level) {
    group->options.feature_level = level;
    group_must_start(group, place);
}

static uint32_t level_of_leader(struct group *group) {
    return replica_state(group->nodes[group_wait_leader(group)].replica)->feature_level;
}

TEST(a_new_group_does_not_wait_for_a_late_node_to_reach_its_level) {
    struct group *group = group_create(&three);
    group_bootstrap(group);
    group_must_start(group, 0);
    group_must_start(group, 1);
    assert_int_equal(level_of_leader(group), FEATURE_LEVEL_NEWEST);
    group_finish(group);
}

TEST(a_new_group_with_a_node_of_the_last_release_begins_at_the_floor) {
    struct group *group = group_create(&three);
    group_bootstrap(group);
    start_with_level(group, 0, FEATURE_LEVEL_NEWEST);
    start_with_level(group, 1, FEATURE_LEVEL_FLOOR);
    uint32_t first = group_wait_leader(group);
    assert_int_equal(level_of_leader(group), FEATURE_LEVEL_FLOOR);
    group_wait_equal(group);
    assert_false(group->nodes[1 - first].failed);
    group_finish(group);
}

TEST(a_node_that_meets_an_older_group_stops_nobody_and_says_what_to_do) {
    struct error reason = {0};
    struct group *group = group_create(&three);
    group_bootstrap(group);
    group_must_start(group, 0);
    group_must_start(group, 1);
    group_cut_off(group, 0, true);
    struct peer_hello hello = {.numeric_id = group->nodes[1].id, .node = "n2"};
    replica_fill_hello(&hello, group->nodes[1].replica);
    hello.feature_level = FEATURE_LEVEL_FLOOR;
    assert_int_equal(replica_check_hello(&hello, &reason, group->nodes[0].replica),
                     PEERS_REFUSAL_NONE);
    hello.feature_level = FEATURE_LEVEL_FLOOR - 1;
    (void)TEXT_COPY(hello.version, "0.6.0");
    /* No release stops at this refusal. */
    assert_int_equal(replica_check_hello(&hello, &reason, group->nodes[0].replica),
                     PEERS_REFUSAL_OTHER);
    assert_non_null(strstr(reason.message, "node n2 runs 0.6.0"));
    assert_non_null(strstr(reason.message, "stop all nodes and upgrade them together"));
    assert_false(group->nodes[0].failed);
    group_finish(group);
}

static bool has_written_snapshots(struct group *group, void *context) {
    (void)context;
    for (uint32_t i = 0; i < group->options.count; i++) {
        const struct replica *replica = group->nodes[i].replica;
        if (replica->stored[0].log_index == 0 || replica_is_writing_snapshot(replica)) {
            return false;
        }
    }
    return true;
}

/* A node without a quorum has only the state of its snapshot. */
static const struct state *restart_alone(struct group *group, uint32_t place) {
    group_stop(group);
    group_must_start(group, place);
    return replica_state(group->nodes[place].replica);
}

TEST(every_node_takes_a_snapshot_when_the_level_rises) {
    struct group *group = group_settle(&three);
    group_wait(group, has_written_snapshots, NULL);
    for (uint32_t i = 0; i < three.count; i++) {
        assert_int_equal(restart_alone(group, i)->feature_level, FEATURE_LEVEL_NEWEST);
    }
    group_finish(group);
}

TEST(a_snapshot_on_request_holds_every_applied_entry) {
    uint32_t leader;
    struct group *group = group_open(&three, 1, &leader);
    uint64_t applied_index = replica_state(group->nodes[leader].replica)->applied_index;
    group_wait(group, has_written_snapshots, NULL);
    for (uint32_t i = 0; i < three.count; i++) {
        replica_take_snapshot(group->nodes[i].replica);
        assert_true(replica_is_writing_snapshot(group->nodes[i].replica));
    }
    group_wait(group, has_written_snapshots, NULL);
    for (uint32_t i = 0; i < three.count; i++) {
        assert_int_equal(restart_alone(group, i)->applied_index, applied_index);
        replica_take_snapshot(group->nodes[i].replica);
        assert_false(replica_is_writing_snapshot(group->nodes[i].replica));
    }
    group_finish(group);
}

/* A failed write would end the node as a fault, and page. */
TEST(a_full_disk_gets_no_snapshot_on_request) {
    uint32_t leader;
    struct group *group = group_open(&three, 1, &leader);
    struct replica *replica = group->nodes[leader].replica;
    group_wait(group, has_written_snapshots, NULL);
    replica->writes.free_bytes = 0;
    replica_take_snapshot(replica);
    assert_false(replica_is_writing_snapshot(replica));
    group_finish(group);
}

/* The node may have to go back to a release that can't read this version's snapshots. */
TEST(a_node_below_the_floor_takes_no_snapshot_on_request) {
    struct group *group = group_create(&three);
    group_bootstrap(group);
    group_must_start(group, 0);
    replica_take_snapshot(group->nodes[0].replica);
    assert_false(replica_is_writing_snapshot(group->nodes[0].replica));
    group_finish(group);
}

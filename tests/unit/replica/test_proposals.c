/* Every proposal is answered exactly once, whatever happens meanwhile; and each process knows its
 * own. Over the mesh. */
#include <stdlib.h>

#include "test.h"
#include "group.h"

#define COUNT 200

static const struct group_options three_nodes = {.count = 3};

static void propose_many(struct group *group, uint32_t node, struct group_outcome *outcomes) {
    for (uint32_t i = 0; i < COUNT; i++) {
        group_propose_tick(group, node, &outcomes[i]);
        assert_int_equal(outcomes[i].count, 0); /* never from inside the call */
    }
}

static bool all_answered(struct group *group, void *context) {
    const struct group_outcome *outcomes = context;
    (void)group;
    for (uint32_t i = 0; i < COUNT; i++) {
        if (outcomes[i].count == 0) {
            return false;
        }
    }
    return true;
}

static uint32_t count_code(const struct group_outcome *outcomes, enum error_code code) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < COUNT; i++) {
        assert_int_equal(outcomes[i].count, 1);
        count += outcomes[i].code == code ? 1 : 0;
    }
    return count;
}

TEST(test_one_turn_shares_entries) {
    struct group_outcome outcomes[COUNT] = {0};
    struct replica_status before;
    struct replica_status after;
    struct group *group = group_settle(&three_nodes);
    uint32_t leader = group_wait_leader(group);
    replica_read_status(group->nodes[leader].replica, &before);
    propose_many(group, leader, outcomes);
    group_wait(group, all_answered, outcomes);
    replica_read_status(group->nodes[leader].replica, &after);
    assert_int_equal(count_code(outcomes, ERROR_OK), COUNT);
    /* 200 commands in batches of 64. */
    assert_int_equal(after.last_log_index - before.last_log_index, 4);
    assert_int_equal(after.applied_index - before.applied_index, COUNT);
    for (uint32_t i = 0; i < COUNT; i++) {
        assert_int_equal(outcomes[i].index, before.applied_index + 1 + i);
        assert_int_equal(outcomes[i].result, CORE_OK);
    }
    group_wait_equal(group);
    group_finish(group);
}

TEST(test_followers_refuse) {
    struct group_outcome outcomes[COUNT] = {0};
    struct group *group = group_settle(&three_nodes);
    propose_many(group, (group_wait_leader(group) + 1) % 3, outcomes);
    group_wait(group, all_answered, outcomes);
    assert_int_equal(count_code(outcomes, ERROR_NOT_LEADER), COUNT);
    group_finish(group);
}

TEST(test_what_core_refuses_comes_back) {
    struct group_outcome outcomes[COUNT] = {0};
    struct group *group = group_settle(&three_nodes);
    uint32_t leader = group_wait_leader(group);
    for (uint32_t i = 0; i < COUNT; i++) {
        struct command command;
        group_fill_tick(group, &command);
        command.tick.count = 2; /* of three nodes */
        replica_propose(group->nodes[leader].replica, &command, group_on_proposed, &outcomes[i]);
    }
    group_wait(group, all_answered, outcomes);
    assert_int_equal(count_code(outcomes, ERROR_OK), COUNT);
    assert_int_equal(outcomes[0].result, CORE_CHANGED);
    group_wait_equal(group);
    group_finish(group);
}

TEST(test_invalid_is_not_proposed) {
    struct group_outcome outcomes[COUNT] = {0};
    struct command command;
    struct group *group = group_settle(&three_nodes);
    uint32_t leader = group_wait_leader(group);
    group_fill_tick(group, &command);
    command.kind = COMMAND_KIND_END;
    for (uint32_t i = 0; i < COUNT; i++) {
        replica_propose(group->nodes[leader].replica, &command, group_on_proposed, &outcomes[i]);
    }
    group_wait(group, all_answered, outcomes);
    assert_int_equal(count_code(outcomes, ERROR_INVALID), COUNT);
    group_write(group, 3, 1);
    group_finish(group);
}

static bool has_lost(struct group *group, void *context) {
    return !group->nodes[*(uint32_t *)context].leads;
}

/* Cut off, the leader can't commit; when it steps down, nobody knows what became of the proposals:
 * here, nothing, since the others have a new leader. */
TEST(test_leadership_lost) {
    struct group_outcome outcomes[COUNT] = {0};
    struct group_outcome late[COUNT] = {0};
    struct group *group = group_settle(&three_nodes);
    uint32_t old = group_wait_leader(group);
    group_write(group, 10, 1);
    group_wait_equal(group);
    uint64_t before = replica_state(group->nodes[old].replica)->time_ms;
    group_cut_off(group, old, true);
    propose_many(group, old, outcomes);
    group_wait(group, has_lost, &old);
    propose_many(group, old, late);
    group_wait(group, all_answered, outcomes);
    group_wait(group, all_answered, late);
    assert_int_equal(count_code(outcomes, ERROR_UNKNOWN), COUNT);
    assert_int_equal(count_code(late, ERROR_NOT_LEADER), COUNT);
    uint32_t next = group_wait_leader(group);
    assert_int_not_equal(next, old);
    assert_int_equal(group->nodes[old].lost_count, 1);
    /* It comes back, and what it had appended goes: the mark must not hold that against it. */
    group_cut_off(group, old, false);
    group_wait_equal(group);
    assert_int_equal(replica_state(group->nodes[old].replica)->time_ms, before);
    group_stop_node(group, old);
    group_must_start(group, old);
    group_write(group, 10, 1);
    group_wait_equal(group);
    group_finish(group);
}

/* The entry is committed by the others although its proposer never heard of it in time. */
TEST(test_unknown_may_be_applied) {
    struct group_outcome outcomes[COUNT] = {0};
    struct group *group = group_settle(&three_nodes);
    uint32_t old = group_wait_leader(group);
    propose_many(group, old, outcomes);
    group_stop_node(group, old);
    assert_int_equal(count_code(outcomes, ERROR_UNKNOWN) + count_code(outcomes, ERROR_NOT_LEADER) +
                         count_code(outcomes, ERROR_OK),
                     COUNT);
    (void)group_wait_leader(group);
    group_must_start(group, old);
    group_write(group, 10, 1);
    group_wait_equal(group);
    group_finish(group);
}

/* Stopped with everything under way: proposals, a read, a transfer. */
TEST(test_stop_answers_everything) {
    for (uint32_t turns = 0; turns < 6; turns++) {
        struct group_outcome outcomes[COUNT] = {0};
        struct group_outcome read = {0};
        struct group_outcome moved = {0};
        struct group *group = group_settle(&three_nodes);
        uint32_t leader = group_wait_leader(group);
        propose_many(group, leader, outcomes);
        replica_barrier(group->nodes[leader].replica, group_on_done, &read);
        if (turns % 2 == 0) {
            replica_transfer(group->nodes[leader].replica, 0, group_on_done, &moved);
        }
        for (uint32_t i = 0; i < turns; i++) {
            uv_run(&group->loop, UV_RUN_NOWAIT);
        }
        group_stop_node(group, leader);
        assert_int_equal(count_code(outcomes, ERROR_OK) + count_code(outcomes, ERROR_UNKNOWN) +
                             count_code(outcomes, ERROR_NOT_LEADER),
                         COUNT);
        assert_int_equal(read.count, 1);
        assert_int_equal(moved.count, turns % 2 == 0 ? 1 : 0);
        group_finish(group);
    }
}

TEST(test_too_many_pending) {
    struct group *group = group_settle(&three_nodes);
    uint32_t leader = group_wait_leader(group);
    struct group_outcome *outcomes = calloc(REPLICA_PENDING_MAX + 1, sizeof *outcomes);
    for (uint32_t i = 0; i <= REPLICA_PENDING_MAX; i++) {
        group_propose_tick(group, leader, &outcomes[i]);
    }
    for (uint32_t i = 0; i + COUNT <= REPLICA_PENDING_MAX + 1; i += COUNT) {
        group_wait(group, all_answered, outcomes + i);
    }
    group_wait(group, all_answered, outcomes + REPLICA_PENDING_MAX + 1 - COUNT);
    assert_int_equal(outcomes[REPLICA_PENDING_MAX - 1].code, ERROR_OK);
    assert_int_equal(outcomes[REPLICA_PENDING_MAX].code, ERROR_LIMIT);
    free(outcomes);
    group_finish(group);
}

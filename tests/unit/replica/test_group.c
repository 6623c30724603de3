/* Three replicas over real TLS links: election, writes, failover, restart, reports, transfer. */
#include <stdlib.h>

#include "test.h"
#include "base/text.h"
#include "group.h"

static const struct group_options over_tls = {.count = 3, .tls = true};

TEST(test_elects_and_applies_alike) {
    struct group *group = group_launch(&over_tls);
    uint32_t leader = group_wait_leader(group);
    group_write(group, 500, 32);
    group_wait_equal(group);
    const struct state *committed = replica_state(group->nodes[leader].replica);
    assert_true(committed->incarnation > 0);
    assert_int_equal(committed->node_count, 3);
    assert_string_equal(committed->cluster, GROUP_CLUSTER);
    assert_int_equal(committed->time_ms, 500);
    assert_int_equal(committed->applied_index, 503); /* NODES, LEADER, FEATURE */
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(group->nodes[i].own_count, i == leader ? 503 : 0);
        assert_int_equal(replica_state(group->nodes[i].replica)->time_ms, 500);
    }
    group_finish(group);
}

static uint64_t make_group(void) {
    struct group *group = group_launch(&over_tls);
    uint64_t incarnation =
        replica_state(group->nodes[group_wait_leader(group)].replica)->incarnation;
    group_finish(group);
    return incarnation;
}

/* Else the targets' fences would refuse a group that takes the place of a lost one. */
TEST(test_later_group_has_a_higher_incarnation) {
    const uint64_t released_max = 0x7fffffff; /* the highest that feature level 1 gave */
    uint64_t first = make_group();
    assert_true(first > released_max);
    assert_true(make_group() > first);
}

/* The others are peers already, and have no vote yet. */
TEST(test_lone_voter_leads_again) {
    struct error error;
    struct group *group = group_create(&over_tls);
    struct replica_peer self = {.id = group->nodes[0].id};
    assert_true(TEXT_COPY(self.name, group->nodes[0].name));
    assert_int_equal(
        replica_bootstrap(group->nodes[0].directory, GROUP_CLUSTER, self.name, &self, 1, &error),
        ERROR_OK);
    for (int round = 0; round < 3; round++) {
        group_must_start(group, 0);
        assert_int_equal(group_wait_leader(group), 0);
        group_stop_node(group, 0);
    }
    group_finish(group);
}

static bool follows(struct group *group, void *context) {
    uint32_t *old = context;
    for (uint32_t i = 0; i < group->options.count; i++) {
        if (i != *old && group->nodes[i].leads) {
            return true;
        }
    }
    return false;
}

TEST(test_next_leader_and_restart) {
    struct group *group = group_launch(&over_tls);
    for (int round = 0; round < 3; round++) {
        uint32_t old = group_wait_leader(group);
        group_write(group, 20, 4);
        group_stop_node(group, old);
        uint64_t begin_ms = clock_boottime_ms(&clock_system);
        group_wait(group, follows, &old);
        print_message("next leader after %lu ms\n", clock_boottime_ms(&clock_system) - begin_ms);
        group_write(group, 20, 4);
        group_must_start(group, old);
        group_wait_equal(group);
    }
    /* All at once, from disk. */
    uint64_t time_ms = group->clock_ms;
    group_stop(group);
    group_start(group);
    (void)group_wait_leader(group);
    group_wait_equal(group);
    assert_int_equal(replica_state(group->nodes[0].replica)->time_ms, time_ms);
    struct replica_status status;
    replica_read_status(group->nodes[0].replica, &status);
    assert_true(status.boot >= 2);
    group_finish(group);
}

/* The election timeout is 3 to 6 s here, so that only a hastened election can be quick. */
TEST(test_broken_link_hastens_the_election) {
    const struct group_options options = {
        .count = 3, .tls = true, .heartbeat_ms = 100, .election_ms = 3000};
    struct group *group = group_launch(&options);
    uint32_t old = group_wait_leader(group);
    group_write(group, 10, 1);
    group_wait_equal(group);
    uint64_t begin_ms = clock_boottime_ms(&clock_system);
    group_stop_node(group, old);
    group_wait(group, follows, &old);
    uint64_t took_ms = clock_boottime_ms(&clock_system) - begin_ms;
    print_message("hastened: %lu ms\n", took_ms);
    assert_true(took_ms < 2500);
    group_write(group, 10, 1);
    group_finish(group);
}

static bool has_reports(struct group *group, void *context) {
    (void)context;
    for (uint32_t i = 0; i < group->options.count; i++) {
        if (group->nodes[i].leads) {
            return group->nodes[i].report_count >= 3;
        }
    }
    return false;
}

static void on_report(void *context, const struct report *report) {
    uint32_t *seen = context;
    for (uint32_t i = 0; i < 3; i++) {
        char name[] = {'n', (char)('1' + i), '\0'};
        if (report->node_id == replica_node_id(GROUP_CLUSTER, name)) {
            *seen |= 1u << i;
        }
    }
    assert_int_equal(report->sequence, 7);
}

TEST(test_reports_reach_the_leader) {
    uint32_t seen = 0;
    struct group *group = group_launch(&over_tls);
    uint32_t leader = group_wait_leader(group);
    group->nodes[leader].extra.on_report = on_report;
    group->nodes[leader].extra.context = &seen;
    group_write(group, 5, 1);
    group_wait_equal(group);
    struct report *report = calloc(1, sizeof *report);
    for (uint32_t i = 0; i < 3; i++) {
        report->node_id = group->nodes[i].id;
        report->boot = 1;
        report->sequence = 7;
        (void)TEXT_COPY(report->region, group->nodes[i].name);
        (void)TEXT_COPY(report->version, "test");
        replica_send_report(group->nodes[i].replica, report);
    }
    free(report);
    group_wait(group, has_reports, NULL);
    assert_int_equal(seen, 7);
    group_finish(group);
}

TEST(test_transfer_and_barrier) {
    struct group *group = group_launch(&over_tls);
    uint32_t leader = group_wait_leader(group);
    group_write(group, 10, 2);
    struct group_outcome read = {0};
    struct group_outcome elsewhere = {0};
    struct group_outcome moved = {0};
    uint32_t target = (leader + 1) % 3;
    replica_barrier(group->nodes[leader].replica, group_on_done, &read);
    replica_barrier(group->nodes[target].replica, group_on_done, &elsewhere);
    assert_int_equal(read.count, 0);
    group_wait_outcome(group, &read);
    group_wait_outcome(group, &elsewhere);
    assert_int_equal(read.code, ERROR_OK);
    assert_int_equal(elsewhere.code, ERROR_NOT_LEADER);
    group_wait_equal(group);
    replica_transfer(group->nodes[leader].replica, group->nodes[target].id, group_on_done, &moved);
    group_wait_outcome(group, &moved);
    assert_int_equal(moved.code, ERROR_OK);
    group_wait(group, follows, &leader);
    assert_int_equal(group_wait_leader(group), target);
    group_write(group, 10, 2);
    group_wait_equal(group);
    group_finish(group);
}

/* A start that fails half-way leaves nothing behind. */
TEST(test_port_is_taken) {
    struct error error = {0};
    struct group *group = group_create(&over_tls);
    group_bootstrap(group);
    uint16_t port = group->nodes[0].port;
    group_must_start(group, 1);
    group->nodes[0].port = group->nodes[1].port;
    assert_int_not_equal(group_start_node(group, 0, &error), ERROR_OK);
    print_message("%s\n", error.message);
    group->nodes[0].port = port;
    group_must_start(group, 0);
    group_write(group, 10, 1);
    group_finish(group);
}

/* What a leader proposes beside moves: NODES, FEATURE, HALT, EXPIRE; a full output; plans; and that
 * each broken invariant is named, and stops automation. */
#include "core_test.h"
#include "plan_rules.h"

static struct command commands[POLICY_COMMAND_MAX];

static const struct command *proposed(struct group *group, enum command_kind kind) {
    struct policy_output output = {.commands = commands};
    group->input.now_ms = group->now_ms;
    group->input.wall_ms = group->wall_ms;
    policy_next(group->state, &group->input, &output);
    for (uint32_t i = 0; i < output.count; i++) {
        if (commands[i].kind == kind) {
            return &commands[i];
        }
    }
    return NULL;
}

TEST(test_tells_regions, ADOPTED) {
    struct group *group = *state;
    struct node *node = &group->state->nodes[EU];
    memset(node->region, 0, sizeof node->region);
    memset(node->storage, 0, sizeof node->storage);
    group_report(group, EVERYBODY, all_up);
    memset(group->reports[EU]->region, 0, NAME_SIZE);
    assert_null(proposed(group, COMMAND_NODES)); /* it doesn't know either */
    (void)TEXT_COPY(group->reports[EU]->region, "eu-west-1");
    group->reports[EU]->storage[0] = 9;
    assert_non_null(proposed(group, COMMAND_NODES));
    assert_int_equal(group_policy(group), 1);
    assert_string_equal(node->region, "eu-west-1");
    assert_int_equal(node->storage[0], 9);
    assert_null(proposed(group, COMMAND_NODES));
}

TEST(test_raises_no_unknown_feature, ADOPTED) {
    struct group *group = *state;
    group_report(group, EVERYBODY, all_up);
    group->state->feature_level = FEATURE_LEVEL_FLOOR;
    assert_non_null(proposed(group, COMMAND_FEATURE));
    group->reports[EU]->feature_level = FEATURE_LEVEL_FLOOR;
    assert_null(proposed(group, COMMAND_FEATURE));
    struct command *command = group_new(COMMAND_FEATURE);
    command->feature.level = FEATURE_LEVEL_NEWEST;
    assert_int_equal(group_apply(group, command), CORE_OK);
    assert_int_equal(group_apply(group, command), CORE_NOT_SUPPORTED);
    command->feature.level = FEATURE_LEVEL_NEWEST + 1;
    assert_int_equal(group_apply(group, command), CORE_NOT_SUPPORTED);
    free(command);
}

TEST(test_different_digests_halt, ADOPTED) {
    struct group *group = *state;
    group_report(group, EVERYBODY, all_up);
    assert_null(proposed(group, COMMAND_HALT));
    group->input.states_differ = true;
    group->input.difference_index = 7;
    const struct command *halt = proposed(group, COMMAND_HALT);
    assert_non_null(halt);
    assert_int_equal(halt->halt.index, 7);
    (void)group_policy(group);
    assert_true(group->state->halted);
    assert_null(proposed(group, COMMAND_HALT));
    assert_int_equal(group_do(group, group_new(COMMAND_HALT)), CORE_OK); /* again: nothing */
}

TEST(test_damage_is_recorded_and_halts_nothing, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_do(group, group_new(COMMAND_DAMAGE)), CORE_NO_NODE);
    struct command *command = group_new(COMMAND_DAMAGE);
    command->halt.node_id = group->state->nodes[EU].id;
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_true(group_saw(group, EVENT_DAMAGED));
    assert_false(group->state->halted);
}

TEST(test_expires_silent_nodes_once, ADOPTED) {
    struct group *group = *state;
    group->now_ms += REPORT_EXPIRE_MS;
    assert_null(proposed(group, COMMAND_EXPIRE));
    group->now_ms += 1;
    assert_non_null(proposed(group, COMMAND_EXPIRE));
    assert_int_equal(group_policy(group), 3);
    assert_null(proposed(group, COMMAND_EXPIRE));
    group_second(group);
    group_report(group, EVERYBODY, all_up);
    assert_non_null(proposed(group, COMMAND_OPINION));
}

/* An old reading would look like clocks that were set back. A region that has just gone down would
 * be dated by it, and would count as dead too early. */
TEST(test_a_tick_leaves_out_the_clock_of_a_silent_node, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 3600000), CORE_OK);
    const struct command *command = NULL;
    for (int second = 1; second <= 60 && command == NULL; second++) {
        (void)group_policy(group);
        group_second(group);
        group_report(group, WITHOUT_EAST, all_up);
        command = second * 1000 > REPORT_EXPIRE_MS ? proposed(group, COMMAND_TICK) : NULL;
    }
    assert_non_null(command);
    assert_int_equal(command->tick.clock_ms[0], 0);
    assert_int_equal(command->tick.clock_ms[1], group->wall_ms);
    assert_int_equal(command->tick.clock_ms[2], group->wall_ms);
}

TEST(test_full_output) {
    struct spec *spec = spec_example();
    char name[8] = "svc-00";
    while (spec->service_count < 40) {
        name[4] = (char)('0' + spec->service_count / 10);
        name[5] = (char)('0' + spec->service_count % 10);
        (void)spec_add_service(spec, name);
    }
    struct group group;
    group_open_with(&group, spec, group_regions);
    free(spec);
    group_report(&group, EVERYBODY, all_up);
    assert_null(proposed(&group, COMMAND_TICK));
    assert_int_equal(group_policy(&group), POLICY_COMMAND_MAX);
    group_adopt_all(&group); /* rounds go on until all is said */
    assert_int_equal(group.state->services[39].opinions[WEST][EU].value, OPINION_UP);
    group_close(&group);
}

TEST(test_plans, OPENED) {
    struct group *group = *state;
    struct plan plan;
    assert_int_equal(policy_plan(group->state, 1, EXECUTION_FAILOVER, WEST, 0, NULL, &plan),
                     CORE_NO_SERVICE);
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_FAILOVER, 3, 0, NULL, &plan),
                     CORE_NO_REGION);
    struct spec_service *spec = &group->state->spec.services[0];
    spec->zones[1] = spec->zones[0];
    spec->zone_count = 2;
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_ADOPT, EAST, 0, NULL, &plan), CORE_OK);
    assert_int_equal(plan.count, 3);
    assert_string_equal(plan.steps[1].name, "adopt-2");
    assert_int_equal(plan.steps[2].needs, 3); /* the switch needs both fences */
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan),
                     CORE_OK);
    assert_string_equal(plan.steps[2].name, "dns-2");
    assert_int_equal(plan.steps[2].needs, 1);
}

/* Each derived plan is sound; one thing changed in it isn't. */
TEST(test_unsound_plans, ADOPTED) {
    struct group *group = *state;
    struct state *s = group->state;
    struct service *service = group_service(group);
    service->debt_count = 2;
    struct plan plan;
#define SOUND(kind)                                                                                \
    plan_is_sound(s, 0, kind, (kind) == EXECUTION_ADOPT ? EAST : WEST, 0, NULL, &plan)
    assert_int_equal(policy_plan(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan), CORE_OK);
    assert_true(SOUND(EXECUTION_FAILOVER)); /* settle, settle-2, switch, dns */
    assert_false(SOUND(EXECUTION_ADOPT));
    plan.steps[1].debt = 0;
    assert_false(SOUND(EXECUTION_FAILOVER)); /* one debt twice */
    plan.steps[1].debt = 1;
    plan.steps[3].needs = 5;
    assert_false(SOUND(EXECUTION_FAILOVER)); /* records before all is settled */
    plan.steps[3].needs = 7;
    plan.steps[3].needs = 3;
    assert_false(SOUND(EXECUTION_FAILOVER)); /* traffic before the switch */
    plan.steps[3].needs = 7;
    assert_true(SOUND(EXECUTION_FAILOVER));
    plan.count = 3;
    assert_false(SOUND(EXECUTION_FAILOVER)); /* a zone is left out */
    assert_int_equal(policy_plan(s, 0, EXECUTION_ADOPT, EAST, 0, NULL, &plan), CORE_OK);
    assert_true(SOUND(EXECUTION_ADOPT)); /* settle, settle-2, adopt, switch */
    plan.steps[3].needs = 3;
    assert_false(SOUND(EXECUTION_ADOPT)); /* a switch without its fence */
    plan.steps[3].needs = 7;
    plan.steps[2].continue_on_failure = true;
    assert_false(SOUND(EXECUTION_ADOPT));
    plan.steps[2].continue_on_failure = false;
    plan.steps[4] = plan.steps[2];
    (void)TEXT_COPY(plan.steps[4].name, "adopt-2");
    plan.count = 5;
    assert_false(SOUND(EXECUTION_ADOPT)); /* a zone twice */
    plan.steps[4].zone = 1;
    assert_false(SOUND(EXECUTION_ADOPT)); /* no such zone */
    service->debt_count = 0;
}

TEST(test_zone_of_a_step, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_string_equal(step_zone(group->state, 0, 1)->id, "Z1");
    struct service *service = group_service(group);
    struct step *step = &service->execution.steps[1];
    step->kind = STEP_SETTLE;
    (void)TEXT_COPY(step->debt_eid, "nocturnal/5.1/1");
    assert_null(step_zone(group->state, 0, 1));
    service->debt_count = 2;
    (void)TEXT_COPY(service->debts[0].eid, "nocturnal/5.1/0");
    (void)TEXT_COPY(service->debts[1].eid, "nocturnal/5.1/1");
    (void)TEXT_COPY(service->debts[1].zone.id, "ZOLD"); /* as it was then */
    assert_string_equal(step_zone(group->state, 0, 1)->id, "ZOLD");
    assert_int_equal(state_find_node_name(group->state, "n3"), EU);
    assert_int_equal(state_find_node_name(group->state, "n9"), NONE_INDEX);
}

static void high_epoch(struct state *s) {
    s->services[0].execution.epoch = 9;
}
static void other_name(struct state *s) {
    s->services[0].name[0] = 'x';
}
static void nowhere_active(struct state *s) {
    s->services[0].active = NONE_INDEX;
}
static void two_worlds(struct state *s) {
    s->services[0].suspect.open = true;
    s->services[0].suspect.region = WEST;
}
static void deep_in_debt(struct state *s) {
    s->services[0].debt_count = DEBT_MAX + 1;
}
static void old_open(struct state *s) {
    s->services[0].execution.phase = EXECUTION_RUNNING;
    s->services[0].epoch = 9;
}
static void no_steps(struct state *s) {
    s->services[0].execution.phase = EXECUTION_RUNNING;
    s->services[0].execution.step_count = 0;
}
static void promoted_but_whole(struct state *s) {
    s->services[0].promoted_away = true;
}
static void early_step(struct state *s) {
    s->services[0].execution.phase = EXECUTION_DECIDED;
    s->services[0].execution.begun_index = 0;
}
static void blind_attempt(struct state *s) {
    s->services[0].execution.phase = EXECUTION_RUNNING;
    s->services[0].execution.steps[0].phase = STEP_WAITING;
}
static void under_a_veto(struct state *s) {
    struct execution *e = &s->services[0].execution;
    e->phase = EXECUTION_DECIDED;
    e->automatic = true;
    for (uint32_t i = 0; i < e->step_count; i++) {
        e->steps[i].phase = STEP_WAITING;
        e->steps[i].attempts = 0;
    }
    s->override_count = 1; /* a veto over all, until taken back */
}

TEST(test_each_invariant) {
    static void (*const breaks[])(struct state *) = {
        high_epoch, other_name, nowhere_active, two_worlds,   deep_in_debt,      old_open,
        no_steps,   early_step, blind_attempt,  under_a_veto, promoted_but_whole};
    for (size_t i = 0; i < ARRAY_LENGTH(breaks); i++) {
        struct group group;
        group_open_adopted(&group);
        assert_null(state_broken_invariant(group.state));
        breaks[i](group.state);
        if (state_broken_invariant(group.state) == NULL) {
            fail_msg("invariant %zu isn't seen", i);
        }
        struct command command = {.kind = COMMAND_TICK, .term = group.term};
        command.tick.count = 3;
        assert_int_equal(state_apply(group.state, group.index + 1, &command), CORE_INVARIANT);
        assert_true(group.state->halted);
        group_close(&group);
    }
}

/* No entry is applied here, because apply relies on the count and would read past the steps. */
TEST(test_too_many_steps_break_an_invariant) {
    struct group group;
    group_open_adopted(&group);
    group.state->services[0].execution.phase = EXECUTION_RUNNING;
    group.state->services[0].execution.step_count = STEP_MAX + 1;
    assert_non_null(state_broken_invariant(group.state));
    group_close(&group);
}

TEST(test_malformed_nodes, ADOPTED) {
    struct group *group = *state;
    struct command *command = group_new_nodes(group, 3);
    (void)TEXT_COPY(command->nodes.cluster, "staging");
    assert_int_equal(group_do(group, command), CORE_CHANGED);

    command = group_new_nodes(group, 3);
    command->nodes.cluster[0] = '\0';
    assert_int_equal(group_do(group, command), CORE_MALFORMED);

    command = group_new_nodes(group, 3);
    command->nodes.incarnation++;
    assert_int_equal(group_do(group, command), CORE_CHANGED);

    command = group_new_nodes(group, 3);
    command->nodes.incarnation = 0;
    assert_int_equal(group_do(group, command), CORE_MALFORMED);

    command = group_new_nodes(group, 3);
    command->nodes.nodes[2].id = 0;
    assert_int_equal(group_do(group, command), CORE_MALFORMED);

    command = group_new_nodes(group, 3);
    command->nodes.nodes[2].name[0] = '\0';
    assert_int_equal(group_do(group, command), CORE_MALFORMED);

    command = group_new_nodes(group, 3);
    command->nodes.nodes[2].id = 1;
    assert_int_equal(group_do(group, command), CORE_MALFORMED);

    command = group_new_nodes(group, 3);
    (void)TEXT_COPY(command->nodes.nodes[2].name, "n1");
    assert_int_equal(group_do(group, command), CORE_MALFORMED);
}

/* Also of the services that the one before had and this one hasn't. */
TEST(test_a_report_is_copied_whole) {
    static struct report to;
    static struct report from;
    to.service_count = 3;
    memset(to.opinions, 0x11, 3 * sizeof to.opinions[0]);
    memset(to.windows, 0x11, 3 * sizeof to.windows[0]);
    memset(to.mongo, 0x11, 3 * sizeof to.mongo[0]);
    from.node_id = 7;
    from.service_count = 1;
    memset(from.opinions, 0x22, sizeof from.opinions[0]);
    memset(from.windows, 0x22, sizeof from.windows[0]);
    memset(from.mongo, 0x22, sizeof from.mongo[0]);
    report_copy(&to, &from);
    assert_memory_equal(&to, &from, sizeof to);
}

/* A delayed report must not take the node's committed boot and sequence numbers back. */
TEST(test_a_report_older_than_the_committed_one, ADOPTED) {
    struct group *group = *state;
    struct node *node = &group->state->nodes[EU];
    group_report(group, EVERYBODY, all_up);
    struct report *report = group->reports[EU];
    report->opinions[0][EAST].value = OPINION_DOWN;
    assert_non_null(proposed(group, COMMAND_OPINION));
    node->sequence = report->sequence + 1;
    assert_null(proposed(group, COMMAND_OPINION));
    node->boot = report->boot + 1;
    assert_null(proposed(group, COMMAND_OPINION));

    group->now_ms += REPORT_EXPIRE_MS + 1;
    group_report(group, BIT(EAST) | BIT(WEST), all_up);
    const struct command *expire = proposed(group, COMMAND_EXPIRE);
    assert_non_null(expire);
    assert_int_equal(expire->expire.boot, node->boot);
    assert_int_equal(expire->expire.sequence, node->sequence);
}

TEST(test_an_expired_node_counts_again_only_with_a_newer_report, ADOPTED) {
    struct group *group = *state;
    struct node *node = &group->state->nodes[EU];
    group_report(group, EVERYBODY, all_up);
    node->expired = true;
    node->sequence = group->reports[EU]->sequence;
    assert_null(proposed(group, COMMAND_OPINION));
    group->reports[EU]->sequence++;
    assert_non_null(proposed(group, COMMAND_OPINION));
    group->reports[EU]->spec_index++;
    assert_null(proposed(group, COMMAND_OPINION));
}

TEST(test_a_node_that_never_reported_is_not_expired, ADOPTED) {
    struct group *group = *state;
    group->now_ms += REPORT_EXPIRE_MS + 1;
    group_report(group, EVERYBODY, all_up);
    group->input.reports[EU] = NULL;
    assert_non_null(proposed(group, COMMAND_EXPIRE));
    group->state->nodes[EU].boot = 0;
    assert_null(proposed(group, COMMAND_EXPIRE));
}

TEST(test_copying_and_clearing_a_report_leave_nothing_behind) {
    static struct report to, from;
    from.service_count = 1;
    from.windows[0].age_ms = 7;
    to.service_count = 2;
    to.opinions[1][WEST].value = OPINION_DOWN;
    to.mongo[1].member_total = 3;
    report_copy(&to, &from);
    assert_memory_equal(&to, &from, sizeof to);
    report_clear(&to);
    memset(&from, 0, sizeof from);
    assert_memory_equal(&to, &from, sizeof to);
}

TEST(test_a_report_that_is_older_than_the_state_changes_no_opinion, ADOPTED) {
    struct group *group = *state;
    struct node *node = &group->state->nodes[EU];
    group_report(group, EVERYBODY, all_up);
    struct report *report = group->reports[EU];
    report->opinions[0][EAST].value = OPINION_DOWN;
    assert_non_null(proposed(group, COMMAND_OPINION));
    node->sequence = report->sequence + 1;
    assert_null(proposed(group, COMMAND_OPINION));
    node->sequence = 0;
    node->boot++;
    assert_null(proposed(group, COMMAND_OPINION));
    group->input.received_ms[EU] -= REPORT_EXPIRE_MS + 1;
    assert_int_equal(proposed(group, COMMAND_EXPIRE)->expire.boot, node->boot);
}

TEST(test_a_report_about_another_spec_changes_no_opinion, ADOPTED) {
    struct group *group = *state;
    group_report(group, EVERYBODY, all_up);
    group->reports[EU]->opinions[0][EAST].value = OPINION_DOWN;
    group->reports[EU]->spec_index--;
    assert_null(proposed(group, COMMAND_OPINION));
}

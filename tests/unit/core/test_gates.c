/* Every gate both ways, as read for an automatic move and for an operator's, and skipped by name.
 */
#include "core/order.h"
#include "core_test.h"
#include "event_words.h"

static struct gate_reading gates[GATE_COUNT];

static uint32_t read_gates(struct group *group, bool automatic, uint32_t skip) {
    group->input.now_ms = group->now_ms;
    group->input.wall_ms = group->wall_ms;
    return group_read_gates(group, automatic ? FOR_AUTOMATIC : FOR_FAILOVER, skip, gates);
}

static void mode(struct group *group) {
    group->state->spec.services[0].mode = MODE_OBSERVE;
}
static void automation(struct group *group) {
    group->state->halted = true;
}
static void pause_all(struct group *group) {
    (void)group_override(group, OVERRIDE_PAUSE, "", 0);
}
static void veto(struct group *group) {
    (void)group_override(group, OVERRIDE_VETO, "", 0);
}
static void verdict(struct group *group) {
    group->reports[EU]->opinions[0][EAST].value = OPINION_UNKNOWN;
}
static void confirmed(struct group *group) {
    group->reports[EU]->windows[0].age_ms = 29999;
}
static void observers(struct group *group) {
    group_service(group)->opinions[EAST][EU].value = OPINION_UNKNOWN;
}
static void in_progress(struct group *group) {
    group_service(group)->execution.phase = EXECUTION_RUNNING;
    group_service(group)->execution.steps[0].phase = STEP_WAITING;
}
static void half_moved(struct group *group) {
    group_service(group)->half_moved = true;
}
static void cooldown(struct group *group) {
    uint64_t limit_ms = group->state->spec.services[0].policy.cooldown_ms;
    group_service(group)->last_move_end_ms = group->state->time_ms - limit_ms + 1;
}
static void moved_often(struct group *group) {
    group_service(group)->recent_move_ms[0] = group->state->time_ms;
    group_service(group)->recent_move_ms[1] = group->state->time_ms - 86400000 + 1;
}
static void target_healthy(struct group *group) {
    group_service(group)->opinions[WEST][EU].value = OPINION_DOWN;
}
static void target_maintenance(struct group *group) {
    (void)group_override(group, OVERRIDE_MAINTENANCE, "us-west-2", 0);
}
static void target_ready(struct group *group) {
    group->state->spec.services[0].records[0].value[WEST].text[0] = '\0';
}
static void debts(struct group *group) {
    group_service(group)->debt_count = DEBT_MAX;
}
static void clocks(struct group *group) {
    group->reports[EU]->wall_ms += 5001;
    group->input.reports[EAST] = NULL;
}

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): columns as one reads them */
static const struct row {
    enum gate gate;
    void (*break_it)(struct group *);
    bool operator_too;
} rows[] = {
    {GATE_MODE, mode, false},
    {GATE_AUTOMATION, automation, false},
    {GATE_PAUSED, pause_all, true},
    {GATE_VETOED, veto, true},
    {GATE_VERDICT, verdict, false},
    {GATE_CONFIRMED, confirmed, false},
    {GATE_OBSERVERS, observers, false},
    {GATE_IN_PROGRESS, in_progress, true},
    {GATE_IN_PROGRESS, half_moved, false},
    {GATE_COOLDOWN, cooldown, false},
    {GATE_FLAPPING, moved_often, false},
    {GATE_TARGET_HEALTHY, target_healthy, true},
    {GATE_TARGET_MAINTENANCE, target_maintenance, true},
    {GATE_TARGET_READY, target_ready, true},
    {GATE_DEBTS, debts, true},
    {GATE_CLOCK, clocks, false},
};

/* Ready to decide: every gate passes; the example has no replica set (test_mongo_gates.c). */
static void make_ready(struct group *group) {
    group_open_adopted(group);
    free(group_await_decide(group, WITHOUT_EAST, east_down));
    assert_int_equal(read_gates(group, true, 0), 0);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        assert_int_equal(gates[gate].result,
                         gate_is_of_database((enum gate)gate) ? GATE_NOT_APPLICABLE : GATE_PASS);
    }
}

TEST(test_each_gate) {
    bool seen[GATE_COUNT] = {false};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct group group;
        make_ready(&group);
        rows[i].break_it(&group);
        uint32_t bit = GATE_BIT(rows[i].gate);
        uint32_t failing = read_gates(&group, true, 0);
        if ((failing & bit) == 0) {
            fail_msg("row %zu: %s passes", i, gate_word(rows[i].gate));
        }
        /* Observers that can't vote give no verdict either; all else fails alone. */
        bool alone = rows[i].gate != GATE_OBSERVERS;
        assert_true(!alone || failing == bit);
        assert_int_equal(gates[rows[i].gate].result, GATE_FAIL);
        failing = read_gates(&group, false, 0);
        assert_int_equal(failing, rows[i].operator_too ? bit : 0);
        bool stays = rows[i].break_it == in_progress;
        assert_int_equal(read_gates(&group, false, bit), stays ? bit : 0);
        if (rows[i].operator_too && !stays) {
            assert_int_equal(gates[rows[i].gate].result, GATE_SKIPPED);
        }
        seen[rows[i].gate] = true;
        group_close(&group);
    }
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        assert_true(seen[gate] || gate_is_of_database((enum gate)gate));
    }
}

TEST(test_approval_opens_mode, ADOPTED) {
    struct group *group = *state;
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect));
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_true((read_gates(group, true, 0) & GATE_BIT(GATE_MODE)) != 0);
    group_service(group)->suspect.approved = true;
    group_service(group)->suspect.approved_to = EAST;
    assert_true((read_gates(group, true, 0) & GATE_BIT(GATE_MODE)) != 0);
    group_service(group)->suspect.approved_to = WEST;
    assert_true((read_gates(group, true, 0) & GATE_BIT(GATE_MODE)) == 0);
    group->state->spec.services[0].mode = MODE_OBSERVE;
    assert_true((read_gates(group, true, 0) & GATE_BIT(GATE_MODE)) != 0);
}

TEST(test_no_target_and_nothing_adopted, OPENED) {
    struct group *group = *state;
    const struct gate_question nowhere = {.purpose = FOR_AUTOMATIC, .to = NONE_INDEX};
    uint32_t failing = gates_read(group->state, &group->input, &nowhere, gates);
    uint32_t wanted = GATE_BIT(GATE_TARGET_HEALTHY) | GATE_BIT(GATE_VERDICT) |
                      GATE_BIT(GATE_CONFIRMED) | GATE_BIT(GATE_OBSERVERS);
    assert_int_equal(failing & wanted, wanted);
    assert_int_equal(gates[GATE_TARGET_READY].result, GATE_NOT_APPLICABLE);
}

TEST(test_words) {
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        const char *word = gate_word((enum gate)gate);
        assert_int_equal(gate_from_word(word), gate);
        assert_true(strlen(gate_doc((enum gate)gate)) > 10);
        assert_true((unsigned)gate_unit((enum gate)gate) <= GATE_UNIT_VOTES);
    }
    assert_int_equal(gate_from_word("none"), GATE_COUNT);
    assert_string_equal(gate_word(GATE_COUNT), "?");
    assert_string_equal(gate_doc(GATE_COUNT), "?");
    assert_false(gate_is_manual(GATE_COUNT));
    assert_string_equal(gate_result_text(GATE_RESULT_COUNT), "?");
#define ALL_WORDS(text, kind, count)                                                               \
    for (unsigned i = 0; i < (count); i++) {                                                       \
        assert_string_not_equal(text((kind)i), "?");                                               \
    }                                                                                              \
    assert_string_equal(text((kind)(count)), "?")
    ALL_WORDS(event_kind_text, enum event_kind, EVENT_KIND_COUNT);
    ALL_WORDS(opinion_text, enum opinion_value, OPINION_VALUE_COUNT);
    ALL_WORDS(role_text, enum role, ROLE_COUNT);
    ALL_WORDS(mode_text, enum service_mode, SERVICE_MODE_COUNT);
    ALL_WORDS(override_kind_text, enum override_kind, OVERRIDE_KIND_COUNT);
    ALL_WORDS(execution_kind_text, enum execution_kind, EXECUTION_KIND_COUNT);
    ALL_WORDS(execution_phase_text, enum execution_phase, EXECUTION_PHASE_COUNT);
    ALL_WORDS(execution_result_text, enum execution_result, EXECUTION_RESULT_COUNT);
    ALL_WORDS(step_kind_text, enum step_kind, STEP_KIND_COUNT);
    ALL_WORDS(step_phase_text, enum step_phase, STEP_PHASE_COUNT);
    ALL_WORDS(step_event_text, enum step_event, STEP_EVENT_COUNT);
    ALL_WORDS(execution_event_text, enum execution_event, EXECUTION_EVENT_COUNT);
    ALL_WORDS(core_error_name, enum core_error, CORE_ERROR_COUNT);
    ALL_WORDS(core_error_text, enum core_error, CORE_ERROR_COUNT);
    for (unsigned kind = COMMAND_NODES; kind < COMMAND_KIND_END; kind++) {
        assert_string_not_equal(command_kind_text((enum command_kind)kind), "?");
    }
    assert_string_equal(command_kind_text((enum command_kind)0), "?");
}

TEST(test_a_degraded_destination_is_healthy, ADOPTED) {
    struct group *group = *state;
    for (uint32_t n = 0; n < 3; n++) {
        assert_int_equal(group_opinion(group, n, WEST, OPINION_DEGRADED), CORE_OK);
    }
    (void)group_read_gates(group, FOR_FAILOVER, 0, gates);
    assert_int_equal(gates[GATE_TARGET_HEALTHY].result, GATE_PASS);
    assert_int_equal(gates[GATE_TARGET_HEALTHY].value, 3);
}

TEST(test_nodes_in_two_regions_are_too_few_observers, ADOPTED) {
    struct group *group = *state;
    (void)TEXT_COPY(group->state->nodes[EU].region, "us-west-2");
    (void)group_read_gates(group, FOR_AUTOMATIC, 0, gates);
    assert_int_equal(gates[GATE_OBSERVERS].result, GATE_FAIL);
    assert_int_equal(gates[GATE_OBSERVERS].limit, VERDICT_REGIONS_MIN);
}

/* Returns the gates that fail for the order. */
static uint32_t order(const struct group *group, enum execution_kind kind, uint32_t to,
                      uint32_t skip) {
    static struct command_move command;
    const struct order asked = {.kind = kind, .to = to, .skip = skip};
    assert_int_equal(order_build(group->state, &group->input, &asked, &command), CORE_OK);
    memcpy(gates, command.gates, sizeof gates);
    return gates_failing(gates);
}

static enum gate_cause cause_of_readiness(void) {
    return gate_cause(GATE_TARGET_READY, &gates[GATE_TARGET_READY]);
}

TEST(test_each_kind_of_order_has_its_own_gates, ADOPTED) {
    struct group *group = *state;
    const uint32_t of_all = GATE_BIT(GATE_PAUSED);
    const uint32_t of_upkeep = of_all | GATE_BIT(GATE_DEBTS) | GATE_BIT(GATE_TARGET_READY);
    pause_all(group);
    automation(group);
    cooldown(group);
    group_service(group)->debt_count = DEBT_MAX;
    group_service(group)->opinions[WEST][EU].value = OPINION_DOWN;
    group_service(group)->opinions[WEST][EAST].value = OPINION_DOWN;
    group->input.fence_epochs[0] = group_service(group)->epoch + 1;
    const struct {
        enum gate_purpose purpose;
        uint32_t failing;
    } purposes[] = {
        {FOR_FAILOVER, of_upkeep | GATE_BIT(GATE_TARGET_HEALTHY)},
        {FOR_SWITCHOVER, of_upkeep | GATE_BIT(GATE_TARGET_HEALTHY)},
        {FOR_UPKEEP, of_upkeep},
        {FOR_ADOPTION, of_all | GATE_BIT(GATE_DEBTS)},
        {FOR_STANDBY, of_all | GATE_BIT(GATE_COOLDOWN)},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(purposes); i++) {
        assert_int_equal(group_read_gates(group, purposes[i].purpose, 0, gates),
                         purposes[i].failing);
    }
    assert_int_equal(group_read_gates(group, FOR_AUTOMATIC, 0, gates),
                     group_read_gates(group, FOR_REHEARSAL, 0, gates) | GATE_BIT(GATE_VERDICT) |
                         GATE_BIT(GATE_CONFIRMED));
}

TEST(test_only_a_switchover_asks_whether_dns_can_follow, ADOPTED) {
    struct group *group = *state;
    const uint32_t ready = GATE_BIT(GATE_TARGET_READY);
    group->input.readings[0].refused_regions = BIT(WEST);
    group->state->spec.services[0].policy.switchover_needs_dns = false;
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, WEST, 0), 0);
    assert_int_equal(cause_of_readiness(), CAUSE_LACKS_DNS);
    group->state->spec.services[0].policy.switchover_needs_dns = true;
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, WEST, 0), ready);
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, WEST, ready), 0);
    assert_int_equal(cause_of_readiness(), CAUSE_LACKS_DNS);
    assert_int_equal(order(group, EXECUTION_FAILOVER, WEST, 0), 0);
    assert_int_equal(cause_of_readiness(), CAUSE_NONE);
}

TEST(test_a_zone_that_cannot_sign_holds_only_a_move_out_of_a_living_region, ADOPTED) {
    struct group *group = *state;
    group->input.readings[0].cannot_sign = true;
    assert_int_equal(order(group, EXECUTION_FAILOVER, WEST, 0), GATE_BIT(GATE_TARGET_READY));
    assert_int_equal(cause_of_readiness(), CAUSE_UNSIGNED);
    assert_int_equal(order(group, EXECUTION_REPAIR, EAST, 0), 0);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect));
    assert_int_equal(order(group, EXECUTION_FAILOVER, WEST, 0), 0);
}

TEST(test_a_follower_is_not_asked_for_the_clocks, ADOPTED) {
    struct group *group = *state;
    group->input.reports[EAST] = group->input.reports[EU] = NULL;
    (void)read_gates(group, true, 0);
    assert_int_equal(gates[GATE_CLOCK].result, GATE_FAIL);
    group->input.is_stand_in = true;
    (void)read_gates(group, true, 0);
    assert_int_equal(gates[GATE_CLOCK].result, GATE_NOT_APPLICABLE);
}

/* Released logs and snapshots hold these values. */
TEST(test_the_causes_keep_their_stored_values) {
    static const struct {
        enum gate gate;
        uint32_t below_max;
    } stored[GATE_CAUSE_COUNT] = {
        [CAUSE_FRUITLESS] = {GATE_FLAPPING, 0},
        [CAUSE_COLD] = {GATE_TARGET_HEALTHY, 0},
        [CAUSE_WAS_DOWN] = {GATE_TARGET_HEALTHY, 1},
        [CAUSE_NO_DESTINATION] = {GATE_TARGET_HEALTHY, 2},
        [CAUSE_AWAITS_PROMOTION] = {GATE_TARGET_HEALTHY, 3},
        [CAUSE_NEWER_FENCE] = {GATE_TARGET_READY, 0},
        [CAUSE_LACKS_DNS] = {GATE_TARGET_READY, 1},
        [CAUSE_NEEDS_FAILOVER] = {GATE_TARGET_READY, 2},
        [CAUSE_UNSIGNED] = {GATE_TARGET_READY, 3},
        [CAUSE_OLD_SIDE] = {GATE_MONGO_CONFIG, 0},
    };
    for (enum gate_cause cause = CAUSE_NONE + 1; cause < GATE_CAUSE_COUNT; cause++) {
        struct gate_reading reading = gate_reading_with_cause(GATE_FAIL, cause, 0);
        assert_true(reading.value == UINT64_MAX - stored[cause].below_max);
        assert_int_equal(gate_cause(stored[cause].gate, &reading), cause);
        assert_int_equal(gate_cause(GATE_COOLDOWN, &reading), CAUSE_NONE);
    }
}

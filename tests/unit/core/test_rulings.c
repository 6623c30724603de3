/* What apply does with RULING and TURN. The tests propose these entries
 * themselves, as a leader with a wrong rule might. */
#include "core/capacity.h"
#include "core/debts.h"
#include "core/pending.h"
#include "core/rule_rows.h"
#include "core/ruling_fields.h"
#include "play.h"

static void allow(struct group *group, enum allowance allowance) {
    assert_int_equal(group_do(group, group_new_ruling(group, 0, allowance)), CORE_OK);
}

static enum core_error approve(struct group *group, uint32_t to) {
    struct command *command = group_new(COMMAND_APPROVE);
    (void)TEXT_COPY(command->choice.service, "nocturnal");
    (void)TEXT_COPY(command->choice.to, group->state->spec.regions[to].name);
    command->choice.epoch = group_service(group)->epoch + 1;
    return group_do(group, command);
}

static const struct move *last_move(const struct group *group) {
    return &group->state->moves[(group->state->move_count - 1) % MOVE_MAX];
}

/* The east is dead, and the failover's runbook may have promoted the west. */
static struct group *open_promoted(uint32_t features) {
    struct group *group = play_open(features | WITH_RUNBOOK | WITH_MORE_REGIONS);
    play_failover(group);
    (void)play_begin_run(group);
    return group;
}

static void assert_turned(const struct group *group, enum execution_turn turn, uint32_t to) {
    const struct execution *execution = group_execution(group);
    assert_int_equal(execution->turn, turn);
    assert_int_equal(execution->to, to);
    assert_int_equal(execution->phase, EXECUTION_RUNNING);
    assert_true(execution->automatic);
}

/* --- RULING --- */

TEST(test_a_ruling_must_fit_the_state, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
#define REFUSED_WITH(error, change)                                                                \
    do {                                                                                           \
        struct command *command = group_new_ruling(group, 0, ALLOW_PREPARING);                     \
        command->ruling.change;                                                                    \
        assert_int_equal(group_do(group, command), error);                                         \
    } while (0)
    REFUSED_WITH(CORE_NO_SERVICE, service = 1);
    REFUSED_WITH(CORE_CHANGED, spec_index++);
    REFUSED_WITH(CORE_CHANGED, epoch--);
    REFUSED_WITH(CORE_NO_REGION, ruling.to = 3);
    REFUSED_WITH(CORE_NO_REGION, ruling.users = 3);
    REFUSED_WITH(CORE_NO_REGION, ruling.chosen = BIT(3));
    assert_int_equal(move_allowance(group_service(group)), ALLOW_ALL);
}

TEST(test_a_reason_of_a_later_version_is_stored, PLAY) {
    struct group *group = play_open(0);
    struct command *command = group_new_ruling(group, 0, ALLOW_PREPARING);
    command->ruling.ruling.reason = 1000;
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_int_equal(group_service(group)->ruling.reason, 1000);
    assert_string_equal(reason_word(1000), "other");
    assert_int_equal(reason_gate(1000), GATE_COUNT);
}

static void assert_may_take(const struct group *group, bool cut_over, bool rest) {
    assert_true(move_may_take_step(group->state, 0, STEP_SCALE));
    assert_int_equal(move_may_take_step(group->state, 0, STEP_LEASE), cut_over);
    assert_int_equal(move_may_take_step(group->state, 0, STEP_BEFORE_SWITCH), cut_over);
    assert_int_equal(move_may_take_step(group->state, 0, STEP_SWITCH), rest);
    assert_int_equal(move_may_take_step(group->state, 0, STEP_DNS), rest);
}

TEST(test_a_move_goes_only_as_far_as_its_own_ruling_allows, PLAY) {
    struct group *group = open_promoted(0);
    allow(group, ALLOW_PREPARING);
    assert_may_take(group, false, false);
    allow(group, ALLOW_CUT_OVER);
    assert_may_take(group, true, false);
    allow(group, ALLOW_ALL);
    assert_may_take(group, true, true);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_may_take(group, false, false); /* the ruling is about the move before */
}

TEST(test_no_ruling_delays_a_cancel, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    allow(group, ALLOW_PREPARING);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
    play_on(group);
    assert_false(execution_is_open(group_execution(group)));
}

TEST(test_the_nodes_probe_a_cold_standby_while_its_copies_are_awaited, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_next(group);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(capacity_probed_regions(group->state, 0), BIT(WEST));
    group_service(group)->ruling.regions[WEST].due_ms = 0;
    assert_int_equal(capacity_probed_regions(group->state, 0), 0);
}

/* --- the three turns --- */

TEST(test_a_move_that_has_promoted_nothing_is_ended, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    uint64_t epoch = group_service(group)->epoch;
    group_service(group)->ruling.reason = REASON_RECOVERED;
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(group_service(group)->epoch, epoch);
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_int_equal(last_move(group)->ending, ENDING_ENDED);
    assert_int_equal(last_move(group)->cause, REASON_RECOVERED);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
}

TEST(test_a_move_that_may_have_promoted_is_undone, PLAY) {
    struct group *group = open_promoted(0);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_turned(group, TURN_UNDO, EAST);
    assert_int_equal(last_move(group)->ending, ENDING_UNDONE);
    assert_true(group_service(group)->half_moved);
    assert_false(group_execution(group)->hands_over);
    play_revive(group, EAST);
    play_assert_arrives(group, EAST);
}

TEST(test_a_failover_is_redirected, PLAY) {
    struct group *group = open_promoted(0);
    assert_int_equal(play_turn(group, WEST), CORE_NO_REGION);
    assert_int_equal(play_turn(group, EU), CORE_NO_REGION); /* a witness */
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_turned(group, TURN_REDIRECT, NORTH);
    assert_int_equal(last_move(group)->ending, ENDING_REDIRECTED);
    play_assert_arrives(group, NORTH);
}

TEST(test_a_turn_must_fit_the_state, PLAY) {
    struct group *group = open_promoted(0);
#define TURN_REFUSED_WITH(error, change)                                                           \
    do {                                                                                           \
        struct command *command = play_new_turn(group, NORTH);                                     \
        command->decide.change;                                                                    \
        assert_int_equal(group_do(group, command), error);                                         \
    } while (0)
    TURN_REFUSED_WITH(CORE_NO_SERVICE, service = 1);
    TURN_REFUSED_WITH(CORE_CHANGED, spec_index++);
    TURN_REFUSED_WITH(CORE_CHANGED, epoch--);
    TURN_REFUSED_WITH(CORE_CHANGED, epoch++);
    TURN_REFUSED_WITH(CORE_NO_REGION, to = REGION_MAX);
    TURN_REFUSED_WITH(CORE_GATE, gates[GATE_TARGET_READY].result = GATE_SKIPPED);
    TURN_REFUSED_WITH(CORE_GATE, mongo.dead = 1);
    TURN_REFUSED_WITH(CORE_PLAN, plan.count--);
    TURN_REFUSED_WITH(CORE_GATE, gates[GATE_REPLICATION_LAG].result = GATE_FAIL);
}

TEST(test_a_sent_promotion_becomes_a_debt_that_the_undo_settles_first, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_PREFER);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(group_service(group)->debt_count, 1);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_NEEDS);
    play_assert_arrives(group, EAST);
}

/* --- evidence --- */

TEST(test_a_switchover_and_its_undo_turn_only_back, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
}

/* No suspicion can begin, because the dead region is no longer the active one. */
TEST(test_the_death_of_the_users_region_after_a_switch_is_evidence, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_vote(group, EAST, OPINION_DOWN);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
    play_kill(group, EAST);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_true(group_execution(group)->has_evidence);
}

TEST(test_evidence_passes_from_turn_to_turn, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_failover(group);
    play_until(group, STEP_DNS);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_int_equal(play_turn(group, SOUTH), CORE_OK);
    play_assert_arrives(group, SOUTH);
}

TEST(test_evidence_is_spent_when_the_users_have_moved, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    play_next(group);
    assert_int_equal(play_step(group, STEP_DNS)->phase, STEP_ACCEPTED);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
}

TEST(test_a_decision_that_has_not_begun_is_not_turned, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_kill(group, EAST);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
}

/* --- permission --- */

static void hold_by_pause(struct group *group) {
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
}
static void hold_by_veto(struct group *group) {
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
}
static void hold_by_maintenance(struct group *group) {
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
}
static void hold_by_halt(struct group *group) {
    group->state->halted = true;
}
static void hold_by_advise(struct group *group) {
    group->state->spec.services[0].mode = MODE_ADVISE;
}
static void hold_by_observe(struct group *group) {
    group->state->spec.services[0].mode = MODE_OBSERVE;
}

static const struct {
    void (*hold)(struct group *);
    enum gate gate;
} holds[] = {{hold_by_pause, GATE_PAUSED},
             {hold_by_veto, GATE_VETOED},
             {hold_by_maintenance, GATE_TARGET_MAINTENANCE},
             {hold_by_halt, GATE_AUTOMATION},
             {hold_by_advise, GATE_MODE},
             {hold_by_observe, GATE_MODE}};

TEST(test_an_undo_and_a_redirection_need_permission, PLAY) {
    for (size_t i = 0; i < ARRAY_LENGTH(holds); i++) {
        struct group *group = open_promoted(0);
        holds[i].hold(group);
        assert_int_equal(move_turn_gate(group->state, 0, EAST), holds[i].gate);
        assert_int_equal(move_turn_gate(group->state, 0, NORTH), holds[i].gate);
        assert_int_equal(play_turn(group, EAST), CORE_GATE);
        assert_int_equal(play_turn(group, NORTH), CORE_GATE);
    }
}

TEST(test_an_end_needs_no_permission, PLAY) {
    for (size_t i = 0; i < ARRAY_LENGTH(holds); i++) {
        struct group *group = play_open(0);
        play_failover(group);
        holds[i].hold(group);
        assert_int_equal(move_turn_gate(group->state, 0, EAST), GATE_COUNT);
        assert_int_equal(play_turn(group, EAST), CORE_OK);
    }
}

TEST(test_a_turn_needs_a_destination_that_may_take_the_service, PLAY) {
    struct group *group = open_promoted(0);
    struct state *s = group->state;
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "north", 0), CORE_OK);
    assert_int_equal(move_turn_gate(s, 0, NORTH), GATE_TARGET_MAINTENANCE);
    s->spec.regions[SOUTH].max_active = 1;
    s->services[s->spec.service_count++] = (struct service){.adopted = true, .active = SOUTH};
    assert_int_equal(move_turn_gate(s, 0, SOUTH), GATE_TARGET_READY);
    s->spec.service_count--;
    assert_int_equal(move_turn_gate(s, 0, SOUTH), GATE_COUNT);
    s->services[0].debt_count = DEBT_MAX;
    assert_int_equal(move_turn_gate(s, 0, SOUTH), GATE_DEBTS);
}

TEST(test_an_approval_is_for_one_region_and_one_turn, PLAY) {
    struct group *group = open_promoted(0);
    hold_by_advise(group);
    group_service(group)->ruling.to = NORTH;
    group_service(group)->ruling.is_turn_due = true;
    assert_int_equal(approve(group, WEST), CORE_NO_REGION);
    assert_int_equal(approve(group, NORTH), CORE_OK);
    assert_int_equal(play_turn(group, SOUTH), CORE_GATE);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_string_equal(group_execution(group)->actor, "alice");
    assert_int_equal(play_turn(group, SOUTH), CORE_GATE);
}

TEST(test_an_approval_ends_when_a_ruling_keeps_the_destination, PLAY) {
    struct group *group = open_promoted(0);
    hold_by_advise(group);
    group_service(group)->ruling.to = NORTH;
    group_service(group)->ruling.is_turn_due = true;
    assert_int_equal(approve(group, NORTH), CORE_OK);
    allow(group, ALLOW_CUT_OVER);
    assert_int_equal(play_turn(group, NORTH), CORE_GATE);
}

/* --- moves that Noctua never replaces --- */

TEST(test_a_persons_failover_stands, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_until(group, STEP_SWITCH);
    play_kill(group, WEST);
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
    play_assert_waits(group);
}

TEST(test_a_persons_failover_gives_way_to_no_automatic_one, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_until_sent(group, STEP_DNS);
    play_next(group);
    assert_false(move_is_leaving(group_service(group)));
    assert_true(move_holds_failover(group_service(group), true));
}

TEST(test_a_switchover_with_a_forced_config_stands, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_true(move_may_be_replaced(group_service(group)));
    /* Only a person's failover plans this step today, which would hide the check. */
    group_service(group)->execution.steps[play_place_of(group, STEP_PREFER)].kind = STEP_FORCE;
    assert_false(move_may_turn_to(group->state, 0, EAST));
}

TEST(test_a_switchover_that_skips_the_checks_stands, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(
        group_move(group, "us-west-2", EXECUTION_SWITCHOVER, GATE_BIT(GATE_TARGET_HEALTHY)),
        CORE_OK);
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
}

TEST(test_a_persons_move_of_a_half_moved_service_stands, PLAY) {
    struct group *group = open_promoted(0);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_true(move_needs_person(group_service(group)));
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
    play_order(group, EXECUTION_SWITCHOVER, NORTH);
    assert_int_equal(play_turn(group, EAST), CORE_NO_REGION);
}

/* --- the next failover --- */

/* A switchover's runbook may have promoted the west, and a failover has just taken its place. */
static struct group *open_takeover(void) {
    struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    group_service(group)->ruling.regions[EAST].excused_ms = 0;
    play_vote(group, EAST, OPINION_DOWN);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_TAKEOVER);
    return group;
}

TEST(test_a_failover_replaces_a_switchover_whose_origin_dies, PLAY) {
    struct group *group = open_takeover();
    assert_int_equal(last_move(group)->ending, ENDING_GAVE_WAY);
    assert_true(play_begin_run(group)->of_failover);
    play_assert_arrives(group, WEST);
}

TEST(test_what_a_lapsed_takeover_leaves_is_undone, PLAY) {
    struct group *group = open_takeover();
    play_vote(group, EAST, OPINION_UP);
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    assert_false(move_needs_person(group_service(group)));
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION); /* the evidence has lapsed, too */
    assert_true(play_lead(group, 5 * CONFIRM_S));
    assert_turned(group, TURN_UNDO, EAST);
    assert_int_equal(last_move(group)->ending, ENDING_UNDONE); /* which pages people */
    play_assert_arrives(group, EAST);
}

TEST(test_a_switchover_gives_way_after_its_switch_only_if_the_users_region_is_lost, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK); /* holds the undo */
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, 3));
    assert_false(group_service(group)->suspect.open);
    group_service(group)->back_ms[EAST] = STEADY_DOWN;
    group_service(group)->down_ms[EAST] = DOWN_FOR_LONG;
    group_service(group)->ruling.regions[EAST].excused_ms = 0;
    assert_false(move_holds_failover(group_service(group), true));
    assert_false(play_lead(group, 3));
    assert_true(group_service(group)->suspect.open);
}

TEST(test_a_move_whose_users_have_arrived_gives_way_to_a_failover, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    play_next(group);
    play_failover(group);
    assert_int_equal(group_execution(group)->turn, TURN_TAKEOVER);
    play_assert_arrives(group, EAST);
}

TEST(test_a_persons_failover_replaces_a_move_that_prepares_or_is_stuck, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    const struct service *service = group_service(group);
    play_failover(group);
    assert_false(move_holds_failover(service, false));
    play_until(group, STEP_SWITCH);
    assert_true(move_holds_failover(service, false));
    play_until(group, STEP_DNS);
    assert_true(move_holds_failover(service, false));
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(move_holds_failover(service, false));
}

/* --- an undo --- */

TEST(test_an_undo_leaves_zones_alone_that_got_no_request, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_null(execution_find_step(group_execution(group), STEP_DNS));
    play_assert_arrives(group, EAST);
}

TEST(test_an_undo_writes_zones_that_got_a_request_from_any_earlier_move, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(group_service(group)->debt_count, 1);
    assert_non_null(execution_find_step(group_execution(group), STEP_DNS));
    play_revive(group, EAST);
    play_assert_arrives(group, EAST);
}

TEST(test_an_undo_hands_over_from_an_active_region_that_answers, PLAY) {
    for (int answers = 0; answers < 2; answers++) {
        struct group *group = play_open(WITH_RUNBOOK);
        play_order(group, EXECUTION_SWITCHOVER, WEST);
        play_until(group, STEP_DNS);
        play_vote(group, WEST, answers ? OPINION_UP : OPINION_DOWN);
        assert_int_equal(play_turn(group, EAST), CORE_OK);
        assert_int_equal(group_execution(group)->hands_over, answers);
        assert_int_equal(play_begin_run(group)->of_failover, !answers);
    }
}

TEST(test_a_failed_runbook_does_not_stop_an_undo, PLAY) {
    struct group *group = open_promoted(0);
    play_revive(group, EAST);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    play_program(group, play_begin_run(group), RUN_STEP_FAILED);
    play_on(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(group_service(group)->writable & BIT(WEST), BIT(WEST));
}

/* --- the lease --- */

TEST(test_even_a_dead_region_keeps_the_lease_until_the_step_starts, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    uint64_t epoch = lease_epoch(group_service(group));
    play_failover(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(lease_epoch(group_service(group)), epoch);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
}

TEST(test_after_a_promotion_no_turn_gives_a_lease_before_its_switch, PLAY) {
    struct group *group = open_promoted(0);
    play_revive(group, EAST);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    play_until(group, STEP_SWITCH);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    play_next(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

TEST(test_an_undo_after_the_switch_outlasts_the_new_lease, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(lease_region(group->state, 0), WEST);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_NEEDS);
}

/* --- records --- */

TEST(test_records_lead_to_a_region_that_is_down_only_from_a_dead_one, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_next(group);
    const struct command_step attempt = {.step = play_place_of(group, STEP_DNS), .attempt = 1};
    play_vote(group, WEST, OPINION_DOWN);
    assert_null(group_next_step(group, 0)); /* although the ruling still allows everything */
    assert_int_equal(group_step(group, COMMAND_ATTEMPT, &attempt), CORE_GATE);
    play_vote(group, EAST, OPINION_DOWN);
    assert_int_equal(group_step(group, COMMAND_ATTEMPT, &attempt), CORE_GATE);
    play_wait(group, CONFIRM_S);
    assert_int_equal(group_step(group, COMMAND_ATTEMPT, &attempt), CORE_OK);
}

TEST(test_an_undo_confirms_the_records_of_a_region_that_is_down, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    play_until(group, STEP_DNS);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_NONE);
}

TEST(test_an_undo_after_a_sent_change_leads_to_a_down_region_only_from_a_dead_one, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_DOWN);
    play_kill(group, WEST);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_NONE);
}

/* --- causes and notes --- */

TEST(test_a_wait_for_copies_may_end_with_too_few, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_order(group, EXECUTION_FAILOVER, WEST);
    assert_int_equal(play_start(group, STEP_CAPACITY), CORE_OK);
    const struct command_step outcome = {.step = play_place_of(group, STEP_CAPACITY),
                                         .outcome = STEP_DONE,
                                         .cause = STEP_CAUSE_TOO_FEW};
    assert_int_equal(group_step(group, COMMAND_OUTCOME, &outcome), CORE_OK);
    assert_int_equal(play_step(group, STEP_CAPACITY)->cause, STEP_CAUSE_TOO_FEW);
}

TEST(test_each_row_that_blocks_a_failover_is_recorded_once_in_a_window, PLAY) {
    struct group *group = play_open(0);
    group->input.readings[0].zones_fail = true;
    play_errors(group, EAST, ERRORS_TOO_MANY, false);
    play_errors(group, WEST, ERRORS_FEW, true);
    assert_false(play_lead(group, 2 * CONFIRM_S));
    assert_int_not_equal(rule_rows_against(group_service(group), WEST), 0);
    assert_int_equal(rule_rows_against(group_service(group), EAST), 0);
    assert_true(rule_rows_are_recorded(group->state, 0, NONE_INDEX));

    group_service(group)->ruling.regions[WEST].lack_row++;
    assert_false(rule_rows_are_recorded(group->state, 0, WEST));

    uint64_t events_before = group->state->event_count;
    group->input.readings[0].zones_fail = false;
    group->input.readings[0].cannot_sign = true;
    assert_false(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group->state->event_count, events_before + 1);
}

/* The leader commits a ruling only if it differs from the last one. */
TEST(test_rulings_differ_in_every_field_but_their_time) {
    static const struct ruling last = {0};
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        const struct ruling_field *field = &ruling_fields[i];
        for (uint32_t place = 0; place < ruling_field_places(field); place++) {
            struct ruling other = {0};
            ruling_set(&other, field, place, 1);
            assert_int_equal(rulings_are_alike(&last, &other), text_equal(field->name, "time_ms"));
        }
    }
}

TEST(test_a_field_of_the_table_is_the_member_of_that_name) {
    struct ruling ruling = {0};
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        const struct ruling_field *field = &ruling_fields[i];
        if (text_equal(field->name, "failed_ms")) {
            ruling_set(&ruling, field, WEST, TIME_MAX_MS);
        } else if (text_equal(field->name, "waived") || text_equal(field->name, "is_lost")) {
            ruling_set(&ruling, field, 0, UINT32_MAX);
        }
    }
    assert_true(rulings_are_alike(&ruling, &(struct ruling){
                                               .is_lost = true,
                                               .waived = UINT32_MAX,
                                               .regions[WEST].failed_ms = TIME_MAX_MS,
                                           }));
    assert_int_equal(ruling.regions[WEST].failed_ms, TIME_MAX_MS);
}

/* An older node couldn't decode the entry. */
TEST(test_the_leader_commits_no_field_above_the_groups_level, PLAY) {
    for (uint32_t level = FEATURE_LEVEL_FLOOR; level <= FEATURE_LEVEL_NEWEST; level++) {
        struct group *group = play_open(0);
        group->state->feature_level = group->supports = level;
        play_vote(group, WEST, OPINION_DOWN);
        group_service(group)->ruling.regions[WEST].fell_with_users = true;
        assert_false(play_lead(group, 1));
        assert_int_equal(group_service(group)->ruling.regions[WEST].fell_with_users,
                         level_has(level, FEATURE_DATABASE_LIMITS));
    }
}

TEST(test_a_reason_needs_its_own_text_unless_a_gate_explains_it) {
    assert_true(reason_needs_own_text(REASON_NO_DNS));
    assert_true(reason_needs_own_text(REASON_COPIES));
    assert_false(reason_needs_own_text(REASON_MAINTENANCE));
    assert_string_equal(reason_past_text(REASON_NONE), "could not take the users");
    assert_string_not_equal(reason_past_text(REASON_NO_DNS), reason_past_text(REASON_NONE));
}

/* --- steps that apply refuses --- */

TEST(test_no_step_starts_once_the_move_is_being_cancelled, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_PREFER);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(group_execution(group)->phase, EXECUTION_CANCELLING);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_PHASE);
}

TEST(test_a_decided_move_does_not_begin_while_automation_is_halted, PLAY) {
    struct group *group = play_open(0);
    play_kill(group, EAST);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    group->state->halted = true;
    assert_int_equal(play_start(group, STEP_LEASE), CORE_GATE);
    group->state->halted = false;
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
}

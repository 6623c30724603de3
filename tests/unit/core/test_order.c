/* The command that an order becomes: its epoch, its gates and its plan. */
#include "core/order.h"

#include "base/text.h"
#include "core/gates.h"
#include "core/tries.h"
#include "play.h"

static struct command_move command;

static enum core_error build(struct group *group, enum execution_kind kind, uint32_t to) {
    group->input.now_ms = group->now_ms;
    group->input.wall_ms = group->wall_ms;
    return order_build(group->state, &group->input, &(struct order){.kind = kind, .to = to},
                       &command);
}

TEST(test_an_order_names_a_managed_service_and_a_region_that_fits_its_kind, PLAY) {
    struct group *group = play_open(0);
    const struct order of_nobody = {.service = 1, .kind = EXECUTION_FAILOVER, .to = WEST};
    assert_int_equal(order_build(group->state, &group->input, &of_nobody, &command),
                     CORE_NO_SERVICE);
    assert_int_equal(build(group, EXECUTION_FAILOVER, EU), CORE_NO_REGION);
    assert_int_equal(build(group, EXECUTION_FAILOVER, EAST), CORE_NO_REGION);
    assert_int_equal(build(group, EXECUTION_REPAIR, WEST), CORE_NO_REGION);
    assert_int_equal(build(group, EXECUTION_REPAIR, EAST), CORE_OK);
    assert_int_equal(command.gates[GATE_TARGET_HEALTHY].result, GATE_NOT_APPLICABLE);

    group_service(group)->released = true;
    assert_int_equal(build(group, EXECUTION_FAILOVER, WEST), CORE_NOT_ADOPTED);
    assert_int_equal(build(group, EXECUTION_ADOPT, WEST), CORE_OK);
}

TEST(test_only_an_adoption_passes_the_epochs_of_fences, PLAY) {
    struct group *group = play_open(0);
    uint64_t epoch = group_service(group)->epoch;
    group->input.fence_epochs[0] = epoch + 7;
    assert_int_equal(build(group, EXECUTION_ADOPT, EAST), CORE_OK);
    assert_int_equal(command.epoch, epoch + 8);
    assert_int_equal(gates_failing(command.gates), 0);

    assert_int_equal(build(group, EXECUTION_FAILOVER, WEST), CORE_OK);
    assert_int_equal(command.epoch, epoch + 1);
    const struct gate_reading *ready = &command.gates[GATE_TARGET_READY];
    assert_int_equal(gate_cause(GATE_TARGET_READY, ready), CAUSE_NEWER_FENCE);
    assert_false(gate_yields_to_skip(GATE_TARGET_READY, ready));
}

static bool build_for_run(struct group *group, enum run_step_kind kind, const char *region,
                          char why[REASON_SIZE]) {
    static struct run run;
    run = (struct run){.step_count = 1, .steps[0].what.kind = kind};
    (void)TEXT_COPY(run.service, group_service(group)->name);
    (void)TEXT_COPY(run.steps[0].what.text, region);
    return order_of_run(group->state, &group->input, &run, &command, why);
}

TEST(test_a_runs_move_begins_only_if_every_gate_passes, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    char why[REASON_SIZE];
    assert_true(build_for_run(group, RUN_SWITCHOVER, "us-west-2", why));
    assert_int_equal(command.kind, EXECUTION_SWITCHOVER);
    assert_string_equal(why, "");

    assert_false(build_for_run(group, RUN_SWITCHOVER, "us-east-1", why));
    assert_string_equal(why, core_error_text(CORE_NO_REGION));

    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_false(build_for_run(group, RUN_SWITCHOVER, "us-west-2", why));
    assert_string_equal(why, "gate vetoed fails");
}

TEST(test_a_try_without_a_region_takes_the_next_destination_or_the_first_standby, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_MORE_REGIONS);
    group->state->spec.services[0].capacity[0].has_standby = true;
    char why[REASON_SIZE];
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "us-west-2", 0), CORE_OK);
    (void)build_for_run(group, RUN_TRY, TRY_ANY_STANDBY, why);
    assert_string_equal(command.to, region_name(group->state, NORTH));
    (void)build_for_run(group, RUN_TRY, "us-west-2", why);
    assert_string_equal(why, "gate target_maintenance fails");

    play_vote(group, NORTH, OPINION_DOWN);
    play_vote(group, SOUTH, OPINION_DOWN);
    assert_int_equal(order_choose_tried(group->state, &group->input, 0), WEST);
    group_service(group)->active = WEST;
    assert_int_equal(order_first_standby(group->state, 0), EAST);
}

static enum gate_cause cause_against_switchover(struct group *group) {
    assert_int_equal(build(group, EXECUTION_SWITCHOVER, WEST), CORE_OK);
    return gate_cause(GATE_TARGET_READY, &command.gates[GATE_TARGET_READY]);
}

/* Its programs would wait for the dead region, and hold up the failover that comes anyway. */
TEST(test_a_switchover_with_programs_yields_to_a_coming_failover, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    struct spec_service *spec = &group->state->spec.services[0];
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 3));
    assert_true(group_service(group)->suspect.open);
    assert_int_equal(cause_against_switchover(group), CAUSE_NONE); /* the east's node lives */

    group->state->nodes[EAST].expired = true;
    assert_int_equal(cause_against_switchover(group), CAUSE_NEEDS_FAILOVER);

    spec->mode = MODE_ADVISE;
    assert_int_equal(cause_against_switchover(group), CAUSE_NONE);
    spec->mode = MODE_AUTO;
    for (uint32_t i = 0; i < spec->runbooks[0].step_count; i++) {
        spec->runbooks[0].steps[i].on_failure = FAILURE_CONTINUE;
    }
    assert_int_equal(cause_against_switchover(group), CAUSE_NONE);
    spec->before_switch[0] = '\0';
    assert_int_equal(cause_against_switchover(group), CAUSE_NONE);
}

/* A follower's input lacks the other nodes' reports about the replica set. */
TEST(test_no_gate_of_a_database_holds_a_turn_on_a_follower, PLAY) {
    struct group *group = play_open_due_undo(WITH_SET | WITH_RUNBOOK);
    struct gate_reading gates[GATE_COUNT];
    uint32_t to = NONE_INDEX;
    for (int i = 0; i < 2 * CONFIRM_S && move_turn_destination(group->state, 0) == NONE_INDEX;
         i++) {
        assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
        (void)play_lead(group, 1);
        play_lift(group, OVERRIDE_VETO, "");
    }
    struct policy_input input = {.now_ms = group->now_ms, .wall_ms = group->wall_ms};
    assert_true(gate_is_of_database(policy_choose_turn(group->state, &input, 0, &to, gates)));
    input.is_stand_in = true;
    assert_int_equal(policy_choose_turn(group->state, &input, 0, &to, gates), GATE_COUNT);
    assert_int_equal(to, EAST);
}

TEST(test_every_gate_and_cause_has_words_for_each_screen) {
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        const struct gate_row *row = &gate_rows[gate];
        assert_int_equal(gate_from_word(gate_word(gate)), gate);
        assert_true(gate_failure_text(gate)[0] != '\0' && gate_obstacle_text(gate)[0] != '\0');
        assert_true(gate_unit(gate) != GATE_UNIT_NONE || row->wanted != NULL);
        /* A post-mortem must be able to say why a database held a move. */
        assert_true(!gate_is_of_database(gate) || gate_lay_text(gate) != NULL);
    }
    for (enum gate_cause cause = CAUSE_NONE + 1; cause < GATE_CAUSE_COUNT; cause++) {
        assert_true(gate_cause_text(cause)[0] != '\0');
    }
}

/* A move that is older than a gate has zeros in that gate's place. */
TEST(test_an_unknown_or_unrecorded_gate_does_not_count) {
    assert_string_equal(gate_word(GATE_COUNT), "?");
    assert_string_equal(gate_doc(GATE_COUNT), "?");
    assert_int_equal(gate_unit(GATE_COUNT), GATE_UNIT_NONE);
    assert_false(gate_is_manual(GATE_COUNT) || gate_is_skippable(GATE_COUNT) ||
                 gate_is_of_database(GATE_COUNT));
    assert_false(gate_applies(GATE_DATABASE_TARGET, &(struct gate_reading){}));
    assert_true(gate_applies(GATE_PAUSED, &(struct gate_reading){}));
    assert_true(gate_applies(GATE_DATABASE_TARGET, &(struct gate_reading){.limit = 1}));
    assert_true(gate_applies(GATE_DATABASE_TARGET, &(struct gate_reading){.value = 1}));
}

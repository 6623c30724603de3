/* How much runs in a region: what a move raises, what it waits for, and what gives way to what. */
#include "core/capacity.h"
#include "core/restart_strategy.h"
#include "play.h"
#include "plan_rules.h"

static int setup_scaled(void **state) {
    struct spec *spec = spec_example();
    struct spec_capacity *app = spec_add_capacity(spec, "app");
    app->minimum = 2;
    app->has_standby = true;
    app->standby = 1;
    (void)spec_add_capacity(spec, "worker");
    spec->services[0].policy.lease_ms = 15000;
    return setup_with_spec(state, spec);
}

#define SCALED setup_scaled, teardown_group

static enum core_error peak(struct group *group, uint32_t capacity, uint32_t copies) {
    struct command *command = group_new(COMMAND_PEAK);
    command->peak = (struct command_peak){0, capacity, copies, group->state->spec_index};
    return group_do(group, command);
}

static enum core_error step(struct group *group, enum command_kind kind, const char *name,
                            enum step_phase outcome) {
    const struct step *at = group_find_step(group, name);
    struct command_step fields = {.epoch = group_service(group)->epoch,
                                  .step = group_place_of(group, name),
                                  .attempt = at->attempts + 1,
                                  .outcome = outcome};
    return group_step(group, kind, &fields);
}

static bool needs(const struct group *group, const char *step_name, const char *needed) {
    return (group_find_step(group, step_name)->needs >> group_place_of(group, needed) & 1) != 0;
}

TEST(test_wanted_is_the_peak_or_more, SCALED) {
    struct group *group = *state;
    assert_int_equal(capacity_wanted(group->state, 0, 0), 2);
    assert_int_equal(peak(group, 0, 12), CORE_OK);
    assert_int_equal(capacity_wanted(group->state, 0, 0), 12);
    assert_int_equal(capacity_wanted(group->state, 0, 1), 1);
    group->state->spec.services[0].capacity[0].replicas = 5;
    assert_int_equal(capacity_wanted(group->state, 0, 0), 5);
    assert_int_equal(peak(group, 2, 12), CORE_MALFORMED);
    assert_int_equal(peak(group, 0, COPIES_MAX + 1), CORE_MALFORMED);
    struct command *elsewhere = group_new(COMMAND_PEAK);
    elsewhere->peak = (struct command_peak){9, 0, 1, group->state->spec_index};
    assert_int_equal(group_do(group, elsewhere), CORE_NO_SERVICE);
    struct command *stale = group_new(COMMAND_PEAK);
    assert_int_equal(group_do(group, stale), CORE_CHANGED);
}

TEST(test_enough_is_rounded_up) {
    struct spec_capacity half = {.enough_percent = 50};
    struct spec_capacity none = {.enough_percent = 0};
    assert_int_equal(capacity_enough(&half, 1), 1);
    assert_int_equal(capacity_enough(&half, 12), 6);
    assert_int_equal(capacity_enough(&half, COPIES_MAX), COPIES_MAX / 2);
    assert_int_equal(capacity_enough(&none, 12), 0);
}

/* A peak goes with the name of its capacity, not with its place. */
TEST(test_a_new_spec_keeps_the_peaks, SCALED) {
    struct group *group = *state;
    assert_int_equal(peak(group, 0, 12), CORE_OK);
    assert_int_equal(peak(group, 1, 7), CORE_OK);
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    service->capacity[0] = service->capacity[1];
    memset(&service->capacity[1], 0, sizeof service->capacity[1]);
    service->capacity_count = 1;
    group_service(group)->raise = (struct raise){.epoch = 1, .asked = {12, 7}, .unmet = {0, 7}};
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_service(group)->raise.asked[0], 7);
    assert_int_equal(group_service(group)->raise.unmet[0], 7);
    assert_int_equal(group_service(group)->peaks[0], 7);
    assert_int_equal(group_service(group)->peaks[1], 0);
}

/* Everything goes on beside it, and only the switch waits. The numbers are those of the decision.
 */
TEST(test_a_failover_switches_behind_its_capacity, SCALED) {
    struct group *group = *state;
    assert_int_equal(peak(group, 0, 12), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(peak(group, 0, 3), CORE_OK);
    assert_int_equal(group_find_step(group, "scale-app")->number, 12);
    assert_int_equal(group_find_step(group, "scale-worker")->number, 1);
    assert_int_equal(group_find_step(group, "scale-app")->needs, 0);
    assert_int_equal(group_find_step(group, "capacity")->needs, 0);
    assert_int_equal(group_find_step(group, "lease")->needs, 0);
    assert_true(needs(group, "switch", "capacity"));
    assert_false(needs(group, "switch", "scale-app"));
    assert_true(execution_is_moving(group_execution(group)));
    assert_int_equal(step(group, COMMAND_INTENT, "lease", 0), CORE_OK);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

/* Copies that never come hold up neither the switch nor the next move. */
TEST(test_missing_copies_give_way, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "scale-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_ATTEMPT, "scale-app", 0), CORE_OK);
    for (struct command *next = group_next_step(group, 0); next != NULL;
         next = group_next_step(group, 0)) {
        if (next->step.step == group_place_of(group, "scale-app")) {
            free(next);
            break; /* nothing else is left, or it comes first */
        }
        assert_int_equal(group_do(group, next), CORE_OK);
    }
    assert_int_equal(step(group, COMMAND_INTENT, "scale-worker", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_OUTCOME, "scale-worker", STEP_REFUSED), CORE_OK);
    for (const char *const *name = (const char *const[]){"capacity", "lease", NULL}; *name != NULL;
         name++) {
        assert_int_equal(step(group, COMMAND_INTENT, *name, 0), CORE_OK);
        assert_int_equal(step(group, COMMAND_OUTCOME, *name, STEP_DONE), CORE_OK);
    }
    assert_int_equal(step(group, COMMAND_SWITCH, "switch", 0), CORE_OK);
    assert_true(execution_is_moving(group_execution(group)));
    group_service(group)->execution.steps[group_place_of(group, "dns")].phase = STEP_DONE;
    assert_true(execution_is_open(group_execution(group)));
    assert_false(execution_is_moving(group_execution(group)));
    uint64_t epoch = group_service(group)->epoch;
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(group_service(group)->epoch, epoch + 1);
    assert_int_equal(group->state->moves[1].result, RESULT_DONE);
    assert_int_equal(group->state->moves[1].epoch, epoch);
}

/* Users are in the west, where all of `worker` and too little of `app` is ready. */
static void fail_over_short(struct group *group) {
    assert_int_equal(peak(group, 0, 12), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(capacity_last_raise(group->state, 0).epoch, 0);
    group_carry_out(group);
    struct execution *execution = &group_service(group)->execution;
    execution->phase = EXECUTION_RUNNING;
    execution->steps[group_place_of(group, "scale-app")].phase = STEP_ATTEMPTED;
    assert_false(capacity_only_continues(execution));
}

static void carry_out_all_but_the_raise(struct group *group) {
    struct command *next;
    while (!capacity_only_continues(group_execution(group)) &&
           (next = group_next_step(group, 0)) != NULL) {
        assert_int_equal(group_do(group, next), CORE_OK);
    }
    assert_true(execution_is_open(group_execution(group)));
}

static void expect_raise(const struct group *group, uint32_t asked, uint32_t unmet) {
    struct raise raise = capacity_last_raise(group->state, 0);
    assert_int_equal(raise.asked[0], asked);
    assert_int_equal(raise.unmet[0], unmet);
}

TEST(test_a_repair_continues_the_raise, SCALED) {
    struct group *group = *state;
    fail_over_short(group);
    assert_int_equal(capacity_still_raised(group_service(group), WEST), 1);
    assert_int_equal(capacity_still_raised(group_service(group), EAST), 0);
    const enum execution_kind kinds[] = {EXECUTION_REPAIR, EXECUTION_ADOPT};
    for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
        assert_int_equal(group_move(group, "us-west-2", kinds[i], 0), CORE_OK);
        group_service(group)->half_moved = true;
        assert_int_equal(group_find_step(group, "scale-app")->number, 12);
        assert_int_equal(capacity_still_raised(group_service(group), WEST), 1);
        carry_out_all_but_the_raise(group);
        assert_false(group_service(group)->half_moved);
        expect_raise(group, 12, 12);
    }
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    expect_raise(group, 12, 0);
    assert_int_equal(capacity_last_raise(group->state, 0).asked[1], 1);
    assert_true(capacity_may_continue(group->state, 0, EXECUTION_READMIT, WEST));
    assert_false(capacity_may_continue(group->state, 0, EXECUTION_ADOPT, EAST));
}

TEST(test_a_raise_is_remembered_while_the_service_stays, SCALED) {
    struct group *group = *state;
    fail_over_short(group);
    struct step *scale = &group_service(group)->execution.steps[group_place_of(group, "scale-app")];
    scale->phase = STEP_RELEASED;
    expect_raise(group, 0, 0);
    scale->phase = STEP_UNKNOWN;
    const struct {
        const char *to;
        enum execution_kind kind;
        uint32_t left;
    } rows[] = {{"us-west-2", EXECUTION_REPAIR, 12},
                {"us-east-1", EXECUTION_STANDBY, 12},
                {"us-west-2", EXECUTION_RELEASE, 0},
                {"us-east-1", EXECUTION_ADOPT, 0}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(group_move(group, rows[i].to, rows[i].kind, 0), CORE_OK);
        group_carry_out(group);
        expect_raise(group, rows[i].left, rows[i].left);
    }
}

TEST(test_a_switchover_prepares_first, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_true(needs(group, "lease", "capacity"));
    assert_true(needs(group, "switch", "capacity"));
    assert_true(needs(group, "dns", "switch"));
    assert_int_equal(step(group, COMMAND_INTENT, "capacity", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "lease", 0), CORE_NEEDS);
    assert_true(execution_is_preparing(group_execution(group)));
    /* As if nothing had been asked for: leases, suspicion. */
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect));
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_IN_PROGRESS);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 60, 1000, has_decided));
    assert_int_equal(group_execution(group)->kind, EXECUTION_FAILOVER);
    assert_int_equal(group->state->moves[1].kind, EXECUTION_SWITCHOVER);
    assert_int_equal(group->state->moves[1].result, RESULT_STOPPED);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_a_person_may_not_wait, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_a_switchover_that_isnt_ready_moves_nothing, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "scale-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_ATTEMPT, "scale-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "capacity", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_OUTCOME, "capacity", STEP_REFUSED), CORE_OK);
    assert_int_equal(group_find_step(group, "lease")->phase, STEP_REFUSED);
    assert_int_equal(group_find_step(group, "switch")->phase, STEP_REFUSED);
    assert_int_equal(group_find_step(group, "scale-app")->phase, STEP_UNKNOWN);
    assert_int_equal(group_find_step(group, "scale-worker")->phase, STEP_REFUSED);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(group_execution(group)->result, RESULT_STOPPED);
    assert_false(group_service(group)->half_moved);
    assert_int_equal(group_service(group)->active, EAST);
}

TEST(test_standby_is_for_quiet_times, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_STANDBY, 0), CORE_NO_REGION);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    assert_int_equal(group_execution(group)->step_count, 1); /* the worker has no standby */
    assert_int_equal(group_find_step(group, "lower-app")->number, 1);
    assert_int_equal(lease_region(group->state, 0), EAST);
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(group_service(group)->active, EAST);
    assert_int_equal(group_tick(group), CORE_OK);
    group_service(group)->last_move_end_ms = group->state->time_ms;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_GATE);
    group_service(group)->last_move_end_ms = 0;
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect));
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_GATE);
}

/* Sent once; then it shows, or a person looks. */
TEST(test_lowering_is_sent_once, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "lower-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_ATTEMPT, "lower-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_ATTEMPT, "lower-app", 0), CORE_PHASE);
    assert_int_equal(step(group, COMMAND_OUTCOME, "lower-app", STEP_UNKNOWN), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_STOPPED);
}

/* The region may have to take over in a moment. */
TEST(test_nothing_is_lowered_in_a_suspicion, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "lower-app", 0), CORE_OK);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect));
    assert_int_equal(step(group, COMMAND_ATTEMPT, "lower-app", 0), CORE_GATE);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 60, 1000, has_decided));
    assert_int_equal(group->state->moves[1].kind, EXECUTION_STANDBY);
}

/* A cancel needs no answer of an API that may be dead. */
TEST(test_a_cancel_ends_what_rises, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "scale-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_ATTEMPT, "scale-app", 0), CORE_OK);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_int_equal(group_find_step(group, "scale-app")->phase, STEP_UNKNOWN);
}

static void without_capacity(struct plan *plan) {
    plan->steps[2] = plan->steps[plan->count - 1];
    (void)TEXT_COPY(plan->steps[2].name, "dns");
    plan->count--;
}
static void switch_at_once(struct plan *plan) {
    for (uint32_t i = 0; i < plan->count; i++) {
        plan->steps[i].needs &=
            plan->steps[i].kind == STEP_SWITCH ? ~(UINT64_C(1) << 2) : UINT64_MAX;
    }
}
static void scale_last(struct plan *plan) {
    plan->steps[1].needs = 1;
}
static void scale_twice(struct plan *plan) {
    plan->steps[1].zone = plan->steps[0].zone;
}
static void scale_nothing(struct plan *plan) {
    plan->steps[1].zone = TARGET_NUMBER_OF_CAPACITY + 2;
}
static void held_by_scale(struct plan *plan) {
    plan->steps[0].continue_on_failure = false;
}

TEST(test_unsound_plans_are_refused, SCALED) {
    struct group *group = *state;
    static void (*const breaks[])(struct plan *) = {
        without_capacity, switch_at_once, scale_last, scale_twice, scale_nothing, held_by_scale};
    for (size_t i = 0; i < ARRAY_LENGTH(breaks); i++) {
        struct command *move = group_new_move(group, "us-west-2", EXECUTION_FAILOVER, 0);
        assert_int_equal(move->move.plan.steps[2].kind, STEP_CAPACITY);
        breaks[i](&move->move.plan);
        enum core_error error = group_do(group, move);
        if (error != CORE_PLAN) {
            fail_msg("break %zu: %s", i, core_error_name(error));
        }
    }
}

/* A failover that has switched, and whose copies are still to come. */
static void begin_raising(struct group *group) {
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "scale-app", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_ATTEMPT, "scale-app", 0), CORE_OK);
    for (const char *const *name = (const char *const[]){"capacity", "lease", NULL}; *name != NULL;
         name++) {
        assert_int_equal(step(group, COMMAND_INTENT, *name, 0), CORE_OK);
        assert_int_equal(step(group, COMMAND_OUTCOME, *name, STEP_DONE), CORE_OK);
    }
    assert_int_equal(step(group, COMMAND_SWITCH, "switch", 0), CORE_OK);
    group_service(group)->execution.steps[group_place_of(group, "dns")].phase = STEP_DONE;
    assert_false(execution_is_moving(group_execution(group)));
}

TEST(test_a_cancel_of_raising_leaves_it_moved, SCALED) {
    struct group *group = *state;
    begin_raising(group);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_false(execution_is_open(group_execution(group)));
    assert_int_equal(group_service(group)->active, WEST);
    assert_false(group_service(group)->half_moved);
}

TEST(test_a_cancel_of_preparing_keeps_the_suspicion, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "capacity", 0), CORE_OK);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect));
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_true(group_service(group)->suspect.open);
}

/* Nor does a person who gives up the waiting go past a veto. */
TEST(test_a_veto_holds_a_preparing_switchover, SCALED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_INTENT, "capacity", 0), CORE_OK);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_int_equal(step(group, COMMAND_OUTCOME, "capacity", STEP_DONE), CORE_GATE);
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "capacity"), CORE_GATE);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

/* `max_active` is for services that are there, or on their way. */
TEST(test_preparing_takes_no_room, SCALED) {
    struct group *group = *state;
    struct spec *spec = play_spec(group);
    uint32_t other = spec_add_service(spec, "other");
    spec->regions[WEST].max_active = 1;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    group_adopt_all(group);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_true(execution_is_preparing(group_execution(group)));
    assert_true(destination_has_room(group->state, other, WEST));
}

TEST(test_only_several_copies_are_kept_from_an_outage) {
    const struct restart_strategy pairs = {.at_once = 2};
    const struct restart_strategy never = {.obstacle = "OnDelete"};
    assert_null(restart_refusal(&pairs, 1, RUN_OUTAGE_REFUSE));
    assert_non_null(strstr(restart_refusal(&pairs, 2, RUN_OUTAGE_REFUSE), "maxUnavailable"));
    const struct restart_strategy all = {.at_once = UINT32_MAX, .recreates = true};
    assert_non_null(strstr(restart_refusal(&all, 2, RUN_OUTAGE_REFUSE), "Recreate"));
    assert_null(restart_refusal(&pairs, 2, RUN_OUTAGE_ACCEPT));
    assert_null(restart_refusal(&pairs, 3, RUN_OUTAGE_REFUSE));
    assert_string_equal(restart_refusal(&never, 1, RUN_OUTAGE_ACCEPT), "OnDelete");
}

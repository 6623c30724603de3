/* The latch among a service's targets: it goes with the zones, holds nothing up, and is armed at
 * home only, after its object. */
#include "play.h"
#include "plan_rules.h"

static int setup_latched(void **state) {
    struct spec *spec = spec_example();
    spec_add_latch(spec);
    return setup_with_spec(state, spec);
}

#define LATCHED setup_latched, teardown_group

static void refuse(struct group *group, const char *name) {
    struct command_step refused = {.step = group_place_of(group, name), .outcome = STEP_REFUSED};
    assert_int_equal(group_step(group, COMMAND_OUTCOME, &refused), CORE_OK);
}

static void arm(struct group *group) {
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_PREPARE, 0), CORE_OK);
    group_carry_out(group);
    assert_true(group_service(group)->armed);
}

TEST(test_a_move_writes_both, LATCHED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    const struct step *latch = group_find_step(group, "dns-latch");
    assert_int_equal(latch->needs, group_find_step(group, "dns")->needs);
    assert_int_equal(latch->zone, TARGET_NUMBER_OF_LATCH);
    assert_int_equal(step_target_kind(group->state, 0, group_place_of(group, "dns-latch")),
                     KIND_LATCH);
    assert_string_equal(step_zone(group->state, 0, group_place_of(group, "dns-latch"))->id,
                        "latch");
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

/* Its bucket isn't there yet, say. */
TEST(test_it_holds_nothing_up, LATCHED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK); /* switch */
    refuse(group, "dns-latch");
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_false(group_service(group)->half_moved);
    for (enum execution_kind kind = EXECUTION_ADOPT; kind <= EXECUTION_RELEASE; kind++) {
        assert_int_equal(group_move(group, "us-west-2", kind, 0), CORE_OK);
        refuse(group, kind == EXECUTION_ADOPT ? "adopt-latch" : "unmark-latch");
        group_carry_out(group);
        assert_int_equal(group_execution(group)->result, RESULT_DONE);
    }
    assert_true(group_service(group)->released);
}

/* Everything but the latch's own step; `sent`: that too, but it never shows. */
static void move_without_the_latch(struct group *group, const char *to, bool sent) {
    assert_int_equal(group_move(group, to, EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK); /* switch */
    uint32_t latch = group_place_of(group, "dns-latch");
    struct step *step = &group_service(group)->execution.steps[latch];
    step->phase = STEP_REFUSED; /* out of the way of the others */
    group_service(group)->execution.phase = EXECUTION_RUNNING;
    struct step *other = &group_service(group)->execution.steps[group_place_of(group, "dns")];
    other->phase = STEP_DONE;
    step->phase = sent ? STEP_ATTEMPTED : STEP_WAITING;
    step->attempts = sent;
}

/* Its region is dead, and its object can't be written: the next move can't wait for that. */
TEST(test_a_dead_latch_gives_way, LATCHED) {
    struct group *group = *state;
    move_without_the_latch(group, "us-west-2", false);
    assert_true(execution_is_open(group_execution(group)));
    assert_false(execution_is_moving(group_execution(group)));
    move_without_the_latch(group, "us-east-1", true);
    assert_int_equal(group_service(group)->debt_count, 0);
    const struct move *before = &group->state->moves[group->state->move_count - 1];
    assert_int_equal(before->result, RESULT_DONE);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(group_service(group)->debt_count, 1); /* what was sent may still land */
    assert_true(group_service(group)->debts[0].of_latch);
    assert_int_equal(group->state->moves[group->state->move_count - 1].result, RESULT_RELEASED);
}

TEST(test_a_cancel_of_the_latch_alone_is_no_half_move, LATCHED) {
    struct group *group = *state;
    move_without_the_latch(group, "us-west-2", false);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_false(group_service(group)->half_moved);
}

TEST(test_it_is_armed_until_records_are_written, LATCHED) {
    struct group *group = *state;
    assert_false(group_service(group)->armed);
    arm(group);
    assert_int_equal(group_execution(group)->step_count, 2);
    assert_int_equal(group_find_step(group, "dns")->needs,
                     1u << group_place_of(group, "adopt-latch"));
    assert_int_equal(group_service(group)->active, EAST);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_REPAIR, 0), CORE_OK);
    assert_int_equal(group_find_step(group, "dns-latch")->zone, TARGET_NUMBER_OF_LATCH);
    group_carry_out(group);
    assert_false(group_service(group)->armed);
}

/* Nobody would look after an object that still moves traffic. */
TEST(test_an_armed_latch_stays_in_the_spec, LATCHED) {
    struct group *group = *state;
    arm(group);
    struct spec *spec = play_spec(group);
    spec->services[0].policy.confirm_ms++;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    memset(&spec->services[0].latch, 0, sizeof spec->services[0].latch);
    assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_REPAIR, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_PREPARE, 0), CORE_PLAN);
}

/* Another bucket, or another region of the same name. */
TEST(test_an_armed_latch_keeps_its_place, LATCHED) {
    struct group *group = *state;
    arm(group);
    struct spec *spec = play_spec(group);
    (void)TEXT_COPY(spec->services[0].latch.bucket.id, "other");
    assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
    *spec = group->state->spec;
    spec->services[0].latch.region = spec_add_region(spec, "ap-south-1");
    assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
    group_service(group)->released = true;
    assert_int_equal(group_spec(group, spec), CORE_OK);
}

TEST(test_an_arming_that_fails_arms_nothing, LATCHED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_PREPARE, 0), CORE_OK);
    refuse(group, "adopt-latch");
    assert_int_equal(group_find_step(group, "dns")->phase, STEP_REFUSED);
    assert_int_equal(group_execution(group)->result, RESULT_STOPPED);
    assert_false(group_service(group)->armed);
}

TEST(test_only_at_home, LATCHED) {
    struct group *group = *state;
    struct plan plan;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_PREPARE, 0), CORE_NO_REGION);
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan),
                     CORE_OK);
    assert_true(plan_is_sound(group->state, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    group_service(group)->half_moved = true;
    assert_false(plan_is_sound(group->state, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    group_service(group)->half_moved = false;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_PREPARE, WEST, 0, NULL, &plan),
                     CORE_GATE);
}

TEST(test_only_an_admin_prepares, LATCHED) {
    struct group *group = *state;
    struct command *command = group_new_move(group, "us-east-1", EXECUTION_PREPARE, 0);
    assert_int_equal(command->kind, COMMAND_ADOPT);
    command->kind = COMMAND_MOVE;
    assert_int_equal(group_do(group, command), CORE_MALFORMED);
}

TEST(test_plans_of_preparing, LATCHED) {
    struct group *group = *state;
    const struct state *s = group->state;
    struct plan plan;
    assert_int_equal(policy_plan(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan), CORE_OK);
    plan.steps[1].needs = 0; /* armed while an old request may still write the object */
    assert_false(plan_is_sound(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    plan.steps[1].needs = 1;
    plan.steps[0].continue_on_failure = true;
    assert_false(plan_is_sound(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    plan.steps[0].continue_on_failure = false;
    plan.steps[1].zone = TARGET_NUMBER_OF_LATCH;
    assert_false(plan_is_sound(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    plan.count = 1; /* the object alone */
    assert_true(plan_is_sound(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    assert_false(plan_is_sound(s, 0, EXECUTION_REPAIR, EAST, 0, NULL, &plan));
    assert_int_equal(policy_plan(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan), CORE_OK);
    plan.count--; /* without the latch */
    assert_false(plan_is_sound(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan));
}

/* What was released there is burnt in the object. */
TEST(test_a_debt_at_the_latch, LATCHED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    while (group_find_step(group, "dns-latch")->phase != STEP_ATTEMPTED) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "dns-latch"), CORE_OK);
    group_carry_out(group);
    assert_true(group_service(group)->debts[0].of_latch);
    assert_string_equal(group_service(group)->debts[0].zone.id, "latch");
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(step_target_kind(group->state, 0, group_place_of(group, "settle")),
                     KIND_LATCH);
    assert_string_equal(step_zone(group->state, 0, group_place_of(group, "settle"))->id, "latch");
    /* Its region may be what has died: only the latch itself waits for it. */
    uint64_t settle = UINT64_C(1) << group_place_of(group, "settle");
    assert_true(group_find_step(group, "settle")->continue_on_failure);
    assert_int_equal(group_find_step(group, "switch")->needs & settle, 0);
    assert_int_equal(group_find_step(group, "dns")->needs & settle, 0);
    assert_int_equal(group_find_step(group, "dns-latch")->needs & settle, settle);
    group_carry_out(group);
    assert_int_equal(group_service(group)->debt_count, 0);
}

TEST(test_plans_with_a_debt_at_the_latch, LATCHED) {
    struct group *group = *state;
    const struct state *s = group->state;
    struct service *service = group_service(group);
    struct plan plan;
    service->debt_count = 1;
    service->debts[0].of_latch = true;
    assert_int_equal(policy_plan(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan), CORE_OK);
    assert_false(plan.steps[0].continue_on_failure); /* an old request may still write the word */
    assert_true(plan_is_sound(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    plan.steps[0].continue_on_failure = true;
    assert_false(plan_is_sound(s, 0, EXECUTION_PREPARE, EAST, 0, NULL, &plan));
    assert_int_equal(policy_plan(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan), CORE_OK);
    assert_true(plan_is_sound(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan));
    plan.steps[plan.count - 1].needs &= ~UINT64_C(1); /* the latch doesn't wait for its debt */
    assert_false(plan_is_sound(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan));
    service->debts[0].of_latch = false;
    plan.steps[plan.count - 1].needs |= 1;
    assert_false(plan_is_sound(s, 0, EXECUTION_FAILOVER, WEST, 0, NULL, &plan));
    service->debt_count = 0;
}

/* A repair was released while Route 53 didn't answer. */
static void owe_the_zone(struct group *group) {
    arm(group);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_REPAIR, 0), CORE_OK);
    while (group_find_step(group, "dns")->phase != STEP_ATTEMPTED) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "dns"), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->debt_count, 1);
}

TEST(test_a_debt_at_a_zone_holds_only_the_records, LATCHED) {
    struct group *group = *state;
    owe_the_zone(group);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    struct command_step change = {.step = group_place_of(group, "switch")};
    assert_int_equal(group_step(group, COMMAND_SWITCH, &change), CORE_OK);
    assert_int_equal(group_find_step(group, "settle")->phase, STEP_WAITING);
    assert_true(step_can_start(group_execution(group), group_place_of(group, "dns-latch")));
    assert_false(step_can_start(group_execution(group), group_place_of(group, "dns")));
    assert_false(state_holds_runs(group->state, 0, false));
    group_service(group)->debts[0].of_set = true;
    assert_true(state_holds_runs(group->state, 0, false));
    group_service(group)->debts[0].of_set = false;
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(group_service(group)->debt_count, 0);
}

/* The plan is: settle, switch, dns, dns-latch. */
static bool switch_waits_for_debt(const struct group *group, enum execution_kind kind,
                                  uint32_t to) {
    struct plan plan;
    assert_int_equal(policy_plan(group->state, 0, kind, to, 0, NULL, &plan), CORE_OK);
    assert_true(plan_is_sound(group->state, 0, kind, to, 0, NULL, &plan));
    bool waits = (plan.steps[1].needs & 1) != 0;
    plan.steps[1].needs &= ~UINT64_C(1);
    assert_int_equal(plan_is_sound(group->state, 0, kind, to, 0, NULL, &plan), !waits);
    plan.steps[2].needs &= ~UINT64_C(1); /* the records always wait */
    assert_false(plan_is_sound(group->state, 0, kind, to, 0, NULL, &plan));
    return waits;
}

TEST(test_which_moves_pass_a_debt_at_a_zone, LATCHED) {
    struct group *group = *state;
    owe_the_zone(group);
    assert_false(switch_waits_for_debt(group, EXECUTION_FAILOVER, WEST));
    assert_false(switch_waits_for_debt(group, EXECUTION_FAILOVER, EAST));
    assert_false(switch_waits_for_debt(group, EXECUTION_FAILOVER, EU));
    assert_true(switch_waits_for_debt(group, EXECUTION_SWITCHOVER, WEST));
    group_service(group)->debts[0].of_set = true;
    assert_true(switch_waits_for_debt(group, EXECUTION_FAILOVER, WEST));
}

/* What holds an undo or a redirection: gates, a missing approval, and the checks of apply. */
#include "plan_rules.h"
#include "play.h"

static void assert_gate_holds(struct group *group, uint32_t to, enum gate gate) {
    assert_int_equal(move_turn_gate(group->state, 0, to), gate);
    assert_int_equal(move_turn_destination(group->state, 0), to);
    assert_int_equal(play_turn(group, to), CORE_GATE);
    play_assert_waits(group);
}

TEST(test_veto_pause_and_maintenance_hold_a_turn, PLAY) {
    static const struct {
        const char *region;
        enum override_kind kind;
        enum gate gate;
    } overrides[] = {{"", OVERRIDE_VETO, GATE_VETOED},
                     {"", OVERRIDE_PAUSE, GATE_PAUSED},
                     {"us-east-1", OVERRIDE_MAINTENANCE, GATE_TARGET_MAINTENANCE}};
    for (size_t i = 0; i < 2 * ARRAY_LENGTH(overrides); i++) {
        bool undoes = i % 2 == 0;
        struct group *group = undoes ? play_open_due_undo(0) : play_open_due_redirection(0);
        const char *region = overrides[i / 2].region;
        assert_int_equal(group_override(group, overrides[i / 2].kind, region, DAY_MS), CORE_OK);
        assert_gate_holds(group, undoes ? EAST : NORTH, overrides[i / 2].gate);
        play_lift(group, overrides[i / 2].kind, region);
        play_assert_turns(group, undoes ? TURN_UNDO : TURN_REDIRECT, undoes ? EAST : NORTH);
    }
}

TEST(test_halted_automation_and_missing_votes_hold_a_turn, PLAY) {
    struct group *group = play_open_due_undo(0);
    group->state->halted = true;
    assert_gate_holds(group, EAST, GATE_AUTOMATION);
    group->state->halted = false;
    play_vote(group, EAST, OPINION_UNKNOWN);
    assert_gate_holds(group, EAST, GATE_TARGET_HEALTHY);
}

TEST(test_a_full_region_and_too_many_debts_hold_a_turn, PLAY) {
    struct group *group = play_open_due_redirection(0);
    struct state *s = group->state;
    group_service(group)->debt_count = DEBT_MAX;
    assert_int_equal(move_turn_gate(s, 0, NORTH), GATE_DEBTS);
    group_service(group)->debt_count = 0;
    struct service *other = &s->services[spec_add_service(&s->spec, "reports")];
    other->adopted = true;
    other->active = NORTH;
    assert_int_equal(move_turn_gate(s, 0, NORTH), GATE_COUNT);
    s->spec.regions[NORTH].max_active = 1;
    assert_int_equal(move_turn_gate(s, 0, NORTH), GATE_TARGET_READY);
}

TEST(test_the_leader_names_a_region_that_lacks_only_an_approval, PLAY) {
    struct group *group = play_open_due_redirection(0);
    struct gate_reading gates[GATE_COUNT];
    uint32_t to;
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "north", DAY_MS), CORE_OK);
    play_assert_waits(group);
    assert_int_equal(policy_choose_turn(group->state, &group->input, 0, &to, gates), GATE_MODE);
    assert_int_equal(to, SOUTH);
}

TEST(test_cooldown_and_max_moves_hold_no_undo, PLAY) {
    struct group *group = play_open_due_undo(0);
    group_service(group)->last_move_end_ms = group->state->time_ms;
    service_note_move(group->state, 0);
    service_note_move(group->state, 0);
    play_assert_turns(group, TURN_UNDO, EAST);
}

static enum core_error approve(struct group *group, const char *to, uint64_t epoch) {
    struct command *command = group_new(COMMAND_APPROVE);
    command->choice = (struct command_choice){.service = "nocturnal", .epoch = epoch};
    (void)TEXT_COPY(command->choice.to, to);
    return group_do(group, command);
}

TEST(test_without_mode_auto_a_turn_needs_an_approval, PLAY) {
    for (uint32_t mode = 0; mode < SERVICE_MODE_COUNT; mode++) {
        struct group *group = play_open_due_undo(0);
        uint64_t next = group_service(group)->epoch + 1;
        if (mode == MODE_AUTO) {
            continue;
        }
        group->state->spec.services[0].mode = (enum service_mode)mode;
        assert_gate_holds(group, EAST, GATE_MODE);
        assert_int_equal(approve(group, "us-west-2", next), CORE_NO_REGION);
        assert_int_equal(approve(group, "nowhere", next), CORE_NO_REGION);
        assert_int_equal(approve(group, "us-east-1", next - 1), CORE_CHANGED);
        assert_int_equal(approve(group, "us-east-1", next), CORE_OK);
        play_assert_turns(group, TURN_UNDO, EAST);
        assert_string_equal(group_execution(group)->actor, "alice");
    }
}

TEST(test_an_approval_is_for_one_region_and_one_turn, PLAY) {
    struct group *group = play_open_due_redirection(0);
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_int_equal(approve(group, "nowhere", group_service(group)->epoch + 1), CORE_NO_REGION);
    assert_int_equal(approve(group, "south", group_service(group)->epoch + 1), CORE_OK);
    assert_int_equal(play_turn(group, NORTH), CORE_GATE);
    play_assert_turns(group, TURN_REDIRECT, SOUTH);
    play_kill(group, SOUTH);
    assert_gate_holds(group, NORTH, GATE_MODE);
}

TEST(test_an_approval_ends_when_the_destination_recovers, PLAY) {
    struct group *group = play_open_due_undo(0);
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_int_equal(approve(group, "us-east-1", group_service(group)->epoch + 1), CORE_OK);
    play_wait(group, 1);
    assert_int_equal(move_turn_gate(group->state, 0, EAST), GATE_COUNT);
    play_revive(group, WEST);
    play_kill(group, WEST);
    assert_gate_holds(group, EAST, GATE_MODE);
}

/* Changes one field of a TURN that apply would take. */
#define ASSERT_REFUSED(change, error)                                                              \
    do {                                                                                           \
        struct command *turn = play_new_turn(group, NORTH);                                        \
        turn->decide.change;                                                                       \
        assert_int_equal(group_do(group, turn), error);                                            \
    } while (0)

TEST(test_apply_checks_every_part_of_a_turn, PLAY) {
    struct group *group = play_open_due_redirection(0);
    ASSERT_REFUSED(service = 1, CORE_NO_SERVICE);
    ASSERT_REFUSED(spec_index--, CORE_CHANGED);
    ASSERT_REFUSED(epoch--, CORE_CHANGED);
    ASSERT_REFUSED(epoch++, CORE_CHANGED);
    ASSERT_REFUSED(to = NONE_INDEX, CORE_NO_REGION);
    ASSERT_REFUSED(to = EAST, CORE_NO_REGION);
    ASSERT_REFUSED(to = WEST, CORE_NO_REGION);
    ASSERT_REFUSED(to = EU, CORE_NO_REGION);
    ASSERT_REFUSED(gates[GATE_CLOCK].result = GATE_FAIL, CORE_GATE);
    ASSERT_REFUSED(gates[GATE_TARGET_READY].result = GATE_SKIPPED, CORE_GATE);
    ASSERT_REFUSED(mongo.dead = 1, CORE_GATE);
    ASSERT_REFUSED(plan.count--, CORE_PLAN);
    group->state->feature_level = 3;
    assert_int_equal(play_turn(group, NORTH), CORE_NOT_SUPPORTED);
    group->state->feature_level = 4;
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
}

/* These are the frozen rules of level4_moves.c. test_rulings.c and test_rule.c have today's. */
int main(void) {
    group_use_level(4);
    return test_run_all(NULL, NULL);
}

/* `prepare: suspected`: when a standby is raised early, to which number, and that nothing waits for
 * it. The service is active in the east. */
#include "core/capacity.h"
#include "core/early_raise.h"
#include "plan_rules.h"
#include "play.h"

static void set_peak(struct group *group, uint32_t copies) {
    struct command *command = group_new(COMMAND_PEAK);
    command->peak = (struct command_peak){0, 0, copies, group->state->spec_index};
    assert_int_equal(group_do(group, command), CORE_OK);
}

static struct group *open_preparing(uint32_t features) {
    struct group *group = play_open(features);
    struct spec *spec = play_spec(group);
    spec->services[0].policy.prepare = PREPARE_SUSPECTED;
    spec->services[0].capacity[0].has_standby = true;
    spec->services[0].capacity[0].replicas = 0;
    spec->services[0].capacity[0].standby = (features & WITH_COLD) != 0 ? 0 : 2;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    set_peak(group, 12);
    return group;
}

static void lead(struct group *group, uint32_t seconds) {
    assert_false(play_lead(group, seconds));
}

static void suspect_east(struct group *group) {
    play_vote(group, EAST, OPINION_DOWN);
    lead(group, 5);
    assert_true(has_suspect(group));
}

static void false_alarm(struct group *group) {
    suspect_east(group);
    play_vote(group, EAST, OPINION_UP);
    assert_false(has_suspect(group));
}

static enum core_error raise_early(struct group *group, uint32_t region) {
    struct command *command = group_new(COMMAND_RAISE);
    command->raise = (struct command_raise){group_service(group)->suspect.index, 0, region};
    return group_do(group, command);
}

static uint32_t rising(const struct group *group) {
    return early_raise_regions(group->state, 0);
}

static void lower(struct group *group, const char *region) {
    assert_int_equal(group_move(group, region, EXECUTION_STANDBY, 0), CORE_OK);
    group_carry_out(group);
}

TEST(test_a_suspicion_raises_the_standby_and_the_failover_takes_over, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    const struct service *service = group_service(group);
    uint64_t epoch = service->epoch;
    assert_int_equal(raise_early(group, WEST), CORE_NOT_SUSPECTED);
    suspect_east(group);
    assert_int_equal(rising(group), BIT(WEST));
    assert_int_equal(early_raise_probed_regions(group->state, 0), 0);
    assert_int_equal(service->early_copies[0], 12);
    assert_int_equal(raise_early(group, WEST), CORE_CHANGED);
    assert_int_equal(service->epoch, epoch);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
    assert_true(play_lead(group, CONFIRM_S));
    assert_int_equal(play_step(group, STEP_SCALE)->number, 12);
    assert_int_equal(rising(group), 0);
    play_assert_arrives(group, WEST);
    assert_int_equal(service->raised_early, 0);
    assert_int_equal(service->early_copies[0], 0);
}

static uint64_t time_to_decide_ms(enum prepare prepare) {
    struct group *group = open_preparing(WITH_COPIES);
    uint64_t since_ms = group->now_ms;
    group->state->spec.services[0].policy.prepare = prepare;
    play_vote(group, EAST, OPINION_DOWN);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_saw(group, EVENT_RAISING), prepare == PREPARE_SUSPECTED);
    return group->now_ms - since_ms;
}

TEST(test_the_decision_comes_no_later, PLAY) {
    assert_int_equal(time_to_decide_ms(PREPARE_SUSPECTED), time_to_decide_ms(PREPARE_DECIDED));
}

TEST(test_an_approval_and_a_persons_command_find_nothing_in_their_way, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    struct command *failover = group_new_move(group, "us-west-2", EXECUTION_FAILOVER, 0);
    suspect_east(group);
    assert_int_equal(rising(group), BIT(WEST));
    assert_int_equal(group_do(group, failover), CORE_OK);

    group = open_preparing(WITH_COPIES);
    group->state->spec.services[0].mode = MODE_ADVISE;
    struct command *approve = group_new(COMMAND_APPROVE);
    approve->choice = (struct command_choice){
        .service = "nocturnal", .to = "us-west-2", .epoch = group_service(group)->epoch + 1};
    suspect_east(group);
    lead(group, 2 * CONFIRM_S);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    assert_int_equal(rising(group), BIT(WEST));
    assert_int_equal(group_do(group, approve), CORE_OK);
    assert_true(play_lead(group, 5));
}

TEST(test_overrides_prevent_it_and_stop_it, PLAY) {
    for (enum override_kind kind = 0; kind < OVERRIDE_KIND_COUNT; kind++) {
        const char *region = kind == OVERRIDE_MAINTENANCE ? "us-west-2" : "";
        struct group *group = open_preparing(WITH_COPIES);
        assert_int_equal(group_override(group, kind, region, 0), CORE_OK);
        suspect_east(group);
        assert_int_not_equal(raise_early(group, WEST), CORE_OK);
        assert_int_equal(group_service(group)->raised_early, 0);
        play_lift(group, kind, region);
        lead(group, 2);
        assert_int_equal(rising(group), BIT(WEST));
        assert_int_equal(group_override(group, kind, region, 0), CORE_OK);
        assert_int_equal(rising(group), 0);
    }
}

#define REFUSED_WITH(error, field, value)                                                          \
    do {                                                                                           \
        typeof(field) before = (field);                                                            \
        (field) = (value);                                                                         \
        assert_int_equal(raise_early(group, WEST), error);                                         \
        (field) = before;                                                                          \
    } while (0)

TEST(test_apply_checks_the_entry, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    struct spec_service *spec = &group->state->spec.services[0];
    struct service *service = group_service(group);
    spec->policy.prepare = PREPARE_DECIDED;
    suspect_east(group);
    assert_int_equal(raise_early(group, WEST), CORE_GATE);
    spec->policy.prepare = PREPARE_SUSPECTED;
    REFUSED_WITH(CORE_GATE, spec->mode, MODE_OBSERVE);
    REFUSED_WITH(CORE_GATE, group->state->halted, true);
    REFUSED_WITH(CORE_GATE, spec->capacity[0].standby, 12);
    REFUSED_WITH(CORE_GATE, spec->capacity_count, 0);
    REFUSED_WITH(CORE_VETOED, service->suspect.rejected, true);
    assert_int_equal(raise_early(group, EAST), CORE_NO_REGION);
    assert_int_equal(raise_early(group, EU), CORE_NO_REGION);
    assert_int_equal(raise_early(group, NONE_INDEX), CORE_NO_REGION);
    struct command *command = group_new(COMMAND_RAISE);
    command->raise = (struct command_raise){service->suspect.index, 1, WEST};
    assert_int_equal(group_do(group, command), CORE_NO_SERVICE);
    command = group_new(COMMAND_RAISE);
    command->raise = (struct command_raise){service->suspect.index - 1, 0, WEST};
    assert_int_equal(group_do(group, command), CORE_NOT_SUSPECTED);
    service->last_move_end_ms = group->state->time_ms; /* a cooldown is no obstacle */
    assert_int_equal(raise_early(group, WEST), CORE_OK);
}

TEST(test_a_region_without_room_is_not_raised, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    struct spec *spec = play_spec(group);
    uint32_t other = spec_add_service(spec, "reports");
    spec->regions[WEST].max_active = 1;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    group->state->services[other].adopted = true;
    group->state->services[other].active = WEST;
    suspect_east(group);
    assert_int_equal(raise_early(group, WEST), CORE_GATE);
}

TEST(test_only_the_likely_destination_is_raised, PLAY) {
    struct group *group = open_preparing(WITH_COPIES | WITH_MORE_REGIONS);
    const struct service *service = group_service(group);
    play_vote(group, WEST, OPINION_DOWN);
    suspect_east(group);
    assert_int_equal(service->raised_early, BIT(NORTH));
    assert_int_equal(raise_early(group, WEST), CORE_GATE);
    play_vote(group, NORTH, OPINION_DOWN);
    lead(group, 2);
    assert_int_equal(rising(group), BIT(SOUTH));
    assert_true(play_lead(group, CONFIRM_S));
    assert_int_equal(raise_early(group, NORTH), CORE_IN_PROGRESS);
    play_assert_arrives(group, SOUTH);
    assert_int_equal(service->raised_early, BIT(NORTH));
}

TEST(test_a_standby_whose_members_lag_is_raised_for_a_person, PLAY) {
    struct group *group = open_preparing(WITH_COPIES | WITH_SET);
    for (uint32_t i = W1; i <= W2; i++) {
        play_facts()->members[i].optime = (struct mongo_optime){7, 900, 9, 900399};
    }
    suspect_east(group);
    lead(group, 2 * CONFIRM_S);
    assert_true(was_blocked(group));
    assert_int_equal(rising(group), BIT(WEST));
}

TEST(test_errors_raise_a_standby_that_is_ruled_out_because_a_death_may_follow, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    group_service(group)->ruling.regions[WEST].failed_ms = group->wall_ms;
    play_errors(group, WEST, ERRORS_FEW, true);
    play_errors(group, EAST, ERRORS_TOO_MANY, false);
    lead(group, 2 * CONFIRM_S);
    assert_true(was_blocked(group));
    assert_int_equal(rising(group), BIT(WEST));
}

TEST(test_a_cold_standby_is_raised_and_probed, PLAY) {
    struct group *group = open_preparing(WITH_COLD);
    suspect_east(group);
    assert_int_equal(early_raise_probed_regions(group->state, 0), BIT(WEST));
    play_vote(group, WEST, OPINION_DOWN); /* its copies are starting */
    lead(group, 20);
    assert_int_equal(early_raise_probed_regions(group->state, 0), BIT(WEST));
    play_vote(group, WEST, OPINION_UP);
    assert_true(play_lead(group, 10));
    assert_false(capacity_awaits_checks(group->state, 0));
    assert_int_equal(move_hold_of(group->state, 0, STEP_SWITCH), HOLD_NONE);
    assert_int_equal(capacity_probed_regions(group->state, 0), BIT(WEST));
}

TEST(test_a_cold_standby_that_is_still_starting_delays_no_decision, PLAY) {
    struct group *group = open_preparing(WITH_COLD);
    suspect_east(group);
    play_vote(group, WEST, OPINION_DOWN);
    assert_true(play_lead(group, CONFIRM_S));
    assert_int_equal(standing_of(group->state, 0, WEST), STANDING_FAILING);
}

TEST(test_errors_raise_a_cold_standby_without_probing_it, PLAY) {
    struct group *group = open_preparing(WITH_COLD);
    play_errors(group, EAST, ERRORS_TOO_MANY, false);
    lead(group, 5);
    assert_int_equal(rising(group), BIT(WEST));
    assert_int_equal(early_raise_probed_regions(group->state, 0), 0);
}

TEST(test_false_alarms_raise_no_further, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    const struct service *service = group_service(group);
    false_alarm(group);
    assert_int_equal(rising(group), 0);
    assert_int_equal(service->raised_early, BIT(WEST));
    set_peak(group, 20);
    false_alarm(group);
    assert_int_equal(service->early_copies[0], 12);
    lower(group, "us-west-2");
    assert_int_equal(service->raised_early, 0);
    false_alarm(group);
    assert_int_equal(service->early_copies[0], 20);
    set_peak(group, 30);
    suspect_east(group);
    assert_int_equal(service->early_copies[0], 20);
    assert_true(play_lead(group, CONFIRM_S));
    assert_int_equal(play_step(group, STEP_SCALE)->number, 30);
}

TEST(test_a_lowering_ends_before_the_next_raise, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    char eid[EID_SIZE];
    struct fence mark;
    false_alarm(group);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    play_until_sent(group, STEP_LOWER);
    suspect_east(group);
    assert_int_equal(raise_early(group, WEST), CORE_IN_PROGRESS);
    assert_int_equal(play_end(group, STEP_LOWER, STEP_UNKNOWN), CORE_OK);
    assert_int_equal(group_service(group)->raised_early, BIT(WEST));
    lead(group, 2);
    assert_int_equal(rising(group), BIT(WEST));
    early_raise_eid(group->state, 0, eid);
    assert_true(eid_parse(eid, &mark));
    assert_int_equal(mark.epoch, group_execution(group)->epoch + 1);
}

TEST(test_a_new_spec_keeps_what_can_be_lowered, PLAY) {
    struct group *group = open_preparing(WITH_COPIES | WITH_MORE_REGIONS);
    const struct service *service = group_service(group);
    false_alarm(group);
    struct spec *spec = play_spec(group);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(service->early_copies[0], 12);
    spec->services[0].capacity[0].minimum = 15;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(service->raised_early, BIT(WEST));
    false_alarm(group);
    assert_int_equal(service->early_copies[0], 15);
    ASSERT_BREAKS(spec, spec->services[0].capacity[0].has_standby = false);
    ASSERT_BREAKS(spec, spec->services[0].policy.prepare = PREPARE_COUNT);
    spec->services[0].policy.prepare = PREPARE_DECIDED;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(service->raised_early, BIT(WEST));
    spec->services[0].capacity[0].has_standby = false;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(service->raised_early, 0);
}

TEST(test_a_released_service_has_no_raised_standby, PLAY) {
    struct group *group = open_preparing(WITH_COPIES);
    false_alarm(group);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_RELEASE, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->raised_early, 0);
}

/* Random failures, recoveries and people's orders during moves, with every mix of features, from a
 * printed seed (CORE_SEED reruns it). test_random.c tries nonsense, and rarely comes so far.
 * Apply takes each step that is offered, no state breaks an invariant, and no move waits for ever.
 */
#include <stdio.h>

#include "play.h"

#define EVENTS 400
#define ROUND_MAX 4

static const uint32_t regions[] = {EAST, WEST, NORTH, SOUTH};
static uint64_t random_state;
static uint32_t turns_seen[EXECUTION_TURN_COUNT];

/* xorshift64* */
static uint32_t below(uint32_t limit) {
    random_state ^= random_state >> 12;
    random_state ^= random_state << 25;
    random_state ^= random_state >> 27;
    return (uint32_t)(random_state * UINT64_C(2685821657736338717) >> 32) % limit;
}

/* One entry of the move, or one program of its runbook. */
static void go_on(struct group *group, enum run_step_phase program_end) {
    group_rule(group, 0);
    const struct run *run = state_find_before_switch(group->state, 0);
    struct command *next = group_next_step(group, 0);
    if (next != NULL) {
        enum step_kind kind = group_execution(group)->steps[next->step.step].kind;
        enum core_error error = group_do(group, next);
        /* The leader learns these two from apply: a switchover's objection, and a late start. */
        assert_true(error == CORE_OK || (error == CORE_GATE && kind == STEP_CAPACITY) ||
                    error == CORE_BEGIN_EXPIRED);
    } else if (run != NULL && run->phase == RUN_OPEN) {
        play_program(group, run, program_end);
    }
}

static void act_as_a_person(struct group *group, uint32_t region) {
    static const enum execution_kind kinds[] = {EXECUTION_SWITCHOVER, EXECUTION_SWITCHOVER,
                                                EXECUTION_FAILOVER, EXECUTION_REPAIR};
    if (below(5) == 0) {
        (void)group_choice(group, COMMAND_CANCEL, "");
    } else {
        (void)group_move(group, group->state->spec.regions[region].name,
                         kinds[below(ARRAY_LENGTH(kinds))], 0);
    }
}

static void happen(struct group *group, bool with_people) {
    static const enum run_step_phase ends[] = {RUN_STEP_DONE, RUN_STEP_DONE, RUN_STEP_DONE,
                                               RUN_STEP_FAILED, RUN_STEP_LAPSED};
    enum run_step_phase end = with_people ? ends[below(ARRAY_LENGTH(ends))] : RUN_STEP_DONE;
    uint32_t region = regions[below(ARRAY_LENGTH(regions))];
    uint32_t dice = below(20);
    if (dice < 3) {
        play_vote(group, region, OPINION_UP);
    } else if (dice < 5) {
        bool hits_move = execution_is_open(group_execution(group)) && dice == 3;
        play_vote(group, hits_move ? group_execution(group)->to : region, OPINION_DOWN);
    } else if (dice == 5) {
        play_errors(group, region, below(2) == 0 ? ERRORS_TOO_MANY : ERRORS_FEW, below(2) == 0);
    } else if (dice < 8 && with_people) {
        act_as_a_person(group, region);
    } else if (dice < 12 && play_lead(group, 1 + below(2 * CONFIRM_S))) {
        turns_seen[group_execution(group)->turn]++;
        go_on(group, end);
    } else {
        go_on(group, end);
    }
    assert_false(group->state->halted);
    /* Invariant 36. */
    bool may_be_promoted = execution_is_open(group_execution(group)) &&
                           move_has_promoted(group_execution(group)) &&
                           group_execution(group)->to != group_service(group)->active;
    assert_true(!may_be_promoted || lease_region(group->state, 0) == NONE_INDEX);
}

static void assert_comes_to_rest(struct group *group) {
    const struct run *run = state_find_before_switch(group->state, 0);
    if (run != NULL && run->phase == RUN_ASKS) {
        assert_int_equal(group_choice(group, COMMAND_RELEASE, "before_switch"), CORE_OK);
    }
    for (size_t i = 0; i < ARRAY_LENGTH(regions); i++) {
        group->errors[regions[i]] = ERRORS_FEW;
        play_vote(group, regions[i], OPINION_UP);
    }
    /* The rule may still undo a move that isn't needed any more, but only once. */
    if (play_lead(group, 5 * CONFIRM_S)) {
        assert_true(group_execution(group)->turn == TURN_UNDO);
        assert_false(play_lead(group, 5 * CONFIRM_S));
    }
    play_on(group);
    assert_false(execution_is_open(group_execution(group)));
    assert_true(group_service(group)->half_moved ||
                lease_region(group->state, 0) == group_service(group)->active);
}

/* The only region that is up gets the users and the lease, however the moves stand. */
static void assert_users_reach(struct group *group, uint32_t survivor) {
    for (size_t i = 0; i < ARRAY_LENGTH(regions); i++) {
        group->errors[regions[i]] = ERRORS_FEW;
        play_vote(group, regions[i], regions[i] == survivor ? OPINION_UP : OPINION_DOWN);
    }
    for (uint32_t round = 0; round < 12; round++) {
        (void)play_lead(group, CONFIRM_S);
        play_on(group);
    }
    assert_int_equal(lease_region(group->state, 0), survivor);
    assert_int_equal(move_users_region(group_service(group)), survivor);
}

static struct group *play_events(uint32_t features, uint32_t count, bool with_people) {
    struct group *group = play_open(features | WITH_MORE_REGIONS);
    struct spec_policy *policy = &group->state->spec.services[0].policy;
    policy->cooldown_ms = policy->max_moves_window_ms = 60000;
    for (uint32_t i = 0; i < count; i++) {
        happen(group, with_people);
    }
    return group;
}

static bool has_seen_each_turn(void) {
    for (uint32_t turn = 0; turn < EXECUTION_TURN_COUNT; turn++) {
        if (turns_seen[turn] == 0) {
            return false;
        }
    }
    return true;
}

/* One round of all features may miss the rarest kind of turn by chance. */
TEST(test_every_move_ends_between_well_regions, PLAY) {
    for (uint32_t round = 0; round < ROUND_MAX && !has_seen_each_turn(); round++) {
        for (uint32_t features = 0; features < WITH_MORE_REGIONS; features++) {
            assert_comes_to_rest(play_events(features, EVENTS, true));
        }
    }
    assert_true(has_seen_each_turn());
}

/* Without cold standbys, of which nobody can know whether they would start. */
TEST(test_without_people_the_last_living_region_gets_the_users, PLAY) {
    for (uint32_t i = 0; i < 4 * WITH_MORE_REGIONS; i++) {
        uint32_t features = i % WITH_MORE_REGIONS & ~(uint32_t)WITH_COLD;
        struct group *group = play_events(features, below(EVENTS), false);
        /* The replica set has members only in the first two regions. */
        assert_users_reach(group, regions[below((features & WITH_SET) != 0 ? 2 : 4)]);
    }
}

int main(void) {
    const char *seed_text = getenv("CORE_SEED");
    random_state = seed_text != NULL ? strtoull(seed_text, NULL, 10) : 20261226;
    printf("CORE_SEED=%llu\n", (unsigned long long)random_state);
    int status = EXIT_SUCCESS;
    for (uint32_t level = FEATURE_LEVEL_FLOOR;
         level <= FEATURE_LEVEL_NEWEST && status == EXIT_SUCCESS; level++) {
        printf("feature level %u\n", level);
        memset(turns_seen, 0, sizeof turns_seen);
        group_use_level(level);
        status = test_run_all(NULL, NULL);
    }
    return status;
}

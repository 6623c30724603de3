/* A leader whose clock is wrong hands leadership over: to whom, when, and how often. */

#include "test.h"
#include "handover/heir.h"
#include "shown.h"

#define HOUR_MS 3600000

static struct heir_memory memory;

/* After so long: NONE_INDEX, or whom it hands over to. */
static uint32_t ask_after(uint64_t ms) {
    struct facts facts;
    group.now_ms += ms;
    group.wall_ms += ms;
    group_report(&group, EVERYBODY, all_up);
    scene_facts(&group, LEADER_PLACE, &facts);
    return heir_by_clock(&facts, &memory);
}

static void begin(uint32_t wrong) {
    memory = (struct heir_memory){0};
    assert_int_equal(ask_after(10000), NONE_INDEX);
    group.ahead_ms[wrong] = HOUR_MS;
    assert_int_equal(ask_after(0), NONE_INDEX);
}

TEST(test_own_clock, SHOWN) {
    begin(LEADER_PLACE);
    assert_int_equal(ask_after(HEIR_STEADY_MS - 1), NONE_INDEX);
    assert_int_equal(ask_after(1), EAST);
}

/* Who is right goes on; and so does who can't tell. */
TEST(test_another_clock, SHOWN) {
    begin(EU);
    assert_int_equal(ask_after(HOUR_MS), NONE_INDEX);
    group.ahead_ms[EAST] = 2 * HOUR_MS;
    assert_int_equal(ask_after(HOUR_MS), NONE_INDEX);
}

TEST(test_a_late_report, SHOWN) {
    begin(LEADER_PLACE);
    assert_int_equal(ask_after(1000), NONE_INDEX);
    group.ahead_ms[LEADER_PLACE] = 0;
    assert_int_equal(ask_after(500), NONE_INDEX);
    group.ahead_ms[LEADER_PLACE] = HOUR_MS;
    assert_int_equal(ask_after(500), NONE_INDEX);
    assert_int_equal(ask_after(1000), NONE_INDEX);
}

/* Each try waits longer than the one before, until it has led with a right clock. */
TEST(test_no_ping_pong, SHOWN) {
    begin(LEADER_PLACE);
    assert_int_equal(ask_after(HEIR_STEADY_MS), EAST);
    uint32_t tries = 0;
    for (uint32_t second = 0; second < 3600; second++) {
        tries += ask_after(1000) != NONE_INDEX;
    }
    assert_in_range(tries, 8, 13);
    group.ahead_ms[LEADER_PLACE] = 0;
    assert_int_equal(ask_after(1000), NONE_INDEX);
    group.ahead_ms[LEADER_PLACE] = HOUR_MS;
    assert_int_equal(ask_after(1000), NONE_INDEX);
    assert_int_equal(ask_after(HEIR_STEADY_MS), EAST);
}

TEST(test_whom, SHOWN) {
    struct facts facts;
    begin(EU);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_int_equal(heir_choose(&facts), EAST);
    assert_true(heir_has_wrong_clock(&facts, EU));
    facts.links[LEADER_PLACE].match_index += HEIR_BEHIND_MAX;
    assert_int_equal(heir_choose(&facts), EAST);
    facts.links[LEADER_PLACE].match_index++;
    assert_int_equal(heir_choose(&facts), NONE_INDEX);
    facts.links[EAST].up = false;
    assert_int_equal(heir_choose(&facts), NONE_INDEX);
    facts.links[EAST] = facts.links[LEADER_PLACE];
    facts.links[EAST].joining = true;
    assert_int_equal(heir_choose(&facts), NONE_INDEX);
    /* A node that doesn't lead knows nothing of clocks. */
    scene_facts(&group, EU, &facts);
    assert_false(heir_has_wrong_clock(&facts, EU));
    assert_int_equal(heir_by_clock(&facts, &memory), NONE_INDEX);
}

/* A decision that hasn't begun would lapse; a request is given time, a forced config all of it. */
TEST(test_not_in_the_middle, SHOWN) {
    struct execution *execution = &group.state->services[0].execution;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    begin(LEADER_PLACE);
    assert_int_equal(ask_after(HOUR_MS), NONE_INDEX);
    execution->phase = EXECUTION_RUNNING;
    execution->steps[0].phase = STEP_ATTEMPTED;
    execution->steps[0].kind = STEP_FORCE;
    assert_int_equal(ask_after(HOUR_MS), NONE_INDEX);
    execution->steps[0].kind = STEP_DNS;
    memory = (struct heir_memory){0};
    assert_int_equal(ask_after(0), NONE_INDEX);
    assert_int_equal(ask_after(HEIR_ATTEMPT_MS - 1), NONE_INDEX);
    assert_int_equal(ask_after(1), EAST);
    memory = (struct heir_memory){0};
    execution->steps[0].phase = STEP_DONE;
    assert_int_equal(ask_after(0), NONE_INDEX);
    assert_int_equal(ask_after(HEIR_STEADY_MS), EAST);
}

/* The rise to this version's level converts a move that began below level 5 (core/past/rise.c).
 *
 *   test-released-conversion tests/released/logs
 */
#include <stdlib.h>

#include "test.h"
#include "base/allocate.h"
#include "core/lease.h"
#include "core/move.h"
#include "group.h"
#include "recorded_log.h"

static const char *folder;

/* What a service's move has come to. */
struct outcome {
    enum execution_phase phase;
    enum execution_result result;
    uint32_t active;
    bool is_half_moved;
    uint32_t counted_moves;
};

static struct outcome read_outcome(const struct service *service) {
    struct outcome outcome = {service->execution.phase, service->execution.result, service->active,
                              service->half_moved, 0};
    for (uint32_t i = 0; i < RECENT_MOVE_MAX; i++) {
        outcome.counted_moves += service->recent_move_ms[i] != 0;
    }
    return outcome;
}

static struct group open_log(const char *path, struct state *state) {
    recorded_log_replay(path, state);
    return (struct group){.state = state,
                          .index = state->applied_index,
                          .term = state->leader_term,
                          .wall_ms = state->time_ms};
}

static void rise(struct group *group) {
    struct command *command = group_new(COMMAND_FEATURE);
    command->feature.level = FEATURE_LEVEL_OF_PRODUCT;
    assert_int_equal(group_do(group, command), CORE_OK);
}

/* Takes each step that apply accepts, against targets that always say yes. */
static void carry_out(struct group *group, uint32_t service) {
    for (struct command *step; (step = group_next_step(group, service)) != NULL;) {
        if (group_do(group, step) != CORE_OK) {
            return;
        }
    }
}

static void for_each_service(const char *pattern,
                             bool (*check)(const char *path, struct state *state,
                                           uint32_t service)) {
    struct state *state = allocate_zeroed(sizeof *state);
    uint32_t checked = 0;
    glob_t logs;
    recorded_log_find(folder, pattern, &logs);
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        recorded_log_replay(logs.gl_pathv[i], state);
        uint32_t count = state->spec.service_count;
        for (uint32_t s = 0; s < count; s++) {
            checked += check(logs.gl_pathv[i], state, s);
        }
    }
    assert_true(2 * (size_t)checked > logs.gl_pathc);
    globfree(&logs);
    free(state);
}

#define CHECK(condition)                                                                           \
    if (!(condition)) {                                                                            \
        fail_msg("%s, service %u: " #condition, path, service);                                    \
    }

static bool check_rise(const char *path, struct state *state, uint32_t service) {
    struct group group = open_log(path, state);
    const struct service *s = &state->services[service];
    const struct outcome before = read_outcome(s);
    uint32_t leased = lease_region(state, service);
    bool has_promoted = execution_is_open(&s->execution) && move_has_promoted(&s->execution) &&
                        s->execution.to != s->active;
    rise(&group);
    const struct outcome after = read_outcome(s);
    CHECK(s->execution.is_ruled == execution_is_move(&s->execution));
    CHECK(after.phase == before.phase && after.active == before.active);
    CHECK(after.is_half_moved == before.is_half_moved);
    CHECK(leased == NONE_INDEX || lease_region(state, service) == leased);
    CHECK(!has_promoted || lease_region(state, service) == NONE_INDEX);
    CHECK(!has_promoted || move_has_cut_over(&s->execution));
    return s->execution.is_ruled;
}

TEST(the_rise_puts_each_move_under_the_rule_and_moves_nothing) {
    for_each_service("open-*", check_rise);
    for_each_service("half-moved-*", check_rise);
}

static bool check_end(const char *path, struct state *state, uint32_t service) {
    struct group group = open_log(path, state);
    const struct service *s = &state->services[service];
    if (!execution_is_open(&s->execution) || !execution_is_move(&s->execution)) {
        return false;
    }
    carry_out(&group, service);
    const struct outcome old = read_outcome(s);
    if (old.phase != EXECUTION_ENDED) {
        return false; /* the old rules hold the move */
    }
    group = open_log(path, state);
    rise(&group);
    group_allow(&group, service);
    carry_out(&group, service);
    const struct outcome converted = read_outcome(s);
    if (move_hold_of(state, service, STEP_DNS) == HOLD_DOWN) {
        return false; /* unlike the first releases, Noctua sends no user to a region that is down */
    }
    CHECK(converted.phase == EXECUTION_ENDED && converted.result == old.result);
    CHECK(converted.active == old.active && converted.is_half_moved == old.is_half_moved);
    /* Today's bounds count only a move that has moved the users. */
    CHECK(converted.counted_moves <= old.counted_moves);
    CHECK(converted.counted_moves == old.counted_moves || old.result != RESULT_DONE);
    return true;
}

TEST(a_converted_move_ends_as_it_would_have_and_counts_once) {
    for_each_service("open-[1-4]-*", check_end);
}

int main(int argc, char **argv) {
    assert_int_equal(argc, 2);
    folder = argv[1];
    return test_run_all(NULL, NULL);
}

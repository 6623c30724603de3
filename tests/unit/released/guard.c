/* The recorded logs notice each condition of an old feature level in core (conditions.h).
 *
 *   test-released-guard tests/released/logs
 *
 * One condition at a time gets the answer of the newest level, as if somebody had deleted it. Some
 * entry of some log must then give another digest or result than it gave in the release. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "conditions.h"
#include "recorded_log.h"

#define CASE_MAX 512
#define LOG_MAX 512

/* The conditions that no log can notice, because they can't change the state, or because apply
 * never reaches them. Each excuse is for exactly one condition. */
static const struct excuse {
    const char *function, *call, *why;
} excuses[] = {
    {"past_raise_level", "level_has(level, FEATURE_LASTING_RAISE)",
     "only the rise from 1 to 2 stays below it, and level 1 has no capacity to raise"},
    {"recovery_may_have_made_large_epochs", "state_has(state, FEATURE_SMALL_EPOCHS)",
     "apply never asks; `recover` and `restore` do, about the copy that they read"},
    /* At the floor, the leader must still lead a move that began below level 5. */
    {"keeps_lease", "past_is_old_move(execution)", "apply never asks who may hold a lease"},
    {"level4_keeps_lease", "execution_has_stages(execution)", "only keeps_lease calls it"},
    {"move_allowance", "execution_is_ruled(execution)", "apply never asks; the executor does"},
    {"move_is_ruled_to_go_on", "execution_is_ruled(&service->execution)", "only the executor asks"},
    {"follow_rulings", "execution_is_ruled(execution)", "it is the leader's policy"},
    {"ruling_limit_to_level", "level_has(level, ruling_fields[i].level)",
     "it is the leader's policy"},
    {"read_gate", "state_has(a->state, row->feature)", "apply never evaluates all gates"},
    {"choose_skips", "state_has(state, gate_rows[gate].feature)", "it prepares a command"},
    {"is_judged", "execution_is_ruled(execution)", "it prepares the leader's rule"},
    {"move_follows_standings", "execution_has_stages(execution)",
     "apply asks only about moves with stages; the executor asks about any"},
    {"move_may_be_replaced", "execution_is_ruled(execution)",
     "apply asks about an old move only together with has_untouched_zones, which no old move has"},
    /* These need logs once level 7 is released. Until then, test_conversion.c tests them. */
    {"past_raise_level", "past_is_old_move(&state->services[s].execution)",
     "only the rise to level 7 reaches it"},
    {"convert_move", "execution_has_stages(execution)", "only the rise to level 7 reaches it"},
};

/* One feature of one condition. A condition that chooses between two features has two cases. */
struct guarded_case {
    const struct condition *condition;
    uint32_t level;
    /* By log: the index of the last entry in which the newest level would answer differently, or 0
     * if there is none. */
    uint64_t last_index[LOG_MAX];
    bool is_noticed;
};

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
extern const struct condition *const __start_conditions[];
extern const struct condition *const __stop_conditions[];
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static const char *folder;
static glob_t logs;
static struct state *replayed;

static struct guarded_case cases[CASE_MAX];
static uint32_t case_count;

static size_t surveyed_log;
static const struct guarded_case *forced; /* NULL during the survey */
static bool has_forced_entry;             /* an answer was changed in the current entry */

/* A condition in a header exists once for each file that includes the header. */
static bool is_same_condition(const struct condition *a, const struct condition *b) {
    return a == b ||
           (a->line == b->line && text_equal(a->call, b->call) && text_equal(a->file, b->file));
}

static struct guarded_case *find_or_add_case(const struct condition *condition, uint32_t level) {
    for (uint32_t i = 0; i < case_count; i++) {
        if (cases[i].level == level && is_same_condition(cases[i].condition, condition)) {
            return &cases[i];
        }
    }
    assert_true(case_count < CASE_MAX);
    cases[case_count].condition = condition;
    cases[case_count].level = level;
    return &cases[case_count++];
}

bool condition_answer(const struct condition *condition, uint32_t level, bool answer,
                      bool newest_answer) {
    if (answer == newest_answer) {
        return answer;
    }
    if (forced == NULL) {
        find_or_add_case(condition, level)->last_index[surveyed_log] = replayed->applied_index + 1;
        return answer;
    }
    if (forced->level != level || !is_same_condition(forced->condition, condition)) {
        return answer;
    }
    has_forced_entry = true;
    return newest_answer;
}

static bool is_as_recorded(const struct recorded_log *log) {
    char line[RECORDED_LINE_SIZE];
    recorded_log_describe(log->state, log->kind, log->result, line);
    return text_equal(line, log->recorded);
}

/* Finds the logs in which each case may matter. The true answers must give the recorded state, or
 * else every case would seem to be noticed. */
static void survey(void) {
    for (surveyed_log = 0; surveyed_log < logs.gl_pathc; surveyed_log++) {
        recorded_log_replay(logs.gl_pathv[surveyed_log], replayed);
    }
}

/* Digests take most of the time, so only entries with a changed answer get one. */
static bool log_notices(size_t number, const struct guarded_case *guarded) {
    struct recorded_log log;
    bool differs = false;
    forced = guarded;
    recorded_log_init(&log, logs.gl_pathv[number], replayed);
    while (!differs && replayed->applied_index < guarded->last_index[number]) {
        has_forced_entry = false;
        if (!recorded_log_apply_next(&log)) {
            break;
        }
        differs = has_forced_entry && !is_as_recorded(&log);
    }
    recorded_log_finish(&log);
    return differs;
}

static bool some_log_notices(const struct guarded_case *guarded) {
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        if (guarded->last_index[i] != 0 && log_notices(i, guarded)) {
            return true;
        }
    }
    return false;
}

static uint32_t count_features(const struct condition *condition) {
    uint32_t count = 0;
    for (const char *at = condition->call; (at = strstr(at, "FEATURE_")) != NULL; at++) {
        count++;
    }
    return count;
}

/* Whether each feature that the condition names is noticed, or is above the floor. */
static bool is_guarded(const struct condition *condition) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < case_count; i++) {
        count += is_same_condition(cases[i].condition, condition) &&
                 (cases[i].is_noticed || cases[i].level > FEATURE_LEVEL_FLOOR);
    }
    return condition->level > FEATURE_LEVEL_FLOOR ||
           (count > 0 && count >= count_features(condition));
}

/* Marks the condition's excuse as used. Returns false if it has none. */
static bool use_excuse(const struct condition *condition, const struct condition *users[]) {
    for (size_t i = 0; i < ARRAY_LENGTH(excuses); i++) {
        bool is_free = users[i] == NULL || is_same_condition(users[i], condition);
        if (is_free && text_equal(excuses[i].function, condition->function) &&
            text_equal(excuses[i].call, condition->call)) {
            users[i] = condition;
            return true;
        }
    }
    return false;
}

static uint32_t report_faults(void) {
    const struct condition *users[ARRAY_LENGTH(excuses)] = {};
    uint32_t faults = 0;
    for (const struct condition *const *at = __start_conditions; at != __stop_conditions; at++) {
        const struct condition *condition = *at;
        if (!is_guarded(condition) && !use_excuse(condition, users)) {
            print_error("%s:%" PRIu32 ": no log notices %s in %s\n", condition->file,
                        condition->line, condition->call, condition->function);
            faults++;
        }
    }
    for (size_t i = 0; i < ARRAY_LENGTH(excuses); i++) {
        if (users[i] == NULL) {
            print_error("no condition needs the excuse for %s in %s (\"%s\")\n", excuses[i].call,
                        excuses[i].function, excuses[i].why);
            faults++;
        }
    }
    return faults;
}

TEST(each_condition_of_an_old_level_is_noticed_or_excused) {
    replayed = allocate_zeroed(sizeof *replayed);
    recorded_log_find(folder, "*", &logs);
    assert_true(logs.gl_pathc <= LOG_MAX);
    survey();
    for (uint32_t i = 0; i < case_count; i++) {
        cases[i].is_noticed = cases[i].level <= FEATURE_LEVEL_FLOOR && some_log_notices(&cases[i]);
    }
    globfree(&logs);
    free(replayed);
    if (report_faults() > 0) {
        fail_msg("record a log, or mend the excuses: see tests/released/README.md");
    }
}

int main(int argc, char **argv) {
    assert_int_equal(argc, 2);
    folder = argv[1];
    return test_run_all(NULL, NULL);
}

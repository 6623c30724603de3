/* Pure functions that find out what a latch still lacks (see executor/latch_watch.h).
 *
 * Route 53 shows what each checker of a health check saw, before the result is inverted. So
 * "Success" at the check `move` means that the checker found the word that moves traffic. */
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "executor/latch_watch.h"

/* Returns whether `some` is at least 80 % of the checkers. A few checkers may be cut off, and Route
 * 53 already counts a check as healthy above 18 %. */
static bool are_nearly_all(uint32_t some, uint32_t all) {
    return all > 0 && some * 10 >= all * 8;
}

/* Returns the name of the health check that has a wrong setting, and sets *ret_part to that
 * setting. *ret_part is "" if both checks are right. */
static const char *find_misconfigured_check(const struct latch_checks *checks,
                                            const char **ret_part) {
    *ret_part = checks->move.wrong[0] != '\0' ? checks->move.wrong : checks->proof.wrong;
    return checks->move.wrong[0] != '\0' ? "move" : "proof";
}

void latch_judge_checks(const struct latch_checks *checks, char words[REASON_SIZE]) {
    const struct latch_check *move = &checks->move;
    const struct latch_check *proof = &checks->proof;
    const char *part;
    const char *which = find_misconfigured_check(checks, &part);
    if (move->id[0] == '\0' || proof->id[0] == '\0') {
        (void)snprintf(words, REASON_SIZE, "there is no health check `%s`",
                       move->id[0] == '\0' ? "move" : "proof");
    } else if (part[0] != '\0') {
        (void)snprintf(words, REASON_SIZE,
                       "%s of the health check `%s` (%s) was changed: set it back, or delete the "
                       "check",
                       part, which, which[0] == 'm' ? move->id : proof->id);
    } else if (!are_nearly_all(proof->successes, proof->reports)) {
        (void)snprintf(words, REASON_SIZE,
                       "%" PRIu32 " of %" PRIu32 " checkers can read the object: look at the "
                       "bucket's policy",
                       proof->successes, proof->reports);
    } else {
        (void)snprintf(words, REASON_SIZE, "%s", "");
    }
}

/* Returns whether something is missing that the administrator's script creates. */
static bool needs_admin_script(const struct latch_findings *found, char words[REASON_SIZE]) {
    const char *missing = found->no_bucket[0] != '\0'         ? found->no_bucket
                          : found->checks.move.id[0] == '\0'  ? "there is no health check `move`"
                          : found->checks.proof.id[0] == '\0' ? "there is no health check `proof`"
                                                              : NULL;
    for (uint32_t z = 0; z < found->zone_count && missing == NULL; z++) {
        missing = found->are_pairs[z] ? NULL : "its records are no failover pairs";
    }
    (void)snprintf(words, REASON_SIZE, "%s", missing == NULL ? "" : missing);
    return missing != NULL;
}

/* Returns whether some failover pair depends on anything but the check `move`. Once armed, such a
 * pair would move users regardless of the latch's object, and without moving the database. */
static bool pairs_follow_other_check(const struct latch_findings *found, char words[REASON_SIZE]) {
    bool all = true;
    for (uint32_t z = 0; z < found->zone_count; z++) {
        all = all && found->follow[z];
    }
    if (!all) {
        (void)snprintf(
            words, REASON_SIZE,
            "its failover pairs follow something else: the first record needs the health "
            "check %s, the second one none, and both EvaluateTargetHealth: false",
            found->checks.move.id);
    }
    return !all;
}

enum latch_stage latch_find_stage(const struct latch_findings *found, const char *home,
                                  char words[REASON_SIZE]) {
    const struct latch_check *move = &found->checks.move;
    bool all_armed = found->zone_count > 0;
    for (uint32_t z = 0; z < found->zone_count; z++) {
        all_armed = all_armed && found->are_armed[z];
    }
    if (needs_admin_script(found, words)) {
        return LATCH_NEEDS_ADMIN;
    }
    if (pairs_follow_other_check(found, words)) {
        return LATCH_WAITS;
    }
    if (found->write_error[0] != '\0') {
        (void)snprintf(words, REASON_SIZE, "%s", found->write_error);
        return LATCH_WAITS;
    }
    if (!found->object.fence_present) {
        return LATCH_NEEDS_OBJECT;
    }
    if (latch_state_evicts(&found->object.state)) {
        (void)snprintf(words, REASON_SIZE, "the object says that traffic leaves %s", home);
        return LATCH_WAITS;
    }
    latch_judge_checks(&found->checks, words);
    if (words[0] == '\0' && move->successes > 0) {
        (void)snprintf(words, REASON_SIZE,
                       "%" PRIu32 " checkers still see the word that moves "
                       "traffic",
                       move->successes);
    } else if (words[0] == '\0' && !are_nearly_all(move->reports, found->checks.proof.reports)) {
        /* The inverted check is unhealthy until it has data, so arming the latch now would move
         * traffic. */
        (void)snprintf(words, REASON_SIZE,
                       "%" PRIu32 " of %" PRIu32 " checkers have looked for the word so far",
                       move->reports, found->checks.proof.reports);
    }
    return words[0] != '\0' ? LATCH_WAITS : all_armed ? LATCH_PREPARED : LATCH_MAY_BE_ARMED;
}

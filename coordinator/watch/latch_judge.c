/* Pure functions that find out what is still missing from a latch's setup (see
 * watch/latch_watch.h).
 *
 * A latch has two Route 53 health checks, named `proof` and `move`. `proof` shows that Route 53's
 * checkers can read the latch's S3 object. `move` searches the object for the keyword, and is
 * inverted: it turns unhealthy when the keyword is there, and Route 53 then sends users to the
 * standby. The reports of the single checkers aren't inverted. So a checker that reports "Success"
 * for `move` has found the keyword. */
#include <inttypes.h>
#include <stdio.h>

#include "watch/latch_watch.h"

/* Returns whether at least 80 % of Route 53's checkers are included in the count `some`, where
 * `all` is their total. The function doesn't demand 100 %, because a few checkers may be cut off.
 * 80 % is ample, because Route 53 treats a health check as healthy once more than 18 % of its
 * checkers succeed. */
static bool are_nearly_all(uint32_t some, uint32_t all) {
    return all > 0 && some * 10 >= all * 8;
}

bool latch_judge_checks(const struct latch_checks *checks, char words[REASON_SIZE]) {
    const struct latch_check *move = &checks->move;
    const struct latch_check *proof = &checks->proof;
    const struct latch_check *changed = move->wrong[0] != '\0' ? move : proof;
    if (move->id[0] == '\0' || proof->id[0] == '\0') {
        (void)snprintf(words, REASON_SIZE, "there is no health check `%s`",
                       move->id[0] == '\0' ? "move" : "proof");
    } else if (changed->wrong[0] != '\0') {
        (void)snprintf(words, REASON_SIZE,
                       "%s of the health check `%s` (%s) was changed: set it back, or delete the "
                       "check",
                       changed->wrong, changed == move ? "move" : "proof", changed->id);
    } else if (!are_nearly_all(proof->successes, proof->reports)) {
        (void)snprintf(words, REASON_SIZE,
                       "%" PRIu32 " of %" PRIu32 " checkers can read the object: look at the "
                       "bucket's policy",
                       proof->successes, proof->reports);
        return true;
    } else {
        words[0] = '\0';
    }
    return false;
}

bool latch_needs_setup(const struct latch_findings *found, char words[REASON_SIZE]) {
    const char *missing = found->no_bucket[0] != '\0'         ? found->no_bucket
                          : found->checks.move.id[0] == '\0'  ? "there is no health check `move`"
                          : found->checks.proof.id[0] == '\0' ? "there is no health check `proof`"
                                                              : NULL;
    if (missing == NULL && !found->are_pairs) {
        missing = "its records are no failover pairs";
    }
    (void)snprintf(words, REASON_SIZE, "%s", missing == NULL ? "" : missing);
    return missing != NULL;
}

enum latch_stage latch_find_stage(const struct latch_findings *found, const char *home,
                                  char words[REASON_SIZE]) {
    const struct latch_check *move = &found->checks.move;
    if (latch_needs_setup(found, words)) {
        return LATCH_NEEDS_ADMIN;
    }
    if (found->wish.threshold != 0 && found->wish.threshold != move->threshold) {
        (void)snprintf(words, REASON_SIZE,
                       "the health check `move` has the failure threshold %" PRIu32,
                       move->threshold);
        return LATCH_NEEDS_ADMIN;
    }
    if (!found->follow) {
        /* The setup must not point such a pair's secondary record to the standby. Route 53 could
         * then send users there although nobody has written the latch, while the database stays in
         * the old region. */
        (void)snprintf(
            words, REASON_SIZE,
            "its failover pairs follow something else: the first record needs the health "
            "check %s, the second one none, and both EvaluateTargetHealth: false",
            move->id);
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
        /* Too few of Route 53's checkers have reported on the health check that searches for the
         * keyword, so `noctuactl dns prepare` must wait. Until that health check has data, Route 53
         * answers with the secondary records. If those pointed to the standby already, users would
         * go there at once. */
        (void)snprintf(words, REASON_SIZE,
                       "%" PRIu32 " of %" PRIu32 " checkers have looked for the word so far",
                       move->reports, found->checks.proof.reports);
    }
    return words[0] != '\0' ? LATCH_WAITS : found->are_armed ? LATCH_PREPARED : LATCH_MAY_BE_ARMED;
}

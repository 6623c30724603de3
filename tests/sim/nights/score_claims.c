/* Compares what each page says of the users with what the users really got. A page may be as old as
 * the checks are slow, so its claim is false only if it was false for all of that time. */
#include <string.h>

#include "score_private.h"

#define TRUE_CLAIM "a page says what users get"

struct span {
    uint32_t least, most; /* of the shares that users got */
    bool has_checks_misled;
};

/* No node can know what the checks hide. */
static bool do_checks_mislead(const struct score *score, const struct sample *sample) {
    const struct region_sample *region = &sample->regions[sample->users[0]];
    return score->sim->night.has_had_wrong_check || region->has_front_page;
}

static struct span look_back(const struct score *score) {
    struct span span = {.least = 100};
    uint32_t length = score->notice + SLOW_NOTICE;
    if (score->count < length) {
        return (struct span){.most = 100};
    }
    for (uint32_t t = score->count - length; t < score->count; t++) {
        const struct sample *sample = &score->samples[t];
        span.least = sample->served < span.least ? sample->served : span.least;
        span.most = sample->served > span.most ? sample->served : span.most;
        span.has_checks_misled |= do_checks_mislead(score, sample);
    }
    /* The page may tell of a lease that has run out since the last sample. */
    uint32_t users = score->samples[score->count - 1].users[0];
    if (score->sim->lease_ms > 0 && !judge_holds_lease(score->sim, 0, users)) {
        span.least = 0;
    }
    return span;
}

void score_judge_claim(const struct score *score, const char *page) {
    const struct span span = look_back(score);
    bool says_served = strstr(page, "Users are served") != NULL;
    bool says_harmed = strstr(page, "Users can't write") != NULL ||
                       strstr(page, "Users may be unable to write") != NULL;
    bool guesses_served = strstr(page, "Users seem to be served") != NULL;
    bool guesses_harmed = strstr(page, "Users seem to get no service") != NULL;
    bool heeds_guesses = !span.has_checks_misled;
    if (((says_served || (guesses_served && heeds_guesses)) && span.most == 0) ||
        ((says_harmed || (guesses_harmed && heeds_guesses)) && span.least == 100)) {
        sim_broken(score->sim, TRUE_CLAIM, "users get %u %%, but: %.200s", span.most, page);
    }
}

/* Worlds that are judged by users. A story says, for each second, which share of the requests to
 * each region fails. A group of three with the default settings lives through it, and the world
 * counts the seconds of service that users lose, beside those that they would have lost at home. */
#ifndef SIM_STORY_H
#define SIM_STORY_H

#include "probe/result.h"
#include "sim.h"

/* X(NAME, "word", seconds): README.md tells the stories. */
#define STORY_TABLE(X)                                                                             \
    X(DEAD, "dead", 90)                                                                            \
    X(HALF, "half", 420)                                                                           \
    X(THIRD, "third", 600)                                                                         \
    X(FEW, "few", 3600)                                                                            \
    X(SHORT, "short", 240)                                                                         \
    X(OBSERVER, "observer", 600)                                                                   \
    X(BOTH, "both", 600)                                                                           \
    X(SICK_STANDBY, "sick-standby", 480)                                                           \
    X(STANDBY_BLINKS, "standby-blinks", 180)                                                       \
    X(THEN_DEAD, "then-dead", 780)                                                                 \
    X(DRAWN, "drawn", 1200)                                                                        \
    X(PACES, "paces", 0)                                                                           \
    X(WAY_OUT, "way-out", 60)

enum story_kind {
    STORY_NONE,
#define X(name, word, seconds) STORY_##name,
    STORY_TABLE(X)
#undef X
        STORY_ALL /* as an option: the seed chooses */
};

#define STORY_SECONDS_MAX 600 /* that the table tells apart */

struct story_counts {
    struct story_row {
        uint64_t worlds, paged;
        uint64_t lost_s, lost_at_home_s;
        uint64_t most_harm_s; /* lost beyond that at home, in one world, and not excused */
        uint32_t moved_after_s[STORY_SECONDS_MAX + 1]; /* worlds, by their first move */
    } rows[STORY_ALL];
};

/* STORY_NONE: there is none of that name. */
enum story_kind story_named(const char *word);
const char *story_word(enum story_kind kind);

/* After all other draws: what such a world is like. */
void story_draw(struct sim *sim);
/* The whole world, from the moment at which it has a leader. */
void story_run(struct sim *sim);
/* What the story does to a probe of a region that isn't dead. PROBE_OK: nothing. */
enum probe_result_code story_probe(struct sim_node *node, uint32_t region);

void story_add_counts(struct story_counts *sum, const struct story_counts *part);
/* The table of a run. Returns how many rows miss a goal that only many worlds can show. */
uint64_t story_print(const struct story_counts *counts);

#endif

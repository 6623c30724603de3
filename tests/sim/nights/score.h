/* The score of a night: the share of the users' requests that were served, beside the share that
 * home would have served without Noctua. It goes by the world's truth. From the log it takes only
 * the active region, which the endpoints show, people's orders, maintenance, and the loss that
 * the history shows.
 *
 *   score.c         the samples, and the table of a run
 *   score_faults.c  what went wrong for users
 *   score_writes.c  which writes were lost
 *   score_limits.c  which limit of Noctua has forced that
 */
#ifndef SIM_SCORE_H
#define SIM_SCORE_H

#include "sim.h"

#define SCORE_SAMPLE_US (500 * SIM_MS)

/* README.md explains the rows of both tables. */
#define SCORE_FAULT_TABLE(X)                                                                       \
    X(WORSE, "worse-than-nothing")                                                                 \
    X(STRANDED, "stranded")                                                                        \
    X(BAD_TRIP, "sent-to-worse")                                                                   \
    X(NEEDLESS_PAUSE, "needless-pause")                                                            \
    X(REPEATED_PAUSES, "repeated-pauses")                                                          \
    X(LONG_PAUSE, "long-pause")                                                                    \
    X(RESTLESS, "restless")                                                                        \
    X(TWO_STORES, "two-stores")                                                                    \
    X(NEEDLESS_LOSS, "needless-loss")                                                              \
    X(HIDDEN_LOSS, "hidden-loss")

#define SCORE_LIMIT_TABLE(X)                                                                       \
    X(COOLDOWN, "cooldown")                                                                        \
    X(FEW_COPIES, "few-copies")                                                                    \
    X(WAY_CLOSED, "way-back-closed")                                                               \
    X(HIDDEN, "hidden-recovery")                                                                   \
    X(FAILED_RUN, "failed-runbook")                                                                \
    X(UNSTEADY, "never-steady")                                                                    \
    X(SLIGHTLY_BETTER, "slightly-better")                                                          \
    X(FRUITLESS, "two-fruitless")                                                                  \
    X(LATE_REQUEST, "late-request")                                                                \
    X(MONGO, "replica-set")                                                                        \
    X(WRONG_CHECK, "wrong-check")                                                                  \
    X(FRONT_PAGE, "front-page")

enum score_fault {
#define X(name, word) FAULT_##name,
    SCORE_FAULT_TABLE(X)
#undef X
        SCORE_FAULT_COUNT
};

enum score_limit {
#define X(name, word) LIMIT_##name,
    SCORE_LIMIT_TABLE(X)
#undef X
        LIMIT_NONE
};

/* All but the two sums are numbers of nights. */
struct score_counts {
    uint64_t nights, broken;
    double served, baseline; /* sums of each night's share */
    uint64_t faults[SCORE_FAULT_COUNT], unexplained[SCORE_FAULT_COUNT];
    uint64_t limits[LIMIT_NONE], unpaged[LIMIT_NONE];
    uint64_t limited, limited_otherwise; /* by any limit; by one that isn't `cooldown` */
};

void score_begin(struct sim *sim);
void score_take_sample(struct sim *sim);
/* A page about the night's service has arrived. */
void score_hear_page(const struct sim *sim, const char *page);
/* Whether all users have been served for the last 20 s. */
bool score_serves_all(void);
/* After the last event: whether the night has been steady for long enough, or never will be. */
bool score_is_complete(struct sim *sim, bool is_moving);
/* Fills the world's counts, and prints a line if the night is broken. */
void score_judge(struct sim *sim);

void score_add_counts(struct score_counts *sum, const struct score_counts *part);
/* The table of a run. Returns how many nights are broken. */
uint64_t score_print(const struct score_counts *counts);

#endif

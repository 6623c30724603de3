/* The private interface between the files that build the rows of the output of `noctuactl ready`.
 * ready.c first runs the rehearsal, a simulated death of the active region (explain/rehearsal.h).
 * It then lets each other file of this folder add the rows for its subject. docs/reference/ready.md
 * explains the rows. */
#ifndef EXPLAIN_READY_ROWS_H
#define EXPLAIN_READY_ROWS_H

#include <jansson.h>

#include "explain/facts.h"
#include "explain/preview.h"
#include "explain/rehearsal.h"

enum ready_result {
    READY_PASS,
    /* The move would work, but with a drawback: it would be slower, start fewer copies, fail to
     * send a message, or need a person's help. */
    READY_WARNING,
    READY_FAIL,
};

/* The output of `noctuactl ready` while it is being built. */
struct ready {
    const struct facts *facts;
    uint32_t service;
    /* The simulated failover after the active region's death. Its destination, rehearsal->to, is
     * never NONE_INDEX here. */
    const struct rehearsal *rehearsal;
    json_t *rows;
    uint32_t failures; /* the number of failing rows */
    /* How many of them fail because their target hasn't been read yet, and how many depend on
     * first probes that are still being made. */
    uint32_t unread, unprobed;
    /* Some node is still making its first probes of the active region or the destination. */
    bool is_probing;
    /* The names of the failing rows, such as "quorum, target_healthy", for the text of the alarm
     * `not_ready`. The row `vetoed` is never listed, because a veto is a person's order and not a
     * fault. */
    char faults[REASON_SIZE];
};

/* Adds a row named `what` to the output of `noctuactl ready`. Takes over the reference to
 * `value`. */
void ready_add(struct ready *ready, const char *what, json_t *value, const char *limit,
               enum ready_result result);

/* Like ready_add, for a row that warns. The format and its arguments give the row's value. */
__attribute__((format(printf, 4, 5))) void ready_warn(struct ready *ready, const char *what,
                                                      const char *limit, const char *format, ...);

static inline enum ready_result ready_pass_if(bool good) {
    return good ? READY_PASS : READY_FAIL;
}

static inline enum ready_result ready_warn_unless(bool good) {
    return good ? READY_PASS : READY_WARNING;
}

/* Each of these functions adds the rows for one subject to the output of `noctuactl ready`. The
 * parameter `today` is the preview of a failover that an operator would order now, while the active
 * region is still alive. */
void ready_add_rehearsal(struct ready *ready, const struct move_preview *today);
void ready_add_targets(struct ready *ready);
void ready_add_reach(struct ready *ready);
void ready_add_latch(struct ready *ready);
void ready_add_dns(struct ready *ready);
void ready_add_public_url(struct ready *ready);
void ready_add_set(struct ready *ready);
void ready_add_databases(struct ready *ready);
void ready_add_capacity(struct ready *ready);
void ready_add_try(struct ready *ready);
void ready_add_check_alarms(struct ready *ready);
void ready_add_check_answers(struct ready *ready);
void ready_add_check_warnings(struct ready *ready);

#endif

/* The rows of `ready`. Each part of a move adds its own. */
#ifndef EXPLAIN_READY_H
#define EXPLAIN_READY_H

#include "explain/rehearsal.h"
#include "explain/document_parts.h"

enum ready_result {
    READY_PASS,
    READY_WARNING, /* the move would be worse, later, untold, or would wait for a person */
    READY_FAIL,
};

struct ready {
    const struct facts *facts;
    uint32_t service;
    const struct rehearsal *rehearsal; /* its `to` is a region */
    json_t *rows;
    uint32_t failures; /* rows that fail */
    /* The names of the failing rows for the alarm `not_ready`, such as "quorum, target_healthy". A
     * veto is left out, because it is an order and no fault. */
    char faults[REASON_SIZE];
};

/* Takes the value over. */
void ready_add(struct ready *ready, const char *what, json_t *value, const char *limit,
               enum ready_result result);

static inline enum ready_result ready_pass_if(bool good) {
    return good ? READY_PASS : READY_FAIL;
}

static inline enum ready_result ready_warn_unless(bool good) {
    return good ? READY_PASS : READY_WARNING;
}

void ready_add_rehearsal(struct ready *ready, const struct move_preview *today);
void ready_add_targets(struct ready *ready);
void ready_add_reach(struct ready *ready);
void ready_add_latch(struct ready *ready);
void ready_add_records(struct ready *ready);
void ready_add_dns(struct ready *ready);
void ready_add_set(struct ready *ready);
void ready_add_capacity(struct ready *ready);
void ready_add_backups(struct ready *ready);
void ready_add_check_warnings(struct ready *ready);

#endif

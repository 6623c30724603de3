/* The rounds of a node: what it does, and in which order. round.c is the place to start reading. */
#ifndef MAIN_ROUND_H
#define MAIN_ROUND_H

#include "node.h"

struct rounds {
    uv_timer_t second_timer;
    uv_timer_t alarm_timer;
    uv_timer_t prepare_timer; /* credentials, kept fresh */
};

void node_init_rounds(struct noctuad *node);
void node_begin_rounds(struct noctuad *node);
void node_close_rounds(struct noctuad *node);

/* Starts or stops all that only a leader does. */
void node_lead(struct noctuad *node, bool leads, uint64_t term);

/* replica_callbacks */
void node_on_applied(void *context, uint64_t index, const struct command *command,
                     enum core_error result, uint64_t proposed_ms);
void node_on_leadership(void *context, bool leads, uint64_t term);
void node_on_report(void *context, const struct report *report);
void node_on_restored(void *context);

/* http_endpoints_options.lease_polled */
void node_on_lease_polled(uv_async_t *async);

#endif

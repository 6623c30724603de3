/* Looks up recent moves and events. The state has a ring buffer for moves and another for events,
 * so older entries are no longer available. */
#ifndef EXPLAIN_PAST_H
#define EXPLAIN_PAST_H

#include "explain/facts.h"

/* Returns the event with this number, or NULL if the state doesn't keep it. */
const struct event *past_find_event(const struct state *state, uint64_t number);

/* Returns the service's move with this epoch from the history, or NULL if it isn't kept. */
const struct move *past_find_move(const struct state *state, const char *service, uint64_t epoch);

/* Whether an operation of the history was carried out, completely or in part. */
bool past_move_has_effect(const struct move *move);

/* Writes to `names` a comma-separated list of the nodes whose own copy of the replicated state was
 * found to be damaged in the last `within_ms`. Returns the newest event that reports such damage,
 * or NULL if there is none. */
const struct event *facts_damaged_nodes(const struct facts *facts, uint64_t within_ms, char *names,
                                        size_t size);

#endif

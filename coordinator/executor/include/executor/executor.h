/* The executor carries out the plans of open executions. It works only on the leader, and does only
 * what core/pending.h derives from committed state. For each effect it reads the target and
 * proposes an entry. It sends a request once, after the request's ATTEMPT was applied in the
 * leader's own term.
 *
 * Everything that the executor remembers may be lost at any moment without harm: which requests are
 * under way, when to read again, and which change would prove that a rewritten fence is durable. */
#ifndef EXECUTOR_EXECUTOR_H
#define EXECUTOR_EXECUTOR_H

#include "executor/options.h"

struct executor;

/* Returns NULL if there is no memory. */
struct executor *executor_create(const struct executor_options *options);
/* Tells the executor that this node has gained or lost the leadership. A node counts as leader once
 * the barrier of its own term and its LEADER entry are applied. */
void executor_lead(struct executor *executor, bool leads, uint64_t term);
/* Call this after an entry was applied. It only schedules a search for work, so it is cheap. */
void executor_poke(struct executor *executor);
/* Returns the latest reason why the step makes no progress, for `status`. Returns "" if no reason
 * is known. */
const char *executor_trouble(const struct executor *executor, const char *service, uint32_t step);
/* Starts no more work. When all requests have ended, frees the executor and calls on_closed. */
void executor_close(struct executor *executor, void (*on_closed)(void *context), void *context);

#endif

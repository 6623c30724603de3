/* Carries plans out. On the leader only, and only what core/pending derives from committed state:
 * for each effect it reads the target, proposes the entry, and sends once when its ATTEMPT was
 * applied in its own term. What it remembers (a request under way, when to look again, the change
 * that would prove a touch) may be lost at any moment without harm. */
#ifndef EXECUTOR_EXECUTOR_H
#define EXECUTOR_EXECUTOR_H

#include "executor/options.h"

struct executor;

/* Never fails but for memory (NULL). */
struct executor *executor_create(const struct executor_options *options);
/* Leadership came (own-term barrier and LEADER applied) or went. */
void executor_lead(struct executor *executor, bool leads, uint64_t term);
/* Something was applied: looks for work soon. Cheap. */
void executor_poke(struct executor *executor);
/* The last trouble of a step ("" none), for status: why it doesn't get on. */
const char *executor_trouble(const struct executor *executor, const char *service, uint32_t step);
/* Starts nothing more. on_closed fires when all requests have come back; then it is freed. */
void executor_close(struct executor *executor, void (*on_closed)(void *context), void *context);

#endif

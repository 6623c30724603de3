/* Decides whether a runbook's step `restart` is refused, because it would miss some replicas or
 * stop all of them at once. The driver uses this rule to refuse the step, and the warnings that
 * people see beforehand use the same rule. */
#ifndef CORE_RESTART_STRATEGY_H
#define CORE_RESTART_STRATEGY_H

#include "core/spec.h"

/* How a platform replaces replicas in a restart. All zero means that nothing forbids a restart. */
struct restart_strategy {
    const char *obstacle; /* static text that says why some replicas wouldn't restart, or NULL */
    /* The platform restarts up to this many replicas at the same time. If there are no more
     * replicas than that, a restart stops all of them at once. */
    uint32_t at_once;
};

/* Returns why `restart` is refused for this number of replicas, and what to do about it. Returns
 * NULL if the step may go ahead. */
const char *restart_refusal(const struct restart_strategy *strategy, uint32_t copies,
                            enum run_outage outage);

#endif

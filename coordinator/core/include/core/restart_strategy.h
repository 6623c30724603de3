/* Decides whether to refuse a runbook's step `restart`. The step is refused if it would leave some
 * replicas running without a restart, or would stop all replicas at once. The driver applies this
 * rule when it takes the step. The warnings that people see beforehand come from the same rule. */
#ifndef CORE_RESTART_STRATEGY_H
#define CORE_RESTART_STRATEGY_H

#include "core/spec.h"

/* Describes how a platform such as Kubernetes replaces a service's replicas in a restart. If all
 * fields are zero, nothing forbids a restart. */
struct restart_strategy {
    const char *obstacle; /* static text that says why some replicas wouldn't restart, or NULL */
    /* The platform restarts up to this many replicas at the same time. If there are no more
     * replicas than that, a restart stops all of them at once. */
    uint32_t at_once;
    bool recreates; /* the strategy Recreate decides `at_once`, rather than maxUnavailable */
};

/* Returns why `restart` is refused for this number of replicas, and what to do about it. Returns
 * NULL if the step may go ahead. */
const char *restart_refusal(const struct restart_strategy *strategy, uint32_t copies,
                            enum run_outage outage);

#endif

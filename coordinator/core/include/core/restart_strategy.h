/* When a runbook's `restart` is refused. The driver and the warnings share this rule. */
#ifndef CORE_RESTART_STRATEGY_H
#define CORE_RESTART_STRATEGY_H

#include "core/spec.h"

/* How a platform replaces the copies. Zero: nothing is against a restart. */
struct restart_strategy {
    const char *obstacle; /* why some copies would stay as they are, a static text; NULL: none */
    uint32_t at_once;     /* up to so many copies all end at the same time */
};

/* Why `restart` fails with so many copies, and what to do; NULL: the step goes on. */
const char *restart_refusal(const struct restart_strategy *strategy, uint32_t copies,
                            enum run_outage outage);

#endif

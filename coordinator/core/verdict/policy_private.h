/* The evidence for a decision. policy.c collects it from the nodes' reports and puts it into
 * DECIDE, and gates.c reads the gates `verdict` and `confirmed` from it. */
#ifndef CORE_VERDICT_POLICY_PRIVATE_H
#define CORE_VERDICT_POLICY_PRIVATE_H

#include "core/policy.h"

struct citations {
    struct cited_report cited[NODE_MAX];
    uint32_t count;
    uint32_t votes; /* regions that vote down, by the reports that apply would accept */
    uint32_t votes_ignoring_tick; /* the same, if evidence needn't be newer than the last TICK */
    /* A majority of all nodes applied SUSPECT at least this long ago, each by its own stopwatch. */
    uint64_t majority_age_ms;
};

/* Collects the nodes' newest reports as evidence for the service's open confirm window. *ret is all
 * zero if no window is open or `input` is NULL. */
void policy_cite(const struct state *state, const struct policy_input *input, uint32_t service,
                 struct citations *ret);

#endif

/* The evidence for the decision to fail over. policy.c collects it from the nodes' reports and puts
 * it into the DECIDE entry. gates.c evaluates the gates `verdict` and `confirmed` from it. */
#ifndef CORE_VERDICT_POLICY_PRIVATE_H
#define CORE_VERDICT_POLICY_PRIVATE_H

#include "core/policy.h"

struct citations {
    struct cited_report cited[NODE_MAX];
    uint32_t count;
    /* The regions that vote down, counting only reports that state_apply would accept as
     * evidence. */
    uint32_t votes;
    /* Like `votes`, but also counting reports that are older than the last TICK entry. */
    uint32_t votes_ignoring_tick;
    /* A majority of all nodes has known of the suspicion for at least this long. Each node measures
     * that time by its own clock, from when it applied the SUSPECT entry. */
    uint64_t majority_age_ms;
};

/* Collects the nodes' newest reports as evidence for the service's open confirm window. *ret is all
 * zero if no window is open or `input` is NULL. */
void policy_cite(const struct state *state, const struct policy_input *input, uint32_t service,
                 struct citations *ret);

#endif

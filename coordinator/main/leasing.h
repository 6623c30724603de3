/* Asks for leases for this node's pollers, and grants them while the node leads. */
#ifndef MAIN_LEASING_H
#define MAIN_LEASING_H

#include "node.h"

#define LEASE_ASKS_KEPT 8 /* asks whose answer still counts */

/* Times are CLOCK_BOOTTIME. */
struct leasing {
    uv_async_t polled;                    /* by the endpoint thread */
    uint64_t ask, answered;               /* the last numbers */
    uint64_t services, spec_index;        /* of the last ask: bits of places, and of which spec */
    uint64_t wanted_ms[SERVICE_MAX];      /* of the last ask, by place */
    uint64_t asked_ms[LEASE_ASKS_KEPT];   /* by number */
    struct lease_facts held[SERVICE_MAX]; /* for this node's pollers; in no order */
};

/* Asks the leader for what was polled since the last ask; `switched`: for what was polled lately,
 * since it may be had now. True: there is a new ask, which the next report carries. */
bool node_ask_for_leases(struct noctuad *node, bool switched);
void node_report_leases(const struct noctuad *node, struct report *report);
void node_on_lease(struct noctuad *node, const struct lease_answer *answer);
void node_answer_lease(struct noctuad *node, const struct report *report);
uint64_t node_lease_wait_ms(void *context, uint32_t service);

#endif

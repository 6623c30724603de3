/* Hands leadership over: when a person asks, when the node ends, or when another node can do more
 * (explain/heir.h). */
#ifndef MAIN_HANDING_OVER_H
#define MAIN_HANDING_OVER_H

#include "explain/heir.h"
#include "node.h"

struct handing_over {
    struct heir_memory heir_memory, reach_memory;
    operator_barrier_cb transferred; /* of the transfer that is under way; else NULL */
    void *transferred_context;
};

/* Hands leadership over (0: to whoever is close). False, and no callback: one is under way. */
bool node_transfer(struct noctuad *node, uint64_t to, operator_barrier_cb callback, void *context);
void node_look_for_heir(struct noctuad *node);

#endif

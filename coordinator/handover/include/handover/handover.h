/* Hands the leadership to another node: when a person asks for a transfer, when this node shuts
 * down, or when another node would be a better leader. heir.h chooses the next leader. */
#ifndef HANDOVER_HANDOVER_H
#define HANDOVER_HANDOVER_H

#include "handover/heir.h"
#include "replica/replica.h"

struct handover {
    struct replica *replica; /* set by the owner */
    struct heir_memory clock_memory, reach_memory;

    /* The callback of the leadership transfer that is under way; NULL if there is none. */
    replica_transfer_cb callback;

    void *context;
};

static inline bool handover_is_under_way(const struct handover *handover) {
    return handover->callback != NULL;
}

/* Hands over to the node `to`, or to any node that is nearly up to date if `to` is 0. Returns
 * false, and never calls back, if a transfer is under way. */
bool handover_begin(struct handover *handover, uint64_t to, replica_transfer_cb callback,
                    void *context);
/* Hands the leadership over if this leader's clock is wrong, or if another node can reach more
 * voters, targets or replica set members than this leader can. Call this function every second. */
void handover_if_better(struct handover *handover, const struct facts *facts);
/* Hands over because this leader shuts down. `heir` is the result of heir_choose. */
void handover_at_shutdown(struct handover *handover, uint32_t heir);

#endif

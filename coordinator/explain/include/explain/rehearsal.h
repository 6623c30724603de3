/* A rehearsal of the disaster: the active region is taken out of the facts, with its nodes, their
 * votes and links, and its members of the replica set. The gates and the plan of an automatic
 * failover then run on the rest. `ready`, `status` and the alarm `not_ready` show the result
 * (invariant 31). Pure. */
#ifndef EXPLAIN_REHEARSAL_H
#define EXPLAIN_REHEARSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "explain/facts.h"
#include "core/command.h"

/* Sets of nodes are bits of their places in state->nodes. */
struct rehearsal {
    uint32_t lost;      /* the active region */
    uint32_t survivors; /* voters that are heard now, and stand outside that region */
    uint32_t leaders;   /* survivors with links to a quorum: any of them may be elected */
    uint32_t quorum;    /* how many voters elect a leader */

    /* The rest is as the survivor sees it that is best placed to lead. */
    uint32_t heard;   /* the survivors that it has links to, itself included */
    uint32_t to;      /* NONE_INDEX: no target is fit */
    bool lacks_reach; /* it could decide the move, and not carry it out (explain/reach.h) */
    /* `verdict` and `confirmed` don't apply: the region's death is the premise. */
    struct gate_reading gates[GATE_COUNT];
    uint32_t failing; /* bits of gates */
    /* Those of `failing` that would fail with every member well: the replica set is laid out so
     * that a person must approve the loss of this region. */
    uint32_t by_layout;
    uint64_t cooldown_end_ms, flapping_end_ms; /* committed time; 0: neither holds the move up */
    struct mongo_view mongo;
    uint32_t cut_off_members; /* bits of places in `mongo`: alive, but out of the target's reach */
    struct plan plan;         /* without steps where a gate rules every plan out */
};

/* The service must be adopted. `to` NONE_INDEX: the target that the survivors would choose. */
void rehearse(const struct facts *facts, uint32_t service, uint32_t to, struct rehearsal *ret);

/* The first thing that would stop the move, in one word: "quorum", a gate other than `mode`, or
 * "reach". NULL: nothing would. */
const char *rehearsal_obstacle(const struct rehearsal *rehearsal);

#endif

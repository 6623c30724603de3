/* The decisions that Noctua leaves to a person, because it can't know what the person can find out:
 * whether users are really served, or whether some writes may be lost. A decision is a
 * part of the outlook. */
#ifndef EXPLAIN_DECISION_H
#define EXPLAIN_DECISION_H

#include "explain/advised_move.h"
#include "explain/facts.h"

enum decision_kind : uint8_t {
    DECISION_NONE, /* also if the decision's command would be refused */
    /* The users' region fails its checks, but its `public_url` works. So a failover waits, or has
     * no destination, although a person's failover would go ahead. */
    DECISION_URL,
    /* A watched database died before its region was voted down. Its standby's lag fails the gate,
     * and can't be measured again. */
    DECISION_LAG,
    /* A move has switched, but its users are still in the old region, beside a primary. */
    DECISION_WAY_BACK
};

struct decision {
    enum decision_kind kind;
    struct advised_move move;
    /* Whether the failover can't happen without the person, so that waiting is of no use. This may
     * be true although there is no command. */
    bool is_needed;
    /* For DECISION_LAG: the database's name, its last lag, and the time of the writes that a
     * failover may lose. UINT64_MAX means unknown. */
    const char *database;
    uint64_t lag_ms, loss_ms;
};

/* Returns the region whose primary a person should keep, if a watched database has two. */
uint32_t decision_primary_to_keep(const struct state *state, uint32_t service);

#endif

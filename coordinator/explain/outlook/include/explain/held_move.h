/* The part of an outlook that says which move follows, without a person's approval, when a
 * service's *holds* end. A hold is a veto, a pause, a maintenance, or the time of `cooldown` or
 * `max_moves`. The alarm `move_soon` and the commands that end a hold use this to announce the
 * move. */
#ifndef EXPLAIN_HELD_MOVE_H
#define EXPLAIN_HELD_MOVE_H

#include "explain/facts.h"

struct held_move {
    uint32_t from, to;   /* `to` is NONE_INDEX if no standby can take the service now */
    bool is_open;        /* the move has begun, so only a pause holds it */
    bool needs_more;     /* the move also waits for a gate that no hold has closed */
    bool needs_window;   /* the outage has yet to be confirmed */
    uint32_t hold_count; /* 1 also for several holds that one command ends */
    /* When the last hold ends: 0 if there is no hold, and UINT64_MAX if a person must end it. */
    uint64_t end_ms;
    const struct override *last; /* that hold; NULL if it is `cooldown` or `max_moves` */
};

/* Whether the rule avoids every standby because a cut-over there has failed. That lasts an hour,
 * unless the active region is certainly dead. No death ends the hour that follows three failed
 * promotions of a watched database. */
bool held_move_have_standbys_failed(const struct state *state, uint32_t service);

#endif

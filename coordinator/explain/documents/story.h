/* What `noctuactl explain` explains. explain.c fills it in, and choices.c lists what a person can
 * do about it. */
#ifndef EXPLAIN_STORY_H
#define EXPLAIN_STORY_H

#include <jansson.h>

#include "explain/outlook.h"
#include "explain/preview.h"

struct story {
    const struct facts *facts;
    uint32_t service;
    /* The move that the person asks about, or NULL if the question names no move. */
    const struct move_preview *asked;
    /* The failover that Noctua would choose by itself now. */
    struct move_preview automatic;
    /* Points to one of the two previews above: to *asked if that pointer isn't NULL, and otherwise
     * to the member `automatic`. */
    const struct move_preview *move;
    struct outlook outlook; /* with its forecast */
    /* True if Noctua would choose no standby for a failover, and at least one standby is refused
     * because of its replication lag or a maintenance. The member `automatic` then previews the
     * failover to that standby. */
    bool is_held;
    /* The newest event that ended a suspicion or a move of the service, or NULL. */
    const struct event *last;
    /* True if the output explains the service's open or last execution, rather than a move that
     * hasn't been made. */
    bool of_execution;
    /* In mode `observe`, Noctua only records the moves that it would have made. If such a move is
     * being explained, this is its record. Otherwise it is NULL. */
    const struct move *would_have;
    /* The results of all gates for the move that is being explained. */
    const struct gate_reading *gates;
    /* Has a bit for each gate that fails in the array above. */
    uint32_t failing;
};

/* Returns an array of texts, most of which end with a command. */
json_t *story_choices(const struct story *story);

#endif

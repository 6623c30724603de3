/* A *cause* is a concern that pages, with what a page needs besides. alarms.c makes it, and it
 * travels as it is to the files that decide on its page. */
#ifndef NOTIFY_CAUSE_H
#define NOTIFY_CAUSE_H

#include <stddef.h>

#include "explain/concern.h"
#include "notify/pager.h"

struct incident_cause {
    /* A cause may be kept beyond a new spec, so only alarms.c reads the concern's indexes. */
    struct concern concern;
    char service[NAME_SIZE]; /* "" if the concern is about the group */
    char region[NAME_SIZE];  /* the region that is down, or that a move leaves; "" if none */
    bool is_crowded;         /* more than INCIDENTS_ALONE_MAX services may run in that region */
    bool leads;              /* this node is the leader */
    /* A region's page counts the services for which these two hold. */
    bool url_works;               /* the service's `public_url` works, although its checks fail */
    bool may_have_unseen_writes;  /* as in the service's ruling */
    char line[PAGER_DETAIL_SIZE]; /* the text of the page */
    size_t statement_length;      /* of the part of `line` before its command */
};

/* Whether the page calls on a person to act (see pager_note_call). A hidden concern leaves that to
 * the page of the concern that is shown. */
static inline bool cause_calls_to_act(const struct incident_cause *cause) {
    return cause->concern.needs_action && !cause->concern.hidden;
}

#endif

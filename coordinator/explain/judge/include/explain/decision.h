/* The decisions that Noctua leaves to a person, because it can't know what the person can find out:
 * whether users are really served, or whether some writes may be lost. The page, `status` and
 * `explain` all show the same decision and command. */
#ifndef EXPLAIN_DECISION_H
#define EXPLAIN_DECISION_H

#include "explain/concern.h"
#include "explain/facts.h"

enum decision_kind {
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
    char why[CONCERN_TEXT_SIZE]; /* without a full stop */
    const char *purpose;         /* the words before `command`, without a capital letter */
    const char *opening;         /* the same words at the start of a sentence */
    char command[CONCERN_TEXT_SIZE];
};

/* Returns false if there is no such decision, or if its command would be refused. */
bool decision_find(const struct facts *facts, uint32_t service, struct decision *ret);
/* Whether the failover can't happen without the person, so that waiting is of no use. */
bool decision_is_needed(const struct facts *facts, uint32_t service);
/* Returns the region whose primary a person should keep, if a watched database has two. */
uint32_t decision_primary_to_keep(const struct state *state, uint32_t service);

#endif

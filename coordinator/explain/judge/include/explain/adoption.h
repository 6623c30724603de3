/* Decides in which region a service should be adopted, and reports the progress of adoptions. The
 * decision rests on clues: what the leader has read from the service's zones, latch, databases
 * and name servers about the region that serves it (core/adoption.h). */
#ifndef EXPLAIN_ADOPTION_H
#define EXPLAIN_ADOPTION_H

#include <jansson.h>

#include "base/advice.h"
#include "core/adoption.h"
#include "explain/concern.h"
#include "explain/facts.h"

struct adoption_verdict {
    enum {
        ADOPTION_CLEAR,
        ADOPTION_UNCLEAR, /* the targets show no clear region, so a person must name one */
        /* A target has a fence that another group with this group's name has written, for example
         * because somebody recovered the group a second time. A person may choose to adopt the
         * service anyway. */
        ADOPTION_OF_STRANGER,
        /* A target has the fence of a newer incarnation of the group, which a later recovery has
         * created. This group must not replace that fence. */
        ADOPTION_OVERTAKEN,
    } kind;
    uint32_t fitting; /* the regions that agree with all readings of the targets, as bits */
    /* The region in which to adopt the service. If Noctua can't decide by itself (`kind` isn't
     * ADOPTION_CLEAR), this region is only a suggestion. */
    uint32_t region;
    /* A text that lists which region the DNS records, the name servers, the latch and the
     * databases each point to, such as "records: us-west-2; primary: us-west-2". */
    char found[CONCERN_TEXT_SIZE];
    /* Unless `kind` is ADOPTION_CLEAR, `why` says why Noctua can't decide by itself, and `command`
     * is the command with which a person can decide. `command` is "" if there is no such
     * command. */
    char why[CONCERN_TEXT_SIZE], command[ADVICE_SIZE];
};

/* Whether a watched database has shown no primary so far, and its first reading in some region is
 * still under way. That lasts at most as long as the database's `timeout`. */
bool adoption_awaits_readings(const struct facts *facts, uint32_t service);

/* Decides in which region the service should be adopted. `found` has what the leader has read from
 * DNS, the latch and the replica set about where the service runs; the roles of watched databases
 * come from `facts`. `takes_back` is true if the person wants the service even if a newer group has
 * taken it over. */
void adoption_judge(const struct facts *facts, uint32_t service, const struct whereabouts *found,
                    bool takes_back, struct adoption_verdict *ret);

/* Returns {services: [{name, epoch, state, why, command}]}, with a row for each service whose open
 * or last operation is an adoption. The state is one of these:
 *
 *   waits    the service can't be moved yet
 *   owes     the service can be moved, but a target doesn't have the new fence for certain
 *   adopted
 *   stopped  a person must look */
json_t *document_adoptions(const struct facts *facts);

/* Detects the concern NOT ADOPTED (see concerns/rows.h): the group was recovered, and some services
 * haven't been adopted again. The concern is about the whole group, so `service` is ignored. */
bool concern_not_adopted(const struct facts *facts, uint32_t service, struct concern *concern);
/* The same for services that a newer group has taken over. */
bool concern_superseded(const struct facts *facts, uint32_t service, struct concern *concern);

#endif

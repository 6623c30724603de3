/* Users have *strayed* if the DNS records send them to a region that isn't active, but may well
 * serve them. That is usual in mode `observe` and after the emergency script, because people then
 * move a service by hand. A repair of the records would harm these users. Only the leader reads the
 * records, so a follower finds nothing. */
#ifndef EXPLAIN_STRAYED_H
#define EXPLAIN_STRAYED_H

#include "explain/concern.h"
#include "explain/facts.h"

struct strayed {
    uint32_t region;             /* where the records point; it doesn't look down */
    char why[CONCERN_TEXT_SIZE]; /* what speaks against the active region: "us-east-1 looks down" */
    /* The adoption that makes `region` the active one. It is "" if the service's data seems to be
     * elsewhere, or if the adoption would be refused. */
    char adoption[CONCERN_TEXT_SIZE];
    /* An earlier move by hand has left `region`, so its primary may be a new one or a stale one. */
    bool is_in_doubt;
    char repair[CONCERN_TEXT_SIZE]; /* the other choice in that doubt; "" if it isn't possible */
};

/* Returns true if the records point to a region that doesn't look down, and either the active
 * region looks down, or somebody may have promoted the watched databases where the records point.
 */
bool strayed_find(const struct facts *facts, uint32_t service, struct strayed *ret);

/* Whether a failover has left the region, and the records show no later move by hand. A primary in
 * that region is then a stale one. */
bool strayed_was_left_by_failover(const struct facts *facts, uint32_t service, uint32_t region);

/* Ends the concern's text with the condition for the adoption, and advises that adoption. If there
 * is no adoption, or if the data is in doubt, advises `noctuactl explain`. */
void strayed_advise(const struct facts *facts, uint32_t service, const struct strayed *strayed,
                    struct concern *concern);

/* For a concern that advises a repair. If nothing tells a mistaken change of the records from a
 * move by hand, appends that the person has to choose. */
void strayed_say_doubt(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]);

#endif

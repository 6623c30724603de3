/* Private declarations for the files that implement a "survey", the search for DNS problems that
 * would defeat a move (driver/zone_survey.h). listing.c finds record sets and follows names through
 * a listing. survey.c checks the zone's record sets, and destinations.c checks the names to which
 * the spec's records point. */
#ifndef DRIVER_ZONE_SURVEY_PRIVATE_H
#define DRIVER_ZONE_SURVEY_PRIVATE_H

#include "driver/zone_survey.h"

struct survey {
    const struct spec *spec;
    uint32_t service, zone; /* indexes in the spec */
    const struct zone_listing *listing;
    const struct zone_apex *apex;
    struct name_findings *findings;
};

static inline const struct spec_service *survey_service(const struct survey *survey) {
    return &survey->spec->services[survey->service];
}

/* Returns the first set with this name and type, or NULL. If `type` is NULL, any type counts. */
const struct zone_set *zone_listing_find(const struct zone_listing *listing, const char *name,
                                         const char *type);

/* Returns the name whose record sets answer a query for `name`: the name itself, or a wildcard.
 * Returns NULL if `listing`, the record sets that were read from the zone, has neither. */
const char *zone_listing_owner(const struct zone_listing *listing, const char *name);

/* Returns the NS set that delegates `name` from this zone to other name servers, or NULL. */
const struct zone_set *survey_find_delegation(const struct survey *survey, const char *name);

/* The result of following a DNS name through the aliases and CNAMEs that were read from the zone
 * (the "listing"). */
struct survey_end {
    enum {
        END_MOVED,     /* `text` is a name that a service of the spec moves */
        END_ADDRESSES, /* `text` has the addresses */
        END_OUTSIDE,   /* `text` is a name that the sets read from the zone don't resolve */
        END_NOTHING,   /* `text` is a name of this zone that has no address */
    } kind;
    /* Points into the record sets that were read from the zone, or to the name that was passed to
     * survey_follow, and is valid as long as both are. */
    const char *text;
};

/* Follows `name` through the aliases and CNAMEs that were read from the zone, and returns where the
 * chain ends. `type` selects the address family, "A" or "AAAA". Any other type means both
 * families. */
struct survey_end survey_follow(const struct survey *survey, const char *name, const char *type);

/* Checks the targets of the service's aliases and CNAMEs in this zone. If the record sets that were
 * read from the zone don't show whether a target has addresses, adds the target to `questions`, to
 * be looked up. */
void survey_destinations(const struct survey *survey, struct zone_questions *questions);

#endif

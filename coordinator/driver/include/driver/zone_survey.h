/* Judges the whole of each DNS name that a service moves, and not only the record sets that the
 * spec lists. The results are warnings (config/name_findings.h). They have no part in a zone's
 * state (driver/zone_records.h), so they never hold a move or count as a foreign change.
 *
 * A survey has two stages. zone_survey judges the record sets that a read has listed, and says
 * which names must be looked up. zone_look_up asks a resolver, and zone_judge_answers judges its
 * answers. Only zone_look_up does I/O. The drivers of all DNS providers share this code.
 *
 * DNS names are spelled as in a spec: in lower case, without a last dot, and with "*" for a
 * wildcard. */
#ifndef DRIVER_ZONE_SURVEY_H
#define DRIVER_ZONE_SURVEY_H

#include "config/name_findings.h"
#include "driver/zone_records.h"

/* --- the record sets that a read has seen (zone/listing.c) --- */

#define ZONE_LISTING_MAX 2048     /* record sets; further ones are dropped */
#define ZONE_SET_VALUES_SIZE 1024 /* values of a set that don't fit are dropped */

struct zone_set {
    const char *name, *type;
    const char *identifier; /* "" for a simple record */
    /* One value on each line. For an alias, this is the name of its target. */
    const char *values;
    bool is_alias;
    bool has_zero_weight;
    /* The provider skips the set while its health check fails, or while the target of its alias is
     * unhealthy. */
    bool has_check, evaluates_target;
};

/* A zeroed struct is an empty listing. It has all record sets with the names of the target's
 * records, and those other sets of the zone that the provider's replies happened to contain. */
struct zone_listing {
    struct zone_set *sets;
    uint32_t count;
    bool is_whole;   /* the zone has no other record sets */
    bool is_private; /* the zone is known to answer only in certain networks */
};

/* Adds a copy of the set. It replaces a set with the same name, type and identifier. */
void zone_listing_add(struct zone_listing *listing, const struct zone_set *set);
/* Returns true if the listing has a set at the domain or below it. */
bool zone_listing_has_domain(const struct zone_listing *listing, const char *domain);
/* Frees the sets, and leaves the listing empty. */
void zone_listing_finish(struct zone_listing *listing);

/* --- judging the listing (zone/survey.c) --- */

#define ZONE_QUESTION_MAX 32 /* targets that are looked up for one zone of a service */

/* What the records at a zone's apex say. A listing of a large zone may lack them, so the caller
 * keeps this struct from one survey to the next. A zeroed struct means that nothing is known. */
struct zone_apex {
    char name[DNS_NAME_SIZE];
    char servers[ZONE_SET_VALUES_SIZE]; /* the zone's name servers, one on each line */
    bool is_private;
};

enum zone_presence { ZONE_UNKNOWN, ZONE_PRESENT, ZONE_ABSENT };

/* A name to which a record of the spec leads in one region, and whether it has addresses. */
struct zone_question {
    uint32_t record, region; /* indexes in the spec */
    char name[DNS_NAME_SIZE];
    bool wants_ipv6;
    /* `other` is about the other family of addresses. It is asked only if `wanted` is absent. */
    enum zone_presence wanted, other;
};

struct zone_questions {
    uint32_t count;
    struct zone_question items[ZONE_QUESTION_MAX];
    /* The name whose name servers are looked up, or "". It begins as the zone's apex. If that has
     * none, it becomes the nearest name above that has some. */
    char domain[DNS_NAME_SIZE];
    char servers[ZONE_SET_VALUES_SIZE]; /* one on each line; "" if unknown */
};

/* Adds the findings about view->reading, which must have a listing, and updates *apex. Fills
 * *ret_questions with what remains to be looked up. */
void zone_survey(const struct zone_view *view, struct zone_apex *apex,
                 struct name_findings *findings, struct zone_questions *ret_questions);

/* --- looking names up (zone/lookups.c) --- */

struct zone_lookups;

/* `questions` has the answers, and is valid only during the call. */
typedef void (*zone_looked_up_cb)(void *context, const struct zone_questions *questions);

/* Asks the node's resolver the questions, which are copied. The callback fires once, and never from
 * inside this call. Returns NULL, without a callback, if there is no question or if the node asks
 * no name server. `driver` is the zone's driver. */
struct zone_lookups *zone_look_up(struct driver *driver, const struct zone_questions *questions,
                                  zone_looked_up_cb on_done, void *context);
/* Cancels the look-ups without calling their callback. The driver may already be closed. */
void zone_lookups_cancel(struct zone_lookups *lookups);

/* Adds the findings about a resolver's answers (zone/destinations.c). A question without an answer
 * gives no finding. `service` and `zone` are indexes in the spec. */
void zone_judge_answers(const struct spec *spec, uint32_t service, uint32_t zone,
                        const struct zone_apex *apex, const struct zone_questions *questions,
                        struct name_findings *findings);

#endif

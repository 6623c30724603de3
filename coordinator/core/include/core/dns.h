/* What the leader has observed about a service's DNS records: the answers of name servers, and the
 * status of Route 53's health checks. People are shown these facts, and the rule for moves learns
 * from them whether users can be sent to a region. */
#ifndef CORE_DNS_H
#define CORE_DNS_H

#include <stdint.h>

#include "base/marked_text.h"
#include "core/limits.h"

/* The highest failure threshold that `dns prepare` sets. The rule for moves and the ledger count on
 * it (LATCH_FOLLOWS_MS). */
#define LATCH_THRESHOLD_MAX 3
/* A latch's timer is a copy of the latch that moves no traffic, so that `noctuactl selftest` can
 * time it. It has its own object and health check, and a failover pair of TXT records. The pair's
 * name is this prefix and the name of the service's fence, and its values are these two texts. */
#define LATCH_TIMER_PREFIX "timer."
#define LATCH_TIMER_STAYS "stays"
#define LATCH_TIMER_LEAVES "leaves"

/* The options of `noctuactl dns prepare`. */
struct latch_wish {
    uint32_t threshold; /* of the health check that moves traffic; 0 keeps what the check has */
    bool timer;
};

/* What a person should do about a zone, replica set or latch that the leader has found wrong. */
enum target_remedy {
    TARGET_REMEDY_NONE,
    TARGET_REMEDY_ADOPT,       /* run `noctuactl adopt` */
    TARGET_REMEDY_REPAIR,      /* run `noctuactl repair` */
    TARGET_REMEDY_INVESTIGATE, /* no command is safe before a person has found the cause */
    TARGET_REMEDY_EDIT,        /* correct the records by hand, because Noctua can't write them */
    TARGET_REMEDY_SPEC,        /* change the spec as the finding describes */
};

/* The result of looking up a service's DNS records at name servers. The values are ordered from
 * best to worst. If the records have different results, the service gets the worst one. */
enum answers_result {
    ANSWERS_OFF, /* the node asks no name server, or there is no record to look up */
    ANSWERS_RIGHT,
    ANSWERS_PRIVATE, /* a private zone has no name server that could be asked */
    ANSWERS_NOT_YET,
    /* No name server answered, or the answer matches the records of none of the service's
     * regions. */
    ANSWERS_UNVERIFIED,
    ANSWERS_ELSEWHERE,
};

/* The result of asking name servers to which region a service's DNS records send users. */
struct dns_answers {
    /* When the name servers were asked, by CLOCK_BOOTTIME. */
    uint64_t asked_ms;
    enum answers_result result;
    /* True if the question went to the machine's resolvers, or to a name server that is set in the
     * node's configuration. Such a server may have a cache, so its answer may be out of date. */
    bool may_be_cached;
    /* True if a server that should hold the zone says that the record has no value. */
    bool is_empty;
    /* True if the zone's secondaries may lag behind its primary (zone_ops.servers_may_differ). */
    bool may_lag;
    /* True if the result is ANSWERS_RIGHT, but `words` names a weakness: one of the zone's name
     * servers gives no right answer, or the zone has only one. */
    bool has_weakness;
    /* If each of the zone's name servers was asked: those that lead to another region, and those
     * that gave no answer, as bits. */
    uint16_t wrong_servers, silent_servers;
    /* A record's TTL in the answers. It is 0 if no answer came, or if it may come from a cache. */
    uint32_t ttl_s;
    /* The regions whose values match the answer best, as bits; 0 if none matches. */
    uint32_t regions;
    /* In a service's result: the regions that one of its right records doesn't match, as bits. */
    uint32_t left_regions;
    /* The first values of the answer, with one on each line, or "" if there was no answer. */
    char values[DNS_NAME_SIZE];
    struct marked_text words;
};

/* The status of the Route 53 health check of a DNS record set. The values are ordered from best to
 * worst. If a region's record sets have different results, the region gets the worst one. */
enum set_check_result {
    SET_CHECK_NONE, /* the record set has no health check */
    SET_CHECK_PASSES,
    SET_CHECK_OPAQUE, /* Route 53's API doesn't tell the status of this type of check */
    SET_CHECK_UNREAD,
    SET_CHECK_FAILS,
};

/* Route 53's health check of a weighted or failover record set. */
struct set_check {
    enum set_check_result result;
    struct marked_text words;
};

struct set_checks {
    /* When the health checks were last read, by CLOCK_BOOTTIME. It is 0 before the first
     * reading. */
    uint64_t read_ms;
    struct set_check regions[REGION_MAX];
};

/* What the leader has learnt about one zone of a service by changing a TXT record of its own, and
 * by checking the zone's signatures. */
struct zone_rehearsal {
    enum {
        REHEARSAL_OFF,     /* this node rehearses nothing, or the service isn't managed */
        REHEARSAL_SKIPPED, /* the zone wasn't rehearsed, and that is no fault */
        REHEARSAL_PENDING, /* a secondary isn't yet known to follow */
        REHEARSAL_FOLLOWS,
        REHEARSAL_FAILS,
    } result;
    bool cannot_sign; /* the zone is signed (DNSSEC), but its primary doesn't sign changes */
    /* The longest time that the last changes needed to reach all name servers that answer. It is 0
     * if it wasn't measured, and UINT64_MAX if a change didn't arrive. */
    uint64_t took_ms;
    char words[REASON_SIZE];
};

/* Where a resolver leads the host of a service's `public_url`. */
struct public_way {
    enum {
        WAY_OFF, /* the host is one of the service's records, or the service has none */
        WAY_NOT_YET,
        WAY_UNKNOWN, /* the resolver gives no address */
        WAY_THROUGH, /* the way passes a record that Noctua moves */
        WAY_HIDDEN,  /* Noctua can't see a part of it, such as a CDN's origin */
        WAY_PAST,    /* it passes no record that Noctua moves */
    } result;
    /* The regions to which the host leads, as bits; 0 with WAY_THROUGH. */
    uint32_t regions;
    /* If the host has a region's addresses itself, as when a provider flattens a CNAME, the longest
     * TTL that these addresses were seen with. Otherwise 0. */
    uint32_t ttl_s;
    char words[2 * REASON_SIZE];
};

struct dns_facts {
    struct zone_rehearsal rehearsals[ZONE_MAX];
    struct public_way way;
    /* For how long resolvers may keep an answer, by the TTLs that name servers really give. It is 0
     * if that isn't known. */
    uint32_t ttl_s;
    /* Route 53's health checks of the service's weighted or failover records. It is NULL if the
     * service has only simple records. */
    const struct set_checks *checks;
    struct dns_answers answers;
};

#endif

/* The part of a node's report that describes its reach: which links to other nodes it has lost, and
 * which targets and receivers it can't use. Any node may have to lead in a disaster, so `ready`
 * warns of these gaps, and the leader considers them when it hands over. Apply reads none of
 * this. */
#ifndef CORE_REACH_H
#define CORE_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

struct lost_link {
    uint64_t node_id;
    uint64_t for_ms; /* how long, by the reporting node's stopwatch; at most its uptime */
};

enum reach_kind {
    ROUTE_ZONE,
    ROUTE_LATCH,
    ROUTE_CAPACITY,
    ROUTE_PAGES,
    ROUTE_MESSAGES,
    REACH_KIND_COUNT
};

static inline bool reach_kind_is_of_target(enum reach_kind kind) {
    return kind <= ROUTE_CAPACITY;
}

#define REACH_OF_KIND_MAX 8 /* in one report */
#define REPORT_REACH_MAX (REACH_KIND_COUNT * REACH_OF_KIND_MAX)
#define REACH_ID_OTHERS 0 /* this id stands for all failing entries of a kind beyond that limit */
#define REACH_NAME_SIZE 128

/* Whether a node can reach one outside system, such as a zone with its role, a bucket, a namespace
 * of a cluster, or a receiver. Services that use the same address and credentials share one test.
 *
 * A report lists the systems that its node fails to reach. It lists a system that the node can
 * reach only in answer to a leader that fails to reach that system. */
struct reach_entry {
    uint64_t id; /* the same on every node */
    enum reach_kind kind;
    uint64_t services; /* bitmask of the services that use the system */
    uint32_t region;   /* for a capacity, the index of its region; else NONE_INDEX */
    bool works;
    uint64_t since_ms;          /* age of the first failure in a row, or of the successful answer */
    uint64_t last_ms;           /* age of the last failure; 0 if `works` */
    char name[REACH_NAME_SIZE]; /* "zone Z0123456789" */
    char cause[REASON_SIZE];    /* of the last failure */
};

#endif

/* The part of a node's report that says what the node can't reach: other nodes, targets, and
 * receivers of alarms and messages. Any node may have to lead in a disaster, so `noctuactl ready`
 * warns of these gaps, and the leader considers them when it chooses its successor. state_apply
 * reads none of this. */
#ifndef CORE_REACH_H
#define CORE_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

struct lost_link {
    uint64_t node_id;
    /* How long the link has been lost, as the reporting node measured it; at most that node's
     * uptime. */
    uint64_t for_ms;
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

#define REACH_OF_KIND_MAX 8 /* the most entries of one reach_kind in a report */
#define REPORT_REACH_MAX (REACH_KIND_COUNT * REACH_OF_KIND_MAX)
/* A report lists only a limited number of failing systems of one kind (REACH_OF_KIND_MAX). If more
 * fail, a single entry with this id represents all the rest. */
#define REACH_ID_OTHERS 0
#define REACH_NAME_SIZE 128

/* Whether a node can reach one outside system, such as a zone with its IAM role, a bucket, a
 * namespace of a Kubernetes cluster, or a receiver. Services that use the same address and
 * credentials share one test.
 *
 * A report lists the systems that its node fails to reach. If the leader fails to reach a system,
 * the report also lists that system when this node can reach it. */
struct reach_entry {
    uint64_t id; /* the same on every node */
    enum reach_kind kind;
    uint64_t services; /* bitmask of the services that use the system */
    uint32_t region;   /* for a capacity, the index of its region; else NONE_INDEX */
    bool works;
    /* Time since the current series of failures began; if `works`, time since the successful
     * answer. */
    uint64_t since_ms;
    uint64_t last_ms;           /* age of the last failure; 0 if `works` */
    char name[REACH_NAME_SIZE]; /* "zone Z0123456789" */
    char cause[REASON_SIZE];    /* of the last failure */
};

#endif

/* The part of a node's report that says what the node can't reach: other nodes, targets, and
 * receivers of alarms and messages. Any node may have to lead in a disaster, so `noctuactl ready`
 * warns of these gaps, and the leader considers them when it chooses its successor. state_apply
 * reads none of this. */
#ifndef CORE_REACH_H
#define CORE_REACH_H

#include <stdint.h>

#include "core/limits.h"

struct lost_link {
    uint64_t node_id;
    /* How long the reporting node has had no connection to the node `node_id`. It is at most the
     * reporting node's uptime. */
    uint64_t for_ms;
    /* True if the key `peers` of the reporting node's file lacks that node. */
    bool is_not_in_peers;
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
/* The `cause` of an entry begins so if a receiver is reached, but refuses the node's alarms. */
#define REACH_REFUSED "it has refused the last alarm with "

/* The result of one node's test of whether it can reach one outside system. Examples are a DNS zone
 * with its IAM role, a bucket, a namespace of a Kubernetes cluster, and a receiver. Services that
 * use the same address and credentials share one test.
 *
 * Normally a node reports only the systems that it fails to reach. It reports a success only for a
 * system that the leader fails to reach. */
struct reach_entry {
    /* Identifies the outside system. All nodes use the same id for the same system. */
    uint64_t id;
    enum reach_kind kind;
    uint64_t services; /* bitmask of the services that use the system */
    /* If the system is a capacity, the index of its region. Otherwise NONE_INDEX. */
    uint32_t region;
    bool works;
    /* If `works` is false, how long the tests have been failing. If `works` is true, how long ago
     * the system answered. */
    uint64_t since_ms;
    /* How long ago the last test failed. It is 0 if `works` is true. */
    uint64_t last_ms;
    char name[REACH_NAME_SIZE]; /* "zone Z0123456789" */
    /* Why the last test failed. */
    char cause[REASON_SIZE];
};

#endif

/* What a node reports of its own reach: which links it lacks, and which targets and receivers it
 * can't use. Any node may have to lead in a disaster. Apply reads none of this. */
#ifndef CORE_REACH_H
#define CORE_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

struct lost_link {
    uint64_t node_id;
    uint64_t for_ms; /* by the reporting node's stopwatch; at most since its start */
};

enum route_kind {
    ROUTE_ZONE,
    ROUTE_LATCH,
    ROUTE_CAPACITY,
    ROUTE_PAGES,
    ROUTE_MESSAGES,
    ROUTE_KIND_COUNT
};

static inline bool route_is_of_target(enum route_kind kind) {
    return kind <= ROUTE_CAPACITY;
}

#define ROUTES_OF_KIND_MAX 8 /* in one report */
#define REPORT_ROUTE_MAX (ROUTE_KIND_COUNT * ROUTES_OF_KIND_MAX)
#define ROUTE_OTHERS 0 /* the id that stands for the failing routes of a kind beyond that limit */
#define ROUTE_NAME_SIZE 128

/* A route is an address and the credentials for it: a zone with its role, a bucket, a namespace of
 * a cluster, a receiver. Services that have the same route share one test of it.
 *
 * A report lists the routes that fail on its node. A report lists a route that works only to answer
 * a leader on which that route fails. */
struct report_route {
    uint64_t id; /* the same on every node */
    enum route_kind kind;
    uint64_t services; /* that use it: bits of places in the spec */
    uint32_t region;   /* of capacity: its place in the spec; else NONE_INDEX */
    bool works;
    uint64_t since_ms;          /* age of the first of the failures in a row, or of that answer */
    uint64_t last_ms;           /* age of the last failure; 0 for a route that works */
    char name[ROUTE_NAME_SIZE]; /* "zone Z0123456789" */
    char cause[REASON_SIZE];    /* of the last failure */
};

#endif

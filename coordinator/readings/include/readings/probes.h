/* What a node's own probes have found. Every node has these findings, so they aren't in the
 * leader's table. probe/observer.h lists them on request. */
#ifndef READINGS_PROBES_H
#define READINGS_PROBES_H

#include <stdint.h>

#include "core/state.h"

/* The recent results of one check of a service in one region, from this node's own probes. */
struct probe_facts {
    uint32_t service, region; /* indexes in the spec */
    const char *check;
    /* Whether the check passes: UP, DOWN or UNKNOWN. It changes only after several probes agree. In
     * the spec, the check's key `rise` says how many probes in a row must succeed for UP, and
     * `fall` says how many must fail for DOWN. */
    enum opinion_value state;
    /* The result of the last probe as a short word, such as "ok" (see probe_result_text). It is ""
     * until the first probe has ended. */
    const char *code;
    uint32_t http_status; /* 0 if there was no HTTP response */
    uint64_t failing_ms;  /* how long the check has been failing; 0 if it passes */
    /* `errors_percent` is the percentage of the check's recent probes that failed.
     * `errors_day_percent` is the highest value that this percentage has had in the last 24
     * hours. */
    uint32_t errors_percent, errors_day_percent;
};

/* The region in which the primary of a service's replica set runs, as this node last saw it. */
struct primary_facts {
    /* True if the service has a replica set. */
    bool is_watched;
    /* The index of the primary's region in the spec, or NONE_INDEX if this node knows no
     * primary. */
    uint32_t region;
    /* The time, on CLOCK_BOOTTIME, after which `region` is too old to be trusted. */
    uint64_t until_ms;
};

#endif

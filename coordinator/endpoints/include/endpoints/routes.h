/* The file in which a node stores its routing answers (which region is active for each service) for
 * its next start. The functions are pure. An example of the file:
 *
 *   noctua-routes 1 wall_ms=1795403261204 boottime_ms=86400123 age_ms=40
 *   nocturnal epoch=2 active=us-west-2 regions=us-east-1,us-west-2
 *
 * The first line says when the node last gave these answers. Only that line is parsed: the answers
 * are compared, byte for byte, with those that follow from the node's log. */
#ifndef ENDPOINTS_ROUTES_H
#define ENDPOINTS_ROUTES_H

#include <stdint.h>

#include "base/buffer.h"
#include "core/state.h"

#define ROUTES_FILE "routes"
#define ROUTES_FILE_MAX_BYTES (128 * 1024)
#define ROUTES_AWAY_MAX_MS 60000 /* after this long an absence, a node repeats no answers */
#define ROUTES_ALONE_MS 5000     /* how long a starting node first waits for a quorum */

struct routes_time {
    uint64_t wall_ms, boottime_ms;
};

struct routes_record {
    struct routes_time given; /* when the node last gave the answers */
    uint64_t age_ms;          /* how long before that it had heard from a majority */
    const char *answers;
};

/* Appends a line for each service, with all that the routing answers depend on. */
void routes_append_answers(const struct state *state, struct buffer *out);

void routes_encode(const struct routes_record *record, struct buffer *out);
/* Parses the file. `text` must be followed by a NUL, and ret->answers points into it. Returns false
 * if the text isn't such a file. */
bool routes_decode(const char *text, size_t size_bytes, struct routes_record *ret);

/* Returns how long the node was away: the longer of the times by the wall clock and by
 * CLOCK_BOOTTIME. The time by CLOCK_BOOTTIME is exact unless the machine has rebooted, and is never
 * too long. */
uint64_t routes_away_ms(const struct routes_record *record, const struct routes_time *started);

/* Returns why a node that has found no quorum must not repeat the record's answers, or NULL if it
 * may. `logged` holds the answers that follow from the whole log on the node's disk. */
const char *routes_why_withheld(const struct routes_record *record,
                                const struct routes_time *started, const char *logged);

#endif

/* The routing answers of the endpoints, as a node stores them for its next start. Pure.
 *
 *   noctua-routes 1 wall_ms=1795403261204 boottime_ms=86400123 age_ms=40
 *   nocturnal epoch=2 active=us-west-2 regions=us-east-1,us-west-2
 *
 * The first line says when the node last gave these answers. Only that line is parsed: the answers
 * are compared, byte for byte, with those that follow from the node's log. */
#ifndef ENDPOINTS_ROUTES_H
#define ENDPOINTS_ROUTES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "core/state.h"

#define ROUTES_FILE "routes"
#define ROUTES_FILE_MAX_BYTES (128 * 1024)
#define ROUTES_AWAY_MAX_MS 60000 /* a node that was away so long repeats nothing */
#define ROUTES_ALONE_MS 5000     /* after a start, a node looks for a quorum so long */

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
/* `text` has a NUL behind its size_bytes; ret->answers points into it. False: it is no record. */
bool routes_decode(const char *text, size_t size_bytes, struct routes_record *ret);

/* How long the node was away: the longer of what the two clocks say. The stopwatch is exact unless
 * the machine has rebooted, and never says too much. */
uint64_t routes_away_ms(const struct routes_record *record, const struct routes_time *started);

/* Why a node that has found no quorum must not repeat the record's answers; NULL: it may. `logged`:
 * the answers that follow from the whole log on its disk. */
const char *routes_why_withheld(const struct routes_record *record,
                                const struct routes_time *started, const char *logged);

#endif

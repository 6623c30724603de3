/* What Prometheus' answer to an instant query says of a region. Pure.
 * Source: Prometheus, "HTTP API": instant queries, expression query result formats. */
#ifndef PROBE_PROMETHEUS_H
#define PROBE_PROMETHEUS_H

#include "probe/engine.h"

/* The body of a good status. THRESHOLD: a value is beyond the query's bounds; else OK: there is a
 * value; else NO_DATA: there is no series, or only NaN, which is what 0 errors of 0 requests give.
 * BAD_QUERY: the result is a range, a text or a histogram. BAD_ANSWER. */
enum probe_result_code prometheus_judge(const struct probe_query *query, const char *body,
                                        size_t size_bytes);

/* How a probe of Prometheus counts that ended with `code`. Only THRESHOLD stays a failure: the
 * others are those of Prometheus, not of the region. */
enum probe_result_code prometheus_code(enum probe_result_code code, uint32_t http_status);

#endif

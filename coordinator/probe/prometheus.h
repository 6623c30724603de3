/* What Prometheus' answer to an instant query says of a region. Pure.
 * Source: Prometheus, "HTTP API": instant queries, expression query result formats. */
#ifndef PROBE_PROMETHEUS_H
#define PROBE_PROMETHEUS_H

#include "probe/engine.h"

/* Judges the body of an answer with status 200. Returns THRESHOLD if a value is beyond the query's
 * bounds, and otherwise OK if there is a value. Returns NO_DATA if there is no series or only NaN,
 * which is what 0 errors of 0 requests give. Returns BAD_QUERY if the result is a range, a text or
 * a histogram, and BAD_ANSWER if the body can't be read. */
enum probe_result_code prometheus_judge(const struct probe_query *query, const char *body,
                                        size_t size_bytes);

/* Translates the result of an HTTP probe of Prometheus. Only THRESHOLD stays a failure. All other
 * failures become void, because they tell about Prometheus and not about the region. */
enum probe_result_code prometheus_code(enum probe_result_code code, uint32_t http_status);

#endif

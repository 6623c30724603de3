/* Estimates how long a burst of bad samples keeps affecting the result of a PromQL query. The
 * function is pure and accepts any text; it doesn't check the query's syntax. Source: Prometheus,
 * "Querying basics" and "Query functions". */
#ifndef CONFIG_QUERY_WINDOW_H
#define CONFIG_QUERY_WINDOW_H

#include <stdint.h>

#include "core/spec.h"

/* Returns how long a Prometheus check may keep failing after a burst of bad samples has ended,
 * because its query still looks at those samples. This is normally the query's longest range, such
 * as [5m]. A subquery's range is added to the ranges inside it. Ranges inside recording rules
 * aren't visible here, and count as 0. The result is at most TIME_MAX_MS. */
uint64_t query_window_ms(const struct check_source *source);

#endif

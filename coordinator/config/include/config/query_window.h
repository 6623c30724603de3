/* Finds out for how long a PromQL query remembers a burst of bad samples. The function is pure, and
 * accepts any text; it doesn't check the query's syntax.
 * Source: Prometheus, "Querying basics" and "Query functions". */
#ifndef CONFIG_QUERY_WINDOW_H
#define CONFIG_QUERY_WINDOW_H

#include <stdint.h>

#include "core/spec.h"

/* Returns the time for which the query may keep failing after the burst has ended. That is its
 * longest range, such as [5m]; a subquery's range adds to the ranges inside it. The windows of
 * recording rules are unknown, and count as 0. The result is at most TIME_MAX_MS. */
uint64_t query_window_ms(const struct check_source *source);

#endif

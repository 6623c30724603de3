/* What metrics.c and watched.c share to write the text of /metrics. */
#ifndef ENDPOINTS_METRICS_PRIVATE_H
#define ENDPOINTS_METRICS_PRIVATE_H

#include "explain/facts.h"
#include "base/buffer.h"

/* A row of a table of gauges. */
struct gauge {
    const char *name, *help;
};

/* Appends the lines HELP and TYPE, which come before the samples of a metric. */
void metrics_family(struct buffer *out, const char *name, const char *type, const char *help);
/* Appends a gauge that has one sample, without labels. */
void metrics_gauge(struct buffer *out, const char *name, const char *help, uint64_t value);
/* Ends a sample's line with a value that has three decimals: 1500 becomes "1.500". */
void metrics_end_sample(struct buffer *out, uint64_t thousandths);

/* Appends the metrics of watched.c: the other nodes, backups and replica sets. */
void metrics_render_watched(const struct facts *facts, struct buffer *out);

#endif

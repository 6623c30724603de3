/* What the parts of the metrics' text share. */
#ifndef ENDPOINTS_METRICS_PRIVATE_H
#define ENDPOINTS_METRICS_PRIVATE_H

#include "explain/facts.h"
#include "base/buffer.h"

void metrics_family(struct buffer *out, const char *name, const char *type, const char *help);
void metrics_append_seconds(struct buffer *out, uint64_t ms);

/* backups.c */
void metrics_render_backups(const struct facts *facts, struct buffer *out);
/* mongo.c */
void metrics_render_sets(const struct facts *facts, struct buffer *out);
/* nodes.c */
void metrics_render_nodes(const struct facts *facts, struct buffer *out);

#endif

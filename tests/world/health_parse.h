/* Bodies of the health-check requests of Route 53, and the settings back as XML. */
#ifndef WORLD_HEALTH_PARSE_H
#define WORLD_HEALTH_PARSE_H

#include "base/buffer.h"
#include "health_check.h"
#include "xml.h"

struct health_creation {
    char reference[HEALTH_REFERENCE_SIZE];
    struct health_config config;
};

struct health_tag_changes {
    struct health_tag added[HEALTH_TAGS_MAX];
    size_t added_count;
    char removed[HEALTH_TAGS_MAX][sizeof(((struct health_tag *)0)->key)];
    size_t removed_count;
};

/* All return false with *ret_refusal filled. */
bool health_parse_creation(const char *body, size_t body_bytes,
                           struct health_creation *ret_creation, struct aws_refusal *ret_refusal);
/* Into the settings that are there; *version stays when the request names none. */
bool health_parse_update(const char *body, size_t body_bytes, struct health_config *config,
                         uint64_t *version, struct aws_refusal *ret_refusal);
bool health_parse_tags(const char *body, size_t body_bytes, struct health_tag_changes *ret_changes,
                       struct aws_refusal *ret_refusal);

/* <HealthCheckConfig>: equal text means equal settings. */
void health_render_config(struct buffer *out, const struct health_config *config);

#endif

/* Whether users who come by DNS would follow a move. */
#ifndef EXPLAIN_DNS_H
#define EXPLAIN_DNS_H

#include <jansson.h>

#include "explain/preview.h"

/* By the records as the leader read them last; while they can't be read, by the log. */
static inline bool dns_latch_is_armed(const struct service *service,
                                      const struct latch_facts *latch) {
    return latch->is_armed || (service->armed && !latch->are_pairs);
}

/* False only if the leader knows of an obstacle. */
bool dns_can_follow(const struct api_facts *facts, uint32_t service, uint32_t to);

/* Appends a sentence for each obstacle to the warnings of a move's preview. */
void dns_append_warnings(const struct api_facts *facts, const struct move_preview *preview,
                         json_t *warnings);

#endif

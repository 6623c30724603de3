/* Whether users who come by DNS would follow a move, and whether they have. */
#ifndef EXPLAIN_DNS_H
#define EXPLAIN_DNS_H

#include <jansson.h>

#include "explain/preview.h"

/* By the records as the leader read them last; while they can't be read, by the log. */
static inline bool dns_latch_is_armed(const struct service *service,
                                      const struct latch_facts *latch) {
    return latch->is_armed || (service->armed && !latch->are_pairs);
}

/* Empty on a node that doesn't lead. */
struct dns_facts dns_find_facts(const struct facts *facts, uint32_t service);

/* The failing health check of the region's record sets; NULL: none is known. That of a cold standby
 * fails until a move has raised the standby, so it doesn't count. */
const struct set_check *dns_find_failing_check(const struct facts *facts, uint32_t service,
                                               uint32_t region);

/* The answers as a sentence without its full stop; NULL: the node asks nobody. */
json_t *dns_describe_answers(const struct facts *facts, uint32_t service);
/* {"result", "text", "age_ms"}; NULL likewise. */
json_t *dns_document_answers(const struct facts *facts, uint32_t service);

/* False only if the leader knows of an obstacle. */
bool dns_can_follow(const struct facts *facts, uint32_t service, uint32_t to);

/* Appends a sentence for each obstacle to the warnings of a move's preview. */
void dns_append_warnings(const struct facts *facts, const struct move_preview *preview,
                         json_t *warnings);

#endif

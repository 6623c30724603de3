/* Tells whether users who find the service by DNS would follow a move, and whether name servers now
 * answer with the active region. Previews, `ready`, `status` and the concerns use this. The facts
 * are the leader's last readings of the zones, the latch and the health checks. */
#ifndef EXPLAIN_DNS_H
#define EXPLAIN_DNS_H

#include <jansson.h>

#include "explain/preview.h"

/* Returns whether the latch decides where the records send users. This goes by the leader's last
 * reading of the records, or by the committed state while they can't be read. */
static inline bool dns_latch_is_armed(const struct service *service,
                                      const struct latch_facts *latch) {
    return latch->is_armed || (service->armed && !latch->are_pairs);
}

/* Returns the leader's DNS facts about the service. They are empty on other nodes. */
struct dns_facts dns_find_facts(const struct facts *facts, uint32_t service);

/* Returns a failing health check of the region's record sets, or NULL if none is known. A cold
 * standby's check doesn't count, because it always fails until a move has raised the standby. */
const struct set_check *dns_find_failing_check(const struct facts *facts, uint32_t service,
                                               uint32_t region);

/* Describes the name servers' answers in a sentence without a full stop. Returns NULL if this node
 * doesn't verify the answers. */
json_t *dns_describe_answers(const struct facts *facts, uint32_t service);
/* Returns the same as an object {result, text, age_ms}, or NULL in the same case. */
json_t *dns_document_answers(const struct facts *facts, uint32_t service);

/* Returns whether DNS would send the users to region `to` after a move. Returns false only if the
 * leader knows of an obstacle. */
bool dns_can_follow(const struct facts *facts, uint32_t service, uint32_t to);

/* Appends a sentence for each obstacle to the warnings of a move's preview. */
void dns_append_warnings(const struct facts *facts, const struct move_preview *preview,
                         json_t *warnings);

#endif

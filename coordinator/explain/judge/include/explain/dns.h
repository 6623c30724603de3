/* Tells whether users who find the service by DNS would follow a move, and whether name servers now
 * answer with the active region. Previews of moves, `noctuactl ready`, `noctuactl status` and the
 * concerns use this. The facts are the leader's last readings of the zones, the latch and Route
 * 53's health checks. */
#ifndef EXPLAIN_DNS_H
#define EXPLAIN_DNS_H

#include <jansson.h>

#include "explain/facts.h"
#include "explain/preview.h"
#include "readings/dns_follows.h"

/* Returns a failing Route 53 health check of the region's record sets, or NULL if none is known.
 * Always returns NULL for a cold standby (a region scaled to zero), whose health check is expected
 * to fail until a move has scaled the region up. */
const struct set_check *dns_find_failing_check(const struct facts *facts, uint32_t service,
                                               uint32_t region);

/* Says whether the zones' name servers answer with the service's active region, in a sentence
 * without a full stop. Returns NULL if this node doesn't verify their answers. */
json_t *dns_describe_answers(const struct facts *facts, uint32_t service);
/* Like dns_describe_answers, but returns the JSON object {result, text, age_ms}. Returns NULL if
 * this node doesn't verify the name servers' answers. */
json_t *dns_document_answers(const struct facts *facts, uint32_t service);

/* Returns whether an own zone's primary server is in region `lost`, or in its `risk_group`. */
bool dns_server_dies_with(const struct spec *spec, const struct spec_zone *zone, uint32_t lost);

/* A format for name_findings.left_out. */
#define DNS_MORE_FINDINGS "%u more findings about the records appear once these are mended"

/* Fills *ret with the warnings about the service's DNS names, from the spec and from the leader's
 * readings. Returns false if the leader hasn't read all of the service's zones yet. */
bool dns_find_name_findings(const struct facts *facts, uint32_t service, struct name_findings *ret);

/* Appends to `warnings` a sentence for each reason why DNS would not send the users to the
 * destination of the previewed move. For an adoption, appends the warnings about the service's
 * names. */
void dns_append_warnings(const struct facts *facts, const struct move_preview *preview,
                         json_t *warnings);

/* A format for the id of the zone that readings_find_unsigned_zone returns. */
#define DNS_UNSIGNED                                                                               \
    "Zone %s is signed (DNSSEC), but its primary doesn't sign changes, so after a move "           \
    "validating resolvers refuse the name. Let the primary sign, and then adopt the service again"

/* Returns how long caches may keep the old region's address, by the TTLs that the leader has seen
 * on the users' way, or 0 if it has seen none. Resolvers cache each CNAME by itself, so a CNAME
 * that no move changes doesn't count. A provider that copies addresses adds its own cache. */
uint64_t dns_seen_ttl_ms(const struct facts *facts, uint32_t service);

#endif

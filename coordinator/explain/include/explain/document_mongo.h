/* What documents say of replica sets. */
#ifndef EXPLAIN_DOCUMENT_MONGO_H
#define EXPLAIN_DOCUMENT_MONGO_H

#include "base/buffer.h"
#include "core/mongo_count.h"
#include "explain/document_parts.h"

/* What all nodes know of the set, if this node leads; else what this node knows. */
void document_view_set(const struct facts *facts, uint32_t service, struct mongo_view *ret);

/* How far the best member of region `to` is behind the newest known write of a primary; UINT64_MAX:
 * not known, or no set. */
uint64_t document_set_lag_ms(const struct facts *facts, uint32_t service, uint32_t to);

/* The set and its members; null where the service has none. */
json_t *document_set_of(const struct facts *facts, uint32_t service);

/* Whether all servers that `uri` names are no members of the set; `text` says what one of them is.
 */
bool document_set_is_none(const struct facts *facts, uint32_t service, char *text, size_t size);

/* Whether the member's old config may have a newer term than the set's next ones. Then the old
 * config wins when the member comes back, and the old set is restored. Never before 4.4. */
bool document_would_impose(const struct left_out *left_out, const struct mongo_view *view);
/* Whether the set's config, which somebody has read, doesn't name a host. */
bool document_is_left_out(const struct mongo_facts *facts, const char *host);

/* {case, acked, lag_ms, age_ms, writes, text}: what the move may lose; NULL where it promotes
 * nobody. */
json_t *document_loss(const struct facts *facts, const struct move_preview *preview);

/* Whether the move would prove its primary by a w:1 write (mongo_writes_alone). */
bool document_writes_alone(const struct facts *facts, const struct move_preview *preview);

/* With `steer: primary`, a sentence on the member whose priority would take the primary away from
 * the region; NULL: the primary would stay. */
json_t *document_priority_warning(const struct state *state, uint32_t service,
                                  const struct mongo_facts *set, uint32_t region);

/* Sentences on how the application's writes fare after the move; an empty array: as before. */
json_t *document_write_warnings(const struct facts *facts, const struct move_preview *preview);

/* Appends why writes that name no concern can't succeed with `count`, and how to change that.
 * False: they can, and nothing was appended. */
bool document_append_unmet_concern(const struct mongo_facts *facts, const struct mongo_count *count,
                                   struct buffer *text);

/* Sets `case`, `lost`, `lost_ms`, `lost_writes` and `wrote_alone` of a row of history. */
void document_fill_lost(const struct move *move, json_t *row);

/* The set without the members of region `lost`, all others being well. */
struct mongo_count document_count_without(const struct mongo_facts *facts, uint32_t lost);

/* Whether its voters outside of `lost` are no majority. */
bool document_set_depends_on(const struct mongo_facts *facts, uint32_t lost);

/* Whether its voters with data outside of `lost` are too few to acknowledge a majority write: then
 * the gate mongo_data holds an automatic move, also with a primary. */
bool document_set_stalls_without(const struct mongo_facts *facts, uint32_t lost);

/* A node's trouble with its credentials for the set; "": no node has any. */
const char *document_set_login_trouble(const struct facts *facts, uint32_t service);

struct failing_writes {
    uint32_t node_count; /* whose last write_check failed */
    const char *trouble; /* of one of them */
};

/* No node: the view has no primary, or some node has written lately. */
struct failing_writes document_failing_writes(const struct facts *facts, uint32_t service,
                                              const struct mongo_view *view);

#endif

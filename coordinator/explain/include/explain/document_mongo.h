/* What the documents say about a service's MongoDB replica set: its members, the writes that a move
 * may lose, and whether the set survives the loss of a region. `status`, `plan`, `ready` and the
 * concerns use these functions, which work from the nodes' reports. */
#ifndef EXPLAIN_DOCUMENT_MONGO_H
#define EXPLAIN_DOCUMENT_MONGO_H

#include "base/buffer.h"
#include "core/mongo_count.h"
#include "explain/document_parts.h"

/* Builds the view of the replica set: on the leader from all nodes' reports, and elsewhere from
 * this node's own report. */
void document_view_set(const struct facts *facts, uint32_t service, struct mongo_view *ret);

/* Returns how far the best member of region `to` is behind the newest known write of a primary.
 * Returns UINT64_MAX if that is unknown, or if the service promotes no member. */
uint64_t document_set_lag_ms(const struct facts *facts, uint32_t service, uint32_t to);

/* Describes the replica set and its members. Returns JSON null if the service has no set. */
json_t *document_replica_set(const struct facts *facts, uint32_t service);

/* Returns true if none of the servers that `uri` names is a member of the replica set. `text` then
 * says what one of these servers is instead. */
bool document_uri_names_no_member(const struct facts *facts, uint32_t service, char *text,
                                  size_t size);

/* Returns whether the old config of a member that was left out may have a newer term than the set's
 * next configs. The old config would then win when the member comes back, and restore the old set.
 * This can't happen before MongoDB 4.4. */
bool document_would_impose(const struct left_out *left_out, const struct mongo_view *view);
/* Returns true if some node has read the set's config, and the config doesn't name this host. */
bool document_is_left_out(const struct mongo_facts *facts, const char *host);

/* Describes the writes that the move may lose, as {case, acked, lag_ms, age_ms, writes, text}.
 * Returns NULL for a move that promotes no member. */
json_t *document_loss(const struct facts *facts, const struct move_preview *preview);

/* Returns whether the move would test its new primary with a w:1 write instead of a majority write
 * (see mongo_writes_alone). */
bool document_writes_alone(const struct facts *facts, const struct move_preview *preview);

/* With `steer: primary`, returns a warning about a member whose priority would take the primary
 * away from the region. Returns NULL if the primary would stay, or with another `steer`. */
json_t *document_priority_warning(const struct state *state, uint32_t service,
                                  const struct mongo_facts *set, uint32_t region);

/* Returns an array of warnings about the application's writes after the move. The array is empty if
 * writes will work as before. */
json_t *document_write_warnings(const struct facts *facts, const struct move_preview *preview);

/* If the members in `count` are too few for the set's default write concern, appends an explanation
 * and the command that changes the default. Returns whether it appended anything. */
bool document_append_unmet_concern(const struct mongo_facts *facts, const struct mongo_count *count,
                                   struct buffer *text);

/* Sets `case`, `lost`, `lost_ms`, `lost_writes` and `wrote_alone` of a row of history. */
void document_fill_lost(const struct move *move, json_t *row);

/* Counts the set's members as if those of region `lost` were gone and all others were well. */
struct mongo_count document_count_without(const struct mongo_facts *facts, uint32_t lost);

/* Returns whether the set's voters outside region `lost` are too few for a majority. */
bool document_set_depends_on(const struct mongo_facts *facts, uint32_t lost);

/* Returns whether the data-bearing voters outside region `lost` are too few to acknowledge a
 * majority write. The gate mongo_data then holds an automatic move, even if the set has a
 * primary. */
bool document_set_stalls_without(const struct mongo_facts *facts, uint32_t lost);

/* Returns the error code of some node that can't log in to the set, or "" if there is none. */
const char *document_set_login_trouble(const struct facts *facts, uint32_t service);

struct failing_writes {
    uint32_t node_count; /* nodes whose last `write_check` failed */
    const char *trouble; /* the error on one of these nodes */
};

/* Counts the nodes whose test write fails. The count is 0 if the view has no primary, or if some
 * node has written successfully of late. */
struct failing_writes document_failing_writes(const struct facts *facts, uint32_t service,
                                              const struct mongo_view *view);

#endif

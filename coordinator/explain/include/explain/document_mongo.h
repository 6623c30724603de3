/* What Noctua's JSON output says about a service's MongoDB replica set: its members, the writes
 * that a move may lose, and whether the set survives the loss of a region. The commands `status`,
 * `plan` and `ready` and the concerns use these functions, which work from the nodes' reports. */
#ifndef EXPLAIN_DOCUMENT_MONGO_H
#define EXPLAIN_DOCUMENT_MONGO_H

#include "base/buffer.h"
#include "core/mongo_count.h"
#include "explain/document_parts.h"

/* Builds the view of the replica set, which is what the nodes have observed of its members, merged
 * into one picture. The leader uses all nodes' reports; another node uses only its own report. */
void document_view_set(const struct facts *facts, uint32_t service, struct mongo_view *ret);

/* Returns the replication lag of the member that a move to region `to` would promote: how far it is
 * behind the newest write that a primary is known to have. Returns UINT64_MAX if the lag is
 * unknown, or if the service's moves promote no member. */
uint64_t document_set_lag_ms(const struct facts *facts, uint32_t service, uint32_t to);

/* Describes the replica set and its members. Returns JSON null if the service has no set. */
json_t *document_replica_set(const struct facts *facts, uint32_t service);

/* Returns true if none of the servers in the spec's MongoDB `uri` is a member of the replica set.
 * In that case it writes to `text` what one of these servers is instead. */
bool document_uri_names_no_member(const struct facts *facts, uint32_t service, char *text,
                                  size_t size);

/* Returns true if the return of `left_out`, a member that a forced reconfiguration removed from the
 * replica set, could undo that reconfiguration. This is so if the member may know a newer MongoDB
 * election term than the set's current primary. MongoDB would then prefer the member's old config
 * to the current one, and so restore the old membership. This can't happen before MongoDB 4.4. */
bool document_would_impose(const struct left_out *left_out, const struct mongo_view *view);
/* Returns true if some node has read the replica set's config, and that config doesn't list `host`
 * as a member. */
bool document_is_left_out(const struct mongo_facts *facts, const char *host);

/* Describes the writes that the move may lose, as {case, acked, lag_ms, age_ms, writes, text}.
 * Returns NULL for a move that promotes no member. */
json_t *document_loss(const struct facts *facts, const struct move_preview *preview);

/* Returns whether the move would test its new primary with a w:1 write instead of a majority write
 * (see mongo_writes_alone). */
bool document_writes_alone(const struct facts *facts, const struct move_preview *preview);

/* With `steer: primary` in the spec, Noctua promotes a member but never changes priorities. Returns
 * a warning if a member outside `region` has a priority that would let it take over as primary
 * again. Returns NULL if there is no such member, or if `steer` has another value. */
json_t *document_priority_warning(const struct state *state, uint32_t service,
                                  const struct mongo_facts *set, uint32_t region);

/* Returns an array of warnings about the application's writes after the move. The array is empty if
 * writes will work as before. */
json_t *document_write_warnings(const struct facts *facts, const struct move_preview *preview);

/* Checks whether the members counted in `count` are enough to acknowledge a write with the replica
 * set's default write concern. If they are too few, appends to `text` an explanation and the
 * command that changes the default. Returns whether it appended anything. */
bool document_append_unmet_concern(const struct mongo_facts *facts, const struct mongo_count *count,
                                   struct buffer *text);

/* Records which database writes the move may have lost in `row`, the move's JSON object in the
 * output of `noctuactl history`. It sets the keys `case`, `lost`, `lost_ms`, `lost_writes` and
 * `wrote_alone`. */
void document_fill_lost(const struct move *move, json_t *row);

/* Counts the replica set's members as if those in region `lost` were gone and all others were
 * healthy. */
struct mongo_count document_count_without(const struct mongo_facts *facts, uint32_t lost);

/* Returns true if the replica set would lose its majority of voters together with region `lost`. */
bool document_set_depends_on(const struct mongo_facts *facts, uint32_t lost);

/* Returns true if the voting members with data outside region `lost` are too few to acknowledge a
 * majority write. If that region is lost, the gate `mongo_data` blocks an automatic move, even if
 * the replica set still has a primary. */
bool document_set_stalls_without(const struct mongo_facts *facts, uint32_t lost);

/* If some node can't log in to the replica set, returns that node's error code. Otherwise returns
 * "". */
const char *document_set_login_trouble(const struct facts *facts, uint32_t service);

struct failing_writes {
    uint32_t node_count; /* nodes whose last `write_check` failed */
    const char *trouble; /* the error on one of these nodes */
};

/* Counts the nodes whose test write to the replica set (`write_check`) fails. The count is 0 if
 * `view` shows no primary, or if some node's test write has succeeded recently. */
struct failing_writes document_failing_writes(const struct facts *facts, uint32_t service,
                                              const struct mongo_view *view);

#endif

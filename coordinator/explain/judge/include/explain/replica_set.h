/* Questions about a service's MongoDB replica set: its members, its writes after a move, and
 * whether it survives the loss of a region. The answers come from the nodes' reports. */
#ifndef EXPLAIN_REPLICA_SET_H
#define EXPLAIN_REPLICA_SET_H

#include <jansson.h>

#include "base/buffer.h"
#include "core/mongo_count.h"
#include "explain/facts.h"
#include "explain/preview.h"

/* Builds the view of the replica set, which is what the nodes have observed of its members, merged
 * into one picture. The leader uses all nodes' reports; another node uses only its own report. */
void facts_view_set(const struct facts *facts, uint32_t service, struct mongo_view *ret);

/* Fills `view` while the replica set's members are unknown, because no node has read the set's
 * config yet. In place of the members, the view gets the hosts that one node has tried to reach,
 * each with the reason why it didn't answer. */
void facts_fill_view_with_seeds(const struct facts *facts, uint32_t service,
                                struct mongo_view *view);

/* Returns the lag that the gate replication_lag reads for a move to region `to`. Returns UINT64_MAX
 * if the lag is unknown, or if the service's moves promote no member and no watched database. */
uint64_t facts_lag_ms(const struct facts *facts, uint32_t service, uint32_t to);

/* Returns true if none of the servers in the spec's MongoDB `uri` is a member of the replica set.
 * In that case it writes to `text` what is wrong with one of these servers, for example that it is
 * a standalone server or a mongos. */
bool facts_uri_names_no_member(const struct facts *facts, uint32_t service, char *text,
                               size_t size);

/* `left_out` is a member that a forced reconfiguration removed from the replica set. Returns true
 * if that member could undo the reconfiguration by coming back. The danger exists if the member may
 * have seen a later MongoDB election term than the current primary. MongoDB then prefers the
 * member's old config to the current one, which restores the old list of members. Versions of
 * MongoDB before 4.4 don't do that. */
bool set_would_impose(const struct left_out *left_out, const struct mongo_view *view);
/* Returns true if some node has read the replica set's config, and that config doesn't list `host`
 * as a member. */
bool set_has_left_out(const struct mongo_facts *set, const char *host);

/* A move tests the new primary with a write, which normally a majority of the members must
 * acknowledge. Returns true if the previewed move would require only the primary's acknowledgement
 * (w:1). mongo_writes_alone says when that happens. */
bool facts_writes_alone(const struct facts *facts, const struct move_preview *preview);

/* With `steer: primary` in the spec, Noctua promotes a member but never changes priorities. Returns
 * a warning if a member outside `region` has a priority that would let it take over as primary
 * again. Returns NULL if there is no such member, or if `steer` has another value. */
json_t *document_priority_warning(const struct state *state, uint32_t service,
                                  const struct mongo_facts *set, uint32_t region);

/* Whether `service` has `steer: none` and the same home as `steering`, which steers the same
 * replica set. Such a service probably belongs beside the primary, but no move takes it along. */
bool set_has_companion(const struct state *state, uint32_t steering, uint32_t service);

/* Returns an array of warnings about the application's writes after the move. The array is empty if
 * writes will work as before. */
json_t *document_write_warnings(const struct facts *facts, const struct move_preview *preview);

/* Tests whether enough members are available to acknowledge a write that uses the replica set's
 * default write concern. `count` says how many members are available, and `lost_region` which
 * region is assumed dead, or NONE_INDEX. If the members are too few, the
 * function appends an explanation to `text`, with the MongoDB command that changes the default, and
 * returns true. */
bool document_append_unmet_concern(const struct mongo_facts *facts, const struct mongo_count *count,
                                   uint32_t lost_region, struct buffer *text);

/* Counts the replica set's members as they would be after the loss of a region. It assumes that all
 * members in the region with the index `lost` are dead, and that all others are healthy. */
struct mongo_count set_count_without(const struct mongo_facts *facts, uint32_t lost);

/* Returns true if the death of the region with the index `lost` would leave the replica set without
 * a majority of its voting members. */
bool set_depends_on(const struct mongo_facts *facts, uint32_t lost);

/* Returns true if the death of the region with the index `lost` would leave too few members to
 * acknowledge a majority write. Only voting members that store data can acknowledge one. After that
 * region's death, the gate `mongo_data` would block an automatic move, even if the replica set
 * still had a primary. */
bool set_stalls_without(const struct mongo_facts *facts, uint32_t lost);

/* Appends a sentence for each cause for which nodes can't use their login at the replica set. A
 * sentence is `prefix`, the nodes, and the cause. */
void document_append_login_troubles(const struct facts *facts, uint32_t service, const char *prefix,
                                    json_t *sentences);

struct failing_writes {
    /* The number of nodes whose last test write (`write_check` in the spec) failed. */
    uint32_t node_count;
    /* The error that one of those nodes got for its test write. */
    const char *trouble;
};

/* Counts the nodes whose test write to the replica set (`write_check`) fails. The count is 0 if
 * `view` shows no primary, or if some node's test write has succeeded recently. */
struct failing_writes facts_failing_writes(const struct facts *facts, uint32_t service,
                                           const struct mongo_view *view);

#endif

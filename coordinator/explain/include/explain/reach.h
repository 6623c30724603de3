/* Answers which links, targets and members of replica sets each node can reach, from the nodes'
 * reports (core/reach.h). `ready`, the rehearsal and the choice of the next leader use this.
 *
 * Only a failure that a report states counts. So nothing is missing on a silent node, on a node
 * that hasn't tried yet, or below feature level 3. A `node` is an index in state->nodes. The
 * functions are pure. */
#ifndef EXPLAIN_REACH_H
#define EXPLAIN_REACH_H

#include "explain/facts.h"

/* A link counts as cut when it has been down for this long. That gives a starting node time to dial
 * every other node (PEERS_BACKOFF_MAX_MS, plus a handshake). */
#define REACH_CUT_MS 4000

/* Returns the node's report if it is recent, refers to the current spec, and includes the node's
 * reach. Otherwise returns NULL. */
const struct report *reach_report(const struct facts *facts, uint32_t node);

/* These two functions return the report's entry for a link or an outside system, or NULL. */
const struct lost_link *reach_find_lost_link(const struct report *report, uint64_t node_id);
const struct reach_entry *reach_find_entry(const struct report *report, enum reach_kind kind,
                                           uint64_t id);

/* Returns true if both nodes report to the leader, and each has lacked its link to the other for
 * REACH_CUT_MS. */
bool reach_link_is_cut(const struct facts *facts, uint32_t a, uint32_t b);

/* Returns true if this entry of a report is a failure to reach something that a move of the service
 * to region `to` would use. */
bool reach_entry_hinders(const struct reach_entry *route, uint32_t service, uint32_t to);

/* Returns why the node gets no answer from a member that answers other nodes, such as "timeout".
 * Returns NULL if the member answers this node too, or answers no node. `member` must come from
 * policy_merge_set_view. */
const char *reach_member_trouble(const struct facts *facts, uint32_t node, uint32_t service,
                                 const struct mongo_member *member);

/* Returns true if the node couldn't promote a member in region `to`, because it misses members that
 * other nodes reach. Members in region `lost`, which may be NONE_INDEX, don't count. `view` must
 * come from policy_merge_set_view. */
bool reach_lacks_set(const struct facts *facts, uint32_t node, uint32_t service, uint32_t lost,
                     uint32_t to, const struct mongo_view *view);

/* Returns the nodes, as bits, that couldn't finish a failover of the service to region `to` if they
 * led. Such a node can't reach a zone, the replica set, or the capacity of a cold standby. */
uint32_t reach_unable_nodes(const struct facts *facts, uint32_t service, uint32_t to);

/* Returns whether users can't be served in region `to` unless the leader reaches this entry's
 * target. That is so for a zone, and for the capacity of a cold standby. */
bool reach_entry_is_needed(const struct state *state, const struct reach_entry *route,
                           uint32_t service, uint32_t to);

#endif

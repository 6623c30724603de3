/* Answers which other nodes, targets and members of replica sets each node can reach, from the
 * nodes' reports (core/reach.h). `noctuactl ready`, the simulated failover of explain/rehearsal.h
 * and the choice of the next leader use this.
 *
 * Something counts as unreachable only if a node's report says so. A node is therefore assumed to
 * reach everything if it is silent, if it hasn't tried yet, or if the group's feature level is
 * below 3. The parameter `node` is an index in state->nodes. The functions are pure. */
#ifndef EXPLAIN_REACH_H
#define EXPLAIN_REACH_H

#include "explain/facts.h"

/* A link counts as cut when it has been down for this long. That gives a starting node time to dial
 * every other node (PEERS_BACKOFF_MAX_MS, plus a handshake). */
#define REACH_CUT_MS 4000

/* Returns the node's report if it is recent, was made under the current spec, and has the fields
 * about what the node can reach. Reports have those fields from feature level 3 on. Otherwise
 * returns NULL. */
const struct report *reach_report(const struct facts *facts, uint32_t node);

/* The first function returns the report's entry about a lost link to another node. The second
 * returns its entry about an outside system, such as a zone. Both return NULL if the report has no
 * such entry. */
const struct lost_link *reach_find_lost_link(const struct report *report, uint64_t node_id);
const struct reach_entry *reach_find_entry(const struct report *report, enum reach_kind kind,
                                           uint64_t id);

/* Returns true if nodes `a` and `b` both report that their link to each other has been down for at
 * least REACH_CUT_MS. */
bool reach_link_is_cut(const struct facts *facts, uint32_t a, uint32_t b);

/* Returns true if `route`, an entry of a node's report, says that the node can't reach a system
 * which a move of the service to region `to` would use. */
bool reach_entry_hinders(const struct reach_entry *route, uint32_t service, uint32_t to);

/* If a member of the replica set answers other nodes but not `node`, returns the error that `node`
 * gets, such as "timeout". Returns NULL if the member answers `node` too, or answers no node at
 * all. `member` must come from policy_merge_set_view. */
const char *reach_member_trouble(const struct facts *facts, uint32_t node, uint32_t service,
                                 const struct mongo_member *member);

/* Returns true if `node` couldn't promote a member in region `to`, because it can't reach members
 * of the replica set that other nodes do reach. Members in region `lost`, which may be NONE_INDEX,
 * are ignored. `view` must come from policy_merge_set_view. */
bool reach_lacks_set(const struct facts *facts, uint32_t node, uint32_t service, uint32_t lost,
                     uint32_t to, const struct mongo_view *view);

/* Returns the nodes, as bits, that couldn't finish a failover of the service to region `to` if they
 * were the leader. Such a node can't reach a zone, or the replica set, or the API that scales up a
 * cold standby (a region scaled to zero). */
uint32_t reach_unable_nodes(const struct facts *facts, uint32_t service, uint32_t to);

/* `route` is an entry of a node's report about one outside system. Returns true if the leader must
 * reach that system before users can be served in region `to`. A DNS zone is always needed. The API
 * of a capacity is needed only if `to` is a cold standby. */
bool reach_entry_is_needed(const struct state *state, const struct reach_entry *route,
                           uint32_t service, uint32_t to);

#endif

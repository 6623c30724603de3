/* Answers which other nodes, targets and members of replica sets each node can reach, from the
 * nodes' reports (core/reach.h). `noctuactl ready`, the simulated failover of explain/rehearsal.h
 * and the choice of the next leader use this.
 *
 * Something counts as unreachable only if a node's report says so. A node is therefore assumed to
 * reach everything if it is silent, or if it hasn't tried yet. The parameter `node` is an index in
 * state->nodes. The functions are pure. */
#ifndef EXPLAIN_REACH_H
#define EXPLAIN_REACH_H

#include "explain/facts.h"

/* A link between two nodes is treated as cut only after it has been down for this long. A node that
 * is starting needs that time to connect to every other node: up to PEERS_BACKOFF_MAX_MS between
 * two attempts, plus a handshake. */
#define REACH_CUT_MS 4000

/* Returns the node's last report, if that report can tell what the node reaches. It must be recent,
 * and must have been made under the current spec. It must also have the fields about reach, which
 * a report about the state on disk lacks (observer_report_by_disk). Otherwise the function returns
 * NULL. */
const struct report *reach_report(const struct facts *facts, uint32_t node);

/* Both functions search a node's report, and return NULL if they find nothing. reach_find_lost_link
 * finds what the report says about a broken link to the node `node_id`. reach_find_entry finds what
 * it says about one outside system, such as a DNS zone. */
const struct lost_link *reach_find_lost_link(const struct report *report, uint64_t node_id);
const struct reach_entry *reach_find_entry(const struct report *report, enum reach_kind kind,
                                           uint64_t id);

/* Returns true if nodes `a` and `b` both report that their link to each other has been down for at
 * least REACH_CUT_MS. */
bool reach_link_is_cut(const struct facts *facts, uint32_t a, uint32_t b);

/* `route` is the part of a node's report that says whether the node reaches one outside system.
 * Returns true if the node can't reach that system, and a move of the service to region `to` would
 * use it. */
bool reach_entry_hinders(const struct reach_entry *route, uint32_t service, uint32_t to);

/* Tests whether `node` has trouble reaching a member of the replica set that other nodes do reach.
 * If so, returns the error that `node` gets, such as "timeout". Returns NULL if `node` reaches the
 * member too, or if no node reaches it. `member` must come from policy_merge_set_view. */
const char *reach_member_trouble(const struct facts *facts, uint32_t node, uint32_t service,
                                 const struct mongo_member *member);

/* Returns true if `node`, as the leader, would be unable to promote a member in region `to`. That
 * happens if `node` can't reach members of the replica set that the promotion needs, although other
 * nodes reach them. `lost` is a region whose members are assumed to be dead, or NONE_INDEX. `view`
 * must come from policy_merge_set_view. */
bool reach_lacks_set(const struct facts *facts, uint32_t node, uint32_t service, uint32_t lost,
                     uint32_t to, const struct mongo_view *view);

/* Returns the nodes, as bits, that couldn't finish a failover of the service to region `to` if they
 * were the leader. Such a node can't reach a zone, or the replica set, or the API that scales up a
 * cold standby (a region scaled to zero). */
uint32_t reach_unable_nodes(const struct facts *facts, uint32_t service, uint32_t to);

/* `route` is the part of a node's report that says whether the node reaches one outside system.
 * Returns true if a move to region `to` can't get users served there without that system. That is
 * always so for a DNS zone. For the API that scales a capacity up, it is so only if `to` is a cold
 * standby. */
bool reach_entry_is_needed(const struct state *state, const struct reach_entry *route,
                           uint32_t service, uint32_t to);

#endif

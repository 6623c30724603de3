/* What the nodes' reports say of their reach (core/reach.h), as the leader has them. Only what a
 * report states counts: nothing is missing on a silent node, on a node that has not tried yet, or
 * below feature level 3. Nodes are places in state->nodes. Pure. */
#ifndef EXPLAIN_REACH_H
#define EXPLAIN_REACH_H

#include "explain/facts.h"

/* A node that starts has dialled every other node by then (PEERS_BACKOFF_MAX_MS, and a handshake).
 */
#define REACH_CUT_MS 4000

/* The node's report, if it is recent, about the current spec, and tells of reach; else NULL. */
const struct report *reach_report(const struct facts *facts, uint32_t node);

/* The report's entry for that link or route, or NULL. */
const struct lost_link *reach_find_lost_link(const struct report *report, uint64_t node_id);
const struct report_route *reach_find_route(const struct report *report, enum route_kind kind,
                                            uint64_t id);

/* Both nodes report to the leader, and each has lacked its link to the other for REACH_CUT_MS. */
bool reach_link_is_cut(const struct facts *facts, uint32_t a, uint32_t b);

/* Whether the route fails, and a move of the service to region `to` would use it. */
bool reach_route_hinders(const struct report_route *route, uint32_t service, uint32_t to);

/* Why the node gets no answer from a member that answers other nodes ("timeout"); NULL: the member
 * answers this node too, or answers nobody. member: of policy_view_set. */
const char *reach_member_trouble(const struct facts *facts, uint32_t node, uint32_t service,
                                 const struct mongo_member *member);

/* Whether the node lacks members that other nodes reach, and without which it can't promote a
 * member in region `to` without region `lost` (NONE_INDEX: none is). view: of policy_view_set. */
bool reach_lacks_set(const struct facts *facts, uint32_t node, uint32_t service, uint32_t lost,
                     uint32_t to, const struct mongo_view *view);

/* The nodes (bits) under whose lead a failover of the service to region `to` could not end: they
 * lack one of its zones, or its replica set. */
uint32_t reach_unable_nodes(const struct facts *facts, uint32_t service, uint32_t to);

/* Whether users can't be served in `to` without this route: a zone, or a cold standby's capacity.
 */
bool reach_route_is_needed(const struct state *state, const struct report_route *route,
                           uint32_t service, uint32_t to);

#endif

/* Questions about the group: which nodes and reports this node sees, whether there is a quorum,
 * and whether the nodes' clocks agree. */
#ifndef EXPLAIN_GROUP_H
#define EXPLAIN_GROUP_H

#include "explain/facts.h"

/* Returns the input that the functions of core/policy.h need to evaluate gates. On the leader, this
 * is facts->policy, which has the reports of all nodes. A follower has only its own report. There
 * the function builds an input from that report in the caller's buffer `own_input`, and returns
 * `own_input`. */
const struct policy_input *facts_policy_input(const struct facts *facts,
                                              struct policy_input *own_input);

/* Returns whether this node hears from `node`. The leader hears from a node if it has a recent
 * report from that node. Any other node hears from a node if the link between the two is up. The
 * result is always true if `node` is this node itself. */
bool facts_node_is_seen(const struct facts *facts, uint32_t node);
/* Returns whether `node` should be shown to people as running. This is stricter than
 * facts_node_is_seen: the link to `node` must also be up, because a node's last report still counts
 * as recent for some seconds after the node has stopped. */
bool facts_node_is_present(const struct facts *facts, uint32_t node);
/* Returns the nodes that aren't present, as bits. */
uint32_t facts_silent_nodes(const struct facts *facts);

#define NODE_LEAST 3 /* a group with fewer voters can't survive the loss of one */

/* How many voting nodes there are, how many of them this node hears from, and how many a quorum
 * needs. */
struct quorum {
    uint32_t total, seen, need;
};
/* Counts the group's voting nodes. If `without` is the index of a node, the function counts as if
 * that node had been removed from the group. Pass NONE_INDEX to leave no node out. */
struct quorum facts_quorum(const struct facts *facts, uint32_t without);

/* How this node stands to a quorum, from good to bad. Each of the three questions below is a point
 * on this scale. */
enum quorum_state : uint8_t {
    QUORUM_HELD,
    QUORUM_ELECTING,  /* this node hears from enough voters, but knows no leader */
    QUORUM_UNREACHED, /* it hears from too few voters, but had a quorum a moment ago */
    QUORUM_LOST       /* it has had no contact with a quorum for QUORUM_RECENT_MS */
};
enum quorum_state facts_quorum_state(const struct facts *facts);

/* Whether the group can decide nothing at this moment, as far as this node knows. */
static inline bool facts_lacks_quorum(const struct facts *facts) {
    return facts_quorum_state(facts) >= QUORUM_ELECTING;
}

/* Whether a command would be refused. During an election, a command can simply wait. */
static inline bool facts_is_cut_off(const struct facts *facts) {
    return facts_quorum_state(facts) >= QUORUM_UNREACHED;
}

/* Whether the other nodes' committed opinions are out of date, as they also are while this node
 * replays its log. A short gap doesn't count, or alarms would begin anew with each new leader. */
static inline bool facts_is_alone(const struct facts *facts) {
    return facts_quorum_state(facts) == QUORUM_LOST || !facts->was_caught_up;
}

/* Returns the last report of `node`, or NULL if this node has none or it has expired. */
const struct report *facts_node_report(const struct facts *facts, uint32_t node);
/* Returns the last report of `node`, like facts_node_report. But it returns NULL if the node
 * made that report under a different version of the spec. The indexes of services and regions in
 * such a report may not match the current spec. */
const struct report *facts_current_report(const struct facts *facts, uint32_t node);

/* Returns whether `status` should show the service as "moving". A service with an open operation is
 * shown as moving, except in two cases. In the first, the active region is suspected of being down,
 * and an automatic failover would be allowed to replace the operation. In the second, the operation
 * is an adoption that has taken effect, and stays open only to write its fences to the targets. */
bool service_is_shown_moving(const struct service *service);

/* Returns how much of the confirm window (the wait between suspecting a region and failing over)
 * has passed, or UINT64_MAX if that is unknown. The leader returns the time that a majority of the
 * nodes has measured. Another node returns the time that it has measured itself. */
uint64_t facts_confirming_ms(const struct facts *facts, uint32_t service);

enum clock_trouble {
    CLOCKS_FINE,
    /* A majority of the nodes' clocks agrees, but at least one clock differs from that majority. */
    CLOCKS_WRONG,
    /* No majority of the nodes' clocks agrees on the time, so no service moves automatically. */
    CLOCKS_DIFFER
};
/* Writes what a person must know about the nodes' clocks, such as "n2's clock is 1h ahead of the
 * others': fix its NTP". Writes "" if the clocks are fine or this node doesn't lead. */
enum clock_trouble document_clock_line(const struct facts *facts, char *text, size_t size);

#endif

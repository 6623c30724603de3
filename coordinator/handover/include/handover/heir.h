/* Chooses the heir: the node to which the leader hands leadership over. Also decides when a leader
 * hands over by itself. That is necessary because no service can move while the leader's clock is
 * wrong (the gate `clock`), or while the leader can't reach a voter or a target.
 *
 * handover.c carries the choice out. The functions do no I/O, and name nodes by their index in
 * state->nodes. */
#ifndef HANDOVER_HEIR_H
#define HANDOVER_HEIR_H

#include "explain/facts.h"

/* The most log entries that a node may lack and still be chosen as the next leader (the heir). If
 * it lacked more, the group would be without a leader while the node caught up. */
#define HEIR_BEHIND_MAX 1000 /* log entries */

/* Returns how many of the leader's log entries the node lacks. */
uint64_t heir_entries_behind(const struct facts *facts, uint32_t node);
/* Returns whether the leader knows that the node's clock is far from a majority's clocks. */
bool heir_has_wrong_clock(const struct facts *facts, uint32_t node);

/* Chooses the next leader: the follower that lacks the fewest log entries, among the voters that
 * are up and whose clocks aren't known to be wrong. Returns NONE_INDEX if there is none. */
uint32_t heir_choose(const struct facts *facts);

/* How long the leader's clock must be wrong before it hands over. A report that arrives late can
 * make a clock look wrong for a second. */
#define HEIR_STEADY_MS 2000
/* If a step's request to a target is under way, a hand-over of the leadership waits for the answer,
 * but at most this long. Then the leader hands over anyway, because the next leader can read the
 * request's result from the target. */
#define HEIR_ATTEMPT_MS 15000
/* The wait between two attempts to hand the leadership over starts at HEIR_FIRST_WAIT_MS, and
 * doubles each time, up to HEIR_LONGEST_WAIT_MS. For hand-overs because of a wrong clock, the wait
 * is reset once this node has led with a right clock. */
#define HEIR_FIRST_WAIT_MS 5000
#define HEIR_LONGEST_WAIT_MS 600000

/* What a node remembers between calls of heir_by_clock, or of heir_by_reach. It starts as all zero.
 * The times are CLOCK_BOOTTIME. */
struct heir_memory {
    uint64_t since_ms; /* since when this leader has had a reason to hand over; 0 if it has none */
    uint64_t again_ms; /* the earliest time for the next attempt */
    uint64_t wait_ms;  /* the current wait between attempts */
};

/* Returns the node to which this leader should hand over now because its own clock is wrong, or
 * NONE_INDEX. Call this every second. Whenever it returns a node, it records an attempt in
 * `memory`, which delays the next attempt. */
uint32_t heir_by_clock(const struct facts *facts, struct heir_memory *memory);

/* The leader hands over to a node that reaches more nodes or more replica set members only after
 * that node has done so for this long. A shorter advantage may not be real. When a node or member
 * dies or starts, the nodes notice it at different moments, which are up to PEERS_SILENCE_MAX_MS
 * plus one report interval apart. */
#define HEIR_LINKS_STEADY_MS 7000
/* How long the leader must have failed to reach a target before it hands over to a node that
 * reaches the target. A brief failure isn't worth a change of leader. */
#define HEIR_TARGET_STEADY_MS 8000

/* Returns the node to which this leader should hand over now, and writes the reason to ret_reason.
 * That node must have a right clock, and reach strictly more voters, targets or members of replica
 * sets than the leader. Returns NONE_INDEX if there is no such node.
 *
 * Call this every second. Whenever it returns a node, it records an attempt in `memory`, which
 * delays the next attempt. That delay is reset after HEIR_LONGEST_WAIT_MS without an attempt. */
uint32_t heir_by_reach(const struct facts *facts, struct heir_memory *memory,
                       char ret_reason[REASON_SIZE]);

#endif

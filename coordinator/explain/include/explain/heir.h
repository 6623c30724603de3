/* Who can take leadership over, and when a leader hands it over by itself: nothing moves under one
 * whose clock is wrong (the gate `clock`), or that can't reach a voter or a target. Pure: facts in,
 * a place in state->nodes out. */
#ifndef EXPLAIN_HEIR_H
#define EXPLAIN_HEIR_H

#include "explain/facts.h"

/* An heir that is further behind would have to be waited for, without a leader. */
#define HEIR_BEHIND_MAX 1000 /* log entries */

/* Entries of the log that the node lacks of what the leader has. */
uint64_t heir_behind(const struct facts *facts, uint32_t node);
/* As the leader hears it: far from a majority's. */
bool heir_has_wrong_clock(const struct facts *facts, uint32_t node);

/* The closest node that is up, has a vote and no wrong clock; NONE_INDEX: there is none. */
uint32_t heir_choose(const struct facts *facts);

#define HEIR_STEADY_MS 2000   /* a report that comes late makes a clock look wrong, for a second */
#define HEIR_ATTEMPT_MS 15000 /* then the next leader may as well read what became of a request */
#define HEIR_FIRST_WAIT_MS 5000     /* from one try to the next; doubled each time, ... */
#define HEIR_LONGEST_WAIT_MS 600000 /* ... until this node has led with a right clock */

/* What a node remembers of its clock, or of its reach; zero at first. Times are CLOCK_BOOTTIME. */
struct heir_memory {
    uint64_t since_ms; /* it leads, and has a reason to hand over; 0: not now */
    uint64_t again_ms; /* no other try before */
    uint64_t wait_ms;
};

/* To be asked each second: whom a leader whose clock is wrong hands leadership over to now.
 * Who is named counts as tried. NONE_INDEX: nobody, or not now. */
uint32_t heir_by_clock(const struct facts *facts, struct heir_memory *memory);

/* A node that dies or starts changes its links to the others at different moments: within
 * PEERS_SILENCE_MAX_MS, and a report. Members of replica sets do likewise. */
#define HEIR_LINKS_STEADY_MS 7000
#define HEIR_ROUTE_STEADY_MS 8000 /* a route that fails for a moment is worth no new leader */

/* Likewise: the node with a right clock that reaches strictly more than this leader. The wait
 * between tries is forgotten after HEIR_LONGEST_WAIT_MS without one. */
uint32_t heir_by_reach(const struct facts *facts, struct heir_memory *memory,
                       char ret_reason[REASON_SIZE]);

#endif

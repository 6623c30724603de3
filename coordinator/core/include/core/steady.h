/* Regions that come and go (docs/protocol.md, "Regions that come and go"). From feature level 3 on,
 * automation sends users only to a region that is steady: if the region was voted down, it has been
 * up for `confirm` since. */
#ifndef CORE_STEADY_H
#define CORE_STEADY_H

#include "core/state.h"

/* False alarms that make `confirm` longer, within which time, and how many times longer. */
#define FLAP_MAX 5
#define FLAP_WINDOW_MS UINT64_C(1800000)
#define FLAP_CONFIRM_FACTOR 4

/* How long the active region must be down without a break: `confirm`, or more after false alarms.
 */
uint64_t steady_confirm_ms(const struct state *state, uint32_t service);

/* A majority of the regions votes it down. Its own vote counts here: when the active region has
 * died with its node, a group of three has no other two. */
bool steady_is_voted_down(const struct state *state, uint32_t service, uint32_t region);

/* A cold standby is always steady: it is down while it starts, and has rules of its own. */
bool steady_region_is(const struct state *state, uint32_t service, uint32_t region);

/* When a region that is up again becomes steady, by the clocks of a majority. 0: it is; from
 * STEADY_UNDATED on: not known yet. */
uint64_t steady_from_ms(const struct state *state, uint32_t service, uint32_t region);

/* The open automatic move may not switch, because its new region isn't steady, or has errors
 * and is no better than the old one. */
bool steady_holds_switch(const struct state *state, uint32_t service);

/* Whether the open move has sent anything that can move the replica set's primary. */
bool execution_has_promoted(const struct execution *execution);

#endif

/* What the gates of an automatic decision ask of regions that come and go. A region is steady when
 * its standing (core/standing.h) is well or sick, or when it is a cold standby. */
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

#endif

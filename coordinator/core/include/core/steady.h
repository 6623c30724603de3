/* Protects automatic moves against regions that keep failing and coming back. The gates use these
 * functions to lengthen the confirm window after false alarms, and to accept only a "steady"
 * destination. A region is steady if it hasn't been down lately, so that its standing is well or
 * sick (core/standing.h). A cold standby is always treated as steady. */
#ifndef CORE_STEADY_H
#define CORE_STEADY_H

#include "core/state.h"

/* After FLAP_MAX false alarms within FLAP_WINDOW_MS, `confirm` is multiplied by
 * FLAP_CONFIRM_FACTOR. */
#define FLAP_MAX 5
#define FLAP_WINDOW_MS UINT64_C(1800000)
#define FLAP_CONFIRM_FACTOR 4

/* Returns how long the active region must be down without a break before a move is decided. That is
 * `confirm`, or longer after false alarms. */
uint64_t steady_confirm_ms(const struct state *state, uint32_t service);

/* Whether a majority of the regions votes this region down. The region's vote on itself is counted
 * too, because a group of three regions needs it to judge a standby. Once the active region has
 * died with its node, only two votes remain, and one of them is the standby's own. */
bool steady_is_voted_down(const struct state *state, uint32_t service, uint32_t region);

/* Whether the region is steady, which means that it hasn't been down lately. A cold standby (a
 * region scaled to zero replicas) always counts as steady, because it is expected to be down while
 * it starts, and separate rules cover it. */
bool region_is_steady(const struct state *state, uint32_t service, uint32_t region);

#endif

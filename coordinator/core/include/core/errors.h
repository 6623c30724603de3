/* Regions that fail in part (docs/internals/protocol.md, "Regions that fail in part"). Nodes
 * measure and compare shares of failures (probe/share.h); these functions count their committed
 * words. */
#ifndef CORE_ERRORS_H
#define CORE_ERRORS_H

#include "core/state.h"

/* A region is clearly better if the other one fails so many times as often. With 60 probes in a
 * window, chance alone often makes one of two equal regions fail twice as often. */
#define ERRORS_BETTER_FACTOR 3

/* A majority of the regions, its own included, sees many errors there. */
bool errors_are_seen(const struct state *state, uint32_t service, uint32_t region);

/* The committed time from which errors may raise a cold standby again that has failed to start; 0:
 * it never failed. */
uint64_t errors_retry_ms(const struct state *state, uint32_t service, uint32_t region);

/* A majority sees the region clearly better than the active one. A cold standby counts as better,
 * unless it has failed to start lately: it is judged when it has been raised. */
bool errors_region_is_better(const struct state *state, uint32_t service, uint32_t region);

/* Regions besides the active one whose nodes have seen too many errors there since before that
 * entry. */
uint32_t errors_votes(const struct state *state, uint32_t service, uint64_t before_index);

/* The same for down, since before the open window: the only such votes that DECIDE takes. */
uint32_t votes_down_since_suspect(const struct state *state, uint32_t service);

/* The votes are enough, and the service has a better region: a window may open. */
bool errors_call_for_move(const struct state *state, uint32_t service);

/* The open window stands on errors, since the votes for down aren't enough by themselves. */
bool errors_are_the_reason(const struct state *state, uint32_t service);

/* Whether a decision in the open window may cite the node. by_errors: errors_are_the_reason(). */
bool errors_may_cite(const struct state *state, uint32_t service, uint32_t node, bool by_errors);

#endif

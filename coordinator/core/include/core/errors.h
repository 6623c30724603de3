/* Decides whether a region fails too many requests although it is alive ("Regions that fail in
 * part" in docs/internals/protocol.md). Each node measures and compares the shares of failed probes
 * (probe/share.h), and commits its finding as part of its opinion. The functions here count those
 * committed opinions. */
#ifndef CORE_ERRORS_H
#define CORE_ERRORS_H

#include "core/state.h"

/* A region is clearly better than another if the other fails this many times as often. A factor of
 * 2 would be too low: with 60 probes in a window, chance alone often makes one of two equal regions
 * fail twice as often. */
#define ERRORS_BETTER_FACTOR 3

/* Whether a majority of the regions sees many errors in this region. The region's own vote
 * counts. */
bool errors_are_seen(const struct state *state, uint32_t service, uint32_t region);

/* Returns the committed time from which a move because of errors may again try a cold standby that
 * has failed to start. Returns 0 if the standby has never failed to start. */
uint64_t errors_retry_ms(const struct state *state, uint32_t service, uint32_t region);

/* Whether a majority sees the region as clearly better than the active region. A cold standby can
 * only be judged once it runs, so it counts as better unless it has lately failed to start. */
bool errors_region_is_better(const struct state *state, uint32_t service, uint32_t region);

/* Counts the regions, other than the active region, whose nodes have seen too many errors in the
 * active region since before the entry `before_index`. */
uint32_t errors_votes(const struct state *state, uint32_t service, uint64_t before_index);

/* Counts the other regions that have voted the active region down since before the open window.
 * DECIDE accepts only these votes for down. */
uint32_t votes_down_since_suspect(const struct state *state, uint32_t service);

/* Whether a confirm window may open because of errors: enough regions see too many errors, and the
 * service has a better region to move to. */
bool errors_call_for_move(const struct state *state, uint32_t service);

/* Whether the open window depends on errors, because the votes for down aren't enough by
 * themselves. */
bool errors_are_the_reason(const struct state *state, uint32_t service);

/* Whether a decision in the open window may cite the node as evidence. Pass the result of
 * errors_are_the_reason() as `by_errors`. */
bool errors_may_cite(const struct state *state, uint32_t service, uint32_t node, bool by_errors);

#endif

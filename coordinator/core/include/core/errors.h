/* Decides whether a region fails too many requests although it is alive ("Regions that fail in
 * part" in docs/internals/protocol.md). Each node measures and compares the shares of failed probes
 * (probe/share.h), and commits its finding as part of its opinion. The functions here count those
 * committed opinions. */
#ifndef CORE_ERRORS_H
#define CORE_ERRORS_H

#include "core/state.h"

/* Region A is "clearly better" than region B if B's probes fail at least this many times as often
 * as A's. A factor of 2 would be too low: with 60 probes in a window, chance alone often makes one
 * of two equal regions fail twice as often. */
#define ERRORS_BETTER_FACTOR 3

/* Whether a majority of the regions sees a high share of failed probes (ERRORS_MANY or worse) in
 * this region. The region's own vote counts. */
bool errors_are_seen(const struct state *state, uint32_t service, uint32_t region);

/* A cold standby (a region scaled to zero replicas) that has failed to start isn't tried again for
 * a while by moves that are caused by errors. Returns the committed time at which that wait ends,
 * or 0 if the region has never failed to start. */
uint64_t errors_retry_ms(const struct state *state, uint32_t service, uint32_t region);

/* Whether a majority sees the region as clearly better than the active region, which means that far
 * fewer of its probes fail. A cold standby (a region scaled to zero replicas) can be judged only
 * once it runs, so it counts as better unless it has lately failed to start, or a majority already
 * sees errors there. */
bool errors_region_is_better(const struct state *state, uint32_t service, uint32_t region);

/* Counts the regions, other than the active region, whose nodes have seen too many errors in the
 * active region since before the entry `before_index`. */
uint32_t errors_votes(const struct state *state, uint32_t service, uint64_t before_index);

/* Counts the regions, other than the active region, that have voted the active region down ever
 * since before the current confirm window opened. Only these votes count when state_apply checks a
 * decision to fail over (DECIDE). */
uint32_t votes_down_since_suspect(const struct state *state, uint32_t service);

/* Whether a confirm window may open because of errors: enough regions see too many errors, and the
 * service has a better region to move to. */
bool errors_call_for_move(const struct state *state, uint32_t service);

/* Whether the open confirm window depends on errors (too many failed probes). That is so if the
 * votes for "down" alone aren't enough for a move. */
bool errors_are_the_reason(const struct state *state, uint32_t service);

/* Whether a decision to fail over, in the open confirm window, may cite this node's report as
 * evidence. Pass the result of errors_are_the_reason() as `by_errors`. */
bool errors_may_cite(const struct state *state, uint32_t service, uint32_t node, bool by_errors);

#endif

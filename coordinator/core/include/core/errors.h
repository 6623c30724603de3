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

/* Returns the committed time until which a move that is caused by errors (too many failed probes)
 * avoids this cold standby, because the standby has failed to start. That is `cooldown` after the
 * failure. Returns 0 if the region has never failed to start. */
uint64_t errors_retry_ms(const struct state *state, uint32_t service, uint32_t region);

/* Whether a majority sees far fewer probes fail in this region than in the active region.
 *
 * A cold standby runs no replicas, so its probes can't be compared yet. It is assumed to be better,
 * with two exceptions: it has lately failed to start, or a majority already sees many failed probes
 * there. */
bool errors_region_is_better(const struct state *state, uint32_t service, uint32_t region);

/* Counts the regions whose nodes see too many failed probes in the active region, and have done so
 * without a break since before the log entry `before_index`. The active region itself isn't
 * counted. */
uint32_t errors_votes(const struct state *state, uint32_t service, uint64_t before_index);

/* Counts the regions that already voted the active region down before the current confirm window
 * opened, and haven't seen it alive since. The active region itself isn't counted. state_apply
 * accepts only these votes when it checks a decision to fail over (DECIDE). */
uint32_t votes_down_since_suspect(const struct state *state, uint32_t service);

/* Whether a confirm window may open because of errors: enough regions see too many errors, and the
 * service has a better region to move to. */
bool errors_call_for_move(const struct state *state, uint32_t service);

/* Whether a move at the end of the open confirm window would be caused by errors (too many failed
 * probes). That is so if enough regions see too many errors and a better region exists, while too
 * few regions vote "down". */
bool errors_are_the_reason(const struct state *state, uint32_t service);

/* Whether a decision to fail over, in the open confirm window, may cite this node's report as
 * evidence. Pass the result of errors_are_the_reason() as `by_errors`. */
bool errors_may_cite(const struct state *state, uint32_t service, uint32_t node, bool by_errors);

#endif

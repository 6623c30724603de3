/* Decides whether a region fails too many requests although it is alive ("Regions that fail in
 * part" in docs/internals/protocol.md). Each node measures and compares the shares of failed probes
 * (probe/share.h), and commits its finding as part of its opinion. The functions here count those
 * committed opinions. */
#ifndef CORE_ERRORS_H
#define CORE_ERRORS_H

#include "core/state.h"

/* Region A counts as "clearly better" than region B if B's probes fail at least this many times as
 * often as A's. A factor of 2 would be too low. Among 60 probes each of two equally healthy
 * regions, one region often has twice as many failures by chance. */
#define ERRORS_BETTER_FACTOR 3

/* Whether a majority of the regions sees a high share of failed probes (ERRORS_MANY or worse) in
 * `region`. The vote of `region` on itself is included. */
bool errors_are_seen(const struct state *state, uint32_t service, uint32_t region);

/* After a cold standby has failed to start, Noctua avoids it for the time `cooldown` when it fails
 * over because of errors (too many failed probes). Returns the committed time at which that period
 * ends for `region`, or 0 if the region has never failed to start. */
uint64_t errors_retry_ms(const struct state *state, uint32_t service, uint32_t region);

/* Whether `region` is a better place for the service than the active region. That is so if a
 * majority of the regions sees far fewer probes fail in `region`.
 *
 * A cold standby runs no replicas, so its probes can't be compared yet. It is assumed to be better,
 * unless it has lately failed to start, or a majority already sees many failed probes there. */
bool errors_region_is_better(const struct state *state, uint32_t service, uint32_t region);

/* Counts the regions whose nodes see too many failed probes in the active region, and have done so
 * without a break since before the log entry `before_index`. The active region itself isn't
 * counted. */
uint32_t errors_votes(const struct state *state, uint32_t service, uint64_t before_index);

/* Counts the regions that have voted the active region down ever since the current confirm window
 * opened. A region that has seen the active region alive since then isn't counted, nor is the
 * active region itself. When state_apply checks a decision to fail over (DECIDE), it accepts only
 * these votes for "down". */
uint32_t votes_down_since_suspect(const struct state *state, uint32_t service);

/* Whether errors (too many failed probes) in the active region justify opening a confirm window.
 * That is so if enough regions see too many errors there, and the service could move to a better
 * region. */
bool errors_call_for_move(const struct state *state, uint32_t service);

/* Whether a failover at the end of the open confirm window would be caused by errors (too many
 * failed probes), and not by a dead region. That is so if enough regions see too many errors and a
 * better region exists, but too few regions vote "down". */
bool errors_are_the_reason(const struct state *state, uint32_t service);
/* Whether the open confirm window rests on errors, but its region has since been down for
 * `confirm`. */
bool errors_became_death(const struct state *state, uint32_t service);

/* Whether the leader may cite this node's report as evidence when it decides a failover in the open
 * confirm window. `by_errors` says whether the failover is caused by too many failed probes; pass
 * the result of errors_are_the_reason(). */
bool errors_may_cite(const struct state *state, uint32_t service, uint32_t node, bool by_errors);

#endif

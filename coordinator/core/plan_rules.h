/* Rules that the leader's policy and state_apply share inside core: whether a plan is sound,
 * what counts as evidence for a failover, whether a region and its replica set can take a
 * service, and how moves are counted for `cooldown` and `max_moves`. */
#ifndef CORE_PLAN_RULES_H
#define CORE_PLAN_RULES_H

#include "base/number.h"
#include "core/policy.h"
#include "core/steady.h"

/* Whether a proposed plan may run. A sound plan first settles every debt, unless a person skipped
 * the gate `debts`. It waits for the lease to run out if the active region may hold one.
 *
 * A move switches exactly once, and then changes each zone exactly once. With a replica set, a move
 * writes to the promoted primary before it switches, and forces a config only if a person has
 * declared the silent members dead.
 *
 * An adoption writes a fence into each zone exactly once, and then switches. A release removes each
 * fence and then switches, after which Noctua leaves the service alone. A repair only changes DNS,
 * and a readmission only changes the replica set's config.
 *
 * The latch is written together with the zones, and no other step waits for it. A plan that
 * prepares the latch is allowed only while the service is in its home region. It first writes the
 * latch's S3 object, and may then change the DNS records. */
bool plan_is_sound(const struct state *state, uint32_t service, enum execution_kind kind,
                   uint32_t to, uint32_t skipped_gates, const struct mongo_view *view,
                   const struct plan *plan);

/* --- mongo/judge.c --- */

/* Fills in the gates about the replica set for a move to the region `to`, and leaves the other
 * gates unchanged. Without a replica set, these gates read GATE_NOT_APPLICABLE. */
void mongo_read_gates(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                      struct gate_reading gates[GATE_COUNT]);

/* --- votes.c --- */
static inline uint32_t majority(uint32_t count) {
    return count / 2 + 1;
}

/* Returns the value that would be at index `rank` if the values were sorted with the largest first.
 * There are at most NODE_MAX values, one for each node. */
uint64_t value_at_rank(const uint64_t *values, uint32_t count, uint32_t rank);

/* --- standing.c --- */
/* Updates the region's standing (its recent health, such as failing or dead). Called when a node's
 * opinion of the region has changed, or when the list of nodes has changed. */
void standing_note_votes(struct state *state, uint32_t service, uint32_t region);
/* Called when a move was opened at feature level 4 or higher. If the destination is a cold standby,
 * marks that region as down, because it runs no copies yet. Does nothing if the votes already say
 * that the region is alive. */
void standing_note_move(struct state *state, uint32_t service);
/* Called at each TICK entry, to update the standings that change with time, such as from failing to
 * dead. `clocks_ms` is the time that the clocks of a majority of the nodes have reached. */
void standing_note_time(struct state *state, uint32_t service, uint64_t clocks_ms);

/* --- move_progress.c --- */
/* Returns true if the step may have made a database in the destination writable, or may still do
 * so. That can happen in three ways. A request to promote a member, or a forced reconfiguration,
 * may still be under way. A replica set whose config prefers the destination moves its primary
 * there by itself. The runbook `before_switch` may promote any database. */
bool step_may_promote(const struct step *step);

/* --- tries.c --- */
/* Returns true if the service's standby may be scaled down now. That requires that the active
 * region isn't suspected, the service isn't half-moved, no operation is open, and the cooldown
 * after the last move is over. */
bool may_lower_standby(const struct state *state, uint32_t service);
/* Whether some service is moving to the region, and may need the quota that a try would take. */
bool tries_is_region_needed(const struct state *state, uint32_t region);

/* --- early_raise.c --- */
uint32_t early_raise_copies(const struct state *state, uint32_t service, uint32_t capacity);
enum core_error early_raise_refusal(const struct state *state, uint32_t service, uint32_t region);

/* --- verdict/evidence.c --- */

/* The evidence for the decision to fail over. policy.c collects it with policy_cite, and
 * puts it into the DECIDE entry. gates.c evaluates the gates `verdict` and `confirmed` from it. */
struct citations {
    struct cited_report cited[NODE_MAX];
    uint32_t count;
    /* The number of other regions that vote the active region down. Only reports that state_apply
     * would accept as evidence are used for this count. */
    uint32_t votes;
    /* The same count as in `votes`, except that reports from before the last TICK entry are used
     * too. */
    uint32_t votes_ignoring_tick;
    /* A majority of all nodes has known of the suspicion for at least this long. Each node measures
     * that time by its own clock, from when it applied the SUSPECT entry. */
    uint64_t majority_age_ms;
};

/* Collects the nodes' newest reports as evidence for the service's open confirm window. *ret is all
 * zero if no window is open or `input` is NULL. */
void policy_cite(const struct state *state, const struct policy_input *input, uint32_t service,
                 struct citations *ret);

/* --- destination.c --- */
/* Counts the services, other than this one, that are active in the region or are moving there. */
uint32_t destination_count_others(const struct state *state, uint32_t service, uint32_t region);
/* Whether the region can take this service too, without exceeding its `max_active`. */
bool destination_has_room(const struct state *state, uint32_t service, uint32_t region);
bool destination_is_healthy(const struct state *state, uint32_t service, uint32_t region);
bool destination_has_values(const struct state *state, uint32_t service, uint32_t region);
bool destination_passes_as_cold(const struct state *state, uint32_t service, uint32_t region);
bool under_maintenance(const struct state *state, uint32_t service, uint32_t region);
/* Returns an error if a veto, a pause, or maintenance of the region `to` forbids a move. `skip` has
 * the bits of the gates that an operator has skipped by name. */
enum core_error check_overrides(const struct state *state, uint32_t service, uint32_t to,
                                uint32_t skip);
/* Checks three gates that apply to every move, whether a person or Noctua starts it. Returns true
 * if all three pass. They are the gate target_healthy, the gate `debts`, and the limit on the
 * number of services in a region (`max_active`, a part of the gate target_ready). Gates whose bits
 * are in `skip` are ignored. See check_overrides for vetoes and pauses. */
bool operator_gates_pass(const struct state *state, uint32_t service, uint32_t to, uint32_t skip);

/* --- verdict/gates.c --- */
/* Evaluates the gates for turning the open move to the region `to`. Returns the gate that blocks
 * the turn, or GATE_COUNT. If the service's mode and another gate both block it, returns the other.
 */
enum gate policy_read_turn_gates(const struct state *state, const struct policy_input *input,
                                 uint32_t service, uint32_t to,
                                 struct gate_reading gates[GATE_COUNT]);

/* --- recent_moves.c --- */
/* Whether a failover is exempt from `cooldown` and `max_moves` now, because the users' region is
 * down and hasn't answered since they arrived. A failure may follow the users, so no two moves in a
 * row are exempt. */
bool bounds_exempt_move(const struct state *state, uint32_t service);
/* Whether FRUITLESS_MAX cut-overs were given up within the last hour. */
bool bounds_were_fruitless(const struct state *state, uint32_t service);
/* Returns the time until which those cut-overs forbid another, or 0. If the users' region is down,
 * the time assumes that it stays down. */
uint64_t bounds_fruitless_end_ms(const struct state *state, uint32_t service);
/* Counts the latest automatic moves to the region that were given up because a step had failed. A
 * success ends the count, and so does a person's move there, or an hour without such a move before
 * `until_ms` or between two of them. */
uint32_t service_failed_moves(const struct state *state, uint32_t service, uint32_t region,
                              uint64_t until_ms);
/* Returns the time at which the service's last `cooldown` started, or 0 if there was no automatic
 * move. */
uint64_t service_last_move_ms(const struct state *state, uint32_t service);
/* The first function counts the service's automatic moves within the time window of `max_moves`.
 * The second counts its false alarms (suspicions that ended unconfirmed) within
 * FLAP_WINDOW_MS. */
uint32_t service_recent_moves(const struct state *state, uint32_t service);
uint32_t service_recent_unsuspects(const struct state *state, uint32_t service);
/* Counts the moves as service_recent_moves would once committed time has reached `time_ms`. */
uint32_t service_recent_moves_at(const struct state *state, uint32_t service, uint64_t time_ms);

#endif

/* Plans, as made by policy and as checked by apply. */
#ifndef CORE_PLAN_RULES_H
#define CORE_PLAN_RULES_H

#include "core/steady.h"
#include "core/command.h"

/* Whether a plan is one that may run: settles every debt first (unless waived by name), outlasts a
 * lease where the active region may hold one, switches exactly once, writes DNS after the switch,
 * each zone exactly once; where the service has a replica set, a move writes to the promoted
 * primary before it switches, and forces a config first only where a person declared those dead
 * that are silent; an adoption fences each zone exactly once, then switches; a release takes each
 * fence out, then "switches" to being left alone; a repair writes DNS only; a readmission changes
 * the replica set's config only. The latch goes with its service's zones, and holds nothing up; it
 * is prepared at home only, by its object first, and then, perhaps, the records. */
bool plan_is_sound(const struct state *state, uint32_t service, enum execution_kind kind,
                   uint32_t to, uint32_t skipped_gates, const struct mongo_view *view,
                   const struct plan *plan);

/* verdict/gates.c */
/* Services that serve from a region, or are moving there; and whether it can carry this one too
 * (max_active). */
uint32_t services_at_region(const struct state *state, uint32_t service, uint32_t region);
bool target_has_room(const struct state *state, uint32_t service, uint32_t region);
bool target_is_healthy(const struct state *state, uint32_t service, uint32_t region);
bool under_maintenance(const struct state *state, uint32_t service, uint32_t region);

/* verdict/recent.c */
/* For a move with stages. A step has started: the cut-over counts for `max_moves`. */
void move_note_step(struct state *state, uint32_t service);
/* The switch is done, or records or the latch have taken a change. If that has moved the users,
 * `cooldown` starts. */
void move_note_redirect(struct state *state, uint32_t service);
/* The move's last step has ended: `cooldown` starts anew. */
void move_note_end(struct state *state, uint32_t service);
/* One more move for `max_moves`. */
void service_note_move(struct state *state, uint32_t service);
/* The time from which `cooldown` counts. 0: there was no automatic move. */
uint64_t service_last_move_ms(const struct state *state, uint32_t service);
/* Automatic moves of a service within its max_moves window, and suspicions that ended without a
 * move within FLAP_WINDOW_MS. */
uint32_t service_recent_moves(const struct state *state, uint32_t service);
uint32_t service_recent_unsuspects(const struct state *state, uint32_t service);

#endif

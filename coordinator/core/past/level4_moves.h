/* The rules for moves that were opened at feature level 4. At that level, state_apply itself
 * decides whether a step may go ahead, and whether the move is ended, undone or redirected when its
 * destination is dead. The functions of core/move.h call the functions below for such a move, and
 * for the move that undoes or redirects it. The behaviour of these functions must never change. */
#ifndef CORE_LEVEL4_MOVES_H
#define CORE_LEVEL4_MOVES_H

#include "core/move.h"

struct apply;

bool follows_level4(const struct execution *execution);

/* What Noctua does with an open move whose destination is unable to take over. */
enum move_way_out {
    WAY_NONE,
    WAY_END,     /* state_apply ends the move at the next TICK entry */
    WAY_UNDO,    /* the leader proposes a TURN entry that leads back to the active region */
    WAY_REDIRECT /* the leader proposes a TURN entry that leads to a third region */
};

enum move_way_out level4_way_out_of(const struct state *state, uint32_t service);

/* Returns why a step of this kind must wait, given the standings (recent health) of the move's
 * origin and destination, or HOLD_NONE if the step may go ahead. */
enum move_hold level4_hold_of(const struct state *state, uint32_t service, enum step_kind kind);

/* Whether the open move is due to be undone or redirected, with `region` as a possible new
 * destination. */
bool level4_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* Chooses the new destination for a move that is to be undone or redirected. Returns the first
 * region from level4_list_turns that passes all gates except perhaps `mode`. If there is none,
 * returns the first region of that list, or NONE_INDEX if the list is empty. */
uint32_t level4_turn_destination(const struct state *state, uint32_t service);
/* Returns the first gate that forbids undoing or redirecting the move so that it leads to the
 * region, or GATE_COUNT if none does. */
enum gate level4_turn_gate(const struct state *state, uint32_t service, uint32_t region);

/* Called at each TICK entry. Ends the move if level4_way_out_of returns WAY_END. If the destination
 * is alive again, drops a person's approval to undo or redirect the move. */
void level4_end_if_due(struct apply *a, uint32_t service);
/* Applies a TURN entry, which undoes or redirects the open move. The caller has checked the
 * entry. */
void level4_turn(struct apply *a);

/* Whether a new failover out of the active region may replace the open move. */
bool level4_gives_way(const struct service *service, bool automatic);

/* Returns the reason why the step `capacity` must not end as done, for example that the active
 * region has become suspected during a switchover. Returns NULL if there is none. */
const char *level4_capacity_objection(const struct state *state, uint32_t service);
/* Whether the region that the open move is leaving still gets its lease (its right to write). */
bool level4_keeps_lease(const struct execution *execution);

/* These functions apply the limits on automatic moves. level4_note_step is called when a step has
 * started, and counts the move for `max_moves` once its cut-over has begun. The other two start the
 * `cooldown`: level4_note_redirect when users were sent to the destination, and level4_note_end
 * again when the last step has ended. */
void level4_note_step(struct state *state, uint32_t service);
void level4_note_redirect(struct state *state, uint32_t service);
void level4_note_end(struct state *state, uint32_t service);

#endif

/* The rules for moves that were opened at feature level 4. At that level, state_apply itself
 * decides whether a step may go ahead, and whether the move is ended, undone or redirected when its
 * destination is dead. The functions of core/move.h call these for such a move, and for its undo or
 * redirection. Their behaviour must never change. tests/model/stages.pml is their model. */
#ifndef CORE_LEVEL4_MOVES_H
#define CORE_LEVEL4_MOVES_H

#include "core/move.h"
#include "core/policy.h"

struct apply;

/* Returns why a step of this kind must wait, given the standings of the move's two regions. */
enum move_hold level4_hold_of(const struct state *state, uint32_t service, enum step_kind kind);

/* What Noctua does with an open move whose destination is unable to take over. */
enum move_way_out {
    WAY_NONE,
    WAY_END,     /* state_apply ends the move at the next TICK entry */
    WAY_UNDO,    /* the leader proposes a TURN entry that leads back to the active region */
    WAY_REDIRECT /* the leader proposes a TURN entry that leads to a third region */
};

enum move_way_out level4_way_out_of(const struct state *state, uint32_t service);
/* Whether Noctua may end, undo or redirect the open move by itself. */
bool level4_may_be_given_up(const struct service *service);
/* Whether an undo or a redirection is due, and `region` could be its destination. */
bool level4_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* Lists those regions, the well ones first, and returns their number. */
uint32_t level4_list_turns(const struct state *state, uint32_t service,
                           uint32_t regions[REGION_MAX]);
/* Returns the first of them for which all gates but `mode` pass, or else the first, or
 * NONE_INDEX. */
uint32_t level4_turn_destination(const struct state *state, uint32_t service);
enum gate level4_turn_gate(const struct state *state, uint32_t service, uint32_t region);
/* policy_choose_turn for such a move. */
enum gate level4_choose_turn(const struct state *state, const struct policy_input *input,
                             uint32_t service, uint32_t *ret_to,
                             struct gate_reading gates[GATE_COUNT]);

/* Called at each TICK entry. Ends the move if the way out is WAY_END, and drops an approval if the
 * destination is alive again. */
void level4_end_if_due(struct apply *a, uint32_t service);
/* Applies a TURN entry that has passed its checks. */
void level4_turn(struct apply *a);

bool level4_gives_way(const struct service *service, bool automatic);

/* Returns the reason why the step `capacity` must not end as done, for example that the active
 * region has become suspected during a switchover. Returns NULL if there is none. */
const char *level4_capacity_objection(const struct state *state, uint32_t service);
bool level4_keeps_lease(const struct execution *execution);

/* These three are called when a step has started, when users were sent to the destination, and when
 * the last step has ended. They count the move for `max_moves`, and start the `cooldown`. */
void level4_note_step(struct state *state, uint32_t service);
void level4_note_redirect(struct state *state, uint32_t service);
void level4_note_end(struct state *state, uint32_t service);

#endif

/* The rule for an open move: whether a step may go ahead, and what becomes of the move when its
 * destination is dead (docs/internals/protocol.md, "One rule for a move"; tests/model/stages.pml).
 * All of it follows from committed state, so apply, the executor and `status` get the same answers.
 */
#ifndef CORE_MOVE_H
#define CORE_MOVE_H

#include "core/command.h"
#include "core/standing.h"

enum move_stage {
    MOVE_PREPARES,  /* costs users nothing: copies, debts, the proof of a write */
    MOVE_CUTS_OVER, /* the service stops, or changes its place */
    MOVE_REDIRECTS  /* users change their place */
};

enum move_stage move_stage_of(enum step_kind kind);

/* Why a step has to wait. */
enum move_hold {
    HOLD_NONE,
    HOLD_PREPARING, /* the origin is alive, and the destination's copies aren't ready */
    HOLD_SICK,      /* the destination has errors, and the origin isn't clearly sicker */
    HOLD_RETURNED,  /* the destination hasn't been alive for `confirm` */
    HOLD_DOWN       /* the destination is failing or dead */
};

/* The one question: given the standings now, may a step of this kind go ahead? */
enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);

/* Whether records that name this region must stay there for now, because the destination is down
 * and this region isn't dead. move_hold_of knows only where Noctua has sent the users, so the
 * leader also asks this question about the records that it has read. */
bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region);

/* What Noctua does with the open move instead of waiting. */
enum move_way_out {
    WAY_NONE,
    WAY_END,     /* apply ends the move at the next TICK */
    WAY_UNDO,    /* the leader proposes TURN, to the active region */
    WAY_REDIRECT /* the leader proposes TURN, to a third region */
};

enum move_way_out move_way_out_of(const struct state *state, uint32_t service);
/* Whether Noctua may end, undo or redirect the open move at all. */
bool move_may_be_given_up(const struct service *service);

/* Whether the way out of the open move is a TURN, and may lead to this region. */
bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* All such regions, in the spec's order, but those that are well first. Returns their number. */
uint32_t move_list_turns(const struct state *state, uint32_t service, uint32_t regions[REGION_MAX]);
/* The first of them that an approval could open, else the first; NONE_INDEX: there is none. */
uint32_t move_turn_target(const struct state *state, uint32_t service);
/* The first gate that holds such a TURN; GATE_COUNT: none. GATE_MODE comes last, and means that
 * only an approval is missing. The gates of a replica set need a view, and aren't among these. */
enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region);

/* Whether the open operation keeps a failover from being decided or ordered. */
bool move_holds_failover(const struct service *service, bool automatic);
/* Whether the service is half-moved in a way that only a person may put right. */
bool move_needs_person(const struct service *service);

/* The region to which Noctua has last sent the users. It differs from the active region while the
 * records of a move wait. */
uint32_t move_users_region(const struct service *service);

/* The origin of the next move to that region. A move to the active region puts a half-moved service
 * right: its origin is the other region of the earlier move. */
uint32_t move_origin(const struct service *service, uint32_t to);

/* Whether a step of the cut-over has started. */
bool move_has_cut_over(const struct execution *execution);
/* Whether the move has sent anything that can make its destination writable. */
bool move_has_promoted(const struct execution *execution);
/* Whether records, the latch or, without zones, the switch have sent users to the destination. */
bool move_has_redirected(const struct service *service);

#endif

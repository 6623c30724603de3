/* The rules for an open move: whether a step may go ahead, and what becomes of the move when its
 * destination is dead. See "One rule for a move" in docs/internals/protocol.md, and the model in
 * tests/model/stages.pml. All answers follow from committed state, so apply, the executor and
 * `status` agree. */
#ifndef CORE_MOVE_H
#define CORE_MOVE_H

#include "core/command.h"
#include "core/standing.h"

enum move_stage {
    MOVE_PREPARES,  /* steps that users don't notice: scaling, settling debts, a test write */
    MOVE_CUTS_OVER, /* steps that stop the service or move it to the destination */
    MOVE_REDIRECTS  /* steps that send users to the destination */
};

enum move_stage move_stage_of(enum step_kind kind);

/* Why a step has to wait. */
enum move_hold {
    HOLD_NONE,
    HOLD_PREPARING, /* the origin is alive, and the destination's replicas aren't ready */
    HOLD_SICK,      /* the destination has errors, and the origin isn't clearly sicker */
    HOLD_RETURNED,  /* the destination hasn't been alive for `confirm` */
    HOLD_DOWN       /* the destination is failing or dead */
};

/* Returns why a step of this kind must wait, given the current standings of origin and destination,
 * or HOLD_NONE if the step may go ahead. The protocol calls this "the question". */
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
/* Whether the open move is one that Noctua may end, undo or redirect by itself. */
bool move_may_be_given_up(const struct service *service);

/* Whether the open move should be undone or redirected by a TURN, and this region is a possible
 * destination for that TURN. */
bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* Lists all regions for which move_may_turn_to holds, and returns their number. Regions that are
 * well come first; otherwise the order is the spec's. */
uint32_t move_list_turns(const struct state *state, uint32_t service, uint32_t regions[REGION_MAX]);
/* Returns the first listed region to which a TURN needs at most an approval, or else the first
 * listed region. Returns NONE_INDEX if the list is empty. */
uint32_t move_turn_destination(const struct state *state, uint32_t service);
/* Returns the first gate that forbids a TURN to the region, or GATE_COUNT if all gates pass.
 * GATE_MODE is tested last, so it means that only an approval is missing. The gates of a replica
 * set need a view of the set, and aren't tested here. */
enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region);

/* Whether the open operation keeps a failover from being decided or ordered. */
bool move_holds_failover(const struct service *service, bool automatic);
/* Whether the service is half-moved in a way that only a person may put right. */
bool move_needs_person(const struct service *service);

/* The region to which Noctua has last sent the users. It differs from the active region while the
 * records of a move wait. */
uint32_t move_users_region(const struct service *service);

/* Returns the origin of a new move to the region `to`, which is normally the active region. A move
 * to the active region itself mends a half-moved service, and its origin is the other region of the
 * earlier move. */
uint32_t move_origin(const struct service *service, uint32_t to);

/* Whether a step of the cut-over has started. */
bool move_has_cut_over(const struct execution *execution);
/* Whether the move has sent anything that can make its destination writable. */
bool move_has_promoted(const struct execution *execution);
/* Whether the move has sent users to its destination, through records or the latch. For a service
 * without zones, the switch is enough. */
bool move_has_redirected(const struct service *service);

#endif

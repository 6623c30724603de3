/* The rules for an open move: whether a step may go ahead, and what becomes of the move when its
 * destination is dead. See "One rule for a move" in docs/internals/protocol.md, and the model in
 * tests/model/stages.pml. All answers follow from committed state, so state_apply, the executor and
 * `status` agree. */
#ifndef CORE_MOVE_H
#define CORE_MOVE_H

#include "core/command.h"
#include "core/standing.h"

/* Why a step has to wait. */
enum move_hold {
    HOLD_NONE,
    HOLD_PREPARING, /* the origin is alive, so the move waits for the destination's replicas */
    /* Many probes fail in the destination, and it isn't clearly healthier than the origin. */
    HOLD_SICK,
    HOLD_RETURNED, /* the destination was down, and has been back for less than `confirm` */
    HOLD_DOWN      /* the destination is failing or dead */
};

/* Returns why a step of this kind must wait, or HOLD_NONE if the step may go ahead. The answer
 * depends on the standings of the move's origin and destination. docs/internals/protocol.md calls
 * this test "the question". */
enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);

/* Whether the open move must wait before it changes DNS records that now point to `region`. It must
 * wait while its destination is down, so that users aren't sent to a region that can't serve them.
 * The exception is that `region` is known to be dead too.
 *
 * move_hold_of makes a similar test, but assumes that the records point to the region to which
 * Noctua last sent the users. In fact they may point elsewhere. So the leader reads the records,
 * and then calls this function with the region that it found in them. */
bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region);

/* What Noctua does with an open move whose destination is unable to take over. It may end the move,
 * or undo or redirect it with the log entry TURN. With WAY_NONE, the move stays open. */
enum move_way_out {
    WAY_NONE,
    WAY_END,     /* state_apply ends the move at the next TICK entry */
    WAY_UNDO,    /* the leader proposes a TURN entry that leads back to the active region */
    WAY_REDIRECT /* the leader proposes a TURN entry that leads to a third region */
};

enum move_way_out move_way_out_of(const struct state *state, uint32_t service);
/* Whether the open move is one that Noctua may end, undo or redirect by itself. */
bool move_may_be_given_up(const struct service *service);

/* Whether Noctua should undo or redirect the open move, and `region` could be the new
 * destination. */
bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* Lists the regions to which the open move could be undone or redirected (see move_may_turn_to),
 * and returns their number. Regions whose standing is "well" come first. Otherwise the regions are
 * in the order of the spec. */
uint32_t move_list_turns(const struct state *state, uint32_t service, uint32_t regions[REGION_MAX]);
/* Chooses the region to which the open move should be undone or redirected, from the list that
 * move_list_turns makes. It prefers the first region for which all gates pass, apart from a missing
 * approval by a person. If gates fail for every region, it returns the first region of the list.
 * Returns NONE_INDEX if the list is empty. */
uint32_t move_turn_destination(const struct state *state, uint32_t service);
/* Returns the first gate that forbids undoing or redirecting the open move to this region, or
 * GATE_COUNT if all gates pass. GATE_MODE is tested last. So if GATE_MODE is returned, all other
 * gates pass, and only a person's approval is missing. The gates of a replica set aren't tested
 * here, because they need the nodes' reports about the set. */
enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region);

/* Whether a new failover must wait because of the service's open operation. Pass true as
 * `automatic` for a failover that Noctua decides, and false for one that a person orders. */
bool move_holds_failover(const struct service *service, bool automatic);
/* Whether only a person may order the service's next move. That is so if the service is half-moved,
 * and Noctua isn't allowed to resolve that with an automatic failover. */
bool move_needs_person(const struct service *service);

/* Returns the region to which Noctua has last sent the users. That is the active region, except
 * when a move has switched the active region but hasn't changed the DNS records yet. */
uint32_t move_users_region(const struct service *service);

/* Returns the origin for a new move whose destination is `to`. The origin is normally the active
 * region. But a move that mends a half-moved service may have the active region as its destination.
 * Its origin is then the other region of the earlier, unfinished move. */
uint32_t move_origin(const struct service *service, uint32_t to);

/* Whether a step of the cut-over has started. */
bool move_has_cut_over(const struct execution *execution);
/* Whether the move has sent a request, or started the runbook `before_switch`, that may have made a
 * database in its destination writable. A step that was refused doesn't count. */
bool move_has_promoted(const struct execution *execution);
/* Whether the move has sent users to its destination, through records or the latch. For a service
 * without zones, that is so as soon as the move has switched. */
bool move_has_redirected(const struct service *service);

#endif

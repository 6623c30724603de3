/* An open move, as committed state shows it: how far it has come, whether a step may go ahead, and
 * what may replace it. The leader's rule (core/rule.h) chooses within these limits, and state_apply
 * enforces them. See "What apply checks" in docs/internals/protocol.md, and the model in
 * tests/model/turns.pml. */
#ifndef CORE_MOVE_H
#define CORE_MOVE_H

#include "core/command.h"
#include "core/standing.h"

/* Why state_apply would refuse a step. The only reason is HOLD_DOWN, and only for the records.
 * The other reasons hold only the moves of old logs (core/past/). */
enum move_hold {
    HOLD_NONE,
    HOLD_PREPARING, /* the origin is alive, so the move waits for the destination's replicas */
    /* Many probes fail in the destination, and it isn't clearly healthier than the origin. */
    HOLD_SICK,
    HOLD_RETURNED, /* the destination was down, and has been back for less than `confirm` */
    HOLD_DOWN      /* the destination is failing or dead */
};

enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);
/* Returns how far the last ruling lets the open operation go. */
enum allowance move_allowance(const struct service *service);
/* Whether a ruling lets the open move take all its steps, so that it needn't wait for copies. */
bool move_is_ruled_to_go_on(const struct service *service);
/* Whether the leader may start a step of this kind: the ruling allows it, and nothing holds it. */
bool move_may_take_step(const struct state *state, uint32_t service, enum step_kind kind);

/* Whether the open move must wait before it changes DNS records that now point to `region`. It must
 * wait while its destination is down, so that users aren't sent to a region that can't serve them.
 * The exception is that `region` is known to be dead too.
 *
 * move_hold_of makes a similar test, but assumes that the records point to the region to which
 * Noctua last sent the users. In fact they may point elsewhere. So the leader reads the records,
 * and then calls this function with the region that it found in them. */
bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region);

/* Whether Noctua may replace the service's last move with a TURN entry. It never replaces a
 * person's failover, a person's move of a half-moved service, a move whose check of the destination
 * was skipped, or a move that forces a config. */
bool move_may_be_replaced(const struct service *service);
/* Whether the move still has to take the users or the active region away from where they are. */
bool move_is_leaving(const struct service *service);
/* Whether the open move has switched away from the users' region, and that region is now dead. That
 * counts as a confirmed failure, because only the active region can be suspected. */
bool move_has_left_dead_region(const struct state *state, uint32_t service);
/* Whether the open move has switched, but its users are still in the old region, which is up and
 * has a primary again. A person's failover may then replace the move, to bring the service back. */
bool move_has_way_back(const struct service *service);
/* Whether a TURN entry may lead to the region, if its gates pass. Only a move that rests on a
 * confirmed failure may turn to a region that is neither the users' nor the active one. */
bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* Whether such a TURN only ends the move, because all parts of the service are in the region. */
bool move_turn_only_ends(const struct service *service, uint32_t region);
/* Returns the region to which the move is due to turn now, or NONE_INDEX. */
uint32_t move_turn_destination(const struct state *state, uint32_t service);
/* Returns the first gate that forbids turning the open move to this region, or GATE_COUNT if all
 * gates pass. GATE_MODE is tested last. So if GATE_MODE is returned, all other gates pass, and only
 * a person's approval is missing. The gates of a replica set aren't tested here, because they need
 * the nodes' reports about the set. */
enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region);

/* Whether a new failover must wait because of the service's open operation. Pass true as
 * `automatic` for a failover that Noctua decides, and false for one that a person orders. */
bool move_holds_failover(const struct service *service, bool automatic);
/* Whether the service's open operation prevents a person's new operation of this kind. Only a
 * failover may replace some moves. */
bool move_holds_operation(const struct service *service, enum execution_kind kind);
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
bool move_has_switched(const struct execution *execution);
/* Whether the move has sent a request, or started the runbook `before_switch`, that may have made a
 * database in its destination writable. A step that was refused doesn't count. */
bool move_has_promoted(const struct execution *execution);
/* Whether the move has sent users to its destination, through records or the latch. For a service
 * without zones, that is so as soon as the move has switched. */
bool move_has_redirected(const struct service *service);
/* Whether ending the open move now would leave the service half-moved. */
bool move_would_leave_parts(const struct service *service);
bool move_is_persons_failover(const struct execution *execution);
/* Whether the open move reacts to the health of its destination. It doesn't while it is being
 * cancelled, or if a person has skipped the gate `target_healthy`. */
bool move_follows_standings(const struct execution *execution);

#endif

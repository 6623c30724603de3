/* The rules for an open move: whether a step may go ahead, and what becomes of the move when its
 * destination is dead. See "One rule for a move" in docs/internals/protocol.md, and the model in
 * tests/model/stages.pml. All answers follow from committed state, so state_apply, the executor and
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
    /* Many probes fail in the destination, and the origin's probes don't fail much more often. */
    HOLD_SICK,
    HOLD_RETURNED, /* the destination was down, and has been back for less than `confirm` */
    HOLD_DOWN      /* the destination is failing or dead */
};

/* Returns why a step of this kind must wait, or HOLD_NONE if the step may go ahead. The answer
 * depends on the standings of the move's origin and destination. docs/internals/protocol.md calls
 * this test "the question". */
enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);

/* Whether the open move must not yet change DNS records that point to `region`. That is so if the
 * move's destination is down, unless `region` is known to be dead too.
 *
 * move_hold_of makes a similar test, but only for the region to which Noctua last sent the users.
 * The records may really point to another region. So after reading the records, the leader calls
 * this function with the region that they point to. */
bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region);

/* How Noctua gets out of an open move whose destination can't take the service, instead of waiting.
 * TURN is the log entry that undoes or redirects a move. */
enum move_way_out {
    WAY_NONE,
    WAY_END,     /* state_apply ends the move at the next TICK entry */
    WAY_UNDO,    /* the leader proposes TURN, to the active region */
    WAY_REDIRECT /* the leader proposes TURN, to a third region */
};

enum move_way_out move_way_out_of(const struct state *state, uint32_t service);
/* Whether the open move is one that Noctua may end, undo or redirect by itself. */
bool move_may_be_given_up(const struct service *service);

/* Whether the open move should make a turn (be undone or redirected), and this region is a possible
 * new destination. */
bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region);
/* Lists all regions for which move_may_turn_to holds, and returns how many there are. Regions whose
 * standing (recent health) is "well" come first; otherwise the order is the spec's. */
uint32_t move_list_turns(const struct state *state, uint32_t service, uint32_t regions[REGION_MAX]);
/* Chooses the region to which the open move should be undone or redirected. That is the first
 * region from move_list_turns for which all gates pass, or for which only a person's approval is
 * missing. If there is no such region, it is the first region of the list. Returns NONE_INDEX if
 * the list is empty. */
uint32_t move_turn_destination(const struct state *state, uint32_t service);
/* Returns the first gate that forbids undoing or redirecting the open move to this region, or
 * GATE_COUNT if all gates pass. GATE_MODE is tested last. So if GATE_MODE is returned, all other
 * gates pass, and only a person's approval is missing. The gates of a replica set aren't tested
 * here, because they need the nodes' reports about the set. */
enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region);

/* Whether the open operation keeps a new failover from starting. `automatic` says whether Noctua
 * would decide that failover, or a person would order it. */
bool move_holds_failover(const struct service *service, bool automatic);
/* Whether the service is half-moved, and no automatic failover may resolve that, so that a person
 * must order the next move. */
bool move_needs_person(const struct service *service);

/* Returns the region to which Noctua has last sent the users. That is the active region, except
 * when a move has switched the active region but hasn't changed the DNS records yet. */
uint32_t move_users_region(const struct service *service);

/* Returns the origin of a new move to the region `to`, which is normally the active region. If `to`
 * is the active region itself, the move mends a half-moved service. Its origin is then the other
 * region that the earlier, unfinished move involved. */
uint32_t move_origin(const struct service *service, uint32_t to);

/* Whether a step of the cut-over has started. */
bool move_has_cut_over(const struct execution *execution);
/* Whether the move has sent anything that can make its destination writable. */
bool move_has_promoted(const struct execution *execution);
/* Whether the move has sent users to its destination, through records or the latch. For a service
 * without zones, that is so as soon as the move has switched. */
bool move_has_redirected(const struct service *service);

#endif

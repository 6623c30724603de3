/* The rule for moves: where should a service be now, and how far may its move go? The leader
 * evaluates the rule in every round. See "Where a service should be" in docs/internals/protocol.md.
 *
 * verdict/situation.c gathers the facts into a struct situation, and the files in rule/ judge them
 * without looking at anything else; start with rule/rule.c. The *users' region* is the region to
 * which Noctua last sent the users. */
#ifndef CORE_RULE_H
#define CORE_RULE_H

#include <stdint.h>

#include "core/policy.h"
#include "core/ruling.h"
#include "core/standing.h"

/* What the rule knows about one region that may serve the service. */
struct region_facts {
    /* The first gate (condition for a move) that rules the region out as a destination, expressed
     * as a reason. REASON_NONE if the region passes them all. */
    enum reason gate;
    /* The region's recent health, judged only by the regions' votes, even if it is a cold standby
     * (a region scaled to zero). A cold standby's value is current only while the nodes probe
     * it. */
    enum standing standing;
    bool is_voted_alive;
    bool is_silent; /* the region has nodes, and none of them reports */
    bool is_cold;
    /* The region has the same `risk_group` as the region to which users are sent now. */
    bool shares_risk;
    /* Whether DNS or the latch can send users to this region now. */
    bool can_get_users;
    bool has_copies;       /* all pods, tasks or instances are ready, or there is no `capacity` */
    bool is_platform_down; /* the region's platform, such as Kubernetes, doesn't answer */
    bool was_lowered;      /* the service's last operation scales this region down to standby */
    bool was_not_raised; /* the last move led here, and ended before it had asked for all copies */
    /* The region's member of the replica set can't be promoted yet (mongo_is_far_behind), and a
     * move would wait for it without the lease. */
    bool is_far_behind;
    bool is_changing; /* a watched database in the region is read as `changing` */
    /* `needs_primary`: a watched database in the region may answer no query while its primary is
     * down. `awaits_promotion`: that explains why the region is voted down now. */
    bool needs_primary, awaits_promotion;
    uint32_t errors_percent;
};

/* The kind of the open move, which determines how far the rule may change its destination. */
enum mover {
    MOVER_NONE, /* there is no move to judge */
    /* A failover that Noctua has decided after a confirmed failure, or a move that has replaced
     * such a failover. The rule may end it, undo it, or redirect it to any other region. */
    MOVER_NOCTUA,
    /* A switchover that a person or a schedule has ordered, or the undo of such a switchover. The
     * rule may end or undo the switchover, but may redirect it to a third region only after its
     * switch, and only from a dead region. */
    MOVER_ORDER,
    /* A move whose destination the rule never changes, such as a person's failover. */
    MOVER_PERSON
};

/* What the rule knows about the move that it judges. All zero if there is no such move. */
struct move_facts {
    enum mover mover;
    uint64_t epoch;
    uint32_t to;
    /* For an ordered switchover (MOVER_ORDER), the only region to which the rule may move the
     * service, apart from leaving it where the users are. This is the switchover's destination, or
     * the active region while the switchover is being undone. */
    uint32_t ordered;
    bool has_left_dead_region; /* see move_has_left_dead_region; every region is then a candidate */
    uint32_t skipped_gates;
    /* The move has lapsed (it was dropped before it sent anything), but it had replaced an earlier
     * move. Parts of the service are still where that earlier move left them. */
    bool has_lapsed;
    bool has_switched;
    /* A zone has accepted a DNS change that some of its name servers may not show yet. */
    bool is_arriving;
    /* If a DNS change was sent but got no reply, this is how long the name servers may need to show
     * the change. Otherwise it is 0. */
    uint64_t may_arrive_ms;
    bool is_by_person; /* a person has ordered the move, not a schedule or Noctua */
    /* A person has ordered the move directly, and so has seen its preview. False if a runbook's
     * step has ordered the move. */
    bool was_previewed;
    bool was_warned_of_dns;
    bool has_cut_over; /* a step of the cut-over has started */
    bool has_promoted; /* a database may be writable outside the users' region */
    /* The move's steps have found all copies (pods, tasks or instances) ready, or a person has
     * released (given up) the wait for the copies. */
    bool has_all_copies;
    /* The wait for copies (step `capacity`) has ended, or the move has no such step. */
    bool has_waited;
    bool gets_too_few;      /* the step `capacity` has ended with fewer than `enough` copies */
    bool awaits_runbook;    /* the step `before_switch` hasn't ended */
    bool is_runbook_active; /* `before_switch` is running, and isn't waiting for a person */
    bool asks;              /* `before_switch` has failed, and waits for a person's answer */
    bool has_failed;        /* a step of the cut-over has failed, or is stuck */
    /* `before_switch` has failed or ended, and readings that began afterwards show every database's
     * only primary in the users' region. Always false without watched databases. */
    bool has_left_primaries;
    bool has_run; /* `before_switch` has begun, and there are readings of watched databases */
    /* The regions other than the destination, as a bitmask, in which a watched database is read as
     * primary. `keeps_other_primary` says that such a reading began after `before_switch` had
     * ended. */
    uint32_t other_primaries;
    bool keeps_other_primary;
    /* The span of the watched databases' writes that a promotion of the destination would lose now.
     * It is RULING_LOSS_UNKNOWN without a lag, and is set only with `has_run`. */
    uint64_t loss_ms;
    /* A watched database stays read-only, a try is left, and every gate allows another. */
    bool may_repeat;
    bool is_paused;
    /* Noctua may not redirect the move by itself, because the service's mode isn't `auto`,
     * automation is halted, or an override such as a veto applies. */
    bool needs_permission;
};

/* All the facts from which the rule makes a ruling about one service. */
struct situation {
    uint64_t now_ms;
    uint64_t confirm_ms, ready_within_ms, runbook_timeout_ms;
    /* How long the checks need to show that a region has died, plus the time that users need to
     * follow the latch if the move has written it. */
    uint64_t notice_ms;
    /* The service has a lease or a writable database, which a cut-over takes away from the region
     * that serves the users. */
    bool has_parts;
    bool has_lease; /* the spec has a `lease` */
    bool promotes;  /* the service has a database to promote, in MongoDB or by `before_switch` */

    /* The users' region, to which Noctua last sent the users. The fields up to `runs_after_move`
     * are about this region. */
    uint32_t users;
    bool is_deprived;       /* the users' region has lost its lease or writable database */
    uint64_t suspect_index; /* log index that opened the current confirm window, or 0 */
    bool is_suspected_of_errors;
    /* The users' region is voted down, but `public_url` works at the region's own address, and the
     * region's databases answer. Its health check may be wrong, or only its front page may work. */
    bool url_works;
    /* The same, but a watched database there doesn't answer. The region counts as dead. Yet the
     * database may only be cut off from the nodes, and go on taking the users' writes. */
    bool url_outlives_database;
    /* The move leads away from the users' region, but a reading that began after `before_switch`
     * had ended shows a watched database there as primary. In a failover of a service without a
     * lease, a reading also counts while that runbook is still running. */
    bool has_old_primary;
    /* The last failover has ended, but cached DNS answers still lead to its old region. That region
     * has a primary again, and no lease keeps users from writing there. */
    bool has_late_writers;
    /* The users' region has lately failed a high share of its probes, not counting one outage. */
    bool had_errors;
    /* The move was decided because the users' region is dead, and no ruling has judged it yet. */
    bool is_confirmed_dead;
    /* A move may have promoted a database elsewhere, and the region to which users are sent has no
     * MongoDB member or watched database that is fit to become primary again. The region is then
     * deprived, too. */
    bool cannot_return;
    /* The service has neither a lease nor `before_switch`, so a region can serve its users with a
     * MongoDB primary in another region. */
    bool works_from_afar;
    /* The move has switched away from the users' region, so the nodes no longer run that region's
     * checks that have `standby: skip`. */
    bool has_lost_checks;
    /* The users' region has failed with the latch's bucket, and the records are stuck, so Route 53
     * sends its users to the active region whatever Noctua does. */
    bool is_deserted;
    bool runs_after_move; /* a runbook with the key `after` is running */
    /* `is_set_unread`: the leader has no current view of a database. `is_dns_unread`: a zone's
     * API hasn't answered the leader lately, and the latch can't send users to the move's
     * destination either. */
    bool is_set_unread, is_dns_unread;
    /* So many members of the replica set lag far behind that a move's majority write would hang.
     * False if a person has skipped the gate `replication_lag` or `mongo_data`. */
    bool is_set_behind;
    /* Validating resolvers would refuse the changed records, because a zone's primary can't sign
     * them. False if a person has skipped the gate `target_ready`. */
    bool cannot_sign;
    /* `was_fruitless`: two cut-overs have ended within the last hour without moving the users.
     * `is_bounded`: for that reason, state_apply would refuse to begin another cut-over now. */
    bool was_fruitless, is_bounded;
    uint64_t fruitless_ms; /* when the earlier of the last two such cut-overs ended */

    /* The regions that may serve, in the spec's order. */
    uint32_t order[REGION_MAX], order_count;
    uint32_t approved; /* the destination that a person has approved, or NONE_INDEX */
    /* The destination of a move that has just ended because a step of its cut-over failed, or
     * NONE_INDEX. */
    uint32_t stopped_at;
    struct region_facts regions[REGION_MAX];
    struct move_facts move;
    const struct ruling *last;
};

/* Whether the leader must run the rule for the service: there is a move to judge, a confirm window
 * is open, or the last ruling (the rule's committed answer) has notes, such as deadlines, that must
 * be kept up to date. */
bool rule_is_needed(const struct state *state, uint32_t service);
/* Whether the rule needs a current reading of the service's zones, to know if DNS could send users
 * to another region. */
bool rule_needs_dns(const struct state *state, uint32_t service);
/* Gathers the facts about the service. `ret->last` points to the last ruling in `state`. */
void situation_read(const struct state *state, const struct policy_input *input, uint32_t service,
                    struct situation *ret);
/* The same as if no move were open, so that the active region counts as the users' region. */
void situation_read_without_move(const struct state *state, const struct policy_input *input,
                                 uint32_t service, struct situation *ret);

/* Makes a new ruling, which says where the service should be and how far its open move may go. Also
 * updates the deadlines and other notes of the last ruling, and chooses a failover's destination if
 * a confirm window is open. `ret` must not be situation->last. */
void rule_judge(const struct situation *situation, struct ruling *ret);
/* Returns the destination that a failover would get if it were decided now, or NONE_INDEX. Fills
 * `lacks` with the reason why each region is ruled out, or REASON_NONE. Assumes that the users'
 * region is dead, unless it is suspected only because of errors (too many failed probes), or its
 * `public_url` works. */
uint32_t rule_choose(const struct situation *situation, enum reason lacks[REGION_MAX]);
/* Whether Noctua's own steps may have caused an outage of the region, in which case the outage
 * doesn't count against the region. */
static inline bool ruling_excuses(const struct ruling *ruling, uint32_t region) {
    return ruling->regions[region].excused_ms != 0;
}

#endif

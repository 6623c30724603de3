/* The rule for moves: where should a service be now, and how far may its move go? The leader
 * evaluates the rule in every round. See "Where a service should be" in docs/internals/protocol.md.
 *
 * verdict/situation.c gathers the facts into a struct situation, and verdict/rule.c judges them
 * without looking at anything else. The *users' region* is the region to which Noctua last sent the
 * users. */
#ifndef CORE_RULE_H
#define CORE_RULE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/policy.h"
#include "core/ruling.h"
#include "core/standing.h"

/* What the rule knows about one region that may serve the service. */
struct region_facts {
    /* The reason for the first gate that rules the region out as a destination, or REASON_NONE. */
    enum reason gate;
    /* The region's recent health by the votes alone, without the exceptions for a cold standby (a
     * region scaled to zero). For a cold standby, the value is current only while the nodes probe
     * that region. */
    enum standing standing;
    bool is_voted_alive;
    bool is_silent; /* the region has nodes, and none of them reports */
    bool is_cold;
    bool shares_risk; /* it is in the same `risk_group` as the users' region */
    /* Whether DNS or the latch can send users to this region now. */
    bool can_get_users;
    bool has_copies;       /* all pods, tasks or instances are ready, or there is no `capacity` */
    bool is_platform_down; /* the region's platform, such as Kubernetes, doesn't answer */
    bool was_lowered;      /* the service's last operation scales this region down to standby */
    uint32_t errors_percent;
};

/* Who has started the open move. That decides which other destinations the rule may choose. */
enum mover {
    MOVER_NONE,   /* there is no move to judge */
    MOVER_NOCTUA, /* a failure was confirmed, so any region may be the destination */
    MOVER_ORDER,  /* a person or a schedule has ordered a switchover to one region */
    MOVER_PERSON  /* Noctua never replaces the move, for example a person's failover */
};

/* What the rule knows about the move that it judges. All zero if there is no such move. */
struct move_facts {
    enum mover mover;
    uint64_t epoch;
    uint32_t to;
    /* With MOVER_ORDER, the only region that the rule may choose besides the users' region. It is
     * the switchover's destination, or the active region while the switchover is being undone. */
    uint32_t ordered;
    uint32_t skipped_gates;
    /* The move has lapsed (it was dropped before it sent anything), but it had replaced an earlier
     * move. Parts of the service are still where that earlier move left them. */
    bool has_lapsed;
    bool has_switched;
    bool is_arriving; /* a zone has accepted a change that isn't in force everywhere yet */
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
     * released those steps. */
    bool has_all_copies;
    bool has_waited;        /* the step `capacity` has ended, or there is none */
    bool gets_too_few;      /* the step `capacity` has ended with fewer than `enough` copies */
    bool awaits_runbook;    /* the step `before_switch` hasn't ended */
    bool is_runbook_active; /* `before_switch` is running, and isn't waiting for a person */
    bool asks;              /* `before_switch` has failed, and waits for a person's answer */
    bool has_failed;        /* a step of the cut-over has failed, or is stuck */
    bool is_paused;
    bool needs_permission; /* the mode or an override keeps Noctua from redirecting the move */
};

/* All the facts from which the rule makes a ruling about one service. */
struct situation {
    uint64_t now_ms;
    uint64_t confirm_ms, ready_within_ms, runbook_timeout_ms;
    /* How long the checks need to show that a region has died, plus the time that users need to
     * follow the latch if the move has written it. */
    uint64_t notice_ms;
    bool has_parts; /* a cut-over takes a lease or a writable database from the users' region */
    bool promotes;  /* the service has a database to promote, in MongoDB or by `before_switch` */

    /* The users' region, to which Noctua last sent the users. The fields up to `runs_after_move`
     * are about this region. */
    uint32_t users;
    bool is_deprived;       /* the users' region has lost its lease or writable database */
    uint64_t suspect_index; /* log index that opened the current confirm window, or 0 */
    bool is_suspected_of_errors;
    /* The users' region has lately failed a high share of its probes, not counting one outage. */
    bool had_errors;
    /* The move was decided because the users' region is dead, and no ruling has judged it yet. */
    bool is_confirmed_dead;
    /* A move may have promoted a MongoDB member elsewhere, and the region to which users are sent
     * has no member that is fit to become primary again. */
    bool cannot_return;
    bool has_lost_checks; /* `switch` has ended the region's checks with `standby: skip` */
    bool runs_after_move; /* a runbook with the key `after` is running */
    /* The leader lacks a current reading of the replica set, or of the zones' APIs. */
    bool is_set_unread, is_dns_unread;
    /* `was_fruitless`: two cut-overs have ended within the last hour without moving the users.
     * `is_bounded`: for that reason, state_apply would refuse to begin another cut-over now. */
    bool was_fruitless, is_bounded;

    /* The regions that may serve, in the spec's order. */
    uint32_t order[REGION_MAX], order_count;
    uint32_t approved; /* the region that a person has approved, or NONE_INDEX */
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

/* Makes a new ruling: judges the open move, updates the notes of the last ruling, and chooses a
 * destination if a confirm window is open. `ret` must not be situation->last. */
void rule_judge(const struct situation *situation, struct ruling *ret);
/* Returns the destination that a failover would get if it were decided now, or NONE_INDEX. Fills
 * `lacks` with the reason why each region is ruled out, or REASON_NONE. Assumes that the users'
 * region is dead, unless it is suspected only because of errors (too many failed probes). */
uint32_t rule_choose(const struct situation *situation, enum reason lacks[REGION_MAX]);
/* Whether Noctua's own steps may have caused an outage of the region, in which case the outage
 * doesn't count against the region. */
static inline bool ruling_excuses(const struct ruling *ruling, uint32_t region) {
    return ruling->regions[region].excused_ms != 0;
}

#endif

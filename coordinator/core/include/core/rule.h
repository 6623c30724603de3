/* The rule for moves: where should a service be now, and how far may its move go? The leader asks
 * in every round. See "Where a service should be" in docs/internals/protocol.md.
 *
 * verdict/situation.c gathers the facts, and verdict/rule.c judges them without looking at anything
 * else. */
#ifndef CORE_RULE_H
#define CORE_RULE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/policy.h"
#include "core/ruling.h"
#include "core/standing.h"

struct region_facts {
    /* The reason that stands for the first failing gate about a destination, or REASON_NONE. */
    enum reason gate;
    enum standing standing; /* of a cold standby too, as long as the nodes probe it */
    bool is_voted_alive;
    bool is_silent; /* the region has nodes, and none of them reports */
    bool is_cold;
    bool shares_risk; /* with the users' region, by `risk_group` */
    bool can_get_users;
    bool has_copies;       /* all copies are ready, or the service has no `capacity` */
    bool is_platform_down; /* the platform that runs the copies doesn't answer */
    bool was_lowered;      /* by the service's last operation */
    uint32_t errors_percent;
};

/* Who may choose the open move's destination. */
enum mover {
    MOVER_NONE,   /* there is no move to judge */
    MOVER_NOCTUA, /* a failure was confirmed, so any region may be the destination */
    MOVER_ORDER,  /* a person or a schedule has ordered a switchover to one region */
    MOVER_PERSON  /* Noctua never replaces the move, for example a person's failover */
};

struct move_facts {
    enum mover mover;
    uint64_t epoch;
    uint32_t to;
    /* The only candidate of MOVER_ORDER. In the undo of a switchover, that is the active region. */
    uint32_t ordered;
    uint32_t skipped_gates;
    /* The move has lapsed, but parts of the service are where an earlier move left them. */
    bool has_lapsed;
    bool has_switched;
    bool is_arriving; /* a zone has accepted a change that isn't in force everywhere yet */
    /* If a change of DNS has got no reply: how long the name servers may need to show it. */
    uint64_t may_arrive_ms;
    bool is_by_person;  /* and not by a schedule, or by Noctua */
    bool was_previewed; /* that person has typed the move, and hasn't only started a runbook */
    bool was_warned_of_dns;
    bool has_cut_over;      /* a step of the cut-over has started */
    bool has_promoted;      /* a primary or a store may be writable outside the users' region */
    bool has_all_copies;    /* by the move's own readings */
    bool has_waited;        /* the step `capacity` has ended, or there is none */
    bool gets_too_few;      /* that step has ended without `enough` copies */
    bool awaits_runbook;    /* the step `before_switch` hasn't ended */
    bool is_runbook_active; /* its run has begun, and waits for nobody */
    bool asks;              /* its run has failed, and waits for a person */
    bool has_failed;        /* a step of the cut-over */
    bool is_paused;
    bool needs_permission; /* the mode or an override keeps Noctua from redirecting the move */
};

struct situation {
    uint64_t now_ms;
    uint64_t confirm_ms, ready_within_ms, runbook_timeout_ms;
    uint64_t notice_ms; /* how long users need to arrive, and the checks to show a death */
    bool has_parts;     /* a cut-over takes a lease, a primary or a store from the users' region */
    bool promotes;      /* the service has a primary or a store to promote */

    uint32_t users;
    bool is_deprived;       /* one of those parts has left the users' region */
    uint64_t suspect_index; /* of the open confirm window, or 0 */
    bool is_suspected_of_errors;
    bool had_errors;        /* it has failed a share of its probes lately, apart from one outage */
    bool is_confirmed_dead; /* the move has just been decided because of its death */
    bool cannot_return;     /* its primary has left, and can't be promoted there again */
    bool has_lost_checks;   /* `switch` has ended its checks with `standby: skip` */
    bool runs_after_move;   /* a runbook with the key `after` is at work */
    bool is_set_unread, is_dns_unread; /* a current reading is missing */
    /* Two cut-overs were given up within the hour; and apply would refuse to begin another. */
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

/* Whether the rule has anything to judge or to remember for the service. */
bool rule_is_needed(const struct state *state, uint32_t service);
/* Whether the rule needs to know, from a current reading, if DNS can follow a move. */
bool rule_needs_dns(const struct state *state, uint32_t service);
void situation_read(const struct state *state, const struct policy_input *input, uint32_t service,
                    struct situation *ret);

/* Gives the answer about the open move, and brings the notes up to date. */
void rule_judge(const struct situation *situation, struct ruling *ret);
/* Returns the destination of a failover that would be decided now, or NONE_INDEX, and says what
 * each region lacks. Without a confirm window about errors, it assumes that the users' region is
 * dead. */
uint32_t rule_choose(const struct situation *situation, enum reason lacks[REGION_MAX]);
/* Whether Noctua's own steps may have caused an outage of the region, so that it is no evidence. */
static inline bool ruling_excuses(const struct ruling *ruling, uint32_t region) {
    return ruling->regions[region].excused_ms != 0;
}

#endif

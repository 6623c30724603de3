/* The rule for moves (core/rule.h). The numbers are those of the clauses of "Where a service
 * should be" in docs/internals/protocol.md. Start reading at judge_move, near the end. Above it,
 * each section builds on the earlier ones.
 *
 * tests/sim scores this rule by what users get, and has a mutant for each clause. */
#include "core/rule.h"

#include <string.h>

#include "core/clocks.h"
#include "core/errors.h"

#define REMEMBER_MS UINT64_C(3600000) /* a failed step, and copies that didn't come */
#define CHANCE_MS UINT64_C(30000)     /* after this time, a lost region isn't dead by chance */
#define LONG_WAIT 4                   /* times `confirm` */

/* The facts, and the ruling that is being made from them. */
struct judging {
    const struct situation *is;
    const struct move_facts *move;
    struct ruling *ruling;
    bool is_lost;
};

static bool is_destination(const struct judging *j, uint32_t r) {
    return j->move->mover != MOVER_NONE && j->move->to == r;
}

static bool is_leaving(const struct judging *j) {
    return j->move->mover != MOVER_NONE && j->move->to != j->is->users;
}

/* Returns the deadline, but at most `most_ms` from now. A later deadline is undated, or was set
 * before the clocks went back. */
static uint64_t at_most(const struct judging *j, uint64_t deadline_ms, uint64_t most_ms) {
    uint64_t latest_ms = j->is->now_ms + most_ms;
    return deadline_ms > latest_ms + CLOCK_SPREAD_MAX_MS ? latest_ms : deadline_ms;
}

/* --- 6. Noctua's own effects are no evidence --- */

static bool is_voted_down(const struct judging *j, uint32_t r) {
    return !standing_is_alive(j->is->regions[r].standing);
}

static bool is_deprived(const struct judging *j, uint32_t r) {
    return r == j->is->users && j->is->is_deprived;
}

/* Whether a runbook is at work that may restart the region's application. */
static bool is_restarted(const struct judging *j, uint32_t r) {
    bool is_on_trial = r == j->is->users && j->is->last->trial_ms != 0;
    return (is_destination(j, r) && j->move->is_runbook_active) ||
           (is_on_trial && j->is->runs_after_move);
}

/* Whether Noctua's own steps may stop the region now, or keep it stopped. */
static bool may_be_stopped(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    uint64_t excused_ms = is->last->regions[r].excused_ms;
    bool is_cutting_over = is->last->allowance != ALLOW_PREPARING || j->move->is_runbook_active;
    if (is_deprived(j, r) && is_leaving(j) && is_cutting_over && !is_voted_down(j, r)) {
        return true;
    }
    /* A destination has an excuse only if it was settled when the runbook began. */
    if (standing_is_settled(is->regions[r].standing)) {
        return is_restarted(j, r) || (is_deprived(j, r) && excused_ms != 0);
    }
    /* The runbook of an undo may have to start what an earlier run has stopped. */
    return is_deprived(j, r) && is_restarted(j, r) && excused_ms > is->now_ms;
}

/* Returns until when an outage of the region doesn't count, or 0. */
static uint64_t find_excuse_ms(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    /* No step of Noctua's explains silent nodes, or dead members of the replica set. */
    if (is->regions[r].is_silent || (r == is->users && is->cannot_return)) {
        return 0;
    }
    if (may_be_stopped(j, r)) {
        return RULING_UNDATED;
    }
    /* An outage that was excused gets a deadline, unless the region is being left. */
    uint64_t until_ms = is->last->regions[r].excused_ms;
    if (!is_deprived(j, r) || !is_leaving(j)) {
        bool is_disturbed = is_restarted(j, r) || is_deprived(j, r);
        until_ms = at_most(j, until_ms, (is_disturbed ? LONG_WAIT : 1) * is->confirm_ms);
    }
    return until_ms > is->now_ms && !standing_is_settled(is->regions[r].standing) ? until_ms : 0;
}

/* Whether the region has been up for `confirm`, apart from outages that Noctua has caused. Missing
 * votes leave a move's destination as it was, but qualify no other region. */
static bool is_steady(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    return ruling_excuses(j->ruling, r) ||
           (standing_is_settled(region->standing) &&
            (region->is_voted_alive || is_destination(j, r) || r == j->is->users));
}

static bool find_lost(const struct judging *j) {
    const struct situation *is = j->is;
    bool was_lost = is->last->is_lost && is->last->users == is->users;
    bool is_dead = is->regions[is->users].standing == STANDING_DEAD ||
                   (is_voted_down(j, is->users) && (is->is_confirmed_dead || was_lost));
    /* 6. The check that failed may be one that `switch` has ended, so a recovery may be false. It
     * counts only if the users can't follow. */
    bool may_be_dead = was_lost && is->has_lost_checks && !is_voted_down(j, j->move->to) &&
                       is->regions[j->move->to].can_get_users;
    return (is_dead && !ruling_excuses(j->ruling, is->users)) || may_be_dead || is->cannot_return;
}

/* --- what the rule remembers --- */

static void note_copies(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    const struct region_facts *region = &is->regions[r];
    struct region_notes *notes = &j->ruling->regions[r];
    /* A region that was dead may never have got the request, so it gets another when it is back. */
    bool is_dead =
        region->is_silent || region->is_platform_down || (!region->is_cold && is_voted_down(j, r));
    bool is_back = notes->was_dead && !is_dead;
    if (is_leaving(j) && is_destination(j, r) && is->ready_within_ms != 0) {
        bool is_new_move = is->last->epoch != j->move->epoch;
        if (notes->due_ms == 0 ||
            (is_new_move && (j->move->mover != MOVER_NOCTUA || notes->has_answered))) {
            notes->due_ms = is->now_ms + is->ready_within_ms;
            notes->has_answered = false;
        }
        notes->due_ms = at_most(j, notes->due_ms, is->ready_within_ms);
        /* Users without service shouldn't wait for copies that a platform has refused. */
        if (j->is_lost && j->move->gets_too_few && notes->due_ms > is->now_ms) {
            notes->due_ms = is->now_ms;
        }
    } else if (r == is->users || is_back || region->was_lowered ||
               is->now_ms > notes->due_ms + REMEMBER_MS ||
               (region->has_copies && region->is_voted_alive && !region->is_cold)) {
        notes->due_ms = 0;
    }
    notes->has_answered = notes->due_ms != 0 && (notes->has_answered || region->is_voted_alive);
    /* The move may have ended before a reading shows that the platform is down. */
    bool missed_request = (is_dead && is_destination(j, r)) ||
                          (region->is_platform_down && is->now_ms < notes->due_ms + is->confirm_ms);
    notes->was_dead = notes->due_ms != 0 && (notes->was_dead || missed_request);
}

static void note_failure(const struct judging *j, uint32_t r) {
    struct region_notes *notes = &j->ruling->regions[r];
    bool is_ordered_again =
        is_destination(j, r) && j->move->is_by_person && j->is->last->epoch != j->move->epoch;
    if (r == j->is->stopped_at) {
        notes->failed_ms = j->is->now_ms;
    } else if (is_ordered_again || j->is->now_ms > notes->failed_ms + REMEMBER_MS) {
        notes->failed_ms = 0;
    }
}

/* A region with errors may be voted down for `confirm` by chance, while it still serves users.
 * Chance doesn't silence the region's nodes. */
static uint64_t find_certain_ms(const struct judging *j) {
    const struct situation *is = j->is;
    if (!j->is_lost || !is->had_errors || is->regions[is->users].is_silent) {
        return 0;
    }
    uint64_t certain_ms = is->last->certain_ms != 0 ? is->last->certain_ms : RULING_UNDATED;
    return at_most(j, certain_ms, CHANCE_MS);
}

/* --- 7. Two bounds prevent loops (state_apply has the bounds themselves) --- */

/* The move out of a region that hasn't answered since the users arrived is exempt from
 * `cooldown` and `max_moves`. Votes from just after the arrival may rest on earlier probes. */
static uint64_t find_trial_ms(const struct judging *j) {
    const struct situation *is = j->is;
    bool have_moved = is->last->epoch != 0 && is->last->users != is->users;
    uint64_t until_ms = have_moved ? RULING_UNDATED : is->last->trial_ms;
    if (until_ms != 0 && j->move->is_arriving) {
        return RULING_UNDATED;
    }
    if (until_ms == RULING_UNDATED) {
        return is->now_ms + is->notice_ms;
    }
    return is->now_ms >= until_ms && is->regions[is->users].is_voted_alive ? 0 : until_ms;
}

/* After two fruitless cut-overs, a region is left only if it stays dead. It was down for `confirm`
 * before it counted as lost. The wait is twice as long once the region has come back after all. */
static void note_backoff(const struct judging *j) {
    const struct situation *is = j->is;
    const struct ruling *last = is->last;
    if (!is->was_fruitless) {
        return;
    }
    bool have_moved = last->epoch != 0 && last->users != is->users;
    bool has_come_back =
        !have_moved && !j->is_lost && last->retry_ms != 0 && is->now_ms >= last->retry_ms;
    j->ruling->has_come_back = last->has_come_back || has_come_back;
    uint64_t wait_ms = (j->ruling->has_come_back ? 2 : 1) * (LONG_WAIT - 1) * is->confirm_ms;
    uint64_t retry_ms = at_most(j, last->retry_ms != 0 ? last->retry_ms : RULING_UNDATED, wait_ms);
    j->ruling->retry_ms = j->is_lost ? retry_ms : 0;
}

/* After two fruitless cut-overs, a region that has returned must stay up for longer than `confirm`.
 * Otherwise a region that keeps dying just after that time would be tried again and again. */
static void note_doubt(const struct judging *j, uint32_t r) {
    struct region_notes *notes = &j->ruling->regions[r];
    uint64_t until_ms = j->is->was_fruitless && j->is->regions[r].standing == STANDING_RETURNED
                            ? RULING_UNDATED
                            : at_most(j, notes->doubted_ms, j->is->notice_ms);
    notes->doubted_ms = until_ms > j->is->now_ms ? until_ms : 0;
}

/* --- 2. Candidates are ranked --- */

static bool has_copies(const struct judging *j, uint32_t r) {
    return j->is->regions[r].has_copies || (is_destination(j, r) && j->move->has_all_copies);
}

/* A switchover's step `capacity` stops the move by itself if its copies are overdue. */
static bool is_overdue(const struct judging *j, uint32_t r) {
    uint64_t due_ms = j->ruling->regions[r].due_ms;
    bool stops_itself =
        is_destination(j, r) && j->move->mover != MOVER_NOCTUA && !j->move->has_waited;
    return due_ms != 0 && j->is->now_ms >= due_ms && !stops_itself;
}

static bool lacks_copies(const struct judging *j, uint32_t r) {
    return is_overdue(j, r) && !has_copies(j, r);
}

static bool has_failed(const struct judging *j, uint32_t r) {
    return j->ruling->regions[r].failed_ms != 0 || (is_destination(j, r) && j->move->has_failed);
}

static bool is_starting(const struct judging *j, uint32_t r) {
    return j->is->regions[r].is_cold && !is_overdue(j, r);
}

/* Some checks of a cold standby pass only when it is active, so users without service may try it.
 * But they must not be sent from one such region to the next. A standby that has answered an
 * earlier move may have been scaled down since. */
static bool is_last_resort(const struct judging *j, uint32_t r) {
    bool has_died = j->ruling->regions[r].has_answered && is_destination(j, r);
    return j->is_lost && j->is->regions[r].is_cold && is_overdue(j, r) && is_voted_down(j, r) &&
           !has_died && j->ruling->trial_ms == 0;
}

/* Returns a number that is lower for a better candidate. */
static uint32_t rank_of(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    const bool flaws[] = {
        r != j->is->approved,
        /* Don't leave a usable destination to wait for a person. */
        j->move->needs_permission && !is_destination(j, r),
        !region->can_get_users,
        is_last_resort(j, r) || (region->is_cold && region->is_silent),
        /* Not the open move's own failure: a runbook often fails because the old region is dead. */
        j->ruling->regions[r].failed_ms != 0 && !is_destination(j, r),
        lacks_copies(j, r),
        region->standing == STANDING_SICK,
        !is_destination(j, r),
        region->shares_risk,
    };
    uint32_t rank = 0;
    for (size_t i = 0; i < sizeof flaws / sizeof flaws[0]; i++) {
        rank = rank << 1 | flaws[i];
    }
    return rank;
}

static enum reason why_unsteady(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    if (!is_voted_down(j, r)) {
        return region->standing == STANDING_RETURNED ? REASON_RETURNED : REASON_UNSEEN;
    }
    if (!region->is_cold || j->ruling->regions[r].has_answered) {
        return REASON_DOWN;
    }
    return is_overdue(j, r) ? REASON_NOT_STARTED : REASON_STARTING;
}

/* --- 3. The users' region sets the bar --- */

static bool is_clearly_better(const struct situation *is, uint32_t r) {
    return is->regions[r].errors_percent * ERRORS_BETTER_FACTOR <=
           is->regions[is->users].errors_percent;
}

static bool has_too_many_errors(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    bool must_compare = is->regions[r].standing == STANDING_SICK ||
                        (is->regions[is->users].standing == STANDING_SICK && !is_destination(j, r));
    return must_compare && !is_clearly_better(is, r);
}

/* Returns all that speaks against the region, as bits of reasons. */
static uint32_t find_lacks(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    const struct region_facts *region = &is->regions[r];
    bool is_new_try = !is_destination(j, r);
    bool is_undo = is_destination(j, is->users);
    bool is_accepted = !is_new_try && (j->ruling->waived & REASON_BIT(why_unsteady(j, r))) != 0;
    bool is_ready = (is_steady(j, r) || is_accepted) && has_copies(j, r);
    bool is_up = is_steady(j, r) || is_starting(j, r) || is_last_resort(j, r);
    const struct {
        enum reason reason;
        bool holds;
    } rows[] = {
        {region->gate, region->gate != REASON_NONE},
        {why_unsteady(j, r), !is_up},
        {REASON_RETURNED, is_new_try && j->ruling->regions[r].doubted_ms != 0},
        {REASON_FRUITLESS, is_new_try && j->move->mover != MOVER_NONE && is->is_bounded},
        {REASON_NO_DNS, !region->can_get_users && is_new_try && is->was_fruitless},
        /* Users who are served lose nothing to a region that can't serve them better. */
        {REASON_NO_DNS, !j->is_lost && !region->can_get_users && is->has_parts},
        {REASON_FEW_COPIES, !j->is_lost && lacks_copies(j, r)},
        {REASON_ERRORS, !j->is_lost && has_too_many_errors(j, r)},
        {REASON_FAILED, (!j->is_lost || is_undo) && has_failed(j, r)},
        {REASON_NOT_READY, !j->is_lost && is->is_deprived && !is_ready},
    };
    uint32_t lacks = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        lacks |= rows[i].holds ? REASON_BIT(rows[i].reason) : 0;
    }
    return lacks;
}

static enum reason lack_of(const struct judging *j, uint32_t r) {
    uint32_t lacks = find_lacks(j, r) & ~(is_destination(j, r) ? j->ruling->waived : 0);
    return lacks == 0 ? REASON_NONE : (enum reason)__builtin_ctz(lacks);
}

/* Returns the best candidate, or NONE_INDEX. */
static uint32_t choose(const struct judging *j, enum reason lacks[REGION_MAX]) {
    uint32_t best = NONE_INDEX;
    memset(lacks, 0, REGION_MAX * sizeof lacks[0]);
    for (uint32_t i = 0; i < j->is->order_count; i++) {
        uint32_t r = j->is->order[i];
        if (r == j->is->users || (j->move->mover == MOVER_ORDER && r != j->move->ordered)) {
            continue;
        }
        lacks[r] = lack_of(j, r);
        if (lacks[r] == REASON_NONE && (best == NONE_INDEX || rank_of(j, r) < rank_of(j, best))) {
            best = r;
        }
    }
    return best;
}

static void allow(const struct judging *j, enum allowance allowance, enum reason reason) {
    j->ruling->allowance = allowance;
    j->ruling->reason = reason;
}

/* The records follow only when the runbook has ended, and the rule has seen how. */
static void allow_rest(const struct judging *j) {
    if (j->move->awaits_runbook) {
        allow(j, ALLOW_CUT_OVER, REASON_RUNBOOK);
    } else {
        allow(j, ALLOW_ALL, REASON_NONE);
    }
}

/* The users' region answers, so nothing is taken from it until the destination is ready. */
static void allow_from_answering(const struct judging *j) {
    uint32_t to = j->move->to;
    bool needs_dns = j->is->has_parts && (j->ruling->waived & REASON_BIT(REASON_NO_DNS)) == 0;
    bool is_unread = j->is->is_set_unread || (needs_dns && j->is->is_dns_unread) ||
                     !j->is->regions[to].is_voted_alive;
    /* A cold standby has had too few probes for its standing to show errors. */
    bool may_be_sick = j->move->mover == MOVER_NOCTUA && is_starting(j, to) && j->is->had_errors &&
                       !is_clearly_better(j->is, to);
    if (!is_steady(j, to) && (j->ruling->waived & REASON_BIT(why_unsteady(j, to))) == 0) {
        allow(j, ALLOW_PREPARING, why_unsteady(j, to));
    } else if (!j->move->has_all_copies) {
        allow(j, ALLOW_PREPARING, REASON_COPIES);
    } else if (may_be_sick && !j->move->has_cut_over) {
        allow(j, ALLOW_PREPARING, REASON_ERRORS);
    } else if (is_unread && !j->move->has_cut_over) {
        allow(j, ALLOW_PREPARING, REASON_UNREAD);
    } else if (is_voted_down(j, to) && !j->move->awaits_runbook) {
        allow(j, ALLOW_CUT_OVER, REASON_RESTARTING);
    } else {
        allow_rest(j);
    }
}

/* The users' region is lost, so a promotion begins at once. A lease alone stays until the switch,
 * in case that region recovers. So do all parts of a region that may look dead only by chance. */
static void allow_from_lost(const struct judging *j) {
    uint32_t to = j->move->to;
    bool may_be_alive =
        j->is->now_ms < j->ruling->certain_ms && j->is->has_parts && !j->is->is_deprived;
    enum allowance meanwhile = j->is->promotes && !may_be_alive ? ALLOW_CUT_OVER : ALLOW_PREPARING;
    if (is_voted_down(j, to) && !is_last_resort(j, to)) {
        allow(j, meanwhile,
              ruling_excuses(j->ruling, to) ? REASON_RESTARTING : why_unsteady(j, to));
    } else if (!j->move->has_waited && !is_overdue(j, to)) {
        allow(j, meanwhile, REASON_COPIES);
    } else if (may_be_alive && !j->is->regions[to].can_get_users) {
        allow(j, meanwhile, REASON_NO_DNS);
    } else {
        allow_rest(j);
    }
}

/* --- people's moves --- */

/* A person may know of a danger that no check sees, so such a move waits only for a destination
 * that is down. The steps before `switch` may be what brings that destination up. */
static void allow_persons_move(const struct judging *j) {
    uint32_t to = j->move->to;
    bool is_cold = j->is->regions[to].is_cold;
    bool is_dead = j->is->regions[j->is->users].standing == STANDING_DEAD;
    bool is_trusted = (j->move->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0 ||
                      (is_cold && is_dead && j->move->has_waited);
    if (is_voted_down(j, to) && !is_trusted) {
        bool may_promote = is_dead || (is_cold && !j->move->has_waited);
        allow(j, may_promote ? ALLOW_CUT_OVER : ALLOW_PREPARING, why_unsteady(j, to));
    } else if (!j->move->has_waited) {
        allow(j, ALLOW_CUT_OVER, REASON_COPIES);
    } else {
        allow(j, ALLOW_ALL, REASON_NONE);
    }
}

/* A switchover waives what the person skipped, and what its preview has shown. */
static uint32_t find_waived(const struct judging *j) {
    const uint32_t shown = REASON_BIT(REASON_RETURNED) | REASON_BIT(REASON_ERRORS);
    const struct move_facts *move = j->move;
    if (move->mover != MOVER_ORDER || !move->was_previewed) {
        return 0;
    }
    if (j->is->last->epoch == move->epoch) {
        return j->is->last->waived;
    }
    uint32_t waived = find_lacks(j, move->to) & shown;
    for (unsigned reason = REASON_MAINTENANCE; reason <= REASON_LAG; reason++) {
        bool is_skipped = (move->skipped_gates & GATE_BIT(reason_gate(reason))) != 0;
        waived |= is_skipped ? REASON_BIT(reason) : 0;
    }
    return waived | (move->was_warned_of_dns ? REASON_BIT(REASON_NO_DNS) : 0);
}

/* --- 1. Leaving needs a reason --- */

/* A person who pauses a failover doubts the failure, so no region may stay without the lease. */
static bool is_paused_without_lease(const struct judging *j) {
    return j->move->is_paused && j->move->mover == MOVER_NOCTUA && is_leaving(j) &&
           j->is->is_deprived && !j->move->has_promoted && !j->move->has_switched;
}

static bool has_reason(const struct judging *j) {
    const struct situation *is = j->is;
    if (j->move->has_lapsed || is_paused_without_lease(j)) {
        return false;
    }
    if (!is_leaving(j)) {
        /* A return to a region that answers is never interrupted. */
        return j->is_lost && !j->move->has_switched;
    }
    bool is_whole = !is->is_deprived && !j->move->has_cut_over;
    return j->move->mover == MOVER_ORDER || is->regions[is->users].standing != STANDING_WELL ||
           !is_whole;
}

/* --- 5. A different answer replaces the open move --- */

static uint64_t find_patience_ms(const struct judging *j) {
    const struct situation *is = j->is;
    if (j->move->asks && !is_voted_down(j, is->users)) {
        return is->runbook_timeout_ms;
    }
    if (!is_leaving(j)) {
        return is_voted_down(j, is->users) ? 0 : is->confirm_ms;
    }
    bool is_certain = j->ruling->reason == REASON_FAILED || j->ruling->reason == REASON_PAUSED ||
                      (!has_reason(j) && is_steady(j, is->users));
    bool lacks_only_lease = !j->is_lost && is->is_deprived && !j->move->has_promoted;
    if (is_certain || lacks_only_lease) {
        return 0;
    }
    /* 7. Parts must not go back and forth between a dead region and one that keeps failing. */
    if (is->was_fruitless && j->is_lost && is->is_deprived && j->ruling->to == is->users) {
        return 2 * LONG_WAIT * is->confirm_ms;
    }
    bool may_recover = is->regions[j->move->to].standing == STANDING_RETURNED;
    return may_recover ? LONG_WAIT * is->confirm_ms : is->confirm_ms;
}

/* Returns why the answer isn't the open move's destination. */
static enum reason why_replaced(const struct judging *j, enum reason lack) {
    if (!is_leaving(j)) {
        return is_voted_down(j, j->is->users) ? REASON_DOWN : j->is->regions[j->is->users].gate;
    }
    if (!has_reason(j)) {
        return j->move->has_lapsed          ? REASON_LAPSED
               : is_paused_without_lease(j) ? REASON_PAUSED
                                            : REASON_RECOVERED;
    }
    return lack != REASON_NONE ? lack : REASON_OUTRANKED;
}

static void plan_turn(const struct judging *j) {
    const struct situation *is = j->is;
    struct ruling *ruling = j->ruling;
    bool goes_on = is->last->epoch == ruling->epoch && is->last->differs_ms != 0;
    ruling->differs_ms = goes_on ? at_most(j, is->last->differs_ms, 0) : is->now_ms;
    ruling->turn_ms = ruling->differs_ms + find_patience_ms(j);
    /* An undo would strand the users if that change has taken effect after all. */
    if (ruling->reason == REASON_NO_DNS &&
        ruling->differs_ms + j->move->may_arrive_ms > ruling->turn_ms) {
        ruling->turn_ms = ruling->differs_ms + j->move->may_arrive_ms;
    }
    /* 4. Parts can't be brought back to a region that has died with its nodes. */
    if (ruling->to == is->users && is->is_deprived && is->regions[is->users].is_silent &&
        is_voted_down(j, is->users) && ruling->reason != REASON_PAUSED) {
        ruling->turn_ms = RULING_UNDATED;
    }
    bool was_due = goes_on && is->last->is_turn_due && is->last->turn_ms == ruling->turn_ms;
    ruling->is_turn_due = was_due || is->now_ms >= ruling->turn_ms;
    if (ruling->is_turn_due && j->move->has_failed && ruling->regions[j->move->to].failed_ms == 0) {
        ruling->regions[j->move->to].failed_ms = is->now_ms;
    }
}

/* --- the rule; 4. Without a reason or a destination, the answer is the users' region --- */

static void judge_move(const struct judging *j) {
    const struct move_facts *move = j->move;
    struct ruling *ruling = j->ruling;
    enum reason lacks[REGION_MAX] = {REASON_NONE};
    ruling->epoch = move->epoch;
    ruling->users = j->is->users;
    ruling->is_lost = j->is_lost;
    ruling->waived = find_waived(j);
    if (move->mover == MOVER_PERSON) {
        ruling->to = move->to;
    } else {
        uint32_t best = has_reason(j) ? choose(j, lacks) : NONE_INDEX;
        ruling->to = best == NONE_INDEX ? j->is->users : best;
    }

    if (ruling->to != move->to) {
        /* Until the move is replaced, records that can't be changed are still tried. */
        bool lacks_only_dns =
            move->has_switched && find_lacks(j, move->to) == REASON_BIT(REASON_NO_DNS);
        allow(j, lacks_only_dns ? ALLOW_ALL : ALLOW_PREPARING, why_replaced(j, lacks[move->to]));
        plan_turn(j);
    } else if (move->mover == MOVER_PERSON) {
        allow_persons_move(j);
    } else if (!is_leaving(j)) {
        allow(j, ALLOW_ALL, REASON_NONE);
    } else if (j->is_lost) {
        allow_from_lost(j);
    } else {
        allow_from_answering(j);
    }
}

/* Begins a ruling with the notes of the last ruling, brought up to date. */
static struct judging begin_judging(const struct situation *is, struct ruling *ruling) {
    struct judging j = {.is = is, .move = &is->move, .ruling = ruling};
    *ruling = (struct ruling){.time_ms = is->now_ms};
    for (uint32_t i = 0; i < is->order_count; i++) {
        uint32_t r = is->order[i];
        ruling->regions[r] = is->last->regions[r];
        ruling->regions[r].lack = REASON_NONE;
        ruling->regions[r].excused_ms = find_excuse_ms(&j, r);
    }
    j.is_lost = find_lost(&j);
    for (uint32_t i = 0; i < is->order_count; i++) {
        note_copies(&j, is->order[i]);
        note_failure(&j, is->order[i]);
        note_doubt(&j, is->order[i]);
    }
    ruling->certain_ms = find_certain_ms(&j);
    ruling->trial_ms = find_trial_ms(&j);
    note_backoff(&j);
    return j;
}

uint32_t rule_choose(const struct situation *situation, enum reason lacks[REGION_MAX]) {
    static const struct move_facts no_move = {.mover = MOVER_NONE};
    struct ruling ruling;
    struct judging j = begin_judging(situation, &ruling);
    j.move = &no_move;
    j.is_lost = j.is_lost || !situation->is_suspected_of_errors;
    return choose(&j, lacks);
}

void rule_judge(const struct situation *situation, struct ruling *ret) {
    struct judging j = begin_judging(situation, ret);
    if (j.move->mover != MOVER_NONE) {
        judge_move(&j);
    }
    if (situation->suspect_index != 0) {
        enum reason lacks[REGION_MAX];
        uint32_t chosen = rule_choose(situation, lacks);
        ret->suspect_index = situation->suspect_index;
        ret->chosen = chosen == NONE_INDEX ? 0 : UINT32_C(1) << chosen;
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            ret->regions[r].lack = lacks[r];
        }
    }
}

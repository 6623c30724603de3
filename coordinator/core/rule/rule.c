/* The rule for moves (core/rule.h), which decides where a service should be and how far its move
 * may go. Numbers such as "6." in the comments name the clauses of "Where a service should be" in
 * docs/internals/protocol.md. Start reading at judge_move, near the end. Each section above that
 * function builds on the earlier sections.
 *
 * The *users' region* is the region to which Noctua last sent the users. A service's *parts* are
 * its lease, its database primary, and the store that the runbook `before_switch` makes writable. A
 * cut-over is *fruitless* if it ends without moving the users.
 *
 * The simulator (tests/sim) scores this rule by the service that users get. Each clause that its
 * simulated scenarios can reach has a mutant (a deliberate bug) that the score must detect. */
#include "core/rule.h"

#include <assert.h>
#include <string.h>

#include "core/errors.h"

/* How long the rule remembers, as a flaw of a possible destination, that a step failed in that
 * region, or that the region's copies (pods, tasks or instances) didn't start in time. */
#define REMEMBER_MS UINT64_C(3600000)
/* A region that fails many probes may be voted down by chance while it still serves users. If it
 * counts as dead for this long, the rule takes its death as certain. */
#define CHANCE_MS UINT64_C(30000)
#define LONG_WAIT 4 /* a long wait lasts this many times `confirm` */
#define NEWLY_BETTER_FACTOR 6

/* The context of one run of the rule: the facts that it reads, and the ruling that it fills in. */
struct judging {
    const struct situation *is;
    const struct move_facts *move;
    struct ruling *ruling;
    /* Whether the region to which users are sent is dead, or has lost the MongoDB primary and can't
     * get it back (find_lost). */
    bool is_lost;
};

static bool is_destination(const struct judging *j, uint32_t r) {
    return j->move->mover != MOVER_NONE && j->move->to == r;
}

/* Whether there is a move that leads away from the region to which users are sent now. False for an
 * undo, which leads back to that region. */
static bool is_leaving(const struct judging *j) {
    return j->move->mover != MOVER_NONE && j->move->to != j->is->users;
}

/* Returns `deadline_ms`, limited to `most_ms` from now. The limit replaces the placeholder
 * RULING_UNDATED (a wait that hasn't begun) with a real time, and corrects a deadline that was set
 * before the clocks went back. A deadline that exceeds the limit by no more than the clocks may
 * differ is left unchanged. */
static uint64_t at_most(const struct judging *j, uint64_t deadline_ms, uint64_t most_ms) {
    uint64_t latest_ms = j->is->now_ms + most_ms;
    return deadline_ms > latest_ms + CLOCK_SPREAD_MAX_MS ? latest_ms : deadline_ms;
}

/* --- 6. An outage that Noctua's own steps may have caused doesn't count against the region --- */

static bool is_voted_down(const struct judging *j, uint32_t r) {
    return !standing_is_alive(j->is->regions[r].standing);
}

/* Whether `r` is the users' region, and a move has taken its lease or its writable database. */
static bool is_deprived(const struct judging *j, uint32_t r) {
    return r == j->is->users && j->is->is_deprived;
}

/* Whether a runbook that may restart the region's application is running. That is either
 * `before_switch` for the move's destination, or an `after` runbook while the users' region hasn't
 * yet been seen up since the users arrived there. */
static bool is_restarted(const struct judging *j, uint32_t r) {
    bool is_on_trial = r == j->is->users && j->is->last->trial_ms != 0;
    return (is_destination(j, r) && j->move->is_runbook_active) ||
           (is_on_trial && j->is->runs_after_move);
}

/* Whether Noctua's own steps may stop the application in the region now, or keep it stopped. An
 * application may stop because a runbook restarts it, or because it has lost its lease or
 * database. */
static bool may_be_stopped(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    uint64_t excused_ms = is->last->regions[r].excused_ms;
    bool is_cutting_over = is->last->allowance != ALLOW_PREPARING || j->move->is_runbook_active;
    if (is_deprived(j, r) && is_leaving(j) && is_cutting_over && !is_voted_down(j, r)) {
        return true;
    }
    /* A runbook may restart a region's application, but it is blamed for an outage only if the
     * region had been up for at least `confirm` when the outage began. If a destination was already
     * down when the runbook began, the outage counts against that destination. */
    if (standing_is_settled(is->regions[r].standing)) {
        return is_restarted(j, r) || (is_deprived(j, r) && excused_ms != 0);
    }
    /* During an undo, the runbook may have to start an application that the earlier move's runbook
     * has stopped. So if the region's outage is still blamed on Noctua's own steps, it stays so for
     * as long as the undo's runbook runs. */
    return is_deprived(j, r) && is_restarted(j, r) && excused_ms > is->now_ms;
}

/* Returns the time until which an outage of the region is blamed on Noctua's own steps, and so
 * doesn't count against the region. Returns RULING_UNDATED if that time has no limit yet, and 0 if
 * those steps aren't to blame. */
static uint64_t find_excuse_ms(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    /* Noctua's steps can't silence a region's nodes or kill the members of its replica set, so
     * these failures always count against the region. A lag says nothing about the application,
     * and every member seems to lag for a moment when writes resume after an election. */
    bool lacks_members = r == is->users && is->cannot_return && is->regions[r].gate != REASON_LAG;
    if (is->regions[r].is_silent || lacks_members) {
        return 0;
    }
    if (may_be_stopped(j, r)) {
        return RULING_UNDATED;
    }
    /* Limit how much longer an outage is blamed on Noctua's earlier steps: LONG_WAIT times
     * `confirm` if the runbook still runs or the region still lacks its lease or database, and
     * otherwise `confirm`. There is no limit while the move that has taken the lease or database
     * still leads away from the region. */
    uint64_t until_ms = is->last->regions[r].excused_ms;
    if (!is_deprived(j, r) || !is_leaving(j)) {
        bool is_disturbed = is_restarted(j, r) || is_deprived(j, r);
        until_ms = at_most(j, until_ms, (is_disturbed ? LONG_WAIT : 1) * is->confirm_ms);
    }
    return until_ms > is->now_ms && !standing_is_settled(is->regions[r].standing) ? until_ms : 0;
}

/* Whether the region has been up for `confirm`, not counting outages that Noctua has caused. If
 * current votes are missing, the move's destination and the users' region are judged by their last
 * known health. Any other region must also be voted alive now. */
static bool is_steady(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    return ruling_excuses(j->ruling, r) ||
           (standing_is_settled(region->standing) &&
            (region->is_voted_alive || is_destination(j, r) || r == j->is->users));
}

/* Returns whether the region to which users are sent is *lost*. It is lost if it is dead and
 * Noctua's own steps don't explain that, or if the MongoDB primary has left it and no member there
 * can be promoted again. A region that was lost stays lost for as long as it is voted down. */
static bool find_lost(const struct judging *j) {
    const struct situation *is = j->is;
    bool was_lost = is->last->is_lost && is->last->users == is->users;
    bool is_dead = is->regions[is->users].standing == STANDING_DEAD ||
                   (is_voted_down(j, is->users) && (is->is_confirmed_dead || was_lost));
    /* 6. After the step `switch`, the nodes no longer run the old region's checks that have
     * `standby: skip`. If the failing check was among them, a dead region then seems to have
     * recovered. So keep treating that region as unable to serve, unless the move's destination is
     * down or users can't be sent there. */
    bool may_be_dead = was_lost && is->has_lost_checks && !is_voted_down(j, j->move->to) &&
                       is->regions[j->move->to].can_get_users;
    return (is_dead && !ruling_excuses(j->ruling, is->users)) || may_be_dead || is->cannot_return;
}

/* --- notes that the rule carries from one ruling to the next --- */

/* Updates three notes about a move's request to start copies (pods, tasks or instances) in the
 * region. `due_ms` is the time by which the copies must be ready. `has_answered` says that the
 * region has been voted alive since the request. `was_dead` says that the region or its platform
 * has been dead since the request, and so may have missed it. */
static void note_copies(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    const struct region_facts *region = &is->regions[r];
    struct region_notes *notes = &j->ruling->regions[r];
    /* If the region or its platform was dead, the request to scale up may never have arrived. So
     * the deadline for scaling up is cleared when the region is back, and a later move may try
     * again. */
    bool is_dead =
        region->is_silent || region->is_platform_down || (!region->is_cold && is_voted_down(j, r));
    bool is_back = notes->was_dead && !is_dead;
    /* Nor does the deadline run on if the move has ended in time without sending that request. */
    bool is_unasked = region->was_not_raised && is->now_ms < notes->due_ms;
    if (is_leaving(j) && is_destination(j, r) && is->ready_within_ms != 0) {
        bool is_new_move = is->last->epoch != j->move->epoch;
        /* The first move to a region sets the deadline. A later automatic move renews the deadline
         * only if the region has come up in between (`has_answered`), so that repeated moves can't
         * wait for ever for a region that never starts. An ordered move always renews it. */
        if (notes->due_ms == 0 ||
            (is_new_move && (j->move->mover != MOVER_NOCTUA || notes->has_answered))) {
            notes->due_ms = is->now_ms + is->ready_within_ms;
            notes->has_answered = false;
        }
        notes->due_ms = at_most(j, notes->due_ms, is->ready_within_ms);
        /* If the step `capacity` has already ended with too few copies (pods, tasks or instances),
         * let their deadline expire now. Users whose present region can't serve them shouldn't wait
         * for copies that the platform has refused. */
        if (j->is_lost && j->move->gets_too_few && notes->due_ms > is->now_ms) {
            notes->due_ms = is->now_ms;
        }
    } else if (r == is->users || is_back || is_unasked || region->was_lowered ||
               is->now_ms > notes->due_ms + REMEMBER_MS ||
               (region->has_copies && region->is_voted_alive && !region->is_cold)) {
        notes->due_ms = 0;
    }
    notes->has_answered = notes->due_ms != 0 && (notes->has_answered || region->is_voted_alive);
    notes->was_dead = notes->due_ms != 0 && (notes->was_dead || (is_dead && is_destination(j, r)));
}

/* Remembers for an hour that a cut-over to the region was stopped by a failed step. The failure is
 * forgotten earlier if a person orders a new move to that region. */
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

/* Returns the time from which the death of the users' region is certain, or 0 if there is no doubt.
 * A region that fails many probes may be voted down for `confirm` by chance, while it still serves
 * users. A region that hasn't answered since the users arrived may still be starting, which matters
 * if the destination doesn't answer either, and no runbook explains that. If the region's nodes are
 * silent too, there is no doubt. */
static uint64_t find_certain_ms(const struct judging *j) {
    const struct situation *is = j->is;
    bool may_start = j->ruling->trial_ms != 0 && is_leaving(j) && is_voted_down(j, j->move->to) &&
                     !ruling_excuses(j->ruling, j->move->to);
    if (!j->is_lost || !(is->had_errors || may_start) || is->regions[is->users].is_silent) {
        return 0;
    }
    uint64_t certain_ms = is->last->certain_ms != 0 ? is->last->certain_ms : RULING_UNDATED;
    return at_most(j, certain_ms, CHANCE_MS);
}

/* --- 7. Two limits keep moves from repeating endlessly (state_apply enforces them) --- */

/* Returns the new value of `trial_ms`, which is nonzero from the users' arrival in a region until
 * that region is seen up. While the value is nonzero, a move out of that region is exempt from
 * `cooldown` and `max_moves`. Votes from just after the arrival may rest on earlier probes, so a
 * vote of "alive" counts only once the checks have had time to notice a failure (`notice_ms`). */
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

/* Sets `retry_ms`, the earliest time for another cut-over, if two cut-overs in the last hour have
 * ended without moving the users. The wait begins when the users' region counts as dead, and is
 * cancelled if the region recovers. It lasts three times `confirm`, so the region is down for four
 * times `confirm` in all. If the region stayed dead through an earlier wait and then recovered
 * after all (`has_come_back`), the wait lasts six times `confirm` instead, until users move. */
static void note_backoff(const struct judging *j) {
    const struct situation *is = j->is;
    const struct ruling *last = is->last;
    if (!is->was_fruitless) {
        return;
    }
    bool have_moved = last->epoch != 0 && last->users != is->users;
    bool has_come_back = !j->is_lost && last->retry_ms != 0 && is->now_ms >= last->retry_ms;
    j->ruling->has_come_back = !have_moved && (last->has_come_back || has_come_back);
    uint64_t wait_ms = (j->ruling->has_come_back ? 2 : 1) * (LONG_WAIT - 1) * is->confirm_ms;
    uint64_t retry_ms = at_most(j, last->retry_ms != 0 ? last->retry_ms : RULING_UNDATED, wait_ms);
    j->ruling->retry_ms = j->is_lost ? retry_ms : 0;
}

/* After two cut-overs that moved no users, a region that has come back from an outage must stay up
 * longer than usual before it becomes a new destination. It must be up for `confirm`, and then for
 * the time that the checks need to notice a new failure (`notice_ms`, which also includes the time
 * for users to follow the latch, if the move has written it). Otherwise a region that always dies
 * again after being up for little more than `confirm` would be tried again and again. This function
 * sets `doubted_ms` to the end of that wait. */
static void note_doubt(const struct judging *j, uint32_t r) {
    struct region_notes *notes = &j->ruling->regions[r];
    uint64_t until_ms = j->is->was_fruitless && j->is->regions[r].standing == STANDING_RETURNED
                            ? RULING_UNDATED
                            : at_most(j, notes->doubted_ms, j->is->notice_ms);
    notes->doubted_ms = until_ms > j->is->now_ms ? until_ms : 0;
}

/* --- 2. The possible destinations are ranked --- */

static bool has_copies(const struct judging *j, uint32_t r) {
    return j->is->regions[r].has_copies || (is_destination(j, r) && j->move->has_all_copies);
}

/* Whether the time for the region's copies (pods, tasks or instances) to start has run out; that
 * time is `ready_within`. Returns false while the step `capacity` of a person's or a schedule's
 * move still waits for those copies, because that step has its own timeout, which stops a
 * switchover. */
static bool is_overdue(const struct judging *j, uint32_t r) {
    uint64_t due_ms = j->ruling->regions[r].due_ms;
    bool stops_itself =
        is_destination(j, r) && j->move->mover != MOVER_NOCTUA && !j->move->has_waited;
    return due_ms != 0 && j->is->now_ms >= due_ms && !stops_itself;
}

static bool lacks_copies(const struct judging *j, uint32_t r) {
    return is_overdue(j, r) && !has_copies(j, r);
}

/* Whether a step of a cut-over to the region has failed, in the open move or within the hour. */
static bool has_failed(const struct judging *j, uint32_t r) {
    return j->ruling->regions[r].failed_ms != 0 || (is_destination(j, r) && j->move->has_failed);
}

/* Whether the region is a cold standby (scaled to zero) that still has time to start, or hasn't yet
 * been asked to start. */
static bool is_starting(const struct judging *j, uint32_t r) {
    return j->is->regions[r].is_cold && !is_overdue(j, r);
}

/* Whether users whose present region can't serve them may be sent to this cold standby, although it
 * hasn't passed its checks within `ready_within`. That is worth trying, because some checks pass
 * only in the active region. There are two exceptions:
 *
 * The users' present region hasn't been seen up since they arrived there (`trial_ms`). They must
 * not be sent on from one untested region to the next.
 *
 * The standby is the open move's destination, was voted alive after it was scaled up, and is down
 * now, so it has really died. A standby that was alive only during an earlier move may have been
 * scaled down since, so it gets another try. After two fruitless cut-overs it doesn't, or a standby
 * that keeps dying would be tried for ever. */
static bool is_last_resort(const struct judging *j, uint32_t r) {
    bool has_died =
        j->ruling->regions[r].has_answered && (is_destination(j, r) || j->is->was_fruitless);
    return j->is_lost && j->is->regions[r].is_cold && is_overdue(j, r) && is_voted_down(j, r) &&
           !has_died && j->ruling->trial_ms == 0;
}

/* Returns the rank of region `r` as a destination; a lower number is better. Each flaw in the list
 * is one bit of the rank, so a flaw outweighs all the flaws that are listed after it. */
static uint32_t rank_of(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    const bool flaws[] = {
        r != j->is->approved,
        /* If Noctua needs a person's permission to change the move's destination, prefer to keep
         * the present destination, so that users don't have to wait for that person. */
        j->move->needs_permission && !is_destination(j, r),
        !region->can_get_users,
        is_last_resort(j, r) || (region->is_cold && region->is_silent),
        /* A failed step doesn't lower the rank of the open move's destination, because a runbook
         * often fails only because the old region is dead. */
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

/* Returns the reason to report for a region that isn't known to have been up for `confirm`
 * (is_steady is false), such as that it is down, has only just come back, or is still starting. */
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

/* --- 3. What a destination must offer depends on whether users are still served --- */

/* Whether region `r` fails far fewer probes than the region to which users are sent now. Once a
 * cut-over to `r` has begun, it is enough that `r` fails no more of them. Measured rates vary by
 * chance, and an undo would interrupt the users again only to leave them in the worse region. */
static bool is_clearly_better(const struct judging *j, uint32_t r) {
    bool has_begun = is_destination(j, r) && j->move->has_cut_over;
    uint32_t factor = has_begun ? 1 : ERRORS_BETTER_FACTOR;
    return j->is->regions[r].errors_percent * factor <= j->is->regions[j->is->users].errors_percent;
}

/* Whether region `r` fails too many probes to be the destination. Its error rate must be clearly
 * below that of the region that users reach now in two cases: `r` is sick (it fails many probes),
 * or the users' region is sick and `r` isn't already the move's destination. */
static bool has_too_many_errors(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    bool must_compare = is->regions[r].standing == STANDING_SICK ||
                        (is->regions[is->users].standing == STANDING_SICK && !is_destination(j, r));
    return must_compare && !is_clearly_better(j, r);
}

/* Returns every reason why the region can't be the destination, as a mask of REASON_BIT values. */
static uint32_t find_lacks(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    const struct region_facts *region = &is->regions[r];
    bool is_new_try = !is_destination(j, r);
    bool is_undo = is_destination(j, is->users);
    bool has_retried = j->ruling->retry_ms != 0 && is->fruitless_ms > j->ruling->retry_ms;
    bool waits_for_dns = j->ruling->has_come_back || has_retried;
    /* Here `confirm` counts towards CHANCE_MS, because a needless undo costs users much time. */
    bool may_be_alive = is->now_ms + is->confirm_ms < j->ruling->certain_ms && !is->cannot_return;
    bool is_accepted = !is_new_try && (j->ruling->waived & REASON_BIT(why_unsteady(j, r))) != 0;
    bool is_ready = (is_steady(j, r) || is_accepted) && has_copies(j, r);
    bool is_up = is_steady(j, r) || is_starting(j, r) || is_last_resort(j, r);
    bool serves = !j->is_lost || (is->cannot_return && is->works_from_afar &&
                                  !is_voted_down(j, is->users) && !is->has_lost_checks);
    const struct {
        enum reason reason;
        bool holds;
    } rows[] = {
        {region->gate, region->gate != REASON_NONE},
        {why_unsteady(j, r), !is_up},
        {REASON_DOUBTED, is_new_try && j->ruling->regions[r].doubted_ms != 0},
        {REASON_FRUITLESS, is_new_try && j->move->mover != MOVER_NONE && is->is_bounded},
        /* While DNS can't be changed, a cut-over helps only the users behind load balancers that
         * poll the nodes, and harms the others each time that their region recovers. So require DNS
         * if, since the wait in note_backoff ended, that region has recovered or two more cut-overs
         * were fruitless. The second case stops endless tries of a destination that flaps. */
        {REASON_NO_DNS, !region->can_get_users && is_new_try && waits_for_dns},
        /* The remaining rows apply while the users' present region can still serve them: don't
         * disturb the users for the sake of a region that can't serve them better. REASON_FAILED
         * also applies during an undo, so that the undo isn't replaced by a move to a region where
         * a step has failed. It applies too while the users' region may only look dead. */
        {REASON_NO_DNS, !j->is_lost && !region->can_get_users && is->has_parts},
        {REASON_FEW_COPIES, serves && lacks_copies(j, r)},
        {REASON_ERRORS, !j->is_lost && has_too_many_errors(j, r)},
        {REASON_FAILED, (!j->is_lost || is_undo || may_be_alive) && has_failed(j, r)},
        {REASON_NOT_READY, !j->is_lost && is->is_deprived && !is_ready},
        {REASON_SET_BEHIND, !j->is_lost && is->is_set_behind && !j->move->has_promoted},
        {REASON_SET_BEHIND, !j->is_lost && region->is_far_behind},
        {REASON_UNSIGNED, !j->is_lost && is->cannot_sign},
    };
    uint32_t lacks = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        lacks |= rows[i].holds ? REASON_BIT(rows[i].reason) : 0;
    }
    return lacks;
}

/* Returns the first reason, in the order of reasons.def, that rules the region out, or REASON_NONE.
 * For the destination of a switchover, the reasons that the person accepted when ordering the
 * switchover (`waived`) are ignored. */
static enum reason lack_of(const struct judging *j, uint32_t r) {
    uint32_t lacks = find_lacks(j, r) & ~(is_destination(j, r) ? j->ruling->waived : 0);
    return lacks == 0 ? REASON_NONE : (enum reason)__builtin_ctz(lacks);
}

/* Returns the best region to move to, or NONE_INDEX if no region qualifies. Fills `lacks` with the
 * reason why each region that was considered is ruled out. The spec's order breaks ties. */
static uint32_t choose(const struct judging *j, enum reason lacks[REGION_MAX]) {
    uint32_t best = NONE_INDEX;
    bool has_one_candidate =
        j->move->mover == MOVER_ORDER && !(j->is_lost && j->move->has_left_dead_region);
    memset(lacks, 0, REGION_MAX * sizeof lacks[0]);
    for (uint32_t i = 0; i < j->is->order_count; i++) {
        uint32_t r = j->is->order[i];
        if (r == j->is->users || (has_one_candidate && r != j->move->ordered)) {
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

/* Allows all remaining steps, unless the runbook `before_switch` has yet to end. In that case
 * `switch` and the DNS changes wait for a later ruling, which knows whether the runbook has
 * failed. */
static void allow_rest(const struct judging *j) {
    if (j->move->awaits_runbook) {
        allow(j, ALLOW_CUT_OVER, REASON_RUNBOOK);
    } else {
        allow(j, ALLOW_ALL, REASON_NONE);
    }
}

/* Decides how far the move may go while the region to which users are sent can still serve them.
 * That region keeps its lease and its database until the destination is ready. */
static void allow_from_answering(const struct judging *j) {
    uint32_t to = j->move->to;
    assert(is_leaving(j) && !j->is_lost);
    bool needs_dns = j->is->has_parts && (j->ruling->waived & REASON_BIT(REASON_NO_DNS)) == 0;
    bool is_unread = j->is->is_set_unread || (needs_dns && j->is->is_dns_unread) ||
                     !j->is->regions[to].is_voted_alive;
    /* A cold standby that has just been scaled up from zero has had too few probes to be rated as
     * unhealthy. So if the users' region has been failing many probes, an automatic move waits
     * until the standby's error rate is far below that of the users' region. Until
     * `ready_within` is over, the margin is twice the usual one, because a rate from few probes
     * often dips below a limit by chance. */
    const struct region_facts *there = &j->is->regions[to];
    uint32_t factor = is_starting(j, to) ? NEWLY_BETTER_FACTOR : ERRORS_BETTER_FACTOR;
    bool may_be_sick = j->move->mover == MOVER_NOCTUA && there->is_cold && j->is->had_errors &&
                       there->errors_percent * factor > j->is->regions[j->is->users].errors_percent;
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

/* Decides how far the move may go when the old region, to which users are still sent, is dead or
 * can't get its MongoDB primary back. If the service has a database to promote, the cut-over begins
 * at once, without waiting for the destination. If the service has only a lease, the old region
 * keeps the lease until the destination is ready for the switch, in case the old region recovers.
 * An old region that was already failing many probes may have been voted down by chance, so while
 * its death is uncertain, it likewise keeps its lease and its database, and no last resort is
 * tried. */
static void allow_from_lost(const struct judging *j) {
    uint32_t to = j->move->to;
    bool is_uncertain = j->is->now_ms < j->ruling->certain_ms && !j->is->is_deprived;
    bool may_be_alive = is_uncertain && j->is->has_parts;
    enum allowance meanwhile = j->is->promotes && !may_be_alive ? ALLOW_CUT_OVER : ALLOW_PREPARING;
    if (is_voted_down(j, to) && (is_uncertain || !is_last_resort(j, to))) {
        allow(j, meanwhile,
              ruling_excuses(j->ruling, to) ? REASON_RESTARTING : why_unsteady(j, to));
    } else if (!j->move->has_waited && !is_overdue(j, to)) {
        allow(j, meanwhile, REASON_COPIES);
    } else if (may_be_alive && !j->is->regions[to].can_get_users) {
        allow(j, meanwhile, REASON_NO_DNS);
    } else if (may_be_alive && lacks_copies(j, to)) {
        allow(j, meanwhile, REASON_FEW_COPIES);
    } else {
        allow_rest(j);
    }
}

/* --- people's moves --- */

/* Decides how far a move may go that Noctua never replaces, such as a person's failover. The person
 * may know of a danger that no check sees, so the move waits only for the destination to scale up,
 * and for a destination that is down to recover. While the destination is down, the steps before
 * `switch` may still run if the users' present region is dead, or if the destination is a cold
 * standby that is still starting, because those steps may bring the destination up. */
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

/* Returns the reasons that must not hold up a person's switchover, as a mask of REASON_BIT values.
 * They stand for the gates that the person has skipped, and for the warnings that the preview has
 * shown. The mask is computed for the first ruling about the move, and kept afterwards. */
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

/* --- 1. Leaving the users' region needs a reason --- */

/* Whether a person has paused an automatic failover that has taken only the lease from the users'
 * region. That person doubts the failure, so the failover is given up. Otherwise no region would
 * hold the lease for as long as the pause lasts. */
static bool is_paused_without_lease(const struct judging *j) {
    return j->move->is_paused && j->move->mover == MOVER_NOCTUA && is_leaving(j) &&
           j->is->is_deprived && !j->move->has_promoted && !j->move->has_switched;
}

/* Whether there is still a reason to leave the users' region. An ordered switchover is a reason in
 * itself. A failure stops being a reason only if that region is healthy again and still has its
 * lease and database, and the cut-over hasn't begun. */
static bool has_reason(const struct judging *j) {
    const struct situation *is = j->is;
    if (j->move->has_lapsed || is_paused_without_lease(j)) {
        return false;
    }
    if (!is_leaving(j)) {
        /* The move leads to the region to which users are already sent, as an undo does. There is a
         * reason to go elsewhere only if that region is dead or can't get its MongoDB primary back,
         * and only before the move has switched. */
        return j->is_lost && !j->move->has_switched;
    }
    bool is_whole = !is->is_deprived && !j->move->has_cut_over;
    return j->move->mover == MOVER_ORDER || is->regions[is->users].standing != STANDING_WELL ||
           !is_whole;
}

/* --- 5. The open move is replaced if the rule chooses another region --- */

/* Returns how long the region that the rule chooses must differ from the open move's destination
 * before the move is replaced. The wait keeps a brief disturbance from turning a move around. */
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
    bool may_recover = is->regions[j->move->to].standing == STANDING_RETURNED;
    return may_recover ? LONG_WAIT * is->confirm_ms : is->confirm_ms;
}

/* Returns the reason why the rule no longer chooses the open move's destination. `lack` is what
 * rules that destination out, or REASON_NONE. */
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

/* Called when the rule chooses another region than the open move's destination. Records since when
 * the two have differed, when the leader is to replace the move with a TURN entry, and whether that
 * is due. */
static void plan_turn(const struct judging *j) {
    const struct situation *is = j->is;
    struct ruling *ruling = j->ruling;
    assert(ruling->to != j->move->to);
    bool goes_on = is->last->epoch == ruling->epoch && is->last->differs_ms != 0;
    ruling->differs_ms = goes_on ? at_most(j, is->last->differs_ms, 0) : is->now_ms;
    ruling->turn_ms = ruling->differs_ms + find_patience_ms(j);
    /* A DNS change that got no reply may still have taken effect, and an undo would then leave
     * users in a region without the service. So wait until the name servers would show the
     * change. */
    if (ruling->reason == REASON_NO_DNS &&
        ruling->differs_ms + j->move->may_arrive_ms > ruling->turn_ms) {
        ruling->turn_ms = ruling->differs_ms + j->move->may_arrive_ms;
    }
    /* 4. An undo would give the lease and the database back to the region to which users are still
     * sent. That is impossible while the region is down and its nodes are silent too, and useless
     * while no user can get there. So postpone the undo, unless a person's pause has caused it. */
    bool is_gone = is->regions[is->users].is_silent || is->is_deserted;
    if (ruling->to == is->users && is->is_deprived && is_gone && is_voted_down(j, is->users) &&
        ruling->reason != REASON_PAUSED) {
        ruling->turn_ms = RULING_UNDATED;
    }
    bool was_due = goes_on && is->last->is_turn_due && is->last->turn_ms == ruling->turn_ms;
    ruling->is_turn_due = was_due || is->now_ms >= ruling->turn_ms;
    if (ruling->is_turn_due && j->move->has_failed && ruling->regions[j->move->to].failed_ms == 0) {
        ruling->regions[j->move->to].failed_ms = is->now_ms;
    }
}

/* Whether to begin the open move again, because its runbook has left a watched database read-only.
 * The cause may have passed, and users whose region is lost have no other hope. */
static bool is_worth_repeating(const struct judging *j) {
    return j->move->may_repeat && j->move->mover == MOVER_NOCTUA && is_leaving(j) && j->is_lost &&
           j->is->now_ms >= j->ruling->certain_ms && !j->is->was_fruitless &&
           find_lacks(j, j->move->to) == REASON_BIT(REASON_FAILED);
}

/* --- the rule; 4. With no reason to move, or no destination, the users' region is chosen --- */

/* Fills in the ruling about the open move: where the service should be, how far the move may go
 * now, and, if the move leads to the wrong region, when it is to be ended, undone or redirected. */
static void judge_move(const struct judging *j) {
    const struct move_facts *move = j->move;
    struct ruling *ruling = j->ruling;
    enum reason lacks[REGION_MAX] = {REASON_NONE};
    assert(move->mover != MOVER_NONE);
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

    if (ruling->to == j->is->users && is_worth_repeating(j)) {
        ruling->to = move->to;
        ruling->is_turn_due = true;
        allow(j, ALLOW_PREPARING, REASON_FAILED);
    } else if (ruling->to != move->to) {
        /* The move leads to a region that the rule no longer chooses, so it may take only steps
         * that users don't notice. But if it has already switched, and its only trouble is that DNS
         * can't be changed, it keeps trying to change the records until it is undone or
         * redirected. */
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

/* Starts a new ruling: copies the notes of the last ruling, and updates them from the situation.
 * Returns the context for judging the move. */
static struct judging begin_judging(const struct situation *is, struct ruling *ruling) {
    struct judging j = {.is = is, .move = &is->move, .ruling = ruling};
    assert(ruling != is->last); /* the last ruling is read while the new one is written */
    assert(is->order_count <= REGION_MAX);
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
    ruling->trial_ms = find_trial_ms(&j);
    ruling->certain_ms = find_certain_ms(&j);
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

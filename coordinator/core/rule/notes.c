/* The first part of the rule for moves (rule.c): it brings the notes of the last ruling up to date,
 * and says how well the users' region serves. The tables then only read the notes. */
#include <assert.h>
#include <string.h>

#include "core/ruling_fields.h"
#include "judging.h"

/* How long the rule remembers, as a flaw of a possible destination, that a step failed in that
 * region, or that the region's copies (pods, tasks or instances) didn't start in time. */
#define REMEMBER_MS UINT64_C(3600000)
/* A region that fails many probes may be voted down by chance while it still serves users. If it
 * counts as dead for this long, the rule takes its death as certain. */
#define CHANCE_MS UINT64_C(30000)
#define LOSS_MARGIN_MS 1000 /* see find_loss_ms */

/* Whether no ruling has judged the open move yet. */
static bool is_new_move(const struct situation *is) {
    return is->last->epoch != is->move.epoch;
}

/* Whether a move has sent the users to another region since the last ruling. */
static bool have_users_moved(const struct situation *is) {
    return is->last->epoch != 0 && is->last->users != is->users;
}

/* --- An outage that Noctua's own steps may have caused doesn't count against the region --- */

/* Whether `r` is the users' region, and a move has taken its lease or its writable database. */
static bool is_deprived(const struct situation *is, uint32_t r) {
    return r == is->users && is->is_deprived;
}

/* Whether a runbook that may restart the region's application is running. That is either
 * `before_switch` for the move's destination, or an `after` runbook while the users' region hasn't
 * yet been seen up since the users arrived there. */
static bool is_restarted(const struct situation *is, uint32_t r) {
    if (is_destination(is, r) && is->move.is_runbook_active) {
        return true;
    }
    bool is_on_trial = r == is->users && is->last->trial_ms != 0;
    return is_on_trial && is->runs_after_move;
}

/* Whether Noctua's own steps may stop the application in the region now, or keep it stopped. An
 * application may stop because a runbook restarts it, or because it has lost its lease or
 * database. */
static bool may_be_stopped(const struct situation *is, uint32_t r) {
    uint64_t excused_ms = is->last->regions[r].excused_ms;
    bool is_cutting_over = is->last->allowance != ALLOW_PREPARING || is->move.is_runbook_active;
    bool is_being_left = is_deprived(is, r) && is_leaving(is) && is_cutting_over;
    bool answers = !is_voted_down(is, r) || (is->url_works && !is->last->is_lost);
    if (is_being_left && answers) {
        return true;
    }
    /* A promotion may take many minutes, and checks that query the database fail meanwhile. */
    if (is_destination(is, r) && is->move.is_runbook_active && is->regions[r].is_changing) {
        return true;
    }
    /* A runbook may restart a region's application, but it is blamed for an outage only if the
     * region had been up for at least `confirm` when the outage began. If a destination was already
     * down when the runbook began, the outage counts against that destination. */
    if (standing_is_settled(is->regions[r].standing)) {
        return is_restarted(is, r) || (is_deprived(is, r) && excused_ms != 0);
    }
    /* During an undo, the runbook may have to start an application that the earlier move's runbook
     * has stopped. So if the region's outage is still blamed on Noctua's own steps, it stays so for
     * as long as the undo's runbook runs. */
    return is_deprived(is, r) && is_restarted(is, r) && excused_ms > is->now_ms;
}

/* Returns the time until which an outage of the region is blamed on Noctua's own steps, and so
 * doesn't count against the region. Returns RULING_UNDATED if that time has no limit yet, and 0 if
 * those steps aren't to blame. */
static uint64_t find_excuse_ms(const struct situation *is, uint32_t r) {
    /* Noctua's steps can't silence a region's nodes or kill the members of its replica set, so
     * these failures always count against the region. A lag says nothing about the application,
     * and every member seems to lag for a moment when writes resume after an election. */
    bool lacks_members = r == is->users && is->cannot_return && is->regions[r].gate != REASON_LAG;
    if (is->regions[r].is_silent || lacks_members) {
        return 0;
    }
    if (may_be_stopped(is, r)) {
        return RULING_UNDATED;
    }
    /* The region can't recover before Noctua's own steps have promoted its database. */
    if (is->regions[r].awaits_promotion) {
        return RULING_UNDATED;
    }
    if (standing_is_settled(is->regions[r].standing)) {
        return 0;
    }
    /* Limit how much longer an outage is blamed on Noctua's earlier steps: LONG_WAIT times
     * `confirm` if the runbook still runs or the region still lacks its lease or database, and
     * otherwise `confirm`. There is no limit while the move that has taken the lease or database
     * still leads away from the region. */
    uint64_t until_ms = is->last->regions[r].excused_ms;
    if (!is_deprived(is, r) || !is_leaving(is)) {
        bool is_disturbed = is_restarted(is, r) || is_deprived(is, r);
        until_ms = at_most(is, until_ms, (is_disturbed ? LONG_WAIT : 1) * is->confirm_ms);
    }
    /* A region that has come back in time needs `confirm` more to count as steady by itself. It
     * keeps its excuse until then, but not for a second outage. */
    bool is_back = is->regions[r].standing == STANDING_RETURNED;
    return until_ms > is->now_ms || is_back ? until_ms : 0;
}

/* Returns the new value of `was_down_to_promote`. */
static bool find_was_down_to_promote(const struct situation *is, const struct ruling *notes) {
    uint32_t to = is->move.to;
    bool is_down_now =
        is->move.is_runbook_active && is->regions[to].is_changing && is_voted_down(is, to);
    return is_leaving(is) && (is_down_now || notes->was_down_to_promote);
}

/* --- How well the users' region serves --- */

/* After the step `switch`, the nodes no longer run the old region's checks that have
 * `standby: skip`. If the failing check was among them, a dead region then seems to have recovered.
 * Such a recovery doesn't count, unless the move's destination is down or users can't be sent
 * there. */
static bool is_recovery_unproven(const struct situation *is) {
    uint32_t to = is->move.to;
    return is->has_lost_checks && !is_voted_down(is, to) && is->regions[to].can_get_users;
}

/* Returns whether the users' region is *lost*. It is lost if it is dead and Noctua's own steps
 * don't explain that, or if the primary has left it and no database there can be promoted again. A
 * region that was lost stays lost for as long as it is voted down.
 *
 * A working `public_url` outweighs the votes, because it shows that users may have something to
 * lose. That isn't so in a lost region whose lease or database a move has taken already. */
static bool find_lost(const struct situation *is, const struct ruling *notes) {
    bool was_lost = is->last->is_lost && is->last->users == is->users;
    if (is->cannot_return || (was_lost && is_recovery_unproven(is))) {
        return true;
    }
    if (!is_voted_down(is, is->users) || is_excused(notes, is->users)) {
        return false;
    }
    if (is->url_works && !(was_lost && is->is_deprived)) {
        return false;
    }
    return is->regions[is->users].standing == STANDING_DEAD || is->is_confirmed_dead || was_lost;
}

/* Returns the time from which the death of the users' region is certain, or 0 if there is no doubt.
 * A region that fails many probes may be voted down for `confirm` by chance, while it still serves
 * users. A region that hasn't answered since the users arrived may still be starting, which matters
 * if the destination doesn't answer either, and no runbook explains that. If the region's nodes are
 * silent too, there is no doubt. */
static uint64_t find_certain_ms(const struct situation *is, const struct ruling *notes) {
    if (!notes->is_lost || is->regions[is->users].is_silent) {
        return 0;
    }
    bool is_destination_down =
        is_leaving(is) && is_voted_down(is, is->move.to) && !is_excused(notes, is->move.to);
    bool may_start = notes->trial_ms != 0 && is_destination_down;
    if (!is->had_errors && !may_start) {
        return 0;
    }
    uint64_t certain_ms = is->last->certain_ms != 0 ? is->last->certain_ms : RULING_UNDATED;
    return at_most(is, certain_ms, CHANCE_MS);
}

/* Returns the new value of `fell_with_users`. A region that was dead already has another cause for
 * its outage, so a promotion there would lose writes and serve nobody. */
static bool find_fell_with_users(const struct situation *is, uint32_t r) {
    const struct region_facts *region = &is->regions[r];
    if (r == is->users || !is_voted_down(is, r) || have_users_moved(is)) {
        return false;
    }
    bool falls_now = region->needs_primary && region->standing == STANDING_FAILING &&
                     is_voted_down(is, is->users);
    return falls_now || is->last->regions[r].fell_with_users;
}

enum serving find_serving(const struct situation *is, const struct ruling *notes) {
    if (!notes->is_lost) {
        return ANSWERS;
    }
    if (is->cannot_return) {
        bool passes_all_checks = !is_voted_down(is, is->users) && !is->has_lost_checks;
        return is->works_from_afar && passes_all_checks ? SERVES_FROM_AFAR : IS_GONE;
    }
    return is->now_ms < notes->certain_ms ? SEEMS_DEAD : IS_GONE;
}

/* --- Copies that a move has asked for, and steps that have failed --- */

/* Whether a request to scale the region up may not arrive, because the region or its platform is
 * down. */
static bool may_miss_requests(const struct situation *is, uint32_t r) {
    const struct region_facts *region = &is->regions[r];
    if (region->is_silent || region->is_platform_down) {
        return true;
    }
    return !region->is_cold && is_voted_down(is, r);
}

/* Sets the time by which the copies of the open move's destination must be ready. */
static void set_copies_deadline(const struct situation *is, bool is_lost,
                                struct region_notes *notes) {
    /* The first move to a region sets the deadline. A later automatic move renews the deadline only
     * if the region has come up in between (`has_answered`), so that repeated moves can't wait for
     * ever for a region that never starts. An ordered move always renews it. */
    bool may_renew = is->move.mover != MOVER_NOCTUA || notes->has_answered;
    if (notes->due_ms == 0 || (is_new_move(is) && may_renew)) {
        notes->due_ms = is->now_ms + is->ready_within_ms;
        notes->has_answered = false;
    }
    notes->due_ms = at_most(is, notes->due_ms, is->ready_within_ms);
    /* If the step `capacity` has already ended with too few copies, let their deadline expire now.
     * Users whose present region can't serve them shouldn't wait for copies that the platform has
     * refused. */
    if (is_lost && is->move.gets_too_few && notes->due_ms > is->now_ms) {
        notes->due_ms = is->now_ms;
    }
}

/* Whether to forget the deadline that an earlier move has set for the region's copies. */
static bool is_copies_deadline_void(const struct situation *is, uint32_t r,
                                    const struct region_notes *notes) {
    const struct region_facts *region = &is->regions[r];
    if (r == is->users || region->was_lowered || is->now_ms > notes->due_ms + REMEMBER_MS) {
        return true;
    }
    /* If the region or its platform was dead, the request to scale up may never have arrived. So a
     * later move may try again when the region is back. */
    bool is_back = notes->was_dead && !may_miss_requests(is, r);
    /* Nor does the deadline run on if the move has ended in time without sending that request. */
    bool is_unasked = region->was_not_raised && is->now_ms < notes->due_ms;
    bool has_started = region->has_copies && region->is_voted_alive && !region->is_cold;
    return is_back || is_unasked || has_started;
}

/* Updates three notes about a move's request to start copies in the region. `due_ms` is the time by
 * which the copies must be ready. `has_answered` says that the region has been voted alive since
 * the request. `was_dead` says that the region or its platform has been dead since the request, and
 * so may have missed it. */
static void note_copies(const struct situation *is, uint32_t r, bool is_lost,
                        struct region_notes *notes) {
    if (is_leaving(is) && is_destination(is, r) && is->ready_within_ms != 0) {
        set_copies_deadline(is, is_lost, notes);
    } else if (is_copies_deadline_void(is, r, notes)) {
        notes->due_ms = 0;
    }
    if (notes->due_ms == 0) {
        notes->has_answered = notes->was_dead = false;
        return;
    }
    if (is->regions[r].is_voted_alive) {
        notes->has_answered = true;
    }
    if (is_destination(is, r) && may_miss_requests(is, r)) {
        notes->was_dead = true;
    }
}

/* Remembers for an hour that a cut-over to the region was stopped by a failed step. The failure is
 * forgotten earlier if a person orders a new move to that region. */
static void note_failure(const struct situation *is, uint32_t r, struct region_notes *notes) {
    bool is_ordered_again = is_destination(is, r) && is->move.is_by_person && is_new_move(is);
    if (r == is->stopped_at) {
        notes->failed_ms = is->now_ms;
    } else if (is_ordered_again || is->now_ms > notes->failed_ms + REMEMBER_MS) {
        notes->failed_ms = 0;
    }
}

/* --- Two limits keep moves from repeating endlessly (state_apply enforces them) --- */

/* Returns the new value of `trial_ms`, which is nonzero from the users' arrival in a region until
 * that region is seen up. While the value is nonzero, a move out of that region is exempt from
 * `cooldown` and `max_moves`. Votes from just after the arrival may rest on earlier probes, so a
 * vote of "alive" counts only once the checks have had time to notice a failure (`notice_ms`). */
static uint64_t find_trial_ms(const struct situation *is) {
    uint64_t until_ms = have_users_moved(is) ? RULING_UNDATED : is->last->trial_ms;
    if (until_ms != 0 && is->move.is_arriving) {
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
static void note_backoff(const struct situation *is, struct ruling *notes) {
    const struct ruling *last = is->last;
    notes->has_come_back = false;
    notes->retry_ms = 0;
    if (!is->was_fruitless) {
        return;
    }
    bool recovers_late = !notes->is_lost && last->retry_ms != 0 && is->now_ms >= last->retry_ms;
    notes->has_come_back = !have_users_moved(is) && (last->has_come_back || recovers_late);
    if (notes->is_lost) {
        uint64_t wait_ms = (notes->has_come_back ? 2 : 1) * (LONG_WAIT - 1) * is->confirm_ms;
        uint64_t retry_ms = last->retry_ms != 0 ? last->retry_ms : RULING_UNDATED;
        notes->retry_ms = at_most(is, retry_ms, wait_ms);
    }
}

/* After two cut-overs that moved no users, a region that has come back from an outage must stay up
 * longer than usual before it becomes a new destination. It must be up for `confirm`, and then for
 * the time that the checks need to notice a new failure (`notice_ms`, which also includes the time
 * for users to follow the latch, if the move has written it). Otherwise a region that always dies
 * again after being up for little more than `confirm` would be tried again and again. This function
 * sets `doubted_ms` to the end of that wait. */
static void note_doubt(const struct situation *is, uint32_t r, struct region_notes *notes) {
    uint64_t until_ms = at_most(is, notes->doubted_ms, is->notice_ms);
    if (is->was_fruitless && is->regions[r].standing == STANDING_RETURNED) {
        until_ms = RULING_UNDATED;
    }
    notes->doubted_ms = until_ms > is->now_ms ? until_ms : 0;
}

/* --- What the move may lose --- */

/* Returns the new value of `may_have_unseen_writes`. Once the runbook has begun, it may itself have
 * stopped the database. */
static bool find_may_have_unseen_writes(const struct situation *is, const struct ruling *notes) {
    bool is_noticed = is->url_outlives_database && !is->move.has_run;
    return is_noticed || (notes->may_have_unseen_writes && !is->url_works);
}

/* Returns the new value of `loss_ms`. A lease has stopped the writers when the runbook begins.
 * Without a lease, the loss may grow for as long as the old primary is left, and after the runbook
 * no lag measures it any more. Nor does a lag measure the writes of a primary that is cut off. */
static uint64_t find_loss_ms(const struct situation *is, const struct ruling *notes) {
    const struct move_facts *move = &is->move;
    uint64_t noted_ms = notes->loss_ms;
    if (notes->may_have_unseen_writes && move->to != is->users) {
        return RULING_LOSS_UNKNOWN;
    }
    if (!move->has_run) {
        return noted_ms;
    }
    if (move->keeps_other_primary && !is->has_lease) {
        return RULING_LOSS_UNKNOWN;
    }
    if (noted_ms == 0) {
        return move->loss_ms == 0 ? 1 : move->loss_ms;
    }
    if (move->other_primaries == 0 || is->has_lease || move->loss_ms <= noted_ms) {
        return noted_ms;
    }
    /* The margin keeps a growing loss from causing a new ruling in every round. */
    uint64_t ms = move->loss_ms + LOSS_MARGIN_MS;
    return ms < RULING_LOSS_UNKNOWN ? ms : RULING_LOSS_UNKNOWN;
}

/* --- All notes, each after those that it depends on --- */

/* Copies the fields of the last ruling that still hold, by the column LASTS of ruling_fields.def. A
 * region that the service may no longer use loses its notes. */
static void carry_notes(const struct situation *is, struct ruling *ret) {
    *ret = *is->last;
    memset(ret->regions, 0, sizeof ret->regions);
    for (uint32_t i = 0; i < is->order_count; i++) {
        ret->regions[is->order[i]] = is->last->regions[is->order[i]];
    }
    ruling_forget(ret, LASTS_ONE_RULING);
    if (is_new_move(is)) {
        ruling_forget(ret, LASTS_MOVE);
    }
    if (!is_voted_down(is, is->users) || have_users_moved(is)) {
        ruling_forget(ret, LASTS_OUTAGE);
    }
}

void notes_update(const struct situation *is, struct ruling *ret) {
    assert(is->order_count <= REGION_MAX);
    carry_notes(is, ret);
    for (uint32_t i = 0; i < is->order_count; i++) {
        uint32_t r = is->order[i];
        ret->regions[r].excused_ms = find_excuse_ms(is, r);
    }
    ret->is_lost = find_lost(is, ret);
    for (uint32_t i = 0; i < is->order_count; i++) {
        uint32_t r = is->order[i];
        note_copies(is, r, ret->is_lost, &ret->regions[r]);
        note_failure(is, r, &ret->regions[r]);
        note_doubt(is, r, &ret->regions[r]);
        ret->regions[r].fell_with_users = find_fell_with_users(is, r);
    }
    ret->url_works = is->url_works;
    ret->url_has_worked = ret->url_has_worked || is->url_works;
    ret->url_outlives_database = is->url_outlives_database;
    ret->has_old_primary = is->has_old_primary;
    ret->was_down_to_promote = find_was_down_to_promote(is, ret);
    ret->trial_ms = find_trial_ms(is);
    ret->certain_ms = find_certain_ms(is, ret);
    note_backoff(is, ret);
    ret->may_have_unseen_writes = find_may_have_unseen_writes(is, ret);
    ret->loss_ms = find_loss_ms(is, ret);
}

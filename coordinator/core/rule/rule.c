/* The rule for moves (core/rule.h), which decides where a service should be and how far its move
 * may go. The rule itself is the tables of rows.def, so read that file next. The other files run in
 * this order, and each has the conditions that its tables name:
 *
 *   notes.c       updates what the rule remembers, and says how well the users' region serves
 *   candidates.c  chooses the region in which the service should be
 *   allowance.c   says how far the open move may go now
 *   turn.c        says when the move is replaced, if it doesn't lead to the chosen region
 *
 * regions.c has the conditions that several tables share, and row_words.c finds a row's words by
 * its number.
 *
 * The *users' region* is the region to which Noctua last sent the users. A service's *parts* are
 * its lease, its database primary, and the store that the runbook `before_switch` makes writable.
 * The *cut-over* is the steps that take those parts from the users' region, and is *fruitless* if
 * it ends without moving the users. *Copies* are a region's pods, tasks or instances.
 *
 * The simulator (tests/sim) scores this rule by the service that users get. Its mutants
 * (deliberate bugs) take out rows or parts of conditions, and the score must detect each. */
#include "core/rule.h"

#include <assert.h>

#include "core/ruling_fields.h"
#include "judging.h"

/* Fills in the ruling about the open move: where the service should be, how far the move may go
 * now, and, if the move leads to the wrong region, when it is to be ended, undone or redirected. */
static void judge_move(const struct situation *is, const struct ruling *notes,
                       struct ruling *ruling) {
    struct judging j = {.is = is, .notes = notes, .serving = find_serving(is, notes)};
    j.waived = find_waived(&j);
    const struct choice choice = choose_region(&j);
    const struct permit permit = find_permit(&j, &choice);

    ruling->epoch = is->move.epoch;
    ruling->users = is->users;
    ruling->waived = j.waived;
    ruling->to = choice.to;
    ruling->allowance = permit.allowance;
    ruling->reason = permit.reason;
    ruling->row = permit.row;
    if (permit.row == ROW_repeat) {
        ruling->to = is->move.to;
        ruling->is_turn_due = true;
    } else if (choice.to != is->move.to) {
        /* People want to know which row speaks against the destination, if there is one. A move
         * that keeps trying DNS has switched, and its own row says more. */
        if (choice.row != ROW_NONE && permit.row != ROW_keeps_trying_dns) {
            ruling->row = choice.row;
        }
        const struct turn_times times = plan_turn(&j, &choice);
        ruling->differs_ms = times.differs_ms;
        ruling->turn_ms = times.turn_ms;
        ruling->is_turn_due = times.is_turn_due;
    }
}

/* If a move is given up after one of its steps has failed, later rulings must know of the failure.
 * This is the only note that depends on the answer, so notes.c can't take it. */
static void note_given_up_failure(const struct situation *is, struct ruling *ruling) {
    struct region_notes *destination = &ruling->regions[is->move.to];
    bool is_given_up = ruling->is_turn_due && ruling->to != is->move.to;
    if (is_given_up && is->move.has_failed && destination->failed_ms == 0) {
        destination->failed_ms = is->now_ms;
    }
}

/* Returns the destination of a failover that would be decided now (see rule_choose). Such a
 * failover would take the place of an open move, so that move is ignored. */
static uint32_t choose_for_failover(const struct situation *is, const struct ruling *notes,
                                    struct objection lacks[REGION_MAX]) {
    struct situation without_move = *is;
    without_move.move = (struct move_facts){.mover = MOVER_NONE};
    struct ruling assumed = *notes;
    if (!is->is_suspected_of_errors && !is->url_works) {
        assumed.is_lost = true;
    }
    const struct judging j = {
        .is = &without_move, .notes = &assumed, .serving = find_serving(is, &assumed)};
    return choose_candidate(&j, lacks);
}

/* Fills in the ruling about the open confirm window: where a failover would go at its end. */
static void judge_window(const struct situation *is, const struct ruling *notes,
                         struct ruling *ruling) {
    struct objection lacks[REGION_MAX];
    uint32_t chosen = choose_for_failover(is, notes, lacks);
    ruling->suspect_index = is->suspect_index;
    ruling->chosen = chosen == NONE_INDEX ? 0 : UINT32_C(1) << chosen;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        ruling->regions[r].lack = lacks[r].reason;
        ruling->regions[r].lack_row = lacks[r].row;
    }
}

void rule_judge(const struct situation *situation, struct ruling *ret) {
    assert(ret != situation->last); /* the last ruling is read while the new one is written */
    struct ruling notes;
    notes_update(situation, &notes);
    *ret = notes;
    ret->time_ms = situation->now_ms;

    if (situation->move.mover != MOVER_NONE) {
        judge_move(situation, &notes, ret);
        note_given_up_failure(situation, ret);
    } else {
        ruling_forget(ret, LASTS_MOVE);
        ret->loss_ms = situation->has_late_writers ? RULING_LOSS_UNKNOWN : 0;
    }
    if (situation->suspect_index != 0) {
        judge_window(situation, &notes, ret);
    }
}

uint32_t rule_choose(const struct situation *situation, enum reason lacks[REGION_MAX]) {
    struct ruling notes;
    notes_update(situation, &notes);
    struct objection objections[REGION_MAX];
    uint32_t chosen = choose_for_failover(situation, &notes, objections);
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        lacks[r] = objections[r].reason;
    }
    return chosen;
}

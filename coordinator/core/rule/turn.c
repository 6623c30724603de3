/* The last part of the rule for moves (rule.c). If the open move doesn't lead to the chosen region,
 * this file says when the leader is to replace the move with a TURN entry, by the table PATIENCE of
 * rows.def. */
#include <assert.h>

#include "judging.h"

/* Whether the choice is to give the lease and the database back to a users' region that can't use
 * them. That is impossible while the region is down and its nodes are silent too, and useless while
 * no user can get there. */
static bool is_undo_impossible(const struct situation *is, const struct choice *choice) {
    bool returns_parts = choice->to == is->users && is->is_deprived;
    bool is_out_of_reach = is->regions[is->users].is_silent || is->is_deserted;
    return returns_parts && is_voted_down(is, is->users) && is_out_of_reach;
}

static enum patience find_patience(const struct judging *j, const struct choice *choice) {
    const struct situation *is = j->is;
    const struct move_facts *move = &is->move;
    const struct {
        bool holds;
        enum patience patience;
    } rows[] = {
#define PATIENCE(name, serving, condition, patience, sentence)                                     \
    {applies(j, serving) && (condition), PATIENCE_##patience},
#include "rows.def"
    };
    size_t i = 0;
    while (!rows[i].holds) {
        i++;
        assert(i < sizeof rows / sizeof rows[0]); /* the last row always holds */
    }
    return rows[i].patience;
}

/* Returns when to replace a move whose destination has differed from the chosen region since
 * `differs_ms`, or RULING_UNDATED if no time can be given yet. */
static uint64_t find_turn_ms(const struct judging *j, const struct choice *choice,
                             uint64_t differs_ms) {
    const struct situation *is = j->is;
    uint64_t wait_ms = 0;
    switch (find_patience(j, choice)) {
    case PATIENCE_AT_ONCE:
        break;
    case PATIENCE_CONFIRM:
        wait_ms = is->confirm_ms;
        break;
    case PATIENCE_LONG_CONFIRM:
        wait_ms = LONG_WAIT * is->confirm_ms;
        break;
    case PATIENCE_RUNBOOK_TIMEOUT:
        wait_ms = is->runbook_timeout_ms;
        break;
    case PATIENCE_UNTIL_BACK:
        return RULING_UNDATED;
    }
    /* A DNS change that got no reply may still have taken effect, and an undo would then leave
     * users in a region without the service. So wait until the name servers would show the
     * change. */
    if (choice->reason == REASON_NO_DNS && is->move.may_arrive_ms > wait_ms) {
        wait_ms = is->move.may_arrive_ms;
    }
    return differs_ms + wait_ms;
}

struct turn_times plan_turn(const struct judging *j, const struct choice *choice) {
    const struct situation *is = j->is;
    const struct ruling *last = is->last;
    assert(choice->to != is->move.to);
    bool has_differed = last->epoch == is->move.epoch && last->differs_ms != 0;
    uint64_t differs_ms = has_differed ? at_most(is, last->differs_ms, 0) : is->now_ms;
    uint64_t turn_ms = find_turn_ms(j, choice, differs_ms);
    /* A turn that was due stays due, even if the clocks go back a little. */
    bool was_due = has_differed && last->is_turn_due && last->turn_ms == turn_ms;
    return (struct turn_times){differs_ms, turn_ms, was_due || is->now_ms >= turn_ms};
}

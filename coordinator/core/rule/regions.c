/* The questions about one region that several tables of the rule for moves ask (rows.def).
 * judging.h describes each function. */
#include "judging.h"

bool is_steady(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    if (is_excused(j->notes, r)) {
        return true;
    }
    bool needs_no_votes = is_destination(j->is, r) || r == j->is->users;
    return standing_is_settled(region->standing) && (region->is_voted_alive || needs_no_votes);
}

enum reason why_unsteady(const struct judging *j, uint32_t r) {
    const struct region_facts *region = &j->is->regions[r];
    if (!is_voted_down(j->is, r)) {
        return region->standing == STANDING_RETURNED ? REASON_RETURNED : REASON_UNSEEN;
    }
    if (!region->is_cold || j->notes->regions[r].has_answered) {
        return REASON_DOWN;
    }
    return is_overdue(j, r) ? REASON_NOT_STARTED : REASON_STARTING;
}

bool is_steady_or_accepted(const struct judging *j, uint32_t r) {
    if (is_steady(j, r)) {
        return true;
    }
    return is_destination(j->is, r) && (j->waived & REASON_BIT(why_unsteady(j, r))) != 0;
}

bool is_sick(const struct judging *j, uint32_t r) {
    bool is_explained = is_destination(j->is, r) && j->notes->was_down_to_promote;
    return j->is->regions[r].standing == STANDING_SICK && !is_explained;
}

bool has_copies(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    return is->regions[r].has_copies || (is_destination(is, r) && is->move.has_all_copies);
}

bool is_overdue(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    uint64_t due_ms = j->notes->regions[r].due_ms;
    bool stops_itself =
        is_destination(is, r) && is->move.mover != MOVER_NOCTUA && !is->move.has_waited;
    return due_ms != 0 && is->now_ms >= due_ms && !stops_itself;
}

bool are_copies_overdue(const struct judging *j, uint32_t r) {
    return is_overdue(j, r) && !has_copies(j, r);
}

bool is_starting(const struct judging *j, uint32_t r) {
    return j->is->regions[r].is_cold && !is_overdue(j, r);
}

/* A cold standby that doesn't pass its checks is worth trying, because some checks pass only in the
 * active region. */
bool is_last_resort(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    bool has_not_started = is->regions[r].is_cold && is_overdue(j, r) && is_voted_down(is, r);
    if (j->serving == ANSWERS || !has_not_started) {
        return false;
    }
    /* The users' present region hasn't been seen up since they arrived there. They must not be sent
     * on from one untested region to the next. */
    if (j->notes->trial_ms != 0) {
        return false;
    }
    /* If the open move's destination was voted alive after it was scaled up, and is down now, it
     * has really died. A standby that was alive only during an earlier move may have been scaled
     * down since, so it gets another try. After two fruitless cut-overs it doesn't, or a standby
     * that keeps dying would be tried for ever. */
    bool has_died =
        j->notes->regions[r].has_answered && (is_destination(is, r) || is->was_fruitless);
    return !has_died;
}

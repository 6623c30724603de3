/* The place of a new run in the state's table. */
#include "apply/apply.h"
#include "base/text.h"

static bool is_same(const struct run *a, const struct run *b) {
    return text_equal(a->service, b->service) && text_equal(a->runbook, b->runbook);
}

/* Whether a later run of the same runbook is kept. */
static bool is_outdated(const struct state *state, const struct run *run) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        if (state->runs[i].number > run->number && is_same(&state->runs[i], run)) {
            return true;
        }
    }
    return false;
}

/* Which ended run goes first: the last run of each runbook stays for as long as others can go. */
static uint32_t rank_ended(const struct state *state, const struct run *run) {
    return run_is_open(run) ? 0 : 1 + (uint32_t)is_outdated(state, run);
}

/* Which waiting run goes first: one that has done nothing yet, then one of a schedule. */
static uint32_t rank_waiting(const struct state *state, const struct run *run) {
    (void)state;
    bool has_done_nothing = run->step == 0 && run->phase == RUN_OPEN;
    return run_waits_for_person(run) && !run_is_before_switch(run)
               ? 1 + (uint32_t)run->scheduled + 2 * has_done_nothing
               : 0;
}

/* The oldest run of the highest rank; NONE_INDEX: all have rank 0. */
static uint32_t find_first(const struct state *state,
                           uint32_t (*rank_of)(const struct state *, const struct run *)) {
    uint32_t found = NONE_INDEX;
    uint32_t found_rank = 0;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        uint32_t rank = rank_of(state, run);
        if (rank > found_rank ||
            (rank == found_rank && rank > 0 && run->number < state->runs[found].number)) {
            found = i;
            found_rank = rank;
        }
    }
    return found;
}

uint32_t run_find_place(const struct state *state, const struct spec_runbook *runbook,
                        bool by_schedule) {
    if (state->feature_level < 3) {
        return state->run_count < RUN_KEPT_MAX ? state->run_count : find_first(state, rank_ended);
    }
    uint32_t ended = 0;
    uint32_t working = 0;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        ended += !run_is_open(run);
        working += run_is_open(run) && !run_waits_for_person(run);
    }
    if (by_schedule && working >= RUN_KEPT_MAX) {
        return NONE_INDEX; /* the other places are for people */
    }
    if (state->run_count < RUN_MAX && ended < RUN_KEPT_MAX) {
        return state->run_count;
    }
    bool may_displace = !by_schedule || runbook->counts_as == COUNTS_AS_BACKUP;
    return find_first(state, ended == 0 && may_displace ? rank_waiting : rank_ended);
}

/* Which run at work goes first: one that no person has started. */
static uint32_t rank_working(const struct state *state, const struct run *run) {
    (void)state;
    return run_is_before_switch(run) ? 0 : 1 + (uint32_t)run->scheduled;
}

_Static_assert(RUN_MAX >= SERVICE_MAX, "all services can move at once");

uint32_t run_find_place_for_move(const struct state *state, const struct spec_runbook *runbook) {
    uint32_t place = run_find_place(state, runbook, false);
    return place != NONE_INDEX ? place : find_first(state, rank_working);
}

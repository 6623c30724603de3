/* Chooses the entry of state->runs that a new run will use. The table has a fixed size, so a new
 * run may have to replace an ended run or, if there is none, an open run. Each rank_ function says
 * which runs are replaced first: a higher rank goes first, and rank 0 is never replaced. */
#include "apply/apply.h"
#include "base/text.h"
#include "past/past.h"

static bool is_same_runbook(const struct run *a, const struct run *b) {
    return text_equal(a->service, b->service) && text_equal(a->runbook, b->runbook);
}

/* Whether state->runs also holds a later run of the same runbook. */
static bool is_outdated(const struct state *state, const struct run *run) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        if (state->runs[i].number > run->number && is_same_runbook(&state->runs[i], run)) {
            return true;
        }
    }
    return false;
}

/* Says how readily a new run may overwrite this run in state->runs; a higher rank is overwritten
 * first. An open run has rank 0, and is never chosen. An ended run has rank 1 if it is its
 * runbook's latest run, and rank 2 otherwise. */
static uint32_t rank_ended(const struct state *state, const struct run *run) {
    return run_is_open(run) ? 0 : 1 + (uint32_t)is_outdated(state, run);
}

/* Says how readily a new run may overwrite this run, among the runs that wait for a person; a
 * higher rank is overwritten first. A run that has done nothing yet ranks highest. Apart from that,
 * a run that began by itself ranks above a run that a person started. */
static uint32_t rank_waiting(const struct state *state, const struct run *run) {
    (void)state;
    bool has_done_nothing = run->step == 0 && run->phase == RUN_OPEN;
    return run_waits_for_person(run) && !run_is_before_switch(run)
               ? 1 + (uint32_t)run->scheduled + 2 * has_done_nothing
               : 0;
}

/* Returns the index of the oldest run with the highest rank, or NONE_INDEX if all runs have rank
 * 0. */
static uint32_t find_run_to_replace(const struct state *state,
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
    if (past_keeps_few_runs(state)) {
        return state->run_count < RUN_KEPT_MAX ? state->run_count
                                               : find_run_to_replace(state, rank_ended);
    }
    uint32_t ended = 0;
    uint32_t working = 0;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        ended += !run_is_open(run);
        working += run_is_open(run) && !run_waits_for_person(run);
    }
    if (by_schedule && working >= RUN_KEPT_MAX) {
        return NONE_INDEX; /* the rest of state->runs is reserved for runs that people start */
    }
    if (state->run_count < RUN_MAX && ended < RUN_KEPT_MAX) {
        return state->run_count;
    }
    bool may_displace = !by_schedule || runbook->counts_as == COUNTS_AS_BACKUP;
    return find_run_to_replace(state, ended == 0 && may_displace ? rank_waiting : rank_ended);
}

/* Ranks the runs that are still working, to choose one that a new run replaces. A working run is
 * replaced only as a last resort, when a move finds no other room in state->runs for its run of
 * `before_switch`. A run that began by itself is replaced before a person's run. Another move's
 * `before_switch` is never replaced. */
static uint32_t rank_working(const struct state *state, const struct run *run) {
    (void)state;
    return run_is_before_switch(run) ? 0 : 1 + (uint32_t)run->scheduled;
}

static_assert(RUN_MAX >= SERVICE_MAX, "all services can move at once");

uint32_t run_find_place_for_move(const struct state *state, const struct spec_runbook *runbook) {
    uint32_t run_index = run_find_place(state, runbook, false);
    return run_index != NONE_INDEX ? run_index : find_run_to_replace(state, rank_working);
}

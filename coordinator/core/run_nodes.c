/* Decides on which node a step of a runbook runs its program. See core/run_nodes.h. */
#include "core/run_nodes.h"

#include <assert.h>

#include "base/text.h"
#include "words.h"

bool run_may_use_node(const struct state *state, const struct run *run, uint32_t step,
                      uint32_t node) {
    assert(step < RUN_STEP_MAX);
    const char *on = run->steps[step].what.on;
    /* A program of a move's `before_switch` may not run on a node in the region that the move is
     * leaving. There is one exception: in a switchover that region is healthy, so a step may ask
     * for it with the key `on`. */
    if (run_is_before_switch(run) && (run->of_failover || on[0] == '\0') &&
        text_equal(state->nodes[node].region, run->from)) {
        return false;
    }
    if (on[0] == '\0') {
        return true;
    }
    uint32_t named = state_find_node_name(state, on);
    return named != NONE_INDEX ? named == node : text_equal(state->nodes[node].region, on);
}

/* Each node reports which programs it can't start, by naming steps of the current spec. But the run
 * may have begun under an older spec, with other steps. So believe the report only if this step has
 * the same command line in the run and in the current spec. */
bool run_program_is_lacking(const struct state *state, const struct report *report,
                            const struct run *run, uint32_t step) {
    if (report == NULL || report->spec_index != state->spec_index) {
        return false;
    }
    uint32_t service = state_find_service(state, run->service);
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t runbook = spec_find_runbook(spec, run->runbook);
    return runbook != NONE_INDEX &&
           text_equal(spec->runbooks[runbook].steps[step].text, run->steps[step].what.text) &&
           (report->lacking_programs[service * RUNBOOK_MAX + runbook] >> step & 1) != 0;
}

/* Returns the id of the node on which the current step's program should preferably run. For an
 * ordinary step, that is the leader. A step that has the key `on`, or belongs to a move's
 * `before_switch`, prefers the node that ran the run's previous program. Returns 0 for such a step
 * if there was no previous program. */
static uint64_t preferred_node_id(const struct state *state, const struct run *run) {
    if (!run_step_chooses_node(run, run->step)) {
        return state->leader_id;
    }
    for (uint32_t i = run->step; i-- > 0;) {
        if (run->steps[i].what.kind == RUN_PROGRAM) {
            return run->steps[i].node_id;
        }
    }
    return 0;
}

uint32_t run_choose_node(const struct state *state, const struct run *run,
                         const struct report *const reports[NODE_MAX]) {
    enum { MAY = 1, IS_IN_NEW_REGION = 1, IS_PREFERRED = 2, HAS_PROGRAM = 4 };
    uint64_t preferred_id = preferred_node_id(state, run);
    /* is_placed is true if Noctua may choose among several nodes for this step. That is so if the
     * step has the key `on`, or belongs to a move's `before_switch`. Any other step runs on the
     * leader, and fails there if the leader lacks the program. That is better than silently running
     * it on another node, which has other files on its disk. */
    bool is_placed = run_step_chooses_node(run, run->step);
    uint32_t best = NONE_INDEX;
    uint32_t best_rank = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct node *node = &state->nodes[n];
        bool is_heard = node->id == state->leader_id || (reports[n] != NULL && !node->expired);
        if (!is_heard || !run_may_use_node(state, run, run->step, n)) {
            continue;
        }
        bool is_preferred = node->id == preferred_id;
        bool has_program = (is_preferred && !is_placed) ||
                           !run_program_is_lacking(state, reports[n], run, run->step);
        uint32_t rank = MAY + (is_preferred ? IS_PREFERRED : 0) + (has_program ? HAS_PROGRAM : 0);
        rank +=
            run_is_before_switch(run) && text_equal(node->region, run->to) ? IS_IN_NEW_REGION : 0;
        if (rank > best_rank) {
            best = n;
            best_rank = rank;
        }
    }
    return best;
}

const struct node *run_step_node(const struct state *state, const struct run_step *step) {
    uint32_t node_index = state_find_node(state, step->node_id);
    return step->what.kind != RUN_PROGRAM || node_index == NONE_INDEX ? NULL
                                                                      : &state->nodes[node_index];
}

const struct node *run_silent_node(const struct state *state, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    const struct node *node = run_step_node(state, step);
    bool end_is_unreported = step->phase == RUN_STEP_STARTED || step->phase == RUN_STEP_UNKNOWN ||
                             text_equal(step->detail.whole, WORDS_ABORTED);
    return node != NULL && node->expired && end_is_unreported ? node : NULL;
}

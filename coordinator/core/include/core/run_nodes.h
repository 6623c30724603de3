/* Chooses the node on which a runbook's step runs its program. The leader makes its choice with
 * these functions, and state_apply checks the choice with the same functions. */
#ifndef CORE_RUN_NODES_H
#define CORE_RUN_NODES_H

#include "core/policy.h"

/* Whether the step's program runs on a chosen node, and not simply on the leader. That is so for a
 * step with the key `on`, and for the steps of a run of `before_switch` that a move has started. */
static inline bool run_step_chooses_node(const struct run *run, uint32_t step) {
    return run->steps[step].what.on[0] != '\0' || run_is_before_switch(run);
}

/* Whether the step's program may run on the node with this index. If the step has the key `on`, the
 * node must have that name or, if no node has that name, be in the region of that name. In a
 * failover's `before_switch`, no program runs in the region that has failed. */
bool run_may_use_node(const struct state *state, const struct run *run, uint32_t step,
                      uint32_t node);

/* Whether a node's report (may be NULL) says that the node can't start the step's program. */
bool run_program_is_lacking(const struct state *state, const struct report *report,
                            const struct run *run, uint32_t step);

/* Returns the index of the node that is to run the current step's program, or NONE_INDEX if the
 * leader hears from no node that may run it. `reports` is indexed like state->nodes, with NULL
 * where the leader has no report.
 *
 * Nodes that have the program are preferred. Among them the choice is stable, so that a later step
 * finds the files that an earlier step left on a local disk. A step for which run_step_chooses_node
 * is false runs on the leader. Other steps prefer the node of the run's last program, then a node
 * in the move's new region, and then the first node of the group. */
uint32_t run_choose_node(const struct state *state, const struct run *run,
                         const struct report *const reports[NODE_MAX]);

/* Returns the node that was chosen for the step's program. Returns NULL if none was chosen, or if
 * the node has left the group. */
const struct node *run_step_node(const struct state *state, const struct run_step *step);

/* Returns the node of the run's current step if that node is silent and has not reported how the
 * program ended, so that the program may still be running there. Otherwise returns NULL. */
const struct node *run_silent_node(const struct state *state, const struct run *run);

#endif

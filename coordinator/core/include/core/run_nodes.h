/* The nodes on which steps of runbooks run their programs. Apply and the leader judge by the same
 * functions. */
#ifndef CORE_RUN_NODES_H
#define CORE_RUN_NODES_H

#include "core/policy.h"

/* Whether the step's program has a place of its own, and doesn't follow the leader. */
static inline bool run_step_is_placed(const struct run *run, uint32_t step) {
    return run->steps[step].what.on[0] != '\0' || run_is_before_switch(run);
}

/* Whether the step's program may run on the node at that place. `on` names a node, or else the
 * region of nodes. Before a switch, no program runs in the region that has failed. */
bool run_may_use_node(const struct state *state, const struct run *run, uint32_t step,
                      uint32_t node);

/* Whether a node's report (may be NULL) says that the node can't start the step's program. */
bool run_program_is_lacking(const struct state *state, const struct report *report,
                            const struct run *run, uint32_t step);

/* The place of the node that is to run the current step's program; NONE_INDEX: no node that may run
 * it is heard. reports: by place, NULL where the leader has none. Nodes that have the program come
 * first. Among them the choice is stable, so that files on a local disk are found again: the leader
 * for a step that isn't placed, else the node of the run's last program, else one in a move's new
 * region, else the first of the group. */
uint32_t run_choose_node(const struct state *state, const struct run *run,
                         const struct report *const reports[NODE_MAX]);

/* The node that was given the step's program; NULL: none was, or the node has left the group. */
const struct node *run_step_node(const struct state *state, const struct run_step *step);

/* The node of the run's current step, if that node is silent and has not reported how the program
 * ended: the program may still run there. Else NULL. */
const struct node *run_silent_node(const struct state *state, const struct run *run);

#endif

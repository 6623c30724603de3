/* Chooses the node on which a runbook's step runs its program. The leader makes its choice with
 * these functions, and state_apply checks the choice with the same functions. */
#ifndef CORE_RUN_NODES_H
#define CORE_RUN_NODES_H

#include "core/policy.h"

/* Whether a node is chosen for the step's program, which otherwise runs on the leader. A node is
 * chosen if the step names a node or region with its key `on`, or if the run carries out a move's
 * step `before_switch`. */
static inline bool run_step_chooses_node(const struct run *run, uint32_t step) {
    return run->steps[step].what.on[0] != '\0' || run_is_before_switch(run);
}

/* Whether the step's program may run on the node with this index. The step's key `on` restricts it
 * to the node of that name or, if there is no such node, to the region of that name.
 *
 * In a move's run of `before_switch`, programs may not run in the move's origin. The only exception
 * is a step of a switchover whose key `on` asks for that. */
bool run_may_use_node(const struct state *state, const struct run *run, uint32_t step,
                      uint32_t node);

/* Whether a node's report (may be NULL) says that the node can't start the step's program. */
bool run_program_is_lacking(const struct state *state, const struct report *report,
                            const struct run *run, uint32_t step);

/* Returns the index of the node that is to run the current step's program. Returns NONE_INDEX if
 * all nodes that may run it are silent. `reports` is indexed like state->nodes, with NULL where the
 * leader has no report.
 *
 * A step for which run_step_chooses_node is false runs on the leader. For other steps, nodes that
 * have the program are preferred. Among them, the first choice is the node that ran the run's
 * previous program, so that the step finds the files that were left on its disk. Next comes a node
 * in the move's destination, and then the first node of the group. */
uint32_t run_choose_node(const struct state *state, const struct run *run,
                         const struct report *const reports[NODE_MAX]);

/* Returns the node that was chosen for the step's program. Returns NULL if none was chosen, or if
 * the node has left the group. */
const struct node *run_step_node(const struct state *state, const struct run_step *step);

/* Returns the node on which the program of the run's current step may still be running unnoticed.
 * That is so if the node has stopped sending reports, and never reported the program's end.
 * Otherwise returns NULL. */
const struct node *run_silent_node(const struct state *state, const struct run *run);

#endif

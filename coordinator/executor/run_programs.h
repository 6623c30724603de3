/* Decides, on the leader, what a node's report means for the runbook program that the node was told
 * to run. This is a pure function, which run_work.c calls. */
#ifndef EXECUTOR_RUN_PROGRAMS_H
#define EXECUTOR_RUN_PROGRAMS_H

#include "core/policy.h"

/* What the leader knows about a program, besides the committed state. */
struct program_sight {
    /* The last report of the node that was told to run the program; NULL if that node has sent none
     * in this Raft term. */
    const struct report *report;

    uint64_t wall_ms; /* the leader's clock */

    /* The time since the program's step was started. */
    uint64_t passed_ms;
};

/* Evaluates the run's current step, which must be a program step in the phase RUN_STEP_STARTED.
 * Returns true if the leader should propose *ret as a RUN_STEP entry. In either case, ret->detail
 * describes the program's progress. */
bool run_program_judge(const struct state *state, const struct run *run,
                       const struct program_sight *sight, struct command_run_step *ret);

#endif

/* Decides, on the leader, what a node's report means for the program that the node was told to run.
 * This is a pure function, which runs.c calls. */
#ifndef EXECUTOR_RUN_PROGRAMS_H
#define EXECUTOR_RUN_PROGRAMS_H

#include "core/policy.h"

/* What the leader knows about a program, besides the committed state. */
struct program_sight {
    const struct report *report; /* the last report of the step's node; NULL if none in this term */
    uint64_t wall_ms;            /* the leader's clock */
    uint64_t passed_ms;          /* since the step was started */
};

/* Evaluates the run's current step, which must be a started program. Returns true if *ret should be
 * proposed. In either case, ret->detail describes the program's progress. */
bool run_program_judge(const struct state *state, const struct run *run,
                       const struct program_sight *sight, struct command_run_step *ret);

#endif

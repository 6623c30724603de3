/* What the leader makes of the report of a node that was given a step's program. Pure. */
#ifndef EXECUTOR_RUN_PROGRAMS_H
#define EXECUTOR_RUN_PROGRAMS_H

#include "core/policy.h"

struct program_sight {
    const struct report *report; /* the last one of the step's node; NULL: none this term */
    uint64_t wall_ms;            /* the leader's clock */
    uint64_t passed_ms;          /* since the step was started */
};

/* About the run's current step, a program that is started. True: *ret is to be proposed. Either way
 * ret->detail says how the program gets on. */
bool run_program_judge(const struct state *state, const struct run *run,
                       const struct program_sight *sight, struct command_run_step *ret);

#endif

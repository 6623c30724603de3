/* Runs the programs that runs of runbooks give to this node. */
#ifndef MAIN_PROGRAMS_H
#define MAIN_PROGRAMS_H

#include "base/buffer.h"
#include "node.h"

/* What this process did about a start that the log gave to it. */
struct program_attempt {
    uint64_t start_index;
    struct report_program said; /* phase STARTED: it was started; else why it never will be */
};

struct programs {
    struct program_attempt attempts[RUN_MAX];    /* by the run's place in the state */
    uint64_t records_since;                      /* program_records_since; 0: not read yet */
    uint64_t checked_spec_index, checked_ms;     /* of `lacking`; CLOCK_BOOTTIME */
    uint32_t lacking[SERVICE_MAX * RUNBOOK_MAX]; /* as in a report */
};

/* Starts what the log gives to this process, and stops what nobody waits for any more. */
void node_run_programs(struct noctuad *node);
/* Only looks. Call node_run_programs first. */
void node_report_programs(const struct noctuad *node, struct report *report);
/* operator_calls.read_output */
enum error_code node_read_output(void *context, const struct run *run, uint32_t step,
                                 uint32_t retries, struct buffer *out, bool *ret_is_tail,
                                 struct error *error);

#endif

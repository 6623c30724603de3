/* Runs the programs that the runs of runbooks give to this node. Every node does this, whether it
 * leads or not; runs.h is the leader's side. */
#ifndef EXECUTOR_LOCAL_PROGRAMS_H
#define EXECUTOR_LOCAL_PROGRAMS_H

#include "base/clock.h"
#include "core/policy.h"
#include "yaml/config.h"

/* What this process did about a start that the log gave to it. */
struct program_attempt {
    uint64_t start_index;
    struct report_program said; /* phase STARTED: it was started; else why it never will be */
};

struct local_programs {
    /* The owner sets these five. */
    const struct node_config *config;
    const struct clock *clock;
    const struct state *state; /* the applied state */
    uint64_t node_id, boot;

    struct program_attempt attempts[RUN_MAX];    /* indexed like state->runs */
    uint64_t records_since;                      /* program_records_since; 0 if not read yet */
    uint32_t lacking[SERVICE_MAX * RUNBOOK_MAX]; /* as lacking_programs in a report */
    uint64_t checked_spec_index, checked_ms;     /* when `lacking` was made; CLOCK_BOOTTIME */
};

/* Starts what the log gives to this process, and stops what nobody waits for any more. */
void local_programs_run(struct local_programs *programs);
/* Adds the state of the programs to the report. Call local_programs_run first, or a program that is
 * due but hasn't been started would be reported as lost. */
void local_programs_report(const struct local_programs *programs, struct report *report);

#endif

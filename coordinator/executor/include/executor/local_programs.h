/* Runs the programs that the runs of runbooks give to this node. Every node does this, whether it
 * leads or not; runs.h is the leader's side. */
#ifndef EXECUTOR_LOCAL_PROGRAMS_H
#define EXECUTOR_LOCAL_PROGRAMS_H

#include "base/clock.h"
#include "core/policy.h"
#include "yaml/config.h"

/* What this process did about one committed start of a program. */
struct program_attempt {
    uint64_t start_index;
    /* The phase is STARTED if the program was started. Otherwise this says why the process will
     * never start it. */
    struct report_program said;
};

struct local_programs {
    /* The owner sets these five. */
    const struct node_config *config;
    const struct clock *clock;
    const struct state *state; /* the applied state */
    uint64_t node_id, boot;

    struct program_attempt attempts[RUN_MAX];    /* indexed like state->runs */
    uint64_t records_since;                      /* program_records_since; 0 if not read yet */
    uint32_t lacking[SERVICE_MAX * RUNBOOK_MAX]; /* same layout as report.lacking_programs */
    /* The spec and the CLOCK_BOOTTIME for which `lacking` was computed. */
    uint64_t checked_spec_index, checked_ms;
};

/* Starts the programs that the log assigns to this process, and stops the programs whose steps were
 * given up. */
void local_programs_run(struct local_programs *programs);
/* Adds the state of the programs to the report. Call local_programs_run first, or a program that is
 * due but hasn't been started would be reported as lost. */
void local_programs_report(const struct local_programs *programs, struct report *report);

#endif

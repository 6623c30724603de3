/* Runs the programs that runs of runbooks give to this node. */
#ifndef MAIN_PROGRAMS_H
#define MAIN_PROGRAMS_H

#include "node.h"

struct programs {
    struct report_program refused[REPORT_PROGRAM_MAX]; /* that couldn't be started; a ring */
    uint32_t refused_count;
};

/* Starts what the log gives to this process, and stops what nobody waits for any more. */
void node_run_programs(struct noctuad *node);
/* Only looks. Call node_run_programs first: a program that wasn't started counts as failed. */
void node_report_programs(const struct noctuad *node, struct report *report);

#endif

/* A step of a runbook can run a program on one of the nodes. These functions run the programs that
 * the log assigns to this node. Every node calls them, whether it leads or not. The leader's side,
 * which chooses the node, is in runs.h. */
#ifndef EXECUTOR_LOCAL_PROGRAMS_H
#define EXECUTOR_LOCAL_PROGRAMS_H

#include <uv.h>

#include "base/clock.h"
#include "config/config.h"
#include "core/policy.h"

/* What this noctuad process last learned about the program that one log entry told it to start. */
struct program_news {
    uint64_t start_index;
    struct report_program said; /* what this node reports to the leader */
    bool is_tried;              /* this process has started the program, or never will */
    bool is_final;              /* it never will, and `said` explains why */
};

struct errands;

struct local_programs {
    /* The code that owns this structure sets the members from `loop` to `context`, and keeps the
     * structure until the loop has ended. */
    uv_loop_t *loop;
    const struct node_config *config;
    const struct clock *clock;
    const struct state *state; /* the applied state */
    uint64_t node_id, boot;
    void (*on_news)(void *context); /* the node should report again */
    void *context;
    /* The node has just heard from a leader, so `state` has the group's votes. The owner sets this
     * before each call of local_programs_run. */
    bool is_current;

    struct program_news steps[RUN_MAX];       /* indexed like state->runs */
    struct program_news stopped[SERVICE_MAX]; /* of each service's runbook `before_switch` */
    struct errands *errands;                  /* what another thread is doing, or NULL */
    uv_work_t work;
    uint64_t hold_until_ms; /* 0 if there is news of every program */
    bool is_report_held;

    /* A node keeps a record on its disk of each program that it starts. These records are complete
     * from the start of noctuad with this boot number onwards (see program_records_since). The boot
     * number rises with each start of noctuad. 0 until the value has been read from the disk. */
    uint64_t records_since;

    /* For each runbook, a bitmask of the steps whose programs this node can't start. The index is
     * service * RUNBOOK_MAX + runbook, as in report.lacking_programs. */
    uint32_t lacking[SERVICE_MAX * RUNBOOK_MAX];
    /* Why it can't start them, as in report.program_faults. */
    struct report_program_fault faults[REPORT_PROGRAM_FAULT_MAX];
    uint32_t fault_count;

    /* The spec's log index and the CLOCK_BOOTTIME at the moment when this node last checked which
     * programs it can't start (the array `lacking`). */
    uint64_t checked_spec_index, checked_ms;
};

/* Starts the programs that the log assigns to this process, stops the programs whose steps were
 * given up, and reads the programs' records. All that happens on another thread, and is left out
 * while that thread is still busy with an earlier call. */
void local_programs_run(struct local_programs *programs);
/* Withdraws each start that still waits for that thread, if its step has ended meanwhile. */
void local_programs_on_applied(struct local_programs *programs);
/* Withdraws every start that still waits, because the state that it was copied from is damaged.
 * The leader starts the program anew, or ends the step as unknown if it was reported as running. */
void local_programs_withdraw_all(struct local_programs *programs);
/* Returns whether the node's report should wait, because there is no news yet of some program. A
 * report would have to say that the program runs, and the leader would then no longer start a
 * program anew that never began. A report waits at most a second, since the disk may hang. Call
 * local_programs_run first; on_news ends the wait. */
bool local_programs_hold_report(struct local_programs *programs);
/* Adds the state of this node's programs to the node's report for the leader. */
void local_programs_report(const struct local_programs *programs, struct report *report);

/* `error` is NULL if `text` and `is_tail` are valid. */
typedef void (*local_output_cb)(void *context, const struct error *error, const char *text,
                                bool is_tail);
/* Calls program_read_output on another thread. */
void local_programs_read_output(const struct local_programs *programs, const char *id,
                                local_output_cb callback, void *context);

#endif

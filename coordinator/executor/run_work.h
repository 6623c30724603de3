/* What the leader remembers about the runs of runbooks, and the work on one step of a run. runs.c
 * owns these structures, and calls the functions of run_work.c. */
#ifndef EXECUTOR_RUN_WORK_H
#define EXECUTOR_RUN_WORK_H

#include "executor/runs.h"
#include "http/client.h"

/* What the leader remembers about the current step of a run. */
struct work {
    struct runs *runs;

    /* `number` is the run's number, or 0 if this structure is unused. `started_wall_ms` is when the
     * step started. */
    uint64_t number, started_wall_ms;

    uint32_t step, retries;

    /* The Raft term in which this structure was filled in. If that is an earlier term, its contents
     * may be out of date. */
    uint64_t term;

    bool busy; /* a request or a proposal is under way */

    /* True if the last answer showed what the step waits for, such as the expected HTTP status. */
    bool holds;

    /* True if a step `restart` can't succeed any more, because the target has refused its request
     * permanently, or the restart was undone. `trouble` has the details. */
    bool is_hopeless;

    /* `acted_ms` is when the step's request was sent, or 0 if it is still to be sent.
     * `holds_since_ms` is the time since which every answer has shown what the step waits for, or 0
     * if the last answer didn't. Both are CLOCK_BOOTTIME. */
    uint64_t acted_ms, holds_since_ms;

    /* The CLOCK_BOOTTIME at which this leader first saw the run at this step. It is set again when
     * the step is retried, or when the log gives the step a new start time. */
    uint64_t seen_ms;

    uint64_t next_ms; /* no request goes to a capacity before this time */
    /* `timed_wall_ms` is a copy of run.timed_wall_ms, the wall-clock time from which the run's
     * timeout is measured. `timed_ms` is the CLOCK_BOOTTIME at which this leader first saw that
     * value. */
    uint64_t timed_wall_ms, timed_ms;
    uint64_t wanted_ms; /* when this leader first tried to begin the step's move or program */
    struct marked_text trouble;
};

struct runs {
    struct runs_options options;
    struct http_client *http;
    uv_timer_t timer;
    bool leads, closing;
    uint64_t term;
    struct work works[RUN_MAX]; /* indexed like state->runs */
    /* A second `struct work` for each run, also indexed like state->runs. It is used only to
     * propose the log entry which says that the run has timed out. The run's element of `works`
     * can't be used for that, because it may be busy with a request. */
    struct work lapses[RUN_MAX];
    uint32_t pending_messages; /* messages under way */
    uint32_t open_parts;
    /* Called when a request, proposal or message has ended. `has_progressed` is true if a proposed
     * log entry was applied. The call may free this structure. */
    void (*on_request_ended)(struct runs *runs, bool has_progressed);
    void (*on_closed)(void *context);
    void *closed_context;
};

const struct state *runs_state(const struct runs *runs);
/* Returns how much time has passed since the wall-clock time wall_ms. Unlike CLOCK_BOOTTIME, a
 * wall-clock time still means the same on another node after a change of leader. */
uint64_t runs_since_ms(const struct runs *runs, uint64_t wall_ms);
/* Returns how much time has passed since the wall-clock time wall_ms. `seen_ms` is the
 * CLOCK_BOOTTIME at which this leader first saw wall_ms.
 *
 * An earlier leader whose clock was ahead may have recorded wall_ms. The difference of wall-clock
 * times would then be too short. So the function also measures the time since seen_ms, and returns
 * the longer of the two. It subtracts 1 % from that second measurement, because CLOCK_BOOTTIME may
 * run fast. */
uint64_t runs_time_passed_ms(const struct runs *runs, uint64_t wall_ms, uint64_t seen_ms);

/* Proposes the log entry RUN_STEP that puts the step into this phase. */
void work_propose_phase(struct work *work, enum run_step_phase phase, struct marked_text detail);
/* Tries to start the run's current step, which hasn't started yet. */
void work_begin_step(struct work *work, const struct run *run, const struct service *service);
/* Runs one round of work on the run's current step, which has started. */
void work_continue_step(struct work *work, const struct run *run, const struct run_step *step);

#endif

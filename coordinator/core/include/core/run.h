/* The committed state of runs of runbooks (docs/topics/runbooks.md). runs.c applies the entries
 * that change it.
 *
 * Unlike a move, a run has no fence, and a new leader may repeat a step that an earlier leader
 * began. A move waits for no run except that of `before_switch`. A run keeps the steps of the spec
 * under which it was started. */
#ifndef CORE_RUN_H
#define CORE_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "core/spec.h"
#include "core/told.h"

enum run_step_phase {
    RUN_STEP_WAITING,
    RUN_STEP_STARTED,
    RUN_STEP_DONE,
    RUN_STEP_FAILED,
    RUN_STEP_SKIPPED,
    RUN_STEP_LAPSED,  /* nobody answered in time */
    RUN_STEP_UNKNOWN, /* nobody knows how the program ended; only a person may start it again */
    RUN_STEP_PHASE_COUNT
};

enum run_phase {
    RUN_NONE, /* not started */
    RUN_OPEN,
    RUN_ASKS, /* a step has failed, or the service has moved: a person decides how it goes on */
    RUN_DONE,
    RUN_STOPPED,
    RUN_ABORTED,
    RUN_PHASE_COUNT
};

enum run_choice { CHOICE_APPROVE, CHOICE_RETRY, CHOICE_SKIP, CHOICE_ABORT, RUN_CHOICE_COUNT };

#define RUN_ANSWER_WITHIN_MS (UINT64_C(24) * 3600 * 1000)
/* A step that wasn't started within this time is too late, because people no longer expect it. That
 * happens when the group was down, or was restored from old copies. */
#define RUN_START_WITHIN_MS (UINT64_C(3600) * 1000)
/* After a program's timeout, its node has this long to report that the program has ended. */
#define RUN_SILENT_MS 60000

struct run_step {
    struct spec_run_step what;
    enum run_step_phase phase;
    char region[NAME_SIZE]; /* the service's active region when the step started */
    /* PROGRAM: only the daemon that runs on this node with this boot number may start the
     * program. */
    uint64_t node_id, boot;
    uint32_t retries; /* each retry counts as a separate program */
    uint64_t epoch;   /* FAILOVER, SWITCHOVER: the epoch of the step's move */
    uint64_t started_wall_ms, ended_wall_ms;
    char detail[REASON_SIZE]; /* who approved it, or why it failed */
    /* PROGRAM, from feature level 3 on: */
    uint64_t start_index; /* log index of the entry that named node and boot; 0 below level 3 */
    bool has_begun;       /* the node has reported the program, so it is never started again */
};

struct run_input {
    char name[NAME_SIZE];
    char value[RUN_INPUT_SIZE];
};

struct run {
    uint64_t number; /* the log index of the entry that began the run */
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    enum run_phase phase;
    uint32_t step;          /* the current step, while the run is open */
    uint64_t asked_wall_ms; /* since when the run waits for a person; 0 if it doesn't */
    uint64_t begun_wall_ms, ended_wall_ms;
    uint64_t ready_wall_ms; /* since when its current step may start */
    char actor[ACTOR_SIZE]; /* a person, "schedule", "before_switch" or "after" */
    char owner[NAME_SIZE];  /* the run may move only this owner's services; "" for any */
    char reason[REASON_SIZE];
    bool scheduled;   /* started by a schedule or a move, and not by a person */
    bool of_failover; /* the move `epoch` is a failover, and not a switchover */
    struct run_step steps[RUN_STEP_MAX];
    uint32_t step_count;
    uint32_t input_count; /* from feature level 3 on */
    struct run_input inputs[RUN_INPUT_MAX];
    uint32_t told_count;
    struct told told[RECEIVER_MAX];
    /* For a runbook that belongs to moves, the move's old and new region; otherwise "". From
     * feature level 3 on. */
    char from[NAME_SIZE], to[NAME_SIZE];
    /* The next three members are 0 unless the run is a move's step `before_switch`. */
    /* the epoch of that move */
    uint64_t epoch;
    uint64_t timeout_ms, timed_wall_ms; /* the run's time limit, and when it began to count */
    /* From feature level 4 on: */
    uint64_t paused_wall_ms; /* since when a pause holds the run between two steps, or 0 */
    bool of_undo; /* the move `epoch` undoes another move, so a failed step asks a person */
};

/* The history of one runbook of the spec, which outlasts its runs. */
struct runbook_record {
    uint64_t slot_ms;      /* the last slot of its schedule that was handled, or 0 */
    uint64_t since_ms;     /* the slot from which its schedule counts */
    uint64_t good_wall_ms; /* when a run last succeeded; 0 if none has */
    uint32_t good, bad;    /* how many runs succeeded, and how many ended otherwise */
    /* From feature level 3 on: */
    uint64_t begun_ms;      /* the last slot that began a run, or 0 */
    uint64_t moved_wall_ms; /* time of a switch for which `after` is still to run, or 0 */
    uint64_t missed_ms;     /* the last missed slot; 0 if a run has begun since */
    uint32_t missed;        /* how many slots were missed in total */
};

/* Returns until when a run that begins now holds moves back, or 0 if its runbook allows moves. */
static inline uint64_t run_hold_end_ms(const struct spec_runbook *runbook, uint64_t now_ms) {
    return runbook->moves == MOVES_HOLD ? now_ms + 2 * runbook->expect_ms : 0;
}

static inline bool run_is_open(const struct run *run) {
    return run->phase == RUN_OPEN || run->phase == RUN_ASKS;
}

static inline bool run_is_before_switch(const struct run *run) {
    return run->epoch != 0;
}

/* Whether a person must approve a step, or decide how the run goes on. */
static inline bool run_waits_for_person(const struct run *run) {
    return run_is_open(run) && run->asked_wall_ms != 0;
}

const char *run_step_kind_text(enum run_step_kind kind);
const char *run_step_phase_text(enum run_step_phase phase);
const char *run_phase_text(enum run_phase phase);

/* Whether a stopped run was ended by a move, a release or a new spec, and not by a failure. */
bool run_gave_way(const struct run *run);

/* --- run_inputs.c --- */

/* The characters that an input's name may have. */
#define RUN_INPUT_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* Copies the runbook's steps and inputs into the run. An input gets its given value, or else its
 * default. Returns false if a given name isn't an input, an input has no value, or a step's text
 * would become too long. */
bool run_fill(struct run *run, const struct spec_runbook *runbook, const struct run_input *given,
              uint32_t given_count);
/* Writes the step's text with each $NAME replaced by the value of that input. In a program's
 * command line the value is escaped, so that it stays within one argument. Returns false if the
 * text had to be truncated. */
bool run_step_text(const struct run *run, uint32_t step, char text[RUN_TEXT_SIZE]);

/* Whether this person may neither approve nor skip the step, because the step needs the approval of
 * someone other than the person who started the run. */
bool run_needs_other_approver(const struct run *run, const struct run_step *step,
                              const char *actor);

#endif

/* Runs of runbooks (docs/topics/runbooks.md). A run is no move: it has no fence, and whoever leads
 * may do a step again that an earlier leader has begun. Only a run of `before_switch` holds a move
 * back. A run's steps are those of the spec that it was started under. */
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
    RUN_STEP_UNKNOWN, /* a program's end can't be known: only a person may start it again */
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
/* A step that nobody started for so long is no longer what people expect: the group was down, or
 * was made from old copies. */
#define RUN_START_WITHIN_MS (UINT64_C(3600) * 1000)
/* After a program's timeout, its node has so long to report the end. */
#define RUN_SILENT_MS 60000

struct run_step {
    struct spec_run_step what;
    enum run_step_phase phase;
    char region[NAME_SIZE]; /* where the service was active when it started */
    /* PROGRAM: only this node starts it, and only the process that it is at this boot number. */
    uint64_t node_id, boot;
    uint32_t retries; /* each is a program of its own */
    uint64_t epoch;   /* FAILOVER, SWITCHOVER: of its move */
    uint64_t started_wall_ms, ended_wall_ms;
    char detail[REASON_SIZE]; /* who approved it, or why it failed */
    /* PROGRAM, from feature level 3 on: */
    uint64_t start_index; /* of the entry that named node and boot; 0: below that level */
    bool has_begun;       /* its node has reported the program: no process starts it again */
};

struct run_input {
    char name[NAME_SIZE];
    char value[RUN_INPUT_SIZE];
};

struct run {
    uint64_t number; /* of the entry that began it */
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    enum run_phase phase;
    uint32_t step;          /* the current one, while it is open */
    uint64_t asked_wall_ms; /* since when it waits for a person; 0: it doesn't */
    uint64_t begun_wall_ms, ended_wall_ms;
    uint64_t ready_wall_ms; /* since when its current step may start */
    char actor[ACTOR_SIZE]; /* a person, "schedule", "before_switch" or "after" */
    char owner[NAME_SIZE];  /* its moves are of this owner's services only; "": of any */
    char reason[REASON_SIZE];
    bool scheduled;   /* no person has started it */
    bool of_failover; /* `epoch` is a failover, and no switchover */
    struct run_step steps[RUN_STEP_MAX];
    uint32_t step_count;
    uint32_t input_count; /* from feature level 3 on */
    struct run_input inputs[RUN_INPUT_MAX];
    uint32_t told_count;
    struct told told[RECEIVER_MAX];
    /* From feature level 3 on. The old and the new region of the move that the runbook is written
     * for; "": it is for no move. */
    char from[NAME_SIZE], to[NAME_SIZE];
    /* Of a run that is a move's step `before_switch`; else 0: */
    uint64_t epoch;
    uint64_t timeout_ms, timed_wall_ms; /* it may take so long, from then on */
    /* From feature level 4 on: */
    uint64_t paused_wall_ms; /* since when a pause holds it between two steps; 0: none does */
    bool of_undo;            /* `epoch` undoes a move: a failure asks a person */
};

/* What became of a runbook of the spec. */
struct runbook_record {
    uint64_t slot_ms;      /* of its schedule: the last one that was dealt with; 0: none */
    uint64_t since_ms;     /* the slot from which its schedule counts */
    uint64_t good_wall_ms; /* when a run last ended well; 0: never */
    uint32_t good, bad;    /* runs that ended well; and others */
    /* From feature level 3 on: */
    uint64_t begun_ms;      /* the slot that last began a run; 0: none */
    uint64_t moved_wall_ms; /* the switch that its `after` has yet to follow; 0: none */
    uint64_t missed_ms;     /* the last time that was missed; 0: a run has begun since */
    uint32_t missed;        /* all times that were missed */
};

/* Until when a run that begins now holds moves; 0: it doesn't. */
static inline uint64_t run_hold_end_ms(const struct spec_runbook *runbook, uint64_t now_ms) {
    return runbook->moves == MOVES_HOLD ? now_ms + 2 * runbook->expect_ms : 0;
}

static inline bool run_is_open(const struct run *run) {
    return run->phase == RUN_OPEN || run->phase == RUN_ASKS;
}

static inline bool run_is_before_switch(const struct run *run) {
    return run->epoch != 0;
}

/* A person must approve something, or decide how it goes on. */
static inline bool run_waits_for_person(const struct run *run) {
    return run_is_open(run) && run->asked_wall_ms != 0;
}

const char *run_step_kind_text(enum run_step_kind kind);
const char *run_step_phase_text(enum run_step_phase phase);
const char *run_phase_text(enum run_phase phase);

/* Whether a stopped run was ended by a move, a release or a new spec, and not by a failure. */
bool run_gave_way(const struct run *run);

/* --- run_inputs.c --- */

#define RUN_INPUT_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_" /* of a name */

/* Gives the run the runbook's steps and inputs: the given values, else the defaults. False: a given
 * name is no input, a value is missing, or a step's text would be too long. */
bool run_fill(struct run *run, const struct spec_runbook *runbook, const struct run_input *given,
              uint32_t given_count);
/* The step's text, with each $NAME replaced by the value of that input. In a program's command the
 * value is escaped, so that it stays within one argument. False: the text was cut. */
bool run_step_text(const struct run *run, uint32_t step, char text[RUN_TEXT_SIZE]);

/* Whether the step is an approval that this person may neither give nor skip. */
bool run_needs_another(const struct run *run, const struct run_step *step, const char *actor);

#endif

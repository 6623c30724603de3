/* The committed state of runs of runbooks (docs/topics/runbooks.md). runs.c applies the entries
 * that change it.
 *
 * Unlike a move, a run has no fence, and a new leader may repeat a step that an earlier leader
 * began. The only run that a move waits for is the move's own run of the runbook `before_switch`. A
 * run keeps a copy of its steps, so a later spec doesn't change them. */
#ifndef CORE_RUN_H
#define CORE_RUN_H

#include <stdint.h>

#include "base/marked_text.h"
#include "core/execution.h"
#include "core/spec.h"

enum run_step_phase {
    RUN_STEP_WAITING,
    RUN_STEP_STARTED,
    RUN_STEP_DONE,
    RUN_STEP_FAILED,
    RUN_STEP_SKIPPED,
    RUN_STEP_LAPSED,  /* no person answered the step's question in time */
    RUN_STEP_UNKNOWN, /* nobody knows how the program ended; only a person may start it again */
    RUN_STEP_PHASE_COUNT
};

enum run_phase {
    RUN_NONE, /* not started */
    RUN_OPEN,
    /* A person must decide how the run goes on, because a step has failed or the service has
     * moved. */
    RUN_ASKS,
    RUN_DONE,
    RUN_STOPPED,
    RUN_ABORTED,
    RUN_PHASE_COUNT
};

enum run_choice { CHOICE_APPROVE, CHOICE_RETRY, CHOICE_SKIP, CHOICE_ABORT, RUN_CHOICE_COUNT };

#define RUN_ANSWER_WITHIN_MS (UINT64_C(24) * 3600 * 1000)
/* A run's step may no longer start once it has been ready to start for this long, because people no
 * longer expect it. Such a delay happens when the group was down, or was restored from old copies
 * of its disks. */
#define RUN_START_WITHIN_MS (UINT64_C(3600) * 1000)
/* When a step's program has exceeded its timeout, the node that runs the program has this much more
 * time to report that it has ended. */
#define RUN_SILENT_MS 60000

struct run_step {
    struct spec_run_step what;
    enum run_step_phase phase;
    char region[NAME_SIZE]; /* the service's active region when the step started */
    /* For a step that runs a program, these identify the node that runs it, and one start of that
     * node's daemon. Only that daemon process may start the program. */
    uint64_t node_id, boot;
    /* How often the step was retried. The program of each retry is tracked separately. */
    uint32_t retries;
    /* For a step `failover` or `switchover`, the epoch of the move that the step has started. */
    uint64_t epoch;
    uint64_t started_wall_ms, ended_wall_ms;
    /* Who approved the step, or why the step failed. */
    struct marked_text detail;
    /* The next two fields are for a step that runs a program, from feature level 3 on. */
    /* The log index of the entry that chose the node to run the program, by setting `node_id` and
     * `boot`. It is 0 below feature level 3. */
    uint64_t start_index;
    /* True once the chosen node has reported that the program began. The program is then never
     * started again. */
    bool has_begun;
};

struct run_input {
    char name[NAME_SIZE];
    char value[RUN_INPUT_SIZE];
};

/* Records the last message that one receiver has got about a move or a run, so that a new leader
 * knows what is left to send (core/message.h). A service has one such record per receiver for its
 * move. A run has one per receiver for its incident, which is the part of the run that receivers
 * are told about. */
struct told {
    char receiver[NAME_SIZE];
    /* Identifies what the message was about. For a move, this is its epoch. For a run, it is the id
     * of the run's incident (struct run_incident). */
    uint64_t epoch;
    uint32_t number;
};

struct run {
    uint64_t number; /* the log index of the entry that began the run */
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    enum run_phase phase;
    uint32_t step; /* the current step, while the run is open */
    /* The time at which the run began to wait for a person's answer, or 0 if it isn't waiting. */
    uint64_t asked_wall_ms;
    uint64_t begun_wall_ms, ended_wall_ms;
    /* The time at which the current step became ready to start. */
    uint64_t ready_wall_ms;
    /* Who started the run: a person's name, "schedule", or, if a move started it, "before_switch"
     * or "after". */
    char actor[ACTOR_SIZE];
    /* The run's steps may move only services that belong to this owner. With "", they may move any
     * service. */
    char owner[NAME_SIZE];
    char reason[REASON_SIZE];
    bool scheduled; /* started by a schedule or a move, and not by a person */
    /* True if this run carries out the step `before_switch` of a failover. It is false for a
     * switchover. */
    bool of_failover;
    struct run_step steps[RUN_STEP_MAX];
    uint32_t step_count;
    uint32_t input_count; /* from feature level 3 on */
    struct run_input inputs[RUN_INPUT_MAX];
    uint32_t told_count;
    struct told told[RECEIVER_MAX];
    /* If the runbook is `before_switch` or has the key `after`, these are the move's old and new
     * region. In a run that tries, `to` is the tried region. Otherwise they are "". From feature
     * level 3 on. */
    char from[NAME_SIZE], to[NAME_SIZE];
    /* The next three fields are 0 unless this run carries out a move's step `before_switch`. */
    /* The epoch of the move that started this run. */
    uint64_t epoch;
    /* The run may last for `timeout_ms`, measured from the time `timed_wall_ms`. */
    uint64_t timeout_ms, timed_wall_ms;
    /* From feature level 4 on: */
    /* The time at which a pause stopped the run between two steps, or 0 if no pause is stopping
     * it. */
    uint64_t paused_wall_ms;
    /* True if the move that started this run undoes another move. */
    bool of_undo;
    /* From feature level 5 on: */
    bool never_asks;  /* the run's move goes on if the run fails */
    bool doubts_from; /* the region `from` may have been out of the programs' reach */
};

/* The history of one runbook of the spec, which outlasts its runs. */
struct runbook_record {
    /* The last scheduled time that was handled, for example by beginning or skipping its run. It is
     * 0 if none was handled yet. */
    uint64_t slot_ms;
    /* The scheduled time from which the schedule is in effect. It is recorded when the schedule is
     * new, and again after the nodes' clocks have been set back. */
    uint64_t since_ms;
    uint64_t good_wall_ms; /* when a run last succeeded; 0 if none has */
    uint32_t good, bad;    /* how many runs succeeded, and how many ended otherwise */
    /* From feature level 3 on: */
    /* The last slot (scheduled time) at which a run began, or 0. */
    uint64_t begun_ms;
    /* This is for a runbook with the key `after`, which runs after a move. When a move switches the
     * active region, the time is stored here to show that a run is due. The field is 0 while no
     * such run is due. */
    uint64_t moved_wall_ms;
    /* The last slot (scheduled time) whose run was missed; 0 if a run has begun since. */
    uint64_t missed_ms;
    /* How many scheduled runs were missed in total. */
    uint32_t missed;
};

/* A runbook with `moves: hold` keeps moves from beginning while it runs, but only for a limited
 * time. Returns when that time ends for a run that begins now. Returns 0 if the runbook allows
 * moves. */
static inline uint64_t run_hold_end_ms(const struct spec_runbook *runbook, uint64_t now_ms) {
    return runbook->moves == MOVES_HOLD ? now_ms + 2 * runbook->expect_ms : 0;
}

static inline bool run_is_open(const struct run *run) {
    return run->phase == RUN_OPEN || run->phase == RUN_ASKS;
}

static inline bool run_is_before_switch(const struct run *run) {
    return run->epoch != 0;
}

/* Whether the run begins with a try, so that its other steps test the raised standby. */
static inline bool run_tries(const struct run *run) {
    return run->steps[0].what.kind == RUN_TRY;
}

/* Whether the try of a scheduled run that has ended was refused, so that nothing was done. */
static inline bool run_has_missed_its_try(const struct run *run) {
    return run->scheduled && run_tries(run) && run->to[0] == '\0';
}

/* Whether a person must approve a step, or decide how the run goes on. */
static inline bool run_waits_for_person(const struct run *run) {
    return run_is_open(run) && run->asked_wall_ms != 0;
}

/* Returns the kind of execution that such a step opens (run_step_opens). */
static inline enum execution_kind run_step_execution_kind(enum run_step_kind kind) {
    return kind == RUN_TRY        ? EXECUTION_TRY
           : kind == RUN_FAILOVER ? EXECUTION_FAILOVER
                                  : EXECUTION_SWITCHOVER;
}

const char *run_step_kind_text(enum run_step_kind kind);
const char *run_step_phase_text(enum run_step_phase phase);
const char *run_phase_text(enum run_phase phase);

/* Whether a stopped run was interrupted from outside, rather than by a failure of its own. Such a
 * run was ended by a move, by a new spec, or because the service was released. Or its try was
 * interrupted, or was refused at its scheduled time. */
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

/* Whether `actor` is forbidden to approve or skip the step. That is so if `actor` started the run,
 * and the step needs the approval of a second person. */
bool run_needs_other_approver(const struct run *run, const struct run_step *step,
                              const char *actor);

#endif

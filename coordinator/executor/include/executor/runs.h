/* Carries out the runs of runbooks (core/run.h) on the leader: starts each step, watches its
 * progress, and proposes how it ended. Everything that this module remembers may be lost at any
 * moment. The next leader then repeats the requests of the current step, which does no harm. A
 * step's program isn't started here, but by local_programs.h, on the node that the log names. */
#ifndef EXECUTOR_RUNS_H
#define EXECUTOR_RUNS_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "core/policy.h"
#include "executor/executor.h"
#include "driver/driver.h"

/* Receives a description of how the delivery of a message went. */
typedef void (*runs_message_sent_cb)(void *context, struct marked_text words);

struct runs_options {
    uv_loop_t *loop;
    const struct clock *clock;
    /* The caller owns these drivers, and closes them after runs_close has finished. */
    struct driver *drivers[TARGET_KIND_COUNT];

    struct proposer proposer;
    /* The runs read DNS and copies there, and write why a step isn't done yet. */
    struct readings *readings;
    uint64_t boot; /* this process's boot number, which rises with each start of noctuad */
    /* Returns a node's last report, or NULL if the node has sent none in this Raft term. */
    const struct report *(*report)(void *context, uint64_t node_id);
    /* Gives the policy's input (leader_input), by which the gates judge a run's move. */
    void (*policy_input)(void *context, struct policy_input *ret);
    /* Sends the message of the run's current step to the receivers, and calls on_told once with the
     * result, possibly before returning. If there is no receiver, returns false and doesn't call
     * on_told. */
    bool (*tell)(void *context, const struct run *run, runs_message_sent_cb on_told,
                 void *told_context);
    void *context;
};

struct runs;

struct runs *runs_create(const struct runs_options *options);
/* Call this when the node gains or loses the leadership. */
void runs_lead(struct runs *runs, bool leads, uint64_t term);
/* Call this after a log entry was applied. It only schedules a search for runs that have work to
 * do, so it is cheap. */
void runs_poke(struct runs *runs);
/* Writes the ID of the run's current step: "service/INCARNATION.rRUN/STEP", followed by ".RETRY"
 * after a retry. The incarnation is a number that rises when the group is made anew. The ID marks
 * the step's changes at a target, and names the record of the step's program on the disk. */
void run_step_eid(const struct run *run, uint64_t incarnation, char eid[EID_SIZE]);
/* Like run_step_eid, but writes the ID of the given step and retry of the run, rather than of the
 * current ones. */
void run_program_eid(const struct run *run, uint32_t step, uint32_t retry, uint64_t incarnation,
                     char eid[EID_SIZE]);
/* Like run_step_eid, for a program whose run may no longer be in the state. */
void program_eid(const char *service, const struct started_program *program, uint64_t incarnation,
                 char eid[EID_SIZE]);

/* When the last request has ended, frees `runs` and calls on_closed. */
void runs_close(struct runs *runs, void (*on_closed)(void *context), void *context);

#endif

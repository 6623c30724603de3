/* Carries the runs of runbooks out (core/run.h), on the leader: starts steps, looks how they get
 * on, and proposes how they ended. What it remembers may be lost at any moment: the next leader
 * begins the current step again, which does no harm. */
#ifndef EXECUTOR_RUNS_H
#define EXECUTOR_RUNS_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/error.h"
#include "core/dns.h"
#include "core/policy.h"
#include "executor/executor.h"
#include "driver/driver.h"

typedef void (*runs_told_cb)(void *context, const char *words);

struct runs_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct driver *drivers[TARGET_KIND_COUNT]; /* the caller's; closed after the runs */
    struct proposer proposer;
    /* This process's boot number; and what a node has reported last (NULL: nothing this term). */
    uint64_t (*boot)(void *context);
    const struct report *(*report)(void *context, uint64_t node_id);
    /* The move that the run's current step is. False: why it can't begin now. */
    bool (*plan_move)(void *context, const struct run *run, struct command_move *ret,
                      char why[REASON_SIZE]);
    /* Sends the message of the run's current step to everybody; on_told fires once with what came
     * of it, perhaps inside this call. False, and no callback: there is nobody to tell. */
    bool (*tell)(void *context, const struct run *run, runs_told_cb on_told, void *told_context);
    /* Where the name servers send the users of the service at that place in the spec. */
    enum answers_result (*dns_answers)(void *context, uint32_t service);
    void *context;
};

struct runs;

enum error_code runs_create(const struct runs_options *options, struct runs **ret,
                            struct error *error);
void runs_lead(struct runs *runs, bool leads, uint64_t term);
/* Something was applied: looks for work soon. Cheap. */
void runs_poke(struct runs *runs);
/* Why the run's current step isn't done yet; "": nothing is known. */
const char *runs_trouble(const struct runs *runs, uint64_t number);
/* "service/incarnation.rN/step", and ".RETRY" behind it: for a change's marks, and a program's
 * results. */
void run_step_eid(const struct run *run, uint64_t incarnation, char eid[EID_SIZE]);
/* The same of any step, and of each of its tries. */
void run_program_eid(const struct run *run, uint32_t step, uint32_t retry, uint64_t incarnation,
                     char eid[EID_SIZE]);
/* The same for a program whose run the state may have dropped. */
void program_eid(const char *service, const struct started_program *program, uint64_t incarnation,
                 char eid[EID_SIZE]);

/* on_closed fires when the last request has come back; then it is freed. */
void runs_close(struct runs *runs, void (*on_closed)(void *context), void *context);

#endif

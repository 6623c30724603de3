/* What a node does with the records of its programs. The records are in the data directory, and
 * the main loop must not wait for that disk. So local_programs.c writes down errands, each with
 * copies of all that it needs from the state, and another thread carries them out in their order.
 */
#ifndef EXECUTOR_PROGRAM_ERRANDS_H
#define EXECUTOR_PROGRAM_ERRANDS_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "base/buffer.h"
#include "executor/local_programs.h"

enum errand_kind {
    ERRAND_START, /* starts the program of a run's current step, and then is an ERRAND_LOOK */
    ERRAND_LOOK,  /* reads what has become of the program of a run's current step */
    ERRAND_STOP,  /* tells an abandoned program to stop */
    ERRAND_AWAIT, /* also finds out whether the abandoned program is over */
};

struct errand {
    STAILQ_ENTRY(errand) link;
    enum errand_kind kind;
    char id[EID_SIZE];
    /* The errand brings `news` up to date, and the main loop copies it to *news_place. With
     * ERRAND_STOP there is no such place. */
    struct program_news news, *news_place;

    /* For ERRAND_START and ERRAND_LOOK: */
    struct run_step step;
    char command[RUN_TEXT_SIZE];
    /* For ERRAND_START, as in struct program_request: */
    char service[NAME_SIZE], from[NAME_SIZE], to[NAME_SIZE];
    const char *move_kind; /* a constant */
    uint64_t epoch;
    /* Set by the main loop if the program must no longer be started. */
    atomic_bool is_withdrawn;
};

struct errands {
    STAILQ_HEAD(, errand) list;
    const struct node_config *config; /* only keys that no reload changes are read */
    const struct clock *clock;
    uint64_t boot;
    uint64_t records_since; /* as in struct local_programs; read from the disk if it is 0 */
    struct buffer secret_variables;
};

void errands_carry_out(struct errands *errands);

#endif

/* Starts, stops and checks a runbook's programs outside the main loop. This work uses the programs'
 * records in the data directory, and the main loop must not block on the disk. So local_programs.c
 * builds a list of jobs, called errands, and another thread carries them out in order. Each errand
 * has its own copy of the data that it needs from the state. */
#ifndef EXECUTOR_PROGRAM_ERRANDS_H
#define EXECUTOR_PROGRAM_ERRANDS_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "base/buffer.h"
#include "executor/local_programs.h"

enum errand_kind {
    ERRAND_START, /* starts the program of a runbook's current step, then acts as ERRAND_LOOK */
    ERRAND_LOOK,  /* reads the status of the program of a runbook's current step */
    ERRAND_STOP,  /* stops a program whose runbook step has been given up */
    ERRAND_AWAIT, /* like ERRAND_STOP, but also reports whether the program has ended */
};

struct errand {
    STAILQ_ENTRY(errand) link;
    enum errand_kind kind;
    char id[EID_SIZE];
    /* `news` is what this node knows about the program, such as whether it has ended. The worker
     * thread updates `news`, and the main loop then copies it to *news_place. For ERRAND_STOP,
     * `news_place` is NULL. */
    struct program_news news, *news_place;

    /* For ERRAND_START and ERRAND_LOOK: */
    struct run_step step;
    char command[RUN_TEXT_SIZE];
    char service[NAME_SIZE];
    /* Whether the program belongs to a move's `before_switch`. Only such a program learns the
     * users' region, and the regions that are dead, one on each line. */
    bool is_of_move;
    char users_region[NAME_SIZE], dead_regions[REGION_MAX * NAME_SIZE + 1];
    /* For ERRAND_START only: the move for which the program runs. The fields are passed on in
     * struct program_request. */
    char from[NAME_SIZE], to[NAME_SIZE];
    const char *move_kind; /* a static string, so it needn't be copied */
    uint64_t epoch;
    /* Set by the main loop if the program must no longer be started. */
    atomic_bool is_withdrawn;
};

struct errands {
    STAILQ_HEAD(, errand) list;
    /* The node's configuration, which the main loop may reload at any time. So the worker thread
     * may read only those settings that a reload never changes. */
    const struct node_config *config;
    const struct clock *clock;
    uint64_t boot;
    /* The boot number (which rises with each start of noctuad) since which the disk has a record of
     * every program that this node has started. 0 until it is read from the disk. */
    uint64_t records_since;
    struct buffer secret_variables;
};

void errands_carry_out(struct errands *errands);

#endif

/* What the executor remembers of a step while it leads. */
#ifndef EXECUTOR_TASK_H
#define EXECUTOR_TASK_H

#include "core/pending.h"
#include "driver/capacity.h"
#include "executor/options.h"

/* Every step of the longest plans of all services at once: a step that can't end, since its control
 * plane is dead, must not take the place of another service's switch. */
#define TASK_MAX (SERVICE_MAX * (DEBT_MAX + ZONE_MAX + 7 + CAPACITY_MAX + 1))
#define TASK_FIRST_DELAY_MS 100
#define TASK_LONGEST_DELAY_MS 8000
#define TASK_ACT_AGAIN_MS 5000 /* an election takes its time: not asked for twice at once */
/* A handover that fails has stopped the writes. They run so long before the next one begins; twice
 * and then four times as long after further failures. */
#define HANDOVER_PAUSE_MS 10000
#define FORCE_SHOWS_MS 60000   /* a forced config is seen by then, or a person must look */
#define READMIT_TRIES_MS 30000 /* a readmission holds a failover up for no longer than that */
#define SET_WAITS_MS 30000     /* for what keeps a replica set from taking a config to pass */
#define SET_LOOKS_MS 2000      /* ... between two looks, at most */
#define TASK_WAIT_MS 250       /* at least, between two looks at a change that is not in sync */
#define SEND_DEADLINE_MS 5000  /* from the proposal of ATTEMPT to the first byte */
/* Of zones: Route 53 takes one change of a zone at a time, and some a second in all. So many come
 * to their turn within SEND_DEADLINE_MS. */
#define ATTEMPTS_AT_ONCE 16
#define ATTEMPTS_OF_ZONE_AT_ONCE 4
#define REFUSAL_MAX 3       /* one after the other, for what a change says: then it is given up */
#define MISSING_MAX 6       /* so often a zone isn't there before it is believed to be gone */
#define LATCH_DENIED_MAX 10 /* so often a latch denies a read, half a minute, before it is left */
#define SET_LOOK_TIMEOUTS 6 /* seeds, members, those that only the config names; a connection */

struct task;
typedef void (*task_send_cb)(struct task *task, uint32_t service);

struct task {
    struct executor *executor;
    task_send_cb send; /* of the ATTEMPT under way */
    char service[NAME_SIZE];
    uint64_t epoch;
    uint32_t step;
    uint64_t term;

    bool busy;                  /* a read, a send or a proposal is under way */
    uint64_t next_ms;           /* CLOCK_BOOTTIME: not before */
    uint32_t delay_ms;          /* of the next back-off */
    enum command_kind proposed; /* last */
    uint64_t proposed_ms;       /* when the ATTEMPT under way was proposed */
    char zone[NAME_SIZE];       /* ... that changes this zone; "": another kind of target */
    uint32_t waited_ms;         /* for its change to be in sync */
    uint64_t acted_ms; /* when the last act on the replica set was sent; 0: none this term */
    char obstacle[REASON_SIZE]; /* why the last act failed; an act that only pauses keeps it */
    uint32_t failed_handovers;
    uint64_t next_handover_ms; /* no primary is asked to step down before */
    uint64_t resolving_ms; /* force, readmit: when it was first looked for after it was sent; 0: not
                              yet */
    bool force_failed;     /* ... and nobody said yes */
    char sync_change_id[CHANGE_ID_SIZE]; /* of a touch or a burn: what its INSYNC proves ... */
    char sync_fence[FENCE_SIZE];         /* ... is this fence, and no other */
    char fence_sent[FENCE_SIZE];         /* by the touch or burn under way */
    enum step_action sending;            /* BURN, TOUCH or ATTEMPT */
    char fence_read[FENCE_SIZE];
    char fence_form[DRIVER_FENCE_FORM_MAX]; /* of fence_read */
    bool fence_present;
    uint32_t refusals; /* in a row, for what the change says; of capacity: changes not accepted */
    uint32_t missing;  /* reads in a row that found no zone, or were denied */
    char trouble[REASON_SIZE];

    /* Of a capacity, and of the step that waits for it: */
    uint64_t first_ms;           /* when this leader came to it */
    uint64_t heard_ms;           /* when the target answered last; 0: never */
    struct driver_copies copies; /* as it said then */
    bool was_raised;             /* ... and so many were asked for as are wanted */
    bool is_refused;             /* the target said no since */
    bool wakes;                  /* the last attempt only woke the target */
    uint32_t raises;             /* that the target accepted from this leader, without the wakes */
    uint64_t stuck_ms;           /* since when no more copies come, after the raise; 0: they may */
};

/* When this node, as a leader or a follower, first saw that a move waits for capacity. */
struct seen_wait {
    uint64_t start_index; /* of the step `capacity`; 0: none */
    uint64_t since_ms;
};

struct executor {
    struct executor_options options;
    uv_timer_t timer;
    bool leads, closing;
    uint64_t term;
    uint32_t busy_count;
    uint32_t task_count; /* of `tasks`, that were used once: places beyond are never looked at */
    struct task tasks[TASK_MAX];
    struct seen_wait waits[SERVICE_MAX]; /* by place */
    void (*on_task_ended)(struct executor *executor);
    void (*on_closed)(void *context);
    void *closed_context;
};

uint64_t executor_now(const struct executor *executor);
const struct state *executor_state(const struct executor *executor);

/* The task's place in today's state; false: its execution is over or we lead no more. */
bool task_locate(const struct task *task, uint32_t *ret_service);
void task_begin(struct task *task);
/* The work under way is over: look again after delay_ms. */
void task_end(struct task *task, uint32_t delay_ms);
/* ... after the task's growing, jittered back-off, because of `trouble`. */
void task_end_in_trouble(struct task *task, const char *trouble);
void task_propose(struct task *task, enum command_kind kind, const struct command_step *fields,
                  propose_cb on_done);

const struct step *task_step(const struct task *task, uint32_t service);
struct command_step task_fields(const struct task *task, uint32_t service);
/* How long ago DECIDE's TICK was proposed, by our own stopwatch. */
uint64_t task_begin_age_ms(const struct task *task);
/* The last moment for the first byte of what is begun at from_ms. A look at every member of a
 * replica set comes before it, and those that hang take their time-outs. */
uint64_t task_send_until_ms(uint64_t from_ms, const struct driver_target *target);
struct driver *task_driver(const struct task *task, uint32_t service);
/* The end of a proposal after which nothing is to be done but to look again. */
void task_on_proposed(void *context, enum error_code error, enum core_error answer, uint64_t index);
void task_propose_outcome(struct task *task, uint32_t service, enum step_phase outcome,
                          const char *detail);
/* What a reading says of the fence, for the change that follows. */
void task_keep_fence(struct task *task, const struct driver_reading *reading);

/* A cancel came in between: a request that hasn't left stays here. */
bool task_is_cancelled(const struct task *task, uint32_t service);
/* The last task of a step of the same move; NULL: none yet. */
const struct task *task_beside(const struct task *task, uint32_t step);

#endif

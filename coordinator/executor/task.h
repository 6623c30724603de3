/* A task is what the leader remembers about one step of an open execution. A task works in rounds.
 * A round starts with task_begin, may read, propose or send, and finishes with task_end. executor.c
 * creates the tasks and starts their rounds; the other files have the work for each kind of
 * step. */
#ifndef EXECUTOR_TASK_H
#define EXECUTOR_TASK_H

#include "core/pending.h"
#include "driver/capacity.h"
#include "executor/executor.h"

/* The number of tasks. It is enough for every step even if all services run their longest plans at
 * once. With fewer, steps that can't end because their target's API is down could use up all tasks,
 * and another service's step `switch` would get none. */
#define TASK_MAX (SERVICE_MAX * (DEBT_MAX + ZONE_MAX + 7 + CAPACITY_MAX + 1))
#define TASK_FIRST_DELAY_MS 100
#define TASK_LONGEST_DELAY_MS 8000
/* A request that a replica set or a capacity has accepted isn't repeated sooner than this, because
 * its effect takes time. A replica set has to hold an election, for example. */
#define TASK_ACT_AGAIN_MS 5000
/* A failed attempt to make another member the MongoDB primary interrupts the application's writes.
 * So the next attempt waits this long, and the application can write meanwhile. The pause is twice
 * as long after the second failure, and four times as long after later ones. */
#define HANDOVER_PAUSE_MS 10000
/* If reads of the replica set don't show a forced config after this time, the step's outcome is
 * unknown, and a person must investigate. */
#define FORCE_SHOWS_MS 60000
#define READMIT_TRIES_MS 30000 /* the longest that a readmission may delay a failover */
#define SET_WAITS_MS 30000     /* how long a step waits for a replica set to accept configs */
#define SET_LOOKS_MS 2000      /* the longest pause between reads of such a replica set */

/* The shortest pause between two rounds of a waiting task, for example while its change hasn't
 * reached all name servers. */
#define TASK_WAIT_MS 250

/* The longest time allowed from proposing the log entry ATTEMPT to sending the request's first
 * byte. */
#define SEND_DEADLINE_MS 5000

/* The most changes of DNS zones that may be under way at once: in total, and in one zone. Route 53
 * accepts one change per zone at a time, and a few per second in total, so changes have to queue.
 * These limits keep the queue short enough for each change to be sent within SEND_DEADLINE_MS. */
#define ATTEMPTS_AT_ONCE 16
#define ATTEMPTS_OF_ZONE_AT_ONCE 4
/* A step is given up when the target has refused its change this many times in a row because of
 * what the change contains. */
#define REFUSAL_MAX 3
#define MISSING_MAX 6 /* a zone counts as deleted after this many reads in a row don't find it */
/* A step that writes a latch ends as refused when S3 has denied this many reads in a row. These
 * reads take about half a minute. */
#define LATCH_DENIED_MAX 10
/* One read of a replica set may take this many times the set's `timeout` from the spec. The read
 * has three stages: it asks the seed hosts, then the members, and then the members that only the
 * set's config names. Each stage may need a new connection as well as a query. */
#define SET_LOOK_TIMEOUTS 6

struct task;
typedef void (*task_send_cb)(struct task *task, uint32_t service);

struct task {
    struct executor *executor;
    task_send_cb send; /* called when the ATTEMPT under way is applied */
    char service[NAME_SIZE];
    uint64_t epoch;
    uint32_t step;
    uint64_t term;

    bool busy;                  /* a read, a send or a proposal is under way */
    uint64_t next_ms;           /* the earliest CLOCK_BOOTTIME for the next round */
    uint32_t delay_ms;          /* the length of the next back-off */
    enum command_kind proposed; /* the kind of the last proposed entry */
    uint64_t proposed_ms;       /* when the ATTEMPT under way was proposed */
    char zone[NAME_SIZE];       /* the zone that this ATTEMPT changes; "" for other targets */

    /* How long the task has waited for its change to be in sync, that is, to reach all name
     * servers. */
    uint32_t waited_ms;

    /* When the last request to the replica set or the capacity was sent; 0 if none was sent in this
     * Raft term. */
    uint64_t acted_ms;
    /* Why the last request to the replica set failed. An attempt may be skipped because it is too
     * early to ask the primary to step down again (`next_handover_ms`). The text then still
     * describes the earlier failure. */
    char obstacle[REASON_SIZE];
    uint32_t failed_handovers;
    uint64_t next_handover_ms; /* no primary is asked to step down before this time */
    /* For `force` and `readmit`, when the task first checked the result of its request; 0 if it
     * hasn't yet. */
    uint64_t resolving_ms;
    bool force_failed; /* the only request of `force` or `lower` is known to have failed */
    /* The ID that the target gave to the last change that it accepted from this task and that wrote
     * only the fence. Such a change either burns the fence (ACTION_BURN), or writes the same fence
     * again (ACTION_TOUCH). */
    char sync_change_id[CHANGE_ID_SIZE];

    /* The fence that the change `sync_change_id` wrote. Once that change has reached all name
     * servers, this fence is known to be durable. The change proves nothing about any other fence
     * that a read may find. */
    char sync_fence[FENCE_SIZE];

    /* While a request that writes only the fence (ACTION_BURN or ACTION_TOUCH) is under way, the
     * fence that the request writes. */
    char fence_sent[FENCE_SIZE];

    /* What the last request was for: ACTION_ATTEMPT, ACTION_BURN or ACTION_TOUCH. */
    enum step_action sending;

    char fence_read[FENCE_SIZE];

    /* `fence_read` in the exact form in which the zone stores it, with its TTL and quoting. */
    char fence_form[DRIVER_FENCE_FORM_MAX];

    bool fence_present;
    /* How many times in a row the target has refused the step's change because of its content. For
     * a step that scales replicas, it counts every request in a row that wasn't accepted. */
    uint32_t refusals;
    uint32_t missing; /* reads in a row that found no zone, or were denied */
    char trouble[REASON_SIZE];

    /* The remaining members are for the steps `scale` and `lower`, and for the step `capacity`,
     * which waits for the replicas. One exception: task_waits_for_set uses `first_ms` too. */
    uint64_t first_ms;           /* when this leader first worked on the step */
    uint64_t heard_ms;           /* when the target last answered; 0 if it never has */
    struct driver_copies copies; /* the target's last answer */

    /* True if some read has shown the target set to the wanted number of replicas. */
    bool was_raised;

    bool is_refused; /* the target has refused a read or a change */

    /* True if the last attempt didn't raise the number of replicas, but only woke the target: it
     * told the platform to retry starting replicas at once. */
    bool wakes;

    /* How many requests to scale the target has accepted from this leader. Requests that only made
     * the platform retry (see `wakes`) don't count. */
    uint32_t raises;
    /* Since when scaling up has been stuck, meaning that the platform starts no more replicas; 0 if
     * it isn't stuck. */
    uint64_t stuck_ms;
};

/* Records when this node first saw that a move was waiting for its replicas. Followers record this
 * too, because they may become leader during the wait. */
struct seen_wait {
    uint64_t start_index; /* the start_index of the step `capacity`; 0 if none was seen */
    uint64_t since_ms;
};

struct executor {
    struct executor_options options;
    uv_timer_t timer;
    bool leads, closing;
    uint64_t term;
    uint32_t busy_count;
    uint32_t task_count; /* how many elements of `tasks` were ever used */
    struct task tasks[TASK_MAX];
    struct seen_wait waits[SERVICE_MAX]; /* indexed like the spec's services */
    void (*on_task_ended)(struct executor *executor);
    void (*on_closed)(void *context);
    void *closed_context;
};

/* Returns CLOCK_BOOTTIME in milliseconds. */
uint64_t executor_now(const struct executor *executor);
const struct state *executor_state(const struct executor *executor);

/* Finds the index of the task's service in the current state. Returns false if the task's execution
 * is over, or if this node no longer leads in the Raft term in which it created the task. Callbacks
 * must call this first, because the state may have changed during a request. */
bool task_locate(const struct task *task, uint32_t *ret_service);
/* Begins a round, and marks the task as busy until task_end. */
void task_begin(struct task *task);
/* Ends the round. The next round starts after delay_ms at the earliest. */
void task_end(struct task *task, uint32_t delay_ms);
/* Ends the task's round because of a problem. `noctuactl status` shows the text `trouble`. The next
 * round starts after a growing back-off with jitter. */
void task_end_in_trouble(struct task *task, const char *trouble);
/* Proposes an entry about the step. on_done gets the task as its context. */
void task_propose(struct task *task, enum command_kind kind, const struct command_step *fields,
                  propose_cb on_done);

const struct step *task_step(const struct task *task, uint32_t service);
/* Returns the fields for a log entry about the task's step, with the service, the epoch and the
 * step's index filled in. All other fields are zero. */
struct command_step task_fields(const struct task *task, uint32_t service);
/* Returns how long ago, by CLOCK_BOOTTIME, this node proposed the last applied TICK (the log entry
 * that records the time). The age matters because a move may begin only soon after that TICK.
 * Returns TIME_MAX_MS if there is no such TICK. */
uint64_t task_begin_age_ms(const struct task *task);
/* Returns the deadline for sending the first byte of a request. The allowed time starts at from_ms,
 * which is usually when the request's ATTEMPT entry was proposed. A replica set gets more time,
 * because its driver first reads every member, and waits for those that hang. */
uint64_t task_send_until_ms(uint64_t from_ms, const struct driver_target *target);
/* Describes the step's target, and writes the step's eid (effect id), which marks its requests.
 * Returns false if the target is gone (see target_of_step). */
bool task_target(const struct task *task, uint32_t service, struct driver_target *ret,
                 char ret_eid[EID_SIZE]);
struct driver *task_driver(const struct task *task, uint32_t service);
/* The callback for a proposal that needs no further action. It ends the round, with a back-off if
 * the entry wasn't accepted. */
void task_on_proposed(void *context, enum error_code error, enum core_error answer, uint64_t index);
void task_propose_outcome(struct task *task, uint32_t service, enum step_phase outcome,
                          const char *detail);
/* Proposes the outcome REFUSED with its cause. Steps with a fence use this function, because the
 * advice for people depends on the cause. */
void task_propose_refusal(struct task *task, uint32_t service, enum step_cause cause,
                          const char *detail);
/* Stores the fence from `reading` in the task. The task's next change of the target, or its OUTCOME
 * entry, names that fence. */
void task_keep_fence(struct task *task, const struct driver_reading *reading);

/* Returns whether the execution is being cancelled. A request that wasn't sent yet must then not be
 * sent. */
bool task_is_cancelled(const struct task *task, uint32_t service);
/* Returns the task of another step of the same execution, or NULL if that step has no task yet. */
const struct task *task_beside(const struct task *task, uint32_t step);

#endif

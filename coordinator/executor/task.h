/* A task is what the leader remembers about one step of an open execution. A task works in rounds.
 * A round starts with task_begin, may read, propose or send, and finishes with task_end. executor.c
 * creates the tasks and starts their rounds; the other files have the work for each kind of
 * step. */
#ifndef EXECUTOR_TASK_H
#define EXECUTOR_TASK_H

#include "core/pending.h"
#include "driver/capacity.h"
#include "executor/executor.h"

/* The size of the array of tasks. It has a task for every step, even if all services run their
 * longest plans at once. A smaller array could fill up with steps that can't end because their
 * target's API is down. The step `switch` of another service would then get no task. */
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
/* For how long one leader keeps MongoDB from deposing the primary by priority. Most switchovers
 * are undone before then (SET_STUCK_MS). But an undo may lack its approval, be vetoed or paused,
 * and the switchover of a half-moved service is never undone. After this time, such a switchover
 * risks some `w: 1` writes in order to end. */
#define BAR_TAKEOVER_MS 100000
/* If reads of the replica set don't show a forced config after this time, the step's outcome is
 * unknown, and a person must investigate. */
#define FORCE_SHOWS_MS 60000
/* A step `readmit` stops retrying after this time, which limits how long it delays a failover. */
#define READMIT_TRIES_MS 30000
/* If a replica set can't accept a new config, a step waits this long before it ends as refused. The
 * step `prefer` waits without limit. */
#define SET_WAITS_MS 30000
/* How long the switch of an adoption after a recovery waits for the adoption's fences. */
#define FENCES_WAIT_MS 5000
/* While a step waits for a replica set to accept a new config, the step pauses at most this long
 * between two reads of the set. */
#define SET_LOOKS_MS 2000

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
/* The same for the steps `lower` in AWS, which queue for the account's quota. They get only one
 * attempt, so one that missed its deadline would fail. */
#define LOWERINGS_AT_ONCE 4
/* A step is given up when the target has refused its change this many times in a row because of
 * what the change contains. */
#define REFUSAL_MAX 3
/* A DNS zone is treated as deleted when this many reads in a row haven't found it. */
#define MISSING_MAX 6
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
    /* The function that sends the step's request. It is called once the proposed log entry ATTEMPT
     * has been applied. */
    task_send_cb send;

    char service[NAME_SIZE];
    uint64_t epoch;
    uint32_t step;
    uint64_t term;

    bool busy;         /* a read, a send or a proposal is under way */
    uint64_t begun_ms; /* when the last round began */
    uint64_t next_ms;  /* the earliest CLOCK_BOOTTIME for the next round */
    /* The pause (back-off) that follows if the next round fails. It grows with each failure. */
    uint32_t delay_ms;

    enum command_kind proposed; /* the kind of the last proposed entry */
    /* The time at which this task last proposed the log entry ATTEMPT. */
    uint64_t proposed_ms;
    /* The ID of the DNS zone that the task's last attempt was to change; "" if the step has no
     * zone. */
    char zone[DNS_NAME_SIZE];

    /* How long the task has waited for its change to be in sync, that is, to reach all name
     * servers. */
    uint32_t waited_ms;

    /* When the last request to the replica set or the capacity was sent; 0 if none was sent in this
     * Raft term. */
    uint64_t acted_ms;
    /* The error message of the last failed request to the replica set. It is kept because an
     * attempt may fail without a message of its own. That happens when the attempt is skipped
     * because the primary may not be asked to step down again yet (`next_handover_ms`). People are
     * then shown this earlier message. */
    struct marked_text obstacle;
    uint32_t failed_handovers;
    /* After a failed attempt to change the MongoDB primary, the task doesn't ask the primary to
     * step down again before this time. */
    uint64_t next_handover_ms;
    /* The steps `force` and `readmit` wait only a limited time for their change to succeed. That
     * wait began at this time, when the task first read the replica set to check the result. 0 if
     * the wait hasn't begun. */
    uint64_t resolving_ms;
    /* The steps `force` and `lower` send their request only once. This is true if that request is
     * known to have failed. */
    bool force_failed;
    /* A task may send a change that writes nothing but the fence, either to burn the fence
     * (ACTION_BURN) or to write the same fence again (ACTION_TOUCH). This is the ID that the target
     * gave to the last such change that it accepted. The task uses the ID to ask whether the change
     * has reached all name servers. */
    char sync_change_id[CHANGE_ID_SIZE];

    /* The fence that the change `sync_change_id` wrote. Once that change has reached all name
     * servers, this fence is known to be durable. The change proves nothing about any other fence
     * that a read may find. */
    char sync_fence[FENCE_SIZE];

    /* The fence that the task has sent in its last request that writes nothing but the fence. It is
     * copied to `sync_fence` if the target accepts the request. */
    char fence_sent[FENCE_SIZE];

    /* The purpose of the last request: to make the step's own change (ACTION_ATTEMPT), to burn the
     * fence (ACTION_BURN), or to write the same fence again (ACTION_TOUCH). */
    enum step_action sending;

    char fence_read[FENCE_SIZE]; /* "" if the last read showed no fence */

    /* `fence_read` in the exact form in which the zone stores it, with its TTL and quoting. */
    char fence_form[DRIVER_FENCE_FORM_MAX];

    bool has_read_change;   /* some read has shown the step's change of the records */
    uint32_t void_attempts; /* how many of the step's attempts are known to have changed nothing */
    uint64_t looked_ms;     /* when executor_look_out last began a read for the step */
    /* How many times in a row the target has refused the step's change because of what the change
     * contains. The steps `scale` and `lower` count more broadly: any request that wasn't accepted
     * raises this number. */
    uint32_t refusals;
    /* How many reads of the target in a row have failed in one particular way. Before the step's
     * INTENT entry, this counts reads for which access was denied. Afterwards it counts reads that
     * didn't find the zone. */
    uint32_t missing;

    struct marked_text trouble;

    /* The remaining members are for the steps `scale` and `lower`, and for the step `capacity`,
     * which waits for the replicas. Other steps use `first_ms` too. */
    uint64_t first_ms;           /* when this leader first worked on the step */
    uint64_t heard_ms;           /* when the target last answered; 0 if it never has */
    struct driver_copies copies; /* the target's last answer */

    /* True if some read has shown the target set to the wanted number of replicas. */
    bool was_raised;

    bool is_refused; /* the target has refused a read or a change */

    /* True if the last attempt was sent only to make the platform retry at once to start the
     * missing replicas. Such an attempt doesn't raise the requested number of replicas. */
    bool wakes;

    /* How many of this leader's requests to change the number of replicas the target has accepted.
     * A request that only made the platform retry (see `wakes`) isn't counted. */
    uint32_t raises;
    /* Since when scaling up has been stuck, meaning that the platform starts no more replicas; 0 if
     * it isn't stuck. */
    uint64_t stuck_ms;
};

/* Records when this node first saw that a move was waiting for its replicas. Followers record this
 * too, because they may become leader during the wait. */
struct seen_wait {
    /* The log index at which the move's step `capacity` started, which tells one wait from another.
     * 0 if this node has seen no such step. */
    uint64_t start_index;

    uint64_t since_ms;
};

struct executor {
    struct executor_options options;
    uv_timer_t timer;
    bool leads, closing;
    uint64_t term;
    uint32_t busy_count;
    uint32_t look_count; /* the reads of executor_look_out that are under way */
    uint64_t looked_ms;  /* when the last of them began */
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
/* Returns how long this leader has worked on the step. The first call starts the stopwatch. */
uint64_t task_tried_ms(struct task *task);

/* Begins a round, and marks the task as busy until task_end. */
void task_begin(struct task *task);
/* Ends the round. The next round starts after delay_ms at the earliest. */
void task_end(struct task *task, uint32_t delay_ms);
/* Writes task->trouble into the table of readings, unless the task is of an earlier term or
 * execution. */
void task_show_trouble(const struct task *task);
/* Ends the task's round because of a problem. `noctuactl status` shows the text `trouble`. The next
 * round starts after a growing back-off with jitter. */
void task_end_in_trouble(struct task *task, struct marked_text trouble);
/* Proposes an entry about the step. on_done gets the task as its context. */
void task_propose(struct task *task, enum command_kind kind, const struct command_step *fields,
                  propose_cb on_done);

const struct step *task_step(const struct task *task, uint32_t service);
/* Returns the fields for a log entry about the task's step, with the service, the epoch and the
 * step's index filled in. All other fields are zero. */
struct command_step task_fields(const struct task *task, uint32_t service);
/* Returns how many milliseconds ago this node proposed the last applied TICK entry, measured with
 * CLOCK_BOOTTIME. Returns TIME_MAX_MS if there is no such entry. The caller puts this age into its
 * proposal, because a move may begin only if the last TICK entry is recent. */
uint64_t task_begin_age_ms(const struct task *task);
/* Returns the deadline for sending the first byte of a request. The allowed time starts at from_ms,
 * which is usually when the request's ATTEMPT entry was proposed. A replica set gets more time,
 * because its driver first reads every member, and waits for those that hang. */
uint64_t task_send_until_ms(uint64_t from_ms, const struct driver_target *target);
/* Fills *ret with the description of the step's target that a driver needs. Also writes the step's
 * ID (eid), with which its requests are marked. Returns false if the target is gone (see
 * target_of_step). */
bool task_target(const struct task *task, uint32_t service, struct driver_target *ret,
                 char ret_eid[EID_SIZE]);
struct driver *task_driver(const struct task *task, uint32_t service);
/* The callback for a proposal that needs no further action. It ends the round, with a back-off if
 * the entry wasn't accepted. */
void task_on_proposed(void *context, enum error_code error, enum core_error answer, uint64_t index);
void task_propose_outcome(struct task *task, uint32_t service, enum step_phase outcome,
                          struct marked_text detail);
/* Proposes the log entry OUTCOME that ends the step as refused, and includes the cause, such as a
 * missing fence. Steps with a fence use this function, because the cause decides which advice
 * people are given. */
void task_propose_refusal(struct task *task, uint32_t service, enum step_cause cause,
                          struct marked_text detail);
/* Ends the step as done, although it fell short, for example because the name server has skipped a
 * record. */
void task_propose_short(struct task *task, uint32_t service, enum step_cause cause,
                        struct marked_text detail);
/* Remembers in the task which fence the target had in `reading`. A later burn of the fence is sent
 * on the condition that the target still has that fence. The step's OUTCOME entry records the fence
 * too. */
void task_keep_fence(struct task *task, const struct driver_reading *reading);

/* Returns whether the execution is being cancelled. A request that wasn't sent yet must then not be
 * sent. */
bool task_is_cancelled(const struct task *task, uint32_t service);
/* Returns the task of another step of the same execution, or NULL if that step has no task yet. */
const struct task *task_beside(const struct task *task, uint32_t step);

#endif

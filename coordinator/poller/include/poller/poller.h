/* A node has several periodic readings: jobs that read outside systems again and again, such as the
 * inspector or the DNS watch. A poller is the code that they all share. It runs the timer, detects
 * answers that are out of date, resets the findings after a change of leader or spec, and closes
 * the job. main/round.c has the table of all pollers and their schedules.
 *
 * A reading embeds `struct poller` as the first member of its own structure, in the way that
 * libuv's handles embed uv_handle_t, and supplies its logic as `struct poller_ops`.
 *
 * A poller's life is poller_create, poller_begin, poller_close and poller_destroy. Its memory is
 * freed only after the event loop has ended, so closing needn't count or wait for the requests that
 * are under way. Their callbacks must return early if `is_closing` is set, because the node's state
 * may be freed by then. */
#ifndef POLLER_POLLER_H
#define POLLER_POLLER_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "core/proposer.h"
#include "core/spec.h"

struct driver;
struct poller;
struct readings;

/* Converts a pointer to the structure of a periodic reading (such as struct inspector) into a
 * pointer to its poller, which is its first member. */
#define POLLER(reading) ((struct poller *)(reading))

/* All functions but `poll` may be NULL. */
struct poller_ops {
    /* Starts the requests that are due. */
    void (*poll)(struct poller *poller);
    /* Forgets all findings, because this node has gained or lost the leadership, or because
     * poller_follow_spec has found a new spec. */
    void (*reset)(struct poller *poller);
    /* Called after each applied log entry. Checks whether the entry is a reason to poll earlier
     * than scheduled. */
    void (*on_applied)(struct poller *poller);
    /* Cancels the requests under way, and closes any network clients that this poller owns. */
    void (*close)(struct poller *poller);
    /* Frees what the reading has allocated, after the loop has ended. */
    void (*finish)(struct poller *poller);
};

struct poller_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct proposer proposer;
    struct readings *readings; /* the table for the findings (readings/table.h) */
    uint64_t every_ms; /* how often each thing is read: `inspect.every` of the configuration */
    struct driver *drivers[TARGET_KIND_COUNT]; /* the poller's owner closes them */
};

/* Where and when `poll` is called. */
struct poller_schedule {
    enum { POLL_ON_LEADER, POLL_ON_EVERY_NODE } where;
    enum {
        /* `poll` is called after first_ms, and then whenever poller_continue_in schedules it. */
        POLL_SELF_PACED,
        POLL_TICKING, /* after first_ms, and then every tick_ms */
        /* There is no timer. The node calls poller_run once a second, before it builds its
         * report. */
        POLL_WITH_REPORT,
    } pace;

    /* The delay before the first `poll`. It counts from poller_begin, and again from each change of
     * leadership. */
    uint32_t first_ms;

    uint32_t tick_ms;
};

struct poller {
    const struct poller_ops *ops;
    struct poller_options options;
    struct poller_schedule schedule;
    uv_timer_t timer;
    uint64_t term; /* the Raft term of the last change of leadership */

    /* The log index of the spec under which the poller's findings were made. */
    uint64_t spec_index;

    bool leads, is_closing;
    bool is_busy; /* between poller_begin_request and poller_end_request */

    /* True if the request under way began before the last change of leadership. */
    bool is_stale;
};

/* --- functions for the code that owns and schedules the pollers --- */

void poller_begin(struct poller *poller, const struct poller_schedule *schedule);
/* Tells the poller that this node has gained or lost the leadership. */
void poller_lead(struct poller *poller, bool leads, uint64_t term);
/* Tells the poller that a log entry was applied. */
void poller_on_applied(struct poller *poller);
/* Calls `poll` now. Does nothing if the poller is busy or closing, or if it runs only on the
 * leader and this node doesn't lead. */
void poller_run(struct poller *poller);
void poller_close(struct poller *poller);
/* Call this only when the timer has closed and every request has ended. */
void poller_destroy(struct poller *poller);

/* --- functions for the periodic reading that embeds the poller --- */

/* Allocates the structure of a periodic reading, which has `size_bytes` bytes, and returns it. Its
 * first member is the poller, which this function initializes. The rest is zeroed. */
void *poller_create(size_t size_bytes, const struct poller_ops *ops,
                    const struct poller_options *options);
const struct state *poller_state(const struct poller *poller);
/* Returns CLOCK_BOOTTIME. */
uint64_t poller_now_ms(const struct poller *poller);
/* Sets the time of the next `poll`. Does nothing on a node where the poller doesn't run. */
void poller_continue_in(struct poller *poller, uint64_t delay_ms);

/* Returns true if the poller's findings were made under the spec that is in force now. */
bool poller_has_current_spec(const struct poller *poller);
/* If the spec has changed since the poller's findings were made, calls `reset` to forget them. */
void poller_follow_spec(struct poller *poller);

/* Marks the start of a request, for a reading that makes one request at a time. `poll` isn't called
 * until the request has ended, so the request's callback must call poller_continue_in. */
void poller_begin_request(struct poller *poller);
/* Marks the end of the request that poller_begin_request began. Returns false if the poller is
 * closing. The caller must then return at once. */
bool poller_end_request(struct poller *poller);
/* Returns true if neither the leadership nor the spec has changed since the request began.
 * Otherwise the request's answer is out of date, and the caller should ignore it. */
bool poller_answer_counts(const struct poller *poller);

#endif

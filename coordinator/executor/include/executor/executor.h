/* The executor carries out the plans of open executions. It works only on the leader, and does only
 * the work that core/pending.h derives from committed state. For each piece of work (an effect), it
 * reads the target and proposes a log entry. Before each attempt to change a target, it commits a
 * log entry ATTEMPT. It then sends the request once, and only if that entry was applied in the
 * leader's own Raft term.
 *
 * The executor's own memory may be lost at any moment without harm. It remembers only which
 * requests are under way, and when to read each target again. After it has rewritten a fence, it
 * also remembers the ID of that change, so that it can ask the target whether the change is
 * durable. */
#ifndef EXECUTOR_EXECUTOR_H
#define EXECUTOR_EXECUTOR_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "core/policy.h"
#include "core/proposer.h"
#include "driver/driver.h"
#include "readings/readings.h"

struct executor_options {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    /* The caller owns these drivers, and closes them after executor_close has finished. */
    struct driver *drivers[TARGET_KIND_COUNT];

    struct proposer proposer;
    /* The executor reads DNS there before a lowering, and writes why a step makes no progress. */
    struct readings *readings;
    /* Returns the CLOCK_BOOTTIME at which this process proposed the last applied TICK (the log
     * entry that records the time), or 0 if there is none in this Raft term. */
    uint64_t (*tick_proposed_ms)(void *context);
    /* Returns how much longer the service's active region may hold a lease (executor/leases.h). */
    uint64_t (*lease_wait_ms)(void *context, uint32_t service);
    /* Gives the nodes' reports, with the rest of the policy's input (leader_input). */
    void (*policy_input)(void *context, struct policy_input *ret);
    void *context;
};

struct executor;

struct executor *executor_create(const struct executor_options *options);
/* Tells the executor that this node has gained or lost the leadership. A node that has won an
 * election counts as leader only once it has applied two log entries: the Raft barrier (an entry
 * without a command) of its own term, and its LEADER entry. */
void executor_lead(struct executor *executor, bool leads, uint64_t term);
/* Call this after a log entry was applied. It only schedules a search for steps that have work to
 * do, so it is cheap. */
void executor_poke(struct executor *executor);
/* Whether this leader has read, in a zone, the fence of one of the open move's steps `dns`. That
 * change of the records has then taken effect, even if it got no reply. */
bool executor_has_read_change(const struct executor *executor, uint32_t service);
/* Starts no more work. When all requests have ended, frees the executor and calls on_closed. */
void executor_close(struct executor *executor, void (*on_closed)(void *context), void *context);

#endif

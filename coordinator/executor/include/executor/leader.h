/* Runs the policy on the leader. This file keeps the reports that the nodes send in the current
 * Raft term, asks the policy (core/policy.h) which log entries to propose, and proposes them. It
 * makes no decisions itself. The steps of a move are carried out by executor.h. */
#ifndef EXECUTOR_LEADER_H
#define EXECUTOR_LEADER_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "core/policy.h"
#include "executor/executor.h"

struct leader_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct proposer proposer;
    uint64_t self_id;
    /* Adds the inspector's findings to the policy's input. NULL if there is no inspector. */
    void (*add_inspections)(void *context, struct policy_input *input);
    void *context;
};

struct leader;

struct leader *leader_create(const struct leader_options *options);
/* Call this when the node gains or loses the leadership. It drops all stored reports of the
 * nodes. */
void leader_lead(struct leader *leader, bool leads, uint64_t term);
/* Stores a copy of a node's report, which may be this node's own. Does nothing unless this node is
 * the leader. */
void leader_on_report(struct leader *leader, const struct report *report);
/* Drops the node's last report, so that the node counts as silent until it reports again. */
void leader_forget_report(struct leader *leader, uint64_t node_id);
/* Call this after an entry was applied, so that the policy runs again soon. */
void leader_poke(struct leader *leader);
/* Fills *ret with the current input for the policy. The nodes' reports in *ret are pointers to
 * memory that `leader` owns. Returns false if this node isn't the leader. *ret then has no reports,
 * but can still be used to evaluate gates on committed facts alone. */
bool leader_input(const struct leader *leader, struct policy_input *ret);
/* Returns the CLOCK_BOOTTIME at which this node proposed the last applied TICK (the log entry that
 * records the time). Returns 0 if no TICK that it proposed in this Raft term has been applied. */
uint64_t leader_tick_proposed_ms(const struct leader *leader);
/* Returns the last report of the node with this ID, or NULL if the node has sent none in this Raft
 * term. */
const struct report *leader_report(const struct leader *leader, uint64_t node_id);
/* When all proposals have ended, frees `leader` and calls on_closed. */
void leader_close(struct leader *leader, void (*on_closed)(void *context), void *context);

#endif

/* What the two files of the leader's policy, policy.c and node_facts.c, share. */
#ifndef CORE_VERDICT_POLICY_ROUND_H
#define CORE_VERDICT_POLICY_ROUND_H

#include "core/policy.h"

/* The context of one call of policy_next. */
struct policy_round {
    const struct state *state;
    const struct policy_input *input;
    struct policy_output *out;
    bool wants_tick;
};

/* Appends an empty command of this kind to the output. Returns NULL if the output is full; a later
 * call of policy_next then proposes the command. */
struct command *add_proposal(struct policy_round *r, enum command_kind kind);

/* Proposes the entries NODES, FEATURE, HALT, EXPIRE and OPINION that are due. */
void propose_node_facts(struct policy_round *r);

#endif

/* An order is an operation that a person or a runbook asks for, such as a switchover or a repair.
 * These pure functions turn it into the command for the log. The preview shows that command. */
#ifndef CORE_ORDER_H
#define CORE_ORDER_H

#include <stdint.h>

#include "core/policy.h"

struct order {
    uint32_t service, to;
    enum execution_kind kind;
    uint32_t skip; /* the gates to skip, as bits */
    /* The replica set (policy_merge_set_view), with the members that a person declares dead or
     * readmits. NULL if nobody names a member. */
    const struct mongo_view *set;
};

/* Works out the operation's epoch, gates and plan. A failing gate isn't an error, so ask
 * gates_failing. If such a gate makes planning impossible, ret->plan is empty.
 *
 * Returns CORE_NO_SERVICE if the service doesn't exist, and CORE_NOT_ADOPTED if it must be adopted
 * first. Returns CORE_NO_REGION if the operation may not name the region. After an error, *ret is
 * undefined. */
enum core_error order_build(const struct state *state, const struct policy_input *input,
                            const struct order *order, struct command_move *ret);

/* Builds the command for the run's current step, which must be a move or a try. If a gate fails or
 * the step is impossible, returns false and writes the reason to `why`. */
bool order_of_run(const struct state *state, const struct policy_input *input,
                  const struct run *run, struct command_move *ret, char why[REASON_SIZE]);

/* Returns the standby to examine if none is fit. For a service without a standby, that is its home.
 */
uint32_t order_first_standby(const struct state *state, uint32_t service);
/* Returns the region of a try that names none: a failover's destination, or the first standby. */
uint32_t order_choose_tried(const struct state *state, const struct policy_input *input,
                            uint32_t service);

#endif

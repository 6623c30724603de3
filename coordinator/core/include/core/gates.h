/* The evaluator of the gates (core/gate.h). The leader's policy decides with it, orders are built
 * with it, and all screens show its results. A screen that assumes something changes the question
 * or the input, and never a result. state_apply checks once more what committed state can tell. */
#ifndef CORE_GATES_H
#define CORE_GATES_H

#include <stdint.h>

#include "core/policy.h"

/* What speaks for the suspicion in an open confirm window. */
struct gate_evidence {
    uint32_t votes;  /* the other regions that vote for leaving the active region */
    uint64_t age_ms; /* how long the window has been open; UINT64_MAX if that isn't known */
};

struct gate_question {
    enum gate_purpose purpose;
    uint32_t service;
    uint32_t to;   /* NONE_INDEX if there is no destination */
    uint32_t skip; /* the gates that a person skips, as bits */
    /* The replica set, with the members that a person has declared dead. If NULL, the view is
     * merged from the input's reports. */
    const struct mongo_view *set;

    /* Only screens set the remaining members. */

    const struct gate_evidence *evidence; /* if NULL, the evidence of gates_cite_evidence */
    /* The present time, if it is later than committed time, which stands still in an idle group. */
    uint64_t time_ms;
    /* Without a destination, why each region was refused (policy_choose_destination). A gate about
     * the destination's database then applies only if it has refused a region. */
    const enum gate *why_not;
};

/* Evaluates all gates, and returns those that fail, as bits. */
uint32_t gates_read(const struct state *state, const struct policy_input *input,
                    const struct gate_question *question, struct gate_reading gates[GATE_COUNT]);

/* Returns the evidence that a decision could cite from the input's reports now. */
struct gate_evidence gates_cite_evidence(const struct state *state,
                                         const struct policy_input *input, uint32_t service);

#endif

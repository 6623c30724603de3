/* Gathers from the parts what people are shown (explain/facts.h). */
#ifndef MAIN_FACTS_H
#define MAIN_FACTS_H

#include "node.h"

/* What the facts need beyond the parts. */
struct known {
    struct policy_input policy; /* the last facts point to it */
    bool was_caught_up;
    bool repeats_routes; /* restart.c decides it */
};

void node_target_facts(const struct inspection *found, struct target_facts *ret);
void node_facts(struct noctuad *node, struct facts *ret);
/* The same beside another state than the applied one. */
void node_facts_of(struct noctuad *node, const struct state *state, struct facts *ret);

#endif

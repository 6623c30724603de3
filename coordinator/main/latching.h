/* Shows what the executor has read of the latches. */
#ifndef MAIN_LATCHING_H
#define MAIN_LATCHING_H

#include "node.h"

bool node_watch_latches(struct noctuad *node);
/* operator_calls.look_at_latch */
void node_look_at_latch(void *context, uint32_t service, operator_latch_cb callback,
                        void *callback_context);
/* facts.latch */
void node_latch_facts(const void *context, uint32_t service, struct latch_facts *ret);

#endif

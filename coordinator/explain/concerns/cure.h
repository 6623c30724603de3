/* What puts a service's records and fences right. Each command is tried on the facts first. */
#ifndef EXPLAIN_CONCERNS_CURE_H
#define EXPLAIN_CONCERNS_CURE_H

#include "explain/concerns.h"

/* Appends what is wrong with a zone, a replica set or a latch to the concern's text, and sets its
 * command. */
void cure_target(const struct facts *facts, uint32_t service, const struct target_facts *target,
                 struct concern *concern);

/* The same for a step that was to write the active region's records, and has failed. */
void cure_step(const struct facts *facts, uint32_t service, const struct step *step,
               struct concern *concern);

/* The first zone whose records send users to another region. False: this node knows none. */
bool cure_find_elsewhere(const struct facts *facts, uint32_t service, struct target_facts *ret);

#endif

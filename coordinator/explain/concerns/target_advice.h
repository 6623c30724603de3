/* Advice on how to put a service's DNS records and fences right. The concerns about targets and
 * stopped moves use it. An adoption or a repair is first previewed against the current facts, so
 * that people aren't told to type a command that would be refused. */
#ifndef EXPLAIN_CONCERNS_TARGET_ADVICE_H
#define EXPLAIN_CONCERNS_TARGET_ADVICE_H

#include "explain/concerns.h"

/* Appends what is wrong with a zone, a replica set or a latch to the concern's text, and sets its
 * command. */
void concern_advise_on_target(const struct facts *facts, uint32_t service,
                              const struct target_facts *target, struct concern *concern);

/* Like concern_advise_on_target, but for a failed step that should have written the active region's
 * records. */
void concern_advise_on_failed_step(const struct facts *facts, uint32_t service,
                                   const struct step *step, struct concern *concern);

/* Finds the first zone whose records send users to another region, or whose fence is newer than the
 * group's epochs, and stores its reading in *ret. Returns false if this node knows no such zone. */
bool concern_find_zone_pointing_elsewhere(const struct facts *facts, uint32_t service,
                                          struct target_facts *ret);

#endif

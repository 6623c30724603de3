/* Advice on how to put a service's DNS records and fences right. The concerns about targets and
 * stopped moves use it. Before an adoption or a repair is advised, it is checked against the
 * current state, so that people aren't told to type a command that would be refused. */
#ifndef EXPLAIN_CONCERNS_TARGET_ADVICE_H
#define EXPLAIN_CONCERNS_TARGET_ADVICE_H

#include "explain/concerns.h"

/* Appends what is wrong with a zone, a replica set or a latch to the concern's text, and sets its
 * command. */
void concern_advise_on_target(const struct facts *facts, uint32_t service,
                              const struct target_facts *target, struct concern *concern);

/* For a failed step that should have written the active region's DNS records: appends why the step
 * failed to the concern's text, and sets the command that puts the records right. */
void concern_advise_on_failed_step(const struct facts *facts, uint32_t service,
                                   const struct step *step, struct concern *concern);

/* Finds the service's first DNS zone whose records send users to a region that isn't active, or
 * whose fence names an epoch that the group doesn't know. Stores the leader's last reading of that
 * zone in *ret. Returns false if this node knows no such zone. */
bool concern_find_zone_pointing_elsewhere(const struct facts *facts, uint32_t service,
                                          struct target_facts *ret);

#endif

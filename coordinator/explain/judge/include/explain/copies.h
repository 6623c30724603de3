/* How many copies (pods, tasks or instances) of a service run, and how many a move needs.
 * `service`, `capacity` and `region` are indexes in the spec. */
#ifndef EXPLAIN_COPIES_H
#define EXPLAIN_COPIES_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/facts.h"

/* Returns a JSON array with an object for each capacity of the service. The object has the number
 * of copies (pods, tasks or instances) that a move would want in its destination. For each region,
 * it also has how many copies the region is set to run, and how many of them are ready. */
json_t *document_capacities(const struct facts *facts, uint32_t service);

/* Detects the concern TOO LITTLE CAPACITY (see concerns/rows.h): the region to which the service
 * has moved runs fewer copies (pods, tasks or instances) than the move requested, or it was a cold
 * standby (one that ran no copies) and doesn't pass its checks. Only the leader knows the numbers
 * of copies. */
bool concern_capacity(const struct facts *facts, uint32_t service, struct concern *concern);

/* Appends a warning for each `restart` step of the runbook's run that would be refused in `region`.
 * The function judges by the leader's last reading of the capacity (such as a Deployment) that the
 * step restarts. Returns whether it appended any warning. */
bool document_append_restart_warnings(const struct facts *facts, const struct run *run,
                                      uint32_t region, json_t *warnings);

#endif

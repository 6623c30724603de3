/* Tells whether a service's users are served, by the leader's last request of its `public_url`. */
#ifndef EXPLAIN_SERVED_H
#define EXPLAIN_SERVED_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/facts.h"

/* Returns the result of the leader's last request for the service's `public_url`, as the JSON
 * object {result, text, age_ms}. Returns NULL if the service has no `public_url`, or if this node
 * isn't the leader. */
json_t *served_document(const struct facts *facts, uint32_t service);

/* Detects the concern NOT SERVED (see concerns/rows.h): the request for `public_url` fails,
 * although the active region passes its checks. */
bool concern_not_served(const struct facts *facts, uint32_t service, struct concern *concern);

#endif

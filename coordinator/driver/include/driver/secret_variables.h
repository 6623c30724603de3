/* Finds the environment variables that hold secrets, so that runbooks' programs don't get them. */
#ifndef DRIVER_SECRET_VARIABLES_H
#define DRIVER_SECRET_VARIABLES_H

#include "base/buffer.h"
#include "config/config.h"
#include "core/state.h"

/* Appends to `names` each variable that the spec or noctuad.yaml refers to as `env:NAME`. Each name
 * is surrounded by spaces, as program_request.secret_variables requires. Sets names->failed if the
 * list may be incomplete. */
void secret_variables_list(const struct state *state, const struct node_config *config,
                           struct buffer *names);

#endif

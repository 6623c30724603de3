/* Specs in a group of mixed versions. */
#ifndef OPERATORS_SPEC_LEVELS_H
#define OPERATORS_SPEC_LEVELS_H

#include "server_private.h"

/* Whether every member can read a spec that this node has parsed. False: `answer` has the refusal,
 * which names the key and the older nodes. */
bool operator_spec_is_readable(const struct facts *facts, const struct command_spec *c,
                               struct answer *answer);

#endif

/* The conditions for an automatic repair ("Automatic repairs" in docs/internals/protocol.md). With
 * `foreign_change: repair`, the group writes the active region's DNS records again when somebody
 * else has pointed them to a region that is voted down. */
#ifndef CORE_REPAIR_H
#define CORE_REPAIR_H

#include "core/command.h"

#define REPAIR_WINDOW_MS UINT64_C(3600000) /* at most REPAIR_MAX repairs begin in this time */

/* Returns CORE_OK if an automatic repair may begin now. `region` is the region to which the DNS
 * records wrongly point. Otherwise returns an error, and sets *ret_why to a sentence for people.
 * The error is CORE_LIMIT if the only obstacle is the limit of REPAIR_MAX repairs in an hour. */
enum core_error repair_refusal(const struct state *state, uint32_t service, uint32_t region,
                               const char **ret_why);

/* Returns the earliest committed time at which the next repair may begin without exceeding
 * REPAIR_MAX repairs in an hour. */
uint64_t repair_limit_end_ms(const struct service *service);

#endif

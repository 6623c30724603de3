/* `foreign_change: repair` (docs/internals/protocol.md, "Automatic repairs"): the group writes the
 * active region's records again when somebody has pointed them to a region that is voted down. */
#ifndef CORE_REPAIR_H
#define CORE_REPAIR_H

#include "core/command.h"

#define REPAIR_WINDOW_MS UINT64_C(3600000) /* for REPAIR_MAX */

/* Whether a repair of records that point to `region` may begin now. ret_why: the reason of a
 * refusal, for people. CORE_LIMIT: only the limit stands against it. */
enum core_error repair_refusal(const struct state *state, uint32_t service, uint32_t region,
                               const char **ret_why);

/* The committed time from which the limit allows the next repair. */
uint64_t repair_limit_end_ms(const struct service *service);

#endif

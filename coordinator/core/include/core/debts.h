/* Lists the debts that the next operation of a service must settle, for the code that makes and
 * checks plans. A debt is a step that was given up although its request may still take effect.
 *
 * The list has the committed debts first, and then those that the open operation will leave when it
 * gives way. A debt that the open operation leaves at the latch isn't listed, because the next
 * write to the latch makes the old request void. */
#ifndef CORE_DEBTS_H
#define CORE_DEBTS_H

#include "core/state.h"

enum debt_target { DEBT_AT_ZONE, DEBT_AT_SET, DEBT_AT_LATCH };

/* Returns the length of the list, which is at most DEBT_MAX. */
uint32_t debts_count(const struct service *service);
/* Returns the kind of target at which the debt with this index in the list was left. */
enum debt_target debts_target_of(const struct service *service, uint32_t debt);

/* Whether the step becomes a debt when its execution gives way. */
bool step_leaves_debt(const struct execution *execution, const struct step *step);

#endif

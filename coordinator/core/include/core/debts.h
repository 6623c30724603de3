/* Lists the debts that the next operation of a service must settle, for the code that makes and
 * checks plans. A debt is a step that was given up although its request may still take effect.
 *
 * The list has two parts. First come the debts that the state already records. Then come future
 * debts: the steps of the open operation that will become debts if a new operation replaces it. A
 * step that writes the latch isn't listed as a future debt, because the next write to the latch
 * makes that step's request fail anyway. */
#ifndef CORE_DEBTS_H
#define CORE_DEBTS_H

#include "core/state.h"

enum debt_target { DEBT_AT_ZONE, DEBT_AT_SET, DEBT_AT_LATCH };

/* Returns how many debts the service's next operation must settle, which is at most DEBT_MAX. */
uint32_t debts_count(const struct service *service);
/* Returns the kind of target that a debt's step was changing: a zone, the replica set or the latch.
 * `debt` is the debt's index, and must be below debts_count(). */
enum debt_target debts_target_of(const struct service *service, uint32_t debt);

/* Whether the step becomes a debt if another operation replaces its execution now. */
bool step_leaves_debt(const struct execution *execution, const struct step *step);

#endif

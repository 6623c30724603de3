/* The debts that the next operation of a service has to settle: the committed ones, and behind them
 * those that the open operation leaves when it gives way. A debt that it leaves at the latch isn't
 * among them, since whatever the latch says next makes the old request void. */
#ifndef CORE_DEBTS_H
#define CORE_DEBTS_H

#include "core/state.h"

enum debt_place { DEBT_AT_ZONE, DEBT_AT_SET, DEBT_AT_LATCH };

/* At most DEBT_MAX. */
uint32_t debts_count(const struct service *service);
enum debt_place debts_place(const struct service *service, uint32_t debt);

/* Whether the step becomes a debt when its execution gives way. */
bool step_leaves_debt(const struct execution *execution, const struct step *step);

#endif

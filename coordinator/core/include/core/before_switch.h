/* What the state remembers of a service's runbook `before_switch`, from feature level 4 on
 * (docs/internals/protocol.md, "before_switch"). */
#ifndef CORE_BEFORE_SWITCH_H
#define CORE_BEFORE_SWITCH_H

#include "core/policy.h"

/* The first region, other than the active one, in which the runbook may have left a store
 * writable. NONE_INDEX: there is none. */
uint32_t before_switch_stray_region(const struct service *service);

/* Whether a pause keeps the run of a move from starting a step, or a program that never began. */
bool before_switch_is_under_pause(const struct state *state, const struct run *run);
/* Whether that pause holds the run between two of its steps, so that its time-out stands still. */
bool before_switch_is_paused(const struct state *state, const struct run *run);

/* The runbook's last program, if its step was given up before its node had reported its end; else
 * NULL. */
const struct started_program *before_switch_stopped_program(const struct state *state,
                                                            uint32_t service);

/* Whether the run's next step must wait, because that program may still run. report: the newest one
 * of the program's node, or NULL. */
bool before_switch_awaits_program(const struct state *state, const struct run *run,
                                  const struct report *report);

#endif

/* Questions about a service's runbook `before_switch`: where it may have left a store writable,
 * whether a pause holds its run, and whether an earlier program of it may still be running. The
 * state remembers these facts from feature level 4 on.
 *
 * See "before_switch" in docs/internals/protocol.md. */
#ifndef CORE_BEFORE_SWITCH_H
#define CORE_BEFORE_SWITCH_H

#include "core/policy.h"

/* Returns the first region, other than the active region, in which the runbook may have left a
 * store writable. Returns NONE_INDEX if there is no such region. */
uint32_t before_switch_stray_region(const struct service *service);

/* Whether this is a move's run of `before_switch` and a pause applies to it. Such a run starts no
 * step, and doesn't restart a program that never began. */
bool before_switch_is_under_pause(const struct state *state, const struct run *run);
/* Whether a pause holds the run between two of its steps. The run's timeout stands still
 * meanwhile. */
bool before_switch_is_paused(const struct state *state, const struct run *run);

/* Returns the runbook's last program if its step was given up before its node reported that the
 * program had ended. Otherwise returns NULL. */
const struct started_program *before_switch_stopped_program(const struct state *state,
                                                            uint32_t service);

/* Whether the run's next step must wait because the stopped program may still be running. `report`
 * is the newest report of the program's node, or NULL. */
bool before_switch_awaits_program(const struct state *state, const struct run *run,
                                  const struct report *report);

#endif

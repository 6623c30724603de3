/* Answers questions about a service's runbook `before_switch`. Each move runs that runbook to
 * prepare its destination, for example to make a data store writable there. The questions are:
 *   - In which regions may the runbook have left a store writable?
 *   - Must its run wait because of a pause?
 *   - May a program of an earlier run still be running?
 *
 * See "before_switch" in docs/internals/protocol.md. */
#ifndef CORE_BEFORE_SWITCH_H
#define CORE_BEFORE_SWITCH_H

#include "core/policy.h"

/* Returns the first region, other than the active region, in which the runbook `before_switch` may
 * have left a data store writable. Returns NONE_INDEX if there is no such region. */
uint32_t before_switch_stray_region(const struct service *service);

/* Whether an operator's pause applies to `run`. That can only be so for the run of `before_switch`
 * that a move has started. During the pause, the run starts no new step. It also doesn't retry the
 * start of a program that never began. */
bool before_switch_is_under_pause(const struct state *state, const struct run *run);
/* Whether the run may begin no step, because users write to the old primary again and the step
 * might demote that primary. */
bool before_switch_spares_writes(const struct state *state, const struct run *run);
/* Whether a move's run of `before_switch` is waiting between two of its steps because of an
 * operator's pause. The run's timeout is suspended during that wait. */
bool before_switch_is_paused(const struct state *state, const struct run *run);

/* Returns the last program of the runbook `before_switch` if its step was given up before the
 * program's node reported the program's end. Such a program may still be running, although no run
 * waits for it. Returns NULL if there is no such program. */
const struct started_program *before_switch_stopped_program(const struct state *state,
                                                            uint32_t service);

/* Whether the run's next step must wait because an earlier program of `before_switch` may still be
 * running (see before_switch_stopped_program). `report` is the newest report from the node of that
 * program, or NULL. */
bool before_switch_awaits_program(const struct state *state, const struct run *run,
                                  const struct report *report);

/* Returns the log index at which the service's `before_switch` has last ended, or stopped to ask a
 * person. Returns 0 if that was so long ago that the history no longer has the event. */
uint64_t before_switch_end_index(const struct state *state, uint32_t service);

#endif

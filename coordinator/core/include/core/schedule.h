/* Decides when a runbook starts by itself: at an interval (`every`), or at a time on certain days
 * (`at`). A slot is one such moment, in milliseconds since 1970. Slots depend only on the schedule,
 * so all nodes compute the same slots; those of `every: 1h` are the full hours, for example.
 *
 * calendar.c computes slots, schedule.c tells the leader which are due, and run_slots.c applies the
 * entry SLOT. */
#ifndef CORE_SCHEDULE_H
#define CORE_SCHEDULE_H

#include "core/policy.h"
#include "core/spec.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
#define SLOT_LATE_MS (UINT64_C(600) * 1000) /* a later slot is skipped, unless it is a backup's */
/* A runbook with `after` waits at most this long for the move to change its records, because Route
 * 53's API may be down for hours. */
#define AFTER_WAITS_MS (UINT64_C(300) * 1000)

/* Returns the last slot at or before the time, or 0 if there is none. */
uint64_t schedule_last_ms(const struct spec_schedule *schedule, uint64_t time_ms);
/* Returns the first slot after the time. */
uint64_t schedule_next_ms(const struct spec_schedule *schedule, uint64_t time_ms);

/* These two functions check that all fields are in range and fit together. */
bool schedule_is_valid(const struct spec_schedule *schedule);
bool time_zone_is_valid(const struct spec_time_zone *zone);

/* Whether the schedule is already counting slots, given that slot_ms is the last slot by the
 * clocks. It isn't if the schedule is new, or if clocks that were ahead have already handled later
 * slots. In those cases the slot is only noted, and begins no run. */
bool schedule_counts(const struct state *state, const struct runbook_record *record,
                     uint64_t slot_ms);

/* Returns when the schedule begins its next run, or 0 if the schedule isn't counting yet. */
uint64_t schedule_next_run_ms(const struct state *state, uint32_t service, uint32_t runbook,
                              uint64_t time_ms);

/* Whether the runbook counts as a backup and is overdue: two periods have passed since its last
 * successful run, or since its schedule began to count. */
bool schedule_lacks_backup(const struct spec_runbook *runbook, const struct runbook_record *record,
                           uint64_t time_ms);

/* Fills in the next SLOT command that the leader should propose, for a slot of a schedule or for
 * `after` of a move. Time is taken from the clocks of a majority. Returns false if nothing is
 * due. */
bool schedule_due(const struct state *state, const struct policy_input *input,
                  struct command_slot *ret);

#endif

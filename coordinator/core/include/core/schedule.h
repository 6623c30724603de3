/* When a runbook starts by itself: `every` so often, or `at` a time of certain days. A slot
 * is one such moment, in ms since 1970. Slots of `every: 1h` are the full hours, and so on: they
 * depend on the schedule alone, so all nodes find the same ones. */
#ifndef CORE_SCHEDULE_H
#define CORE_SCHEDULE_H

#include "core/policy.h"
#include "core/spec.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
#define SLOT_LATE_MS (UINT64_C(600) * 1000) /* then it is skipped; a backup begins all the same */
/* `after` waits so long for the move's records: Route 53's API may be dead for hours. */
#define AFTER_WAITS_MS (UINT64_C(300) * 1000)

/* The last slot up to that time; 0: none. */
uint64_t schedule_last_ms(const struct spec_schedule *schedule, uint64_t time_ms);
/* The first slot after that time. */
uint64_t schedule_next_ms(const struct spec_schedule *schedule, uint64_t time_ms);

bool schedule_is_right(const struct spec_schedule *schedule);
bool time_zone_is_right(const struct spec_time_zone *zone);

/* Whether the schedule counts when that slot is the last one by the clocks. False where it is new,
 * and where clocks that were ahead have dealt with times to come: the slot is only noted then. */
bool schedule_counts(const struct state *state, const struct runbook_record *record,
                     uint64_t slot_ms);

/* When the schedule begins its next run; 0: it doesn't count yet. */
uint64_t schedule_next_run_ms(const struct state *state, uint32_t service, uint32_t runbook,
                              uint64_t time_ms);

/* It counts as a backup, and two periods have passed since the last good one, or since its schedule
 * began to count. */
bool schedule_lacks_backup(const struct spec_runbook *runbook, const struct runbook_record *record,
                           uint64_t time_ms);

/* The next slot, or `after` of a move, that the leader has to deal with, by the clocks of a
 * majority. False: none. */
bool schedule_due(const struct state *state, const struct policy_input *input,
                  struct command_slot *ret);

#endif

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
/* A scheduled run is skipped if it can't begin within this time after it was due. A runbook with
 * `counts_as: backup` is never skipped. */
#define SLOT_LATE_MS (UINT64_C(600) * 1000)
/* A runbook with the key `after` normally starts once the move has changed the DNS records. It
 * waits at most this long for that change, because Route 53's API may be down for hours. */
#define AFTER_WAITS_MS (UINT64_C(300) * 1000)

/* Returns the schedule's last slot (scheduled time of a run) at or before time_ms, or 0 if there is
 * none. */
uint64_t schedule_last_ms(const struct spec_schedule *schedule, uint64_t time_ms);
/* Returns the schedule's first slot (scheduled time of a run) after time_ms. */
uint64_t schedule_next_ms(const struct spec_schedule *schedule, uint64_t time_ms);

/* These two functions check that all fields are in range and fit together. */
bool schedule_is_valid(const struct spec_schedule *schedule);
bool time_zone_is_valid(const struct spec_time_zone *zone);

/* Whether a run may begin for the scheduled time `slot_ms`, which is the schedule's most recent
 * time according to the nodes' clocks.
 *
 * The result is false if the schedule is new. It is also false if the clocks were set back, so that
 * later times of the schedule were already handled. In both cases no run begins, and `slot_ms` is
 * only recorded as the schedule's starting point. */
bool schedule_counts(const struct state *state, const struct runbook_record *record,
                     uint64_t slot_ms);

/* Returns when the schedule begins its next run, or 0 if the schedule is so new that no slot
 * (scheduled time) has been recorded for it yet. */
uint64_t schedule_next_run_ms(const struct state *state, uint32_t service, uint32_t runbook,
                              uint64_t time_ms);

/* Whether the runbook has `counts_as: backup` and is overdue. It is overdue when two periods of its
 * schedule have passed without a successful run. The periods are measured from the last successful
 * run, or from when the schedule took effect if that is later. */
bool schedule_lacks_backup(const struct spec_runbook *runbook, const struct runbook_record *record,
                           uint64_t time_ms);

/* Fills in the next SLOT command that the leader should propose. A SLOT command begins or skips a
 * run that no person starts. One is due when a time in a runbook's schedule has come, or when a
 * runbook with the key `after` is to follow a move. The current time is taken from the clocks of a
 * majority of the nodes. Returns false if nothing is due. */
bool schedule_due(const struct state *state, const struct policy_input *input,
                  struct command_slot *ret);

#endif

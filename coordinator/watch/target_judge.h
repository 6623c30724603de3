/* These functions judge whether a target (zone, replica set or latch) of the service with index `s`
 * matches the group's state. `target_index` numbers the service's targets as inspector.c does, with
 * the zones first. The caller must already have set the finding's kind. */
#ifndef WATCH_TARGET_JUDGE_H
#define WATCH_TARGET_JUDGE_H

#include "driver/driver.h"
#include "readings/table.h"

/* Fills in the finding from a successful read of a target. For a replica set, the function doesn't
 * check in which region the primary is. The service's health check of the kind `mongo` does
 * that. */
void target_judge_reading(const struct state *state, uint32_t s, uint32_t target_index,
                          const struct driver_target *target, const struct driver_reading *reading,
                          struct inspection *finding);

/* Fills in the finding for a target (zone, replica set or latch) whose read has failed. Normally
 * the finding only reports that failure. But a failed read must not hide that a zone's records
 * point to the wrong region, so there are two special cases.
 *
 * If the previous finding (`before`) showed records that point to the wrong region, and no
 * operation can have changed them since, the previous finding is kept.
 *
 * Otherwise, if the last move's step `dns` for this zone didn't end in success, the new finding
 * says that the records may still point to another region. */
void target_judge_failure(const struct state *state, uint32_t s, uint32_t target_index,
                          const struct inspection *before, const struct error *error,
                          struct inspection *finding);

#endif

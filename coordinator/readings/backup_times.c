/* When a watched backup is due (see readings/backup_times.h). */
#include "readings/backup_times.h"

#include "core/schedule.h"

/* A backup that was made up to this long before a scheduled time counts as the backup due at that
 * time. The user's backup job may finish early, or run by a clock without summer time. */
#define EARLY_MS (UINT64_C(2) * 3600 * 1000)

uint64_t backup_period_ms(const struct spec_backup *spec) {
    switch (spec->schedule.kind) {
    case SCHEDULE_NONE:
        return spec->every_ms;
    case SCHEDULE_WEEKLY:
        return spec->schedule.weekdays == 0 ? 7 * DAY_MS : DAY_MS;
    case SCHEDULE_MONTHLY:
        return 28 * DAY_MS;
    default:
        return DAY_MS;
    }
}

bool backup_is_overdue(const struct spec_backup *spec, uint64_t made_wall_ms, uint64_t wall_ms) {
    uint64_t due_ms = spec->schedule.kind == SCHEDULE_NONE
                          ? made_wall_ms + spec->every_ms
                          : schedule_next_ms(&spec->schedule, made_wall_ms + EARLY_MS);
    return wall_ms > due_ms + spec->grace_ms;
}

/* When a watched backup is due. */
#ifndef READINGS_BACKUP_TIMES_H
#define READINGS_BACKUP_TIMES_H

#include "core/spec.h"

/* Returns how often a backup is due. For a schedule, that is a day, a week or four weeks. */
uint64_t backup_period_ms(const struct spec_backup *spec);
/* Returns whether at `wall_ms` there should be a newer backup than one made at `made_wall_ms`. */
bool backup_is_overdue(const struct spec_backup *spec, uint64_t made_wall_ms, uint64_t wall_ms);

#endif

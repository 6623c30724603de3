/* Judges a service's data backups by the history of their objects in an S3 listing. Comparing the
 * newest object with the few before it isn't enough, because they may all be bad, or may all be
 * pieces of a database's log instead of backups. The functions are pure. */
#ifndef WATCH_BACKUP_HISTORY_H
#define WATCH_BACKUP_HISTORY_H

#include "aws/s3_listing.h"
#include "readings/findings.h"

/* Returns the value to which the caller must set s3_listing.slot_ms before it lists this backup's
 * objects. */
uint64_t backup_history_slot_ms(const struct spec_backup *backup);

/* Judges the backups in an S3 listing, and fills in `ret`, except for `read_ms`, `key` and
 * `trouble`. `wall_ms` is the time at which the listing was made. */
void backup_history_read(const struct spec_backup *backup, const struct s3_listing *listing,
                         uint64_t wall_ms, struct backup_facts *ret);

#endif

/* Reads the history of a backup from the listing of its objects. The newest object may look right
 * beside the few before it, and still be no backup: they may all be bad, or all be pieces of a log.
 * Pure. */
#ifndef WATCH_BACKUP_HISTORY_H
#define WATCH_BACKUP_HISTORY_H

#include "aws/s3_listing.h"
#include "explain/facts.h"

/* Returns the slot_ms that the listing must be made with. */
uint64_t backup_history_slot_ms(const struct spec_backup *backup);

/* Fills in the facts, but for read_ms, key and trouble. wall_ms is the time of the listing. */
void backup_history_read(const struct spec_backup *backup, const struct s3_listing *listing,
                         uint64_t wall_ms, struct backup_facts *ret);

#endif

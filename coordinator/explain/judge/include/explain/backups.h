/* Judges whether a watched backup (an entry of a service's `backups` in the spec) is late, is too
 * small, or can't be listed. The input is the leader's last listing of the backup's S3 bucket. The
 * concerns, `noctuactl ready`, `noctuactl status` and the metrics all use this one judgement. */
#ifndef EXPLAIN_BACKUPS_H
#define EXPLAIN_BACKUPS_H

#include <jansson.h>

#include "explain/facts.h"

struct backup_verdict {
    const struct spec_backup *spec;
    /* What the leader found when it last listed the backup's objects in S3. The time that has
     * passed since that listing has been added to found.age_ms. */
    struct backup_facts found;
    char trouble[MARKED_TEXT_SIZE]; /* found.trouble, as the reader may see it */
    /* True once a listing has succeeded; only then are `is_late` and `is_small` valid. */
    bool is_listed;
    bool is_late, is_small;
    /* True if the last attempt to list the backup's objects failed. */
    bool is_unread;
};

void backup_judge(const struct facts *facts, uint32_t service, uint32_t backup,
                  struct backup_verdict *ret);

/* Returns true if it is too early to decide on `alarm`, which is one of the alarms about backups.
 * That is so while this node hasn't yet listed the S3 objects of each of the service's backups. */
bool backups_are_pending(const struct facts *facts, uint32_t service, enum alarm alarm);

#define BACKUP_TEXT_SIZE 400
/* Writes a description of the backup to `text`, and returns `text`. `alarm` selects the problem to
 * describe: the backup is late, is too small, or can't be listed. With ALARM_NONE, the text
 * describes the backup's worst problem, or the newest object in the bucket if there is no
 * problem. */
char *backup_describe(const struct backup_verdict *verdict, enum alarm alarm,
                      char text[BACKUP_TEXT_SIZE]);

/* Returns a warning if the newest object may be no real backup (found.doubt), or NULL. */
json_t *backup_warning(const struct backup_verdict *verdict);

/* Appends one JSON object for each of the service's backups to the array `rows`, and returns
 * `rows`. explain/documents.h lists the object's keys under "backup". */
json_t *document_append_backups(const struct facts *facts, uint32_t service, json_t *rows);

#endif

/* Judges whether a watched backup is late, too small or can't be listed, from the leader's last
 * listing of its bucket. Concerns, `ready`, `status` and metrics all use this one judgement. */
#ifndef EXPLAIN_BACKUPS_H
#define EXPLAIN_BACKUPS_H

#include <jansson.h>

#include "explain/facts.h"

struct backup_verdict {
    const struct spec_backup *spec;
    struct backup_facts found; /* here `age_ms` is the age now, not at the listing */
    bool is_listed;            /* a listing has succeeded, so the next two members are valid */
    bool is_late, is_small;
    bool is_unread; /* the last listing failed */
};

void backup_judge(const struct facts *facts, uint32_t service, uint32_t backup,
                  struct backup_verdict *ret);

/* Returns whether this node still lacks a listing that it needs to decide on `alarm`, which is one
 * of the alarms about backups. */
bool backups_are_pending(const struct facts *facts, uint32_t service, enum alarm alarm);

#define BACKUP_TEXT_SIZE 400
/* Writes the text for one of the alarms about backups. With ALARM_NONE it describes the worst
 * problem, or the newest backup if all is well. Returns `text`. */
char *backup_describe(const struct backup_verdict *verdict, enum alarm alarm,
                      char text[BACKUP_TEXT_SIZE]);

/* Appends a row for each of the service's backups (see explain/documents.h). Returns `rows`. */
json_t *document_append_backups(const struct facts *facts, uint32_t service, json_t *rows);

#endif

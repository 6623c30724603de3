/* The one judgement of a watched backup, for concerns, `ready`, `status` and metrics. */
#ifndef EXPLAIN_BACKUPS_H
#define EXPLAIN_BACKUPS_H

#include <jansson.h>

#include "explain/facts.h"

struct backup_verdict {
    const struct spec_backup *spec;
    struct backup_facts found; /* `age_ms` is the age now */
    bool is_listed;            /* once at least: the next two are known */
    bool is_late, is_small;
    bool is_unread; /* the last listing failed */
};

void backup_judge(const struct facts *facts, uint32_t service, uint32_t backup,
                  struct backup_verdict *ret);

/* Whether this leader still lacks a listing that it needs to judge one of the alarms of backups. */
bool backups_are_pending(const struct facts *facts, uint32_t service, enum alarm alarm);

#define BACKUP_TEXT_SIZE 400
/* What there is to say under one of those alarms; ALARM_NONE: the worst, or that all is well.
 * Returns text. */
char *backup_describe(const struct backup_verdict *verdict, enum alarm alarm,
                      char text[BACKUP_TEXT_SIZE]);

/* Appends a row for each of the service's backups (explain/documents.h). Returns rows. */
json_t *document_append_backups(const struct facts *facts, uint32_t service, json_t *rows);

#endif

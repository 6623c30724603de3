/* The concerns about a service's backups in S3: they are late, too small, or can't be listed.
 * explain/backups.h judges each backup. One concern names all backups of the service that have the
 * same problem. rows.h describes how these functions are called. */
#include "explain/backups.h"
#include "rows.h"

/* One failed attempt to list the backups in S3 is no reason to wake a person. So the alarm is only
 * sent once listing has failed for this long. */
#define UNREAD_PAGE_AFTER_MS (15 * 60 * 1000)

/* Appends to the concern's text each backup of the service that has the concern's problem.
 * `concern->alarm` says which problem that is: the backup is late, is too small, or can't be
 * listed. Returns whether any backup has that problem. */
static bool describe_bad_backups(const struct facts *facts, uint32_t service,
                                 struct concern *concern) {
    for (uint32_t i = 0; i < facts->state->spec.services[service].backup_count; i++) {
        struct backup_verdict verdict;
        char text[BACKUP_TEXT_SIZE];
        backup_judge(facts, service, i, &verdict);
        bool holds = concern->alarm == ALARM_BACKUP_LATE    ? verdict.is_late
                     : concern->alarm == ALARM_BACKUP_SMALL ? verdict.is_small
                                                            : verdict.is_unread;
        if (holds) {
            concern_say(concern->text, "%sbackup %s: %s", concern->text[0] == '\0' ? "" : "; ",
                        verdict.spec->name, backup_describe(&verdict, concern->alarm, text));
        }
    }
    return concern->text[0] != '\0';
}

bool concern_backup_bad(const struct facts *facts, uint32_t service, struct concern *concern) {
    return describe_bad_backups(facts, service, concern);
}

bool concern_backup_unread(const struct facts *facts, uint32_t service, struct concern *concern) {
    concern->page_after_ms = UNREAD_PAGE_AFTER_MS;
    return describe_bad_backups(facts, service, concern);
}

/* Adds one row to the output of `noctuactl ready` for each backup that the service's spec tells
 * Noctua to watch. explain/backups.h judges the backups. A move needs no backup, so these rows can
 * warn but never fail. */
#include "explain/backups.h"
#include "ready.h"

void ready_add_backups(struct ready *ready) {
    for (uint32_t i = 0; i < ready->facts->state->spec.services[ready->service].backup_count; i++) {
        struct backup_verdict verdict;
        char text[BACKUP_TEXT_SIZE];
        char limit[DURATION_TEXT_SIZE];
        backup_judge(ready->facts, ready->service, i, &verdict);
        bool is_well =
            verdict.is_listed && !verdict.is_late && !verdict.is_small && !verdict.is_unread;
        ready_add(ready, "backup",
                  document_format("%s: %s", verdict.spec->name,
                                  backup_describe(&verdict, ALARM_NONE, text)),
                  document_duration(verdict.spec->every_ms + verdict.spec->grace_ms, limit),
                  ready_warn_unless(is_well));
    }
}

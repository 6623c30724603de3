/* Judges and describes the backups of a service's data that a service's spec tells Noctua to watch
 * (see explain/backups.h). The leader lists their S3 buckets. */
#include "explain/backups.h"
#include "explain/shown_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "config/schedule_text.h"
#include "explain/words.h"
#include "readings/backup_times.h"

#define SIZE_TEXT_SIZE 32
#define SLOW_UPLOAD ". If the next one is still uploading, make `grace` longer than an upload"

/* Returns whether the newest backup is small enough to raise an alarm. A `min_size` in percent
 * refers to the usual size, the median of the few backups before the newest. If backups stay small,
 * that median sinks and the alarm ends, because the data may really have shrunk. Only
 * backup_warning then reports the drop. The exception is BACKUP_EMPTIED: backups that have become
 * too small to hold any data keep the alarm open. */
static bool is_small(const struct spec_backup *spec, const struct backup_facts *found) {
    return found->size_bytes < spec->min_size_bytes || found->doubt == BACKUP_EMPTIED ||
           (spec->min_size_percent > 0 &&
            (found->size_bytes == 0 ||
             found->size_bytes * 100 < found->usual_size_bytes * spec->min_size_percent));
}

/* To decide whether a backup is late, this function uses the age that the backup had when its
 * bucket was last listed. The age now would mislead, because a newer backup may have arrived since
 * the listing. */
void backup_judge(const struct facts *facts, uint32_t service, uint32_t backup,
                  struct backup_verdict *ret) {
    assert(service < facts->state->spec.service_count);
    assert(backup < facts->state->spec.services[service].backup_count);
    const struct spec_backup *spec = &facts->state->spec.services[service].backups[backup];
    struct backup_facts *found = &ret->found;
    *ret =
        (struct backup_verdict){.spec = spec, .found = facts_read_backup(facts, service, backup)};
    (void)TEXT_COPY(ret->trouble, TEXT_OF(facts, service, found->trouble));
    found->key = shown_quotation(facts, found->key);
    if (facts->for_http) {
        found->selector[0] = '\0'; /* it is a part of the keys */
    }
    ret->is_unread = !marked_is_empty(&found->trouble);
    ret->is_listed = found->read_ms != 0;
    if (ret->is_listed) {
        ret->is_late = found->count == 0 || backup_is_overdue(spec, found->made_wall_ms,
                                                              found->made_wall_ms + found->age_ms);
        ret->is_small = found->count > 0 && is_small(spec, found);
        if (found->doubt == BACKUP_SHRUNK || found->doubt == BACKUP_EMPTIED) {
            found->usual_size_bytes = found->larger_size_bytes;
        }
        found->age_ms += facts->now_ms - found->read_ms;
        found->larger_age_ms += facts->now_ms - found->read_ms;
    }
}

bool backups_are_pending(const struct facts *facts, uint32_t service, enum alarm alarm) {
    bool is_pending = false;
    for (uint32_t i = 0; i < facts->state->spec.services[service].backup_count; i++) {
        struct backup_verdict verdict;
        backup_judge(facts, service, i, &verdict);
        is_pending = is_pending ||
                     !(verdict.is_listed || (alarm == ALARM_BACKUP_UNREAD && verdict.is_unread));
    }
    return is_pending && !facts->state->services[service].released;
}

/* Formats a size for people: "512 B", "1.5 GiB". */
static const char *size_text(uint64_t bytes, char text[SIZE_TEXT_SIZE]) {
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
    uint64_t tenths = bytes * 10 / 1024;
    size_t unit = 0;
    for (; tenths >= 10240 && unit + 1 < ARRAY_LENGTH(units); unit++) {
        tenths /= 1024;
    }
    if (bytes < 1024) {
        (void)snprintf(text, SIZE_TEXT_SIZE, "%" PRIu64 " B", bytes);
    } else {
        (void)snprintf(text, SIZE_TEXT_SIZE, "%" PRIu64 ".%" PRIu64 " %s", tenths / 10, tenths % 10,
                       units[unit]);
    }
    return text;
}

static enum alarm worst_backup_alarm(const struct backup_verdict *verdict) {
    return verdict->is_late     ? ALARM_BACKUP_LATE
           : verdict->is_small  ? ALARM_BACKUP_SMALL
           : verdict->is_unread ? ALARM_BACKUP_UNREAD
                                : ALARM_NONE;
}

char *backup_describe(const struct backup_verdict *verdict, enum alarm alarm,
                      char text[BACKUP_TEXT_SIZE]) {
    const struct spec_backup *spec = verdict->spec;
    const struct backup_facts *found = &verdict->found;
    char every[TEXT_DURATION_SIZE];
    char size[SIZE_TEXT_SIZE], usual[SIZE_TEXT_SIZE];
    char times[SCHEDULE_TEXT_SIZE];
    char more[SCHEDULE_TEXT_SIZE + sizeof SLOW_UPLOAD] = "";
    alarm = alarm == ALARM_NONE ? worst_backup_alarm(verdict) : alarm;
    if (alarm == ALARM_BACKUP_LATE && spec->every_ms == 0) {
        (void)snprintf(more, sizeof more, "; one is due at %s",
                       schedule_format(&spec->schedule, times));
    } else if (alarm == ALARM_BACKUP_LATE) {
        /* S3 lists a multipart upload only when it is complete, but dates it by its start. So the
         * newest backup's age reaches `every` plus the time of an upload. */
        bool is_one_missing = found->age_ms <= 2 * spec->every_ms + spec->grace_ms;
        (void)snprintf(more, sizeof more, "; one is due every %s%s",
                       text_from_duration_ms(spec->every_ms, every),
                       is_one_missing ? SLOW_UPLOAD : "");
    } else if (alarm == ALARM_BACKUP_SMALL && spec->min_size_bytes > 0) {
        (void)snprintf(more, sizeof more, "; `min_size` is %s",
                       size_text(spec->min_size_bytes, usual));
    } else if (alarm == ALARM_BACKUP_SMALL && found->usual_size_bytes > 0) {
        (void)snprintf(more, sizeof more, "; the usual size is %s",
                       size_text(found->usual_size_bytes, usual));
    }
    if (alarm == ALARM_BACKUP_UNREAD) {
        (void)snprintf(text, BACKUP_TEXT_SIZE, "can't list s3://%s: %.255s", spec->bucket,
                       verdict->trouble);
    } else if (!verdict->is_listed) {
        (void)snprintf(text, BACKUP_TEXT_SIZE, "not listed yet");
    } else if (found->count == 0) {
        (void)snprintf(text, BACKUP_TEXT_SIZE, "there is no backup in s3://%s/%.200s%s%s",
                       spec->bucket, spec->prefix, spec->suffix[0] == '\0' ? "" : " that ends in ",
                       spec->suffix);
    } else {
        (void)snprintf(text, BACKUP_TEXT_SIZE,
                       "the newest is %s old and has %s (s3://%s/%.128s)%.140s",
                       DURATION_OF(found->age_ms), size_text(found->size_bytes, size), spec->bucket,
                       found->key, more);
    }
    return text_clean(text);
}

json_t *backup_warning(const struct backup_verdict *verdict) {
    const struct backup_facts *found = &verdict->found;
    const char *name = verdict->spec->name;
    char size[SIZE_TEXT_SIZE], larger[SIZE_TEXT_SIZE];
    char cure[REASON_SIZE + 64] = "Select the backups with `suffix`, or a longer prefix in `s3`";
    if (found->selector[0] != '\0') {
        (void)snprintf(cure, sizeof cure, "To watch the larger ones, write `%s`", found->selector);
    }
    const char *age = DURATION_OF(found->larger_age_ms);
    (void)size_text(found->size_bytes, size);
    (void)size_text(found->larger_size_bytes, larger);
    switch (found->doubt) {
    case BACKUP_SHRUNK:
    case BACKUP_EMPTIED:
        return document_format("%s: backups had %s until %s ago, and the newest has only %s, so "
                               "they may be incomplete. Check one; if the size is right, write "
                               "`min_size` in bytes",
                               name, larger, age, size);
    case BACKUP_HIDDEN:
        return document_format("%s: the last object of about %s is %s old, and smaller ones hide "
                               "that, such as %.128s. %s; if the smaller ones are the backups, "
                               "select those",
                               name, larger, age, found->key, cure);
    case BACKUP_STREAM:
        return document_format("%s: objects such as %.128s come far more often than a backup is "
                               "due, so they would hide a missing backup. %s; if they are all "
                               "backups, write a shorter `every`",
                               name, found->key, cure);
    case BACKUP_NO_DOUBT:
        break;
    }
    return NULL;
}

static const char *backup_state_word(const struct backup_verdict *verdict) {
    return verdict->is_late     ? "late"
           : verdict->is_small  ? "small"
           : verdict->is_unread ? "unread"
           : verdict->is_listed ? "ok"
                                : "unknown";
}

static json_t *backup_row(const struct backup_verdict *verdict, const char *service) {
    const struct backup_facts *found = &verdict->found;
    bool has_object = found->count > 0;
    char text[BACKUP_TEXT_SIZE], times[SCHEDULE_TEXT_SIZE];
    json_t *row = json_object();
    document_set(row, "service", document_text(service));
    document_set(row, "name", document_text(verdict->spec->name));
    document_set(row, "state", document_text(backup_state_word(verdict)));
    document_set(row, "text", document_text(backup_describe(verdict, ALARM_NONE, text)));
    document_set(row, "every_ms", document_nonzero(verdict->spec->every_ms));
    document_set(row, "at", document_text(schedule_format(&verdict->spec->schedule, times)));
    document_set(row, "count", verdict->is_listed ? document_number(found->count) : NULL);
    document_set(row, "key", document_text(found->key));
    document_set(row, "made_at", document_time(found->made_wall_ms));
    document_set(row, "age_ms", has_object ? document_number(found->age_ms) : NULL);
    document_set(row, "size_bytes", has_object ? document_number(found->size_bytes) : NULL);
    document_set(row, "usual_size_bytes",
                 found->count > 1 ? document_number(found->usual_size_bytes) : NULL);
    document_set(row, "trouble", document_text(verdict->trouble));
    document_set(row, "warning", backup_warning(verdict));
    return row;
}

json_t *document_append_backups(const struct facts *facts, uint32_t service, json_t *rows) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t i = 0; i < spec->backup_count; i++) {
        struct backup_verdict verdict;
        backup_judge(facts, service, i, &verdict);
        document_append(rows, backup_row(&verdict, spec->name));
    }
    return rows;
}

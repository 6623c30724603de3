/* Judges a service's data backups by the history of its objects in S3 (see backup_history.h).
 *
 * The code walks from the newest object to the oldest, and looks for a sudden drop in size, called
 * a step: an object that is much larger than every newer object. A gradual decline isn't a step. A
 * step is suspicious if such large objects used to arrive regularly, and the next one is overdue
 * compared with their usual interval. So a weekly full backup among daily incremental backups
 * causes no warning, and neither does a single unusually large dump. */
#include "backup_history.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/number.h"
#include "base/text.h"
#include "core/schedule.h"
#include "readings/backup_times.h"

#define SAMPLE_MAX (S3_CLASS_COUNT * S3_NEWEST_MAX)
/* How many of the larger S3 objects from before a sudden drop in size are examined, at most. The
 * same number of objects is used for the median that gives a backup's usual size. */
#define LARGER_MAX (S3_NEWEST_MAX - 1)
/* The threshold for a sudden drop in the size of backups: one S3 object counts as "much larger"
 * than another if the smaller object has less than this percentage of the larger object's size. If
 * the spec's `min_size` is a percentage, that percentage is used instead. */
#define STEP_PERCENT 50
/* The scheduled interval between two backups is divided into S3_SLOT_COUNT time slots. S3 objects
 * count as arriving frequently if an object was written in at least FREQUENT_SLOTS of the slots,
 * and as a continuous stream if one was written in at least STREAM_SLOTS of them. */
#define FREQUENT_SLOTS 4
#define STREAM_SLOTS 56
/* The size of an empty tar archive. After a sudden drop in the size of a service's backups, the new
 * S3 objects count as empty if they are no larger than this, and also below 1% of the size of the
 * objects before the drop. */
#define EMPTY_BYTES 10240
/* The assumed interval between full backups, if the listing has only one full backup among
 * incremental ones. */
#define FULL_PACE_MS (7 * DAY_MS)
#define DIGITS "0123456789"

struct sampled {
    struct s3_object object;
    const struct s3_class *class;
};

/* Describes a sudden drop in the size of a service's backups. It summarizes the S3 objects from
 * before the drop that are much larger than every object since. */
struct larger {
    uint64_t top_bytes; /* the size of the largest object since the drop */
    uint32_t count;
    uint64_t newest_wall_ms, oldest_wall_ms;
    uint64_t size_bytes; /* the median */
    /* The median interval between the large backups from before a drop in size. A backup may
     * consist of several S3 objects; this is 0 if all the large objects belong to one backup. */
    uint64_t pace_ms;
};

uint64_t backup_history_slot_ms(const struct spec_backup *backup) {
    return backup_period_ms(backup) / S3_SLOT_COUNT;
}

/* --- suggesting a suffix or prefix that selects only the larger objects --- */

/* Returns true if this part of an object's key is suitable to suggest for the spec: it needs no
 * quotes in YAML, and has no run of digits, which could be a date or a counter. */
static bool is_advisable(const char *piece) {
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ./-_" DIGITS;
    for (const char *at = piece; *at != '\0'; at++) {
        if (strchr(plain, *at) == NULL || strspn(at, DIGITS) > 1) {
            return false;
        }
    }
    return true;
}

/* Returns the shortest suffix, such as ".tar.gz", that all keys in `class` (S3 objects of similar
 * size) share and that neither key in `others` has. Returns NULL if there is none that is suitable
 * for the spec. */
static const char *find_suffix(const struct s3_class *class, const char *const others[2]) {
    for (size_t i = 2; i <= class->tail_length && i < NAME_SIZE; i++) {
        const char *ending = class->key + strlen(class->key) - i;
        if (strchr("./-_", ending[0]) != NULL && strspn(ending + 1, DIGITS) == 0 &&
            is_advisable(ending) && !text_ends_with(others[0], ending) &&
            !text_ends_with(others[1], ending)) {
            return ending;
        }
    }
    return NULL;
}

/* Looks for a prefix that all keys in `class` (S3 objects of similar size) share and that neither
 * key in `others` has. The prefix is extended through the next slash, or up to the next digit.
 * Returns its length, or 0 if there is none that is suitable for the spec. */
static size_t find_prefix(const struct spec_backup *backup, const struct s3_class *class,
                          const char *const others[2]) {
    char added[S3_CLASS_KEY_SIZE];
    size_t given = strlen(backup->prefix), length = 0;
    while (length < class->head_length && (strncmp(class->key, others[0], length + 1) == 0 ||
                                           strncmp(class->key, others[1], length + 1) == 0)) {
        length++;
    }
    size_t word = strcspn(class->key + length, "/" DIGITS);
    length += word + (class->key[length + word] == '/');
    if (word == 0 || length > class->head_length || length <= given) {
        return 0;
    }
    (void)snprintf(added, sizeof added, "%.*s", (int)(length - given), class->key + given);
    return is_advisable(added) ? length : 0;
}

/* Writes to `selector` a line for the spec, such as "suffix: .tar.gz", that would select the S3
 * objects in `class` (which have similar sizes) but neither key in `others`. Writes "" if there is
 * no such line. */
static void write_selector(const struct spec_backup *backup, const struct s3_class *class,
                           const char *const others[2], char selector[REASON_SIZE]) {
    const char *suffix = find_suffix(class, others);
    size_t prefix_length = find_prefix(backup, class, others);
    selector[0] = '\0';
    if (suffix != NULL) {
        (void)text_append(selector, REASON_SIZE, "suffix: %s", suffix);
    } else if (prefix_length > 0 && !text_append(selector, REASON_SIZE, "s3: %s/%.*s",
                                                 backup->bucket, (int)prefix_length, class->key)) {
        selector[0] = '\0';
    }
    (void)text_make_line(text_clean(selector));
}

/* --- finding sudden drops in size (steps) --- */

static int compare_numbers(const void *a, const void *b) {
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

static uint64_t median(uint64_t *numbers, size_t count) {
    qsort(numbers, count, sizeof numbers[0], compare_numbers);
    return count == 0 ? 0 : numbers[count / 2];
}

/* Sorts objects from newest to oldest, and objects with the same time from largest to smallest. */
static int compare_sampled(const void *a, const void *b) {
    const struct s3_object *first = &((const struct sampled *)a)->object;
    const struct s3_object *second = &((const struct sampled *)b)->object;
    int order = compare_numbers(&second->modified_wall_ms, &first->modified_wall_ms);
    return order != 0 ? order : compare_numbers(&second->size_bytes, &first->size_bytes);
}

static size_t sort_sample(const struct s3_listing *listing, struct sampled sample[SAMPLE_MAX]) {
    size_t count = 0;
    for (size_t c = 0; c < S3_CLASS_COUNT; c++) {
        const struct s3_class *class = &listing->classes[c];
        for (size_t i = 0; i < class->count && i < S3_NEWEST_MAX; i++) {
            sample[count++] = (struct sampled){class->newest[i], class};
        }
    }
    qsort(sample, count, sizeof sample[0], compare_sampled);
    return count;
}

static bool is_much_larger(const struct spec_backup *backup, uint64_t size_bytes,
                           uint64_t than_bytes) {
    uint32_t percent = backup->min_size_percent != 0 ? backup->min_size_percent : STEP_PERCENT;
    return than_bytes * 100 < size_bytes * percent;
}

/* Summarizes the large S3 objects from before a drop in the size of backups. `top_bytes` is the
 * size of the largest object since the drop, and only objects that are much larger than that are
 * included. sample[0] must be the newest such object. Objects that were written within half of the
 * scheduled interval between backups count as parts of one backup. */
static struct larger gather_larger(const struct spec_backup *backup, const struct sampled *sample,
                                   size_t count, uint64_t top_bytes) {
    struct larger larger = {.top_bytes = top_bytes,
                            .newest_wall_ms = sample[0].object.modified_wall_ms};
    uint64_t sizes[LARGER_MAX], gaps[LARGER_MAX];
    uint64_t backup_wall_ms = larger.newest_wall_ms;
    size_t gap_count = 0;
    for (size_t i = 0; i < count && larger.count < LARGER_MAX; i++) {
        const struct s3_object *object = &sample[i].object;
        if (!is_much_larger(backup, object->size_bytes, top_bytes)) {
            continue;
        }
        sizes[larger.count++] = object->size_bytes;
        larger.oldest_wall_ms = object->modified_wall_ms;
        if (backup_wall_ms - object->modified_wall_ms > backup_period_ms(backup) / 2) {
            gaps[gap_count++] = backup_wall_ms - object->modified_wall_ms;
            backup_wall_ms = object->modified_wall_ms;
        }
    }
    assert(larger.count > 0 && gap_count < larger.count);
    larger.size_bytes = median(sizes, larger.count);
    larger.pace_ms = median(gaps, gap_count);
    return larger;
}

/* Returns true if the time without a large object (`without_ms`) is more than 1.5 times the usual
 * interval between large objects (`pace_ms`). */
static bool is_behind_pace(uint64_t without_ms, uint64_t pace_ms) {
    return without_ms > pace_ms + pace_ms / 2;
}

/* Decides whether a drop in the size of the S3 objects suggests that the service's backups have
 * stopped working. `are_alike` is true if no suffix or prefix distinguishes the keys of the larger
 * objects from the keys of the newer, smaller ones. */
static enum backup_doubt judge_step(const struct spec_backup *backup,
                                    const struct s3_listing *listing, const struct larger *larger,
                                    bool are_alike, uint64_t wall_ms) {
    uint64_t half_period_ms = backup_period_ms(backup) / 2;
    uint64_t without_ms = listing->newest[0].modified_wall_ms - larger->newest_wall_ms;
    if (without_ms <= half_period_ms || !is_behind_pace(without_ms, larger->pace_ms)) {
        return BACKUP_NO_DOUBT;
    }
    /* If only a few S3 objects are much larger than the newest backups, they are normally just
     * outliers. But if they are the oldest objects in the listing, they may be the last of a series
     * of good backups whose earlier objects have expired. */
    bool are_first = larger->oldest_wall_ms - listing->oldest_wall_ms <= half_period_ms;
    if (!are_alike) {
        bool were_backups = larger->pace_ms != 0 ||
                            (are_first && is_behind_pace(without_ms, FULL_PACE_MS)) ||
                            __builtin_popcountll(listing->busy_slots) >= FREQUENT_SLOTS;
        return were_backups && backup_is_overdue(backup, larger->newest_wall_ms, wall_ms)
                   ? BACKUP_HIDDEN
                   : BACKUP_NO_DOUBT;
    }
    /* The backups have become much smaller. Don't warn about that if the spec's `min_size` is
     * anything but a percentage above 0, because the spec then states which sizes are acceptable.
     * Don't warn either if the larger objects were only a few outliers. */
    if (backup->min_size_percent == 0 || !(are_first || larger->count > LARGER_MAX / 2)) {
        return BACKUP_NO_DOUBT;
    }
    /* BACKUP_EMPTIED (the new backups are too small to hold data) pages somebody, so report it only
     * if every backup used to be large. If large objects came only occasionally, the tiny ones may
     * be valid incremental backups. */
    bool were_all_larger =
        larger->pace_ms != 0 && larger->pace_ms <= backup_period_ms(backup) + backup->grace_ms;
    bool is_empty =
        larger->top_bytes <= EMPTY_BYTES && larger->top_bytes * 100 < larger->size_bytes;
    return were_all_larger && is_empty ? BACKUP_EMPTIED : BACKUP_SHRUNK;
}

/* Searches a service's backups for sudden drops in size, from the newest S3 object to the oldest.
 * Fills in `ret` for the first drop that suggests broken backups or, if none does, for the oldest
 * drop. */
static void find_step(const struct spec_backup *backup, const struct s3_listing *listing,
                      uint64_t wall_ms, struct backup_facts *ret) {
    struct sampled *sample = allocate_zeroed(sizeof(struct sampled[SAMPLE_MAX]));
    size_t count = sort_sample(listing, sample);
    const struct sampled *top = &sample[0]; /* the largest object so far */
    for (size_t i = 1; i < count && ret->doubt == BACKUP_NO_DOUBT; i++) {
        uint64_t top_bytes = top->object.size_bytes;
        if (is_much_larger(backup, sample[i].object.size_bytes, top_bytes)) {
            struct larger larger = gather_larger(backup, sample + i, count - i, top_bytes);
            const char *const others[] = {listing->key, top->class->key};
            write_selector(backup, sample[i].class, others, ret->selector);
            ret->larger_age_ms = elapsed_ms(larger.newest_wall_ms, wall_ms);
            ret->larger_size_bytes = larger.size_bytes;
            ret->doubt = judge_step(backup, listing, &larger, ret->selector[0] == '\0', wall_ms);
        }
        top = sample[i].object.size_bytes > top_bytes ? &sample[i] : top;
    }
    free(sample);
}

void backup_history_read(const struct spec_backup *backup, const struct s3_listing *listing,
                         uint64_t wall_ms, struct backup_facts *ret) {
    const struct s3_object *newest = &listing->newest[0];
    *ret = (struct backup_facts){.count = listing->count,
                                 .made_wall_ms = newest->modified_wall_ms,
                                 .age_ms = elapsed_ms(newest->modified_wall_ms, wall_ms),
                                 .size_bytes = newest->size_bytes,
                                 .usual_size_bytes = s3_listing_usual_size_bytes(listing)};
    find_step(backup, listing, wall_ms, ret);
    if (ret->doubt != BACKUP_HIDDEN && __builtin_popcountll(listing->busy_slots) >= STREAM_SLOTS) {
        ret->doubt = BACKUP_STREAM;
    }
}

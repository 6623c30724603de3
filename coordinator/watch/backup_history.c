/* Reads the history of a backup from its listing (see backup_history.h).
 *
 * It walks from the newest object to the oldest, and looks for a step: an object that is much
 * larger than every object after it. A size that falls slowly makes no step. A step is a reason for
 * doubt if such large objects used to come regularly, and are now overdue by their own pace. So a
 * weekly full backup among daily increments is fine, and so is a single outsized dump. */
#include "backup_history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/schedule.h"
#include "explain/backups.h"
#include "explain/words.h"

#define SAMPLE_MAX (S3_CLASS_COUNT * S3_NEWEST_MAX)
#define LARGER_MAX (S3_NEWEST_MAX - 1) /* as many objects as make up the usual size */
/* An object is much larger if the others are below this share of it, unless `min_size` has one. */
#define STEP_PERCENT 50
/* Of the S3_SLOT_COUNT slots of a period, so many have objects if objects are frequent, or are a
 * stream. */
#define FREQUENT_SLOTS 4
#define STREAM_SLOTS 56
/* An object holds no data if it is no larger than an empty tar archive, and below a hundredth of
 * the usual size. */
#define EMPTY_BYTES 10240
/* The pace that is assumed for a lone full backup among increments. */
#define FULL_PACE_MS (7 * DAY_MS)
#define DIGITS "0123456789"

struct sampled {
    struct s3_object object;
    const struct s3_class *class;
};

/* The objects that are much larger than all those after a step. */
struct larger {
    uint64_t top_bytes; /* the size of the largest object after the step */
    uint32_t count;
    uint64_t newest_wall_ms, oldest_wall_ms;
    uint64_t size_bytes; /* the median */
    uint64_t pace_ms;    /* the median time between two backups; 0 if they are all of one backup */
};

uint64_t backup_history_slot_ms(const struct spec_backup *backup) {
    return backup_period_ms(backup) / S3_SLOT_COUNT;
}

/* --- what selects the larger objects --- */

/* Whether a piece of a key can be advised: it needs no quotes in YAML, and has no number that may
 * be a date or a counter. */
static bool is_advisable(const char *piece) {
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ./-_" DIGITS;
    for (const char *at = piece; *at != '\0'; at++) {
        if (strchr(plain, *at) == NULL || strspn(at, DIGITS) > 1) {
            return false;
        }
    }
    return true;
}

/* Returns the shortest ending that the keys of the class have and both `others` lack, or NULL. */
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

/* Likewise finds a beginning, up to the end of a word. Returns its length, or 0. */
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

/* Writes the line of the spec that selects the class and neither of the keys `others`, or "". */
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

/* --- steps --- */

static int compare_numbers(const void *a, const void *b) {
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

static uint64_t median(uint64_t *numbers, size_t count) {
    qsort(numbers, count, sizeof numbers[0], compare_numbers);
    return count == 0 ? 0 : numbers[count / 2];
}

/* Puts newer objects first, and of those with the same time the larger. */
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

/* `sample` begins at a step. Objects within half a period count as parts of one backup. */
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
    larger.size_bytes = median(sizes, larger.count);
    larger.pace_ms = median(gaps, gap_count);
    return larger;
}

static bool is_behind_pace(uint64_t without_ms, uint64_t pace_ms) {
    return without_ms > pace_ms + pace_ms / 2;
}

/* `are_alike` says that no suffix or prefix tells the larger objects from the later ones. */
static enum backup_doubt judge_step(const struct spec_backup *backup,
                                    const struct s3_listing *listing, const struct larger *larger,
                                    bool are_alike, uint64_t wall_ms) {
    uint64_t half_period_ms = backup_period_ms(backup) / 2;
    uint64_t without_ms = listing->newest[0].modified_wall_ms - larger->newest_wall_ms;
    if (without_ms <= half_period_ms || !is_behind_pace(without_ms, larger->pace_ms)) {
        return BACKUP_NO_DOUBT;
    }
    /* A few large objects are outliers, unless they are the last that haven't expired. */
    bool are_first = larger->oldest_wall_ms - listing->oldest_wall_ms <= half_period_ms;
    if (!are_alike) {
        bool were_backups = larger->pace_ms != 0 ||
                            (are_first && is_behind_pace(without_ms, FULL_PACE_MS)) ||
                            __builtin_popcountll(listing->busy_slots) >= FREQUENT_SLOTS;
        return were_backups && backup_is_overdue(backup, larger->newest_wall_ms, wall_ms)
                   ? BACKUP_HIDDEN
                   : BACKUP_NO_DOUBT;
    }
    /* Without a share in `min_size`, the spec itself says which sizes are right. */
    if (backup->min_size_percent == 0 || !(are_first || larger->count > LARGER_MAX / 2)) {
        return BACKUP_NO_DOUBT;
    }
    /* Empty objects page, so they must have taken the place of every backup. Between larger ones
     * that came only now and then, they may be increments. */
    bool were_all_larger =
        larger->pace_ms != 0 && larger->pace_ms <= backup_period_ms(backup) + backup->grace_ms;
    bool is_empty =
        larger->top_bytes <= EMPTY_BYTES && larger->top_bytes * 100 < larger->size_bytes;
    return were_all_larger && is_empty ? BACKUP_EMPTIED : BACKUP_SHRUNK;
}

/* Fills in the facts about the newest step that gives reason for doubt, or else about the oldest
 * step. */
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

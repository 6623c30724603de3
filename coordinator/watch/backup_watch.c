/* Lists the locations in S3 where the spec expects backups, and keeps the last listing of each
 * location (see watch/backup_watch.h). */
#include "watch/backup_watch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "aws/s3.h"
#include "backup_history.h"
#include "config/schedule_text.h"
#include "readings/backup_times.h"
#include "row.h"

#define LISTINGS_A_PERIOD 30
#define LIST_EVERY_MAX_MS (UINT64_C(5) * 60 * 1000)
#define LISTING_MAX 8 /* the most listings that may be under way at once */

/* One location in S3. Backups of the spec that name the same location, and expect the same of it,
 * share this structure, which outlasts a new spec. */
struct location {
    /* NULL if the location was dropped during a listing; on_listed then frees the location. */
    struct backup_watch *watch;
    struct location *next;
    uint64_t next_ms; /* when the next listing is due, in CLOCK_BOOTTIME */
    struct spec_backup backup;
    struct backup_reading reading;
    bool is_being_listed; /* a listing is under way */
    bool is_wanted;       /* this round has found the location in the spec */
};

struct backup_watch {
    struct poller poller;
    struct aws_session *aws;
    struct aws_client *client; /* NULL until this node first lists a backup */
    struct location *locations;
    uint32_t listing_count;
};

static bool expect_the_same(const struct spec_backup *a, const struct spec_backup *b) {
    char a_times[SCHEDULE_TEXT_SIZE], b_times[SCHEDULE_TEXT_SIZE];
    return a->every_ms == b->every_ms && a->grace_ms == b->grace_ms &&
           a->min_size_percent == b->min_size_percent &&
           text_equal(schedule_format(&a->schedule, a_times),
                      schedule_format(&b->schedule, b_times));
}

static bool is_location_of(const struct location *location, const struct spec_backup *backup) {
    const struct spec_backup *known = &location->backup;
    return text_equal(known->bucket, backup->bucket) && text_equal(known->prefix, backup->prefix) &&
           text_equal(known->suffix, backup->suffix) && text_equal(known->region, backup->region) &&
           text_equal(known->role, backup->role) &&
           text_equal(known->external_id, backup->external_id) && expect_the_same(known, backup);
}

static struct location *find_location(const struct backup_watch *watch,
                                      const struct spec_backup *backup) {
    struct location *location = watch->locations;
    while (location != NULL && !is_location_of(location, backup)) {
        location = location->next;
    }
    return location;
}

static void note_trouble(struct location *location, const struct error *error) {
    location->reading.facts.trouble = marked_line(error_marked(error));
}

static_assert(BACKUP_KEY_SIZE == S3_KEY_SIZE);

/* Copies the location's listing into the table, for each backup that names the location. */
static void write_reading(const struct backup_watch *watch, const struct location *location) {
    const struct state *state = poller_state(&watch->poller);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        for (uint32_t i = 0; i < service->backup_count; i++) {
            if (is_location_of(location, &service->backups[i])) {
                *service_row_backup(poller_row(&watch->poller, s), i) = location->reading;
            }
        }
    }
}

/* A new spec empties the table's listings, but most locations stay. */
static void follow_spec(struct poller *poller) {
    const struct backup_watch *watch = (struct backup_watch *)poller;
    if (poller_has_current_spec(poller)) {
        return;
    }
    poller->spec_index = poller_state(poller)->spec_index;
    for (const struct location *at = watch->locations; at != NULL; at = at->next) {
        write_reading(watch, at);
    }
}

/* Stores the result of a listing. After a failure the last complete listing is kept, so that a
 * failure never ends an alarm about a late backup. */
static void on_listed(void *context, const struct error *error, const struct s3_listing *listing,
                      uint64_t wall_ms) {
    struct location *location = context;
    if (location->watch == NULL) {
        free(location);
        return;
    }
    uint64_t now_ms = poller_now_ms(&location->watch->poller);
    uint64_t pause_ms = backup_period_ms(&location->backup) / LISTINGS_A_PERIOD;
    location->watch->listing_count--;
    location->is_being_listed = false;
    location->next_ms = now_ms + (pause_ms < LIST_EVERY_MAX_MS ? pause_ms : LIST_EVERY_MAX_MS);
    if (error != NULL) {
        note_trouble(location, error);
    } else {
        struct backup_reading *reading = &location->reading;
        wall_ms = wall_ms != 0 ? wall_ms : clock_wall_ms(location->watch->poller.options.clock);
        backup_history_read(&location->backup, listing, wall_ms, &reading->facts);
        reading->facts.read_ms = now_ms;
        (void)TEXT_COPY(reading->key, listing->key);
        reading->facts.trouble = MARKED_EMPTY;
    }
    write_reading(location->watch, location);
}

static void mark_as_wanted(struct backup_watch *watch, const struct spec_backup *backup) {
    if (watch->client == NULL) {
        watch->client = aws_client_create(watch->aws);
    }
    struct location *location = find_location(watch, backup);
    if (location == NULL) {
        location = allocate_zeroed(sizeof *location);
        *location = (struct location){.watch = watch, .next = watch->locations, .backup = *backup};
        watch->locations = location;
    }
    location->is_wanted = true;
}

static void drop_unwanted(struct backup_watch *watch) {
    for (struct location **link = &watch->locations; *link != NULL;) {
        struct location *location = *link;
        if (location->is_wanted) {
            location->is_wanted = false;
            link = &location->next;
            continue;
        }
        if (!watch->poller.is_closing) {
            location->reading = (struct backup_reading){0};
            write_reading(watch, location);
        }
        *link = location->next;
        location->watch = NULL;
        watch->listing_count -= location->is_being_listed;
        if (!location->is_being_listed) {
            free(location);
        }
    }
}

/* Returns the due location that has waited longest, so that buckets that hang don't hold up the
 * others. Returns NULL if no listing is due. */
static struct location *find_due_location(const struct backup_watch *watch) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    struct location *due = NULL;
    for (struct location *location = watch->locations; location != NULL;
         location = location->next) {
        if (!location->is_being_listed && location->next_ms <= now_ms &&
            (due == NULL || location->next_ms < due->next_ms)) {
            due = location;
        }
    }
    return due;
}

static void list_due_locations(struct poller *poller) {
    struct backup_watch *watch = (struct backup_watch *)poller;
    const struct state *state = poller_state(poller);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        for (uint32_t i = 0; i < service->backup_count && !state->services[s].released; i++) {
            mark_as_wanted(watch, &service->backups[i]);
        }
    }
    drop_unwanted(watch);
    assert(watch->listing_count <= LISTING_MAX);
    for (uint32_t room = LISTING_MAX - watch->listing_count; room > 0; room--) {
        struct location *due = find_due_location(watch);
        if (due != NULL) {
            due->next_ms = poller_now_ms(poller) + 1;
            due->is_being_listed = true;
            watch->listing_count++;
            s3_list(watch->client, &due->backup, backup_history_slot_ms(&due->backup), on_listed,
                    due);
        }
    }
}

/* Between two rounds no location is marked as wanted, so this drops all locations. */
static void forget_listings(struct poller *poller) {
    drop_unwanted((struct backup_watch *)poller);
}

static void close_client(struct poller *poller) {
    struct backup_watch *watch = (struct backup_watch *)poller;
    forget_listings(poller);
    if (watch->client != NULL) {
        aws_client_close(watch->client, NULL, NULL);
    }
}

struct backup_watch *backup_watch_create(const struct poller_options *options,
                                         struct aws_session *aws) {
    static const struct poller_ops ops = {.poll = list_due_locations,
                                          .reset = forget_listings,
                                          .on_applied = follow_spec,
                                          .close = close_client};
    struct backup_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->aws = aws;
    return watch;
}

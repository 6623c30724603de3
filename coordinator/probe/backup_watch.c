/* Lists the places in S3 where the spec expects backups (see probe/backup_watch.h). */
#include "probe/backup_watch.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "aws/s3.h"

#define LISTINGS_A_PERIOD 30
#define LIST_EVERY_MAX_MS (UINT64_C(5) * 60 * 1000)
#define LISTING_MAX 8 /* under way at once */

/* One place in S3. Backups of the spec that name the same place share it. */
struct place {
    struct backup_watch *watch; /* NULL: dropped while it was listed; the answer frees it */
    struct place *next;
    uint64_t next_ms; /* CLOCK_BOOTTIME */
    struct spec_backup backup;
    struct backup_facts facts;
    char key[S3_KEY_SIZE], trouble[REASON_SIZE];
    bool is_listed; /* right now */
    bool is_wanted; /* in this round */
};

struct backup_watch {
    struct poller poller;
    struct aws_session *aws;
    struct aws_client *client; /* NULL until this node first lists a backup */
    struct place *places;
    uint32_t listing_count;
};

static struct place *find_place(const struct backup_watch *watch,
                                const struct spec_backup *backup) {
    for (struct place *place = watch->places; place != NULL; place = place->next) {
        const struct spec_backup *its = &place->backup;
        if (text_equal(its->bucket, backup->bucket) && text_equal(its->prefix, backup->prefix) &&
            text_equal(its->suffix, backup->suffix) && text_equal(its->region, backup->region) &&
            text_equal(its->role, backup->role) &&
            text_equal(its->external_id, backup->external_id) &&
            its->every_ms == backup->every_ms) {
            return place;
        }
    }
    return NULL;
}

static void note_trouble(struct place *place, const struct error *error) {
    (void)snprintf(place->trouble, sizeof place->trouble, "%.*s", REASON_SIZE - 1, error->message);
    (void)text_make_line(text_clean(place->trouble));
}

/* After a failure, the last complete listing stays. So a failure never ends an alarm about a late
 * backup. */
static void on_listed(void *context, const struct error *error, const struct s3_listing *listing,
                      uint64_t wall_ms) {
    struct place *place = context;
    if (place->watch == NULL) {
        free(place);
        return;
    }
    uint64_t now_ms = poller_now_ms(&place->watch->poller);
    uint64_t pause_ms = place->backup.every_ms / LISTINGS_A_PERIOD;
    place->watch->listing_count--;
    place->is_listed = false;
    place->next_ms = now_ms + (pause_ms < LIST_EVERY_MAX_MS ? pause_ms : LIST_EVERY_MAX_MS);
    if (error != NULL) {
        note_trouble(place, error);
        return;
    }
    wall_ms = wall_ms != 0 ? wall_ms : clock_wall_ms(place->watch->poller.options.clock);
    uint64_t made_ms = listing->newest[0].modified_wall_ms;
    place->facts = (struct backup_facts){.read_ms = now_ms,
                                         .count = listing->count,
                                         .made_wall_ms = made_ms,
                                         .age_ms = wall_ms > made_ms ? wall_ms - made_ms : 0,
                                         .size_bytes = listing->newest[0].size_bytes,
                                         .usual_size_bytes = s3_listing_usual_size_bytes(listing)};
    (void)TEXT_COPY(place->key, listing->key);
    place->trouble[0] = '\0';
}

static void mark_as_wanted(struct backup_watch *watch, const struct spec_backup *backup) {
    if (watch->client == NULL) {
        watch->client = aws_client_create(watch->aws);
    }
    struct place *place = find_place(watch, backup);
    if (place == NULL) {
        place = allocate_zeroed(sizeof *place);
        *place = (struct place){.watch = watch, .next = watch->places, .backup = *backup};
        watch->places = place;
    }
    place->is_wanted = true;
}

static void drop_unwanted(struct backup_watch *watch) {
    for (struct place **link = &watch->places; *link != NULL;) {
        struct place *place = *link;
        if (place->is_wanted) {
            place->is_wanted = false;
            link = &place->next;
            continue;
        }
        *link = place->next;
        place->watch = NULL;
        watch->listing_count -= place->is_listed;
        if (!place->is_listed) {
            free(place);
        }
    }
}

/* Returns the place that has waited longest, so that buckets that hang don't hold up the others. */
static struct place *find_due(const struct backup_watch *watch) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    struct place *due = NULL;
    for (struct place *place = watch->places; place != NULL; place = place->next) {
        if (!place->is_listed && place->next_ms <= now_ms &&
            (due == NULL || place->next_ms < due->next_ms)) {
            due = place;
        }
    }
    return due;
}

static void list_due_places(struct poller *poller) {
    struct backup_watch *watch = (struct backup_watch *)poller;
    const struct state *state = poller_state(poller);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        for (uint32_t i = 0; i < service->backup_count && !state->services[s].released; i++) {
            mark_as_wanted(watch, &service->backups[i]);
        }
    }
    drop_unwanted(watch);
    for (uint32_t room = LISTING_MAX - watch->listing_count; room > 0; room--) {
        struct place *due = find_due(watch);
        if (due != NULL) {
            due->next_ms = poller_now_ms(poller) + 1;
            due->is_listed = true;
            watch->listing_count++;
            s3_list(watch->client, &due->backup, on_listed, due);
        }
    }
}

void backup_watch_find(const struct backup_watch *watch, uint32_t service, uint32_t backup,
                       struct backup_facts *ret) {
    const struct spec *spec = &poller_state(&watch->poller)->spec;
    const struct place *place = find_place(watch, &spec->services[service].backups[backup]);
    *ret = place == NULL ? (struct backup_facts){0} : place->facts;
    ret->key = place == NULL ? "" : place->key;
    ret->trouble = place == NULL ? "" : place->trouble;
}

/* Between two rounds no place is marked as wanted, so this drops them all. */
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
    static const struct poller_ops ops = {
        .poll = list_due_places, .reset = forget_listings, .close = close_client};
    struct backup_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->aws = aws;
    return watch;
}

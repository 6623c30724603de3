/* Examines zone listings for problems with the services' DNS names, and stores the warnings (see
 * watch/name_watch.h). */
#include "watch/name_watch.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/allocate.h"
#include "driver/target_of.h"
#include "row.h"

/* The minimum time between two reads of a zone by name_watch_survey, which checks a service's DNS
 * names before an adoption. The limit keeps a script that repeats a dry run from using up the DNS
 * provider's rate limit. */
#define READ_GAP_MS 1000

/* One zone of one service. */
struct watched {
    struct name_watch *watch;
    uint32_t service, zone;
    struct zone_apex apex;
    struct zone_lookups *lookups; /* NULL unless look-ups are under way */
    struct own_read *read;        /* NULL unless the watch's own read is under way */
    uint64_t next_read_ms;
    enum zone_presence alias; /* with `alias_end`, the result of zone_find_alias */
    char alias_end[DNS_NAME_SIZE];
    bool is_large; /* the provider needs several replies to list the zone */
};

struct own_read {
    struct watched *watched; /* NULL if the zone's entry was freed while the read was under way */
    struct driver_target target;
};

/* A call of name_watch_survey whose callback hasn't fired yet. */
struct waiter {
    uv_timer_t timer;
    LIST_ENTRY(waiter) in_watch;
    uint32_t service;
    name_survey_cb on_done;
    void *context;
};

struct name_watch {
    struct poller poller;
    struct watched *zones[SERVICE_MAX][ZONE_MAX]; /* NULL until the zone is first read */
    LIST_HEAD(, waiter) waiters;
};

/* --- callers who wait for a survey --- */

static void free_waiter(uv_handle_t *timer) {
    free(timer->data);
}

static void end_waiting(uv_timer_t *timer) {
    struct waiter *waiter = timer->data;
    LIST_REMOVE(waiter, in_watch);
    uv_close((uv_handle_t *)timer, free_waiter);
    waiter->on_done(waiter->context);
}

/* Schedules the callback of each waiter whose service has no read or look-up under way. */
static void wake_waiters(struct name_watch *watch) {
    for (struct waiter *waiter = LIST_FIRST(&watch->waiters); waiter != NULL;
         waiter = LIST_NEXT(waiter, in_watch)) {
        bool is_busy = false;
        for (uint32_t z = 0; z < ZONE_MAX; z++) {
            const struct watched *watched = watch->zones[waiter->service][z];
            is_busy |= watched != NULL && (watched->read != NULL || watched->lookups != NULL);
        }
        if (!is_busy) {
            (void)uv_timer_start(&waiter->timer, end_waiting, 0, 0);
        }
    }
}

/* --- findings --- */

static struct watched *watch_zone(struct name_watch *watch, uint32_t service, uint32_t zone) {
    assert(service < SERVICE_MAX && zone < ZONE_MAX);
    poller_follow_spec(&watch->poller);
    if (watch->zones[service][zone] == NULL) {
        struct watched *watched = allocate_zeroed(sizeof *watched);
        *watched = (struct watched){.watch = watch, .service = service, .zone = zone};
        watch->zones[service][zone] = watched;
    }
    return watch->zones[service][zone];
}

static struct driver *driver_of(const struct watched *watched) {
    const struct spec *spec = &poller_state(&watched->watch->poller)->spec;
    return watched->watch->poller.options
        .drivers[spec_zone_kind(&spec->services[watched->service].zones[watched->zone])];
}

static struct names_reading *reading_of(const struct watched *watched) {
    return &poller_row(&watched->watch->poller, watched->service)->of_spec.names[watched->zone];
}

static void keep_findings(struct name_findings **kept, const struct name_findings *findings) {
    free(*kept);
    *kept = NULL;
    if (findings->count > 0) {
        *kept = allocate_zeroed(sizeof **kept);
        **kept = *findings;
    }
}

static void on_looked_up(void *context, const struct zone_questions *questions) {
    struct watched *watched = context;
    const struct poller *poller = &watched->watch->poller;
    struct name_findings findings = {.count = 0};
    watched->lookups = NULL;
    if (poller_has_current_spec(poller)) {
        zone_judge_answers(&poller_state(poller)->spec, watched->service, watched->zone,
                           &watched->apex, questions, &findings);
        keep_findings(&reading_of(watched)->of_answers, &findings);
    }
    wake_waiters(watched->watch);
}

/* Chooses where the next listing of a zone begins: at the zone's first record, which reveals its
 * apex (the name of the zone itself), or at the service's records. Beginning at the first record
 * costs no extra request if the whole zone fits into one reply. So that is the choice until the
 * apex is known and the zone has turned out to need several replies. While any service is moving,
 * extra requests must be avoided, so only zones that are known to fit are listed from their first
 * record. */
void name_watch_ask_for_listing(struct name_watch *watch, uint32_t service, uint32_t zone,
                                struct zone_target *target) {
    const struct watched *watched = watch_zone(watch, service, zone);
    bool is_known = watched->apex.name[0] != '\0';
    bool from_start =
        !watched->is_large && (is_known || !any_service_moves(poller_state(&watch->poller)));
    target->listing = from_start ? LISTING_FROM_START : LISTING_AS_READ;
}

void name_watch_take(struct name_watch *watch, const struct zone_view *view) {
    if (view->reading->zone.listing == NULL) {
        return;
    }
    struct watched *watched = watch_zone(watch, view->service, view->zone);
    struct name_findings findings = {.count = 0};
    struct zone_questions questions;
    zone_survey(view, &watched->apex, &findings, &questions);
    watched->alias = zone_find_alias(view, &watched->apex, watched->alias_end);
    keep_findings(&reading_of(watched)->of_listing, &findings);
    reading_of(watched)->is_judged = true;
    watched->is_large |= watched->apex.name[0] != '\0' &&
                         view->target->listing == LISTING_FROM_START &&
                         !view->reading->zone.listing->is_whole;
    if (watched->lookups == NULL) {
        watched->lookups = zone_look_up(driver_of(watched), &questions, on_looked_up, watched);
    }
    if (watched->lookups == NULL) {
        keep_findings(&reading_of(watched)->of_answers, &(const struct name_findings){.count = 0});
    }
}

const char *name_watch_find_alias(const struct name_watch *watch, uint32_t service) {
    const struct spec_service *spec = &poller_state(&watch->poller)->spec.services[service];
    bool is_known = true;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const struct watched *watched =
            poller_has_current_spec(&watch->poller) ? watch->zones[service][z] : NULL;
        if (watched != NULL && watched->alias == ZONE_PRESENT) {
            return watched->alias_end;
        }
        is_known = is_known && (spec->zones[z].server[0] != '\0' ||
                                (watched != NULL && watched->alias == ZONE_ABSENT));
    }
    return is_known ? "" : NULL;
}

/* --- a survey on request --- */

static void on_zone_read(void *context, const struct error *error,
                         const struct driver_reading *reading) {
    struct own_read *read = context;
    struct watched *watched = read->watched;
    if (watched != NULL) {
        struct name_watch *watch = watched->watch;
        assert(watched->read == read);
        watched->read = NULL;
        if (error == NULL && poller_has_current_spec(&watch->poller)) {
            const struct zone_view view = {poller_state(&watch->poller), watched->service,
                                           watched->zone, &read->target.zone, reading};
            name_watch_take(watch, &view);
        }
        wake_waiters(watch);
    }
    free(read);
}

static void read_zone(struct watched *watched) {
    struct name_watch *watch = watched->watch;
    uint64_t now_ms = poller_now_ms(&watch->poller);
    if (watched->read != NULL || now_ms < watched->next_read_ms) {
        return;
    }
    struct own_read *read = allocate_zeroed(sizeof *read);
    read->watched = watched;
    watched->read = read;
    watched->next_read_ms = now_ms + READ_GAP_MS;
    /* A person is waiting for this check of the service's DNS names. So list even a large zone from
     * its first record, which reveals the zone's own name (its apex), although that costs one more
     * request. */
    watched->is_large = false;
    target_of_zone(poller_state(&watch->poller), watched->service, watched->zone, &read->target);
    name_watch_ask_for_listing(watch, watched->service, watched->zone, &read->target.zone);
    driver_read(driver_of(watched), &read->target, "", on_zone_read, read);
}

void name_watch_survey(struct name_watch *watch, uint32_t service, name_survey_cb on_done,
                       void *context) {
    if (watch->poller.leads && !any_service_moves(poller_state(&watch->poller))) {
        for (uint32_t z = 0; z < poller_state(&watch->poller)->spec.services[service].zone_count;
             z++) {
            read_zone(watch_zone(watch, service, z));
        }
    }
    struct waiter *waiter = allocate_zeroed(sizeof *waiter);
    *waiter = (struct waiter){.service = service, .on_done = on_done, .context = context};
    LIST_INSERT_HEAD(&watch->waiters, waiter, in_watch);
    (void)uv_timer_init(watch->poller.options.loop, &waiter->timer);
    waiter->timer.data = waiter;
    (void)uv_timer_start(&waiter->timer, end_waiting, NAME_SURVEY_MS, 0);
    wake_waiters(watch);
}

/* --- the watch --- */

static void forget_zone(struct watched *watched) {
    if (watched->lookups != NULL) {
        zone_lookups_cancel(watched->lookups);
    }
    if (watched->read != NULL) {
        watched->read->watched = NULL;
    }
    free(watched);
}

static void forget_findings(struct poller *poller) {
    struct name_watch *watch = (struct name_watch *)poller;
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        for (uint32_t z = 0; z < ZONE_MAX; z++) {
            if (watch->zones[s][z] != NULL) {
                forget_zone(watch->zones[s][z]);
                watch->zones[s][z] = NULL;
            }
        }
    }
    wake_waiters(watch);
}

struct name_watch *name_watch_create(const struct poller_options *options) {
    static const struct poller_ops ops = {
        .poll = poller_follow_spec, .reset = forget_findings, .close = forget_findings};
    return poller_create(sizeof(struct name_watch), &ops, options);
}

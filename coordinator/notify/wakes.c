/* Counts how often each service's outages have woken a person (see notify/wakes.h). */
#include "notify/wakes.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

#define WAKES_MAX (WAKES_FREE + 1)

#define SAYS_DOWN (ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_BLOCKED))
#define OF_OUTAGES (SAYS_DOWN | ALARM_BIT(ALARM_ERRORS) | ALARM_BIT(ALARM_MOVING))

struct service_wakes {
    LIST_ENTRY(service_wakes) link;
    char service[INCIDENT_SUBJECT_SIZE]; /* or a region, for a region's incident */
    uint64_t woken_ms[WAKES_MAX];        /* the newest first; 0: never */
    uint64_t announced_ms;               /* when a countdown last woke the person */
    /* The alarms whose last wake announced a move, and those whose last wake said that the service
     * is down and doesn't move, as bits. */
    uint64_t said_moves, said_stays;
    bool has_moved; /* since the last wake about an outage */
};

static struct service_wakes *find_service(const struct wakes *wakes, const char *service) {
    struct service_wakes *own = LIST_FIRST(&wakes->services);
    while (own != NULL && !text_equal(own->service, service)) {
        own = LIST_NEXT(own, link);
    }
    return own;
}

static bool is_within(uint64_t at_ms, uint64_t span_ms, uint64_t now_ms) {
    return at_ms != 0 && now_ms - at_ms < span_ms;
}

/* Whether one of these alarms has an open, urgent incident about the key's subject. */
static bool is_any_open(uint64_t alarms, const struct pager *pager, struct incident_key key) {
    for (key.alarm = ALARM_NONE + 1; key.alarm < ALARM_COUNT; key.alarm++) {
        if ((alarms & ALARM_BIT(key.alarm)) != 0 && pager_is_urgent(pager, &key)) {
            return true;
        }
    }
    return false;
}

bool wakes_allow(const struct wakes *wakes, const struct pager *pager, const struct wake *wake,
                 uint64_t now_ms) {
    const struct service_wakes *own = find_service(wakes, wake->key.subject);
    uint64_t alarm = ALARM_BIT(wake->key.alarm);
    if (own == NULL || (OF_OUTAGES & alarm) == 0) {
        return true;
    }
    bool has_free_wake = !is_within(own->woken_ms[WAKES_FREE - 1], PAGING_REMEMBERED_MS, now_ms);
    bool has_last_wake = !is_within(own->woken_ms[WAKES_MAX - 1], PAGING_REMEMBERED_MS, now_ms);
    bool expects_move = is_within(own->announced_ms, PAGING_EXPECTS_MOVE_MS, now_ms) &&
                        is_any_open(own->said_moves, pager, wake->key);
    bool knows_of_outage = is_any_open(own->said_stays, pager, wake->key);
    if (wake->key.alarm == ALARM_MOVING) {
        /* A move that takes long stays as it has begun. Other alarms say if it goes wrong. */
        return !wake->has_waited && (has_free_wake || !expects_move);
    }
    if (wake->cause->concern.is_imminent && !expects_move) {
        return true;
    }
    if (has_free_wake) {
        /* An alarm that could wait doesn't become urgent merely because the wakes have aged. */
        return !wake->has_waited || !knows_of_outage;
    }
    bool is_in_new_region = own->has_moved && !wake->has_waited;
    bool is_serious = wake->lasted_ms >= PAGING_LASTING_MS || cause_calls_to_act(wake->cause);
    bool is_news = wake->cause->concern.announces ? !expects_move : !knows_of_outage;
    return (alarm & SAYS_DOWN) != 0 &&
           (is_in_new_region || (has_last_wake && is_serious && is_news));
}

void wakes_note_move(struct wakes *wakes, const char *subject) {
    struct service_wakes *own = find_service(wakes, subject);
    if (own != NULL) {
        own->has_moved = true;
    }
}

/* Services may leave the spec, so the list keeps only those that are of use. */
static void forget_idle_services(struct wakes *wakes, uint64_t before_ms) {
    struct service_wakes *next;
    for (struct service_wakes *own = LIST_FIRST(&wakes->services); own != NULL; own = next) {
        next = LIST_NEXT(own, link);
        if (own->woken_ms[0] < before_ms) {
            LIST_REMOVE(own, link);
            free(own);
        }
    }
}

void wakes_count(struct wakes *wakes, const struct wake *wake, uint64_t now_ms) {
    uint64_t alarm = ALARM_BIT(wake->key.alarm);
    if ((OF_OUTAGES & alarm) == 0) {
        return;
    }
    forget_idle_services(wakes, now_ms > PAGING_WAKES_KEPT_MS ? now_ms - PAGING_WAKES_KEPT_MS : 0);
    struct service_wakes *own = find_service(wakes, wake->key.subject);
    if (own == NULL) {
        own = allocate_zeroed(sizeof *own);
        (void)TEXT_COPY(own->service, wake->key.subject);
        LIST_INSERT_HEAD(&wakes->services, own, link);
    }
    memmove(&own->woken_ms[1], own->woken_ms, sizeof own->woken_ms - sizeof own->woken_ms[0]);
    own->woken_ms[0] = now_ms;
    if ((alarm & SAYS_DOWN) != 0) { /* the newest page counts */
        bool announces = wake->cause->concern.announces;
        own->has_moved = false;
        own->announced_ms = announces ? now_ms : 0;
        own->said_moves = announces ? alarm : 0;
        own->said_stays = announces ? 0 : own->said_stays | alarm;
    }
}

void wakes_finish(struct wakes *wakes) {
    forget_idle_services(wakes, UINT64_MAX);
}

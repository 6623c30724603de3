/* Keeps one trouble from waking a person again and again. A service in a crash loop raises the same
 * alarms every minute, and the person knows of it after the first ones. So after WAKES_FREE urgent
 * pages about a service's outages within PAGING_REMEMBERED_MS, further ones can wait, with these
 * exceptions:
 *
 * - An outage that lasts, and that no open urgent page describes, wakes the person once more.
 * - After a move, an outage is a new trouble, and wakes the person at once.
 * - An automatic move always wakes the person, shortly before it begins or else when it begins.
 *
 * Each node counts for itself, and a restart forgets the count, which only allows more wakes. */
#ifndef NOTIFY_WAKES_H
#define NOTIFY_WAKES_H

#include <stdint.h>
#include <sys/queue.h>

#include "notify/cause.h"
#include "notify/pager.h"

#define WAKES_FREE 2

struct wakes {
    LIST_HEAD(, service_wakes) services;
};

/* An urgent alarm of a service, whose incident hasn't woken anybody yet. */
struct wake {
    struct incident_key key; /* of that incident, which may be a region's */
    const struct incident_cause *cause;
    uint64_t lasted_ms;
    bool has_waited; /* wakes_allow has refused it before */
};

/* Returns whether the alarm may wake a person now. */
bool wakes_allow(const struct wakes *wakes, const struct pager *pager, const struct wake *wake,
                 uint64_t now_ms);
/* Notes that the alarm has woken a person. */
void wakes_count(struct wakes *wakes, const struct wake *wake, uint64_t now_ms);
/* Notes that the service is moving, or the services of a region. */
void wakes_note_move(struct wakes *wakes, const char *subject);
void wakes_finish(struct wakes *wakes);

#endif

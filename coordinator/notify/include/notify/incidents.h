/* Turns concerns into incidents: one incident for each alarm and service. When a region takes more
 * than INCIDENTS_ALONE_MAX services down at once, they share one incident.
 *
 * In each round, alarms.c names every cause that holds now with incidents_note, and then calls
 * incidents_settle. This file measures how long a cause has lasted. Whether something is wrong is
 * decided in explain/concerns.h. */
#ifndef NOTIFY_INCIDENTS_H
#define NOTIFY_INCIDENTS_H

#include <stdint.h>
#include <sys/queue.h>

#include "notify/cause.h"
#include "notify/pager.h"
#include "notify/wakes.h"

#define INCIDENTS_ALONE_MAX 5

struct incidents {
    struct pager *pager;
    uint64_t began_ms;
    TAILQ_HEAD(, track) tracks;
    LIST_HEAD(, outage_memory) outages;
    struct wakes wakes;
};

void incidents_init(struct incidents *incidents, struct pager *pager, uint64_t now_ms);
void incidents_finish(struct incidents *incidents);

/* Notes a cause that holds in this round. If several causes have the same alarm and service, the
 * first cause that is due gives the text. */
void incidents_note(struct incidents *incidents, const struct incident_cause *cause,
                    uint64_t now_ms);
/* Declares that this round doesn't judge the alarm, so that the alarm's causes of the last round
 * are kept. */
void incidents_skip(struct incidents *incidents, enum alarm alarm);
/* Like incidents_skip, for one service's alarm. */
void incidents_skip_service(struct incidents *incidents, enum alarm alarm, const char *service);
/* Begins the incidents that are due. An open incident without a cause ends if `is_over` agrees. */
void incidents_settle(struct incidents *incidents, uint64_t now_ms,
                      bool (*is_over)(void *context, const struct incident_key *key),
                      void *context);

/* Visits the pages that this process still owes for outages about which a person has decided, as
 * incidents of which no receiver knows. The next process must inherit them, or it would take these
 * outages for paged. */
void incidents_each_owed(const struct incidents *incidents,
                         void (*visit)(void *context, const struct incident *incident),
                         void *context);

/* Returns the alarms that hold and were paged for the service, or for the group if `service` is "",
 * as bits. */
uint64_t incidents_alarms(const struct incidents *incidents, const char *service);

#endif

/* From concerns to incidents: one incident for each alarm and service. When a region takes more
 * than INCIDENTS_ALONE_MAX services at once, they share one incident.
 *
 * A look names every cause that holds now, by incidents_note, and ends with incidents_settle. The
 * stopwatches are here; whether something is wrong is decided in explain/concerns.h. */
#ifndef MAIN_INCIDENTS_H
#define MAIN_INCIDENTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "notify/pager.h"

#define INCIDENTS_ALONE_MAX 5
/* Checks find a region's services down one after the other. Each waits so long for the next. */
#define INCIDENTS_GATHER_MS 3000
#define INCIDENTS_GATHER_MAX_MS 8000
/* A service that fails later than this has an outage of its own. */
#define INCIDENTS_JOIN_MS 30000
/* The last few services of a region's incident get their own incidents after this time. */
#define INCIDENTS_BEHIND_MS 20000

/* A concern that pages. */
struct incident_cause {
    enum alarm alarm;
    const char *service; /* "": the group */
    const char *region;  /* that is down, or that a move leaves; "": none */
    bool is_crowded;     /* more than INCIDENTS_ALONE_MAX services may run in that region */
    uint32_t page_after_ms;
    bool told_once; /* with a region: pages only if nobody was paged for the outage yet */
    uint64_t news;  /* as in struct concern */
    const char *line;
};

struct incidents {
    struct pager *pager;
    uint64_t began_ms;
    TAILQ_HEAD(, watch) watches;
};

void incidents_init(struct incidents *incidents, struct pager *pager, uint64_t now_ms);
void incidents_finish(struct incidents *incidents);

/* Of several causes with the same alarm and service, the first that is due words the page. */
void incidents_note(struct incidents *incidents, const struct incident_cause *cause,
                    uint64_t now_ms);
/* This look leaves the alarm out: its causes are those of the last look. */
void incidents_skip(struct incidents *incidents, enum alarm alarm);
/* Begins what is due. An open incident without a cause ends if `is_over` says so. */
void incidents_settle(struct incidents *incidents, uint64_t now_ms,
                      bool (*is_over)(void *context, const struct incident_key *key),
                      void *context);

/* The alarms that hold and are paged about the service ("": the group), as bits. */
uint64_t incidents_alarms(const struct incidents *incidents, const char *service);

#endif

/* Says what Noctua will do automatically about an outage, and when. `status`, `explain`, the web
 * page and the alarms all get their countdown from these functions, so they always agree. */
#ifndef EXPLAIN_COUNTDOWN_H
#define EXPLAIN_COUNTDOWN_H

#include "explain/concern.h"
#include "explain/facts.h"
#include "explain/outage.h"

enum countdown_event {
    COUNTDOWN_MOVES, /* the failover begins when the confirm window ends */
    COUNTDOWN_ASKS,  /* Noctua asks for approval when the confirm window ends */
    COUNTDOWN_WAITS  /* the outage is confirmed, and only the approval is missing */
};

struct countdown {
    enum countdown_event event;
    uint32_t to;
    /* The confirm window is the time for which a region must stay down before a failover. Its
     * remaining time is a range, because the window's length depends on how the region fails. If
     * the region refuses the probes at once, the window lasts as long as the spec's `confirm`, and
     * ends in `soonest_ms`. A veto must arrive before then. If the probes hang until their timeout,
     * the window may end as late as `latest_ms`. Both times are 0 if this node doesn't know
     * them. */
    uint64_t soonest_ms, latest_ms;
};

/* Returns the shortest time that the service's confirm window can last. False alarms lengthen the
 * window, but only until the oldest of them no longer counts, which may be while it is open. */
uint64_t countdown_window_ms(const struct state *state, uint32_t service);

/* Stores in *ret what Noctua will do about the outage (fail over, or ask for approval), and how
 * soon. Returns false if something blocks the failover, so that there is no countdown. In that
 * case, outage_say_why describes the obstacle. */
bool countdown_of_outage(const struct facts *facts, const struct outage *outage,
                         struct countdown *ret);
/* Like countdown_of_outage, but also returns false if the service has no outage. */
bool countdown_of_service(const struct facts *facts, uint32_t service, struct countdown *ret);

/* Returns the duration that countdown_say_when would write, in milliseconds; for a range such as
 * "in 20s to 35s", the lower end. Returns UINT64_MAX if the time is unknown, or if the failover
 * only waits for approval. */
uint64_t countdown_shown_ms(const struct countdown *countdown);
/* Appends when the failover will begin, or when Noctua will ask for approval: "in 20s", "in 20s to
 * 35s" or "within 15s". If the time is unknown, appends "once that is confirmed". */
void countdown_say_when(const struct countdown *countdown, char text[CONCERN_TEXT_SIZE]);
/* Appends what will happen to the service and when, such as "moves to us-west-2 in 20s". */
void countdown_say(const struct state *state, const struct countdown *countdown,
                   char text[CONCERN_TEXT_SIZE]);

#endif

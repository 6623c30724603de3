/* Says what Noctua will do about an outage by itself, and when. `status`, `explain`, the web page
 * and the alarms all take their countdown from here, so that they show the same. */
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
    /* The time that is left depends on how the region fails. If it refuses the probes at once, the
     * window ends after the spec's `confirm`, which is the deadline for a veto. If the probes hang
     * until their timeout, it may end as late as `latest_ms`. Both times are 0 if this node doesn't
     * know them. */
    uint64_t soonest_ms, latest_ms;
};

/* Fills in the countdown. Returns false if there is none, because something blocks the failover;
 * outage_say_why then says what. */
bool countdown_of_outage(const struct facts *facts, const struct outage *outage,
                         struct countdown *ret);
/* Like countdown_of_outage, but also returns false if the service has no outage. */
bool countdown_of_service(const struct facts *facts, uint32_t service, struct countdown *ret);

/* Returns the first time that countdown_say_when names, or UINT64_MAX if it names none. */
uint64_t countdown_shown_ms(const struct countdown *countdown);
/* Appends "in 20s", "in 20s to 35s", "within 15s" or "once that is confirmed". */
void countdown_say_when(const struct countdown *countdown, char text[CONCERN_TEXT_SIZE]);
/* Appends what the service does, such as "moves to us-west-2 in 20s". */
void countdown_say(const struct state *state, const struct countdown *countdown,
                   char text[CONCERN_TEXT_SIZE]);

#endif

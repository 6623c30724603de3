/* The main loop's side of the HTTP port. It builds the views from which the endpoint thread
 * answers, and asks the leader for the leases that applications poll there.
 *
 * All times are CLOCK_BOOTTIME. */
#ifndef ENDPOINTS_PUBLISHER_H
#define ENDPOINTS_PUBLISHER_H

#include "core/lease.h"
#include "endpoints/endpoints.h"
#include "endpoints/metrics.h"
#include "endpoints/restart.h"

/* --- publisher.c --- */

/* One document of the web page: that of the group, or of a service. */
struct page_document {
    struct view_page page;
    uint64_t renewed_ms;       /* when it was made, or when the leader was asked for it */
    uint32_t unanswered_count; /* questions in a row that the leader hasn't answered */
};

struct publisher {
    /* The owner sets these, and creates and destroys the first three. */
    struct http_endpoints *endpoints;
    struct metrics *metrics;
    struct restart *restart;
    const struct state *state;   /* the applied state */
    uint64_t documents_every_ms; /* least time between two renderings of /status and /metrics */
    /* Asks the leader for a document. The answer, if any, goes to publisher_hear_page. */
    void (*ask_for_page)(void *context, uint64_t leader_id, const char *service);
    void *context;

    struct view *view;     /* the last one; the next view may reuse its documents */
    uint64_t documents_ms; /* when /status and /metrics were rendered */
    struct page_document documents[VIEW_PAGE_MAX];
    uint64_t spec_index; /* the spec by which `documents` is indexed */
};

/* Builds a view and hands it to the endpoint thread. Returns false if a change of the routing
 * answers was left out because it isn't on this node's disk yet. */
bool publisher_publish(struct publisher *publisher, const struct facts *facts);
/* Takes the leader's answer to a question that was asked at asked_ms. Returns whether it is news.
 */
bool publisher_hear_page(struct publisher *publisher, const char *service, uint64_t asked_ms,
                         uint64_t now_ms, const char *text);
void publisher_finish(struct publisher *publisher);

/* --- lease_asks.c --- */

#define LEASE_ASKS_KEPT 8 /* only the answers to this many last asks count */

struct lease_asks {
    /* The owner sets these three. */
    const struct http_endpoints *endpoints;
    const struct clock *clock;
    const struct state *state;

    uint64_t ask, answered;               /* the numbers of the last ask and of the last answer */
    uint64_t services, spec_index;        /* the last ask: bits of services in that spec */
    uint64_t wanted_ms[SERVICE_MAX];      /* when each service's lease was last asked for */
    uint64_t asked_ms[LEASE_ASKS_KEPT];   /* indexed by the ask's number */
    struct lease_facts held[SERVICE_MAX]; /* in no order */
};

/* Asks for the leases that were polled since the last ask. After a switch, asks for all that were
 * polled lately, since they may be available now. Returns true if there is a new ask, which the
 * next report must carry. */
bool lease_asks_renew(struct lease_asks *asks, bool switched);
void lease_asks_report(const struct lease_asks *asks, struct report *report);
/* Takes the leader's answer to this process. Returns false if a later answer has overtaken it. */
bool lease_asks_take_answer(struct lease_asks *asks, const struct lease_answer *answer);

#endif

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

/* The JSON document that the web page shows for the group, or for one service. */
struct web_document {
    struct view_page page;
    uint64_t renewed_ms;       /* when it was made, or when the leader was asked for it */
    uint64_t calm_index;       /* see document_page_calm_index */
    uint32_t unanswered_count; /* consecutive requests that the leader hasn't answered */
};

struct publisher {
    /* The owner sets the members of this group. The owner also creates and destroys `endpoints`,
     * `metrics` and `restart`. */
    struct http_endpoints *endpoints;
    struct metrics *metrics;
    struct restart *restart;
    const struct state *state;   /* the applied state */
    uint64_t documents_every_ms; /* least time between two renderings of /status and /metrics */
    /* Asks the leader for a document. The answer, if any, goes to publisher_store_leader_document.
     */
    void (*ask_for_page)(void *context, uint64_t leader_id, const char *service);
    void *context;

    struct view *view;     /* the last view; the next view may reuse its documents */
    uint64_t documents_ms; /* when /status and /metrics were rendered */
    struct web_document documents[VIEW_PAGE_MAX];
    uint64_t spec_index; /* the spec by which `documents` is indexed */
};

/* Builds a view and hands it to the endpoint thread. Returns false if a change of the routing
 * answers was left out because it isn't on this node's disk yet. */
bool publisher_publish(struct publisher *publisher, const struct facts *facts);
/* A step of publisher_publish: if the web page's document at this position of `documents` is due,
 * makes it or asks the leader for it. */
void publisher_renew_document(struct publisher *publisher, const struct facts *facts,
                              uint32_t position);
/* Stores the document that the leader has sent in answer to a request made at asked_ms. Returns
 * false if the answer is outdated, or is about an unknown service. */
bool publisher_store_leader_document(struct publisher *publisher, const char *service,
                                     uint64_t asked_ms, uint64_t now_ms, const char *text);
void publisher_finish(struct publisher *publisher);

/* --- lease_asks.c --- */

#define LEASE_ASKS_KEPT 8 /* answers to older requests than this many are ignored */

/* This node's requests for leases, and the leases that it holds. A request is called an "ask". Asks
 * are numbered, and travel to the leader in the node's report. */
struct lease_asks {
    /* The owner sets these three members. */
    const struct http_endpoints *endpoints;
    const struct clock *clock;
    const struct state *state;

    uint64_t ask, answered;               /* the numbers of the last ask and of the last answer */
    uint64_t services, spec_index;        /* the last ask's services, as bits, and their spec */
    uint64_t wanted_ms[SERVICE_MAX];      /* when each service's lease was last asked for */
    uint64_t asked_ms[LEASE_ASKS_KEPT];   /* indexed by the ask's number */
    struct lease_facts held[SERVICE_MAX]; /* in no order */
};

/* Makes a new ask for the leases that applications have polled since the last ask. After a switch
 * (`switched`), asks for all leases that were polled recently, because they may be available now.
 * Returns true if there is a new ask, which the next report must carry. */
bool lease_asks_renew(struct lease_asks *asks, bool switched);
/* Adds the last ask to the report, unless the ask has been answered or the spec has changed. */
void lease_asks_report(const struct lease_asks *asks, struct report *report);
/* Stores the leases that the leader has granted. The caller must have checked that the answer is
 * meant for this process. Returns false if the ask is unknown or too old, or if this ask or a later
 * ask has been answered already. */
bool lease_asks_take_answer(struct lease_asks *asks, const struct lease_answer *answer);

#endif

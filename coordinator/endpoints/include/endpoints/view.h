/* An immutable picture of what the HTTP endpoints answer. The main loop builds one after each apply
 * and gives it to the endpoint thread; nobody changes it afterwards, so that reading it needs no
 * lock. Counted references, atomic: the last owner frees it, on whichever thread. */
#ifndef ENDPOINTS_VIEW_H
#define ENDPOINTS_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "explain/facts.h"
#include "endpoints/metrics.h"

#define VIEW_LEASE_ASKS                                                                            \
    5 /* so often, within its length, a lease that is polled is asked for anew */

struct view_service {
    char name[NAME_SIZE];
    bool adopted;
    uint32_t active;  /* place in `regions`; NONE_INDEX */
    uint32_t regions; /* bits of the regions that it may be active in */
    uint64_t epoch;
    uint64_t lease_ms;       /* of the spec; 0: it has none */
    uint32_t lease_region;   /* that this node holds a lease for; NONE_INDEX */
    uint64_t lease_until_ms; /* CLOCK_BOOTTIME */
    uint64_t lease_epoch;
    struct primary_facts primary; /* of its replica set */
};

struct view_text; /* a rendered document, shared between views */

/* A document of the web page. */
struct view_page {
    struct view_text *text; /* NULL: no browser has asked for it */
    uint64_t made_ms;       /* CLOCK_BOOTTIME */
};

#define VIEW_PAGE_OF_GROUP 0 /* the pages of the services follow it, in their order */
#define VIEW_PAGE_MAX (1 + SERVICE_MAX)

struct view {
    _Atomic uint32_t references;
    bool leads, caught_up;
    bool has_state;    /* there is a spec, and facts_give_routes: words may be shown */
    bool is_from_disk; /* the routing answers are those from before the start */
    uint64_t applied_index;
    uint64_t routes_index;      /* the applied index that the routing answers go by */
    uint64_t age_ms;            /* facts_age_ms when it was built */
    uint64_t quorum_contact_ms; /* CLOCK_BOOTTIME; 0: never */
    uint64_t built_ms;          /* CLOCK_BOOTTIME */
    char node[NAME_SIZE], leader[NAME_SIZE];
    char regions[REGION_MAX][NAME_SIZE];
    uint32_t region_count;
    struct view_text *status;              /* JSON */
    struct view_text *metrics;             /* Prometheus text */
    struct view_page pages[VIEW_PAGE_MAX]; /* filled in before the view is published */
    uint32_t service_count;
    struct view_service services[];
};

/* Builds one with one reference, the caller's. `documents_of` not NULL: takes that view's /status
 * and /metrics over as they are instead of rendering them anew (rendering costs about a
 * millisecond; what machines poll is always new). `metrics` may be NULL: no text. NULL: no memory.
 */
struct view *view_build(const struct facts *facts, const struct metrics *metrics,
                        const struct view *documents_of);
/* Before a view is published: its routing answers become those of `earlier` (NULL: there were
 * none). Leases and documents stay new. */
void view_keep_routes(struct view *view, const struct view *earlier);
struct view *view_acquire(struct view *view);
void view_release(struct view *view); /* NULL: nothing */

/* NULL: no such service. */
const struct view_service *view_find_service(const struct view *view, const char *name);
/* NONE_INDEX: no such region of this service. */
uint32_t view_find_region(const struct view *view, const struct view_service *service,
                          const char *name);
/* A copy, with one reference. NULL: no memory. */
struct view_text *view_text_create(const char *bytes, size_t size_bytes);
struct view_text *view_text_acquire(struct view_text *text);
void view_text_release(struct view_text *text); /* NULL: nothing */
const char *view_text_bytes(const struct view_text *text, size_t *ret_size_bytes);

#endif

/* A view is an immutable copy of all that the HTTP endpoints need for their answers. The main loop
 * builds one after it has applied log entries, and gives it to the endpoint thread. Nobody changes
 * a view afterwards, so reading it needs no lock. Its reference count is atomic, and the thread
 * that releases the last reference frees it. */
#ifndef ENDPOINTS_VIEW_H
#define ENDPOINTS_VIEW_H

#include <stddef.h>
#include <stdint.h>

#include "explain/facts.h"
#include "endpoints/metrics.h"

/* While applications poll a lease, it is renewed this many times within the lease's length. */
#define VIEW_LEASE_ASKS 5

struct view_service {
    char name[NAME_SIZE];
    bool adopted;
    uint32_t active;  /* index in view->regions, or NONE_INDEX */
    uint32_t regions; /* bits of the regions that it may be active in */
    uint64_t epoch;
    uint64_t lease_ms;       /* the spec's lease length; 0 without a lease */
    uint32_t lease_region;   /* the region whose lease this node holds, or NONE_INDEX */
    uint64_t lease_until_ms; /* CLOCK_BOOTTIME */
    uint64_t lease_epoch;
    struct primary_facts primary; /* of its replica set */
};

/* A rendered document, shared between views. */
struct view_text {
    _Atomic uint32_t references;
    size_t size_bytes;
    char bytes[]; /* without a final NUL */
};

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
    bool has_state;    /* there is a spec, and the node may say which region is active */
    bool is_from_disk; /* the routing answers are those from before the start */
    uint64_t applied_index;
    uint64_t routes_index;      /* the applied index from which the routing answers come */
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

/* Builds a view, with one reference for the caller. If `documents_of` isn't NULL, the new view
 * shares that view's texts of /status and /metrics, because rendering them takes about a
 * millisecond. All other answers are always built anew. If `metrics` is NULL, no text of /metrics
 * is rendered. */
struct view *view_build(const struct facts *facts, const struct metrics *metrics,
                        const struct view *documents_of);
/* Replaces the routing answers (which region is active) of a view that isn't published yet with
 * those of `earlier`. If `earlier` is NULL, the view gives no routing answers. Its leases and
 * documents stay as they are. */
void view_keep_routes(struct view *view, const struct view *earlier);
struct view *view_acquire(struct view *view);
void view_release(struct view *view); /* NULL: nothing */

/* NULL: no such service. */
const struct view_service *view_find_service(const struct view *view, const char *name);
/* NONE_INDEX: no such region of this service. */
uint32_t view_find_region(const struct view *view, const struct view_service *service,
                          const char *name);
/* Returns a copy of the bytes with one reference, or NULL if memory ran out. */
struct view_text *view_text_create(const char *bytes, size_t size_bytes);
struct view_text *view_text_acquire(struct view_text *text);
void view_text_release(struct view_text *text); /* NULL: nothing */

#endif

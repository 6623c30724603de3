/* Maps a request's path to the function that answers it, and builds the answer from the current
 * view (see paths.h). endpoints/endpoints.h lists the paths. */
#include "paths.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "endpoints/endpoints.h"
#include "base/text.h"

#define SEGMENT_MAX 5
#define TEXT_PLAIN "text/plain; charset=utf-8"

/* These headers let the web page load only its own files and documents. The directives about
 * Trusted Types make the browser refuse to parse any string as HTML. */
#define PAGE_HEADERS                                                                               \
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "           \
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "                    \
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'\r\n"         \
    "X-Content-Type-Options: nosniff\r\n"                                                          \
    "Referrer-Policy: no-referrer\r\n"

/* A request's path, split at its slashes. */
struct segments {
    char *at[SEGMENT_MAX]; /* these point into `text` */
    uint32_t count;        /* SEGMENT_MAX + 1 if there are more segments than any known path has */
    char text[HTTP_TARGET_MAX];
    const char *query; /* the part of the request's target after the `?` */
};

const char *http_route_text(enum http_route route) {
    static const char *const words[] = {
#define X(name, text) text,
        HTTP_ROUTE_TABLE(X)
#undef X
    };
    return words[route];
}

__attribute__((format(printf, 3, 4))) static void say(struct http_answer *answer, unsigned status,
                                                      const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    answer->status = status;
    (void)vsnprintf(answer->body, sizeof answer->body, format, arguments);
    va_end(arguments);
}

static void split_path(const char *path, struct segments *segments) {
    segments->count = 0;
    (void)TEXT_COPY(segments->text, path);
    char *at = segments->text;
    while (at != NULL && *at == '/') {
        *at++ = '\0';
        if (segments->count == SEGMENT_MAX) {
            segments->count++;
            return;
        }
        segments->at[segments->count++] = at;
        at = strchr(at, '/');
    }
}

static bool asks_verbose(const char *query) {
    return text_equal(query, "verbose") || text_starts_with(query, "verbose=") ||
           text_starts_with(query, "verbose&");
}

static bool age_is_recent(const struct http_scene *scene) {
    const struct view *view = scene->view;
    return view->quorum_contact_ms != 0 &&
           (scene->now_ms <= view->quorum_contact_ms ||
            scene->now_ms - view->quorum_contact_ms <= QUORUM_RECENT_MS);
}

static const char *mark(bool good) {
    return good ? "ok" : "failed";
}

static void answer_livez(const struct http_scene *scene, const struct segments *segments,
                         struct http_answer *answer) {
    const struct view *view = scene->view;
    bool hangs = view != NULL && scene->now_ms > view->built_ms &&
                 scene->now_ms - view->built_ms > HTTP_LIVE_MS;
    unsigned status = hangs ? HTTP_STATUS_SERVICE_UNAVAILABLE : HTTP_STATUS_OK;
    if (!asks_verbose(segments->query)) {
        say(answer, status, hangs ? "the main loop hangs\n" : "ok\n");
        return;
    }
    say(answer, status, "[+] endpoints ok\n[%c] main loop %s\n%s\n", hangs ? '-' : '+',
        view == NULL ? "starting" : mark(!hangs), hangs ? "failed" : "ok");
}

static void answer_readyz(const struct http_scene *scene, const struct segments *segments,
                          struct http_answer *answer) {
    const struct view *view = scene->view;
    bool caught_up = view != NULL && view->caught_up;
    bool quorum = view != NULL && age_is_recent(scene);
    bool ready = caught_up && quorum;
    unsigned status = ready ? HTTP_STATUS_OK : HTTP_STATUS_SERVICE_UNAVAILABLE;
    if (!asks_verbose(segments->query)) {
        say(answer, status,
            ready       ? "ok\n"
            : caught_up ? "no quorum seen recently\n"
                        : "not caught up\n");
        return;
    }
    say(answer, status, "[%c] caught up %s\n[%c] quorum seen recently %s\n%s\n",
        caught_up ? '+' : '-', mark(caught_up), quorum ? '+' : '-', mark(quorum), mark(ready));
}

static void answer_leader(const struct http_scene *scene, const struct segments *segments,
                          struct http_answer *answer) {
    (void)segments;
    const struct view *view = scene->view;
    if (view != NULL && view->leads) {
        say(answer, HTTP_STATUS_OK, "%s leads\n", view->node);
    } else if (view == NULL || view->leader[0] == '\0') {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "no leader is known\n");
    } else {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "%s leads\n", view->leader);
    }
}

/* Finds the service in the view. Unless `region_name` is NULL, also stores that region's index in
 * *ret_region. On failure, writes the error into `answer` and returns NULL. While the node has no
 * state yet, the error is 503 and never 404, because a load balancer may treat 404 as permanent. */
static const struct view_service *find_service(const struct http_scene *scene, const char *name,
                                               const char *region_name, uint32_t *ret_region,
                                               struct http_answer *answer) {
    const struct view *view = scene->view;
    if (view == NULL || !view->has_state) {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "no state is known yet\n");
        return NULL;
    }
    const struct view_service *service = view_find_service(view, name);
    if (service == NULL) {
        say(answer, HTTP_STATUS_NOT_FOUND, "no such service\n");
        return NULL;
    }
    if (region_name != NULL) {
        *ret_region = view_find_region(view, service, region_name);
        if (*ret_region == NONE_INDEX) {
            say(answer, HTTP_STATUS_NOT_FOUND, "the service has no such region\n");
            return NULL;
        }
    }
    /* The primary of a replica set is known from observation, so /primary can answer even for a
     * service that hasn't been adopted. */
    bool observed = answer->route == HTTP_ROUTE_PRIMARY && service->primary.is_watched;
    if (!observed && (!service->adopted || service->active >= view->region_count)) {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "the service has not been adopted\n");
        return NULL;
    }
    return service;
}

static void answer_active(const struct http_scene *scene, const struct segments *segments,
                          struct http_answer *answer) {
    uint32_t region = NONE_INDEX;
    const struct view_service *service =
        find_service(scene, segments->at[1], segments->at[3], &region, answer);
    if (service == NULL) {
        return;
    }
    if (region == service->active) {
        say(answer, HTTP_STATUS_OK, "active epoch=%" PRIu64 "\n", service->epoch);
    } else {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "not active: %s is, epoch=%" PRIu64 "\n",
            scene->view->regions[service->active], service->epoch);
    }
}

/* Answers only from the lease that this node holds, whatever the committed state says. Until that
 * lease ends, the region for which it was granted is the only one that may write. */
static void answer_lease(const struct http_scene *scene, const struct segments *segments,
                         struct http_answer *answer) {
    uint32_t region = NONE_INDEX;
    const struct view_service *service =
        find_service(scene, segments->at[1], segments->at[3], &region, answer);
    if (service == NULL) {
        return;
    }
    answer->has_lease_length = !scene->view->is_from_disk; /* such a view has no leases */
    answer->lease_length_ms = service->lease_ms;
    answer->lease_ask_ms = service->lease_ms / VIEW_LEASE_ASKS;
    answer->service = (uint32_t)(service - scene->view->services);
    answer->region = region;
    if (service->lease_region == region && service->lease_until_ms > scene->now_ms) {
        answer->content_type = "application/json";
        say(answer, HTTP_STATUS_OK, "{\"epoch\": %" PRIu64 ", \"expires_in_ms\": %" PRIu64 "}\n",
            service->lease_epoch, service->lease_until_ms - scene->now_ms);
    } else {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "no lease\n");
    }
}

/* Answers with the region that takes the service's writes. If the service has a replica set, that
 * is where this node last saw the primary, whatever the committed state says. Otherwise it is the
 * active region. */
static void answer_primary(const struct http_scene *scene, const struct segments *segments,
                           struct http_answer *answer) {
    const struct view_service *service = find_service(scene, segments->at[1], NULL, NULL, answer);
    if (service == NULL) {
        return;
    }
    const struct primary_facts *primary = &service->primary;
    uint32_t region = primary->is_watched ? primary->region : service->active;
    if (region >= scene->view->region_count ||
        (primary->is_watched && scene->now_ms > primary->until_ms)) {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "no primary takes writes\n");
    } else {
        say(answer, HTTP_STATUS_OK, "%s\n", scene->view->regions[region]);
    }
}

/* Answers KEEP for the active region, and EVICT for any other. Exactly one region of a service is
 * active, so the regions are never all evicted at once. */
static void answer_switch(const struct http_scene *scene, const struct segments *segments,
                          struct http_answer *answer) {
    uint32_t region = NONE_INDEX;
    const struct view_service *service =
        find_service(scene, segments->at[1], segments->at[2], &region, answer);
    if (service != NULL) {
        say(answer, HTTP_STATUS_OK, "%s-%s", region == service->active ? "KEEP" : "EVICT",
            scene->view->regions[region]);
    }
}

static void answer_document(const struct http_scene *scene, const struct segments *segments,
                            struct http_answer *answer) {
    (void)segments;
    const struct view *view = scene->view;
    bool metrics = answer->route == HTTP_ROUTE_METRICS;
    struct view_text *text = view == NULL ? NULL : metrics ? view->metrics : view->status;
    if (text == NULL) {
        say(answer, HTTP_STATUS_SERVICE_UNAVAILABLE, "not known yet\n");
        return;
    }
    answer->status = HTTP_STATUS_OK;
    answer->document = text;
    answer->content_type =
        metrics ? "text/plain; version=0.0.4; charset=utf-8" : "application/json";
}

static void answer_page_file(const struct http_scene *scene, const struct segments *segments,
                             struct http_answer *answer) {
    (void)scene;
    const char *name = segments->count == 1 ? "index.html" : segments->at[1];
    for (const struct page_file *file = page_files; file->name != NULL; file++) {
        if (text_equal(file->name, name)) {
            answer->status = HTTP_STATUS_OK;
            answer->content_type = file->content_type;
            answer->file = file;
            return;
        }
    }
    say(answer, HTTP_STATUS_NOT_FOUND, "not found\n");
}

/* Serves a JSON document of the web page. The main loop makes such a document only while a browser
 * asks for it, so the first answer is 202, which tells the browser to ask again. An old document is
 * never served, so that the web page notices if the main loop hangs. */
static void answer_page_document(const struct http_scene *scene, const struct segments *segments,
                                 struct http_answer *answer) {
    const struct view *view = scene->view;
    answer->page = VIEW_PAGE_OF_GROUP;
    if (segments->count == 3) {
        const struct view_service *service =
            view == NULL ? NULL : view_find_service(view, segments->at[2]);
        if (service == NULL) {
            say(answer, HTTP_STATUS_NOT_FOUND, "no such service\n");
            return;
        }
        answer->page = 1 + (uint32_t)(service - view->services);
    }
    answer->polls_page = true;
    const struct view_page *page = view == NULL ? NULL : &view->pages[answer->page];
    if (page == NULL || page->text == NULL || scene->now_ms > page->made_ms + HTTP_PAGE_FRESH_MS) {
        say(answer, HTTP_STATUS_ACCEPTED, "not made yet: ask again\n");
        return;
    }
    answer->status = HTTP_STATUS_OK;
    answer->content_type = "application/json";
    answer->document = page->text;
}

/* The paths that the endpoints serve. A request gets the first row that matches its path. In
 * `segments`, "*" matches any one segment. */
static const struct path {
    const char *segments[SEGMENT_MAX + 1];
    enum http_route route;
    /* NULL for the stream of events, whose body connection.c sends. */
    void (*answer)(const struct http_scene *, const struct segments *, struct http_answer *);
} paths[] = {
    {{"services", "*", "regions", "*", "active"}, HTTP_ROUTE_ACTIVE, answer_active},
    {{"services", "*", "regions", "*", "lease"}, HTTP_ROUTE_LEASE, answer_lease},
    {{"services", "*", "primary"}, HTTP_ROUTE_PRIMARY, answer_primary},
    {{"switch", "*", "*"}, HTTP_ROUTE_SWITCH, answer_switch},
    {{"livez"}, HTTP_ROUTE_LIVEZ, answer_livez},
    {{"readyz"}, HTTP_ROUTE_READYZ, answer_readyz},
    {{"leader"}, HTTP_ROUTE_LEADER, answer_leader},
    {{"status"}, HTTP_ROUTE_STATUS, answer_document},
    {{"metrics"}, HTTP_ROUTE_METRICS, answer_document},
    {{"events"}, HTTP_ROUTE_EVENTS, NULL},
    {{""}, HTTP_ROUTE_PAGE, answer_page_file},
    {{"page", "group"}, HTTP_ROUTE_PAGE, answer_page_document},
    {{"page", "services", "*"}, HTTP_ROUTE_PAGE, answer_page_document},
    {{"page", "*"}, HTTP_ROUTE_PAGE, answer_page_file},
};

static bool path_matches(const struct path *path, const struct segments *segments) {
    uint32_t i = 0;
    while (i < segments->count && path->segments[i] != NULL &&
           (path->segments[i][0] == '*' || text_equal(path->segments[i], segments->at[i]))) {
        i++;
    }
    return i == segments->count && path->segments[i] == NULL;
}

/* Returns NULL if the path is unknown, or if the public listener doesn't serve it. */
static const struct path *find_path(const struct segments *segments, bool is_public) {
    for (size_t i = 0; i < ARRAY_LENGTH(paths); i++) {
        enum http_route route = paths[i].route;
        bool for_public =
            route == HTTP_ROUTE_SWITCH || route == HTTP_ROUTE_LIVEZ || route == HTTP_ROUTE_LEASE;
        if ((for_public || !is_public) && path_matches(&paths[i], segments)) {
            return &paths[i];
        }
    }
    return NULL;
}

void http_route_request(const struct http_scene *scene, const struct http_request *request,
                        struct http_answer *ret) {
    *ret = (struct http_answer){.route = HTTP_ROUTE_OTHER, .content_type = TEXT_PLAIN};
    if (request->verb == HTTP_OPTIONS && text_equal(request->path, "*")) {
        ret->status = HTTP_STATUS_OK;
        ret->allow = true;
        return;
    }
    struct segments segments;
    split_path(request->path, &segments);
    segments.query = request->query;
    const struct path *path = find_path(&segments, scene->is_public);
    ret->route = path == NULL ? HTTP_ROUTE_OTHER : path->route;
    if (request->verb != HTTP_GET && request->verb != HTTP_HEAD && request->verb != HTTP_OPTIONS) {
        say(ret, HTTP_STATUS_METHOD_NOT_ALLOWED, "GET, HEAD and OPTIONS only\n");
        ret->allow = true;
        return;
    }
    ret->headers = ret->route == HTTP_ROUTE_PAGE ? PAGE_HEADERS : NULL;
    if (path == NULL) {
        say(ret, HTTP_STATUS_NOT_FOUND, "not found\n");
    } else if (path->route == HTTP_ROUTE_EVENTS) {
        ret->status = HTTP_STATUS_OK;
        ret->content_type = "text/event-stream";
        ret->stream = request->verb == HTTP_GET;
    } else {
        path->answer(scene, &segments, ret);
    }
    /* HAProxy's health checks use OPTIONS by default, so OPTIONS gets the same status as GET. */
    ret->allow = request->verb == HTTP_OPTIONS;
}

void http_route_refusal(unsigned status, struct http_answer *ret) {
    *ret = (struct http_answer){.route = HTTP_ROUTE_OTHER, .content_type = TEXT_PLAIN};
    ret->allow = status == HTTP_STATUS_METHOD_NOT_ALLOWED;
    say(ret, status, "%s\n", http_status_str((enum http_status)status));
}

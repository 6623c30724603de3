/* /events: server-sent events (HTML Living Standard, "Server-sent events"). The newest ones are
 * kept so that a client that comes back with Last-Event-ID misses none of them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "explain/document_memory.h"
#include "explain/page.h"
#include "explain/past.h"
#include "endpoints_private.h"

/* Returns the event with its JSON document, or NULL if memory ran out for that document. */
static struct http_event *make_event(const struct state *state, const struct event *event,
                                     uint64_t number) {
    json_t *document = document_event_for_http(state, number);
    if (document_memory_lacked() || document == NULL) {
        json_decref(document);
        return NULL;
    }
    struct http_event *made = allocate_zeroed(sizeof *made);
    *made = (struct http_event){
        .number = number, .kind = event_kind_text(event->kind), .document = document};
    return made;
}

static void free_event(struct http_event *event) {
    if (event != NULL) {
        json_decref(event->document);
        free(event->text);
        free(event);
    }
}

/* Sends the event in the format of the stream. The text is made when the first client needs it,
 * because most nodes have no client, and making the text would slow down every commit. If memory
 * runs out, the client sees a gap in the ids. */
static void send_event(struct http_connection *connection, struct http_event *event) {
    char *json =
        event->text == NULL ? document_render(json_incref(event->document), JSON_COMPACT) : NULL;
    if (json != NULL) {
        size_t size = sizeof "id: 18446744073709551615\nevent: \ndata: \n\n" + strlen(event->kind) +
                      strlen(json);
        event->text = allocate_zeroed(size);
        (void)snprintf(event->text, size, "id: %" PRIu64 "\nevent: %s\ndata: %s\n\n", event->number,
                       event->kind, json);
        free(json);
    }
    if (event->text != NULL) {
        http_connection_push(connection, event->text, strlen(event->text));
    }
}

/* Called on the main loop. Pushes the event onto a lock-free stack, which the endpoint thread later
 * takes as a whole. */
static void push_event(struct http_endpoints *endpoints, struct http_event *event) {
    struct http_event *head = atomic_load_explicit(&endpoints->next_events, memory_order_relaxed);
    do {
        event->next = head;
    } while (!atomic_compare_exchange_weak(&endpoints->next_events, &head, event));
}

void http_endpoints_publish_events(struct http_endpoints *endpoints, const struct state *state) {
    uint64_t newest = state->event_count;
    uint64_t first = endpoints->published_event + 1;
    if (newest >= first + HTTP_EVENT_KEPT_MAX) {
        first = newest - HTTP_EVENT_KEPT_MAX + 1;
    }
    endpoints->published_event = newest;
    for (uint64_t number = first; number <= newest; number++) {
        const struct event *event = past_find_event(state, number);
        if (event == NULL || atomic_load(&endpoints->pending_events) >= HTTP_EVENT_PENDING_MAX) {
            continue; /* the thread doesn't keep up; its clients see the gap in the ids */
        }
        struct http_event *made = make_event(state, event, number);
        if (made != NULL) {
            atomic_fetch_add(&endpoints->pending_events, 1);
            push_event(endpoints, made);
        }
    }
    if (first <= newest) {
        (void)uv_async_send(&endpoints->wakeup);
    }
}

static void keep_event(struct http_endpoints *endpoints, struct http_event *event) {
    struct http_event **slot = &endpoints->events[event->number % HTTP_EVENT_KEPT_MAX];
    free_event(*slot);
    *slot = event;
    endpoints->last_event = event->number;
    struct http_connection *next = NULL;
    for (struct http_connection *c = LIST_FIRST(&endpoints->connections); c != NULL; c = next) {
        next = LIST_NEXT(c, in_endpoints);
        if (c->phase == HTTP_STREAMING) {
            send_event(c, event);
        }
    }
}

void http_events_take(struct http_endpoints *endpoints) {
    struct http_event *newest = atomic_exchange(&endpoints->next_events, NULL);
    struct http_event *oldest = NULL;
    while (newest != NULL) {
        struct http_event *next = newest->next;
        newest->next = oldest;
        oldest = newest;
        newest = next;
    }
    while (oldest != NULL) {
        struct http_event *next = oldest->next;
        atomic_fetch_sub(&endpoints->pending_events, 1);
        keep_event(endpoints, oldest);
        oldest = next;
    }
}

void http_events_begin(struct http_connection *connection, uint64_t last) {
    const struct http_endpoints *endpoints = connection->listener->endpoints;
    uint64_t newest = endpoints->last_event;
    /* A client without a usable Last-Event-ID gets only future events. Any other client also gets
     * the stored events that follow that ID. */
    uint64_t first = last == 0 || last > newest ? newest + 1 : last + 1;
    if (newest >= HTTP_EVENT_KEPT_MAX && first <= newest - HTTP_EVENT_KEPT_MAX) {
        first = newest - HTTP_EVENT_KEPT_MAX + 1;
    }
    for (uint64_t number = first; number <= newest; number++) {
        struct http_event *event = endpoints->events[number % HTTP_EVENT_KEPT_MAX];
        if (event != NULL && event->number == number) {
            send_event(connection, event);
        }
    }
}

void http_events_finish(struct http_endpoints *endpoints) {
    http_events_take(endpoints);
    for (uint32_t i = 0; i < HTTP_EVENT_KEPT_MAX; i++) {
        free_event(endpoints->events[i]);
    }
}

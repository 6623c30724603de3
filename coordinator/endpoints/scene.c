/* Passes data between the main loop and the endpoint thread. The newest view goes to that thread,
 * and the polls of leases and web pages go back to the main loop. This file opens no socket and
 * starts no thread, so the simulator's nodes can use it too. */
#include "endpoints_private.h"

struct http_scene http_endpoints_scene(struct http_endpoints *endpoints, bool is_public) {
    struct view *next = atomic_exchange(&endpoints->next_view, NULL);
    if (next != NULL) {
        view_release(endpoints->view);
        endpoints->view = next;
    }
    return (struct http_scene){.view = endpoints->view,
                               .is_public = is_public,
                               .now_ms = clock_boottime_ms(&endpoints->clock)};
}

/* Records that an application has polled a lease, and wakes the main loop so that it asks the
 * leader for the lease. The main loop is woken at most once in answer->lease_ask_ms. */
static void note_lease_poll(struct http_endpoints *endpoints, const struct http_answer *answer,
                            uint64_t now_ms) {
    uint64_t *woken_ms = &endpoints->lease_woken_ms[answer->service][answer->region];
    atomic_store(&endpoints->lease_polled_ms[answer->service][answer->region], now_ms);
    if (endpoints->lease_polled != NULL &&
        (*woken_ms == 0 || now_ms - *woken_ms >= answer->lease_ask_ms)) {
        *woken_ms = now_ms;
        (void)uv_async_send(endpoints->lease_polled);
    }
}

bool http_endpoints_page_is_open(const struct http_endpoints *endpoints, uint32_t page,
                                 uint64_t now_ms) {
    return now_ms < atomic_load(&endpoints->page_open_until_ms[page]);
}

static void note_page_poll(struct http_endpoints *endpoints, uint32_t page, uint64_t now_ms) {
    bool was_open = http_endpoints_page_is_open(endpoints, page, now_ms);
    atomic_store(&endpoints->page_open_until_ms[page], now_ms + HTTP_PAGE_OPEN_MS);
    if (!was_open && endpoints->page_opened != NULL) {
        (void)uv_async_send(endpoints->page_opened);
    }
}

void http_endpoints_answer(struct http_endpoints *endpoints, const struct http_scene *scene,
                           const struct http_request *request, struct http_answer *ret) {
    http_route_request(scene, request, ret);
    if (ret->lease_ask_ms > 0) {
        note_lease_poll(endpoints, ret, scene->now_ms);
    }
    if (ret->polls_page) {
        note_page_poll(endpoints, ret->page, scene->now_ms);
    }
}

uint64_t http_endpoints_lease_polled_ms(const struct http_endpoints *endpoints, uint32_t service,
                                        uint32_t region) {
    return atomic_load(&endpoints->lease_polled_ms[service][region]);
}

void http_endpoints_publish(struct http_endpoints *endpoints, struct view *view) {
    /* If the endpoint thread hasn't fetched the previous view yet, that view is released here. */
    view_release(atomic_exchange(&endpoints->next_view, view));
}

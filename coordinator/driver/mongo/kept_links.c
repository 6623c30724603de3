/* Keeps connections to members open for a few seconds between the operations of a promotion. The
 * driver owns the list, and scans take their links from it (scan.h).
 *
 * A promotion reads the set about six times. With TLS and a login, a new connection takes seven
 * round trips, while a read on a kept connection takes three. */
#include "scan.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"

/* The period of the timer that closes unused connections. A connection is closed after it has been
 * unused for one to two periods. That is long before a NAT gateway would forget the connection. */
#define PERIOD_MS 5000

struct kept_link {
    struct kept_link *next;
    struct mongo_target target;
    struct mongo_link *link;
    bool is_old;
};

static struct mongo_link *remove_at(struct kept_link **at) {
    struct kept_link *entry = *at;
    struct mongo_link *link = entry->link;
    *at = entry->next;
    free(entry);
    return link;
}

static void close_old_links(uv_timer_t *timer) {
    struct kept_links *kept = (struct kept_links *)timer;
    for (struct kept_link **at = &kept->first; *at != NULL;) {
        if ((*at)->is_old) {
            mongo_link_destroy(remove_at(at));
        } else {
            (*at)->is_old = true;
            at = &(*at)->next;
        }
    }
    if (kept->first != NULL) {
        (void)uv_timer_start(timer, close_old_links, PERIOD_MS, 0);
    }
}

void kept_links_init(struct kept_links *kept, uv_loop_t *loop) {
    kept->first = NULL;
    (void)uv_timer_init(loop, &kept->timer);
    uv_unref((uv_handle_t *)&kept->timer);
}

void kept_links_clear(struct kept_links *kept) {
    while (kept->first != NULL) {
        mongo_link_destroy(remove_at(&kept->first));
    }
}

void kept_links_put(struct kept_links *kept, const struct mongo_target *target,
                    struct mongo_link *link) {
    assert(link != NULL);
    struct kept_link *entry = allocate_zeroed(sizeof *entry);
    *entry = (struct kept_link){.next = kept->first, .target = *target, .link = link};
    kept->first = entry;
    if (!uv_is_active((uv_handle_t *)&kept->timer)) {
        (void)uv_timer_start(&kept->timer, close_old_links, PERIOD_MS, 0);
    }
}

static bool is_same_connection(const struct mongo_target *a, const struct mongo_target *b) {
    return text_equal(a->host, b->host) && text_equal(a->uri, b->uri) &&
           text_equal(a->credentials, b->credentials) &&
           text_equal(a->auth_source, b->auth_source) && a->timeout_ms == b->timeout_ms;
}

struct mongo_link *kept_links_take(struct kept_links *kept, const struct mongo_target *target) {
    for (struct kept_link **at = &kept->first; *at != NULL; at = &(*at)->next) {
        if (is_same_connection(&(*at)->target, target)) {
            return remove_at(at);
        }
    }
    return NULL;
}

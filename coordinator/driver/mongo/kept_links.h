/* Connections to members, kept for some seconds between the operations of a promotion.
 *
 * A promotion reads the set about six times. With TLS and a login, a new connection takes seven
 * round trips, and a read on a kept connection takes three. */
#ifndef DRIVER_MONGO_KEPT_LINKS_H
#define DRIVER_MONGO_KEPT_LINKS_H

#include "mongo/client.h"

struct kept_link;

struct kept_links {
    uv_timer_t timer; /* first. Closes the links that nobody takes; the owner closes the timer */
    struct kept_link *first;
};

void kept_links_init(struct kept_links *kept, uv_loop_t *loop);
/* Destroys all links. */
void kept_links_clear(struct kept_links *kept);
/* Takes over a link to that target, which has no open question. */
void kept_links_put(struct kept_links *kept, const struct mongo_target *target,
                    struct mongo_link *link);
/* NULL: no link to that target is kept. */
struct mongo_link *kept_links_take(struct kept_links *kept, const struct mongo_target *target);

#endif

/* Finds out whether a service's users are being served. The leader resolves the host of the
 * service's `public_url` as a user would, and requests the URL from the resulting addresses. It
 * does so every `inspect.every`, and once a second during a move or an outage. The result is only
 * an observation, and never starts or blocks a move. */
#ifndef WATCH_SERVED_WATCH_H
#define WATCH_SERVED_WATCH_H

#include "core/dns.h"
#include "core/public_url.h"
#include "watch/name_watch.h"
#include "watch/url_watch.h"

struct served_watch;

/* Creates the poller (poller/poller.h) that tests whether users are being served. `client` is
 * copied. */
struct served_watch *served_watch_create(const struct poller_options *options,
                                         const struct url_client *client,
                                         const struct url_watch *regions,
                                         const struct name_watch *names);

#endif

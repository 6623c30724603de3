/* Tries each region the way a user would reach it. Every node requests each service's `public_url`
 * at the value that its record would have for each region, and tells the leader in its report what
 * it found. `noctuactl ready` shows the findings. They are never a vote, and hold no move. */
#ifndef WATCH_URL_WATCH_H
#define WATCH_URL_WATCH_H

#include "core/policy.h"
#include "driver/url_request.h"
#include "poller/poller.h"

struct url_watch;

/* Creates the poller (poller/poller.h). `client` is copied. */
struct url_watch *url_watch_create(const struct poller_options *options,
                                   const struct url_client *client);
/* Adds the findings to the opinions of a report that is made under the current spec. */
void url_watch_add_to_report(const struct url_watch *watch, struct report *report);
/* Returns where this node's requests of the service's URL have worked, with `region` as "there". */
enum url_history url_watch_history(const struct url_watch *watch, uint32_t service,
                                   uint32_t region);

#endif

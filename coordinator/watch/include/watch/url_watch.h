/* Tests whether each region could serve a user's request. Every node requests each service's
 * `public_url` once per region, connecting to the address that the DNS record would have if that
 * region were active. The node sends the findings to the leader in its report, and `noctuactl
 * ready` shows them. They never count as a vote, except that they excuse a probe's status 429. But
 * the rule for moves takes more care with a region that is voted down while the URL works there. */
#ifndef WATCH_URL_WATCH_H
#define WATCH_URL_WATCH_H

#include "core/policy.h"
#include "driver/url_request.h"
#include "poller/poller.h"

struct url_watch;

/* Creates the poller (poller/poller.h) that requests `public_url` in each region. `client` is
 * copied. */
struct url_watch *url_watch_create(const struct poller_options *options,
                                   const struct url_client *client);
/* Copies the results of this node's requests for `public_url` into its report to the leader, for
 * each service and region. The report must be for the current spec. */
void url_watch_add_to_report(const struct url_watch *watch, struct report *report);
/* Returns whether the URL has worked in the region within the last seconds, and requests it there
 * again soon. Call this for each probe that the region throttles. */
bool url_watch_verify_served(struct url_watch *watch, uint32_t service, uint32_t region);
/* Tells whether this node's requests for the service's URL have succeeded before: in `region`
 * (URL_WORKED_THERE), only in other regions (URL_WORKED_ELSEWHERE), or in none. */
enum url_history url_watch_history(const struct url_watch *watch, uint32_t service,
                                   uint32_t region);

#endif

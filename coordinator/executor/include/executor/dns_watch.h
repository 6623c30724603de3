/* Route 53 may hold the right records and still answer with another region: it skips a record set
 * whose health check fails. So the leader reads those health checks, and asks the name servers for
 * each service's records, after each move and at rest. Its findings are told, and never acted on.
 */
#ifndef EXECUTOR_DNS_WATCH_H
#define EXECUTOR_DNS_WATCH_H

#include "core/dns.h"
#include "core/state.h"
#include "driver/driver.h"
#include "poller/poller.h"

struct dns_watch;

/* Creates the poller (poller/poller.h). The caller closes the drivers. */
struct dns_watch *dns_watch_create(const struct poller_options *options,
                                   struct driver *const drivers[TARGET_KIND_COUNT]);
/* Of the service at that place in the spec; valid until the loop goes on. */
void dns_watch_find(const struct dns_watch *watch, uint32_t service, struct dns_facts *ret);

#endif

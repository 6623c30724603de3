/* Checks where DNS really sends the users. Route 53 may hold the right records and still answer
 * with another region, because it skips a record set whose health check fails. So the leader reads
 * those health checks, and queries the name servers for each service's records, after each move and
 * between moves. The findings are shown to people, and never cause a move or a repair. */
#ifndef WATCH_DNS_WATCH_H
#define WATCH_DNS_WATCH_H

#include "core/dns.h"
#include "core/state.h"
#include "poller/poller.h"

struct dns_watch;

/* Creates the poller (poller/poller.h). */
struct dns_watch *dns_watch_create(const struct poller_options *options);

#endif

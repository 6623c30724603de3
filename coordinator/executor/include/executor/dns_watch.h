/* Route 53 may hold the right records and still answer with another region: it skips a record set
 * whose health check fails. So the leader reads those health checks, and asks the name servers for
 * each service's records, after each move and at rest. Its findings are told, and never acted on.
 */
#ifndef EXECUTOR_DNS_WATCH_H
#define EXECUTOR_DNS_WATCH_H

#include <uv.h>

#include "base/clock.h"
#include "core/dns.h"
#include "core/state.h"
#include "driver/driver.h"

struct dns_watch_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct driver *drivers[TARGET_KIND_COUNT]; /* the caller's; closed after the watch */
    const struct state *(*state)(void *context);
    void *context;
    uint64_t every_ms; /* between two looks at a service */
};

struct dns_watch;

/* NULL: no memory. */
struct dns_watch *dns_watch_create(const struct dns_watch_options *options);
/* Leadership came or went: what an earlier term found is forgotten. */
void dns_watch_lead(struct dns_watch *watch, bool leads);
/* Of the service at that place in the spec; valid until the loop goes on. */
void dns_watch_find(const struct dns_watch *watch, uint32_t service, struct dns_facts *ret);
/* on_closed fires when the last request has come back; then the watch is freed. */
void dns_watch_close(struct dns_watch *watch, void (*on_closed)(void *context), void *context);

#endif

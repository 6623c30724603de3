/* Whether a zone's records are in force: what its name servers answer, and whether Route 53 takes a
 * record set for healthy. `driver` is one that route53_create made. */
#ifndef DRIVER_ROUTE53_IN_FORCE_H
#define DRIVER_ROUTE53_IN_FORCE_H

#include "core/dns.h"
#include "driver/route53.h"

/* --- route53_answers.c --- */

/* Whether this node asks name servers at all (route53_options.name_server). */
bool route53_asks_names(const struct driver *driver);

/* False: the zone's name servers can't be asked now, and *ret_why says so. */
bool route53_can_ask(struct driver *driver, const struct driver_target *zone,
                     struct dns_answers *ret_why);

/* `answers` doesn't outlive the call. */
typedef void (*route53_answered_cb)(void *context, const struct dns_answers *answers);

struct route53_asking;

/* Asks where an A, AAAA or CNAME record of the service leads, after route53_can_ask has agreed.
 * Arguments are copied. Calls back once, never from inside this call. */
struct route53_asking *route53_ask(struct driver *driver, const struct spec *spec, uint32_t service,
                                   uint32_t record, uint32_t active,
                                   route53_answered_cb on_answered, void *context);
/* Ends it without its callback. Needs no driver any more. */
void route53_ask_cancel(struct route53_asking *asking);

/* --- route53_health.c --- */

struct route53_checked_set {
    uint32_t record, region; /* places in the spec */
    char check_id[ROUTE53_CHECK_ID_SIZE];
};

/* The service's weighted and failover sets that have a health check; returns how many. Route 53
 * answers a simple record whatever its health check says. Pure. */
uint32_t route53_find_checked_sets(const struct spec_service *service,
                                   const struct driver_blob *as_read,
                                   struct route53_checked_set ret[DRIVER_RECORD_MAX]);

/* error: one that may pass, and then `check` is NULL. A lack of rights is SET_CHECK_UNREAD. */
typedef void (*route53_check_cb)(void *context, const struct error *error,
                                 const struct set_check *check);
/* Fires as the driver's other callbacks. Route 53 allows an account one of these a second. */
void route53_read_check(struct driver *driver, const struct driver_target *zone,
                        const char *check_id, route53_check_cb on_read, void *context);

#endif

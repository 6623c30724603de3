/* Sends one DNS query without blocking the loop, using c-ares on libuv. Nothing is cached. */
#ifndef DRIVER_NAME_QUERY_H
#define DRIVER_NAME_QUERY_H

#include <netinet/in.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "core/limits.h"

#define NAME_VALUE_MAX 16 /* further values in a reply are dropped */
#define NAME_CHAIN_MAX 12 /* the most CNAMEs that are followed in a reply */

/* The values of a DNS reply: addresses as inet_ntop(3) writes them, the name that a CNAME points
 * to, the names of name servers, or the first string of a TXT record. */
struct name_values {
    uint32_t count;
    char items[NAME_VALUE_MAX][DNS_NAME_SIZE];
    /* For a name server in a referral, the IPv4 address that came with it, or "". */
    char glue[NAME_VALUE_MAX][INET_ADDRSTRLEN];
    /* The targets of the CNAMEs that led to the values, in their order. */
    uint32_t chain_count;
    char chain[NAME_CHAIN_MAX][DNS_NAME_SIZE];
    uint32_t ttl_s;        /* of the values */
    bool is_authoritative; /* the server holds the zone, so the reply comes from no cache */
};

/* Receives the result of a query. On success `error` is NULL, and on failure `values` is NULL. The
 * error is ERROR_NOT_FOUND if the server says that the name has no value of the queried type. Both
 * arguments are valid only during the call. */
typedef void (*name_query_cb)(void *context, const struct error *error,
                              const struct name_values *values);

struct name_query;

/* Starts a query. `server` is "IP:port", or "" for this machine's resolvers. `type` is "A",
 * "AAAA", "CNAME", "NS", "TXT", or "referral" for the NS records that a parent zone has for the
 * name. Names in the result are in lower case, without a trailing dot. The callback fires once,
 * within seconds, and never from inside this call. The query then frees itself. */
struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context);
/* Like name_query_start, for a name that may lie outside the server's zones, such as an alias's
 * target. If the server is no resolver, and the name lies outside its zones or is a CNAME for which
 * it gives no value, this machine's resolvers are asked instead. */
struct name_query *name_query_resolve(uv_loop_t *loop, const char *server, const char *name,
                                      const char *type, name_query_cb on_reply, void *context);
/* Cancels a query whose callback hasn't fired yet. The callback will not fire. */
void name_query_cancel(struct name_query *query);

#endif

/* One DNS query that doesn't stop the loop: c-ares on libuv. Nothing is cached. */
#ifndef DRIVER_NAME_QUERY_H
#define DRIVER_NAME_QUERY_H

#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "core/limits.h"

#define NAME_VALUE_MAX 16 /* of a reply; further ones are dropped */

/* Addresses as inet_ntop(3) writes them, or the target of a CNAME. */
struct name_values {
    uint32_t count;
    char items[NAME_VALUE_MAX][DNS_NAME_SIZE];
};

/* error: NULL when there are values. ERROR_NOT_FOUND: the server says that there are none. Neither
 * argument outlives the call. */
typedef void (*name_query_cb)(void *context, const struct error *error,
                              const struct name_values *values);

struct name_query;

/* server: "IP:port"; "": the resolvers of this machine. type: "A", "AAAA" or "CNAME".
 * Calls back once within seconds, never from inside this call; then the query is gone. */
struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context);
/* Ends a query that hasn't called back, without its callback. */
void name_query_cancel(struct name_query *query);

#endif

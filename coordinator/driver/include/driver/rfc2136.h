/* The driver for DNS zones whose primary server accepts signed dynamic updates, such as Knot, BIND
 * or PowerDNS. It implements driver/zone.h. Each update lists the previously read values of the
 * records, and of the fence (the TXT record that marks the last move), as its prerequisites, and
 * the server applies the update in full or not at all. So an update is a compare-and-swap. Every
 * message goes over TCP and is signed.
 *
 * Every failed read is reported as retryable, unless the zone's own settings in the spec are
 * invalid, because a server may lose a zone or a key temporarily. The error is ERROR_NO_CREDENTIALS
 * if the cause is the key, the key's permissions or a wrong clock. Sources: RFC 2136 (updates), RFC
 * 8945 (TSIG), RFC 7766 (TCP). */
#ifndef DRIVER_RFC2136_H
#define DRIVER_RFC2136_H

#include "base/clock.h"
#include "base/entropy.h"
#include "driver/zone.h"

struct uv_loop_s;

struct rfc2136_options {
    struct uv_loop_s *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    /* The node's secrets directory, which must outlive the driver. The driver reads a zone's TSIG
     * key anew for each operation. */
    const char *secrets;
    const char *name_server; /* which name servers to query; see zone_lookup_init */
    /* The timeout for connecting, and then for each round trip; 0 means 5 s. */
    uint32_t request_timeout_ms;
    /* The time limit for a whole read of a zone, counted from the caller's call. After this time,
     * the driver sends no further DNS request for that read; 0 means 15 s. */
    uint32_t read_timeout_ms;
};

struct driver *rfc2136_create(const struct rfc2136_options *options);

#endif

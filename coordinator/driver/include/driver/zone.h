/* The interface of a zone's driver. Records are changed with `read` and `send` (driver/driver.h),
 * and compared by driver/zone_records.h. This header adds what shows whether the records are in
 * force: the answers of the zone's name servers, and the provider's health checks. */
#ifndef DRIVER_ZONE_H
#define DRIVER_ZONE_H

#include "core/dns.h"
#include "driver/zone_records.h"

#define ZONE_SERVER_MAX 4
#define ZONE_ADDRESS_SIZE 64 /* "[IPv6]:port" */

/* The name servers of one zone. Every node learns them ahead of time, because the provider's API
 * may be dead when the node comes to lead. */
struct zone_servers {
    struct zone_servers *next;
    uint32_t count; /* 0: not known yet */
    uint32_t turn;  /* the server that is asked first next time */
    bool is_being_read, is_private;
    char zone[64];
    char names[ZONE_SERVER_MAX][DNS_NAME_SIZE];
    char trouble[REASON_SIZE]; /* why the last read failed; "": none has */
};

/* Which name servers this node asks. */
struct zone_lookup {
    struct uv_loop_s *loop;
    struct zone_servers *zones;
    uint16_t port; /* of the zones' servers */
    bool of_zones; /* each zone's own servers are asked; else `address`, if there is one */
    char address[ZONE_ADDRESS_SIZE]; /* looks up all other names; "": the machine's resolvers */
};

/* error: one that may pass, and then `check` is NULL. A lack of rights is SET_CHECK_UNREAD. */
typedef void (*zone_check_cb)(void *context, const struct error *error,
                              const struct set_check *check);

struct zone_ops {
    /* Asks for the zone's name servers, and later fills in `ret`: the names and their count, or
     * else `trouble`. Then it clears `is_being_read`. `ret` lives as long as the driver. */
    void (*name_servers)(struct driver *driver, const struct zone_target *zone,
                         struct zone_servers *ret);
    /* Reads one health check. NULL: this provider has no health checks. */
    void (*read_check)(struct driver *driver, const struct zone_target *zone, const char *check_id,
                       zone_check_cb on_read, void *context);
};

/* First member of every zone's driver. */
struct zone_driver {
    struct driver driver;
    struct zone_lookup lookup;
};

/* --- for the drivers --- */

/* configured: "IP:port", "zone" for each zone's own name servers, or "none" or NULL for nobody.
 * Without `has_real_servers`, "zone" asks nobody either. */
void zone_lookup_init(struct zone_lookup *lookup, struct uv_loop_s *loop, const char *configured,
                      bool has_real_servers);
void zone_lookup_finish(struct zone_lookup *lookup);
/* Begins to read the zone's servers, unless they are known. NULL without `of_zones`. */
struct zone_servers *zone_servers_learn(struct driver *driver, const struct zone_target *zone);

/* --- for the executor; `driver` is the driver of a zone --- */

/* Whether this node asks name servers at all. */
bool zone_asks_names(struct driver *driver);

/* False: the zone's name servers can't be asked now, and *ret_why says so. */
bool zone_can_ask(struct driver *driver, const struct zone_target *zone,
                  struct dns_answers *ret_why);

/* `answers` doesn't outlive the call. */
typedef void (*zone_answered_cb)(void *context, const struct dns_answers *answers);

struct zone_asking;

/* Asks where an A, AAAA or CNAME record of the service leads, after zone_can_ask has agreed.
 * Arguments are copied. Calls back once, never from inside this call. */
struct zone_asking *zone_ask(struct driver *driver, const struct spec *spec, uint32_t service,
                             uint32_t record, uint32_t active, zone_answered_cb on_answered,
                             void *context);
/* Ends it without its callback. Needs no driver any more. */
void zone_ask_cancel(struct zone_asking *asking);

#endif

/* Which name servers a node asks. Every node learns those of each zone ahead of time: Route 53's
 * API may be dead when the node comes to lead. */
#ifndef DRIVER_ROUTE53_SERVERS_H
#define DRIVER_ROUTE53_SERVERS_H

#include "driver/driver.h"

#define ROUTE53_SERVER_MAX 4
#define ROUTE53_ADDRESS_SIZE 64 /* "[IPv6]:port" */

struct route53;

struct route53_zone_servers {
    struct route53_zone_servers *next;
    uint32_t count; /* 0: not known yet */
    uint32_t turn;  /* the server that is asked first next time */
    bool is_being_read, is_private;
    char zone[64];
    char names[ROUTE53_SERVER_MAX][DNS_NAME_SIZE];
    char trouble[REASON_SIZE]; /* why the last read failed; "": none has */
};

struct route53_servers {
    struct route53_zone_servers *zones;
    uint16_t port; /* of the zones' servers */
    bool of_zones; /* each zone's own servers are asked; else `address`, if there is one */
    char address[ROUTE53_ADDRESS_SIZE]; /* looks up all other names; "": the machine's resolvers */
};

/* `configured`: as route53_options.name_server. */
void route53_servers_init(struct route53_servers *servers, const char *configured,
                          bool has_public_endpoint);
void route53_servers_finish(struct route53_servers *servers);

/* Begins to read the zone's servers, unless they are known. NULL without `of_zones`. */
struct route53_zone_servers *route53_servers_learn(struct route53 *route53,
                                                   const struct driver_target *zone);
/* NULL: route53_servers_learn has not seen the zone. */
struct route53_zone_servers *route53_servers_find(const struct route53_servers *servers,
                                                  const char *zone);

#endif

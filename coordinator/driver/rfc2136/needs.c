/* Lists the TSIG keys and the hosts that a node needs for a service's RFC 2136 zones. needs_list
 * (driver/needs.h) calls rfc2136_needs for each service. */
#include "driver/needs.h"

void rfc2136_needs(const struct needs *needs, uint32_t service) {
    const struct spec_service *spec = &needs->spec->services[service];
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const struct spec_zone *zone = &spec->zones[z];
        if (spec_zone_kind(zone) != KIND_RFC2136) {
            continue;
        }
        char host[URL_SIZE];
        uint16_t port = spec_zone_server(zone, host);
        needs_secret(needs, zone->key, "dns");
        needs->on_host(needs->context,
                       &(struct host_need){host, port, "dns", "a zone's primary server"});
        needs->on_host(needs->context,
                       &(struct host_need){NULL, 53, "dns", "the zones' name servers, by UDP too"});
    }
}

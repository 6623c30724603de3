/* The servers come from the zone's NS record, which needs no right beyond that to list records. */
#include "route53_servers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "route53_call.h"

#define DNS_PORT 53
/* Every private zone names four reserved servers of this form, which answer nobody. Source: Route
 * 53 developer guide, "Considerations when working with a private hosted zone". */
#define PRIVATE_SERVER "ns-0.awsdns-00.com"

void route53_servers_init(struct route53_servers *servers, const char *configured,
                          bool has_public_endpoint) {
    *servers = (struct route53_servers){.port = DNS_PORT};
    if (configured == NULL || text_equal(configured, "none")) {
        return;
    }
    if (text_equal(configured, "zone")) {
        /* Behind another endpoint there may be a stand-in, whose name servers nobody runs. */
        servers->of_zones = has_public_endpoint;
    } else {
        (void)TEXT_COPY(servers->address, configured);
    }
}

void route53_servers_finish(struct route53_servers *servers) {
    while (servers->zones != NULL) {
        struct route53_zone_servers *zone = servers->zones;
        servers->zones = zone->next;
        free(zone);
    }
}

/* A listing begins with the zone's own name, so its first NS record is no delegation. */
static void take_servers(const struct route53_page *page, struct route53_zone_servers *zone) {
    const struct xml_document *document = &page->document;
    const struct xml_node *set = xml_first_child(document, page->sets);
    for (; set != NULL; set = xml_next(document, set)) {
        const char *type = xml_child_text(document, set, "Type");
        if (type != NULL && text_equal(type, "NS")) {
            break;
        }
    }
    const struct xml_node *value =
        xml_first_child(document, xml_child(document, set, "ResourceRecords"));
    for (; value != NULL && zone->count < ROUTE53_SERVER_MAX; value = xml_next(document, value)) {
        const char *name = xml_child_text(document, value, "Value");
        if (name != NULL && TEXT_COPY(zone->names[zone->count], name)) {
            zone->is_private = zone->is_private || text_starts_with(name, PRIVATE_SERVER);
            zone->count++;
        }
    }
}

static void on_listed(void *context, const struct error *error, const struct buffer *body) {
    struct route53_zone_servers *zone = context;
    struct error problem = {ERROR_PROTOCOL, "the zone has no NS record"};
    struct route53_page page;
    zone->is_being_read = false;
    if (error != NULL) {
        problem = *error;
    } else if (route53_read_page(body->data, body->size_bytes, &page, &problem) == ERROR_OK) {
        take_servers(&page, zone);
        route53_page_finish(&page);
    }
    (void)TEXT_COPY(zone->trouble, zone->count == 0 ? problem.message : "");
}

struct route53_zone_servers *route53_servers_find(const struct route53_servers *servers,
                                                  const char *zone) {
    struct route53_zone_servers *found = servers->zones;
    while (found != NULL && !text_equal(found->zone, zone)) {
        found = found->next;
    }
    return found;
}

struct route53_zone_servers *route53_servers_learn(struct route53 *route53,
                                                   const struct driver_target *zone) {
    struct route53_servers *servers = &route53->servers;
    char path[ROUTE53_PATH_SIZE];
    if (!servers->of_zones) {
        return NULL;
    }
    struct route53_zone_servers *found = route53_servers_find(servers, zone->zone);
    if (found == NULL) {
        found = allocate_zeroed(sizeof *found);
        (void)TEXT_COPY(found->zone, zone->zone);
        found->next = servers->zones;
        servers->zones = found;
    }
    if (found->count == 0 && !found->is_being_read) {
        found->is_being_read = true;
        (void)snprintf(path, sizeof path, "hostedzone/%s/rrset?maxitems=" ROUTE53_PAGE_ITEMS,
                       route53_zone_id(zone));
        route53_get(route53, zone, path, on_listed, found);
    }
    return found;
}

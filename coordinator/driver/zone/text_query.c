/* Asks one name server for a TXT record, for the selftest (driver/zone.h). */
#include "driver/zone.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "name_query.h"

struct zone_text_query {
    struct name_query *query;
    struct zone_lookup lookup;
    zone_text_cb on_text;
    void *context;
    char name[DNS_NAME_SIZE];
};

static void on_reply(void *context, const struct error *error, const struct name_values *values) {
    struct zone_text_query *asking = context;
    const char *text = error == NULL                    ? values->items[0]
                       : error->code == ERROR_NOT_FOUND ? ""
                                                        : NULL;
    asking->on_text(asking->context, text);
    free(asking);
}

static void ask(struct zone_text_query *asking, const char *address) {
    asking->query =
        name_query_start(asking->lookup.loop, address, asking->name, "TXT", on_reply, asking);
}

static void ask_zones_server(struct zone_text_query *asking, const char *ip) {
    char address[ZONE_ADDRESS_SIZE];
    (void)snprintf(address, sizeof address, strchr(ip, ':') == NULL ? "%.45s:%u" : "[%.45s]:%u", ip,
                   (unsigned)asking->lookup.port);
    ask(asking, address);
}

static void on_server_resolved(void *context, const struct error *error,
                               const struct name_values *values) {
    if (error != NULL) {
        on_reply(context, &(struct error){ERROR_UNAVAILABLE, ""}, NULL);
    } else {
        ask_zones_server(context, values->items[0]);
    }
}

struct zone_text_query *zone_query_text(struct driver *driver, const struct zone_servers *servers,
                                        uint32_t server, const char *name, zone_text_cb on_text,
                                        void *context) {
    assert(servers == NULL || server < servers->count);
    struct zone_text_query *asking = allocate_zeroed(sizeof *asking);
    asking->lookup = ((struct zone_driver *)driver)->lookup;
    asking->on_text = on_text;
    asking->context = context;
    (void)TEXT_COPY(asking->name, name);
    if (servers == NULL) {
        ask(asking, asking->lookup.address);
    } else if (servers->addresses[server][0] != '\0') {
        ask_zones_server(asking, servers->addresses[server]);
    } else {
        asking->query = name_query_start(asking->lookup.loop, "", servers->names[server], "A",
                                         on_server_resolved, asking);
    }
    return asking;
}

void zone_text_query_cancel(struct zone_text_query *asking) {
    name_query_cancel(asking->query);
    free(asking);
}

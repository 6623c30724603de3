/* Asks one name server for a TXT record (driver/zone.h). */
#include "driver/zone.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "machines.h"
#include "driver/name_query.h"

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
    asking->on_text(asking->context, text, error == NULL && !values->is_authoritative);
    free(asking);
}

static void ask(struct zone_text_query *asking, const char *address) {
    asking->query =
        name_query_start(asking->lookup.loop, address, asking->name, "TXT", on_reply, asking);
}

static void ask_zones_server(struct zone_text_query *asking, const char *ip) {
    char address[ZONE_ADDRESS_SIZE];
    machines_write_address(&asking->lookup, ip, address);
    ask(asking, address);
}

static void on_server_resolved(void *context, const struct error *error,
                               const struct name_values *values) {
    if (error != NULL) {
        on_reply(context, &(struct error){.code = ERROR_UNAVAILABLE}, NULL);
    } else {
        ask_zones_server(context, values->items[0]);
    }
}

struct zone_text_query *zone_query_text(struct driver *driver, const struct zone_server *server,
                                        const char *name, zone_text_cb on_text, void *context) {
    struct zone_text_query *asking = allocate_zeroed(sizeof *asking);
    asking->lookup = ((struct zone_driver *)driver)->lookup;
    asking->on_text = on_text;
    asking->context = context;
    (void)TEXT_COPY(asking->name, name);
    if (server == NULL) {
        ask(asking, asking->lookup.address);
    } else if (server->address[0] != '\0') {
        ask_zones_server(asking, server->address);
    } else {
        asking->query = name_query_start(asking->lookup.loop, "", server->name, "A",
                                         on_server_resolved, asking);
    }
    return asking;
}

void zone_text_query_cancel(struct zone_text_query *asking) {
    name_query_cancel(asking->query);
    free(asking);
}

/* Lists the hosts, secrets and files that a node needs for a service's replica set. `noctuactl spec
 * needs` prints the list (driver/needs.h). */
#include "driver/needs.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "config/mongo_uri.h"

/* `seed` has the form "name:port". This function cuts the port off in the caller's string. */
static void list_seed_host(const struct needs *needs, char *seed) {
    char *colon = strrchr(seed, ':');
    uint64_t port = 0;
    if (colon != NULL && text_to_u64(colon + 1, 1, UINT16_MAX, &port)) {
        *colon = '\0';
    }
    needs->on_host(needs->context,
                   &(struct host_need){seed, (uint16_t)port, "mongo", "a member of a replica set"});
}

void mongo_needs(const struct needs *needs, uint32_t service) {
    const struct spec_service *spec = &needs->spec->services[service];
    struct mongo_uri uri;
    char words[NAME_SIZE + 96];
    if (!spec->mongo.used || mongo_uri_parse(spec->mongo.uri, &uri) != NULL) {
        return;
    }
    for (uint32_t i = 0; i < uri.seed_count && !uri.by_srv; i++) {
        list_seed_host(needs, uri.seeds[i]);
    }
    (void)snprintf(words, sizeof words, "every member in rs.conf() of %s, by its host or a horizon",
                   spec->name);
    needs->on_host(needs->context, &(struct host_need){NULL, 0, "mongo", words});
    needs_secret(needs, spec->mongo.credentials, "mongo");
    needs_secret(needs, uri.key_password, "mongo");
    needs_file(needs, uri.ca_file, "mongo");
    needs_file(needs, uri.cert_file, "mongo");
}

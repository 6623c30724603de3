/* Searches for a zone's machines (machines.h), with one query at a time: the resolver names the
 * parent's servers, one of those gives its referral, and the resolver gives each server's
 * addresses. If a query gets no answer, the last search stands in for that answer alone. Many
 * firewalls never let a node reach the parent's servers, and a replaced address must still go. */
#include "machines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "driver/name_query.h"

#define SEARCH_EVERY_MS 300000
#define PARENT_TRY_MAX 2 /* how many of the parent's servers are asked */

struct machine_search {
    struct name_query *query;
    struct zone_lookup lookup;
    struct zone_servers *zone;
    struct server_list found;
    const char *parent; /* the end of zone->domain */
    struct name_values parents;
    uint32_t parent_tries;
    /* The first `name_count` items of `found` have all the names. `next` is the index of the item
     * whose name is being looked up. */
    uint32_t name_count, next;
    bool with_ipv6, asks_ipv6;
    bool is_parent_silent; /* no server of the parent has answered */
};

void server_list_add(struct server_list *list, const char *name, const char *address) {
    struct zone_server added = {.is_optional = false};
    uint32_t place = list->count;
    if (!TEXT_COPY(added.name, name) || !TEXT_COPY(added.address, address)) {
        return;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        const struct zone_server *old = &list->items[i];
        bool has_name = text_equal(old->name, name);
        if (has_name && (address[0] == '\0' || text_equal(old->address, address))) {
            return;
        }
        place = has_name && old->address[0] == '\0' ? i : place;
        added.is_optional |= has_name && strchr(address, ':') != NULL && old->address[0] != '\0' &&
                             strchr(old->address, ':') == NULL;
    }
    if (place < ZONE_SERVER_MAX) {
        list->items[place] = added;
        list->count += place == list->count;
    }
}

const char *server_list_describe(const struct server_list *list, uint32_t index,
                                 char text[ZONE_SERVER_TEXT_SIZE]) {
    const struct zone_server *server = &list->items[index];
    uint32_t namesakes = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        namesakes += text_equal(list->items[i].name, server->name);
    }
    (void)snprintf(text, ZONE_SERVER_TEXT_SIZE, namesakes > 1 ? "%.60s (%.45s)" : "%.60s%.0s",
                   server->name, server->address);
    return text;
}

void machines_write_address(const struct zone_lookup *lookup, const char *ip,
                            char to[ZONE_ADDRESS_SIZE]) {
    (void)snprintf(to, ZONE_ADDRESS_SIZE, strchr(ip, ':') == NULL ? "%.45s:%u" : "[%.45s]:%u", ip,
                   (unsigned)lookup->port);
}

static void resolve(struct machine_search *search, const char *name, const char *type,
                    name_query_cb on_reply) {
    search->query =
        name_query_start(search->lookup.loop, search->lookup.address, name, type, on_reply, search);
}

/* --- the servers' addresses --- */

static void ask_addresses(struct machine_search *search);

/* Keeps the addresses that the last search had for the name and family that are being looked up. */
static void keep_old_addresses(struct machine_search *search) {
    const struct server_list *last = &search->zone->machines;
    for (uint32_t i = 0; i < last->count; i++) {
        const struct zone_server *old = &last->items[i];
        bool is_ipv6 = strchr(old->address, ':') != NULL;
        if (text_equal(old->name, search->found.items[search->next].name) &&
            is_ipv6 == search->asks_ipv6) {
            server_list_add(&search->found, old->name, old->address);
        }
    }
}

static void on_addresses(void *context, const struct error *error,
                         const struct name_values *values) {
    struct machine_search *search = context;
    const struct zone_server *server = &search->found.items[search->next];
    for (uint32_t i = 0; error == NULL && i < values->count; i++) {
        server_list_add(&search->found, server->name, values->items[i]);
    }
    bool is_unanswered = error != NULL && error->code != ERROR_NOT_FOUND;
    /* A name without an address of its own may still have one in the parent's referral. */
    bool may_have_glue = search->is_parent_silent && server->address[0] == '\0';
    if (is_unanswered || may_have_glue) {
        keep_old_addresses(search);
    }
    search->asks_ipv6 = search->with_ipv6 && !search->asks_ipv6;
    search->next += !search->asks_ipv6;
    ask_addresses(search);
}

static void ask_addresses(struct machine_search *search) {
    struct zone_servers *zone = search->zone;
    if (search->next < search->name_count) {
        resolve(search, search->found.items[search->next].name, search->asks_ipv6 ? "AAAA" : "A",
                on_addresses);
        return;
    }
    zone->machines = search->found;
    zone->search = NULL;
    memset(zone->silent_until_ms, 0, sizeof zone->silent_until_ms);
    free(search);
}

static void begin_addresses(struct machine_search *search) {
    search->name_count = search->found.count;
    ask_addresses(search);
}

/* --- the parent's referral --- */

static void ask_next_parent(struct machine_search *search);

static void on_referral(void *context, const struct error *error,
                        const struct name_values *values) {
    struct machine_search *search = context;
    if (error != NULL && error->code != ERROR_NOT_FOUND) {
        ask_next_parent(search);
        return;
    }
    /* If the parent names none of the zone's own servers, it delegates to another zone of the same
     * name, such as the public twin of an internal zone. survey.c judges that. */
    bool is_this_zone = false;
    for (uint32_t i = 0; error == NULL && i < values->count; i++) {
        for (uint32_t k = 0; k < search->found.count; k++) {
            is_this_zone |= text_equal(search->found.items[k].name, values->items[i]);
        }
    }
    for (uint32_t i = 0; is_this_zone && i < values->count; i++) {
        server_list_add(&search->found, values->items[i], values->glue[i]);
    }
    begin_addresses(search);
}

static void on_parent_address(void *context, const struct error *error,
                              const struct name_values *values) {
    struct machine_search *search = context;
    char address[ZONE_ADDRESS_SIZE];
    if (error != NULL) {
        ask_next_parent(search);
        return;
    }
    machines_write_address(&search->lookup, values->items[0], address);
    search->query = name_query_start(search->lookup.loop, address, search->zone->domain, "referral",
                                     on_referral, search);
}

static void ask_next_parent(struct machine_search *search) {
    if (search->parent_tries < search->parents.count && search->parent_tries < PARENT_TRY_MAX) {
        resolve(search, search->parents.items[search->parent_tries++], "A", on_parent_address);
        return;
    }
    /* The parent may still name the servers that it named last time. Their addresses are looked up
     * again. */
    const struct server_list *last = &search->zone->machines;
    for (uint32_t i = 0; i < last->count; i++) {
        server_list_add(&search->found, last->items[i].name, "");
    }
    search->is_parent_silent = true;
    begin_addresses(search);
}

static void ask_for_parents(struct machine_search *search);

static void on_parents(void *context, const struct error *error, const struct name_values *values) {
    struct machine_search *search = context;
    if (error != NULL && error->code == ERROR_NOT_FOUND) {
        ask_for_parents(search); /* that name is no zone's apex */
        return;
    }
    if (error == NULL) {
        search->parents = *values;
    }
    ask_next_parent(search);
}

static void ask_for_parents(struct machine_search *search) {
    const char *dot = strchr(search->parent, '.');
    if (dot == NULL) {
        begin_addresses(search);
    } else {
        search->parent = dot + 1;
        resolve(search, search->parent, "NS", on_parents);
    }
}

/* --- the search --- */

void machines_cancel(struct zone_servers *zone) {
    if (zone->search != NULL) {
        name_query_cancel(zone->search->query);
        free(zone->search);
        zone->search = NULL;
    }
}

void machines_refresh(const struct zone_lookup *lookup, struct zone_servers *zone, bool with_ipv6) {
    uint64_t now_ms = uv_now(lookup->loop);
    if (memcmp(&zone->told, &zone->searched, sizeof zone->told) != 0) {
        zone->machines = zone->searched = zone->told;
    } else if (zone->told.count == 0 || now_ms - zone->searched_ms < SEARCH_EVERY_MS) {
        return;
    }
    machines_cancel(zone);
    zone->searched_ms = now_ms;
    if (!zone->is_private) {
        zone->search = allocate_zeroed(sizeof *zone->search);
        *zone->search = (struct machine_search){.lookup = *lookup,
                                                .zone = zone,
                                                .found = zone->told,
                                                .parent = zone->domain,
                                                .with_ipv6 = with_ipv6};
        ask_for_parents(zone->search);
    }
}

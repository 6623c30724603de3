/* Queries a zone's name server for a record, and finds the region that the answer belongs to
 * (driver/zone.h). For an alias record, the server answers with addresses, and not with the name
 * that the alias points to. So this file also resolves the name that the spec gives the alias for
 * each region, and compares those addresses with the answer. The drivers of all DNS providers share
 * this code. */
#include "driver/zone.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/allocate.h"
#include "base/text.h"
#include "each_server.h"
#include "machines.h"
#include "driver/name_query.h"

#define DNS_PORT 53
#define TOLD_VALUE_MAX 4 /* so many IPv6 addresses fit into dns_answers.values */
#define TRY_MAX 3 /* attempts per query, since a datagram may get lost or a server may fail */
#define SERVERS_KEPT_MS 30000 /* how long a list of name servers that may change is trusted */

struct zone_answer_query {
    struct name_query *query;
    struct each_server *each; /* set instead of `query` if every name server is asked */
    zone_answered_cb on_answered;
    void *context;
    struct zone_lookup lookup;
    struct server_list servers; /* empty if the configured server or the resolvers are asked */
    struct spec_record record;
    struct name_values answer;
    bool is_empty, may_lag, is_of_view;
    uint32_t active, tries;
    /* Only for an alias record: the spec gives each region a name to which the alias is to point.
     * This is the index of the region whose name is being resolved now. */
    uint32_t region;
    /* For each region, how many values in the name server's answer belong to that region. */
    uint32_t matches[REGION_MAX];
    uint32_t best_regions; /* see dns_answers.regions */
    char regions[REGION_MAX][NAME_SIZE];
};

/* --- which servers are asked --- */

static struct zone_lookup *lookup_of(struct driver *driver) {
    return &((struct zone_driver *)driver)->lookup;
}

void zone_lookup_init(struct zone_lookup *lookup, uv_loop_t *loop, const char *configured,
                      bool has_real_servers) {
    *lookup = (struct zone_lookup){.loop = loop, .port = DNS_PORT};
    if (configured == NULL || text_equal(configured, "none")) {
        return;
    }
    if (text_equal(configured, "zone")) {
        lookup->of_zones = has_real_servers;
    } else {
        (void)TEXT_COPY(lookup->address, configured);
    }
}

void zone_lookup_finish(struct zone_lookup *lookup) {
    while (lookup->zones != NULL) {
        struct zone_servers *zone = lookup->zones;
        lookup->zones = zone->next;
        machines_cancel(zone);
        free(zone);
    }
}

static struct zone_servers *find_servers(const struct zone_lookup *lookup, const char *zone) {
    struct zone_servers *found = lookup->zones;
    while (found != NULL && !text_equal(found->zone, zone)) {
        found = found->next;
    }
    return found;
}

struct zone_servers *zone_servers_learn(struct driver *driver, const struct zone_target *zone) {
    struct zone_lookup *lookup = lookup_of(driver);
    if (!lookup->of_zones) {
        return NULL;
    }
    struct zone_servers *found = find_servers(lookup, zone->spec.id);
    if (found == NULL) {
        found = allocate_zeroed(sizeof *found);
        (void)TEXT_COPY(found->zone, zone->spec.id);
        found->next = lookup->zones;
        lookup->zones = found;
    }
    uint64_t now_ms = uv_now(lookup->loop);
    bool is_old =
        driver->ops->zone->servers_may_differ && now_ms - found->asked_ms >= SERVERS_KEPT_MS;
    machines_refresh(lookup, found, driver->ops->zone->servers_may_differ);
    if ((found->told.count == 0 || is_old) && !found->is_being_read) {
        found->is_being_read = true;
        found->asked_ms = now_ms;
        driver->ops->zone->name_servers(driver, zone, found);
    }
    return found;
}

bool zone_queries_name_servers(struct driver *driver) {
    const struct zone_lookup *servers = lookup_of(driver);
    return servers->of_zones || servers->address[0] != '\0';
}

bool zone_can_query(struct driver *driver, const struct zone_target *zone,
                    struct dns_answers *ret_why) {
    const struct zone_servers *found = zone_servers_learn(driver, zone);
    *ret_why = (struct dns_answers){.result = ANSWERS_OFF};
    if (found == NULL) {
        return zone_queries_name_servers(driver);
    }
    if (found->is_private) {
        ret_why->result = ANSWERS_PRIVATE;
        ret_why->words = marked_format("zone %-.63s is private", zone->spec.id);
    } else if (found->machines.count == 0) {
        ret_why->result = marked_is_empty(&found->trouble) ? ANSWERS_NOT_YET : ANSWERS_UNVERIFIED;
        ret_why->words = marked_format("the name servers of zone %-.40s aren't known: " MARKED,
                                       zone->spec.id, MARKED_ARGS(found->trouble));
    }
    return !found->is_private && found->machines.count > 0;
}

/* Ends the query, and passes `result` and a message for people to the callback. The message begins
 * with the record's name and type, and `format` gives the rest, such as "has no value at the name
 * server". */
__attribute__((format(printf, 3, 4))) static void finish_asking(struct zone_answer_query *asking,
                                                                enum answers_result result,
                                                                const char *format, ...) {
    struct dns_answers answers = {
        .result = result,
        .regions = asking->best_regions,
        .is_empty = asking->is_empty,
        .may_be_cached = asking->servers.count == 0,
        .ttl_s = asking->answer.is_authoritative && !asking->is_of_view ? asking->answer.ttl_s : 0,
        .may_lag = asking->may_lag};
    va_list arguments;
    va_start(arguments, format);
    struct marked_text what = marked_cut(marked_vformat(format, arguments), 160);
    va_end(arguments);
    answers.words = marked_format("%-.80s %-s " MARKED, asking->record.name, asking->record.type,
                                  MARKED_ARGS(what));
    for (uint32_t i = 0; i < asking->answer.count && i < TOLD_VALUE_MAX; i++) {
        (void)TEXT_APPEND(answers.values, "%s%s", i == 0 ? "" : "\n", asking->answer.items[i]);
    }
    asking->on_answered(asking->context, &answers);
    free(asking);
}

/* --- matching the answer with a region --- */

/* Returns true if the name server's answer contains `value`. The value may be spelled as people
 * write it: with capitals, a trailing dot, or a longer form of an address. */
static bool is_in_answer(const struct zone_answer_query *asking, const char *value, size_t length) {
    int family = text_equal(asking->record.type, "AAAA") ? AF_INET6 : AF_INET;
    struct in6_addr address;
    char normalized[DNS_NAME_SIZE];
    length -= length > 0 && value[length - 1] == '.';
    (void)snprintf(normalized, sizeof normalized, "%.*s", (int)length, value);
    if (inet_pton(family, normalized, &address) == 1) {
        (void)inet_ntop(family, &address, normalized, sizeof normalized);
    }
    for (uint32_t i = 0; i < asking->answer.count; i++) {
        if (strcasecmp(asking->answer.items[i], normalized) == 0) {
            return true;
        }
    }
    return false;
}

static void count_values(struct zone_answer_query *asking) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        for (const char *line = asking->record.value[r].text; *line != '\0';) {
            size_t length = strcspn(line, "\n");
            asking->matches[r] += is_in_answer(asking, line, length);
            line += length + (line[length] == '\n');
        }
    }
}

/* Ends the query, and reports the region that matches the most values of the name server's answer.
 * Several regions may have the same values. In a tie, the active region wins. */
static void finish_with_best_region(struct zone_answer_query *asking) {
    assert(asking->active < REGION_MAX);
    uint32_t best = asking->active;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        best = asking->matches[r] > asking->matches[best] ? r : best;
    }
    if (asking->matches[best] == 0 && asking->is_of_view) {
        finish_asking(asking, ANSWERS_PRIVATE, "is answered from another view for the leader");
        return;
    }
    if (asking->matches[best] == 0) {
        finish_asking(asking, ANSWERS_UNVERIFIED,
                      "leads to %.80s, which belongs to no region of the spec",
                      asking->answer.items[0]);
        return;
    }
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        asking->best_regions |= (uint32_t)(asking->matches[r] == asking->matches[best]) << r;
    }
    finish_asking(asking, best == asking->active ? ANSWERS_RIGHT : ANSWERS_ELSEWHERE,
                  "leads to %-s (%.80s)", asking->regions[best], asking->answer.items[0]);
}

static void resolve_next_alias(struct zone_answer_query *asking);

static void on_alias_resolved(void *context, const struct error *error,
                              const struct name_values *values) {
    struct zone_answer_query *asking = context;
    /* The spec gives each region a name to which the alias is to point. If the lookup of the active
     * region's name has failed, report the record as unverified. Going on without that name's
     * addresses could give a wrong result. If the active region shares an address with another
     * region, only the other region would match, and the record would seem to lead there. */
    if (error != NULL && error->code != ERROR_NOT_FOUND && asking->region == asking->active) {
        finish_asking(asking, ANSWERS_UNVERIFIED,
                      "is an alias whose target can't be looked up: " MARKED,
                      MARKED_ARGS(marked_cut(error_marked(error), 100)));
        return;
    }
    for (uint32_t i = 0; error == NULL && i < values->count; i++) {
        /* Record only whether this region matches, and not how many of its addresses do. A lookup
         * of a load balancer returns only some of its addresses. So it is a matter of chance how
         * many of them are also in the name server's answer for the record. */
        asking->matches[asking->region] |=
            is_in_answer(asking, values->items[i], strlen(values->items[i]));
    }
    asking->region++;
    resolve_next_alias(asking);
}

/* Finds the next region for which the spec gives the alias record a target name, and starts to
 * resolve that name. If no such region is left, ends the query. */
static void resolve_next_alias(struct zone_answer_query *asking) {
    const struct spec_record *record = &asking->record;
    while (asking->region < REGION_MAX && record->value[asking->region].text[0] == '\0') {
        asking->region++;
    }
    if (asking->region == REGION_MAX) {
        finish_with_best_region(asking);
        return;
    }
    asking->query = name_query_resolve(asking->lookup.loop, asking->lookup.address,
                                       record->value[asking->region].text, record->type,
                                       on_alias_resolved, asking);
}

/* --- querying the record --- */

static void try_server(struct zone_answer_query *asking);

static void retry_query(struct zone_answer_query *asking, const struct error *error) {
    if (++asking->tries < TRY_MAX) {
        try_server(asking);
        return;
    }
    finish_asking(asking, ANSWERS_UNVERIFIED, "gets no answer from a name server: " MARKED,
                  MARKED_ARGS(marked_cut(error_marked(error), 100)));
}

static void on_answer(void *context, const struct error *error, const struct name_values *values) {
    struct zone_answer_query *asking = context;
    if (error != NULL && error->code == ERROR_NOT_FOUND) {
        asking->is_empty =
            !asking->is_of_view && (asking->servers.count > 0 || asking->lookup.address[0] != '\0');
        finish_asking(asking, asking->is_of_view ? ANSWERS_PRIVATE : ANSWERS_UNVERIFIED,
                      "has no value at the name server");
    } else if (error != NULL) {
        retry_query(asking, error);
    } else if (asking->record.kind == RECORD_ALIAS) {
        asking->answer = *values;
        resolve_next_alias(asking);
    } else {
        asking->answer = *values;
        count_values(asking);
        finish_with_best_region(asking);
    }
}

static void query_record(struct zone_answer_query *asking, const char *address) {
    asking->query = name_query_start(asking->lookup.loop, address, asking->record.name,
                                     asking->record.type, on_answer, asking);
}

static void query_server(struct zone_answer_query *asking, const char *ip) {
    char address[ZONE_ADDRESS_SIZE];
    machines_write_address(&asking->lookup, ip, address);
    query_record(asking, address);
}

static void on_server_resolved(void *context, const struct error *error,
                               const struct name_values *values) {
    struct zone_answer_query *asking = context;
    if (error != NULL) {
        retry_query(asking, error);
    } else {
        query_server(asking, values->items[0]);
    }
}

/* Makes one attempt to query the record. The query goes to one of the zone's own name servers,
 * whose address is resolved first unless it is known. Without such a server, it goes to the name
 * server from the node's configuration, or else to the machine's resolvers. */
static void try_server(struct zone_answer_query *asking) {
    const struct zone_server *server = &asking->servers.items[0];
    if (asking->servers.count == 0) {
        query_record(asking, asking->lookup.address);
    } else if (server->address[0] != '\0') {
        query_server(asking, server->address);
    } else {
        asking->query = name_query_start(asking->lookup.loop, asking->lookup.address, server->name,
                                         "A", on_server_resolved, asking);
    }
}

/* Starts a copy of the query `context` that knows only one of the zone's name servers. */
static struct zone_answer_query *ask_one_server(void *context, uint32_t server,
                                                zone_answered_cb on_answered, void *of_server) {
    const struct zone_answer_query *of_all = context;
    struct zone_answer_query *asking = allocate_zeroed(sizeof *asking);
    *asking = *of_all;
    asking->on_answered = on_answered;
    asking->context = of_server;
    asking->servers.count = 1;
    asking->servers.items[0] = of_all->servers.items[server];
    try_server(asking);
    return asking;
}

static void on_all_answered(void *context, const struct dns_answers *answers) {
    struct zone_answer_query *asking = context;
    asking->on_answered(asking->context, answers);
    free(asking);
}

struct zone_answer_query *zone_query_record(struct driver *driver, const struct spec *spec,
                                            uint32_t service, uint32_t record, uint32_t active,
                                            zone_answered_cb on_answered, void *context) {
    struct zone_answer_query *asking = allocate_zeroed(sizeof *asking);
    asking->on_answered = on_answered;
    asking->context = context;
    asking->lookup = *lookup_of(driver);
    asking->record = spec->services[service].records[record];
    asking->active = active;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        (void)TEXT_COPY(asking->regions[r], spec->regions[r].name);
    }
    const struct spec_zone *of_spec = &spec->services[service].zones[asking->record.zone];
    struct zone_servers *zone = find_servers(lookup_of(driver), of_spec->id);
    asking->may_lag = driver->ops->zone->servers_may_differ;
    asking->is_of_view = spec_zone_is_view(of_spec);
    if (zone != NULL && !zone->is_private && zone->machines.count > 0) {
        asking->servers = zone->machines;
        asking->each = each_server_ask(asking->lookup.loop, &asking->servers, zone->silent_until_ms,
                                       ask_one_server, on_all_answered, asking);
    } else {
        try_server(asking);
    }
    return asking;
}

void zone_query_cancel(struct zone_answer_query *asking) {
    if (asking->each != NULL) {
        each_server_cancel(asking->each);
    } else {
        name_query_cancel(asking->query);
    }
    free(asking);
}

/* Asks a zone's name server for a record, and finds the region that the answer belongs to. The
 * answer for an alias has the addresses of its target, so each region's target is looked up, too.
 */
#include "driver/route53_in_force.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/allocate.h"
#include "base/text.h"
#include "name_query.h"
#include "route53_call.h"

#define TRY_MAX 3 /* a datagram may get lost, or a server fail */

struct route53_asking {
    uv_loop_t *loop;
    struct name_query *query;
    route53_answered_cb on_answered;
    void *context;
    struct route53_servers servers;
    struct route53_zone_servers zone;
    struct spec_record record;
    struct name_values answer;
    uint32_t active, tries;
    uint32_t region;              /* whose alias target is being looked up */
    uint32_t matches[REGION_MAX]; /* values of the answer that are the region's */
    char regions[REGION_MAX][NAME_SIZE];
};

bool route53_asks_names(const struct driver *driver) {
    const struct route53_servers *servers = &((const struct route53 *)driver)->servers;
    return servers->of_zones || servers->address[0] != '\0';
}

bool route53_can_ask(struct driver *driver, const struct driver_target *zone,
                     struct dns_answers *ret_why) {
    const struct route53_zone_servers *found =
        route53_servers_learn((struct route53 *)driver, zone);
    *ret_why = (struct dns_answers){.result = ANSWERS_OFF};
    if (found == NULL) {
        return route53_asks_names(driver);
    }
    if (found->is_private) {
        ret_why->result = ANSWERS_PRIVATE;
        (void)snprintf(ret_why->words, sizeof ret_why->words, "zone %s is private", zone->zone);
    } else if (found->count == 0) {
        ret_why->result = found->trouble[0] == '\0' ? ANSWERS_NOT_YET : ANSWERS_UNVERIFIED;
        (void)snprintf(ret_why->words, sizeof ret_why->words,
                       "the name servers of zone %.40s aren't known: %.170s", zone->zone,
                       found->trouble);
    }
    return !found->is_private && found->count > 0;
}

static void end(struct route53_asking *asking, enum answers_result result, const char *what) {
    struct dns_answers answers = {.result = result,
                                  .may_be_cached = asking->servers.address[0] != '\0'};
    route53_answered_cb on_answered = asking->on_answered;
    void *context = asking->context;
    (void)snprintf(answers.words, sizeof answers.words, "%.80s %s %.160s", asking->record.name,
                   asking->record.type, what);
    (void)text_clean(answers.words);
    free(asking);
    on_answered(context, &answers);
}

/* --- whose answer it is --- */

/* `value` is as people write it: with capitals, a last dot, or a longer form of an address. */
static bool is_in_answer(const struct route53_asking *asking, const char *value, size_t length) {
    int family = text_equal(asking->record.type, "AAAA") ? AF_INET6 : AF_INET;
    struct in6_addr address;
    char usual[DNS_NAME_SIZE];
    length -= length > 0 && value[length - 1] == '.';
    (void)snprintf(usual, sizeof usual, "%.*s", (int)length, value);
    if (inet_pton(family, usual, &address) == 1) {
        (void)inet_ntop(family, &address, usual, sizeof usual);
    }
    for (uint32_t i = 0; i < asking->answer.count; i++) {
        if (strcasecmp(asking->answer.items[i], usual) == 0) {
            return true;
        }
    }
    return false;
}

static void count_values(struct route53_asking *asking) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        for (const char *line = asking->record.value[r].text; *line != '\0';) {
            size_t length = strcspn(line, "\n");
            asking->matches[r] += is_in_answer(asking, line, length);
            line += length + (line[length] == '\n');
        }
    }
}

/* Regions may share values: the one with the most counts, and the active one among equals. */
static void conclude(struct route53_asking *asking) {
    uint32_t best = asking->active;
    char what[REASON_SIZE];
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        best = asking->matches[r] > asking->matches[best] ? r : best;
    }
    if (asking->matches[best] == 0) {
        (void)snprintf(what, sizeof what, "leads to %.80s, which belongs to no region of the spec",
                       asking->answer.items[0]);
        end(asking, ANSWERS_UNVERIFIED, what);
        return;
    }
    (void)snprintf(what, sizeof what, "leads to %s (%.80s)", asking->regions[best],
                   asking->answer.items[0]);
    end(asking, best == asking->active ? ANSWERS_RIGHT : ANSWERS_ELSEWHERE, what);
}

static void look_up_target(struct route53_asking *asking);

static void on_target(void *context, const struct error *error, const struct name_values *values) {
    struct route53_asking *asking = context;
    char what[REASON_SIZE];
    /* Without the active region's addresses, a shared one would count for another region. */
    if (error != NULL && error->code != ERROR_NOT_FOUND && asking->region == asking->active) {
        (void)snprintf(what, sizeof what, "is an alias whose target can't be looked up: %.100s",
                       error->message);
        end(asking, ANSWERS_UNVERIFIED, what);
        return;
    }
    for (uint32_t i = 0; error == NULL && i < values->count; i++) {
        /* A load balancer answers with some of its addresses, so their number says nothing. */
        asking->matches[asking->region] |=
            is_in_answer(asking, values->items[i], strlen(values->items[i]));
    }
    asking->region++;
    look_up_target(asking);
}

static void look_up_target(struct route53_asking *asking) {
    const struct spec_record *record = &asking->record;
    while (asking->region < REGION_MAX && record->value[asking->region].text[0] == '\0') {
        asking->region++;
    }
    if (asking->region == REGION_MAX) {
        conclude(asking);
        return;
    }
    asking->query =
        name_query_start(asking->loop, asking->servers.address, record->value[asking->region].text,
                         record->type, on_target, asking);
}

/* --- the question --- */

static void try_server(struct route53_asking *asking);

static void try_again(struct route53_asking *asking, const struct error *error) {
    char what[REASON_SIZE];
    if (++asking->tries < TRY_MAX) {
        try_server(asking);
        return;
    }
    (void)snprintf(what, sizeof what, "gets no answer from a name server: %.100s", error->message);
    end(asking, ANSWERS_UNVERIFIED, what);
}

static void on_answer(void *context, const struct error *error, const struct name_values *values) {
    struct route53_asking *asking = context;
    if (error != NULL && error->code == ERROR_NOT_FOUND) {
        end(asking, ANSWERS_UNVERIFIED, "has no value at the name server");
    } else if (error != NULL) {
        try_again(asking, error);
    } else if (asking->record.kind == RECORD_ALIAS) {
        asking->answer = *values;
        look_up_target(asking);
    } else {
        asking->answer = *values;
        count_values(asking);
        conclude(asking);
    }
}

static void ask_server(struct route53_asking *asking, const char *address) {
    asking->query = name_query_start(asking->loop, address, asking->record.name,
                                     asking->record.type, on_answer, asking);
}

static void on_server(void *context, const struct error *error, const struct name_values *values) {
    struct route53_asking *asking = context;
    char address[ROUTE53_ADDRESS_SIZE];
    if (error != NULL) {
        try_again(asking, error);
        return;
    }
    (void)snprintf(address, sizeof address, "%.15s:%u", values->items[0],
                   (unsigned)asking->servers.port);
    ask_server(asking, address);
}

static void try_server(struct route53_asking *asking) {
    const struct route53_zone_servers *zone = &asking->zone;
    if (zone->count == 0) {
        ask_server(asking, asking->servers.address);
        return;
    }
    const char *name = zone->names[(zone->turn + asking->tries) % zone->count];
    asking->query =
        name_query_start(asking->loop, asking->servers.address, name, "A", on_server, asking);
}

struct route53_asking *route53_ask(struct driver *driver, const struct spec *spec, uint32_t service,
                                   uint32_t record, uint32_t active,
                                   route53_answered_cb on_answered, void *context) {
    const struct route53 *route53 = (const struct route53 *)driver;
    struct route53_asking *asking = allocate_zeroed(sizeof *asking);
    asking->loop = route53->options.loop;
    asking->on_answered = on_answered;
    asking->context = context;
    asking->servers = route53->servers;
    asking->record = spec->services[service].records[record];
    asking->active = active;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        (void)TEXT_COPY(asking->regions[r], spec->regions[r].name);
    }
    struct route53_zone_servers *zone = route53_servers_find(
        &route53->servers, spec->services[service].zones[asking->record.zone].id);
    assert(zone != NULL ? zone->count > 0 : asking->servers.address[0] != '\0');
    if (zone != NULL) {
        asking->zone = *zone;
        zone->turn++;
    }
    try_server(asking);
    return asking;
}

void route53_ask_cancel(struct route53_asking *asking) {
    name_query_cancel(asking->query);
    free(asking);
}

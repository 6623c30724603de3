/* Asks DNS where a service's users are sent, and requests the service's `public_url` there (see
 * watch/served_watch.h). If the URL's host isn't one of the service's records, a round first asks
 * a resolver for the host's way. If that way passes a record, the round queries the name servers
 * for the record, and sends the request to the addresses or names in their answers, which no cache
 * delays. Otherwise the request resolves the URL's host with the node's resolver. */
#include "watch/served_watch.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "driver/zone.h"
#include "row.h"
#include "way_judge.h"

#define ROUNDS_MAX 16 /* how many services are tested at once; each test needs one socket */

/* The longest pause between two tests of a service's URL while users aren't served or DNS gives no
 * usable answer. During an outage or a move, the tests are repeated without this pause. */
#define UNSERVED_AGAIN_MS 5000

/* One test of a service: the DNS queries for its records, followed by a request for its URL. */
struct round {
    struct name_query *lookup; /* NULL unless the resolver is being asked */
    bool asks_ipv6;
    struct zone_answer_query *query; /* NULL unless a name server is being asked */
    struct url_request *request;     /* NULL unless the URL is being requested */
    uint64_t began_ms;
    uint32_t record; /* the index of the record that is being asked for */
    /* For each address family, the values in the name server's answer. If this is "", the request
     * resolves the URL's host itself. */
    char values[URL_FAMILY_COUNT][DNS_NAME_SIZE];
    bool is_asked[URL_FAMILY_COUNT], leads_to_active[URL_FAMILY_COUNT];
    bool has_requested;
};

struct watched {
    struct served_watch *watch;
    uint32_t service;
    uint64_t due_ms, way_due_ms;
    bool is_second_try;
    struct round round;
};

struct served_watch {
    struct poller poller;
    struct url_client client;
    const struct url_watch *regions;
    const struct name_watch *names;
    struct watched *services[SERVICE_MAX]; /* NULL until a service is first watched */
    uint32_t round_count;
};

static const struct state *state_of(const struct watched *watched) {
    return poller_state(&watched->watch->poller);
}

static const struct spec_service *spec_of(const struct watched *watched) {
    return &state_of(watched)->spec.services[watched->service];
}

/* Gives the service's `served` and `way`. The watch must have the current spec. */
static struct readings_of_spec *readings_of(const struct watched *watched) {
    return &poller_row(&watched->watch->poller, watched->service)->of_spec;
}

static uint32_t active_of(const struct watched *watched) {
    return state_of(watched)->services[watched->service].active;
}

static bool is_current(const struct watched *watched) {
    return poller_has_current_spec(&watched->watch->poller) &&
           served_reading_is_current(&readings_of(watched)->served,
                                     &state_of(watched)->services[watched->service]);
}

static bool is_in_round(const struct watched *watched) {
    return watched->round.lookup != NULL || watched->round.query != NULL ||
           watched->round.request != NULL;
}

/* --- the end of a round --- */

/* Stores the result of a round (one test of the service's URL), and schedules the next round. */
__attribute__((format(printf, 3, 4))) static void
conclude(struct watched *watched, enum served_result result, const char *format, ...) {
    const struct poller *poller = &watched->watch->poller;
    const struct service *service = &state_of(watched)->services[watched->service];
    bool is_urgent = service->outage.began_wall_ms != 0 || execution_is_moving(&service->execution);
    struct served_facts *kept = &readings_of(watched)->served.facts;
    uint64_t pause_ms = poller->options.every_ms;
    /* Test the URL again sooner if users aren't served, or if DNS gave no usable answer. Don't
     * hurry if the HTTP request was sent but didn't show whether users are served: a site may block
     * the nodes permanently, and shouldn't get extra requests because of that. */
    bool hurries = result == SERVED_NO || !watched->round.has_requested;
    /* Outside an outage or a move, store a new bad result only if a second try also fails, so that
     * one lost packet doesn't put a warning into a healthy `status`. */
    watched->is_second_try =
        !watched->is_second_try && !is_urgent && result != SERVED_YES && result != kept->result;
    if (is_urgent || watched->is_second_try) {
        pause_ms = 0; /* the next run of the poller */
    } else if (hurries && pause_ms > UNSERVED_AGAIN_MS) {
        pause_ms = UNSERVED_AGAIN_MS;
    }
    watched->due_ms = poller_now_ms(poller) + pause_ms;
    if (watched->is_second_try) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    kept->words = marked_vformat(format, arguments);
    va_end(arguments);
    kept->result = result;
    kept->asked_ms = watched->round.began_ms;
}

static void on_requested(void *context, const struct url_finding findings[URL_FAMILY_COUNT]) {
    struct watched *watched = context;
    assert(watched->watch->round_count > 0);
    watched->round.request = NULL;
    watched->watch->round_count--;
    if (!is_current(watched)) {
        return;
    }
    const struct spec_public_url *url = &spec_of(watched)->public_url;
    enum url_family family = url_deciding_family(findings);
    bool is_in_active = watched->round.leads_to_active[family];
    /* A failed request for `public_url` says more about the users if this node's regular requests
     * (url_watch.c) used to succeed. But that history counts only if both went to the same place.
     * The regular requests go to the DNS record's values in the spec or, if there is no record, to
     * the URL's host. */
    enum url_history before =
        is_in_active || url->record[0] == '\0'
            ? url_watch_history(watched->watch->regions, watched->service, active_of(watched))
            : URL_WORKED_NOWHERE;
    enum served_result result = url_judge_finding(&findings[family], before);
    bool may_be_own = result == SERVED_UNKNOWN && findings[family].outcome != URL_REDIRECTED;
    char text[URL_FINDING_SIZE];
    conclude(watched, result, "%-.80s %-s%-s%-s%-s%-s", url->host,
             url_describe_finding(&findings[family], text), is_in_active ? " in " : "",
             is_in_active ? state_of(watched)->spec.regions[active_of(watched)].name : "",
             family == URL_IPV6 ? " over IPv6" : "",
             may_be_own ? ", but perhaps only for the leader" : "");
}

static void request_url(struct watched *watched) {
    assert(!is_in_round(watched));
    const struct spec_public_url *url = &spec_of(watched)->public_url;
    const char *destinations[URL_FAMILY_COUNT];
    for (unsigned family = 0; family < URL_FAMILY_COUNT; family++) {
        const char *values = watched->round.values[family];
        destinations[family] = values[0] != '\0' ? values : url->host;
    }
    watched->watch->round_count++;
    watched->round.has_requested = true;
    watched->round.request = url_request_start(&watched->watch->client, url, destinations,
                                               URL_ANY_ADDRESS, on_requested, watched);
}

/* --- asking the name servers --- */

static void ask_next_record(struct watched *watched);

/* Returns true if the current test of the URL still has to query the record for this address
 * family. A public and a private zone may both have a record with the URL's name. As in
 * url_destination, only the first record of each family is used. */
static bool is_wanted(const struct watched *watched, const struct spec_record *record,
                      enum url_family family) {
    return !watched->round.is_asked[family] &&
           url_record_leads_users(spec_of(watched), record, family);
}

/* Returns true if a DNS answer is good enough for the test of `public_url` to go on to the HTTP
 * request. Normally the answer must match the active region. For an alias record, any values are
 * accepted, because the alias's target has many addresses and may match no region. An empty answer
 * is accepted only for an AAAA record, because users then fall back to IPv4. */
static bool is_usable(const struct spec_record *record, const struct dns_answers *answers) {
    if (answers->values[0] == '\0') {
        return text_equal(record->type, "AAAA");
    }
    return answers->result == ANSWERS_RIGHT || record->kind == RECORD_ALIAS;
}

/* Returns true if a DNS answer that still points to another region is expected and harmless. That
 * requires two things. The service has no outage, so the old region still serves. And either a move
 * is under way or a resolver or secondary server may still hold the old answer. */
static bool may_lag(const struct watched *watched, const struct dns_answers *answers) {
    const struct service *service = &state_of(watched)->services[watched->service];
    uint64_t expiry_wall_ms =
        service->execution.end_wall_ms + spec_longest_ttl_ms(spec_of(watched));
    bool may_be_old = (answers->may_be_cached || answers->may_lag) &&
                      clock_wall_ms(watched->watch->poller.options.clock) < expiry_wall_ms;
    return service->outage.began_wall_ms == 0 &&
           (execution_is_moving(&service->execution) || may_be_old);
}

static void on_answered(void *context, const struct dns_answers *answers) {
    struct watched *watched = context;
    struct round *round = &watched->round;
    round->query = NULL;
    watched->watch->round_count--;
    if (!is_current(watched)) {
        return;
    }
    const struct spec_record *record = &spec_of(watched)->records[round->record++];
    if (answers->result == ANSWERS_ELSEWHERE) {
        conclude(watched, may_lag(watched, answers) ? SERVED_UNKNOWN : SERVED_NO,
                 MARKED ", but %-s is active", MARKED_ARGS(answers->words),
                 state_of(watched)->spec.regions[active_of(watched)].name);
        return;
    }
    if (answers->result == ANSWERS_PRIVATE) {
        ask_next_record(watched); /* the leader sees another view */
        return;
    }
    if (!is_usable(record, answers)) {
        conclude(watched, answers->is_empty ? SERVED_NO : SERVED_UNKNOWN, MARKED,
                 MARKED_ARGS(answers->words));
        return;
    }
    for (unsigned family = 0; family < URL_FAMILY_COUNT; family++) {
        if (is_wanted(watched, record, (enum url_family)family)) {
            (void)TEXT_COPY(round->values[family], answers->values);
            round->is_asked[family] = true;
            round->leads_to_active[family] = answers->result == ANSWERS_RIGHT;
        }
    }
    ask_next_record(watched);
}

static void ask_next_record(struct watched *watched) {
    const struct spec_service *spec = spec_of(watched);
    struct round *round = &watched->round;
    for (; round->record < spec->record_count; round->record++) {
        const struct spec_record *record = &spec->records[round->record];
        if (is_wanted(watched, record, URL_IPV4) || is_wanted(watched, record, URL_IPV6)) {
            struct driver *driver =
                watched->watch->poller.options.drivers[spec_zone_kind(&spec->zones[record->zone])];
            watched->watch->round_count++;
            round->query =
                zone_query_record(driver, &state_of(watched)->spec, watched->service, round->record,
                                  active_of(watched), on_answered, watched);
            return;
        }
    }
    request_url(watched);
}

/* --- asking the resolver --- */

static void go_the_way(struct watched *watched) {
    const struct public_way *way = &readings_of(watched)->way;
    uint32_t active = active_of(watched);
    if (way->result == WAY_OFF || way->result == WAY_THROUGH) {
        ask_next_record(watched);
    } else if (way->regions != 0 && (way->regions >> active & 1) == 0) {
        const struct spec_region *regions = state_of(watched)->spec.regions;
        const struct dns_answers answers = {.may_be_cached = true};
        conclude(watched, may_lag(watched, &answers) ? SERVED_UNKNOWN : SERVED_NO,
                 "%.80s leads to %s, but %s is active", spec_of(watched)->public_url.host,
                 regions[__builtin_ctz(way->regions)].name, regions[active].name);
    } else {
        watched->round.leads_to_active[URL_IPV4] = way->regions != 0;
        request_url(watched);
    }
}

static void look_up_host(struct watched *watched);

static void on_looked_up(void *context, const struct error *error,
                         const struct name_values *values) {
    struct watched *watched = context;
    watched->round.lookup = NULL;
    watched->watch->round_count--;
    if (!is_current(watched)) {
        return;
    }
    if (error != NULL && error->code == ERROR_NOT_FOUND && !watched->round.asks_ipv6) {
        watched->round.asks_ipv6 = true;
        look_up_host(watched);
        return;
    }
    struct public_way *way = &readings_of(watched)->way;
    if (error == NULL) {
        const char *alias = name_watch_find_alias(watched->watch->names, watched->service);
        way_judge(&state_of(watched)->spec, watched->service, values, alias, way);
    } else if (way->result != WAY_THROUGH || error->code == ERROR_NOT_FOUND) {
        /* If only the resolver fails, the earlier finding stands that the way is right. */
        *way = (struct public_way){.result = WAY_UNKNOWN};
        (void)TEXT_APPEND(way->words, "the leader's resolver gives no address for %.100s: %.100s",
                          spec_of(watched)->public_url.host, error->message);
    }
    watched->way_due_ms =
        watched->round.began_ms +
        (way->result == WAY_THROUGH ? watched->watch->poller.options.every_ms : 0);
    go_the_way(watched);
}

static void look_up_host(struct watched *watched) {
    const struct url_client *client = &watched->watch->client;
    watched->watch->round_count++;
    watched->round.lookup = name_query_resolve(
        client->loop, strchr(client->name_server, ':') != NULL ? client->name_server : "",
        spec_of(watched)->public_url.host, watched->round.asks_ipv6 ? "AAAA" : "A", on_looked_up,
        watched);
}

/* --- the watch --- */

static void stop_round(struct watched *watched) {
    watched->watch->round_count -= is_in_round(watched);
    if (watched->round.lookup != NULL) {
        name_query_cancel(watched->round.lookup);
    }
    if (watched->round.query != NULL) {
        zone_query_cancel(watched->round.query);
    }
    if (watched->round.request != NULL) {
        url_request_cancel(watched->round.request);
    }
}

static bool is_watched(const struct state *state, uint32_t service) {
    return spec_has_public_url(&state->spec.services[service]) &&
           service_is_managed(&state->services[service]);
}

/* Returns the entry that holds the service's test of `public_url`, and creates the entry if
 * necessary. If the spec or the service's epoch, active region or outage has changed since the
 * entry was made, its result is discarded and any test under way is cancelled. */
static struct watched *follow_service(struct served_watch *watch, uint32_t index) {
    const struct service *service = &poller_state(&watch->poller)->services[index];
    struct watched *watched = watch->services[index];
    if (watched == NULL) {
        watched = watch->services[index] = allocate_zeroed(sizeof *watched);
        const struct spec_service *spec = &poller_state(&watch->poller)->spec.services[index];
        poller_row(&watch->poller, index)->of_spec.way.result =
            way_is_in_doubt(spec) ? WAY_NOT_YET : WAY_OFF;
    } else if (is_current(watched)) {
        return watched;
    } else {
        stop_round(watched);
    }
    *watched = (struct watched){.watch = watch, .service = index};
    readings_of(watched)->served = served_reading_begin(service);
    return watched;
}

/* Returns the service whose URL test has been due longest, or NULL if no test is due. */
static struct watched *find_due_service(struct served_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    uint64_t now_ms = poller_now_ms(&watch->poller);
    struct watched *due = NULL;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct watched *watched = is_watched(state, s) ? follow_service(watch, s) : NULL;
        if (watched != NULL && !is_in_round(watched) && watched->due_ms <= now_ms &&
            (due == NULL || watched->due_ms < due->due_ms)) {
            due = watched;
        }
    }
    return due;
}

static void begin_due_rounds(struct poller *poller) {
    struct served_watch *watch = (struct served_watch *)poller;
    struct watched *watched;
    poller_follow_spec(poller);
    while ((watched = find_due_service(watch)) != NULL && watch->round_count < ROUNDS_MAX) {
        watched->round = (struct round){.began_ms = poller_now_ms(poller)};
        bool looks_up = readings_of(watched)->way.result != WAY_OFF &&
                        watched->round.began_ms >= watched->way_due_ms;
        (looks_up ? look_up_host : go_the_way)(watched);
    }
}

static void forget_results(struct poller *poller) {
    struct served_watch *watch = (struct served_watch *)poller;
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        if (watch->services[s] != NULL) {
            stop_round(watch->services[s]);
            free(watch->services[s]);
            watch->services[s] = NULL;
        }
    }
}

static void close_watch(struct poller *poller) {
    forget_results(poller);
    url_client_close(&((struct served_watch *)poller)->client);
}

struct served_watch *served_watch_create(const struct poller_options *options,
                                         const struct url_client *client,
                                         const struct url_watch *regions,
                                         const struct name_watch *names) {
    static const struct poller_ops ops = {
        .poll = begin_due_rounds, .reset = forget_results, .close = close_watch};
    struct served_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->client = *client;
    watch->regions = regions;
    watch->names = names;
    return watch;
}

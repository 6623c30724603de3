/* Asks each name server for a rehearsal's TXT record until the server shows the change
 * (arrival.h). */
#include "arrival.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/text.h"

/* A name server that needs longer for a change is reported. The manual advises an SOA refresh of
 * 5 s for an own zone, and AWS says that Route 53 usually needs at most a minute. */
#define OWN_LATE_MS 10000
#define HOSTED_LATE_MS 120000
#define SILENCE_MAX 4 /* a server is given up after this many unanswered queries in a row */

static uint32_t server_count(const struct arrival *arrival) {
    return arrival->servers.count > 0 ? arrival->servers.count : 1;
}

static bool is_own(const struct arrival *arrival) {
    return arrival->driver->ops->zone->servers_may_differ;
}

static uint64_t late_ms(const struct arrival *arrival) {
    return is_own(arrival) ? OWN_LATE_MS : HOSTED_LATE_MS;
}

static uint64_t spent_ms(const struct arrival *arrival) {
    return clock_boottime_ms(arrival->clock) - arrival->changed_ms;
}

static bool is_awaited(const struct arrival_server *server) {
    return server->took_ms == 0 && server->silences < SILENCE_MAX;
}

static void on_text(void *context, const char *text, bool may_be_cached) {
    struct arrival_server *server = context;
    server->query = NULL;
    server->silences = text == NULL ? server->silences + 1 : 0;
    server->holds_zone |= text != NULL && text[0] != '\0' && !may_be_cached;
    if (text != NULL && text_equal(text, server->arrival->text)) {
        server->took_ms = spent_ms(server->arrival) + 1;
    }
}

static void ask_servers(struct arrival *arrival) {
    for (uint32_t i = 0; i < server_count(arrival); i++) {
        struct arrival_server *server = &arrival->asked[i];
        if (server->query == NULL && is_awaited(server)) {
            server->query = zone_query_text(
                arrival->driver, arrival->servers.count > 0 ? &arrival->servers.items[i] : NULL,
                arrival->zone.fence_name, on_text, server);
        }
    }
}

void arrival_cancel(struct arrival *arrival) {
    for (uint32_t i = 0; i < ZONE_SERVER_MAX; i++) {
        if (arrival->asked[i].query != NULL) {
            zone_text_query_cancel(arrival->asked[i].query);
        }
        arrival->asked[i] = (struct arrival_server){.arrival = arrival};
    }
    arrival->is_open = false;
}

void arrival_begin(struct arrival *arrival, struct driver *driver, const struct clock *clock,
                   const struct spec_zone *zone, const struct server_list *servers,
                   const char *text, uint64_t window_ms) {
    arrival_cancel(arrival);
    arrival->driver = driver;
    arrival->clock = clock;
    arrival->zone = *zone;
    arrival->servers = servers == NULL ? (struct server_list){.count = 0} : *servers;
    (void)TEXT_COPY(arrival->text, text);
    arrival->changed_ms = clock_boottime_ms(clock);
    arrival->window_ms = window_ms > late_ms(arrival) ? window_ms : late_ms(arrival);
    arrival->is_open = true;
    ask_servers(arrival);
}

/* Judges the change by what the servers have shown so far. A silent server adds no time, because
 * resolvers then ask another one. */
static struct arrival_result judge_change(const struct arrival *arrival) {
    struct arrival_result result = {.took_ms = 0};
    char text[ZONE_SERVER_TEXT_SIZE], time[DURATION_TEXT_SIZE];
    const char *remedy = is_own(arrival) ? "check that it gets NOTIFY, and may transfer the zone"
                                         : "check that it is one of the hosted zone's servers";
    for (uint32_t i = 0; i < server_count(arrival); i++) {
        const struct arrival_server *server = &arrival->asked[i];
        const char *name = arrival->servers.count == 0
                               ? "`inspect.name_server`"
                               : server_list_describe(&arrival->servers, i, text);
        bool is_optional = arrival->servers.items[i].is_optional;
        uint64_t took_ms =
            is_awaited(server) && server->silences == 0 ? UINT64_MAX : server->took_ms;
        if (took_ms == 0 && result.fault[0] == '\0' && !is_optional) {
            (void)snprintf(result.fault, sizeof result.fault,
                           "%s gives the leader no answer, so it isn't known to follow", name);
        } else if (took_ms > late_ms(arrival) && took_ms > result.took_ms) {
            bool lacks = took_ms == UINT64_MAX;
            (void)snprintf(result.fault, sizeof result.fault, "%s %s %s: %s", name,
                           lacks ? "still lacked a change after" : "showed a change only after",
                           duration_format(lacks ? spent_ms(arrival) : took_ms, time), remedy);
        }
        result.took_ms = took_ms > result.took_ms ? took_ms : result.took_ms;
    }
    return result;
}

/* Returns why the answers say nothing about this zone's name servers, or NULL. */
static const char *find_blindness(const struct arrival *arrival) {
    bool has_arrived = false;
    for (uint32_t i = 0; i < server_count(arrival); i++) {
        has_arrived |= arrival->asked[i].took_ms != 0;
    }
    if (spec_zone_is_view(&arrival->zone) && !has_arrived) {
        return "not timed, because the name servers show the leader another view";
    }
    return arrival->servers.count == 0 && !arrival->asked[0].holds_zone
               ? "not timed, because `inspect.name_server` may answer from a cache"
               : NULL;
}

static void report_worst(const struct arrival *arrival, const struct arrival_result *newest,
                         struct zone_rehearsal *finding) {
    const char *fault = newest->fault;
    char time[DURATION_TEXT_SIZE];
    finding->took_ms = newest->took_ms;
    for (uint32_t i = 0; i + 1 < ARRIVAL_KEPT; i++) {
        const struct arrival_result *older = &arrival->results[i];
        if (older->took_ms > finding->took_ms) {
            finding->took_ms = older->took_ms;
            fault = fault[0] == '\0' && older->took_ms > late_ms(arrival) ? older->fault : fault;
        }
    }
    finding->result = fault[0] == '\0' ? REHEARSAL_FOLLOWS : REHEARSAL_FAILS;
    (void)TEXT_COPY(finding->words, fault);
    if (fault[0] == '\0') {
        (void)TEXT_APPEND(finding->words, "a change reached %s within %s",
                          arrival->servers.count == 0 ? "`inspect.name_server`"
                                                      : "every name server",
                          duration_format((finding->took_ms + 999) / 1000 * 1000, time));
        /* One server's time says nothing about an own zone's other servers. */
        finding->took_ms = arrival->servers.count == 0 && is_own(arrival) ? 0 : finding->took_ms;
    }
}

void arrival_poll(struct arrival *arrival, struct zone_rehearsal *finding) {
    bool waits = false;
    for (uint32_t i = 0; i < server_count(arrival); i++) {
        const struct arrival_server *server = &arrival->asked[i];
        waits |=
            is_awaited(server) && !(arrival->servers.items[i].is_optional && server->silences > 0);
    }
    const char *blindness = find_blindness(arrival);
    bool is_late = spent_ms(arrival) > late_ms(arrival);
    bool is_over =
        !waits || spent_ms(arrival) > arrival->window_ms || (is_late && blindness != NULL);
    const struct arrival_result newest = judge_change(arrival);
    if (is_over && blindness != NULL) {
        finding->result = REHEARSAL_SKIPPED;
        finding->took_ms = 0;
        (void)TEXT_COPY(finding->words, blindness);
    } else if (is_over || is_late) {
        report_worst(arrival, &newest, finding);
    }
    if (!is_over) {
        ask_servers(arrival);
        return;
    }
    memmove(&arrival->results[1], &arrival->results[0], (ARRIVAL_KEPT - 1) * sizeof newest);
    arrival->results[0] = blindness == NULL ? newest : (struct arrival_result){.took_ms = 0};
    arrival_cancel(arrival);
}

/* Every node tests its routes to the receivers of pages and of messages (notify/receiver_test.h).
 */
#include "receiver_routes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "notify/receiver_test.h"
#include "executor/route.h"
#include "messages.h"
#include "receivers.h"

enum { OF_PAGERDUTY, OF_WEBHOOK, OF_NOTIFY, PLACE_COUNT = OF_NOTIFY + RECEIVER_MAX };

struct receiver_route {
    struct route route; /* id 0: there is no receiver in this place */
    struct noctuad *node;
    uint64_t tested_id; /* of the receiver that the running test is about */
    bool is_testing;
};

struct receiver_routes {
    struct http_client *http;
    struct receiver_route places[PLACE_COUNT];
    uint64_t spec_index; /* whose `notify` the places are of */
};

static void on_tested(void *context, const struct http_response *response) {
    struct receiver_route *place = context;
    const struct error *error = &response->error;
    place->is_testing = false;
    if (place->tested_id == place->route.id && error->code != ERROR_CANCELLED) {
        route_end_test(&place->route, error->code == ERROR_OK ? NULL : error->message,
                       clock_boottime_ms(place->node->clock), place->node->config.inspect.every_ms);
    }
}

/* Another receiver in the same place begins anew. address NULL: the place is empty. */
static void assign(struct receiver_route *place, enum route_kind kind, const char *name,
                   const char *address, uint64_t services) {
    uint64_t id = address == NULL ? 0 : route_id_add(route_id_add(ROUTE_ID_START, name), address);
    if (place->route.id != id) {
        place->route = (struct route){.id = id, .kind = kind, .region = NONE_INDEX};
        (void)TEXT_COPY(place->route.name, name);
    }
    place->route.services = services;
}

/* The services of whose failovers the receiver is told. */
static uint64_t services_of(const struct noctuad *node, const struct notify_receiver *receiver) {
    const struct state *state = replica_state(node->replica);
    uint64_t services = 0;
    for (uint32_t i = 0; i < node->messages->notify->service_count; i++) {
        const struct notify_service *own = &node->messages->notify->services[i];
        uint32_t service = state_find_service(state, own->name);
        if (service != NONE_INDEX && own->severity <= receiver->severity) {
            services |= UINT64_C(1) << service;
        }
    }
    return services;
}

static void assign_places(struct noctuad *node, struct receiver_routes *routes) {
    const struct node_config *config = &node->config;
    uint64_t spec_index = replica_state(node->replica)->spec_index;
    assign(&routes->places[OF_PAGERDUTY], ROUTE_PAGES, "alarm.pagerduty",
           text_equal(config->alarm.pagerduty, "none") ? NULL : config->alarm.pagerduty_url,
           UINT64_MAX);
    assign(&routes->places[OF_WEBHOOK], ROUTE_PAGES, "alarm.url",
           text_equal(config->alarm.url, "none") ? NULL : config->alarm.url, UINT64_MAX);
    if (routes->spec_index == spec_index || !node_read_notify(node)) {
        return;
    }
    routes->spec_index = spec_index;
    for (uint32_t i = 0; i < RECEIVER_MAX; i++) {
        const struct notify_receiver *receiver = &node->messages->notify->receivers[i];
        struct receiver_route *place = &routes->places[OF_NOTIFY + i];
        bool exists = i < node->messages->notify->receiver_count;
        char name[ROUTE_NAME_SIZE];
        (void)snprintf(name, sizeof name, "receiver %s", receiver->name);
        assign(place, ROUTE_MESSAGES, name, exists ? receiver_kind_text(receiver->kind) : NULL,
               exists ? services_of(node, receiver) : 0);
        place->route.due_ms = 0; /* its address may be another one */
    }
}

/* A secret that can't be read is in the report already (unread_secret), and leaves no URL. */
static void test_pages(struct noctuad *node, struct receiver_route *place, bool of_pagerduty) {
    static const struct http_response nothing_to_test = {.error.code = ERROR_OK};
    struct pager_receivers receivers;
    struct node_secret unread[NODE_SECRET_MAX];
    (void)node_read_receivers(&node->config, &receivers, unread);
    const char *url = !of_pagerduty                        ? receivers.webhook_url
                      : receivers.pagerduty_key[0] != '\0' ? receivers.pagerduty_url
                                                           : "";
    if (url[0] == '\0') {
        on_tested(place, &nothing_to_test);
    } else {
        receiver_test_url(node->receiver_routes->http, url, on_tested, place);
    }
    explicit_bzero(&receivers, sizeof receivers);
}

void node_test_receivers(struct noctuad *node) {
    struct receiver_routes *routes = node->receiver_routes;
    uint64_t now_ms = clock_boottime_ms(node->clock);
    assign_places(node, routes);
    for (uint32_t i = 0; i < PLACE_COUNT; i++) {
        struct receiver_route *place = &routes->places[i];
        if (place->route.id == 0 || place->is_testing || !route_is_due(&place->route, now_ms)) {
            continue;
        }
        place->is_testing = true;
        place->tested_id = place->route.id;
        route_begin_test(&place->route, now_ms);
        if (i < OF_NOTIFY) {
            test_pages(node, place, i == OF_PAGERDUTY);
        } else {
            receiver_test(routes->http, &node->messages->notify->receivers[i - OF_NOTIFY],
                          node->config.secrets, on_tested, place);
        }
    }
}

void node_report_receivers(struct noctuad *node, struct report *report) {
    struct receiver_routes *routes = node->receiver_routes;
    assign_places(node, routes);
    for (uint32_t i = 0; i < PLACE_COUNT; i++) {
        route_report_failure(&routes->places[i].route, clock_boottime_ms(node->clock), report);
    }
}

enum error_code node_watch_receivers(struct noctuad *node, struct error *error) {
    struct receiver_routes *routes = calloc(1, sizeof *routes);
    if (routes == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    for (uint32_t i = 0; i < PLACE_COUNT; i++) {
        routes->places[i].node = node;
    }
    node->receiver_routes = routes;
    return http_client_create(node->loop, node->clock, NULL, &routes->http, error);
}

void node_close_receivers(struct noctuad *node, void (*on_closed)(void *context), void *context) {
    http_client_close(node->receiver_routes->http, on_closed, context);
}

/* The poller that tests whether this node can reach the receivers of pages and of messages. A test
 * reads the receiver's secret and opens a connection, with TLS for https://. It sends no request,
 * so nobody is paged or messaged, and a wrong key shows only when an alarm is refused. The
 * results go into the node's report. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/state.h"
#include "notify/alarms.h"
#include "notify/messages.h"
#include "poller/reach_record.h"
#include "delivery.h"

/* The array `slots` begins with the receivers of alarms. The spec's receivers follow. */
enum { OF_NOTIFY = INCIDENT_RECEIVER_COUNT, SLOT_COUNT = OF_NOTIFY + RECEIVER_MAX };

struct receiver_slot {
    struct reach_record route; /* its id is 0 if this slot has no receiver */
    const struct poller *poller;
    uint64_t tested_id; /* the id of the receiver whose test is under way */
    bool is_testing;
};

struct receiver_reach {
    struct poller poller;
    struct messages *messages;
    struct http_client *http;
    struct receiver_slot slots[SLOT_COUNT];
};

static void on_receiver_tested(void *context, const struct http_response *response) {
    struct receiver_slot *slot = context;
    const struct error *error = &response->error;
    slot->is_testing = false;
    if (slot->tested_id == slot->route.id && error->code != ERROR_CANCELLED) {
        reach_end_test(&slot->route, error->code == ERROR_OK ? NULL : error->message,
                       poller_now_ms(slot->poller), slot->poller->options.every_ms);
    }
}

/* Puts a receiver into a slot, or empties the slot if `address` is NULL. If the slot held another
 * receiver, the results of its tests are forgotten. */
static void assign_slot(struct receiver_slot *slot, enum reach_kind kind, const char *name,
                        const char *address, uint64_t services) {
    uint64_t id = address == NULL ? 0 : reach_id_add(reach_id_add(REACH_ID_START, name), address);
    if (slot->route.id != id) {
        slot->route = (struct reach_record){.id = id, .kind = kind, .region = NONE_INDEX};
        (void)TEXT_COPY(slot->route.name, name);
    }
    slot->route.services = services;
}

/* Returns the services whose failovers the receiver is told of, as bits. */
static uint64_t services_of_receiver(const struct receiver_reach *routes,
                                     const struct notify_receiver *receiver) {
    const struct state *state = poller_state(&routes->poller);
    uint64_t services = 0;
    for (uint32_t i = 0; i < routes->messages->notify->service_count; i++) {
        const struct notify_service *own = &routes->messages->notify->services[i];
        uint32_t service = state_find_service(state, own->name);
        if (service != NONE_INDEX && own->severity <= receiver->severity) {
            services |= UINT64_C(1) << service;
        }
    }
    return services;
}

static void assign_slots(struct receiver_reach *routes) {
    const struct node_config *config = routes->messages->config;
    uint64_t spec_index = poller_state(&routes->poller)->spec_index;
    assign_slot(&routes->slots[INCIDENT_PAGERDUTY], ROUTE_PAGES, "alarm.pagerduty",
                text_equal(config->alarm.pagerduty, "none") ? NULL : config->alarm.pagerduty_url,
                UINT64_MAX);
    assign_slot(&routes->slots[INCIDENT_WEBHOOK], ROUTE_PAGES, "alarm.url",
                text_equal(config->alarm.url, "none") ? NULL : config->alarm.url, UINT64_MAX);
    assign_slot(&routes->slots[INCIDENT_CHAT], ROUTE_PAGES, "alarm.slack",
                text_equal(config->alarm.slack, "none") ? NULL : config->alarm.slack, UINT64_MAX);
    if (routes->poller.spec_index == spec_index || !messages_read_notify(routes->messages)) {
        return;
    }
    routes->poller.spec_index = spec_index;
    for (uint32_t i = 0; i < RECEIVER_MAX; i++) {
        const struct notify_receiver *receiver = &routes->messages->notify->receivers[i];
        struct receiver_slot *slot = &routes->slots[OF_NOTIFY + i];
        bool exists = i < routes->messages->notify->receiver_count;
        char name[REACH_NAME_SIZE];
        (void)snprintf(name, sizeof name, "receiver %s", receiver->name);
        assign_slot(slot, ROUTE_MESSAGES, name, exists ? receiver_kind_text(receiver->kind) : NULL,
                    exists ? services_of_receiver(routes, receiver) : 0);
        slot->route.due_ms = 0; /* the new spec may have changed its address */
    }
}

/* Opens a connection to the URL, and closes it again. `direct` means that no proxy is used. */
static void connect_to(struct receiver_reach *routes, struct receiver_slot *slot, const char *url,
                       bool direct) {
    const struct http_request request = {
        .method = "GET",
        .url = url,
        .timeout_ms = DELIVERY_TIMEOUT_MS,
        .connect_timeout_ms = DELIVERY_CONNECT_MS,
        .effect = true, /* asks for a new connection, as a page does */
        .direct = direct,
        .connect_only = true,
    };
    http_client_send(routes->http, &request, on_receiver_tested, slot);
}

/* Only TCP is tested to a mail server, so an http:// URL with the server's port is enough. */
static void connect_to_mail(struct receiver_reach *routes, struct receiver_slot *slot,
                            const char *server) {
    bool has_tls = text_starts_with(server, "smtps://");
    const char *host = server + strlen(has_tls ? "smtps://" : "smtp://");
    char url[URL_SIZE + 16];
    (void)snprintf(url, sizeof url, "http://%.*s", (int)strcspn(host, "/"), host);
    const char *port = strrchr(url, ':') + 1;
    if (port[0] == '\0' || port[strspn(port, "0123456789")] != '\0') {
        (void)TEXT_APPEND(url, ":%d", has_tls ? 465 : 25);
    }
    connect_to(routes, slot, url, true);
}

static void test_message_receiver(struct receiver_reach *routes, struct receiver_slot *slot,
                                  const struct notify_receiver *receiver) {
    const char *secrets = routes->messages->config->secrets;
    char secret[MESSENGER_SECRET_SIZE];
    struct error error = {0};
    if (messenger_read_secret(receiver, secrets, secret, &error) != ERROR_OK) {
        http_client_fail(routes->http, &error, on_receiver_tested, slot);
    } else if (receiver->kind == RECEIVER_EMAIL) {
        connect_to_mail(routes, slot, receiver->server);
    } else {
        connect_to(routes, slot, receiver->kind == RECEIVER_STATUSPAGE ? receiver->server : secret,
                   false);
    }
    explicit_bzero(secret, sizeof secret);
}

/* Tests the reach to a receiver of alarms. If the secret can't be read, there is no URL and
 * the test counts as passed, because the report already names that secret (unread_secret). */
static void test_alarm_receiver(struct receiver_reach *routes, struct receiver_slot *slot,
                                enum incident_receiver receiver) {
    static const struct http_response nothing_to_test = {.error.code = ERROR_OK};
    struct pager_receivers receivers;
    struct unread_secret unread[ALARM_SECRET_MAX];
    (void)alarm_receivers_read(routes->messages->config, &receivers, unread);
    const char *url = pager_address_of(&receivers, receiver);
    if (url[0] == '\0') {
        on_receiver_tested(slot, &nothing_to_test);
    } else {
        connect_to(routes, slot, url, false);
    }
    explicit_bzero(&receivers, sizeof receivers);
}

static void test_due_receivers(struct poller *poller) {
    struct receiver_reach *routes = (struct receiver_reach *)poller;
    uint64_t now_ms = poller_now_ms(&routes->poller);
    assign_slots(routes);
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        struct receiver_slot *slot = &routes->slots[i];
        if (slot->route.id == 0 || slot->is_testing || !reach_test_is_due(&slot->route, now_ms)) {
            continue;
        }
        slot->is_testing = true;
        slot->tested_id = slot->route.id;
        reach_begin_test(&slot->route, now_ms);
        if (i < OF_NOTIFY) {
            test_alarm_receiver(routes, slot, (enum incident_receiver)i);
        } else {
            test_message_receiver(routes, slot,
                                  &routes->messages->notify->receivers[i - OF_NOTIFY]);
        }
    }
}

/* The tests can't see a refusal, so the pager's last refusal gets an entry of its own. */
static void report_refusal(const struct reach_record *route, const struct pager_refusal *refusal,
                           uint64_t now_ms, struct report *report) {
    if (refusal != NULL && route->id != 0) {
        struct reach_record refused = *route;
        refused.id = reach_id_add(route->id, REACH_REFUSED);
        refused.is_reported = true;
        refused.failing_since_ms = refused.failed_ms = refusal->at_ms;
        (void)snprintf(refused.cause, sizeof refused.cause, REACH_REFUSED "%s", refusal->words);
        reach_report_failure(&refused, now_ms, report);
    }
}

void receiver_reach_add_to_report(struct receiver_reach *routes, const struct pager *pager,
                                  struct report *report) {
    assign_slots(routes);
    for (enum incident_receiver r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        report_refusal(&routes->slots[r].route, pager_last_refusal(pager, r),
                       poller_now_ms(&routes->poller), report);
    }
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        reach_report_failure(&routes->slots[i].route, poller_now_ms(&routes->poller), report);
    }
}

/* Nothing needs to wait for the client, because the loop runs until it has closed. */
static void close_client(struct poller *poller) {
    http_client_close(((struct receiver_reach *)poller)->http, NULL, NULL);
}

struct receiver_reach *receiver_reach_create(const struct poller_options *options,
                                             struct messages *messages) {
    static const struct poller_ops ops = {.poll = test_due_receivers, .close = close_client};
    struct receiver_reach *routes = poller_create(sizeof *routes, &ops, options);
    routes->messages = messages;
    routes->http = http_client_create(options->loop, options->clock, NULL);
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        routes->slots[i].poller = &routes->poller;
    }
    return routes;
}

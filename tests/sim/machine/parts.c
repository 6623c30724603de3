#include "parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "endpoints/endpoints.h"
#include "base/log.h"
#include "base/text.h"
#include "endpoints_private.h"
#include "main/node.h"
#include "world.h"

struct operator_server {
    struct sim_api api; /* first */
};

static struct sim_api *own_api(struct sim_node *node) {
    if (node->api == NULL) {
        node->api = calloc(1, sizeof *node->api);
        if (node->api == NULL) {
            abort();
        }
        node->api->node = node;
    }
    return node->api;
}

static void free_endpoints(struct http_endpoints *endpoints) {
    if (endpoints != NULL) {
        view_release(atomic_exchange(&endpoints->next_view, NULL));
        view_release(endpoints->view);
        free(endpoints);
    }
}

void parts_forget(struct sim_node *node) {
    free_endpoints(node->api == NULL ? NULL : node->api->endpoints);
    free(node->api);
    node->api = NULL;
}

/* --- operators/server.h --- */

enum error_code operator_server_create(const struct operator_server_options *options,
                                       struct operator_server **ret_server, struct error *error) {
    struct sim_api *api = own_api(sim_current());
    (void)error;
    api->calls = options->calls;
    *ret_server = (struct operator_server *)api;
    return ERROR_OK;
}

uint16_t operator_server_port(const struct operator_server *server) {
    (void)server;
    return 7601;
}

uint32_t operator_server_request_count(const struct operator_server *server) {
    (void)server;
    return 0;
}

void operator_server_on_applied(struct operator_server *server) {
    world_on_applied(server->api.node);
}

/* Nodes pass nothing on: requests are made where the leader is. */
void operator_server_on_passed(struct operator_server *server, uint64_t from, bool answer,
                               const uint8_t *bytes, size_t size_bytes) {
    (void)server, (void)from, (void)answer, (void)bytes, (void)size_bytes;
    abort();
}

/* No browser opens a page. */
void operator_server_ask_for_page(struct operator_server *server, uint64_t leader_id,
                                  const char *service) {
    (void)server, (void)leader_id, (void)service;
    abort();
}

void operator_server_on_link_lost(struct operator_server *server, uint64_t id) {
    (void)server, (void)id;
}

static void call_closed(void *context) {
    struct {
        void (*closed)(void *);
        void *context;
    } *call = context;
    call->closed(call->context);
    free(call);
}

/* From the loop, later. */
static void close_later(void (*closed)(void *context), void *context) {
    struct {
        void (*closed)(void *);
        void *context;
    } *call = malloc(sizeof *call);
    if (call == NULL) {
        abort();
    }
    call->closed = closed;
    call->context = context;
    if (closed != NULL) {
        sim_at_node(sim_current(), sim_now(sim_of(sim_current())), call_closed, call, true);
    } else {
        free(call);
    }
}

/* Nobody gets an answer any more. */
static void no_facts(void *context, struct facts *ret) {
    static const struct state nothing;
    (void)context;
    memset(ret, 0, sizeof *ret);
    ret->state = &nothing;
}

void operator_server_close(struct operator_server *server, void (*closed)(void *context),
                           void *context) {
    server->api.calls.facts = no_facts;
    close_later(closed, context);
}

/* --- endpoints/endpoints.h, but for what scene.c has --- */

enum error_code http_endpoints_create(const struct http_endpoints_options *options,
                                      struct http_endpoints **ret_endpoints, struct error *error) {
    struct http_endpoints *endpoints = calloc(1, sizeof *endpoints);
    if (endpoints == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    endpoints->clock = *options->clock;
    endpoints->lease_polled = options->lease_polled;
    own_api(sim_current())->endpoints = endpoints;
    *ret_endpoints = endpoints;
    return ERROR_OK;
}

uint16_t http_endpoints_port(const struct http_endpoints *endpoints) {
    (void)endpoints;
    return 7602;
}

/* Comes right behind a new view. */
void http_endpoints_publish_events(struct http_endpoints *endpoints, const struct state *state) {
    (void)endpoints;
    (void)state;
    world_on_published(sim_current());
}

void http_endpoints_destroy(struct http_endpoints *endpoints) {
    own_api(sim_current())->endpoints = NULL;
    free_endpoints(endpoints);
}

const struct view *parts_view(const struct sim_node *node) {
    const struct http_endpoints *endpoints = node->api == NULL ? NULL : node->api->endpoints;
    const struct view *next = endpoints == NULL ? NULL : atomic_load(&endpoints->next_view);
    return next == NULL && endpoints != NULL ? endpoints->view : next;
}

bool parts_ask(struct sim_node *node, bool is_public, const struct http_request *request,
               struct http_answer *ret) {
    if (!node->alive || node->stalled || node->api == NULL || node->api->endpoints == NULL) {
        return false;
    }
    struct http_scene scene = http_endpoints_scene(node->api->endpoints, is_public);
    http_endpoints_answer(node->api->endpoints, &scene, request, ret);
    if (ret->lease_ask_ms > 0) { /* its loop may have been woken */
        sim_at_node(node, sim_now(node->sim), NULL, NULL, false);
    }
    return true;
}

/* --- notify/messages.h: nobody is told --- */

void messages_open(struct messages *messages, uv_loop_t *loop) {
    (void)messages, (void)loop;
}

void messages_close(struct messages *messages, void (*on_closed)(void *context), void *context) {
    (void)messages;
    close_later(on_closed, context);
}

void messages_send_due(struct messages *messages, bool leads) {
    (void)messages, (void)leads;
}

bool messages_send_test(struct messages *messages, const char *service,
                        messages_answered_cb callback, void *context) {
    (void)messages, (void)service, (void)callback, (void)context;
    return false;
}

/* --- main's shutdown_deadline.c and reload.c, and notify's last_word.c --- */

void shutdown_set_deadline(void) {
}

void last_word_spawn(const struct node_config *config, const char *config_path, const char *why) {
    struct sim_node *self = sim_current();
    (void)config, (void)config_path;
    (void)snprintf(self->failure, sizeof self->failure, "%s", why);
}

/* What main ends with when its replica has failed. */
void _exit(int status) {
    struct sim_node *self = sim_current();
    (void)status;
    if (self == NULL) {
        abort();
    }
    node_kill(self, self->failure);
    abort();
}

enum error_code node_load_identity(const struct node_config *config,
                                   struct tls_identity **ret_identity, struct error *error) {
    (void)config;
    (void)error;
    *ret_identity = NULL;
    return ERROR_OK;
}

void node_on_reload_signal(uv_signal_t *signal, int number) {
    (void)signal;
    (void)number;
}

void tls_identity_unref(struct tls_identity *identity) {
    (void)identity;
}

const char *tls_identity_expiring(const struct tls_identity *identity) {
    (void)identity;
    return "certificate";
}

int64_t tls_identity_days_left(const struct tls_identity *identity, uint64_t wall_ms) {
    (void)identity;
    (void)wall_ms;
    return 100;
}

/* --- base/log.h --- */

static const char *const event_names[] = {
#define X(name, level, doc) #name,
#include "base/log_events.def"
#undef X
};

void log_configure(enum log_level level, enum log_format format, const char *node) {
    (void)level;
    (void)format;
    (void)node;
}

uint64_t log_dropped_count(void) {
    return 0;
}

void log_flush(void) {
}

void log_write(enum log_event event, const struct log_field *fields, size_t field_count) {
    const struct sim_node *node = sim_current();
    char line[1024];
    size_t used = 0;
    /* A node would go on with a log that only grows. */
    if (node != NULL && event == LOG_SNAPSHOT_FAILED) {
        sim_broken(node->sim, "every state fits into a snapshot (19)", "%s", fields[1].text);
    }
    if (node == NULL || !world_tells(node->sim)) {
        return;
    }
    line[0] = '\0';
    for (size_t i = 0; i < field_count && used < sizeof line; i++) {
        const struct log_field *field = &fields[i];
        char number[32];
        (void)snprintf(number, sizeof number, "%lld", (long long)field->u64);
        const char *text = field->type == LOG_FIELD_TEXT   ? field->text
                           : field->type == LOG_FIELD_BOOL ? (field->boolean ? "true" : "false")
                                                           : number;
        int length = snprintf(line + used, sizeof line - used, " %s=%s", field->key,
                              text == NULL ? "" : text);
        used += length > 0 ? (size_t)length : 0;
    }
    sim_say(node->sim, node->name, "%s%s", event_names[event], line);
}

/* http/client.h and aws/http.h, defined here instead: requests go to the simulated DNS
 * provider (target.h), to the cluster of a region (clusters.h), whose address needs no login, or to
 * where users go (runbooks.h) or to the receiver of pages (pages.h). */
#include "aws/http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "access.h"
#include "base/allocate.h"
#include "base/text.h"
#include "node.h"
#include "outside/clusters.h"
#include "outside/target.h"
#include "world.h"

struct call {
    struct call *next;
    struct http_client *http;
    http_response_cb on_response;
    void *context;
    struct error error; /* of one that can't be made */
};

struct http_client {
    struct sim_node *node;
    struct call *calls; /* not answered yet */
    bool closing;
    void (*closed)(void *context);
    void *closed_context;
};

struct http_client *http_client_create(uv_loop_t *loop, const struct clock *clock,
                                       const char *ca_file) {
    struct http_client *http = allocate_zeroed(sizeof *http);
    (void)loop;
    (void)clock;
    (void)ca_file;
    http->node = sim_current();
    return http;
}

static void end_if_closed(struct http_client *http) {
    if (http->closing && http->calls == NULL && http->closed != NULL) {
        void (*closed)(void *) = http->closed;
        http->closed = NULL;
        closed(http->closed_context);
    }
}

static void on_closing(void *context) {
    end_if_closed(context);
}

static void on_reply(void *context, const struct sim_reply *reply) {
    struct call *call = context;
    struct http_client *http = call->http;
    struct http_response response = {.error = reply->error,
                                     .sent = reply->sent,
                                     .status = reply->status,
                                     .body = reply->body,
                                     .body_size_bytes = reply->body_bytes};
    if (reply->etag != NULL) {
        (void)TEXT_COPY(response.etag, reply->etag);
    }
    struct call **at = &http->calls;
    while (*at != call) {
        at = &(*at)->next;
    }
    *at = call->next;
    if (http->closing) {
        error_fill(&response.error, ERROR_CANCELLED, "cancelled");
    }
    call->on_response(call->context, &response);
    free(call);
    end_if_closed(http);
}

static struct call *add_call(struct http_client *http, http_response_cb on_response,
                             void *context) {
    struct call *call = malloc(sizeof *call);
    if (call == NULL) {
        abort();
    }
    *call = (struct call){
        .next = http->calls, .http = http, .on_response = on_response, .context = context};
    http->calls = call;
    return call;
}

void http_client_send(struct http_client *http, const struct http_request *request,
                      http_response_cb on_response, void *context) {
    struct sim *sim = http->node->sim;
    struct call *call = add_call(http, on_response, context);
    struct sim_request sent = {.method = request->method,
                               .url = request->url,
                               .body = request->body,
                               .headers = request->headers,
                               .body_bytes = request->body_size_bytes,
                               .effect = request->effect};
    if (text_starts_with(request->url, PAGES_URL)) {
        /* A real request leaves in a later turn of the loop, after the node has noted it. */
        pages_send(sim->pages, http->node, &sent, on_reply, call);
        return;
    }
    sim_crash_point();
    if (text_starts_with(request->url, CLUSTER_URL)) {
        uint64_t deadline_ms = request->deadline_boottime_ms;
        bool late = deadline_ms != 0 && clock_boottime_ms(&http->node->clock) >= deadline_ms;
        clusters_send(sim->clusters, http->node, &sent, late, on_reply, call);
    } else if (text_starts_with(request->url, RUNBOOK_URL)) {
        runbooks_send(sim->runbooks, http->node, &sent, on_reply, call);
    } else {
        target_send(world_target(sim), http->node, &sent, on_reply, call);
    }
    sim_crash_point();
}

static void on_failed(void *context) {
    struct call *call = context;
    struct sim_reply reply = {.error = call->error, .body = ""};
    on_reply(call, &reply);
}

void http_client_fail(struct http_client *http, const struct error *error,
                      http_response_cb on_response, void *context) {
    struct call *call = add_call(http, on_response, context);
    call->error = *error;
    sim_at_node(http->node, sim_now(http->node->sim), on_failed, call, false);
}

void http_client_close(struct http_client *http, void (*on_closed)(void *context), void *context) {
    http->closing = true;
    http->closed = on_closed;
    http->closed_context = context;
    /* No module may count on the order in which the others close. */
    uint64_t delay_us = http->node->sim->options.staging == STAGING_STOPS ? SIM_SECOND : 0;
    sim_at_node(http->node, sim_now(http->node->sim) + delay_us, on_closing, http, false);
}

/* --- aws/http.h: nothing is signed --- */

struct aws_http *aws_http_create(uv_loop_t *loop, const struct clock *clock) {
    return (struct aws_http *)http_client_create(loop, clock, NULL);
}

void aws_http_share_clock(struct aws_http *http, struct aws_http *owner) {
    (void)http;
    (void)owner;
}

uint64_t aws_http_wall_ms(const struct aws_http *http) {
    return clock_wall_ms(&((const struct http_client *)http)->node->clock);
}

void aws_http_send(struct aws_http *http, const struct aws_request *request,
                   http_response_cb on_response, void *context) {
    http_client_send((struct http_client *)http, &request->http, on_response, context);
}

void aws_http_close(struct aws_http *http, void (*on_closed)(void *context), void *context) {
    http_client_close((struct http_client *)http, on_closed, context);
}

/* --- access.h, of the driver of Kubernetes --- */

struct kubernetes_access {
    struct sim_node *node;
};

enum error_code kubernetes_access_create(const struct capacity_options *options,
                                         struct kubernetes_access **ret_access,
                                         struct error *error) {
    struct kubernetes_access *access = calloc(1, sizeof *access);
    (void)options;
    if (access == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    access->node = sim_current();
    *ret_access = access;
    return ERROR_OK;
}

void kubernetes_access_get(struct kubernetes_access *access,
                           const struct kubernetes_location *place, bool refused,
                           kubernetes_connection_cb on_connection, void *context) {
    struct kubernetes_connection connection = {.authorization = NULL};
    (void)access;
    (void)refused;
    (void)snprintf(connection.server, sizeof connection.server, CLUSTER_URL "%s", place->region);
    on_connection(context, NULL, &connection);
}

void kubernetes_access_close(struct kubernetes_access *access, void (*on_closed)(void *context),
                             void *context) {
    sim_at_node(access->node, sim_now(access->node->sim), on_closed, context, false);
    free(access);
}

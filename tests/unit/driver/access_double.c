#include "access_double.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

struct access_double access_double;

struct kubernetes_access {
    uv_timer_t timer;
    kubernetes_connection_cb waiting;
    void *waiting_context;
    void (*on_closed)(void *context);
    void *context;
};

enum error_code kubernetes_access_create(const struct capacity_options *options,
                                         struct kubernetes_access **ret_access,
                                         struct error *error) {
    (void)error;
    *ret_access = calloc(1, sizeof **ret_access);
    assert(*ret_access != NULL);
    (void)uv_timer_init(options->loop, &(*ret_access)->timer);
    (*ret_access)->timer.data = *ret_access;
    return ERROR_OK;
}

void kubernetes_access_get(struct kubernetes_access *access,
                           const struct kubernetes_location *place, bool refused,
                           kubernetes_connection_cb on_connection, void *context) {
    char authorization[64];
    struct kubernetes_connection connection = {.authorization = authorization,
                                               .namespace = access_double.namespace};
    access_double.asked++;
    access_double.refused += refused;
    access_double.place = *place;
    if (access_double.is_silent) {
        access->waiting = on_connection;
        access->waiting_context = context;
        return;
    }
    if (access_double.error.code != ERROR_OK) {
        on_connection(context, &access_double.error, NULL);
        return;
    }
    (void)snprintf(connection.server, sizeof connection.server, "%s", access_double.server);
    (void)snprintf(authorization, sizeof authorization, "Authorization: Bearer token-%u",
                   access_double.refused);
    on_connection(context, NULL, &connection);
}

static void on_timer_closed(uv_handle_t *handle) {
    struct kubernetes_access *access = handle->data;
    void (*on_closed)(void *) = access->on_closed;
    void *context = access->context;
    free(access);
    on_closed(context);
}

void kubernetes_access_close(struct kubernetes_access *access, void (*on_closed)(void *context),
                             void *context) {
    const struct error cancelled = ERROR_OF(ERROR_CANCELLED, "cancelled");
    access->on_closed = on_closed;
    access->context = context;
    if (access->waiting != NULL) {
        access->waiting(access->waiting_context, &cancelled, NULL);
    }
    uv_close((uv_handle_t *)&access->timer, on_timer_closed);
}

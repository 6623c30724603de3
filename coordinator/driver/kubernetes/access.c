/* Chooses the way to log in to a cluster (access.h): a kubeconfig or the pod's own service account
 * (login.c), or EKS (eks.c). It owns the caches of EKS clusters and of `exec` plugins. */
#include "access.h"

#include <assert.h>
#include <stdlib.h>

#include "base/text.h"
#include "eks.h"
#include "login.h"

struct kubernetes_access {
    char secrets[256];
    struct eks *eks;
    struct exec_plugins *plugins;
    bool closing;
    void (*on_closed)(void *context);
    void *close_context;
};

void kubernetes_access_get(struct kubernetes_access *access,
                           const struct kubernetes_location *place, bool refused,
                           kubernetes_connection_cb on_connection, void *context) {
    assert(on_connection != NULL);
    if (access->closing) {
        struct error cancelled;
        error_set(&cancelled, ERROR_CANCELLED, "cancelled");
        on_connection(context, &cancelled, NULL);
    } else if (place->cluster[0] == '\0') {
        kubeconfig_login(access->plugins, access->secrets, place, refused, on_connection, context);
    } else if (text_equal(place->cluster, "in-cluster")) {
        in_cluster_login(IN_CLUSTER_DIRECTORY, on_connection, context);
    } else {
        eks_get(access->eks, place, refused, on_connection, context);
    }
}

enum error_code kubernetes_access_create(const struct capacity_options *options,
                                         struct kubernetes_access **ret_access,
                                         struct error *error) {
    struct kubernetes_access *access = calloc(1, sizeof *access);
    if (access == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    enum error_code code =
        TEXT_COPY(access->secrets, options->secrets)
            ? eks_create(options, &access->eks, error)
            : error_set(error, ERROR_LIMIT, "too long a path of the secrets directory");
    if (code != ERROR_OK) {
        free(access);
        return code;
    }
    access->plugins = exec_plugins_create(options->loop, options->clock);
    *ret_access = access;
    return ERROR_OK;
}

static void on_eks_closed(void *context) {
    struct kubernetes_access *access = context;
    void (*on_closed)(void *) = access->on_closed;
    void *close_context = access->close_context;
    free(access);
    on_closed(close_context);
}

static void on_plugins_closed(void *context) {
    struct kubernetes_access *access = context;
    eks_close(access->eks, on_eks_closed, access);
}

void kubernetes_access_close(struct kubernetes_access *access, void (*on_closed)(void *context),
                             void *context) {
    assert(!access->closing);
    access->closing = true;
    access->on_closed = on_closed;
    access->close_context = context;
    exec_plugins_close(access->plugins, on_plugins_closed, access);
}

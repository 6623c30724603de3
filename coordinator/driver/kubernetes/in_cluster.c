#include "in_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kubeconfig_login.h"

static enum error_code find_server(char *server, size_t server_size, struct error *error) {
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");
    if (host == NULL || host[0] == '\0' || port == NULL || port[0] == '\0') {
        return error_set(error, ERROR_NOT_FOUND,
                         "this node runs in no Kubernetes cluster (KUBERNETES_SERVICE_HOST and "
                         "_PORT aren't set): name a kubeconfig");
    }
    bool is_v6 = strchr(host, ':') != NULL && host[0] != '[';
    if (snprintf(server, server_size, "https://%s%s%s:%s", is_v6 ? "[" : "", host, is_v6 ? "]" : "",
                 port) >= (int)server_size) {
        return error_set(error, ERROR_LIMIT, "KUBERNETES_SERVICE_HOST is too long");
    }
    return http_check_url(server, false, error) == ERROR_OK
               ? ERROR_OK
               : error_prefix(error, "KUBERNETES_SERVICE_HOST");
}

void in_cluster_login(const char *directory, kubernetes_connection_cb on_connection,
                      void *context) {
    struct kubernetes_connection connection = {.authorization = NULL};
    struct buffer authorization, ca;
    struct error error;
    char path[512];
    buffer_init(&authorization, 0);
    buffer_init(&ca, 0);
    enum error_code code = find_server(connection.server, sizeof connection.server, &error);
    if (code == ERROR_OK) {
        (void)snprintf(path, sizeof path, "%s/token", directory);
        code = login_append_token(path, &authorization, &error);
    }
    if (code == ERROR_OK) {
        (void)snprintf(path, sizeof path, "%s/ca.crt", directory);
        code = login_append_pem(path, &ca, &error);
    }
    connection.authorization = authorization.data;
    connection.tls.ca = ca.data;
    on_connection(context, code == ERROR_OK ? NULL : &error, code == ERROR_OK ? &connection : NULL);
    buffer_forget(&authorization);
    buffer_finish(&ca);
}

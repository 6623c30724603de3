/* Finds a cluster's address and credentials (access.h). They come from one of three sources:
 * - EKS, which eks.c handles.
 * - A kubeconfig in the secrets directory, and the files that it names. kubeconfig.c parses the
 *   kubeconfig, and exec_plugin.c runs its credential plugin.
 * - The service account of the pod in which this node runs.
 *
 * The files are read again for each call, because tokens are rotated, and an operator's change
 * should take effect at once. */
#include "access.h"

#include <assert.h>
#include <openssl/bio.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/text.h"
#include "base/allocate.h"
#include "config/secret.h"
#include "net/pem.h"
#include "exec_plugin.h"

#define TOKEN_MAX_BYTES ((size_t)32 * 1024)
#define PATH_SIZE 1024

struct kubernetes_access {
    char secrets[256];
    struct eks *eks;
    struct exec_plugins *plugins;
    bool closing;
    void (*on_closed)(void *context);
    void *close_context;
};

struct login {
    struct kubeconfig config;
    const char *directory; /* the directory that contains the kubeconfig */
    /* `ca`, `certificate` and `key` are in PEM format. `authorization` is a whole HTTP header line.
     * Each of the four may be empty. */
    struct buffer ca, certificate, key, authorization;
    kubernetes_connection_cb on_connection;
    void *context;
};

/* Calls the callback, and then wipes the secrets and frees `login`. */
static void login_end(struct login *login, const struct error *error) {
    static const struct error no_memory =
        ERROR_OF(ERROR_NO_MEMORY, "no memory for a kubeconfig's credentials");
    if (error == NULL && (login->ca.failed || login->certificate.failed || login->key.failed ||
                          login->authorization.failed)) {
        error = &no_memory;
    }
    struct kubernetes_connection connection = {
        .authorization = login->authorization.data,
        .namespace = login->config.namespace,
        .tls = {.ca = login->ca.data,
                .certificate = login->certificate.data,
                .key = login->key.data,
                .server_name = login->config.server_name,
                .proxy = login->config.proxy,
                .insecure = login->config.insecure},
    };
    (void)TEXT_COPY(connection.server, login->config.server);
    login->on_connection(login->context, error, error == NULL ? &connection : NULL);
    buffer_forget(&login->ca);
    buffer_forget(&login->certificate);
    buffer_forget(&login->key);
    buffer_forget(&login->authorization);
    kubeconfig_finish(&login->config);
    free(login);
}

/* --- files ---------------------------------------------------------------------------------- */

static enum error_code login_append_pem(const char *path, struct buffer *pem, struct error *error) {
    BIO *bio = NULL;
    char *text = NULL;
    enum error_code code = pem_open(path, &bio, error);
    if (code != ERROR_OK) {
        return code;
    }
    long size_bytes = BIO_get_mem_data(bio, &text);
    if (!buffer_append(pem, text, (size_t)size_bytes)) {
        code = error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
    }
    BIO_free(bio);
    return code;
}

static enum error_code login_append_token(const char *path, struct buffer *authorization,
                                          struct error *error) {
    char *text = NULL;
    size_t size_bytes = 0;
    enum error_code code = file_read_text(path, TOKEN_MAX_BYTES, &text, &size_bytes, error);
    if (code != ERROR_OK) {
        return code;
    }
    const char *token = text + strspn(text, " \t\n");
    size_t length = strcspn(token, " \t\n");
    if (length == 0 || token[length + strspn(token + length, " \t\n")] != '\0') {
        code = error_set(error, ERROR_INVALID, "%s holds no token: one line without blanks", path);
    } else if (!buffer_append_format(authorization, "Authorization: Bearer %.*s", (int)length,
                                     token)) {
        code = error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
    }
    file_forget(text, size_bytes);
    return code;
}

/* Writes the path of the file `name` to `path`. A relative name starts at the kubeconfig's
 * directory. */
static enum error_code find_path(const struct login *login, const char *name, char path[PATH_SIZE],
                                 struct error *error) {
    int length = snprintf(path, PATH_SIZE, "%s%s%s", name[0] == '/' ? "" : login->directory,
                          name[0] == '/' ? "" : "/", name);
    return length < PATH_SIZE ? ERROR_OK
                              : error_set(error, ERROR_LIMIT, "%.100s: too long a path", name);
}

/* Reads a certificate or key. Data in the kubeconfig itself takes precedence over a file. */
static enum error_code read_pem(const struct login *login, const char *key, const char *data,
                                const char *file, struct buffer *pem, struct error *error) {
    char path[PATH_SIZE];
    if (data != NULL) {
        return base64_decode(data, pem) && strstr(pem->data, "-----BEGIN") != NULL
                   ? ERROR_OK
                   : error_set(
                         error, ERROR_INVALID,
                         "`%s-data` is no PEM in base64: copy it again, or name a file as `%s`",
                         key, key);
    }
    if (file == NULL) {
        return ERROR_OK;
    }
    enum error_code code = find_path(login, file, path, error);
    return code == ERROR_OK ? login_append_pem(path, pem, error) : code;
}

/* --- credentials --------------------------------------------------------------------------- */

static enum error_code read_authorization(struct login *login, struct error *error) {
    const struct kubeconfig *config = &login->config;
    char path[PATH_SIZE];
    enum error_code code = ERROR_OK;
    /* The token file is preferred to `token`, because the file may hold a newer token. */
    if (config->token_file != NULL) {
        code = find_path(login, config->token_file, path, error);
        code = code == ERROR_OK ? login_append_token(path, &login->authorization, error) : code;
    }
    if (config->token != NULL && login->authorization.size_bytes == 0) {
        buffer_append_format(&login->authorization, "Authorization: Bearer %s", config->token);
        code = ERROR_OK;
    } else if (config->username != NULL) {
        struct buffer pair = {0};
        buffer_append_format(&pair, "%s:%s", config->username,
                             config->password == NULL ? "" : config->password);
        buffer_append_text(&login->authorization, "Authorization: Basic ");
        login->authorization.failed |=
            pair.failed || !base64_encode(pair.data, BASE64_PLAIN, &login->authorization);
        buffer_forget(&pair);
    }
    return code;
}

static void on_credential(void *context, const struct error *error,
                          const struct exec_credential *credential) {
    struct login *login = context;
    if (error == NULL && credential->token != NULL) {
        buffer_append_format(&login->authorization, "Authorization: Bearer %s", credential->token);
    }
    if (error == NULL && credential->certificate != NULL) {
        buffer_append_text(&login->certificate, credential->certificate);
        buffer_append_text(&login->key, credential->key);
    }
    login_end(login, error);
}

static enum error_code read_config(struct login *login, const char *path, const char *context,
                                   struct error *error) {
    char *text = NULL;
    size_t size_bytes = 0;
    enum error_code code = file_read(path, KUBECONFIG_SIZE_MAX, &text, &size_bytes, error);
    if (code == ERROR_LIMIT) {
        return error_set(error, code,
                         "%s is larger than 1 MiB: write what is needed of it with kubectl config "
                         "view --raw --minify --flatten",
                         path);
    }
    if (code == ERROR_OK) {
        code = kubeconfig_read(text, size_bytes, path, context, &login->config, error);
        file_forget(text, size_bytes);
    }
    return code;
}

static enum error_code read_files(struct login *login, struct error *error) {
    const struct kubeconfig *config = &login->config;
    enum error_code code = read_pem(login, "certificate-authority", config->ca_data,
                                    config->ca_file, &login->ca, error);
    if (code == ERROR_OK) {
        code = read_pem(login, "client-certificate", config->certificate_data,
                        config->certificate_file, &login->certificate, error);
    }
    if (code == ERROR_OK) {
        code =
            read_pem(login, "client-key", config->key_data, config->key_file, &login->key, error);
    }
    return code == ERROR_OK ? read_authorization(login, error) : code;
}

static void kubeconfig_login(const struct kubernetes_access *access,
                             const struct kubernetes_location *location, bool refused,
                             kubernetes_connection_cb on_connection, void *context) {
    struct login *login = allocate_zeroed(sizeof *login);
    struct secret_reference reference = {.name = ""};
    char path[PATH_SIZE];
    struct error error;
    *login = (struct login){
        .directory = access->secrets, .on_connection = on_connection, .context = context};
    enum error_code code = secret_reference_parse(location->kubeconfig, &reference, &error);
    if (code == ERROR_OK && reference.kind != SECRET_FILE) {
        code = error_set(&error, ERROR_INVALID, "a kubeconfig is a file: write file:NAME");
    }
    code = code == ERROR_OK ? find_path(login, reference.name, path, &error) : code;
    code = code == ERROR_OK ? read_config(login, path, location->context, &error) : code;
    if (code == ERROR_OK) {
        code = read_files(login, &error);
        if (code != ERROR_OK) {
            error_add_prefix(&error, "kubeconfig %-s", reference.name);
        }
    }
    /* As in kubectl, credentials in the kubeconfig take precedence over its `exec` program. */
    if (code != ERROR_OK || login->config.exec.command == NULL ||
        login->authorization.size_bytes > 0 || login->certificate.size_bytes > 0) {
        login_end(login, code == ERROR_OK ? NULL : &error);
        return;
    }
    exec_plugins_get(access->plugins, &login->config, login->ca.data, login->directory, refused,
                     on_credential, login);
}

/* --- from within a pod ---
 * Source: Kubernetes, "Accessing the API from within a Pod"; client-go, rest/config.go. */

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
    struct login *login = allocate_zeroed(sizeof *login);
    struct error error;
    char path[512];
    *login = (struct login){.on_connection = on_connection, .context = context};
    enum error_code code = find_server(login->config.server, sizeof login->config.server, &error);
    if (code == ERROR_OK) {
        (void)snprintf(path, sizeof path, "%s/token", directory);
        code = login_append_token(path, &login->authorization, &error);
    }
    if (code == ERROR_OK) {
        (void)snprintf(path, sizeof path, "%s/ca.crt", directory);
        code = login_append_pem(path, &login->ca, &error);
    }
    login_end(login, code == ERROR_OK ? NULL : &error);
}

/* --- choosing the way to log in --- */

void kubernetes_access_get(struct kubernetes_access *access,
                           const struct kubernetes_location *place, bool refused,
                           kubernetes_connection_cb on_connection, void *context) {
    assert(on_connection != NULL && !access->closing);
    if (place->cluster[0] == '\0') {
        kubeconfig_login(access, place, refused, on_connection, context);
    } else if (text_equal(place->cluster, "in-cluster")) {
        in_cluster_login(IN_CLUSTER_DIRECTORY, on_connection, context);
    } else {
        eks_get(access->eks, place, refused, on_connection, context);
    }
}

enum error_code kubernetes_access_create(const struct capacity_options *options,
                                         struct kubernetes_access **ret_access,
                                         struct error *error) {
    struct kubernetes_access *access = allocate_zeroed(sizeof *access);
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

static void on_plugins_closed(void *context) {
    struct kubernetes_access *access = context;
    eks_close(access->eks, access->on_closed, access->close_context);
    free(access);
}

void kubernetes_access_close(struct kubernetes_access *access, void (*on_closed)(void *context),
                             void *context) {
    assert(!access->closing);
    access->closing = true;
    access->on_closed = on_closed;
    access->close_context = context;
    exec_plugins_close(access->plugins, on_plugins_closed, access);
}

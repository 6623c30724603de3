/* Parses one context of a kubeconfig, with its cluster and user (kubeconfig.h). The functions
 * record the first error in `struct reader` and carry on, so most callers needn't check results. */
#include "kubeconfig.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "aws/text.h"
#include "base/guess.h"
#include "base/text.h"
#include "http/client.h"

#define EXEC_API "client.authentication.k8s.io/"
/* If a context, cluster or user isn't found, the error suggests the most similar name in the
 * kubeconfig. At most this many names are compared. */
#define NAME_MAX_COUNT 64

struct reader {
    const char *file_name;
    struct spec_findings findings; /* the YAML parser's errors and warnings */
    struct kubeconfig *config;
    struct error error; /* the first error; later errors are dropped */
};

/* --- messages ------------------------------------------------------------------------------- */

/* Returns the YAML parser's warning or error about `line`, or NULL if there is none.
 *
 * The parser warns of look-alike characters, such as a Cyrillic letter in place of a Latin one.
 * Such a character is no error in itself, because a name may really contain it. But if the same
 * line has an error, the character is the likely cause. So record_error then shows the parser's
 * warning in place of its own message. */
static const struct finding *find_warning(const struct reader *reader, uint32_t line) {
    for (uint32_t i = 0; i < reader->findings.count; i++) {
        if (reader->findings.items[i].line == line) {
            return &reader->findings.items[i];
        }
    }
    return NULL;
}

__attribute__((format(printf, 4, 5))) static void record_error(struct reader *reader,
                                                               enum error_code code,
                                                               const struct yaml_node *node,
                                                               const char *format, ...) {
    char words[ERROR_MESSAGE_MAX];
    va_list arguments;
    if (reader->error.code != ERROR_OK) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(words, sizeof words, format, arguments);
    va_end(arguments);
    uint32_t line = node == NULL ? 0 : node->line;
    const struct finding *warning = find_warning(reader, line);
    if (line == 0) {
        error_fill(&reader->error, code, "%.100s: %s", reader->file_name, words);
    } else {
        error_fill(&reader->error, code, "%.100s:%" PRIu32 ": %s", reader->file_name, line,
                   warning != NULL ? warning->message : words);
    }
}

/* --- values --------------------------------------------------------------------------------- */

/* Returns the value of `key` in `mapping`, or NULL if it is missing. `mapping` may be NULL. Records
 * an error if the value is neither of the expected `kind` (a scalar, list or mapping) nor YAML's
 * null. */
static const struct yaml_node *find_value(struct reader *reader, const struct yaml_node *mapping,
                                          const char *key, enum yaml_kind kind) {
    static const char *const kinds[] = {"one value", "a list", "keys with values"};
    const struct yaml_node *node =
        mapping == NULL || mapping->kind != YAML_MAPPING ? NULL : yaml_find(mapping, key);
    if (node == NULL || (node->kind != kind && yaml_is_null(node))) {
        return NULL;
    }
    if (node->kind != kind) {
        record_error(reader, ERROR_INVALID, node, "`%s` must be %s", key, kinds[kind]);
        return NULL;
    }
    return node;
}

/* Returns the text of `key`, or NULL if the value is missing or empty. An empty value counts as
 * missing because kubectl writes "" for a value that isn't set. */
static const char *read_text(struct reader *reader, const struct yaml_node *mapping,
                             const char *key) {
    const struct yaml_node *node = find_value(reader, mapping, key, YAML_SCALAR);
    if (node != NULL &&
        (text_equal(node->text, "REDACTED") || text_equal(node->text, "DATA+OMITTED") ||
         text_equal(node->text, "DATA OMITTED"))) {
        record_error(reader, ERROR_INVALID, node,
                     "`%s` was left out: write the file with kubectl config view --raw", key);
    }
    return node == NULL || node->text[0] == '\0' ? NULL : node->text;
}

/* Reads a value that goes into an HTTP header, and so must be printable ASCII without spaces. */
static const char *read_secret(struct reader *reader, const struct yaml_node *mapping,
                               const char *key) {
    const char *text = read_text(reader, mapping, key);
    for (const char *at = text; at != NULL && *at != '\0'; at++) {
        if ((unsigned char)*at <= ' ' || (unsigned char)*at >= 0x7f) {
            record_error(reader, ERROR_INVALID, yaml_find(mapping, key),
                         "`%s` has a blank or a strange character in it: copy it again", key);
            return NULL;
        }
    }
    return text;
}

static bool read_bool(struct reader *reader, const struct yaml_node *mapping, const char *key) {
    const char *text = read_text(reader, mapping, key);
    bool is_true = text != NULL && strcasecmp(text, "true") == 0;
    if (text != NULL && !is_true && strcasecmp(text, "false") != 0) {
        record_error(reader, ERROR_INVALID, yaml_find(mapping, key), "`%s` is true or false", key);
    }
    return is_true;
}

/* Looks up a context, cluster or user by its `name`. For example, if `kind` is "context", this
 * finds the item with that name in the list `contexts:`, and returns the mapping under the item's
 * key `context:`. If there is no such item, records an error at `where` that suggests the most
 * similar name. */
static const struct yaml_node *find_named(struct reader *reader, const char *kind, const char *name,
                                          const struct yaml_node *where) {
    char list_key[16], words[GUESS_SIZE];
    const char *names[NAME_MAX_COUNT];
    uint32_t count = 0;
    (void)snprintf(list_key, sizeof list_key, "%ss", kind);
    const struct yaml_node *list =
        find_value(reader, reader->config->tree.root, list_key, YAML_SEQUENCE);
    for (const struct yaml_node *item = list == NULL ? NULL : list->first; item != NULL;
         item = item->next) {
        const char *item_name = read_text(reader, item, "name");
        if (item_name != NULL && text_equal(item_name, name)) {
            const struct yaml_node *found = find_value(reader, item, kind, YAML_MAPPING);
            if (found == NULL) {
                record_error(reader, ERROR_INVALID, item, "the %s '%.64s' is empty", kind, name);
            }
            return found;
        }
        if (item_name != NULL && count < NAME_MAX_COUNT) {
            names[count++] = item_name;
        }
    }
    record_error(reader, ERROR_NOT_FOUND, where, "%s",
                 guess_sentence(kind, name, names, count, words));
    return NULL;
}

/* --- the cluster ---------------------------------------------------------------------------- */

static void read_server(struct reader *reader, const struct yaml_node *cluster) {
    struct kubeconfig *config = reader->config;
    struct error error;
    const struct yaml_node *node = find_value(reader, cluster, "server", YAML_SCALAR);
    const char *server = read_text(reader, cluster, "server");
    if (server == NULL) {
        record_error(reader, ERROR_INVALID, cluster,
                     "the cluster has no `server`: write https://HOST:PORT");
        return;
    }
    bool has_scheme = strstr(server, "://") != NULL;
    if (snprintf(config->server, sizeof config->server, "%s%s", has_scheme ? "" : "https://",
                 server) >= (int)sizeof config->server) {
        record_error(reader, ERROR_LIMIT, node, "`server` is longer than %zu characters",
                     sizeof config->server - 1);
    } else if (http_check_url(config->server, false, &error) != ERROR_OK) {
        record_error(reader, error.code, node, "`server`: %s", error.message);
    }
    aws_strip_slashes(config->server);
}

static void read_cluster(struct reader *reader, const struct yaml_node *cluster) {
    struct kubeconfig *config = reader->config;
    read_server(reader, cluster);
    config->ca_data = read_text(reader, cluster, "certificate-authority-data");
    config->ca_file = read_text(reader, cluster, "certificate-authority");
    config->server_name = read_text(reader, cluster, "tls-server-name");
    config->proxy = read_text(reader, cluster, "proxy-url");
    config->insecure = read_bool(reader, cluster, "insecure-skip-tls-verify");
    if (config->insecure && (config->ca_data != NULL || config->ca_file != NULL)) {
        record_error(reader, ERROR_INVALID, yaml_find(cluster, "insecure-skip-tls-verify"),
                     "insecure-skip-tls-verify and a certificate-authority: take one of them out");
    }
}

/* --- the user ------------------------------------------------------------------------------- */

static void read_arguments(struct reader *reader, const struct yaml_node *node) {
    struct kubeconfig_exec *exec = &reader->config->exec;
    const struct yaml_node *list = find_value(reader, node, "args", YAML_SEQUENCE);
    for (const struct yaml_node *item = list == NULL ? NULL : list->first; item != NULL;
         item = item->next) {
        if (item->kind != YAML_SCALAR || exec->argument_count == KUBECONFIG_EXEC_MAX) {
            record_error(reader, ERROR_INVALID, item, "`args` are at most %d texts",
                         KUBECONFIG_EXEC_MAX);
            return;
        }
        exec->arguments[exec->argument_count++] = item->text;
    }
}

static void read_variables(struct reader *reader, const struct yaml_node *node) {
    struct kubeconfig_exec *exec = &reader->config->exec;
    const struct yaml_node *list = find_value(reader, node, "env", YAML_SEQUENCE);
    for (const struct yaml_node *item = list == NULL ? NULL : list->first; item != NULL;
         item = item->next) {
        const char *name = read_text(reader, item, "name"),
                   *value = read_text(reader, item, "value");
        if (name == NULL || strchr(name, '=') != NULL ||
            exec->variable_count == KUBECONFIG_EXEC_MAX) {
            record_error(reader, ERROR_INVALID, item,
                         "`env` are at most %d pairs of `name` and `value`", KUBECONFIG_EXEC_MAX);
            return;
        }
        exec->variables[exec->variable_count++] =
            (struct kubeconfig_variable){name, value == NULL ? "" : value};
    }
}

static void read_exec(struct reader *reader, const struct yaml_node *node) {
    struct kubeconfig_exec *exec = &reader->config->exec;
    const char *mode = read_text(reader, node, "interactiveMode");
    exec->command = read_text(reader, node, "command");
    exec->api_version = read_text(reader, node, "apiVersion");
    exec->wants_cluster = read_bool(reader, node, "provideClusterInfo");
    read_arguments(reader, node);
    read_variables(reader, node);
    if (exec->command == NULL) {
        record_error(reader, ERROR_INVALID, node, "`exec` has no `command`");
    } else if (exec->api_version == NULL || (!text_equal(exec->api_version, EXEC_API "v1") &&
                                             !text_equal(exec->api_version, EXEC_API "v1beta1"))) {
        record_error(reader, ERROR_UNSUPPORTED, node,
                     "the `apiVersion` of `exec` must be " EXEC_API
                     "v1 or v1beta1: update the program "
                     "`command`, and let it write the kubeconfig again");
    } else if (mode != NULL && text_equal(mode, "Always")) {
        record_error(reader, ERROR_UNSUPPORTED, yaml_find(node, "interactiveMode"),
                     "this `exec` asks a person: use a token or a client certificate");
    }
}

/* Refuses the ways to log in that kubectl has and Noctua lacks: `auth-provider` and impersonation.
 * If these keys were ignored, requests would be made as a different user than the kubeconfig
 * intends. */
static void refuse_unsupported_login(struct reader *reader, const struct yaml_node *user) {
    static const char *const impersonation[] = {"as", "as-uid", "as-groups", "as-user-extra"};
    const struct yaml_node *provider = yaml_find(user, "auth-provider");
    if (provider != NULL && !yaml_is_null(provider)) {
        record_error(reader, ERROR_UNSUPPORTED, provider,
                     "Kubernetes has dropped `auth-provider`: use `exec` (gke-gcloud-auth-plugin, "
                     "kubelogin), or a service account's token");
    }
    for (size_t i = 0; i < ARRAY_LENGTH(impersonation); i++) {
        const struct yaml_node *node = yaml_find(user, impersonation[i]);
        if (node != NULL && !yaml_is_null(node)) {
            record_error(reader, ERROR_UNSUPPORTED, node,
                         "`%s` isn't supported: log in as that user", impersonation[i]);
        }
    }
}

static void read_user(struct reader *reader, const struct yaml_node *user, const char *name) {
    struct kubeconfig *config = reader->config;
    refuse_unsupported_login(reader, user);
    config->token = read_secret(reader, user, "token");
    config->token_file = read_text(reader, user, "tokenFile");
    config->username = read_text(reader, user, "username");
    config->password = read_text(reader, user, "password");
    config->certificate_data = read_text(reader, user, "client-certificate-data");
    config->certificate_file = read_text(reader, user, "client-certificate");
    config->key_data = read_text(reader, user, "client-key-data");
    config->key_file = read_text(reader, user, "client-key");
    const struct yaml_node *exec = find_value(reader, user, "exec", YAML_MAPPING);
    if (exec != NULL) {
        read_exec(reader, exec);
    }
    bool has_certificate = config->certificate_data != NULL || config->certificate_file != NULL;
    bool has_key = config->key_data != NULL || config->key_file != NULL;
    bool has_token = config->token != NULL || config->token_file != NULL;
    if (has_certificate != has_key) {
        record_error(reader, ERROR_INVALID, user,
                     "the user '%.64s' has a client %s, but no client %s", name,
                     has_key ? "key" : "certificate", has_key ? "certificate" : "key");
    } else if (has_token && config->username != NULL) {
        record_error(reader, ERROR_INVALID, user,
                     "the user '%.64s' has a token and a username: keep one", name);
    } else if (!has_certificate && !has_token && config->username == NULL && exec == NULL &&
               text_starts_with(config->server, "https:")) {
        record_error(reader, ERROR_INVALID, user,
                     "the user '%.64s' has no credentials: a token, a client certificate or `exec`",
                     name);
    }
}

/* -------------------------------------------------------------------------------------------- */

static void read_context(struct reader *reader, const char *name) {
    const struct yaml_node *root = reader->config->tree.root, *where = NULL;
    if (root == NULL || root->kind != YAML_MAPPING ||
        (yaml_find(root, "clusters") == NULL && yaml_find(root, "contexts") == NULL)) {
        record_error(reader, ERROR_INVALID, NULL,
                     "it is no kubeconfig: there are no `clusters` in it");
        return;
    }
    if (name[0] == '\0') {
        name = read_text(reader, root, "current-context");
        where = yaml_find(root, "current-context");
    }
    if (name == NULL) {
        record_error(reader, ERROR_INVALID, where,
                     "it has no `current-context`: name the context beside the kubeconfig");
        return;
    }
    const struct yaml_node *context = find_named(reader, "context", name, where);
    const char *cluster_name = read_text(reader, context, "cluster");
    const char *user_name = read_text(reader, context, "user");
    if (context == NULL) {
        return;
    }
    if (cluster_name == NULL) {
        record_error(reader, ERROR_INVALID, context, "the context '%.64s' names no `cluster`",
                     name);
        return;
    }
    const struct yaml_node *cluster =
        find_named(reader, "cluster", cluster_name, yaml_find(context, "cluster"));
    if (cluster == NULL) {
        return;
    }
    read_cluster(reader, cluster);
    /* The namespace is only used for a warning, so a malformed value is no error. */
    const struct yaml_node *namespace = yaml_find(context, "namespace");
    if (namespace != NULL && namespace->kind == YAML_SCALAR && !yaml_is_null(namespace)) {
        reader->config->namespace = namespace->text;
    }
    if (user_name != NULL) {
        const struct yaml_node *user =
            find_named(reader, "user", user_name, yaml_find(context, "user"));
        if (user != NULL) {
            read_user(reader, user, user_name);
        }
    } else if (text_starts_with(reader->config->server, "https:")) {
        record_error(reader, ERROR_INVALID, context, "the context '%.64s' names no `user`", name);
    }
}

static void read_yaml(struct reader *reader, const char *text, size_t size_bytes) {
    findings_init(&reader->findings, reader->file_name);
    enum error_code code = yaml_tree_read(text, size_bytes, KUBECONFIG_SIZE_MAX,
                                          &reader->config->tree, &reader->findings);
    for (uint32_t i = 0; i < reader->findings.count && reader->error.code == ERROR_OK; i++) {
        const struct finding *finding = &reader->findings.items[i];
        if (finding->severity == FINDING_ERROR) {
            struct yaml_node where = {.line = finding->line};
            record_error(reader, code == ERROR_NO_MEMORY ? code : ERROR_INVALID, &where, "%s",
                         finding->message);
        }
    }
}

enum error_code kubeconfig_read(const char *text, size_t size_bytes, const char *file_name,
                                const char *context, struct kubeconfig *ret_config,
                                struct error *error) {
    struct kubeconfig config = {.server = ""};
    struct reader reader = {.file_name = file_name, .config = &config};
    read_yaml(&reader, text, size_bytes);
    if (reader.error.code == ERROR_OK) {
        read_context(&reader, context);
    }
    if (reader.error.code != ERROR_OK) {
        kubeconfig_finish(&config);
        return error_set(error, reader.error.code, "%s", reader.error.message);
    }
    *ret_config = config;
    return ERROR_OK;
}

void kubeconfig_finish(struct kubeconfig *config) {
    yaml_tree_finish(&config->tree);
    *config = (struct kubeconfig){.server = ""};
}

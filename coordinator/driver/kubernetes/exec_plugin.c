/* Runs the `exec` credential plugins of kubeconfigs, and caches what they print (exec_plugin.h).
 * There is one `struct plugin` for each distinct command line and environment. Callers that need a
 * new credential wait in the plugin's list until its program ends. */
#include "exec_plugin.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/json.h"
#include "base/text.h"
#include "access.h"
#include "base/allocate.h"
#include "aws/text.h"
#include "aws/credential_program.h"

enum {
    PLUGIN_MAX = 1024,
    ENVIRONMENT_MAX = 1024, /* the most environment variables that a program gets */
    /* If the API refuses a credential, the program is run again to get a new one, but at most once
     * in this time. */
    RUN_AGAIN_MS = 10 * 1000,
    /* A token is renewed this long before it expires, because the service that issues tokens may be
     * down at the moment of expiry. */
    EARLY_MS = 2 * 60 * 1000,
};

struct waiter {
    struct waiter *next;
    exec_credential_cb on_credential;
    void *context;
};

struct plugin {
    struct exec_plugins *owner;
    struct plugin *next;
    /* The words of the command line, and then the environment variables. Each ends in a NUL. */
    struct buffer run;
    char name[64]; /* for messages */
    char api_version[64];
    struct credential_program *program; /* NULL unless the program is running */
    struct waiter *waiters;
    struct exec_credential credential;
    bool has_credential;
    uint64_t begun_ms, until_ms; /* CLOCK_BOOTTIME */
};

struct exec_plugins {
    uv_loop_t *loop;
    const struct clock *clock;
    struct plugin *plugins;
    uint32_t plugin_count, running_count;
    bool closing;
    void (*on_closed)(void *context);
    void *close_context;
};

/* --- the program's output ------------------------------------------------------------------ */

static void forget_text(char **text) {
    if (*text != NULL) {
        explicit_bzero(*text, strlen(*text));
        free(*text);
    }
    *text = NULL;
}

static void forget_credential(struct exec_credential *credential) {
    forget_text(&credential->token);
    forget_text(&credential->certificate);
    forget_text(&credential->key);
}

/* Returns a copy of the string, or NULL if the string is missing or empty. */
static char *copy_text(const json_t *object, const char *key) {
    const char *text = json_member_text(object, key);
    return text[0] == '\0' ? NULL : allocate_text(text);
}

static enum error_code store_credential(struct plugin *plugin, const json_t *status,
                                        struct error *error) {
    const struct clock *clock = plugin->owner->clock;
    const char *expires = json_string_value(json_object_get(status, "expirationTimestamp"));
    uint64_t expires_wall_ms = 0, now_wall_ms = clock_wall_ms(clock);
    struct exec_credential credential = {copy_text(status, "token"),
                                         copy_text(status, "clientCertificateData"),
                                         copy_text(status, "clientKeyData")};
    enum error_code code = ERROR_OK;
    if ((credential.certificate == NULL) != (credential.key == NULL) ||
        (credential.token == NULL && credential.key == NULL)) {
        code = error_set(error, ERROR_PROTOCOL,
                         "it printed neither a token nor a client certificate with its key");
    } else if (credential.token != NULL && strpbrk(credential.token, "\r\n\t ") != NULL) {
        code = error_set(error, ERROR_PROTOCOL, "it printed a token with a blank in it");
    } else if (expires != NULL && !aws_parse_time(expires, &expires_wall_ms)) {
        code = error_set(error, ERROR_PROTOCOL, "its expirationTimestamp is no time");
    }
    if (code != ERROR_OK) {
        forget_credential(&credential);
        return code;
    }
    forget_credential(&plugin->credential);
    plugin->credential = credential;
    plugin->has_credential = true;
    plugin->until_ms = expires == NULL ? UINT64_MAX : clock_boottime_ms(clock);
    plugin->until_ms += expires_wall_ms > now_wall_ms ? expires_wall_ms - now_wall_ms : 0;
    return ERROR_OK;
}

static enum error_code parse_plugin_output(struct plugin *plugin, const char *printed,
                                           size_t size_bytes, struct error *error) {
    json_t *root = json_loadb(printed, size_bytes, 0, NULL);
    const char *version = json_string_value(json_object_get(root, "apiVersion"));
    enum error_code code;
    if (!text_equal(json_member_text(root, "kind"), "ExecCredential") || version == NULL) {
        code = error_set(error, ERROR_PROTOCOL, "it printed no ExecCredential");
    } else if (!text_equal(version, plugin->api_version)) {
        code = error_set(error, ERROR_PROTOCOL,
                         "it answers with %.60s: write that as `apiVersion` of `exec`", version);
    } else {
        code = store_credential(plugin, json_object_get(root, "status"), error);
    }
    json_decref(root);
    return code;
}

/* --- running the program ------------------------------------------------------------------- */

static void serve_waiters(struct plugin *plugin, const struct error *error) {
    struct waiter *waiter = plugin->waiters;
    plugin->waiters = NULL;
    while (waiter != NULL) {
        struct waiter *next = waiter->next;
        waiter->on_credential(waiter->context, error, error == NULL ? &plugin->credential : NULL);
        free(waiter);
        waiter = next;
    }
}

static void finish_close(struct exec_plugins *plugins) {
    if (plugins->running_count > 0) {
        return;
    }
    while (plugins->plugins != NULL) {
        struct plugin *plugin = plugins->plugins;
        plugins->plugins = plugin->next;
        forget_credential(&plugin->credential);
        buffer_forget(&plugin->run);
        free(plugin);
    }
    plugins->on_closed(plugins->close_context);
    free(plugins);
}

static void on_plugin_exit(void *context, const struct error *failure, const char *printed,
                           size_t printed_bytes) {
    struct plugin *plugin = context;
    struct exec_plugins *owner = plugin->owner;
    struct error error = {.code = ERROR_OK};
    plugin->program = NULL;
    if (failure != NULL) {
        error = *failure;
    } else {
        (void)parse_plugin_output(plugin, printed, printed_bytes, &error);
    }
    if (error.code != ERROR_OK && error.code != ERROR_CANCELLED) {
        error_add_prefix(&error, "the kubeconfig's `exec`, %-s", plugin->name);
    }
    serve_waiters(plugin, error.code == ERROR_OK ? NULL : &error);
    owner->running_count--;
    if (owner->closing) {
        finish_close(owner);
    }
}

/* Starts the program. The first `word_count` strings of plugin->run are its command line. The other
 * strings are variables, which override those of the node's own environment. */
static void start_plugin(struct plugin *plugin, uint32_t word_count) {
    char *words[KUBECONFIG_EXEC_MAX + 2] = {NULL}, *environment[ENVIRONMENT_MAX + 1] = {NULL};
    char *at = plugin->run.data, *end = at + plugin->run.size_bytes;
    assert(plugin->program == NULL && word_count <= KUBECONFIG_EXEC_MAX + 1);
    size_t own_count = 0;
    for (uint32_t i = 0; i < word_count; i++, at += strlen(at) + 1) {
        words[i] = at;
    }
    for (; at < end; at += strlen(at) + 1) {
        environment[own_count++] = at;
    }
    size_t count = own_count;
    for (char **other = environ; *other != NULL && count < ENVIRONMENT_MAX; other++) {
        size_t name_length = strcspn(*other, "=") + 1, i = 0;
        while (i < own_count && strncmp(environment[i], *other, name_length) != 0) {
            i++;
        }
        if (i == own_count) {
            environment[count++] = *other;
        }
    }
    plugin->begun_ms = clock_boottime_ms(plugin->owner->clock);
    plugin->owner->running_count++;
    plugin->program = credential_program_start(plugin->owner->loop, words, environment,
                                               EXEC_PLUGIN_TIMEOUT_MS, on_plugin_exit, plugin);
}

/* --- what is run ---------------------------------------------------------------------------- */

/* Appends the variable KUBERNETES_EXEC_INFO, which describes the request to the plugin. */
static void append_info(struct buffer *run, const struct kubeconfig *config, const char *ca) {
    json_t *cluster = NULL;
    if (config->exec.wants_cluster) {
        struct buffer encoded = {0};
        bool has_ca = ca != NULL && base64_encode(ca, BASE64_PLAIN, &encoded);
        /* In json_pack's format, s* and o* omit the JSON member if its value is NULL. */
        cluster = json_pack("{s:s, s:s*, s:s*, s:o*, s:s*}", "server", config->server,
                            "tls-server-name", config->server_name, "proxy-url", config->proxy,
                            "insecure-skip-tls-verify", config->insecure ? json_true() : NULL,
                            "certificate-authority-data", has_ca ? encoded.data : NULL);
        buffer_finish(&encoded);
    }
    json_t *root =
        json_pack("{s:s, s:s, s:{s:b, s:o*}}", "kind", "ExecCredential", "apiVersion",
                  config->exec.api_version, "spec", "interactive", 0, "cluster", cluster);
    char *text = json_dumps(root, JSON_COMPACT | JSON_SORT_KEYS);
    run->failed = run->failed || text == NULL;
    buffer_append_format(run, "KUBERNETES_EXEC_INFO=%s", text == NULL ? "" : text);
    buffer_append(run, "", 1);
    free(text);
    json_decref(root);
}

/* Appends the plugin's command line and environment variables to `run`. If the command is a
 * relative path, it starts at the kubeconfig's directory. A command without a slash is looked up in
 * PATH. */
static void append_run(struct buffer *run, const struct kubeconfig *config, const char *ca,
                       const char *directory) {
    const struct kubeconfig_exec *exec = &config->exec;
    if (exec->command[0] != '/' && strchr(exec->command, '/') != NULL) {
        buffer_append_format(run, "%s/", directory);
    }
    buffer_append(run, exec->command, strlen(exec->command) + 1);
    for (uint32_t i = 0; i < exec->argument_count; i++) {
        buffer_append(run, exec->arguments[i], strlen(exec->arguments[i]) + 1);
    }
    for (uint32_t i = 0; i < exec->variable_count; i++) {
        buffer_append_format(run, "%s=%s", exec->variables[i].name, exec->variables[i].value);
        buffer_append(run, "", 1);
    }
    append_info(run, config, ca);
}

static struct plugin *find_plugin(struct exec_plugins *plugins, const struct buffer *run) {
    struct plugin *plugin = plugins->plugins;
    while (plugin != NULL && (plugin->run.size_bytes != run->size_bytes ||
                              memcmp(plugin->run.data, run->data, run->size_bytes) != 0)) {
        plugin = plugin->next;
    }
    return plugin;
}

static struct plugin *add_plugin(struct exec_plugins *plugins, const struct kubeconfig *config,
                                 struct buffer *run) {
    struct plugin *plugin = allocate_zeroed(sizeof *plugin);
    plugin->owner = plugins;
    plugin->run = *run;
    *run = (struct buffer){.data = NULL};
    (void)snprintf(plugin->name, sizeof plugin->name, "%.60s", config->exec.command);
    (void)TEXT_COPY(plugin->api_version, config->exec.api_version);
    plugin->next = plugins->plugins;
    plugins->plugins = plugin;
    plugins->plugin_count++;
    return plugin;
}

void exec_plugins_get(struct exec_plugins *plugins, const struct kubeconfig *config, const char *ca,
                      const char *directory, bool refused, exec_credential_cb on_credential,
                      void *context) {
    struct buffer run = {0};
    assert(!plugins->closing);
    append_run(&run, config, ca, directory);
    struct plugin *plugin = run.failed ? NULL : find_plugin(plugins, &run);
    if (plugin == NULL && !run.failed && plugins->plugin_count < PLUGIN_MAX) {
        plugin = add_plugin(plugins, config, &run);
    }
    buffer_forget(&run);
    if (plugin == NULL) {
        const struct error error =
            ERROR_OF(ERROR_LIMIT, "too many different kubeconfigs with an `exec`");
        on_credential(context, &error, NULL);
        return;
    }
    uint64_t now = clock_boottime_ms(plugins->clock);
    bool ran_recently = plugin->has_credential && now < plugin->begun_ms + RUN_AGAIN_MS;
    bool is_usable = plugin->has_credential && now < plugin->until_ms && (!refused || ran_recently);
    if (!is_usable) {
        struct waiter *waiter = allocate_zeroed(sizeof *waiter);
        *waiter = (struct waiter){plugin->waiters, on_credential, context};
        plugin->waiters = waiter;
    }
    if (plugin->program == NULL &&
        (!is_usable || (!ran_recently && plugin->until_ms - now < EARLY_MS))) {
        start_plugin(plugin, config->exec.argument_count + 1);
    }
    /* Call the callback last, because it may close `plugins`, which must not be used after that. */
    if (is_usable) {
        on_credential(context, NULL, &plugin->credential);
    }
}

/* -------------------------------------------------------------------------------------------- */

struct exec_plugins *exec_plugins_create(uv_loop_t *loop, const struct clock *clock) {
    struct exec_plugins *plugins = allocate_zeroed(sizeof *plugins);
    plugins->loop = loop;
    plugins->clock = clock;
    return plugins;
}

void exec_plugins_close(struct exec_plugins *plugins, void (*on_closed)(void *context),
                        void *context) {
    assert(!plugins->closing);
    plugins->closing = true;
    plugins->on_closed = on_closed;
    plugins->close_context = context;
    for (struct plugin *plugin = plugins->plugins; plugin != NULL; plugin = plugin->next) {
        if (plugin->program != NULL) {
            credential_program_stop(plugin->program);
        }
    }
    finish_close(plugins);
}

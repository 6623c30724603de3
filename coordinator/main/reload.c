/* Reloads the configuration and the certificates at SIGHUP. Everything is read and checked first,
 * and then applied as a whole. If a key has changed that needs a restart, the change isn't applied,
 * and `status` says so. */
#include "main/node.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"

enum error_code node_load_identity(const struct node_config *config,
                                   struct tls_identity **ret_identity, struct error *error) {
    struct tls_identity *identity = NULL;
    enum error_code code =
        tls_identity_load(config->tls, TLS_KIND_NODE, config->cluster, &identity, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (!text_equal(tls_identity_self(identity)->name, config->node)) {
        error_fill(error, ERROR_INVALID, "the certificate in %s is of node %s, not %s", config->tls,
                   tls_identity_self(identity)->name, config->node);
        tls_identity_unref(identity);
        return ERROR_INVALID;
    }
    *ret_identity = identity;
    return ERROR_OK;
}

void node_use_identity(struct noctuad *node, struct tls_identity *identity) {
    replica_set_identity(node->replica, identity);
    operator_server_set_identity(node->server, identity);
    tls_identity_unref(node->identity);
    node->identity = identity;
}

static bool read_config(const struct noctuad *node, struct node_config *ret, struct error *error) {
    struct spec_findings *findings = allocate_zeroed(sizeof *findings);
    bool good = config_read_file(node->config_path, ret, findings) == ERROR_OK;
    if (!good) {
        const struct finding *first = findings->items;
        for (uint32_t i = 0; i < findings->count && first->severity != FINDING_ERROR; i++) {
            first = &findings->items[i];
        }
        error_fill(error, ERROR_INVALID, "%s:%u:%u: %s", findings->file, (unsigned)first->line,
                   (unsigned)first->column, first->message);
    }
    free(findings);
    return good;
}

static void apply_reloaded_config(struct noctuad *node, const struct node_config *next,
                                  struct tls_identity *identity) {
    const char *key = "";
    bool whole = config_can_reload(&node->config, next, &key);
    (void)TEXT_COPY(node->key_for_restart, whole ? "" : key);
    node_use_identity(node, identity);
    node->config.alarm = next->alarm;
    node->config.heartbeat = next->heartbeat;
    alarms_configure(&node->alarms);
    node->config.log = next->log;
    log_configure(next->log.level, next->log.format, node->config.node);
    LOG_EVENT(CONFIG_RELOADED,
              LOG_U64("certificate_days",
                      (uint64_t)tls_identity_days_left(identity, clock_wall_ms(node->clock))),
              LOG_TEXT("needs_a_restart", whole ? "" : key));
}

void node_on_reload_signal(uv_signal_t *signal, int number) {
    struct noctuad *node = signal->data;
    struct node_config *next = allocate_zeroed(sizeof *next);
    struct tls_identity *identity = NULL;
    struct error error = {0};
    (void)number;
    supervisor_notify("RELOADING=1");
    bool good = read_config(node, next, &error);
    /* The certificates are read from the directory that the running configuration names
     * (node->config, not `next`), because changing that directory needs a restart. */
    if (good && node_load_identity(&node->config, &identity, &error) == ERROR_OK) {
        apply_reloaded_config(node, next, identity);
    } else {
        LOG_EVENT(CONFIG_NOT_RELOADED, LOG_TEXT("why", error.message));
    }
    free(next);
    supervisor_notify("READY=1");
}

/* Makes a node's data directory. main.c calls this file for the commands `noctuad bootstrap` and
 * `noctuad join`. It also calls it before each start, because the configuration's key `first_start`
 * may tell the node to make a missing directory by itself. */
#include "node.h"

#include "base/log.h"
#include "base/text.h"
#include "install.h"
#include "replica/first_start.h"

enum error_code node_make_directory(const struct noctuad *node, bool bootstrap,
                                    struct error *error) {
    const struct node_config *config = &node->config;
    struct replica_options options;
    node_replica_options(node, &options);
    enum error_code code =
        bootstrap ? replica_bootstrap(config->data, config->cluster, config->node, options.peers,
                                      options.peer_count, error)
                  : replica_prepare_join(config->data, config->cluster, config->node, error);
    return code == ERROR_OK ? incident_file_create(config, error) : code;
}

static enum error_code make_and_log(const struct noctuad *node, bool bootstrap,
                                    struct error *error) {
    enum error_code code = node_make_directory(node, bootstrap, error);
    if (code == ERROR_OK) {
        LOG_EVENT(FIRST_START, LOG_TEXT("made", node->config.data),
                  LOG_TEXT("why", bootstrap ? "every peer is empty too: this is a new group"
                                            : "this node joins a running group"));
    }
    return code;
}

static void extend_start_timeout(const char *missing_peers) {
    char state[200] = "EXTEND_TIMEOUT_USEC=90000000\nSTATUS=" STATUS_WAITS_FOR;
    (void)TEXT_APPEND(state, "%s", missing_peers);
    supervisor_notify(state);
}

static enum error_code ask_peers(const struct noctuad *node, bool is_made, struct error *error) {
    struct replica_options options;
    if (node->is_trial) {
        return ERROR_OK; /* the later stages load the same certificate, and open the same port */
    }
    node_replica_options(node, &options);
    enum error_code code = node_load_identity(&node->config, &options.identity, error);
    if (code == ERROR_OK) {
        code = first_start_ask_peers(&options, is_made, extend_start_timeout, error);
        tls_identity_unref(options.identity);
    }
    return code;
}

enum error_code node_first_start(const struct noctuad *node, struct error *error) {
    const struct node_config *config = &node->config;
    if (config->first_start == FIRST_START_MANUAL) {
        return ERROR_OK;
    }
    enum replica_stage stage = replica_stage_of(config->data);
    if (config->first_start == FIRST_START_JOIN) {
        return stage == REPLICA_STAGE_EMPTY ? make_and_log(node, false, error) : ERROR_OK;
    }
    if (stage == REPLICA_STAGE_EMPTY && (ask_peers(node, false, error) != ERROR_OK ||
                                         make_and_log(node, true, error) != ERROR_OK)) {
        return error->code;
    }
    return stage == REPLICA_STAGE_OTHER ? ERROR_OK : ask_peers(node, true, error);
}

/* Makes a node's data directory. main.c calls this file for the commands `noctuad bootstrap` and
 * `noctuad join`. It also calls it before each start, because the configuration's key `first_start`
 * may tell the node to make a missing directory by itself. */
#include "main/node.h"

#include "base/log.h"
#include "base/text.h"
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

/* The certificates of a node that waits for its peers. */
struct waiting_identity {
    const struct node_config *config;
    struct tls_identity *identity;
    struct error logged; /* why the files on the disk were last refused */
};

/* Unlike certificate_watch.c, this reads on the loop and accepts another CA. The node serves nobody
 * yet, and a wrong CA may be the reason for its wait. */
static struct tls_identity *renew_identity(void *context) {
    struct waiting_identity *waiting = context;
    struct tls_identity *loaded = NULL;
    struct error error = {0};
    if (tls_directory_stamp(waiting->config->tls, TLS_KIND_NODE) ==
        tls_identity_stamp(waiting->identity)) {
        return NULL;
    }
    if (node_load_identity(waiting->config, &loaded, &error) == ERROR_OK) {
        tls_identity_unref(waiting->identity);
        waiting->identity = loaded;
        int64_t days = tls_identity_days_left(loaded, clock_wall_ms(&clock_system));
        LOG_EVENT(CERTIFICATES_RELOADED,
                  LOG_U64("certificate_days", days < 0 ? 0 : (uint64_t)days));
    } else if (!text_equal(error.message, waiting->logged.message)) {
        LOG_EVENT(CERTIFICATES_NOT_USED, LOG_TEXT("why", error.message));
    }
    waiting->logged = error;
    return loaded;
}

static enum error_code ask_peers(const struct noctuad *node, bool is_made, struct error *error) {
    struct replica_options options;
    if (node->is_trial) {
        return ERROR_OK; /* the later stages load the same certificate, and open the same port */
    }
    node_replica_options(node, &options);
    enum error_code code = node_load_identity(&node->config, &options.identity, error);
    if (code == ERROR_OK) {
        struct waiting_identity waiting = {.config = &node->config, .identity = options.identity};
        const struct first_start_callbacks callbacks = {extend_start_timeout, renew_identity,
                                                        &waiting};
        code = first_start_ask_peers(&options, is_made, &callbacks, error);
        tls_identity_unref(waiting.identity);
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

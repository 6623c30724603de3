/* `first_start: bootstrap`. A lost volume looks like a first start, so the node asks every peer,
 * in two rounds (docs/internals/protocol.md):
 *
 *   1. An empty node makes its directory while it is linked to every peer, and no peer has run.
 *   2. The node runs once every peer has made its directory, or one peer has run.
 *
 * Without round 2, two fast nodes would start the group, and the third could not tell its own first
 * start from a lost volume.
 *
 * The HELLO of the links is both question and answer, so every release answers. A node that has run
 * has a boot number; a node that asks has boot number 0. No link to a node that has run comes up:
 * that node remembers nothing of the question. */
#include "first_start.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "net/peers.h"
#include "replica/stage.h"
#include "incident_file.h"
#include "reload.h"
#include "supervisor.h"

#define LOOK_EVERY_MS 100
#define TELL_EVERY_MS 30000

enum error_code node_make_directory(const struct node_config *config, bool bootstrap,
                                    struct error *error) {
    struct replica_peer peers[NODE_MAX];
    memset(peers, 0, sizeof peers);
    for (uint32_t i = 0; i < config->peer_count; i++) {
        peers[i].id = replica_node_id(config->cluster, config->peers[i].name);
        (void)TEXT_COPY(peers[i].name, config->peers[i].name);
        (void)TEXT_COPY(peers[i].host, config->peers[i].address.host);
        peers[i].port = config->peers[i].address.port;
    }
    enum error_code code =
        bootstrap ? replica_bootstrap(config->data, config->cluster, config->node, peers,
                                      config->peer_count, error)
                  : replica_prepare_join(config->data, config->cluster, config->node, error);
    return code == ERROR_OK ? node_create_incidents(config, error) : code;
}

/* --- one round --- */

static const int signals[] = {SIGTERM, SIGINT, SIGHUP};

struct round {
    const struct noctuad *node;
    struct peers *peers;
    const char *has_run; /* the name of such a peer, or NULL */
    uv_timer_t timer;
    uv_signal_t signals[ARRAY_LENGTH(signals)];
    struct peers_peer members[NODE_MAX]; /* in the order of config.peers */
    uint64_t told_ms;
    uint32_t made;         /* bits of the members that have made their directories */
    uint32_t told_missing; /* bits, as last logged */
    uint8_t members_digest[PEERS_STORAGE_UUID_BYTES];
    bool is_made; /* this node's directory: round 2 */
    bool is_cancelled;
};

static uint32_t place_of(const struct round *round, uint64_t id) {
    uint32_t place = 0;
    while (round->members[place].numeric_id != id) { /* the links know no other node */
        place++;
    }
    return place;
}

static void fill_hello(struct peer_hello *hello, void *context) {
    const struct round *round = context;
    memcpy(hello->storage_uuid, round->members_digest, sizeof hello->storage_uuid);
    hello->last_log_index = round->is_made ? 1 : 0;
    hello->feature_level = round->node->feature_level;
    (void)TEXT_COPY(hello->version, NOCTUA_VERSION);
}

static enum peers_refusal check_hello(const struct peer_hello *hello, struct error *reason,
                                      void *context) {
    struct round *round = context;
    const char *self = round->node->config.node;
    uint32_t place = place_of(round, hello->numeric_id);
    if (hello->boot != 0) {
        round->has_run = round->members[place].id;
        (void)error_set(reason, ERROR_REFUSED, "node %s %s", self,
                        round->is_made ? "is about to start" : "has an empty data directory");
        return PEERS_REFUSAL_OTHER;
    }
    /* Logs that begin with different members could elect two leaders. */
    if (memcmp(hello->storage_uuid, round->members_digest, sizeof hello->storage_uuid) != 0) {
        (void)error_set(reason, ERROR_REFUSED,
                        "nodes %s and %s have different names in `peers`: give every node the "
                        "same list",
                        self, hello->node);
        return PEERS_REFUSAL_OTHER;
    }
    round->made |= (uint32_t)(hello->last_log_index > 0) << place;
    return PEERS_REFUSAL_NONE;
}

/* A peer that is dialled may refuse before it says HELLO. Only a running node has these reasons. */
static void on_refused(uint64_t id, enum peers_refusal refusal, const char *reason, void *context) {
    struct round *round = context;
    (void)reason;
    if (refusal == PEERS_REFUSAL_STORAGE || refusal == PEERS_REFUSAL_LOG_BEHIND ||
        refusal == PEERS_REFUSAL_INCARNATION || refusal == PEERS_REFUSAL_VERSION) {
        round->has_run = round->members[place_of(round, id)].id;
    }
}

static void on_message(uint64_t id, enum peers_message type, const uint8_t *payload,
                       size_t size_bytes, void *context) {
    (void)id;
    (void)type;
    (void)payload;
    (void)size_bytes;
    (void)context;
}

/* In round 1, an answer counts only while its link is up: the peer may have run since. */
static uint32_t missing_members(const struct round *round) {
    uint32_t missing = 0;
    for (uint32_t i = 0; i < round->node->config.peer_count; i++) {
        struct peers_link link;
        if (peers_link(round->peers, round->members[i].numeric_id, &link)) {
            bool has_answered = round->is_made ? (round->made >> i & 1) != 0 : link.up;
            missing |= (uint32_t)!has_answered << i;
        }
    }
    return missing;
}

static void tell_missing(struct round *round, uint32_t missing) {
    uint64_t now_ms = clock_boottime_ms(round->node->clock);
    if (missing == round->told_missing && now_ms - round->told_ms < TELL_EVERY_MS) {
        return;
    }
    round->told_missing = missing;
    round->told_ms = now_ms;
    char names[NODE_MAX * NAME_SIZE] = "";
    size_t length = 0;
    for (uint32_t i = 0; i < NODE_MAX; i++) {
        if ((missing >> i & 1) != 0) {
            length += (size_t)snprintf(names + length, sizeof names - length, "%s%s",
                                       length == 0 ? "" : ",", round->members[i].id);
        }
    }
    LOG_EVENT(FIRST_START, LOG_TEXT("waits_for", names),
              LOG_TEXT("why", round->is_made
                                  ? "the group starts when every peer has made its data directory"
                                  : "a new group is made only when every peer answers that it is "
                                    "empty too"));
    node_tell("STATUS=waits for its peers to make a new group\nEXTEND_TIMEOUT_USEC=90000000");
}

static void end_round(struct round *round) {
    uv_close((uv_handle_t *)&round->timer, NULL);
    for (size_t i = 0; i < ARRAY_LENGTH(signals); i++) {
        uv_close((uv_handle_t *)&round->signals[i], NULL);
    }
    peers_close(round->peers, NULL, NULL);
}

static void on_look(uv_timer_t *timer) {
    struct round *round = timer->data;
    uint32_t missing = missing_members(round);
    if (round->has_run != NULL || missing == 0) {
        end_round(round);
    } else {
        tell_missing(round, missing);
    }
}

/* SIGHUP only must not end the process. */
static void on_signal(uv_signal_t *signal, int number) {
    struct round *round = signal->data;
    if (number != SIGHUP) {
        LOG_EVENT(NODE_STOPPING, LOG_U64("signal", (uint64_t)number));
        round->is_cancelled = true;
        end_round(round);
    }
}

static enum error_code open_links(struct round *round, struct error *error) {
    const struct noctuad *node = round->node;
    const struct node_config *config = &node->config;
    uint64_t digest = 0;
    for (uint32_t i = 0; i < config->peer_count; i++) {
        const struct config_peer *peer = &config->peers[i];
        round->members[i] =
            (struct peers_peer){.id = peer->name,
                                .numeric_id = replica_node_id(config->cluster, peer->name),
                                .host = peer->address.host,
                                .port = peer->address.port};
        digest ^= round->members[i].numeric_id; /* the ids are hashes of the names */
    }
    for (size_t i = 0; i < sizeof digest; i++) {
        round->members_digest[i] = (uint8_t)(digest >> (8 * i));
    }
    struct peers_options options = {
        .id = config->node,
        .numeric_id = round->members[config->self].numeric_id,
        .cluster = config->cluster,
        .listen_host = config->listen.peer.host,
        .listen_port = config->listen.peer.port,
        .peers = round->members,
        .peer_count = config->peer_count,
        .callbacks = {.fill_hello = fill_hello,
                      .check_hello = check_hello,
                      .on_refused = on_refused,
                      .on_message = on_message},
        .context = round,
    };
    enum error_code code = node_load_identity(config, &options.identity, error);
    if (code == ERROR_OK) {
        code = peers_create(node->loop, node->clock, node->entropy, &options, &round->peers, error);
        tls_identity_unref(options.identity);
    }
    return code;
}

/* Each round has links of its own, so that no peer keeps the HELLO of the round before. */
static enum error_code ask_peers(const struct noctuad *node, bool is_made, struct error *error) {
    struct round round = {.node = node, .is_made = is_made};
    enum error_code code = open_links(&round, error);
    if (code != ERROR_OK) {
        return code;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(signals); i++) {
        (void)uv_signal_init(node->loop, &round.signals[i]);
        round.signals[i].data = &round;
        (void)uv_signal_start(&round.signals[i], on_signal, signals[i]);
    }
    (void)uv_timer_init(node->loop, &round.timer);
    round.timer.data = &round;
    (void)uv_timer_start(&round.timer, on_look, 0, LOOK_EVERY_MS);
    peers_start(round.peers);
    (void)uv_run(node->loop, UV_RUN_DEFAULT);
    if (round.is_cancelled) {
        return error_set(error, ERROR_CANCELLED, "stopped by a signal");
    }
    if (round.has_run != NULL && !is_made) {
        return error_set(error, ERROR_REFUSED,
                         "%.60s is empty, but node %s has the group's data. If this node's disk is "
                         "lost, replace the node under a new name. A new node needs "
                         "`first_start: join`",
                         node->config.data, round.has_run);
    }
    return ERROR_OK;
}

/* --- the whole --- */

static enum error_code make(const struct node_config *config, bool bootstrap, struct error *error) {
    enum error_code code = node_make_directory(config, bootstrap, error);
    if (code == ERROR_OK) {
        LOG_EVENT(FIRST_START, LOG_TEXT("made", config->data),
                  LOG_TEXT("why", bootstrap ? "every peer is empty too: this is a new group"
                                            : "this node joins a running group"));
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
        return stage == REPLICA_STAGE_EMPTY ? make(config, false, error) : ERROR_OK;
    }
    if (stage == REPLICA_STAGE_EMPTY &&
        (ask_peers(node, false, error) != ERROR_OK || make(config, true, error) != ERROR_OK)) {
        return error->code;
    }
    return stage == REPLICA_STAGE_OTHER ? ERROR_OK : ask_peers(node, true, error);
}

/* Implements `first_start: bootstrap`. A lost volume looks like a first start, so the node asks
 * every peer, in two rounds. A silent peer may have the group's last copy.
 *
 *   1. An empty node makes its directory while it is linked to every peer, and no peer has run.
 *   2. The node runs once every peer has made its directory, or one peer has run.
 *
 * Without round 2, two fast nodes would start the group, and the third could not tell its own first
 * start from a lost volume.
 *
 * The links' HELLO message is both question and answer, so peers of every release can answer. A
 * node that has run has a boot number, and a node that asks has boot number 0. The link to a node
 * that has run is refused, so that node remembers nothing of the question. */
#include "replica/first_start.h"

#include <signal.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "replica_private.h"

#define CHECK_EVERY_MS 100
#define RENEW_EVERY_CHECKS 10
#define LOG_EVERY_MS 30000

static const int signals[] = {SIGTERM, SIGINT, SIGHUP};

struct round {
    const struct replica_options *options;
    const struct first_start_callbacks *callbacks;
    struct peers *peers;
    const char *has_run; /* the name of a peer that has run, or NULL */
    uv_timer_t timer;
    uv_signal_t signals[ARRAY_LENGTH(signals)];
    uint64_t check_count;
    uint64_t logged_ms;
    uint32_t made;           /* bits of the members that have made their directories */
    uint32_t logged_missing; /* bits of the members that were last logged as missing */
    uint8_t members_digest[PEERS_STORAGE_UUID_BYTES];
    bool is_made; /* this node has made its directory, so this is round 2 */
    bool is_cancelled;
};

static uint32_t member_index(const struct round *round, uint64_t id) {
    uint32_t position = 0;
    while (round->options->peers[position].id != id) { /* the links know no other node */
        position++;
    }
    return position;
}

/* This node has no storage and no log yet, so two fields of the HELLO have another meaning here:
 * `storage_uuid` carries a digest of the list of peers, and `last_log_index` says whether the data
 * directory has been made. */
static void fill_hello(struct peer_hello *hello, void *context) {
    const struct round *round = context;
    memcpy(hello->storage_uuid, round->members_digest, sizeof hello->storage_uuid);
    hello->last_log_index = round->is_made ? 1 : 0;
    hello->feature_level = round->options->feature_level;
    (void)TEXT_COPY(hello->version, NOCTUA_VERSION);
}

static enum peers_refusal check_hello(const struct peer_hello *hello, struct error *reason,
                                      void *context) {
    struct round *round = context;
    const char *self = round->options->node;
    uint32_t position = member_index(round, hello->numeric_id);
    if (hello->boot != 0) {
        round->has_run = round->options->peers[position].name;
        error_fill(reason, ERROR_REFUSED, "node %s %s", self,
                   round->is_made ? "is about to start" : "has an empty data directory");
        return PEERS_REFUSAL_OTHER;
    }
    /* Logs that begin with different members could elect two leaders. */
    if (memcmp(hello->storage_uuid, round->members_digest, sizeof hello->storage_uuid) != 0) {
        error_fill(reason, ERROR_REFUSED,
                   "nodes %s and %s have different names in `peers`: give every node the "
                   "same list",
                   self, hello->node);
        return PEERS_REFUSAL_OTHER;
    }
    round->made |= (uint32_t)(hello->last_log_index > 0) << position;
    return PEERS_REFUSAL_NONE;
}

/* A peer that this node dials may refuse the link before sending its HELLO. Only a running node
 * refuses for the reasons below. */
static void on_refused(uint64_t id, enum peers_refusal refusal, const char *reason, void *context) {
    struct round *round = context;
    (void)reason;
    if (refusal == PEERS_REFUSAL_STORAGE || refusal == PEERS_REFUSAL_LOG_BEHIND ||
        refusal == PEERS_REFUSAL_INCARNATION || refusal == PEERS_REFUSAL_VERSION) {
        round->has_run = round->options->peers[member_index(round, id)].name;
    }
}

/* Returns the members that have yet to answer, as bits. In round 1, an answer counts only while its
 * link is up, because the peer may have run since the link broke. */
static uint32_t missing_members(const struct round *round) {
    uint32_t missing = 0;
    for (uint32_t i = 0; i < round->options->peer_count; i++) {
        const struct replica_peer *peer = &round->options->peers[i];
        if (!text_equal(peer->name, round->options->node)) {
            bool has_answered = round->is_made ? (round->made >> i & 1) != 0
                                               : peers_link_error(round->peers, peer->id) == NULL;
            missing |= (uint32_t)!has_answered << i;
        }
    }
    return missing;
}

static void log_missing_members(struct round *round, uint32_t missing) {
    uint64_t now_ms = clock_boottime_ms(round->options->clock);
    if (missing == round->logged_missing && now_ms - round->logged_ms < LOG_EVERY_MS) {
        return;
    }
    round->logged_missing = missing;
    round->logged_ms = now_ms;
    char names[NODE_MAX * NAME_SIZE] = "";
    for (uint32_t i = 0; i < NODE_MAX; i++) {
        if ((missing >> i & 1) != 0) {
            (void)TEXT_APPEND(names, "%s%s", names[0] == '\0' ? "" : ",",
                              round->options->peers[i].name);
        }
    }
    LOG_EVENT(FIRST_START, LOG_TEXT("waits_for", names),
              LOG_TEXT("why", round->is_made
                                  ? "the group starts when every peer has made its data directory"
                                  : "a new group is made only when every peer answers that it is "
                                    "empty too"));
    round->callbacks->on_wait(names);
}

static void end_round(struct round *round) {
    uv_close((uv_handle_t *)&round->timer, NULL);
    for (size_t i = 0; i < ARRAY_LENGTH(signals); i++) {
        uv_close((uv_handle_t *)&round->signals[i], NULL);
    }
    peers_close(round->peers, NULL, NULL);
}

static void on_round_timer(uv_timer_t *timer) {
    struct round *round = timer->data;
    uint32_t missing = missing_members(round);
    if (round->has_run != NULL || missing == 0) {
        end_round(round);
        return;
    }
    log_missing_members(round, missing);
    if (++round->check_count % RENEW_EVERY_CHECKS == 0) {
        struct tls_identity *identity = round->callbacks->renew_identity(round->callbacks->context);
        if (identity != NULL) {
            peers_set_identity(round->peers, identity);
        }
    }
}

/* SIGHUP is handled only so that it doesn't end the process. */
static void on_signal(uv_signal_t *signal, int number) {
    struct round *round = signal->data;
    if (number != SIGHUP) {
        LOG_EVENT(NODE_STOPPING, LOG_U64("signal", (uint64_t)number));
        round->is_cancelled = true;
        end_round(round);
    }
}

static enum error_code open_links(struct round *round, struct error *error) {
    static const struct peers_callbacks callbacks = {
        .fill_hello = fill_hello, .check_hello = check_hello, .on_refused = on_refused};
    uint64_t digest = 0;
    for (uint32_t i = 0; i < round->options->peer_count; i++) {
        digest ^= round->options->peers[i].id; /* the ids are hashes of the names */
    }
    for (size_t i = 0; i < sizeof digest; i++) {
        round->members_digest[i] = (uint8_t)(digest >> (8 * i));
    }
    return links_create_peers(round->options, &callbacks, round, &round->peers, error);
}

/* Each round opens new links, so that no peer keeps the HELLO of the previous round. */
enum error_code first_start_ask_peers(const struct replica_options *options, bool is_made,
                                      const struct first_start_callbacks *callbacks,
                                      struct error *error) {
    struct round round = {.options = options, .callbacks = callbacks, .is_made = is_made};
    enum error_code code = open_links(&round, error);
    if (code != ERROR_OK) {
        return code;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(signals); i++) {
        (void)uv_signal_init(options->loop, &round.signals[i]);
        round.signals[i].data = &round;
        (void)uv_signal_start(&round.signals[i], on_signal, signals[i]);
    }
    (void)uv_timer_init(options->loop, &round.timer);
    round.timer.data = &round;
    (void)uv_timer_start(&round.timer, on_round_timer, 0, CHECK_EVERY_MS);
    peers_start(round.peers);
    (void)uv_run(options->loop, UV_RUN_DEFAULT);
    if (round.is_cancelled) {
        return error_set(error, ERROR_CANCELLED, "stopped by a signal");
    }
    if (round.has_run != NULL && !is_made) {
        return error_set(error, ERROR_REFUSED,
                         "%.60s is empty, but node %s has the group's data. If this node's disk is "
                         "lost, replace the node under a new name. A new node needs "
                         "`first_start: join`",
                         options->directory, round.has_run);
    }
    return ERROR_OK;
}

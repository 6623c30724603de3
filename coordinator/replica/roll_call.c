/* Finds out before a recovery whether another node of the group still runs (replica/recovery.h). As
 * in first_start.c, no special message is needed: the HELLO that opens each link tells enough about
 * the peer. */
#include "replica/recovery.h"

#include "base/text.h"
#include "replica_private.h"

/* How long a recovery waits to hear from peers that still run. In each pair of nodes, only one
 * opens the connection. If that is the peer, this node must wait out the peer's longest pause
 * between two attempts to connect. */
#define ROLL_CALL_MS (PEERS_BACKOFF_MAX_MS + 1000)

struct roll_call {
    const struct replica_options *options;
    struct peers *peers;
    uv_timer_t timer;
    const char *running; /* the name of a peer, or NULL */
};

static void end_call(uv_timer_t *timer) {
    struct roll_call *call = timer->data;
    uv_close((uv_handle_t *)timer, NULL);
    peers_close(call->peers, NULL, NULL);
}

static void note_running(struct roll_call *call, uint64_t id) {
    for (uint32_t i = 0; i < call->options->peer_count; i++) {
        if (call->options->peers[i].id == id) {
            call->running = call->options->peers[i].name;
        }
    }
    (void)uv_timer_start(&call->timer, end_call, 0, 0);
}

static void fill_hello(struct peer_hello *hello, void *context) {
    const struct roll_call *call = context;
    hello->feature_level = call->options->feature_level;
    (void)TEXT_COPY(hello->version, call->options->version);
}

/* Refuses every connection, but first records the peer as running if its Raft log has entries. A
 * peer that still waits for its first start, or to be added to the group, has none of the group's
 * data, and doesn't count. */
static enum peers_refusal check_hello(const struct peer_hello *hello, struct error *reason,
                                      void *context) {
    struct roll_call *call = context;
    if (hello->boot != 0 && hello->last_log_index > 0) {
        note_running(call, hello->numeric_id);
    }
    (void)error_set(reason, ERROR_REFUSED, "node %s is stopped, and a recovery is being prepared",
                    call->options->node);
    return PEERS_REFUSAL_OTHER;
}

/* A peer to which this node connects may refuse the link without sending its own HELLO. The
 * refusals below also show that the peer is running. */
static void on_refused(uint64_t id, enum peers_refusal refusal, const char *reason, void *context) {
    (void)reason;
    if (refusal == PEERS_REFUSAL_STORAGE || refusal == PEERS_REFUSAL_LOG_BEHIND ||
        refusal == PEERS_REFUSAL_VERSION || refusal == PEERS_REFUSAL_UNKNOWN_NODE) {
        note_running(context, id);
    }
}

/* check_hello refuses every connection, so no message ever arrives. */
static void ignore_message(uint64_t id, enum peers_message type, const uint8_t *payload,
                           size_t size_bytes, void *context) {
    (void)id, (void)type, (void)payload, (void)size_bytes, (void)context;
}

enum error_code recovery_call_roll(const struct replica_options *options, const char **ret_name,
                                   struct error *error) {
    static const struct peers_callbacks callbacks = {.fill_hello = fill_hello,
                                                     .check_hello = check_hello,
                                                     .on_refused = on_refused,
                                                     .on_message = ignore_message};
    struct roll_call call = {.options = options};
    enum error_code code = links_create_peers(options, &callbacks, &call, &call.peers, error);
    if (code == ERROR_OK) {
        uv_update_time(options->loop);
        (void)uv_timer_init(options->loop, &call.timer);
        call.timer.data = &call;
        (void)uv_timer_start(&call.timer, end_call, options->peer_count > 1 ? ROLL_CALL_MS : 0, 0);
        peers_start(call.peers);
    }
    (void)uv_run(options->loop, UV_RUN_DEFAULT);
    if (code == ERROR_OK) {
        *ret_name = call.running;
    }
    return code;
}

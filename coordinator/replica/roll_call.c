/* Finds out before a recovery whether another node of the group still runs (replica/recovery.h), by
 * asking every peer for its claim. */
#include "replica/recovery.h"

#include <string.h>

#include "base/text.h"
#include "replica_private.h"

/* How long a recovery waits for the peers' answers. */
#define ROLL_CALL_MS 4000
#define ASK_EVERY_MS 100

struct roll_call {
    const struct replica_options *options;
    struct peers *peers;
    uv_timer_t timer;
    uint32_t turns;
    char running[NAME_SIZE]; /* the name of a node, or "" */
};

static void ask_everybody(uv_timer_t *timer) {
    struct roll_call *call = timer->data;
    if (call->running[0] != '\0' || call->options->peer_count == 1 ||
        call->turns++ == ROLL_CALL_MS / ASK_EVERY_MS) {
        uv_close((uv_handle_t *)timer, NULL);
        peers_close(call->peers, NULL, NULL);
        return;
    }
    for (uint32_t i = 0; i < call->options->peer_count; i++) {
        peers_ask(call->peers, call->options->peers[i].id);
    }
}

/* A node that still waits for its first start, or to be added to the group, has none of the group's
 * data, and doesn't count. */
static void on_claim(const char *node, const struct claim *claim, void *context) {
    struct roll_call *call = context;
    if (claim == NULL || claim->has_log) {
        (void)TEXT_COPY(call->running, node);
    }
}

static void fill_hello(struct peer_hello *hello, void *context) {
    const struct roll_call *call = context;
    hello->feature_level = call->options->feature_level;
    (void)TEXT_COPY(hello->version, call->options->version);
}

static enum peers_refusal check_hello(const struct peer_hello *hello, struct error *reason,
                                      void *context) {
    struct roll_call *call = context;
    on_claim(hello->node, &(struct claim){.has_log = hello->boot != 0 && hello->last_log_index > 0},
             call);
    error_fill(reason, ERROR_REFUSED, "node %s is stopped, and a recovery is being prepared",
               call->options->node);
    return PEERS_REFUSAL_OTHER;
}

enum error_code recovery_call_roll(const struct replica_options *options, char ret_name[NAME_SIZE],
                                   struct error *error) {
    static const struct peers_callbacks callbacks = {
        .fill_hello = fill_hello, .check_hello = check_hello, .on_claim = on_claim};
    struct roll_call call = {.options = options};
    enum error_code code = links_create_peers(options, &callbacks, &call, &call.peers, error);
    if (code == ERROR_OK) {
        uv_update_time(options->loop);
        (void)uv_timer_init(options->loop, &call.timer);
        call.timer.data = &call;
        (void)uv_timer_start(&call.timer, ask_everybody, 0, ASK_EVERY_MS);
        peers_start(call.peers);
    }
    (void)uv_run(options->loop, UV_RUN_DEFAULT);
    if (code == ERROR_OK) {
        memcpy(ret_name, call.running, NAME_SIZE);
    }
    return code;
}

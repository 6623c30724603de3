/* Shuts a node down at SIGTERM or SIGINT, in four stages:
 *
 *   1. The node hands over its leadership, so that the group needn't wait for an election.
 *   2. The node answers the operators' open requests.
 *   3. The node writes a snapshot, so that the next version needn't apply this version's entries.
 *   4. Every module ends the work that it has under way. The HTTP port closes last.
 *
 * The first three stages are cut short by a second signal, or after DRAIN_MS. */
#include "main/node.h"

#include "aws/client.h"
#include "base/log.h"
#include "base/text.h"
#include "mongo/client.h"

#define DRAIN_MS 3000
#define CHECK_EVERY_MS 10

static void on_module_closed(void *context) {
    struct noctuad *node = context;
    if (--node->open_module_count == 0) {
        http_endpoints_destroy(node->publisher.endpoints);
        /* The endpoint thread has ended, so nothing signals these two handles any more. */
        uv_close((uv_handle_t *)&node->lease_polled, NULL);
        uv_close((uv_handle_t *)&node->page_opened, NULL);
    }
}

/* Adds one to the number of modules that are still closing. The module must call on_module_closed
 * when it is done. Returns `node`, which the caller passes to the module as the context for that
 * callback. */
static struct noctuad *count_open_module(struct noctuad *node) {
    node->open_module_count++;
    return node;
}

/* Closes every module. The loop ends by itself when the last handle has closed. */
static void close_modules(struct noctuad *node) {
    void *handles[] = {&node->observe_timer, &node->report_timer, &node->publish_timer,
                       &node->prepare_timer, &node->tell_timer,   &node->watchdog_timer,
                       &node->drain_timer,   &node->terminate,    &node->interrupt,
                       &node->hangup};
    if (node->stopping) {
        return;
    }
    node->stopping = true;
    for (size_t i = 0; i < ARRAY_LENGTH(handles); i++) {
        uv_close(handles[i], NULL);
    }
    /* Start the count at 1, for this function itself. Otherwise a module that closes at once would
     * bring the count to 0 before the other modules were asked to close. */
    node->open_module_count = 1;
    pager_close(node->alarms.pager, on_module_closed, count_open_module(node));
    messages_close(&node->messages, on_module_closed, count_open_module(node));
    executor_close(node->executor, on_module_closed, count_open_module(node));
    for (size_t i = 0; i < NODE_POLLER_COUNT; i++) {
        poller_close(node->pollers[i]);
    }
    runs_close(node->runs, on_module_closed, count_open_module(node));
    leader_close(node->leader, on_module_closed, count_open_module(node));
    operator_server_close(node->server, on_module_closed, count_open_module(node));
    for (unsigned kind = 0; kind < TARGET_KIND_COUNT; kind++) {
        if (node->drivers[kind] != NULL) {
            driver_close(node->drivers[kind], on_module_closed, count_open_module(node));
        }
    }
    aws_session_release(node->aws);
    probe_mongo_destroy(node->observer.sets, on_module_closed, count_open_module(node));
    mongo_client_destroy(node->mongo, on_module_closed, count_open_module(node));
    check_trials_close(&node->check_trials, on_module_closed, count_open_module(node));
    probe_engine_destroy(node->observer.engine, on_module_closed, count_open_module(node));
    probe_control_destroy(node->observer.control, on_module_closed, count_open_module(node));
    replica_stop(node->replica, on_module_closed, count_open_module(node));
    on_module_closed(node);
}

static void stop_if_drained(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    bool waits =
        handover_is_under_way(&node->handover) || operator_server_request_count(node->server) > 0;
    if (!waits && !node->has_begun_last_snapshot) {
        node->has_begun_last_snapshot = true;
        replica_take_snapshot(node->replica);
    }
    waits = waits || replica_is_writing_snapshot(node->replica);
    if (!waits || clock_boottime_ms(node->clock) >= node->drain_end_ms) {
        close_modules(node);
    }
}

void node_on_end_signal(uv_signal_t *signal, int number) {
    struct noctuad *node = signal->data;
    struct replica_status status;
    struct facts facts;
    if (node->ending) {
        close_modules(node);
        return;
    }
    LOG_EVENT(NODE_STOPPING, LOG_U64("signal", (uint64_t)number));
    supervisor_notify("STOPPING=1");
    node->ending = true;
    node->drain_end_ms = clock_boottime_ms(node->clock) + DRAIN_MS;
    replica_read_status(node->replica, &status);
    node_facts(node, &facts);
    uint32_t heir = status.leads ? heir_choose(&facts) : NONE_INDEX;
    /* Stop the leader's work now, even in the middle of a step. A request that was already sent
     * still reaches its target, and the next leader reads the result there. */
    node_lead(node, false, status.term);
    if (status.leads && status.peer_count > 1) {
        handover_at_shutdown(&node->handover, heir);
    }
    (void)uv_timer_start(&node->drain_timer, stop_if_drained, 0, CHECK_EVERY_MS);
}

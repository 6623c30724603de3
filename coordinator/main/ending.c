/* How a node ends by request. Leadership goes first, so that the group needn't wait for an
 * election; then whoever has asked something gets the answer; then every part ends what it has
 * under way. The HTTP endpoints answer until the last of it. A second signal, or DRAIN_MS, cuts the
 * first two short. */
#include "ending.h"

#include <assert.h>

#include "base/log.h"
#include "aws/client.h"
#include "notify/messenger.h"
#include "backup_watch.h"
#include "cloudwatch_checks.h"
#include "facts.h"
#include "handing_over.h"
#include "leasing.h"
#include "page.h"
#include "receiver_routes.h"
#include "round.h"
#include "supervisor.h"

#define DRAIN_MS 3000
#define LOOK_EVERY_MS 10

static void on_part_closed(void *context) {
    struct noctuad *node = context;
    if (--node->drain->open_parts == 0) {
        http_endpoints_destroy(node->endpoints);
        node->endpoints = NULL;
        uv_close((uv_handle_t *)&node->leasing->polled, NULL); /* its thread is gone */
        uv_close((uv_handle_t *)&node->web_page->opened, NULL);
    }
}

/* For each callback that is to come. */
static struct noctuad *one_more(struct noctuad *node) {
    node->drain->open_parts++;
    return node;
}

/* Nothing new begins; each part frees itself. The loop runs out by itself when all have. */
static void stop(struct noctuad *node) {
    uv_handle_t *handles[] = {
        (uv_handle_t *)&node->drain->end_timer,
        (uv_handle_t *)&node->terminate,
        (uv_handle_t *)&node->interrupt,
        (uv_handle_t *)&node->hangup,
    };
    if (node->stopping) {
        return;
    }
    node->stopping = true;
    node_close_rounds(node);
    node_close_supervisor(node);
    for (size_t i = 0; i < sizeof handles / sizeof handles[0]; i++) {
        uv_close(handles[i], NULL);
    }
    node->drain->open_parts = 1; /* this function: whatever closes at once, not all has */
    pager_close(node->pager, on_part_closed, one_more(node));
    messenger_close(node->messenger, on_part_closed, one_more(node));
    node_close_receivers(node, on_part_closed, one_more(node));
    executor_close(node->executor, on_part_closed, one_more(node));
    inspector_close(node->inspector, on_part_closed, one_more(node));
    capacity_watch_close(node->capacity_watch, on_part_closed, one_more(node));
    dns_watch_close(node->dns_watch, on_part_closed, one_more(node));
    latch_watch_close(node->latch_watch, on_part_closed, one_more(node));
    runs_close(node->runs, on_part_closed, one_more(node));
    leader_close(node->leader, on_part_closed, one_more(node));
    operator_server_close(node->server, on_part_closed, one_more(node));
    for (unsigned kind = 0; kind < TARGET_KIND_COUNT; kind++) {
        if (node->drivers[kind] != NULL) {
            driver_close(node->drivers[kind], on_part_closed, one_more(node));
        }
    }
    node_close_backup_watch(node, on_part_closed, one_more(node));
    node_close_cloudwatch(node, on_part_closed, one_more(node));
    aws_session_release(node->aws);
    probe_mongo_destroy(node->sets, on_part_closed, one_more(node));
    mongo_client_destroy(node->mongo, on_part_closed, one_more(node));
    probe_engine_destroy(node->probes, on_part_closed, one_more(node));
    probe_control_destroy(node->control, on_part_closed, one_more(node));
    replica_stop(node->replica, on_part_closed, one_more(node));
    on_part_closed(node);
}

static void on_look(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    bool waits =
        node->handing_over->transferred != NULL || operator_server_request_count(node->server) > 0;
    if (!waits || clock_boottime_ms(node->clock) >= node->drain->end_ms) {
        stop(node);
    }
}

static void on_handed_over(void *context, enum error_code error) {
    (void)context;
    if (error != ERROR_OK) {
        LOG_EVENT(LEADERSHIP_KEPT, LOG_TEXT("why", error_text(error)));
    }
}

void node_init_ending(struct noctuad *node) {
    (void)uv_timer_init(node->loop, &node->drain->end_timer);
    node->drain->end_timer.data = node;
}

void node_on_end_signal(uv_signal_t *signal, int number) {
    struct noctuad *node = signal->data;
    struct replica_status status;
    struct facts facts;
    if (node->ending) {
        stop(node);
        return;
    }
    LOG_EVENT(NODE_STOPPING, LOG_U64("signal", (uint64_t)number));
    node_tell("STOPPING=1");
    node->ending = true;
    node->drain->end_ms = clock_boottime_ms(node->clock) + DRAIN_MS;
    replica_read_status(node->replica, &status);
    node_facts(node, &facts);
    uint32_t heir = status.leads ? heir_choose(&facts) : NONE_INDEX;
    /* A request that has left still reaches its target; the next leader reads the result. */
    node_lead(node, false, status.term);
    if (status.leads && status.peer_count > 1 && node->handing_over->transferred == NULL) {
        LOG_EVENT(LEADERSHIP_TRANSFER, LOG_TEXT("to", ""), LOG_TEXT("actor", ""),
                  LOG_TEXT("reason", "this node ends"));
        (void)node_transfer(node, heir == NONE_INDEX ? 0 : facts.state->nodes[heir].id,
                            on_handed_over, node);
    }
    (void)uv_timer_start(&node->drain->end_timer, on_look, 0, LOOK_EVERY_MS);
}

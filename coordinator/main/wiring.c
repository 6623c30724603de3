/* Creates the modules and the parts of a node, and gives each the callbacks that it needs. */
#include "wiring.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "explain/preview.h"
#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "notify/messenger.h"
#include "alarms.h"
#include "announce.h"
#include "bound.h"
#include "drivers.h"
#include "ending.h"
#include "event_log.h"
#include "facts.h"
#include "handing_over.h"
#include "incident_memory.h"
#include "incidents.h"
#include "last_word.h"
#include "latching.h"
#include "verifying.h"
#include "leasing.h"
#include "messages.h"
#include "page.h"
#include "probing.h"
#include "programs.h"
#include "publishing.h"
#include "reaching.h"
#include "receivers.h"
#include "reload.h"
#include "reporting.h"
#include "restart.h"
#include "round.h"
#include "soon.h"
#include "supervisor.h"
#include "waiting_steps.h"
#include "watching.h"

/* The state of every part; node.h points into it. */
struct node_parts {
    struct drain drain;
    struct event_log event_log;
    struct handing_over handing_over;
    struct incident_memory incident_memory;
    struct incidents incidents;
    struct known known;
    struct leasing leasing;
    struct messages messages;
    struct paging paging;
    struct probing probing;
    struct programs programs;
    struct publishing publishing;
    struct reaching reaching;
    struct receivers receivers;
    struct reporting reporting;
    struct rounds rounds;
    struct soon soon;
    struct supervisor supervisor;
    struct waiting_steps waiting_steps;
    struct watching watching;
    struct web_page web_page;
    operator_barrier_cb changed; /* of the change of nodes under way */
    void *changed_context;
};

/* --- the log, as the leader, the executor and the API use it --- */

static void propose(void *context, const struct command *command, propose_cb on_done,
                    void *done_context) {
    struct noctuad *node = context;
    replica_propose(node->replica, command, on_done, done_context);
}

static const struct state *current_state(void *context) {
    const struct noctuad *node = context;
    return replica_state(node->replica);
}

static uint64_t tick_proposed_ms(void *context) {
    const struct noctuad *node = context;
    return leader_tick_proposed_ms(node->leader);
}

static void operator_facts(void *context, struct facts *ret) {
    node_facts(context, ret);
}

static void operator_shown_facts(void *context, struct facts *ret) {
    node_shown_facts(context, ret);
}

static void operator_barrier(void *context, operator_barrier_cb callback, void *callback_context) {
    struct noctuad *node = context;
    replica_barrier(node->replica, callback, callback_context);
}

static bool operator_transfer(void *context, uint64_t node_id, operator_barrier_cb callback,
                              void *callback_context) {
    return node_transfer(context, node_id, callback, callback_context);
}

static void on_changed(void *context, enum error_code error) {
    struct noctuad *node = context;
    node->parts->changed(node->parts->changed_context, error);
}

static bool operator_change(void *context, const char *name, bool add, operator_barrier_cb callback,
                            void *callback_context) {
    struct noctuad *node = context;
    uint64_t id = replica_node_id(node->config.cluster, name);
    bool begun = add ? replica_add(node->replica, id, on_changed, node)
                     : replica_remove(node->replica, id, on_changed, node);
    if (begun) {
        node->parts->changed = callback;
        node->parts->changed_context = callback_context;
    }
    return begun;
}

static enum error_code operator_pass(void *context, uint64_t node_id, bool answer,
                                     const void *bytes, size_t size_bytes) {
    struct noctuad *node = context;
    return replica_pass(node->replica, node_id, answer ? REPLICA_ANSWER : REPLICA_REQUEST, bytes,
                        size_bytes);
}

/* --- what the replica tells --- */

static void on_lease(void *context, const struct lease_answer *answer) {
    node_on_lease(context, answer);
}

static void on_passed(void *context, uint64_t from, enum replica_passed kind, const uint8_t *bytes,
                      size_t size_bytes) {
    struct noctuad *node = context;
    if (node->stopping) {
        return;
    }
    if (kind == REPLICA_INCIDENTS) {
        node_hear_incidents(node, from, bytes, size_bytes);
    } else {
        operator_server_on_passed(node->server, from, kind == REPLICA_ANSWER, bytes, size_bytes);
    }
}

static void on_link_lost(void *context, uint64_t id) {
    struct noctuad *node = context;
    if (!node->stopping) {
        operator_server_on_link_lost(node->server, id);
    }
}

static void on_failed(void *context, const struct error *error) {
    const struct noctuad *node = context;
    LOG_EVENT(NODE_FAILED, LOG_TEXT("code", error_text(error->code)),
              LOG_TEXT("why", error->message));
    node_spawn_last_word(node, error->message);
    log_flush();
    /* Fail-stop: nothing of this process can be trusted to end in order. Not by exit(3): libuv's
     * destructor waits for its pool, where a write to a disk that hangs may be the very failure. */
    _exit(EXIT_FAILURE);
}

/* --- what the probes tell --- */

static uint64_t applied_index(void *context) {
    const struct noctuad *node = context;
    return replica_state(node->replica)->applied_index;
}

static void on_probe_result(void *context, const struct probe_check_view *check) {
    struct noctuad *node = context;
    const struct state *state = replica_state(node->replica);
    const struct probe_target *target = check->target;
    const struct probe_result *last = &check->debounce->last;
    if (node->probing->is_from_disk || target->service >= state->spec.service_count ||
        target->region >= state->spec.region_count) {
        return; /* the probe may belong to another spec than the applied one */
    }
    metrics_count_probe(node->metrics, state->spec.services[target->service].name,
                        state->spec.regions[target->region].name, probe_result_text(last->code),
                        (uint32_t)(last->finish_ms - last->start_ms));
    if (state->services[target->service].suspect.open) {
        node_report_soon(node);
    }
}

static void on_opinion(void *context, uint32_t service, uint32_t region,
                       const struct probe_opinion *opinion) {
    (void)service;
    (void)region;
    (void)opinion;
    node_report_soon(context);
}

static void on_control(void *context, bool reaches) {
    (void)reaches;
    node_report_soon(context);
}

/* --- the start --- */

static enum error_code start_replica(struct noctuad *node, struct error *error) {
    const struct node_config *config = &node->config;
    struct replica_options options = {
        .loop = node->loop,
        .clock = node->clock,
        .entropy = node->entropy,
        .directory = config->data,
        .cluster = config->cluster,
        .node = config->node,
        .region = config->region,
        .peer_count = config->peer_count,
        .identity = node->identity,
        .listen_host = config->listen.peer.host,
        .listen_port = config->listen.peer.port,
        .heartbeat_ms = config->raft.heartbeat_ms,
        .election_ms = config->raft.election_ms,
        .snapshot_threshold = config->snapshot_threshold,
        .version = NOCTUA_VERSION,
        .feature_level = node->feature_level,
        .callbacks = {node, node_on_applied, node_on_leadership, node_on_report, on_lease,
                      on_passed, on_link_lost, node_on_restored, on_failed, node_on_leader_report},
    };
    for (uint32_t i = 0; i < config->peer_count; i++) {
        struct replica_peer *peer = &options.peers[i];
        peer->id = replica_node_id(config->cluster, config->peers[i].name);
        (void)TEXT_COPY(peer->name, config->peers[i].name);
        (void)TEXT_COPY(peer->host, config->peers[i].address.host);
        peer->port = config->peers[i].address.port;
    }
    return replica_create(&options, &node->replica, error);
}

static void add_inspections(void *context, struct policy_input *input) {
    const struct noctuad *node = context;
    inspector_fence_epochs(node->inspector, input->fence_epochs);
    inspector_stray_zones(node->inspector, input->stray_zones);
}

static uint64_t own_boot(void *context) {
    const struct noctuad *node = context;
    struct replica_status status;
    replica_read_status(node->replica, &status);
    return status.boot;
}

static const struct report *report_of(void *context, uint64_t node_id) {
    const struct noctuad *node = context;
    return leader_report(node->leader, node_id);
}

static bool plan_for_run(void *context, const struct run *run, struct command_move *ret,
                         char why[REASON_SIZE]) {
    struct facts facts;
    node_facts(context, &facts);
    return preview_run_move(&facts, run, ret, why);
}

static enum error_code start_work(struct noctuad *node, struct error *error) {
    struct proposer proposer = {propose, current_state, node};
    struct leader_options leader = {
        .loop = node->loop,
        .clock = node->clock,
        .proposer = proposer,
        .self_id = replica_node_id(node->config.cluster, node->config.node),
        .add_inspections = add_inspections,
        .context = node,
    };
    struct executor_options executor = {
        .loop = node->loop,
        .clock = node->clock,
        .entropy = node->entropy,
        .proposer = proposer,
        .tick_proposed_ms = tick_proposed_ms,
        .lease_wait_ms = node_lease_wait_ms,
        .context = node,
    };
    struct inspector_options inspector = {
        .loop = node->loop,
        .clock = node->clock,
        .state = current_state,
        .context = node,
        .every_ms = node->config.inspect.every_ms,
    };
    struct capacity_watch_options capacity_watch = {
        .loop = node->loop,
        .clock = node->clock,
        .proposer = proposer,
        .every_ms = node->config.inspect.every_ms,
    };
    struct runs_options runs = {
        .loop = node->loop,
        .clock = node->clock,
        .proposer = proposer,
        .boot = own_boot,
        .report = report_of,
        .plan_move = plan_for_run,
        .tell = node_tell_for_run,
        .dns_answers = node_dns_answers,
        .context = node,
    };
    if (node_watch_routes(node, runs.drivers, error) != ERROR_OK) {
        return error->code;
    }
    memcpy(capacity_watch.drivers, runs.drivers, sizeof capacity_watch.drivers);
    memcpy(executor.drivers, runs.drivers, sizeof executor.drivers);
    memcpy(inspector.drivers, runs.drivers, sizeof inspector.drivers);
    node->leader = leader_create(&leader);
    node->inspector = inspector_create(&inspector);
    node->capacity_watch = capacity_watch_create(&capacity_watch);
    node->executor = executor_create(&executor);
    node->metrics = metrics_create();
    if (node->leader == NULL || node->executor == NULL || node->inspector == NULL ||
        node->capacity_watch == NULL || node->metrics == NULL || !node_watch_latches(node) ||
        !node_watch_dns(node)) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    return runs_create(&runs, &node->runs, error);
}

static enum error_code start_probes(struct noctuad *node, struct error *error) {
    struct probe_engine_options options = {
        .applied_index = applied_index,
        .on_result = on_probe_result,
        .on_change = on_opinion,
        .context = node,
        .secrets = node->config.secrets,
    };
    enum error_code code =
        probe_engine_create(node->loop, node->clock, node->entropy, &options, &node->probes, error);
    if (code != ERROR_OK) {
        return code;
    }
    char texts[CONFIG_CONTROL_MAX][PROBE_CONTROL_ADDRESS_SIZE];
    const char *addresses[CONFIG_CONTROL_MAX];
    for (uint32_t i = 0; i < node->config.control_count; i++) {
        const struct config_address *address = &node->config.control[i];
        bool v6 = strchr(address->host, ':') != NULL;
        (void)snprintf(texts[i], sizeof texts[i], "%s%s%s:%u", v6 ? "[" : "", address->host,
                       v6 ? "]" : "", address->port);
        addresses[i] = texts[i];
    }
    struct probe_control_options control = {.on_change = on_control, .context = node};
    return probe_control_create(node->loop, node->clock, node->entropy, addresses,
                                node->config.control_count, &control, &node->control, error);
}

static enum error_code start_api(struct noctuad *node, struct error *error) {
    const struct node_config *config = &node->config;
    bool public = config->listen.public.port != 0;
    struct http_endpoints_options http = {
        .clock = node->clock,
        .http_host = config->listen.http.host,
        .http_port = config->listen.http.port,
        .public_host = public ? config->listen.public.host : NULL,
        .public_port = config->listen.public.port,
        .max_connections = config->http_max_connections,
        .lease_polled = &node->leasing->polled,
        .page_opened = &node->web_page->opened,
    };
    if (uv_async_init(node->loop, &node->leasing->polled, node_on_lease_polled) != 0 ||
        uv_async_init(node->loop, &node->web_page->opened, node_on_page_opened) != 0) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for the endpoints");
    }
    node->leasing->polled.data = node;
    node->web_page->opened.data = node;
    enum error_code code = http_endpoints_create(&http, &node->endpoints, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct operator_server_options options = {
        .loop = node->loop,
        .clock = node->clock,
        .identity = node->identity,
        .cluster = config->cluster,
        .host = config->listen.api.host,
        .port = config->listen.api.port,
        .calls = {.context = node,
                  .facts = operator_facts,
                  .shown_facts = operator_shown_facts,
                  .hear_page = node_hear_page,
                  .propose = propose,
                  .barrier = operator_barrier,
                  .transfer = operator_transfer,
                  .change = operator_change,
                  .pass = operator_pass,
                  .try_messages = node_try_messages,
                  .look_at_latch = node_look_at_latch,
                  .read_output = node_read_output},
    };
    return operator_server_create(&options, &node->server, error);
}

static void create_parts(struct noctuad *node) {
    struct node_parts *parts = allocate_zeroed(sizeof *parts);
    node->parts = parts;
    node->drain = &parts->drain;
    node->event_log = &parts->event_log;
    node->handing_over = &parts->handing_over;
    node->incident_memory = &parts->incident_memory;
    node->incidents = &parts->incidents;
    node->known = &parts->known;
    node->leasing = &parts->leasing;
    node->messages = &parts->messages;
    node->paging = &parts->paging;
    node->probing = &parts->probing;
    node->programs = &parts->programs;
    node->publishing = &parts->publishing;
    node->reaching = &parts->reaching;
    node->receivers = &parts->receivers;
    node->reporting = &parts->reporting;
    node->rounds = &parts->rounds;
    node->soon = &parts->soon;
    node->supervisor = &parts->supervisor;
    node->waiting_steps = &parts->waiting_steps;
    node->watching = &parts->watching;
    node->web_page = &parts->web_page;
    node_init_probing(node);
    node_init_rounds(node);
    node_init_ending(node);
    node_init_supervisor(node);
    uv_signal_t *signals[] = {&node->terminate, &node->interrupt, &node->hangup};
    for (size_t i = 0; i < ARRAY_LENGTH(signals); i++) {
        (void)uv_signal_init(node->loop, signals[i]);
        signals[i]->data = node;
    }
}

static enum error_code start(struct noctuad *node, struct error *error) {
    enum error_code code = node_load_identity(&node->config, &node->identity, error);
    if (code == ERROR_OK) {
        code = start_replica(node, error);
    }
    if (code == ERROR_OK) {
        code = node_open_restart(node, error);
    }
    if (code == ERROR_OK) {
        code = node_create_drivers(node, error);
    }
    if (code == ERROR_OK) {
        code = pager_create(node->loop, node->clock, node->config.cluster, node->config.node,
                            &node->pager, error);
    }
    if (code == ERROR_OK) {
        code = messenger_create(node->loop, node->clock, node->config.secrets, &node->messenger,
                                error);
    }
    if (code == ERROR_OK) {
        code = node_start_watching(node, error);
    }
    if (code == ERROR_OK) {
        code = start_work(node, error);
    }
    if (code == ERROR_OK) {
        code = start_probes(node, error);
    }
    if (code == ERROR_OK) {
        code = start_api(node, error);
    }
    if (code == ERROR_OK) {
        node_expect_replay(node); /* a group of one applies its log in the call */
        code = replica_start(node->replica, error);
    }
    return code;
}

static void begin(struct noctuad *node) {
    node_begin_event_log(node);
    node->began_ms = clock_boottime_ms(node->clock);
    node_begin_alarms(node);
    node_begin_rounds(node);
    (void)uv_signal_start(&node->terminate, node_on_end_signal, SIGTERM);
    (void)uv_signal_start(&node->interrupt, node_on_end_signal, SIGINT);
    (void)uv_signal_start(&node->hangup, node_on_reload_signal, SIGHUP);
    node_bound_end();
    LOG_EVENT(NODE_STARTED, LOG_TEXT("version", NOCTUA_VERSION),
              LOG_TEXT("cluster", node->config.cluster), LOG_TEXT("region", node->config.region),
              LOG_TEXT("data", node->config.data),
              LOG_U64("api", operator_server_port(node->server)),
              LOG_U64("http", http_endpoints_port(node->endpoints)));
    node_tell_ready(node);
}

static void finish(struct noctuad *node) {
    node_store_last_routes(node);
    node_close_restart(node);
    node_finish_publishing(node);
    metrics_destroy(node->metrics);
    free(node->messages->notify);
    free(node->receiver_routes);
    route_watch_destroy(node->route_watch);
    incidents_finish(node->incidents);
    node_forget_incidents(node);
    tls_identity_unref(node->identity);
    free(node->parts);
}

int node_run(struct noctuad *node) {
    struct error error = {ERROR_OK, ""};
    create_parts(node);
    if (start(node, &error) != ERROR_OK) {
        /* What did start holds locks and files only, and ends with the process. */
        LOG_EVENT(NODE_FAILED, LOG_TEXT("code", error_text(error.code)),
                  LOG_TEXT("why", error.message));
        node_spawn_last_word(node, error.message);
        return EXIT_FAILURE;
    }
    begin(node);
    (void)uv_run(node->loop, UV_RUN_DEFAULT);
    finish(node);
    return EXIT_SUCCESS;
}

/* Creates the modules of a node, and gives each the callbacks through which it reaches the others.
 * operator_calls.c has those of the operators' server. The `context` of every callback is the node.
 */
#include "main/node.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/text.h"
#include "core/rule.h"
#include "readings/policy.h"
#include "readings/table.h"

/* --- callbacks of the leader's workers --- */

static void propose(void *context, const struct command *command, propose_cb on_done,
                    void *done_context) {
    struct noctuad *node = context;
    replica_propose(node->replica, command, on_done, done_context);
}

static const struct state *current_state(void *context) {
    const struct noctuad *node = context;
    return node->state;
}

static uint64_t tick_proposed_ms(void *context) {
    const struct noctuad *node = context;
    return leader_tick_proposed_ms(node->leader);
}

/* Adds the signs that a newer group manages a service, or that this one has forgotten moves. */
static void add_newer_fences(const struct noctuad *node, struct policy_input *input) {
    inspector_add_fences(node->inspector, input);
    fence_watch_add_fences(node->fence_watch, input);
    /* A newer group's word counts like its fence at every service, but names no epoch. */
    uint64_t told = replica_told_incarnation(node->replica);
    for (uint32_t s = 0; told != 0 && s < node->state->spec.service_count; s++) {
        if (told > input->newest_fences[s].incarnation) {
            input->newest_fences[s] = (struct newest_fence){.incarnation = told};
        }
    }
    finder_raise_epochs(node->finder, input->fence_epochs);
}

static void add_inspections(void *context, struct policy_input *input) {
    const struct noctuad *node = context;
    const struct state *state = node->state;
    add_newer_fences(node, input);
    readings_fill_policy_input(node->readings, state, input);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (rule_is_needed(state, s) && executor_has_read_change(node->executor, s)) {
            input->readings[s].left_regions |= ~region_bit(state->services[s].execution.to);
        }
    }
    input->states_differ = replica_find_difference(node->replica, &input->difference_index);
}

static const struct report *find_node_report(void *context, uint64_t node_id) {
    const struct noctuad *node = context;
    return leader_report(node->leader, node_id);
}

static uint64_t lease_wait_ms(void *context, uint32_t service) {
    const struct noctuad *node = context;
    return leases_wait_ms(&node->leases, node->state, service, clock_boottime_ms(node->clock));
}

static void policy_input(void *context, struct policy_input *ret) {
    const struct noctuad *node = context;
    (void)leader_input(node->leader, ret);
}

static bool send_run_message(void *context, const struct run *run, runs_message_sent_cb on_told,
                             void *told_context) {
    struct noctuad *node = context;
    return messages_send_for_run(&node->messages, run, on_told, told_context);
}

static void on_program_news(void *context) {
    node_report_soon(context);
}

/* --- callbacks of the endpoints --- */

static void request_web_document(void *context, uint64_t leader_id, const char *service) {
    struct noctuad *node = context;
    operator_server_ask_for_page(node->server, leader_id, service);
}

static void on_page_opened(uv_async_t *async) {
    node_publish_soon(async->data);
}

/* --- callbacks of the replica; round.c has those that begin a round --- */

static void on_passed(void *context, uint64_t from, enum replica_passed kind, const uint8_t *bytes,
                      size_t size_bytes) {
    struct noctuad *node = context;
    if (node->stopping) {
        return;
    }
    if (kind == REPLICA_INCIDENTS) {
        incident_memory_store_leader_list(&node->alarms, from, bytes, size_bytes);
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

static void on_peer_damaged(void *context, uint64_t id) {
    struct noctuad *node = context;
    if (!node->stopping) {
        leader_forget_report(node->leader, id);
    }
}

/* The systemd unit doesn't restart a node that exits with 3. */
static int exit_status_of(const struct error *error) {
    return error->code == ERROR_SUPERSEDED ? 3 : EXIT_FAILURE;
}

static void on_failed(void *context, const struct error *error) {
    node_log_and_page_failure(context, error);
    log_flush();
    /* Exit at once, because after this failure an orderly shutdown can't be trusted to work. Use
     * _exit, not exit(3): exit runs libuv's destructor, which waits for libuv's thread pool, and
     * the failure may be a disk write that hangs in that pool. */
    _exit(exit_status_of(error));
}

/* --- callbacks of the probes --- */

static uint64_t applied_index(void *context) {
    const struct noctuad *node = context;
    return node->state->applied_index;
}

static void on_probe_result(void *context, const struct probe_check_view *check) {
    struct noctuad *node = context;
    const struct state *state = node->state;
    const struct probe_target *target = check->target;
    const struct probe_result *last = &check->debounce->last;
    if (node->observer.is_from_disk || target->service >= state->spec.service_count ||
        target->region >= state->spec.region_count) {
        /* Don't count this probe in the metrics. It may have been made for another spec than the
         * applied one, and its service and region indexes would then name the wrong things. */
        return;
    }
    metrics_count_probe(node->publisher.metrics, state->spec.services[target->service].name,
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

static void on_set_result(void *context, uint32_t service, uint32_t region,
                          const struct probe_result *result) {
    const struct noctuad *node = context;
    probe_engine_feed(node->observer.engine, service, region, MONGO_CHECK_NAME, result);
}

static void on_set_change(void *context, uint32_t service) {
    struct noctuad *node = context;
    (void)service;
    if (!node->stopping) {
        observer_configure_checks(&node->observer);
        node_report_soon(node);
        node_publish_soon(node);
    }
}

/* --- the stages of the start --- */

void node_replica_options(const struct noctuad *node, struct replica_options *ret) {
    const struct node_config *config = &node->config;
    *ret = (struct replica_options){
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
        .is_trial = node->is_trial,
    };
    for (uint32_t i = 0; i < config->peer_count; i++) {
        struct replica_peer *peer = &ret->peers[i];
        peer->id = replica_node_id(config->cluster, config->peers[i].name);
        (void)TEXT_COPY(peer->name, config->peers[i].name);
        (void)TEXT_COPY(peer->host, config->peers[i].address.host);
        peer->port = config->peers[i].address.port;
    }
    replica_add_learned_peers(ret);
}

static enum error_code start_replica(struct noctuad *node, struct error *error) {
    struct replica_options options;
    struct replica_status status;
    if (node->identity == NULL &&
        node_load_identity(&node->config, &node->identity, error) != ERROR_OK) {
        return error->code;
    }
    node_replica_options(node, &options);
    if (!node->is_trial) { /* a trial must not act on the entries that it loads */
        options.callbacks = (struct replica_callbacks){node,
                                                       node_on_applied,
                                                       node_on_leadership,
                                                       node_on_report,
                                                       node_on_lease,
                                                       on_passed,
                                                       on_link_lost,
                                                       node_on_restored,
                                                       on_failed,
                                                       node_on_leader_report,
                                                       on_peer_damaged};
    }
    if (replica_create(&options, &node->replica, error) != ERROR_OK) {
        return error->code;
    }
    replica_read_status(node->replica, &status);
    node->state = replica_state(node->replica);
    node->id = status.id;
    node->boot = status.boot;
    node->handover.replica = node->replica;
    return ERROR_OK;
}

static enum error_code start_publisher(struct noctuad *node, struct error *error) {
    const struct restart_options restart = {.clock = node->clock,
                                            .replica = node->replica,
                                            .directory = node->config.data,
                                            .facts = node_facts,
                                            .disk_facts = node_disk_facts,
                                            .context = node};
    node->publisher = (struct publisher){.metrics = metrics_create(),
                                         .state = node->state,
                                         .documents_every_ms = node->documents_every_ms,
                                         .ask_for_page = request_web_document,
                                         .context = node};
    return restart_create(&restart, &node->publisher.restart, error);
}

static void start_notifying(struct noctuad *node) {
    const struct node_config *config = &node->config;
    node->alarms = (struct alarms){
        .loop = node->loop, .config = config, .clock = node->clock, .replica = node->replica};
    node->messages =
        (struct messages){.config = config, .clock = node->clock, .replica = node->replica};
    node->alarms.pager = pager_create(node->loop, node->clock, config->cluster, config->node);
    messages_open(&node->messages, node->loop);
}

static void start_observer(struct noctuad *node) {
    struct probe_mongo_options sets = {
        .applied_index = applied_index,
        .on_result = on_set_result,
        .on_change = on_set_change,
        .context = node,
        .client = node->mongo,
        .node = node->config.node,
        .secrets = node->config.secrets,
    };
    node->observer = (struct observer){.config = &node->config,
                                       .clock = node->clock,
                                       .state = node->state,
                                       .proposer = {propose, current_state, node},
                                       .spec_index = OBSERVER_NO_SPEC};
    node->observer.sets = probe_mongo_create(node->loop, node->clock, node->entropy, &sets);
}

static void start_pollers(struct noctuad *node) {
    struct poller_options options = {.loop = node->loop,
                                     .clock = node->clock,
                                     .proposer = {propose, current_state, node},
                                     .readings = node->readings,
                                     .every_ms = node->config.inspect.every_ms};
    const struct url_client urls = {.loop = node->loop,
                                    .clock = node->clock,
                                    .name_server = node->config.inspect.name_server,
                                    .secrets = node->config.secrets};
    memcpy(options.drivers, node->drivers, sizeof options.drivers);
    node->receiver_reach = receiver_reach_create(&options, &node->messages);
    node->reach_watch = reach_watch_create(&options);
    struct poller_options watched = options;
    reach_watch_drivers(node->reach_watch, watched.drivers);
    node->name_watch = name_watch_create(&options);
    node->inspector = inspector_create(&watched, node->name_watch);
    node->fence_watch = fence_watch_create(&options);
    node->finder = finder_create(&options);
    node->vcpu_watch = vcpu_watch_create(&options, node->aws);
    node->capacity_watch = capacity_watch_create(&watched, node->vcpu_watch);
    /* These drivers aren't wrapped, so that a failed early raise causes no change of leader. */
    node->early_raiser = early_raiser_create(&options);
    node->latch_watch = latch_watch_create(&options, node->reach_watch);
    node->dns_watch = dns_watch_create(&options);
    node->rehearsal_watch = rehearsal_watch_create(&options, node->config.inspect.rehearses);
    node->selftest = selftest_create(&options);
    node->url_watch = url_watch_create(&options, &urls);
    node->database_watch = database_watch_create(&options, &node->config, on_program_news);
    node->served_watch = served_watch_create(&options, &urls, node->url_watch, node->name_watch);
    node->observer.cloudwatch = cloudwatch_checks_create(&options, node->aws, node->entropy);
    node->backup_watch = backup_watch_create(&options, node->aws);
    node->outage_watch = outage_watch_create(&options, node);
    node_begin_pollers(node);
}

static void start_workers(struct noctuad *node) {
    struct proposer proposer = {propose, current_state, node};
    struct leader_options leader = {
        .loop = node->loop,
        .clock = node->clock,
        .proposer = proposer,
        .self_id = node->id,
        .add_inspections = add_inspections,
        .context = node,
    };
    struct executor_options executor = {
        .loop = node->loop,
        .clock = node->clock,
        .entropy = node->entropy,
        .proposer = proposer,
        .readings = node->readings,
        .tick_proposed_ms = tick_proposed_ms,
        .lease_wait_ms = lease_wait_ms,
        .policy_input = policy_input,
        .context = node,
    };
    struct runs_options runs = {
        .loop = node->loop,
        .clock = node->clock,
        .proposer = proposer,
        .readings = node->readings,
        .boot = node->boot,
        .report = find_node_report,
        .policy_input = policy_input,
        .tell = send_run_message,
        .context = node,
    };
    /* The executor and the runs get wrapped drivers. When a request through such a driver fails,
     * the poller reach_watch at once tests whether this node can still reach the request's
     * target. */
    reach_watch_drivers(node->reach_watch, executor.drivers);
    reach_watch_drivers(node->reach_watch, runs.drivers);
    node->programs = (struct local_programs){.loop = node->loop,
                                             .config = &node->config,
                                             .clock = node->clock,
                                             .state = node->state,
                                             .node_id = node->id,
                                             .boot = node->boot,
                                             .on_news = on_program_news,
                                             .context = node};
    node->leader = leader_create(&leader);
    node->executor = executor_create(&executor);
    node->runs = runs_create(&runs);
}

static bool verify_served(void *context, uint32_t service, uint32_t region) {
    struct noctuad *node = context;
    return node->url_watch != NULL && observer_has_current_spec(&node->observer) &&
           url_watch_verify_served(node->url_watch, service, region);
}

static enum error_code start_probes(struct noctuad *node, struct error *error) {
    node->check_trials = (struct check_trials){
        .loop = node->loop, .entropy = node->entropy, .observer = &node->observer};
    struct probe_engine_options options = {
        .applied_index = applied_index,
        .on_result = on_probe_result,
        .on_change = on_opinion,
        .verify_served = verify_served,
        .context = node,
        .secrets = node->config.secrets,
    };
    enum error_code code = probe_engine_create(node->loop, node->clock, node->entropy, &options,
                                               &node->observer.engine, error);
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
                                node->config.control_count, &control, &node->observer.control,
                                error);
}

static enum error_code start_endpoints(struct noctuad *node, struct error *error) {
    const struct node_config *config = &node->config;
    bool public = config->listen.public.port != 0;
    struct http_endpoints_options http = {
        .clock = node->clock,
        .http_host = config->listen.http.host[0] != '\0' ? config->listen.http.host : NULL,
        .http_port = config->listen.http.port,
        .public_host = public ? config->listen.public.host : NULL,
        .public_port = config->listen.public.port,
        .max_connections = config->http_max_connections,
        .lease_polled = &node->lease_polled,
        .page_opened = &node->page_opened,
    };
    (void)uv_async_init(node->loop, &node->lease_polled, node_on_lease_polled);
    (void)uv_async_init(node->loop, &node->page_opened, on_page_opened);
    node->lease_polled.data = node;
    node->page_opened.data = node;
    enum error_code code = http_endpoints_create(&http, &node->publisher.endpoints, error);
    node->lease_asks = (struct lease_asks){
        .endpoints = node->publisher.endpoints, .clock = node->clock, .state = node->state};
    return code;
}

static enum error_code start_operator_server(struct noctuad *node, struct error *error) {
    const struct node_config *config = &node->config;
    struct operator_server_options options = {
        .loop = node->loop,
        .clock = node->clock,
        .identity = node->identity,
        .host = config->listen.api.host,
        .port = config->listen.api.port,
        .calls = node_operator_calls(node),
    };
    return operator_server_create(&options, &node->server, error);
}

static enum error_code join_group(struct noctuad *node, struct error *error) {
    /* event_log.c treats the entries up to replay_end_log_index as replayed, which means that an
     * earlier process has already logged their events. node_begin_event_log sets that index later.
     * But in a group of one node, replica_start applies the whole log at once. So set the index to
     * UINT64_MAX for now, which marks all those entries as replayed. */
    node->replay_end_log_index = UINT64_MAX;
    return replica_start(node->replica, error);
}

/* --- the node's life --- */

static void init_handles(struct noctuad *node) {
    uv_timer_t *timers[] = {&node->observe_timer, &node->report_timer, &node->publish_timer,
                            &node->prepare_timer, &node->tell_timer,   &node->drain_timer,
                            &node->watchdog_timer};
    uv_signal_t *signals[] = {&node->terminate, &node->interrupt, &node->hangup};
    for (size_t i = 0; i < ARRAY_LENGTH(timers); i++) {
        (void)uv_timer_init(node->loop, timers[i]);
        timers[i]->data = node;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(signals); i++) {
        (void)uv_signal_init(node->loop, signals[i]);
        signals[i]->data = node;
    }
}

/* Each stage may use what the earlier stages have created. */
enum error_code node_create_modules(struct noctuad *node, struct error *error) {
    init_handles(node);
    node->readings = readings_create();
    enum error_code code = start_replica(node, error);
    code = code == ERROR_OK ? start_publisher(node, error) : code;
    code = code == ERROR_OK ? node_create_drivers(node, error) : code;
    if (code != ERROR_OK) {
        return code;
    }
    start_notifying(node);
    start_observer(node);
    start_pollers(node);
    start_workers(node);
    code = start_probes(node, error);
    code = code == ERROR_OK ? start_endpoints(node, error) : code;
    code = code == ERROR_OK ? start_operator_server(node, error) : code;
    return code == ERROR_OK ? join_group(node, error) : code;
}

/* Starts the rounds and the signal handlers, and announces that the node is running. */
static void begin_running(struct noctuad *node) {
    node_begin_event_log(node);
    node->began_ms = clock_boottime_ms(node->clock);
    alarms_begin(&node->alarms, node->began_ms);
    node_begin_rounds(node);
    (void)uv_signal_start(&node->terminate, node_on_end_signal, SIGTERM);
    (void)uv_signal_start(&node->interrupt, node_on_end_signal, SIGINT);
    (void)uv_signal_start(&node->hangup, node_on_reload_signal, SIGHUP);
    shutdown_set_deadline();
    LOG_EVENT(NODE_STARTED, LOG_TEXT("version", NOCTUA_VERSION),
              LOG_TEXT("cluster", node->config.cluster), LOG_TEXT("region", node->config.region),
              LOG_TEXT("data", node->config.data),
              LOG_U64("api", operator_server_port(node->server)),
              LOG_U64("http", http_endpoints_port(node->publisher.endpoints)));
    node_notify_ready(node);
}

/* Frees the memory that had to outlive the event loop. */
static void free_modules(struct noctuad *node) {
    restart_store_last_routes(node->publisher.restart);
    restart_destroy(node->publisher.restart);
    node->publisher.restart = NULL;
    publisher_finish(&node->publisher);
    metrics_destroy(node->publisher.metrics);
    for (size_t i = 0; i < NODE_POLLER_COUNT; i++) {
        poller_destroy(node->pollers[i]);
    }
    readings_destroy(node->readings);
    observer_finish(&node->observer);
    alarms_finish(&node->alarms);
    free(node->messages.notify);
    tls_identity_unref(node->identity);
}

int node_run(struct noctuad *node) {
    struct error error = {0};
    if (node_create_modules(node, &error) != ERROR_OK) {
        /* The modules that did start needn't be closed. They hold only locks and files, which the
         * kernel releases when the process exits. */
        node_log_and_page_failure(node, &error);
        return exit_status_of(&error);
    }
    begin_running(node);
    (void)uv_run(node->loop, UV_RUN_DEFAULT);
    free_modules(node);
    return EXIT_SUCCESS;
}

/* A node has four rounds, and each is one function here:
 *
 *   lead            on the leader, after each applied entry: judges, and carries out
 *   observe         each second: tests routes, and reports to the leader, which also lists backups
 *   tell_people     twice a second: pages and messages
 *   publish         each second, and after each change: the answers of the HTTP port
 */
#include "round.h"

#include "base/log.h"
#include "base/text.h"
#include "alarms.h"
#include "backup_watch.h"
#include "drivers.h"
#include "event_log.h"
#include "handing_over.h"
#include "leasing.h"
#include "messages.h"
#include "probing.h"
#include "programs.h"
#include "publishing.h"
#include "reaching.h"
#include "reporting.h"
#include "soon.h"
#include "supervisor.h"
#include "waiting_steps.h"
#include "watching.h"

#define PUBLISH_AGAIN_MS 10 /* while a change waits for this node's disk */
#define PREPARE_EVERY_MS 60000
#define ALARM_EVERY_MS 500

/* --- the leader --- */

/* Each worker derives its work from committed state, so no worker calls another. A worker proposes
 * what it found, and the applied entry begins the next round. The workers start in this order
 * once the entry is applied; a worker that waits (for `confirm`, a target, a back-off) has its own
 * timer. On a follower they all rest. */
static void lead(struct noctuad *node) {
    /* 1. Judge: commit opinions, suspect a region, decide a move (core/verdict/policy.c). */
    leader_poke(node->leader);
    /* 2. Move: take the next step of each open execution (core/pending.c, executor/steps.c). */
    executor_poke(node->executor);
    /* 3. Check: read the targets that a move or a spec has changed (executor/inspector.c). */
    inspector_poke(node->inspector);
    capacity_watch_poke(node->capacity_watch);
    /* 4. Run: take the next step of each runbook (executor/runs.c). */
    runs_poke(node->runs);
}

void node_lead(struct noctuad *node, bool leads, uint64_t term) {
    leader_lead(node->leader, leads, term);
    leases_lead(&node->leases, leads, clock_boottime_ms(node->clock));
    executor_lead(node->executor, leads, term);
    inspector_lead(node->inspector, leads);
    capacity_watch_lead(node->capacity_watch, leads, term);
    latch_watch_lead(node->latch_watch, leads);
    dns_watch_lead(node->dns_watch, leads);
    runs_lead(node->runs, leads, term);
}

/* --- every node --- */

static void send_report(struct noctuad *node) {
    if (!node->stopping) {
        node_run_programs(node);
        node_build_report(node);
        replica_send_report(node->replica, &node->reporting->report);
    }
}

static void observe(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    node_share_rosters(node);
    node_notice_configs(node);
    node_test_routes(node);
    send_report(node);
    node_spread_failures(node, &node->reporting->report);
    node_look_for_heir(node);
    node_watch_backups(node);
}

static void tell_people(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    struct facts facts;
    node_alarm_facts(node, &facts);
    node_look_at_alarms(node, &facts);
    node_note_waiting_steps(node, &facts);
    node_look_at_messages(node, &facts);
}

static void publish(uv_timer_t *timer) {
    if (!node_publish(timer->data)) {
        (void)uv_timer_start(timer, publish, PUBLISH_AGAIN_MS, PUBLISH_EVERY_MS);
    }
    node_tell_status(timer->data);
}

/* --- what begins a round out of turn --- */

static void on_report_soon(uv_timer_t *timer) {
    send_report(timer->data);
}

static void on_prepare_timer(uv_timer_t *timer) {
    node_prepare_drivers(timer->data);
}

static void prepare_drivers_soon(struct noctuad *node) {
    (void)uv_timer_start(&node->rounds->prepare_timer, on_prepare_timer, 0, PREPARE_EVERY_MS);
}

static void follow_state(struct noctuad *node) {
    node_note_windows(node);
    node_configure_probes(node);
}

void node_on_applied(void *context, uint64_t index, const struct command *command,
                     enum core_error result, uint64_t proposed_ms) {
    struct noctuad *node = context;
    (void)proposed_ms;
    node_log_applied(node, index, command, result);
    if (node->stopping) {
        return; /* the parts are closing or gone */
    }
    node_note_rejoining(node, command);
    follow_state(node);
    metrics_count_events(node->metrics, replica_state(node->replica));
    operator_server_on_applied(node->server);
    lead(node);
    if (command->kind == COMMAND_LEADER) {
        node_report_soon(node); /* a new leader knows nothing of us yet */
    }
    if (command->kind == COMMAND_TICK && node_has_open_window(node)) {
        node_report_soon(node); /* only evidence from after this entry counts */
    }
    if (command->kind == COMMAND_SWITCH && node_ask_for_leases(node, true)) {
        send_report(node);
    }
    if (command->kind == COMMAND_SPEC && result == CORE_OK) {
        prepare_drivers_soon(node);
        node_report_soon(node); /* the leader ignores reports about an older spec */
    }
    node_publish_soon(node);
}

void node_on_restored(void *context) {
    struct noctuad *node = context;
    node_init_probing(node);
    if (node->probes != NULL && !node->stopping) {
        node_note_rejoining(node, NULL);
        follow_state(node);
        node_publish_soon(node); /* the snapshot may be a move further */
    }
}

void node_on_leadership(void *context, bool leads, uint64_t term) {
    struct noctuad *node = context;
    LOG_EVENT(LEADERSHIP, LOG_BOOL("leads", leads), LOG_U64("term", term));
    if (node->stopping || node->ending) {
        return;
    }
    node_lead(node, leads, term);
    probe_mongo_lead(node->sets, leads);
    if (leads) {
        send_report(node);
    }
    node_publish_soon(node);
}

void node_on_report(void *context, const struct report *report) {
    struct noctuad *node = context;
    if (!node->stopping) {
        leader_on_report(node->leader, report);
        route_watch_hear(node->route_watch, report, false);
        node_answer_lease(node, report);
    }
}

void node_on_lease_polled(uv_async_t *async) {
    if (node_ask_for_leases(async->data, false)) {
        send_report(async->data);
    }
}

/* --- the timers --- */

#define TIMERS_OF(node)                                                                            \
    {                                                                                              \
        &(node)->rounds->second_timer, &(node)->soon->report_timer, &(node)->soon->publish_timer,  \
            &(node)->rounds->prepare_timer, &(node)->rounds->alarm_timer                           \
    }

void node_init_rounds(struct noctuad *node) {
    uv_timer_t *timers[] = TIMERS_OF(node);
    for (size_t i = 0; i < ARRAY_LENGTH(timers); i++) {
        (void)uv_timer_init(node->loop, timers[i]);
        timers[i]->data = node;
    }
    node->soon->on_report = on_report_soon;
}

void node_begin_rounds(struct noctuad *node) {
    (void)uv_timer_start(&node->rounds->alarm_timer, tell_people, ALARM_EVERY_MS, ALARM_EVERY_MS);
    follow_state(node);
    (void)uv_timer_start(&node->rounds->second_timer, observe, 0, REPORT_INTERVAL_MS);
    (void)uv_timer_start(&node->soon->publish_timer, publish, 0, PUBLISH_EVERY_MS);
    prepare_drivers_soon(node);
}

void node_close_rounds(struct noctuad *node) {
    uv_timer_t *timers[] = TIMERS_OF(node);
    for (size_t i = 0; i < ARRAY_LENGTH(timers); i++) {
        uv_close((uv_handle_t *)timers[i], NULL);
    }
}

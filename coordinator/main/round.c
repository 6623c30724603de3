/* What a node does, and in which order. Start reading the daemon here.
 *
 * A node has five rounds, and each round is one function in this file:
 *
 *   lead             on the leader, after each applied entry: makes decisions and carries them out
 *   observe          each second: runs the pollers that have no timer, and then act_and_report
 *   act_and_report   also whenever something changes: runs programs, and reports to the leader
 *   tell_people      twice a second: sends alarms and messages
 *   publish          each second, and after each change: renews the answers of the HTTP port
 *
 * Everything that a node reads from outside at intervals, apart from the probes, is a row of the
 * table in node_begin_pollers. */
#include "main/node.h"

#include "base/log.h"
#include "base/text.h"
#include "core/pace.h"
#include "readings/table.h"

#define PUBLISH_EVERY_MS 1000
/* The HTTP port may show a change only once its log entry is on this node's disk. While the entry
 * isn't there yet, the function `publish` retries at this interval. */
#define PUBLISH_AGAIN_MS 10
#define PREPARE_EVERY_MS 60000
#define TELL_EVERY_MS 500

/* --- the periodic readings --- */

void node_begin_pollers(struct noctuad *node) {
    const struct {
        struct poller *poller;
        struct poller_schedule schedule;
    } table[] = {
        /* Reads the fences of zones, replica sets and latches, and the zones' DNS records. */
        {POLLER(node->inspector), {.where = POLL_ON_LEADER, .pace = POLL_SELF_PACED}},
        /* Looks for a successor's fence at the targets of each service with a lease. */
        {POLLER(node->fence_watch),
         {.where = POLL_ON_LEADER, .pace = POLL_TICKING, .tick_ms = FENCE_WATCH_TICK_MS}},
        /* Judges the other record sets in the inspector's readings, and looks up the records'
         * targets. */
        {POLLER(node->name_watch), {.where = POLL_ON_LEADER, .pace = POLL_WITH_REPORT}},
        /* Finds the regions of services that an admin is about to adopt. */
        {POLLER(node->finder), {.where = POLL_ON_LEADER, .pace = POLL_SELF_PACED}},
        /* Reads how many copies (such as pods) of each service run in each region. */
        {POLLER(node->capacity_watch), {.where = POLL_ON_LEADER, .pace = POLL_SELF_PACED}},
        /* Reads the vCPU quotas that limit those copies at AWS. */
        {POLLER(node->vcpu_watch),
         {.where = POLL_ON_LEADER,
          .pace = POLL_TICKING,
          .first_ms = VCPU_WATCH_GAP_MS,
          .tick_ms = VCPU_WATCH_GAP_MS}},
        /* Scales up a standby while the active region is suspected. */
        {POLLER(node->early_raiser), {.where = POLL_ON_LEADER, .pace = POLL_WITH_REPORT}},
        /* Tests that this node may write each latch, except the latches that the poller reach_watch
         * (below) already tests. On the leader, also reads the latch's Route 53 health checks. */
        {POLLER(node->latch_watch),
         {.where = POLL_ON_EVERY_NODE, .pace = POLL_SELF_PACED, .first_ms = 2000}},
        /* Reads what name servers answer, and the Route 53 health checks of the DNS records. */
        {POLLER(node->dns_watch), {.where = POLL_ON_LEADER, .pace = POLL_TICKING, .tick_ms = 500}},
        /* Times a real change in each zone, and checks signatures. */
        {POLLER(node->rehearsal_watch),
         {.where = POLL_ON_LEADER, .pace = POLL_TICKING, .tick_ms = 1000}},
        /* Tests a zone when an admin asks for that. */
        {POLLER(node->selftest), {.where = POLL_ON_LEADER, .pace = POLL_SELF_PACED}},
        /* Reads the roles and positions of the watched databases. */
        {POLLER(node->database_watch), {.where = POLL_ON_EVERY_NODE, .pace = POLL_SELF_PACED}},
        /* Requests each service's `public_url` in each of its regions. */
        {POLLER(node->url_watch), {.where = POLL_ON_EVERY_NODE, .pace = POLL_WITH_REPORT}},
        /* Requests each service's `public_url` where DNS really sends its users. */
        {POLLER(node->served_watch), {.where = POLL_ON_LEADER, .pace = POLL_WITH_REPORT}},
        /* Reads the states of the CloudWatch alarms that the spec uses as checks. */
        {POLLER(node->observer.cloudwatch), {.where = POLL_ON_EVERY_NODE, .pace = POLL_SELF_PACED}},
        /* The next two pollers test whether this node can reach outside systems: the first the
         * spec's targets, the second the receivers of alarms and messages. */
        {POLLER(node->reach_watch), {.where = POLL_ON_EVERY_NODE, .pace = POLL_WITH_REPORT}},
        {POLLER(node->receiver_reach), {.where = POLL_ON_EVERY_NODE, .pace = POLL_WITH_REPORT}},
        /* Lists the S3 buckets of the backups, to find the newest ones. */
        {POLLER(node->backup_watch), {.where = POLL_ON_LEADER, .pace = POLL_WITH_REPORT}},
        /* Commits what the readings above show of each open outage, and so ends the outage. */
        {POLLER(node->outage_watch),
         {.where = POLL_ON_LEADER, .pace = POLL_TICKING, .tick_ms = 500}},
    };
    static_assert(ARRAY_LENGTH(table) == NODE_POLLER_COUNT, "node->pollers holds every row");
    for (size_t i = 0; i < NODE_POLLER_COUNT; i++) {
        node->pollers[i] = table[i].poller;
        poller_begin(table[i].poller, &table[i].schedule);
    }
}

static void run_pollers_without_timer(struct noctuad *node) {
    for (size_t i = 0; i < NODE_POLLER_COUNT && !node->ending; i++) {
        if (node->pollers[i]->schedule.pace == POLL_WITH_REPORT) {
            poller_run(node->pollers[i]);
        }
    }
}

/* --- the leader --- */

/* Wakes the four modules that do the leader's work, in the order below. On a follower, they do
 * nothing.
 *
 * The modules never call each other. Each finds its work in the committed state, and proposes a log
 * entry with its result. Applying that entry calls this function again, which lets the next module
 * go on. A module that has to wait, for example for the end of a confirm window, sets its own
 * timer. */
static void lead(struct noctuad *node) {
    /* 1. Judge: commit opinions, suspect a region, decide a move (core/verdict/policy.c). */
    leader_poke(node->leader);
    /* 2. Move: take the next step of each open execution (core/pending.c, executor/steps.c). */
    executor_poke(node->executor);
    /* 3. Check: tell the pollers that an entry was applied. If a move or a new spec has changed a
     * target, that target is then read again (watch/inspector.c). */
    for (size_t i = 0; i < NODE_POLLER_COUNT; i++) {
        poller_on_applied(node->pollers[i]);
    }
    /* 4. Run: take the next step of each runbook (executor/runs.c). */
    runs_poke(node->runs);
}

void node_lead(struct noctuad *node, bool leads, uint64_t term) {
    readings_forget(node->readings);
    leader_lead(node->leader, leads, term);
    leases_lead(&node->leases, leads, clock_boottime_ms(node->clock));
    executor_lead(node->executor, leads, term);
    for (size_t i = 0; i < NODE_POLLER_COUNT; i++) {
        poller_lead(node->pollers[i], leads, term);
    }
    if (leads) {
        node_see_leader(node);
    }
    runs_lead(node->runs, leads, term);
}

/* --- every node --- */

static void on_report_timer(uv_timer_t *timer);

static bool hears_leader(const struct noctuad *node, const struct replica_status *status) {
    constexpr uint64_t silent_ms = 3000;
    return status->caught_up &&
           clock_boottime_ms(node->programs.clock) < status->quorum_contact_ms + silent_ms;
}

static void act_and_report(struct noctuad *node) {
    struct replica_status status;
    if (node->stopping) {
        return;
    }
    replica_read_status(node->replica, &status);
    if (status.is_damaged) {
        local_programs_withdraw_all(&node->programs);
        return;
    }
    /* 1. Start the runbook programs that the log assigns to this node, and stop those whose steps
     * were given up. This must precede every report to the leader, because a report gives the state
     * of each such program. */
    node->programs.is_current = hears_leader(node, &status);
    local_programs_run(&node->programs);
    if (local_programs_hold_report(&node->programs)) {
        return;
    }
    /* 2. Report to the leader: this node's opinions, the state of its runbook programs, and the
     * results of its pollers. The leader also keeps the doubts about its own probes. */
    node_send_report(node);
    if (status.leads) {
        observer_write_doubts(&node->observer, node->readings);
    }
    /* 3. If a confirm window ends before the next regular report, report again at that moment. */
    uint64_t next_ms = pace_next_report_ms(node->state, &node->report);
    if (next_ms < REPORT_INTERVAL_MS && !uv_is_active((uv_handle_t *)&node->report_timer)) {
        (void)uv_timer_start(&node->report_timer, on_report_timer, next_ms, 0);
    }
}

/* Tells the inspector (the poller that reads fences) the config version of each replica set, as
 * this node's probes have seen it. If the version is new, the inspector reads the set's fence at
 * once. */
static void pass_on_set_configs(struct noctuad *node) {
    if (!observer_has_current_spec(&node->observer)) {
        return;
    }
    for (uint32_t s = 0; s < node->state->spec.service_count; s++) {
        struct mongo_facts facts;
        if (probe_mongo_facts(node->observer.sets, s, &facts) && facts.config_committed) {
            inspector_see_config(node->inspector, s, facts.config_version);
        }
    }
}

static void observe(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    struct replica_status status;
    struct facts facts;
    replica_read_status(node->replica, &status);
    observer_share_rosters(&node->observer, status.leads);
    pass_on_set_configs(node);
    run_pollers_without_timer(node);
    act_and_report(node);
    node_spread_reach_failures(node);
    if (!node->ending && !handover_is_under_way(&node->handover)) {
        node_facts(node, &facts);
        handover_if_better(&node->handover, &facts);
    }
}

static void tell_people(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    struct facts facts;
    node_facts(node, &facts);
    /* After a restart, node->state is only this node's last snapshot, until the node has caught up
     * with a leader. The snapshot may name an active region that the service has since left. So if
     * catching up takes long, decide on alarms with a newer state, which is built from the whole
     * log on this node's disk. */
    if (!facts.was_caught_up && facts.now_ms - node->began_ms >= PAGING_HEARS_LEADER_MS) {
        restart_shown_facts(node->publisher.restart, &facts);
        if (facts.leader_id == 0 && facts.state != node->state) {
            observer_probe_by_disk(&node->observer, facts.state);
        }
    }
    alarms_judge(&node->alarms, &facts);
    outage_watch_note_quorum(node->outage_watch, &facts);
    node_log_file_trouble(node, &facts);
    waiting_steps_note(&node->waiting_steps, &facts);
    messages_send_due(&node->messages, facts.leads && !node->ending);
}

static void publish(uv_timer_t *timer) {
    struct noctuad *node = timer->data;
    struct facts facts;
    restart_endpoint_facts(node->publisher.restart, node->began_ms, &facts);
    if (!facts.is_from_disk) {
        facts.probes = observer_list_probes(&node->observer, &facts.probe_count);
    }
    if (!publisher_publish(&node->publisher, &facts)) {
        (void)uv_timer_start(timer, publish, PUBLISH_AGAIN_MS, PUBLISH_EVERY_MS);
    }
    node_notify_status(node);
}

/* --- the timers --- */

static void on_report_timer(uv_timer_t *timer) {
    act_and_report(timer->data);
}

void node_report_soon(struct noctuad *node) {
    bool is_due = uv_is_active((uv_handle_t *)&node->report_timer) &&
                  uv_timer_get_due_in(&node->report_timer) == 0;
    if (!node->stopping && !is_due) {
        (void)uv_timer_start(&node->report_timer, on_report_timer, 0, 0);
    }
}

void node_publish_soon(struct noctuad *node) {
    if (!node->stopping && uv_timer_get_due_in(&node->publish_timer) > 0) {
        (void)uv_timer_start(&node->publish_timer, publish, 0, PUBLISH_EVERY_MS);
    }
}

static void on_prepare_timer(uv_timer_t *timer) {
    node_prepare_drivers(timer->data);
}

static void prepare_drivers_soon(struct noctuad *node) {
    (void)uv_timer_start(&node->prepare_timer, on_prepare_timer, 0, PREPARE_EVERY_MS);
}

static void update_observer(struct noctuad *node) {
    observer_note_windows(&node->observer);
    observer_configure(&node->observer);
}

void node_begin_rounds(struct noctuad *node) {
    (void)uv_timer_start(&node->tell_timer, tell_people, TELL_EVERY_MS, TELL_EVERY_MS);
    update_observer(node);
    (void)uv_timer_start(&node->observe_timer, observe, 0, REPORT_INTERVAL_MS);
    (void)uv_timer_start(&node->publish_timer, publish, 0, PUBLISH_EVERY_MS);
    prepare_drivers_soon(node);
}

/* --- events that begin an extra round --- */

void node_on_applied(void *context, uint64_t index, const struct command *command,
                     enum core_error result, uint64_t proposed_ms) {
    struct noctuad *node = context;
    (void)proposed_ms;
    node_log_applied(node, index, command, result);
    if (node->stopping) {
        return; /* the modules are closing or gone */
    }
    readings_follow_spec(node->readings, node->state);
    observer_note_rejoining(&node->observer, command, node->report.node_id);
    update_observer(node);
    metrics_count_events(node->publisher.metrics, node->state);
    operator_server_on_applied(node->server);
    local_programs_on_applied(&node->programs);
    lead(node);
    if (command->kind == COMMAND_LEADER) {
        /* The entry LEADER announces a new leader, which has no report from this node yet. */
        node_report_soon(node);
    }
    if (command->kind == COMMAND_TICK && observer_has_open_window(&node->observer)) {
        /* A confirm window is open. The leader may decide the failover only with reports that were
         * made after the last TICK entry, so send a new report. */
        node_report_soon(node);
    }
    if (command->kind == COMMAND_SWITCH && lease_asks_renew(&node->lease_asks, true)) {
        act_and_report(node);
    }
    if (command->kind == COMMAND_SPEC && result == CORE_OK) {
        prepare_drivers_soon(node);
        /* The leader ignores reports that were made under an older spec, so send a new one. */
        node_report_soon(node);
    }
    node_publish_soon(node);
}

void node_on_restored(void *context, bool was_damaged) {
    struct noctuad *node = context;
    /* Everything that was derived from the spec is made again, because the former state may have
     * had a damaged spec under the same index. */
    node->observer.spec_index = OBSERVER_NO_SPEC;
    node->messages.notify_spec_index = 0;
    node->programs.checked_spec_index = 0;
    node->readings->spec_index = 0;
    for (size_t i = 0; i < NODE_POLLER_COUNT && node->pollers[i] != NULL; i++) {
        node->pollers[i]->spec_index = 0;
    }
    if (node->observer.engine != NULL && !node->stopping) {
        observer_note_rejoining(&node->observer, NULL, node->report.node_id);
        update_observer(node);
        if (was_damaged) {
            local_programs_withdraw_all(&node->programs);
        } else {
            local_programs_on_applied(&node->programs);
        }
        /* The leader may have no report from this node, if its state was damaged. */
        node_report_soon(node);
        /* The restored snapshot may contain a move that the HTTP port doesn't show yet. */
        node_publish_soon(node);
    }
}

void node_on_leadership(void *context, bool leads, uint64_t term) {
    struct noctuad *node = context;
    LOG_EVENT(LEADERSHIP, LOG_BOOL("leads", leads), LOG_U64("term", term));
    if (node->stopping || node->ending) {
        return;
    }
    node_lead(node, leads, term);
    probe_mongo_lead(node->observer.sets, leads);
    if (leads) {
        act_and_report(node);
    }
    node_publish_soon(node);
}

void node_on_report(void *context, const struct report *report) {
    struct noctuad *node = context;
    if (!node->stopping) {
        leader_on_report(node->leader, report);
        reach_watch_compare_report(node->reach_watch, report, false);
        node_grant_leases(node, report);
    }
}

/* Runs on a follower that has received the leader's own report. The leader sends that report when
 * it can't reach a target. The follower then tests whether it can reach the target itself. */
void node_on_leader_report(void *context, const struct report *report) {
    struct noctuad *node = context;
    if (!node->stopping) {
        reach_watch_compare_report(node->reach_watch, report, true);
        run_pollers_without_timer(node);
    }
}

void node_on_lease_polled(uv_async_t *async) {
    struct noctuad *node = async->data;
    if (!node->stopping && lease_asks_renew(&node->lease_asks, false)) {
        act_and_report(node);
    }
}

void node_on_lease(void *context, const struct lease_answer *answer) {
    struct noctuad *node = context;
    /* The boot number rises with each start of the daemon. Ignore an answer with another boot
     * number, because it was meant for an earlier process of this node. */
    if (!node->stopping && answer->boot == node->boot &&
        lease_asks_take_answer(&node->lease_asks, answer)) {
        node_publish_soon(node);
    }
}

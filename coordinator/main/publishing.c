#include "publishing.h"

#include <stdlib.h>

#include "incidents.h"
#include "page.h"
#include "restart.h"

static void fill_probe(void *context, const struct probe_check_view *check) {
    static const enum opinion_value values[] = {OPINION_UNKNOWN, OPINION_UP, OPINION_DOWN};
    struct noctuad *node = context;
    const struct probe_debounce *debounce = check->debounce;
    const struct probe_result *last = &debounce->last;
    uint64_t now_ms = node->publishing->probes_ms;
    uint64_t since_ms = debounce->failing_since_ms;
    if (node->publishing->probe_count == node->publishing->probe_max) {
        return;
    }
    node->publishing->probe_facts[node->publishing->probe_count++] = (struct probe_facts){
        .service = check->target->service,
        .region = check->target->region,
        .check = check->target->check,
        .state = values[debounce->state],
        .code = debounce->has_result ? probe_result_text(last->code) : "",
        .http_status = debounce->has_result ? last->http_status : 0,
        .duration_ms = debounce->has_result ? (uint32_t)(last->finish_ms - last->start_ms) : 0,
        .failing_ms = since_ms != 0 && since_ms < now_ms ? now_ms - since_ms : 0,
        .errors_percent = probe_share_percent(&debounce->share),
        .errors_day_percent = probe_share_day_percent(&debounce->share),
    };
}

static void gather_probes(struct noctuad *node, struct facts *ret) {
    struct probe_engine_stats stats;
    probe_engine_stats(node->probes, &stats);
    if (stats.check_count > node->publishing->probe_max) {
        struct probe_facts *grown =
            realloc(node->publishing->probe_facts, stats.check_count * sizeof *grown);
        if (grown != NULL) {
            node->publishing->probe_facts = grown;
            node->publishing->probe_max = stats.check_count;
        }
    }
    node->publishing->probe_count = 0;
    node->publishing->probes_ms = ret->now_ms;
    probe_engine_each(node->probes, fill_probe, node);
    ret->probes = node->publishing->probe_facts;
    ret->probe_count = node->publishing->probe_count;
}

static void gather_alarms(const struct noctuad *node, struct facts *ret) {
    const struct incidents *incidents = node->incidents;
    ret->group_alarms = incidents_alarms(incidents, "");
    for (uint32_t s = 0; s < ret->state->spec.service_count; s++) {
        ret->service_alarms[s] = incidents_alarms(incidents, ret->state->services[s].name);
    }
    ret->alarms_told = pager_is_told(node->pager);
}

bool node_publish(struct noctuad *node) {
    struct facts facts;
    node_endpoint_facts(node, &facts);
    if (!facts.is_from_disk) {
        gather_probes(node, &facts);
    }
    gather_alarms(node, &facts);
    bool render = node->publishing->view == NULL ||
                  facts.now_ms - node->publishing->documents_ms >= node->documents_every_ms;
    if (render) {
        node->publishing->documents_ms = facts.now_ms;
    }
    struct view *view = view_build(&facts, node->metrics, render ? NULL : node->publishing->view);
    if (view == NULL) {
        return true; /* the last answer goes on, and ages */
    }
    node_fill_pages(node, &facts, view);
    bool is_stored = node_store_routes(node, &facts);
    if (!is_stored) {
        view_keep_routes(view, node->publishing->view);
    }
    view_release(node->publishing->view);
    node->publishing->view = view_acquire(view);
    http_endpoints_publish(node->endpoints, view);
    http_endpoints_publish_events(node->endpoints, replica_state(node->replica));
    return is_stored;
}

void node_finish_publishing(struct noctuad *node) {
    view_release(node->publishing->view);
    node_forget_pages(node);
    free(node->publishing->probe_facts);
}

/* Adds the rows to the output of `noctuactl ready` that say what each node can't reach
 * (explain/reach.h). After the active region's death, any surviving node may be elected leader, but
 * it then hands the leadership over to a node that reaches more. So a row fails only if no
 * surviving node could carry out the move; otherwise it warns. */
#include <stdio.h>

#include "explain/rehearsal.h"
#include "explain/replica_set.h"
#include "explain/reach.h"
#include "base/text.h"
#include "explain/words.h"
#include "rows.h"

/* Adds a row to the output of `noctuactl ready`, such as "n2, n3 can't use zone Z1: no AWS
 * credentials". */
static void add_reach_failure(struct ready *ready, const char *what, uint32_t nodes,
                              const char *name, const char *cause, enum ready_result result) {
    const char *names = NODES_OF(ready->facts->state, nodes);
    ready_add(
        ready, what,
        document_format("%s can't use%s%s: %s", names, name[0] == '\0' ? "" : " ", name, cause),
        "every node", result);
}

/* `nodes` is a bit mask of nodes that can't reach a system which a leader needs to finish the move.
 * Returns whether their row in `noctuactl ready` fails or only warns. It fails if both of these are
 * true: one of these nodes could be elected leader, and even the best suited surviving node
 * couldn't finish the move. */
static enum ready_result result_if_needed(const struct ready *ready, uint32_t nodes) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    return rehearsal->lacks_reach && (nodes & rehearsal->leaders) != 0 ? READY_FAIL : READY_WARNING;
}

static void add_cut_links(struct ready *ready) {
    const struct state *state = ready->facts->state;
    for (uint32_t a = 0; a < state->node_count; a++) {
        for (uint32_t b = a + 1; b < state->node_count; b++) {
            if (reach_link_is_cut(ready->facts, a, b)) {
                ready_warn(ready, "links", "every pair",
                           "%s and %s have no link: check `peers`, routes and "
                           "firewalls on both",
                           state->nodes[a].name, state->nodes[b].name);
            }
        }
    }
}

/* `route` records one node's failure to reach an outside system. Returns all nodes, as bits, that
 * fail to reach the same system for the same cause. Returns 0 if the move wouldn't use that
 * system. */
static uint32_t find_nodes_failing_alike(const struct ready *ready,
                                         const struct reach_entry *route) {
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < ready->facts->state->node_count; n++) {
        const struct report *report = reach_report(ready->facts, n);
        const struct reach_entry *same =
            report == NULL ? NULL : reach_find_entry(report, route->kind, route->id);
        if (same != NULL && reach_entry_hinders(same, ready->service, ready->rehearsal->to) &&
            text_equal(same->name, route->name) && text_equal(same->cause, route->cause)) {
            nodes |= 1U << n;
        }
    }
    return nodes;
}

/* Adds a row to the output of `noctuactl ready` for each target, or receiver of alarms or messages,
 * that the node can't reach. Nodes with the same failure share one row, which is added when this
 * function is called for the first of them. */
static void add_unreachable_systems(struct ready *ready, uint32_t node) {
    static const char *const rows[REACH_KIND_COUNT] = {
        [ROUTE_ZONE] = "reach",  [ROUTE_LATCH] = "reach",       [ROUTE_CAPACITY] = "reach",
        [ROUTE_PAGES] = "pages", [ROUTE_MESSAGES] = "messages",
    };
    const struct report *report = reach_report(ready->facts, node);
    for (uint32_t i = 0; report != NULL && i < report->route_count; i++) {
        const struct reach_entry *route = &report->routes[i];
        uint32_t nodes = find_nodes_failing_alike(ready, route);
        bool is_first = (nodes >> node & 1) != 0 && (nodes & ((1U << node) - 1)) == 0;
        if (is_first && !route->works) {
            bool is_needed = reach_entry_is_needed(ready->facts->state, route, ready->service,
                                                   ready->rehearsal->to);
            add_reach_failure(ready, rows[route->kind], nodes, route->name, route->cause,
                              is_needed ? result_if_needed(ready, nodes) : READY_WARNING);
        }
    }
}

/* Adds one row to the output of `noctuactl ready` if the node can't reach members of the replica
 * set that other nodes reach. The row names only the first such member, because the cause is
 * usually the same for all. Members in the active region are ignored, since a failover doesn't need
 * them. */
static void add_unreachable_members(struct ready *ready, uint32_t node,
                                    const struct mongo_view *view) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    const char *host = NULL;
    const char *cause = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        const char *trouble = reach_member_trouble(ready->facts, node, ready->service, member);
        if (trouble != NULL && member->region != rehearsal->lost && count++ == 0) {
            host = member->host;
            cause = trouble;
        }
    }
    if (count == 0) {
        return;
    }
    char name[MONGO_HOST_SIZE + 32];
    (void)snprintf(name, sizeof name, count == 1 ? "member %s" : "member %s and %u more", host,
                   (unsigned)count - 1);
    bool is_needed =
        reach_lacks_set(ready->facts, node, ready->service, rehearsal->lost, rehearsal->to, view);
    add_reach_failure(ready, "reach", 1U << node, name, cause,
                      is_needed ? result_if_needed(ready, 1U << node) : READY_WARNING);
}

/* Warns of nodes that have no receiver for their alarms. If no node has a receiver, a service in
 * mode `observe` gets no warning, because its outages page nobody anyway. */
static void add_nodes_without_pager(struct ready *ready) {
    uint32_t paging = 0;
    uint32_t silent = 0;
    for (uint32_t n = 0; n < ready->facts->state->node_count; n++) {
        const struct report *report = reach_report(ready->facts, n);
        paging |= report != NULL && report->pages ? 1U << n : 0;
        silent |= report != NULL && !report->pages ? 1U << n : 0;
    }
    bool is_observed = ready->facts->state->spec.services[ready->service].mode == MODE_OBSERVE;
    if (silent != 0 && (paging != 0 || !is_observed)) {
        ready_warn(ready, "pages", "every node",
                   "%s can't page: set `alarm.pagerduty`, `alarm.slack` or `alarm.url` in "
                   "noctuad.yaml there",
                   NODES_OF(ready->facts->state, silent));
    }
}

void ready_add_reach(struct ready *ready) {
    const struct facts *facts = ready->facts;
    size_t rows_before = json_array_size(ready->rows);
    uint32_t reporting = 0;
    struct mongo_view view;
    facts_view_set(facts, ready->service, &view);
    add_cut_links(ready);
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        reporting |= reach_report(facts, n) != NULL ? 1U << n : 0;
        add_unreachable_systems(ready, n);
        add_unreachable_members(ready, n, &view);
    }
    add_nodes_without_pager(ready);
    if (reporting != 0 && json_array_size(ready->rows) == rows_before) {
        ready_add(ready, "reach",
                  document_format("no failure on %s", NODES_OF(facts->state, reporting)),
                  "every node", READY_PASS);
    }
}

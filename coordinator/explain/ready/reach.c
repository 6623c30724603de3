/* The rows of `ready` about what each node can reach (explain/reach.h). Any survivor may be
 * elected, and hands leadership on to one that reaches more. So a row fails only where no survivor
 * is left that could do the move. */
#include <stdio.h>

#include "explain/reach.h"
#include "base/text.h"
#include "ready.h"

/* "n2, n3" */
static void append_names(struct buffer *line, const struct state *state, uint32_t nodes) {
    const char *between = "";
    for (uint32_t n = 0; n < state->node_count; n++) {
        if ((nodes >> n & 1) != 0) {
            buffer_append_format(line, "%s%s", between, state->nodes[n].name);
            between = ", ";
        }
    }
}

/* "n2, n3 can't use zone Z1: no AWS credentials" */
static void add_lack(struct ready *ready, const char *what, uint32_t nodes, const char *verb,
                     const char *name, const char *cause, enum ready_result result) {
    struct buffer line;
    buffer_init(&line, 0);
    append_names(&line, ready->facts->state, nodes);
    buffer_append_format(&line, " can't %s%s%s: %s", verb, name[0] == '\0' ? "" : " ", name, cause);
    ready_add(ready, what, document_line(&line), "every node", result);
    buffer_finish(&line);
}

/* For a lack under which a leader can't end the move. */
static enum ready_result result_of_need(const struct ready *ready, uint32_t nodes) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    return rehearsal->lacks_reach && (nodes & rehearsal->leaders) != 0 ? READY_FAIL : READY_WARNING;
}

static void add_links(struct ready *ready) {
    const struct state *state = ready->facts->state;
    for (uint32_t a = 0; a < state->node_count; a++) {
        for (uint32_t b = a + 1; b < state->node_count; b++) {
            if (reach_link_is_cut(ready->facts, a, b)) {
                ready_add(ready, "links",
                          document_format("%s and %s have no link: check `peers`, routes and "
                                          "firewalls on both",
                                          state->nodes[a].name, state->nodes[b].name),
                          "every pair", READY_WARNING);
            }
        }
    }
}

/* The nodes on which the route fails for the same cause. */
static uint32_t find_alike(const struct ready *ready, const struct report_route *route) {
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < ready->facts->state->node_count; n++) {
        const struct report *report = reach_report(ready->facts, n);
        const struct report_route *same =
            report == NULL ? NULL : reach_find_route(report, route->kind, route->id);
        if (same != NULL && reach_route_hinders(same, ready->service, ready->rehearsal->to) &&
            text_equal(same->name, route->name) && text_equal(same->cause, route->cause)) {
            nodes |= 1U << n;
        }
    }
    return nodes;
}

static void add_routes(struct ready *ready, uint32_t node) {
    static const char *const rows[ROUTE_KIND_COUNT] = {
        [ROUTE_ZONE] = "reach",  [ROUTE_LATCH] = "reach",       [ROUTE_CAPACITY] = "reach",
        [ROUTE_PAGES] = "pages", [ROUTE_MESSAGES] = "messages",
    };
    const struct report *report = reach_report(ready->facts, node);
    for (uint32_t i = 0; report != NULL && i < report->route_count; i++) {
        const struct report_route *route = &report->routes[i];
        uint32_t nodes = find_alike(ready, route);
        bool is_first = (nodes >> node & 1) != 0 && (nodes & ((1U << node) - 1)) == 0;
        if (is_first && !route->works) {
            bool is_needed = reach_route_is_needed(ready->facts->state, route, ready->service,
                                                   ready->rehearsal->to);
            add_lack(ready, rows[route->kind], nodes, "use", route->name, route->cause,
                     is_needed ? result_of_need(ready, nodes) : READY_WARNING);
        }
    }
}

/* A row for each node, with the first member that it lacks: the cause is mostly the same for all. A
 * failover needs no member of the active region. */
static void add_members(struct ready *ready, uint32_t node, const struct mongo_view *view) {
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
    add_lack(ready, "reach", 1U << node, "use", name, cause,
             is_needed ? result_of_need(ready, 1U << node) : READY_WARNING);
}

/* A group may page through nothing but its metrics. If one node pages, though, all must. */
static void add_pages(struct ready *ready) {
    uint32_t paging = 0;
    uint32_t silent = 0;
    for (uint32_t n = 0; n < ready->facts->state->node_count; n++) {
        const struct report *report = reach_report(ready->facts, n);
        paging |= report != NULL && report->pages ? 1U << n : 0;
        silent |= report != NULL && !report->pages ? 1U << n : 0;
    }
    if (paging != 0 && silent != 0) {
        add_lack(ready, "pages", silent, "page", "",
                 "set `alarm.pagerduty` or `alarm.url` in noctuad.yaml there", READY_WARNING);
    }
}

void ready_add_reach(struct ready *ready) {
    const struct facts *facts = ready->facts;
    size_t rows_before = json_array_size(ready->rows);
    uint32_t reporting = 0;
    struct policy_input nothing;
    struct mongo_view view;
    policy_view_set(facts->state, document_policy(facts, &nothing), ready->service, &view);
    add_links(ready);
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        reporting |= reach_report(facts, n) != NULL ? 1U << n : 0;
        add_routes(ready, n);
        add_members(ready, n, &view);
    }
    add_pages(ready);
    if (reporting != 0 && json_array_size(ready->rows) == rows_before) {
        struct buffer line;
        buffer_init(&line, 0);
        buffer_append_text(&line, "no failure on ");
        append_names(&line, facts->state, reporting);
        ready_add(ready, "reach", document_line(&line), "every node", READY_PASS);
        buffer_finish(&line);
    }
}

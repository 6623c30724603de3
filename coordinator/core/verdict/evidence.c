/* Collects the nodes' reports that a decision to fail over cites as its evidence. */
#include <assert.h>
#include <string.h>

#include "core/errors.h"
#include "plan_rules.h"

void policy_cite(const struct state *state, const struct policy_input *input, uint32_t service,
                 struct citations *ret) {
    assert(service < SERVICE_MAX);
    assert(state->node_count <= NODE_MAX);
    memset(ret, 0, sizeof *ret);
    const struct service *s = &state->services[service];
    if (!s->suspect.open || input == NULL) {
        return;
    }
    uint32_t region = s->suspect.region;
    bool by_errors = errors_are_the_reason(state, service);
    uint64_t ages[NODE_MAX] = {0};
    uint32_t down = 0, nodes_down_ignoring_tick = 0; /* bit sets of nodes */
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = input->reports[n];
        const struct node *node = &state->nodes[n];
        if (report == NULL || report->spec_index != state->spec_index ||
            report->boot != node->boot || report->sequence < node->sequence || node->expired) {
            continue;
        }
        const struct report_opinion *opinion = &report->opinions[service][region];
        const struct report_window *window = &report->windows[service];
        struct cited_report *cited = &ret->cited[ret->count++];
        cited->node = n;
        cited->boot = report->boot;
        cited->sequence = report->sequence;
        cited->first_index = opinion->first_index;
        cited->last_index = opinion->last_index;
        cited->knows_suspect = window->suspect_index == s->suspect.index;
        cited->suspect_age_ms = cited->knows_suspect ? window->age_ms : 0;
        ages[n] = cited->suspect_age_ms;
        bool says_so =
            opinion->value == OPINION_DOWN || (by_errors && opinion->errors == ERRORS_TOO_MANY);
        bool down_ignoring_tick = says_so && errors_may_cite(state, service, n, by_errors) &&
                                  opinion->first_index >= s->suspect.index &&
                                  opinion->last_index >= opinion->first_index &&
                                  opinion->last_index >= state->leader_index;
        cited->down = down_ignoring_tick && opinion->last_index >= state->tick_index;
        down |= (uint32_t)cited->down << n;
        nodes_down_ignoring_tick |= (uint32_t)down_ignoring_tick << n;
    }
    ret->votes = votes_tally(state, region, down).others;
    ret->votes_ignoring_tick = votes_tally(state, region, nodes_down_ignoring_tick).others;
    /* Each age says how long a node has known of the suspicion. Find the age that a majority of the
     * nodes has reached. */
    ret->majority_age_ms = value_at_rank(ages, state->node_count, majority(state->node_count) - 1);
}

/* Answers questions about the group from this node's point of view: which nodes it hears from,
 * whether the group has a quorum, and what each node said in its latest report (the status message
 * that a node sends to the leader every second). See explain/group.h. */
#include "explain/group.h"

#include <assert.h>

#include "base/text.h"
#include "core/gates.h"
#include "core/move.h"
#include "explain/words.h"

/* For this long, a new confirm window may be missing from this node's last report. */
#define WINDOW_UNREPORTED_MS 2000

const struct policy_input *facts_policy_input(const struct facts *facts,
                                              struct policy_input *own_input) {
    if (facts->policy != NULL) {
        return facts->policy;
    }
    *own_input = (struct policy_input){.now_ms = facts->now_ms,
                                       .wall_ms = facts->wall_ms,
                                       .term = facts->term,
                                       .is_stand_in = true};
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (text_equal(facts->state->nodes[n].name, facts->node)) {
            own_input->reports[n] = facts->own_report;
            own_input->received_ms[n] = facts->now_ms;
        }
    }
    return own_input;
}

const struct report *facts_node_report(const struct facts *facts, uint32_t node) {
    assert(node < NODE_MAX);
    const struct policy_input *policy = facts->policy;
    if (policy != NULL && policy->reports[node] != NULL &&
        policy->now_ms - policy->received_ms[node] <= REPORT_EXPIRE_MS) {
        return policy->reports[node];
    }
    return text_equal(facts->state->nodes[node].name, facts->node) ? facts->own_report : NULL;
}

const struct report *facts_current_report(const struct facts *facts, uint32_t node) {
    const struct report *report = facts_node_report(facts, node);
    return report != NULL && report->spec_index == facts->state->spec_index ? report : NULL;
}

bool facts_node_is_seen(const struct facts *facts, uint32_t node) {
    assert(node < NODE_MAX);
    if (text_equal(facts->state->nodes[node].name, facts->node)) {
        return true;
    }
    return facts->policy != NULL ? facts_node_report(facts, node) != NULL : facts->links[node].up;
}

bool facts_node_is_present(const struct facts *facts, uint32_t node) {
    return text_equal(facts->state->nodes[node].name, facts->node) ||
           (facts->links[node].up && facts_node_is_seen(facts, node));
}

uint32_t facts_silent_nodes(const struct facts *facts) {
    uint32_t silent = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        silent |= (uint32_t)!facts_node_is_present(facts, n) << n;
    }
    return silent;
}

/* Counts the voting nodes, except the node with the index `without`. The result's `seen` is the
 * number of voters for which `counts` returns true. */
static struct quorum count_voters(const struct facts *facts, uint32_t without,
                                  bool (*counts)(const struct facts *, uint32_t)) {
    struct quorum quorum = {0};
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (n != without && !facts->links[n].joining) {
            quorum.total++;
            quorum.seen += counts(facts, n);
        }
    }
    quorum.need = quorum.total / 2 + 1;
    return quorum;
}

struct quorum facts_quorum(const struct facts *facts, uint32_t without) {
    return count_voters(facts, without, facts_node_is_present);
}

enum quorum_state facts_quorum_state(const struct facts *facts) {
    if (facts_age_ms(facts) > QUORUM_RECENT_MS) {
        return QUORUM_LOST;
    }
    /* A leader whose links are only reconnecting still has its quorum. So on the leader, a voter
     * counts if it has sent a recent report, even if the link to that node is down. */
    struct quorum quorum = count_voters(facts, NONE_INDEX, facts_node_is_seen);
    if (quorum.seen < quorum.need) {
        return QUORUM_UNREACHED;
    }
    return !facts->leads && facts->leader_id == 0 ? QUORUM_ELECTING : QUORUM_HELD;
}

uint64_t facts_confirming_ms(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    if (!state->services[service].suspect.open) {
        return UINT64_MAX;
    }
    if (facts->policy != NULL) {
        return gates_cite_evidence(state, facts->policy, service).age_ms;
    }
    const struct report *own = facts->own_report;
    if (own == NULL) {
        return UINT64_MAX;
    }
    const struct suspect *suspect = &state->services[service].suspect;
    if (own->windows[service].suspect_index == suspect->index) {
        return own->windows[service].age_ms;
    }
    return is_recent(facts, suspect->since_wall_ms, WINDOW_UNREPORTED_MS) ? 0 : UINT64_MAX;
}

bool service_is_shown_moving(const struct service *service) {
    const struct execution *execution = &service->execution;
    return move_holds_failover(service, true) ||
           (execution_is_open(execution) && !execution->is_of_try && !service->suspect.open &&
            !execution_owes_fences(execution));
}

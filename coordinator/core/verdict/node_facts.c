/* The first part of the leader's policy (policy.c). It proposes the entries that commit what the
 * nodes have reported: their regions, the feature level that they support, a difference between
 * their states, their silence, and their opinions of the regions.
 *
 * Among the indexes in this file, `s` is a service, `g` a region, and `n` a node. */
#include <string.h>

#include "policy_round.h"

static bool report_is_usable(const struct policy_round *r, uint32_t node) {
    const struct report *report = r->input->reports[node];
    return report != NULL && r->input->now_ms - r->input->received_ms[node] <= REPORT_EXPIRE_MS &&
           report->spec_index == r->state->spec_index;
}

/* Proposes a NODES entry (the list of the group's nodes) when a node whose region was unknown has
 * reported its region. The entry also fills in the IDs of data directories that were unknown. */
static void propose_nodes(struct policy_round *r) {
    static const uint8_t zero[16];
    bool has_new_region = false;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct report *report = r->input->reports[n];
        const struct node *node = &r->state->nodes[n];
        has_new_region = has_new_region ||
                         (report != NULL && node->region[0] == '\0' && report->region[0] != '\0');
    }
    struct command *command = has_new_region ? add_proposal(r, COMMAND_NODES) : NULL;
    if (command == NULL) {
        return;
    }
    struct command_nodes *c = &command->nodes;
    memcpy(c->cluster, r->state->cluster, sizeof c->cluster);
    c->incarnation = r->state->incarnation;
    c->nodes_index = r->state->nodes_index;
    c->count = r->state->node_count;
    for (uint32_t n = 0; n < c->count; n++) {
        const struct report *report = r->input->reports[n];
        const struct node *node = &r->state->nodes[n];
        bool fill = report != NULL && node->region[0] == '\0';
        bool fill_storage = report != NULL && memcmp(node->storage, zero, sizeof zero) == 0;
        c->nodes[n].id = node->id;
        memcpy(c->nodes[n].name, node->name, sizeof c->nodes[n].name);
        memcpy(c->nodes[n].region, fill ? report->region : node->region, sizeof c->nodes[n].region);
        memcpy(c->nodes[n].storage, fill_storage ? report->storage : node->storage,
               sizeof c->nodes[n].storage);
    }
}

static uint32_t find_supported_level(const struct state *state, const struct policy_input *input) {
    uint32_t level = FEATURE_LEVEL_NEWEST;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = input->reports[n];
        uint32_t supported = report == NULL ? 0 : report->feature_level;
        level = supported < level ? supported : level;
    }
    return level;
}

/* Proposes FEATURE when every node has reported that it supports a higher feature level. */
static void propose_feature(struct policy_round *r) {
    uint32_t level = find_supported_level(r->state, r->input);
    if (level > r->state->feature_level) {
        struct command *command = add_proposal(r, COMMAND_FEATURE);
        if (command != NULL) {
            command->feature.level = level;
        }
    }
}

/* Proposes a HALT entry, which stops automation, if the nodes' states differ and the leader can't
 * mend that (replica/audit.c). Such a difference means corruption or a bug. */
static void propose_halt(struct policy_round *r) {
    bool is_due = r->input->states_differ && !r->state->halted;
    struct command *command = is_due ? add_proposal(r, COMMAND_HALT) : NULL;
    if (command != NULL) {
        command->halt.index = r->input->difference_index;
    }
}

static bool opinion_is_committed(const struct report_opinion *reported,
                                 const struct opinion *committed) {
    return reported->value == committed->value && reported->errors == committed->errors &&
           reported->is_better == committed->is_better;
}

/* Returns how long the node's probes have been failing by now, including the time since its report
 * arrived. Returns 0 unless the opinion is "down". */
static uint32_t failing_ms_of(const struct policy_round *r, uint32_t n,
                              const struct report_opinion *reported) {
    uint64_t ms = reported->failing_ms + (r->input->now_ms - r->input->received_ms[n]);
    return reported->value == OPINION_DOWN && ms <= UINT32_MAX ? (uint32_t)ms : 0;
}

/* Dates a failure that node `n` reports. A node that has started during the outage, for example to
 * restore the quorum, doesn't know when the outage began. The time then comes from the nodes that
 * saw the beginning. The shortest of their times counts, because a node with a broken network path
 * may have seen failures for much longer. */
static void date_failure(const struct policy_round *r, uint32_t n, struct command_opinion *c) {
    const struct report_opinion *own = &r->input->reports[n]->opinions[c->service][c->region];
    c->failing_ms = failing_ms_of(r, n, own);
    c->began_unseen = own->began_unseen;
    for (uint32_t other = 0; own->began_unseen && other < r->state->node_count; other++) {
        const struct report *report = r->input->reports[other];
        if (report == NULL || report->spec_index != c->spec_index ||
            r->state->nodes[other].expired) {
            continue;
        }
        const struct report_opinion *seen = &report->opinions[c->service][c->region];
        uint32_t ms = seen->failing_ms == 0 ? 0 : failing_ms_of(r, other, seen);
        if (ms != 0 && !seen->began_unseen && (c->began_unseen || ms < c->failing_ms)) {
            c->failing_ms = ms;
            c->began_unseen = false;
        }
    }
}

/* Proposes an OPINION entry for each service and region about which node `n` reports another
 * opinion than the committed one. Comparing a report with the node's previous report would not be
 * enough. An earlier OPINION entry may have been lost when a leader died, or an EXPIRE entry may
 * have reset the committed opinion. */
static void propose_opinions_of(struct policy_round *r, uint32_t n) {
    const struct report *report = r->input->reports[n];
    const struct node *node = &r->state->nodes[n];
    bool new_boot = report->boot != node->boot;
    bool proposed = false;
    for (uint32_t s = 0; s < r->state->spec.service_count; s++) {
        for (uint32_t g = 0; g < r->state->spec.region_count; g++) {
            static const struct opinion unknown;
            const struct report_opinion *reported = &report->opinions[s][g];
            if (!spec_may_serve(&r->state->spec, s, g) ||
                opinion_is_committed(reported,
                                     new_boot ? &unknown : &r->state->services[s].opinions[g][n])) {
                continue;
            }
            struct command *command = add_proposal(r, COMMAND_OPINION);
            if (command == NULL) {
                return;
            }
            command->opinion = (struct command_opinion){.node_id = node->id,
                                                        .boot = report->boot,
                                                        .sequence = report->sequence,
                                                        .service = s,
                                                        .region = g,
                                                        .value = reported->value,
                                                        .errors = reported->errors,
                                                        .is_better = reported->is_better,
                                                        .spec_index = report->spec_index};
            date_failure(r, n, &command->opinion);
            proposed = true;
        }
    }
    if (!proposed && (new_boot || node->expired) && r->state->spec.service_count > 0) {
        /* None of the node's opinions has changed, but the node has restarted or was marked as
         * silent (node->expired). The state must learn of that, so propose an OPINION entry anyway,
         * with the opinion "unknown". Applying the entry drops the opinions from before the
         * restart, and clears node->expired. */
        struct command *command = add_proposal(r, COMMAND_OPINION);
        if (command != NULL) {
            command->opinion = (struct command_opinion){.node_id = node->id,
                                                        .boot = report->boot,
                                                        .sequence = report->sequence,
                                                        .spec_index = report->spec_index};
        }
    }
}

/* Proposes an EXPIRE entry, which resets a node's opinions to unknown, for each node that has
 * stopped reporting. For the other nodes, proposes the opinions that have changed. */
static void propose_opinions(struct policy_round *r) {
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct node *node = &r->state->nodes[n];
        const struct report *report = r->input->reports[n];
        uint64_t heard_ms = report != NULL ? r->input->received_ms[n] : r->input->term_start_ms;
        bool silent = r->input->now_ms - heard_ms > REPORT_EXPIRE_MS;
        bool older =
            report != NULL && (report->boot < node->boot ||
                               (report->boot == node->boot && report->sequence < node->sequence));
        if (silent && !node->expired && (node->boot != 0 || report != NULL)) {
            struct command *command = add_proposal(r, COMMAND_EXPIRE);
            if (command != NULL) {
                bool newer = report != NULL && !older;
                command->expire =
                    (struct command_expire){.node_id = node->id,
                                            .boot = newer ? report->boot : node->boot,
                                            .sequence = newer ? report->sequence : node->sequence};
            }
        } else if (!silent && !older && report_is_usable(r, n) &&
                   !(node->expired && report->boot == node->boot &&
                     report->sequence == node->sequence)) {
            propose_opinions_of(r, n);
        }
    }
}

void propose_node_facts(struct policy_round *r) {
    propose_nodes(r);
    if (r->out->count > 0) {
        /* Propose nothing else, because the NODES entry may change the indexes of the nodes. */
        return;
    }
    propose_feature(r);
    propose_halt(r);
    propose_opinions(r);
}

/* Stores the nodes' reports, runs the policy on a timer, and proposes its entries (see
 * executor/leader.h). The policy doesn't run again until its earlier proposals have ended. */
#include "executor/leader.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"

/* The pause after a proposal that failed or was refused. The policy may return the same entry
 * again, and must not flood the log or keep the event loop busy. */
#define AFTER_REFUSAL_MS 250

struct kept_report {
    struct report *report; /* NULL if the slot is free */
    uint64_t received_ms;
};

struct leader {
    struct leader_options options;
    uv_timer_t timer;
    bool leads, closing;
    uint64_t term, term_start_ms;

    /* When this node proposed the last applied TICK entry of this Raft term. */
    uint64_t tick_proposed_ms;

    struct kept_report kept[NODE_MAX];
    uint32_t outstanding; /* proposals that haven't ended yet */
    uint64_t pause_until_ms;
    struct command commands[POLICY_COMMAND_MAX];
    void (*on_closed)(void *context);
    void *closed_context;
};

struct proposal {
    struct leader *leader;
    uint64_t term, proposed_ms;
    enum command_kind kind;
};

static uint64_t now_ms(const struct leader *leader) {
    return clock_boottime_ms(leader->options.clock);
}

static const struct state *state_of(const struct leader *leader) {
    return leader->options.proposer.state(leader->options.proposer.context);
}

/* Returns the slot that holds the last report of the node `node_id`, or NONE_INDEX. */
static uint32_t find_report(const struct leader *leader, uint64_t node_id) {
    for (uint32_t i = 0; i < NODE_MAX; i++) {
        if (leader->kept[i].report != NULL && leader->kept[i].report->node_id == node_id) {
            return i;
        }
    }
    return NONE_INDEX;
}

static void forget_reports(struct leader *leader) {
    for (uint32_t i = 0; i < NODE_MAX; i++) {
        free(leader->kept[i].report);
        leader->kept[i] = (struct kept_report){0};
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    struct leader *leader = handle->data;
    void (*on_closed)(void *) = leader->on_closed;
    void *context = leader->closed_context;
    forget_reports(leader);
    free(leader);
    on_closed(context);
}

static void finish_if_idle(struct leader *leader) {
    if (leader->closing && leader->outstanding == 0 &&
        !uv_is_closing((uv_handle_t *)&leader->timer)) {
        uv_close((uv_handle_t *)&leader->timer, on_timer_closed);
    }
}

static void on_proposed(void *context, enum error_code error, enum core_error answer,
                        uint64_t index) {
    struct proposal *proposal = context;
    struct leader *leader = proposal->leader;
    (void)index;
    assert(leader->outstanding > 0);
    leader->outstanding--;
    bool applied = error == ERROR_OK && answer == CORE_OK;
    if (applied && proposal->kind == COMMAND_TICK && proposal->term == leader->term) {
        leader->tick_proposed_ms = proposal->proposed_ms;
    }
    if (!applied && proposal->term == leader->term) {
        leader->pause_until_ms = now_ms(leader) + AFTER_REFUSAL_MS;
    }
    free(proposal);
    leader_poke(leader);
    finish_if_idle(leader);
}

static void propose_policy_entry(struct leader *leader, const struct command *command) {
    struct proposal *proposal = allocate_zeroed(sizeof *proposal);
    *proposal = (struct proposal){leader, leader->term, now_ms(leader), command->kind};
    leader->outstanding++;
    leader->options.proposer.propose(leader->options.proposer.context, command, on_proposed,
                                     proposal);
}

bool leader_input(const struct leader *leader, struct policy_input *ret) {
    memset(ret, 0, sizeof *ret);
    ret->term = leader->term;
    ret->self_id = leader->options.self_id;
    ret->now_ms = now_ms(leader);
    ret->wall_ms = clock_wall_ms(leader->options.clock);
    if (!leader->leads) {
        return false;
    }
    ret->term_start_ms = leader->term_start_ms;
    ret->tick_proposed_ms = leader->tick_proposed_ms;
    if (leader->options.add_inspections != NULL) {
        leader->options.add_inspections(leader->options.context, ret);
    }
    const struct state *state = state_of(leader);
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint32_t slot = find_report(leader, state->nodes[n].id);
        if (slot != NONE_INDEX) {
            ret->reports[n] = leader->kept[slot].report;
            ret->received_ms[n] = leader->kept[slot].received_ms;
        }
    }
    return true;
}

static void on_timer(uv_timer_t *timer) {
    struct leader *leader = timer->data;
    if (!leader->leads || leader->closing || leader->outstanding > 0) {
        return;
    }
    uint64_t time_ms = now_ms(leader);
    if (time_ms < leader->pause_until_ms) {
        uv_timer_start(timer, on_timer, leader->pause_until_ms - time_ms, 0);
        return;
    }
    struct policy_input input;
    (void)leader_input(leader, &input);
    struct policy_output output = {.commands = leader->commands};
    policy_next(state_of(leader), &input, &output);
    for (uint32_t i = 0; i < output.count; i++) {
        propose_policy_entry(leader, &output.commands[i]);
    }
    if (!uv_is_active((const uv_handle_t *)timer)) {
        uv_timer_start(timer, on_timer, output.again_ms, 0);
    }
}

void leader_poke(struct leader *leader) {
    if (leader->leads && !leader->closing) {
        uv_timer_start(&leader->timer, on_timer, 0, 0);
    }
}

struct leader *leader_create(const struct leader_options *options) {
    struct leader *leader = allocate_zeroed(sizeof *leader);
    leader->options = *options;
    uv_timer_init(options->loop, &leader->timer);
    leader->timer.data = leader;
    return leader;
}

void leader_lead(struct leader *leader, bool leads, uint64_t term) {
    leader->leads = leads;
    leader->term = term;
    leader->term_start_ms = now_ms(leader);
    leader->tick_proposed_ms = 0;
    leader->pause_until_ms = 0;
    forget_reports(leader);
    if (leads) {
        leader_poke(leader);
    } else if (!leader->closing) {
        uv_timer_stop(&leader->timer);
    }
}

void leader_on_report(struct leader *leader, const struct report *report) {
    if (!leader->leads || leader->closing ||
        state_find_node(state_of(leader), report->node_id) == NONE_INDEX) {
        return;
    }
    uint32_t index = find_report(leader, report->node_id);
    const struct report *last = index == NONE_INDEX ? NULL : leader->kept[index].report;
    if (last != NULL && (report->boot < last->boot ||
                         (report->boot == last->boot && report->sequence <= last->sequence))) {
        return; /* a newer report has already arrived */
    }
    /* A node without a slot takes a free one, or the slot of a node that has left the group. There
     * is always such a slot, because the group has at most NODE_MAX nodes. */
    for (uint32_t i = 0; i < NODE_MAX && index == NONE_INDEX; i++) {
        if (leader->kept[i].report == NULL ||
            state_find_node(state_of(leader), leader->kept[i].report->node_id) == NONE_INDEX) {
            index = i;
        }
    }
    assert(index != NONE_INDEX);
    struct kept_report *slot = &leader->kept[index];
    if (slot->report == NULL) {
        slot->report = allocate_zeroed(sizeof *slot->report);
    }
    report_copy(slot->report, report);
    slot->received_ms = now_ms(leader);
    leader_poke(leader);
}

void leader_forget_report(struct leader *leader, uint64_t node_id) {
    uint32_t slot = find_report(leader, node_id);
    if (slot != NONE_INDEX) {
        free(leader->kept[slot].report);
        leader->kept[slot] = (struct kept_report){0};
        leader_poke(leader);
    }
}

uint64_t leader_tick_proposed_ms(const struct leader *leader) {
    return leader->tick_proposed_ms;
}

const struct report *leader_report(const struct leader *leader, uint64_t node_id) {
    uint32_t slot = find_report(leader, node_id);
    return slot == NONE_INDEX ? NULL : leader->kept[slot].report;
}

void leader_close(struct leader *leader, void (*on_closed)(void *context), void *context) {
    leader->closing = true;
    leader->leads = false;
    leader->on_closed = on_closed;
    leader->closed_context = context;
    finish_if_idle(leader);
}

/* Builds the command for an operation that a person or a runbook orders (core/order.h). */
#include "core/order.h"

#include <string.h>

#include "base/text.h"
#include "core/adoption.h"
#include "core/epoch.h"
#include "core/gates.h"
#include "core/tries.h"

static enum gate_purpose purpose_of(enum execution_kind kind) {
    switch (kind) {
    case EXECUTION_FAILOVER:
        return FOR_FAILOVER;
    case EXECUTION_SWITCHOVER:
        return FOR_SWITCHOVER;
    case EXECUTION_ADOPT:
        return FOR_ADOPTION;
    default:
        return execution_kind_scales_standby(kind) ? FOR_STANDBY : FOR_UPKEEP;
    }
}

/* An adoption's epoch is higher than that of every fence that the leader has read. This matters
 * after the nodes' disks were restored from old backups: a fence may then come from a move that the
 * group no longer knows. */
static uint64_t choose_epoch(const struct state *state, const struct policy_input *input,
                             const struct order *order) {
    const struct service *s = &state->services[order->service];
    uint64_t newest = order->kind == EXECUTION_ADOPT ? input->fence_epochs[order->service] : 0;
    /* A service that was given up has its margin already. */
    if (newest != 0 && service_awaits_adoption(s) && !service_is_given_up(s)) {
        newest += EPOCH_RIVAL_MARGIN; /* the group that wrote the fence may still be running */
    }
    return (newest > s->epoch ? newest : s->epoch) + 1;
}

/* Returns the gates that the command skips. */
static uint32_t choose_skips(const struct state *state, const struct policy_input *input,
                             const struct gate_question *asked) {
    uint32_t skip = asked->skip;
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        /* An older node would refuse the bit of a gate that it doesn't know. */
        skip &= state_has(state, gate_rows[gate].feature) ? UINT32_MAX : ~GATE_BIT(gate);
    }
    if (service_awaits_adoption(&state->services[asked->service])) {
        /* A recovery keeps vetoes, pauses and maintenances, but they were meant for moves. They
         * must not keep a service's endpoints at 503. */
        struct gate_reading gates[GATE_COUNT];
        skip |= gates_read(state, input, asked, gates) &
                (GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED) | GATE_BIT(GATE_TARGET_MAINTENANCE));
    }
    return skip;
}

enum core_error order_build(const struct state *state, const struct policy_input *input,
                            const struct order *order, struct command_move *ret) {
    uint32_t service = order->service;
    if (service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    const struct service *s = &state->services[service];
    if (order->kind != EXECUTION_ADOPT && !service_is_managed(s)) {
        return CORE_NOT_ADOPTED;
    }
    if (!spec_may_serve(&state->spec, service, order->to) ||
        !execution_kind_may_name(order->kind, order->to, s->active, s->half_moved)) {
        return CORE_NO_REGION;
    }
    memset(ret, 0, sizeof *ret);
    (void)TEXT_COPY(ret->service, s->name);
    (void)TEXT_COPY(ret->to, state->spec.regions[order->to].name);
    ret->kind = order->kind;
    ret->spec_index = state->spec_index;
    ret->epoch = choose_epoch(state, input, order);
    if (order->set != NULL) {
        ret->mongo = *order->set;
    } else {
        policy_merge_set_view(state, input, service, &ret->mongo);
    }
    database_find(state, input, service, order->to, ret->databases);
    struct gate_question question = {.purpose = purpose_of(order->kind),
                                     .service = service,
                                     .to = order->to,
                                     .skip = order->skip,
                                     .set = &ret->mongo};
    ret->skipped_gates = question.skip = choose_skips(state, input, &question);
    uint32_t failing = gates_read(state, input, &question, ret->gates);
    enum core_error error = policy_plan(state, service, order->kind, order->to, ret->skipped_gates,
                                        &ret->mongo, &ret->plan);
    return error == CORE_GATE && failing != 0 ? CORE_OK : error;
}

uint32_t order_first_standby(const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    bool is_at_home = state->services[service].active == spec->home;
    return is_at_home && spec->target_count > 0 ? spec->targets[0] : spec->home;
}

uint32_t order_choose_tried(const struct state *state, const struct policy_input *input,
                            uint32_t service) {
    enum gate why_not[REGION_MAX];
    uint32_t chosen = policy_choose_standby(state, input, service, why_not);
    return chosen != NONE_INDEX ? chosen : order_first_standby(state, service);
}

bool order_of_run(const struct state *state, const struct policy_input *input,
                  const struct run *run, struct command_move *ret, char why[REASON_SIZE]) {
    const struct spec_run_step *step = &run->steps[run->step].what;
    struct order order = {.service = state_find_service(state, run->service),
                          .kind = run_step_execution_kind(step->kind)};
    order.to = step->kind == RUN_TRY && text_equal(step->text, TRY_ANY_STANDBY)
                   ? order_choose_tried(state, input, order.service)
                   : spec_find_region(&state->spec, step->text);
    enum core_error error = order_build(state, input, &order, ret);
    if (error != CORE_OK) {
        (void)text_copy(why, REASON_SIZE, core_error_text(error));
        return false;
    }
    uint32_t failing = gates_failing(ret->gates);
    why[0] = '\0';
    if (failing != 0) {
        (void)text_append(why, REASON_SIZE, "gate %s fails",
                          gate_word((enum gate)__builtin_ctz(failing)));
    }
    return failing == 0;
}

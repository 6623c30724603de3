#include "random_rule.h"

#include <string.h>

#include "core/gates.h"
#include "core/move.h"
#include "core/policy.h"
#include "core/plan_rules.h"
#include "core/rule.h"
#include "core/ruling_fields.h"
#include "world.h"

#define RULE_SALT UINT64_C(0x72756c65)

/* The linker gives these names their meaning. Link-time optimisation doesn't know that, and would
 * drop the wrappers unless they are marked as used. */
void real_rule_judge(const struct situation *situation,
                     struct ruling *ret) __asm__("__real_rule_judge");
void random_rule_judge(const struct situation *situation,
                       struct ruling *ret) __asm__("__wrap_rule_judge") __attribute__((used));
void real_policy_next(const struct state *state, const struct policy_input *input,
                      struct policy_output *out) __asm__("__real_policy_next");
void random_policy_next(const struct state *state, const struct policy_input *input,
                        struct policy_output *out) __asm__("__wrap_policy_next")
    __attribute__((used));

/* The state in which the leader is asking the random rule, or NULL. */
static const struct state *asking;

bool random_rule_is_on(const struct sim *sim) {
    return sim->options.has_random_rule && sim->healed_us == 0;
}

static bool one_in(struct chance *chance, uint64_t count) {
    return chance_below(chance, count) == 0;
}

/* Usually 0, otherwise a time near now or an undated one. */
static uint64_t draw_time_ms(struct chance *chance, uint64_t now_ms, uint64_t rarity) {
    if (!one_in(chance, rarity)) {
        return 0;
    }
    return one_in(chance, 4) ? RULING_UNDATED : now_ms + chance_below(chance, 60000);
}

static void on_override(void *context) {
    struct sim *sim = context;
    if (sim->faults_on) {
        people_hear_of_setback(sim, sim->random_rule.overridden);
    }
}

/* Draws for each operation from which stage on it may be turned. Otherwise nearly every move would
 * be ended in its first second. */
static bool is_restless(struct sim *sim, const struct service *service,
                        struct random_answer *answer) {
    if (answer->epoch != service->epoch) {
        answer->epoch = service->epoch;
        answer->restless = (enum restless)chance_below(&sim->random_rule.chance, RESTLESS_COUNT);
    }
    const struct execution *execution = &service->execution;
    bool has_promoted = move_has_promoted(execution) || judged_has_switched(execution);
    return answer->restless == RESTLESS_AT_ONCE || !execution_is_open(execution) ||
           (answer->restless == RESTLESS_WHEN_PROMOTED && has_promoted) ||
           (answer->restless == RESTLESS_WHEN_SWITCHED && judged_has_switched(execution)) ||
           (judged_has_switched(execution) && move_users_region(service) == execution->to);
}

/* Mostly a region that may serve and isn't down, since the leader's gates would refuse most others.
 */
static uint32_t draw_region(struct chance *chance, const struct situation *is) {
    uint32_t region = (uint32_t)chance_below(chance, asking->spec.region_count);
    for (int i = 0; i < 3 && !is->regions[region].is_voted_alive; i++) {
        region = is->order[chance_below(chance, is->order_count)];
    }
    return region;
}

/* Gives all the remembered flags and times of the ruling, or of a region, the same values. So a new
 * field takes no random number, and leaves the worlds of all seeds as they are. */
static void fill_notes(struct ruling *ruling, bool of_region, uint32_t region, bool flag,
                       uint64_t time_ms) {
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        const struct ruling_field *field = &ruling_fields[i];
        if (field->is_of_region != of_region || field->lasts == LASTS_ONE_RULING) {
            continue;
        }
        if (field->kind == RULING_KIND_BOOL || field->kind == RULING_KIND_TIME) {
            ruling_set(ruling, field, region, field->kind == RULING_KIND_BOOL ? flag : time_ms);
        }
    }
}

static void draw_answer(struct sim *sim, const struct situation *is, struct random_answer *answer) {
    struct chance *chance = &sim->random_rule.chance;
    uint32_t regions = asking->spec.region_count;
    answer->until_us =
        sim->now_us + chance_between(chance, 100, one_in(chance, 4) ? 12000 : 2000) * SIM_MS;
    answer->keeps_course = one_in(chance, 2);
    struct ruling *ruling = &answer->ruling;
    ruling->chosen = one_in(chance, 16) ? 0 : UINT32_C(1) << draw_region(chance, is);
    ruling->users = (uint32_t)chance_below(chance, regions);
    ruling->is_lost = one_in(chance, 2);
    ruling->to = (uint32_t)chance_below(chance, regions);
    ruling->allowance =
        one_in(chance, 2) ? ALLOW_ALL : (enum allowance)chance_below(chance, ALLOWANCE_COUNT);
    ruling->reason = (uint32_t)chance_below(chance, REASON_COUNT + 2);
    ruling->row = 10 * ruling->reason;
    ruling->differs_ms = draw_time_ms(chance, is->now_ms, 2);
    ruling->turn_ms = draw_time_ms(chance, is->now_ms, 2);
    ruling->is_turn_due = one_in(chance, 2);
    ruling->waived = (uint32_t)chance_next(chance);
    fill_notes(ruling, false, 0, ruling->is_lost, draw_time_ms(chance, is->now_ms, 2));
    ruling->loss_ms = ruling->turn_ms;
    for (uint32_t r = 0; r < regions; r++) {
        struct region_notes *notes = &ruling->regions[r];
        notes->lack = one_in(chance, 2) ? (uint32_t)chance_below(chance, REASON_COUNT + 2) : 0;
        notes->lack_row = 3 * notes->lack; /* also numbers that no row has */
        uint64_t due_ms = draw_time_ms(chance, is->now_ms, 3);
        bool flag = one_in(chance, 2);
        fill_notes(ruling, true, r, flag, draw_time_ms(chance, is->now_ms, 4));
        notes->due_ms = due_ms;
        notes->excused_ms = draw_time_ms(chance, is->now_ms, 16);
    }
}

static const struct random_answer *find_answer(const struct situation *is) {
    struct sim *sim = sim_current()->sim;
    uint32_t s = 0;
    while (is->last != &asking->services[s].ruling) {
        s++;
    }
    struct random_answer *answer = &sim->random_rule.answers[s];
    if (sim->now_us >= answer->until_us) {
        draw_answer(sim, is, answer);
        if (is->move.has_cut_over && one_in(&sim->random_rule.chance, 12)) {
            sim->random_rule.overridden = s;
            sim_at(sim, sim->now_us, on_override, sim);
        }
    }
    answer->keeps_course |= !is_restless(sim, &asking->services[s], answer);
    return answer;
}

void random_rule_judge(const struct situation *situation, struct ruling *ret) {
    if (asking == NULL) {
        real_rule_judge(situation, ret);
        if (sim_current() != NULL) {
            bad_rule_spoil(sim_current()->sim->options.bad_rule, situation, ret);
        }
        return;
    }
    const struct random_answer *answer = find_answer(situation);
    *ret = answer->ruling;
    ret->time_ms = situation->now_ms;
    ret->suspect_index = situation->suspect_index;
    ret->epoch = situation->move.epoch;
    ret->to = answer->keeps_course ? situation->move.to : ret->to;
}

/* Claims that the gates pass. Two of them rest on readings that only the leader has, so they stay
 * true: its clock, and fences that are newer than the group's state. */
static void claim_gates(const struct state *state, const struct policy_input *input,
                        struct command_decide *c) {
    const struct gate_question question = {
        .purpose = FOR_AUTOMATIC, .service = c->service, .to = c->to};
    (void)gates_read(state, input, &question, c->gates);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        bool stays = gate == GATE_CLOCK ||
                     (gate == GATE_TARGET_READY && policy_lacks_history(state, input, c->service));
        if (c->gates[gate].result == GATE_FAIL && !stays) {
            c->gates[gate].result = GATE_PASS;
        }
    }
}

/* The real leader proposes only what apply accepts, which would hide a missing check of apply. So
 * this one proposes a DECIDE in any confirm window, and a TURN of any operation, to any region. */
static void propose_blindly(struct sim *sim, const struct state *state,
                            const struct policy_input *input, uint32_t s,
                            struct policy_output *out) {
    struct chance *chance = &sim->random_rule.chance;
    const struct service *service = &state->services[s];
    bool decides =
        service->suspect.open && (!execution_is_open(&service->execution) || one_in(chance, 2));
    struct command *command = &out->commands[out->count];
    struct command_decide *c = &command->decide;
    memset(command, 0, sizeof *command);
    command->kind = decides ? COMMAND_DECIDE : COMMAND_TURN;
    command->term = input->term;
    command->wall_ms = input->wall_ms;
    c->service = s;
    c->from = service->active;
    c->to = (uint32_t)chance_below(chance, state->spec.region_count);
    c->spec_index = state->spec_index;
    c->epoch = service->epoch + 1;
    if (decides) {
        struct citations citations;
        policy_cite(state, input, s, &citations);
        c->suspect_index = service->suspect.index;
        c->tick_index = state->tick_index;
        memcpy(c->cited, citations.cited, sizeof c->cited);
        c->cited_count = citations.count;
    }
    claim_gates(state, input, c);
    policy_merge_set_view(state, input, s, &c->mongo);
    if (policy_plan(state, s, EXECUTION_FAILOVER, c->to, 0, &c->mongo, &c->plan) != CORE_OK) {
        memset(&c->plan, 0, sizeof c->plan); /* a TURN that only ends the move needs none */
    }
    out->count++;
}

void random_policy_next(const struct state *state, const struct policy_input *input,
                        struct policy_output *out) {
    struct sim *sim = sim_current() == NULL ? NULL : sim_current()->sim;
    if (sim == NULL || !random_rule_is_on(sim)) {
        real_policy_next(state, input, out);
        return;
    }
    struct chance *chance = &sim->random_rule.chance;
    if (chance->state == 0) {
        chance_seed(chance, sim->options.seed ^ (uint64_t)sim->options.salt << 48 ^ RULE_SALT);
    }
    asking = state;
    real_policy_next(state, input, out);
    asking = NULL;
    for (uint32_t s = 0; s < state->spec.service_count && out->count == 0; s++) {
        const struct service *service = &state->services[s];
        struct random_answer *answer = &sim->random_rule.answers[s];
        bool has_chance =
            service->suspect.open || execution_is_open(&service->execution) || service->half_moved;
        if (service_is_managed(service) && has_chance && sim->now_us >= answer->proposal_us &&
            (is_restless(sim, service, answer) || state->override_count > 0)) {
            answer->proposal_us = sim->now_us + chance_between(chance, 100, 2000) * SIM_MS;
            propose_blindly(sim, state, input, s, out);
        }
    }
}

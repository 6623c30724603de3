/* Automatic repairs of DNS records that somebody has pointed to a dead region (core/repair.h). The
 * leader proposes a REPAIR entry. This file trusts the leader about what the records say, and
 * checks every other condition. After each later entry, repairs_withdraw checks that the repair is
 * still justified.
 *
 * Each `dns` step reads its zone again, and is refused unless the wrong records still all point to
 * the named region. A repair is withdrawn if votes, a suspicion or an override forbid it before the
 * zone has accepted its changes. A refused or withdrawn repair ends as cancelled, and still counts
 * towards the hourly limit. A repair holds up no suspicion, and gives way to every other
 * operation. */
#include "core/repair.h"

#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/standing.h"
#include "core/steady.h"
#include "past/past.h"
#include "words.h"

static_assert(ZONE_MAX <= DEBT_MAX, "a repair begins without debts, so its own have room");
static_assert(ZONE_MAX <= 8, "a byte has a bit for each zone");
static_assert(sizeof WORDS_REPAIR + NAME_SIZE <= REASON_SIZE, "the reason has room for a region");
static_assert(REPAIR_MAX == 3, "the refusal names the number");

/* --- the conditions for a repair --- */

static enum core_error refuse_repair(enum core_error error, const char *why, const char **ret_why) {
    *ret_why = why;
    return error;
}

/* Checks the conditions that must hold when a repair begins, and for as long as it sends requests.
 * `region` is the region to which the wrong records point. */
static enum core_error check_repair_conditions(const struct state *state, uint32_t service,
                                               uint32_t region, const char **ret_why) {
    const struct service *s = &state->services[service];
    if (!steady_is_voted_down(state, service, region)) {
        return refuse_repair(CORE_VOTES, "that region isn't voted down", ret_why);
    }
    if (s->suspect.open || !votes_say_alive(state, service, s->active)) {
        return refuse_repair(CORE_GATE, "the active region isn't up", ret_why);
    }
    if (state->halted) {
        return refuse_repair(CORE_GATE, "automation is stopped", ret_why);
    }
    enum core_error error = check_overrides(state, service, s->active, 0);
    if (error == CORE_OK) {
        error = check_overrides(state, service, region, 0);
    }
    return error == CORE_OK ? CORE_OK : refuse_repair(error, core_error_text(error), ret_why);
}

/* Returns true if the execution has an open step other than `scale`. A repair can't begin while
 * there is such a step. Open `scale` steps are no obstacle, because the repair copies them into its
 * own plan and continues them. */
static bool has_other_work(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has = has || (step->kind != STEP_SCALE && !step_is_ended(step->phase));
    }
    return has;
}

uint64_t repair_limit_end_ms(const struct service *service) {
    uint64_t oldest_ms = service->repairs.time_ms[REPAIR_MAX - 1];
    return oldest_ms == 0 ? 0 : oldest_ms + REPAIR_WINDOW_MS;
}

enum core_error repair_refusal(const struct state *state, uint32_t service, uint32_t region,
                               const char **ret_why) {
    assert(service < SERVICE_MAX);
    assert(ret_why != NULL);
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    if (spec->policy.foreign_change != FOREIGN_REPAIR) {
        return refuse_repair(CORE_GATE, "the spec says `foreign_change: page`", ret_why);
    }
    if (!service_is_managed(s)) {
        return refuse_repair(CORE_NOT_ADOPTED, "the service isn't adopted", ret_why);
    }
    if (!spec_may_serve(&state->spec, service, region) || region == s->active) {
        return refuse_repair(CORE_NO_REGION, "the records point to no other region", ret_why);
    }
    if (spec->mode != MODE_AUTO) {
        return refuse_repair(CORE_GATE, "the mode isn't auto", ret_why);
    }
    if (s->half_moved) {
        return refuse_repair(CORE_GATE, "the service is between two regions", ret_why);
    }
    if (has_other_work(&s->execution)) {
        return refuse_repair(CORE_IN_PROGRESS, "an operation is open", ret_why);
    }
    if (s->debt_count > 0) {
        return refuse_repair(CORE_GATE, "a released step has left a debt", ret_why);
    }
    enum core_error error = check_repair_conditions(state, service, region, ret_why);
    if (error == CORE_OK && state_has(state, FEATURE_MOVE_RULE) &&
        standing_of(state, service, region) != STANDING_DEAD) {
        return refuse_repair(CORE_NOT_CONFIRMED, "that region hasn't been down for `confirm` yet",
                             ret_why);
    }
    if (error == CORE_OK && state->time_ms < repair_limit_end_ms(s)) {
        return refuse_repair(CORE_LIMIT, "there were three repairs within an hour", ret_why);
    }
    return error;
}

/* --- beginning a repair --- */

static enum core_error check_repair(const struct state *state, const struct command_repair *c) {
    const char *why;
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if (c->spec_index != state->spec_index || c->epoch != state->services[c->service].epoch + 1) {
        return CORE_CHANGED;
    }
    if (c->zones == 0 || c->zones >> state->spec.services[c->service].zone_count != 0) {
        return CORE_MALFORMED;
    }
    /* The limit on repairs per hour is measured in committed time, which advances only with TICK
     * entries. To be sure that this time is current, the REPAIR entry must cite the latest TICK,
     * and the present leader must have committed that TICK. */
    if (state->tick_index < state->leader_index || c->tick_index != state->tick_index) {
        return CORE_NO_TICK;
    }
    return repair_refusal(state, c->service, c->region, &why);
}

static void add_repair_step(struct plan *plan, const char *name, enum step_kind kind,
                            uint32_t target_index) {
    uint32_t i = plan->count++;
    (void)TEXT_COPY(plan->steps[i].name, name);
    plan->steps[i].kind = kind;
    plan->steps[i].zone = target_index;
    plan->steps[i].debt = NONE_INDEX;
    plan->steps[i].continue_on_failure = kind == STEP_SCALE;
}

/* Plans a step `dns` for each zone in the bit set `zones`, and continues the open `scale` steps
 * of the last execution. The other zones and the latch are not changed. Returns false if the
 * steps don't fit into a plan, or if a `scale` step has no capacity. Only a damaged snapshot can
 * cause that. */
static bool plan_repair(const struct execution *last, uint32_t zones, struct plan *ret) {
    memset(ret, 0, sizeof *ret);
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        const char numbered[] = {'d', 'n', 's', '-', (char)('1' + z), '\0'};
        if ((zones >> z & 1) != 0) {
            add_repair_step(ret, z == 0 ? "dns" : numbered, STEP_DNS, z);
        }
    }
    for (uint32_t i = 0; i < last->step_count; i++) {
        const struct step *step = &last->steps[i];
        if (step->kind != STEP_SCALE || step_is_ended(step->phase)) {
            continue;
        }
        if (ret->count == STEP_MAX || step->zone - TARGET_NUMBER_OF_CAPACITY >= CAPACITY_MAX) {
            return false;
        }
        add_repair_step(ret, step->name, STEP_SCALE, step->zone);
    }
    return true;
}

enum core_error apply_repair(struct apply *a) {
    const struct command_repair *c = &a->command->repair;
    enum core_error error = check_repair(a->state, c);
    if (error != CORE_OK) {
        return error;
    }
    struct service *s = &a->state->services[c->service];
    struct plan plan;
    if (!plan_repair(&s->execution, c->zones, &plan)) {
        return CORE_PLAN;
    }
    struct execution *execution =
        open_execution(a, c->service, s->active, EXECUTION_REPAIR, c->epoch, &plan);
    /* A repair begins at once. An automatic failover first waits in the phase DECIDED, where it is
     * dropped if its confirm window closes, but a repair has no confirm window. Instead,
     * repairs_withdraw checks the repair's conditions again after every log entry. */
    execution->phase = execution_transition_find(execution, ON_BEGIN)->to;
    execution->begun_index = a->index;
    execution->tick_index = c->tick_index;
    execution->automatic = true;
    (void)TEXT_COPY(execution->actor, WORDS_AUTO);
    (void)TEXT_COPY(execution->reason, WORDS_REPAIR);
    (void)text_copy(execution->reason + strlen(WORDS_REPAIR), NAME_SIZE,
                    region_name(a->state, c->region));
    struct repairs *repairs = &s->repairs;
    memmove(repairs->time_ms + 1, repairs->time_ms, (REPAIR_MAX - 1) * sizeof repairs->time_ms[0]);
    repairs->time_ms[0] = committed_time_nonzero(a->state);
    repairs->epoch = c->epoch;
    repairs->wall_ms = a->command->wall_ms;
    memset(repairs->region, 0, sizeof repairs->region);
    (void)TEXT_COPY(repairs->region, region_name(a->state, c->region));
    return CORE_OK;
}

/* --- withdrawing a repair --- */

/* Returns true if a step `dns` of the repair may still send a request. If none may, Route 53 has
 * accepted all changes. It is then too late to withdraw the repair, which only waits for the
 * changes to take effect. */
static bool may_still_send(const struct execution *execution) {
    bool may = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        may = may || (step->kind == STEP_DNS && step->phase < STEP_ACCEPTED);
    }
    return may;
}

void repairs_withdraw(struct apply *a) {
    const struct state *state = a->state;
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        const struct service *s = &state->services[i];
        const char *why;
        if (execution_is_own_repair(&s->execution) && s->execution.phase == EXECUTION_RUNNING &&
            may_still_send(&s->execution) &&
            check_repair_conditions(state, i, spec_find_region(&state->spec, s->repairs.region),
                                    &why) != CORE_OK) {
            execution_withdraw(a, i, WORDS_REPAIR_WITHDRAWN);
        }
    }
}

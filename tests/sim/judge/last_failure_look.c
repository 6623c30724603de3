/* Asks the leader which gates would hold each service's failover. last_failure.c demands a move
 * only of the services whose gates are open. */
#include "last_failure_look.h"

#include <string.h>

#include "base/text.h"
#include "explain/preview.h"
#include "machine/parts.h"

const char *look_reason(uint32_t closed) {
    return closed == NOT_MANAGED      ? "not adopted"
           : closed == NOT_READ       ? "its targets aren't read yet"
           : closed == IN_MAINTENANCE ? "in maintenance"
           : closed == MEDDLED_WITH   ? "somebody has changed its targets"
           : closed == DUE            ? "its gates are open"
                                      : gate_word((enum gate)closed);
}

/* What the leader has read of its targets since the faults ended: somebody has changed one, and
 * nobody has put it right, so that a step would be refused. */
static uint32_t read_targets(const struct sim *sim, const struct facts *facts, uint32_t s) {
    const struct spec_service *spec = &facts->state->spec.services[s];
    uint64_t healed_ms = (sim->now_us - sim->healed_us) / SIM_MS;
    uint32_t found = DUE;
    uint32_t count = !readings_are_leaders(facts->readings)
                         ? 0
                         : spec->zone_count + spec_writes_config(&spec->mongo);
    for (uint32_t i = 0; i < count && found != MEDDLED_WITH; i++) {
        const char *zone = i < spec->zone_count ? spec->zones[i].id : NULL; /* or of the set */
        const struct target_facts target = facts_read_target(facts, s, zone);
        bool old = target.result == TARGET_NOT_READ || facts->now_ms - target.read_ms > healed_ms;
        bool is_wrong = target.result == TARGET_FOREIGN || target.result == TARGET_ELSEWHERE;
        found = is_wrong ? MEDDLED_WITH : old ? NOT_READ : found;
    }
    return found;
}

static uint32_t closed_gate(struct sim *sim, const struct facts *facts, uint32_t s) {
    static struct move_preview preview;
    const struct service *service = &facts->state->services[s];
    if (!service_is_managed(service)) {
        return NOT_MANAGED;
    }
    if (state_override(facts->state, OVERRIDE_MAINTENANCE, service->name,
                       world_regions[service->active]) != NULL) {
        return IN_MAINTENANCE;
    }
    uint32_t standby = world_standby_of(service->active);
    preview_automatic_to(facts, s, standby, &preview);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        bool by_failure = gate == GATE_VERDICT || gate == GATE_CONFIRMED;
        if (!by_failure && (preview.failing & GATE_BIT(gate)) != 0) {
            if (gate == GATE_COOLDOWN && !judged_is_cooling(sim->judged, facts->state, s)) {
                sim_broken(sim, "cooldown (9)", "svc%u is held up by what didn't move by itself",
                           s + 1);
            }
            return gate;
        }
    }
    return read_targets(sim, facts, s);
}

static bool was_blocked_by_set(const struct suspect *suspect) {
    uint32_t blocked = suspect->note == NOTE_BLOCKED ? suspect->noted_gates : 0;
    bool by_set = false;
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        by_set =
            by_set || ((blocked & GATE_BIT(gate)) != 0 && gate_is_of_database((enum gate)gate));
    }
    return by_set;
}

static bool may_be_frozen(const struct execution *execution) {
    bool open = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        open = open || (step->kind == STEP_PREFER && step->phase != STEP_DONE);
    }
    return open;
}

/* The first step that isn't at an end, and what its target says. */
static void name_open_step(const struct facts *facts, uint32_t s, struct standing *ret) {
    const struct service *service = &facts->state->services[s];
    const struct execution *execution = &service->execution;
    for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
        if (!step_is_ended(execution->steps[i].phase)) {
            (void)TEXT_COPY(ret->step, execution->steps[i].name);
            (void)TEXT_COPY(ret->trouble, facts_read_step_trouble(facts, s, i).whole);
            return;
        }
    }
}

static void on_look(void *context) {
    struct look *look = context;
    struct facts facts;
    const struct operator_calls *calls = &look->leader->api->calls;
    calls->facts(calls->context, &facts);
    look->service_count = facts.state->spec.service_count;
    for (uint32_t s = 0; s < look->service_count; s++) {
        const struct service *service = &facts.state->services[s];
        bool has_failed_over =
            service->execution.automatic && service->execution.kind == EXECUTION_FAILOVER;
        look->services[s] = (struct standing){
            .active = service->active,
            .closed = closed_gate(look->leader->sim, &facts, s),
            .decide_index = service->execution.decide_index,
            .longest_lease_ms = service->longest_lease_ms,
            .preparing_epoch =
                execution_is_preparing(&service->execution) ? service->execution.epoch : 0,
            .failed_over_from = has_failed_over ? service->execution.from : NONE_INDEX,
            .debt_count = service->debt_count,
            .was_blocked = was_blocked_by_set(&service->suspect),
            .may_be_frozen = may_be_frozen(&service->execution),
            .was_meddled_with = service_is_managed(service) &&
                                read_targets(look->leader->sim, &facts, s) == MEDDLED_WITH,
        };
        name_open_step(&facts, s, &look->services[s]);
    }
    look->answered = facts.leads;
}

void look_at_services(struct sim *sim, struct look *ret) {
    memset(ret, 0, sizeof *ret);
    ret->leader = people_leader(sim);
    if (ret->leader != NULL) {
        sim_at_node(ret->leader, sim->now_us, on_look, ret, false);
        world_run_until(sim, sim->now_us + LOOK_US);
    }
}

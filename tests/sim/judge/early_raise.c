/* Invariant 46: early raises, by the judge's own book of suspicions, overrides and raised standbys.
 * An early raise has no excuse of its own, so the other judges show that it delays nothing. */
#include <string.h>

#include "base/text.h"
#include "private.h"

/* A leader that has decided a failover has had time to do what was due this long before. */
#define DUE_US (10 * SIM_SECOND)

static bool is_forbidden(const struct judged *judged, const struct state *state, uint32_t s,
                         uint32_t region) {
    const struct service *service = &state->services[s];
    bool is_held =
        service->suspect.rejected || state->halted || state->spec.services[s].mode == MODE_OBSERVE;
    for (uint32_t i = 0; i < judged->override_count; i++) {
        const struct override *held = &judged->overrides[i];
        bool covers = held->service[0] == '\0' || text_equal(held->service, service->name);
        bool there =
            held->kind != OVERRIDE_MAINTENANCE || text_equal(held->region, world_regions[region]);
        is_held = is_held || (covers && there);
    }
    return is_held;
}

static bool is_cold(const struct state *state, uint32_t s) {
    return state->spec.services[s].checks[0].standby == STANDBY_SKIP;
}

static void judge_raise(struct sim *sim, const struct state *state, uint32_t s, uint32_t region) {
    struct judged_early_raise *kept = &sim->judged->services[s].early_raise;
    const struct service *service = &state->services[s];
    sim_say(sim, "world", "%s is raised early in %s", service->name, world_regions[region]);
    if (!world_with(sim, WITH_EARLY_RAISE) || !service->suspect.open || region == service->active) {
        sim_broken(sim, "an early raise needs its key and a suspicion (46)", "%s", service->name);
    }
    if (is_forbidden(sim->judged, state, s, region)) {
        sim_broken(sim, "no early raise under an override (46)", "%s", service->name);
    }
    if (!is_cold(state, s) && judged_count_witnesses(state, s, region) < 2) {
        sim_broken(sim, "no early raise of a region that is down (46)", "%s in %s", service->name,
                   world_regions[region]);
    }
    for (uint32_t c = 0; c < JUDGED_CAPACITY_MAX; c++) {
        if (kept->regions != 0 && kept->spec_index == state->spec_index &&
            service->early_copies[c] > kept->copies[c]) {
            sim_broken(sim, "false alarms raise no further (46)", "%s: %u after %u", service->name,
                       service->early_copies[c], kept->copies[c]);
        }
        kept->copies[c] = service->early_copies[c];
    }
    kept->spec_index = state->spec_index;
    kept->regions |= UINT32_C(1) << region;
    kept->entry_us[region] = sim->now_us;
    kept->entry_index[region] = state->applied_index;
}

/* A failover has been decided. If its destination could have been raised early for a while, a
 * standby was raised. If that was the destination, its cluster has got the requests. */
static void judge_failover(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *judged = &sim->judged->services[s];
    const struct judged_early_raise *kept = &judged->early_raise;
    const struct service *service = &state->services[s];
    uint32_t to = service->execution.to;
    uint64_t since_us = kept->allowed_us[to];
    if (since_us == 0 || sim->now_us < since_us + DUE_US || state->spec.services[s].mongo.used) {
        return;
    }
    if (service->suspect.raised == 0) {
        sim_broken(sim, "a suspicion raises the standby (46)", "%s: no entry", service->name);
    }
    bool is_due = kept->entry_index[to] > service->suspect.index &&
                  kept->entry_index[to] > state->leader_index &&
                  sim->now_us >= kept->entry_us[to] + DUE_US &&
                  sim->judged->hindered_us[to] < kept->entry_us[to];
    for (uint32_t c = 0; is_due && c < state->spec.services[s].capacity_count; c++) {
        if (judged->copies[c][to].raised_epoch[0] < service->epoch) {
            sim_broken(sim, "a suspicion raises the standby (46)", "%s: no request has reached %s",
                       service->name, world_regions[to]);
        }
    }
}

/* Notes since when each region could have been raised early without a break. */
static void note_allowed(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_early_raise *kept = &sim->judged->services[s].early_raise;
    const struct service *service = &state->services[s];
    const struct spec_service *spec = &state->spec.services[s];
    bool needs_copies =
        spec->capacity[0].replicas != 0 || service->peaks[0] > spec->capacity[0].standby;
    bool is_due = spec->policy.prepare == PREPARE_SUSPECTED && service->suspect.open &&
                  needs_copies && !execution_is_open(&service->execution);
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        bool is_allowed = is_due && !is_forbidden(sim->judged, state, s, r) &&
                          (is_cold(state, s) || votes_say_alive(state, s, r));
        kept->allowed_us[r] = !is_allowed                ? 0
                              : kept->allowed_us[r] == 0 ? sim->now_us
                                                         : kept->allowed_us[r];
    }
}

/* `status` names the standbys in service->raised_early, so that must agree with the book. */
static void judge_remembered(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_early_raise *kept = &sim->judged->services[s].early_raise;
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    bool is_lowered = execution->kind == EXECUTION_STANDBY && execution->result == RESULT_DONE &&
                      execution->decide_index > kept->entry_index[execution->to];
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (service->released || r == service->active || (is_lowered && r == execution->to)) {
            kept->regions &= ~(UINT32_C(1) << r);
        }
    }
    if (service->raised_early != kept->regions) {
        sim_broken(sim, "a raised standby is remembered (46)", "%s: regions %#x, not %#x",
                   service->name, service->raised_early, kept->regions);
    }
}

/* After a lowering whose effect was never seen, the leader repeats the committed raise of a region
 * that serves or is about to. Such a request has the eid of an early raise. */
static bool may_defend_copies(const struct state *state, const struct service *service) {
    const struct execution *execution = &service->execution;
    uint32_t region = spec_find_region(&state->spec, service->unconfirmed.region);
    bool is_destination = execution_is_open(execution) && execution_kind_moves(execution->kind) &&
                          execution->to == region;
    return region != NONE_INDEX && (region == service->active || is_destination);
}

void judge_early_raise(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    const struct event *event = judged_find_event(state, EVENT_RAISING);
    if (event != NULL && text_equal(event->service, service->name)) {
        judge_raise(sim, state, s, world_region_named(event->to));
    }
    if (service->suspect.raised != 0 || may_defend_copies(state, service)) {
        char eid[EID_SIZE];
        eid_format(eid, service->name, state->incarnation, service->epoch + 1, STEP_MAX - 1);
        judged_add_eid(&sim->judged->raised, eid);
    }
    if (execution->decide_index == state->applied_index && execution->suspect_index != 0) {
        judge_failover(sim, state, s);
    }
    note_allowed(sim, state, s);
    judge_remembered(sim, state, s);
}

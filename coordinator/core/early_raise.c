/* Implements core/early_raise.h. See "Early raise" in docs/internals/protocol.md. */
#include "core/early_raise.h"

#include "core/capacity.h"
#include "core/errors.h"
#include "core/move.h"
#include "plan_rules.h"

/* Returns how many copies (pods, tasks or instances) an early raise asks for, when it scales up a
 * standby before a failover is decided. That is normally the number that a move would ask for. But
 * while a standby is still scaled up from an earlier suspicion, the number is limited to what was
 * asked for then. Otherwise the number could grow with each false alarm: the active region's
 * autoscaler adds copies to work off the backlog, which raises the recorded peak. */
uint32_t early_raise_copies(const struct state *state, uint32_t service, uint32_t capacity) {
    uint32_t wanted = capacity_wanted(state, service, capacity);
    uint32_t last = state->services[service].early_copies[capacity];
    return last != 0 && last < wanted ? last : wanted;
}

/* Whether an early raise (scaling up a standby before a failover is decided) would ask for more
 * copies (pods, tasks or instances) than a standby runs anyway. */
static bool exceeds_standby(const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    bool exceeds = false;
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        exceeds = exceeds || early_raise_copies(state, service, c) > spec->capacity[c].standby;
    }
    return exceeds;
}

/* Returns the reason why the region may not be raised early (scaled up before a failover is
 * decided) now, or CORE_OK. An early raise is allowed even if `cooldown`, `max_moves` or a
 * half-moved service forbids an automatic failover. A person may then order the failover, which
 * needs the scaled-up standby too. */
enum core_error early_raise_refusal(const struct state *state, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    if (!s->suspect.open) {
        return CORE_NOT_SUSPECTED;
    }
    if (spec->policy.prepare != PREPARE_SUSPECTED || spec->mode == MODE_OBSERVE || state->halted ||
        !exceeds_standby(state, service)) {
        return CORE_GATE;
    }
    if (!spec_may_serve(&state->spec, service, region) || region == s->active) {
        return CORE_NO_REGION;
    }
    /* Don't interfere with an open operation that would delay the failover, or that may itself
     * scale this region up or down. */
    if (move_holds_failover(s, true) ||
        (execution_is_open(&s->execution) && s->execution.to == region)) {
        return CORE_IN_PROGRESS;
    }
    if (!destination_is_healthy(state, service, region) ||
        !destination_has_room(state, service, region) ||
        (errors_are_the_reason(state, service) &&
         !errors_region_is_better(state, service, region))) {
        return CORE_GATE;
    }
    return s->suspect.rejected ? CORE_VETOED : check_overrides(state, service, region, 0);
}

uint32_t early_raise_regions(const struct state *state, uint32_t service) {
    uint32_t raised = state->services[service].suspect.raised;
    uint32_t regions = 0;
    for (uint32_t r = 0; raised >> r != 0; r++) {
        bool goes_on = (raised >> r & 1) != 0 && early_raise_refusal(state, service, r) == CORE_OK;
        regions |= (uint32_t)goes_on << r;
    }
    return regions;
}

uint32_t early_raise_probed_regions(const struct state *state, uint32_t service) {
    uint32_t raised = early_raise_regions(state, service);
    uint32_t regions = 0;
    /* Don't probe cold standbys if the active region is suspected because it fails many probes. A
     * cold standby (a region scaled to zero) counts as better than the active region only while it
     * shows no errors itself, so probes that fail while it starts could close the confirm window,
     * and so cancel the failover. */
    for (uint32_t r = 0; raised >> r != 0 && !errors_are_the_reason(state, service); r++) {
        regions |= (uint32_t)capacity_is_cold(state, service, r) << r;
    }
    return regions & raised;
}

void early_raise_eid(const struct state *state, uint32_t service, char eid[EID_SIZE]) {
    const struct service *s = &state->services[service];
    eid_format(eid, s->name, service_incarnation(state, service), s->epoch + 1, STEP_MAX - 1);
}

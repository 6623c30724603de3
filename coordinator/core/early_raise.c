/* Implements core/early_raise.h, and applies the log entry RAISE. See "Early raise" in
 * docs/internals/protocol.md. */
#include "core/early_raise.h"

#include <string.h>

#include "apply/apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/errors.h"
#include "core/move.h"
#include "plan_rules.h"

/* Returns how many copies (pods, tasks or instances) an early raise asks for, when it scales up a
 * standby before a failover is decided. That is normally the number that a move would ask for. But
 * while a standby is still scaled up from an earlier suspicion, the number is limited to what was
 * asked for then. Otherwise the number could grow with each false alarm: the active region's
 * autoscaler adds copies to work off the backlog, which raises the recorded peak. */
static uint32_t copies_to_ask(const struct state *state, uint32_t service, uint32_t capacity) {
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
        exceeds = exceeds || copies_to_ask(state, service, c) > spec->capacity[c].standby;
    }
    return exceeds;
}

/* Returns the reason why the region may not be raised early (scaled up before a failover is
 * decided) now, or CORE_OK. An early raise is allowed even if `cooldown`, `max_moves` or a
 * half-moved service forbids an automatic failover. A person may then order the failover, which
 * needs the scaled-up standby too. */
static enum core_error early_raise_refusal(const struct state *state, uint32_t service,
                                           uint32_t region) {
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

uint32_t early_raise_choose(const struct state *state, const struct policy_input *input,
                            uint32_t service) {
    const struct suspect *suspect = &state->services[service].suspect;
    enum gate why_not[REGION_MAX];
    if (!suspect->open || state->spec.services[service].policy.prepare != PREPARE_SUSPECTED) {
        return NONE_INDEX;
    }
    uint32_t region = policy_choose_destination(state, input, service, why_not);
    /* If no region qualifies for an automatic failover now, scale up the first region that could
     * still become the destination. A person may move to a region that is ruled out, and so may
     * Noctua if the active region goes from failing some probes to being dead. */
    for (uint32_t r = 0; region == NONE_INDEX && r < state->spec.region_count; r++) {
        bool may_come =
            why_not[r] != GATE_MONGO_MEMBER && early_raise_refusal(state, service, r) == CORE_OK;
        region = may_come ? r : NONE_INDEX;
    }
    bool is_due = region != NONE_INDEX && (suspect->raised >> region & 1) == 0 &&
                  early_raise_refusal(state, service, region) == CORE_OK;
    return is_due ? region : NONE_INDEX;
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

enum core_error apply_raise(struct apply *a) {
    const struct command_raise *c = &a->command->raise;
    struct state *state = a->state;
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    const struct spec_service *spec = &state->spec.services[c->service];
    struct service *s = &state->services[c->service];
    if (c->suspect_index != s->suspect.index) {
        return CORE_NOT_SUSPECTED;
    }
    enum core_error error = early_raise_refusal(state, c->service, c->region);
    if (error != CORE_OK) {
        return error;
    }
    if ((s->suspect.raised >> c->region & 1) != 0) {
        return CORE_CHANGED;
    }
    s->suspect.raised |= UINT32_C(1) << c->region;
    s->raised_early |= UINT32_C(1) << c->region;
    struct event *event = event_add_service(a, EVENT_RAISING, c->service);
    (void)TEXT_COPY(event->region, region_name(state, s->active));
    (void)TEXT_COPY(event->to, region_name(state, c->region));
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        s->early_copies[i] = copies_to_ask(state, c->service, i);
        (void)TEXT_APPEND(event->detail, "%s%u of %s", i == 0 ? "" : ", ",
                          (unsigned)s->early_copies[i], spec->capacity[i].name);
    }
    return CORE_OK;
}

void early_raise_forget(struct service *service, uint32_t regions) {
    service->raised_early &= ~regions;
    if (service->raised_early == 0) {
        memset(service->early_copies, 0, sizeof service->early_copies);
    }
}

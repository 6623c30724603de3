/* Applies the entries PEAK, which records the most copies that the active region has run lately,
 * and RAISE, which scales a standby up before a failover is decided. */
#include <string.h>

#include "apply.h"
#include "base/text.h"

enum core_error apply_peak(struct apply *a) {
    const struct command_peak *c = &a->command->peak;
    struct state *state = a->state;
    if (c->spec_index != state->spec_index) {
        return CORE_CHANGED;
    }
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if (c->capacity >= state->spec.services[c->service].capacity_count || c->copies > COPIES_MAX) {
        return CORE_MALFORMED;
    }
    state->services[c->service].peaks[c->capacity] = c->copies;
    return CORE_OK;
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
        s->early_copies[i] = early_raise_copies(state, c->service, i);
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

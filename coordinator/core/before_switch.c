/* Questions about the runbook `before_switch` and its run (core/before_switch.h).
 * apply/before_switch.c keeps the state that they read. */
#include "core/before_switch.h"

#include "base/text.h"

uint32_t before_switch_stray_region(const struct service *service) {
    uint32_t others = service->writable & ~region_bit(service->active);
    return others == 0 ? NONE_INDEX : (uint32_t)__builtin_ctz(others);
}

bool before_switch_is_under_pause(const struct state *state, const struct run *run) {
    if (!run_is_before_switch(run) || run->phase != RUN_OPEN) {
        return false;
    }
    const struct execution *execution =
        &state->services[state_find_service(state, run->service)].execution;
    return execution_has_stages(execution) &&
           (execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0 &&
           state_override(state, OVERRIDE_PAUSE, run->service, NULL) != NULL;
}

bool before_switch_spares_writes(const struct state *state, const struct run *run) {
    const struct ruling *ruling = &state->services[state_find_service(state, run->service)].ruling;
    return run_is_before_switch(run) && ruling->epoch == run->epoch &&
           ruling->reason == REASON_NEW_WRITES;
}

bool before_switch_is_paused(const struct state *state, const struct run *run) {
    return before_switch_is_under_pause(state, run) &&
           run->steps[run->step].phase == RUN_STEP_WAITING;
}

uint64_t before_switch_end_index(const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    for (uint64_t i = 1; i <= state->event_count && i <= EVENT_MAX; i++) {
        const struct event *event = &state->events[(state->event_count - i) % EVENT_MAX];
        bool is_end = event->kind == EVENT_RUN_ENDED || event->kind == EVENT_RUN_ASKS;
        if (is_end && text_equal(event->service, spec->name) &&
            text_equal(event->subject, spec->before_switch)) {
            return event->index;
        }
    }
    return 0;
}

#include "core/message.h"

#include <string.h>

#include "apply/apply.h"
#include "base/text.h"

/* A switchover that only raised copies may have come to nothing. */
static bool has_left(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step_kinds[step->kind].stage != STAGE_CAPACITY &&
            (step->attempts > 0 || step->phase == STEP_DONE)) {
            return true;
        }
    }
    return false;
}

bool message_has_move(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    return execution->phase != EXECUTION_NONE && execution->begun_index != 0 &&
           (execution->kind == EXECUTION_FAILOVER ||
            (execution->kind == EXECUTION_SWITCHOVER && has_left(execution)));
}

uint32_t message_told(const struct state *state, uint32_t service, const char *receiver) {
    const struct service *s = &state->services[service];
    for (uint32_t i = 0; i < s->told_count; i++) {
        if (text_equal(s->told[i].receiver, receiver)) {
            return s->told[i].epoch == s->execution.epoch ? s->told[i].number : MESSAGE_NONE;
        }
    }
    return MESSAGE_NONE;
}

uint32_t message_due(const struct state *state, uint32_t service, const char *receiver,
                     uint64_t wall_ms, uint64_t every_ms) {
    const struct execution *execution = &state->services[service].execution;
    if (!message_has_move(state, service)) {
        return MESSAGE_NONE;
    }
    uint32_t told = message_told(state, service, receiver);
    if (told == MESSAGE_NONE) {
        bool has_place = state->services[service].told_count < RECEIVER_MAX;
        return execution->begun_index > state->spec_index ||
                       (execution_is_open(execution) && has_place)
                   ? MESSAGE_FIRST
                   : MESSAGE_NONE;
    }
    if (execution->phase == EXECUTION_ENDED) {
        return told < MESSAGE_LAST ? MESSAGE_LAST : MESSAGE_NONE;
    }
    uint64_t open_ms = wall_ms > execution->start_wall_ms ? wall_ms - execution->start_wall_ms : 0;
    uint64_t number = every_ms == 0 ? 0 : MESSAGE_FIRST + open_ms / every_ms;
    return number > told && number < MESSAGE_LAST ? (uint32_t)number : MESSAGE_NONE;
}

enum message_kind message_kind_of(const struct state *state, uint32_t service, uint32_t number) {
    enum execution_result result = state->services[service].execution.result;
    if (number != MESSAGE_LAST) {
        return number == MESSAGE_FIRST ? MESSAGE_INITIAL : MESSAGE_PROGRESS;
    }
    return result == RESULT_DONE || result == RESULT_RELEASED ? MESSAGE_RESOLUTION
                                                              : MESSAGE_STOPPED;
}

/* Its own place; else a free one; else that of the oldest move. */
static struct told *find_slot(struct service *service, const char *receiver) {
    struct told *oldest = &service->told[0];
    for (uint32_t i = 0; i < service->told_count; i++) {
        if (text_equal(service->told[i].receiver, receiver)) {
            return &service->told[i];
        }
        if (service->told[i].epoch < oldest->epoch) {
            oldest = &service->told[i];
        }
    }
    return service->told_count < RECEIVER_MAX ? &service->told[service->told_count++] : oldest;
}

enum core_error apply_told(struct apply *a) {
    const struct command_told *c = &a->command->told;
    struct state *state = a->state;
    if (state->feature_level < 2) {
        return CORE_NOT_SUPPORTED;
    }
    uint32_t service = state_find_service(state, c->service);
    if (service == NONE_INDEX) {
        return CORE_NO_SERVICE;
    }
    if (c->told.number == MESSAGE_NONE || c->told.number > MESSAGE_LAST) {
        return CORE_MALFORMED;
    }
    if (!message_has_move(state, service) ||
        c->told.epoch != state->services[service].execution.epoch ||
        c->told.number <= message_told(state, service, c->told.receiver)) {
        return CORE_CHANGED;
    }
    *find_slot(&state->services[service], c->told.receiver) = c->told;
    return CORE_OK;
}

/* Works out which message is due for a receiver, and applies the entry TOLD, which records that a
 * message was delivered. See core/message.h. */
#include "core/message.h"

#include <assert.h>

#include "apply/apply.h"
#include "base/text.h"

/* Whether a step other than scaling has sent a request or is done. A switchover that has only
 * scaled up may still come to nothing, so receivers don't hear of it yet. */
static bool has_gone_beyond_scaling(const struct execution *execution) {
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
            (execution->kind == EXECUTION_SWITCHOVER && has_gone_beyond_scaling(execution)));
}

static uint32_t last_told_number(const struct told *told, uint32_t count, const char *receiver,
                                 uint64_t epoch) {
    for (uint32_t i = 0; i < count; i++) {
        if (text_equal(told[i].receiver, receiver)) {
            return told[i].epoch == epoch ? told[i].number : MESSAGE_NONE;
        }
    }
    return MESSAGE_NONE;
}

uint32_t message_told(const struct state *state, uint32_t service, const char *receiver) {
    const struct service *s = &state->services[service];
    return last_told_number(s->told, s->told_count, receiver, s->execution.epoch);
}

/* Returns the sequence number of the `progress` message that is due now, or MESSAGE_NONE if none is
 * due. The argument `told` is the sequence number of the last message that was delivered to the
 * receiver. */
static uint32_t progress_due(uint32_t told, uint64_t start_wall_ms,
                             const struct message_times *times) {
    uint64_t open_ms = elapsed_ms(start_wall_ms, times->wall_ms);
    uint64_t number = times->every_ms == 0 ? 0 : MESSAGE_FIRST + open_ms / times->every_ms;
    return number > told && number < MESSAGE_LAST ? (uint32_t)number : MESSAGE_NONE;
}

/* Returns how long the move has lasted. For a move that stopped halfway, the time runs until now,
 * because users are still affected. */
static uint64_t lasted_ms(const struct execution *execution, uint64_t wall_ms) {
    bool lasts = execution->phase != EXECUTION_ENDED || execution->result == RESULT_STOPPED ||
                 execution->result == RESULT_HALF_MOVED;
    return elapsed_ms(execution->start_wall_ms, lasts ? wall_ms : execution->end_wall_ms);
}

uint32_t message_due(const struct state *state, uint32_t service, const char *receiver,
                     const struct message_times *times) {
    const struct execution *execution = &state->services[service].execution;
    if (!message_has_move(state, service)) {
        return MESSAGE_NONE;
    }
    uint32_t told = message_told(state, service, receiver);
    if (told == MESSAGE_NONE) {
        bool has_room = state->services[service].told_count < RECEIVER_MAX;
        bool is_news = execution->begun_index > state->spec_index ||
                       (execution_is_open(execution) && has_room);
        return is_news && lasted_ms(execution, times->wall_ms) >= times->delay_ms ? MESSAGE_FIRST
                                                                                  : MESSAGE_NONE;
    }
    if (execution->phase == EXECUTION_ENDED) {
        return told < MESSAGE_LAST ? MESSAGE_LAST : MESSAGE_NONE;
    }
    return progress_due(told, execution->start_wall_ms, times);
}

enum message_kind message_kind_of(const struct state *state, uint32_t service, uint32_t number) {
    enum execution_result result = state->services[service].execution.result;
    if (number != MESSAGE_LAST) {
        return number == MESSAGE_FIRST ? MESSAGE_INITIAL : MESSAGE_PROGRESS;
    }
    return result == RESULT_DONE || result == RESULT_RELEASED ? MESSAGE_RESOLUTION
                                                              : MESSAGE_STOPPED;
}

const struct run *message_run_of_move(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        for (uint32_t step = 0; step < run->step_count; step++) {
            if (run->steps[step].epoch == s->execution.epoch && text_equal(run->service, s->name)) {
                return run;
            }
        }
    }
    return NULL;
}

/* --- runs --- */

enum message_kind message_kind_of_step(const struct spec_run_step *step) {
    return step->kind != RUN_NOTIFY               ? MESSAGE_KIND_COUNT
           : text_equal(step->text, "initial")    ? MESSAGE_INITIAL
           : text_equal(step->text, "progress")   ? MESSAGE_PROGRESS
           : text_equal(step->text, "resolution") ? MESSAGE_RESOLUTION
                                                  : MESSAGE_KIND_COUNT;
}

struct run_incident message_incident_of(const struct run *run) {
    struct run_incident incident = {0};
    for (uint32_t i = 0; i < run->step_count; i++) {
        const struct run_step *step = &run->steps[i];
        enum message_kind kind =
            step->started_wall_ms == 0 ? MESSAGE_KIND_COUNT : message_kind_of_step(&step->what);
        if (kind == MESSAGE_INITIAL) {
            incident = (struct run_incident){.id = i + 1, .start_wall_ms = step->started_wall_ms};
        } else if (kind == MESSAGE_RESOLUTION) {
            incident.is_resolved = true;
        }
    }
    return incident;
}

uint32_t message_told_of_run(const struct run *run, const char *receiver) {
    return last_told_number(run->told, run->told_count, receiver, message_incident_of(run).id);
}

/* Whether the run can record a message about this incident for one more receiver. run->told has one
 * record for each receiver, and can be full after receivers were renamed in the spec. Without this
 * check, two receivers would then keep overwriting each other's record. Both would get the first
 * message again and again. */
static bool run_has_room_for_receiver(const struct run *run, uint64_t incident) {
    uint32_t taken = 0;
    for (uint32_t i = 0; i < run->told_count; i++) {
        taken += run->told[i].epoch == incident;
    }
    return taken < RECEIVER_MAX;
}

uint32_t message_due_of_run(const struct run *run, const char *receiver,
                            const struct message_times *times) {
    const struct run_step *step = &run->steps[run->step];
    const struct run_incident incident = message_incident_of(run);
    if (incident.id == 0 || (step->what.kind == RUN_NOTIFY && step->phase == RUN_STEP_STARTED)) {
        return MESSAGE_NONE;
    }
    uint32_t told = message_told_of_run(run, receiver);
    if (incident.is_resolved || !run_is_open(run)) {
        return told != MESSAGE_NONE && told < MESSAGE_LAST ? MESSAGE_LAST : MESSAGE_NONE;
    }
    if (told != MESSAGE_NONE) {
        return progress_due(told, incident.start_wall_ms, times);
    }
    bool has_lasted = elapsed_ms(incident.start_wall_ms, times->wall_ms) >= times->delay_ms;
    return has_lasted && run_has_room_for_receiver(run, incident.id) ? MESSAGE_FIRST : MESSAGE_NONE;
}

/* --- TOLD --- */

/* Each element of `told` records the last message that one receiver got. Returns the element to use
 * for `receiver`: its existing one, or else an unused one, or else the one with the oldest
 * epoch. */
static struct told *find_told_record(struct told told[RECEIVER_MAX], uint32_t *count,
                                     const char *receiver) {
    assert(*count <= RECEIVER_MAX);
    struct told *oldest = &told[0];
    for (uint32_t i = 0; i < *count; i++) {
        if (text_equal(told[i].receiver, receiver)) {
            return &told[i];
        }
        if (told[i].epoch < oldest->epoch) {
            oldest = &told[i];
        }
    }
    return *count < RECEIVER_MAX ? &told[(*count)++] : oldest;
}

static enum core_error apply_told_of_run(struct state *state, const struct command_told *c) {
    const struct run *found = state_find_run(state, c->run);
    if (found == NULL) {
        return CORE_NO_RUN;
    }
    struct run *run = &state->runs[found - state->runs];
    if (c->told.epoch == 0 || c->told.epoch != message_incident_of(run).id ||
        c->told.number <= message_told_of_run(run, c->told.receiver)) {
        return CORE_CHANGED;
    }
    *find_told_record(run->told, &run->told_count, c->told.receiver) = c->told;
    return CORE_OK;
}

enum core_error apply_told(struct apply *a) {
    const struct command_told *c = &a->command->told;
    struct state *state = a->state;
    uint32_t service = state_find_service(state, c->service);
    if (service == NONE_INDEX) {
        return CORE_NO_SERVICE;
    }
    if (c->told.number == MESSAGE_NONE || c->told.number > MESSAGE_LAST) {
        return CORE_MALFORMED;
    }
    if (c->run != 0) {
        return apply_told_of_run(state, c);
    }
    struct service *s = &state->services[service];
    if (!message_has_move(state, service) || c->told.epoch != s->execution.epoch ||
        c->told.number <= message_told(state, service, c->told.receiver)) {
        return CORE_CHANGED;
    }
    *find_told_record(s->told, &s->told_count, c->told.receiver) = c->told;
    return CORE_OK;
}

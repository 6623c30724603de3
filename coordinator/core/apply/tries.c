/* Applies what a try changes in the state (core/tries.h): its result, its interruption, and the
 * lowering that it owes, which the entry LOWER opens. */
#include "core/tries.h"

#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/errors.h"
#include "past/past.h"
#include "words.h"

/* Returns the open run that uses the raised standby, or NULL. */
static struct run *find_run(struct state *state, uint32_t service) {
    const struct run *run = state_find_run(state, state->services[service].lowering.run);
    return run != NULL && run_is_open(run) ? &state->runs[run - state->runs] : NULL;
}

void tries_note_open(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    s->execution.is_of_try = true;
    s->lowering = (struct owed_lowering){.epoch = s->epoch, .since_wall_ms = a->command->wall_ms};
    (void)TEXT_COPY(s->lowering.region, region_name(a->state, s->execution.to));
}

/* --- results --- */

/* Returns an empty record for the execution's region. It takes the place of that region's last
 * record, or of a record whose region has left the spec. */
static struct try_record *begin_record(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    for (uint32_t i = s->try_count; i-- > 0;) {
        uint32_t region = spec_find_region(&a->state->spec, s->tries[i].region);
        if (region == s->execution.to || region == NONE_INDEX) {
            array_remove(s->tries, sizeof s->tries[0], &s->try_count, i);
        }
    }
    struct try_record *record = &s->tries[s->try_count++];
    (void)TEXT_COPY(record->region, region_name(a->state, s->execution.to));
    record->epoch = s->execution.epoch;
    record->wall_ms = a->command->wall_ms;
    return record;
}

static void record_try(struct apply *a, uint32_t service) {
    const struct execution *execution = &a->state->services[service].execution;
    const struct spec_service *spec = &a->state->spec.services[service];
    struct try_record *record = begin_record(a, service);
    bool have_started = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_SCALE) {
            record->copies += step->number;
            have_started |=
                step->number > spec->capacity[step->zone - TARGET_NUMBER_OF_CAPACITY].standby;
        }
    }
    record->has_failed = execution->result != RESULT_DONE;
    record->took_ms =
        larger(execution->end_wall_ms, execution->start_wall_ms) - execution->start_wall_ms;
    record->start_ms = have_started && !record->has_failed ? record->took_ms : 0;
    record->detail = execution_find_step(execution, STEP_CAPACITY)->detail;
}

/* Whether the move has seen all the copies that it asked for, which proves as much as a try. */
static bool has_started_all_copies(const struct execution *move) {
    bool has = move->result == RESULT_DONE && execution_find_step(move, STEP_CAPACITY) != NULL;
    for (uint32_t i = 0; i < move->step_count; i++) {
        has = has && (move->steps[i].kind != STEP_SCALE || move->steps[i].phase == STEP_DONE);
    }
    return has;
}

/* The time of an earlier try stays, because a move's own time is in the events. */
static void record_move(struct apply *a, uint32_t service) {
    const struct try_record *last =
        tries_find_record(a->state, service, a->state->services[service].execution.to);
    const struct try_record kept = last == NULL ? (struct try_record){.copies = 0} : *last;
    struct try_record *record = begin_record(a, service);
    record->is_of_move = true;
    record->copies = kept.copies;
    record->start_ms = kept.start_ms;
}

static void note_lowering_end(struct apply *a, struct service *s) {
    const char *region = region_name(a->state, s->execution.to);
    if (s->execution.result == RESULT_DONE && text_equal(s->lowering.region, region)) {
        memset(&s->lowering, 0, sizeof s->lowering);
    }
    /* A lowering may have seen the effect of an earlier one's request, instead of its own. */
    bool is_in_doubt = text_equal(s->unconfirmed.region, region) &&
                       a->command->wall_ms < s->unconfirmed.wall_ms + LOWERING_ARRIVES_MS;
    for (uint32_t i = 0; i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        if (step->attempts > 0 && (step->phase != STEP_DONE || is_in_doubt)) {
            s->unconfirmed = (struct unconfirmed_lowering){.wall_ms = a->command->wall_ms};
            (void)TEXT_COPY(s->unconfirmed.region, region);
        }
    }
}

void tries_note_end(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    const struct execution *execution = &s->execution;
    if (!state_has(a->state, FEATURE_TRIES)) {
        return;
    }
    if (execution->kind == EXECUTION_STANDBY) {
        note_lowering_end(a, s);
    } else if (execution->kind == EXECUTION_TRY) {
        s->lowering.since_wall_ms = a->command->wall_ms;
        if (execution->result == RESULT_DONE || execution->result == RESULT_STOPPED) {
            record_try(a, service);
        }
    } else if (has_started_all_copies(execution)) {
        record_move(a, service);
    }
}

/* --- interruptions --- */

static void cancel_if_open(struct apply *a, uint32_t service, enum execution_kind kind,
                           const char *why) {
    struct execution *execution = &a->state->services[service].execution;
    bool goes_on = execution_is_open(execution) && execution->phase != EXECUTION_CANCELLING;
    if (execution->is_of_try && execution->kind == kind && goes_on) {
        execution_note_withdrawal(a, service, why);
        execution->phase = EXECUTION_CANCELLING;
        execution_settle(a, service);
    }
}

static void interrupt(struct apply *a, uint32_t service, const char *why) {
    cancel_if_open(a, service, EXECUTION_TRY, why);
    struct run *run = find_run(a->state, service);
    if (run != NULL) {
        run_cut_short(a, run, WORDS_TRY_INTERRUPTED, RUN_STOPPED);
    }
}

/* Whether Noctua must no longer lower the region, or can't. */
static bool is_lowering_void(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    return !service_is_managed(s) || region == s->active ||
           !spec_may_serve(&state->spec, service, region) ||
           !spec_has_standby(&state->spec.services[service]);
}

static void follow_try(struct apply *a, uint32_t service) {
    const struct state *state = a->state;
    struct service *s = &a->state->services[service];
    uint32_t region = spec_find_region(&state->spec, s->lowering.region);
    bool is_void = is_lowering_void(state, service, region);
    bool is_aborted = s->lowering.run != 0 && find_run(a->state, service) == NULL;
    if (!is_void && (s->suspect.open || errors_are_seen(state, service, s->active))) {
        interrupt(a, service, WORDS_TRY_UNWELL);
        cancel_if_open(a, service, EXECUTION_STANDBY, WORDS_TRY_UNWELL);
    } else if (is_void || s->epoch != s->lowering.epoch || is_aborted) {
        interrupt(a, service, WORDS_TRY_INTERRUPTED);
    } else if (tries_is_region_needed(state, region)) {
        interrupt(a, service, WORDS_TRY_REGION_NEEDED);
    }
    if (is_void) {
        memset(&s->lowering, 0, sizeof s->lowering);
    } else if (s->lowering.run != 0 && find_run(a->state, service) == NULL) {
        s->lowering.run = 0;
        s->lowering.since_wall_ms = a->command->wall_ms;
    }
}

void tries_follow(struct apply *a) {
    for (uint32_t s = 0; s < a->state->spec.service_count; s++) {
        if (a->state->services[s].lowering.region[0] != '\0') {
            follow_try(a, s);
        }
    }
}

/* --- the lowering --- */

enum core_error apply_lower(struct apply *a) {
    const struct command_lower *c = &a->command->lower;
    struct state *state = a->state;
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    struct service *s = &state->services[c->service];
    if (c->spec_index != state->spec_index || c->epoch != s->epoch + 1) {
        return CORE_CHANGED;
    }
    uint32_t region = spec_find_region(&state->spec, s->lowering.region);
    struct plan plan;
    if (!tries_lowering_is_due(state, c->service, a->command->wall_ms) ||
        policy_plan(state, c->service, EXECUTION_STANDBY, region, 0, NULL, &plan) != CORE_OK) {
        return CORE_GATE;
    }
    struct run *run = find_run(state, c->service);
    if (run != NULL) {
        run_cut_short(a, run, WORDS_TRY_OVERDUE, RUN_STOPPED);
    }
    struct execution *execution =
        open_execution(a, c->service, region, EXECUTION_STANDBY, c->epoch, &plan);
    execution->is_of_try = true;
    (void)TEXT_COPY(execution->actor, WORDS_AUTO);
    return CORE_OK;
}

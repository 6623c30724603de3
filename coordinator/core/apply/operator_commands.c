/* Applies people's commands, other than moves and runs: a new spec, vetoes, pauses and maintenance
 * (together called overrides), approve, reject, cancel, release, and resuming automation. apply.c
 * has already checked the person's role, and that the command wasn't applied before. The functions
 * here check that the person may act on the service, and the command's own conditions. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/move.h"
#include "core/pending.h"
#include "words.h"

static bool latch_is_kept(const struct spec *from, uint32_t old, const struct spec *to,
                          uint32_t new) {
    const struct spec_latch *a = &from->services[old].latch;
    const struct spec_latch *b = &to->services[new].latch;
    return text_equal(a->bucket.id, b->bucket.id) &&
           text_equal(from->regions[a->region].name, to->regions[b->region].name);
}

/* Checks that the new spec may change a service that both specs have. `old` and `new` are the
 * service's indexes in the two specs. */
static enum core_error check_kept_service(const struct state *state, uint32_t old,
                                          const struct spec *spec, uint32_t new) {
    const struct service *service = &state->services[old];
    bool unchanged = spec_service_is_unchanged(&state->spec, old, spec, new);
    /* Refuse to change a service's spec while the service has an open operation. The exception is
     * an automatic move that has not begun. The new spec closes the service's confirm window, and
     * that move is then dropped. */
    bool lapses = service->execution.phase == EXECUTION_DECIDED && service->execution.automatic;
    if (execution_is_open(&service->execution) && !unchanged && !lapses) {
        return CORE_SPEC_IN_USE;
    }
    if (!service->adopted) {
        return CORE_OK;
    }
    if (service->armed && !service->released && !latch_is_kept(&state->spec, old, spec, new)) {
        /* The new spec changes the latch while the DNS records still follow the old one. The old
         * latch's S3 object could still move traffic, but Noctua would no longer maintain it. */
        return CORE_SPEC_IN_USE;
    }
    const char *home = region_name(state, state->spec.services[old].home);
    if (!service->released && !text_equal(home, spec->regions[spec->services[new].home].name)) {
        /* The home region of an adopted service can't change: the spec would claim that users are
         * in a region where they are not. */
        return CORE_SPEC_IN_USE;
    }
    uint32_t active = spec_find_region(spec, region_name(state, service->active));
    return active != NONE_INDEX && spec_may_serve(spec, new, active) ? CORE_OK : CORE_SPEC_IN_USE;
}

enum core_error state_check_spec(const struct state *state, const struct command_spec *c) {
    if (c->spec == NULL || c->text_size > SPEC_TEXT_MAX || (c->text == NULL && c->text_size > 0)) {
        return CORE_MALFORMED;
    }
    if (c->expected_index != state->spec_index) {
        return CORE_CHANGED;
    }
    if (spec_broken_rule(c->spec) != NULL) {
        return CORE_SPEC;
    }
    if (spec_beyond_level(c->spec, state->feature_level) != NULL) {
        return CORE_NOT_SUPPORTED;
    }
    bool changes_indexes = false;
    bool open = false;
    for (uint32_t old = 0; old < state->spec.service_count; old++) {
        const struct service *service = &state->services[old];
        uint32_t new = spec_find_service(c->spec, service->name);
        if (new == NONE_INDEX) {
            changes_indexes = true;
            /* Refuse to remove a service that is still managed, or has an open operation or a debt.
             * Its fences may still be at the targets, and its requests may still take effect. Once
             * the service is out of the spec, Noctua could no longer deal with either. */
            if (execution_is_open(&service->execution) || service_is_managed(service) ||
                service->debt_count > 0) {
                return CORE_SPEC_IN_USE;
            }
            continue;
        }
        enum core_error error = check_kept_service(state, old, c->spec, new);
        if (error != CORE_OK) {
            return error;
        }
        changes_indexes = changes_indexes || new != old;
        open = open || execution_is_open(&service->execution);
    }
    /* Refuse a spec that changes the indexes of services while an operation is open. Log entries
     * about steps name their service by its index, so an entry that is already proposed could be
     * applied to another service's step. */
    return changes_indexes && open ? CORE_SPEC_IN_USE : CORE_OK;
}

/* Stores the new spec's text in state->revisions, the ring buffer of recent specs. */
static void store_spec_revision(struct apply *a) {
    struct state *state = a->state;
    const struct command_spec *c = &a->command->spec;
    struct spec_revision *kept = &state->revisions[state->revision_count % SPEC_REVISION_MAX];
    state->revision_count++;
    kept->index = a->index;
    kept->wall_ms = a->command->wall_ms;
    memcpy(kept->actor, a->command->origin.actor, sizeof kept->actor);
    memcpy(kept->reason, a->command->origin.reason, sizeof kept->reason);
    if (kept->text_size > c->text_size) {
        memset(kept->text + c->text_size, 0, kept->text_size - c->text_size);
    }
    if (c->text_size > 0) {
        memcpy(kept->text, c->text, c->text_size);
    }
    kept->text_size = c->text_size;
}

enum core_error apply_spec(struct apply *a) {
    enum core_error error = state_check_spec(a->state, &a->command->spec);
    if (error != CORE_OK) {
        return error;
    }
    struct state *state = a->state;
    const struct command_spec *c = &a->command->spec;
    for (uint32_t old = 0; old < state->spec.service_count; old++) {
        uint32_t new = spec_find_service(c->spec, state->services[old].name);
        if (new == NONE_INDEX || !spec_service_is_unchanged(&state->spec, old, c->spec, new)) {
            unsuspect(a, old, WORDS_SPEC);
            /* The new spec may have other capacities, or want more copies. */
            memset(state->services[old].early_copies, 0, sizeof state->services[old].early_copies);
        }
    }
    runs_note_spec(a, c->spec);
    state_install_spec(state, c->spec);
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        uint64_t lease_ms = state->spec.services[i].policy.lease_ms;
        struct service *service = &state->services[i];
        service->longest_lease_ms = larger(service->longest_lease_ms, lease_ms);
    }
    state->spec_index = a->index;
    store_spec_revision(a);
    event_add(a, EVENT_SPEC)->value = a->index;
    return CORE_OK;
}

/* Validates an override (a veto, pause or maintenance), and checks that the person may set or end
 * it. An override of one service needs the right to act on that service. An override of all
 * services needs an admin, or an operator who isn't restricted to the services of one owner. */
static enum core_error check_override_scope(const struct apply *a) {
    const struct command_override *c = &a->command->override;
    const struct command_origin *origin = &a->command->origin;
    if ((unsigned)c->kind >= OVERRIDE_KIND_COUNT || c->until_ms > TIME_MAX_MS) {
        return CORE_MALFORMED;
    }
    bool names_region = c->region[0] != '\0';
    if (names_region != (c->kind == OVERRIDE_MAINTENANCE)) {
        return CORE_MALFORMED;
    }
    bool ends = a->command->kind == COMMAND_OVERRIDE_END;
    if (ends && origin->role == ROLE_ADMIN) {
        /* An admin may also end an override whose service is no longer in the spec. */
        return CORE_OK;
    }
    if (names_region && !ends && spec_find_region(&a->state->spec, c->region) == NONE_INDEX) {
        return CORE_NO_REGION;
    }
    if (c->service[0] == '\0') {
        return origin->role == ROLE_ADMIN || origin->owner[0] == '\0' ? CORE_OK : CORE_OWNER;
    }
    uint32_t service;
    return find_owned_service(a, c->service, &service);
}

/* Called for a new override (a veto, pause or maintenance). Each operation that the override covers
 * and that has not begun ends as lapsed. So a veto still stops a failover that was decided just
 * before it. Maintenance of a suspected region also closes the confirm window. */
static void lapse_covered(struct apply *a, const struct command_override *c) {
    struct state *state = a->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        bool covered = c->service[0] == '\0' || text_equal(c->service, state->services[s].name);
        bool covers_region = c->kind != OVERRIDE_MAINTENANCE ||
                             text_equal(c->region, region_name(state, execution->to)) ||
                             text_equal(c->region, region_name(state, execution->from));
        if (covered && covers_region) {
            lapse(a, s, override_kind_text(c->kind));
        }
        const struct suspect *suspect = &state->services[s].suspect;
        if (covered && c->kind == OVERRIDE_MAINTENANCE && suspect->open &&
            text_equal(c->region, region_name(state, suspect->region))) {
            unsuspect(a, s, WORDS_MAINTENANCE);
        }
    }
}

struct override *override_add(struct apply *a, const struct command_override *c) {
    assert(a->state->override_count < OVERRIDE_MAX);
    struct override *held = &a->state->overrides[a->state->override_count++];
    memset(held, 0, sizeof *held);
    held->kind = c->kind;
    memcpy(held->service, c->service, sizeof held->service);
    memcpy(held->region, c->region, sizeof held->region);
    held->until_ms = c->until_ms;
    held->index = a->index;
    held->wall_ms = a->command->wall_ms;
    memcpy(held->actor, a->command->origin.actor, sizeof held->actor);
    memcpy(held->reason, a->command->origin.reason, sizeof held->reason);
    struct event *event = event_add(a, EVENT_OVERRIDE);
    event->value = c->kind;
    memcpy(event->service, c->service, sizeof event->service);
    memcpy(event->region, c->region, sizeof event->region);
    lapse_covered(a, c);
    return held;
}

enum core_error apply_override(struct apply *a) {
    const struct command_override *c = &a->command->override;
    struct state *state = a->state;
    enum core_error error = check_override_scope(a);
    if (error != CORE_OK) {
        return error;
    }
    if (c->until_ms != 0 && c->until_ms <= state->time_ms) {
        return CORE_MALFORMED;
    }
/* Only the test build of the next version has this rule: an override needs a reason of at least 8
 * characters. It applies from that version's feature level on. */
#ifdef NOCTUA_NEXT
    if (state_has(state, FEATURE_LONG_REASONS) &&
        strnlen(a->command->origin.reason, REASON_SIZE) < 8) {
        return CORE_MALFORMED;
    }
#endif
    if (state->override_count >= OVERRIDE_MAX) {
        return CORE_LIMIT;
    }
    (void)override_add(a, c);
    return CORE_OK;
}

static struct event *note_override_end(struct apply *a, enum override_kind kind,
                                       const char *service, const char *region) {
    struct event *event = event_add(a, EVENT_OVERRIDE_END);
    event->value = kind;
    (void)TEXT_COPY(event->service, service);
    (void)TEXT_COPY(event->region, region);
    return event;
}

/* Removes state->overrides[i], and returns the event that records its end. */
static struct event *remove_override(struct apply *a, uint32_t i) {
    struct state *state = a->state;
    const struct override *held = &state->overrides[i];
    struct event *event = note_override_end(a, held->kind, held->service, held->region);
    array_remove(state->overrides, sizeof *held, &state->override_count, i);
    return event;
}

void overrides_end_expired(struct apply *a) {
    for (uint32_t i = 0; i < a->state->override_count;) {
        const struct override *held = &a->state->overrides[i];
        if (held->until_ms == 0 || held->until_ms > a->state->time_ms) {
            i++;
        } else {
            struct event *event = remove_override(a, i);
            (void)TEXT_COPY(event->detail, WORDS_ITS_TIME);
        }
    }
}

void override_drop(struct apply *a, uint64_t index) {
    for (uint32_t i = 0; i < a->state->override_count; i++) {
        if (a->state->overrides[i].index == index) {
            (void)remove_override(a, i);
            return;
        }
    }
}

static bool override_matches(const struct override *held, const struct command_override *c) {
    return held->kind == c->kind && text_equal(held->service, c->service) &&
           text_equal(held->region, c->region);
}

enum core_error apply_override_end(struct apply *a) {
    const struct command_override *c = &a->command->override;
    struct state *state = a->state;
    enum core_error error = check_override_scope(a);
    if (error != CORE_OK) {
        return error;
    }
    uint32_t count = state->override_count;
    bool any_of_people = false;
    for (uint32_t i = 0; i < count; i++) {
        const struct override *held = &state->overrides[i];
        any_of_people =
            any_of_people || (override_matches(held, c) && !override_is_of_run(state, held));
    }
    for (uint32_t i = count; i-- > 0;) {
        const struct override *held = &state->overrides[i];
        /* A run of a runbook can set a veto for itself. If the command matches both such a veto and
         * a person's veto, only the person's veto ends. */
        if (override_matches(held, c) && !(any_of_people && override_is_of_run(state, held))) {
            array_remove(state->overrides, sizeof *held, &state->override_count, i);
        }
    }
    if (state->override_count == count) {
        return CORE_NO_OVERRIDE;
    }
    (void)note_override_end(a, c->kind, c->service, c->region);
    return CORE_OK;
}

static enum core_error approve_failover(struct apply *a, uint32_t service, uint32_t to) {
    struct service *s = &a->state->services[service];
    if (!spec_may_serve(&a->state->spec, service, to) || to == s->active) {
        return CORE_NO_REGION;
    }
    s->suspect.approved = true;
    s->suspect.rejected = false;
    s->suspect.approved_to = to;
    memcpy(s->suspect.approved_by, a->command->origin.actor, sizeof s->suspect.approved_by);
    return CORE_OK;
}

enum core_error apply_approve(struct apply *a) {
    const struct command_choice *c = &a->command->choice;
    struct state *state = a->state;
    uint32_t service;
    enum core_error error = find_owned_service(a, c->service, &service);
    if (error != CORE_OK) {
        return error;
    }
    const struct service *s = &state->services[service];
    bool turns = move_turn_destination(state, service) != NONE_INDEX;
    if (!turns && (!s->suspect.open || move_holds_failover(s, true))) {
        return CORE_NOT_SUSPECTED;
    }
    if (c->epoch != s->epoch + 1) {
        return CORE_CHANGED;
    }
    uint32_t to = spec_find_region(&state->spec, c->to);
    error = turns ? turn_approve(a, service, to) : approve_failover(a, service, to);
    if (error == CORE_OK) {
        struct event *event = event_add_service(a, EVENT_APPROVED, service);
        memcpy(event->to, c->to, sizeof event->to);
    }
    return error;
}

enum core_error apply_reject(struct apply *a) {
    uint32_t service;
    enum core_error error = find_owned_service(a, a->command->choice.service, &service);
    if (error != CORE_OK) {
        return error;
    }
    struct service *s = &a->state->services[service];
    struct execution *move = &s->execution;
    bool rejects_turn =
        execution_is_ruled(move) && s->ruling.epoch == move->epoch && s->ruling.to != move->to &&
        move_may_turn_to(a->state, service, s->ruling.to) && !move_turn_only_ends(s, s->ruling.to);
    if (rejects_turn) {
        move->is_turn_rejected = true;
        move->approved_to = 0;
        memset(move->approved_by, 0, sizeof move->approved_by);
    } else if (!s->suspect.open) {
        return CORE_NOT_SUSPECTED;
    }
    if (!s->suspect.open || (rejects_turn && move_holds_failover(s, true))) {
        event_add_service(a, EVENT_REJECTED, service);
        return CORE_OK;
    }
    uint64_t index = s->suspect.index;
    lapse(a, service, WORDS_REJECTED);
    /* Mark the suspicion as rejected if it is still open. If lapse() has just ended a decided move,
     * it has also closed the suspicion, and there is nothing to mark. */
    if (s->suspect.index == index) {
        s->suspect.rejected = true;
        s->suspect.approved = false;
    }
    event_add_service(a, EVENT_REJECTED, service);
    return CORE_OK;
}

/* Finds the service whose open execution the command names. Epoch 0 means whichever execution is
 * open. */
static enum core_error find_named_execution(const struct apply *a, uint32_t *ret_service) {
    const struct command_choice *c = &a->command->choice;
    enum core_error error = find_owned_service(a, c->service, ret_service);
    if (error != CORE_OK) {
        return error;
    }
    const struct execution *execution = &a->state->services[*ret_service].execution;
    bool named = c->epoch == 0 || c->epoch == execution->epoch;
    return execution_is_open(execution) && named ? CORE_OK : CORE_NOT_OPEN;
}

enum core_error apply_cancel(struct apply *a) {
    uint32_t service;
    enum core_error error = find_named_execution(a, &service);
    if (error != CORE_OK) {
        return error;
    }
    struct execution *execution = &a->state->services[service].execution;
    const struct execution_transition *row =
        execution_transition_find(execution, ON_OPERATOR_CANCEL);
    if (row == NULL) {
        return CORE_PHASE;
    }
    event_add_service(a, EVENT_CANCEL, service);
    /* Close the confirm window that led to the cancelled move, but not a window about a new
     * failure. move_holds_failover tells the two apart. If it returns true, no new window can open
     * during the move, so an open window must be the move's own. */
    if (move_holds_failover(&a->state->services[service], true)) {
        memset(&a->state->services[service].suspect, 0, sizeof a->state->services[service].suspect);
    }
    execution->cancelled = true;
    execution->phase = row->to;
    /* If no request has been sent yet, this ends every step, and so the execution. */
    execution_settle(a, service);
    return CORE_OK;
}

enum core_error debt_add(struct apply *a, uint32_t service, uint32_t step_index) {
    assert(service < a->state->spec.service_count);
    assert(step_index < STEP_MAX);
    struct service *s = &a->state->services[service];
    struct step *step = &s->execution.steps[step_index];
    if (s->debt_count >= DEBT_MAX) {
        return CORE_LIMIT;
    }
    struct debt *debt = &s->debts[s->debt_count++];
    memset(debt, 0, sizeof *debt);
    debt->epoch = s->execution.epoch;
    debt->step = step_index;
    eid_format(debt->eid, s->name, service_incarnation(a->state, service), s->execution.epoch,
               step_index);
    debt->of_set = step->zone == TARGET_NUMBER_OF_SET;
    debt->of_latch = step->zone == TARGET_NUMBER_OF_LATCH;
    if (!debt->of_set) {
        debt->zone = *step_zone(a->state, service, step_index);
    }
    return CORE_OK;
}

enum core_error apply_release(struct apply *a) {
    const struct command_choice *c = &a->command->choice;
    uint32_t service;
    enum core_error error = find_named_execution(a, &service);
    if (error != CORE_OK) {
        return error;
    }
    struct execution *execution = &a->state->services[service].execution;
    uint32_t i = 0;
    while (i < execution->step_count && !text_equal(execution->steps[i].name, c->step)) {
        i++;
    }
    if (i == execution->step_count) {
        return CORE_NO_STEP;
    }
    struct step *step = &execution->steps[i];
    const struct step_transition *row = step_transition_find(step, ON_RELEASE);
    if (row == NULL || execution->begun_index == 0) {
        return CORE_PHASE;
    }
    if (step->kind == STEP_CAPACITY && execution_is_preparing(execution) &&
        capacity_objection(a->state, service) != NULL) {
        return CORE_GATE;
    }
    if (step_is(step->kind, CLASS_FENCED) && step->attempts > 0) {
        error = debt_add(a, service, i);
        if (error != CORE_OK) {
            return error;
        }
    }
    step_end(a, step, row->to);
    struct event *event = event_add_service(a, EVENT_STEP_RELEASED, service);
    memcpy(event->subject, step->name, sizeof event->subject);
    execution_settle(a, service);
    return CORE_OK;
}

enum core_error apply_resume_automation(struct apply *a) {
    if (!a->state->halted) {
        return CORE_NO_OVERRIDE;
    }
    a->state->halted = false;
    a->state->recovery.is_halting = false;
    event_add(a, EVENT_HALT_END);
    return CORE_OK;
}

/* The life of a step: intent, attempts, acceptance, closing, outcome (docs/internals/protocol.md,
 * "Exactly once at a target"; tests/model/move.pml). */
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/mongo_steer.h"
#include "core/move.h"
#include "core/pending.h"
#include "plan_rules.h"
#include "words.h"

/* The open execution and the step that a command names. */
static enum core_error find_step(const struct apply *a, struct service **ret_service,
                                 struct step **ret_step) {
    const struct command_step *c = &a->command->step;
    if (c->service >= a->state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    struct service *service = &a->state->services[c->service];
    struct execution *execution = &service->execution;
    if (!execution_is_open(execution) || execution->epoch != c->epoch) {
        return CORE_NOT_OPEN;
    }
    if (c->step >= execution->step_count) {
        return CORE_NO_STEP;
    }
    *ret_service = service;
    *ret_step = &execution->steps[c->step];
    return CORE_OK;
}

/* Without a fence at the target there is nothing that refuses a late request, so a move takes only
 * this service's own, of an earlier epoch: the chain at a target never goes back. An adoption puts
 * a fence where there is none, or in a foreign one's place, but never over a later one of this
 * group: then another incarnation owns the target. */
static enum core_error check_fence(const struct apply *a, const struct service *service,
                                   const struct step *step) {
    struct fence fence;
    if (step->kind == STEP_UNMARK && a->command->step.fence[0] == '\0') {
        return CORE_OK; /* nothing is to be deleted */
    }
    bool ours = fence_parse(a->command->step.fence, a->state->cluster, &fence);
    bool same_service = ours && text_equal(fence.service, service->name);
    if (!same_service && step->kind != STEP_ADOPT) {
        return CORE_NO_FENCE;
    }
    if (a->state->feature_level >= 3 && step->zone == PLACE_OF_SET &&
        mongo_fence_keeper(a->state, a->command->step.service, a->command->step.fence) !=
            NONE_INDEX) {
        return CORE_NO_FENCE;
    }
    uint64_t incarnation = a->state->incarnation;
    if ((same_service && !fence_is_before(&fence, incarnation, service->execution.epoch)) ||
        (ours && fence.incarnation > incarnation)) {
        return CORE_CHANGED;
    }
    /* An old side is no target, but a person may adopt it. */
    bool old_side = same_service && step->zone == PLACE_OF_SET && step->kind != STEP_ADOPT &&
                    fence_is_of_old_side(&fence, service->forced_epoch);
    return old_side ? CORE_CHANGED : CORE_OK;
}

/* The beginning: what DECIDE rested on must still be fresh, by the same leader's own stopwatch. The
 * leader counts from the last TICK, so that must be DECIDE's. */
static enum core_error check_begin(const struct apply *a, const struct service *service) {
    const struct execution *execution = &service->execution;
    const struct state *state = a->state;
    enum core_error error = check_overrides(state, (uint32_t)(service - state->services),
                                            execution->to, execution->skipped_gates);
    if (error != CORE_OK || !execution->automatic) {
        return error;
    }
    if (state->halted) {
        return CORE_GATE;
    }
    return a->command->term == execution->decide_term &&
                   a->command->step.begin_age_ms <= BEGIN_WITHIN_MS &&
                   state->tick_index == execution->tick_index
               ? CORE_OK
               : CORE_BEGIN_EXPIRED;
}

/* Whether a step may leave WAITING now. */
static enum core_error check_start(const struct apply *a, const struct service *service,
                                   const struct step *step) {
    const struct execution *execution = &service->execution;
    if (execution->phase == EXECUTION_CANCELLING) {
        return CORE_PHASE;
    }
    if (!step_can_start(execution, (uint32_t)(step - execution->steps))) {
        return CORE_NEEDS;
    }
    bool paused = state_override(a->state, OVERRIDE_PAUSE, service->name, NULL) != NULL;
    if (paused && (execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0) {
        return CORE_PAUSED;
    }
    return execution->begun_index == 0 ? check_begin(a, service) : CORE_OK;
}

/* A step leaves WAITING. */
static void begin(struct apply *a, struct service *service, struct step *step) {
    struct execution *execution = &service->execution;
    const struct execution_transition *row = execution_transition_find(execution, ON_BEGIN);
    if (row != NULL) {
        execution->phase = row->to;
        execution->begun_index = a->index;
    }
    if (execution->has_stages) {
        step->start_index = a->index;
        move_note_step(a->state, a->command->step.service);
    }
    if (move_holds_failover(service, true)) {
        /* From here on only cancel and pause act. */
        memset(&service->suspect, 0, sizeof service->suspect);
    }
}

static struct event *step_event(struct apply *a, enum event_kind kind, const struct step *step) {
    struct event *event = event_add_service(a, kind, a->command->step.service);
    memcpy(event->subject, step->name, sizeof event->subject);
    memcpy(event->detail, a->command->step.detail, sizeof event->detail);
    event->value = step->attempts;
    return event;
}

static uint32_t blob_take(struct state *state, const struct blob *from) {
    for (uint32_t i = 0; i < BLOB_MAX; i++) {
        struct blob *blob = &state->blobs[i];
        if (!blob->used) {
            blob->used = true;
            blob->size_bytes = from->size_bytes;
            memcpy(blob->bytes, from->bytes, from->size_bytes);
            return i;
        }
    }
    return NONE_INDEX;
}

static void blob_drop(struct state *state, uint32_t *index) {
    if (*index < BLOB_MAX) {
        struct blob *blob = &state->blobs[*index];
        memset(blob->bytes, 0, blob->size_bytes);
        blob->size_bytes = 0;
        blob->used = false;
    }
    *index = NONE_INDEX;
}

/* For what a step finds and what it wants. */
static bool has_two_blobs_free(const struct state *state) {
    uint32_t most = state->feature_level >= 2 ? BLOB_MAX : BLOB_LEVEL_1_MAX;
    uint32_t count = 0;
    for (uint32_t i = 0; i < most && count < 2; i++) {
        count += !state->blobs[i].used;
    }
    return count == 2;
}

static void left_out_remove(struct service *service, const char *host) {
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        if (text_equal(service->left_out[i].host, host)) {
            service->left_out_count--;
            memmove(&service->left_out[i], &service->left_out[i + 1],
                    (service->left_out_count - i) * sizeof service->left_out[0]);
            memset(&service->left_out[service->left_out_count], 0, sizeof service->left_out[0]);
            return;
        }
    }
}

static bool is_left_out(const struct command_step *c, const char *host) {
    bool found = false;
    for (uint32_t i = 0; i < c->left_out_count; i++) {
        found = found || text_equal(c->left_out[i].host, host);
    }
    return found;
}

/* Just those that were declared dead, each with a document; and room for them. */
static enum core_error check_left_out(const struct service *service, const struct step *step,
                                      const struct command_step *c) {
    if (step->kind != STEP_FORCE) {
        return c->left_out_count == 0 && c->forced_version == 0 ? CORE_OK : CORE_MALFORMED;
    }
    /* Above whatever an earlier one may have become. */
    uint64_t earlier = service->forced_version;
    if (c->forced_version <= (earlier == 0 ? 0 : earlier + MONGO_FORCE_JUMP)) {
        return CORE_MALFORMED;
    }
    const struct mongo_view *view = &service->execution.mongo;
    uint32_t dead = 0;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        bool declared = (view->dead >> i & 1) != 0;
        dead += declared;
        if (is_left_out(c, view->facts.members[i].host) != declared) {
            return CORE_MALFORMED;
        }
    }
    for (uint32_t i = 0; i < c->left_out_count; i++) {
        uint32_t size = c->left_out[i].size_bytes;
        if (size == 0 || size > LEFT_OUT_SIZE || c->left_out[i].term != 0 ||
            c->left_out[i].known_term != 0) {
            return CORE_MALFORMED;
        }
    }
    return dead == c->left_out_count ? CORE_OK : CORE_MALFORMED;
}

/* Elections count up from what the survivors know; what they don't know, those that are left out
 * may have used already. The voter that knows least may be the first to be elected. */
static uint64_t first_term_without(const struct mongo_view *view) {
    uint64_t known = UINT64_MAX;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        bool survives = (view->dead >> i & 1) == 0;
        if (survives && member->votes && member->term < known) {
            known = member->term;
        }
    }
    return known == UINT64_MAX ? 1 : known + 1;
}

static uint64_t newest_known_term(const struct mongo_facts *facts) {
    uint64_t known = facts->primary_term;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        known = member->term > known ? member->term : known;
        known = member->config_term > known ? member->config_term : known;
    }
    return known;
}

/* What was said of a member before is forgotten: it is in the config now, or said anew. Older ones
 * make room. */
static void take_left_out(struct service *service, const struct command_step *c) {
    const struct mongo_facts *facts = &service->execution.mongo.facts;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        left_out_remove(service, facts->members[i].host);
    }
    while (service->left_out_count + c->left_out_count > MONGO_MEMBER_MAX) {
        left_out_remove(service, service->left_out[0].host);
    }
    for (uint32_t i = 0; i < c->left_out_count; i++) {
        struct left_out *taken = &service->left_out[service->left_out_count++];
        *taken = c->left_out[i];
        taken->term = first_term_without(&service->execution.mongo);
        taken->known_term = newest_known_term(facts);
    }
}

static enum core_error check_intent(const struct apply *a, const struct service *service,
                                    const struct step *step) {
    const struct command_step *c = &a->command->step;
    bool is_first = step->phase == STEP_WAITING;
    if (step_transition_find(step, ON_INTENT) == NULL ||
        (!is_first && !step_has_lost_to_debt(a->state, c->service, c->step, c->fence))) {
        return CORE_PHASE;
    }
    if (move_hold_of(a->state, c->service, step->kind) != HOLD_NONE) {
        return CORE_GATE;
    }
    if (!step_has_fence(step->kind)) {
        bool bare = c->fence[0] == '\0' && c->before.size_bytes == 0 && c->after.size_bytes == 0;
        return bare ? check_start(a, service, step) : CORE_MALFORMED;
    }
    enum core_error error = check_fence(a, service, step);
    if (error != CORE_OK) {
        return error;
    }
    bool has_state = c->before.size_bytes > 0 && c->after.size_bytes > 0;
    if (c->before.size_bytes > BLOB_SIZE || c->after.size_bytes > BLOB_SIZE ||
        (step_kinds[step->kind].has_states && !has_state)) {
        return CORE_MALFORMED;
    }
    if (step_kinds[step->kind].has_states && !has_two_blobs_free(a->state)) {
        return CORE_LIMIT;
    }
    error = check_left_out(service, step, c);
    return error == CORE_OK && is_first ? check_start(a, service, step) : error;
}

static bool adopts_set(const struct state *state, const struct step *step) {
    return state->feature_level >= 3 && step->kind == STEP_ADOPT && step->zone == PLACE_OF_SET;
}

enum core_error apply_intent(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct service *service;
    struct step *step;
    enum core_error error = find_step(a, &service, &step);
    if (error == CORE_OK) {
        error = check_intent(a, service, step);
    }
    if (error != CORE_OK) {
        return error;
    }
    if (step->phase == STEP_WAITING) {
        begin(a, service, step);
        step->started_wall_ms = a->command->wall_ms;
    } else {
        blob_drop(a->state, &step->state_before);
        blob_drop(a->state, &step->state_after);
    }
    step->phase = step_transition_find(step, ON_INTENT)->to;
    memcpy(step->fence_before, c->fence, sizeof step->fence_before);
    if (step_kinds[step->kind].has_states) {
        step->state_before = blob_take(a->state, &c->before);
        step->state_after = blob_take(a->state, &c->after);
    }
    if (adopts_set(a->state, step) && !service_is_managed(service)) {
        service->set_is_new = true; /* noted now: the switch may come before the step is done */
    }
    if (step->kind == STEP_FORCE) {
        take_left_out(service, c);
        service->forced_version = c->forced_version;
    }
    memcpy(step->detail, c->detail, sizeof step->detail);
    step_event(a, EVENT_INTENT, step);
    if (step->kind == STEP_BEFORE_SWITCH) {
        before_switch_begin(a, c->service, step);
    }
    return CORE_OK;
}

enum core_error apply_attempt(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct service *service;
    struct step *step;
    enum core_error error = find_step(a, &service, &step);
    if (error != CORE_OK) {
        return error;
    }
    const struct step_transition *row = step_transition_find(step, ON_ATTEMPT);
    if (row == NULL || c->attempt != step->attempts + 1 ||
        service->execution.phase == EXECUTION_CANCELLING) {
        return CORE_PHASE;
    }
    if (step->kind == STEP_LOWER && service->suspect.open) {
        return CORE_GATE; /* the region may have to take over in a moment */
    }
    if (attempt_is_held(a->state, c->service, step)) {
        return CORE_GATE;
    }
    step->phase = row->to;
    step->attempts = c->attempt;
    step->attempt_term = a->command->term;
    memset(step->change_id, 0, sizeof step->change_id);
    step_event(a, EVENT_ATTEMPT, step);
    return CORE_OK;
}

enum core_error apply_accepted(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct service *service;
    struct step *step;
    enum core_error error = find_step(a, &service, &step);
    if (error != CORE_OK) {
        return error;
    }
    const struct step_transition *row = step_transition_find(step, ON_ACCEPTED);
    if (row == NULL || c->attempt != step->attempts || c->change_id[0] == '\0') {
        return CORE_PHASE;
    }
    step->phase = row->to;
    memcpy(step->change_id, c->change_id, sizeof step->change_id);
    memcpy(step->detail, c->detail, sizeof step->detail);
    step_event(a, EVENT_ACCEPTED, step);
    if (step->kind == STEP_DNS) {
        move_note_redirect(a->state, c->service);
    }
    return CORE_OK;
}

enum core_error apply_closing(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct service *service;
    struct step *step;
    enum core_error error = find_step(a, &service, &step);
    if (error != CORE_OK) {
        return error;
    }
    const struct step_transition *row = step_transition_find(step, ON_CLOSING);
    if (row == NULL) {
        return CORE_PHASE;
    }
    if (step->phase == STEP_WAITING) {
        error = check_start(a, service, step);
        if (error != CORE_OK) {
            return error;
        }
        begin(a, service, step);
        step->started_wall_ms = a->command->wall_ms;
    }
    step->phase = row->to;
    memcpy(step->detail, c->detail, sizeof step->detail);
    step_event(a, EVENT_CLOSING, step);
    return CORE_OK;
}

static void debt_remove(struct service *service, const char *eid) {
    for (uint32_t i = 0; i < service->debt_count; i++) {
        if (text_equal(service->debts[i].eid, eid)) {
            service->debt_count--;
            memmove(&service->debts[i], &service->debts[i + 1],
                    (service->debt_count - i) * sizeof service->debts[0]);
            memset(&service->debts[service->debt_count], 0, sizeof service->debts[0]);
            return;
        }
    }
}

/* The fence that was read must prove what the outcome says. */
static bool outcome_is_proved(const struct state *state, uint32_t service_index,
                              uint32_t step_index, const struct command_step *c) {
    const struct execution *execution = &state->services[service_index].execution;
    const struct step *step = &execution->steps[step_index];
    bool of_marks = execution_kind_marks(execution->kind);
    char eid[EID_SIZE];
    char fence[FENCE_SIZE];
    char burnt[FENCE_SIZE];
    step_eid(state, service_index, step_index, eid);
    fence_format(fence, state->cluster, eid);
    fence_format_void(burnt, state->cluster, eid);
    bool landed = text_equal(c->fence, fence);
    bool void_there = text_equal(c->fence, burnt);
    bool overtaken = step_is_overtaken(state, service_index, step_index, c->fence);
    bool unsent = step->phase == STEP_WAITING || step->phase == STEP_INTENDED;
    bool gone = c->fence[0] == '\0';
    bool obscured = !gone && step_is_obscured(state, service_index, step_index, c->fence);
    switch (c->outcome) {
    case STEP_DONE:
        if (step->kind == STEP_UNMARK) {
            return gone;
        }
        /* How long a grant may still be held, only its leader's stopwatch knows: core/lease.h. Who
         * is primary, and what a majority holds, only a read shows. */
        return landed || !step_has_fence(step->kind) ||
               (step_is(step->kind, CLASS_BURN) &&
                (void_there || overtaken || (of_marks && (gone || obscured))));
    case STEP_REFUSED:
        return void_there || unsent;
    default:
        return gone || overtaken || obscured || step_is(step->kind, CLASS_ONCE);
    }
}

void step_end(struct apply *a, struct step *step, enum step_phase phase) {
    step->phase = phase;
    step->ended_wall_ms = a->command->wall_ms;
    if (step->started_wall_ms == 0) {
        step->started_wall_ms = step->ended_wall_ms;
    }
    blob_drop(a->state, &step->state_before);
    blob_drop(a->state, &step->state_after);
}

/* Else the fence is of this very group, from after the copies that its disks were put back from:
 * an adoption goes on above it. */
static bool is_of_later_incarnation(const struct state *state, const char *text) {
    struct fence fence;
    return fence_parse(text, state->cluster, &fence) && fence.incarnation > state->incarnation;
}

/* One that was in the config when it was readmitted; else it has come in without a vote, and what
 * it had is kept until all nodes know it there. */
static bool has_its_vote(const struct execution *execution) {
    const struct mongo_facts *facts = &execution->mongo.facts;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (text_equal(facts->members[i].host, execution->mongo.readmit)) {
            return true;
        }
    }
    return false;
}

/* An adoption has put its fence into the replica set. */
static void note_set_fence(struct service *service, const struct step *step) {
    if (step->fence_before[0] == '\0') {
        service->set_fence_restored = !service->set_is_new;
    }
    service->set_is_new = false;
}

enum core_error apply_outcome(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct service *service;
    struct step *step;
    enum core_error error = find_step(a, &service, &step);
    if (error != CORE_OK) {
        return error;
    }
    enum step_event on = c->outcome == STEP_DONE      ? ON_DONE
                         : c->outcome == STEP_REFUSED ? ON_REFUSED
                                                      : ON_UNKNOWN;
    const struct step_transition *row = step_transition_find(step, on);
    /* Before the beginning a step that can't start would end what nobody has begun: lapse that. */
    if (row == NULL || row->to != c->outcome ||
        (step->phase == STEP_WAITING && service->execution.begun_index == 0 &&
         service->execution.automatic)) {
        return CORE_PHASE;
    }
    if (step->kind == STEP_BEFORE_SWITCH) {
        return CORE_PHASE; /* its run ends it */
    }
    if (!outcome_is_proved(a->state, c->service, c->step, c)) {
        return CORE_EVIDENCE;
    }
    if (step->kind == STEP_CAPACITY && c->outcome == STEP_DONE &&
        capacity_objection(a->state, c->service) != NULL) {
        return CORE_GATE;
    }
    if (service->execution.begun_index == 0) {
        begin(a, service, step);
    }
    step_end(a, step, row->to);
    memcpy(step->detail, c->detail, sizeof step->detail);
    step_event(a,
               c->outcome == STEP_DONE      ? EVENT_STEP_DONE
               : c->outcome == STEP_REFUSED ? EVENT_STEP_REFUSED
                                            : EVENT_STEP_UNKNOWN,
               step);
    if (a->state->feature_level >= 3 && step->kind == STEP_CAPACITY && row->to == STEP_REFUSED) {
        service->execution.withdrawn = service->execution.automatic; /* users have stayed */
    }
    if (step->kind == STEP_FORCE && row->to == STEP_DONE) {
        service->forced_epoch = service->execution.epoch;
    }
    if (adopts_set(a->state, step) && row->to == STEP_DONE) {
        note_set_fence(service, step);
    }
    if (step_is(step->kind, CLASS_BURN) && row->to == STEP_DONE) {
        debt_remove(service, step->debt_eid);
        step_event(a, EVENT_DEBT_SETTLED, step);
    }
    if (step->kind == STEP_DNS && row->to == STEP_DONE) {
        move_note_redirect(a->state, c->service);
    }
    if (step->kind == STEP_DNS && row->to == STEP_DONE && step->zone != PLACE_OF_LATCH) {
        service->armed = false; /* both records of a pair name the active region */
    }
    if (step->kind == STEP_READMIT && row->to == STEP_DONE && has_its_vote(&service->execution)) {
        left_out_remove(service, service->execution.mongo.readmit);
    }
    if ((row->to == STEP_UNKNOWN || row->to == STEP_REFUSED) &&
        step_is_overtaken(a->state, c->service, c->step, c->fence) &&
        (a->state->feature_level < 2 || is_of_later_incarnation(a->state, c->fence))) {
        automation_halt(a); /* another group owns the targets: this one is over */
    }
    execution_settle(a, c->service);
    return CORE_OK;
}

enum core_error apply_switch(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct service *service;
    struct step *step;
    enum core_error error = find_step(a, &service, &step);
    if (error != CORE_OK) {
        return error;
    }
    const struct step_transition *row = step_transition_find(step, ON_SWITCH);
    if (row == NULL) {
        return CORE_PHASE;
    }
    bool is_held = move_hold_of(a->state, c->service, step->kind) != HOLD_NONE;
    error = is_held ? CORE_GATE : check_start(a, service, step);
    if (error != CORE_OK) {
        return error;
    }
    begin(a, service, step);
    step->started_wall_ms = a->command->wall_ms;
    step_end(a, step, row->to);
    struct event *event = step_event(a, EVENT_SWITCHED, step);
    (void)TEXT_COPY(event->region, region_name(a->state, service->execution.from));
    (void)TEXT_COPY(event->to, region_name(a->state, service->execution.to));
    bool stays = service->active == service->execution.to;
    before_switch_note_switch(a, c->service);
    if (service->execution.has_stages) {
        uint32_t users = move_users_region(service);
        service->users_behind = users == service->execution.to ? 0 : UINT32_C(1) << users;
    }
    service->active = service->execution.to;
    move_note_redirect(a->state, c->service);
    service->promoted_away = false;
    service->adopted = true;
    service->released = service->execution.kind == EXECUTION_RELEASE;
    if (!stays || service->released) {
        runs_note_move(a, c->service);
        slots_note_move(a, c->service);
    }
    execution_settle(a, c->service);
    return CORE_OK;
}

/* Applies the entries that take a step of the open execution through its phases: INTENT, ATTEMPT,
 * ACCEPTED, CLOSING, OUTCOME and SWITCH. The leader's executor proposes them. A table in
 * core/execution.c says which entry may follow which phase of a step; this file adds the checks of
 * fences and evidence.
 *
 * See "Exactly once at a target" in docs/internals/protocol.md, and tests/model/move.pml. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/adoption.h"
#include "core/capacity.h"
#include "core/mongo_steer.h"
#include "core/move.h"
#include "core/pending.h"
#include "past/past.h"
#include "plan_rules.h"
#include "past/level4_moves.h"

/* Checks the fence in an INTENT entry, which begins a step. The leader has read that fence at the
 * step's target.
 *
 * A move may go on only if the target has this service's own fence, from an earlier epoch. There
 * are two reasons. A target without a fence can't refuse a late request. And a fence must never be
 * replaced by an older one.
 *
 * An adoption may also create a fence, or replace somebody else's. But it never replaces a fence of
 * a later incarnation of this group, because that incarnation owns the target now. */
static enum core_error check_fence(const struct apply *a, const struct service *service,
                                   const struct step *step) {
    struct fence fence;
    if (step->kind == STEP_UNMARK && a->command->step.fence[0] == '\0') {
        return CORE_OK; /* there is no fence to delete */
    }
    bool ours = fence_parse(a->command->step.fence, a->state->cluster, &fence);
    bool same_service = ours && text_equal(fence.service, service->name);
    if (!same_service && step->kind != STEP_ADOPT) {
        return CORE_NO_FENCE;
    }
    if (state_has(a->state, FEATURE_STEER) && step->zone == TARGET_NUMBER_OF_SET &&
        mongo_fence_keeper(a->state, a->command->step.service, a->command->step.fence) !=
            NONE_INDEX) {
        return CORE_NO_FENCE;
    }
    uint64_t incarnation = service_incarnation(a->state, a->command->step.service);
    if ((same_service && !fence_is_before(&fence, incarnation, service->execution.epoch)) ||
        (ours && fence.incarnation > incarnation) ||
        execution_refuses_fence(a->state, a->command->step.service, a->command->step.fence)) {
        return CORE_CHANGED;
    }
    /* The members that a forced reconfiguration left out may go on as a separate replica set, the
     * "old side". The fence shows whether the leader has read the old side instead of the service's
     * real set. If it has, refuse the step. Only a person's adoption is allowed there. */
    bool old_side = same_service && step->zone == TARGET_NUMBER_OF_SET &&
                    step->kind != STEP_ADOPT && fence_is_of_old_side(&fence, service->forced_epoch);
    return old_side ? CORE_CHANGED : CORE_OK;
}

/* Checks that the execution may begin with its first step. An automatic move must meet three
 * conditions for its evidence to be fresh:
 *
 * - The leader that decided the move still leads, in the same Raft term.
 * - The TICK entry that the DECIDE entry cited is still the last TICK.
 * - At most BEGIN_WITHIN_MS have passed since that TICK. The leader measures this time, and sends
 *   it as begin_age_ms. */
static enum core_error check_execution_begin(const struct apply *a, const struct service *service) {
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

/* Returns CORE_OK if the step may leave the phase WAITING now. */
static enum core_error check_step_start(const struct apply *a, const struct service *service,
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
    return execution->begun_index == 0 ? check_execution_begin(a, service) : CORE_OK;
}

/* Records that a step starts, and so leaves its first phase, WAITING. When the first step starts,
 * the execution begins too. */
static void note_step_start(struct apply *a, struct service *service, struct step *step) {
    struct execution *execution = &service->execution;
    const struct execution_transition *row = execution_transition_find(execution, ON_BEGIN);
    if (row != NULL) {
        execution->phase = row->to;
        execution->begun_index = a->index;
    }
    if (execution_has_stages(execution)) {
        step->start_index = a->index;
        level4_note_step(a->state, a->command->step.service);
    }
    if (move_holds_failover(service, true)) {
        /* The move has begun, so its confirm window is over. From now on a person can stop the move
         * only with a cancel or a pause, not with a veto. */
        memset(&service->suspect, 0, sizeof service->suspect);
    }
}

static struct event *step_event(struct apply *a, enum event_kind kind, const struct step *step) {
    struct event *event = event_add_service(a, kind, a->command->step.service);
    memcpy(event->subject, step->name, sizeof event->subject);
    event_set_detail(event, a->command->step.detail);
    event->value = step->attempts;
    return event;
}

/* Copies `from` into one of the state's blobs, which are buffers for the content of a step's
 * target. Returns the index of that blob, or NONE_INDEX if all blobs are in use. */
static uint32_t blob_store(struct state *state, const struct blob *from) {
    assert(from->size_bytes <= BLOB_SIZE);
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

/* Returns true if two blobs (buffers in the state) are free. A step needs one for its target's
 * content as it was read, and one for the content that the step will write. */
static bool has_two_blobs_free(const struct state *state) {
    uint32_t most = state_has(state, FEATURE_MORE_BLOBS) ? BLOB_MAX : BLOB_LEVEL_1_MAX;
    uint32_t count = 0;
    for (uint32_t i = 0; i < most && count < 2; i++) {
        count += !state->blobs[i].used;
    }
    return count == 2;
}

static enum core_error check_intent(const struct apply *a, const struct service *service,
                                    const struct step *step) {
    const struct command_step *c = &a->command->step;
    /* A step normally gets one INTENT entry, which records what was read at its target. A second
     * one is allowed in one case: a delayed request of an earlier move (a debt) has changed the
     * latch before this step's request arrived. The step must then start over from the latch's new
     * fence. */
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
        return bare ? check_step_start(a, service, step) : CORE_MALFORMED;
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
    error = left_out_check(service, step, c);
    return error == CORE_OK && is_first ? check_step_start(a, service, step) : error;
}

static bool adopts_set(const struct state *state, const struct step *step) {
    return state_has(state, FEATURE_STEER) && step->kind == STEP_ADOPT &&
           step->zone == TARGET_NUMBER_OF_SET;
}

/* A fence that is newer than what this group knew shows that another group has changed the zone
 * since. A move leaves records that no longer follow the latch. */
static void doubt_latch(const struct state *state, struct service *service,
                        const struct step *step) {
    struct fence fence;
    if ((state->recovery.index != 0 || service->successor != 0) && step->zone < ZONE_MAX &&
        fence_parse(step->fence_before, state->cluster, &fence) &&
        fence.incarnation != service_incarnation(state, (uint32_t)(service - state->services)) &&
        fence.epoch > service->before.epoch) {
        service->armed = false;
    }
}

static enum core_error apply_intent(struct apply *a, struct service *service, struct step *step) {
    const struct command_step *c = &a->command->step;
    enum core_error error = check_intent(a, service, step);
    if (error != CORE_OK) {
        return error;
    }
    if (step->phase == STEP_WAITING) {
        note_step_start(a, service, step);
        step->started_wall_ms = a->command->wall_ms;
    } else {
        blob_drop(a->state, &step->state_before);
        blob_drop(a->state, &step->state_after);
    }
    step->phase = step_transition_find(step, ON_INTENT)->to;
    memcpy(step->fence_before, c->fence, sizeof step->fence_before);
    if (step_kinds[step->kind].has_states) {
        step->state_before = blob_store(a->state, &c->before);
        step->state_after = blob_store(a->state, &c->after);
    }
    if (adopts_set(a->state, step) && !service_is_managed(service)) {
        /* The service isn't managed yet, so its replica set is being adopted for the first time.
         * note_set_fence needs to know that when this step ends. Record it now, because the
         * adoption's step `switch` may have made the service managed by then. */
        service->set_is_new = true;
    }
    doubt_latch(a->state, service, step);
    if (step->kind == STEP_FORCE) {
        left_out_remember(service, c);
        service->forced_version = c->forced_version;
    }
    step->detail = c->detail;
    step_event(a, EVENT_INTENT, step);
    if (step->kind == STEP_BEFORE_SWITCH) {
        before_switch_begin(a, c->service, step);
    }
    return CORE_OK;
}

static enum core_error apply_attempt(struct apply *a, struct service *service, struct step *step) {
    const struct command_step *c = &a->command->step;
    const struct step_transition *row = step_transition_find(step, ON_ATTEMPT);
    if (row == NULL || c->attempt != step->attempts + 1 ||
        service->execution.phase == EXECUTION_CANCELLING) {
        return CORE_PHASE;
    }
    if (step->kind == STEP_LOWER && service->suspect.open) {
        /* Don't scale the standby down while the active region is suspected, because the standby
         * may need its copies in a moment. */
        return CORE_GATE;
    }
    if (step->kind == STEP_DNS && move_hold_of(a->state, c->service, step->kind) != HOLD_NONE) {
        return CORE_GATE;
    }
    step->phase = row->to;
    step->attempts = c->attempt;
    step->attempt_term = a->command->term;
    if (step->kind == STEP_DNS && !step_is_latch(step)) {
        service->execution.has_untouched_zones = false;
    }
    memset(step->change_id, 0, sizeof step->change_id);
    step_event(a, EVENT_ATTEMPT, step);
    return CORE_OK;
}

static enum core_error apply_accepted(struct apply *a, struct step *step) {
    const struct command_step *c = &a->command->step;
    const struct step_transition *row = step_transition_find(step, ON_ACCEPTED);
    if (row == NULL || c->attempt != step->attempts || c->change_id[0] == '\0') {
        return CORE_PHASE;
    }
    step->phase = row->to;
    memcpy(step->change_id, c->change_id, sizeof step->change_id);
    step->detail = c->detail;
    step_event(a, EVENT_ACCEPTED, step);
    if (step->kind == STEP_DNS) {
        struct service *service = &a->state->services[c->service];
        move_note_redirect(a->state, c->service);
        /* The records no longer follow the latch, even if the API dies before they are in sync. */
        service->armed =
            service->armed && (step_is_latch(step) || !execution_is_ruled(&service->execution));
    }
    return CORE_OK;
}

static enum core_error apply_closing(struct apply *a, struct service *service, struct step *step) {
    const struct command_step *c = &a->command->step;
    const struct step_transition *row = step_transition_find(step, ON_CLOSING);
    if (row == NULL) {
        return CORE_PHASE;
    }
    if (step->phase == STEP_WAITING) {
        enum core_error error = check_step_start(a, service, step);
        if (error != CORE_OK) {
            return error;
        }
        note_step_start(a, service, step);
        step->started_wall_ms = a->command->wall_ms;
    }
    step->phase = row->to;
    step->detail = c->detail;
    step_event(a, EVENT_CLOSING, step);
    return CORE_OK;
}

static void debt_remove(struct service *service, const char *eid) {
    for (uint32_t i = 0; i < service->debt_count; i++) {
        if (text_equal(service->debts[i].eid, eid)) {
            array_remove(service->debts, sizeof service->debts[0], &service->debt_count, i);
            return;
        }
    }
}

/* Returns true if the fence that the leader has read at the target proves the outcome in the
 * entry. */
static bool outcome_is_proved(const struct state *state, uint32_t service_index,
                              uint32_t step_index, const struct command_step *c) {
    assert(step_index < STEP_MAX);
    const struct execution *execution = &state->services[service_index].execution;
    const struct step *step = &execution->steps[step_index];
    bool only_changes_fences = execution_kind_marks(execution->kind);
    const struct step_fences fences = step_fences_of(state, service_index, step_index);
    bool landed = text_equal(c->fence, fences.own);
    bool is_burnt = text_equal(c->fence, fences.burnt);
    bool overtaken = step_is_overtaken(state, service_index, step_index, c->fence);
    bool unsent = step->phase == STEP_WAITING || step->phase == STEP_INTENDED;
    bool gone = c->fence[0] == '\0';
    bool obscured = !gone && step_fence_is_overwritten(state, service_index, step_index, c->fence);
    switch (c->outcome) {
    case STEP_DONE:
        if (step->kind == STEP_UNMARK) {
            return gone;
        }
        /* For a step without a fence, accept the leader's word that it is done, because the other
         * nodes have no way to check that. For example, only the leader's own clock shows whether a
         * lease has run out (core/lease.h). And only the leader's read of the replica set shows
         * which member is primary, and which writes have reached a majority. */
        return landed || !step_has_fence(step->kind) ||
               (step_is(step->kind, CLASS_BURN) &&
                (is_burnt || overtaken || (only_changes_fences && (gone || obscured))));
    case STEP_REFUSED:
        return is_burnt || unsent;
    default:
        return gone || overtaken || obscured || step_is(step->kind, CLASS_ONCE);
    }
}

void step_end(struct apply *a, struct step *step, enum step_phase phase) {
    assert(step_is_ended(phase));
    step->phase = phase;
    step->ended_wall_ms = a->command->wall_ms;
    if (step->started_wall_ms == 0) {
        step->started_wall_ms = step->ended_wall_ms;
    }
    blob_drop(a->state, &step->state_before);
    blob_drop(a->state, &step->state_after);
}

/* Called when a step has ended at a fence that is newer than its own. If another group has taken
 * over the targets, this group must stop acting.
 *
 * A newer fence of the same incarnation only means that the nodes' disks were restored from older
 * copies. An adoption recovers from that by choosing an epoch above the fence's. */
static void yield_to_fence(struct apply *a) {
    const struct command_step *c = &a->command->step;
    struct fence fence = {0};
    (void)fence_parse(c->fence, a->state->cluster, &fence);
    if (!state_has(a->state, FEATURE_SUCCESSORS)) {
        if (!state_has(a->state, FEATURE_ADOPT_ABOVE_FENCES) ||
            fence.incarnation > a->state->incarnation) {
            automation_halt(a);
        }
    } else if (incarnation_supersedes(a->state, c->service, fence.incarnation)) {
        service_give_up(a, c->service, fence.incarnation, fence.epoch);
    }
}

/* Called when an adoption has put its fence into the replica set. Sets set_fence_restored if the
 * adoption found no fence there although the set had been adopted before. That flag records that a
 * fence has vanished from the set once. */
static void note_set_fence(struct service *service, const struct step *step) {
    if (step->fence_before[0] == '\0') {
        service->set_fence_restored = !service->set_is_new;
    }
    service->set_is_new = false;
}

static enum core_error apply_outcome(struct apply *a, struct service *service, struct step *step) {
    const struct command_step *c = &a->command->step;
    enum step_event on = c->outcome == STEP_DONE      ? ON_DONE
                         : c->outcome == STEP_REFUSED ? ON_REFUSED
                                                      : ON_UNKNOWN;
    const struct step_transition *row = step_transition_find(step, on);
    /* Refuse the entry if the step can't go from its phase to this outcome.
     *
     * Also refuse it if the step hasn't started (WAITING) and belongs to an automatic move that has
     * not begun. Accepting the entry would begin the move without the checks of
     * check_execution_begin. If such a move's first step can't start, the whole move must be
     * dropped instead. */
    if (row == NULL || row->to != c->outcome ||
        (step->phase == STEP_WAITING && service->execution.begun_index == 0 &&
         service->execution.automatic)) {
        return CORE_PHASE;
    }
    if (step->kind == STEP_BEFORE_SWITCH) {
        /* This step takes no OUTCOME entry. It ends when the run of its runbook ends. */
        return CORE_PHASE;
    }
    if ((c->cause != STEP_CAUSE_UNRECORDED && !state_has(a->state, FEATURE_STEP_CAUSES)) ||
        (c->cause == STEP_CAUSE_TOO_FEW && !state_has(a->state, FEATURE_RULINGS))) {
        return CORE_NOT_SUPPORTED;
    }
    if (!outcome_is_proved(a->state, c->service, c->step, c)) {
        return CORE_EVIDENCE;
    }
    /* The votes for a switchover's cold standby may have ended while this entry was on its way. */
    bool lacks_votes =
        execution_is_preparing(&service->execution) && capacity_awaits_checks(a->state, c->service);
    if (step->kind == STEP_CAPACITY && c->outcome == STEP_DONE &&
        (lacks_votes || capacity_objection(a->state, c->service) != NULL)) {
        return CORE_GATE;
    }
    if (service->execution.begun_index == 0) {
        note_step_start(a, service, step);
    }
    step_end(a, step, row->to);
    step->cause = c->cause;
    step->detail = c->detail;
    step_event(a,
               c->outcome == STEP_DONE      ? EVENT_STEP_DONE
               : c->outcome == STEP_REFUSED ? EVENT_STEP_REFUSED
                                            : EVENT_STEP_UNKNOWN,
               step);
    if (state_has(a->state, FEATURE_COLD_STANDBY) && step->kind == STEP_CAPACITY &&
        row->to == STEP_REFUSED) {
        /* The step that waits for the destination's copies has failed, so the move can never
         * switch, and users stay in the old region. If the move is automatic, mark it as given up
         * by Noctua (withdrawn). */
        service->execution.withdrawn = service->execution.automatic;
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
    if (step->kind == STEP_DNS && row->to == STEP_DONE && step->zone != TARGET_NUMBER_OF_LATCH) {
        /* With a latch, each DNS name has two records, and the latch chooses which of them Route 53
         * answers with. This step has pointed both records to the active region. So the latch can
         * no longer move traffic. */
        service->armed = false;
    }
    if (step->kind == STEP_READMIT && row->to == STEP_DONE) {
        left_out_note_readmission(service);
    }
    if ((row->to == STEP_UNKNOWN || row->to == STEP_REFUSED) &&
        step_is_overtaken(a->state, c->service, c->step, c->fence)) {
        yield_to_fence(a);
    }
    if (execution_is_open(&service->execution)) {
        execution_settle(a, c->service);
    }
    return CORE_OK;
}

static enum core_error apply_switch(struct apply *a, struct service *service, struct step *step) {
    const struct command_step *c = &a->command->step;
    const struct step_transition *row = step_transition_find(step, ON_SWITCH);
    if (row == NULL) {
        return CORE_PHASE;
    }
    bool is_held = move_hold_of(a->state, c->service, step->kind) != HOLD_NONE;
    enum core_error error = is_held ? CORE_GATE : check_step_start(a, service, step);
    if (error != CORE_OK) {
        return error;
    }
    note_step_start(a, service, step);
    step->started_wall_ms = a->command->wall_ms;
    step_end(a, step, row->to);
    struct event *event = step_event(a, EVENT_SWITCHED, step);
    (void)TEXT_COPY(event->region, region_name(a->state, service->execution.from));
    (void)TEXT_COPY(event->to, region_name(a->state, service->execution.to));
    bool stays = service->active == service->execution.to;
    before_switch_note_switch(a, c->service);
    if (execution_has_stages(&service->execution)) {
        uint32_t users = move_users_region(service);
        service->users_behind = users == service->execution.to ? 0 : UINT32_C(1) << users;
    }
    if (execution_is_move(&service->execution) && !stays) {
        /* A confirm window can be open during a switchover. Its region is no longer active. */
        memset(&service->suspect, 0, sizeof service->suspect);
    }
    if (!execution_kind_moves(service->execution.kind)) {
        memset(&service->ruling, 0, sizeof service->ruling);
        service->unfenced = 0;
    }
    service->active = service->execution.to;
    move_note_redirect(a->state, c->service);
    service->promoted_away = false;
    service->adopted = true;
    service->before = (struct service_before){.epoch = service->before.epoch};
    service->released = service->execution.kind == EXECUTION_RELEASE;
    early_raise_forget(service, service->released ? UINT32_MAX : UINT32_C(1) << service->active);
    if (!stays || service->released) {
        runs_note_move(a, c->service);
        slots_note_move(a, c->service);
    }
    execution_settle(a, c->service);
    return CORE_OK;
}

/* Finds the step that the entry names, and applies the entry to that step. The step must belong to
 * the open execution. */
enum core_error apply_step(struct apply *a) {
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
    struct step *step = &execution->steps[c->step];
    switch (a->command->kind) {
    case COMMAND_INTENT:
        return apply_intent(a, service, step);
    case COMMAND_ATTEMPT:
        return apply_attempt(a, service, step);
    case COMMAND_ACCEPTED:
        return apply_accepted(a, step);
    case COMMAND_CLOSING:
        return apply_closing(a, service, step);
    case COMMAND_OUTCOME:
        return apply_outcome(a, service, step);
    default:
        assert(a->command->kind == COMMAND_SWITCH);
        return apply_switch(a, service, step);
    }
}

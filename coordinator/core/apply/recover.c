/* Applies the log entry RECOVER, which turns a copy of a lost group's state into the state of a new
 * group (core/recovery.h).
 *
 * The lost group may have kept running after the copy was taken. So the new group keeps people's
 * instructions and the record of the past, such as the spec, vetoes and history. But it ends all
 * open work, and forgets what the copy says about the present, such as each service's active
 * region.
 *
 * The entry SUPERSEDED does the same to one service of a group that a newer group has replaced. */
#include "core/recovery.h"

#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/adoption.h"
#include "core/before_switch.h"
#include "core/epoch.h"
#include "past/past.h"
#include "words.h"

static bool is_under_way(const struct execution *execution) {
    return execution->begun_index != 0 && execution_is_moving(execution);
}

/* Saves in `s->before` where the service was according to the copy of the lost group's state. The
 * adoption that follows the recovery needs that information. */
static void remember_service(const struct state *state, struct service *s) {
    const struct execution *execution = &s->execution;
    bool moves = execution_kind_moves(execution->kind);
    bool is_half_moved = s->half_moved || (moves && is_under_way(execution));
    uint32_t other = before_switch_stray_region(s);
    if (is_half_moved && moves) {
        other = execution->to != s->active ? execution->to : execution->from;
    }
    s->before = (struct service_before){
        .epoch = s->epoch, .was_released = s->released, .was_half_moved = is_half_moved};
    (void)TEXT_COPY(s->before.active, region_name(state, s->active));
    (void)TEXT_COPY(s->before.other, region_name(state, other));
}

/* Ends the service's open operation. An unfinished step that has sent a request with a fence
 * becomes a debt (a record that the request may still take effect), whatever the kind of
 * operation. */
static void end_execution(struct apply *a, uint32_t service, const char *why) {
    struct service *s = &a->state->services[service];
    struct execution *execution = &s->execution;
    lapse(a, service, why);
    if (!execution_is_open(execution)) {
        return;
    }
    execution->gave_way = execution_is_moving(execution);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        if (step_is_ended(step->phase)) {
            continue;
        }
        bool was_sent = step->attempts > 0;
        if (was_sent && step->kind == STEP_DNS && step->zone != TARGET_NUMBER_OF_LATCH) {
            /* The sent change may have replaced the DNS records that follow the latch. */
            s->armed = false;
        }
        bool is_owed =
            was_sent && step_is(step->kind, CLASS_FENCED) && debt_add(a, service, i) == CORE_OK;
        step_end(a, step, is_owed ? STEP_RELEASED : was_sent ? STEP_UNKNOWN : STEP_REFUSED);
        step->detail = own_words(a, why);
    }
    execution_give_way(a, service, ENDING_NONE);
}

/* Forgets which runs of runbooks are due, because the lost group may already have begun them. With
 * `slot_ms` at 0, a schedule only records its current time slot, and begins no run for that slot
 * (see schedule_counts). */
static void forget_due_runs(struct service *s) {
    for (uint32_t i = 0; i < RUNBOOK_MAX; i++) {
        s->records[i].slot_ms = 0;
        s->records[i].moved_wall_ms = 0;
    }
    memset(&s->program, 0, sizeof s->program);
}

static void forget_present(struct service *s) {
    s->adopted = false;
    s->released = false;
    s->active = NONE_INDEX;
    s->half_moved = false;
    s->promoted_away = false;
    s->writable = 0;
    s->users_behind = 0;
    s->unfenced = 0;
    memset(&s->ruling, 0, sizeof s->ruling);
    memset(s->opinions, 0, sizeof s->opinions);
    memset(s->back_ms, 0, sizeof s->back_ms);
    memset(s->down_ms, 0, sizeof s->down_ms);
}

/* Ends all work on the service, and its adoption. */
static void let_go(struct apply *a, uint32_t service, const char *why) {
    struct state *state = a->state;
    struct service *s = &state->services[service];
    if (s->adopted) {
        remember_service(state, s);
    }
    for (uint32_t i = 0; i < state->run_count; i++) {
        struct run *run = &state->runs[i];
        if (run_is_open(run) && text_equal(run->service, s->name)) {
            run_cut_short(a, run, why, RUN_STOPPED);
        }
    }
    end_execution(a, service, why);
    unsuspect(a, service, why);
    forget_due_runs(s);
    forget_present(s);
}

void service_give_up(struct apply *a, uint32_t service, uint64_t incarnation, uint64_t epoch) {
    struct service *s = &a->state->services[service];
    let_go(a, service, WORDS_SUPERSEDED);
    s->successor = incarnation;
    /* The successor may come from a backup with an earlier spec, and grant that spec's leases. */
    s->longest_lease_ms = larger(s->longest_lease_ms, s->former_lease_ms);
    uint64_t seen = larger(s->epoch, epoch <= JUMP_MAX ? epoch : 0);
    uint64_t group = a->state->incarnation;
    s->epoch = state_has(a->state, FEATURE_SMALL_EPOCHS)
                   ? epoch_after_giving_up(seen, incarnation, group, a->command->wall_ms)
                   : epoch_large_after_giving_up(seen, incarnation, group, a->command->wall_ms);
    event_add_service(a, EVENT_SUPERSEDED, service)->value = incarnation;
}

enum core_error apply_superseded(struct apply *a) {
    const struct command_superseded *c = &a->command->superseded;
    if (c->service >= a->state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if (c->spec_index != a->state->spec_index ||
        !incarnation_supersedes(a->state, c->service, c->incarnation)) {
        return CORE_CHANGED;
    }
    service_give_up(a, c->service, c->incarnation, c->epoch);
    return CORE_OK;
}

void service_take_back(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    if (s->successor <= service_incarnation(state, service)) {
        return;
    }
    if (state_has(state, FEATURE_SMALL_EPOCHS)) {
        /* The adoption may have taken a large epoch from a fence that is older than the successor.
         */
        s->incarnation =
            larger(epoch_to_incarnation(s->epoch, state->incarnation), s->successor + 1);
    } else {
        s->incarnation = s->epoch;
    }
}

static void remember_incarnation(struct last_recovery *recovery, uint64_t incarnation) {
    memmove(&recovery->earlier[1], &recovery->earlier[0],
            sizeof recovery->earlier - sizeof recovery->earlier[0]);
    recovery->earlier[0] = incarnation;
    recovery->earlier_count += recovery->earlier_count < EARLIER_INCARNATION_MAX;
}

static void record_recovery(struct apply *a) {
    const struct command_recover *c = &a->command->recover;
    struct last_recovery *recovery = &a->state->recovery;
    recovery->index = a->index;
    recovery->wall_ms = a->command->wall_ms;
    recovery->copy_wall_ms = c->copy_wall_ms;
    recovery->from_backup = c->from_backup;
    recovery->is_halting = true;
    struct event *event = event_add(a, EVENT_RECOVERED);
    memcpy(event->subject, c->node.name, sizeof event->subject);
    event->value = c->copy_wall_ms;
}

static void keep_only_node(struct apply *a) {
    const struct configured_node *only = &a->command->recover.node;
    struct state *state = a->state;
    struct node *node = &state->nodes[0];
    memset(state->nodes, 0, sizeof state->nodes);
    node->id = only->id;
    memcpy(node->name, only->name, sizeof node->name);
    memcpy(node->region, only->region, sizeof node->region);
    memcpy(node->storage, only->storage, sizeof node->storage);
    state->node_count = 1;
    state->nodes_index = a->index;
    state->leader_id = 0;
    /* Nodes of the lost group have another incarnation, which keeps them out. */
    memset(state->removed_nodes, 0, sizeof state->removed_nodes);
    state->removed_node_count = 0;
}

enum core_error apply_recover(struct apply *a) {
    const struct command_recover *c = &a->command->recover;
    struct state *state = a->state;
    uint64_t highest = claim_of_state(state).incarnation;
    if (c->incarnation <= highest || c->incarnation > TIME_MAX_MS || c->node.id == 0 ||
        !text_is_name(c->node.name, NAME_SIZE - 1)) {
        return CORE_MALFORMED;
    }
    /* Recover the services before the incarnation changes, because the debts (records of requests
     * that may still take effect) that this creates must name the old incarnation, under which
     * those requests were sent. */
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct service *service = &state->services[s];
        let_go(a, s, WORDS_RECOVERED);
        service->epoch = epoch_after_recovery(service->epoch, c, a->command->wall_ms);
        service->incarnation = service->successor = 0;
    }
    remember_incarnation(&state->recovery, state->incarnation);
    if (highest != state->incarnation) {
        remember_incarnation(&state->recovery, highest);
    }
    record_recovery(a);
    keep_only_node(a);
    state->incarnation = c->incarnation;
    state->epoch_floor = epoch_after_recovery(state->epoch_floor, c, a->command->wall_ms);
    state->halted = true; /* the copy may lack a veto */
    return CORE_OK;
}

uint64_t recovery_choose_incarnation(uint64_t last, uint64_t wall_ms, uint64_t random) {
    return (wall_ms > last ? wall_ms : last) + 1 + random % INCARNATION_SPREAD;
}

enum core_error recovery_apply(struct state *state, const struct command_recover *recover,
                               uint64_t wall_ms) {
    struct command command = {
        .kind = COMMAND_FEATURE, .term = state->leader_term, .wall_ms = wall_ms};
    if (state->feature_level < FEATURE_LEVEL_FLOOR) {
        command.feature.level = FEATURE_LEVEL_OF_PRODUCT;
        (void)state_apply(state, state->applied_index + 1, &command);
    }
    command.kind = COMMAND_RECOVER;
    command.recover = *recover;
    return state_apply(state, state->applied_index + 1, &command);
}

bool recovery_may_have_made_large_epochs(const struct state *state) {
    return !state_has(state, FEATURE_SMALL_EPOCHS);
}

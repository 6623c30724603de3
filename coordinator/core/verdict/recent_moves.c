/* Records and counts a service's recent automatic moves, for the gates `cooldown` and `flapping`
 * (`max_moves`), and counts its recent false alarms. core/apply/ calls move_note_*() as a move
 * proceeds. The functions are declared in plan_rules.h; old_moves.c has the rules below feature
 * level 4. */
#include <assert.h>

#include "apply/apply.h"
#include "core/move.h"
#include "old_moves.h"
#include "plan_rules.h"

void service_note_move(struct state *state, uint32_t service) {
    assert(service < SERVICE_MAX);
    struct service *s = &state->services[service];
    s->recent_move_ms[s->recent_move_next] = committed_time_nonzero(state);
    s->recent_move_next = (s->recent_move_next + 1) % RECENT_MOVE_MAX;
}

static bool may_start_cooldown(const struct execution *execution) {
    return execution->automatic && execution_kind_moves(execution->kind) &&
           execution->turn != TURN_UNDO;
}

/* Counts an automatic move towards the limit `max_moves` as soon as its cut-over starts. Likewise,
 * move_note_redirect starts the cooldown as soon as users are sent to the new region.
 *
 * Neither function waits for the move's end, because a move may stay open indefinitely. If the two
 * limits were measured only from the move's end, such a move could block the next failover
 * indefinitely. */
void move_note_step(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    struct execution *execution = &s->execution;
    if (execution->has_stages && execution->automatic && !execution->is_counted &&
        move_has_cut_over(execution)) {
        execution->is_counted = true;
        service_note_move(state, service);
    }
}

void move_note_redirect(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    if (!move_has_redirected(s)) {
        return;
    }
    s->users_behind = 0;
    if (s->execution.has_stages && may_start_cooldown(&s->execution)) {
        s->last_move_end_ms = committed_time_nonzero(state);
    }
}

void move_note_end(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    if (s->execution.has_stages && may_start_cooldown(&s->execution) &&
        s->execution.begun_index != 0) {
        s->last_move_end_ms = committed_time_nonzero(state);
    }
}

uint64_t service_last_move_ms(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return old_move_only_raises(s) && state->time_ms > 0 ? state->time_ms : s->last_move_end_ms;
}

static uint32_t count_within(const uint64_t times_ms[RECENT_MOVE_MAX], uint64_t window_ms,
                             uint64_t now_ms) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < RECENT_MOVE_MAX; i++) {
        count += times_ms[i] != 0 && times_ms[i] + window_ms > now_ms;
    }
    return count;
}

uint32_t service_recent_moves(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint64_t window_ms = state->spec.services[service].policy.max_moves_window_ms;
    return count_within(s->recent_move_ms, window_ms, state->time_ms) +
           old_move_is_uncounted(&s->execution);
}

uint32_t service_recent_unsuspects(const struct state *state, uint32_t service) {
    return count_within(state->services[service].unsuspect_ms, FLAP_WINDOW_MS, state->time_ms);
}

/* The two bounds that keep Noctua from moving a service in circles: one on moves of the users
 * (`cooldown` and `max_moves`), and one on cut-overs that were given up. Also counts a service's
 * recent false alarms. The functions are declared in plan_rules.h. */
#include "base/number.h"
#include "base/text.h"
#include "core/move.h"
#include "past/old_moves.h"
#include "plan_rules.h"
#include "words.h"

#define FRUITLESS_WINDOW_MS UINT64_C(3600000)
/* A region that has been dead for this many times `confirm` may be left in spite of that bound. */
#define FRUITLESS_DEAD_FACTOR 4

bool bounds_exempt_move(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return s->adopted && s->ruling.trial_ms != 0 && !s->was_exempt &&
           s->back_ms[s->active] == STEADY_DOWN;
}

bool bounds_were_fruitless(const struct state *state, uint32_t service) {
    uint64_t older_ms = state->services[service].fruitless_ms[FRUITLESS_MAX - 1];
    return older_ms != 0 && state->time_ms < older_ms + FRUITLESS_WINDOW_MS;
}

uint64_t bounds_fruitless_end_ms(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    if (!bounds_were_fruitless(state, service)) {
        return 0;
    }
    uint64_t end_ms = s->fruitless_ms[FRUITLESS_MAX - 1] + FRUITLESS_WINDOW_MS;
    enum standing standing = standing_of(state, service, move_users_region(s));
    if (standing_is_alive(standing)) {
        return end_ms;
    }
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    /* The rule's wait begins when the region counts as dead. Until then, pages need the earliest
     * end of that wait. This time is always in the future, so the bound still holds the move. */
    uint64_t wait_ms = (s->ruling.has_come_back ? 2 : 1) * (FRUITLESS_DEAD_FACTOR - 1) * confirm_ms;
    uint64_t earliest_ms =
        larger(s->suspect.since_ms + confirm_ms, state->time_ms) + larger(wait_ms, 1000);
    uint64_t since_ms = larger(s->fruitless_ms[0], s->suspect.since_ms);
    uint64_t dead_ms = larger(since_ms + FRUITLESS_DEAD_FACTOR * confirm_ms,
                              standing == STANDING_DEAD ? s->ruling.retry_ms : earliest_ms);
    return dead_ms < end_ms ? dead_ms : end_ms;
}

uint32_t service_failed_moves(const struct state *state, uint32_t service, uint32_t region,
                              uint64_t until_ms) {
    uint32_t count = 0;
    for (uint64_t i = 1; i <= state->move_count && i <= MOVE_MAX; i++) {
        const struct move *move = &state->moves[(state->move_count - i) % MOVE_MAX];
        if (move->would_have || !text_equal(move->service, state->services[service].name) ||
            !text_equal(move->to, state->spec.regions[region].name)) {
            continue;
        }
        if (move->result == RESULT_DONE || !text_equal(move->actor, WORDS_AUTO) ||
            move->wall_ms + move->took_ms + FRUITLESS_WINDOW_MS <= until_ms) {
            break;
        }
        count += move->cause == REASON_FAILED;
        until_ms = move->cause == REASON_FAILED ? move->wall_ms : until_ms;
    }
    return count;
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

uint32_t service_recent_moves_at(const struct state *state, uint32_t service, uint64_t time_ms) {
    const struct service *s = &state->services[service];
    uint64_t window_ms = state->spec.services[service].policy.max_moves_window_ms;
    return count_within(s->recent_move_ms, window_ms, time_ms) +
           old_move_is_uncounted(&s->execution);
}

uint32_t service_recent_moves(const struct state *state, uint32_t service) {
    return service_recent_moves_at(state, service, state->time_ms);
}

uint32_t service_recent_unsuspects(const struct state *state, uint32_t service) {
    return count_within(state->services[service].unsuspect_ms, FLAP_WINDOW_MS, state->time_ms);
}

uint64_t policy_cooldown_end_ms(const struct state *state, uint32_t service) {
    uint64_t end_ms = service_last_move_ms(state, service);
    return end_ms == 0 ? 0 : end_ms + state->spec.services[service].policy.cooldown_ms;
}

/* At most `limit` moves are allowed within `window_ms`. Returns the earliest time at which that
 * rule allows another move. times_ms lists the times of the recent moves. Returns 0 if fewer than
 * `limit` moves are listed. */
static uint64_t limit_reached_until_ms(const uint64_t times_ms[RECENT_MOVE_MAX], uint32_t limit,
                                       uint64_t window_ms) {
    uint64_t end_ms = 0;
    for (uint32_t i = 0; i < RECENT_MOVE_MAX; i++) {
        uint32_t younger = 0;
        for (uint32_t j = 0; j < RECENT_MOVE_MAX; j++) {
            younger += times_ms[j] >= times_ms[i];
        }
        if (times_ms[i] != 0 && younger >= limit && times_ms[i] + window_ms > end_ms) {
            end_ms = times_ms[i] + window_ms;
        }
    }
    return end_ms;
}

uint64_t policy_flapping_end_ms(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct spec_policy *policy = &state->spec.services[service].policy;
    uint64_t moves_ms =
        limit_reached_until_ms(s->recent_move_ms, policy->max_moves, policy->max_moves_window_ms);
    uint64_t fruitless_ms = bounds_fruitless_end_ms(state, service);
    return moves_ms > fruitless_ms ? moves_ms : fruitless_ms;
}

uint64_t steady_confirm_ms(const struct state *state, uint32_t service) {
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    return service_recent_unsuspects(state, service) >= FLAP_MAX ? FLAP_CONFIRM_FACTOR * confirm_ms
                                                                 : confirm_ms;
}

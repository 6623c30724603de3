/* Finds moves and events in the two ring buffers of the state. See explain/past.h. */
#include "explain/past.h"

#include "base/text.h"

const struct event *past_find_event(const struct state *state, uint64_t number) {
    bool kept =
        number > 0 && number <= state->event_count && state->event_count - number < EVENT_MAX;
    return kept ? &state->events[(number - 1) % EVENT_MAX] : NULL;
}

const struct move *past_find_move(const struct state *state, const char *service, uint64_t epoch) {
    for (uint64_t i = 0; i < state->move_count && i < MOVE_MAX; i++) {
        if (state->moves[i].epoch == epoch && text_equal(state->moves[i].service, service)) {
            return &state->moves[i];
        }
    }
    return NULL;
}

bool past_move_has_effect(const struct move *move) {
    return !move->would_have && (move->result == RESULT_DONE || move->result == RESULT_RELEASED ||
                                 move->result == RESULT_HALF_MOVED);
}

const struct event *facts_damaged_nodes(const struct facts *facts, uint64_t within_ms, char *names,
                                        size_t size) {
    const struct state *state = facts->state;
    const struct event *event, *newest = NULL;
    uint32_t named = 0;
    (void)text_copy(names, size, "");
    for (uint64_t number = state->event_count; (event = past_find_event(state, number)) != NULL;
         number--) {
        /* Consider only reports of damage from the last `within_ms`. An event whose time lies
         * `within_ms` or more in the future is skipped too, because it was dated by a wrong
         * clock. */
        if (event->kind != EVENT_DAMAGED || event->wall_ms + within_ms <= facts->wall_ms ||
            facts->wall_ms + within_ms <= event->wall_ms) {
            continue;
        }
        for (uint32_t n = 0; n < state->node_count; n++) {
            if ((named >> n & 1) == 0 && text_equal(state->nodes[n].name, event->subject)) {
                (void)text_append(names, size, "%s%s", named == 0 ? "" : ", ", event->subject);
                named |= UINT32_C(1) << n;
                newest = newest != NULL ? newest : event;
            }
        }
    }
    return newest;
}

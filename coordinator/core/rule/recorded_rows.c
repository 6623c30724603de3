/* Which rows of the rule the history records when a failover is blocked (core/rule_rows.h). */
#include "base/text.h"
#include "core/rule_rows.h"

uint64_t rule_rows_against(const struct service *s, uint32_t to) {
    if (s->ruling.suspect_index != s->suspect.index) {
        return 0;
    }
    uint64_t rows = 0;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        uint32_t row = s->ruling.regions[r].lack_row;
        bool is_meant = to == NONE_INDEX || to == r;
        if (is_meant && row != 0 && row < RULE_LACK_ROW_LIMIT) {
            rows |= UINT64_C(1) << row;
        }
    }
    return rows;
}

bool rule_rows_are_recorded(const struct state *state, uint32_t service, uint32_t to) {
    const struct service *s = &state->services[service];
    uint64_t missing = rule_rows_against(s, to);
    uint64_t kept = state->event_count < EVENT_MAX ? state->event_count : EVENT_MAX;
    for (uint64_t i = 1; i <= kept && missing != 0; i++) {
        const struct event *event = &state->events[(state->event_count - i) % EVENT_MAX];
        if (event->index < s->suspect.index) {
            break;
        }
        if (text_equal(event->service, s->name)) {
            missing &= ~event->lack_rows;
        }
    }
    return missing == 0;
}

/* The key `rule_rows` of several documents: which rows of the rule for moves hold a move, or have
 * held it. */
#include "core/rule_rows.h"

#include "core/execution.h"
#include "explain/words.h"
#include "sections.h"

/* `region` is "" if it isn't known. Appends nothing for the row 0. */
static void append_row(json_t *rows, const char *region, uint32_t row) {
    if (row == 0) {
        return;
    }
    json_t *object = json_object();
    document_set(object, "region", document_text(region));
    document_set(object, "row", document_text(rule_row_name(row)));
    document_set(object, "text", document_text(rule_row_sentence(row)));
    document_append(rows, object);
}

static bool holds_open_move(const struct service *s) {
    const struct execution *execution = &s->execution;
    bool goes_on = execution_is_open(execution) && execution->phase != EXECUTION_CANCELLING;
    return goes_on && s->ruling.epoch == execution->epoch && s->ruling.reason != REASON_NONE;
}

static bool finds_no_destination(const struct service *s) {
    return s->suspect.open && s->ruling.suspect_index == s->suspect.index && s->ruling.chosen == 0;
}

json_t *document_rule_rows(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    json_t *rows = json_array();
    if (holds_open_move(s)) {
        append_row(rows, region_name(state, s->execution.to), s->ruling.row);
    }
    if (finds_no_destination(s)) {
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            append_row(rows, region_name(state, r), s->ruling.regions[r].lack_row);
        }
    }
    return rows;
}

json_t *document_rule_rows_of_move(const struct move *move) {
    json_t *rows = json_array();
    append_row(rows, move->to, move->cause_row);
    return rows;
}

json_t *document_rule_rows_of_event(const struct event *event) {
    json_t *rows = json_array();
    for (uint32_t row = 0; row < RULE_LACK_ROW_LIMIT; row++) {
        if ((event->lack_rows >> row & 1) != 0) {
            append_row(rows, event->to, row);
        }
    }
    return rows;
}

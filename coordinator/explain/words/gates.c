/* Formats the gates (the conditions for a move) for people: the value that each has measured, the
 * value that it requires, and lists of gates. See explain/words.h. */
#include "explain/words.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

/* Formats `amount`, a gate's value or limit, as a duration or as a count, depending on the gate. */
static void unit_text(enum gate gate, uint64_t amount, char text[GATE_TEXT_SIZE]) {
    if (amount == UINT64_MAX) {
        (void)text_copy(text, GATE_TEXT_SIZE, gate == GATE_COOLDOWN ? "never" : "not known");
    } else if (gate_unit(gate) == GATE_UNIT_MS) {
        (void)text_copy(text, GATE_TEXT_SIZE, DURATION_OF(amount));
    } else {
        (void)snprintf(text, GATE_TEXT_SIZE, "%" PRIu64, amount);
    }
}

/* Formats `amount`, a gate's value or limit. If `age_ms` is known, appends it in parentheses,
 * followed by the suffix `word`. For example, with the suffix " old", "94s (51s old)" is a
 * replication lag of 94 s that was measured 51 s ago. */
static void aged_text(enum gate gate, uint64_t amount, uint64_t age_ms, const char *word,
                      char text[GATE_TEXT_SIZE]) {
    char value[GATE_TEXT_SIZE];
    char age[GATE_TEXT_SIZE];
    if (age_ms == UINT64_MAX) {
        unit_text(gate, amount, text);
        return;
    }
    unit_text(gate, amount, value);
    unit_text(gate, age_ms, age);
    (void)snprintf(text, GATE_TEXT_SIZE, "%.*s (%.*s%s)", GATE_TEXT_SIZE / 3, value,
                   GATE_TEXT_SIZE / 3, age, word);
}

/* Some gates show their value as words, such as "on" or "halted". Returns those words, or NULL if
 * the gate shows a number or a duration. */
static const char *gate_value_words(enum gate gate, const struct gate_reading *reading) {
    const struct gate_row *row = &gate_rows[gate];
    enum gate_cause cause = gate_cause(gate, reading);
    bool passes = reading->result == GATE_PASS;
    if (gate == GATE_MODE) {
        enum service_mode mode = (enum service_mode)reading->value;
        const char *approved = mode == MODE_ADVISE ? "advise, approved" : "observe, approved";
        return passes && mode != MODE_AUTO ? approved : mode_text(mode);
    }
    if (passes && row->wanted != NULL) {
        return row->wanted;
    }
    if (cause != CAUSE_NONE) {
        return gate_cause_text(cause);
    }
    switch (gate) {
    case GATE_IN_PROGRESS:
        return reading->value == 0 ? "half-moved" : row->unwanted;
    case GATE_TARGET_READY:
        return reading->value > reading->limit ? "no room (max_active)" : row->unwanted;
    case GATE_MONGO_ELECTION:
        return reading->value == 0 ? "has a primary" : NULL;
    default:
        return row->unwanted;
    }
}

void document_gate_value(enum gate gate, const struct gate_reading *reading,
                         char text[GATE_TEXT_SIZE]) {
    bool passes = reading->result == GATE_PASS;
    const char *words = gate_value_words(gate, reading);
    if (words != NULL) {
        (void)text_copy(text, GATE_TEXT_SIZE, words);
    } else if (gate == GATE_VERDICT || gate == GATE_TARGET_HEALTHY) {
        const char *verdict = gate == GATE_VERDICT ? "down, " : "up, ";
        (void)snprintf(text, GATE_TEXT_SIZE, "%svotes %" PRIu64, passes ? verdict : "",
                       reading->value);
    } else if (gate == GATE_REPLICATION_LAG) {
        aged_text(gate, reading->value, reading->age_ms, " old", text);
    } else {
        unit_text(gate, reading->value, text);
    }
}

void document_gate_limit(enum gate gate, const struct gate_reading *reading,
                         char text[GATE_TEXT_SIZE]) {
    assert(gate < GATE_COUNT);
    if (gate_rows[gate].wanted != NULL) {
        (void)text_copy(text, GATE_TEXT_SIZE, gate_rows[gate].wanted);
    } else if (gate == GATE_REPLICATION_LAG) {
        aged_text(gate, reading->limit, reading->age_limit_ms, "", text);
    } else {
        unit_text(gate, reading->limit, text);
    }
}

struct gate_count document_count_gates(const struct gate_reading gates[GATE_COUNT]) {
    struct gate_count count = {0};
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        bool applies = gate_applies((enum gate)gate, &gates[gate]);
        count.passing += applies && gates[gate].result == GATE_PASS;
        count.total += applies;
    }
    return count;
}

json_t *document_gates(const struct gate_reading gates[GATE_COUNT]) {
    json_t *rows = json_array();
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        char value[GATE_TEXT_SIZE] = "-";
        char limit[GATE_TEXT_SIZE] = "-";
        if (gate_applies(gate, &gates[gate])) {
            document_gate_value(gate, &gates[gate], value);
            document_gate_limit(gate, &gates[gate], limit);
        } else if (gate_is_of_database(gate) && gate != GATE_REPLICATION_LAG) {
            /* Leave gates about databases out of the list when they don't apply to
             * the move. Other gates that don't apply, and `replication_lag`, are listed with "-" as
             * their value. */
            continue;
        }
        json_t *row = json_object();
        document_set(row, "gate", document_text(gate_word(gate)));
        document_set(row, "value", document_text(value));
        document_set(row, "limit", document_text(limit));
        document_set(row, "result", document_text(gate_result_text(gates[gate].result)));
        document_set(row, "doc", document_text(gate_doc(gate)));
        document_append(rows, row);
    }
    return rows;
}

char *document_gate_list(uint32_t bits, char *text, size_t size) {
    assert(size > 0);
    text[0] = '\0';
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        const char *word = gate_word((enum gate)gate);
        if ((bits & GATE_BIT(gate)) != 0 && gate_is_skippable((enum gate)gate) &&
            strlen(text) + strlen(word) + 2 < size) {
            (void)text_append(text, size, "%s%s", text[0] == '\0' ? "" : " ", word);
        }
    }
    return text;
}

json_t *document_gate_words(uint32_t bits) {
    json_t *words = json_array();
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        if ((bits & GATE_BIT(gate)) != 0) {
            document_append(words, document_text(gate_word((enum gate)gate)));
        }
    }
    return words;
}

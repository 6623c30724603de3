/* The helpers that the JSON output of all commands shares. They make JSON values, format times and
 * durations, say which nodes and reports this node sees, describe the values and limits of gates,
 * and name the target of a step. explain/document_parts.h and explain/documents.h describe the
 * functions. */
#include "explain/document_parts.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "core/move.h"
#include "explain/document_memory.h"

void document_set(json_t *object, const char *key, json_t *value) {
    (void)json_object_set_new(object, key, value == NULL ? json_null() : value);
}

void document_append(json_t *array, json_t *value) {
    (void)json_array_append_new(array, value == NULL ? json_null() : value);
}

json_t *document_text(const char *text) {
    if (text == NULL || text[0] == '\0') {
        return json_null();
    }
    json_t *string = json_string(text);
    if (string != NULL) {
        return string;
    }
    /* jansson refuses text that isn't valid UTF-8, so try again with a cleaned copy. */
    char *copy = strdup(text);
    string = copy == NULL ? NULL : json_string(text_clean(copy));
    free(copy);
    return string;
}

json_t *document_take_line(struct buffer *line) {
    if (line->failed) {
        document_memory_lack();
    }
    json_t *text = line->failed ? NULL : document_text(line->data);
    buffer_finish(line);
    return text;
}

json_t *document_vformat(const char *format, va_list arguments) {
    char text[1024];
    (void)vsnprintf(text, sizeof text, format, arguments);
    return document_text(text);
}

static json_t *choice_parts(const char *words, const char *command) {
    json_t *parts = json_object();
    document_set(parts, "words", document_text(words));
    document_set(parts, "command", document_text(command));
    return parts;
}

void document_offer(json_t *choices, const char *words, const char *command) {
    document_append(choices, choice_parts(words, command));
}

void document_set_choices(json_t *object, json_t *choices) {
    json_t *lines = json_is_array(choices) ? json_array() : NULL;
    size_t i;
    json_t *choice;
    json_array_foreach(choices, i, choice) {
        if (json_is_object(choice)) {
            const char *words = json_member_text(choice, "words");
            document_append(lines, json_sprintf("%s%s%s", words, words[0] == '\0' ? "" : ": ",
                                                json_member_text(choice, "command")));
        } else {
            document_append(lines, json_incref(choice));
            (void)json_array_set_new(choices, i, choice_parts(json_string_value(choice), ""));
        }
    }
    document_set(object, "choices", lines);
    document_set(object, "choice_parts", choices);
}

json_t *document_format(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    json_t *text = document_vformat(format, arguments);
    va_end(arguments);
    return text;
}

json_t *document_number(uint64_t value) {
    return json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value);
}

json_t *document_number_if(bool is_known, uint64_t value) {
    return is_known ? document_number(value) : json_null();
}

json_t *document_known(uint64_t value) {
    return document_number_if(value != UINT64_MAX, value);
}

json_t *document_nonzero(uint64_t value) {
    return document_number_if(value != 0, value);
}

json_t *document_bool(bool value) {
    return json_boolean(value);
}

json_t *document_time(uint64_t wall_ms) {
    char text[CLOCK_TEXT_SIZE];
    return wall_ms == 0 ? json_null() : json_string(clock_format_utc(wall_ms, text));
}

const char *document_region_name(const struct state *state, uint32_t region) {
    return region < state->spec.region_count ? state->spec.regions[region].name : "";
}

json_t *document_region(const struct state *state, uint32_t region) {
    return document_text(document_region_name(state, region));
}

void document_list_nodes(const struct state *state, uint32_t nodes, struct buffer *line) {
    const char *between = "";
    for (uint32_t n = 0; n < state->node_count; n++) {
        if ((nodes >> n & 1) != 0) {
            buffer_append_format(line, "%s%s", between, state->nodes[n].name);
            between = ", ";
        }
    }
}

char *document_clock(uint64_t wall_ms, char text[CLOCK_TEXT_SIZE]) {
    char whole[CLOCK_TEXT_SIZE];
    /* Skip the date, "2026-01-31T", and keep "HH:MM:SS". */
    (void)snprintf(text, CLOCK_TEXT_SIZE, "%.8sZ", clock_format_utc(wall_ms, whole) + 11);
    return text;
}

char *document_clock_or_date(const struct facts *facts, uint64_t wall_ms,
                             char text[CLOCK_TEXT_SIZE]) {
    bool soon = wall_ms < facts->wall_ms + UINT64_C(86400000);
    return soon ? document_clock(wall_ms, text) : clock_format_utc(wall_ms, text);
}

static char *two_units(uint64_t major, const char *major_unit, uint64_t minor,
                       const char *minor_unit, char text[DURATION_TEXT_SIZE]) {
    if (minor == 0) {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 "%s", major, major_unit);
    } else {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 "%s%" PRIu64 "%s", major, major_unit,
                       minor, minor_unit);
    }
    return text;
}

char *document_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]) {
    uint64_t seconds = ms / 1000;
    if (ms < 1000) {
        return two_units(ms, ms == 0 ? "s" : "ms", 0, "", text);
    }
    if (ms < 10000) {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 ".%" PRIu64 "s", seconds,
                       ms % 1000 / 100);
        return text;
    }
    if (seconds < 120) {
        return two_units(seconds, "s", 0, "", text);
    }
    if (seconds < 7200) {
        return two_units(seconds / 60, "m", seconds % 60, "s", text);
    }
    if (seconds < 172800) {
        return two_units(seconds / 3600, "h", seconds % 3600 / 60, "m", text);
    }
    return two_units(seconds / 86400, "d", 0, "", text);
}

char *document_whole_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]) {
    return ms < 10000 ? two_units(ms / 1000, "s", 0, "", text) : document_duration(ms, text);
}

const struct policy_input *document_policy_input(const struct facts *facts,
                                                 struct policy_input *own_input) {
    if (facts->policy != NULL) {
        return facts->policy;
    }
    *own_input = (struct policy_input){
        .now_ms = facts->now_ms, .wall_ms = facts->wall_ms, .term = facts->term};
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (text_equal(facts->state->nodes[n].name, facts->node)) {
            own_input->reports[n] = facts->own_report;
            own_input->received_ms[n] = facts->now_ms;
        }
    }
    return own_input;
}

const struct report *document_node_report(const struct facts *facts, uint32_t node) {
    assert(node < NODE_MAX);
    const struct policy_input *policy = facts->policy;
    if (policy != NULL && policy->reports[node] != NULL &&
        policy->now_ms - policy->received_ms[node] <= REPORT_EXPIRE_MS) {
        return policy->reports[node];
    }
    return text_equal(facts->state->nodes[node].name, facts->node) ? facts->own_report : NULL;
}

const struct report *document_current_report(const struct facts *facts, uint32_t node) {
    const struct report *report = document_node_report(facts, node);
    return report != NULL && report->spec_index == facts->state->spec_index ? report : NULL;
}

struct target_facts document_read_target(const struct facts *facts, uint32_t service,
                                         const char *zone) {
    struct target_facts target = {.result = TARGET_NOT_READ, .words = "only the leader reads it"};
    if (facts->target != NULL) {
        facts->target(facts->readings_context, facts->state->spec.services[service].name, zone,
                      &target);
    }
    return target;
}

bool document_node_is_seen(const struct facts *facts, uint32_t node) {
    if (text_equal(facts->state->nodes[node].name, facts->node)) {
        return true;
    }
    return facts->policy != NULL ? document_node_report(facts, node) != NULL
                                 : facts->links[node].up;
}

bool document_node_is_present(const struct facts *facts, uint32_t node) {
    return text_equal(facts->state->nodes[node].name, facts->node) ||
           (facts->links[node].up && document_node_is_seen(facts, node));
}

static struct quorum count_voters(const struct facts *facts, uint32_t without,
                                  bool (*counts)(const struct facts *, uint32_t)) {
    struct quorum quorum = {0};
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (n != without && !facts->links[n].joining) {
            quorum.total++;
            quorum.seen += counts(facts, n);
        }
    }
    quorum.need = quorum.total / 2 + 1;
    return quorum;
}

struct quorum document_quorum(const struct facts *facts, uint32_t without) {
    return count_voters(facts, without, document_node_is_present);
}

/* A leader whose links are only reconnecting still has its quorum, so recent reports count here. */
bool document_is_cut_off(const struct facts *facts) {
    struct quorum quorum = count_voters(facts, NONE_INDEX, document_node_is_seen);
    return quorum.seen < quorum.need || facts_age_ms(facts) > QUORUM_RECENT_MS;
}

bool document_lacks_quorum(const struct facts *facts) {
    bool electing = !facts->leads && facts->leader_id == 0;
    return electing || document_is_cut_off(facts);
}

uint64_t document_confirming_ms(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    if (!state->services[service].suspect.open) {
        return UINT64_MAX;
    }
    if (facts->policy != NULL) {
        struct gate_reading gates[GATE_COUNT];
        (void)policy_read_gates(state, facts->policy, service, NONE_INDEX, true, 0, NULL, gates);
        return gates[GATE_CONFIRMED].value;
    }
    const struct report *own = facts->own_report;
    bool knows = own != NULL &&
                 own->windows[service].suspect_index == state->services[service].suspect.index;
    return knows ? own->windows[service].age_ms : UINT64_MAX;
}

bool document_is_moving(const struct service *service) {
    const struct execution *execution = &service->execution;
    return move_holds_failover(service, true) ||
           (execution_is_open(execution) && !service->suspect.open &&
            !execution_owes_fences(execution));
}

/* Formats `amount`, a gate's value or limit, as a duration or as a count, depending on the gate. */
static void unit_text(enum gate gate, uint64_t amount, char text[GATE_TEXT_SIZE]) {
    char duration[DURATION_TEXT_SIZE];
    if (amount == UINT64_MAX) {
        (void)text_copy(text, GATE_TEXT_SIZE, gate == GATE_COOLDOWN ? "never" : "not known");
    } else if (gate_unit(gate) == GATE_UNIT_MS) {
        (void)text_copy(text, GATE_TEXT_SIZE, document_duration(amount, duration));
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
    uint64_t value = reading->value;
    bool passes = reading->result == GATE_PASS;
    switch (gate) {
    case GATE_MODE:
        return value == MODE_ADVISE && passes ? "advise, approved"
                                              : mode_text((enum service_mode)value);
    case GATE_AUTOMATION:
        return value == 0 ? "on" : "halted";
    case GATE_PAUSED:
    case GATE_VETOED:
        return value == 0 ? "no" : "yes";
    case GATE_TARGET_MAINTENANCE:
        return passes ? "no" : "yes";
    case GATE_FLAPPING:
        return value == GATE_FLAPPING_FRUITLESS ? "2 cut-overs given up" : NULL;
    case GATE_IN_PROGRESS:
        return value != 0 ? "one is open" : passes ? "none" : "half-moved";
    case GATE_TARGET_READY:
        return passes                                ? "ready"
               : value == GATE_TARGET_IS_NEWER       ? "its fence is newer than the group"
               : value == GATE_TARGET_LACKS_DNS      ? "DNS can't follow"
               : value == GATE_TARGET_NEEDS_FAILOVER ? "needs a failover"
               : value > reading->limit              ? "no room (max_active)"
                                                     : "a record has no value for it";
    case GATE_TARGET_HEALTHY:
        if (value == GATE_TARGET_WAS_DOWN) {
            return "up again for less than confirm";
        }
        return value == GATE_TARGET_IS_COLD ? "cold: probed when it is raised" : NULL;
    case GATE_MONGO_MEMBER:
        return passes ? "one" : "none";
    case GATE_MONGO_ELECTION:
        return value == 0 ? "has a primary" : NULL;
    case GATE_MONGO_CONFIG:
        return passes                             ? "committed"
               : value == GATE_CONFIG_OF_OLD_SIDE ? "the old side is up"
                                                  : "not committed";
    case GATE_MONGO_VERSIONS:
        return passes ? "of one kind" : "some before 4.4, some not";
    default:
        return NULL;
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
    static const char *const words[GATE_COUNT] = {
        [GATE_MODE] = "auto, or approved",
        [GATE_AUTOMATION] = "on",
        [GATE_PAUSED] = "no",
        [GATE_VETOED] = "no",
        [GATE_TARGET_MAINTENANCE] = "no",
        [GATE_IN_PROGRESS] = "none",
        [GATE_TARGET_READY] = "ready",
        [GATE_MONGO_MEMBER] = "one",
        [GATE_MONGO_CONFIG] = "committed",
        [GATE_MONGO_VERSIONS] = "of one kind",
    };
    if (words[gate] != NULL) {
        (void)text_copy(text, GATE_TEXT_SIZE, words[gate]);
    } else if (gate == GATE_REPLICATION_LAG) {
        aged_text(gate, reading->limit, reading->age_limit_ms, "", text);
    } else {
        unit_text(gate, reading->limit, text);
    }
}

struct gate_count document_count_gates(const struct gate_reading gates[GATE_COUNT]) {
    struct gate_count count = {0};
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        count.passing += gates[gate].result == GATE_PASS;
        count.total += gates[gate].result != GATE_NOT_APPLICABLE;
    }
    return count;
}

json_t *document_gates(const struct gate_reading gates[GATE_COUNT]) {
    json_t *rows = json_array();
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        char value[GATE_TEXT_SIZE] = "-";
        char limit[GATE_TEXT_SIZE] = "-";
        if (gates[gate].result != GATE_NOT_APPLICABLE) {
            document_gate_value(gate, &gates[gate], value);
            document_gate_limit(gate, &gates[gate], limit);
        } else if (gate_is_of_set(gate) && gate != GATE_REPLICATION_LAG) {
            /* This gate is about the replica set, and doesn't apply, so it gets no row. The
             * exception is `replication_lag`, which has a row even when it doesn't apply. */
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

/* Returns the name that people see as the target of a step that works on the replica set. */
static json_t *replica_set_target(const struct spec_service *spec, enum step_kind kind,
                                  const struct mongo_view *view, uint32_t to) {
    struct mongo_verdict verdict;
    mongo_judge(&spec->mongo, view, to, &verdict);
    const char *name = view->facts.set_name[0] != '\0' ? view->facts.set_name : "replica set";
    switch (kind) {
    case STEP_FORCE:
    case STEP_PROMOTE:
        return verdict.member == NONE_INDEX
                   ? document_text(name)
                   : document_format("%s %s", name, view->facts.members[verdict.member].host);
    case STEP_READMIT:
        return document_format("%s %s", name, view->readmit);
    case STEP_PREFER:
        return document_format("%s (reconfig)", name);
    case STEP_WRITE:
        return document_text(spec->mongo.write_check[0] != '\0' ? spec->mongo.write_check : name);
    case STEP_SETTLE:
    case STEP_ADOPT:
    case STEP_SWITCH:
    case STEP_DNS:
    case STEP_LEASE:
    case STEP_UNMARK:
    case STEP_SCALE:
    case STEP_CAPACITY:
    case STEP_LOWER:
    case STEP_BEFORE_SWITCH:
    case STEP_KIND_COUNT:
        break;
    }
    return document_format("%s (tags)", name);
}

json_t *document_step_target(const struct state *state, uint32_t service, enum step_kind kind,
                             uint32_t zone, uint32_t debt, const struct mongo_view *view,
                             uint32_t to) {
    const struct spec_service *spec = &state->spec.services[service];
    if (zone == TARGET_NUMBER_OF_LATCH) {
        return document_format("latch %s", spec->latch.bucket.id);
    }
    switch (step_kinds[kind].target) {
    case TARGET_NONE:
        return document_text(kind == STEP_BEFORE_SWITCH ? spec->before_switch : spec->name);
    case TARGET_DEBT:
        if (debt >= state->services[service].debt_count) {
            return json_null();
        }
        return state->services[service].debts[debt].of_set
                   ? replica_set_target(spec, kind, view, to)
                   : document_text(state->services[service].debts[debt].zone.fence_name);
    case TARGET_SET:
        return replica_set_target(spec, kind, view, to);
    case TARGET_EACH:
        if (zone == TARGET_NUMBER_OF_SET) {
            return replica_set_target(spec, kind, view, to);
        }
        return zone < spec->zone_count ? document_text(spec->zones[zone].fence_name) : json_null();
    case TARGET_COPIES:
        return document_text(spec->capacity[zone - TARGET_NUMBER_OF_CAPACITY].name);
    case TARGET_ZONE:
        break;
    }
    const char *first = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < spec->record_count; i++) {
        if (spec->records[i].zone == zone) {
            first = first == NULL ? spec->records[i].name : first;
            count++;
        }
    }
    if (first == NULL) {
        return json_null();
    }
    return count == 1 ? document_text(first)
                      : document_format("%s and %" PRIu32 " more", first, count - 1);
}

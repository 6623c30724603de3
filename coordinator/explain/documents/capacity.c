#include "capacity.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "explain/documents.h"
#include "base/advice.h"
#include "base/text.h"
#include "core/capacity.h"

struct copies_facts document_read_copies(const struct api_facts *facts, uint32_t service,
                                         uint32_t capacity, uint32_t region) {
    struct copies_facts copies = {.words = "only the leader reads it"};
    if (facts->copies != NULL && region < facts->state->spec.region_count) {
        (void)facts->copies(facts->trouble_context, service, capacity, region, &copies);
    }
    return copies;
}

json_t *document_copies_now(const struct api_facts *facts, uint32_t service, uint32_t capacity,
                            uint32_t region) {
    struct copies_facts copies = document_read_copies(facts, service, capacity, region);
    return copies.known ? document_format("%" PRIu32, copies.asked) : document_text("?");
}

json_t *document_copies_then(const struct api_facts *facts, uint32_t service, enum step_kind kind,
                             uint32_t capacity) {
    uint32_t copies = kind == STEP_LOWER
                          ? facts->state->spec.services[service].capacity[capacity].standby
                          : capacity_wanted(facts->state, service, capacity);
    return document_format("%" PRIu32, copies);
}

static json_t *region_row(const struct api_facts *facts, uint32_t service, uint32_t capacity,
                          uint32_t region) {
    struct copies_facts copies = document_read_copies(facts, service, capacity, region);
    json_t *row = json_object();
    document_set(row, "region", document_region(facts->state, region));
    document_set(row, "active", document_bool(facts->state->services[service].active == region));
    document_set(row, "asked", copies.known ? document_number(copies.asked) : NULL);
    document_set(row, "ready", copies.known ? document_number(copies.ready) : NULL);
    document_set(row, "read_ms_ago",
                 copies.read_ms == 0 ? NULL : document_number(facts->now_ms - copies.read_ms));
    document_set(row, "trouble", document_text(copies.words));
    return row;
}

json_t *document_capacities(const struct api_facts *facts, uint32_t service) {
    static const char *const kinds[TARGET_KIND_COUNT] = {
#define X(number, NAME, word, ...) [number] = #word,
#include "core/target_kinds.def"
    };
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    json_t *rows = json_array();
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        const struct spec_capacity *capacity = &spec->capacity[c];
        uint32_t peak = state->services[service].peaks[c];
        json_t *row = json_object();
        json_t *regions = json_array();
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            if (spec_may_serve(&state->spec, service, r)) {
                document_append(regions, region_row(facts, service, c, r));
            }
        }
        document_set(row, "name", document_text(capacity->name));
        document_set(row, "kind", document_text(kinds[capacity->kind]));
        document_set(row, "wanted", document_number(capacity_wanted(state, service, c)));
        document_set(row, "peak", peak == 0 ? NULL : document_number(peak));
        document_set(row, "standby",
                     capacity->has_standby ? document_number(capacity->standby) : NULL);
        document_set(row, "regions", regions);
        document_append(rows, row);
    }
    return rows;
}

struct copies_line document_copies_line(const struct api_facts *facts, uint32_t service,
                                        uint32_t capacity, uint32_t region) {
    const struct state *state = facts->state;
    const struct spec_capacity *spec = &state->spec.services[service].capacity[capacity];
    uint32_t wanted = capacity_wanted(state, service, capacity);
    struct copies_facts copies = document_read_copies(facts, service, capacity, region);
    struct copies_line line = {.would_be_enough = copies.known};
    char within[DURATION_TEXT_SIZE];
    (void)snprintf(line.limit, sizeof line.limit, "%" PRIu32, wanted);
    if (!copies.known) {
        line.value = document_format("not known in %s: %s", document_region_name(state, region),
                                     copies.words);
    } else if (copies.words[0] != '\0') {
        line.would_be_enough = false;
        line.value = document_format("%s would serve with %" PRIu32 " of today's %" PRIu32 ": %s",
                                     document_region_name(state, region), copies.ready, wanted,
                                     copies.words);
    } else if (copies.ready >= wanted) {
        line.value = document_format("%" PRIu32 " ready in %s", copies.ready,
                                     document_region_name(state, region));
    } else {
        line.value = document_format("%s would serve with %" PRIu32 " of today's %" PRIu32
                                     "; a move raises them, and waits %s for %" PRIu32,
                                     document_region_name(state, region), copies.ready, wanted,
                                     document_duration(spec->ready_within_ms, within),
                                     capacity_enough(spec, wanted));
    }
    return line;
}

/* The place in today's spec, which may have changed since the move; NONE_INDEX: it is gone. */
static uint32_t find_capacity(const struct spec_service *spec, const struct step *step) {
    static const char prefix[] = "scale-";
    for (uint32_t c = 0; c < spec->capacity_count && text_starts_with(step->name, prefix); c++) {
        if (text_equal(step->name + strlen(prefix), spec->capacity[c].name)) {
            return c;
        }
    }
    return NONE_INDEX;
}

/* Users were sent to a cold standby that no majority of the nodes has seen alive since the move was
 * decided. A later outage there is another matter. */
static bool has_not_warmed_up(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (execution->gates[GATE_TARGET_HEALTHY].value != GATE_TARGET_IS_COLD ||
        !execution_kind_moves(execution->kind) || s->active != execution->to) {
        return false;
    }
    uint32_t witnesses = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        witnesses += s->opinions[s->active][n].last_alive_index > execution->decide_index;
    }
    return witnesses * 2 <= state->node_count && !votes_say_alive(state, service, s->active);
}

/* Only of the move that brought the service there: later an autoscaler may need fewer, and so may
 * the spec. */
bool document_short_of_capacity(const struct api_facts *facts, uint32_t service, char *text,
                                size_t size) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    for (uint32_t i = 0; i < execution->step_count && s->active == execution->to; i++) {
        const struct step *step = &execution->steps[i];
        uint32_t capacity = find_capacity(&state->spec.services[service], step);
        if (step->kind != STEP_SCALE || step->phase == STEP_DONE || step->phase == STEP_RELEASED ||
            capacity == NONE_INDEX) {
            continue;
        }
        struct copies_facts copies = document_read_copies(facts, service, capacity, execution->to);
        uint32_t wanted = capacity_wanted(state, service, capacity);
        wanted = wanted < step->number ? wanted : step->number;
        bool unread = step_is_ended(step->phase) && !copies.known && copies.read_ms == 0;
        if (unread || (copies.known && copies.ready >= wanted)) {
            continue;
        }
        bool open = !step_is_ended(step->phase) && facts->trouble != NULL;
        const char *why = open ? facts->trouble(facts->trouble_context, s->name, i) : step->detail;
        (void)snprintf(text, size, "%s has too little of %s%s%.150s; %s",
                       document_region_name(state, execution->to),
                       state->spec.services[service].capacity[capacity].name,
                       why[0] == '\0' ? "" : ": ", why, ADVICE(capacity, s->name));
        return true;
    }
    if (has_not_warmed_up(state, service)) {
        (void)snprintf(text, size, "%s took over as a cold standby, and its checks don't pass; %s",
                       document_region_name(state, s->active), ADVICE(status, s->name));
        return true;
    }
    return false;
}

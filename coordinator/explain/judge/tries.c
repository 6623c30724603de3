/* Describes the tries' results (see explain/tries.h). */
#include "explain/tries.h"

#include <inttypes.h>

#include "base/text.h"
#include "core/tries.h"
#include "explain/shown_text.h"
#include "explain/words.h"

void tries_say_missing_keys(const struct spec_service *spec, char why[CONCERN_TEXT_SIZE]) {
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        if (spec->capacity[c].tried != TRIED_NEVER && !spec->capacity[c].has_standby) {
            concern_say(why,
                        "the capacity %s doesn't say to how many copies a try lowers it again: "
                        "write `standby`, or `try: false`",
                        spec->capacity[c].name);
            return;
        }
    }
    concern_say(why, "%s has no `capacity` that a try could raise", spec->name);
}

void tries_say_record(const struct facts *facts, uint32_t service, const struct try_record *record,
                      char text[CONCERN_TEXT_SIZE]) {
    char at[CLOCK_TEXT_SIZE];
    (void)clock_format_utc(record->wall_ms, at);
    if (record->is_of_move) {
        concern_say(text, "a move started all copies in %s on %.10s", record->region, at);
    } else if (record->has_failed) {
        const char *detail = TEXT_OF(facts, service, record->detail);
        concern_say(text, "the try of %s failed on %.10s: %s", record->region, at, detail);
        if (text_ends_with(detail, " ready")) {
            concern_say(text, " (see the platform's events)");
        }
    } else if (record->start_ms == 0) {
        concern_say(text, "the try of %s passed on %.10s, but no copy had to start", record->region,
                    at);
    } else {
        concern_say(text, "the try of %s passed on %.10s, with %" PRIu32 " %s in %s",
                    record->region, at, record->copies, record->copies == 1 ? "copy" : "copies",
                    DURATION_OF(record->took_ms));
    }
}

json_t *document_tries(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    json_t *rows = json_array();
    for (uint32_t i = 0; i < s->try_count; i++) {
        const struct try_record *record = &s->tries[i];
        char text[CONCERN_TEXT_SIZE] = "";
        json_t *row = json_object();
        tries_say_record(facts, service, record, text);
        document_set(row, "region", document_text(record->region));
        document_set(row, "epoch", document_number(record->epoch));
        document_set(row, "result",
                     document_text(record->is_of_move   ? "moved"
                                   : record->has_failed ? "failed"
                                                        : "passed"));
        document_set(row, "at", document_time(record->wall_ms));
        document_set(row, "took_ms", document_nonzero(record->took_ms));
        document_set(row, "text", document_text(text));
        document_append(rows, row);
    }
    return rows;
}

void tries_say_lowering(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    const struct execution *last = &s->execution;
    const char *obstacle = tries_lowering_obstacle(facts->state, service);
    concern_say(text, "%s is still raised for a try", s->lowering.region);
    if (last->is_of_try && execution_is_open(last)) {
        return;
    }
    if (obstacle != NULL) {
        concern_say(text, ", and isn't lowered while %s", obstacle);
        return;
    }
    for (uint32_t i = 0; last->kind == EXECUTION_STANDBY && i < last->step_count; i++) {
        if (last->steps[i].phase != STEP_DONE) {
            concern_say(text, ". Noctua keeps trying to lower it: %s",
                        DETAIL_OF(facts, service, &last->steps[i]));
            return;
        }
    }
}

json_t *document_owed_lowering(const struct facts *facts, uint32_t service) {
    char text[CONCERN_TEXT_SIZE] = "";
    if (facts->state->services[service].lowering.region[0] == '\0') {
        return NULL;
    }
    tries_say_lowering(facts, service, text);
    return document_text(text);
}

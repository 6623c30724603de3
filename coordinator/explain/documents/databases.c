/* The JSON output about a service's watched databases: one row for each database and region. */
#include "explain/databases.h"

#include "explain/words.h"
#include "sections.h"

static json_t *trouble_of(const struct database_reading *reading) {
    return reading->blocks_only_switchovers
               ? document_format("no switchover: %s", reading->obstacle)
               : document_text(reading->obstacle);
}

static json_t *region_row(const struct facts *facts, uint32_t service, uint32_t database,
                          uint32_t region, const struct database_reading *reading) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    json_t *row = json_object();
    document_set(row, "name",
                 document_text(state->spec.services[service].databases[database].name));
    document_set(row, "region", document_region(state, region));
    document_set(row, "active", document_bool(s->adopted && s->active == region));
    document_set(row, "role", document_text(database_role_text(reading->role)));
    document_set(row, "lag_ms", document_number_if(reading->has_lag, reading->lag_ms));
    document_set(row, "lag_age_ms", document_number_if(reading->has_lag, reading->lag_age_ms));
    document_set(row, "trouble", facts->for_http ? NULL : trouble_of(reading));
    return row;
}

json_t *document_databases(const struct facts *facts, uint32_t service) {
    const struct spec *spec = &facts->state->spec;
    json_t *rows = json_array();
    for (uint32_t d = 0; d < spec->services[service].database_count; d++) {
        struct database_view view;
        facts_view_database(facts, service, d, &view);
        for (uint32_t r = 0; r < spec->region_count; r++) {
            if (spec_may_serve(spec, service, r)) {
                document_append(rows, region_row(facts, service, d, r, &view.regions[r]));
            }
        }
    }
    return rows;
}

void document_append_database_warnings(const struct facts *facts, uint32_t service,
                                       json_t *warnings) {
    char text[CONCERN_TEXT_SIZE];
    for (uint32_t d = 0; d < facts->state->spec.services[service].database_count; d++) {
        for (uint32_t i = 0; database_say_warning(facts, service, d, i, text); i++) {
            document_append(warnings, document_text(text));
        }
    }
}

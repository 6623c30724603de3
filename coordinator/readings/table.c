/* The memory of the table of readings, and how its rows follow a new spec (see readings/table.h).
 * Rows and large readings are allocated when they are first written, because a table with room for
 * the largest spec would need over 10 MB. */
#include "readings/table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

/* --- discarding --- */

static void discard_readings_of_spec(struct readings_of_spec *of_spec) {
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        free(of_spec->names[z].of_listing);
        free(of_spec->names[z].of_answers);
    }
    for (uint32_t b = 0; b < BACKUP_MAX; b++) {
        free(of_spec->backups[b]);
    }
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        for (uint32_t c = 0; c < CAPACITY_MAX; c++) {
            if (of_spec->copies[c][r] != NULL) {
                free(of_spec->copies[c][r]->caution);
                free(of_spec->copies[c][r]);
            }
        }
        for (uint32_t d = 0; d < DATABASE_MAX; d++) {
            free(of_spec->database_warnings[d][r]);
        }
    }
    memset(of_spec, 0, sizeof *of_spec);
}

static void discard_step_troubles(struct service_row *row) {
    for (uint32_t i = 0; i < STEP_MAX; i++) {
        free(row->step_troubles[i]);
        row->step_troubles[i] = NULL;
    }
}

static void destroy_row(struct service_row *row) {
    if (row != NULL) {
        discard_readings_of_spec(&row->of_spec);
        discard_step_troubles(row);
        free(row);
    }
}

void readings_forget(struct readings *readings) {
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        destroy_row(readings->rows[s]);
        readings->rows[s] = NULL;
    }
    memset(readings->run_troubles, 0, sizeof readings->run_troubles);
}

struct readings *readings_create(void) {
    return allocate_zeroed(sizeof(struct readings));
}

void readings_destroy(struct readings *readings) {
    if (readings != NULL) {
        readings_forget(readings);
        free(readings);
    }
}

/* --- following the spec --- */

static void arrange_zones(struct service_row *row, const struct spec_service *spec) {
    struct zone_row zones[ZONE_MAX] = {0};
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        (void)TEXT_COPY(zones[z].id, spec->zones[z].id);
        for (uint32_t old = 0; old < ZONE_MAX; old++) {
            if (text_equal(row->zones[old].id, spec->zones[z].id)) {
                zones[z] = row->zones[old];
            }
        }
    }
    memcpy(row->zones, zones, sizeof zones);
}

void readings_follow_spec(struct readings *readings, const struct state *state) {
    if (readings->spec_index == state->spec_index) {
        return;
    }
    struct service_row *rows[SERVICE_MAX] = {0};
    for (uint32_t old = 0; old < SERVICE_MAX; old++) {
        struct service_row *row = readings->rows[old];
        uint32_t s = row == NULL ? NONE_INDEX : state_find_service(state, row->name);
        if (s == NONE_INDEX) {
            destroy_row(row);
            continue;
        }
        discard_readings_of_spec(&row->of_spec);
        arrange_zones(row, &state->spec.services[s]);
        rows[s] = row;
    }
    memcpy(readings->rows, rows, sizeof rows);
    readings->spec_index = state->spec_index;
}

/* --- finding and writing --- */

const struct service_row *readings_find_row(const struct readings *readings,
                                            const struct state *state, uint32_t service) {
    static const struct service_row empty;
    assert(service < SERVICE_MAX);
    bool has_row = readings->spec_index == state->spec_index && readings->rows[service] != NULL;
    return has_row ? readings->rows[service] : &empty;
}

struct service_row *readings_row(struct readings *readings, const struct state *state,
                                 uint32_t service) {
    assert(service < state->spec.service_count);
    readings_follow_spec(readings, state);
    if (readings->rows[service] == NULL) {
        struct service_row *row = allocate_zeroed(sizeof *row);
        (void)TEXT_COPY(row->name, state->services[service].name);
        arrange_zones(row, &state->spec.services[service]);
        readings->rows[service] = row;
    }
    return readings->rows[service];
}

struct copies_reading *service_row_copies(struct service_row *row, uint32_t capacity,
                                          uint32_t region) {
    assert(capacity < CAPACITY_MAX && region < REGION_MAX);
    struct copies_reading **reading = &row->of_spec.copies[capacity][region];
    if (*reading == NULL) {
        *reading = allocate_zeroed(sizeof **reading);
    }
    return *reading;
}

struct backup_reading *service_row_backup(struct service_row *row, uint32_t backup) {
    assert(backup < BACKUP_MAX);
    struct backup_reading **reading = &row->of_spec.backups[backup];
    if (*reading == NULL) {
        *reading = allocate_zeroed(sizeof **reading);
    }
    return *reading;
}

void service_row_set_database_warnings(struct service_row *row, uint32_t database, uint32_t region,
                                       const struct database_warnings *warnings) {
    assert(database < DATABASE_MAX && region < REGION_MAX);
    struct database_warnings **kept = &row->of_spec.database_warnings[database][region];
    free(*kept);
    *kept = NULL;
    if (warnings != NULL) {
        *kept = allocate_zeroed(sizeof **kept);
        **kept = *warnings;
    }
}

void service_row_set_step_trouble(struct service_row *row, uint64_t epoch, uint32_t step,
                                  struct marked_text words) {
    assert(step < STEP_MAX);
    if (row->troubles_epoch != epoch) {
        discard_step_troubles(row);
        row->troubles_epoch = epoch;
    }
    struct marked_text **kept = &row->step_troubles[step];
    if (*kept == NULL && !marked_is_empty(&words)) {
        *kept = allocate_zeroed(sizeof **kept);
    }
    if (*kept != NULL) {
        **kept = words;
    }
}

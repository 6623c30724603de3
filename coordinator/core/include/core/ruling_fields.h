/* What is done to all fields of a ruling alike, as their rows in ruling_fields.def say. */
#ifndef CORE_RULING_FIELDS_H
#define CORE_RULING_FIELDS_H

#include <stddef.h>
#include <stdint.h>

#include "core/ruling.h"

/* The column KIND. */
enum ruling_kind : uint8_t {
    RULING_KIND_BOOL,
    RULING_KIND_TIME,
    RULING_KIND_INDEX,
    RULING_KIND_NUMBER,
    RULING_KIND_ALLOWANCE,
    RULING_KIND_REGION,
    RULING_KIND_REGION_BIT
};

/* The column LASTS. */
enum ruling_span : uint8_t { LASTS_ONE_RULING, LASTS_MOVE, LASTS_OUTAGE, LASTS_UNTIL_CHANGED };

/* A row of the table. */
struct ruling_field {
    const char *name;
    bool is_of_region; /* it is a field of struct region_notes */
    enum ruling_kind kind;
    enum ruling_span lasts;
    uint32_t level;
    size_t offset, size; /* in its struct */
};

extern const struct ruling_field ruling_fields[];
extern const uint32_t ruling_field_count;

/* Returns how many values a ruling has of this field: one, or one for each region. */
static inline uint32_t ruling_field_places(const struct ruling_field *field) {
    return field->is_of_region ? REGION_MAX : 1;
}

/* `place` must be below ruling_field_places. */
uint64_t ruling_get(const struct ruling *ruling, const struct ruling_field *field, uint32_t place);
void ruling_set(struct ruling *ruling, const struct ruling_field *field, uint32_t place,
                uint64_t value);

/* Whether two rulings are equal in all fields except `time_ms`. */
bool rulings_are_alike(const struct ruling *a, const struct ruling *b);
/* Whether all fields except `time_ms` are 0. */
bool ruling_is_empty(const struct ruling *ruling);
/* Whether each field that names a region names one of the first `region_count`. */
bool ruling_fits_regions(const struct ruling *ruling, uint32_t region_count);

/* Clears the fields that last for this span, which has ended. */
void ruling_forget(struct ruling *ruling, enum ruling_span ended);
/* Clears the fields that a group at this feature level doesn't have. */
void ruling_limit_to_level(struct ruling *ruling, uint32_t level);

#endif

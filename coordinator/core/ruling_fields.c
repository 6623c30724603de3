/* Makes an array of the rows of ruling_fields.def, and works on a ruling row by row (see
 * core/ruling_fields.h). */
#include "core/ruling_fields.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/features.h"

#define ROW(type, of_region, member, KIND, LASTS, first_level)                                     \
    {.name = #member,                                                                              \
     .is_of_region = (of_region),                                                                  \
     .kind = RULING_KIND_##KIND,                                                                   \
     .lasts = LASTS_##LASTS,                                                                       \
     .level = (first_level),                                                                       \
     .offset = offsetof(type, member),                                                             \
     .size = sizeof(RULING_TYPE_##KIND)},

const struct ruling_field ruling_fields[] = {
#define RULING
#define REGIONS(name)
#define X(...) ROW(struct ruling, false, __VA_ARGS__)
#include "core/ruling_fields.def"

#define REGION_NOTES
#define X(...) ROW(struct region_notes, true, __VA_ARGS__)
#include "core/ruling_fields.def"
};

const uint32_t ruling_field_count = ARRAY_LENGTH(ruling_fields);

static size_t offset_of(const struct ruling_field *field, uint32_t place) {
    assert(place < ruling_field_places(field));
    size_t notes = offsetof(struct ruling, regions) + place * sizeof(struct region_notes);
    return (field->is_of_region ? notes : 0) + field->offset;
}

uint64_t ruling_get(const struct ruling *ruling, const struct ruling_field *field, uint32_t place) {
    const void *at = (const char *)ruling + offset_of(field, place);
    switch (field->size) {
    case sizeof(bool):
        return *(const bool *)at;
    case sizeof(uint32_t):
        return *(const uint32_t *)at;
    default:
        return *(const uint64_t *)at;
    }
}

void ruling_set(struct ruling *ruling, const struct ruling_field *field, uint32_t place,
                uint64_t value) {
    void *at = (char *)ruling + offset_of(field, place);
    switch (field->size) {
    case sizeof(bool):
        *(bool *)at = value != 0;
        break;
    case sizeof(uint32_t):
        *(uint32_t *)at = (uint32_t)value;
        break;
    default:
        *(uint64_t *)at = value;
    }
}

bool rulings_are_alike(const struct ruling *a, const struct ruling *b) {
    struct ruling at_same_time = *b;
    at_same_time.time_ms = a->time_ms;
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        const struct ruling_field *field = &ruling_fields[i];
        for (uint32_t place = 0; place < ruling_field_places(field); place++) {
            if (ruling_get(a, field, place) != ruling_get(&at_same_time, field, place)) {
                return false;
            }
        }
    }
    return true;
}

bool ruling_is_empty(const struct ruling *ruling) {
    return rulings_are_alike(ruling, &(struct ruling){0});
}

bool ruling_fits_regions(const struct ruling *ruling, uint32_t region_count) {
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        const struct ruling_field *field = &ruling_fields[i];
        for (uint32_t place = 0; place < ruling_field_places(field); place++) {
            uint64_t value = ruling_get(ruling, field, place);
            if ((field->kind == RULING_KIND_REGION && value >= region_count) ||
                (field->kind == RULING_KIND_REGION_BIT && value >> region_count != 0)) {
                return false;
            }
        }
    }
    return true;
}

static void clear(struct ruling *ruling, const struct ruling_field *field) {
    for (uint32_t place = 0; place < ruling_field_places(field); place++) {
        ruling_set(ruling, field, place, 0);
    }
}

void ruling_forget(struct ruling *ruling, enum ruling_span ended) {
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        if (ruling_fields[i].lasts == ended) {
            clear(ruling, &ruling_fields[i]);
        }
    }
}

void ruling_limit_to_level(struct ruling *ruling, uint32_t level) {
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        if (!level_has(level, ruling_fields[i].level)) {
            clear(ruling, &ruling_fields[i]);
        }
    }
}

/* Compares two specs, field by field, with functions that are made from core/spec_fields.def.
 *
 * Only the used part of each text and list is compared. Padding, and the bytes after a text's NUL
 * or after a list's last entry, may differ between nodes that hold the same spec, so they must
 * never decide anything. */
#include "base/text.h"
#include "apply/apply.h"

/* Each struct TAG gets a function TAG_is_equal(a, b, region_count). */
/* NOLINTBEGIN(bugprone-macro-parentheses): the name of a member can't stand in parentheses. */
#define ON_BEGIN(Message)                                                                          \
    [[maybe_unused]] static bool SPEC_JOIN(SPEC_STRUCT, _is_equal)(                                \
        const struct SPEC_STRUCT *a, const struct SPEC_STRUCT *b, uint32_t region_count) {         \
        (void)region_count;                                                                        \
        bool equal = true;
#define ON_SCALAR(name, ...) equal = equal && a->name == b->name;
#define ON_TEXT(name, ...) equal = equal && text_equal(a->name, b->name);
#define ON_STRUCT(name, tag) equal = equal && tag##_is_equal(&a->name, &b->name, region_count);
#define ON_LIST(name, tag, max, count, is_compared, ...)                                           \
    if (is_compared) {                                                                             \
        ON_SCALAR(count, )                                                                         \
        FOR_EACH(a->count, ON_STRUCT(name[i], tag))                                                \
    }
#define ON_REGION_LIST(name, count, ...) ON_SCALAR(count, ) FOR_EACH(a->count, ON_SCALAR(name[i], ))
#define ON_STRUCT_BY_REGION(name, tag) FOR_EACH(region_count, ON_STRUCT(name[i], tag))
#define ON_TEXT_BY_REGION(name, ...) FOR_EACH(region_count, ON_TEXT(name[i], ))
#define ON_END                                                                                     \
    return equal;                                                                                  \
    }
#define FOR_EACH(count, comparison)                                                                \
    for (uint32_t i = 0; equal && i < (count); i++) {                                              \
        comparison                                                                                 \
    }
/* NOLINTEND(bugprone-macro-parentheses) */
#include "core/spec_fields.def"

bool spec_service_is_unchanged(const struct spec *a, uint32_t ai, const struct spec *b,
                               uint32_t bi) {
    bool equal = a->region_count == b->region_count;
    for (uint32_t r = 0; equal && r < a->region_count; r++) {
        equal = spec_region_is_equal(&a->regions[r], &b->regions[r], a->region_count);
    }
    return equal && spec_service_is_equal(&a->services[ai], &b->services[bi], a->region_count);
}

bool spec_schedules_are_alike(const struct spec_schedule *a, const struct spec_schedule *b) {
    struct spec_schedule renamed = *a;
    (void)TEXT_COPY(renamed.zone.name, b->zone.name);
    return spec_schedule_is_equal(&renamed, b, 0);
}

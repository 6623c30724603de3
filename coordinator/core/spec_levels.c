/* Finds what a parsed spec uses that an older feature level doesn't know (spec_beyond_level in
 * core/spec.h). state_apply refuses such a spec, and it must give the same result in every version.
 * So the rules for a released level must never change.
 *
 * A new field states its level in core/spec_fields.def, and needs nothing here. A new value of an
 * old field needs a condition in spec_beyond_level. */
#include "core/spec.h"

#include "core/state.h"
#include "past/past.h"

/* Names of the features that consist of several fields of the spec. They appear in the message that
 * refuses a spec because the group's feature level is too low for the feature. */
#define RUNBOOK_DETAILS "`inputs`, `on` or `by` of a runbook"
#define RUNBOOK_OF_MOVES "`before_switch`, or `after` of a runbook"
#define RUNBOOK_CALENDAR "`time_zone` of a runbook, or `last`, `day` or months in its `at`"

/* Helps to find the first feature that a spec uses. `found` is the name of the feature that was
 * found so far, or NULL. Returns `found` if it is set. Otherwise returns `feature` if is_used is
 * true, and NULL if it isn't. */
static const char *keep_first(const char *found, bool is_used, const char *feature) {
    return found == NULL && is_used ? feature : found;
}

/* In spec_fields.def, each field states its feature level with one of these three macros. Here, the
 * macro yields the name of the field's feature if the field was added at exactly the level that is
 * being checked (the variable `level`). Otherwise it yields NULL. */
#define ANY_LEVEL NULL
#define SET_WITH(other) NULL
#define FROM_LEVEL(first, feature) (level == (first) ? (feature) : NULL)

/* Each struct TAG gets a function TAG_find_new_field(s, level), which looks for a field that is set
 * in `s` and was added at exactly this feature level. It returns the name of that field's feature,
 * or NULL. */
/* NOLINTBEGIN(bugprone-macro-parentheses): the name of a member can't stand in parentheses. */
#define ON_BEGIN(Message)                                                                          \
    static const char *SPEC_JOIN(SPEC_STRUCT, _find_new_field)(const struct SPEC_STRUCT *s,        \
                                                               uint32_t level) {                   \
        (void)level;                                                                               \
        const char *found = NULL;
#define ON_SCALAR(name, kind, type, highest, feature)                                              \
    found = keep_first(found, s->name != 0, feature);
#define ON_TEXT(name, kind, size, feature) found = keep_first(found, s->name[0] != '\0', feature);
#define ON_STRUCT(name, tag) found = keep_first(found, true, tag##_find_new_field(&s->name, level));
#define ON_LIST(name, tag, max, count, is_compared, feature)                                       \
    found = keep_first(found, s->count > 0, feature);                                              \
    FOR_EACH(s->count, ON_STRUCT(name[i], tag))
#define ON_REGION_LIST(name, count, feature) found = keep_first(found, s->count > 0, feature);
#define ON_STRUCT_BY_REGION(name, tag) FOR_EACH(REGION_MAX, ON_STRUCT(name[i], tag))
#define ON_TEXT_BY_REGION(name, size, feature)                                                     \
    FOR_EACH(REGION_MAX, ON_TEXT(name[i], TEXT, size, feature))
#define ON_END                                                                                     \
    return found;                                                                                  \
    }
#define FOR_EACH(count, search)                                                                    \
    for (uint32_t i = 0; i < (count); i++) {                                                       \
        search                                                                                     \
    }
/* NOLINTEND(bugprone-macro-parentheses) */
#include "core/spec_fields.def"

const char *spec_beyond_level(const struct spec *spec, uint32_t level) {
    const char *found = NULL;
    for (uint32_t newer = FEATURE_LEVEL_NEWEST; found == NULL && newer > level; newer--) {
        found = spec_find_new_field(spec, newer);
        for (uint32_t i = 0; found == NULL && i < spec->service_count; i++) {
            found = past_find_new_value(&spec->services[i], newer);
        }
    }
    return found;
}

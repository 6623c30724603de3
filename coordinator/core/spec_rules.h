/* Comparisons of two specs, which state_apply needs when it applies a new revision of the spec
 * (spec_equal.c). */
#ifndef CORE_SPEC_RULES_H
#define CORE_SPEC_RULES_H

#include "core/spec.h"

/* Whether service `ai` of spec `a` is the same as service `bi` of spec `b`, and both specs have the
 * same regions in the same order. Runbooks and backups are not compared. Both specs must pass
 * spec_broken_rule, so that their counts are within the limits. */
bool spec_service_is_unchanged(const struct spec *a, uint32_t ai, const struct spec *b,
                               uint32_t bi);

/* Whether two schedules start their runs at the same times. The name of the time zone is ignored.
 */
bool spec_schedules_are_alike(const struct spec_schedule *a, const struct spec_schedule *b);

#endif

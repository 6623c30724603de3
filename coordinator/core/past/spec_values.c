/* The values of a spec's fields that apply refused below the level that added them, although the
 * fields themselves are older. */
#include <string.h>

#include "past/past.h"

static const char *keep_first(const char *found, bool is_used, const char *feature) {
    return found == NULL && is_used ? feature : found;
}

/* A field with several values has more than one tab in its line. */
static bool has_json_choice(const char *fields) {
    uint32_t tabs = 0;
    for (; *fields != '\0' && tabs < 2; fields++) {
        tabs = *fields == '\n' ? 0 : tabs + (*fields == '\t');
    }
    return tabs == 2;
}

static const char *find_new_value_of_check(const struct spec_service *service,
                                           const struct spec_check *check, uint32_t level) {
    if (level_adds(level, FEATURE_METRIC_CHECKS) && check->type == CHECK_CLOUDWATCH) {
        return "`cloudwatch` of a check";
    }
    if (level_adds(level, FEATURE_SLOW_CHECKS) && check->timeout_ms >= check->interval_ms) {
        return "a check's `timeout` that isn't shorter than its `interval`";
    }
    if (level_adds(level, FEATURE_SLOW_CHECKS) && service->mode != MODE_OBSERVE &&
        check->critical && check->interval_ms > QUICK_INTERVAL_MAX_MS) {
        return "a critical check's `interval` over 5s";
    }
    if (level_adds(level, FEATURE_JSON_CHOICES) && has_json_choice(check->json)) {
        return "several values of a field in `json`";
    }
    return NULL;
}

const char *past_find_new_value(const struct spec_service *service, uint32_t level) {
    const char *found =
        level_adds(level, FEATURE_LATCH) && spec_has_latch(service) ? "`latch`" : NULL;
    for (uint32_t i = 0; found == NULL && i < service->check_count; i++) {
        found = find_new_value_of_check(service, &service->checks[i], level);
    }
    for (uint32_t i = 0; level_adds(level, FEATURE_KUBERNETES_ROLE) && i < service->capacity_count;
         i++) {
        /* The key `role` in a Kubernetes capacity's settings needs level 3, because the driver of
         * an older leader refuses settings with a key that it doesn't know. */
        const struct spec_capacity *capacity = &service->capacity[i];
        bool has_role = strstr(capacity->settings, "\nrole ") != NULL;
        found = keep_first(found, capacity->kind == KIND_KUBERNETES && has_role,
                           "`role` of `kubernetes`");
    }
    for (uint32_t i = 0;
         level_adds(level, FEATURE_REGIONAL_SETTINGS) && i < service->capacity_count; i++) {
        found = keep_first(found, spec_settings_are_regional(service->capacity[i].settings),
                           "a capacity's values by region");
    }
    for (uint32_t i = 0; level_adds(level, FEATURE_ZONE_VIEWS) && i < service->zone_count; i++) {
        found = keep_first(found, spec_zone_is_view(&service->zones[i]), "two views of a zone");
    }
    for (uint32_t i = 0; level_adds(level, FEATURE_CALENDAR) && i < service->runbook_count; i++) {
        found = keep_first(found, service->runbooks[i].schedule.week == LAST_WEEK,
                           "`last` in a runbook's `at`");
    }
    for (uint32_t i = 0; level_adds(level, FEATURE_TRIES) && i < service->runbook_count; i++) {
        found = keep_first(found, service->runbooks[i].steps[0].kind == RUN_TRY, "a step `try`");
    }
    for (uint32_t i = 0; level_adds(level, FEATURE_BACKUP_DETAILS) && i < service->backup_count;
         i++) {
        found = keep_first(found, service->backups[i].schedule.kind != SCHEDULE_NONE,
                           "`at` of a backup");
    }
    return found;
}

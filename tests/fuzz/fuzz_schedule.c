/* A runbook's `at`, a newline, and the rule of a time zone. Every schedule that passes has slots.
 */
#include <assert.h>
#include <string.h>

#include "config/schedule_text.h"
#include "config/time_zone.h"
#include "core/schedule.h"
#include "fuzz.h"

#define NOW_MS UINT64_C(1800000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char text[256] = "";
    char again[SCHEDULE_TEXT_SIZE];
    struct spec_schedule schedule;
    struct spec_schedule same;
    struct spec_time_zone zone = {.name = "Zone"};
    if (size == 0 || size >= sizeof text) {
        return 0;
    }
    memcpy(text, data, size);
    char *rule = text;
    if (!schedule_parse(strsep(&rule, "\n"), &schedule)) {
        return 0;
    }
    bool is_read_again = schedule_parse(schedule_format(&schedule, again), &same);
    assert(is_read_again && schedule_next_ms(&same, NOW_MS) == schedule_next_ms(&schedule, NOW_MS));
    if (rule != NULL && time_zone_parse_rule(rule, &zone)) {
        schedule.zone = zone;
    }
    uint64_t last_ms = schedule_last_ms(&schedule, NOW_MS);
    uint64_t next_ms = schedule_next_ms(&schedule, NOW_MS);
    assert(schedule_is_valid(&schedule));
    assert(last_ms != 0 && last_ms <= NOW_MS && NOW_MS < next_ms && next_ms != TIME_MAX_MS);
    return 0;
}

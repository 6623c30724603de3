/* The slots of schedules, against the calendar and the time zones of the C library. */
#include <time.h>

#include "core/schedule.h"
#include "core_test.h"

#define AT(hours) ((uint32_t)((int)ZONE_MINUTES_ZERO + (int)((hours) * 60)))
#define QUARTERS 0x249u

static const struct {
    const char *rule;
    struct spec_time_zone zone;
} zones[] = {
    {"UTC0", {.name = ""}},
    {"<+0545>-5:45", {.standard_minutes = AT(5.75), .name = "a"}},
    {"<+14>-14", {.standard_minutes = AT(14), .name = "b"}},
    {"EST5EDT,M3.2.0,M11.1.0", {"c", AT(-5), AT(-4), {3, 2, 0, AT(2)}, {11, 1, 0, AT(2)}}},
    {"AEST-10AEDT,M10.1.0,M4.1.0/3", {"d", AT(10), AT(11), {10, 1, 0, AT(2)}, {4, 1, 0, AT(3)}}},
    {"IST-1GMT0,M10.5.0,M3.5.0/1", {"e", AT(1), AT(0), {10, 5, 0, AT(2)}, {3, 5, 0, AT(1)}}},
};

static uint64_t utc_ms(const char *text) {
    struct tm time = {0};
    assert_non_null(strptime(text, "%Y-%m-%d %H:%M", &time));
    return (uint64_t)timegm(&time) * 1000;
}

/* noon: of a local day, as if it were UTC. */
static bool fits(const struct spec_schedule *schedule, time_t noon) {
    struct tm day, tomorrow, next_week;
    (void)gmtime_r(&noon, &day);
    (void)gmtime_r(&(time_t){noon + 86400}, &tomorrow);
    (void)gmtime_r(&(time_t){noon + 604800}, &next_week);
    bool is_weekday = schedule->weekdays != 0 ? (schedule->weekdays >> day.tm_wday & 1) != 0
                                              : (uint32_t)day.tm_wday == schedule->weekday;
    if (schedule->kind != SCHEDULE_MONTHLY) {
        return schedule->kind == SCHEDULE_DAILY || is_weekday;
    }
    if (schedule->months != 0 && (schedule->months >> day.tm_mon & 1) == 0) {
        return false;
    }
    if (schedule->day != 0) {
        return (uint32_t)day.tm_mday == schedule->day ||
               (tomorrow.tm_mday == 1 && (uint32_t)day.tm_mday < schedule->day);
    }
    return is_weekday &&
           (schedule->week == LAST_WEEK ? next_week.tm_mon != day.tm_mon
                                        : (uint32_t)(day.tm_mday + 6) / 7 == schedule->week);
}

static void walk_years(const struct spec_schedule *schedule, const char *from) {
    uint64_t last_ms = 0;
    for (time_t i = 0; i < 1500; i++) {
        time_t noon = (time_t)(utc_ms(from) / 1000) + i * 86400;
        struct tm local;
        if (!fits(schedule, noon)) {
            continue;
        }
        (void)gmtime_r(&noon, &local);
        local.tm_hour = (int)schedule->minute / 60;
        local.tm_min = (int)schedule->minute % 60;
        local.tm_isdst = -1;
        uint64_t slot_ms = (uint64_t)mktime(&local) * 1000;
        assert_int_equal(schedule_last_ms(schedule, slot_ms), slot_ms);
        if (last_ms != 0) {
            assert_int_equal(schedule_next_ms(schedule, last_ms), slot_ms);
            assert_int_equal(schedule_last_ms(schedule, slot_ms - 1), last_ms);
        }
        last_ms = slot_ms;
    }
    assert_int_not_equal(last_ms, 0);
}

TEST(test_years_of_slots) {
    static const struct spec_schedule schedules[] = {
        {.kind = SCHEDULE_DAILY, .minute = 5},
        {.kind = SCHEDULE_WEEKLY, .minute = 1439},
        {.kind = SCHEDULE_WEEKLY, .minute = 10, .weekdays = 0x3e},
        {.kind = SCHEDULE_MONTHLY, .minute = 600, .weekday = 5, .week = LAST_WEEK},
        {.kind = SCHEDULE_MONTHLY, .minute = 600, .day = 30},
        {.kind = SCHEDULE_MONTHLY, .minute = 600, .weekday = 2, .week = 2, .months = QUARTERS},
        {.kind = SCHEDULE_MONTHLY, .weekday = 0, .week = 1, .months = 1},
        {.kind = SCHEDULE_MONTHLY, .minute = 1439, .day = 31, .months = 1u << 11},
    };
    for (size_t z = 0; z < ARRAY_LENGTH(zones); z++) {
        assert_int_equal(setenv("TZ", zones[z].rule, 1), 0);
        tzset();
        for (size_t i = 0; i < ARRAY_LENGTH(schedules); i++) {
            struct spec_schedule schedule = schedules[i];
            schedule.zone = zones[z].zone;
            assert_true(schedule_is_valid(&schedule));
            walk_years(&schedule, "2026-12-01 12:00");
            walk_years(&schedule, "2098-12-01 12:00"); /* 2100 is no leap year */
        }
    }
}

TEST(test_a_time_that_is_skipped_or_comes_twice) {
    struct spec_schedule daily = {.kind = SCHEDULE_DAILY, .minute = 150, .zone = zones[3].zone};
    assert_int_equal(schedule_next_ms(&daily, utc_ms("2027-03-14 00:00")),
                     utc_ms("2027-03-14 07:30"));
    daily.minute = 90;
    assert_int_equal(schedule_next_ms(&daily, utc_ms("2027-11-07 00:00")),
                     utc_ms("2027-11-07 05:30"));
    assert_int_equal(schedule_next_ms(&daily, utc_ms("2027-11-07 05:30")),
                     utc_ms("2027-11-08 06:30"));
    assert_int_equal(schedule_next_ms(&(struct spec_schedule){0}, DAY_MS), TIME_MAX_MS);
}

TEST(test_what_is_no_schedule) {
    const struct spec_schedule good = {.kind = SCHEDULE_MONTHLY, .day = 1, .zone = zones[3].zone};
#define BREAKS(change)                                                                             \
    do {                                                                                           \
        struct spec_schedule at = good;                                                            \
        change;                                                                                    \
        assert_false(schedule_is_valid(&at));                                                      \
    } while (0)
    BREAKS(at.day = 32);
    BREAKS(at.week = 1);
    BREAKS(at.weekdays = 1);
    BREAKS(at.months = ALL_MONTHS + 1);
    BREAKS(at.zone.name[0] = '\0');
    BREAKS(at.zone.standard_minutes = AT(24));
    BREAKS(at.zone.summer_minutes = AT(-24));
    BREAKS((at.zone.to_summer.month = 0, at.zone.standard_minutes = 0));
    BREAKS(at.zone.to_summer.month = 13);
    BREAKS(at.zone.to_summer.week = 0);
    BREAKS(at.zone.to_standard.weekday = 7);
    BREAKS(at.zone.to_standard.minute = ZONE_MINUTES_MAX + 1);
}

TEST(test_a_backup_has_either_a_period_or_a_time_of_day) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    struct spec_backup *backup = &service->backups[0];
    service->backup_count = 1;
    *backup = (struct spec_backup){.name = "db", .bucket = "safe", .every_ms = DAY_MS};
    assert_null(spec_broken_rule(spec));
    backup->schedule.kind = SCHEDULE_DAILY;
    assert_non_null(spec_broken_rule(spec));
    backup->every_ms = 0;
    assert_null(spec_broken_rule(spec));
    backup->schedule.weekdays = 3;
    assert_non_null(spec_broken_rule(spec));
    backup->schedule = (struct spec_schedule){.kind = SCHEDULE_EVERY, .every_ms = DAY_MS};
    assert_non_null(spec_broken_rule(spec));
    free(spec);
}

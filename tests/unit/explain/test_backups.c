/* When a watched backup is late, small or unread, and what people are told. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/backups.h"
#include "explain/concerns.h"
#include "readings/backup_times.h"
#include "shown.h"
#include "config/schedule_text.h"
#include "config/time_zone.h"

#define MINUTE UINT64_C(60000)
#define MIB (UINT64_C(1) << 20)

static struct backup_facts listed;

static struct facts look(void) {
    struct spec_service *service = &group.state->spec.services[0];
    struct facts facts;
    service->backup_count = 1;
    service->backups[0] = (struct spec_backup){.every_ms = 60 * MINUTE,
                                               .grace_ms = 30 * MINUTE,
                                               .min_size_percent = 50,
                                               .name = "db",
                                               .bucket = "safe",
                                               .prefix = "db/"};
    group.input.term_start_ms = 1;
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_backup(&facts, listed);
    return facts;
}

static void list(uint64_t age_ms, uint64_t size_bytes) {
    listed = (struct backup_facts){.read_ms = group.now_ms,
                                   .count = 9,
                                   .age_ms = age_ms,
                                   .size_bytes = size_bytes,
                                   .usual_size_bytes = 100 * MIB,
                                   .key = "db/9.gz"};
}

static void keep_concern(void *context, const struct concern *concern) {
    *(struct concern *)context = *concern;
}

/* The text of the alarm's concern; "": it doesn't hold. */
static const char *page(enum alarm alarm) {
    static struct concern concern;
    struct facts facts = look();
    concern.text[0] = '\0';
    concerns_of_alarms(&facts, ALARM_BIT(alarm), keep_concern, &concern);
    return concern.text;
}

static bool can_tell(enum alarm alarm) {
    struct facts facts = look();
    return concerns_can_tell(&facts, alarm, 0);
}

TEST(test_late_is_older_than_every_and_grace_at_the_listing, SHOWN) {
    list(90 * MINUTE, 100 * MIB);
    group.now_ms += MINUTE;
    assert_string_equal(page(ALARM_BACKUP_LATE), "");
    list(91 * MINUTE, 100 * MIB);
    assert_text_equal(page(ALARM_BACKUP_LATE), golden(1));
    list(151 * MINUTE, 100 * MIB); /* two are missing */
    assert_true(text_ends_with(page(ALARM_BACKUP_LATE), "; one is due every 1h"));
    listed.count = 0;
    assert_string_equal(page(ALARM_BACKUP_LATE), "backup db: there is no backup in s3://safe/db/");
    assert_string_equal(page(ALARM_BACKUP_SMALL), "");
}

TEST(test_small_is_under_min_size_or_empty, SHOWN) {
    list(0, 50 * MIB);
    assert_string_equal(page(ALARM_BACKUP_SMALL), "");
    list(0, 50 * MIB - 1);
    assert_non_null(strstr(page(ALARM_BACKUP_SMALL),
                           "has 49.9 MiB (s3://safe/db/9.gz); the usual size is 100.0 MiB"));
    listed.size_bytes = listed.usual_size_bytes = 0;
    assert_non_null(strstr(page(ALARM_BACKUP_SMALL), "has 0 B"));
}

TEST(test_without_a_listing_no_page_ends, SHOWN) {
    listed = (struct backup_facts){.key = ""};
    assert_false(can_tell(ALARM_BACKUP_LATE) || can_tell(ALARM_BACKUP_UNREAD));
    listed.trouble = marked_format("timed out");
    assert_false(can_tell(ALARM_BACKUP_LATE) || can_tell(ALARM_BACKUP_SMALL));
    assert_true(can_tell(ALARM_BACKUP_UNREAD));
    assert_string_equal(page(ALARM_BACKUP_LATE), "");
    assert_string_equal(page(ALARM_BACKUP_UNREAD), "backup db: can't list s3://safe: timed out");
    list(0, MIB);
    assert_true(can_tell(ALARM_BACKUP_LATE));
}

static uint64_t utc_ms(const char *text) {
    struct tm time = {0};
    assert_non_null(strptime(text, "%Y-%m-%d %H:%M", &time));
    return (uint64_t)timegm(&time) * 1000;
}

/* 2027-03-12 is a Friday, and New York's summer time begins on the Sunday after it. */
TEST(test_a_schedule_says_when_a_backup_is_late) {
    static const char *const rows[][2] = {
        /* made, and the last minute at which that is enough */
        {"2027-03-09 08:20", "2027-03-10 10:00"}, {"2027-03-09 06:30", "2027-03-10 10:00"},
        {"2027-03-09 05:30", "2027-03-09 10:00"}, {"2027-03-09 23:00", "2027-03-10 10:00"},
        {"2027-03-12 08:20", "2027-03-15 09:00"}, {"2027-03-13 12:00", "2027-03-15 09:00"},
    };
    struct spec_backup spec = {.grace_ms = 120 * MINUTE};
    assert_true(schedule_parse("mon-fri 03:00", &spec.schedule));
    spec.schedule.zone = (struct spec_time_zone){.name = "America/New_York"};
    assert_true(time_zone_parse_rule("EST5EDT,M3.2.0,M11.1.0", &spec.schedule.zone));
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_false(backup_is_overdue(&spec, utc_ms(rows[i][0]), utc_ms(rows[i][1])));
        assert_true(backup_is_overdue(&spec, utc_ms(rows[i][0]), utc_ms(rows[i][1]) + MINUTE));
    }
}

/* Berlin skips 02:30 on 2027-03-28, and has it twice on 2027-10-31. A job may run at either time,
 * or by a clock without summer time. */
TEST(test_a_change_of_the_clocks_makes_no_backup_late) {
    static const char *const rows[][2] = {
        {"2027-03-27 01:30", "2027-03-28 01:30"}, {"2027-03-28 00:30", "2027-03-29 00:30"},
        {"2027-03-28 01:30", "2027-03-29 00:30"}, {"2027-10-30 00:30", "2027-10-31 00:30"},
        {"2027-10-31 00:30", "2027-11-01 01:30"}, {"2027-10-31 01:30", "2027-11-01 01:30"},
        {"2027-11-01 00:30", "2027-11-06 01:30"},
    };
    struct spec_backup spec = {0};
    assert_true(schedule_parse("sat-mon 02:30", &spec.schedule));
    spec.schedule.zone = (struct spec_time_zone){.name = "Europe/Berlin"};
    assert_true(time_zone_parse_rule("CET-1CEST,M3.5.0,M10.5.0/3", &spec.schedule.zone));
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_false(backup_is_overdue(&spec, utc_ms(rows[i][0]), utc_ms(rows[i][1])));
        assert_true(backup_is_overdue(&spec, utc_ms(rows[i][0]), utc_ms(rows[i][1]) + MINUTE));
    }
}

TEST(test_the_alarms_name_the_schedule_and_the_least_size, SHOWN) {
    struct facts facts = look();
    struct spec_backup *spec = &group.state->spec.services[0].backups[0];
    struct backup_verdict verdict;
    char text[BACKUP_TEXT_SIZE];
    spec->every_ms = spec->min_size_percent = 0;
    spec->min_size_bytes = MIB;
    assert_true(schedule_parse("mon-fri 03:00", &spec->schedule));
    list(48 * 60 * MINUTE, MIB);
    listed.made_wall_ms = utc_ms("2027-03-12 03:10");
    scene_read_backup(&facts, listed);
    backup_judge(&facts, 0, 0, &verdict);
    assert_false(verdict.is_late || verdict.is_small);
    listed.made_wall_ms = utc_ms("2027-03-10 03:10");
    listed.size_bytes--;
    scene_read_backup(&facts, listed);
    backup_judge(&facts, 0, 0, &verdict);
    assert_true(verdict.is_late && verdict.is_small);
    assert_non_null(
        strstr(backup_describe(&verdict, ALARM_BACKUP_LATE, text), "is due at mon-fri 03:00"));
    assert_non_null(
        strstr(backup_describe(&verdict, ALARM_BACKUP_SMALL, text), "`min_size` is 1.0 MiB"));
}

TEST(test_of_all_doubts_only_emptied_backups_page, SHOWN) {
    static const char *const words[] = {[BACKUP_SHRUNK] = "write `min_size` in bytes",
                                        [BACKUP_EMPTIED] = "backups had 8.0 MiB until",
                                        [BACKUP_HIDDEN] = "write `suffix: .tar`",
                                        [BACKUP_STREAM] = "write a shorter `every`"};
    for (enum backup_doubt doubt = BACKUP_SHRUNK; doubt <= BACKUP_STREAM; doubt++) {
        struct facts facts = look();
        struct backup_verdict verdict;
        list(0, 20);
        listed.usual_size_bytes = 20;
        listed.doubt = doubt;
        listed.larger_size_bytes = 8 * MIB;
        (void)TEXT_COPY(listed.selector, "suffix: .tar");
        scene_read_backup(&facts, listed);
        backup_judge(&facts, 0, 0, &verdict);
        json_t *warning = backup_warning(&verdict);
        assert_non_null(strstr(json_string_value(warning), words[doubt]));
        json_decref(warning);
        assert_int_equal(strstr(page(ALARM_BACKUP_SMALL), "the usual size is 8.0 MiB") != NULL,
                         doubt == BACKUP_EMPTIED);
        assert_int_equal(verdict.is_small, doubt == BACKUP_EMPTIED);
    }
}

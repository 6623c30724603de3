/* What the history of a listing says about its newest object. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "test.h"
#include "base/text.h"
#include "backup_history.h"

#define MINUTE UINT64_C(60000)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define MIB (UINT64_C(1) << 20)
#define NOW UINT64_C(1800000000000)

static struct spec_backup backup;
static struct s3_listing listing;
static struct backup_facts found;

static void begin(uint64_t every_ms) {
    backup = (struct spec_backup){.bucket = "safe",
                                  .prefix = "db/",
                                  .every_ms = every_ms,
                                  .grace_ms = every_ms / 2,
                                  .min_size_percent = 50};
    memset(&listing, 0, sizeof listing);
    listing.slot_ms = backup_history_slot_ms(&backup);
}

static void put(const char *key, uint64_t age_ms, uint64_t size_bytes) {
    char page[512], made[32];
    struct tm time;
    (void)gmtime_r(&(time_t){(time_t)((NOW - age_ms) / 1000)}, &time);
    (void)strftime(made, sizeof made, "%Y-%m-%dT%H:%M:%S.000Z", &time);
    (void)snprintf(page, sizeof page,
                   "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>db/%s</Key>"
                   "<LastModified>%s</LastModified><Size>%" PRIu64 "</Size></Contents>"
                   "</ListBucketResult>",
                   key, made, size_bytes);
    assert_int_equal(s3_listing_add_page(&listing, "", page, strlen(page), NULL), ERROR_OK);
}

/* Adds `count` objects from the age age_ms backwards. A * in the name stands for their time. */
static void series(const char *name, uint64_t age_ms, uint64_t pace_ms, uint32_t count,
                   uint64_t size_bytes) {
    for (uint32_t i = 0; i < count; i++, age_ms += pace_ms) {
        char key[128];
        size_t star = strcspn(name, "*");
        (void)snprintf(key, sizeof key, "%.*s%" PRIu64 "%s", (int)star, name, (NOW - age_ms) / 1000,
                       name + star + 1);
        put(key, age_ms, size_bytes);
    }
}

static enum backup_doubt doubt(void) {
    backup_history_read(&backup, &listing, NOW, &found);
    return found.doubt;
}

TEST(test_no_number_of_empty_backups_becomes_usual) {
    static const uint32_t counts[] = {2, 6, 11, 5000};
    for (size_t i = 0; i < ARRAY_LENGTH(counts); i++) {
        begin(HOUR);
        series("*.gz", 0, HOUR, counts[i], 20);
        series("*.gz", counts[i] * HOUR, HOUR, 40, 8 * MIB);
        assert_int_equal(doubt(), BACKUP_EMPTIED);
        assert_int_equal(found.larger_size_bytes, 8 * MIB);
        assert_int_equal(found.larger_age_ms, counts[i] * HOUR);
    }
    put("again.gz", 0, 7 * MIB);
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
}

TEST(test_smaller_backups_are_doubted_until_the_spec_accepts_them) {
    begin(HOUR);
    series("*.gz", 0, HOUR, 300, 3 * MIB);
    series("*.gz", 300 * HOUR, HOUR, 40, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_SHRUNK);
    backup.min_size_percent = 30;
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
    backup.min_size_percent = 0;
    backup.min_size_bytes = 2 * MIB;
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
}

/* BACKUP_EMPTIED pages, and each of these histories may be healthy. */
TEST(test_small_backups_that_may_be_right_only_warn) {
    begin(DAY); /* a database that was purged long ago */
    series("*.gz", 0, DAY, 200, 30000);
    series("*.gz", 200 * DAY, DAY, 40, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_SHRUNK);

    begin(DAY); /* increments of files that rarely change */
    series("*.tar.gz", 0, DAY, 90, 45);
    series("*.tar.gz", 12 * DAY + HOUR, 5 * DAY, 10, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_SHRUNK);
}

TEST(test_an_empty_tar_archive_is_empty) {
    begin(DAY);
    series("*.tar", 0, DAY, 20, 10240);
    series("*.tar", 20 * DAY, DAY, 20, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_EMPTIED);
}

TEST(test_a_lone_full_backup_may_be_a_weekly_one) {
    for (uint32_t days = 1; days < 14; days++) {
        begin(DAY);
        series("*.incr", 0, DAY, days, MIB);
        series("*.full", days * DAY, DAY, 1, 900 * MIB);
        assert_int_equal(doubt(), days <= 10 ? BACKUP_NO_DOUBT : BACKUP_HIDDEN);
    }
}

TEST(test_the_last_good_backup_before_it_expires) {
    begin(HOUR);
    series("*.gz", 0, HOUR, 47, 20);
    series("*.gz", 47 * HOUR, HOUR, 1, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_SHRUNK);
}

TEST(test_names_that_differ_by_more_than_a_number_are_still_alike) {
    static const char *const keys[] = {"Sun.gz", "Sat.gz", "Fri.gz", "Thu.gz",
                                       "Wed.gz", "Tue.gz", "Mon.gz"};
    begin(DAY);
    for (size_t i = 0; i < ARRAY_LENGTH(keys); i++) {
        put(keys[i], i * DAY, i < 5 ? 20 : 8 * MIB);
    }
    assert_int_equal(doubt(), BACKUP_EMPTIED);
}

TEST(test_small_files_hide_no_old_backup) {
    static const char *const rows[][3] = {
        {"day-*/rs0/orders.s2", "pitr/rs0/*.oplog.s2", "suffix: /orders.s2"},
        {"base/*/part.tar.lz4", "wal/*.lz4", "suffix: .tar.lz4"},
        {"*-full.gz", "*-incr.gz", "suffix: -full.gz"},
        {"full/*.gz", "wal/*.gz", "s3: safe/db/full/"},
        {"shop-full-*.gz", "shop-log-*.gz", "s3: safe/db/shop-full-"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        begin(DAY);
        series(rows[i][1], MINUTE, 10 * MINUTE, 300, 2 * MIB);
        series("*.json", 0, DAY, 30, 3400);
        series(rows[i][0], 14 * DAY, DAY, 10, 900 * MIB);
        assert_int_equal(doubt(), BACKUP_HIDDEN);
        assert_int_equal(found.larger_age_ms, 14 * DAY);
        assert_string_equal(found.selector, rows[i][2]);
    }
}

TEST(test_the_only_full_backup_among_hourly_logs) {
    begin(DAY);
    series("*.wal", 0, HOUR, 200, MIB);
    series("*.tar", 3 * DAY, DAY, 1, 900 * MIB);
    assert_int_equal(doubt(), BACKUP_HIDDEN);
    backup.grace_ms = 3 * DAY;
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
}

TEST(test_a_stream_is_doubted_before_it_hides_anything) {
    begin(DAY);
    series("*.wal", 0, 10 * MINUTE, 300, 2 * MIB);
    assert_int_equal(doubt(), BACKUP_STREAM);
    assert_string_equal(found.selector, "");
    series("*.tar", 3 * HOUR, DAY, 7, 900 * MIB);
    assert_int_equal(doubt(), BACKUP_STREAM);
    assert_string_equal(found.selector, "suffix: .tar");
}

TEST(test_weekly_full_backups_are_judged_by_their_own_pace) {
    for (uint64_t days = 1; days < 14; days++) {
        begin(DAY);
        series("*.incr", 0, DAY, 60, MIB);
        series("*.full", days * DAY, 7 * DAY, 4, 900 * MIB);
        assert_int_equal(doubt(), days <= 10 ? BACKUP_NO_DOUBT : BACKUP_HIDDEN);
    }
}

TEST(test_healthy_histories_get_no_doubt) {
    begin(DAY);
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
    /* More backups than are due, and an old dump that somebody made by hand. */
    series("*.gz", 0, HOUR, 500, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
    begin(DAY);
    series("*.gz", 0, DAY, 90, 8 * MIB);
    put("before-the-upgrade.sql", 30 * DAY, 90 * MIB);
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);

    begin(DAY); /* three large days after an import */
    series("*.gz", 0, DAY, 20, 8 * MIB);
    series("*.gz", 20 * DAY, DAY, 3, 30 * MIB);
    series("*.gz", 23 * DAY, DAY, 20, 8 * MIB);
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);

    begin(DAY); /* data that shrinks slowly, to a thousandth */
    for (uint64_t day = 0, size = MIB; day < 150; day++, size += size / 20) {
        series("*.gz", day * DAY, DAY, 1, size);
    }
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);

    begin(DAY); /* backups of many objects, whose small ones come last */
    for (uint64_t day = 0; day < 5; day++) {
        series("*.part", day * DAY, MINUTE, 20, 200);
        series("*.part", day * DAY + HOUR, MINUTE, 180, 100 * MIB);
    }
    assert_int_equal(doubt(), BACKUP_NO_DOUBT);
}

/* When a watched backup is late, small or unread, and what people are told. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/backups.h"
#include "explain/concerns.h"
#include "shown.h"

#define MINUTE UINT64_C(60000)
#define MIB (UINT64_C(1) << 20)

static struct backup_facts listed;

static void tell_backup(const void *context, uint32_t service, uint32_t backup,
                        struct backup_facts *ret) {
    (void)context, (void)service, (void)backup;
    *ret = listed;
}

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
    facts.backup = tell_backup;
    return facts;
}

static void list(uint64_t age_ms, uint64_t size_bytes) {
    listed = (struct backup_facts){.read_ms = group.now_ms,
                                   .count = 9,
                                   .age_ms = age_ms,
                                   .size_bytes = size_bytes,
                                   .usual_size_bytes = 100 * MIB,
                                   .key = "db/9.gz",
                                   .trouble = ""};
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
    assert_string_equal(page(ALARM_BACKUP_LATE), "backup db: the newest is 91m old and has 100.0 "
                                                 "MiB (s3://safe/db/9.gz); one is due every 1h");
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
    listed = (struct backup_facts){.key = "", .trouble = ""};
    assert_false(can_tell(ALARM_BACKUP_LATE) || can_tell(ALARM_BACKUP_UNREAD));
    listed.trouble = "timed out";
    assert_false(can_tell(ALARM_BACKUP_LATE) || can_tell(ALARM_BACKUP_SMALL));
    assert_true(can_tell(ALARM_BACKUP_UNREAD));
    assert_string_equal(page(ALARM_BACKUP_LATE), "");
    assert_string_equal(page(ALARM_BACKUP_UNREAD), "backup db: can't list s3://safe: timed out");
    list(0, MIB);
    assert_true(can_tell(ALARM_BACKUP_LATE));
}

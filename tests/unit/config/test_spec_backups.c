/* `backups` of a service. */
#include "spec_scene.h"

#define WHEN "region: us-east-1, every: 1h"

static enum error_code parse_backups(const char *backups) {
    char text[2048];
    (void)snprintf(
        text, sizeof text,
        "version: 1\nregions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}\n"
        "services:\n  shop:\n    home: us-east-1\n"
        "    checks: {api: {url: 'https://$region/'}}\n    backups: %s\n",
        backups);
    return parse(text);
}

TEST(test_defaults_and_values) {
    assert_int_equal(parse_backups("{db: {s3: my-backups/a/b, " WHEN
                                   "}, files: {s3: 's3://x.y.z', " WHEN
                                   ", grace: 5m, min_size: 80%, suffix: .gz, external_id: xy, "
                                   "role: 'arn:aws:iam::111122223333:role/r'}}"),
                     ERROR_OK);
    const struct spec_backup *db = &spec->services[0].backups[0], *files = db + 1;
    assert_int_equal(spec->services[0].backup_count, 2);
    assert_string_equal(db->bucket, "my-backups");
    assert_string_equal(db->prefix, "a/b");
    assert_int_equal(db->grace_ms, 1800000);
    assert_int_equal(db->min_size_percent, 50);
    assert_string_equal(files->bucket, "x.y.z");
    assert_string_equal(files->prefix, "");
    assert_string_equal(files->suffix, ".gz");
    assert_string_equal(files->role, "arn:aws:iam::111122223333:role/r");
    assert_string_equal(files->external_id, "xy");
    assert_int_equal(files->grace_ms, 300000);
    assert_int_equal(files->min_size_percent, 80);
}

/* Released versions accept a percentage that is left empty, but not an empty text. */
TEST(test_an_empty_percentage_keeps_its_default) {
    assert_int_equal(parse_backups("{db: {s3: bucket, " WHEN ", min_size: }}"), ERROR_OK);
    assert_int_equal(spec->services[0].backups[0].min_size_percent, 50);
    assert_int_equal(parse_backups("{db: {s3: bucket, " WHEN ", min_size: ''}}"), ERROR_INVALID);
    assert_string_equal(findings.items[0].message, "min_size has no value");
}

TEST(test_sizes_in_bytes) {
    static const struct {
        const char *text;
        uint64_t bytes;
    } rows[] = {{"1B", 1},
                {"500kB", 500000},
                {"1MB", 1000000},
                {"1MiB", 1048576},
                {"1.5 GiB", 1610612736},
                {"2.25gb", 2250000000},
                {"64TiB", BACKUP_MIN_SIZE_MAX}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[128];
        (void)snprintf(text, sizeof text, "{db: {s3: bucket, " WHEN ", min_size: %s}}",
                       rows[i].text);
        assert_int_equal(parse_backups(text), ERROR_OK);
        assert_int_equal(spec->services[0].backups[0].min_size_bytes, rows[i].bytes);
        assert_int_equal(spec->services[0].backups[0].min_size_percent, 0);
        assert_string_equal(spec_beyond_level(spec, 3), "a backup's `min_size` in bytes");
    }
}

TEST(test_a_schedule_instead_of_every) {
    assert_int_equal(parse_backups("{db: {s3: bucket, region: us-east-1, at: mon-fri 03:00, "
                                   "time_zone: Europe/Berlin}}"),
                     ERROR_OK);
    struct spec_backup *db = &spec->services[0].backups[0];
    assert_int_equal(db->schedule.weekdays, 0x3e);
    assert_string_equal(db->schedule.zone.name, "Europe/Berlin");
    assert_int_equal(db->grace_ms, 12 * 3600000);
    assert_null(spec_broken_rule(spec));
    assert_int_equal(parse_backups("{db: {s3: bucket, region: us-east-1, at: '03:00'}}"), ERROR_OK);
    assert_string_equal(spec_beyond_level(spec, 3), "`at` of a backup");
    assert_null(spec_beyond_level(spec, 4));
}

TEST(test_mistakes_are_named) {
    static const char *const rows[][2] = {
        {"{db: {" WHEN "}}", "s3"},
        {"{db: {s3: 'https://b.s3.amazonaws.com/', " WHEN "}}", "a bucket's name"},
        {"{db: {s3: /var/backups, " WHEN "}}", "a bucket's name"},
        {"{db: {s3: my_backups/, " WHEN "}}", "a bucket's name"},
        {"{db: {s3: bucket/$region/, " WHEN "}}", "s3"},
        {"{db: {s3: bucket/*.gz, " WHEN "}}", "suffix: .tar.gz"},
        {"{db: {s3: bucket, region: east, every: 1h}}", "no region of AWS"},
        {"{db: {s3: bucket, region: us-east-1, every: 1s}}", "every"},
        {"{db: {s3: bucket, " WHEN ", min_size: 101%}}", "0% to 100%"},
        {"{db: {s3: bucket, " WHEN ", min_size: 1000}}", "is no size"},
        {"{db: {s3: bucket, " WHEN ", min_size: 1M}}", "is no size"},
        {"{db: {s3: bucket, " WHEN ", min_size: 0B}}", "is no size"},
        {"{db: {s3: bucket, " WHEN ", min_size: 1.MB}}", "is no size"},
        {"{db: {s3: bucket, " WHEN ", min_size: 64.1TiB}}", "is no size"},
        {"{db: {s3: bucket, " WHEN ", min_size: 16777217TiB}}", "is no size"},
        {"{db: {s3: bucket, " WHEN ", min_size: [1MB]}}", "a single value"},
        {"{db: {s3: bucket, region: us-east-1}}", "needs 'every' or 'at'"},
        {"{db: {s3: bucket, region: us-east-1, every: null}}", "needs 'every' or 'at'"},
        {"{db: {s3: bucket, region: us-east-1, at: weekdays}}", "mon-fri 03:00"},
        {"{db: {s3: bucket, " WHEN ", at: '03:00'}}", "either every or at"},
        {"{db: {s3: bucket, " WHEN ", time_zone: UTC}}", "time_zone needs `at`"},
        {"{DB: {s3: bucket, " WHEN "}}", "not a backup's name"},
        {"{a: {}, b: {}, c: {}, d: {}, e: {}, f: {}, g: {}, h: {}, i: {}}", "more than 8"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        bool is_found = false;
        (void)parse_backups(rows[i][0]);
        for (uint32_t f = 0; f < findings.count; f++) {
            is_found = is_found || strstr(findings.items[f].message, rows[i][1]) != NULL;
        }
        if (!is_found) {
            print_findings();
            fail_msg("%s", rows[i][0]);
        }
    }
}

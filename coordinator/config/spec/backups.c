/* Reads a service's key `backups`, which says where in S3 the backups of the service's data are
 * stored and how often a new one is due (docs/topics/runbooks.md#watching-backups). */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config/control.h"
#include "section.h"

#define EVERY_MIN_MS (UINT64_C(60) * 1000)
#define EVERY_MAX_MS (UINT64_C(366) * 24 * 3600 * 1000)
#define AT_GRACE_MS (UINT64_C(12) * 3600 * 1000)
#define BUCKET_MIN 3 /* S3 user guide, "Bucket naming rules" */

#define AT(member) VALUE_AT(struct spec_backup, member)

static const struct value_row backup_rows[] = {
    {"s3", VALUE_OTHER, .required = true,
     .doc = "`BUCKET/PREFIX`: each object whose key begins with the prefix is one backup"},
    {"region", VALUE_NAME, AT(region), .required = true, .doc = "the bucket's AWS region"},
    {"every", VALUE_DURATION, AT(every_ms), .low = EVERY_MIN_MS, .high = EVERY_MAX_MS,
     .doc = "how often a new backup is due"},
    {"at", VALUE_OTHER, .doc = "instead of `every`: when one is due, such as `mon-fri 03:00`"},
    {"time_zone", VALUE_OTHER, .doc = "of `at`; default: UTC"},
    {"grace", VALUE_DURATION, AT(grace_ms), .low = 1000, .high = EVERY_MAX_MS,
     .doc = "how much later a backup may come; default: half of `every`, or 12h"},
    {"min_size", VALUE_OTHER, .standard = "50%", .pattern = "^[0-9]+(%|([.][0-9]+)? *[A-Za-z]+)$",
     .doc = "the minimum size of the newest backup: bytes, such as `1MiB` or `1.5GB`, or a share "
            "of the median of the 9 before it"},
    {"suffix", VALUE_TEXT, AT(suffix),
     .doc = "only keys with this suffix count, such as `.tar.gz`"},
    AWS_ROLE_ROWS,
};
const struct value_table spec_backup_keys = {backup_rows, ARRAY_LENGTH(backup_rows), "a backup"};

/* Reads the key `s3`, which is BUCKET/PREFIX or, as in the AWS CLI, s3://BUCKET/PREFIX. */
static void read_place(const struct service_reader *s, const struct yaml_node *node,
                       struct spec_backup *backup) {
    const char *text = reader_plain_text(s, node, "s3");
    if (text == NULL) {
        return;
    }
    text += text_starts_with(text, "s3://") ? strlen("s3://") : 0;
    size_t length = strcspn(text, "/");
    (void)snprintf(backup->bucket, sizeof backup->bucket, "%.*s", (int)length, text);
    if (length < BUCKET_MIN || length >= NAME_SIZE || strchr(backup->bucket, '_') != NULL ||
        !text_is_name(backup->bucket, NAME_SIZE - 1)) {
        find_error(s->findings, node,
                   "s3: '%.70s' doesn't begin with a bucket's name: 3 to 63 small letters, digits, "
                   "dots and hyphens, as in my-backups/mongo/",
                   text);
    } else if (!TEXT_COPY(backup->prefix, text + length + (text[length] == '/')) ||
               !text_is_line(backup->prefix)) {
        find_error(s->findings, node, "s3: the prefix must be one line of at most %d bytes",
                   URL_SIZE - 1);
    } else if (strchr(backup->prefix, '*') != NULL || strchr(backup->suffix, '*') != NULL) {
        find_warning(s->findings, node,
                     "s3: S3 takes * for a letter of the key; end the prefix before the *, and "
                     "write the end of the keys as in `suffix: .tar.gz`");
    }
}

/* Returns how many bytes a unit such as "MB" or "MiB" stands for, or 0 if the text is no unit. */
static uint64_t unit_bytes(const char *text) {
    static const char *const decimal[] = {"B", "kB", "MB", "GB", "TB"};
    static const char *const binary[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    uint64_t bytes = 1;
    for (size_t i = 0; i < ARRAY_LENGTH(decimal); i++, bytes *= 1000) {
        if (strcasecmp(text, decimal[i]) == 0) {
            return bytes;
        }
        if (strcasecmp(text, binary[i]) == 0) {
            return UINT64_C(1) << (10 * i);
        }
    }
    return 0;
}

/* Parses a size such as "1MiB" or "1.5 GB", with at most three decimals. */
static bool parse_size(const char *text, uint64_t *ret_bytes) {
    char digits[16] = "";
    uint64_t whole = 0, fraction = 0, divisor = 1;
    size_t length = strspn(text, DIGITS);
    if (length >= sizeof digits ||
        !text_to_u64(memcpy(digits, text, length), 0, BACKUP_MIN_SIZE_MAX, &whole)) {
        return false;
    }
    text += length;
    if (text[0] == '.' && strspn(text + 1, DIGITS) > 0) {
        for (text++; *text >= '0' && *text <= '9' && divisor < 1000; text++) {
            fraction = fraction * 10 + (uint64_t)(*text - '0');
            divisor *= 10;
        }
    }
    uint64_t unit = unit_bytes(text + strspn(text, " "));
    if (unit == 0 || whole > BACKUP_MIN_SIZE_MAX / unit) {
        return false;
    }
    uint64_t bytes = whole * unit + fraction * unit / divisor;
    if (bytes == 0 || bytes > BACKUP_MIN_SIZE_MAX) {
        return false;
    }
    *ret_bytes = bytes;
    return true;
}

static void read_min_size(const struct service_reader *s, const struct yaml_node *node,
                          struct spec_backup *backup) {
    static const struct value_row share = {"min_size", VALUE_PERCENT, AT(min_size_percent)};
    backup->min_size_percent = 50;
    /* If the spec has `min_size:` without a value, keep the default. That must not become an error,
     * because released versions of Noctua accept such a spec. */
    const char *text = yaml_is_null(node) ? NULL : reader_text(s, node, "min_size");
    if (text == NULL) {
        return;
    }
    if (strchr(text, '%') != NULL) {
        value_read_text(&share, node, backup, s->findings);
    } else if (parse_size(text, &backup->min_size_bytes)) {
        backup->min_size_percent = 0;
    } else {
        find_error(s->findings, node,
                   "min_size: '%.40s' is no size: write 1B to 64TiB, as in 500kB or 1.5GiB, or a "
                   "share of the usual size, 0%% to 100%%",
                   text);
    }
}

static void read_one(const struct service_reader *s, const struct yaml_node *node) {
    assert(s->service->backup_count < BACKUP_MAX);
    struct spec_backup *backup = &s->service->backups[s->service->backup_count++];
    value_read_name(node, "a backup", backup->name, s->findings);
    if (!value_table_read(&spec_backup_keys, node, node, backup, s->findings)) {
        return;
    }
    read_place(s, yaml_find(node, "s3"), backup);
    if (backup->region[0] != '\0' && !control_is_aws_region(backup->region)) {
        find_error(s->findings, yaml_find(node, "region"),
                   "region: %s is no region of AWS; name the bucket's, as in us-east-1",
                   backup->region);
    }
    if (yaml_find(node, "every") == NULL && yaml_find(node, "at") == NULL) {
        find_error_at_key(s->findings, node,
                          "a backup needs 'every' or 'at': when a new one is due, as in "
                          "`every: 1h` or `at: mon-fri 03:00`");
    }
    read_schedule(s, node, "a backup", &backup->schedule);
    if (backup->grace_ms == 0) {
        backup->grace_ms = backup->every_ms != 0 ? backup->every_ms / 2 : AT_GRACE_MS;
    }
    read_min_size(s, yaml_find(node, "min_size"), backup);
    read_aws_role(s, node, backup->role, backup->external_id);
}

void read_backups(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_null(node) || !reader_expect_mapping(s->findings, node)) {
        return;
    }
    for (const struct yaml_node *one = node->first; one != NULL; one = one->next) {
        if (s->service->backup_count == BACKUP_MAX) {
            find_error_at_key(s->findings, one, "more than %d backups in one service", BACKUP_MAX);
            return;
        }
        read_one(s, one);
    }
}

/* What the pages of an S3 listing say of the newest objects. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "aws/s3_listing.h"

#define PAGE(inside)                                                                               \
    "<ListBucketResult>" inside "<EncodingType>url</EncodingType></ListBucketResult>"
#define LAST "<IsTruncated>false</IsTruncated>"
#define MORE(token)                                                                                \
    "<IsTruncated>true</IsTruncated><NextContinuationToken>" token "</NextContinuationToken>"
#define OBJECT(key, hour, size)                                                                    \
    "<Contents><Key>" key "</Key><LastModified>1970-01-01T" hour                                   \
    ":00:00.000Z</LastModified><Size>" size "</Size></Contents>"

static enum error_code add(struct s3_listing *listing, const char *suffix, const char *page) {
    struct error error;
    return s3_listing_add_page(listing, suffix, page, strlen(page), &error);
}

TEST(test_the_newest_may_be_on_any_page) {
    struct s3_listing listing = {0};
    assert_int_equal(add(&listing, "", PAGE(MORE("t1") OBJECT("a", "02", "20"))), ERROR_OK);
    assert_string_equal(listing.token, "t1");
    assert_int_equal(s3_listing_usual_size_bytes(&listing), 0);
    assert_int_equal(add(&listing, "", PAGE(MORE("t2"))), ERROR_OK);
    assert_int_equal(add(&listing, "", PAGE(MORE("t3") OBJECT("b+%C3%a4%0A%2B", "05", "7"))),
                     ERROR_OK);
    assert_int_equal(add(&listing, "", PAGE(LAST OBJECT("c", "01", "10") OBJECT("d", "03", "900"))),
                     ERROR_OK);
    assert_string_equal(listing.token, "");
    assert_int_equal(listing.count, 4);
    assert_string_equal(listing.key, "b \xc3\xa4 +");
    assert_int_equal(listing.newest[0].modified_wall_ms, 5 * 3600000);
    assert_int_equal(listing.newest[0].size_bytes, 7);
    assert_int_equal(s3_listing_usual_size_bytes(&listing), 20);
}

TEST(test_folders_and_other_suffixes_dont_count) {
    static const char page[] = PAGE(LAST OBJECT("a.gz", "01", "9") OBJECT("a.gz.sha", "02", "1")
                                        OBJECT("b%2F", "03", "0"));
    struct s3_listing all = {0}, archives = {0};
    assert_int_equal(add(&all, "", page), ERROR_OK);
    assert_string_equal(all.key, "a.gz.sha");
    assert_int_equal(add(&archives, ".gz", page), ERROR_OK);
    assert_string_equal(archives.key, "a.gz");
    assert_int_equal(archives.count, 1);
}

TEST(test_the_usual_size_is_that_of_the_nine_before) {
    struct s3_listing listing = {0};
    char page[512];
    for (int i = 0; i < 23; i++) {
        int hour = i * 7 % 23; /* each once, out of order */
        (void)snprintf(page, sizeof page, PAGE(LAST OBJECT("k", "%02d", "%d")), hour, 100 + hour);
        assert_int_equal(add(&listing, "", page), ERROR_OK);
    }
    assert_int_equal(listing.newest[0].size_bytes, 122);
    assert_int_equal(s3_listing_usual_size_bytes(&listing), 117);
}

TEST(test_what_is_no_whole_listing_is_an_error) {
    static const char *const pages[] = {
        "",
        "<html>Sign in</html>",
        "<Error><Code>InternalError</Code></Error>",
        PAGE(""),
        PAGE("<IsTruncated>true</IsTruncated>"),
        PAGE(MORE("")),
        PAGE(MORE("again")),
        PAGE(LAST "<Contents><Key>a</Key></Contents>"),
        PAGE(LAST OBJECT("a", "xx", "1")),
        PAGE(LAST OBJECT("a", "01", "-1")),
        PAGE(LAST OBJECT("a%4", "01", "1")),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(pages); i++) {
        struct s3_listing listing = {.token = "again"};
        if (add(&listing, "", pages[i]) == ERROR_OK) {
            fail_msg("taken: %s", pages[i]);
        }
    }
    struct s3_listing endless = {.page_count = S3_PAGE_MAX - 1};
    assert_int_equal(add(&endless, "", PAGE(MORE("t"))), ERROR_LIMIT);
}

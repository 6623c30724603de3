/* Record sets: names, canonical bytes, the fence. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "records.h"
#include "record.h"

TEST(test_names) {
    static const struct {
        const char *text, *canonical; /* NULL: refused */
    } table[] = {
        {"nocturnal.com", "nocturnal.com."},
        {"Nocturnal.COM.", "nocturnal.com."},
        {"*.nocturnal.com", "\\052.nocturnal.com."},
        {"\\052.nocturnal.com.", "\\052.nocturnal.com."},
        {"_x.a-b.com", "_x.a-b.com."},
        {"a\\b.com", "a\\134b.com."},
        {"a\\400.com", "a\\134400.com."},
        {"a b.com", "a\\040b.com."},
        {"\xc3\xbc.com", "\\303\\274.com."},
        {"", NULL},
        {".", NULL},
        {".com", NULL},
        {"a..com", NULL},
        {"a.com..", NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        char name[ZONE_NAME_SIZE] = "untouched";
        struct error error;
        enum error_code code = zone_name_canonicalize(table[i].text, name, &error);
        assert_int_equal(code, table[i].canonical == NULL ? ERROR_INVALID : ERROR_OK);
        assert_string_equal(name, table[i].canonical == NULL ? "untouched" : table[i].canonical);
    }
    char longest[ZONE_NAME_SIZE + 1], name[ZONE_NAME_SIZE];
    memset(longest, 'a', sizeof longest);
    longest[ZONE_NAME_SIZE - 2] = '\0';
    assert_int_equal(zone_name_canonicalize(longest, name, NULL), ERROR_OK);
    longest[ZONE_NAME_SIZE - 2] = 'a';
    longest[ZONE_NAME_SIZE - 1] = '\0';
    assert_int_equal(zone_name_canonicalize(longest, name, NULL), ERROR_INVALID);
}

TEST(test_same_records_same_bytes) {
    static struct blob a, b;
    records_make_state(SET_A SET_TXT SET_WEIGHTED("us-east-1", "10", "192.0.2.1"), &a);
    records_make_state(
        SET_WEIGHTED("us-east-1", "10", "192.0.2.1")
            SET(VALUES(VALUE("&quot;b &amp; c&quot;") VALUE(
                "&quot;a&quot;")) "<TTL>60</TTL>" NAME_TYPE("txt.nocturnal.com.", "TXT")) SET_A,
        &b);
    assert_int_equal(a.size_bytes, b.size_bytes);
    assert_memory_equal(a.bytes, b.bytes, sizeof a.bytes);
    records_make_state(SET_A SET_TXT SET_WEIGHTED("us-east-1", "11", "192.0.2.1"), &b);
    assert_true(a.size_bytes != b.size_bytes || memcmp(a.bytes, b.bytes, a.size_bytes) != 0);
}

TEST(test_golden_bytes) {
    static struct blob blob;
    static const char all[] = SET(NAME_TYPE(
        "g.nocturnal.com.",
        "A") "<SetIdentifier>x</SetIdentifier><Weight>1</Weight>"
             "<Region>us-east-1</Region><GeoLocation><ContinentCode>EU</"
             "ContinentCode><CountryCode>DE"
             "</CountryCode><SubdivisionCode>BY</SubdivisionCode></GeoLocation><Failover>PRIMARY"
             "</Failover><MultiValueAnswer>true</MultiValueAnswer><TTL>60</TTL>" VALUES(
                 VALUE("1") VALUE("2")) "<HealthCheckId>11111111-2222-3333-4444-555555555555"
                                        "</HealthCheckId>");
    static const char expected[] = "<ResourceRecordSets>";
    records_make_state(all, &blob);
    char text[sizeof all + 64];
    (void)snprintf(text, sizeof text, "%s%s</ResourceRecordSets>", expected, all);
    assert_int_equal(blob.size_bytes, strlen(text));
    assert_memory_equal(blob.bytes, text, blob.size_bytes);
    records_make_state(SET_ALIAS, &blob);
    (void)snprintf(text, sizeof text, "<ResourceRecordSets>%s</ResourceRecordSets>", SET_ALIAS);
    assert_memory_equal(blob.bytes, text, blob.size_bytes);
}

TEST(test_round_trip) {
    static struct blob before, after;
    records_make_state(SET_A SET_ALIAS SET_CNAME SET_TXT SET_FAILOVER("a", "PRIMARY", ""), &before);
    struct zone_records *records;
    struct error error;
    assert_int_equal(zone_records_from_blob(&before, &records, &error), ERROR_OK);
    assert_int_equal(records->count, 5);
    assert_int_equal(zone_records_to_blob(records, &after, &error), ERROR_OK);
    assert_int_equal(before.size_bytes, after.size_bytes);
    assert_memory_equal(before.bytes, after.bytes, sizeof before.bytes);
    zone_records_destroy(records);
}

static void expect_set_refused(const char *set, enum error_code expected) {
    struct xml_document document;
    struct zone_record record;
    struct error error;
    assert_int_equal(xml_parse(set, strlen(set), &document, &error), ERROR_OK);
    assert_int_equal(zone_record_read(&document, xml_root(&document), &record, &error), expected);
    xml_finish(&document);
}

TEST(test_sets_that_cant_be_kept) {
    expect_set_refused(SET(NAME_TYPE("a.", "A") "<TTL>1</TTL>" VALUES(VALUE("1")) "<New>x</New>"),
                       ERROR_UNSUPPORTED);
    expect_set_refused(SET(NAME_TYPE("a.", "A") "<TTL>1</TTL>" VALUES(
                           VALUE("1")) "<TrafficPolicyInstanceId>x</TrafficPolicyInstanceId>"),
                       ERROR_UNSUPPORTED);
    expect_set_refused(
        SET(NAME_TYPE("a.", "A") "<CidrRoutingConfig><CollectionId>x</CollectionId>"
                                 "</CidrRoutingConfig><TTL>1</TTL>" VALUES(VALUE("1"))),
        ERROR_UNSUPPORTED);
    expect_set_refused(SET(NAME_TYPE("a.", "A")), ERROR_UNSUPPORTED);
    expect_set_refused(SET(NAME_TYPE("a.", "A") VALUES("")), ERROR_UNSUPPORTED);
    expect_set_refused(SET(NAME_TYPE("a.", "A") VALUES(VALUE(""))), ERROR_PROTOCOL);
    expect_set_refused(SET(NAME_TYPE("a.", "A") VALUES("<Value>1</Value>")), ERROR_PROTOCOL);
    expect_set_refused(SET("<Type>A</Type>" VALUES(VALUE("1"))), ERROR_PROTOCOL);
    expect_set_refused(SET("<Name>a.</Name>" VALUES(VALUE("1"))), ERROR_PROTOCOL);
    expect_set_refused(SET(NAME_TYPE("a.", "TOOLONGATYPE") VALUES(VALUE("1"))), ERROR_LIMIT);
    expect_set_refused("<Other/>", ERROR_PROTOCOL);
}

TEST(test_value_count_at_limit_and_beyond) {
    for (unsigned extra = 0; extra <= 1; extra++) {
        struct buffer text;
        struct xml_document document;
        struct zone_record record;
        buffer_init(&text, 0);
        buffer_append_text(&text, "<ResourceRecordSet>" NAME_TYPE("a.", "A") "<ResourceRecords>");
        for (unsigned i = 0; i < ZONE_VALUE_COUNT_MAX + extra; i++) {
            buffer_append_format(&text, VALUE("%u"), i);
        }
        buffer_append_text(&text, "</ResourceRecords></ResourceRecordSet>");
        assert_int_equal(xml_parse(text.data, text.size_bytes, &document, NULL), ERROR_OK);
        enum error_code code = zone_record_read(&document, xml_root(&document), &record, NULL);
        assert_int_equal(code, extra == 0 ? ERROR_OK : ERROR_LIMIT);
        if (code == ERROR_OK) {
            zone_record_finish(&record);
        }
        xml_finish(&document);
        buffer_finish(&text);
    }
}

TEST(test_state_that_is_too_large) {
    static struct blob blob = {.size_bytes = 7};
    struct zone_records *records = zone_records_create();
    char value[4001];
    memset(value, 'x', sizeof value - 1);
    value[sizeof value - 1] = '\0';
    struct error error;
    for (uint32_t i = 0; i < 5; i++) {
        struct zone_record *record = &records->items[i];
        (void)snprintf(record->name, sizeof record->name, "r%u.", i);
        (void)TEXT_COPY(record->type, "TXT");
        assert_int_equal(zone_record_set_values(record, value, &error), ERROR_OK);
        records->count++;
    }
    assert_int_equal(zone_records_to_blob(records, &blob, &error), ERROR_LIMIT);
    assert_int_equal(blob.size_bytes, 7);
    zone_records_destroy(records);
}

TEST(test_corrupt_states) {
    static const char *const wrong[] = {
        "", "x", "<a/>", "<ResourceRecordSets>", "<ResourceRecordSets><x/></ResourceRecordSets>",
    };
    static struct blob blob;
    struct zone_records *records = NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        blob.size_bytes = (uint32_t)strlen(wrong[i]);
        memcpy(blob.bytes, wrong[i], blob.size_bytes);
        assert_int_not_equal(zone_records_from_blob(&blob, &records, NULL), ERROR_OK);
        assert_null(records);
    }
    blob.size_bytes = BLOB_SIZE + 1;
    assert_int_equal(zone_records_from_blob(&blob, &records, NULL), ERROR_CORRUPT);
}

TEST(test_more_records_than_the_limit) {
    static struct blob blob;
    struct buffer text;
    struct zone_records *records = NULL;
    buffer_init(&text, 0);
    buffer_append_text(&text, "<ResourceRecordSets>");
    for (int i = 0; i < DRIVER_RECORD_MAX + 1; i++) {
        buffer_append_format(&text, SET(NAME_TYPE("r%d.", "A") VALUES(VALUE("1"))), i);
    }
    buffer_append_text(&text, "</ResourceRecordSets>");
    assert_true(text.size_bytes < sizeof blob.bytes);
    blob.size_bytes = (uint32_t)text.size_bytes;
    memcpy(blob.bytes, text.data, text.size_bytes);
    assert_int_equal(zone_records_from_blob(&blob, &records, NULL), ERROR_LIMIT);
    buffer_finish(&text);
}

static void assert_fence(const char *sets, const char *wanted) {
    static struct blob blob;
    struct zone_records *records = NULL;
    struct zone_records *again = NULL;
    struct error error;
    char fence[DRIVER_FENCE_MAX];
    char form[DRIVER_FENCE_FORM_MAX];
    records_make_state(sets, &blob);
    assert_int_equal(zone_records_from_blob(&blob, &records, &error), ERROR_OK);
    assert_int_equal(zone_fence_read(records, fence, form, &error), ERROR_OK);
    assert_string_equal(fence, wanted);
    assert_true(driver_fence_is_valid(fence));
    /* What is to be deleted is all of it, word for word. */
    assert_int_equal(zone_fence_sets(form, &again, &error), ERROR_OK);
    assert_int_equal(again->count, records->count);
    assert_int_equal(strlen(form), blob.size_bytes);
    assert_memory_equal(form, blob.bytes, blob.size_bytes);
    zone_records_destroy(records);
    zone_records_destroy(again);
}

TEST(test_fence_record) {
    struct zone_record record;
    struct error error;
    assert_int_equal(zone_fence_make(FENCE_NAME, "test/nocturnal/1.2/3", &record, &error),
                     ERROR_OK);
    assert_string_equal(record.name, FENCE_NAME ".");
    assert_string_equal(record.ttl, "60");
    assert_string_equal(zone_record_value(&record, NULL), "\"test/nocturnal/1.2/3\"");
    zone_record_finish(&record);
    assert_int_equal(zone_fence_make(FENCE_NAME, "a b", &record, &error), ERROR_INVALID);
    assert_int_equal(zone_fence_make("", "a", &record, &error), ERROR_INVALID);
}

#define WEIGHTED_TXT(identifier, value)                                                            \
    SET(NAME_TYPE("_noctua-nocturnal.nocturnal.com.", "TXT") "<SetIdentifier>" identifier          \
                                                             "</SetIdentifier><Weight>1</Weight>"  \
                                                             "<TTL>60</TTL>" VALUES(VALUE(value)))

/* However somebody has rewritten it, it says what it said. */
TEST(test_a_fence_in_any_form) {
    static const char *const forms[] = {
        SET_FENCE("60", VALUE("&quot;void(t/s/1.1/0)&quot;")),
        SET_FENCE("300", VALUE("&quot;void(t/s/1.1/0)&quot;")),
        SET_FENCE("60", VALUE("&quot;VOID(T/S/1.1/0)&quot;")),
        SET_FENCE("60", VALUE("&quot;void(t/&quot; &quot;s/1.1/0)&quot;")),
        SET_FENCE("60", VALUE("&quot;void\\050t\\057s/1.1/0\\)&quot;")),
        SET_FENCE("60", VALUE("void(t/s/1.1/0)")),
        SET_FENCE("60", VALUE("&quot;heritage=x&quot;") VALUE("&quot;void(t/s/1.1/0)&quot;")),
        WEIGHTED_TXT("a", "&quot;void(t/s/1.1/0)&quot;"),
        WEIGHTED_TXT("a", "&quot;x&quot;") WEIGHTED_TXT("b", "&quot;void(t/s/1.1/0)&quot;"),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(forms); i++) {
        assert_fence(forms[i], "void(t/s/1.1/0)");
    }
}

/* No group takes these for its own. */
TEST(test_what_is_no_fence) {
    assert_fence(SET_FENCE("60", VALUE("&quot;&quot;")), ":");
    assert_fence(SET_FENCE("60", VALUE("&quot;a b&quot;")), ":a:b");
    assert_fence(SET_FENCE("60", VALUE("&quot;t/s/1.1/0 &quot;")), ":t/s/1.1/0:");
    assert_fence(SET_FENCE("60", VALUE("&quot;t/s/1.1/0&quot;") VALUE("&quot;t/s/1.2/0&quot;")),
                 ":t/s/1.1/0:t/s/1.2/0");
    assert_fence(SET(NAME_TYPE("_noctua-nocturnal.nocturnal.com.",
                               "CNAME") "<TTL>60</TTL>" VALUES(VALUE("t/s/1.1/0"))),
                 ":t/s/1.1/0");
}

/* Half of it couldn't be deleted. */
TEST(test_a_fence_below_too_much) {
    struct zone_records *records = zone_records_create();
    struct error error;
    char value[DRIVER_FENCE_FORM_MAX];
    char fence[DRIVER_FENCE_MAX];
    char form[DRIVER_FENCE_FORM_MAX];
    memset(value, 'x', sizeof value - 1);
    value[sizeof value - 1] = '\0';
    (void)TEXT_COPY(records->items[0].name, FENCE_NAME ".");
    (void)TEXT_COPY(records->items[0].type, "TXT");
    assert_int_equal(zone_record_set_values(&records->items[0], value, &error), ERROR_OK);
    records->count = 1;
    assert_int_equal(zone_fence_read(records, fence, form, &error), ERROR_LIMIT);
    zone_records_destroy(records);
}

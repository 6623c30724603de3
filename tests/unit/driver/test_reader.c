/* One consistent read over pages: a small zone answers the queries, and changes in between. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "records.h"
#include "reader.h"

enum { LISTED_MAX = 64 };

/* In the order of a listing. */
static struct {
    struct {
        const char *name, *type, *identifier, *value;
    } sets[LISTED_MAX];
    unsigned count;
    unsigned page_size;
    unsigned missing_start; /* where a listing from a name that isn't there begins */
    unsigned queries;
    const char *routing; /* of sets with an identifier; NULL: weighted */
    void (*on_query)(unsigned number);
} zone;

static struct zone_target target;
static struct driver_reading reading;
static struct error error;

static void zone_add(const char *name, const char *type, const char *identifier,
                     const char *value) {
    zone.sets[zone.count].name = name;
    zone.sets[zone.count].type = type;
    zone.sets[zone.count].identifier = identifier;
    zone.sets[zone.count].value = value;
    zone.count++;
}

static int set_up(void **state) {
    (void)state;
    memset(&zone, 0, sizeof zone);
    zone.page_size = 300;
    zone.missing_start = LISTED_MAX;
    records_make_target(&target);
    return 0;
}

static void write_set(struct buffer *body, unsigned i) {
    buffer_append_format(body, "<ResourceRecordSet><Name>%s</Name><Type>%s</Type>",
                         zone.sets[i].name, zone.sets[i].type);
    if (zone.sets[i].identifier[0] != '\0') {
        buffer_append_format(body, "<SetIdentifier>%s</SetIdentifier>%s", zone.sets[i].identifier,
                             zone.routing == NULL ? "<Weight>1</Weight>" : zone.routing);
    }
    buffer_append_format(body, "<TTL>60</TTL>" VALUES(VALUE("%s")) "</ResourceRecordSet>",
                         zone.sets[i].value);
}

/* The place where a query begins. */
static unsigned find_start(const struct route53_query *query) {
    if (query->name[0] == '\0') {
        return 0;
    }
    for (unsigned i = 0; i < zone.count; i++) {
        if (strcmp(zone.sets[i].name, query->name) == 0 &&
            (query->type[0] == '\0' || (strcmp(zone.sets[i].type, query->type) == 0 &&
                                        strcmp(zone.sets[i].identifier, query->identifier) == 0))) {
            return i;
        }
    }
    return zone.missing_start;
}

static void answer(const struct route53_query *query, struct route53_listing_part *page) {
    struct buffer body;
    buffer_init(&body, 0);
    buffer_append_text(&body, "<ListResourceRecordSetsResponse><ResourceRecordSets>");
    unsigned from = find_start(query), to = from;
    while (to < zone.count && to < from + zone.page_size) {
        write_set(&body, to++);
    }
    buffer_append_format(&body, "</ResourceRecordSets><IsTruncated>%s</IsTruncated>",
                         to < zone.count ? "true" : "false");
    if (to < zone.count) {
        buffer_append_format(&body,
                             "<NextRecordName>%s</NextRecordName><NextRecordType>%s"
                             "</NextRecordType><NextRecordIdentifier>%s</NextRecordIdentifier>",
                             zone.sets[to].name, zone.sets[to].type, zone.sets[to].identifier);
    }
    buffer_append_text(&body, "</ListResourceRecordSetsResponse>");
    assert_int_equal(route53_read_listing_part(body.data, body.size_bytes, page, &error), ERROR_OK);
    buffer_finish(&body);
}

static enum error_code read_all(void) {
    struct route53_reader *reader = NULL;
    enum error_code code = route53_reader_create(&target, &reader, &error);
    bool done = false;
    zone.queries = 0;
    while (code == ERROR_OK && !done) {
        struct route53_query query;
        struct route53_listing_part page;
        assert_true(zone.queries < 1000);
        route53_reader_next(reader, &query);
        answer(&query, &page);
        zone.queries++;
        code = route53_reader_take(reader, &query, &page, &done, &error);
        route53_listing_part_finish(&page);
        if (zone.on_query != NULL) {
            zone.on_query(zone.queries);
        }
    }
    if (code == ERROR_OK) {
        route53_reader_result(reader, &reading);
    }
    route53_reader_destroy(reader);
    return code;
}

static void fill_zone(void) {
    zone_add("nocturnal.com.", "A", "", "192.0.2.1");
    zone_add("nocturnal.com.", "NS", "", "ns.");
    zone_add("_noctua-nocturnal.nocturnal.com.", "TXT", "", "&quot;t/s/1.1/1&quot;");
    zone_add("api.nocturnal.com.", "A", "", "192.0.2.3");
    zone_add("w.nocturnal.com.", "A", "a", "192.0.2.4");
    zone_add("w.nocturnal.com.", "A", "b", "192.0.2.5");
    zone_add("w.nocturnal.com.", "A", "c", "192.0.2.6");
    zone_add("z.nocturnal.com.", "A", "", "192.0.2.7");
}

static void want_all(void) {
    records_add_key(&target, "z.nocturnal.com", "A", "");
    records_add_key(&target, "nocturnal.com", "A", "");
    records_add_key(&target, "w.nocturnal.com", "A", "a");
    records_add_key(&target, "w.nocturnal.com", "A", "c");
}

static void assert_read(const char *fence) {
    assert_int_equal(read_all(), ERROR_OK);
    assert_true(reading.fence_present);
    assert_string_equal(reading.fence, fence);
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.4"));
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.6"));
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.7"));
    assert_null(strstr((const char *)reading.state.bytes, "192.0.2.5"));
    assert_null(strstr((const char *)reading.state.bytes, "192.0.2.3"));
}

TEST(test_one_page_is_enough, set_up) {
    fill_zone();
    want_all();
    assert_read("t/s/1.1/1");
    assert_int_equal(zone.queries, 1);
}

/* Whatever the size of a page, the same is read, and by two passes that agree. */
TEST(test_every_page_size, set_up) {
    static struct blob whole;
    fill_zone();
    want_all();
    assert_read("t/s/1.1/1");
    whole = reading.state;
    for (zone.page_size = 1; zone.page_size < zone.count; zone.page_size++) {
        assert_read("t/s/1.1/1");
        assert_memory_equal(whole.bytes, reading.state.bytes, sizeof whole.bytes);
        assert_true(zone.queries >= 4 && zone.queries % 2 == 0);
    }
}

TEST(test_no_fence_is_asked_for_by_its_name, set_up) {
    zone_add("nocturnal.com.", "A", "", "192.0.2.1");
    records_add_key(&target, "nocturnal.com", "A", "");
    assert_int_equal(read_all(), ERROR_OK);
    assert_false(reading.fence_present);
    assert_string_equal(reading.fence, "");
    assert_int_equal(zone.queries, 4); /* two names, two passes */
}

/* They stand against a change; the fence is known all the same. */
static void assert_missing(const char *words) {
    assert_int_equal(read_all(), ERROR_OK);
    assert_non_null(strstr(reading.obstacle.whole, words));
    assert_int_equal(reading.state.size_bytes, 0);
}

TEST(test_missing_records_are_named, set_up) {
    fill_zone();
    records_add_key(&target, "gone.nocturnal.com", "A", "");
    assert_missing("gone.nocturnal.com. A");
    assert_string_equal(reading.fence, "t/s/1.1/1");
    set_up(NULL);
    fill_zone();
    records_add_key(&target, "w.nocturnal.com", "A", ""); /* there are only sets of it */
    assert_missing("w.nocturnal.com. A is not");
    set_up(NULL);
    fill_zone();
    records_add_key(&target, "w.nocturnal.com", "A", "d");
    assert_missing("w.nocturnal.com. A d");
}

TEST(test_what_there_is_instead_is_named, set_up) {
    fill_zone();
    records_add_key(&target, "w.nocturnal.com", "A", "");
    assert_missing("where there is a weighted record, set a");
    set_up(NULL);
    fill_zone();
    records_add_key(&target, "nocturnal.com", "A", "us-east-1");
    assert_missing("where there is a simple record:");
    set_up(NULL);
    fill_zone();
    zone.sets[3].type = "CNAME";
    records_add_key(&target, "api.nocturnal.com", "A", "");
    assert_missing("where there is a simple CNAME");
}

/* Whether the spec names such sets or a simple record. */
TEST(test_routing_that_is_not_supported) {
    static const struct {
        const char *element, *kind;
    } table[] = {
        {"<Region>us-east-1</Region>", "is a latency record"},
        {"<GeoLocation><CountryCode>*</CountryCode></GeoLocation>", "is a geolocation record"},
        {"<GeoProximityLocation><AWSRegion>us-east-1</AWSRegion></GeoProximityLocation>",
         "is a geoproximity record"},
        {"<CidrRoutingConfig><CollectionId>c</CollectionId><LocationName>l</LocationName>"
         "</CidrRoutingConfig>",
         "is an IP-based record"},
        {"<MultiValueAnswer>true</MultiValueAnswer>", "is a multivalue record"},
    };
    for (size_t i = 0; i < 2 * ARRAY_LENGTH(table); i++) {
        set_up(state);
        fill_zone();
        zone.routing = table[i / 2].element;
        zone.page_size = i % 2 == 0 ? 300 : 2;
        records_add_key(&target, "w.nocturnal.com", "A", i % 2 == 0 ? "" : "b");
        assert_missing(table[i / 2].kind);
        assert_missing("not supported");
        assert_string_equal(reading.fence, "t/s/1.1/1");
    }
}

/* Whatever stands in its place goes with it, wherever a page ends. */
TEST(test_a_fence_that_was_made_weighted, set_up) {
    fill_zone();
    want_all();
    zone.sets[2].identifier = "a";
    zone.sets[3].name = zone.sets[2].name;
    zone.sets[3].type = "TXT";
    zone.sets[3].identifier = "b";
    for (zone.page_size = 1; zone.page_size < zone.count; zone.page_size++) {
        assert_int_equal(read_all(), ERROR_OK);
        assert_string_equal(reading.fence, "t/s/1.1/1");
        assert_non_null(strstr(reading.fence_form, "<SetIdentifier>a<"));
        assert_non_null(strstr(reading.fence_form, "<SetIdentifier>b<"));
    }
}

static void change_once(unsigned number) {
    if (number == 2) {
        zone.sets[2].value = "&quot;t/s/1.2/1&quot;";
        zone.sets[7].value = "192.0.2.99";
    }
}

/* The fence of before and the records of after are never shown together. */
TEST(test_a_change_between_pages, set_up) {
    for (unsigned size = 1; size < 8; size++) {
        set_up(NULL);
        fill_zone();
        want_all();
        zone.page_size = size;
        zone.on_query = change_once;
        assert_int_equal(read_all(), ERROR_OK);
        bool old_fence = strcmp(reading.fence, "t/s/1.1/1") == 0;
        bool old_record = strstr((const char *)reading.state.bytes, "192.0.2.7") != NULL;
        assert_int_equal(old_fence, old_record);
        assert_false(old_fence && zone.queries > 2);
    }
}

static void change_always(unsigned number) {
    static char values[1000][24];
    assert_true(number < ARRAY_LENGTH(values));
    (void)snprintf(values[number], sizeof values[number], "192.0.2.%u", number);
    zone.sets[0].value = values[number];
}

TEST(test_a_zone_that_never_rests, set_up) {
    fill_zone();
    want_all();
    zone.page_size = 2;
    zone.on_query = change_always;
    assert_int_equal(read_all(), ERROR_UNAVAILABLE);
    assert_true(error_retryable(ERROR_UNAVAILABLE));
}

static void remove_half_seen(unsigned number) {
    if (number == 1) { /* the page ended in the middle of w: its sets a, b were seen */
        zone.sets[4].name = zone.sets[5].name = zone.sets[6].name = "v.nocturnal.com.";
    }
}

TEST(test_half_of_a_name_is_not_believed, set_up) {
    fill_zone();
    records_add_key(&target, "nocturnal.com", "A", "");
    records_add_key(&target, "w.nocturnal.com", "A", "a");
    zone.page_size = 6;
    zone.on_query = remove_half_seen;
    assert_missing("w.nocturnal.com");
}

/* The half is listed again, in the page of another name, before the name itself is asked for. */
TEST(test_half_of_a_name_is_replaced, set_up) {
    zone_add("nocturnal.com.", "A", "", "192.0.2.1");
    zone_add("api.nocturnal.com.", "A", "", "192.0.2.3");
    zone_add("w.nocturnal.com.", "A", "a", "192.0.2.4");
    zone_add("w.nocturnal.com.", "A", "b", "192.0.2.5");
    zone_add("w.nocturnal.com.", "A", "c", "192.0.2.6");
    zone_add("z.nocturnal.com.", "A", "", "192.0.2.7");
    want_all();
    zone.page_size = 3;
    zone.missing_start = 1; /* the fence is not there */
    assert_int_equal(read_all(), ERROR_OK);
    assert_false(reading.fence_present);
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.6"));
}

enum { SHARERS = 4 };

/* Several targets of one zone: each page goes to all readers that aren't through yet. The first is
 * asked for from the zone's beginning, each further one by the oldest of them. */
static void read_together(const struct zone_target targets[SHARERS],
                          struct driver_reading readings[SHARERS]) {
    struct route53_reader *readers[SHARERS];
    bool done[SHARERS] = {false};
    for (unsigned i = 0; i < SHARERS; i++) {
        assert_int_equal(route53_reader_create(&targets[i], &readers[i], &error), ERROR_OK);
    }
    for (unsigned oldest = 0; oldest < SHARERS; zone.queries++) {
        struct route53_query query = {.name = ""};
        struct route53_listing_part page;
        assert_true(zone.queries < 1000);
        if (zone.queries > 0) {
            route53_reader_next(readers[oldest], &query);
        }
        answer(&query, &page);
        for (unsigned i = 0; i < SHARERS; i++) {
            if (!done[i]) {
                assert_int_equal(route53_reader_take(readers[i], &query, &page, &done[i], &error),
                                 ERROR_OK);
            }
        }
        route53_listing_part_finish(&page);
        if (zone.on_query != NULL) {
            zone.on_query(zone.queries + 1);
        }
        while (oldest < SHARERS && done[oldest]) {
            oldest++;
        }
    }
    for (unsigned i = 0; i < SHARERS; i++) {
        memset(&readings[i], 0, sizeof readings[i]);
        route53_reader_result(readers[i], &readings[i]);
        route53_reader_destroy(readers[i]);
    }
}

static void make_targets(struct zone_target targets[SHARERS]) {
    set_up(NULL);
    fill_zone();
    for (unsigned i = 0; i < SHARERS; i++) {
        targets[i] = target;
    }
    records_add_key(&targets[0], "w.nocturnal.com", "A", "a"); /* cut by small pages */
    records_add_key(&targets[0], "w.nocturnal.com", "A", "c");
    records_add_key(&targets[1], "nocturnal.com", "A", "");
    records_add_key(&targets[1], "z.nocturnal.com", "A", "");
    (void)TEXT_COPY(targets[2].spec.fence_name, "_noctua-new.nocturnal.com"); /* not there yet */
    records_add_key(&targets[2], "api.nocturnal.com", "A", "");
    records_add_key(&targets[3], "w.nocturnal.com", "A", "b");
    records_add_key(&targets[3], "api.nocturnal.com", "A", "");
}

/* Whatever others ask for, each reads what it would read alone. */
TEST(test_shared_pages) {
    static struct zone_target targets[SHARERS];
    static struct driver_reading together[SHARERS];
    for (unsigned size = 1; size < 10; size++) {
        make_targets(targets);
        zone.page_size = size;
        read_together(targets, together);
        assert_true(size < 8 || zone.queries == 1); /* a small zone */
        for (unsigned i = 0; i < SHARERS; i++) {
            target = targets[i];
            assert_int_equal(read_all(), ERROR_OK);
            assert_string_equal(together[i].obstacle.whole, "");
            assert_int_equal(together[i].fence_present, i != 2);
            assert_string_equal(together[i].fence, reading.fence);
            assert_memory_equal(&together[i].state, &reading.state, sizeof reading.state);
        }
    }
}

/* The fence of before and the records of after are never shown together, whoever asked for them. */
TEST(test_a_change_between_shared_pages) {
    static struct zone_target targets[SHARERS];
    static struct driver_reading together[SHARERS];
    for (unsigned size = 1; size < 10; size++) {
        make_targets(targets);
        zone.page_size = size;
        zone.on_query = change_once;
        read_together(targets, together);
        bool old_fence = strcmp(together[1].fence, "t/s/1.1/1") == 0;
        bool old_record = strstr((const char *)together[1].state.bytes, "192.0.2.7") != NULL;
        assert_int_equal(old_fence, old_record);
    }
}

/* Somebody asks for `size` sets from there on, and the reader gets the page, too. */
static bool give(struct route53_reader *reader, const char *name, const char *identifier,
                 unsigned size) {
    struct route53_query query = {.type = ""};
    struct route53_listing_part page;
    bool done = false;
    (void)TEXT_COPY(query.name, name);
    (void)TEXT_COPY(query.type, identifier[0] == '\0' ? "" : "A");
    (void)TEXT_COPY(query.identifier, identifier);
    zone.page_size = size;
    answer(&query, &page);
    assert_int_equal(route53_reader_take(reader, &query, &page, &done, &error), ERROR_OK);
    route53_listing_part_finish(&page);
    return done;
}

static struct route53_reader *make_reader(void) {
    struct route53_reader *reader = NULL;
    set_up(NULL);
    fill_zone();
    records_add_key(&target, "w.nocturnal.com", "A", "a");
    records_add_key(&target, "w.nocturnal.com", "A", "c");
    assert_int_equal(route53_reader_create(&target, &reader, &error), ERROR_OK);
    return reader;
}

static void assert_both(struct route53_reader *reader) {
    route53_reader_result(reader, &reading);
    assert_string_equal(reading.obstacle.whole, "");
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.4"));
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.6"));
    route53_reader_destroy(reader);
}

TEST(test_what_of_others_pages_counts) {
    static const char w[] = "w.nocturnal.com.", api[] = "api.nocturnal.com.";
    /* It begins in the middle of w, and this reader never had the first half. */
    struct route53_reader *reader = make_reader();
    for (unsigned pass = 0; pass < 2; pass++) {
        assert_false(give(reader, w, "c", 300));
        assert_false(give(reader, FENCE_NAME ".", "", 1));
    }
    assert_true(give(reader, "", "", 300)); /* all in one page: it needs no second pass */
    assert_both(reader);
    /* It has the whole of w, of which there was a part already. */
    reader = make_reader();
    for (unsigned pass = 0; pass < 2; pass++) {
        assert_false(give(reader, w, "", 2));
        assert_false(give(reader, api, "", 4));
        assert_int_equal(give(reader, FENCE_NAME ".", "", 1), pass == 1);
    }
    assert_both(reader);
}

/* The page with the rest of w has everything else: that is no whole reading. */
TEST(test_the_rest_of_a_name_is_not_all_of_it, set_up) {
    zone_add("w.nocturnal.com.", "A", "a", "192.0.2.4");
    zone_add("w.nocturnal.com.", "A", "b", "192.0.2.5");
    zone_add("w.nocturnal.com.", "A", "c", "192.0.2.6");
    zone_add("zz.nocturnal.com.", "TXT", "", "&quot;t/s/1.1/1&quot;");
    (void)TEXT_COPY(target.spec.fence_name, "zz.nocturnal.com");
    records_add_key(&target, "w.nocturnal.com", "A", "a");
    records_add_key(&target, "w.nocturnal.com", "A", "c");
    zone.page_size = 2;
    assert_int_equal(read_all(), ERROR_OK);
    assert_string_equal(reading.obstacle.whole, "");
    assert_string_equal(reading.fence, "t/s/1.1/1");
    assert_int_equal(zone.queries, 4);
}

TEST(test_listed_twice, set_up) {
    fill_zone();
    zone_add("z.nocturnal.com.", "A", "", "192.0.2.8");
    want_all();
    assert_int_equal(read_all(), ERROR_PROTOCOL);
}

TEST(test_targets_that_cant_be_read, set_up) {
    records_add_key(&target, "a..b", "A", "");
    assert_int_equal(read_all(), ERROR_INVALID);
    set_up(NULL);
    records_add_key(&target, "a.com", "A", "");
    records_add_key(&target, "A.com.", "A", "");
    assert_int_equal(read_all(), ERROR_INVALID);
    set_up(NULL);
    records_add_key(&target, FENCE_NAME, "TXT", ""); /* the fence itself */
    assert_int_equal(read_all(), ERROR_INVALID);
    set_up(NULL);
    target.record_count = DRIVER_RECORD_MAX + 1;
    assert_int_equal(read_all(), ERROR_LIMIT);
}

TEST(test_as_many_records_as_fit, set_up) {
    static char names[DRIVER_RECORD_MAX][32];
    for (unsigned i = 0; i < DRIVER_RECORD_MAX; i++) {
        (void)snprintf(names[i], sizeof names[i], "r%02u.com.", i);
        zone_add(names[i], "A", "", "192.0.2.1");
        records_add_key(&target, names[i], "A", "");
    }
    zone.page_size = 5;
    assert_int_equal(read_all(), ERROR_OK);
    assert_false(reading.fence_present);
}

TEST(test_other_sets_may_be_strange, set_up) {
    fill_zone();
    want_all();
    zone.sets[3].type = "STRANGETYPE";
    assert_read("t/s/1.1/1");
}

TEST(test_a_pair_in_place_of_a_simple_record, set_up) {
    zone.routing = "<Failover>PRIMARY</Failover>";
    records_add_key(&target, "nocturnal.com", "A", "");
    zone_add("nocturnal.com.", "A", "primary", "192.0.2.1");
    assert_missing("where there is a failover record, set primary");
    zone_add("nocturnal.com.", "A", "secondary", "192.0.2.2");
    assert_int_equal(read_all(), ERROR_OK);
    assert_string_equal(reading.obstacle.whole, "");
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.1"));
    assert_non_null(strstr((const char *)reading.state.bytes, "192.0.2.2"));
    assert_non_null(strstr(reading.summary, "[primary]"));
    assert_non_null(strstr(reading.summary, "[secondary]"));
    zone.page_size = 1; /* passes forget what they found */
    assert_int_equal(read_all(), ERROR_OK);
    assert_string_equal(reading.obstacle.whole, "");
    zone_add("nocturnal.com.", "A", "third", "192.0.2.3");
    assert_int_equal(read_all(), ERROR_PROTOCOL);
}

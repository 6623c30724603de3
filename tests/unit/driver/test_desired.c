/* The wanted state: everything verbatim but what the move changes, and every refusal. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "records.h"
#include "aws/xml_document.h"
#include "config/alias_zone.h"

static struct zone_target target;
static struct blob before, after, expected;
static struct zone_value values[DRIVER_RECORD_MAX];
static char diff[ZONE_DIFF_MAX];
static struct error error;

static int set_up(void **state) {
    (void)state;
    records_make_target(&target);
    memset(values, 0, sizeof values);
    memset(&after, 0, sizeof after);
    memset(&error, 0, sizeof error);
    return 0;
}

static struct zone_value *add(const char *name, const char *type, const char *set_identifier,
                              enum zone_action action, const char *text) {
    struct zone_value *value = &values[target.record_count];
    records_add_key(&target, name, type, set_identifier);
    value->action = action;
    assert_true(TEXT_COPY(value->text, text));
    return value;
}

static enum error_code run(const char *sets) {
    records_make_state(sets, &before);
    return zone_desired_state(&target, &before, values, target.record_count, &after, diff, &error);
}

static void assert_becomes(const char *sets, const char *wanted) {
    assert_int_equal(run(sets), ERROR_OK);
    records_make_state(wanted, &expected);
    assert_string_equal((const char *)after.bytes, (const char *)expected.bytes);
    assert_int_equal(after.size_bytes, expected.size_bytes);
}

static void assert_refused(const char *sets, enum error_code code, const char *words) {
    assert_int_equal(run(sets), code);
    assert_non_null(strstr(error.message, words));
    assert_int_equal(after.size_bytes, 0);
}

TEST(test_plain_values, set_up) {
    add("nocturnal.com", "A", "", ZONE_VALUES, "192.0.2.9\n192.0.2.2\n");
    assert_becomes(SET_A, SET(NAME_TYPE("nocturnal.com.", "A") "<TTL>60</TTL>" VALUES(
                              VALUE("192.0.2.2") VALUE("192.0.2.9"))));
    assert_string_equal(diff, "nocturnal.com A: 192.0.2.1 -> 192.0.2.2 192.0.2.9\n");
}

/* Messages are cut: what differs must stand at their beginning. */
TEST(test_long_values_are_told_from_where_they_differ, set_up) {
    add("nocturnal.com", "A", "", ZONE_VALUES,
        "192.0.2.1\n192.0.2.2\n192.0.2.3\n192.0.2.4\n192.0.2.5\n192.0.2.7");
    assert_int_equal(run(SET(NAME_TYPE("nocturnal.com.", "A") "<TTL>60</TTL>" VALUES(
                         VALUE("192.0.2.1") VALUE("192.0.2.2") VALUE("192.0.2.3") VALUE("192.0.2.4")
                             VALUE("192.0.2.5") VALUE("192.0.2.6")))),
                     ERROR_OK);
    assert_string_equal(diff, "nocturnal.com A: ...2.5 192.0.2.6 -> ...2.5 192.0.2.7\n");
}

TEST(test_nothing_to_change, set_up) {
    add("NOCTURNAL.com.", "A", "", ZONE_VALUES, "192.0.2.1");
    assert_becomes(SET_A, SET_A);
    assert_string_equal(diff, "");
}

TEST(test_keeps_what_it_does_not_know_about, set_up) {
    static const char health[] = "<HealthCheckId>abc</HealthCheckId>";
    char sets[1024], wanted[1024];
    (void)snprintf(sets, sizeof sets, SET(NAME_TYPE("x.", "AAAA") "<TTL>5</TTL>%s%s"),
                   VALUES(VALUE("2001:db8::1")), health);
    (void)snprintf(wanted, sizeof wanted, SET(NAME_TYPE("x.", "AAAA") "<TTL>5</TTL>%s%s"),
                   VALUES(VALUE("2001:db8::2")), health);
    add("x", "AAAA", "", ZONE_VALUES, "2001:db8::2");
    assert_becomes(sets, wanted);
}

/* As other tools write it, and as the spec does. */
static const struct {
    const char *type, *there, *wanted;
    bool same;
} meanings[] = {
    {"CNAME", "east.example.org.", "east.example.org", true},
    {"CNAME", "East.Example.ORG", "east.example.org", true},
    {"CNAME", "\\052.e\\141st.example.org.", "*.east.example.org", true},
    {"CNAME", "_a.east.example.org", "a.east.example.org", false},
    {"CNAME", "east\\056example.org", "east.example.org", false},
    {"A", "192.0.2.1", "192.0.2.1\n192.0.2.1", true},
    {"A", "192.0.2.2\n192.0.2.1", "192.0.2.1\n192.0.2.2", true},
    {"A", "192.0.2.1\n192.0.2.2", "192.0.2.1", false},
    {"A", "192.0.2.1", "192.0.2.1\n192.0.2.2", false},
    {"AAAA", "2001:0DB8:0:0:0:0:0:1", "2001:db8::1", true},
    {"AAAA", "::ffff:c000:201", "::ffff:192.0.2.1", true},
    {"AAAA", "2001:db8::2\n2001:db8::1", "2001:db8:0::1\n2001:db8::2\n2001:db8::1", true},
    {"AAAA", "2001:db8::1", "2001:db8::10", false},
    {"TXT", "\"part one, \" \"part two\"", "part one, part two", true},
    {"TXT", "\"part one, \"\"part two\"", "\"part \" \"one, part two\"", true},
    {"TXT", "\"v=spf1 \\052\"", "v=spf1 *", true},
    {"TXT", "\"v=DKIM1\\; \\\"k\\\" \\134\"", "v=DKIM1; \"k\" \\", true},
    {"TXT", "\"\\303\\274\"", "\xc3\xbc", true},
    {"TXT", "\"a  b\"", "a b", false},
    {"TXT", "\"Key\"", "key", false},
    {"TXT", "\"a.\"", "a", false},
    {"TXT", "\"a\"\n\"b\"", "\"a\" \"b\"", false},
};

static void write_values(const char *type, const char *text, char *set, size_t size) {
    struct buffer xml;
    buffer_init(&xml, 0);
    while (*text != '\0') {
        char value[128];
        size_t length = strcspn(text, "\n");
        assert_true(length < sizeof value);
        memcpy(value, text, length);
        value[length] = '\0';
        buffer_append_text(&xml, "<ResourceRecord>");
        xml_append_element(&xml, "Value", value);
        buffer_append_text(&xml, "</ResourceRecord>");
        text += length + (text[length] == '\n');
    }
    (void)snprintf(set, size, SET(NAME_TYPE("x.com.", "%s") "<TTL>60</TTL>" VALUES("%s")), type,
                   xml.data);
    buffer_finish(&xml);
}

TEST(test_the_same_in_other_words_stays_as_it_is) {
    for (size_t i = 0; i < ARRAY_LENGTH(meanings); i++) {
        char set[1024];
        bool is_cname = strcmp(meanings[i].type, "CNAME") == 0;
        set_up(state);
        write_values(meanings[i].type, meanings[i].there, set, sizeof set);
        add("x.com", meanings[i].type, "", is_cname ? ZONE_CNAME : ZONE_VALUES, meanings[i].wanted);
        assert_int_equal(run(set), ERROR_OK);
        if ((diff[0] == '\0') != meanings[i].same) {
            fail_msg("%s %s, wanted %s: '%s'", meanings[i].type, meanings[i].there,
                     meanings[i].wanted, diff);
        }
        bool same_bytes = after.size_bytes == before.size_bytes &&
                          memcmp(after.bytes, before.bytes, after.size_bytes) == 0;
        assert_int_equal(same_bytes, meanings[i].same);
    }
}

TEST(test_a_value_is_written_once, set_up) {
    add("nocturnal.com", "AAAA", "", ZONE_VALUES, "2001:db8::2\n2001:db8:0:0::2");
    assert_becomes(
        SET(NAME_TYPE("nocturnal.com.", "AAAA") "<TTL>60</TTL>" VALUES(VALUE("2001:db8::1"))),
        SET(NAME_TYPE("nocturnal.com.", "AAAA") "<TTL>60</TTL>" VALUES(VALUE("2001:db8::2"))));
}

TEST(test_time_to_live, set_up) {
    add("www.nocturnal.com", "CNAME", "", ZONE_CNAME, "west.example.com")->ttl_s = 60;
    assert_becomes(SET_CNAME, SET(NAME_TYPE("www.nocturnal.com.", "CNAME") "<TTL>60</TTL>" VALUES(
                                  VALUE("west.example.com"))));
    assert_string_equal(diff, "www.nocturnal.com CNAME: east.example.com -> west.example.com, "
                              "TTL 300 -> 60\n");
    values[0].ttl_s = 2147483648U;
    memset(&after, 0, sizeof after);
    assert_refused(SET_CNAME, ERROR_INVALID, "TTL");
}

/* Each set of a name, and never an alias. */
TEST(test_time_to_live_of_sets, set_up) {
    uint32_t record = 0, ttl_s = 0;
    add("api.nocturnal.com", "A", "", ZONE_ALIAS, "web-1.us-east-1.elb.amazonaws.com")->ttl_s = 30;
    add("w.nocturnal.com", "A", "us-east-1", ZONE_WEIGHTED, "")->ttl_s = 30;
    struct zone_value *west = add("w.nocturnal.com", "A", "us-west-2", ZONE_WEIGHTED, "");
    west->ttl_s = 30;
    west->chosen = true;
    assert_int_equal(run(SET_ALIAS SET_WEIGHTED("us-east-1", "0", "192.0.2.1")
                             SET_WEIGHTED("us-west-2", "1", "192.0.2.2")),
                     ERROR_OK);
    assert_string_equal(diff, "w.nocturnal.com A [us-east-1]: TTL 60 -> 30\n"
                              "w.nocturnal.com A [us-west-2]: TTL 60 -> 30\n");
    assert_int_equal(zone_other_ttl(&target, &before, values, 3, &record, &ttl_s, &error),
                     ERROR_OK);
    assert_int_equal(record, 2);
    assert_int_equal(ttl_s, 60);
    assert_int_equal(zone_other_ttl(&target, &after, values, 3, &record, &ttl_s, &error), ERROR_OK);
    assert_int_equal(record, 3);
}

TEST(test_text_values_get_quotes, set_up) {
    add("txt.nocturnal.com", "TXT", "", ZONE_VALUES, "a b\n\"c\" \"d\"");
    assert_becomes(SET_TXT, SET(NAME_TYPE("txt.nocturnal.com.", "TXT") "<TTL>60</TTL>" VALUES(
                                VALUE("&quot;a b&quot;") VALUE("&quot;c&quot; &quot;d&quot;"))));
    assert_true(TEXT_COPY(values[0].text, "a\"b\\c\xc3\xbc"));
    assert_becomes(SET_TXT, SET(NAME_TYPE("txt.nocturnal.com.", "TXT") "<TTL>60</TTL>" VALUES(
                                VALUE("&quot;a\\042b\\134c\\303\\274&quot;"))));
}

TEST(test_long_text_is_several_strings, set_up) {
    char x[256], set[1024];
    struct zone_value *value = add("txt.nocturnal.com", "TXT", "", ZONE_VALUES, "");
    memset(x, 'x', 255);
    x[255] = '\0';
    memset(value->text, 'x', 511);
    value->text[511] = '\0';
    (void)snprintf(set, sizeof set,
                   SET(NAME_TYPE("txt.nocturnal.com.", "TXT") "<TTL>60</TTL>" VALUES(
                       VALUE("&quot;%s&quot; &quot;%s&quot; &quot;x&quot;"))),
                   x, x);
    assert_becomes(SET_TXT, set);
    value->text[255] = '\0';
    (void)snprintf(
        set, sizeof set,
        SET(NAME_TYPE("txt.nocturnal.com.", "TXT") "<TTL>60</TTL>" VALUES(VALUE("&quot;%s&quot;"))),
        x);
    assert_becomes(SET_TXT, set);
}

#define ALIAS_AFTER(zone, name)                                                                    \
    SET(NAME_TYPE("api.nocturnal.com.", "A") "<AliasTarget><HostedZoneId>" zone                    \
                                             "</HostedZoneId><DNSName>" name                       \
                                             "</DNSName><EvaluateTargetHealth>true"                \
                                             "</EvaluateTargetHealth></AliasTarget>")

TEST(test_alias_with_a_known_zone, set_up) {
    add("api.nocturnal.com", "A", "", ZONE_ALIAS, "Web-2.us-west-2.elb.amazonaws.com");
    assert_becomes(SET_ALIAS, ALIAS_AFTER("Z1H1FL5HABSF5", "web-2.us-west-2.elb.amazonaws.com."));
}

/* `dualstack.` is another name: it has IPv6 addresses, too. */
TEST(test_an_alias_in_other_words, set_up) {
    add("api.nocturnal.com", "A", "", ZONE_ALIAS, "web-2.us-west-2.elb.amazonaws.com");
    assert_becomes(ALIAS_AFTER("Z1H1FL5HABSF5", "Web-2.us-west-2.elb.amazonaws.com"),
                   ALIAS_AFTER("Z1H1FL5HABSF5", "Web-2.us-west-2.elb.amazonaws.com"));
    assert_string_equal(diff, "");
    assert_becomes(ALIAS_AFTER("Z1H1FL5HABSF5", "dualstack.web-2.us-west-2.elb.amazonaws.com."),
                   ALIAS_AFTER("Z1H1FL5HABSF5", "web-2.us-west-2.elb.amazonaws.com."));
}

TEST(test_alias_with_a_given_zone, set_up) {
    struct zone_value *value = add("api.nocturnal.com", "A", "", ZONE_ALIAS, "gateway.example.com");
    assert_refused(SET_ALIAS, ERROR_INVALID, "zone_id");
    assert_true(TEXT_COPY(value->zone_id, "ZGIVEN"));
    assert_becomes(SET_ALIAS, ALIAS_AFTER("ZGIVEN", "gateway.example.com."));
    memset(&after, 0, sizeof after);
    assert_true(TEXT_COPY(value->zone_id, "Z/../bad"));
    assert_refused(SET_ALIAS, ERROR_INVALID, "zone_id");
}

TEST(test_alias_zones, set_up) {
    assert_string_equal(alias_zone_find("a.us-east-1.elb.amazonaws.com."), "Z35SXDOTRQ7X7K");
    assert_string_equal(alias_zone_find("a.elb.us-east-1.amazonaws.com."), "Z26RNL4JYFTOTI");
    assert_string_equal(alias_zone_find("a.ap-east-2.elb.amazonaws.com."), "Z02789141MW7T1WBU19PO");
    assert_string_equal(alias_zone_find("a.elb.me-central-1.amazonaws.com"),
                        "Z00282643NTTLPANJJG2P");
    assert_string_equal(alias_zone_find("a.us-gov-west-1.elb.amazonaws.com."), "Z33AYJ8TM3BH4J");
    assert_string_equal(alias_zone_find("a.cn-north-1.elb.amazonaws.com.cn."), "Z1GDH35T77C1KE");
    assert_string_equal(alias_zone_find("a.elb.cn-northwest-1.amazonaws.com.cn"), "ZQEIKTCZ8352D");
    assert_null(alias_zone_find("a.cn-north-1.elb.amazonaws.com."));
    assert_null(alias_zone_find("a.us-east-1.elb.amazonaws.com.cn."));
    assert_string_equal(alias_zone_find("d1.cloudfront.net."), "Z2FDTNDATAQYW2");
    assert_string_equal(alias_zone_find("d1.cloudfront.cn."), "Z3RFFRIM2A3IF5");
    assert_null(alias_zone_find("a.xx-east-1.elb.amazonaws.com."));
    assert_null(alias_zone_find("us-east-1.elb.amazonaws.com."));
    assert_null(alias_zone_find("a.us-east-1.elb.amazonaws.com.evil.com."));
    assert_string_equal(alias_zone_find("d1.cloudfront.net"), "Z2FDTNDATAQYW2");
    assert_null(alias_zone_find("."));
    assert_null(alias_zone_find(""));
}

#define WEIGHTED(a, b, c)                                                                          \
    SET_WEIGHTED("us-east-1", a, "192.0.2.1")                                                      \
    SET_WEIGHTED("us-west-2", b, "192.0.2.2") SET_WEIGHTED("eu-west-1", c, "192.0.2.3")

static void add_weighted(int chosen) {
    static const char *const regions[] = {"us-east-1", "us-west-2", "eu-west-1"};
    for (int i = 0; i < 3; i++) {
        add("w.nocturnal.com", "A", regions[i], ZONE_WEIGHTED, "")->chosen = i == chosen;
    }
}

TEST(test_weighted, set_up) {
    add_weighted(1);
    assert_becomes(WEIGHTED("120", "0", "30"), WEIGHTED("0", "120", "0"));
    assert_becomes(WEIGHTED("0", "255", "0"), WEIGHTED("0", "255", "0"));
    assert_string_equal(diff, "");
    assert_becomes(WEIGHTED("0", "0", "0"), WEIGHTED("0", "100", "0"));
}

TEST(test_weighted_refusals, set_up) {
    add_weighted(3);
    assert_refused(WEIGHTED("1", "0", "0"), ERROR_INVALID, "exactly one");
    values[0].chosen = values[1].chosen = true;
    assert_refused(WEIGHTED("1", "0", "0"), ERROR_INVALID, "exactly one");
    values[1].chosen = false;
    values[2].action = ZONE_VALUES;
    assert_refused(WEIGHTED("1", "0", "0"), ERROR_INVALID, "not weighted");
    values[2].action = ZONE_WEIGHTED;
    assert_refused(WEIGHTED("1", "0", "256"), ERROR_INVALID, "not weighted");
    set_up(NULL);
    add("nocturnal.com", "A", "", ZONE_WEIGHTED, "")->chosen = true;
    assert_refused(SET_A, ERROR_INVALID, "not weighted");
}

#define PAIR(a, b)                                                                                 \
    SET_FAILOVER("us-east-1", a, "<HealthCheckId>h</HealthCheckId>")                               \
    SET_FAILOVER("us-west-2", b, "<HealthCheckId>i</HealthCheckId>")

TEST(test_failover, set_up) {
    add("f.nocturnal.com", "A", "us-east-1", ZONE_FAILOVER, "");
    add("f.nocturnal.com", "A", "us-west-2", ZONE_FAILOVER, "")->chosen = true;
    assert_becomes(PAIR("PRIMARY", "SECONDARY"), PAIR("SECONDARY", "PRIMARY"));
    assert_becomes(PAIR("SECONDARY", "PRIMARY"), PAIR("SECONDARY", "PRIMARY"));
    memset(&after, 0, sizeof after);
    assert_refused(PAIR("PRIMARY", "PRIMARY"), ERROR_INVALID, "one PRIMARY");
    values[1].chosen = false;
    assert_refused(PAIR("PRIMARY", "SECONDARY"), ERROR_INVALID, "one is chosen");
    values[1].action = ZONE_VALUES;
    assert_refused(PAIR("PRIMARY", "SECONDARY"), ERROR_INVALID, "not a failover set");
}

TEST(test_a_primary_needs_a_health_check, set_up) {
    struct zone_value *east = add("f.nocturnal.com", "A", "us-east-1", ZONE_FAILOVER, "");
    struct zone_value *west = add("f.nocturnal.com", "A", "us-west-2", ZONE_FAILOVER, "");
    static const char one[] =
        SET_FAILOVER("us-east-1", "PRIMARY", "<HealthCheckId>h</HealthCheckId>")
            SET_FAILOVER("us-west-2", "SECONDARY", "");
    east->chosen = true;
    assert_becomes(one, one);
    memset(&after, 0, sizeof after);
    east->chosen = false;
    west->chosen = true;
    assert_refused(one, ERROR_INVALID, "us-west-2 has no health check");
}

#define FAILOVER_ALIAS(region, role)                                                               \
    SET(NAME_TYPE("f.nocturnal.com.",                                                              \
                  "A") "<SetIdentifier>" region "</SetIdentifier><Failover>" role                  \
                       "</Failover><AliasTarget><HostedZoneId>Z1</HostedZoneId><DNSName>" region   \
                       ".example.com.</DNSName><EvaluateTargetHealth>true</EvaluateTargetHealth>"  \
                       "</AliasTarget>")

TEST(test_an_alias_is_a_primary_without_one, set_up) {
    add("f.nocturnal.com", "A", "us-east-1", ZONE_FAILOVER, "");
    add("f.nocturnal.com", "A", "us-west-2", ZONE_FAILOVER, "")->chosen = true;
    assert_becomes(FAILOVER_ALIAS("us-east-1", "PRIMARY") FAILOVER_ALIAS("us-west-2", "SECONDARY"),
                   FAILOVER_ALIAS("us-east-1", "SECONDARY") FAILOVER_ALIAS("us-west-2", "PRIMARY"));
}

/* Of each record for itself: one set of a weighted pair that somebody has changed, say. */
TEST(test_which_records_differ, set_up) {
    uint32_t records = 0;
    add("nocturnal.com", "A", "", ZONE_VALUES, "192.0.2.1");
    add("w.nocturnal.com", "A", "us-east-1", ZONE_WEIGHTED, "");
    add("w.nocturnal.com", "A", "us-west-2", ZONE_WEIGHTED, "")->chosen = true;
    assert_int_equal(run(SET_A SET_WEIGHTED("us-east-1", "100", "192.0.2.1")
                             SET_WEIGHTED("us-west-2", "100", "192.0.2.2")),
                     ERROR_OK);
    assert_int_equal(zone_differing(&target, &before, values, 3, &records, &error), ERROR_OK);
    assert_int_equal(records, 2);
    assert_int_equal(zone_differing(&target, &after, values, 3, &records, &error), ERROR_OK);
    assert_int_equal(records, 0);
    assert_int_equal(zone_differing(&target, &after, values, 2, &records, &error), ERROR_INVALID);
}

TEST(test_actions_that_do_not_fit, set_up) {
    struct zone_value *value =
        add("nocturnal.com", "A", "", ZONE_ALIAS, "a.us-east-1.elb.amazonaws.com");
    assert_refused(SET_A, ERROR_INVALID, "no alias");
    value->action = ZONE_CNAME;
    assert_refused(SET_A, ERROR_INVALID, "no CNAME");
    value->action = ZONE_FAILOVER;
    assert_refused(SET_A, ERROR_INVALID, "PRIMARY");
    value->action = (enum zone_action)99;
    assert_refused(SET_A, ERROR_INVALID, "action");
    set_up(NULL);
    add("api.nocturnal.com", "A", "", ZONE_VALUES, "192.0.2.1");
    assert_refused(SET_ALIAS, ERROR_INVALID, "is an alias");
    set_up(NULL);
    add("www.nocturnal.com", "CNAME", "", ZONE_CNAME, "a.com\nb.com");
    assert_refused(SET_CNAME, ERROR_INVALID, "one target");
}

TEST(test_nothing_is_ever_emptied, set_up) {
    add("nocturnal.com", "A", "", ZONE_VALUES, "");
    assert_refused(SET_A, ERROR_INVALID, "empty");
    assert_true(TEXT_COPY(values[0].text, "\n\n"));
    assert_refused(SET_A, ERROR_INVALID, "empty");
    set_up(NULL);
    assert_refused("", ERROR_INVALID, "empty");
}

TEST(test_records_that_do_not_match_the_state, set_up) {
    add("nocturnal.com", "A", "", ZONE_VALUES, "192.0.2.2");
    add("www.nocturnal.com", "CNAME", "", ZONE_CNAME, "x.com");
    assert_refused(SET_A, ERROR_NOT_FOUND, "www.nocturnal.com. CNAME");
    target.record_count = 1;
    assert_refused(SET_A SET_CNAME, ERROR_INVALID, "2 records");
    add("nocturnal.com.", "A", "", ZONE_VALUES, "192.0.2.2");
    assert_refused(SET_A SET_CNAME, ERROR_INVALID, "twice");
    target.record_count = DRIVER_RECORD_MAX + 1;
    assert_refused(SET_A, ERROR_INVALID, "empty");
}

#define CHECKED "<HealthCheckId>h</HealthCheckId>"
#define HALVES(first, second) HALF("PRIMARY", first, CHECKED) HALF("SECONDARY", second, "")

/* For the latch a simple record is made a pair: a move writes both halves. */
TEST(test_a_pair_in_place_of_a_simple_record, set_up) {
    static const struct spec_record_value standby = {.text = "192.0.2.2"};
    struct zone_value *value = add("nocturnal.com", "A", "", ZONE_VALUES, "192.0.2.1");
    assert_becomes(HALVES("192.0.2.1", "192.0.2.2"), HALVES("192.0.2.1", "192.0.2.1"));
    assert_string_equal(diff, "nocturnal.com A [SECONDARY]: 192.0.2.2 -> 192.0.2.1\n");
    value->second = &standby;
    assert_becomes(HALVES("192.0.2.1", "192.0.2.1"), HALVES("192.0.2.1", "192.0.2.2"));
    assert_true(zone_are_pairs(&before));
    assert_true(zone_pairs_follow(&before, "h"));
    assert_false(zone_pairs_follow(&before, "another"));
    char check[ZONE_CHECK_ID_SIZE];
    zone_find_check(&before, check);
    assert_string_equal(check, "h");
    uint32_t differing = 0;
    assert_int_equal(zone_differing(&target, &before, values, 1, &differing, &error), ERROR_OK);
    assert_int_equal(differing, 1);
    memset(&after, 0, sizeof after);
    assert_refused(SET_A, ERROR_INVALID, "isn't a failover pair yet");
    assert_false(zone_are_pairs(&before));
    assert_refused(HALF("PRIMARY", "192.0.2.1", CHECKED), ERROR_NOT_FOUND, "is not in the zone");
    assert_refused(HALF("SECONDARY", "192.0.2.1", ""), ERROR_NOT_FOUND, "is not in the zone");
    assert_refused(HALVES("192.0.2.1", "192.0.2.2") SET_CNAME, ERROR_INVALID, "holds 3 records");
}

/* `public_url` of a service. */
#include "spec_scene.h"

#define VALUES "{us-east-1: 192.0.2.1, us-west-2: 192.0.2.2}"
#define DNS                                                                                        \
    "dns: {zone: Z1, records: {shop.test: {type: A, values: " VALUES "}, "                         \
    "'*.b.shop.test': {type: A, values: " VALUES "}, note.shop.test: {type: TXT, values: " VALUES  \
    "}}}"
#define CHECK "api: {url: 'https://$region/'"

static char text[2048];

static enum error_code parse_service(const char *url, const char *checks, const char *more) {
    (void)snprintf(
        text, sizeof text,
        "version: 1\nregions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}\n"
        "services:\n  shop:\n    home: us-east-1\n    public_url: %s\n    checks: {%s}\n    %s\n",
        url, checks, more);
    return parse(text);
}

static const struct spec_public_url *parse_quietly(const char *url, const char *more) {
    assert_int_equal(parse_service(url, CHECK "}", more), ERROR_OK);
    assert_int_equal(findings.count, 0);
    return &spec->services[0].public_url;
}

TEST(the_short_form_and_the_mapping) {
    const struct spec_public_url *url = parse_quietly("https://Shop.Test.:8443/a?b", DNS);
    assert_string_equal(url->url, "https://Shop.Test.:8443/a?b");
    assert_string_equal(url->host, "shop.test");
    assert_string_equal(url->record, "shop.test");
    assert_true(url->expect_count == 1 && url->expect[0].low == 200 && url->expect[0].high == 299);
    assert_int_equal(url->standby, URL_STANDBY_UP);

    url = parse_quietly("{url: 'https://shop.test', expect: [302, 401], match: Cart, ca: ca.pem, "
                        "standby: skip}",
                        DNS);
    assert_true(url->expect_count == 2 && url->expect[1].low == 401);
    assert_string_equal(url->match, "Cart");
    assert_string_equal(url->ca_file, "ca.pem");
    assert_int_equal(url->standby, URL_STANDBY_SKIP);
}

TEST(the_record_is_found_or_named) {
    static const char *const rows[][2] = {
        {"http://x.a.b.shop.test/", "*.b.shop.test"},
        {"{url: 'https://www.test', record: Shop.Test.}", "shop.test"},
        {"{url: 'https://www.test', record: '*.b.shop.test'}", "*.b.shop.test"},
        {"{url: 'https://www.test', record: none}", ""},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_string_equal(parse_quietly(rows[i][0], DNS)->record, rows[i][1]);
    }
    assert_string_equal(parse_quietly("https://www.test", "dns: none")->record, "");

    assert_int_equal(parse_service("https://note.shop.test", CHECK "}", DNS), ERROR_OK);
    assert_int_equal(findings.count, 1);
    assert_non_null(
        strstr(findings.items[0].message, "note.shop.test is none of the service's records"));
    assert_non_null(strstr(findings.items[0].message, "else `record: none`"));
}

TEST(a_standby_that_is_idle_by_design_only_needs_its_certificate) {
    static const struct {
        const char *url, *checks, *more;
        enum url_standby standby;
    } rows[] = {
        {"https://a.test", CHECK "}", "policy: {lease: 15s}", URL_STANDBY_TLS},
        {"https://a.test", CHECK ", standby: skip}", "", URL_STANDBY_TLS},
        {"https://a.test", CHECK "}", "capacity: {a: {autoscaling: {group: a}, standby: 0}}",
         URL_STANDBY_TLS},
        {"https://a.test", CHECK "}", "capacity: {a: {autoscaling: {group: a}, standby: 1}}",
         URL_STANDBY_UP},
        {"https://a.test", CHECK "}, b: {url: 'tcp://$region:1', critical: false, standby: skip}",
         "", URL_STANDBY_UP},
        {"{url: 'https://a.test', standby: up}", CHECK "}", "policy: {lease: 15s}", URL_STANDBY_UP},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(parse_service(rows[i].url, rows[i].checks, rows[i].more), ERROR_OK);
        assert_int_equal(spec->services[0].public_url.standby, rows[i].standby);
    }
}

TEST(mistakes_are_named_without_the_password) {
    static const char *const rows[][2] = {
        {"shop.test", "must begin with https:// or http://"},
        {"tcp://shop.test:443", "must begin with https:// or http://"},
        {"https://me:hunter2@shop.test/", "must not carry a user or password"},
        {"https:///a", "has no host"},
        {"'https://shop.test/a b'", "a character that a URL can't have"},
        {"https://$region.shop.test/", "variables don't work here"},
        {"['https://shop.test']", "a single value"},
        {"{expect: 200}", "url"},
        {"{url: 'https://shop.test', insecure: true}", "insecure"},
        {"{url: 'http://shop.test', ca: ca.pem}", "only for https"},
        {"{url: 'https://shop.test', expect: ok}", "a status or a range"},
        {"{url: 'https://shop.test', record: note.shop.test}",
         "no A, AAAA or CNAME record 'note.shop.test'"},
        {"{url: 'https://shop.test', record: 'a b'}", "record"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(parse_service(rows[i][0], CHECK "}", DNS), ERROR_INVALID);
        if (findings.count != 1 || strstr(findings.items[0].message, rows[i][1]) == NULL) {
            print_findings();
            fail_msg("%s", rows[i][0]);
        }
        assert_null(strstr(findings.items[0].message, "hunter2"));
    }
}

TEST(it_needs_feature_level_4) {
    (void)parse_quietly("https://shop.test", DNS);
    assert_string_equal(spec_beyond_level(spec, 3), "`public_url`");
    assert_null(spec_beyond_level(spec, 4));
}

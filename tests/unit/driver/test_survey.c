/* What a survey finds in a zone beside the record sets of the spec, and what it leaves alone. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "records.h"
#include "reader.h"

enum { EAST, WEST };

#define ZONE "Z1234567890ABC"
#define SHOP "shop.nocturnal.com"
#define EAST_LB "a.us-east-1.elb.amazonaws.com"
#define WEST_LB "b.us-west-2.elb.amazonaws.com"

/* NOLINTBEGIN(bugprone-macro-parentheses): pieces of literals */
#define PLAIN_WITH(name, type, more, values)                                                       \
    SET(NAME_TYPE(name ".", type) more "<TTL>60</TTL>" VALUES(values))
#define PLAIN(name, type, value) PLAIN_WITH(name, type, "", VALUE(value))
#define ALIAS_IN(zone, name, type, more, target, evaluates)                                        \
    SET(NAME_TYPE(name ".", type) more                                                             \
        "<AliasTarget><HostedZoneId>" zone "</HostedZoneId><DNSName>" target                       \
        ".</DNSName><EvaluateTargetHealth>" evaluates "</EvaluateTargetHealth></AliasTarget>")
#define ALIAS_WITH(...) ALIAS_IN("Z35SXDOTRQ7X7K", __VA_ARGS__)
#define ALIAS(name, type, target) ALIAS_WITH(name, type, "", target, "false")
#define ID(identifier, routing) "<SetIdentifier>" identifier "</SetIdentifier>" routing
#define WEIGHT(weight) "<Weight>" weight "</Weight>"
#define ROLE(role) "<Failover>" role "</Failover>"
#define CHECK "<HealthCheckId>c</HealthCheckId>"
#define SHOP_A ALIAS(SHOP, "A", EAST_LB)
#define PAIR(more, evaluates)                                                                      \
    ALIAS_WITH(SHOP, "A", ID("east", ROLE("PRIMARY") more), EAST_LB, evaluates)                    \
    ALIAS_IN("Z1H1FL5HABSF5", SHOP, "A", ID("west", ROLE("SECONDARY")), WEST_LB, evaluates)
#define WEIGHTS(east, west, evaluates)                                                             \
    ALIAS_WITH(SHOP, "A", ID("east", WEIGHT(east)), EAST_LB, evaluates)                            \
    ALIAS_IN("Z1H1FL5HABSF5", SHOP, "A", ID("west", WEIGHT(west)), WEST_LB, evaluates)
/* NOLINTEND(bugprone-macro-parentheses) */

static struct {
    struct state *state;
    struct spec_service *service;
    struct spec_record *record;
    const char *server;
    bool is_part; /* the reply doesn't begin at the zone's start */
    struct zone_target target;
    struct driver_reading reading;
    struct zone_apex apex;
    struct zone_questions questions;
    struct name_findings findings;
} test;

static void describe(enum record_kind kind, const char *east, const char *west, const char *zone) {
    *test.record = (struct spec_record){.name = SHOP, .kind = kind};
    (void)TEXT_COPY(test.record->type, kind == RECORD_CNAME ? "CNAME" : "A");
    for (uint32_t r = EAST; r <= WEST; r++) {
        (void)TEXT_COPY(test.record->value[r].text, r == EAST ? east : west);
        (void)TEXT_COPY(test.record->value[r].zone_id, zone);
    }
}

static void route(enum record_routing routing) {
    test.record->routing = routing;
    (void)TEXT_COPY(test.record->value[EAST].set_identifier, "east");
    (void)TEXT_COPY(test.record->value[WEST].set_identifier, "west");
}

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    test.state = allocate_zeroed(sizeof *test.state);
    test.server = "NS-1.awsdns-01.org.";
    struct spec *spec = &test.state->spec;
    spec->region_count = 2;
    (void)TEXT_COPY(spec->regions[EAST].name, "east");
    (void)TEXT_COPY(spec->regions[WEST].name, "west");
    spec->service_count = 1;
    test.service = &spec->services[0];
    test.service->mode = MODE_AUTO;
    test.service->targets[test.service->target_count++] = WEST;
    test.service->zone_count = 1;
    (void)TEXT_COPY(test.service->zones[0].id, ZONE);
    test.record = &test.service->records[test.service->record_count++];
    describe(RECORD_ALIAS, EAST_LB, WEST_LB, "");
    test.state->services[0].active = NONE_INDEX; /* as before an adoption */
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    free(test.state);
    return 0;
}

#define SURVEY set_up, tear_down

static struct zone_view view(void) {
    return (struct zone_view){test.state, 0, 0, &test.target, &test.reading};
}

/* Reads and judges a zone that has these sets. */
static void survey(const char *sets) {
    struct buffer body = {0};
    struct route53_query query = {.name = ""};
    struct route53_listing_part page;
    struct route53_reader *reader;
    struct zone_listing listing = {.count = 0};
    struct error error;
    bool done;
    buffer_append_text(&body, "<ListResourceRecordSetsResponse><ResourceRecordSets>");
    if (test.is_part) {
        (void)TEXT_COPY(query.name, "_noctua-nocturnal.nocturnal.com.");
    } else {
        buffer_append_format(
            &body, PLAIN("nocturnal.com", "NS", "%s") PLAIN("nocturnal.com", "SOA", "a. b. 1"),
            test.server);
    }
    buffer_append_format(&body,
                         "%s</ResourceRecordSets><IsTruncated>false</IsTruncated>"
                         "</ListResourceRecordSetsResponse>",
                         sets);
    records_make_target(&test.target);
    zone_name_records(test.state, 0, 0, &test.target);
    assert_int_equal(route53_read_listing_part(body.data, body.size_bytes, &page, &error), 0);
    assert_int_equal(route53_reader_create(&test.target, &reader, &error), ERROR_OK);
    assert_int_equal(route53_reader_take(reader, &query, &page, &done, &error), ERROR_OK);
    assert_true(done);
    route53_reader_result(reader, &test.reading);
    route53_listing_take(&listing, &test.target, &query, &page);
    test.reading.zone.listing = &listing;
    test.findings = (struct name_findings){.count = 0};
    const struct zone_view seen = view();
    zone_survey(&seen, &test.apex, &test.findings, &test.questions);
    test.reading.zone.listing = NULL;
    zone_listing_finish(&listing);
    route53_reader_destroy(reader);
    route53_listing_part_finish(&page);
    buffer_finish(&body);
}

static void expect_part(const char *text, const char *part) {
    if (strstr(text, part) == NULL) {
        fail_msg("no '%s' in: %s", part, text);
    }
}

static void expect_only(enum name_problem problem, const char *words) {
    if (test.findings.count != 1) {
        fail_msg("%u findings for '%s': %s", test.findings.count, words,
                 test.findings.items[1].words);
    }
    expect_part(test.findings.items[0].words, words);
    assert_int_equal(test.findings.items[0].problem, problem);
}

static void expect(const char *sets, enum name_problem problem, const char *words) {
    survey(sets);
    expect_only(problem, words);
}

static void expect_nothing(const char *sets) {
    survey(sets);
    assert_string_equal(test.findings.items[0].words, "");
}

TEST(test_the_other_family, SURVEY) {
    expect(SHOP_A ALIAS(SHOP, "AAAA", EAST_LB), NAME_LEFT_BEHIND,
           SHOP " AAAA isn't in the spec, so users with IPv6 keep going to " EAST_LB);
    expect(SHOP_A PLAIN_WITH(SHOP, "AAAA", ID("a", "<Region>us-east-1</Region>"), VALUE("::1")),
           NAME_LEFT_BEHIND, "write `types: [A, AAAA]`");
    expect(SHOP_A PLAIN_WITH(SHOP, "AAAA", ID("a", "<GeoProximityLocation/>"), VALUE("::1")),
           NAME_LEFT_BEHIND, "going to ::1");
    (void)TEXT_COPY(test.record->type, "AAAA");
    expect(SHOP_A ALIAS(SHOP, "AAAA", EAST_LB), NAME_LEFT_BEHIND, "users with IPv4");
    (void)TEXT_COPY(test.record->name, "*.nocturnal.com");
    expect(ALIAS("\\052.nocturnal.com", "A", EAST_LB) ALIAS("\\052.nocturnal.com", "AAAA", EAST_LB),
           NAME_LEFT_BEHIND, "*.nocturnal.com A isn't");
}

TEST(test_one_mistake_gives_one_finding, SURVEY) {
    expect(SHOP_A ALIAS(SHOP, "AAAA", EAST_LB) ALIAS("www." SHOP, "A", SHOP)
               ALIAS("www." SHOP, "AAAA", SHOP),
           NAME_LEFT_BEHIND, "write `types: [A, AAAA]`");
    describe(RECORD_CNAME, EAST_LB, WEST_LB, "");
    expect_nothing(SHOP_A); /* the obstacle says what to write, and a CNAME has no `types` */
}

TEST(test_what_another_service_moves, SURVEY) {
    struct spec_service *other = &test.state->spec.services[test.state->spec.service_count++];
    *other = *test.service;
    (void)TEXT_COPY(other->records[0].type, "AAAA");
    expect_nothing(SHOP_A ALIAS(SHOP, "AAAA", EAST_LB));
    (void)TEXT_COPY(other->zones[0].id, "ZPRIVATE");
    expect(SHOP_A ALIAS(SHOP, "AAAA", EAST_LB), NAME_LEFT_BEHIND, "AAAA");
    (void)TEXT_COPY(other->records[0].name, "v6.nocturnal.com");
    expect_nothing(SHOP_A ALIAS(SHOP, "AAAA", "v6.nocturnal.com"));
}

TEST(test_harmless_sets, SURVEY) {
    expect_nothing(SHOP_A PLAIN(SHOP, "TXT", "\"v=spf1\"") PLAIN(SHOP, "MX", "1 " EAST_LB));
    expect_nothing(SHOP_A PLAIN(SHOP, "CAA", "0 issue \"a\"") PLAIN(SHOP, "HTTPS", "1 . alpn=h2"));
    expect_nothing(SHOP_A PLAIN(SHOP, "HTTPS", "1 Shop.nocturnal.com. port=8443"));
    expect_nothing(SHOP_A ALIAS("us-east-1." SHOP, "A", EAST_LB));
    expect_nothing(SHOP_A PLAIN("www." SHOP, "CNAME", SHOP));
    expect_nothing(SHOP_A PLAIN("www." SHOP, "CNAME", "pages.example.org"));
    expect_nothing(SHOP_A PLAIN("_sip._tcp." SHOP, "SRV", "1 1 5060 sip.example.org"));
    expect_nothing(SHOP_A PLAIN_WITH("_db._tcp." SHOP, "SRV", "",
                                     VALUE("1 1 1 " EAST_LB) VALUE("1 1 1 " WEST_LB)));
    expect_nothing(SHOP_A PLAIN("_dns." SHOP, "SVCB", "1 dns.example.org. ipv4hint=192.0.2.53"));
    expect_nothing(SHOP_A PLAIN("other.nocturnal.com", "NS", "ns.example.org"));
    expect_nothing(ALIAS_WITH(SHOP, "A", CHECK, EAST_LB, "true"));
}

TEST(test_other_types_and_names, SURVEY) {
    expect(SHOP_A PLAIN(SHOP, "HTTPS", "1 . alpn=h2 ipv4hint=192.0.2.1"), NAME_LEFT_BEHIND,
           "HTTPS has address hints");
    expect(SHOP_A PLAIN_WITH(SHOP, "HTTPS", "", VALUE("1 .") VALUE("2 " EAST_LB ".")),
           NAME_LEFT_BEHIND, "keeps sending clients to " EAST_LB " after");
    expect(SHOP_A ALIAS(SHOP, "HTTPS", "d1.cloudfront.net"), NAME_LEFT_BEHIND, "d1.cloudfront.net");
    expect(SHOP_A PLAIN("_8443._api." SHOP, "SVCB", "0 " EAST_LB), NAME_LEFT_BEHIND, "SVCB keeps");
    expect(SHOP_A PLAIN("_x._tcp." SHOP, "SRV", "1 1 443 e.nocturnal.com.")
               ALIAS("e.nocturnal.com", "A", EAST_LB),
           NAME_LEFT_BEHIND, "SRV keeps sending clients to east");
    expect(SHOP_A PLAIN("www." SHOP, "CNAME", "dualstack." EAST_LB), NAME_LEFT_BEHIND,
           "www." SHOP " CNAME isn't in the spec, and keeps leading to east");
    describe(RECORD_VALUES, "192.0.2.1", "192.0.2.2", "");
    (void)TEXT_COPY(test.record->name, "www." SHOP);
    expect(PLAIN(SHOP, "A", "192.0.2.1") PLAIN("www." SHOP, "A", "192.0.2.1"), NAME_LEFT_BEHIND,
           "point it to www." SHOP);
}

#define SPARE(identifier, weight)                                                                  \
    ALIAS_WITH(SHOP, "A", ID(identifier, WEIGHT(weight)), "x.y", "false")

TEST(test_further_weighted_sets, SURVEY) {
    route(ROUTING_WEIGHTED);
    expect_nothing(WEIGHTS("1", "0", "false") SPARE("old", "0"));
    expect(WEIGHTS("1", "0", "false") SPARE("new\nline", "1"), NAME_LEFT_BEHIND,
           "set new line keeps its share");
    struct buffer sets = {0};
    buffer_append_text(&sets, WEIGHTS("1", "0", "false"));
    for (unsigned i = 0; i < NAME_FINDING_MAX + 3; i++) {
        buffer_append_format(&sets, SPARE("%u", "1"), i);
    }
    survey(sets.data);
    assert_int_equal(test.findings.count, NAME_FINDING_MAX);
    assert_int_equal(test.findings.left_out, 3);
    buffer_finish(&sets);
}

TEST(test_route53_moves_users_by_itself, SURVEY) {
    route(ROUTING_FAILOVER);
    expect_nothing(PAIR("", "false"));
    expect(PAIR("", "true"), NAME_MOVES_ITSELF, "has EvaluateTargetHealth");
    expect(PAIR(CHECK, "false"), NAME_MOVES_ITSELF, "has a health check");
    test.service->policy.lease_ms = 1000;
    expect(PAIR(CHECK, "false"), NAME_MOVES_EARLY, "before the lease has moved");
    test.service->capacity_count = 1;
    expect(PAIR(CHECK, "false"), NAME_MOVES_EARLY, "before capacity is raised");
    test.service->mongo.used = true;
    expect(PAIR(CHECK, "false"), NAME_MOVES_EARLY, "before the database has moved");
    test.service->mode = MODE_ADVISE;
    route(ROUTING_WEIGHTED);
    expect(WEIGHTS("1", "0", "true"), NAME_MOVES_EARLY, "before a person has decided");
}

TEST(test_a_latch_is_noctuas_own, SURVEY) {
    test.service->latch.region = WEST;
    (void)TEXT_COPY(test.service->latch.bucket.id, "latch");
    expect_nothing(PAIR(CHECK, "false"));
    expect(PAIR(CHECK, "true"), NAME_MOVES_ITSELF, "EvaluateTargetHealth");
}

TEST(test_a_delegated_name, SURVEY) {
    expect(SHOP_A PLAIN(SHOP, "NS", "ns.example.org"), NAME_NO_EFFECT, "NS record of " SHOP);
    (void)TEXT_COPY(test.record->name, "a." SHOP);
    expect(PLAIN(SHOP, "NS", "ns.example.org") ALIAS("a." SHOP, "A", EAST_LB), NAME_NO_EFFECT,
           "hands this name to other name servers");
}

#define E "e.nocturnal.com"
#define W "w.nocturnal.com"
#define TO_E ALIAS(SHOP, "A", E) ALIAS(E, "A", EAST_LB)

TEST(test_an_alias_within_the_zone, SURVEY) {
    describe(RECORD_ALIAS, E, W, ZONE);
    expect_nothing(TO_E ALIAS(W, "A", WEST_LB));
    assert_int_equal(test.questions.count, 2);
    assert_string_equal(test.questions.items[WEST].name, WEST_LB);
    expect(TO_E, NAME_REFUSED, "alias for west, because zone " ZONE " has no A record " W);
    expect(TO_E PLAIN(W, "CNAME", WEST_LB), NAME_REFUSED, "has no A record");
    expect(TO_E ALIAS(W, "A", SHOP), NAME_REFUSED, "leads back to itself in west");
    expect(TO_E ALIAS(W, "A", "dualstack." EAST_LB), NAME_NO_EFFECT, "in both east and west");
    test.is_part = true;
    expect_nothing(TO_E);
    describe(RECORD_ALIAS, E, "w.example.com", ZONE);
    expect(TO_E, NAME_REFUSED, "has no A record w.example.com");
    describe(RECORD_ALIAS, EAST_LB, "d1.cloudfront.net", "");
    expect(ALIAS_WITH(SHOP, "A", "", EAST_LB, "true"), NAME_REFUSED, "alias to CloudFront");
}

#define BY_CNAME PLAIN(SHOP, "CNAME", E) PLAIN(E, "A", "192.0.2.1")

TEST(test_a_cname_within_the_zone, SURVEY) {
    describe(RECORD_CNAME, E, W, "");
    expect_nothing(BY_CNAME PLAIN(W, "AAAA", "2001:db8::1"));
    expect_nothing(BY_CNAME PLAIN("\\052.nocturnal.com", "A", "192.0.2.2"));
    expect_nothing(BY_CNAME PLAIN(W, "NS", "ns.example.org"));
    assert_string_equal(test.questions.items[0].name, W);
    expect(BY_CNAME, NAME_LEADS_NOWHERE, "in west, because the zone has no address for " W);
    expect(BY_CNAME PLAIN(W, "TXT", "\"a\"") PLAIN("\\052.nocturnal.com", "A", "192.0.2.2"),
           NAME_LEADS_NOWHERE, "no address for " W);
    expect(BY_CNAME PLAIN(W, "CNAME", "gone.nocturnal.com"), NAME_LEADS_NOWHERE, "for gone.");
    expect_nothing(BY_CNAME PLAIN(W, "CNAME", "x.nocturnal.com")
                       PLAIN("x.nocturnal.com", "CNAME", W)); /* ends, although it has no end */
    (void)TEXT_COPY(test.record->name, "*.nocturnal.com");
    expect(PLAIN("\\052.nocturnal.com", "CNAME", E) PLAIN(E, "A", "192.0.2.1"), NAME_REFUSED,
           "leads back to itself in west");
    describe(RECORD_CNAME, E, W, "");
    test.server = "ns-0.awsdns-us-gov-00.com.";
    expect_nothing(BY_CNAME);
    assert_string_equal(test.questions.domain, "");
}

static void answer(enum zone_presence east, enum zone_presence west, enum zone_presence other) {
    test.questions.items[EAST].wanted = east;
    test.questions.items[WEST].wanted = west;
    test.questions.items[WEST].other = other;
    test.findings = (struct name_findings){.count = 0};
    zone_judge_answers(&test.state->spec, 0, 0, &test.apex, &test.questions, &test.findings);
}

TEST(test_a_resolvers_answers, SURVEY) {
    survey(SHOP_A);
    answer(ZONE_UNKNOWN, ZONE_ABSENT, ZONE_UNKNOWN);
    assert_int_equal(test.findings.count, 0);
    answer(ZONE_UNKNOWN, ZONE_ABSENT, ZONE_ABSENT);
    expect_only(NAME_LEADS_NOWHERE, "in west, because " WEST_LB " doesn't resolve");
    answer(ZONE_PRESENT, ZONE_ABSENT, ZONE_PRESENT);
    expect_only(NAME_LEADS_NOWHERE, "has no IPv4 address");

    describe(RECORD_CNAME, "e.example.org", "w.example.org", "");
    survey(PLAIN(SHOP, "CNAME", "e.example.org"));
    answer(ZONE_PRESENT, ZONE_ABSENT, ZONE_PRESENT);
    assert_int_equal(test.findings.count, 0);
    answer(ZONE_UNKNOWN, ZONE_ABSENT, ZONE_ABSENT); /* the resolver may not see these names */
    assert_int_equal(test.findings.count, 0);
    answer(ZONE_PRESENT, ZONE_ABSENT, ZONE_ABSENT);
    expect_only(NAME_LEADS_NOWHERE, "w.example.org doesn't resolve");
    test.apex.is_private = true;
    answer(ZONE_PRESENT, ZONE_ABSENT, ZONE_ABSENT);
    assert_int_equal(test.findings.count, 0);
}

/* Many tools create an AAAA alias beside each A alias, whether or not its target has IPv6. */
TEST(test_an_alias_for_ipv6_that_no_region_has, SURVEY) {
    (void)TEXT_COPY(test.record->type, "AAAA");
    survey(ALIAS(SHOP, "AAAA", EAST_LB));
    test.questions.items[EAST].other = ZONE_PRESENT;
    answer(ZONE_ABSENT, ZONE_ABSENT, ZONE_PRESENT);
    assert_int_equal(test.findings.count, 2);

    struct spec_record *ipv4 = &test.service->records[test.service->record_count++];
    *ipv4 = *test.record;
    (void)TEXT_COPY(ipv4->type, "A");
    answer(ZONE_ABSENT, ZONE_ABSENT, ZONE_PRESENT);
    assert_string_equal(test.findings.items[0].words, "");
    test.questions.items[EAST].other = ZONE_UNKNOWN;
    answer(ZONE_PRESENT, ZONE_ABSENT, ZONE_PRESENT);
    expect_only(NAME_LEADS_NOWHERE, "in west, because " WEST_LB " has no IPv6 address");
}

/* A company's own servers often answer for its domain inside its network, where the nodes run. */
TEST(test_a_domain_with_an_internal_view, SURVEY) {
    static const char *const servers[] = {"dc1.nocturnal.com\n", "dc1.corp.local\n",
                                          "ns.corp.internal\n", "localhost\n"};
    survey(SHOP_A);
    for (size_t i = 0; i < ARRAY_LENGTH(servers); i++) {
        (void)TEXT_COPY(test.questions.servers, servers[i]);
        answer(ZONE_PRESENT, ZONE_PRESENT, ZONE_UNKNOWN);
        assert_string_equal(test.findings.items[0].words, "");
    }
    (void)TEXT_COPY(test.questions.domain, "net"); /* the zone's domain isn't registered */
    (void)TEXT_COPY(test.questions.servers, "a.gtld-servers.net\n");
    answer(ZONE_PRESENT, ZONE_PRESENT, ZONE_UNKNOWN);
    expect_only(NAME_NO_EFFECT, "resolvers ask a.gtld-servers.net");
}

TEST(test_a_zone_that_is_not_in_force, SURVEY) {
    survey(SHOP_A);
    assert_string_equal(test.questions.domain, "nocturnal.com");
    (void)TEXT_COPY(test.questions.servers, "ns.example.org\nns-1.awsdns-01.org\n");
    answer(ZONE_PRESENT, ZONE_PRESENT, ZONE_UNKNOWN);
    assert_int_equal(test.findings.count, 0);
    (void)TEXT_COPY(test.questions.servers, "ns.example.org\nns-1.awsdns-01.org.uk\n");
    answer(ZONE_PRESENT, ZONE_PRESENT, ZONE_UNKNOWN);
    expect_only(NAME_NO_EFFECT, "resolvers ask ns.example.org for nocturnal.com");
}

static void expect_obstacle(const char *sets, const char *words) {
    survey(sets);
    expect_part(test.reading.obstacle.whole, words);
}

static const char *advice_on(const char *sets) {
    survey(sets);
    const struct zone_view seen = view();
    return zone_advise_on_difference(&seen);
}

TEST(test_refusals_name_the_key, SURVEY) {
    expect_obstacle(WEIGHTS("50", "50", "false"),
                    "write `routing: weighted` and the zone's ids in `sets`, and give the standby "
                    "weight 0");
    expect_obstacle(PLAIN(SHOP, "CNAME", EAST_LB), "write `cname`");
    expect_part(advice_on(PAIR("", "false")), "write `routing: failover`");
    assert_string_equal(advice_on(SHOP_A), "");
    route(ROUTING_WEIGHTED);
    expect_part(advice_on(WEIGHTS("50", "50", "false")), "give the others weight 0");
    assert_string_equal(advice_on(WEIGHTS("0", "50", "false")), "");
    expect_obstacle(SHOP_A, "take `routing` and `sets` out");
    route(ROUTING_FAILOVER);
    assert_string_equal(advice_on(PAIR("", "false")), "");
    (void)TEXT_COPY(test.record->value[EAST].set_identifier, "us-east-1");
    expect_obstacle(PAIR("", "false"), "the ids of both sets in `sets`");
    describe(RECORD_CNAME, EAST_LB, WEST_LB, "");
    expect_obstacle(SHOP_A, "a CNAME can't stand beside it");
}

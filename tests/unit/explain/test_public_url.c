/* What `ready` and `status` make of the requests of `public_url`. n1 stands in the active region,
 * n2 in the standby, and n3 in the witness region. */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/ready.h"
#include "shown.h"

#define N1 1u
#define N2 2u
#define N3 4u

static struct facts facts;
static struct spec_public_url *url;

static void find(uint32_t nodes, uint32_t region, enum url_family family,
                 struct url_finding finding) {
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        if ((nodes >> n & 1) != 0) {
            group.reports[n]->opinions[0][region].public_url[family] = finding;
        }
    }
}
#define FIND(nodes, region, family, ...)                                                           \
    find(nodes, region, family, (struct url_finding){.outcome = __VA_ARGS__})

/* The URL works over IPv4 in both regions. */
static void begin(void) {
    struct spec_service *spec = &group.state->spec.services[0];
    url = &spec->public_url;
    *url = (struct spec_public_url){.url = "https://a.test/", .host = "a.test", .record = "a.test"};
    spec->records[0] = (struct spec_record){
        .name = "a.test",
        .type = "A",
        .kind = RECORD_VALUES,
        .value = {[EAST].text = "192.0.2.1", [WEST].text = "192.0.2.2\n192.0.2.3"}};
    spec->records[1] =
        (struct spec_record){.name = "a.test",
                             .type = "AAAA",
                             .value = {[EAST].text = "e.test", [WEST].text = "w.test"}};
    spec->record_count = 2;
    group_report(&group, EVERYBODY, all_up);
    scene_facts(&group, LEADER_PLACE, &facts);
    FIND(EVERYBODY, EAST, URL_IPV4, URL_WORKS);
    FIND(EVERYBODY, WEST, URL_IPV4, URL_WORKS);
}

/* Expects this many rows "public url" with the result, of which one contains `part`. */
static void expect_rows(const char *result, size_t count, const char *part) {
    struct move_preview preview;
    bool is_ready, has_part = count == 0;
    size_t i, found = 0;
    json_t *row;
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &is_ready));
    json_array_foreach(at("rows"), i, row) {
        const char *value = json_string_value(json_object_get(row, "value"));
        if (text_equal(json_string_value(json_object_get(row, "what")), "public url") &&
            text_equal(json_string_value(json_object_get(row, "result")), result)) {
            found++;
            has_part = has_part || strstr(value, part) != NULL;
            print_message("%s\n", value);
        }
    }
    assert_int_equal(found, count);
    assert_true(has_part);
}

static void expect_warning(const char *part) {
    expect_rows("warning", 1, part);
    expect_rows("FAIL", 0, "");
}

static void expect_pass(const char *part) {
    expect_rows("warning", 0, "");
    expect_rows("pass", 1, part);
}

TEST(a_fault_names_the_region_the_value_and_the_cause, SHOWN) {
    begin();
    expect_pass("us-east-1 works over IPv4; us-west-2 works over IPv4");
    FIND(EVERYBODY, WEST, URL_IPV4, URL_STATUS, .status = 404, .address = 1);
    expect_warning(
        "a.test in us-west-2 (192.0.2.3) answers 404, as seen by n1, n2, n3. Users would "
        "fail there: check the load balancer's rule");
    for (unsigned outcome = URL_NO_CA; outcome < URL_CONNECTED; outcome++) {
        FIND(EVERYBODY, WEST, URL_IPV4, (enum url_outcome)outcome);
        expect_warning("(192.0.2.2)");
    }
    FIND(EVERYBODY, WEST, URL_IPV4, URL_NOT_TRIED);
    expect_warning("us-west-2 is not tried yet");
}

TEST(a_login_or_a_redirect_in_every_region_is_not_called_a_failure, SHOWN) {
    static const struct url_finding findings[] = {
        {URL_REDIRECTED, 301, 0}, {URL_STATUS, 401, 0}, {URL_STATUS, 403, 0}, {URL_STATUS, 429, 0}};
    begin();
    for (size_t i = 0; i < ARRAY_LENGTH(findings); i++) {
        FIND(EVERYBODY, EAST, URL_IPV4, URL_WORKS);
        find(EVERYBODY, WEST, URL_IPV4, findings[i]);
        expect_warning("Users would fail there");
        find(EVERYBODY, EAST, URL_IPV4, findings[i]);
        expect_rows("warning", 2, "That doesn't show whether users are served: write");
    }
}

TEST(a_silent_standby_may_be_idle_by_design, SHOWN) {
    begin();
    FIND(EVERYBODY, WEST, URL_IPV4, URL_STATUS, .status = 503);
    expect_warning("write `standby: tls`");
    FIND(EVERYBODY, WEST, URL_IPV4, URL_NO_CONNECTION);
    expect_warning("write `standby: tls`");
}

TEST(one_nodes_trouble_is_told_apart, SHOWN) {
    begin();
    FIND(N3, WEST, URL_IPV4, URL_NO_CONNECTION);
    expect_warning(
        "takes no connection, as seen by n3, but it works for n1, n2: check the failing");
    FIND(N1 | N2, WEST, URL_IPV4, URL_OTHER_NAME);
    expect_rows("warning", 2, "for another name, as seen by n1, n2. Users would fail");
}

TEST(nodes_without_ipv6_give_no_warning, SHOWN) {
    begin();
    FIND(EVERYBODY, EAST, URL_IPV6, URL_NO_CONNECTION);
    FIND(EVERYBODY, WEST, URL_IPV6, URL_NO_CONNECTION);
    expect_pass("us-west-2 works over IPv4");
    FIND(N1, EAST, URL_IPV6, URL_WORKS); /* only within its own region */
    expect_pass("us-east-1 works over IPv4 and IPv6; us-west-2 works over IPv4");
    FIND(N3, EAST, URL_IPV6, URL_WORKS);
    expect_warning("in us-west-2 (w.test, IPv6) takes no connection, as seen by n3. Users");
    FIND(N2, WEST, URL_IPV6, URL_WORKS);
    expect_pass("us-west-2 works over IPv4 and IPv6");
}

TEST(a_family_may_lack_addresses_only_in_all_regions, SHOWN) {
    begin();
    FIND(EVERYBODY, EAST, URL_IPV6, URL_NO_ADDRESS);
    FIND(EVERYBODY, WEST, URL_IPV6, URL_NO_ADDRESS);
    expect_pass("works over IPv4");
    FIND(EVERYBODY, EAST, URL_IPV6, URL_NO_CONNECTION);
    expect_warning("(w.test, IPv6) has no address");
    FIND(EVERYBODY, WEST, URL_IPV4, URL_NO_ADDRESS);
    expect_warning("(192.0.2.2) has no address");
}

TEST(an_idle_standby_needs_no_listener_but_the_right_certificate, SHOWN) {
    begin();
    url->standby = URL_STANDBY_TLS;
    FIND(EVERYBODY, WEST, URL_IPV4, URL_NO_CONNECTION);
    expect_pass("us-west-2 answers only when active");
    FIND(EVERYBODY, WEST, URL_IPV4, URL_EXPIRED);
    expect_warning("has expired");
    url->standby = URL_STANDBY_SKIP;
    FIND(EVERYBODY, WEST, URL_IPV4, URL_NOT_TRIED);
    expect_pass("us-west-2 is skipped");
    FIND(EVERYBODY, EAST, URL_IPV4, URL_NO_CONNECTION);
    expect_warning("in us-east-1 (192.0.2.1) takes no connection");
}

TEST(status_cautions_only_if_users_are_known_to_fail, SHOWN) {
    static const struct {
        enum served_result result;
        const char *word, *text;
        size_t concerns;
    } rows[] = {
        {SERVED_YES, "served", "Users are served: why.", 0},
        {SERVED_UNKNOWN, "not-verified", "Whether users are served isn't verified: why.", 0},
        {SERVED_NO, "not-served", "Users are not served: why.", 1},
    };
    begin();
    keep(document_service(&facts, 0));
    expect_null("users");
    size_t concerns_before = json_array_size(at("concerns"));
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        scene_read_served(&facts, (struct served_facts){.result = rows[i].result,
                                                        .asked_ms = facts.now_ms - 5,
                                                        .words = MARKED_OF("why")});
        keep(document_service(&facts, 0));
        expect_text("users.result", rows[i].word);
        expect_text("users.text", rows[i].text);
        expect_number("users.age_ms", 5);
        assert_int_equal(json_array_size(at("concerns")), concerns_before + rows[i].concerns);
    }
}

TEST(one_good_answer_among_many_errors_does_not_speak_for_all_users, SHOWN) {
    begin();
    group.errors[EAST] = ERRORS_MANY;
    (void)group_run(&group, EVERYBODY, all_up, 5, 1000, NULL);
    scene_read_served(&facts,
                      (struct served_facts){.result = SERVED_YES, .words = MARKED_OF("why")});
    keep(document_service(&facts, 0));
    expect_text("users.text", "Many probes fail, but this request was served: why.");
}

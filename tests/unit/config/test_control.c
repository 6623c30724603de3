/* In which region a control host lies, judging by the addresses that the group knows. */
#include "spec_scene.h"

#include "config/control.h"
#include "value/table.h"

enum { NOWHERE = 0, EAST = 1, WEST = 2 };

static const char text[] =
    "version: 1\n"
    "regions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}\n"
    "services:\n"
    "  shop:\n"
    "    home: us-east-1\n"
    "    checks:\n"
    "      own: {url: {us-east-1: 'https://a.shop.test/', us-west-2: 'https://b.shop.test/'}}\n"
    "      ports: {url: {us-east-1: 'http://127.0.0.1:81/', us-west-2: 'http://127.0.0.1:82'}}\n"
    "      six: {url: {us-east-1: 'tcp://[2001:db8::1]:81', us-west-2: 'tcp://C.test:81'}}\n"
    "      paths: {url: 'https://gate.shop.test/$region'}\n"
    "    dns:\n"
    "      zone: Z1\n"
    "      records:\n"
    "        shop.test:\n"
    "          type: A\n"
    "          values: {us-east-1: [192.0.2.1, 192.0.2.11], us-west-2: [192.0.2.2]}\n"
    "        www.shop.test:\n"
    "          cname: {us-east-1: one.cdn.test, us-west-2: two.cdn.test}\n";

static struct state group;
static struct node_config config = {.peers = {{"n1", {"10.0.0.1", 7600}}}, .peer_count = 1};

static uint32_t regions_of(const char *const *hosts, uint32_t count) {
    config.control_count = count;
    for (uint32_t i = 0; i < count; i++) {
        assert_true(value_parse_address(hosts[i], &config.control[i]));
    }
    return control_needed_regions(&config, &group);
}

TEST(test_a_host_lies_where_the_group_knows_it) {
    static const struct {
        const char *host;
        uint32_t regions;
    } rows[] = {
        {"a.shop.test:443", EAST},
        {"A.Shop.Test.:22", EAST},
        {"b.shop.test:443", WEST},
        {"aa.shop.test:443", NOWHERE},
        {"127.0.0.1:81", EAST},
        {"127.0.0.1:82", WEST},
        {"127.0.0.1:83", NOWHERE},
        {"[2001:db8::1]:443", EAST},
        {"c.test:443", WEST},
        {"gate.shop.test:443", NOWHERE},
        {"192.0.2.11:443", EAST},
        {"192.0.2.111:443", NOWHERE},
        {"two.cdn.test:443", WEST},
        {"shop.test:443", EAST},
        {"db1.test:27017", EAST},
        {"db1.outside.test:27017", EAST},
        {"10.0.0.1:22", EAST},
        {"api-us-east-1.test:443", EAST},
        {"us-east-11.test:443", NOWHERE},
        {"sts.eu-central-1.amazonaws.com:443", NOWHERE},
    };
    char warning[FINDING_MESSAGE_SIZE];
    assert_int_equal(parse(text), ERROR_OK);
    uint32_t east = spec_find_region(spec, "us-east-1"), west = spec_find_region(spec, "us-west-2");
    group.spec = *spec;
    group.node_count = 1;
    group.nodes[0] = (struct node){.id = 1, .name = "n1", .region = "us-east-1"};
    group.services[0].active = east;
    group.services[0].roster =
        (struct roster){.hosts = {"db1.test:27017"},
                        .members = {{.horizons = {"db1.outside.test:27017"}, .tag = "US_EAST_1"}}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        uint32_t wanted =
            rows[i].regions == NOWHERE ? 0 : 1u << (rows[i].regions == EAST ? east : west);
        if (regions_of(&rows[i].host, 1) != wanted) {
            fail_msg("%s", rows[i].host);
        }
    }
    const char *const hosts[] = {"a.shop.test:443", "outside.test:443", "192.0.2.1:443"};
    assert_int_equal(regions_of(hosts, 2), 0); /* half of them are enough */
    assert_int_equal(regions_of(hosts, 3), 1u << east);
    assert_true(control_warn(config.control, 1, spec, warning, sizeof warning));
    assert_non_null(strstr(warning, "a.shop.test lies in us-east-1"));
    group.services[0].active = west;
    (void)TEXT_COPY(group.spec.services[0].public_url.host, "front.test");
    assert_int_equal(regions_of((const char *const[]){"front.test:443"}, 1), 1u << west);
    assert_int_equal(regions_of((const char *const[]){"www.shop.test:443"}, 1), 1u << west);
}

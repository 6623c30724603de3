/* Zones whose primary server takes dynamic updates: their rules, and their debts. */
#include "core_test.h"

static struct spec *spec_with_own_zone(void) {
    struct spec *spec = spec_example();
    spec_make_zone_own(&spec->services[0].zones[0]);
    return spec;
}

TEST(test_rules_of_an_own_zone) {
    struct spec *spec = spec_with_own_zone();
    struct spec_service *service = &spec->services[0];
    struct spec_zone *zone = &service->zones[0];
    assert_null(spec_broken_rule(spec));
    assert_int_equal(spec_target_kind(service, 0), KIND_RFC2136);
    ASSERT_BREAKS(spec, zone->key[0] = '\0');
    ASSERT_BREAKS(spec, zone->server[0] = '\0');
    ASSERT_BREAKS(spec, (zone->server[0] = '\0', zone->key[0] = '\0'));
    ASSERT_BREAKS(spec, zone->server_region[0] = 'x');
    ASSERT_BREAKS(spec, service->records[0].kind = RECORD_ALIAS);
    ASSERT_BREAKS(spec, service->records[0].routing = ROUTING_WEIGHTED);
    ASSERT_BREAKS(spec, spec_add_latch(spec));
    free(spec);
}

/* Older nodes have less room for these two, and every node must judge a spec alike. */
TEST(test_only_an_own_zone_has_a_long_id) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    spec_add_latch(spec);
    assert_null(spec_broken_rule(spec));
    ASSERT_BREAKS(spec, memset(service->zones[0].id, 'Z', CHANGE_ID_SIZE));
    ASSERT_BREAKS(spec, memset(service->latch.bucket.id, 'b', CHANGE_ID_SIZE));
    free(spec);
}

TEST(test_a_server_is_split) {
    char host[URL_SIZE];
    assert_int_equal(spec_zone_server(&(struct spec_zone){.server = "[::1]:5353"}, host), 5353);
    assert_string_equal(host, "::1");
    assert_int_equal(spec_zone_server(&(struct spec_zone){.server = "ns1:53"}, host), 53);
    assert_string_equal(host, "ns1");
    assert_int_equal(spec_zone_server(&(struct spec_zone){.server = ""}, host), 0);
    assert_string_equal(host, "");
}

TEST(test_a_debt_follows_the_primary, ADOPTED) {
    struct group *group = *state;
    struct spec *spec = spec_with_own_zone();
    struct spec_zone *zone = &spec->services[0].zones[0];
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    while (group_find_step(group, "dns")->attempts == 0) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "dns"), CORE_OK);
    const struct spec_zone *owed = &group_service(group)->debts[0].zone;
    const struct spec_zone before = *zone;

    (void)TEXT_COPY(zone->server, "10.2.0.54:53");
    (void)TEXT_COPY(zone->key, "file:new");
    (void)TEXT_COPY(zone->fence_name, "_new.nocturnal.com");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_string_equal(owed->server, "10.2.0.54:53");
    assert_string_equal(owed->key, "file:new");
    assert_string_equal(owed->fence_name, before.fence_name);

    /* The service leaves the zone, which only another service still uses. */
    struct spec_zone *others = &spec->services[spec_add_service(spec, "reports")].zones[0];
    spec_make_zone_own(others);
    (void)TEXT_COPY(others->server, zone->server);
    (void)TEXT_COPY(zone->id, "other.test");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_string_equal(owed->key, others->key);
    (void)TEXT_COPY(others->server, "10.2.0.55:53");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_string_equal(owed->server, "10.2.0.55:53");

    /* The zone is given up, perhaps because its primary is gone for good. */
    (void)TEXT_COPY(others->id, "third.test");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_service(group)->debt_count, 0);
    free(spec);
}

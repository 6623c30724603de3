/* Which readings outlast a move, a new spec and a new leader, and where they are then found. */
#include "readings/table.h"

#include <stdlib.h>

#include "base/text.h"
#include "group.h"
#include "readings/policy.h"
#include "test.h"

static struct group group;
static struct spec *spec;
static struct readings *table;

/* Two services, `nocturnal` and `shop`, each with the zone Z1 and one capacity. */
static int set_up(void **state) {
    (void)state;
    spec = spec_example();
    (void)spec_add_capacity(spec, "app");
    (void)spec_add_service(spec, "shop");
    group_open_with(&group, spec,
                    (const char *const[]){"us-east-1", "us-west-2", "eu-west-1", NULL});
    group_adopt_all(&group);
    table = readings_create();
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    readings_destroy(table);
    group_close(&group);
    free(spec);
    return 0;
}

#define TABLE set_up, tear_down

static struct inspection *read_zone(uint32_t service, const char *words) {
    struct inspection *zone = &readings_row(table, group.state, service)->zones[0].target;
    *zone = (struct inspection){.spec_index = group.state->spec_index,
                                .epoch = group.state->services[service].epoch,
                                .facts.result = TARGET_ELSEWHERE};
    zone->facts.words = marked_format("%s", words);
    return zone;
}

static const char *words_of(uint32_t service, const char *zone) {
    static struct marked_text words;
    words = readings_target(table, group.state, service, zone).words;
    return words.whole;
}

static void swap_services(void) {
    struct spec_service *first = malloc(sizeof *first);
    assert_non_null(first);
    *first = spec->services[0];
    spec->services[0] = spec->services[1];
    spec->services[1] = *first;
    free(first);
    assert_int_equal(group_spec(&group, spec), CORE_OK);
    assert_string_equal(group.state->services[0].name, "shop");
}

TEST(test_a_row_follows_its_service, TABLE) {
    (void)read_zone(0, "of nocturnal");
    (void)read_zone(1, "of shop");
    swap_services();
    assert_string_equal(words_of(0, "Z1"), "not read yet");
    readings_follow_spec(table, group.state);
    assert_string_equal(words_of(0, "Z1"), "of shop");
    assert_string_equal(words_of(1, "Z1"), "of nocturnal");
}

TEST(test_a_zones_row_follows_its_id, TABLE) {
    struct spec_service *service = &group.state->spec.services[0];
    (void)read_zone(0, "of Z1");
    service->zones[service->zone_count++] = service->zones[0];
    (void)TEXT_COPY(service->zones[0].id, "Z0");
    group.state->spec_index++;
    readings_follow_spec(table, group.state);
    assert_string_equal(words_of(0, "Z0"), "not read yet");
    assert_string_equal(words_of(0, "Z1"), "of Z1");
}

TEST(test_a_new_service_inherits_nothing, TABLE) {
    (void)read_zone(1, "of shop");
    (void)TEXT_COPY(group.state->spec.services[1].name, "blog");
    (void)TEXT_COPY(group.state->services[1].name, "blog");
    group.state->spec_index++;
    readings_follow_spec(table, group.state);
    assert_string_equal(words_of(1, "Z1"), "not read yet");
}

static uint8_t zones_straying_to_west(uint32_t service) {
    struct policy_input input = {0};
    readings_fill_policy_input(table, group.state, &input);
    return input.stray_zones[service][WEST];
}

TEST(test_a_new_spec_discards_what_goes_by_its_indexes, TABLE) {
    read_zone(0, "")->stray_to = 1 << WEST;
    service_row_copies(readings_row(table, group.state, 0), 0, WEST)->facts =
        (struct copies_facts){.read_ms = 1, .known = true};
    assert_true(readings_copies(table, group.state, 0, 0, WEST).known);
    assert_int_equal(zones_straying_to_west(0), 1);
    swap_services();
    readings_follow_spec(table, group.state);
    assert_false(readings_copies(table, group.state, 1, 0, WEST).known);
    assert_int_equal(zones_straying_to_west(1), 0);
}

TEST(test_a_move_outdates_the_readings_of_its_service, TABLE) {
    (void)read_zone(0, "of nocturnal");
    (void)read_zone(1, "of shop");
    service_row_set_step_trouble(readings_row(table, group.state, 0),
                                 group.state->services[0].execution.epoch, 0,
                                 marked_format("no answer"));
    assert_string_equal(readings_step_trouble(table, group.state, 0, 0).whole, "no answer");
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_string_equal(words_of(0, "Z1"), "not read yet");
    assert_string_equal(readings_step_trouble(table, group.state, 0, 0).whole, "");
    assert_string_equal(words_of(1, "Z1"), "of shop");
}

TEST(test_a_new_leader_awaits_readings_and_a_follower_does_not, TABLE) {
    struct name_findings findings = {0};
    (void)read_zone(0, "of the last term");
    readings_forget(table);
    assert_string_equal(words_of(0, "Z1"), "not read yet");
    assert_false(readings_add_name_findings(table, group.state, 0, &findings));
    assert_string_equal(readings_target(&readings_none, group.state, 0, "Z1").words.whole,
                        "only the leader reads it");
    assert_true(readings_add_name_findings(&readings_none, group.state, 0, &findings));
}

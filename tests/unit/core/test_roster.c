/* The members of a replica set that the group keeps. */
#include "core_test.h"

static enum core_error commit(struct group *group, uint32_t service, uint64_t spec_index) {
    struct command *command = group_new(COMMAND_ROSTER);
    command->roster = (struct command_roster){
        service, spec_index, {.set_name = "rs0", .hosts = {"east:27017", "west:27017"}}};
    return group_do(group, command);
}

TEST(test_a_roster_needs_its_spec, ADOPTED) {
    struct group *group = *state;
    group_add_set(group);
    uint64_t spec_index = group->state->spec_index;
    assert_int_equal(commit(group, group->state->spec.service_count, spec_index), CORE_NO_SERVICE);
    assert_int_equal(commit(group, 0, spec_index - 1), CORE_CHANGED);
    assert_string_equal(group_service(group)->roster.hosts[0], "");
    assert_int_equal(commit(group, 0, spec_index), CORE_OK);
    assert_string_equal(group_service(group)->roster.hosts[1], "west:27017");
}

TEST(test_a_roster_has_the_regions_of_its_members, ADOPTED) {
    struct group *group = *state;
    group_add_set(group);
    struct command *command = group_new(COMMAND_ROSTER);
    command->roster = (struct command_roster){
        0, group->state->spec_index, {.hosts = {"east:27017"}, .members = {{.tag = "east"}}}};
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_string_equal(group_service(group)->roster.members[0].tag, "east");
}

TEST(test_only_another_uri_clears_a_roster, ADOPTED) {
    struct group *group = *state;
    group_add_set(group);
    assert_int_equal(commit(group, 0, group->state->spec_index), CORE_OK);
    struct spec *spec = spec_example();
    spec->services[0].mongo = group->state->spec.services[0].mongo;
    spec->services[0].mongo.interval_ms *= 2;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_string_equal(group_service(group)->roster.hosts[0], "east:27017");
    (void)TEXT_COPY(spec->services[0].mongo.uri, "mongodb://elsewhere/?replicaSet=rs0");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_string_equal(group_service(group)->roster.hosts[0], "");
    free(spec);
}

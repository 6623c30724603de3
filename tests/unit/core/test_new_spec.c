/* A new spec may add, remove and reorder regions and targets. What the state remembers about them
 * must follow their names. */
#include "core/ruling_fields.h"
#include "play.h"

static void add_north(struct group *group) {
    struct spec *spec = play_spec(group);
    (void)TEXT_COPY(spec->services[0].checks[0].url[spec_add_region(spec, "north")],
                    "http://north/");
    assert_int_equal(group_spec(group, spec), CORE_OK);
}

/* The south takes the north's index. */
static void remove_north(struct group *group) {
    struct spec *spec = play_spec(group);
    spec->regions[NORTH] = spec->regions[SOUTH];
    spec->region_count--;
    spec->services[0].target_count--;
    assert_int_equal(group_spec(group, spec), CORE_OK);
}

/* --- the ruling --- */

/* The nodes lose the east and its database, while the east's public URL still works. Later the URL
 * fails too, so only the ruling knows that the east may have taken more writes. */
static struct group *open_unseen_writes(void) {
    struct group *group = play_open(WITH_RUNBOOK);
    struct spec_service *spec = &group->state->spec.services[0];
    spec->databases[spec->database_count++] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    group->database[EAST].role = DATABASE_PRIMARY;
    group->database[WEST] = (struct database_reading){.role = DATABASE_STANDBY, .has_lag = true};
    group->url_works[EAST] = true;
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 3));
    group->database[EAST].role = DATABASE_UNKNOWN;
    assert_false(play_lead(group, 1));
    group->url_works[EAST] = false;
    assert_false(play_lead(group, 1));
    return group;
}

TEST(test_the_loss_stays_unknown_if_a_region_is_added_during_the_outage, PLAY) {
    struct group *group = open_unseen_writes();
    add_north(group);
    assert_false(play_lead(group, 1));
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_finish_run(group, play_begin_run(group));
    play_on(group);
    const struct move *move = &group->state->moves[(group->state->move_count - 1) % MOVE_MAX];
    assert_int_equal(move->kind, EXECUTION_FAILOVER);
    assert_int_equal(move->ruled_loss_ms, RULING_LOSS_UNKNOWN);
}

TEST(test_the_checks_stay_doubted_if_a_region_is_added_during_the_outage, PLAY) {
    struct group *group = open_unseen_writes();
    add_north(group);
    assert_false(play_lead(group, 1));
    assert_true(group_service(group)->ruling.url_has_worked);
}

TEST(test_a_new_region_changes_no_field_of_a_ruling, PLAY) {
    struct group *group = play_open(0);
    struct ruling *ruling = &group_service(group)->ruling;
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        ruling_set(ruling, &ruling_fields[i], 0, 1);
    }
    const struct ruling before = *ruling;
    add_north(group);
    assert_true(rulings_are_alike(ruling, &before));
    assert_int_equal(ruling->time_ms, before.time_ms);
}

TEST(test_a_ruling_follows_its_regions_into_a_new_spec, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
    struct service *service = group_service(group);
    service->ruling = (struct ruling){.epoch = 1,
                                      .users = SOUTH,
                                      .to = WEST,
                                      .chosen = BIT(SOUTH),
                                      .regions[NORTH].failed_ms = 11,
                                      .regions[SOUTH].failed_ms = 22};
    service->unfenced = BIT(SOUTH);
    remove_north(group);
    const struct ruling expected = {.epoch = 1,
                                    .users = NORTH,
                                    .to = WEST,
                                    .chosen = BIT(NORTH),
                                    .regions[NORTH].failed_ms = 22};
    assert_true(rulings_are_alike(&service->ruling, &expected));
    assert_int_equal(service->unfenced, BIT(NORTH));
}

TEST(test_a_ruling_for_a_removed_region_keeps_only_what_outlasts_its_move, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    struct ruling *ruling = &group_service(group)->ruling;
    *ruling = (struct ruling){
        .epoch = 1, .to = NORTH, .is_turn_due = true, .trial_ms = 33, .url_has_worked = true};
    remove_north(group);
    assert_true(
        rulings_are_alike(ruling, &(struct ruling){.trial_ms = 33, .url_has_worked = true}));
}

/* --- the last operation --- */

TEST(test_an_approval_ends_when_its_region_leaves_the_spec, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    struct execution *execution = &group_service(group)->execution;
    (void)TEXT_COPY(execution->approved_by, "alice");
    execution->approved_to = NORTH;
    remove_north(group);
    assert_string_equal(execution->approved_by, "");
}

TEST(test_an_approval_follows_its_region, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    struct execution *execution = &group_service(group)->execution;
    (void)TEXT_COPY(execution->approved_by, "alice");
    execution->approved_to = SOUTH;
    remove_north(group);
    assert_string_equal(execution->approved_by, "alice");
    assert_string_equal(region_name(group->state, execution->approved_to), "south");
}

/* The service has the zones Z1 and Z2, and the capacities "app" and "jobs". It has moved once. */
static struct group *open_with_two_of_each(void) {
    struct group *group = play_open(WITH_COPIES);
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    service->zones[service->zone_count++] = service->zones[0];
    (void)TEXT_COPY(service->zones[1].id, "Z2");
    service->records[service->record_count] = service->records[0];
    service->records[service->record_count++].zone = 1;
    (void)spec_add_capacity(spec, "jobs");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_on(group);
    return group;
}

static uint32_t target_of_step(const struct group *group, const char *name) {
    const struct execution *execution = group_execution(group);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (text_equal(execution->steps[i].name, name)) {
            return execution->steps[i].zone;
        }
    }
    fail_msg("no step %s", name);
    return NONE_INDEX;
}

/* Otherwise, one zone's failed step would explain a foreign change in the other zone. */
TEST(test_the_steps_of_the_last_move_follow_their_targets, PLAY) {
    struct group *group = open_with_two_of_each();
    const struct spec_service *old = &group->state->spec.services[0];
    struct spec *spec = play_spec(group);
    for (uint32_t i = 0; i < 2; i++) {
        spec->services[0].zones[i] = old->zones[1 - i];
        spec->services[0].capacity[i] = old->capacity[1 - i];
    }
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(target_of_step(group, "dns"), 1);
    assert_int_equal(target_of_step(group, "dns-2"), 0);
    assert_int_equal(target_of_step(group, "scale-app"), TARGET_NUMBER_OF_CAPACITY + 1);
    assert_int_equal(target_of_step(group, "scale-jobs"), TARGET_NUMBER_OF_CAPACITY);
}

TEST(test_a_zone_does_not_get_the_step_of_a_removed_zone, PLAY) {
    struct group *group = open_with_two_of_each();
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    service->zones[0] = service->zones[1];
    service->zone_count--;
    service->record_count--;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(spec_target_kind(service, target_of_step(group, "dns")), TARGET_KIND_COUNT);
    assert_int_equal(target_of_step(group, "dns-2"), 0);
}

TEST(test_a_capacity_does_not_get_the_step_of_a_removed_capacity, PLAY) {
    struct group *group = open_with_two_of_each();
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    service->capacity[0] = service->capacity[1];
    service->capacity_count--;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(target_of_step(group, "scale-app"), TARGET_NUMBER_OF_CAPACITY + 1);
    assert_int_equal(target_of_step(group, "scale-jobs"), TARGET_NUMBER_OF_CAPACITY);
}

/* A person has made a lost zone anew, and the advice about the failed step must still name it. */
TEST(test_a_zone_that_replaces_another_gets_its_step, PLAY) {
    struct group *group = open_with_two_of_each();
    struct spec *spec = play_spec(group);
    (void)TEXT_COPY(spec->services[0].zones[0].id, "Z3");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(target_of_step(group, "dns"), 0);
}

/* The rules that every committed spec keeps, and what a new spec may change in a live service. */
#include "core_test.h"
#include "base/allocate.h"

static void shared_fence(struct spec *s) {
    uint32_t i = spec_add_service(s, "reports");
    s->services[i].zones[0] = s->services[0].zones[0];
}
static void twin_checks(struct spec *s) {
    s->services[0].checks[1] = s->services[0].checks[0];
    s->services[0].check_count = 2;
}
/* One that keeps every rule. */
static struct spec_mongo *add_set(struct spec *s) {
    struct spec_mongo *mongo = &s->services[0].mongo;
    mongo->used = true;
    (void)TEXT_COPY(mongo->uri, "mongodb://a/?replicaSet=rs0");
    (void)TEXT_COPY(mongo->region_tag, "region");
    mongo->interval_ms = 2000;
    mongo->timeout_ms = 1000;
    mongo->fall = 3;
    mongo->rise = 2;
    return mongo;
}
static void set_name_taken(struct spec *s) {
    (void)add_set(s);
    (void)TEXT_COPY(s->services[0].checks[0].name, MONGO_CHECK_NAME);
}
static void twin_capacities(struct spec *s) {
    (void)spec_add_capacity(s, "app");
    spec_add_capacity(s, "app")->settings[0] = 'b';
}
static void capacity_twice(struct spec *s) {
    (void)spec_add_capacity(s, "app");
    (void)TEXT_COPY(spec_add_capacity(s, "b")->settings, "app");
}
static void shared_capacity(struct spec *s) {
    (void)spec_add_capacity(s, "app");
    uint32_t i = spec_add_service(s, "reports");
    s->services[i].capacity[0] = s->services[0].capacity[0];
    s->services[i].capacity_count = 1;
}
static void latch_at_home(struct spec *s) {
    spec_add_latch(s);
    s->services[0].latch.region = EAST;
}
static void latch_at_a_witness(struct spec *s) {
    spec_add_latch(s);
    s->services[0].latch.region = EU;
}
static void latch_without_host(struct spec *s) {
    spec_add_latch(s);
    s->services[0].latch.bucket.fence_name[0] = '\0';
}
static void latch_of_a_pair(struct spec *s) {
    spec_add_latch(s);
    s->services[0].records[0].routing = ROUTING_FAILOVER;
}
static void latch_of_no_record(struct spec *s) {
    spec_add_latch(s);
    s->services[0].record_count = 0;
}
static void target_twice(struct spec *s) {
    s->services[0].targets[1] = WEST;
    s->services[0].target_count = 2;
}
static void twin_zones(struct spec *s) {
    s->services[0].zones[1] = s->services[0].zones[0];
    s->services[0].zone_count = 2;
}

TEST(test_rules_of_runbooks) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    (void)spec_add_capacity(spec, "app");
    service->runbook_count = 1;
    struct spec_runbook *runbook = &service->runbooks[0];
    const struct spec_runbook good = {
        .name = "restore",
        .steps = {{.kind = RUN_WAIT, .for_ms = 1}, {.kind = RUN_RESTART, .text = "app"}},
        .step_count = 2};
    *runbook = good;
    assert_null(spec_broken_rule(spec));
    struct spec_run_step *restart = &runbook->steps[1];
    ASSERT_BREAKS(spec, runbook->name[0] = 'R');
    ASSERT_BREAKS(spec, runbook->step_count = 0);
    ASSERT_BREAKS(spec, runbook->step_count = RUN_STEP_MAX + 1);
    ASSERT_BREAKS(spec, restart->kind = RUN_STEP_KIND_COUNT);
    ASSERT_BREAKS(spec, restart->on_failure = RUN_FAILURE_COUNT);
    ASSERT_BREAKS(spec, restart->text[0] = '\0');
    ASSERT_BREAKS(spec, restart->text[0] = 'b');
    ASSERT_BREAKS(spec, (restart->kind = RUN_SCALE, restart->text[0] = 'b'));
    ASSERT_BREAKS(spec, restart->expect_count = STATUS_RANGE_MAX + 1);
    ASSERT_BREAKS(spec, restart->copies = COPIES_MAX + 1);
    ASSERT_BREAKS(spec, restart->for_ms = TIME_MAX_MS + 1);
    ASSERT_BREAKS(spec, restart->timeout_ms = TIME_MAX_MS + 1);
    service->runbooks[1] = good;
    service->runbook_count = 2;
    assert_non_null(spec_broken_rule(spec));
    service->runbook_count = RUNBOOK_MAX + 1;
    assert_non_null(spec_broken_rule(spec));
    free(spec);
}

TEST(test_places_of_targets) {
    struct spec *spec = spec_example();
    const struct spec_service *service = &spec->services[0];
    assert_int_equal(spec_target_kind(service, 0), KIND_ROUTE53);
    assert_int_equal(spec_target_kind(service, 1), TARGET_KIND_COUNT);
    assert_int_equal(spec_target_kind(service, TARGET_NUMBER_OF_SET), TARGET_KIND_COUNT);
    assert_int_equal(spec_target_kind(service, TARGET_NUMBER_OF_CAPACITY), TARGET_KIND_COUNT);
    (void)spec_add_capacity(spec, "app");
    spec->services[0].mongo.used = true;
    assert_int_equal(spec_target_kind(service, TARGET_NUMBER_OF_SET), KIND_MONGO);
    assert_int_equal(spec_target_kind(service, TARGET_NUMBER_OF_CAPACITY),
                     service->capacity[0].kind);
    assert_int_equal(spec_target_kind(service, TARGET_NUMBER_OF_LATCH), TARGET_KIND_COUNT);
    spec_add_latch(spec);
    assert_int_equal(spec_target_kind(service, TARGET_NUMBER_OF_LATCH), KIND_LATCH);
    free(spec);
}

static void break_regions_and_services(struct spec *spec) {
    struct spec_service *service = &spec->services[0];
    ASSERT_BREAKS(spec, spec->regions[1].name[0] = '-');
    ASSERT_BREAKS(spec, spec->regions[1].role = REGION_ROLE_COUNT);
    ASSERT_BREAKS(spec, (void)TEXT_COPY(spec->regions[1].name, "us-east-1"));
    ASSERT_BREAKS(spec, spec->region_count = 0);
    ASSERT_BREAKS(spec, service->name[0] = '\0');
    ASSERT_BREAKS(spec, service->mode = SERVICE_MODE_COUNT);
    ASSERT_BREAKS(spec, (void)spec_add_service(spec, "nocturnal"));
    ASSERT_BREAKS(spec, shared_fence(spec));
    ASSERT_BREAKS(spec, service->home = 3);
    ASSERT_BREAKS(spec, service->home = EU);
    ASSERT_BREAKS(spec, service->targets[0] = EAST);
    ASSERT_BREAKS(spec, service->targets[0] = EU);
    ASSERT_BREAKS(spec, service->targets[0] = NONE_INDEX);
    ASSERT_BREAKS(spec, target_twice(spec));
    ASSERT_BREAKS(spec, service->zones[0].id[0] = '\0');
    ASSERT_BREAKS(spec, service->zones[0].fence_name[0] = '\0');
    ASSERT_BREAKS(spec, twin_zones(spec));
    ASSERT_BREAKS(spec, service->records[0].zone = 1);
    ASSERT_BREAKS(spec, service->records[0].name[0] = '\0');
    ASSERT_BREAKS(spec, service->records[0].kind = RECORD_KIND_COUNT);
    ASSERT_BREAKS(spec, service->records[0].routing = RECORD_ROUTING_COUNT);
    ASSERT_BREAKS(spec, service->records[0].value[WEST].text[0] = '\0');
    ASSERT_BREAKS(spec, service->public_url.expect_count = STATUS_RANGE_MAX + 1);
    ASSERT_BREAKS(spec, service->public_url.standby = URL_STANDBY_COUNT);
    ASSERT_BREAKS(spec, service->policy.failback = FAILBACK_COUNT);
    ASSERT_BREAKS(spec, service->policy.foreign_change = FOREIGN_CHANGE_COUNT);
    ASSERT_BREAKS(spec, service->policy.max_moves = RECENT_MOVE_MAX + 1);
    ASSERT_BREAKS(spec, service->policy.confirm_ms = TIME_MAX_MS + 1);
    ASSERT_BREAKS(spec, service->policy.cooldown_ms = TIME_MAX_MS + 1);
    ASSERT_BREAKS(spec, service->policy.max_moves_window_ms = TIME_MAX_MS + 1);
}

static void break_checks(struct spec *spec) {
    struct spec_service *service = &spec->services[0];
    struct spec_check *check = &service->checks[0];
    ASSERT_BREAKS(spec, check->name[0] = '/');
    ASSERT_BREAKS(spec, check->type = CHECK_TYPE_COUNT);
    ASSERT_BREAKS(spec, check->standby = CHECK_STANDBY_COUNT);
    ASSERT_BREAKS(spec, check->expect_count = STATUS_RANGE_MAX + 1);
    ASSERT_BREAKS(spec, check->expect[0].low = 400);
    ASSERT_BREAKS(spec, check->fall = 0);
    ASSERT_BREAKS(spec, check->rise = 0);
    ASSERT_BREAKS(spec, check->fall = CHECK_RUN_MAX + 1);
    ASSERT_BREAKS(spec, check->rise = CHECK_RUN_MAX + 1);
    ASSERT_BREAKS(spec, check->interval_ms = 0);
    ASSERT_BREAKS(spec, check->timeout_ms = 0);
    ASSERT_BREAKS(spec, check->interval_ms = CRITICAL_INTERVAL_MAX_MS + 1);
    ASSERT_BREAKS(spec, twin_checks(spec));
    ASSERT_BREAKS(spec, check->critical = false);
}

static void break_sets_capacities_and_latches(struct spec *spec) {
    ASSERT_BREAKS(spec, add_set(spec)->uri[0] = '\0');
    ASSERT_BREAKS(spec, add_set(spec)->region_tag[0] = '\0');
    ASSERT_BREAKS(spec, add_set(spec)->max_lag_ms = TIME_MAX_MS + 1);
    ASSERT_BREAKS(spec, add_set(spec)->fall = 0);
    ASSERT_BREAKS(spec, add_set(spec)->rise = CHECK_RUN_MAX + 1);
    ASSERT_BREAKS(spec, add_set(spec)->timeout_ms = 0);
    ASSERT_BREAKS(spec, add_set(spec)->timeout_ms = 2000);
    ASSERT_BREAKS(spec, add_set(spec)->interval_ms = QUICK_INTERVAL_MAX_MS + 1);
    ASSERT_BREAKS(spec, add_set(spec)->on_majority_lost = MONGO_LOST_COUNT);
    ASSERT_BREAKS(spec, add_set(spec)->on_own_election = MONGO_ELECTION_COUNT);
    ASSERT_BREAKS(spec, set_name_taken(spec));
    ASSERT_BREAKS(spec, spec_add_capacity(spec, "app")->kind = KIND_ROUTE53);
    ASSERT_BREAKS(spec, spec_add_capacity(spec, "app")->settings[0] = '\0');
    ASSERT_BREAKS(spec, spec_add_capacity(spec, "app")->minimum = 0);
    ASSERT_BREAKS(spec, spec_add_capacity(spec, "app")->replicas = COPIES_MAX + 1);
    ASSERT_BREAKS(spec, twin_capacities(spec));
    ASSERT_BREAKS(spec, capacity_twice(spec));
    ASSERT_BREAKS(spec, shared_capacity(spec));
    ASSERT_BREAKS(spec, latch_at_home(spec));
    ASSERT_BREAKS(spec, latch_at_a_witness(spec));
    ASSERT_BREAKS(spec, latch_without_host(spec));
    ASSERT_BREAKS(spec, latch_of_a_pair(spec));
    ASSERT_BREAKS(spec, latch_of_no_record(spec));
}

TEST(test_each_rule) {
    struct spec *spec = spec_example();
    break_regions_and_services(spec);
    break_checks(spec);
    break_sets_capacities_and_latches(spec);
    /* A service that is only observed may have slow checks. */
    spec->services[0].checks[0].interval_ms = CRITICAL_INTERVAL_MAX_MS + 1;
    spec->services[0].mode = MODE_OBSERVE;
    assert_null(spec_broken_rule(spec));
    free(spec);
    spec = spec_example();
    (void)spec_add_capacity(spec, "app");
    (void)spec_add_capacity(spec, "b");
    assert_null(spec_broken_rule(spec));
    free(spec);
    spec = spec_example(); /* the set may be the only critical check */
    spec->services[0].checks[0].critical = false;
    (void)add_set(spec);
    assert_null(spec_broken_rule(spec));
    free(spec);
}

/* At the limit and one over it; simple records count once, the others once a region. */
TEST(test_one_batch_holds_a_zone) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    for (uint32_t i = 0; i < RECORD_MAX; i++) {
        service->records[i] = service->records[0];
        service->records[i].routing = ROUTING_WEIGHTED;
        for (uint32_t region = EAST; region <= WEST; region++) {
            (void)TEXT_COPY(service->records[i].value[region].set_identifier, "a set");
        }
    }
    service->record_count = RECORD_MAX;
    assert_int_equal(spec_record_set_count(spec, 0, 0), ZONE_SET_MAX);
    assert_null(spec_broken_rule(spec));
    service->records[1].value[EU] = service->records[1].value[WEST];
    assert_int_equal(spec_record_set_count(spec, 0, 0), ZONE_SET_MAX + 1);
    assert_string_equal(spec_broken_rule(spec), "a zone has more record sets than one batch holds");
    service->records[0].routing = ROUTING_SIMPLE;
    assert_int_equal(spec_record_set_count(spec, 0, 0), ZONE_SET_MAX);
    free(spec);
}

static void rename_service(struct spec *s) {
    (void)TEXT_COPY(s->services[0].name, "other");
}
static void change_home(struct spec *s) {
    s->services[0].home = WEST;
    s->services[0].targets[0] = EAST;
}
static void shut_active(struct spec *s) {
    (void)TEXT_COPY(s->regions[WEST].name, "us-west-9");
}

TEST(test_live_services_keep_their_place, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
    static void (*const changes[])(struct spec *) = {rename_service, change_home, shut_active};
    for (size_t i = 0; i < ARRAY_LENGTH(changes); i++) {
        struct spec *spec = spec_example();
        changes[i](spec);
        assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
        free(spec);
    }
    struct spec *spec = spec_example();
    struct command *command = group_new(COMMAND_SPEC);
    command->spec = (struct command_spec){spec, "", 0, 1};
    assert_int_equal(group_do(group, command), CORE_CHANGED); /* another came between */
    free(spec);
}

TEST(test_a_source_needs_another_check, ADOPTED) {
    struct group *group = *state;
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    uint32_t place = service->check_count++;
    struct spec_check *source = &service->checks[place];
    *source = service->checks[0];
    (void)TEXT_COPY(source->name, "source");
    assert_int_equal(spec_find_check(service, "source"), place);
    assert_int_equal(spec_find_check(service, "none"), NONE_INDEX);
    (void)TEXT_COPY(source->source.query, "up");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    service->checks[0].critical = false;
    assert_int_not_equal(group_spec(group, spec), CORE_OK);
    free(spec);
}

/* An epoch that a failed adoption used must not come again under the same name, also after the
 * service was away. */
TEST(test_used_epochs_are_not_forgotten, OPENED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_false(group_service(group)->adopted);
    assert_int_equal(group_service(group)->epoch, 1);
    struct spec *spec = spec_example();
    rename_service(spec);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    free(spec);
    spec = spec_example();
    assert_int_equal(group_spec(group, spec), CORE_OK);
    free(spec);
    assert_string_equal(group_service(group)->name, "nocturnal");
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    assert_int_equal(group_execution(group)->epoch, 2);
}

TEST(test_unused_services_may_go, OPENED) {
    struct group *group = *state;
    struct spec *spec = spec_example();
    rename_service(spec);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_string_equal(group_service(group)->name, "other");
    assert_int_equal(group_service(group)->active, NONE_INDEX);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    spec->service_count = 0;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group->state->spec.service_count, 0);
    free(spec);
}

/* Places of services and regions change; everything goes with the names. */
TEST(test_reordering) {
    struct spec *spec = spec_example();
    (void)spec_add_service(spec, "reports");
    struct group group;
    group_open_with(&group, spec, group_regions);
    group_adopt_all(&group);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    struct spec_service *kept = allocate_zeroed(sizeof *kept);
    *kept = spec->services[0];
    spec->services[0] = spec->services[1];
    spec->services[1] = *kept;
    free(kept);
    assert_int_equal(group_spec(&group, spec), CORE_SPEC_IN_USE); /* under open steps: no */
    group_carry_out(&group);
    assert_int_equal(group_spec(&group, spec), CORE_OK);
    const struct state *s = group.state;
    assert_string_equal(s->services[0].name, "reports");
    assert_int_equal(s->services[0].active, EAST);
    assert_int_equal(s->services[1].active, WEST);
    assert_int_equal(s->services[1].epoch, 2);
    /* Now the regions: east and west change places, by name nothing does. */
    struct spec_region region = spec->regions[EAST];
    spec->regions[EAST] = spec->regions[WEST];
    spec->regions[WEST] = region;
    for (uint32_t i = 0; i < 2; i++) {
        spec->services[i].home = WEST;
        spec->services[i].targets[0] = EAST;
    }
    assert_int_equal(group_spec(&group, spec), CORE_OK);
    assert_string_equal(s->spec.regions[s->services[0].active].name, "us-east-1");
    assert_string_equal(s->spec.regions[s->services[1].active].name, "us-west-2");
    assert_string_equal(s->spec.regions[s->services[1].execution.to].name, "us-west-2");
    assert_int_equal(s->services[0].opinions[EAST][0].value, OPINION_UP);
    free(spec);
    group_close(&group);
}

TEST(test_overrides_outlive_their_service, OPENED) {
    struct group *group = *state;
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    struct spec *spec = spec_example();
    rename_service(spec);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    free(spec);
    struct command *end = group_new_override_end(OVERRIDE_VETO, "");
    struct command *again = group_copy_command(end);
    end->origin.role = ROLE_OPERATOR;
    assert_int_equal(group_do(group, end), CORE_NO_SERVICE);
    assert_int_equal(group_do(group, again), CORE_OK);
    assert_int_equal(group->state->override_count, 0);
}

TEST(test_each_number_of_a_capacity_has_its_range) {
    struct spec *spec = spec_example();
    struct spec_capacity *capacity = spec_add_capacity(spec, "app");
    uint32_t *const numbers[] = {&capacity->minimum, &capacity->replicas, &capacity->standby,
                                 &capacity->enough_percent};
    for (size_t i = 0; i < ARRAY_LENGTH(numbers); i++) {
        uint32_t kept = *numbers[i];
        *numbers[i] = COPIES_MAX + 1;
        assert_string_equal(spec_broken_rule(spec), "a number of a capacity is out of range");
        *numbers[i] = kept;
        assert_null(spec_broken_rule(spec));
    }
    capacity->ready_within_ms = TIME_MAX_MS + 1;
    assert_string_equal(spec_broken_rule(spec), "a number of a capacity is out of range");
    capacity->kind = TARGET_KIND_COUNT;
    assert_string_equal(spec_broken_rule(spec), "a capacity has no right name, kind or settings");
    spec->services[0].capacity_count = CAPACITY_MAX + 1;
    assert_string_equal(spec_broken_rule(spec), "a service has too many capacities");
    free(spec);
}

TEST(test_services_may_have_the_same_fence_name_in_different_zones) {
    struct spec *spec = spec_example();
    struct spec_zone *zone = &spec->services[spec_add_service(spec, "reports")].zones[0];
    *zone = spec->services[0].zones[0];
    assert_string_equal(spec_broken_rule(spec), "two services share a fence");
    (void)TEXT_COPY(zone->id, "ZOTHER");
    assert_null(spec_broken_rule(spec));
    free(spec);
}

TEST(test_a_region_gets_the_common_settings_and_its_own) {
    static const char settings[] = "cluster a\n@west replicas 2\n@western replicas 3\n";
    char own[CAPACITY_SETTINGS_SIZE];
    assert_true(spec_settings_are_regional(settings));
    assert_true(spec_settings_are_regional("@west replicas 2\n"));
    assert_false(spec_settings_are_regional("user a@b\n"));
    spec_settings_of_region(settings, "west", own);
    assert_string_equal(own, "cluster a\nreplicas 2\n");
    spec_settings_of_region(settings, "east", own);
    assert_string_equal(own, "cluster a\n");
}

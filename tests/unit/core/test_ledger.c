/* The ledger: when an outage begins and ends, and how backups and drills are counted. */
#include "play.h"

#define SECOND UINT64_C(1000)
#define HOUR (3600 * SECOND)

static const struct outage_record *open_one(struct group *group) {
    return &group_service(group)->outage;
}

static const struct outage_record *last(const struct group *group) {
    assert_true(group->state->outage_count > 0);
    return &group->state->outages[(group->state->outage_count - 1) % OUTAGE_MAX];
}

static void pass(struct group *group, uint64_t ms) {
    group->now_ms += ms;
    group->wall_ms += ms;
}

/* The survivors report that the east has failed for so long; the leader acts a second later. */
static void lose_east(struct group *group, uint32_t failing_ms) {
    group_report(group, WITHOUT_EAST, east_down);
    group->reports[WEST]->opinions[0][EAST].failing_ms = failing_ms;
    group->reports[EU]->opinions[0][EAST].failing_ms = failing_ms;
    group_second(group);
    (void)group_policy(group);
}

static struct command *new_entry(struct group *group, enum outage_proof proof) {
    struct command *command = group_new(COMMAND_OUTAGE);
    command->outage = (struct command_outage){.spec_index = group->state->spec_index,
                                              .epoch = group_service(group)->epoch,
                                              .began_wall_ms = open_one(group)->began_wall_ms,
                                              .active = group_service(group)->active,
                                              .proof = proof};
    command->outage.served_wall_ms = proof == OUTAGE_PROOF_LACKING ? 0 : group->wall_ms;
    return command;
}

static void end_with(struct group *group, enum outage_proof proof) {
    assert_int_equal(group_do(group, new_entry(group, proof)), CORE_OK);
}

static void note_unserved(struct group *group) {
    struct command *command = new_entry(group, OUTAGE_PROOF_NONE);
    (void)TEXT_COPY(command->outage.notes.unserved, "elsewhere");
    assert_int_equal(group_do(group, command), CORE_OK);
}

static void see_all_up(struct group *group) {
    assert_true(group_run(group, EVERYBODY, all_up, 1, 0, NULL));
}

static void change_spec(struct group *group, void (*change)(struct spec *spec)) {
    struct spec *spec = spec_example();
    change(spec);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    free(spec);
}

static void switch_to_west(struct group *group) {
    lose_east(group, 0);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    play_next(group);
    assert_string_equal(open_one(group)->active, "us-west-2");
}

/* --- the beginning, and the earliest end --- */

TEST(test_an_outage_lasts_from_the_first_failed_probe_until_dns_is_done, ADOPTED) {
    struct group *group = *state;
    group->state->spec.services[0].records[0].ttl_s = 20;
    pass(group, 60 * SECOND);
    uint64_t began_ms = group->wall_ms - 9 * SECOND;
    lose_east(group, 9 * SECOND);
    assert_int_equal(open_one(group)->began_wall_ms, began_ms);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 60, SECOND, has_decided));
    play_next(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(group->state->outage_count, 0);
    pass(group, 7 * SECOND);
    group_carry_out(group);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(last(group)->began_wall_ms, began_ms);
    assert_int_equal(last(group)->ended_wall_ms, group->wall_ms);
    assert_int_equal(last(group)->epoch, group_service(group)->epoch);
    assert_int_equal(last(group)->ttl_ms, 20 * SECOND);
    assert_string_equal(last(group)->region, "us-east-1");
    assert_int_equal(open_one(group)->began_wall_ms, 0);
}

TEST(test_one_observer_and_a_standby_make_no_outage, ADOPTED) {
    static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
    struct group *group = *state;
    assert_int_equal(group_opinion(group, EU, EAST, OPINION_DOWN), CORE_OK);
    assert_int_equal(open_one(group)->began_wall_ms, 0);
    assert_true(group_run(group, EVERYBODY, west_down, 3, SECOND, NULL));
    assert_int_equal(group->state->outage_count + open_one(group)->began_wall_ms, 0);
}

TEST(test_outages_neither_overlap_nor_precede_the_ledger, ADOPTED) {
    struct group *group = *state;
    uint64_t earliest_ms = group_service(group)->watched_wall_ms;
    for (uint32_t i = 0; i < OUTAGE_MAX + 2; i++) {
        lose_east(group, HOUR);
        see_all_up(group);
        end_with(group, OUTAGE_PROOF_LACKING);
        assert_int_equal(last(group)->began_wall_ms, earliest_ms);
        assert_int_equal(last(group)->epoch, 0);
        earliest_ms = last(group)->ended_wall_ms;
    }
    for (uint32_t i = 0; i < OUTAGE_MAX; i++) {
        (void)TEXT_COPY(group->state->outages[i].service, "other");
    }
    lose_east(group, HOUR);
    assert_int_equal(open_one(group)->began_wall_ms, group_service(group)->watched_wall_ms);
    group->wall_ms -= HOUR; /* a leader whose clock is behind */
    assert_int_equal(group_opinion(group, WEST, EAST, OPINION_UP), CORE_OK);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(last(group)->ended_wall_ms, last(group)->began_wall_ms);
}

TEST(test_after_refused_dns_users_await_a_repair, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    struct command_step refused = {.step = group_place_of(group, "dns"), .outcome = STEP_REFUSED};
    assert_int_equal(group_step(group, COMMAND_OUTCOME, &refused), CORE_OK);
    assert_true(open_one(group)->awaits_traffic);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_REPAIR, 0), CORE_OK);
    assert_true(open_one(group)->awaits_traffic);
    group_carry_out(group);
    assert_false(open_one(group)->awaits_traffic);
}

TEST(test_records_by_a_person_bring_the_users, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    struct command_step refused = {.step = group_place_of(group, "dns"), .outcome = STEP_REFUSED};
    assert_int_equal(group_step(group, COMMAND_OUTCOME, &refused), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_ADOPT, 0), CORE_OK);
    group_carry_out(group);
    assert_false(open_one(group)->awaits_traffic);
}

TEST(test_an_armed_latch_ends_the_outage_without_the_records, ADOPTED) {
    struct group *group = *state;
    change_spec(group, spec_add_latch);
    group_service(group)->armed = true;
    switch_to_west(group);
    struct command_step refused = {.step = group_place_of(group, "dns"), .outcome = STEP_REFUSED};
    assert_int_equal(group_step(group, COMMAND_OUTCOME, &refused), CORE_OK);
    group_carry_out(group);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(last(group)->ttl_ms, 40 * SECOND);
}

TEST(test_a_latch_that_is_not_armed_moves_no_user, ADOPTED) {
    struct group *group = *state;
    change_spec(group, spec_add_latch);
    switch_to_west(group);
    struct command_step refused = {.step = group_place_of(group, "dns"), .outcome = STEP_REFUSED};
    assert_int_equal(group_step(group, COMMAND_OUTCOME, &refused), CORE_OK);
    group_carry_out(group);
    assert_true(open_one(group)->awaits_traffic);
}

TEST(test_a_destination_that_is_down_serves_nobody, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    assert_true(group_run(group, WITHOUT_EAST, both_down, 35, SECOND, NULL));
    group_carry_out(group);
    assert_int_equal(group_do(group, new_entry(group, OUTAGE_PROOF_LACKING)), CORE_CHANGED);
    see_all_up(group);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(group->state->outage_count, 1);
}

TEST(test_errors_that_move_the_service_are_one_outage, ADOPTED) {
    struct group *group = *state;
    group->errors[EAST] = ERRORS_TOO_MANY;
    group->is_better[WEST] = true;
    assert_true(group_run(group, EVERYBODY, all_up, 60, SECOND, has_decided));
    assert_int_equal(group->state->outage_count, 0);
    group_carry_out(group);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(group->state->outage_count, 1);
    assert_true(last(group)->of_errors);
    assert_true(last(group)->ended_wall_ms - last(group)->began_wall_ms >= 30 * SECOND);
}

TEST(test_a_release_ends_the_record, ADOPTED) {
    struct group *group = *state;
    lose_east(group, 0);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_RELEASE, 0), CORE_OK);
    group_carry_out(group);
    assert_true(last(group)->was_released);
    assert_int_equal(group->state->outage_count, 1);
}

/* --- the end by the entry OUTAGE --- */

TEST(test_only_the_leaders_entry_ends_an_outage, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    pass(group, 7 * SECOND);
    group_carry_out(group);
    uint64_t done_ms = group->wall_ms;
    pass(group, 30 * SECOND);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    assert_int_equal(group->state->outage_count, 0);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(last(group)->ended_wall_ms, done_ms);
    assert_int_equal(last(group)->mended_epoch, last(group)->epoch);
    assert_int_equal(group_do(group, new_entry(group, OUTAGE_PROOF_LACKING)), CORE_CHANGED);
}

TEST(test_a_verified_end_lies_between_the_recovery_and_the_entry, ADOPTED) {
    static const uint64_t seen_s[] = {0, 7, 60}, ended_s[] = {5, 7, 9};
    struct group *group = *state;
    for (size_t i = 0; i < ARRAY_LENGTH(seen_s); i++) {
        lose_east(group, 0);
        uint64_t began_ms = group->wall_ms;
        pass(group, 5 * SECOND);
        see_all_up(group);
        pass(group, 4 * SECOND);
        struct command *command = new_entry(group, OUTAGE_PROOF_REQUEST);
        command->outage.served_wall_ms = began_ms + seen_s[i] * SECOND;
        assert_int_equal(group_do(group, command), CORE_OK);
        assert_int_equal(last(group)->ended_wall_ms, began_ms + ended_s[i] * SECOND);
        assert_int_equal(last(group)->mended_epoch, 0);
    }
}

TEST(test_an_entry_about_another_moment_is_refused, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    for (int wrong = 0; wrong < 6; wrong++) {
        struct command *command = new_entry(group, OUTAGE_PROOF_REQUEST);
        command->outage.spec_index += wrong == 0;
        command->outage.epoch -= wrong == 1;
        command->outage.began_wall_ms -= wrong == 2;
        command->outage.active -= wrong == 3;
        command->outage.service += wrong == 4;
        command->outage.proof += wrong == 5;
        assert_int_equal(group_do(group, command), wrong == 4   ? CORE_NO_SERVICE
                                                   : wrong == 5 ? CORE_MALFORMED
                                                                : CORE_CHANGED);
    }
    assert_int_equal(group->state->outage_count, 0);
}

TEST(test_a_new_region_that_fails_before_users_are_served_makes_no_second_outage, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    group_carry_out(group);
    assert_true(group_run(group, WITHOUT_EAST, both_down, 35, SECOND, NULL));
    assert_int_equal(group_do(group, new_entry(group, OUTAGE_PROOF_REQUEST)), CORE_CHANGED);
    see_all_up(group);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(group->state->outage_count, 1);
    assert_int_equal(last(group)->ended_wall_ms, group->wall_ms);
    assert_string_equal(last(group)->region, "us-east-1");
}

TEST(test_an_undo_that_leaves_the_zones_alone_proves_nothing_about_them, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_kill(group, WEST);
    assert_true(play_lead(group, 60));
    assert_true(group_execution(group)->has_untouched_zones);
    play_assert_arrives(group, EAST);
    assert_true(open_one(group)->is_doubted);
}

TEST(test_doubt_lasts_until_a_repair_has_proved_the_records, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "dns"), CORE_OK);
    assert_true(open_one(group)->is_doubted);
    pass(group, HOUR);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_REPAIR, 0), CORE_OK);
    play_until_sent(group, STEP_DNS);
    assert_true(open_one(group)->is_doubted);
    group_carry_out(group);
    assert_false(open_one(group)->is_doubted);
    assert_int_equal(open_one(group)->may_end_wall_ms, group->wall_ms);
    note_unserved(group);
    pass(group, HOUR);
    see_all_up(group);
    end_with(group, OUTAGE_PROOF_LACKING);
    assert_int_equal(last(group)->ended_wall_ms, group->wall_ms);
    assert_int_equal(last(group)->mended_epoch, last(group)->epoch + 1);
}

TEST(test_a_move_that_began_before_the_outage_may_end_it, ADOPTED) {
    struct group *group = *state;
    see_all_up(group);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    pass(group, SECOND);
    lose_east(group, 0);
    group_carry_out(group);
    end_with(group, OUTAGE_PROOF_NAME_SERVERS);
    assert_int_equal(last(group)->epoch, group_service(group)->epoch);
    assert_int_equal(last(group)->mended_epoch, last(group)->epoch);
}

TEST(test_an_operation_without_records_has_not_ended_the_outage, ADOPTED) {
    struct group *group = *state;
    switch_to_west(group);
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "dns"), CORE_OK);
    group_service(group)->execution.kind = EXECUTION_READMIT;
    group_service(group)->execution.step_count = 1; /* without the step `dns` */
    end_with(group, OUTAGE_PROOF_NAME_SERVERS);
    assert_int_equal(last(group)->mended_epoch, 0);
}

TEST(test_notes_are_kept_until_they_are_replaced, ADOPTED) {
    static const struct outage_notes notes = {"api",       "refused",         "dns", "denied", 9,
                                              "elsewhere", OUTAGE_URL_UNTRIED};
    struct group *group = *state;
    lose_east(group, 0);
    struct command *command = new_entry(group, OUTAGE_PROOF_NONE);
    command->outage.notes = notes;
    assert_int_equal(group_do(group, command), CORE_OK);
    see_all_up(group);
    end_with(group, OUTAGE_PROOF_NAME_SERVERS);
    assert_memory_equal(&last(group)->notes, &notes, sizeof notes);
}

TEST(test_name_servers_that_follow_a_latch_need_no_more_time, ADOPTED) {
    struct group *group = *state;
    change_spec(group, spec_add_latch);
    group_service(group)->armed = true;
    switch_to_west(group);
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "dns"), CORE_OK);
    group_carry_out(group);
    assert_true(open_one(group)->by_latch);
    end_with(group, OUTAGE_PROOF_NAME_SERVERS);
    assert_int_equal(last(group)->ttl_ms, 0);
}

TEST(test_an_undone_move_ends_the_outage_in_the_old_region, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    (void)play_begin_run(group);
    play_kill(group, WEST);
    play_revive(group, EAST);
    assert_true(play_lead(group, 5 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_UNDO);
    play_assert_arrives(group, EAST);
    end_with(group, OUTAGE_PROOF_NAME_SERVERS);
    assert_int_equal(group->state->outage_count, 1);
    assert_int_equal(last(group)->epoch, 0);
}

TEST(test_a_redirected_move_ends_the_outage_in_the_third_region, PLAY) {
    struct group *group = play_open_due_redirection(WITH_MORE_REGIONS);
    assert_true(play_lead(group, 5 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_REDIRECT);
    play_assert_arrives(group, NORTH);
    end_with(group, OUTAGE_PROOF_NAME_SERVERS);
    assert_int_equal(group->state->outage_count, 1);
    assert_int_equal(last(group)->epoch, group_service(group)->epoch);
}

/* --- backups and drills --- */

static void add_runbooks(struct spec *spec) {
    static const char *const names[RUN_PURPOSE_COUNT] = {"other", "backup", "drill"};
    spec->services[0].runbook_count = RUN_PURPOSE_COUNT;
    for (enum run_purpose purpose = 0; purpose < RUN_PURPOSE_COUNT; purpose++) {
        struct spec_runbook *runbook = &spec->services[0].runbooks[purpose];
        (void)TEXT_COPY(runbook->name, names[purpose]);
        runbook->counts_as = purpose;
        runbook->step_count = 1;
        runbook->steps[0] = (struct spec_run_step){
            .kind = RUN_HTTP, .text = "http://a/", .on_failure = FAILURE_STOP};
    }
}

static void run(struct group *group, const char *runbook, enum run_step_phase end) {
    const struct run *started = group_start_run(group, runbook);
    assert_int_equal(group_tell_run(group, started, RUN_STEP_STARTED, 0), CORE_OK);
    assert_int_equal(group_tell_run(group, started, end, 0), CORE_OK);
}

TEST(test_backups_and_drills_are_counted_by_day, ADOPTED) {
    struct group *group = *state;
    const struct run_day *days = group->state->run_days;
    change_spec(group, add_runbooks);
    run(group, "other", RUN_STEP_DONE);
    assert_int_equal(group->state->run_day_count, 0);
    run(group, "backup", RUN_STEP_DONE);
    run(group, "backup", RUN_STEP_DONE);
    run(group, "backup", RUN_STEP_FAILED);
    pass(group, DAY_MS);
    run(group, "drill", RUN_STEP_FAILED);
    assert_int_equal(group->state->run_day_count, 2);
    assert_memory_equal(&days[0].backups, (&(struct run_tally){.good = 2, .bad = 1}),
                        sizeof days->backups);
    assert_memory_equal(&days[1].drills, (&(struct run_tally){.bad = 1}), sizeof days->drills);
    assert_int_equal(days[1].day, days[0].day + 1);

    (void)TEXT_COPY(group->state->run_days[1].service, "other");
    group->state->run_day_count = RUN_DAY_MAX;
    run(group, "drill", RUN_STEP_DONE);
    assert_int_equal(days[0].drills.good, 1);
    assert_int_equal(days[0].backups.good, 0);
}

static void add_hourly_backup(struct spec *spec) {
    add_runbooks(spec);
    spec->services[0].runbooks[COUNTS_AS_BACKUP].schedule =
        (struct spec_schedule){.kind = SCHEDULE_EVERY, .every_ms = HOUR};
}

TEST(test_missed_backups_are_counted, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_hourly_backup);
    see_all_up(group);
    pass(group, 4 * HOUR);
    see_all_up(group);
    assert_int_equal(group->state->run_days[0].backups.missed, 3);
}

static void expect_backups(const struct group *group, struct run_tally expected) {
    assert_memory_equal(&group->state->run_days[0].backups, &expected, sizeof expected);
}

TEST(test_a_backup_that_a_move_stops_is_missed, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_runbooks);
    (void)group_start_run(group, "backup");
    group->state->runs[0].scheduled = true;
    switch_to_west(group);
    assert_int_equal(group->state->runs[0].phase, RUN_STOPPED);
    expect_backups(group, (struct run_tally){.missed = 1});
}

static void add_backup_that_scales(struct spec *spec) {
    add_runbooks(spec);
    (void)spec_add_capacity(spec, "web");
    spec->services[0].runbooks[COUNTS_AS_BACKUP].steps[0] =
        (struct spec_run_step){.kind = RUN_RESTART, .text = "web"};
}

TEST(test_a_backup_that_a_new_spec_stops_is_missed, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_backup_that_scales);
    (void)group_start_run(group, "backup");
    change_spec(group, add_runbooks);
    expect_backups(group, (struct run_tally){.missed = 1});
}

static void fill_all_places_with_backups(struct group *group) {
    struct run *runs = group->state->runs;
    (void)group_start_run(group, "backup");
    for (uint32_t i = 1; i < RUN_MAX; i++) {
        runs[i] = runs[0];
        runs[i].number += 1000 + i;
    }
    group->state->run_count = RUN_MAX;
}

TEST(test_a_backup_that_loses_its_place_is_missed, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_runbooks);
    fill_all_places_with_backups(group);
    group->state->runs[0].asked_wall_ms = group->wall_ms;
    (void)group_start_run(group, "other");
    expect_backups(group, (struct run_tally){.missed = 1});
}

static void add_before_switch(struct spec *spec) {
    add_runbooks(spec);
    (void)TEXT_COPY(spec->services[0].before_switch, "other");
    spec->services[0].runbooks[COUNTS_AS_RUN].timeout_ms = HOUR;
}

TEST(test_a_backup_whose_place_a_move_takes_is_missed, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_before_switch);
    fill_all_places_with_backups(group);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    while (state_find_before_switch(group->state, 0) == NULL) {
        play_next(group);
    }
    expect_backups(group, (struct run_tally){.missed = 1});
}

TEST(test_a_backup_has_no_next_time_until_its_schedule_counts, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_hourly_backup);
    assert_int_equal(schedule_next_run_ms(group->state, 0, COUNTS_AS_BACKUP, group->wall_ms), 0);
    see_all_up(group);
    assert_int_equal(schedule_next_run_ms(group->state, 0, COUNTS_AS_BACKUP, group->wall_ms),
                     (group->wall_ms / HOUR + 1) * HOUR);
}

TEST(test_an_aborted_backup_is_bad, ADOPTED) {
    struct group *group = *state;
    change_spec(group, add_runbooks);
    (void)group_start_run(group, "backup");
    struct command *command = group_new(COMMAND_RUN_CHOICE);
    command->run_choice =
        (struct command_run_choice){.number = group->index, .choice = CHOICE_ABORT};
    assert_int_equal(group_do(group, command), CORE_OK);
    expect_backups(group, (struct run_tally){.bad = 1});
}

TEST(test_rules_of_watched_backups, ADOPTED) {
    static const struct spec_backup wrong[] = {{.bucket = "b", .every_ms = 1},
                                               {.name = "a", .bucket = "b/", .every_ms = 1},
                                               {.name = "a", .bucket = "b"}};
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    service->backup_count = 1;
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        service->backups[0] = wrong[i];
        assert_non_null(spec_broken_rule(spec));
    }
    service->backups[0].every_ms = 1;
    assert_null(spec_broken_rule(spec));
    service->backup_count = BACKUP_MAX + 1;
    assert_string_equal(spec_broken_rule(spec), "a service has too many backups");
    service->records[0].kind = RECORD_ALIAS;
    service->record_count = 2;
    assert_int_equal(spec_longest_ttl_ms(service), 60 * SECOND);
    free(spec);
}

/* The witness has just started, and completes the majority. */
TEST(test_an_outage_is_dated_by_a_node_that_saw_it_begin) {
    for (int west_has_restarted = 0; west_has_restarted < 2; west_has_restarted++) {
        struct group group;
        group_open_adopted(&group);
        (void)group_run(&group, BIT(WEST) | BIT(EU), all_up, 2, 60000, NULL);
        group_report(&group, BIT(WEST) | BIT(EU), east_down);
        group.reports[WEST]->opinions[0][EAST].failing_ms = 55000;
        group.reports[WEST]->opinions[0][EAST].began_unseen = west_has_restarted;
        group.reports[EU]->opinions[0][EAST].failing_ms = 3000;
        group.reports[EU]->opinions[0][EAST].began_unseen = true;
        (void)group_policy(&group);
        const struct outage_record *outage = &group_service(&group)->outage;
        assert_int_equal(group.wall_ms - outage->began_wall_ms, west_has_restarted ? 3000 : 55000);
        assert_int_equal(outage->began_unseen, west_has_restarted);
        group_close(&group);
    }
}

/* --- a lease that ran out without a quorum --- */

static struct command *new_entry_of_quorum(struct group *group) {
    struct command *command = group_new(COMMAND_OUTAGE);
    command->outage = (struct command_outage){.spec_index = group->state->spec_index,
                                              .began_wall_ms = group->wall_ms - 20 * SECOND,
                                              .quorum_wall_ms = group->wall_ms};
    return command;
}

TEST(test_a_time_without_a_quorum_counts_once, ADOPTED) {
    struct group *group = *state;
    pass(group, 60 * SECOND);
    assert_int_equal(group_do(group, new_entry_of_quorum(group)), CORE_OK);
    assert_true(last(group)->of_quorum);
    assert_int_equal(last(group)->ended_wall_ms - last(group)->began_wall_ms, 20 * SECOND);
    assert_int_equal(group_do(group, new_entry_of_quorum(group)), CORE_CHANGED);
    pass(group, 5 * SECOND);
    assert_int_equal(group_do(group, new_entry_of_quorum(group)), CORE_OK);
    assert_int_equal(last(group)->ended_wall_ms - last(group)->began_wall_ms, 5 * SECOND);
}

TEST(test_a_time_without_a_quorum_is_refused_if_it_may_be_wrong, ADOPTED) {
    struct group *group = *state;
    pass(group, 60 * SECOND);
    struct command *stale = new_entry_of_quorum(group);
    stale->outage.spec_index--;
    assert_int_equal(group_do(group, stale), CORE_CHANGED);
    group->state->services[0].released = true;
    assert_int_equal(group_do(group, new_entry_of_quorum(group)), CORE_CHANGED);
    group->state->services[0].released = false;
    lose_east(group, 0);
    assert_int_equal(group_do(group, new_entry_of_quorum(group)), CORE_CHANGED);
    assert_int_equal(group->state->outage_count, 0);
}

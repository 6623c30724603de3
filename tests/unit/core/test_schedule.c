/* Runbooks that start by themselves: when, and that each time counts once. */
#include "apply/apply.h"
#include "play.h"

#define HOUR_MS UINT64_C(3600000)
#define MINUTE_MS UINT64_C(60000)

/* 2026-12-21 00:00 UTC, a Monday */
#define MONDAY_MS (UINT64_C(20808) * DAY_MS)

TEST(test_slots) {
    static const struct {
        struct spec_schedule schedule;
        uint64_t now_ms, last_ms, next_ms; /* since that Monday */
    } rows[] = {
        {{.kind = SCHEDULE_EVERY, .every_ms = HOUR_MS}, 90 * MINUTE_MS, HOUR_MS, 2 * HOUR_MS},
        {{.kind = SCHEDULE_EVERY, .every_ms = HOUR_MS}, HOUR_MS, HOUR_MS, 2 * HOUR_MS},
        {{.kind = SCHEDULE_DAILY, .minute = 180}, 4 * HOUR_MS, 3 * HOUR_MS, DAY_MS + 3 * HOUR_MS},
        {{.kind = SCHEDULE_WEEKLY, .minute = 5, .weekday = 2},
         2 * DAY_MS,
         DAY_MS + 5 * MINUTE_MS,
         8 * DAY_MS + 5 * MINUTE_MS},
        /* The fourth Tuesday of December 2026 is the 22nd, that of January the 26th. */
        {{.kind = SCHEDULE_MONTHLY, .weekday = 2, .week = 4}, 5 * DAY_MS, DAY_MS, 36 * DAY_MS},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const struct spec_schedule *schedule = &rows[i].schedule;
        uint64_t now_ms = MONDAY_MS + rows[i].now_ms;
        if (schedule_last_ms(schedule, now_ms) != MONDAY_MS + rows[i].last_ms ||
            schedule_next_ms(schedule, now_ms) != MONDAY_MS + rows[i].next_ms) {
            fail_msg("row %zu: %llu, %llu", i,
                     (unsigned long long)(schedule_last_ms(schedule, now_ms) - MONDAY_MS),
                     (unsigned long long)(schedule_next_ms(schedule, now_ms) - MONDAY_MS));
        }
    }
    struct spec_schedule none = {.kind = SCHEDULE_NONE};
    assert_int_equal(schedule_last_ms(&none, MONDAY_MS), 0);
    struct spec_schedule sunday = {.kind = SCHEDULE_WEEKLY, .weekday = 0};
    assert_int_equal(schedule_last_ms(&sunday, DAY_MS), 0); /* 1970 began on a Thursday */
}

static int setup_schedules(void **state) {
    static struct group group;
    struct spec *spec = spec_example();
    struct spec_runbook *backup = &spec->services[0].runbooks[0];
    spec->services[0].runbook_count = 2;
    (void)TEXT_COPY(backup->name, "backup");
    backup->schedule = (struct spec_schedule){.kind = SCHEDULE_EVERY, .every_ms = HOUR_MS};
    backup->counts_as = COUNTS_AS_BACKUP;
    backup->step_count = 1;
    backup->steps[0] = (struct spec_run_step){
        .kind = RUN_PROGRAM, .text = "backup.sh", .on_failure = FAILURE_STOP};
    struct spec_runbook *cleanup = &spec->services[0].runbooks[1];
    *cleanup = *backup;
    (void)TEXT_COPY(cleanup->name, "cleanup");
    cleanup->counts_as = COUNTS_AS_RUN;
    cleanup->moves = MOVES_HOLD;
    cleanup->expect_ms = HOUR_MS;
    group_open_adopted_with(&group, spec);
    group.wall_ms = group.wall_ms / HOUR_MS * HOUR_MS + 20 * MINUTE_MS;
    *state = &group;
    return 0;
}

#define SCHEDULES setup_schedules, teardown_group

static const struct runbook_record *record_of(const struct group *group, uint32_t runbook) {
    return &group->state->services[0].records[runbook];
}

static const struct run *open_run(const struct group *group, const char *runbook) {
    for (uint32_t i = 0; i < group->state->run_count; i++) {
        const struct run *run = &group->state->runs[i];
        if (run_is_open(run) && text_equal(run->runbook, runbook)) {
            return run;
        }
    }
    return NULL;
}

static uint64_t count_missed(const struct group *group, const char *runbook) {
    uint64_t count = 0;
    for (uint32_t i = 0; i < group->state->event_count; i++) {
        const struct event *event = &group->state->events[i];
        bool fits = event->kind == EVENT_RUN_MISSED && text_equal(event->subject, runbook);
        count += fits ? event->value : 0;
    }
    return count;
}

static void end(struct group *group, const struct run *run, enum run_step_phase phase) {
    assert_non_null(run);
    assert_int_equal(group_tell_run(group, run, RUN_STEP_STARTED, 2), CORE_OK);
    assert_int_equal(group_tell_run(group, run, phase, 2), CORE_OK);
    assert_false(run_is_open(run));
}

TEST(test_each_time_begins_one_run, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    assert_int_equal(group->state->run_count, 0); /* it counts from now */
    assert_int_equal(record_of(group, 0)->since_ms, group->wall_ms / HOUR_MS * HOUR_MS);
    group_pass(group, 45 * MINUTE_MS);
    const struct run *run = open_run(group, "backup");
    assert_non_null(run);
    assert_true(run->scheduled);
    assert_string_equal(run->actor, "schedule");
    assert_int_equal(group->state->run_count, 2);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    end(group, run, RUN_STEP_DONE);
    group_pass(group, MINUTE_MS);
    assert_int_equal(group->state->run_count, 2); /* another leader, the same hour */
    assert_int_equal(record_of(group, 0)->good, 1);
    assert_int_equal(record_of(group, 0)->good_wall_ms, run->ended_wall_ms);
    group_pass(group, HOUR_MS);
    end(group, open_run(group, "backup"), RUN_STEP_FAILED);
    assert_int_equal(record_of(group, 0)->bad, 1);
}

TEST(test_late_times_are_missed_but_for_backups, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    group_pass(group, 5 * HOUR_MS); /* five hours without a leader; it is 20 past */
    assert_non_null(open_run(group, "backup"));
    assert_null(open_run(group, "cleanup"));
    assert_int_equal(count_missed(group, "cleanup"), 5);
    assert_int_equal(count_missed(group, "backup"), 4); /* the fifth begins now */
    end(group, open_run(group, "backup"), RUN_STEP_DONE);
    group_pass(group, MINUTE_MS);
    assert_null(open_run(group, "backup")); /* one for all that were missed */
}

TEST(test_a_pause_holds_all_but_backups, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    group_pass(group, 45 * MINUTE_MS);
    assert_non_null(open_run(group, "backup"));
    assert_null(open_run(group, "cleanup"));
    assert_int_equal(count_missed(group, "cleanup"), 0);
    group_pass(group, 10 * MINUTE_MS);
    assert_int_equal(count_missed(group, "cleanup"), 1);
}

TEST(test_maintenance_and_a_halt_hold_too, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "us-east-1", 2 * HOUR_MS),
                     CORE_OK);
    group_pass(group, 45 * MINUTE_MS);
    assert_null(open_run(group, "cleanup"));
    group->state->override_count = 0;
    group->state->halted = true;
    group_pass(group, MINUTE_MS);
    assert_null(open_run(group, "cleanup"));
    group->state->halted = false;
    group_pass(group, MINUTE_MS);
    assert_non_null(open_run(group, "cleanup"));
}

/* What begins by itself gives way to a move, and stops when the service is elsewhere. */
TEST(test_a_move_comes_first, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group->wall_ms += 45 * MINUTE_MS;
    struct command_slot slot;
    group_report(group, EVERYBODY, all_up);
    assert_false(schedule_due(group->state, &group->input, &slot));
    group_carry_out(group);
    group_pass(group, 0);
    const struct run *run = open_run(group, "backup");
    assert_non_null(run);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_VETOED);
    end(group, open_run(group, "cleanup"), RUN_STEP_DONE);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(run->phase, RUN_STOPPED);
}

/* Its veto would stop the failover. */
TEST(test_a_suspicion_comes_before_what_holds_moves, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    group_service(group)->suspect.open = true;
    assert_int_equal(run_refusal(group->state, 0, 0, true), CORE_OK);
    assert_int_equal(run_refusal(group->state, 0, 1, true), CORE_IN_PROGRESS);
    assert_int_equal(run_refusal(group->state, 0, 1, false), CORE_OK); /* a person may */
    group_service(group)->suspect.open = false;
    assert_int_equal(run_refusal(group->state, 0, 1, true), CORE_OK);
}

TEST(test_clocks_that_differ_begin_nothing, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    group->ahead_ms[EAST] = 2 * HOUR_MS;
    group->ahead_ms[EU] = 4 * HOUR_MS;
    group_pass(group, 45 * MINUTE_MS);
    assert_int_equal(group->state->run_count, 0);
    group->ahead_ms[EU] = 0;
    group_pass(group, 0);
    assert_int_equal(group->state->run_count, 2);
}

static enum core_error tell_slot(struct group *group, uint64_t slot_ms, enum slot_choice choice) {
    struct command *command = group_new(COMMAND_SLOT);
    command->slot = (struct command_slot){.service = "nocturnal",
                                          .runbook = "backup",
                                          .spec_index = group->state->spec_index,
                                          .slot_ms = slot_ms,
                                          .choice = choice};
    return group_do(group, command);
}

TEST(test_what_is_refused, SCHEDULES) {
    struct group *group = *state;
    uint64_t slot_ms = group->wall_ms / HOUR_MS * HOUR_MS;
    group->state->services[0].records[0].slot_ms = 0;
    assert_int_equal(tell_slot(group, slot_ms, SLOT_BEGUN), CORE_CHANGED); /* not noted yet */
    assert_int_equal(tell_slot(group, slot_ms + 1, SLOT_NOTED), CORE_MALFORMED);
    assert_int_equal(tell_slot(group, 0, SLOT_NOTED), CORE_MALFORMED);
    assert_int_equal(tell_slot(group, slot_ms, SLOT_NOTED), CORE_OK);
    assert_int_equal(tell_slot(group, slot_ms, SLOT_BEGUN), CORE_CHANGED);
    assert_int_equal(tell_slot(group, slot_ms + HOUR_MS, SLOT_NOTED), CORE_CHANGED);
    assert_int_equal(tell_slot(group, slot_ms + HOUR_MS, SLOT_BEGUN), CORE_OK);
    assert_int_equal(tell_slot(group, slot_ms + 2 * HOUR_MS, SLOT_BEGUN), CORE_IN_PROGRESS);
    struct command *command = group_new(COMMAND_SLOT);
    assert_int_equal(group_do(group, command), CORE_NO_SERVICE);
    command = group_new(COMMAND_SLOT);
    (void)TEXT_COPY(command->slot.service, "nocturnal");
    assert_int_equal(group_do(group, command), CORE_CHANGED); /* another spec */
}

static enum core_error start_cleanup(struct group *group, uint64_t until_ms) {
    struct command *command = group_new_run(group, "cleanup");
    command->run.hold_until_ms = until_ms;
    return group_do(group, command);
}

/* The veto is the run's, and goes with it. */
TEST(test_a_run_may_hold_moves, SCHEDULES) {
    struct group *group = *state;
    uint64_t until_ms = group->state->time_ms + HOUR_MS;
    assert_int_equal(start_cleanup(group, 0), CORE_MALFORMED);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_int_equal(start_cleanup(group, until_ms), CORE_OK);
    assert_int_equal(group->state->override_count, 2);
    assert_string_equal(group->state->overrides[1].actor, "alice");
    end(group, open_run(group, "cleanup"), RUN_STEP_DONE);
    assert_int_equal(group->state->override_count, 1);
    group->state->override_count = OVERRIDE_MAX;
    assert_int_equal(start_cleanup(group, until_ms), CORE_LIMIT);
    group->state->override_count = 1;
}

/* `unveto` is about what people said; the run's own goes last. */
TEST(test_people_end_their_vetoes_first, SCHEDULES) {
    struct group *group = *state;
    assert_int_equal(start_cleanup(group, group->state->time_ms + HOUR_MS), CORE_OK);
    struct command *command = group_new(COMMAND_OVERRIDE);
    command->override.kind = OVERRIDE_VETO;
    (void)TEXT_COPY(command->override.service, "nocturnal");
    assert_int_equal(group_do(group, command), CORE_OK);
    for (uint32_t left = 2; left-- > 0;) {
        command = group_new_override_end(OVERRIDE_VETO, "");
        assert_int_equal(group_do(group, command), CORE_OK);
        assert_int_equal(group->state->override_count, left);
        assert_true(left == 0 || state_find_run(group->state, group->state->overrides[0].index));
    }
    end(group, open_run(group, "cleanup"), RUN_STEP_DONE); /* its veto is gone already */
}

/* Its node died with it: the next hour's must begin all the same. */
TEST(test_an_unknown_backup_holds_up_no_other, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    group_pass(group, 45 * MINUTE_MS);
    end(group, open_run(group, "backup"), RUN_STEP_UNKNOWN);
    group_pass(group, HOUR_MS);
    assert_non_null(open_run(group, "backup"));
}

/* Clocks that were a month ahead dealt with a month's times. */
TEST(test_clocks_that_were_ahead, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    group_pass(group, 30 * DAY_MS);
    end(group, open_run(group, "backup"), RUN_STEP_DONE);
    group->wall_ms -= 30 * DAY_MS;
    group_pass(group, 0);
    const struct runbook_record *record = record_of(group, 0);
    assert_int_equal(record->slot_ms, group->wall_ms / HOUR_MS * HOUR_MS);
    assert_int_equal(record->good_wall_ms, record->slot_ms);
    group_pass(group, HOUR_MS);
    assert_non_null(open_run(group, "backup"));
}

/* By less than a day: the schedule doesn't wait until the clocks have caught up. */
TEST(test_clocks_that_go_back_stop_nothing, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 3 * HOUR_MS);
    group_pass(group, HOUR_MS);
    end(group, open_run(group, "backup"), RUN_STEP_DONE);
    group->wall_ms -= 3 * HOUR_MS;
    group_pass(group, 0);
    assert_null(open_run(group, "backup"));
    group_pass(group, 40 * MINUTE_MS);
    assert_non_null(open_run(group, "backup"));
    assert_non_null(open_run(group, "cleanup"));
}

TEST(test_clocks_that_jump_double_nothing, SCHEDULES) {
    static const uint64_t jumps_ms[] = {MINUTE_MS, 50 * MINUTE_MS, 5 * HOUR_MS, 400 * DAY_MS};
    struct group *group = *state;
    group_pass(group, 0);
    group_pass(group, 40 * MINUTE_MS);
    uint64_t slot_ms = record_of(group, 0)->begun_ms;
    end(group, open_run(group, "backup"), RUN_STEP_DONE);
    end(group, open_run(group, "cleanup"), RUN_STEP_DONE);
    for (size_t i = 0; i < ARRAY_LENGTH(jumps_ms); i++) {
        group->wall_ms -= jumps_ms[i];
        group_pass(group, 0);
        assert_int_not_equal(schedule_next_run_ms(group->state, 0, 0, group->wall_ms), slot_ms);
        group_pass(group, jumps_ms[i]);
        assert_int_equal(group->state->run_count, 2);
        assert_int_equal(count_missed(group, "cleanup"), 0);
    }
    assert_int_equal(schedule_next_run_ms(group->state, 0, 0, group->wall_ms), slot_ms + HOUR_MS);
    group_pass(group, HOUR_MS);
    assert_int_equal(group->state->run_count, 4);
}

TEST(test_a_missed_time_is_kept_until_the_next_run, SCHEDULES) {
    struct group *group = *state;
    const struct runbook_record *record = record_of(group, 1);
    group_pass(group, 0);
    group_pass(group, 2 * HOUR_MS);
    assert_int_equal(record->missed, 2);
    assert_int_equal(record->missed_ms, group->wall_ms / HOUR_MS * HOUR_MS);
    group_pass(group, 40 * MINUTE_MS);
    assert_int_equal(record->missed, 2);
    assert_int_equal(record->missed_ms, 0);
}

static enum core_error change_schedule(struct group *group, const char *name, uint64_t every_ms) {
    struct spec *spec = play_spec(group);
    (void)TEXT_COPY(spec->services[0].runbooks[0].name, name);
    spec->services[0].runbooks[0].schedule.every_ms = every_ms;
    return group_spec(group, spec);
}

TEST(test_a_new_schedule_counts_from_now, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    group_pass(group, 45 * MINUTE_MS);
    end(group, open_run(group, "backup"), RUN_STEP_DONE);
    assert_int_equal(change_schedule(group, "backup", 2 * HOUR_MS), CORE_OK);
    assert_int_equal(record_of(group, 0)->slot_ms, 0);
    assert_int_equal(record_of(group, 0)->good, 1);
    assert_true(record_of(group, 1)->slot_ms != 0);
    assert_int_equal(change_schedule(group, "dump", 2 * HOUR_MS), CORE_OK);
    assert_int_equal(record_of(group, 0)->good, 0);
}

TEST(test_two_missing_backups_are_noticed, SCHEDULES) {
    struct group *group = *state;
    const struct spec_runbook *runbooks = group->state->spec.services[0].runbooks;
    struct runbook_record record = {0};
    assert_false(schedule_lacks_backup(&runbooks[0], &record, MONDAY_MS)); /* counts not yet */
    record = (struct runbook_record){.slot_ms = MONDAY_MS, .since_ms = MONDAY_MS};
    assert_false(schedule_lacks_backup(&runbooks[0], &record, MONDAY_MS + 2 * HOUR_MS));
    assert_true(schedule_lacks_backup(&runbooks[0], &record, MONDAY_MS + 3 * HOUR_MS));
    assert_false(schedule_lacks_backup(&runbooks[1], &record, MONDAY_MS + 3 * HOUR_MS));
    record.good_wall_ms = MONDAY_MS + 65 * MINUTE_MS;
    assert_false(schedule_lacks_backup(&runbooks[0], &record, MONDAY_MS + 3 * HOUR_MS));
    assert_true(schedule_lacks_backup(&runbooks[0], &record, MONDAY_MS + 4 * HOUR_MS));
}

TEST(test_rules_of_runbooks, SCHEDULES) {
    struct group *group = *state;
    struct spec *spec = play_spec(group);
    struct spec_runbook *runbook = &spec->services[0].runbooks[0];
    assert_null(spec_broken_rule(spec));
    ASSERT_BREAKS(spec, runbook->schedule.kind = SCHEDULE_KIND_COUNT);
    ASSERT_BREAKS(spec, runbook->schedule.kind = SCHEDULE_DAILY);
    ASSERT_BREAKS(spec, runbook->schedule.minute = 24 * 60);
    ASSERT_BREAKS(spec, runbook->schedule.weekday = 7);
    ASSERT_BREAKS(spec, runbook->schedule.week = 1);
    ASSERT_BREAKS(spec, runbook->schedule.every_ms = 0);
    ASSERT_BREAKS(spec, runbook->schedule.every_ms = TIME_MAX_MS + 1);
    ASSERT_BREAKS(spec, runbook->schedule = ((struct spec_schedule){.kind = SCHEDULE_MONTHLY,
                                                                    .week = LAST_WEEK + 1}));
    ASSERT_BREAKS(spec, runbook->counts_as = RUN_PURPOSE_COUNT);
    ASSERT_BREAKS(spec, runbook->moves = RUN_MOVES_COUNT);
    ASSERT_BREAKS(spec, runbook->expect_ms = TIME_MAX_MS);
    ASSERT_BREAKS(spec, runbook->moves = MOVES_HOLD);
    ASSERT_BREAKS(spec, runbook->steps[0].kind = RUN_FAILOVER);
    runbook->steps[0] = (struct spec_run_step){.kind = RUN_SWITCHOVER, .text = "us-west-2"};
    assert_null(spec_broken_rule(spec));
    runbook->moves = MOVES_HOLD;
    runbook->expect_ms = HOUR_MS;
    assert_non_null(spec_broken_rule(spec)); /* it would hold its own move */
}

/* Route 53's API is dead, so the failover stays open behind its switch. */
TEST(test_records_that_wait_hold_no_backup, SCHEDULES) {
    struct group *group = *state;
    group_pass(group, 0);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(run_refusal(group->state, 0, 0, true), CORE_IN_PROGRESS);
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK); /* switch */
    struct spec_runbook *drill = &group->state->spec.services[0].runbooks[1];
    drill->steps[0] = (struct spec_run_step){.kind = RUN_SWITCHOVER, .text = "us-east-1"};
    drill->steps[drill->step_count++] = (struct spec_run_step){.kind = RUN_WAIT, .for_ms = 1000};
    group_pass(group, 40 * MINUTE_MS);
    assert_null(open_run(group, "cleanup"));
    end(group, open_run(group, "backup"), RUN_STEP_DONE);
    assert_int_equal(record_of(group, 0)->good, 1);
    assert_true(execution_is_moving(group_execution(group)));
}

/* What people are told of a move, whoever leads meanwhile. */
#include "core/message.h"

#include <stdio.h>

#include "play.h"

#define EVERY_MS 60000

#define DELAY_MS 90000

static uint32_t due_to(const struct group *group, const char *receiver, uint64_t every_ms,
                       uint64_t delay_ms) {
    const struct message_times times = {group->wall_ms, every_ms, delay_ms};
    return message_due(group->state, 0, receiver, &times);
}

static uint32_t due(const struct group *group) {
    return due_to(group, "chat", EVERY_MS, 0);
}

static enum core_error tell_of(struct group *group, const char *receiver, uint64_t epoch,
                               uint32_t number) {
    struct command *command = group_new(COMMAND_TOLD);
    (void)TEXT_COPY(command->told.service, group_service(group)->name);
    (void)TEXT_COPY(command->told.told.receiver, receiver);
    command->told.told.epoch = epoch;
    command->told.told.number = number;
    return group_do(group, command);
}

static enum core_error tell(struct group *group, uint32_t number) {
    return tell_of(group, "chat", group_execution(group)->epoch, number);
}

static void begin_move(struct group *group) {
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    while (!message_has_move(group->state, 0)) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
}

TEST(test_beginning_progress_and_end_are_told_once, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(due(group), MESSAGE_NONE); /* the adoption moved nothing */
    begin_move(group);
    assert_int_equal(due(group), MESSAGE_FIRST);
    assert_int_equal(message_kind_of(group->state, 0, MESSAGE_FIRST), MESSAGE_INITIAL);
    assert_int_equal(tell(group, MESSAGE_FIRST), CORE_OK);
    assert_int_equal(due(group), MESSAGE_NONE);
    group->wall_ms += (uint64_t)3 * EVERY_MS; /* two were missed: one tells all */
    assert_int_equal(due(group), 4);
    assert_int_equal(message_kind_of(group->state, 0, 4), MESSAGE_PROGRESS);
    assert_int_equal(due_to(group, "chat", 0, 0), MESSAGE_NONE);
    assert_int_equal(tell(group, 4), CORE_OK);
    assert_int_equal(due(group), MESSAGE_NONE);
    group_carry_out(group);
    assert_int_equal(due(group), MESSAGE_LAST);
    assert_int_equal(message_kind_of(group->state, 0, MESSAGE_LAST), MESSAGE_RESOLUTION);
    assert_int_equal(tell(group, MESSAGE_LAST), CORE_OK);
    assert_int_equal(due(group), MESSAGE_NONE);
}

TEST(test_beginning_is_told_even_when_the_move_is_over, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    group_carry_out(group);
    assert_int_equal(due(group), MESSAGE_FIRST);
    assert_int_equal(tell(group, MESSAGE_FIRST), CORE_OK);
    assert_int_equal(due(group), MESSAGE_LAST);
}

TEST(test_new_spec_tells_nothing_of_an_old_move, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    assert_int_equal(tell(group, MESSAGE_FIRST), CORE_OK);
    group_carry_out(group);
    struct spec *spec = play_spec(group);
    spec->services[0].rto_ms++;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(due_to(group, "new", EVERY_MS, 0), MESSAGE_NONE);
    assert_int_equal(due(group), MESSAGE_LAST); /* who knows the beginning hears the end */
}

TEST(test_stopped_move_is_no_resolution, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    group_service(group)->execution.phase = EXECUTION_ENDED;
    group_service(group)->execution.result = RESULT_HALF_MOVED;
    assert_int_equal(message_kind_of(group->state, 0, MESSAGE_LAST), MESSAGE_STOPPED);
}

TEST(test_late_or_wrong_entries_change_nothing, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(tell(group, MESSAGE_FIRST), CORE_CHANGED); /* nothing has moved */
    struct command *nobody = group_new(COMMAND_TOLD);
    (void)TEXT_COPY(nobody->told.service, "other");
    assert_int_equal(group_do(group, nobody), CORE_NO_SERVICE);
    begin_move(group);
    uint64_t epoch = group_execution(group)->epoch;
    assert_int_equal(tell_of(group, "chat", epoch - 1, MESSAGE_FIRST), CORE_CHANGED);
    assert_int_equal(tell(group, MESSAGE_NONE), CORE_MALFORMED);
    assert_int_equal(tell(group, MESSAGE_LAST + 1), CORE_MALFORMED);
    assert_int_equal(tell(group, 3), CORE_OK);
    assert_int_equal(tell(group, 2), CORE_CHANGED);
    assert_int_equal(message_told(group->state, 0, "chat"), 3);
}

TEST(test_names_of_older_moves_make_room, ADOPTED) {
    struct group *group = *state;
    char name[NAME_SIZE];
    begin_move(group);
    uint64_t epoch = group_execution(group)->epoch;
    for (unsigned i = 0; i < RECEIVER_MAX; i++) {
        (void)snprintf(name, sizeof name, "r%u", i);
        assert_int_equal(tell_of(group, name, epoch, MESSAGE_FIRST), CORE_OK);
    }
    group_service(group)->told[5].epoch = epoch - 1;
    assert_int_equal(tell(group, MESSAGE_FIRST), CORE_OK);
    assert_int_equal(group_service(group)->told_count, RECEIVER_MAX);
    assert_string_equal(group_service(group)->told[5].receiver, "chat");
}

TEST(test_preparing_is_no_news, ADOPTED) {
    struct group *group = *state;
    (void)spec_add_capacity(&group->state->spec, "app");
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    struct command_step fields = {.epoch = group_execution(group)->epoch, .step = 1};
    assert_int_equal(group_step(group, COMMAND_INTENT, &fields), CORE_OK);
    assert_true(execution_is_preparing(group_execution(group)));
    assert_int_equal(due(group), MESSAGE_NONE);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(due(group), MESSAGE_NONE);
}

TEST(test_new_receiver_hears_of_an_open_move, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    group->state->spec_index = group->index + 1;
    assert_int_equal(due(group), MESSAGE_FIRST);
    group_service(group)->told_count = RECEIVER_MAX;
    assert_int_equal(due(group), MESSAGE_NONE);
    group_service(group)->told_count = 0;
}

TEST(test_delayed_receiver_hears_of_what_lasts, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    group->wall_ms = group_execution(group)->start_wall_ms + DELAY_MS - 1;
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_NONE);
    group->wall_ms++;
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_FIRST);
    group_carry_out(group); /* no leader was there to tell in time */
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_FIRST);
    assert_int_equal(tell(group, MESSAGE_FIRST), CORE_OK);
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_LAST);
}

TEST(test_delayed_receiver_hears_nothing_of_a_short_move, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    group_carry_out(group);
    group->wall_ms += DELAY_MS;
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_NONE);
    group_service(group)->execution.result = RESULT_HALF_MOVED; /* users still suffer */
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_FIRST);
    group_service(group)->execution.result = RESULT_STOPPED;
    assert_int_equal(due_to(group, "chat", EVERY_MS, DELAY_MS), MESSAGE_FIRST);
}

/* --- runs --- */

enum { INITIAL = 1, WORK, PROGRESS, TEXT, RESOLUTION, AGAIN, STEP_COUNT };

static struct run *add_run(struct group *group) {
    static const char *const texts[STEP_COUNT] = {[INITIAL] = "initial",
                                                  [PROGRESS] = "progress",
                                                  [TEXT] = "Nearly there.",
                                                  [RESOLUTION] = "resolution",
                                                  [AGAIN] = "initial"};
    struct run *run = &group->state->runs[group->state->run_count++];
    *run = (struct run){.number = 1,
                        .service = "nocturnal",
                        .runbook = "r",
                        .phase = RUN_OPEN,
                        .step_count = STEP_COUNT};
    for (uint32_t i = 0; i < STEP_COUNT; i++) {
        run->steps[i].what.kind = texts[i] == NULL ? RUN_WAIT : RUN_NOTIFY;
        (void)TEXT_COPY(run->steps[i].what.text, texts[i] == NULL ? "" : texts[i]);
    }
    return run;
}

/* The step has started, and the steps before it are done. */
static void go_to(const struct group *group, struct run *run, uint32_t step) {
    for (uint32_t i = run->step; i <= step; i++) {
        run->steps[i].phase = i == step ? RUN_STEP_STARTED : RUN_STEP_DONE;
        run->steps[i].started_wall_ms = group->wall_ms;
    }
    run->step = step;
}

static uint32_t due_of(const struct group *group, const struct run *run, uint64_t delay_ms) {
    const struct message_times times = {group->wall_ms, EVERY_MS, delay_ms};
    return message_due_of_run(run, "chat", &times);
}

static enum core_error tell_of_run(struct group *group, uint64_t run, uint64_t incident,
                                   uint32_t number) {
    struct command *command = group_new(COMMAND_TOLD);
    command->told = (struct command_told){"nocturnal", {"chat", incident, number}, run};
    return group_do(group, command);
}

TEST(test_incident_of_a_run_gets_updates_and_an_end, ADOPTED) {
    struct group *group = *state;
    struct run *run = add_run(group);
    assert_int_equal(due_of(group, run, 0), MESSAGE_NONE);
    go_to(group, run, INITIAL);
    assert_int_equal(due_of(group, run, 0), MESSAGE_NONE); /* the step itself sends */
    go_to(group, run, WORK);
    assert_int_equal(due_of(group, run, 0), MESSAGE_FIRST); /* the step didn't reach it */
    assert_int_equal(tell_of_run(group, 1, INITIAL + 1, MESSAGE_FIRST), CORE_OK);
    assert_int_equal(due_of(group, run, 0), MESSAGE_NONE);
    group->wall_ms += EVERY_MS;
    assert_int_equal(due_of(group, run, 0), 2);
    run->phase = RUN_ABORTED;
    assert_int_equal(due_of(group, run, 0), MESSAGE_LAST);
    assert_int_equal(tell_of_run(group, 1, INITIAL + 1, MESSAGE_LAST), CORE_OK);
    assert_int_equal(due_of(group, run, 0), MESSAGE_NONE);
}

TEST(test_delay_counts_from_each_incident_of_a_run, ADOPTED) {
    struct group *group = *state;
    struct run *run = add_run(group);
    go_to(group, run, WORK);
    assert_int_equal(due_of(group, run, DELAY_MS), MESSAGE_NONE);
    go_to(group, run, RESOLUTION);
    run->steps[RESOLUTION].phase = RUN_STEP_DONE;
    group->wall_ms += DELAY_MS;
    assert_true(message_incident_of(run).is_resolved);
    assert_int_equal(due_of(group, run, DELAY_MS), MESSAGE_NONE);
    assert_int_equal(tell_of_run(group, 1, INITIAL + 1, MESSAGE_LAST), CORE_OK);
    go_to(group, run, AGAIN);
    run->steps[AGAIN].phase = RUN_STEP_DONE;
    assert_int_equal(due_of(group, run, DELAY_MS), MESSAGE_NONE);
    group->wall_ms += DELAY_MS;
    assert_int_equal(due_of(group, run, DELAY_MS), MESSAGE_FIRST);
}

TEST(test_wrong_entries_about_runs_change_nothing, ADOPTED) {
    struct group *group = *state;
    struct run *run = add_run(group);
    assert_int_equal(tell_of_run(group, 1, 0, MESSAGE_FIRST), CORE_CHANGED);
    go_to(group, run, WORK);
    assert_int_equal(tell_of_run(group, 2, INITIAL + 1, MESSAGE_FIRST), CORE_NO_RUN);
    assert_int_equal(tell_of_run(group, 1, AGAIN + 1, MESSAGE_FIRST), CORE_CHANGED);
    assert_int_equal(tell_of_run(group, 1, INITIAL + 1, 3), CORE_OK);
    assert_int_equal(tell_of_run(group, 1, INITIAL + 1, 2), CORE_CHANGED);
    assert_int_equal(message_told_of_run(run, "chat"), 3);
}

TEST(test_full_run_takes_no_further_receiver, ADOPTED) {
    struct group *group = *state;
    struct run *run = add_run(group);
    go_to(group, run, WORK);
    for (; run->told_count < RECEIVER_MAX; run->told_count++) {
        run->told[run->told_count] = (struct told){"renamed", INITIAL + 1, MESSAGE_FIRST};
    }
    assert_int_equal(due_of(group, run, 0), MESSAGE_NONE);
    run->told[3].epoch--; /* of an earlier incident */
    assert_int_equal(due_of(group, run, 0), MESSAGE_FIRST);
    run->told_count = 0;
}

TEST(test_move_knows_its_run, ADOPTED) {
    struct group *group = *state;
    begin_move(group);
    struct run *run = add_run(group);
    assert_null(message_run_of_move(group->state, 0));
    run->steps[WORK].epoch = group_execution(group)->epoch;
    assert_ptr_equal(message_run_of_move(group->state, 0), run);
    (void)TEXT_COPY(run->service, "other");
    assert_null(message_run_of_move(group->state, 0));
}

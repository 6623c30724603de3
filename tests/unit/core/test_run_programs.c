/* Runs: their room, the nodes of their programs, inputs and approvers. */
#include <stdio.h>

#include "apply/apply.h"
#include "base/shell_words.h"
#include "core/run_nodes.h"
#include "core_test.h"

enum { FETCH, RESTORE, ASK };
enum { N1, N2, N3, N4 }; /* places; n2 leads, and n4 shares its region with n1 */

static int setup_restore(void **state) {
    static struct group group;
    struct spec *spec = spec_example();
    struct spec_runbook *runbook = &spec->services[0].runbooks[0];
    spec->services[0].runbook_count = 1;
    (void)TEXT_COPY(runbook->name, "restore");
    runbook->step_count = 3;
    runbook->steps[FETCH] = (struct spec_run_step){.kind = RUN_PROGRAM, .text = "fetch.sh"};
    runbook->steps[RESTORE] = (struct spec_run_step){.kind = RUN_PROGRAM, .text = "restore.sh"};
    runbook->steps[ASK] = (struct spec_run_step){.kind = RUN_APPROVE, .text = "Good?"};
    group_open_with(
        &group, spec,
        (const char *const[]){"us-east-1", "us-west-2", "eu-west-1", "us-east-1", NULL});
    free(spec);
    group_adopt_all(&group);
    *state = &group;
    return 0;
}

#define RESTORE_TEST setup_restore, teardown_group

static struct spec_runbook *runbook_of(const struct group *group) {
    return &group->state->spec.services[0].runbooks[0];
}

/* name NULL: no input is set. */
static enum core_error start_with(struct group *group, const char *name, const char *value) {
    struct command *command = group_new_run(group, "restore");
    if (name != NULL) {
        (void)TEXT_COPY(command->run.inputs[0].name, name);
        (void)TEXT_COPY(command->run.inputs[command->run.input_count].value, value);
        command->run.input_count++;
    }
    return group_do(group, command);
}

static struct run *last_begun(const struct group *group) {
    struct run *run = (struct run *)(uintptr_t)state_find_run(group->state, group->index);
    assert_non_null(run);
    return run;
}

static struct run *start(struct group *group) {
    assert_int_equal(start_with(group, NULL, NULL), CORE_OK);
    return last_begun(group);
}

static enum core_error tell(struct group *group, const struct run *run,
                            struct command_run_step said) {
    struct command *command = group_new(COMMAND_RUN_STEP);
    command->run_step = said;
    command->run_step.number = run->number;
    command->run_step.step = run->step;
    return group_do(group, command);
}

static enum core_error give(struct group *group, const struct run *run, uint64_t node_id,
                            uint64_t boot) {
    return tell(
        group, run,
        (struct command_run_step){.phase = RUN_STEP_STARTED, .node_id = node_id, .boot = boot});
}

static enum core_error end_as(struct group *group, const struct run *run,
                              enum run_step_phase phase) {
    return tell(group, run, (struct command_run_step){.phase = phase});
}

static enum core_error choose(struct group *group, const struct run *run, enum run_choice choice,
                              uint64_t dead_node_id) {
    struct command *command = group_new(COMMAND_RUN_CHOICE);
    command->run_choice = (struct command_run_choice){run->number, run->step, choice, dead_node_id};
    return group_do(group, command);
}

/* --- room --- */

/* Open runs of other runbooks; the last is the oldest. */
static void fill(struct group *group, uint32_t count, bool wait) {
    for (uint32_t i = 0; i < count; i++) {
        struct run *run = &group->state->runs[i];
        *run = (struct run){.number = UINT32_MAX - i,
                            .service = "nocturnal",
                            .runbook = "drill",
                            .phase = RUN_OPEN,
                            .step = 1,
                            .step_count = 2,
                            .asked_wall_ms = wait};
    }
    group->state->run_count = count;
}

TEST(test_waiting_runs_leave_room, RESTORE_TEST) {
    struct group *group = *state;
    fill(group, RUN_KEPT_MAX, true);
    assert_int_equal(run_refusal(group->state, 0, 0, true), CORE_OK);
    assert_ptr_equal(start(group), &group->state->runs[RUN_KEPT_MAX]);
}

TEST(test_schedules_leave_room_for_people, RESTORE_TEST) {
    struct group *group = *state;
    fill(group, RUN_KEPT_MAX, false);
    assert_int_equal(run_refusal(group->state, 0, 0, true), CORE_LIMIT);
    assert_int_equal(run_refusal(group->state, 0, 0, false), CORE_OK);
}

TEST(test_a_waiting_run_gives_way, RESTORE_TEST) {
    struct group *group = *state;
    struct spec_runbook *runbook = runbook_of(group);
    struct run *runs = group->state->runs;
    fill(group, RUN_MAX, true);
    assert_int_equal(run_find_place(group->state, runbook, true), NONE_INDEX); /* not to a drill */
    runbook->counts_as = COUNTS_AS_BACKUP;
    assert_int_equal(run_find_place(group->state, runbook, true), RUN_MAX - 1); /* the oldest */
    runs[1].scheduled = true;
    assert_int_equal(run_find_place(group->state, runbook, false), 1);
    runs[0].step = runs[2].step = 0;
    runs[2].phase = RUN_ASKS; /* its first step has failed; the other has done nothing yet */
    assert_ptr_equal(start(group), &runs[0]);
    const struct event *ended = &group->state->events[(group->state->event_count - 2) % EVENT_MAX];
    assert_int_equal(ended->kind, EVENT_RUN_ENDED);
    assert_int_equal(ended->value, UINT32_MAX);
    assert_non_null(strstr(ended->detail, "a new run needed its place"));
    runs[3].phase = RUN_DONE;
    assert_int_equal(run_find_place(group->state, runbook, false), 3); /* before any that waits */
}

/* --- nodes --- */

static uint32_t chosen(const struct group *group, const struct run *run) {
    return run_choose_node(group->state, run, (const struct report *const *)group->reports);
}

TEST(test_which_node_is_chosen, RESTORE_TEST) {
    struct group *group = *state;
    struct run *run = start(group);
    struct spec_run_step *fetch = &run->steps[FETCH].what;
    group->reports[N2]->lacking_programs[0] = 1u << FETCH;
    assert_int_equal(chosen(group, run), N2); /* the leader, whatever it lacks */
    (void)TEXT_COPY(fetch->on, "n3");
    assert_int_equal(chosen(group, run), N3);
    group->state->nodes[N3].expired = true;
    assert_int_equal(chosen(group, run), NONE_INDEX);
    (void)TEXT_COPY(fetch->on, "us-east-1");
    assert_int_equal(chosen(group, run), N1);
    const struct report *without_n1[NODE_MAX] = {[N4] = group->reports[N4]};
    assert_int_equal(run_choose_node(group->state, run, without_n1), N4);
    group->reports[N1]->lacking_programs[0] = 1u << FETCH;
    assert_int_equal(chosen(group, run), N4);
    assert_int_equal(give(group, run, 4, 1), CORE_OK);
    assert_int_equal(end_as(group, run, RUN_STEP_DONE), CORE_OK);
    (void)TEXT_COPY(run->steps[RESTORE].what.on, "us-east-1");
    assert_int_equal(chosen(group, run), N4); /* where the files are */
    fetch->kind = RUN_WAIT;
    assert_int_equal(chosen(group, run), N1);
}

TEST(test_reports_speak_of_the_current_spec, RESTORE_TEST) {
    struct group *group = *state;
    struct run *run = start(group);
    struct report *report = group->reports[N1];
    report->lacking_programs[0] = 1u << RESTORE;
    assert_true(run_program_is_lacking(group->state, report, run, RESTORE));
    assert_false(run_program_is_lacking(group->state, report, run, FETCH));
    assert_false(run_program_is_lacking(group->state, NULL, run, RESTORE));
    runbook_of(group)->steps[RESTORE].text[0] = 'x';
    assert_false(run_program_is_lacking(group->state, report, run, RESTORE));
    runbook_of(group)->name[0] = 'x';
    assert_false(run_program_is_lacking(group->state, report, run, RESTORE));
    report->spec_index--;
    assert_false(run_program_is_lacking(group->state, report, run, RESTORE));
}

TEST(test_apply_keeps_to_on, RESTORE_TEST) {
    struct group *group = *state;
    (void)TEXT_COPY(runbook_of(group)->steps[FETCH].on, "eu-west-1");
    const struct run *run = start(group);
    assert_int_equal(give(group, run, 2, 1), CORE_NO_NODE);
    assert_int_equal(give(group, run, 9, 1), CORE_NO_NODE);
    assert_null(run_step_node(group->state, &run->steps[FETCH]));
    assert_int_equal(end_as(group, run, RUN_STEP_DONE), CORE_PHASE);
    assert_int_equal(end_as(group, run, RUN_STEP_FAILED), CORE_OK); /* no such node is up */
    assert_int_equal(choose(group, run, CHOICE_RETRY, 0), CORE_OK);
    assert_int_equal(give(group, run, 3, 1), CORE_OK);
    assert_string_equal(run_step_node(group->state, &run->steps[FETCH])->name, "n3");
    assert_null(run_step_node(group->state, &run->steps[ASK]));
}

TEST(test_only_what_never_began_starts_again, RESTORE_TEST) {
    struct group *group = *state;
    const struct run *run = start(group);
    const struct command_run_step begun = {
        .phase = RUN_STEP_STARTED, .node_id = 1, .has_begun = true};
    assert_int_equal(tell(group, run, begun), CORE_PHASE);
    assert_int_equal(give(group, run, 1, 5), CORE_OK);
    assert_int_equal(give(group, run, 2, 6), CORE_PHASE); /* another node */
    assert_int_equal(give(group, run, 1, 4), CORE_PHASE); /* an earlier process */
    assert_int_equal(give(group, run, 1, 6), CORE_OK);
    assert_int_equal(run->steps[FETCH].boot, 6);
    assert_int_equal(run->steps[FETCH].start_index, group->index);
    uint64_t nodes_index = group->state->nodes_index;
    group->state->nodes_index = group->index + 1;
    assert_int_equal(give(group, run, 1, 7), CORE_PHASE);
    group->state->nodes_index = nodes_index;
    assert_int_equal(tell(group, run, begun), CORE_OK);
    assert_int_equal(give(group, run, 1, 7), CORE_PHASE);
}

TEST(test_a_silent_node_is_declared_dead, RESTORE_TEST) {
    struct group *group = *state;
    const struct run *run = start(group);
    assert_int_equal(give(group, run, 1, 1), CORE_OK);
    assert_int_equal(choose(group, run, CHOICE_RETRY, 1), CORE_PHASE); /* it is heard */
    group->state->nodes[N1].expired = true;
    assert_int_equal(choose(group, run, CHOICE_RETRY, 0), CORE_PHASE);
    assert_int_equal(choose(group, run, CHOICE_RETRY, 3), CORE_PHASE);
    assert_int_equal(choose(group, run, CHOICE_RETRY, 1), CORE_OK);
    assert_int_equal(run->steps[FETCH].retries, 1);
    assert_int_equal(give(group, run, 1, 1), CORE_OK);
    assert_int_equal(choose(group, run, CHOICE_SKIP, 1), CORE_OK);
    assert_string_equal(run->steps[FETCH].detail.whole, "its node was declared dead");
    assert_int_equal(give(group, run, 1, 1), CORE_OK);
    assert_int_equal(end_as(group, run, RUN_STEP_UNKNOWN), CORE_OK);
    assert_non_null(run_silent_node(group->state, run));
    assert_int_equal(choose(group, run, CHOICE_RETRY, 0), CORE_OK);
    assert_int_equal(give(group, run, 1, 1), CORE_OK);
    assert_int_equal(end_as(group, run, RUN_STEP_FAILED), CORE_OK);
    assert_null(run_silent_node(group->state, run)); /* its end is known */
    assert_int_equal(choose(group, run, CHOICE_RETRY, 0), CORE_OK);
    assert_int_equal(give(group, run, 1, 1), CORE_OK);
    assert_int_equal(choose(group, run, CHOICE_ABORT, 0), CORE_OK);
    assert_non_null(run_silent_node(group->state, run)); /* no abort reaches it */
}

/* --- inputs and approvers --- */

static void add_input(struct group *group, const char *standard) {
    struct spec_runbook *runbook = runbook_of(group);
    struct spec_run_input *input = &runbook->inputs[runbook->input_count++];
    *input = (struct spec_run_input){.name = "backup", .pattern = ".*"};
    (void)TEXT_COPY(input->standard, standard);
}

TEST(test_an_input_is_one_argument) {
    static const char *const values[] = {"20261123_040000", "a b", "it's", "\"", "\\",
                                         "\\\" '$backup"};
    static const struct {
        const char *text, *before, *behind;
    } rows[] = {
        {"x $backup", "", ""},
        {"x --from=$backup.gz", "--from=", ".gz"},
        {"x \"it's $backup\"_old", "it's ", "_old"},
        {"x '\\ $backup \"'", "\\ ", " \""},
        {"x \\\"$backup\\$backup", "\"", "$backup"},
        {"x $backup$backups$botany$", "", "$backups$botany$"},
    };
    static struct run run = {.input_count = 1, .inputs = {{.name = "backup"}}};
    run.steps[0].what.kind = RUN_PROGRAM;
    for (size_t i = 0; i < ARRAY_LENGTH(rows) * ARRAY_LENGTH(values); i++) {
        const char *value = values[i / ARRAY_LENGTH(rows)];
        size_t row = i % ARRAY_LENGTH(rows);
        char text[RUN_TEXT_SIZE], wanted[RUN_TEXT_SIZE];
        char *words[3];
        size_t count = 0;
        (void)TEXT_COPY(run.inputs[0].value, value);
        (void)TEXT_COPY(run.steps[0].what.text, rows[row].text);
        (void)snprintf(wanted, sizeof wanted, "%s%s%s", rows[row].before, value, rows[row].behind);
        assert_true(run_step_text(&run, 0, text));
        assert_true(shell_words_split(text, words, ARRAY_LENGTH(words), &count));
        assert_int_equal(count, 2);
        assert_string_equal(words[1], wanted);
    }
    char text[RUN_TEXT_SIZE];
    (void)TEXT_COPY(run.steps[0].what.text, "x \\");
    assert_true(run_step_text(&run, 0, text));
    assert_string_equal(text, "x \\");
}

TEST(test_inputs_are_whole, RESTORE_TEST) {
    struct group *group = *state;
    char long_value[RUN_INPUT_SIZE] = "";
    memset(long_value, 'x', RUN_INPUT_SIZE - 1);
    add_input(group, "");
    (void)TEXT_COPY(runbook_of(group)->steps[RESTORE].text,
                    "x $backup$backup$backup$backup$backup$backup$backup$backup$backup");
    assert_int_equal(start_with(group, NULL, NULL), CORE_MALFORMED);
    assert_int_equal(start_with(group, "other", "1"), CORE_MALFORMED);
    assert_int_equal(start_with(group, "backup", long_value), CORE_MALFORMED);
    assert_int_equal(group->state->run_count, 0);
    assert_int_equal(start_with(group, "backup", "1"), CORE_OK);
    assert_string_equal(last_begun(group)->inputs[0].value, "1");
}

TEST(test_a_schedule_needs_defaults, RESTORE_TEST) {
    struct group *group = *state;
    struct spec_runbook *runbook = runbook_of(group);
    runbook->schedule = (struct spec_schedule){.kind = SCHEDULE_EVERY, .every_ms = 60000};
    add_input(group, "latest");
    assert_null(spec_broken_rule(&group->state->spec));
    assert_string_equal(start(group)->inputs[0].value, "latest");
    add_input(group, "");
    add_input(group, "latest");
    assert_non_null(spec_broken_rule(&group->state->spec));
    runbook->input_count = RUN_INPUT_MAX + 1;
    assert_non_null(spec_broken_rule(&group->state->spec));
}

TEST(test_a_question_shows_its_inputs, RESTORE_TEST) {
    struct group *group = *state;
    char value[RUN_INPUT_SIZE] = "it's ";
    memset(value + strlen(value), 'x', 100);
    add_input(group, value);
    runbook_of(group)->steps[0] =
        (struct spec_run_step){.kind = RUN_APPROVE, .text = "\\$backup$backup$backup"};
    assert_int_equal(give(group, start(group), 0, 0), CORE_OK);
    const struct event *asked = &group->state->events[(group->state->event_count - 1) % EVENT_MAX];
    assert_true(text_starts_with(asked->detail, "\\it's xxx"));
    assert_int_equal(strlen(asked->detail), REASON_SIZE - 1);
}

TEST(test_another_person_approves, RESTORE_TEST) {
    struct group *group = *state;
    runbook_of(group)->steps[0] =
        (struct spec_run_step){.kind = RUN_APPROVE, .text = "Now?", .by = APPROVER_ANOTHER};
    struct run *run = start(group);
    assert_int_equal(end_as(group, run, RUN_STEP_UNKNOWN), CORE_OK);
    assert_int_equal(choose(group, run, CHOICE_SKIP, 0), CORE_ROLE); /* no way round */
    assert_int_equal(choose(group, run, CHOICE_RETRY, 0), CORE_OK);
    assert_int_equal(give(group, run, 0, 0), CORE_OK);
    assert_int_equal(choose(group, run, CHOICE_APPROVE, 0), CORE_ROLE);
    run->scheduled = true;
    assert_false(run_needs_other_approver(run, &run->steps[0], "alice"));
    run->scheduled = false;
    (void)TEXT_COPY(run->actor, "bob");
    assert_int_equal(choose(group, run, CHOICE_APPROVE, 0), CORE_OK);
}

/* What people read of moves and runs. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "notify/compose.h"

#define REASON "a laptop was stolen"

enum { INITIAL, WORK, PROGRESS, TEXT, RESOLUTION, STEP_COUNT };

struct scene {
    struct state state;
    struct notify_service own;
    struct subject subject;
    struct message message;
    struct run *run;
};

static int setup(void **state) {
    static const char *const texts[STEP_COUNT] = {"initial", "", "progress", "Soon.", "resolution"};
    struct scene *scene = allocate_zeroed(sizeof *scene);
    struct spec *spec = &scene->state.spec;
    spec->region_count = spec->service_count = spec->services[0].runbook_count = 1;
    (void)TEXT_COPY(spec->regions[0].name, "east");
    (void)TEXT_COPY(spec->services[0].runbooks[0].name, "breach");
    (void)TEXT_COPY(scene->state.services[0].name, "shop");
    scene->own.every_ms = 1800000;
    scene->run = &scene->state.runs[scene->state.run_count++];
    *scene->run = (struct run){.number = 9,
                               .service = "shop",
                               .runbook = "breach",
                               .reason = REASON,
                               .phase = RUN_OPEN,
                               .step_count = STEP_COUNT};
    for (uint32_t i = 0; i < STEP_COUNT; i++) {
        scene->run->steps[i].what.kind = i == WORK ? RUN_WAIT : RUN_NOTIFY;
        (void)TEXT_COPY(scene->run->steps[i].what.text, texts[i]);
    }
    scene->run->steps[INITIAL].started_wall_ms = 1;
    scene->subject =
        (struct subject){.state = &scene->state, .own = &scene->own, .run = scene->run};
    *state = scene;
    return 0;
}

static int teardown(void **state) {
    free(*state);
    return 0;
}

static const struct message *of_step(struct scene *scene, uint32_t step) {
    scene->run->step = step;
    scene->run->steps[step].started_wall_ms = 1;
    compose_step(&scene->subject, &scene->message);
    return &scene->message;
}

static const struct message *of_number(struct scene *scene, uint32_t number) {
    assert_true(compose_numbered(&scene->subject, number, &scene->message));
    return &scene->message;
}

static void assert_discreet(const struct message *message) {
    assert_null(memmem(message, sizeof *message, "stolen", strlen("stolen")));
    assert_null(memmem(message, sizeof *message, "breach", strlen("breach")));
}

TEST(words_of_operators_stay_inside, setup, teardown) {
    struct scene *scene = *state;
    assert_discreet(of_step(scene, INITIAL));
    assert_non_null(strstr(scene->message.text, "every 30 minutes"));
    assert_discreet(of_number(scene, 2));
    scene->run->phase = RUN_STOPPED;
    assert_discreet(of_number(scene, MESSAGE_LAST));
    for (uint32_t step = PROGRESS; step < STEP_COUNT; step++) {
        assert_discreet(of_step(scene, step));
    }
    (void)TEXT_COPY(scene->own.texts[MESSAGE_RESOLUTION], "$reason");
    assert_string_equal(of_step(scene, RESOLUTION)->text, REASON);
    scene->subject.run = NULL;
    (void)TEXT_COPY(scene->state.services[0].execution.reason, REASON);
    assert_discreet(of_number(scene, 2));
}

static void assert_drill(const struct message *message) {
    assert_int_equal(message->severity, SEVERITY_P3);
    assert_string_equal(message->title, "shop: drill");
    assert_non_null(strstr(message->text, "drill"));
}

TEST(drill_announces_no_outage, setup, teardown) {
    struct scene *scene = *state;
    scene->state.spec.services[0].runbooks[0].counts_as = COUNTS_AS_DRILL;
    (void)TEXT_COPY(scene->own.texts[MESSAGE_INITIAL], "We are down.");
    assert_drill(of_step(scene, INITIAL));
    assert_drill(of_step(scene, PROGRESS));
    scene->run->phase = RUN_STOPPED;
    assert_drill(of_number(scene, MESSAGE_LAST));
    assert_true(scene->message.closes);
    scene->run->phase = RUN_DONE;
    assert_drill(of_number(scene, MESSAGE_LAST));
    struct execution *move = &scene->state.services[0].execution;
    move->kind = EXECUTION_FAILOVER;
    move->epoch = scene->run->steps[WORK].epoch = 4;
    scene->subject.run = NULL;
    assert_drill(of_number(scene, MESSAGE_FIRST));
    move->epoch++; /* a real one */
    assert_string_equal(of_number(scene, MESSAGE_FIRST)->text, "We are down.");
    assert_int_equal(scene->message.severity, SEVERITY_P0);
}

TEST(abort_closes_the_incident_unless_trouble_lasts, setup, teardown) {
    struct scene *scene = *state;
    struct run *other = &scene->state.runs[scene->state.run_count++];
    scene->run->phase = RUN_ABORTED;
    assert_true(of_number(scene, MESSAGE_LAST)->closes);
    assert_int_equal(scene->message.kind, MESSAGE_STOPPED);
    assert_null(strstr(scene->message.text, "restored"));
    scene->state.services[0].suspect.open = true;
    assert_false(of_number(scene, MESSAGE_LAST)->closes);
    scene->state.services[0].suspect.open = false;
    *other = *scene->run;
    other->phase = RUN_OPEN;
    assert_false(of_number(scene, MESSAGE_LAST)->closes);
}

TEST(only_a_step_says_that_all_is_well, setup, teardown) {
    struct scene *scene = *state;
    scene->run->phase = RUN_STOPPED;
    assert_false(of_number(scene, MESSAGE_LAST)->closes);
    scene->run->phase = RUN_DONE;
    assert_false(compose_numbered(&scene->subject, MESSAGE_LAST, &scene->message));
    assert_true(of_step(scene, RESOLUTION)->closes);
}

TEST(only_the_first_message_opens_an_incident, setup, teardown) {
    struct scene *scene = *state;
    assert_true(of_step(scene, INITIAL)->opens);
    assert_false(of_number(scene, 2)->opens);
    assert_false(of_step(scene, PROGRESS)->opens);
    scene->run->steps[INITIAL].what.kind = RUN_WAIT;
    assert_true(of_step(scene, PROGRESS)->opens);
    assert_false(of_step(scene, TEXT)->opens);
}

/* An automatic failover to the east. */
static struct execution *begin_move(struct scene *scene) {
    struct execution *execution = &scene->state.services[0].execution;
    scene->state.spec.region_count = 2;
    (void)TEXT_COPY(scene->state.spec.regions[1].name, "west");
    *execution = (struct execution){.kind = EXECUTION_FAILOVER,
                                    .phase = EXECUTION_RUNNING,
                                    .epoch = 3,
                                    .from = 1,
                                    .automatic = true};
    scene->subject.run = NULL;
    return execution;
}

TEST(an_undo_continues_the_incident, setup, teardown) {
    struct scene *scene = *state;
    begin_move(scene)->turn = TURN_UNDO;
    assert_int_equal(of_number(scene, MESSAGE_FIRST)->kind, MESSAGE_INITIAL);
    scene->subject.continues = true;
    const struct message *message = of_number(scene, MESSAGE_FIRST);
    assert_int_equal(message->kind, MESSAGE_PROGRESS);
    assert_non_null(strstr(message->text, "moving back to east"));
}

TEST(a_move_that_noctua_ended_resolves_nothing, setup, teardown) {
    struct scene *scene = *state;
    struct execution *execution = begin_move(scene);
    execution->phase = EXECUTION_ENDED;
    execution->result = RESULT_CANCELLED;
    execution->withdrawn = true;
    const struct message *message = of_number(scene, MESSAGE_LAST);
    assert_false(message->closes);
    assert_non_null(strstr(message->text, "it stays in west"));
}

TEST(nothing_is_resolved_while_the_new_region_is_down, setup, teardown) {
    struct scene *scene = *state;
    struct execution *execution = begin_move(scene);
    execution->phase = EXECUTION_ENDED;
    execution->result = RESULT_DONE;
    scene->state.services[0].back_ms[0] = STEADY_DOWN;
    assert_false(compose_numbered(&scene->subject, MESSAGE_LAST, &scene->message));
    scene->state.services[0].back_ms[0] = STEADY_UNDATED;
    assert_true(of_number(scene, MESSAGE_LAST)->closes);
}

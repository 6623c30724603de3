/* The paths of the web page, and what its documents withhold. tests/page looks at the page itself.
 */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "endpoints/endpoints.h"
#include "endpoints/publisher.h"
#include "explain/page.h"
#include "paths.h"
#include "shown.h"

#define OUTPUT "password: hunter2"

static struct http_answer ask(const struct http_scene *scene, const char *path) {
    struct http_request request = {.complete = true, .verb = HTTP_GET};
    struct http_answer answer;
    (void)TEXT_COPY(request.path, path);
    http_route_request(scene, &request, &answer);
    return answer;
}

TEST(test_files_need_no_state_and_are_not_public) {
    struct http_scene scene = {.view = NULL};
    struct http_answer answer = ask(&scene, "/");
    assert_int_equal(answer.status, 200);
    assert_memory_equal(answer.file->bytes, "<!doctype html>", 15);
    assert_non_null(strstr(answer.headers, "Content-Security-Policy: default-src 'none';"));
    assert_null(strstr(answer.headers, "unsafe"));
    assert_string_equal(ask(&scene, "/page/main.js").content_type,
                        "text/javascript; charset=utf-8");
    assert_int_equal(ask(&scene, "/page/group").status, 202);
    static const char *const unknown[] = {"/page",          "/page/",           "/page/../status",
                                          "/page/main.js/", "/page/services/x", "//"};
    for (size_t i = 0; i < ARRAY_LENGTH(unknown); i++) {
        assert_int_equal(ask(&scene, unknown[i]).status, 404);
    }
    scene.is_public = true;
    assert_int_equal(ask(&scene, "/").status, 404);
    assert_false(ask(&scene, "/page/group").polls_page);
}

TEST(test_only_a_fresh_document_is_served, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    struct view *view = view_build(&facts, NULL, NULL);
    struct http_scene scene = {.view = view, .now_ms = facts.now_ms};
    struct http_answer answer = ask(&scene, "/page/services/nocturnal");
    assert_true(answer.status == 202 && answer.polls_page && answer.page == 1);
    view->pages[1] = (struct view_page){view_text_create("{}", 2), facts.now_ms};
    assert_ptr_equal(ask(&scene, "/page/services/nocturnal").document, view->pages[1].text);
    assert_int_equal(ask(&scene, "/page/group").status, 202);
    scene.now_ms += HTTP_PAGE_FRESH_MS + 1;
    assert_int_equal(ask(&scene, "/page/services/nocturnal").status, 202);
    view_release(view);
}

static struct publisher publisher;
static unsigned asked_count;

static void count_ask(void *context, uint64_t leader_id, const char *service) {
    (void)context, (void)leader_id, (void)service;
    asked_count++;
}

static char *leaders_page(void) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_page(&facts, "", "n3"));
    return json_dumps(document, JSON_COMPACT);
}

/* The node gets the leader's `text` and publishes. The document is then the one that it serves. */
static void publish_on(uint32_t node, const char *text) {
    struct facts facts;
    scene_facts(&group, node, &facts);
    assert_true(publisher_store_leader_document(&publisher, "", facts.now_ms, facts.now_ms, text));
    publisher.documents[VIEW_PAGE_OF_GROUP].renewed_ms = facts.now_ms;
    publisher_renew_document(&publisher, &facts, VIEW_PAGE_OF_GROUP);
    const struct view_text *kept = publisher.documents[VIEW_PAGE_OF_GROUP].page.text;
    keep(json_loadb(kept->bytes, kept->size_bytes, 0, NULL));
}

TEST(test_the_page_gets_the_words_of_a_failing_gate, SHOWN) {
    struct facts facts;
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_page(&facts, "", "n1"));
    expect_text("services.0.next.obstacle_text", "it is vetoed");
    assert_string_equal(gate_obstacle_text(GATE_MONGO_OPLOG), "a database member can't catch up");
}

TEST(test_a_calm_document_ends_with_an_outage, SHOWN) {
    publisher = (struct publisher){.state = group.state, .ask_for_page = count_ask};
    char *calm = leaders_page();
    (void)group_run(&group, EVERYBODY, all_up, 2, 1000, NULL);
    assert_int_equal(group_tick(&group), CORE_OK);
    publish_on(EU, calm);
    expect_text("summary", "All is well: nocturnal serves from us-east-1.");
    let_east_die(2000);
    for (uint32_t node = LEADER_PLACE; node <= EU; node++) {
        publish_on(node, calm);
        expect_text("concerns.0.word", "SUSPECT");
    }
    assert_int_equal(asked_count, 1);

    char *urgent = leaders_page();
    assert_int_equal(group_tick(&group), CORE_OK);
    publish_on(EU, urgent);
    expect_text("node", "n2");
    /* A follower that lags behind believes the leader that the outage is over. */
    uint64_t index = group.state->applied_index;
    group.state->applied_index = 1;
    publish_on(EU, calm);
    expect_text("node", "n2");
    group.state->applied_index = index;
    free(calm);
    free(urgent);
    publisher_finish(&publisher);
}

/* A run whose program has failed, and the event that says so. Returns the run. */
static struct run *fail_a_program(enum run_phase phase) {
    struct state *s = group.state;
    struct run *run = &s->runs[s->run_count++];
    *run = (struct run){.number = 7, .phase = phase, .step_count = 2, .service = "nocturnal"};
    run->asked_wall_ms = run->ended_wall_ms = group.wall_ms;
    run->steps[0] = (struct run_step){.what = {.kind = RUN_PROGRAM, .text = "dump.sh -p hunter2"},
                                      .phase = RUN_STEP_FAILED,
                                      .detail = marked_format("ended with status 3: %s", OUTPUT)};
    run->steps[1].what = (struct spec_run_step){
        .kind = RUN_HTTP, .text = "https://me:hunter2@example.com:8443/hunter2?key=hunter2"};
    s->events[s->event_count++ % EVENT_MAX] =
        (struct event){.kind = EVENT_RUN_ASKS,
                       .value = 7,
                       .detail = "ended with status 3: " OUTPUT,
                       .detail_own_length = run->steps[0].detail.own_length};
    return run;
}

/* Takes the document over. */
static void expect_withheld(json_t *made) {
    char *text = json_dumps(made, 0);
    assert_non_null(strstr(text, "ended with status 3"));
    assert_null(strstr(text, "hunter2"));
    free(text);
    keep(made);
}

TEST(test_output_and_arguments_are_withheld, SHOWN) {
    static const enum run_phase phases[] = {RUN_ASKS, RUN_STOPPED};
    struct facts facts;
    for (size_t i = 0; i < ARRAY_LENGTH(phases); i++) {
        group.state->run_count = 0;
        (void)fail_a_program(phases[i]);
        scene_facts(&group, LEADER_PLACE, &facts);
        scene_trouble_run(&facts, 7, "running: " OUTPUT);
        keep(document_status(&facts));
        assert_non_null(strstr(json_string_value(at("concerns.0.text")), OUTPUT));
        expect_withheld(document_status_for_http(&facts));
        expect_withheld(document_event_for_http(group.state, group.state->event_count));
        expect_withheld(document_page(&facts, "nocturnal", "n1"));
        expect_withheld(document_page(&facts, "", "n1"));
        expect_text("runs.0.steps.0.text", "dump.sh");
        expect_text("runs.0.steps.1.text", "example.com:8443");
    }
    group.state->run_count = 0; /* the event outlives its run */
    expect_withheld(document_event_for_http(group.state, group.state->event_count));
}

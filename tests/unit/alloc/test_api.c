/* Documents, metrics, views and requests, when memory runs out in the middle: a document is given
 * whole, or not at all. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include <openssl/err.h>

#include "explain/documents.h"
#include "explain/page.h"
#include "endpoints/metrics.h"
#include "explain/preview.h"
#include "endpoints/view.h"
#include "base/text.h"
#include "explain/document_memory.h"
#include "explain/ready.h"
#include "failing.h"
#include "request.h"
#include "set_scene.h"

static struct group group;
static struct facts facts;
static struct move_preview preview;
static struct metrics *metrics;
static struct group lost_group; /* whose replica set has lost its majority */
static struct facts lost_facts;
static struct move_preview forced;

static char whole[256 * 1024]; /* what the scenario gives when nothing fails; "": not known yet */

void *__wrap_allocate_zeroed(size_t size_bytes);
void *__wrap_allocate_zeroed(size_t size_bytes) {
    return spared_allocate(size_bytes);
}

static void compare(const char *text) {
    if (whole[0] == '\0') {
        assert_true(TEXT_COPY(whole, text));
    }
    assert_string_equal(text, whole);
}

/* As it is sent: a text. */
static bool give(json_t *document) {
    char *text = document_render(document, 0);
    bool done = text != NULL;
    if (done) {
        compare(text);
    }
    free(text);
    ERR_clear_error(); /* the library keeps what went wrong until somebody asks */
    return done;
}

static bool status(void) {
    return give(document_status(&facts));
}

static bool service(void) {
    return give(document_service(&facts, 0));
}

static bool execution(void) {
    return give(document_execution(&facts, 0));
}

static bool explain(void) {
    return give(document_explain(&facts, 0, NULL));
}

static bool explain_move(void) {
    return give(document_explain(&facts, 0, &preview));
}

static bool plan(void) {
    return give(document_plan(&facts, &preview));
}

static bool ready(void) {
    bool is_ready = false;
    return give(document_ready(&facts, &preview, &is_ready));
}

static bool history(void) {
    struct history_query query = {.with_events = true};
    return give(document_history(&facts, &query));
}

static bool page_of_group(void) {
    return give(document_page(&facts, "", "n1"));
}

static bool page_of_service(void) {
    return give(document_page(&facts, facts.state->services[0].name, "n1"));
}

static bool nodes(void) {
    return give(document_nodes(&facts));
}

static bool version(void) {
    return give(document_version(&facts));
}

static bool revisions(void) {
    return give(document_revisions(&facts));
}

/* Lines that are to be pasted, and what a forced config may lose. */
static bool explain_lost(void) {
    return give(document_explain(&lost_facts, 0, NULL));
}

static bool plan_forced(void) {
    return give(document_plan(&lost_facts, &forced));
}

static bool views(void) {
    struct view *view = view_build(&facts, metrics, NULL);
    bool done = view->status != NULL && view->metrics != NULL;
    if (view->status != NULL) {
        size_t size_bytes = view->status->size_bytes;
        const char *text = view->status->bytes;
        assert_true(size_bytes < sizeof whole);
        if (whole[0] == '\0') {
            memcpy(whole, text, size_bytes);
        }
        assert_memory_equal(text, whole, size_bytes);
    }
    view_release(view);
    return done;
}

static bool requests(void) {
    static const char text[] = "GET /services/web/regions/us-east-1/active HTTP/1.1\r\n"
                               "Host: localhost\r\nConnection: keep-alive\r\n\r\n";
    struct http_request request;
    http_request_init(&request);
    (void)http_request_feed(&request, text, sizeof text - 1);
    return request.complete && request.refusal == 0;
}

#define SCENARIO(function)                                                                         \
    TEST(test_##function) {                                                                        \
        whole[0] = '\0';                                                                           \
        (void)check_scenario(#function, function);                                                 \
    }

SCENARIO(status)
SCENARIO(service)
SCENARIO(execution)
SCENARIO(explain)
SCENARIO(explain_move)
SCENARIO(plan)
SCENARIO(ready)
SCENARIO(history)
SCENARIO(nodes)
SCENARIO(page_of_group)
SCENARIO(page_of_service)
SCENARIO(version)
SCENARIO(revisions)
SCENARIO(explain_lost)
SCENARIO(plan_forced)
SCENARIO(views)
SCENARIO(requests)

static enum core_error lose_majority(void) {
    static struct mongo_view seen;
    group_open_adopted(&lost_group);
    add_set(&lost_group);
    lose();
    scene_facts(&lost_group, 1, &lost_facts);
    lost_group.input.now_ms = lost_group.now_ms;
    policy_merge_set_view(lost_group.state, &lost_group.input, 0, &seen);
    seen.dead = LOST;
    return preview_move_of_set(&lost_facts, 0, EXECUTION_FAILOVER, WEST, 0, &seen, &forced);
}

static int set_up(void **state) {
    (void)state;
    group_open_adopted(&group);
    scene_facts(&group, 1, &facts);
    metrics = metrics_create();
    http_request_configure();
    document_memory_watch();
    ERR_raise(ERR_LIB_USER, 1); /* makes the place where it keeps that */
    ERR_clear_error();
    return lose_majority() != CORE_OK ||
           preview_move(&facts, 0, EXECUTION_FAILOVER, 1, 0, &preview) != CORE_OK;
}

static int tear_down(void **state) {
    (void)state;
    metrics_destroy(metrics);
    group_close(&group);
    group_close(&lost_group);
    return 0;
}

int main(void) {
    return test_run_all(set_up, tear_down);
}

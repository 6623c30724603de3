/* The real pager and its incidents, over an HTTP client that the test plays, on a clock that the
 * test moves. */
#ifndef TEST_INCIDENTS_SCENE_H
#define TEST_INCIDENTS_SCENE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include <jansson.h>

#include "base/text.h"
#include "http/client.h"
#include "notify/incidents.h"

#define LOOK_MS 500
#define CAUSE_MAX 80
#define EAST "us-east-1"

static struct scene {
    uv_loop_t loop;
    uint64_t now_ms;
    struct pager *pager;
    struct incidents incidents;
    struct incident_cause causes[CAUSE_MAX];
    size_t cause_count;
    bool can_tell;
    struct http_response answer; /* to every request */
    bool fails_ends;             /* ... but an end gets status 503 */
    struct {
        http_response_cb on_response;
        void *context;
        bool begins, is_chat;
    } calls[CAUSE_MAX];
    size_t call_count;
    char got[4096];            /* "+down/shop -down/shop " */
    char chat[1024];           /* "[URGENT] [resolved] " */
    bool is_open[ALARM_COUNT]; /* for tests with one service */
    unsigned wake_count;       /* of urgent incidents that have opened */
    json_t *last;              /* beginning */
} scene;

/* --- http/client.h --- */

struct http_client *http_client_create(uv_loop_t *loop, const struct clock *clock,
                                       const char *ca_file) {
    (void)loop, (void)clock, (void)ca_file;
    return NULL;
}

static enum alarm find_alarm(const char *word) {
    enum alarm alarm = ALARM_NONE + 1;
    while (!text_equal(alarm_word(alarm), word)) {
        alarm++;
    }
    return alarm;
}

void http_client_send(struct http_client *http, const struct http_request *request,
                      http_response_cb on_response, void *context) {
    (void)http;
    json_t *body = json_loadb(request->body, request->body_size_bytes, 0, NULL);
    const char *chat = json_string_value(json_object_get(body, "text"));
    if (chat != NULL) {
        (void)TEXT_APPEND(scene.chat, "%.*s ", (int)strcspn(chat, "]") + 1, chat);
        json_decref(body);
        scene.calls[scene.call_count].is_chat = true;
        scene.calls[scene.call_count].on_response = on_response;
        scene.calls[scene.call_count++].context = context;
        return;
    }
    bool begins = text_equal(json_string_value(json_object_get(body, "action")), "trigger");
    size_t used = strlen(scene.got);
    if (scene.answer.sent) {
        (void)snprintf(scene.got + used, sizeof scene.got - used, "%c%s ", begins ? '+' : '-',
                       json_string_value(json_object_get(body, "key")) + strlen("test/"));
    }
    bool *is_open = &scene.is_open[find_alarm(json_string_value(json_object_get(body, "alarm")))];
    scene.wake_count += begins && !*is_open &&
                        text_equal(json_string_value(json_object_get(body, "urgency")), "now");
    *is_open = begins;
    scene.calls[scene.call_count].is_chat = false;
    json_decref(begins ? scene.last : body);
    scene.last = begins ? body : scene.last;
    scene.calls[scene.call_count].begins = begins;
    scene.calls[scene.call_count].on_response = on_response;
    scene.calls[scene.call_count++].context = context;
}

void http_client_close(struct http_client *http, void (*on_closed)(void *context), void *context) {
    (void)http;
    on_closed(context);
}

/* --- the scene --- */

static inline uint64_t read_clock(void *context) {
    (void)context;
    return scene.now_ms;
}

static inline bool is_over(void *context, const struct incident_key *key) {
    (void)context, (void)key;
    return scene.can_tell;
}

static inline void configure(const char *url) {
    struct pager_receivers receivers = {.heartbeat_ms = 0};
    (void)TEXT_COPY(receivers.webhook_url, url);
    pager_configure(scene.pager, &receivers);
}

static inline void pass(uint64_t ms) {
    for (uint64_t end_ms = scene.now_ms + ms; scene.now_ms < end_ms; scene.now_ms += LOOK_MS) {
        for (size_t i = 0; i < scene.cause_count; i++) {
            if (scene.causes[i].concern.alarm != ALARM_NONE) {
                incidents_note(&scene.incidents, &scene.causes[i], scene.now_ms);
            }
        }
        incidents_settle(&scene.incidents, scene.now_ms, is_over, NULL);
        pager_send(scene.pager);
        for (size_t i = 0; i < scene.call_count; i++) {
            static const struct http_response failure = {.sent = true, .status = 503};
            bool fails = scene.fails_ends && !scene.calls[i].begins;
            static const struct http_response ok = {
                .sent = true, .status = 200, .body = "ok", .body_size_bytes = 2};
            scene.calls[i].on_response(scene.calls[i].context, scene.calls[i].is_chat ? &ok
                                                               : fails ? &failure
                                                                       : &scene.answer);
        }
        scene.call_count = 0;
    }
}

static inline int set_up(void **state) {
    static const struct clock clock = {read_clock, read_clock, NULL};
    (void)state;
    scene =
        (struct scene){.now_ms = 1000, .can_tell = true, .answer = {.sent = true, .status = 202}};
    assert_int_equal(uv_loop_init(&scene.loop), 0);
    scene.pager = pager_create(&scene.loop, &clock, "test", "n1");
    configure("http://127.0.0.1/hook");
    incidents_init(&scene.incidents, scene.pager, scene.now_ms);
    return 0;
}

static inline int tear_down(void **state) {
    (void)state;
    incidents_finish(&scene.incidents);
    pager_close(scene.pager, NULL, NULL);
    (void)uv_run(&scene.loop, UV_RUN_DEFAULT);
    json_decref(scene.last);
    return uv_loop_close(&scene.loop);
}

static inline struct incident_cause *add(enum alarm alarm, const char *service) {
    struct incident_cause *cause = &scene.causes[scene.cause_count++];
    *cause = (struct incident_cause){
        .concern.alarm = alarm, .region = EAST, .statement_length = strlen(service)};
    assert_true(TEXT_COPY(cause->service, service));
    assert_true(TEXT_COPY(cause->line, service));
    return cause;
}

/* Services s<first> and on, in a region with many. */
static inline void add_many(enum alarm alarm, unsigned first, unsigned count) {
    for (unsigned i = first; i < first + count; i++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof name, "s%u", i);
        add(alarm, name)->is_crowded = true;
    }
}

/* What the webhook has got since the last call. */
#define assert_got(wanted) (assert_string_equal(scene.got, wanted), scene.got[0] = '\0')

static inline const char *last_text(const char *key) {
    return json_string_value(json_object_get(scene.last, key));
}

static inline size_t last_service_count(void) {
    return json_array_size(json_object_get(scene.last, "services"));
}

static inline void inherit(enum alarm alarm, const char *subject, enum incident_known known) {
    struct incident incident = {.key.alarm = alarm, .holds = true, .known = {known, known}};
    assert_true(TEXT_COPY(incident.key.subject, subject));
    pager_inherit(scene.pager, &incident);
}

#endif

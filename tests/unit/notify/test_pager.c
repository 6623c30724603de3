/* What a receiver of pages gets. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include <jansson.h>

#include "base/text.h"
#include "notify/pager.h"
#include "stub_server.h"

#define ROCKET "\xf0\x9f\x9a\x80"

struct received {
    unsigned count, wanted;
    bool all, closed;
};

/* The text: `shift` letters, then whole rockets to its end. */
static void check_rockets(const char *text) {
    const char *at = strstr(text, ROCKET);
    assert_non_null(at);
    assert_int_equal(strlen(at) % strlen(ROCKET), 0);
    for (; *at != '\0'; at += strlen(ROCKET)) {
        assert_true(text_starts_with(at, ROCKET));
    }
}

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    struct received *received = context;
    json_t *body = json_loads(request->body, 0, NULL);
    const json_t *payload = json_object_get(body, "payload");
    const json_t *from = payload != NULL ? payload : body;
    const char *summary = json_string_value(json_object_get(from, "summary"));
    assert_non_null(summary);
    check_rockets(summary);
    if (payload != NULL) {
        const json_t *details = json_object_get(payload, "custom_details");
        check_rockets(json_string_value(json_object_get(details, "detail")));
    }
    json_decref(body);
    received->count++;
    received->all = received->count == received->wanted;
    stub_reply(reply, 202, "{}");
    return true;
}

static void on_closed(void *context) {
    *(bool *)context = true;
}

/* A page whose text ends in half a character is no JSON that anybody reads: it would be lost, and
 * count as told. */
TEST(a_long_detail_is_cut_between_characters) {
    static const enum alarm alarms[] = {ALARM_NO_QUORUM, ALARM_SUSPECT, ALARM_BLOCKED,
                                        ALARM_MOVING};
    uv_loop_t loop;
    struct stub_server server;
    struct received received = {.wanted = 2 * ARRAY_LENGTH(alarms)};
    struct pager *pager = NULL;
    struct pager_receivers receivers = {.pagerduty_key = "key"};
    assert_int_equal(uv_loop_init(&loop), 0);
    stub_server_start(&server, &loop, answer, &received);
    (void)TEXT_COPY(receivers.pagerduty_url, server.url);
    (void)TEXT_COPY(receivers.webhook_url, server.url);
    pager = pager_create(&loop, &clock_system, "test", "n1");
    pager_configure(pager, &receivers);
    for (size_t i = 0; i < ARRAY_LENGTH(alarms); i++) {
        char detail[4096] = "";
        size_t used = i; /* the cut is at each byte of a character once */
        memset(detail, 'a', used);
        while (used + sizeof ROCKET < sizeof detail) {
            memcpy(detail + used, ROCKET, sizeof ROCKET);
            used += strlen(ROCKET);
        }
        pager_begin(pager, &(struct incident_key){alarms[i], ""}, detail, NULL);
    }
    run_until(&loop, &received.all);
    pager_close(pager, on_closed, &received.closed);
    run_until(&loop, &received.closed);
    stub_server_stop(&server);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static bool count_request(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)request;
    ++*(unsigned *)context;
    stub_reply(reply, 202, "{}");
    return true;
}

static uint64_t read_clock(void *context) {
    return *(const uint64_t *)context;
}

static void send_all(uv_loop_t *loop, struct pager *pager) {
    pager_send(pager);
    while (!pager_is_told(pager)) {
        (void)uv_run(loop, UV_RUN_ONCE);
    }
}

/* A follower may send its end of the first incident after the leader has begun the second. */
TEST(a_beginning_soon_after_an_end_is_sent_twice) {
    const struct incident_key key = {ALARM_FOREIGN_CHANGE, "shop"};
    uint64_t now_ms = 1000000;
    const struct clock clock = {
        .wall_ms = read_clock, .boottime_ms = read_clock, .context = &now_ms};
    uv_loop_t loop;
    struct stub_server server;
    unsigned count = 0;
    bool closed = false;
    struct pager *pager = NULL;
    struct pager_receivers receivers = {0};
    assert_int_equal(uv_loop_init(&loop), 0);
    stub_server_start(&server, &loop, count_request, &count);
    (void)TEXT_COPY(receivers.webhook_url, server.url);
    pager = pager_create(&loop, &clock, "test", "n1");
    pager_configure(pager, &receivers);
    pager_begin(pager, &key, "zone", NULL);
    send_all(&loop, pager);
    now_ms += 60000;
    send_all(&loop, pager);
    assert_int_equal(count, 1);
    pager_end(pager, &key);
    send_all(&loop, pager);
    pager_send(pager);
    now_ms += 500;
    pager_begin(pager, &key, "latch", NULL);
    send_all(&loop, pager);
    assert_int_equal(count, 3);
    now_ms += 60000;
    send_all(&loop, pager);
    assert_int_equal(count, 4);
    pager_close(pager, on_closed, &closed);
    run_until(&loop, &closed);
    stub_server_stop(&server);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

struct saved {
    struct pager *pager;
    struct incident_key key;
    enum incident_known known, known_at_arrival;
    bool has_arrived;
};

static void save_known(void *context) {
    struct saved *saved = context;
    saved->known = pager_known(saved->pager, &saved->key);
}

static bool note_saved(void *context, const struct stub_request *request, struct buffer *reply) {
    struct saved *saved = context;
    (void)request;
    saved->known_at_arrival = saved->known;
    saved->has_arrived = true;
    stub_reply(reply, 202, "{}");
    return true;
}

/* Retries come from the pager's timer. The node may die as soon as such a page has arrived. */
TEST(a_page_that_the_timer_sends_is_saved_before_it_arrives) {
    uv_loop_t loop;
    struct stub_server server;
    struct saved saved = {.key = {ALARM_NO_QUORUM, ""}};
    struct pager_receivers receivers = {0};
    bool closed = false;
    assert_int_equal(uv_loop_init(&loop), 0);
    stub_server_start(&server, &loop, note_saved, &saved);
    (void)TEXT_COPY(receivers.webhook_url, server.url);
    saved.pager = pager_create(&loop, &clock_system, "test", "n1");
    pager_configure(saved.pager, &receivers);
    pager_set_saver(saved.pager, save_known, &saved);
    pager_begin(saved.pager, &saved.key, "alone", NULL);
    run_until(&loop, &saved.has_arrived);
    assert_int_equal(saved.known_at_arrival, INCIDENT_MAYBE_TOLD);
    pager_close(saved.pager, on_closed, &closed);
    run_until(&loop, &closed);
    stub_server_stop(&server);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

/* What each kind of receiver gets, and what becomes of a message that it doesn't take. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/text.h"
#include "notify/messenger.h"
#include "stub_server.h"

#define HOUR_MS 3600000

struct got {
    char method[8], path[128], headers[1024];
    json_t *body;
};

struct scene {
    uv_loop_t loop;
    struct stub_server server;
    struct messenger *messenger;
    struct got got[8];
    unsigned count;
    int statuses[8]; /* of the answers in turn; 0: 200 */
    const char *incidents;
    unsigned late;
    enum message_outcome outcome;
    char words[REASON_SIZE];
    bool done, closed;
    struct notify_receiver receiver;
    struct message message;
};

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    struct scene *scene = context;
    struct got *got = &scene->got[scene->count];
    int status = scene->statuses[scene->count];
    assert_true(scene->count < ARRAY_LENGTH(scene->got));
    (void)TEXT_COPY(got->method, request->method);
    (void)TEXT_COPY(got->path, request->path);
    (void)TEXT_COPY(got->headers, request->headers);
    got->body = json_loads(request->body, 0, NULL);
    scene->count++;
    stub_reply(reply, status == 0 ? 200 : status,
               text_equal(request->method, "GET") ? scene->incidents : "ok");
    return true;
}

static void on_outcome(void *context, enum message_outcome outcome, const char *words) {
    struct scene *scene = context;
    scene->late += outcome == MESSAGE_LATE;
    scene->outcome = outcome;
    (void)TEXT_COPY(scene->words, words);
    scene->done = outcome != MESSAGE_LATE;
}

static int setup(void **state) {
    struct scene *scene = calloc(1, sizeof *scene);
    assert_non_null(scene);
    assert_int_equal(uv_loop_init(&scene->loop), 0);
    stub_server_start(&scene->server, &scene->loop, answer, scene);
    assert_int_equal(
        messenger_create(&scene->loop, &clock_system, "/nowhere", &scene->messenger, NULL),
        ERROR_OK);
    scene->incidents = "[]";
    scene->message = (struct message){.kind = MESSAGE_INITIAL,
                                      .severity = SEVERITY_P0,
                                      .cluster = "prod-1",
                                      .service = "nocturnal",
                                      .from = "us-east-1",
                                      .to = "us-west-2",
                                      .epoch = 7,
                                      .id = "prod-1/nocturnal/7/1",
                                      .title = "nocturnal: outage",
                                      .text = "<!channel> *5* & more"};
    (void)TEXT_COPY(scene->receiver.name, "r");
    (void)setenv("HOOK", scene->server.url, 1);
    (void)setenv("KEY", "k-1", 1);
    *state = scene;
    return 0;
}

static void on_closed(void *context) {
    *(bool *)context = true;
}

static int teardown(void **state) {
    struct scene *scene = *state;
    if (scene->messenger != NULL) {
        messenger_close(scene->messenger, on_closed, &scene->closed);
        run_until(&scene->loop, &scene->closed);
    }
    stub_server_stop(&scene->server);
    assert_int_equal(uv_run(&scene->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&scene->loop), 0);
    for (unsigned i = 0; i < scene->count; i++) {
        json_decref(scene->got[i].body);
    }
    free(scene);
    return 0;
}

static void send_message(struct scene *scene, uint64_t within_ms) {
    scene->done = false;
    assert_true(messenger_send(scene->messenger, &scene->receiver, &scene->message, within_ms,
                               on_outcome, scene));
    run_until(&scene->loop, &scene->done);
}

static const char *text_of(const json_t *body, const char *key) {
    const char *text = json_string_value(json_object_get(body, key));
    assert_non_null(text);
    return text;
}

static void slack_gets_text_without_markup(void **state) {
    struct scene *scene = *state;
    scene->receiver.kind = RECEIVER_SLACK;
    (void)TEXT_COPY(scene->receiver.slack, "env:HOOK");
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_string_equal(text_of(scene->got[0].body, "text"),
                        "[P0] nocturnal: outage\n&lt;!channel&gt; *5* &amp; more");
    assert_true(json_is_false(json_object_get(scene->got[0].body, "mrkdwn")));
}

static void too_many_requests_are_tried_again(void **state) {
    struct scene *scene = *state;
    scene->receiver.kind = RECEIVER_WEBHOOK;
    (void)TEXT_COPY(scene->receiver.webhook, scene->server.url);
    scene->statuses[0] = 429;
    scene->statuses[1] = 420;
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_int_equal(scene->late, 2);
    assert_int_equal(scene->count, 3);
    assert_string_equal(text_of(scene->got[2].body, "text"), scene->message.text);
    assert_string_equal(text_of(scene->got[2].body, "kind"), "initial");
    assert_string_equal(text_of(scene->got[2].body, "id"), "prod-1/nocturnal/7/1");
}

static void what_is_refused_or_late_ends(void **state) {
    struct scene *scene = *state;
    scene->receiver.kind = RECEIVER_WEBHOOK;
    (void)TEXT_COPY(scene->receiver.webhook, scene->server.url);
    scene->statuses[0] = 404;
    scene->statuses[1] = 503;
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_string_equal(scene->words, "HTTP 404: ok");
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_int_equal(scene->count, 2);
    assert_int_equal(scene->late, 0);
}

static void missing_secret_is_named(void **state) {
    struct scene *scene = *state;
    scene->receiver.kind = RECEIVER_SLACK;
    (void)TEXT_COPY(scene->receiver.slack, "env:NOT_THERE");
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_non_null(strstr(scene->words, "NOT_THERE"));
    (void)TEXT_COPY(scene->receiver.slack, "env:KEY"); /* no URL, and perhaps a secret */
    send_message(scene, 0);
    assert_string_equal(scene->words, "env:KEY holds no https:// URL");
    /* Anybody on the way could read it. (curl takes it for 127.0.0.1, Noctua for a name.) */
    setenv("HOOK", "http://127.1:1/secret", 1);
    (void)TEXT_COPY(scene->receiver.slack, "env:HOOK");
    send_message(scene, 0);
    assert_string_equal(scene->words, "env:HOOK holds no https:// URL");
    setenv("HOOK", "https://[::1/secret", 1);
    send_message(scene, 0);
    assert_null(strstr(scene->words, "secret"));
    assert_int_equal(scene->count, 0);
}

static void use_statuspage(struct scene *scene) {
    scene->receiver.kind = RECEIVER_STATUSPAGE;
    (void)TEXT_COPY(scene->receiver.statuspage, "env:KEY");
    (void)TEXT_COPY(scene->receiver.server, scene->server.url);
    (void)TEXT_COPY(scene->receiver.page, "p1");
}

#define OPEN(told)                                                                                 \
    "[{\"id\": \"other\", \"metadata\": {}}, {\"id\": \"i9\", \"metadata\": {\"noctua\": "         \
    "{\"incident\": \"prod-1/nocturnal\", \"told\": \"" told "\"}}}]"

static void statuspage_has_one_incident_a_service(void **state) {
    struct scene *scene = *state;
    use_statuspage(scene);
    send_message(scene, HOUR_MS);
    assert_string_equal(scene->got[0].path, "/v1/pages/p1/incidents/unresolved");
    assert_non_null(strstr(scene->got[0].headers, "OAuth k-1"));
    assert_string_equal(scene->got[1].method, "POST");
    assert_string_equal(scene->got[1].path, "/v1/pages/p1/incidents");
    const json_t *incident = json_object_get(scene->got[1].body, "incident");
    assert_string_equal(text_of(incident, "status"), "investigating");
    assert_string_equal(text_of(incident, "body"), "&lt;!channel&gt; *5* &amp; more");
    scene->incidents = OPEN("prod-1/nocturnal/7/1");
    scene->message.kind = MESSAGE_RESOLUTION;
    (void)TEXT_COPY(scene->message.id, "prod-1/nocturnal/7/1000000");
    send_message(scene, HOUR_MS);
    assert_string_equal(scene->got[3].method, "PATCH");
    assert_string_equal(scene->got[3].path, "/v1/pages/p1/incidents/i9");
    incident = json_object_get(scene->got[3].body, "incident");
    assert_string_equal(text_of(incident, "status"), "resolved");
}

static void statuspage_is_told_nothing_twice(void **state) {
    struct scene *scene = *state;
    use_statuspage(scene);
    scene->incidents = OPEN("prod-1/nocturnal/7/1");
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_int_equal(scene->count, 1);
}

static void test_publishes_no_incident(void **state) {
    struct scene *scene = *state;
    use_statuspage(scene);
    scene->message.test = true;
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_int_equal(scene->count, 1);
    assert_string_equal(scene->got[0].method, "GET");
}

/* --- e-mail: a server that takes everything --- */

struct smtp {
    uv_tcp_t listener, peer;
    uv_write_t write;
    char said[8192]; /* by the client */
    size_t size;
    const char *to_rcpt;
    bool in_data;
    char reply[256];
};

static void on_room(uv_handle_t *handle, size_t wanted, uv_buf_t *buffer) {
    struct smtp *smtp = handle->data;
    (void)wanted;
    assert_true(smtp->size + 1 < sizeof smtp->said);
    *buffer = uv_buf_init(smtp->said + smtp->size, (unsigned)(sizeof smtp->said - smtp->size - 1));
}

static void reply(struct smtp *smtp, const char *text) {
    (void)TEXT_COPY(smtp->reply, text);
    uv_buf_t buffer = uv_buf_init(smtp->reply, (unsigned)strlen(smtp->reply));
    assert_int_equal(uv_write(&smtp->write, (uv_stream_t *)&smtp->peer, &buffer, 1, NULL), 0);
}

static void on_said(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer) {
    struct smtp *smtp = stream->data;
    if (count < 0) {
        uv_close((uv_handle_t *)stream, NULL);
        return;
    }
    const char *said = buffer->base;
    smtp->size += (size_t)count;
    smtp->said[smtp->size] = '\0';
    if (smtp->in_data) {
        if (strstr(smtp->said, "\r\n.\r\n") != NULL) {
            smtp->in_data = false;
            reply(smtp, "250 taken\r\n");
        }
    } else if (text_starts_with(said, "DATA")) {
        smtp->in_data = true;
        reply(smtp, "354 go on\r\n");
    } else if (text_starts_with(said, "RCPT")) {
        reply(smtp, smtp->to_rcpt);
    } else {
        reply(smtp, text_starts_with(said, "QUIT") ? "221 bye\r\n" : "250 fine\r\n");
    }
}

static void on_connection(uv_stream_t *listener, int status) {
    struct smtp *smtp = listener->data;
    assert_int_equal(status, 0);
    assert_int_equal(uv_tcp_init(listener->loop, &smtp->peer), 0);
    smtp->peer.data = smtp;
    assert_int_equal(uv_accept(listener, (uv_stream_t *)&smtp->peer), 0);
    assert_int_equal(uv_read_start((uv_stream_t *)&smtp->peer, on_room, on_said), 0);
    reply(smtp, "220 stub\r\n");
}

static void use_mail(struct scene *scene, struct smtp *smtp) {
    struct sockaddr_in address;
    int size = sizeof address;
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(uv_tcp_init(&scene->loop, &smtp->listener), 0);
    smtp->listener.data = smtp;
    assert_int_equal(uv_tcp_bind(&smtp->listener, (struct sockaddr *)&address, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)&smtp->listener, 4, on_connection), 0);
    assert_int_equal(uv_tcp_getsockname(&smtp->listener, (struct sockaddr *)&address, &size), 0);
    scene->receiver.kind = RECEIVER_EMAIL;
    (void)snprintf(scene->receiver.server, sizeof scene->receiver.server, "smtp://127.0.0.1:%u",
                   ntohs(address.sin_port));
    (void)TEXT_COPY(scene->receiver.email, "a@x.org, b@x.org");
    (void)TEXT_COPY(scene->receiver.from, "noctua@x.org");
}

static void end_mail(struct scene *scene, struct smtp *smtp) {
    messenger_close(scene->messenger, on_closed, &scene->closed);
    run_until(&scene->loop, &scene->closed);
    scene->messenger = NULL;
    uv_close((uv_handle_t *)&smtp->listener, NULL);
}

static void mail_reaches_everybody(void **state) {
    struct scene *scene = *state;
    struct smtp smtp = {.to_rcpt = "250 fine\r\n"};
    use_mail(scene, &smtp);
    send_message(scene, HOUR_MS);
    end_mail(scene, &smtp);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_non_null(strstr(smtp.said, "MAIL FROM:<noctua@x.org>"));
    assert_non_null(strstr(smtp.said, "RCPT TO:<a@x.org>"));
    assert_non_null(strstr(smtp.said, "RCPT TO:<b@x.org>"));
    assert_non_null(strstr(smtp.said, "Subject: [P0] nocturnal: outage\r\n"));
    assert_non_null(strstr(smtp.said, "Message-ID: <prod-1.nocturnal.7.1@noctua>\r\n"));
    assert_non_null(strstr(smtp.said, "\r\n\r\nPCFjaGFubmVsPiAqNSogJiBtb3Jl\r\n.\r\n"));
}

static void refused_mail_is_not_sent_again(void **state) {
    struct scene *scene = *state;
    struct smtp smtp = {.to_rcpt = "550 nobody here\r\n"};
    use_mail(scene, &smtp);
    send_message(scene, HOUR_MS);
    end_mail(scene, &smtp);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_int_equal(scene->late, 0);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        ROW(slack_gets_text_without_markup),
        ROW(too_many_requests_are_tried_again),
        ROW(what_is_refused_or_late_ends),
        ROW(missing_secret_is_named),
        ROW(statuspage_has_one_incident_a_service),
        ROW(statuspage_is_told_nothing_twice),
        ROW(test_publishes_no_incident),
        ROW(mail_reaches_everybody),
        ROW(refused_mail_is_not_sent_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

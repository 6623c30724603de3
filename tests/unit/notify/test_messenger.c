/* What each kind of receiver gets, and what becomes of a message that it doesn't take. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include <jansson.h>

#include "base/allocate.h"
#include "base/text.h"
#include "notify/messenger.h"
#include "delivery.h"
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
    const char *incidents, *components;
    const char *written; /* the answer to a POST or a PATCH */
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
               !text_equal(request->method, "GET")            ? scene->written
               : strstr(request->path, "/components") != NULL ? scene->components
                                                              : scene->incidents);
    return true;
}

static void on_outcome(void *context, enum message_outcome outcome, struct marked_text words) {
    struct scene *scene = context;
    scene->late += outcome == MESSAGE_LATE;
    scene->outcome = outcome;
    (void)TEXT_COPY(scene->words, words.whole);
    scene->done = message_outcome_is_final(outcome);
}

/* The pauses between tries pass ten times as fast. */
static uint64_t fast_ms(void *context) {
    (void)context;
    return 10 * clock_boottime_ms(&clock_system);
}

static int setup(void **state) {
    struct scene *scene = allocate_zeroed(sizeof *scene);
    static struct clock clock;
    clock = clock_system;
    clock.boottime_ms = fast_ms;
    assert_non_null(scene);
    assert_int_equal(uv_loop_init(&scene->loop), 0);
    stub_server_start(&scene->server, &scene->loop, answer, scene);
    scene->messenger = messenger_create(&scene->loop, &clock, "/nowhere");
    scene->incidents = "[]";
    scene->written = "ok";
    scene->message = (struct message){.kind = MESSAGE_INITIAL,
                                      .opens = true,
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

TEST(slack_gets_text_without_markup, setup, teardown) {
    struct scene *scene = *state;
    scene->receiver.kind = RECEIVER_SLACK;
    (void)TEXT_COPY(scene->receiver.slack, "env:HOOK");
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_string_equal(text_of(scene->got[0].body, "text"),
                        "[P0] nocturnal: outage\n&lt;!channel&gt; *5* &amp; more");
    assert_true(json_is_false(json_object_get(scene->got[0].body, "mrkdwn")));
}

TEST(too_many_requests_are_tried_again, setup, teardown) {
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

TEST(what_is_refused_or_late_ends, setup, teardown) {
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

TEST(missing_secret_is_named, setup, teardown) {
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
    scene->written = "{\"id\": \"i9\"}";
}

static void use_kind(struct scene *scene, enum message_kind kind) {
    scene->message.kind = kind;
    scene->message.opens = false;
    scene->message.closes = kind == MESSAGE_RESOLUTION;
    (void)TEXT_COPY(scene->message.id, "prod-1/nocturnal/7/later");
}

#define OPEN(told)                                                                                 \
    "[{\"id\": \"other\", \"metadata\": {}}, {\"id\": \"i9\", \"metadata\": {\"noctua\": "         \
    "{\"incident\": \"prod-1/nocturnal\", \"told\": \"" told "\"}}}]"

TEST(statuspage_has_one_incident_a_service, setup, teardown) {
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
    use_kind(scene, MESSAGE_RESOLUTION);
    send_message(scene, HOUR_MS);
    assert_string_equal(scene->got[3].method, "PATCH");
    assert_string_equal(scene->got[3].path, "/v1/pages/p1/incidents/i9");
    incident = json_object_get(scene->got[3].body, "incident");
    assert_string_equal(text_of(incident, "status"), "resolved");
}

TEST(statuspage_is_told_nothing_twice, setup, teardown) {
    struct scene *scene = *state;
    use_statuspage(scene);
    scene->incidents = OPEN("prod-1/nocturnal/7/1");
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_int_equal(scene->count, 1);
}

TEST(test_publishes_no_incident, setup, teardown) {
    struct scene *scene = *state;
    use_statuspage(scene);
    scene->message.test = true;
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_int_equal(scene->count, 1);
    assert_string_equal(scene->got[0].method, "GET");
}

TEST(closed_incident_stays_closed, setup, teardown) {
    struct scene *scene = *state;
    use_statuspage(scene);
    use_kind(scene, MESSAGE_PROGRESS);
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    use_kind(scene, MESSAGE_STOPPED);
    send_message(scene, 0);
    assert_int_equal(scene->count, 2);
    assert_string_equal(scene->got[1].method, "GET");
}

TEST(drill_leaves_a_real_incident_alone, setup, teardown) {
    struct scene *scene = *state;
    use_statuspage(scene);
    use_kind(scene, MESSAGE_RESOLUTION);
    scene->message.occasion = OCCASION_DRILL;
    scene->incidents = OPEN("prod-1/nocturnal/7/1");
    send_message(scene, 0);
    assert_int_equal(scene->count, 1);
}

static void use_components(struct scene *scene) {
    static const struct notify_component components[] = {
        {"", "all"}, {"nocturnal", "own"}, {"shop", "other"}};
    use_statuspage(scene);
    memcpy(scene->receiver.components, components, sizeof components);
    scene->receiver.component_count = ARRAY_LENGTH(components);
}

static void assert_incident_has(const struct got *got, const char *key, const char *wanted) {
    char *text =
        json_dumps(json_object_get(json_object_get(got->body, "incident"), key), JSON_COMPACT);
    assert_non_null(text);
    assert_string_equal(text, wanted);
    free(text);
}

TEST(components_go_down_and_come_back, setup, teardown) {
    struct scene *scene = *state;
    use_components(scene);
    send_message(scene, HOUR_MS);
    assert_incident_has(&scene->got[1], "component_ids", "[\"all\",\"own\"]");
    assert_incident_has(&scene->got[1], "components",
                        "{\"all\":\"major_outage\",\"own\":\"major_outage\"}");
    scene->incidents = "[{\"id\": \"i8\", \"components\": [{\"id\": \"all\"}]}, {\"id\": \"i9\", "
                       "\"components\": [{\"id\": \"all\"}, {\"id\": \"own\"}], "
                       "\"metadata\": {\"noctua\": {\"incident\": \"prod-1/nocturnal\"}}}]";
    use_kind(scene, MESSAGE_RESOLUTION);
    send_message(scene, HOUR_MS);
    assert_incident_has(&scene->got[3], "components", "{\"own\":\"operational\"}");
}

TEST(test_names_an_unknown_component, setup, teardown) {
    struct scene *scene = *state;
    use_components(scene);
    scene->message.test = true;
    scene->components = "[{\"id\": \"all\"}, {\"id\": \"other\"}]";
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_non_null(strstr(scene->words, "no component own"));
    scene->receiver.component_count = 1;
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
}

TEST(status_200_proves_nothing, setup, teardown) {
    struct scene *scene = *state;
    use_statuspage(scene);
    scene->written = "{\"message\": \"welcome\"}";
    send_message(scene, 0);
    assert_string_equal(scene->words,
                        "HTTP 200, but the answer isn't Statuspage's; check `server`");
    scene->incidents = scene->written;
    send_message(scene, 0);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_int_equal(scene->count, 3);
    scene->receiver.kind = RECEIVER_SLACK;
    (void)TEXT_COPY(scene->receiver.slack, "env:HOOK");
    send_message(scene, HOUR_MS);
    assert_non_null(strstr(scene->words, "isn't Slack's"));
    scene->receiver.kind = RECEIVER_WEBHOOK;
    (void)TEXT_COPY(scene->receiver.webhook, scene->server.url);
    scene->written = "\n<!DOCTYPE html><title>Sign in</title>";
    send_message(scene, HOUR_MS);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_non_null(strstr(scene->words, "a web page answers"));
    assert_int_equal(scene->late, 0);
}

TEST(each_service_has_its_proof) {
    static const struct {
        const char *body;
        long status;
        enum delivery_proof proof;
        enum delivery_result result;
    } rows[] = {
        {"ok\n", 200, PROOF_SLACK, DELIVERY_DONE},
        {"{\"success\": true}", 200, PROOF_SLACK, DELIVERY_DONE},
        {"{\"ok\": false}", 200, PROOF_SLACK, DELIVERY_REFUSED},
        {"", 200, PROOF_SLACK, DELIVERY_REFUSED},
        {"<html>", 200, PROOF_SLACK, DELIVERY_AGAIN},
        {"", 204, PROOF_WEBHOOK, DELIVERY_DONE},
        {"<?xml version=\"1.0\"?><Response/>", 200, PROOF_WEBHOOK, DELIVERY_DONE},
        {"\xef\xbb\xbf<!-- x --><HTML lang=en>", 200, PROOF_WEBHOOK, DELIVERY_REFUSED},
        {"", 302, PROOF_WEBHOOK, DELIVERY_AGAIN},
        {"{}", 202, PROOF_PAGERDUTY, DELIVERY_DONE},
        {"{\"status\": \"success\"}", 200, PROOF_PAGERDUTY, DELIVERY_DONE},
        {"{}", 200, PROOF_PAGERDUTY, DELIVERY_REFUSED},
        {"<html>", 200, PROOF_PAGERDUTY, DELIVERY_AGAIN},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const struct http_response response = {.status = rows[i].status,
                                               .body = rows[i].body,
                                               .body_size_bytes = strlen(rows[i].body)};
        const char *why;
        if (delivery_prove(&response, rows[i].proof, &why) != rows[i].result) {
            fail_msg("row %zu: %ld %s", i, rows[i].status, rows[i].body);
        }
    }
}

/* A body is NULL if there was no memory to compose it. */
TEST(a_post_without_its_body_is_not_sent) {
    assert_false(delivery_send(NULL, "POST", "http://127.0.0.1:9/", NULL, NULL, NULL, NULL));
}

/* --- e-mail --- */

struct smtp {
    uv_tcp_t listener;
    /* To RCPT of a@x.org and of b@x.org, in turn; NULL: 250. */
    const char *answers[2][4];
    const char *b_waits_for; /* b is refused for now until `taken` has this; NULL: it isn't */
    unsigned asked[2];
    char said[16384]; /* by all clients */
    char taken[256];  /* for each mail, its addresses and its title: "ab:outage " */
};

struct session {
    uv_tcp_t peer;
    struct smtp *smtp;
    char unread[4096];
    char to[4];
    size_t size;
    bool in_data;
};

static void append(char *to, size_t size, const char *text, size_t length) {
    size_t used = strlen(to);
    assert_true(used + length < size);
    memcpy(to + used, text, length);
}

static void on_room(uv_handle_t *handle, size_t wanted, uv_buf_t *buffer) {
    struct session *session = handle->data;
    (void)wanted;
    *buffer = uv_buf_init(session->unread + session->size,
                          (unsigned)(sizeof session->unread - session->size - 1));
}

static void reply(struct session *session, const char *text) {
    char line[128];
    uv_buf_t buffer = uv_buf_init(line, (unsigned)snprintf(line, sizeof line, "%s\r\n", text));
    (void)uv_try_write((uv_stream_t *)&session->peer, &buffer, 1);
}

static const char *answer_command(struct session *session, const char *said) {
    struct smtp *smtp = session->smtp;
    if (session->in_data) {
        const char *title = strstr(said, "nocturnal: ") + strlen("nocturnal: ");
        char mail[64];
        int length =
            snprintf(mail, sizeof mail, "%s:%.*s ", session->to, (int)strcspn(title, "\r"), title);
        append(smtp->taken, sizeof smtp->taken, mail, (size_t)length);
        session->in_data = false;
        return "250 taken";
    }
    if (text_starts_with(said, "RCPT TO:<")) {
        const char *letter = said + strlen("RCPT TO:<");
        unsigned who = *letter == 'b';
        if (who == 1 && smtp->b_waits_for != NULL &&
            strstr(smtp->taken, smtp->b_waits_for) == NULL) {
            return "452 mailbox full";
        }
        assert_true(smtp->asked[who] < ARRAY_LENGTH(smtp->answers[who]));
        const char *refusal = smtp->answers[who][smtp->asked[who]++];
        append(session->to, sizeof session->to, letter, refusal == NULL);
        return refusal != NULL ? refusal : "250 fine";
    }
    session->in_data = text_starts_with(said, "DATA");
    return session->in_data ? "354 go on" : text_starts_with(said, "QUIT") ? "221 bye" : "250 fine";
}

static void on_session_closed(uv_handle_t *handle) {
    free(handle->data);
}

static void on_said(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer) {
    struct session *session = stream->data;
    (void)buffer;
    if (count < 0) {
        uv_close((uv_handle_t *)stream, on_session_closed);
        return;
    }
    session->size += (size_t)count;
    session->unread[session->size] = '\0';
    if (strstr(session->unread, session->in_data ? "\r\n.\r\n" : "\r\n") != NULL) {
        append(session->smtp->said, sizeof session->smtp->said, session->unread, session->size);
        reply(session, answer_command(session, session->unread));
        session->size = 0;
    }
}

static void on_connection(uv_stream_t *listener, int status) {
    struct session *session = allocate_zeroed(sizeof *session);
    assert_int_equal(status, 0);
    assert_int_equal(uv_tcp_init(listener->loop, &session->peer), 0);
    session->smtp = listener->data;
    session->peer.data = session;
    assert_int_equal(uv_accept(listener, (uv_stream_t *)&session->peer), 0);
    assert_int_equal(uv_read_start((uv_stream_t *)&session->peer, on_room, on_said), 0);
    reply(session, "220 stub");
}

static struct smtp *use_mail(struct scene *scene) {
    static struct smtp smtp;
    struct sockaddr_in address;
    int size = sizeof address;
    memset(&smtp, 0, sizeof smtp);
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(uv_tcp_init(&scene->loop, &smtp.listener), 0);
    smtp.listener.data = &smtp;
    assert_int_equal(uv_tcp_bind(&smtp.listener, (struct sockaddr *)&address, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)&smtp.listener, 4, on_connection), 0);
    assert_int_equal(uv_tcp_getsockname(&smtp.listener, (struct sockaddr *)&address, &size), 0);
    scene->receiver.kind = RECEIVER_EMAIL;
    (void)snprintf(scene->receiver.server, sizeof scene->receiver.server, "smtp://127.0.0.1:%u",
                   ntohs(address.sin_port));
    (void)TEXT_COPY(scene->receiver.email, "a@x.org, b@x.org");
    (void)TEXT_COPY(scene->receiver.from, "noctua@x.org");
    return &smtp;
}

static void send_last_mail(struct scene *scene, struct smtp *smtp) {
    send_message(scene, HOUR_MS);
    uv_close((uv_handle_t *)&smtp->listener, NULL);
}

TEST(mail_reaches_everybody, setup, teardown) {
    struct scene *scene = *state;
    struct smtp *smtp = use_mail(scene);
    send_last_mail(scene, smtp);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_string_equal(smtp->taken, "ab:outage ");
    assert_true(text_starts_with(smtp->said, "EHLO "));
    assert_non_null(memchr(smtp->said, '.', strcspn(smtp->said, "\r"))); /* no bare host name */
    assert_non_null(strstr(smtp->said, "MAIL FROM:<noctua@x.org>"));
    assert_non_null(strstr(smtp->said, "Subject: [P0] nocturnal: outage\r\n"));
    assert_non_null(strstr(smtp->said, "Message-ID: <prod-1.nocturnal.7.1@noctua>\r\n"));
    assert_non_null(strstr(smtp->said, "\r\n\r\nPCFjaGFubmVsPiAqNSogJiBtb3Jl\r\n.\r\n"));
}

/* `notify --test` without a service leaves a part of the ID empty. */
TEST(a_message_id_has_no_two_dots_in_a_row, setup, teardown) {
    struct scene *scene = *state;
    struct smtp *smtp = use_mail(scene);
    (void)TEXT_COPY(scene->message.id, "prod-1//test.5");
    send_last_mail(scene, smtp);
    assert_non_null(strstr(smtp->said, "Message-ID: <prod-1.test.5@noctua>\r\n"));
}

TEST(refused_mail_is_not_sent_again, setup, teardown) {
    struct scene *scene = *state;
    struct smtp *smtp = use_mail(scene);
    smtp->answers[0][0] = smtp->answers[1][0] = "550 nobody here";
    append(scene->receiver.server, URL_SIZE, "/own.example.org", strlen("/own.example.org"));
    send_last_mail(scene, smtp);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_int_equal(scene->late, 0);
    assert_true(text_starts_with(smtp->said, "EHLO own.example.org\r\n"));
}

TEST(one_refused_address_is_named, setup, teardown) {
    struct scene *scene = *state;
    struct smtp *smtp = use_mail(scene);
    smtp->answers[0][0] = "550-Sorry.\r\n550 User unknown";
    send_last_mail(scene, smtp);
    assert_int_equal(scene->outcome, MESSAGE_FAILED);
    assert_string_equal(scene->words, "the server took the mail for 1 of 2 addresses; a@x.org is "
                                      "refused: 550 User unknown");
    assert_string_equal(smtp->taken, "b:outage ");
}

TEST(refusal_for_now_is_tried_again_beside_one_for_good, setup, teardown) {
    struct scene *scene = *state;
    struct smtp *smtp = use_mail(scene);
    smtp->answers[0][0] = "451 greylisted";
    smtp->answers[1][0] = "550 User unknown";
    send_last_mail(scene, smtp);
    assert_string_equal(smtp->taken, "a:outage ");
    assert_int_equal(smtp->asked[1], 1);
    assert_non_null(strstr(scene->words, "b@x.org is refused"));
}

static void on_first_mail(void *context, enum message_outcome outcome, struct marked_text words) {
    (void)context;
    assert_true(outcome == MESSAGE_SENT ||
                (outcome == MESSAGE_PARTLY && strstr(words.whole, "b@x.org") != NULL));
}

TEST(slow_address_holds_up_no_other_one, setup, teardown) {
    struct scene *scene = *state;
    struct smtp *smtp = use_mail(scene);
    smtp->b_waits_for = "a:over";
    assert_true(messenger_send(scene->messenger, &scene->receiver, &scene->message, HOUR_MS,
                               on_first_mail, smtp));
    (void)TEXT_COPY(scene->message.title, "nocturnal: over");
    send_last_mail(scene, smtp);
    assert_int_equal(scene->outcome, MESSAGE_SENT);
    assert_string_equal(smtp->taken, "a:outage a:over b:outage b:over ");
}

/* HTTP checks against small servers on the same loop: every way to answer, and not to. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "../../support/unit_helpers.h"
#include "base/text.h"
#include "scene.h"

static struct scene scene;

struct ending {
    const char *what;
    enum server_mode mode;
    const char *answer;
    const char *match;
    uint32_t low, high; /* the expected statuses; 0 for the default */
    enum probe_result_code code;
    uint32_t http_status;
};

static void run_ending(const struct ending *ending, size_t answer_bytes) {
    scene_open(&scene);
    struct server *server = scene_serve(&scene, ending->mode, ending->answer);
    server->answer_bytes = answer_bytes;
    struct probe_target target =
        scene_target(PROBE_TYPE_HTTP, "web", "http://127.0.0.1:%u/health?a=b", server->port);
    target.timeout_ms = ending->code == PROBE_TIMEOUT ? 150 : 5000;
    target.expect[0] = (struct status_range){ending->low, ending->high};
    target.expect_count = ending->low != 0;
    if (ending->match != NULL) {
        (void)TEXT_COPY(target.match, ending->match);
    }
    scene_configure(&scene, &target, 1);
    SCENE_WAIT(&scene, scene_result_count(&scene, "web") >= 3);
    for (uint32_t i = 0; i < scene.record_count; i++) {
        if (scene.records[i].code != ending->code) {
            fail_msg("%s: %s, not %s", ending->what, probe_result_text(scene.records[i].code),
                     probe_result_text(ending->code));
        }
        assert_int_equal(scene.records[i].http_status, ending->http_status);
    }
    assert_true(text_starts_with(server->request, "GET /health?a=b HTTP/1.1\r\n"));
    assert_non_null(strstr(server->request, "User-Agent: noctua/" NOCTUA_VERSION "\r\n"));
    assert_non_null(strstr(server->request, "\r\nAccept-Encoding: identity\r\n"));
    scene_close(&scene);
    assert_true(server->closed);
}

TEST(test_endings) {
    static const struct ending rows[] = {
        {"200", SERVER_ANSWER, SERVER_OK, NULL, 0, 0, PROBE_OK, 200},
        {"204 without a body", SERVER_ANSWER, "HTTP/1.1 204 No Content\r\n\r\n", NULL, 0, 0,
         PROBE_OK, 204},
        {"a redirect is an answer, not followed", SERVER_ANSWER,
         "HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0"
         "\r\n\r\n",
         NULL, 0, 0, PROBE_OK, 302},
        {"HTTP/1.0 until close", SERVER_ANSWER_AND_CLOSE, "HTTP/1.0 200 OK\r\n\r\nhello", "hello",
         0, 0, PROBE_OK, 200},
        {"404", SERVER_ANSWER, "HTTP/1.1 404 No\r\nContent-Length: 0\r\n\r\n", NULL, 0, 0,
         PROBE_STATUS, 404},
        {"500", SERVER_ANSWER, "HTTP/1.1 500 No\r\nContent-Length: 2\r\n\r\nok", "ok", 0, 0,
         PROBE_STATUS, 500},
        {"exactly 503", SERVER_ANSWER, "HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n", NULL, 503,
         503, PROBE_OK, 503},
        {"200 when 201-204 is wanted", SERVER_ANSWER, SERVER_OK, NULL, 201, 204, PROBE_STATUS, 200},
        {"match", SERVER_ANSWER, SERVER_OK, "\"ok\": true", 0, 0, PROBE_OK, 200},
        {"no match", SERVER_ANSWER, SERVER_OK, "\"ok\":true", 0, 0, PROBE_BODY, 200},
        {"match in no body", SERVER_ANSWER, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", "x", 0,
         0, PROBE_BODY, 200},
        {"compressed all the same", SERVER_ANSWER,
         "HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\nContent-Length: 3\r\n\r\n\x1f\x8b\x08", "ok",
         0, 0, PROBE_COMPRESSED, 200},
        {"compressed, and nothing to match", SERVER_ANSWER,
         "HTTP/1.1 200 OK\r\nContent-Encoding: br\r\nContent-Length: 3\r\n\r\n\x1f\x8b\x08", NULL,
         0, 0, PROBE_OK, 200},
        {"said not to be compressed", SERVER_ANSWER,
         "HTTP/1.1 200 OK\r\nContent-Encoding: identity\r\nContent-Length: 2\r\n\r\nno", "ok", 0, 0,
         PROBE_BODY, 200},
        {"chunks", SERVER_ANSWER,
         "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
         "3\r\nabc\r\n3\r\ndef\r\n0\r\n\r\n",
         "cd", 0, 0, PROBE_OK, 200},
        {"silence", SERVER_SILENT, NULL, NULL, 0, 0, PROBE_TIMEOUT, 0},
        {"an endless header", SERVER_DRIP, NULL, NULL, 0, 0, PROBE_TIMEOUT, 200},
        {"a body that never ends", SERVER_ANSWER, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n1",
         NULL, 0, 0, PROBE_TIMEOUT, 200},
        {"hang up", SERVER_HANG_UP, NULL, NULL, 0, 0, PROBE_RESET, 0},
        {"reset", SERVER_RESET, NULL, NULL, 0, 0, PROBE_RESET, 0},
        {"hang up in the body", SERVER_ANSWER_AND_CLOSE,
         "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n1", NULL, 0, 0, PROBE_RESET, 200},
        {"another protocol", SERVER_ANSWER_AND_CLOSE, "220 mail.test ESMTP\r\n", NULL, 0, 0,
         PROBE_PROTOCOL, 0},
        {"a bad length", SERVER_ANSWER, "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", NULL, 0, 0,
         PROBE_PROTOCOL, 200},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        /* What a timeout has seen of a status doesn't matter: it is shown as none. */
        struct ending ending = rows[i];
        if (ending.code == PROBE_TIMEOUT) {
            ending.http_status = 0;
        }
        run_ending(&ending, 0);
    }
}

/* A text without its NUL, into the midst of others. */
static void put(char *to, const char *text) {
    for (; *text != '\0'; text++) {
        *to++ = *text;
    }
}

/* An answer with a body of that size, 'a's, and `text` at its place. Free it. */
static char *large_answer(size_t body_bytes, size_t at, const char *text, size_t *ret_bytes) {
    char *answer = malloc(body_bytes + 128);
    assert_non_null(answer);
    int head = snprintf(answer, 128, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n", body_bytes);
    memset(answer + head, 'a', body_bytes);
    put(answer + head + at, text);
    *ret_bytes = (size_t)head + body_bytes;
    return answer;
}

TEST(test_large_bodies) {
    static const struct {
        const char *what;
        size_t body_bytes, at;
        const char *match;
        enum probe_result_code code;
    } rows[] = {
        {"the whole of the limit", PROBE_BODY_MAX, PROBE_BODY_MAX - 4, "HERE", PROBE_OK},
        {"one more, found before", PROBE_BODY_MAX + 1, PROBE_BODY_MAX - 4, "HERE", PROBE_OK},
        {"over the edge", PROBE_BODY_MAX + 1, PROBE_BODY_MAX - 3, "HERE", PROBE_TOO_LARGE},
        {"not there, within the limit", PROBE_BODY_MAX, 0, "GONE", PROBE_BODY},
        {"not there, large", 1024 * 1024, 0, "GONE", PROBE_TOO_LARGE},
        {"large, nothing asked", 1024 * 1024, 0, NULL, PROBE_OK},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        size_t answer_bytes = 0;
        char *answer = large_answer(rows[i].body_bytes, rows[i].at, "HERE", &answer_bytes);
        struct ending ending = {
            rows[i].what, SERVER_ANSWER, answer, rows[i].match, 0, 0, rows[i].code, 200};
        run_ending(&ending, answer_bytes);
        free(answer);
    }
}

TEST(test_json_of_a_large_body) {
    for (size_t more = 0; more <= 1; more++) {
        size_t answer_bytes = 0;
        char *answer = large_answer(PROBE_BODY_MAX + more, 0, "{\"ok\":1,\"a\":\"", &answer_bytes);
        put(answer + answer_bytes - 2, "\"}");
        scene_open(&scene);
        struct server *server = scene_serve(&scene, SERVER_ANSWER, answer);
        server->answer_bytes = answer_bytes;
        struct probe_target target =
            scene_target(PROBE_TYPE_HTTP, "web", "http://127.0.0.1:%u/", server->port);
        target.timeout_ms = 5000;
        (void)TEXT_COPY(target.json, "ok\t1\n");
        enum probe_result_code code = more ? PROBE_TOO_LARGE : PROBE_OK;
        scene_configure(&scene, &target, 1);
        scene_expect_codes(&scene, &target, &code, 1);
        scene_close(&scene);
        free(answer);
    }
}

struct wanted_doubt {
    const char *check;
    enum check_doubt_kind kind;
};

static void take_doubt(void *context, const struct probe_check_view *view) {
    struct wanted_doubt *wanted = context;
    if (text_equal(view->target->check, wanted->check)) {
        wanted->kind = view->doubt.kind;
    }
}

static enum check_doubt_kind doubt_of(const char *check) {
    struct wanted_doubt wanted = {check, DOUBT_NOT_PASSING};
    probe_engine_each(scene.engine, take_doubt, &wanted);
    return wanted.kind;
}

TEST(test_only_a_passing_check_has_a_doubt) {
    scene_open(&scene);
    struct server *server = scene_serve(
        &scene, SERVER_ANSWER, "HTTP/1.1 200 OK\r\nContent-Length: 12\r\n\r\n{\"ok\":false}");
    struct probe_target targets[] = {
        scene_target(PROBE_TYPE_HTTP, "web", "http://127.0.0.1:%u/", server->port),
        scene_target(PROBE_TYPE_TCP, "port", "tcp://127.0.0.1:%u", server->port),
        scene_target(PROBE_TYPE_TCP, "balancer", "tcp://good.elb.amazonaws.com.test:%u",
                     server->port),
    };
    scene_configure(&scene, targets, ARRAY_LENGTH(targets));
    assert_int_equal(doubt_of("balancer"), DOUBT_NOT_PASSING);
    SCENE_WAIT(&scene, doubt_of("web") == DOUBT_UNHEALTHY && doubt_of("port") == DOUBT_NONE &&
                           doubt_of("balancer") == DOUBT_CONNECTION);
    server->mode = SERVER_RESET;
    SCENE_WAIT(&scene, doubt_of("web") == DOUBT_NOT_PASSING);
    scene_close(&scene);
}

TEST(test_large_headers) {
    enum { SIZE = 300000 };
    char *answer = malloc(SIZE + 64);
    assert_non_null(answer);
    /* One line of 300 kB, then many of 100 bytes. */
    for (int many = 0; many <= 1; many++) {
        memset(answer, 'x', SIZE);
        put(answer, "HTTP/1.1 200 OK\r\nX: ");
        for (size_t i = 120; many && i + 10 < SIZE; i += 100) {
            put(answer + i, "\r\nX: ");
        }
        put(answer + SIZE, "\r\nContent-Length: 0\r\n\r\n");
        const char *what = many ? "many headers" : "a long header";
        struct ending ending = {what, SERVER_ANSWER, answer, NULL, 0, 0, PROBE_TOO_LARGE, 200};
        run_ending(&ending, SIZE + 23);
    }
    free(answer);
}

TEST(test_no_connection) {
    scene_open(&scene);
    struct probe_target targets[] = {
        scene_target(PROBE_TYPE_HTTP, "refused", "http://127.0.0.1:%u/", closed_port()),
        scene_target(PROBE_TYPE_HTTP, "hang", "http://127.0.0.1:%u/", hanging_port()),
        scene_target(PROBE_TYPE_HTTP, "unreachable", "http://255.255.255.255:80/"),
        scene_target(PROBE_TYPE_HTTP, "refused6", "http://[::1]:%u/", closed_port()),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(targets); i++) {
        targets[i].timeout_ms = 150;
    }
    scene_configure(&scene, targets, ARRAY_LENGTH(targets));
    for (size_t i = 0; i < ARRAY_LENGTH(targets); i++) {
        SCENE_WAIT(&scene, scene_result_count(&scene, targets[i].check) >= 2);
    }
    assert_int_equal(scene_last(&scene, "refused")->code, PROBE_REFUSED);
    assert_int_equal(scene_last(&scene, "refused6")->code, PROBE_REFUSED);
    assert_int_equal(scene_last(&scene, "hang")->code, PROBE_TIMEOUT_CONNECT);
    assert_int_equal(scene_last(&scene, "unreachable")->code, PROBE_UNREACHABLE);
    const struct record *hung = scene_last(&scene, "hang");
    assert_in_range(hung->finish_ms - hung->start_ms, 150, 1000);
    scene_close(&scene);
}

TEST(test_keep_alive) {
    scene_open(&scene);
    struct server *kept = scene_serve(&scene, SERVER_ANSWER, SERVER_OK);
    struct server *fresh = scene_serve(&scene, SERVER_ANSWER, SERVER_OK);
    struct probe_target targets[] = {
        scene_target(PROBE_TYPE_HTTP, "kept", "http://good.test:%u/", kept->port),
        scene_target(PROBE_TYPE_HTTP, "fresh", "http://good.test:%u/", fresh->port),
    };
    targets[0].keep_alive = true;
    scene_configure(&scene, targets, 2);
    SCENE_WAIT(&scene, scene_result_count(&scene, "kept") >= 5);
    SCENE_WAIT(&scene, scene_result_count(&scene, "fresh") >= 5);
    assert_int_equal(kept->accept_count, 1);
    assert_true(kept->request_count >= 5);
    assert_int_equal(fresh->accept_count, fresh->request_count);

    /* The server drops the idle connection: nobody notices. */
    uint32_t before = scene_result_count(&scene, "kept");
    server_drop(kept);
    SCENE_WAIT(&scene, scene_result_count(&scene, "kept") >= before + 3);
    assert_false(scene_has_code(&scene, "kept", PROBE_RESET));
    assert_int_equal(kept->accept_count, 2);
    scene_close(&scene);
}

TEST(test_a_failure_is_followed_by_a_new_connection) {
    scene_open(&scene);
    struct server *server =
        scene_serve(&scene, SERVER_ANSWER, "HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n");
    struct probe_target target =
        scene_target(PROBE_TYPE_HTTP, "kept", "http://good.test:%u/", server->port);
    target.keep_alive = true;
    scene_configure(&scene, &target, 1);
    SCENE_WAIT(&scene, server->request_count >= 5);
    assert_true(server->accept_count >= server->request_count);
    scene_close(&scene);
}

/* A kept connection must not outlive the address that it went to, even when another check still
 * keeps one there. */
TEST(test_moved_host) {
    struct server here;
    struct server there;
    scene_open(&scene);
    server_start(&here, &scene.loop, "127.0.0.1", 0, SERVER_ANSWER, SERVER_OK);
    server_start(&there, &scene.loop, "127.0.0.2", here.port, SERVER_ANSWER, SERVER_OK);
    names_move("127.0.0.1");
    struct probe_target targets[] = {
        scene_target(PROBE_TYPE_HTTP, "move", "http://move.test:%u/", here.port),
        scene_target(PROBE_TYPE_HTTP, "stay", "http://good.test:%u/", here.port),
    };
    targets[0].keep_alive = true;
    targets[1].keep_alive = true;
    scene_configure(&scene, targets, 2);
    SCENE_WAIT(&scene, scene_result_count(&scene, "move") >= 3);
    assert_int_equal(there.request_count, 0);
    names_move("127.0.0.2");
    SCENE_WAIT(&scene, there.request_count >= 3);
    server_stop(&here);
    SCENE_WAIT(&scene, scene_has_code(&scene, "stay", PROBE_REFUSED));
    uint32_t before = there.request_count;
    SCENE_WAIT(&scene, there.request_count >= before + 3);
    assert_int_equal(scene_last(&scene, "move")->code, PROBE_OK);
    assert_int_equal(there.accept_count, 1);
    assert_non_null(strstr(there.request, "Host: move.test:"));
    server_stop(&there);
    scene_close(&scene);
}

TEST(test_no_proxy) {
    char proxy[64];
    (void)snprintf(proxy, sizeof proxy, "http://127.0.0.1:%u", closed_port());
    (void)setenv("http_proxy", proxy, 1);
    (void)setenv("all_proxy", proxy, 1);
    struct ending ending = {
        "a proxy in the environment", SERVER_ANSWER, SERVER_OK, NULL, 0, 0, PROBE_OK, 200};
    run_ending(&ending, 0);
    (void)unsetenv("http_proxy");
    (void)unsetenv("all_proxy");
}

TEST(test_shards) {
    scene_prepare(&scene);
    scene.options.targets_per_shard = 3;
    scene_open_engine(&scene);
    struct server *server = scene_serve(&scene, SERVER_ANSWER, SERVER_OK);
    struct probe_target targets[7];
    for (size_t i = 0; i < ARRAY_LENGTH(targets); i++) {
        char name[8];
        (void)snprintf(name, sizeof name, "c%zu", i);
        targets[i] = scene_target(PROBE_TYPE_HTTP, name, "http://127.0.0.1:%u/", server->port);
        targets[i].keep_alive = i % 2 == 0;
    }
    scene_configure(&scene, targets, 7);
    assert_int_equal(scene_stats(&scene).shard_count, 3);
    for (size_t i = 0; i < ARRAY_LENGTH(targets); i++) {
        SCENE_WAIT(&scene, scene_result_count(&scene, targets[i].check) >= 2);
        assert_int_equal(scene_last(&scene, targets[i].check)->code, PROBE_OK);
    }
    scene_configure(&scene, targets, 0);
    assert_int_equal(scene_stats(&scene).shard_count, 0);
    SCENE_WAIT(&scene, server->open_count == 0); /* kept connections went with their shards */
    scene_close(&scene);
}

/* They go with each request; Host and User-Agent instead of ours. A secret is read anew. */
TEST(test_headers) {
    char directory[] = "/tmp/noctua-headers-XXXXXX";
    char path[64];
    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof path, "%s/token", directory);
    assert_int_equal(setenv("TEST_PROBE_KEY", "k1", 1), 0);
    scene_prepare(&scene);
    scene.options.secrets = directory;
    scene_open_engine(&scene);
    struct server *server = scene_serve(&scene, SERVER_ANSWER, SERVER_OK);
    struct probe_target target =
        scene_target(PROBE_TYPE_HTTP, "web", "http://127.0.0.1:%u/", server->port);
    (void)TEXT_COPY(target.headers, "Host: shop.test\nUser-Agent: other\nX-Probe: a: b\n"
                                    "Authorization: file:token\nX-Key: env:TEST_PROBE_KEY\n");
    scene_configure(&scene, &target, 1);
    SCENE_WAIT(&scene, scene_result_count(&scene, "web") >= 2);
    assert_int_equal(scene_last(&scene, "web")->code, PROBE_SECRET);
    assert_int_equal(server->request_count, 0);
    write_text(path, "Bearer one\n");
    SCENE_WAIT(&scene, scene_last(&scene, "web")->code == PROBE_OK);
    static const char *const lines[] = {
        "\r\nHost: shop.test\r\n", "\r\nUser-Agent: other\r\n",
        "\r\nX-Probe: a: b\r\n",   "\r\nAuthorization: Bearer one\r\n",
        "\r\nX-Key: k1\r\n",       "\r\nAccept-Encoding: identity\r\n"};
    for (size_t i = 0; i < ARRAY_LENGTH(lines); i++) {
        assert_says(server->request, lines[i]);
    }
    const char *host = strstr(server->request, "\r\nHost:");
    assert_null(strstr(host + 1, "\r\nHost:"));
    write_text(path, "Bearer two\n");
    SCENE_WAIT(&scene, strstr(server->request, "Authorization: Bearer two\r\n") != NULL);
    scene_close(&scene);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0);
}

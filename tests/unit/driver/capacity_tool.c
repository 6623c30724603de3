/* A driver of capacity by hand, for tests: `capacity-tool KIND` (core/target_kinds.def). Commands
 * come as JSON, one a line, on standard input, and each is answered by a line with the same "id" on
 * standard output. Several may be under way.
 *
 *   {"id": 1, "do": "look", "settings": S, "region": "us-east-1", "aim": "raised", "number": 6,
 *    "eid": "nocturnal/1.8/scale-app"}
 *   {"id": 2, "do": "act", ... as above ..., "deadline_in_ms": 5000}
 *   {"id": 3, "do": "prepare", "settings": S, "region": "us-east-1"}
 *   {"id": 4, "do": "close"}          (also at the end of the input)
 *
 * Settings are as the spec keeps them: "kubeconfig file:a\nnamespace b\ndeployment c\n". The aim is
 * raised, lowered or restarted, the last with "asked_ms_ago" and "accepts_outage"; a look may have
 * "rehearses" and "ready_by". TOOL_SECRETS is the directory of kubeconfig files, TOOL_DATA where
 * addresses of clusters are kept; AWS's credentials come from the environment. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "base/buffer.h"
#include "base/text.h"
#include "driver/capacity.h"
#include "node_session.h"

enum { LINE_MAX_BYTES = 1024 * 1024 };

static struct {
    uv_loop_t loop;
    uv_pipe_t input;
    struct driver *driver;
    struct buffer line;
} tool;

static void answer(json_int_t id, json_t *body) {
    json_object_set_new(body, "id", json_integer(id));
    char *text = json_dumps(body, JSON_COMPACT);
    assert(text != NULL);
    (void)printf("%s\n", text);
    (void)fflush(stdout);
    free(text);
    json_decref(body);
}

static const char *text_of(const json_t *command, const char *key) {
    const char *text = json_string_value(json_object_get(command, key));
    return text == NULL ? "" : text;
}

static void on_look(void *context, const struct error *error, const struct capacity_seen *seen) {
    json_int_t id = (json_int_t)(intptr_t)context;
    if (error != NULL) {
        answer(id,
               json_pack("{s:s,s:s}", "error", error_text(error->code), "message", error->message));
        return;
    }
    const struct driver_copies *copies = &seen->copies;
    answer(id,
           json_pack("{s:b,s:s,s:i,s:i,s:o,s:b,s:s,s:s,s:b,s:b,s:s,s:s}", "holds", seen->holds,
                     "words", seen->words.whole, "asked", (int)copies->asked, "ready",
                     (int)copies->ready, "floor",
                     copies->floor == NONE_INDEX ? json_null() : json_integer(copies->floor),
                     "is_stuck", copies->is_stuck, "against", copies->obstacle.whole, "manager",
                     copies->manager, "needs_waking", seen->needs_waking, "is_undone",
                     seen->is_undone, "warning", seen->warning.whole, "caution", seen->caution));
}

static void on_sent(void *context, const struct driver_sent *sent) {
    static const char *const reply_names[] = {"ACCEPTED", "REFUSED", "UNKNOWN", "NOT_SENT"};
    answer((json_int_t)(intptr_t)context,
           json_pack("{s:s,s:b,s:b,s:s}", "reply", reply_names[sent->reply], "retry_later",
                     sent->retry_later, "for_good", sent->for_good, "message",
                     sent->message.whole));
}

static enum capacity_aim aim_of(const json_t *command) {
    const char *aim = text_of(command, "aim");
    assert(text_equal(aim, "raised") || text_equal(aim, "lowered") || text_equal(aim, "restarted"));
    return text_equal(aim, "raised")    ? CAPACITY_RAISED
           : text_equal(aim, "lowered") ? CAPACITY_LOWERED
                                        : CAPACITY_RESTARTED;
}

static void on_closed(void *context) {
    uv_close((uv_handle_t *)&tool.input, NULL);
    answer((json_int_t)(intptr_t)context, json_pack("{s:b}", "closed", true));
}

static void do_close(void *context) {
    static bool closing;
    if (!closing) {
        closing = true;
        uv_read_stop((uv_stream_t *)&tool.input);
        driver_close(tool.driver, on_closed, context);
    }
}

static void do_command(const json_t *command) {
    static struct capacity_target target;
    const char *what = text_of(command, "do");
    json_int_t id = json_integer_value(json_object_get(command, "id"));
    json_int_t deadline_in_ms = json_integer_value(json_object_get(command, "deadline_in_ms"));
    void *context = (void *)(intptr_t)id;
    bool fits = TEXT_COPY(target.settings, text_of(command, "settings")) &&
                TEXT_COPY(target.region, text_of(command, "region"));
    assert(fits);
    target.number = (uint32_t)json_integer_value(json_object_get(command, "number"));
    target.asked_ms_ago = (uint64_t)json_integer_value(json_object_get(command, "asked_ms_ago"));
    bool accepts = json_is_true(json_object_get(command, "accepts_outage"));
    target.outage = accepts ? RUN_OUTAGE_ACCEPT : RUN_OUTAGE_REFUSE;
    target.rehearses = json_is_true(json_object_get(command, "rehearses"));
    bool asks_balancer = text_equal(text_of(command, "ready_by"), "load_balancer");
    target.ready_by = asks_balancer ? READY_BY_LOAD_BALANCER : READY_BY_PLATFORM;
    if (text_equal(what, "look")) {
        capacity_look(tool.driver, &target, aim_of(command), text_of(command, "eid"), on_look,
                      context);
    } else if (text_equal(what, "act")) {
        capacity_act(tool.driver, &target, aim_of(command), text_of(command, "eid"),
                     clock_boottime_ms(&clock_system) + (uint64_t)deadline_in_ms, on_sent, context);
    } else if (text_equal(what, "prepare")) {
        driver_prepare(tool.driver, &(struct driver_target){.capacity = target});
        answer(id, json_object());
    } else {
        assert(text_equal(what, "close"));
        do_close(context);
    }
}

static void on_input(uv_stream_t *stream, ssize_t size_bytes, const uv_buf_t *bytes) {
    (void)stream;
    if (size_bytes < 0) {
        do_close(NULL);
        return;
    }
    bool ok = buffer_append(&tool.line, bytes->base, (size_t)size_bytes);
    assert(ok);
    char *end;
    while (tool.line.size_bytes > 0 &&
           (end = memchr(tool.line.data, '\n', tool.line.size_bytes)) != NULL) {
        json_t *command = json_loadb(tool.line.data, (size_t)(end - tool.line.data), 0, NULL);
        assert(command != NULL);
        buffer_consume(&tool.line, (size_t)(end - tool.line.data) + 1);
        do_command(command);
        json_decref(command);
    }
}

static void on_room(uv_handle_t *handle, size_t wanted_bytes, uv_buf_t *ret_room) {
    static char room[65536];
    (void)handle;
    (void)wanted_bytes;
    *ret_room = uv_buf_init(room, sizeof room);
}

static const char *directory(const char *variable) {
    const char *path = getenv(variable);
    return path == NULL ? "/nonexistent" : path;
}

static enum error_code create(const char *kind, const struct capacity_options *options,
                              struct error *error) {
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    if (text_equal(kind, #word)) {                                                                 \
        return word##_create(options, &tool.driver, error);                                        \
    }
#include "core/target_kinds.def"
    return error_set(error, ERROR_INVALID, "there is no kind '%s'", kind);
}

int main(int argc, char **argv) {
    struct error error;
    uv_loop_init(&tool.loop);
    buffer_init(&tool.line, LINE_MAX_BYTES);
    struct capacity_options options = {
        .loop = &tool.loop,
        .clock = &clock_system,
        .aws = node_session(&tool.loop, &clock_system, "test", "us-east-1"),
        .secrets = directory("TOOL_SECRETS"),
        .data = directory("TOOL_DATA"),
    };
    if (create(argc == 2 ? argv[1] : "", &options, &error) != ERROR_OK) {
        (void)fprintf(stderr, "%s\n", error.message);
        return 1;
    }
    aws_session_release(options.aws);
    uv_pipe_init(&tool.loop, &tool.input, 0);
    uv_pipe_open(&tool.input, 0);
    uv_read_start((uv_stream_t *)&tool.input, on_room, on_input);
    uv_run(&tool.loop, UV_RUN_DEFAULT);
    int left = uv_loop_close(&tool.loop);
    buffer_finish(&tool.line);
    return left == 0 ? 0 : 2;
}

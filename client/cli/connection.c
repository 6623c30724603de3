/* Sends a request to the group until a node answers (connection.h). A "line" is the TLS connection
 * to one address of a node (lines.h). One answering node is enough. So while one node is silent,
 * the next node is tried as well, and the first answer counts. */
#include "connection.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/allocate.h"
#include "base/clock.h"
#include "base/entropy.h"
#include "base/number.h"
#include "base/text.h"
#include "commands/commands.h"
#include "core/features.h"
#include "lines.h"
#include "net/tls.h"

#define CERTIFICATE_WARNING_DAYS 21 /* people may not use noctuactl every week */
#define LOOK_EVERY_MS 25
#define RETRY_MS 100
#define LOOKUP_RETRY_MS 1000
#define NEXT_LINE_MS 250        /* without an answer, the next line is opened (as in RFC 8305) */
#define QUESTION_ALONE_MS 500   /* then a second node gets the query too */
#define COMMAND_ALONE_MS 3000   /* then a second node gets the command too */
#define SILENT_MS 2000          /* a node that is silent this long doesn't delay a stale answer */
#define REPLY_DEADLINE_MS 10000 /* a line without a reply is closed after this time */
#define REPLY_LEAST_MS 1000     /* wait this long for a reply, even beyond the timeout */
#define AGAIN_EVERY_MS 200      /* a request that the leader has put off is repeated */
#define AGAIN_WITHIN_MS 60000
#define WATCH_SILENT_MS 12000 /* a node sends a reply to a watch at least every 5 s */

struct connection {
    uv_loop_t loop;
    uv_timer_t timer;
    struct lines lines;
    uint32_t first; /* the line that answered last */
    uint64_t timeout_ms;
    uint8_t client_id[16];
    uint64_t sequence; /* of the command */
    uint64_t known_index;
    uint64_t newest_index;       /* the highest log index in any answer so far */
    char id[CONNECTION_ID_SIZE]; /* "" until the greeting or --id has given known_index */
    Noctua__Reply *reply;        /* the latest reply */
    char *greeting;
};

/* The state of one request until a node answers it. Times are CLOCK_BOOTTIME. */
struct call {
    Noctua__Request *request;
    bool allow_stale;
    uint64_t alone_ms, end_ms;
    uint32_t width;      /* how many lines are in use, counted from connection.first */
    uint64_t widened_ms; /* when `width` last grew */
    struct error told;   /* the last refusal by a node that isn't the leader */
};

static uint64_t now_ms(void) {
    return clock_boottime_ms(&clock_system);
}

static void on_timer(uv_timer_t *timer) {
    uv_stop(timer->loop);
}

/* Runs the loop until something happens on a line, or the time is over. */
static void run_for(struct connection *c, uint64_t wait_ms) {
    uv_update_time(&c->loop); /* the loop's time is old if the user was typing */
    (void)uv_timer_start(&c->timer, on_timer, wait_ms, wait_ms);
    (void)uv_run(&c->loop, UV_RUN_DEFAULT);
    (void)uv_timer_stop(&c->timer);
}

static void keep_reply(struct connection *c, Noctua__Reply *reply) {
    if (c->reply != NULL) {
        noctua__reply__free_unpacked(c->reply, NULL);
    }
    c->reply = reply;
}

/* --- finding somebody who answers --- */

static struct line *nth_line(struct connection *c, uint32_t n) {
    return &c->lines.at[(c->first + n) % c->lines.count];
}

static void miss(struct line *line) {
    line->is_asked = false;
    line->misses++;
    line->retry_ms = now_ms() + (line->has_address ? RETRY_MS : LOOKUP_RETRY_MS);
}

/* Makes an error from the reply of a node that isn't the leader and couldn't pass the request on.
 * This error helps the user more than a later timeout does. */
static void tell_of_leader(const struct line *line, const Noctua__Reply *reply, struct error *ret) {
    const char *leader = reply->leader_name;
    bool another = leader[0] != '\0' && !text_equal(leader, line->node);
    error_fill(ret, ERROR_NOT_LEADER, "no leader answers: %.160s%s%.32s%s", reply->message,
               another ? ". Add the address of " : "", another ? leader : "",
               another ? " to --endpoints" : "");
}

/* Handles a reply, a failure or a timeout on the line. Returns true if the node has answered;
 * c->reply is then the answer. */
static bool look_at(struct connection *c, struct call *call, struct line *line) {
    Noctua__Reply *reply = line->is_asked ? line_take_reply(line) : NULL;
    if (reply != NULL) {
        keep_reply(c, reply);
        line->tried_ms = 0;
        line->is_asked = false;
        if (!text_equal(reply->error_code, "NOT_LEADER")) {
            return true;
        }
        tell_of_leader(line, reply, &call->told);
        miss(line);
    } else if (line->failure.code != ERROR_OK) {
        if (line->endpoint->error.code != ERROR_DENIED) {
            line->endpoint->error = line->failure;
        }
        line->failure.code = ERROR_OK;
        miss(line);
    } else if (line->is_asked && now_ms() - line->asked_ms >= REPLY_DEADLINE_MS) {
        line_close(line);
        miss(line);
    }
    return false;
}

/* Whether every line has failed twice or has been silent for some time. Only then is a stale answer
 * accepted in place of the leader's. */
static bool has_tried_all(const struct connection *c) {
    uint64_t silent_ms = c->timeout_ms / 2 < SILENT_MS ? c->timeout_ms / 2 : SILENT_MS;
    for (uint32_t i = 0; i < c->lines.count; i++) {
        const struct line *line = &c->lines.at[i];
        bool is_silent = line->tried_ms != 0 && now_ms() - line->tried_ms >= silent_ms;
        if (line->misses < 2 && !is_silent) {
            return false;
        }
    }
    return true;
}

static bool is_denied_by_all(const struct connection *c) {
    for (uint32_t i = 0; i < c->lines.count; i++) {
        const struct line *line = &c->lines.at[i];
        if (line->misses == 0 || line->endpoint->error.code != ERROR_DENIED) {
            return false;
        }
    }
    return true;
}

/* Whether a request that was sent less than `within_ms` ago still waits for its reply. */
static bool has_just_asked(const struct connection *c, uint64_t within_ms) {
    for (uint32_t i = 0; i < c->lines.count; i++) {
        const struct line *line = &c->lines.at[i];
        if (line->is_asked && now_ms() - line->asked_ms < within_ms) {
            return true;
        }
    }
    return false;
}

static void note_try(struct line *line) {
    line->tried_ms = line->tried_ms == 0 ? now_ms() : line->tried_ms;
}

static void open_lines(struct connection *c, struct call *call) {
    /* Open all lines within a quarter of the timeout. */
    assert(c->lines.count > 0);
    uint64_t share_ms = c->timeout_ms / 4 / c->lines.count;
    uint64_t next_ms = share_ms < NEXT_LINE_MS ? share_ms : NEXT_LINE_MS;
    while (call->width < c->lines.count &&
           (nth_line(c, call->width - 1)->misses > 0 || now_ms() - call->widened_ms >= next_ms)) {
        call->width++;
        call->widened_ms = now_ms();
    }
    for (uint32_t n = 0; n < call->width; n++) {
        struct line *line = nth_line(c, n);
        if (line->phase == LINE_CLOSED && line->failure.code == ERROR_OK &&
            now_ms() >= line->retry_ms) {
            note_try(line);
            line_open(line);
        }
    }
}

/* Sends the request on the open line that was asked longest ago, unless another line was asked only
 * a moment ago. */
static enum error_code send_next(struct connection *c, const struct call *call,
                                 struct error *error) {
    struct line *next = NULL;
    for (uint32_t n = 0; n < call->width; n++) {
        struct line *line = nth_line(c, n);
        if (line->phase == LINE_OPEN && !line->is_asked && now_ms() >= line->retry_ms &&
            (next == NULL || line->asked_ms < next->asked_ms)) {
            next = line;
        }
    }
    if (next == NULL || has_just_asked(c, call->alone_ms)) {
        return ERROR_OK;
    }
    call->request->allow_stale = call->allow_stale && has_tried_all(c);
    call->request->wall_ms = clock_wall_ms(&clock_system);
    note_try(next);
    next->is_asked = true;
    next->asked_ms = now_ms();
    return line_send(next, call->request, error);
}

static void append_endpoints(const struct lines *lines, bool denied, struct error *error) {
    for (uint32_t i = 0; i < lines->endpoint_count; i++) {
        const struct endpoint *endpoint = &lines->endpoints[i];
        if ((endpoint->error.code == ERROR_DENIED) == denied) {
            (void)TEXT_APPEND(error->message, "%s%.100s:%u: %.200s",
                              error->message[0] == '\0' ? "" : "; ", endpoint->host, endpoint->port,
                              endpoint->error.message);
        }
    }
}

/* Lists each endpoint's failure, as far as the message has room. Endpoints that refused the
 * certificate come first. */
static enum error_code tell_of_endpoints(const struct connection *c, struct error *error) {
    *error = (struct error){.code = is_denied_by_all(c) ? ERROR_DENIED : ERROR_UNAVAILABLE};
    append_endpoints(&c->lines, true, error);
    append_endpoints(&c->lines, false, error);
    return error->code;
}

static enum error_code wait_for_answer(struct connection *c, struct call *call,
                                       struct error *error) {
    open_lines(c, call);
    enum error_code code = send_next(c, call, error);
    while (code == ERROR_OK) {
        run_for(c, LOOK_EVERY_MS);
        for (uint32_t i = 0; i < c->lines.count; i++) {
            if (look_at(c, call, &c->lines.at[i])) {
                c->first = i;
                return ERROR_OK;
            }
        }
        bool is_over = now_ms() >= call->end_ms;
        if (is_denied_by_all(c) || (is_over && !has_just_asked(c, REPLY_LEAST_MS))) {
            *error = call->told;
            return error->code != ERROR_OK ? error->code : tell_of_endpoints(c, error);
        }
        if (!is_over) {
            open_lines(c, call);
            code = send_next(c, call, error);
        }
    }
    return code;
}

/* Asks until a node gives an answer that isn't "not the leader", or all have refused our
 * certificate. alone_ms: how long a node has the request before another one gets it too. */
static enum error_code ask_nodes(struct connection *c, Noctua__Request *request, uint64_t alone_ms,
                                 bool allow_stale, struct error *error) {
    struct call call = {.request = request,
                        .allow_stale = allow_stale,
                        .alone_ms = alone_ms,
                        .end_ms = now_ms() + c->timeout_ms,
                        .width = 1,
                        .widened_ms = now_ms()};
    for (uint32_t i = 0; i < c->lines.count; i++) {
        struct line *line = &c->lines.at[i];
        line->misses = 0;
        error_fill(&line->endpoint->error, ERROR_TIMEOUT, "no answer");
    }
    enum error_code code = wait_for_answer(c, &call, error);
    /* A late reply must not pass for the answer to the next request. */
    for (uint32_t i = 0; i < c->lines.count; i++) {
        struct line *line = &c->lines.at[i];
        if (line->is_asked) {
            line_close(line);
            line->is_asked = false;
        }
    }
    return code;
}

/* --- calls --- */

/* The answers of a release below the floor lack keys that noctuactl relies on, so trouble could
 * look like health. The version decides, because a node of this version may hold a state of any
 * level. */
static enum error_code check_version(const char *greeting, struct error *error) {
    json_t *document = json_loads(greeting, 0, NULL);
    const char *version = field_text(document, "version");
    enum error_code code = ERROR_OK;
    if (strverscmp(version, RELEASE_OF_FLOOR) < 0) {
        code = error_set(error, ERROR_INVALID,
                         "%.63s runs Noctua %.16s, and this program needs " RELEASE_OF_FLOOR
                         " or later. Use that version's `noctuactl`, or upgrade the group as "
                         "docs/operate.md#upgrade says",
                         field_text(document, "node"), version);
    }
    json_decref(document);
    return code;
}

static enum error_code say_hello(struct connection *c, struct error *error) {
    Noctua__HelloRequest hello = NOCTUA__HELLO_REQUEST__INIT;
    Noctua__Request request = request_with(&hello.base);
    hello.software = (char *)NOCTUA_VERSION;
    request.version = 1;
    if (ask_nodes(c, &request, QUESTION_ALONE_MS, true, error) != ERROR_OK) {
        return error->code;
    }
    if (c->reply->exit_code != 0) {
        return error_set(error, ERROR_DENIED, "%.250s", c->reply->message);
    }
    if (check_version(c->reply->document, error) != ERROR_OK) {
        return error->code;
    }
    char hex[33];
    c->greeting = c->reply->stale ? NULL : strdup(c->reply->document);
    c->known_index = c->reply->index;
    text_to_hex(c->client_id, sizeof c->client_id, hex);
    (void)snprintf(c->id, sizeof c->id, "%llu-%s", (unsigned long long)c->known_index, hex);
    return ERROR_OK;
}

static void fill_envelope(struct connection *c, Noctua__Request *request, bool command) {
    request->version = 1;
    request->client_id.data = c->client_id;
    request->client_id.len = sizeof c->client_id;
    request->sequence = command ? c->sequence : 0;
    request->known_index = c->known_index;
}

static bool is_dry_run(const Noctua__Request *request) {
    if (request->body_case == NOCTUA__REQUEST__BODY_SELFTEST) {
        return request->selftest->kind == NOCTUA__SELFTEST_REQUEST__KIND__PLAN;
    }
    return request->body_case == NOCTUA__REQUEST__BODY_SPEC_APPLY && request->spec_apply->dry_run;
}

/* Returns how long one node has a request before a second node gets it too. The log applies a
 * command only once, however often it arrives. The requests listed here are slow and act outside
 * the log, so they aren't repeated early. */
static uint64_t alone_ms(const Noctua__Request *request, bool command) {
    switch (request->body_case) {
    case NOCTUA__REQUEST__BODY_MEMBER:
    case NOCTUA__REQUEST__BODY_NOTIFY:
    case NOCTUA__REQUEST__BODY_TRANSFER_LEADER:
        return REPLY_DEADLINE_MS;
    case NOCTUA__REQUEST__BODY_BACKUP:
        return COMMAND_ALONE_MS; /* a large reply needs time */
    case NOCTUA__REQUEST__BODY_MOVE:
        if (request->move->kind == NOCTUA__MOVE_REQUEST__KIND__PREPARE) {
            return REPLY_DEADLINE_MS;
        }
        break;
    default:
        break;
    }
    return command ? COMMAND_ALONE_MS : QUESTION_ALONE_MS;
}

enum error_code connection_call(struct connection *c, Noctua__Request *request, bool command,
                                bool allow_stale, Noctua__Reply **ret_reply, struct error *error) {
    if (c->id[0] == '\0' && say_hello(c, error) != ERROR_OK) {
        return error->code;
    }
    fill_envelope(c, request, command);
    uint64_t end_ms = now_ms() + AGAIN_WITHIN_MS;
    enum error_code code = ask_nodes(c, request, alone_ms(request, command), allow_stale, error);
    while (code == ERROR_OK && text_equal(c->reply->error_code, "AGAIN") && now_ms() < end_ms) {
        run_for(c, AGAIN_EVERY_MS);
        code = ask_nodes(c, request, alone_ms(request, command), allow_stale, error);
    }
    if (code == ERROR_OK) {
        c->newest_index = c->reply->index > c->newest_index ? c->reply->index : c->newest_index;
        if (command && c->reply->exit_code == 0 && !is_dry_run(request)) {
            streams_note_effect();
        }
        *ret_reply = c->reply;
        c->reply = NULL;
    }
    return code;
}

void connection_next_command(struct connection *c) {
    c->sequence++;
    c->known_index = larger(c->known_index, c->newest_index);
}

/* Waits for the next reply of a series, and puts it into c->reply. Returns false if the line has
 * closed, or has stayed silent too long. */
static bool receive(struct connection *c, struct line *line, uint64_t end_ms) {
    uint64_t silent_ms = now_ms() + WATCH_SILENT_MS;
    end_ms = silent_ms < end_ms ? silent_ms : end_ms;
    while (line->queue_count == 0 && line->phase == LINE_OPEN && now_ms() < end_ms) {
        run_for(c, RETRY_MS);
    }
    keep_reply(c, line_take_reply(line));
    return c->reply != NULL;
}

enum error_code connection_watch(struct connection *c, Noctua__Request *request,
                                 uint64_t timeout_ms,
                                 bool (*on_reply)(void *context, const Noctua__Reply *reply),
                                 void (*resume)(void *context, Noctua__Request *request),
                                 void *context, struct error *error) {
    uint64_t end_ms = timeout_ms == 0 ? UINT64_MAX : now_ms() + timeout_ms;
    for (bool began = false;; began = true) {
        fill_envelope(c, request, false);
        enum error_code code = ask_nodes(c, request, QUESTION_ALONE_MS, true, error);
        struct line *line = nth_line(c, 0);
        bool goes_on = true;
        for (bool has_reply = code == ERROR_OK; has_reply;) {
            goes_on = on_reply(context, c->reply) && c->reply->more;
            has_reply = goes_on && now_ms() < end_ms && receive(c, line, end_ms);
        }
        line_close(line);
        if (!goes_on || (code != ERROR_OK && !began)) {
            return code;
        }
        if (now_ms() >= end_ms) {
            return error_set(error, ERROR_TIMEOUT, "the wait is over; the work goes on");
        }
        if (code != ERROR_OK && code != ERROR_UNAVAILABLE) {
            return code;
        }
        resume(context, request);
        line->retry_ms = now_ms() + RETRY_MS;
    }
}

const char *connection_id(const struct connection *c) {
    return c->id;
}

/* --- making one --- */

/* "<known index>-<hex>", as an interrupted command printed it. */
static enum error_code parse_id(struct connection *c, const char *id, struct error *error) {
    char text[CONNECTION_ID_SIZE];
    char *hex = TEXT_COPY(text, id) ? text : NULL;
    const char *number = strsep(&hex, "-");
    if (hex == NULL || !text_to_u64(number, 0, UINT64_MAX, &c->known_index) ||
        !text_from_hex(hex, c->client_id, sizeof c->client_id)) {
        return error_set(error, ERROR_INVALID,
                         "--id needs the ID that an interrupted command printed");
    }
    (void)TEXT_COPY(c->id, id);
    return ERROR_OK;
}

/* No node knows a user's certificate until it is used, so no alarm can tell of its end. */
static void warn_of_expiry(const struct tls_identity *identity, const char *directory) {
    static bool has_warned;
    int64_t days = tls_identity_days_left(identity, clock_wall_ms(&clock_system));
    if (days < CERTIFICATE_WARNING_DAYS && !has_warned) {
        has_warned = true;
        (void)fprintf(stderr,
                      "noctuactl: warning: your %s in %s expires within %d day%s, and then no "
                      "command works. Renew it as docs/security.md says\n",
                      tls_identity_expiring(identity), directory, (int)days + 1,
                      days == 0 ? "" : "s");
    }
}

enum error_code connection_create(const char *endpoints, const char *tls, const char *id,
                                  uint64_t timeout_ms, struct connection **ret_connection,
                                  struct error *error) {
    struct connection *c = allocate_zeroed(sizeof *c);
    enum error_code code = lines_parse(&c->lines, endpoints, error);
    entropy_system.fill(entropy_system.context, c->client_id, sizeof c->client_id);
    if (code == ERROR_OK && id != NULL) {
        code = parse_id(c, id, error);
    }
    if (code == ERROR_OK) {
        code = tls_identity_load(tls, TLS_KIND_USER, NULL, &c->lines.identity, error);
        if (code == ERROR_NOT_FOUND) {
            struct error missing = *error;
            error_fill(error, code, "%.170s (--tls names its directory; %s makes one)",
                       missing.message, ADVICE(pki_issue_user));
        }
    }
    int rv = code == ERROR_OK ? uv_loop_init(&c->loop) : 0;
    if (rv != 0) {
        tls_identity_unref(c->lines.identity);
        code = error_set(error, ERROR_IO, "can't use the network: %s", uv_strerror(rv));
    }
    if (code != ERROR_OK) {
        free(c);
        return code;
    }
    warn_of_expiry(c->lines.identity, tls);
    (void)uv_timer_init(&c->loop, &c->timer);
    c->lines.loop = &c->loop;
    c->timeout_ms = timeout_ms;
    c->sequence = 1;
    *ret_connection = c;
    return ERROR_OK;
}

void connection_destroy(struct connection *c) {
    if (c == NULL) {
        return;
    }
    lines_close(&c->lines);
    uv_close((uv_handle_t *)&c->timer, NULL);
    while (uv_run(&c->loop, UV_RUN_DEFAULT) != 0) {
        /* each line that closes stops the loop, so run it again */
    }
    (void)uv_loop_close(&c->loop);
    keep_reply(c, NULL);
    tls_identity_unref(c->lines.identity);
    free(c->greeting);
    free(c);
}

const char *connection_greeting(const struct connection *c) {
    return c == NULL ? NULL : c->greeting;
}

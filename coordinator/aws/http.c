/* Signs requests and sends them with http/client.h, and learns AWS's time from a refused signature
 * (aws/http.h). */
#include "aws/http.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "aws/error.h"
#include "base/log.h"
#include "base/text.h"

/* AWS's wall clock at a moment of CLOCK_BOOTTIME. It is used once the local clock has proved to be
 * wrong. */
struct aws_clock {
    bool is_used;
    uint64_t wall_ms, boottime_ms;
};

struct aws_http {
    const struct clock *clock;
    struct http_client *client;
    struct aws_clock own_aws_clock;
    struct aws_clock *aws_clock; /* own_aws_clock, or that of another aws_http */
    void (*on_closed)(void *context);
    void *close_context;
};

/* A signed request that is under way. It keeps a copy of the keys, so that it can be signed and
 * sent again. */
struct call {
    struct aws_http *http;
    struct aws_request request;
    struct aws_keys keys;
    uint64_t started_boottime_ms, dated_wall_ms;
    bool again; /* the request is being sent for the second time */
    http_response_cb on_response;
    void *context;
};

static uint64_t difference(uint64_t a, uint64_t b) {
    return a > b ? a - b : b - a;
}

uint64_t aws_http_wall_ms(const struct aws_http *http) {
    const struct aws_clock *aws = http->aws_clock;
    return aws->is_used ? aws->wall_ms + (clock_boottime_ms(http->clock) - aws->boottime_ms)
                        : clock_wall_ms(http->clock);
}

void aws_http_share_clock(struct aws_http *http, struct aws_http *owner) {
    http->aws_clock = owner->aws_clock;
}

/* --- the clock ------------------------------------------------------------------------------ */

/* Returns true if AWS refused the signature, and the reply's Date header shows that the signed time
 * was wrong. */
static bool clock_is_refused(const struct call *call, const struct http_response *response) {
    struct aws_error refused;
    if (response->error.code != ERROR_OK || response->status < 400 || response->status > 499 ||
        !response->has_date) {
        return false;
    }
    bool is_json = response->body_size_bytes > 0 && response->body[0] == '{';
    (is_json ? aws_error_read_json : aws_error_read)(response->status, response->body,
                                                     response->body_size_bytes, &refused);
    return (refused.class == AWS_ERROR_SKEWED || refused.class == AWS_ERROR_SIGNATURE) &&
           difference(response->date_wall_ms, call->dated_wall_ms) >= AWS_CLOCK_SKEW_MIN_MS;
}

/* Stores AWS's time. Returns false, and stores nothing, if that time is too far from the local
 * clock to be believed. */
static bool learn_clock(struct aws_http *http, uint64_t aws_wall_ms) {
    uint64_t ours_ms = clock_wall_ms(http->clock);
    uint64_t off_ms = difference(aws_wall_ms, ours_ms);
    if (off_ms > AWS_CLOCK_SKEW_MAX_MS) {
        return false;
    }
    /* AWS also refuses a request that was delayed for a long time after it was signed. The local
     * clock is right in that case, and stays in use. */
    *http->aws_clock = (struct aws_clock){.is_used = off_ms >= AWS_CLOCK_SKEW_MIN_MS,
                                          .wall_ms = aws_wall_ms,
                                          .boottime_ms = clock_boottime_ms(http->clock)};
    if (http->aws_clock->is_used) {
        LOG_EVENT(AWS_CLOCK_DIFFERS, LOG_U64("off_ms", off_ms),
                  LOG_TEXT("ours", ours_ms > aws_wall_ms ? "ahead" : "behind"));
    }
    return true;
}

/* --- one request ---------------------------------------------------------------------------- */

static void call_end(struct call *call, const struct http_response *response) {
    call->on_response(call->context, response);
    explicit_bzero(&call->keys, sizeof call->keys);
    free(call);
}

static void call_send(struct call *call);

static void on_reply(void *context, const struct http_response *response) {
    struct call *call = context;
    struct aws_http *http = call->http;
    bool again = clock_is_refused(call, response) && learn_clock(http, response->date_wall_ms) &&
                 !call->request.http.effect && !call->again;
    uint64_t spent_ms = clock_boottime_ms(http->clock) - call->started_boottime_ms;
    if (!again || spent_ms >= call->request.http.timeout_ms) {
        call_end(call, response);
        return;
    }
    call->again = true;
    call->request.http.timeout_ms -= (uint32_t)spent_ms;
    call_send(call);
}

static void call_send(struct call *call) {
    struct http_request request = call->request.http;
    struct aws_signature signature;
    struct error error;
    call->dated_wall_ms = aws_http_wall_ms(call->http);
    if (aws_sign(&request, &call->keys, call->request.sign_service, call->request.sign_region,
                 call->dated_wall_ms, &signature, &error) != ERROR_OK) {
        http_client_fail(call->http->client, &error, on_reply, call);
        return;
    }
    const char *lines[] = {signature.host, signature.date, signature.token, signature.content,
                           signature.authorization};
    unsigned count = 0;
    while (count < HTTP_CLIENT_HEADER_MAX && request.headers[count] != NULL) {
        count++;
    }
    assert(count + AWS_SIGN_HEADER_MAX <= HTTP_CLIENT_HEADER_MAX);
    for (unsigned i = 0; i < ARRAY_LENGTH(lines); i++) {
        if (lines[i][0] != '\0') {
            request.headers[count++] = lines[i];
        }
    }
    http_client_send(call->http->client, &request, on_reply, call);
    explicit_bzero(&signature, sizeof signature);
}

void aws_http_send(struct aws_http *http, const struct aws_request *request,
                   http_response_cb on_response, void *context) {
    if (request->keys == NULL) {
        http_client_send(http->client, &request->http, on_response, context);
        return;
    }
    struct call *call = allocate_zeroed(sizeof *call);
    call->http = http;
    call->request = *request;
    call->keys = *request->keys;
    call->on_response = on_response;
    call->context = context;
    call->started_boottime_ms = clock_boottime_ms(http->clock);
    call_send(call);
}

/* --- life ----------------------------------------------------------------------------------- */

struct aws_http *aws_http_create(uv_loop_t *loop, const struct clock *clock) {
    struct aws_http *http = allocate_zeroed(sizeof *http);
    http->clock = clock;
    http->aws_clock = &http->own_aws_clock;
    http->client = http_client_create(loop, clock, getenv("AWS_CA_BUNDLE"));
    return http;
}

static void on_client_closed(void *context) {
    struct aws_http *http = context;
    http->on_closed(http->close_context);
    free(http);
}

void aws_http_close(struct aws_http *http, void (*on_closed)(void *context), void *context) {
    http->aws_clock = &http->own_aws_clock; /* the owner of a shared clock may be freed first */
    http->on_closed = on_closed;
    http->close_context = context;
    http_client_close(http->client, on_client_closed, http);
}

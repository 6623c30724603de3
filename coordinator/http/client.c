/* Sends HTTP requests with libcurl, and calls back exactly once for each (see http/client.h). */
#include "http/client.h"

#include <assert.h>
#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

#include "base/allocate.h"
#include "base/buffer.h"
#include "base/text.h"
#include "http/multi.h"
#include "tls.h"

/* A call that libcurl has not ended this long after its timeout counts as lost. */
#define LOST_AFTER_MS 250
#define HEADER_VALUE_SIZE HTTP_CLIENT_ETAG_SIZE

struct http_client {
    uv_loop_t *loop;
    const struct clock *clock;
    struct http_multi multi;
    uv_timer_t defer_timer; /* ends calls that never started, and the close */
    uv_timer_t lost_timer;  /* ends calls that libcurl has lost */
    unsigned open_parts;    /* the multi handle and the two timers */
    LIST_HEAD(, call) calls;
    uint32_t call_count;
    char ca_file[HTTP_CLIENT_CA_FILE_SIZE];
    bool closing;
    void (*on_closed)(void *context);
    void *close_context;
};

struct call {
    struct http_client *http;
    LIST_ENTRY(call) in_client;
    CURL *easy;
    struct curl_slist *headers;
    struct http_tls_kept tls;
    char curl_text[CURL_ERROR_SIZE];
    struct buffer body;
    bool started;    /* in the multi handle */
    uint64_t end_ms; /* by the loop's clock; libcurl should have ended the call before this time */
    bool too_late;
    bool connect_only, connected;
    size_t first_bytes;
    bool has_first_bytes;
    uint64_t deadline_boottime_ms;
    struct http_response response;
    http_response_cb on_response;
    void *context;
};

/* --- one call ------------------------------------------------------------------------------- */

/* Gives the response to the caller, and frees the call. */
static void call_finish(struct call *call) {
    struct http_client *http = call->http;
    LIST_REMOVE(call, in_client);
    if (call->started) {
        curl_multi_remove_handle(http->multi.curl, call->easy);
    }
    http->call_count--;
    call->response.body = call->body.data == NULL ? "" : call->body.data;
    call->response.body_size_bytes = call->body.size_bytes;
    call->on_response(call->context, &call->response);
    curl_easy_cleanup(call->easy);
    for (struct curl_slist *header = call->headers; header != NULL; header = header->next) {
        explicit_bzero(header->data, strlen(header->data)); /* a header may hold a session token */
    }
    curl_slist_free_all(call->headers);
    http_tls_finish(&call->tls);
    buffer_forget(&call->body); /* the body may hold credentials */
    free(call);
}

static size_t on_body(char *bytes, size_t unit_size, size_t unit_count, void *context) {
    struct call *call = context;
    size_t size_bytes = unit_size * unit_count;
    size_t room_bytes = call->first_bytes - call->body.size_bytes;
    bool is_cut = call->first_bytes != 0 && size_bytes > room_bytes;
    if (!buffer_append(&call->body, bytes, is_cut ? room_bytes : size_bytes)) {
        return size_bytes == 0 ? 1 : 0;
    }
    call->has_first_bytes = is_cut;
    return is_cut ? 0 : size_bytes; /* returning 0 ends the transfer */
}

/* If `line` is the header `name`, copies its value and returns true. */
static bool read_header(const char *line, size_t size_bytes, const char *name,
                        char value[HEADER_VALUE_SIZE]) {
    size_t length = strlen(name);
    if (size_bytes <= length || size_bytes - length >= HEADER_VALUE_SIZE ||
        strncasecmp(line, name, length) != 0) {
        return false;
    }
    const char *from = line + length, *end = line + size_bytes;
    while (from < end && (*from == ' ' || *from == '\t')) {
        from++;
    }
    while (end > from && (unsigned char)end[-1] <= ' ') {
        end--;
    }
    memcpy(value, from, (size_t)(end - from));
    value[end - from] = '\0';
    return true;
}

static size_t on_header(char *bytes, size_t unit_size, size_t unit_count, void *context) {
    struct call *call = context;
    size_t size_bytes = unit_size * unit_count;
    char value[HEADER_VALUE_SIZE];
    uint64_t seconds = 0;
    if (read_header(bytes, size_bytes, "date:", value)) {
        time_t date = curl_getdate(value, NULL);
        if (date >= 0) {
            call->response.has_date = true;
            call->response.date_wall_ms = (uint64_t)date * 1000;
        }
    } else if (read_header(bytes, size_bytes, "retry-after:", value) &&
               text_to_u64(value, 0, UINT64_MAX, &seconds)) {
        call->response.retry_after_ms = seconds < HTTP_CLIENT_RETRY_AFTER_MAX_MS / 1000
                                            ? (uint32_t)seconds * 1000
                                            : HTTP_CLIENT_RETRY_AFTER_MAX_MS;
    } else if (read_header(bytes, size_bytes, "etag:", value)) {
        (void)TEXT_COPY(call->response.etag, value);
    }
    return size_bytes;
}

/* libcurl calls this when the connection, including TLS, is established and the request is about
 * to be sent. */
static int on_before_request(void *context, char *remote_ip, char *local_ip, int remote_port,
                             int local_port) {
    (void)remote_ip;
    (void)local_ip;
    (void)remote_port;
    (void)local_port;
    struct call *call = context;
    call->connected = true;
    if (call->connect_only) {
        return CURL_PREREQFUNC_ABORT;
    }
    if (call->deadline_boottime_ms != 0 &&
        clock_boottime_ms(call->http->clock) >= call->deadline_boottime_ms) {
        call->too_late = true;
        return CURL_PREREQFUNC_ABORT;
    }
    call->response.sent = true;
    return CURL_PREREQFUNC_OK;
}

/* For a header line of over 100 KB, libcurl returns CURLE_TOO_LARGE (100). Before version 8.6 it
 * returns CURLE_OUT_OF_MEMORY. */
static bool is_long_header(CURLcode code, bool sent) {
    return (int)code == 100 || (code == CURLE_OUT_OF_MEMORY && sent);
}

static enum error_code translate(CURLcode code) {
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
        return ERROR_TIMEOUT;
    case CURLE_OUT_OF_MEMORY:
        return ERROR_NO_MEMORY;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_ISSUER_ERROR:
        return ERROR_DENIED;
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
        return ERROR_INVALID;
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_BAD_CONTENT_ENCODING:
        return ERROR_PROTOCOL;
    default:
        return ERROR_UNAVAILABLE;
    }
}

static const char *find_redirect(CURL *easy) {
    char *url = NULL;
    return curl_easy_getinfo(easy, CURLINFO_REDIRECT_URL, &url) == CURLE_OK ? url : NULL;
}

/* libcurl's message may go on to quote a certificate or a proxy. So only these beginnings, which
 * name the kind of failure, count as our own words. */
static const char *const curl_beginnings[] = {
    "Failed to connect",
    "Could not resolve",
    "Resolving timed out",
    "Connection timed out",
    "Operation timed out",
    "Empty reply from server",
    "Recv failure",
    "Send failure",
    "SSL: no alternative certificate subject name matches",
    /* Each version of libcurl writes only some of these. */
    "SSL connection timeout",
    "SSL certificate problem",
    "SSL certificate OpenSSL verify result",
};

static struct marked_text describe_failure(const struct call *call, CURLcode result) {
    if (call->curl_text[0] == '\0') {
        return marked_format("%-s", curl_easy_strerror(result));
    }
    for (size_t i = 0; i < ARRAY_LENGTH(curl_beginnings); i++) {
        if (text_starts_with(call->curl_text, curl_beginnings[i])) {
            return marked_from(call->curl_text, strlen(curl_beginnings[i]));
        }
    }
    return marked_format("%s", call->curl_text);
}

static void call_conclude(struct call *call, CURLcode result) {
    struct error *error = &call->response.error;
    if (call->connect_only && call->connected) {
        call->response.status = 0;
    } else if (call->too_late) {
        error_fill(error, ERROR_TIMEOUT, "the deadline passed before the request could leave");
    } else if (call->body.out_of_memory) {
        error_fill(error, ERROR_NO_MEMORY, "no memory for the reply");
    } else if (call->body.failed) {
        error_fill(error, ERROR_LIMIT, "the reply is larger than %zu bytes",
                   HTTP_CLIENT_RESPONSE_MAX);
    } else if (is_long_header(result, call->response.sent)) {
        error_fill(error, ERROR_LIMIT, "a header of the reply is too long");
    } else if (result != CURLE_OK && !call->has_first_bytes) {
        call->response.failure = http_tls_failure(call->easy, result, call->connected);
        struct marked_text words = describe_failure(call, result);
        error_fill(error, translate(result), MARKED, MARKED_ARGS(words));
    } else {
        curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &call->response.status);
        call->response.redirect_url = find_redirect(call->easy);
    }
    if (call->response.status != 429 && call->response.status != 503) {
        /* Ignore Retry-After with other statuses, such as a redirect. */
        call->response.retry_after_ms = 0;
    }
    call_finish(call);
}

static void on_transfer_done(void *transfer, CURLcode result) {
    struct call *call = transfer;
    call->started = false;
    call_conclude(call, result);
}

/* Ends calls that are past their timeout. If libcurl lacks memory, it may forget a socket or a
 * timer, and the call would otherwise never end. */
static void on_lost_timer(uv_timer_t *timer) {
    struct http_client *http = timer->data;
    struct call *call = LIST_FIRST(&http->calls);
    while (call != NULL) {
        bool lost = call->started && uv_now(http->loop) >= call->end_ms;
        if (lost) {
            call_conclude(call, CURLE_OPERATION_TIMEDOUT);
        }
        /* The callback of a lost call may have changed the list, so begin again at its head. */
        call = lost ? LIST_FIRST(&http->calls) : LIST_NEXT(call, in_client);
    }
    if (LIST_EMPTY(&http->calls)) {
        uv_timer_stop(timer);
    }
}

/* --- sending -------------------------------------------------------------------------------- */

static bool set_headers(struct call *call, const struct http_request *request) {
    bool ok = true;
    for (unsigned i = 0; i < HTTP_CLIENT_HEADER_MAX && request->headers[i] != NULL; i++) {
        ok = ok && http_list_append(&call->headers, request->headers[i]);
    }
    return ok && (call->headers == NULL ||
                  curl_easy_setopt(call->easy, CURLOPT_HTTPHEADER, call->headers) == CURLE_OK);
}

static bool set_body(struct call *call, const struct http_request *request) {
    CURL *easy = call->easy;
    bool ok = true;
    if (request->body != NULL) {
        ok = curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                              (curl_off_t)request->body_size_bytes) == CURLE_OK &&
             curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, request->body) == CURLE_OK;
    }
    if (strcmp(request->method, request->body != NULL ? "POST" : "GET") != 0) {
        ok = ok && curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK;
    }
    return ok;
}

static bool set_options(struct call *call, const struct http_request *request) {
    CURL *easy = call->easy;
    bool ok = curl_easy_setopt(easy, CURLOPT_URL, request->url) == CURLE_OK &&
              curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK;
    curl_easy_setopt(easy, CURLOPT_PRIVATE, call);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, call->curl_text);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    /* Without QUICK_EXIT, ending a call during its name lookup waits for the resolver's thread.
     * If the name servers are dead, that blocks the loop until the lookup times out. */
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L); /* ignore a proxy's Date */
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, request->effect ? 1L : 0L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, request->effect ? 1L : 0L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)request->connect_timeout_ms);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, call);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, call);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_before_request);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, call);
    ok = ok && curl_easy_setopt(easy, CURLOPT_USERAGENT, "noctua/" NOCTUA_VERSION) == CURLE_OK;
    if (call->http->ca_file[0] != '\0') {
        ok = ok && curl_easy_setopt(easy, CURLOPT_CAINFO, call->http->ca_file) == CURLE_OK &&
             curl_easy_setopt(easy, CURLOPT_CAPATH, NULL) == CURLE_OK; /* not the system's CAs */
    }
    if (request->direct) {
        ok = ok && curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK;
    }
    if (request->connect_to != NULL) {
        ok = ok && http_tls_connect_to(easy, request->connect_to, &call->tls);
    }
    return ok && set_body(call, request) && set_headers(call, request);
}

static void on_defer(uv_timer_t *timer);

static void call_start(struct call *call, const struct http_request *request) {
    struct http_client *http = call->http;
    struct error *error = &call->response.error;
    if (http->closing) {
        error_fill(error, ERROR_CANCELLED, "cancelled");
        return;
    }
    if (http->call_count > HTTP_CLIENT_CALL_MAX) {
        error_fill(error, ERROR_UNAVAILABLE, "more than %d requests at once", HTTP_CLIENT_CALL_MAX);
        return;
    }
    call->easy = curl_easy_init();
    if (call->easy == NULL || !set_options(call, request)) {
        error_fill(error, ERROR_INTERNAL, "the request can't be set up");
        return;
    }
    if (request->tls != NULL &&
        http_tls_apply(call->easy, request, &call->headers, &call->tls, error) != ERROR_OK) {
        return;
    }
    if (curl_multi_add_handle(http->multi.curl, call->easy) != CURLM_OK) {
        error_fill(error, ERROR_INTERNAL, "the request can't be started");
        return;
    }
    call->started = true;
    call->end_ms = uv_now(http->loop) + request->timeout_ms + LOST_AFTER_MS;
    if (!uv_is_active((uv_handle_t *)&http->lost_timer)) {
        uv_timer_start(&http->lost_timer, on_lost_timer, LOST_AFTER_MS, LOST_AFTER_MS);
    }
}

static struct call *add_call(struct http_client *http, http_response_cb on_response,
                             void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    call->http = http;
    call->on_response = on_response;
    call->context = context;
    buffer_init(&call->body, HTTP_CLIENT_RESPONSE_MAX);
    LIST_INSERT_HEAD(&http->calls, call, in_client);
    http->call_count++;
    return call;
}

/* If the call could not be started, schedules its callback for the next iteration of the loop.
 * If the client is closing, end_all ends the call instead. */
static void end_if_unstarted(struct call *call) {
    if (!call->started && !call->http->closing) {
        uv_timer_start(&call->http->defer_timer, on_defer, 0, 0);
    }
}

void http_client_send(struct http_client *http, const struct http_request *request,
                      http_response_cb on_response, void *context) {
    struct call *call = add_call(http, on_response, context);
    call->deadline_boottime_ms = request->deadline_boottime_ms;
    call->connect_only = request->connect_only;
    call->first_bytes = request->first_bytes;
    call_start(call, request);
    end_if_unstarted(call);
}

void http_client_fail(struct http_client *http, const struct error *error,
                      http_response_cb on_response, void *context) {
    struct call *call = add_call(http, on_response, context);
    call->response.error = *error;
    end_if_unstarted(call);
}

/* --- life ----------------------------------------------------------------------------------- */

static void on_part_closed(void *context) {
    struct http_client *http = context;
    if (--http->open_parts > 0) {
        return;
    }
    void (*on_closed)(void *) = http->on_closed;
    void *close_context = http->close_context;
    free(http);
    if (on_closed != NULL) {
        on_closed(close_context);
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    on_part_closed(handle->data);
}

static void end_all(struct http_client *http) {
    /* A callback may send another request. This loop ends that request too. */
    while (!LIST_EMPTY(&http->calls)) {
        struct call *call = LIST_FIRST(&http->calls);
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): call_finish unlinks the call that it frees */
        error_fill(&call->response.error, ERROR_CANCELLED, "cancelled");
        call_finish(call);
    }
    http_multi_close(&http->multi, on_part_closed, http);
    uv_close((uv_handle_t *)&http->defer_timer, on_timer_closed);
    uv_close((uv_handle_t *)&http->lost_timer, on_timer_closed);
}

/* Returns a call that could not be started, or NULL if there is none. */
static struct call *find_unstarted(struct http_client *http) {
    struct call *call = LIST_FIRST(&http->calls);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): call_finish unlinks the call that it frees */
    while (call != NULL && call->started) {
        call = LIST_NEXT(call, in_client);
    }
    return call;
}

static void on_defer(uv_timer_t *timer) {
    struct http_client *http = timer->data;
    struct call *call;
    while (!http->closing && (call = find_unstarted(http)) != NULL) {
        call_finish(call);
    }
    if (http->closing) {
        end_all(http);
    }
}

struct http_client *http_client_create(uv_loop_t *loop, const struct clock *clock,
                                       const char *ca_file) {
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        abort(); /* no memory: see base/allocate.h */
    }
    struct http_client *http = allocate_zeroed(sizeof *http);
    http->loop = loop;
    http->clock = clock;
    bool fits = ca_file == NULL || TEXT_COPY(http->ca_file, ca_file);
    assert(fits);
    http_multi_init(&http->multi, loop, on_transfer_done);
    uv_timer_init(loop, &http->defer_timer);
    uv_timer_init(loop, &http->lost_timer);
    http->defer_timer.data = http;
    http->lost_timer.data = http;
    http->open_parts = 3;
    return http;
}

void http_client_close(struct http_client *http, void (*on_closed)(void *context), void *context) {
    assert(!http->closing);
    http->closing = true;
    http->on_closed = on_closed;
    http->close_context = context;
    http_multi_stop(&http->multi);
    uv_timer_stop(&http->lost_timer);
    uv_timer_start(&http->defer_timer, on_defer, 0, 0);
}

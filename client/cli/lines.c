/* Parses the endpoints, resolves their names, and keeps a TLS stream to each address (lines.h). */
#include "lines.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "net/resolver.h"
#include "net/stream.h"

#define BLANK " \t\r\n"
#define OUTPUT_MAX_BYTES (4 * 1024 * 1024)

/* --- one stream --- */

Noctua__Reply *line_take_reply(struct line *line) {
    if (line->queue_count == 0) {
        return NULL;
    }
    Noctua__Reply *reply = line->queue[0];
    line->queue_count--;
    memmove(line->queue, line->queue + 1, line->queue_count * sizeof line->queue[0]);
    return reply;
}

static void end_stream(struct line *line) {
    if (line->stream != NULL) {
        line->phase = LINE_CLOSING;
        tls_stream_close(line->stream);
    }
}

void line_close(struct line *line) {
    end_stream(line);
    while (line->queue_count > 0) {
        noctua__reply__free_unpacked(line->queue[--line->queue_count], NULL);
    }
}

static void fail(struct line *line, enum error_code code, const char *why) {
    error_fill(&line->failure, code == ERROR_DENIED ? code : ERROR_UNAVAILABLE, "%.200s", why);
    line->phase = LINE_CLOSED;
    end_stream(line);
    uv_stop(line->lines->loop);
}

static void on_ready(struct tls_stream *stream, const struct tls_peer *peer, void *context) {
    struct line *line = context;
    (void)stream;
    if (peer->kind != TLS_KIND_NODE) {
        fail(line, ERROR_UNAVAILABLE, "its certificate isn't a node's");
        return;
    }
    line->phase = LINE_OPEN;
    (void)TEXT_COPY(line->node, peer->name);
    uv_stop(line->lines->loop);
}

static bool on_frame(enum frame_type type, const uint8_t *payload, size_t size_bytes,
                     void *context) {
    struct line *line = context;
    if (type == FRAME_REFUSED) { /* only the port for nodes sends this frame */
        fail(line, ERROR_UNAVAILABLE,
             "this is the port for other nodes; write that of listen.api, 7601 by "
             "default");
        return false;
    }
    bool is_welcome = type == FRAME_RESPONSE && line->queue_count < LINE_QUEUE_MAX;
    Noctua__Reply *reply = is_welcome ? noctua__reply__unpack(NULL, size_bytes, payload) : NULL;
    if (reply != NULL) {
        line->queue[line->queue_count++] = reply;
        uv_stop(line->lines->loop);
    }
    return reply != NULL;
}

static void on_data(struct tls_stream *stream, const void *bytes, size_t size_bytes,
                    void *context) {
    struct line *line = context;
    struct error error;
    (void)stream;
    if (frame_parser_feed(&line->parser, bytes, size_bytes, on_frame, line, &error) != ERROR_OK) {
        fail(line, ERROR_UNAVAILABLE, "its answer can't be read");
    }
}

static void on_closed(struct tls_stream *stream, const struct error *error, void *context) {
    struct line *line = context;
    (void)stream;
    line->stream = NULL;
    frame_parser_finish(&line->parser);
    if (line->phase != LINE_CLOSING) {
        fail(line, error->code, error->message);
    }
    line->phase = LINE_CLOSED;
    uv_stop(line->lines->loop);
}

static void connect_line(struct line *line) {
    static const struct tls_stream_callbacks callbacks = {on_ready, on_data, on_closed};
    struct lines *lines = line->lines;
    struct error error;
    frame_parser_init(&line->parser, FRAME_SET(FRAME_RESPONSE) | FRAME_SET(FRAME_REFUSED));
    if (tls_stream_connect(lines->loop, lines->identity, (const struct sockaddr *)&line->address,
                           OUTPUT_MAX_BYTES, &callbacks, line, &line->stream, &error) != ERROR_OK) {
        fail(line, error.code, error.message);
    }
}

enum error_code line_send(struct line *line, const Noctua__Request *request, struct error *error) {
    size_t size = noctua__request__get_packed_size(request);
    uint8_t header[FRAME_HEADER_BYTES];
    if (size > frame_max_bytes(FRAME_REQUEST)) {
        return error_set(error, ERROR_LIMIT, "the request is too large");
    }
    uint8_t *bytes = malloc(size == 0 ? 1 : size);
    if (bytes == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    (void)noctua__request__pack(request, bytes);
    frame_encode_header(FRAME_REQUEST, size, header);
    uv_buf_t buffers[] = {uv_buf_init((char *)header, sizeof header),
                          uv_buf_init((char *)bytes, (unsigned)size)};
    if (tls_stream_write(line->stream, buffers, 2, NULL, NULL) != ERROR_OK) {
        fail(line, ERROR_UNAVAILABLE, "the request can't be sent");
    }
    free(bytes);
    return ERROR_OK;
}

/* --- names --- */

static struct line *add_line(struct lines *lines, struct endpoint *endpoint) {
    struct line *line = &lines->at[lines->count++];
    line->lines = lines;
    line->endpoint = endpoint;
    return line;
}

/* Each address of a name gets its own line. The addresses may belong to several nodes, or to one
 * node that listens on only one of them. */
static void on_resolved(const struct resolver_answer *answer, void *context) {
    struct line *line = context;
    if (answer->error.code != ERROR_OK) {
        fail(line, ERROR_UNAVAILABLE, answer->error.message);
        return;
    }
    for (size_t i = 0; i < answer->count && (i == 0 || line->lines->count < LINE_COUNT_MAX); i++) {
        struct line *to = i == 0 ? line : add_line(line->lines, line->endpoint);
        to->address = answer->addresses[i];
        to->has_address = true;
    }
    connect_line(line);
}

void line_open(struct line *line) {
    struct lines *lines = line->lines;
    struct error error = {0};
    line_close(line);
    line->phase = LINE_OPENING;
    if (line->has_address) {
        connect_line(line);
        return;
    }
    if (lines->resolver == NULL) {
        /* A thread for each endpoint: a name that hangs delays no other endpoint. */
        struct resolver_options options = {.thread_count = CONNECTION_ENDPOINT_MAX};
        lines->resolver = resolver_create(lines->loop, &clock_system, &options);
    }
    if (resolver_lookup_start(lines->resolver, &line->lookup, line->endpoint->host,
                              line->endpoint->port, on_resolved, line, &error) != ERROR_OK) {
        fail(line, error.code, error.message);
    }
}

static void on_resolver_closed(void *context) {
    struct lines *lines = context;
    lines->resolver = NULL;
}

void lines_close(struct lines *lines) {
    for (uint32_t i = 0; i < lines->count; i++) {
        resolver_lookup_cancel(&lines->at[i].lookup);
        line_close(&lines->at[i]);
    }
    if (lines->resolver != NULL) {
        resolver_destroy(lines->resolver, on_resolver_closed, lines);
    }
}

/* --- what a person gave as endpoints --- */

/* "host:port" or "[address]:port". */
static bool parse_endpoint(const char *text, size_t length, struct endpoint *ret) {
    const char *colon = memrchr(text, ':', length);
    size_t host = colon == NULL ? 0 : (size_t)(colon - text);
    size_t digits = colon == NULL ? 0 : length - host - 1;
    char port[8] = "";
    uint64_t number = 0;
    bool bracketed = host > 2 && text[0] == '[' && text[host - 1] == ']';
    if (bracketed) {
        text++;
        host -= 2;
    }
    if (host == 0 || host >= sizeof ret->host || digits == 0 || digits >= sizeof port ||
        (!bracketed && memchr(text, ':', host) != NULL)) {
        return false;
    }
    memcpy(port, colon + 1, digits);
    if (!text_to_u64(port, 1, UINT16_MAX, &number)) {
        return false;
    }
    memcpy(ret->host, text, host);
    ret->host[host] = '\0';
    ret->port = (uint16_t)number;
    return true;
}

/* White space around endpoints is ignored. */
enum error_code lines_parse(struct lines *lines, const char *text, struct error *error) {
    text += strspn(text, BLANK);
    while (*text != '\0') {
        size_t length = strcspn(text, ",");
        size_t bare = length;
        while (bare > 0 && strchr(BLANK, text[bare - 1]) != NULL) {
            bare--;
        }
        if (lines->endpoint_count == CONNECTION_ENDPOINT_MAX ||
            !parse_endpoint(text, bare, &lines->endpoints[lines->endpoint_count])) {
            return error_set(error, ERROR_INVALID,
                             "endpoints are host:port,host:port (at most %d), not '%.*s'",
                             CONNECTION_ENDPOINT_MAX, (int)bare, text);
        }
        struct endpoint *endpoint = &lines->endpoints[lines->endpoint_count++];
        struct line *line = add_line(lines, endpoint);
        line->has_address = resolver_parse_numeric(endpoint->host, endpoint->port, &line->address);
        text += length + (text[length] == ',');
        text += strspn(text, BLANK);
    }
    return lines->count > 0
               ? ERROR_OK
               : error_set(error, ERROR_INVALID, "no endpoints: --endpoints or NOCTUA_ENDPOINTS");
}

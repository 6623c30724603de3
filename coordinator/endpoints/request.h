/* Parses one HTTP/1.x request as its bytes arrive, with the library http-parser. The functions see
 * only bytes and no socket, so they can be fuzzed on their own. */
#ifndef ENDPOINTS_REQUEST_H
#define ENDPOINTS_REQUEST_H

#include <http_parser.h>
#include <stddef.h>
#include <stdint.h>

#define HTTP_TARGET_MAX 1024

struct http_request {
    /* What was asked; valid when `complete`. */
    bool complete;
    enum http_method verb;
    char target[HTTP_TARGET_MAX]; /* as received: path and query */
    char path[HTTP_TARGET_MAX];
    char query[HTTP_TARGET_MAX];
    bool keep_alive;
    uint64_t last_event_id; /* 0: none */
    /* If the request is refused, the HTTP status to answer with before the connection is closed.
     * Otherwise 0. */
    unsigned refusal;

    bool started; /* a first byte came */
    char first_byte;
    http_parser parser;
    size_t target_size, body_size;
    bool in_last_event_id;
    char field[32]; /* the part of the header's name read so far, if it fits */
    size_t field_size;
    char value[24];
    size_t value_size;
};

/* Sets http-parser's limit on the size of headers. Call this before any thread parses. */
void http_request_configure(void);
void http_request_init(struct http_request *request);

/* Parses the bytes, and returns how many were used. Parsing stops when the request is refused, or
 * after the request's last byte. The remaining bytes then belong to the next request. */
size_t http_request_feed(struct http_request *request, const char *bytes, size_t size_bytes);

#endif

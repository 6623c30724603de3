/* A line is noctuactl's TLS connection to one address of one endpoint. Nothing here blocks. Each
 * event on a line stops the libuv loop, so that connection.c can look at the lines again. */
#ifndef CLIENT_LINES_H
#define CLIENT_LINES_H

#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "connection.h"
#include "net/frame.h"
#include "net/resolver.h"

#define LINE_COUNT_MAX 64 /* further addresses of a name aren't tried */
#define LINE_QUEUE_MAX 1024

struct endpoint {
    char host[RESOLVER_NAME_SIZE];
    uint16_t port;
    struct error error; /* why it gave no answer to the call under way */
};

enum line_phase { LINE_CLOSED, LINE_OPENING, LINE_OPEN, LINE_CLOSING };

struct line {
    struct lines *lines;
    struct endpoint *endpoint;
    struct resolver_lookup lookup;
    struct sockaddr_storage address;
    bool has_address;
    enum line_phase phase;
    struct tls_stream *stream;
    struct frame_parser parser;
    char node[64];                        /* the name in the node's certificate, or "" */
    struct error failure;                 /* why the line failed; connection.c resets this */
    Noctua__Reply *queue[LINE_QUEUE_MAX]; /* received, and not taken yet */
    uint32_t queue_count;

    /* connection.c keeps these members. Times are CLOCK_BOOTTIME. */
    bool is_asked;     /* a request waits for its reply */
    uint64_t asked_ms; /* of the last request */
    uint64_t retry_ms; /* the line isn't used again before this time */
    uint64_t tried_ms; /* the first attempt since the last reply, or 0 */
    uint32_t misses;   /* failures during the current request */
};

struct lines {
    uv_loop_t *loop;
    struct tls_identity *identity;
    struct resolver *resolver; /* NULL: no name was looked up */
    struct endpoint endpoints[CONNECTION_ENDPOINT_MAX];
    uint32_t endpoint_count;
    struct line at[LINE_COUNT_MAX];
    uint32_t count; /* grows when a name has several addresses */
};

/* Fills zeroed lines from "host:port,[address]:port". ERROR_INVALID. */
enum error_code lines_parse(struct lines *lines, const char *text, struct error *error);
/* Closes all lines. Their memory may be freed once the loop has nothing left to do. */
void lines_close(struct lines *lines);

/* Begins to resolve and connect a closed line. Later the line is open, or its `failure` is set. */
void line_open(struct line *line);
/* Closes the line if it is connected, and drops the replies that it has received. */
void line_close(struct line *line);
/* Sends a request on an open line. Returns ERROR_LIMIT or ERROR_NO_MEMORY if no line could send
 * this request. A failure of this line only sets its `failure`. */
enum error_code line_send(struct line *line, const Noctua__Request *request, struct error *error);
/* Returns the oldest reply, which the caller frees, or NULL if there is none. */
Noctua__Reply *line_take_reply(struct line *line);

#endif

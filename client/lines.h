/* noctuactl's lines to the nodes: one for each address of each endpoint. Nothing here waits. Each
 * event stops the loop, so that its owner looks at the lines again. */
#ifndef CLIENT_LINES_H
#define CLIENT_LINES_H

#include <stdbool.h>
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
    char node[64];                        /* by its certificate; "": not known */
    struct error failure;                 /* why it ended by itself; the owner resets it */
    Noctua__Reply *queue[LINE_QUEUE_MAX]; /* came in, not taken yet */
    uint32_t queue_count;

    /* The owner's. Times are CLOCK_BOOTTIME. */
    bool is_asked;     /* a request waits for its reply */
    uint64_t asked_ms; /* of the last request */
    uint64_t retry_ms; /* nothing is tried before */
    uint64_t tried_ms; /* of the first try since its last reply; 0: there was none */
    uint32_t misses;   /* in the call under way */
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
/* Closes all. Their memory may go when the loop has run out. */
void lines_close(struct lines *lines);

/* Of a closed line: looks the name up, connects. It becomes open, or gets a failure. */
void line_open(struct line *line);
/* Drops what has come in, too. A line that isn't connected stays as it is. */
void line_close(struct line *line);
/* Of an open line. ERROR_LIMIT, ERROR_NO_MEMORY: no line can send it. Else see `failure`. */
enum error_code line_send(struct line *line, const Noctua__Request *request, struct error *error);
/* The oldest reply, which the caller frees; NULL: there is none. */
Noctua__Reply *line_take_reply(struct line *line);

#endif

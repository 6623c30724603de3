/* The client API: length-framed protobuf Request and Reply (proto/noctua.proto) over mutual TLS on
 * a port of its own. Who asks, and what they may, comes from their certificate alone: viewer
 * queries, operator acts on services of its owner, admin also changes the spec, releases and
 * adopts. The role goes into the command and apply checks it again.
 *
 * Only the leader takes commands; another node passes them on to it, and where it can't, answers
 * NOT_LEADER with the leader's name. Queries are answered by the leader as well, linearizable (a
 * barrier each). A node that can't reach it answers from its own state when `allow_stale` is set,
 * marked with `stale` and its age. A repeated command
 * (client id and sequence) gets the answer that it got first. Runs on the main loop. */
#ifndef OPERATORS_SERVER_H
#define OPERATORS_SERVER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "explain/facts.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/error.h"
#include "core/command.h"

#define OPERATOR_REQUEST_MAX_BYTES (512 * 1024)
#define OPERATOR_REPLY_MAX_BYTES (4 * 1024 * 1024)
#define OPERATOR_PAGE_MAX_BYTES (1024 * 1024) /* of a document of the web page, between nodes */
#define OPERATOR_CLIENT_MAX 64 /* connections; over it the one that has been idle longest goes */
#define OPERATOR_OUTPUT_MAX_BYTES (8 * 1024 * 1024) /* unread by a client; over it: closed */
#define OPERATOR_IDLE_MS 300000                     /* without request or watch: closed */
#define OPERATOR_REQUEST_MS                                                                        \
    30000 /* a command or barrier without outcome: exit 4, may yet happen                          \
           */
#define OPERATOR_WATCH_HEARTBEAT_MS 5000 /* a watch without events says [] so often */
#define OPERATOR_OVERRIDE_FOR_MAX_MS UINT64_C(31622400000) /* 366 days */
#define OPERATOR_WATCH_BATCH_MAX 256                       /* events a reply */

struct operator_server;
struct tls_identity;

typedef void (*operator_proposed_cb)(void *context, enum error_code error, enum core_error result,
                                     uint64_t index);
typedef void (*operator_barrier_cb)(void *context, enum error_code error);

typedef void (*operator_tried_cb)(void *context, const struct receiver_answer *answers,
                                  uint32_t count);

/* What a latch needs next. */
struct latch_answer {
    enum { LATCH_BY_ADMIN, LATCH_OBJECT, LATCH_LATER, LATCH_ARMS, LATCH_DONE } next;
    const char *words;  /* what is missing; "" */
    const char *script; /* of BY_ADMIN; else NULL */
};
/* error: what couldn't be read; the answer is NULL then. */
typedef void (*operator_latch_cb)(void *context, const struct error *error,
                                  const struct latch_answer *answer);

/* The rest of the node. Every callback of propose and barrier comes exactly once, and not before
 * the call has returned. */
struct operator_calls {
    void *context;
    void (*facts)(void *context, struct facts *ret);
    /* For answers that no leader gives: facts.is_from_disk may hold. NULL: as `facts`. */
    void (*shown_facts)(void *context, struct facts *ret);
    /* `command` stays valid until `callback`. ERROR_NOT_LEADER: not proposed. ERROR_UNKNOWN: it may
     * yet be applied. ERROR_OK: applied with `result` at `index`. */
    void (*propose)(void *context, const struct command *command, operator_proposed_cb callback,
                    void *callback_context);
    /* ERROR_OK: everything committed before the call is applied, and this node led throughout. */
    void (*barrier)(void *context, operator_barrier_cb callback, void *callback_context);
    /* Hands leadership to the node. ERROR_OK: it leads; else this node may go on. False, and no
     * callback: one is under way. */
    bool (*transfer)(void *context, uint64_t node_id, operator_barrier_cb callback,
                     void *callback_context);
    /* Adds the node to the group, or removes it. ERROR_OK: committed; ERROR_EXISTS,
     * ERROR_NOT_FOUND, ERROR_NOT_LEADER, ERROR_UNKNOWN. False as above. */
    bool (*change)(void *context, const char *node, bool add, operator_barrier_cb callback,
                   void *callback_context);
    /* Sends bytes to another node, whose operator_server_on_passed gets them. ERROR_UNAVAILABLE: no
     * link to it; ERROR_UNSUPPORTED: its version can't take them. May be NULL. */
    enum error_code (*pass)(void *context, uint64_t node_id, bool answer, const void *bytes,
                            size_t size_bytes);
    /* The answer to operator_server_ask_for_page, which was called at `asked_ms`. May be NULL. */
    void (*hear_page)(void *context, const char *service, uint64_t asked_ms, const char *document);
    /* Sends a test message to each receiver of the spec. False, and no callback: it has none. May
     * be NULL. */
    bool (*try_messages)(void *context, const char *service, operator_tried_cb callback,
                         void *callback_context);
    /* Reads all that belongs to a service's latch. May be NULL. */
    void (*look_at_latch)(void *context, uint32_t service, operator_latch_cb callback,
                          void *callback_context);
    /* What this node has of the output of a step's program, as program_read_output. May be NULL. */
    enum error_code (*read_output)(void *context, const struct run *run, uint32_t step,
                                   uint32_t retries, struct buffer *out, bool *ret_is_tail,
                                   struct error *error);
};

struct operator_server_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct tls_identity *identity; /* takes a reference */
    const char *cluster;
    const char *host; /* IP literal */
    uint16_t port;    /* 0: any free one */
    struct operator_calls calls;
};

enum error_code operator_server_create(const struct operator_server_options *options,
                                       struct operator_server **ret_server, struct error *error);
uint16_t operator_server_port(const struct operator_server *server);
/* New connections are proved against this one; those that stand, and whose certificate it doesn't
 * believe any more (revoked, another CA), are closed. Takes a reference. */
void operator_server_set_identity(struct operator_server *server, struct tls_identity *identity);
/* Requests that have no answer yet. */
uint32_t operator_server_request_count(const struct operator_server *server);

/* After each apply: watches are given the new events. Not after operator_server_close. */
void operator_server_on_applied(struct operator_server *server);

/* Asks the leader for the web page's document of a service ("": of the group). The answer comes by
 * `hear_page`, or never. */
void operator_server_ask_for_page(struct operator_server *server, uint64_t leader_id,
                                  const char *service);

/* What another node sent by `pass`. */
void operator_server_on_passed(struct operator_server *server, uint64_t from, bool answer,
                               const uint8_t *bytes, size_t size_bytes);
/* The link to that node broke. */
void operator_server_on_link_lost(struct operator_server *server, uint64_t id);

/* Closes all connections; `closed` (may be NULL) comes once, when everything is freed. Proposals
 * under way must complete (with any error) before it does. */
void operator_server_close(struct operator_server *server, void (*closed)(void *context),
                           void *context);

#endif

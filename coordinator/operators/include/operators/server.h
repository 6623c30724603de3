/* The server that noctuactl talks to. It exchanges length-framed protobuf Requests and Replies
 * (proto/noctua.proto) over mutual TLS, on its own port. It runs on the main loop.
 *
 * The client's certificate alone gives its name and role. A viewer queries. An operator acts on the
 * services of its owners. An admin also changes the spec, and adopts and releases services. The
 * role is part of each command, and state_apply checks it again.
 *
 * Only the leader takes commands. Another node passes them on to the leader, or else answers
 * NOT_LEADER with the leader's name. The leader also answers queries, each after a barrier, so they
 * are linearizable. If the request has `allow_stale`, a node that can't reach the leader answers
 * from its own state, and marks the answer with `stale` and its age. A repeated command, which has
 * the same client ID and sequence number, gets the first one's answer. */
#ifndef OPERATORS_SERVER_H
#define OPERATORS_SERVER_H

#include <stdint.h>
#include <uv.h>

#include "explain/facts.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/error.h"
#include "core/adoption.h"
#include "core/command.h"
#include "core/dns.h"
#include "core/selftest.h"

#define OPERATOR_REQUEST_MAX_BYTES (512 * 1024)
#define OPERATOR_REPLY_MAX_BYTES (4 * 1024 * 1024)
#define OPERATOR_PAGE_MAX_BYTES (1024 * 1024) /* of a document of the web page, between nodes */
#define OPERATOR_CLIENT_MAX 64 /* connections; one more closes the one that was idle longest */
#define OPERATOR_OUTPUT_MAX_BYTES (8 * 1024 * 1024) /* more unread output closes a client */
#define OPERATOR_IDLE_MS 300000 /* a client without request or watch is closed */
/* A request without an outcome gets exit code 4 after this time. It may still take effect. */
#define OPERATOR_REQUEST_MS 30000
#define OPERATOR_WATCH_HEARTBEAT_MS 5000 /* a watch without events gets [] this often */
#define OPERATOR_OVERRIDE_FOR_MAX_MS UINT64_C(31622400000) /* 366 days */
#define OPERATOR_WATCH_BATCH_MAX 256                       /* events in one reply */

struct operator_server;
struct tls_identity;

typedef void (*operator_proposed_cb)(void *context, enum error_code error, enum core_error result,
                                     uint64_t index);
typedef void (*operator_barrier_cb)(void *context, enum error_code error);

typedef void (*operator_tried_cb)(void *context, const struct receiver_answer *answers,
                                  uint32_t count);

/* `error` is NULL if `text` and `is_tail` are valid. */
typedef void (*operator_output_cb)(void *context, const struct error *error, const char *text,
                                   bool is_tail);

/* What the server needs from the rest of the node. `propose` and `barrier` call their callback
 * exactly once, and never before they have returned. */
struct operator_calls {
    void *context;
    void (*facts)(void *context, struct facts *ret);
    /* Like `facts`, for answers that no leader has confirmed. These facts may come from the state
     * on disk (facts.is_from_disk). */
    void (*shown_facts)(void *context, struct facts *ret);
    /* `command` stays valid until `callback`. ERROR_NOT_LEADER: not proposed. ERROR_UNKNOWN: it may
     * yet be applied. ERROR_OK: applied with `result` at `index`. */
    void (*propose)(void *context, const struct command *command, operator_proposed_cb callback,
                    void *callback_context);
    /* ERROR_OK: everything committed before the call is applied, and this node led throughout. */
    void (*barrier)(void *context, operator_barrier_cb callback, void *callback_context);
    /* Hands the leadership to the node. The callback gets ERROR_OK if that node leads; after an
     * error, this node may still lead. Returns false, without a callback, if a transfer is already
     * under way. */
    bool (*transfer)(void *context, uint64_t node_id, operator_barrier_cb callback,
                     void *callback_context);
    /* Adds the node to the group, or removes it. The callback gets ERROR_OK if the change is
     * committed, or else ERROR_EXISTS, ERROR_NOT_FOUND, ERROR_NOT_LEADER or ERROR_UNKNOWN. Returns
     * false, without a callback, if a change is already under way. */
    bool (*change)(void *context, const char *node, bool add, operator_barrier_cb callback,
                   void *callback_context);
    bool (*was_removed)(void *context, const char *node); /* see state_has_removed */
    /* Sends bytes to another node, whose operator_server_on_passed gets them. ERROR_UNAVAILABLE: no
     * link to it. */
    enum error_code (*pass)(void *context, uint64_t node_id, bool answer, const void *bytes,
                            size_t size_bytes);
    /* The answer to operator_server_ask_for_page, which was called at `asked_ms`. */
    void (*hear_page)(void *context, const char *service, uint64_t asked_ms, const char *document);
    /* Sends a test message to each receiver of the spec. Returns false, without a callback, if the
     * spec has no receiver. */
    bool (*try_messages)(void *context, const char *service, operator_tried_cb callback,
                         void *callback_context);
    /* As check_trials_begin (probe/check_trial.h). May be NULL. */
    enum error_code (*try_checks)(void *context, const struct spec *spec,
                                  void (*callback)(void *context, const char *warning),
                                  void *callback_context);
    /* As alarms_test (notify/alarms.h). */
    uint32_t (*test_alarm)(void *context, const char *actor, uint64_t for_ms,
                           struct receiver_answer answers[ALARM_ANSWER_MAX]);
    /* Reads all that belongs to a service's latch. May be NULL. */
    void (*look_at_latch)(void *context, uint32_t service, struct latch_wish wish,
                          latch_surveyed_cb callback, void *callback_context);
    /* Judges the service's DNS names afresh, so that facts.names is up to date. The callback comes
     * within seconds, and never before this call has returned. */
    void (*survey_names)(void *context, uint32_t service, void (*callback)(void *context),
                         void *callback_context);
    /* Returns what the targets of a service that isn't adopted say about its region, or NULL while
     * they are being read. Without `wants_fresh`, an old result will do. */
    const struct whereabouts *(*find_whereabouts)(void *context, uint32_t service,
                                                  bool wants_fresh);
    /* Returns the report of the test with the plan's ID, or NULL if there is none. With `begins`,
     * begins that test instead, or returns NULL if another one runs. */
    const struct selftest_report *(*selftest)(void *context, const struct selftest_plan *plan,
                                              bool begins);
    /* What this node has of the output of a step's program, as program_read_output. */
    void (*read_output)(void *context, const struct run *run, uint32_t step, uint32_t retries,
                        operator_output_cb callback, void *callback_context);
};

struct operator_server_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct tls_identity *identity; /* takes a reference */
    const char *host;              /* IP literal */
    uint16_t port;                 /* 0: any free one */
    struct operator_calls calls;
};

enum error_code operator_server_create(const struct operator_server_options *options,
                                       struct operator_server **ret_server, struct error *error);
uint16_t operator_server_port(const struct operator_server *server);
/* Verifies new connections with this identity, and closes existing connections whose certificate it
 * doesn't trust (revoked, or from another CA). Takes a reference. */
void operator_server_set_identity(struct operator_server *server, struct tls_identity *identity);
/* Requests that have no answer yet. */
uint32_t operator_server_request_count(const struct operator_server *server);

/* Call this after each applied entry, to send the new events to watches. Don't call it after
 * operator_server_close. */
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

/* Closes all connections; `closed` comes once, when everything is freed. Proposals
 * under way must complete (with any error) before it does. */
void operator_server_close(struct operator_server *server, void (*closed)(void *context),
                           void *context);

#endif

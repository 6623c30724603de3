/* What the files of the client API's server share. All on the main loop.
 *
 * A client has one request at a time. The request outlives its client while a proposal or barrier
 * is under way: its callback finds `client` NULL then, and only frees it. */
#ifndef OPERATORS_SERVER_PRIVATE_H
#define OPERATORS_SERVER_PRIVATE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "explain/documents.h"
#include "explain/preview.h"
#include "operators/server.h"
#include "net/frame.h"
#include "net/stream.h"
#include "net/tls.h"
#include "noctua.pb-c.h"
#include "outcome.h"

#define ANSWER_MESSAGE_SIZE 768
#define ANSWER_AGE_SIZE 192

struct operator_server {
    uv_loop_t *loop;
    struct clock clock;
    char cluster[NAME_SIZE];
    struct operator_calls calls;
    struct tls_listener *listener;
    uv_timer_t sweep;
    struct operator_client *clients;
    uint32_t client_count;
    uint32_t connection_count;       /* clients with a stream */
    struct operator_request *passed; /* on to the leader, without an answer */
    uint64_t passed_count;           /* ever */
    uint32_t request_count;          /* waiting for a callback */
    uint64_t refused_logged_ms;
    bool closing, listener_closed, sweep_closed;
    void (*closed)(void *context);
    void *closed_context;
};

struct operator_watch {
    bool open;
    uint64_t next_number;     /* event to look at next */
    char service[NAME_SIZE];  /* "": all */
    uint64_t epoch, sequence; /* sequence: of its Request */
    uint64_t said_ms;         /* when it was last given something */
    /* What it was told last of each service's step that takes its time, by place. */
    char progress[SERVICE_MAX][REASON_SIZE];
};

struct operator_client {
    struct operator_client *previous, *next;
    struct operator_server *server;
    struct tls_stream *stream; /* NULL: of one request that another node passed on */
    uint64_t passed_from, passed_number;
    struct frame_parser parser;
    char actor[ACTOR_SIZE];
    char owners[TLS_OWNERS_SIZE]; /* of an operator; "": every service's */
    enum role role;               /* ROLE_NODE: a node's certificate, which may not act */
    uint64_t active_ms;
    struct operator_request *request; /* being answered */
    struct operator_watch watch;
    bool closing;
};

struct operator_request {
    struct operator_server *server;
    struct operator_client *client; /* NULL: gone, or told that it waited too long */
    Noctua__Request *message;
    struct command *command; /* proposed; NULL: only asks */
    struct spec *spec;       /* the command's, not parsed for a dry run */
    struct move_preview *preview;
    char node_name[NAME_SIZE]; /* transfer_leader: who is to lead; member: who is meant */
    uint64_t begun_ms;
    bool waiting; /* for a callback of propose or barrier, or for the leader's answer;
                     else it ends where it began */
    struct operator_request *next_passed;
    uint64_t passed_to, passed_number; /* the leader it was passed on to; 0: it wasn't */
    enum error_code pass_error;        /* why it couldn't be */
    /* Of an answer from this node's own state: how old that is, in words (else ""). */
    char age[ANSWER_AGE_SIZE];
    bool lacks_quorum;
};

/* One Reply. */
struct answer {
    uint32_t exit_code;
    const char *error_code; /* "": none */
    char message[ANSWER_MESSAGE_SIZE];
    struct refusal_parts parts;
    json_t *document; /* taken over */
    uint64_t index;
    bool more, stale;
};

/* server.c */
void operator_client_add(struct operator_server *server, struct operator_client *client);
/* Closes the connection; its memory goes when the stream has ended. */
void operator_client_close(struct operator_client *client);
/* The server may now be free of everything: ends a close that waits. */
void operator_server_settle(struct operator_server *server);

/* session.c */
void session_take(struct operator_client *client, const void *bytes, size_t size_bytes);
/* Sends a Reply with this sequence, and drops the answer's document. */
void session_send(struct operator_client *client, uint64_t sequence, struct answer *answer);
/* A Reply that is encoded already. */
void session_send_bytes(struct operator_client *client, const uint8_t *bytes, size_t size_bytes);
/* Begins a request; false: it is none, or there is no memory. */
bool session_begin(struct operator_client *client, const uint8_t *payload, size_t size_bytes);
/* Ends a request with its one answer. */
void request_answer(struct operator_request *request, struct answer *answer);
void request_fail(struct operator_request *request, enum exit_code exit_code,
                  const char *error_code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void request_fail_not_leader(struct operator_request *request);
/* First in a callback that a request waits for. False: nobody waits any more, and it is freed. */
bool request_resume(struct operator_request *request);
/* Frees a request that was answered or abandoned, unless it waits for a callback. */
void request_end(struct operator_request *request);
/* Detaches the request from a client that waits no longer. */
void request_abandon(struct operator_request *request);

/* pass.c: nodes that don't lead, and the leader. */
/* Passes the request on to the leader; false: it can't be, see request->pass_error. */
bool pass_on(struct operator_request *request, const struct facts *facts);
/* The same to any other node. */
bool pass_to(struct operator_request *request, uint64_t node_id);
/* The answer to a client without a stream. Empty: there is none. */
void pass_send_reply(struct operator_client *client, const uint8_t *bytes, size_t size_bytes);
/* Gives up what nobody waits for, and what hangs at a leader that was one. */
void pass_sweep(struct operator_server *server);
void pass_end(struct operator_server *server);
/* Only the leader answers a request for the documents of the web page. */
void pass_answer_page(struct operator_server *server, uint64_t from,
                      const Noctua__PassedPage *asked);

/* query.c: questions, and dry runs. */
bool request_only_asks(const Noctua__Request *message);
void query_begin(struct operator_request *request);
/* The place of a service by name ("": the only one), or NONE_INDEX after a failure was answered. */
uint32_t request_find_service(struct operator_request *request, const struct facts *facts,
                              const char *name);

/* The place of a region of the spec, or NONE_INDEX after a failure was answered. */
uint32_t request_find_region(struct operator_request *request, const struct facts *facts,
                             const char *name);
/* Answers that there is no such thing, and which may have been meant. */
void request_fail_unknown(struct operator_request *request, const char *error_code,
                          const char *kind, const char *wrong, const char *const *known,
                          uint32_t count);

/* command.c */
/* Takes a text of the request into a fixed array; false: refused, answered. */
bool request_take_text(struct operator_request *request, const char *what, const char *text,
                       char *to, size_t to_size);
void operator_command_begin(struct operator_request *request);
/* Makes request->command, of this person; false: refused, answered. */
bool operator_command_make(struct operator_request *request, enum command_kind kind,
                           const char *reason);
void operator_command_propose(struct operator_request *request);
/* The dry run of a move. */
void operator_command_preview_move(struct operator_request *request, const struct facts *facts,
                                   bool stale);
/* rights.c */
/* Whether the certificate's role is enough, and whether it covers the service ("": all of them);
 * else `why` says what is missing. */
bool operator_client_has_role(const struct operator_client *client, enum command_kind kind,
                              char why[ANSWER_MESSAGE_SIZE]);
bool operator_client_owns(const struct operator_client *client, const struct facts *facts,
                          const char *service, char why[ANSWER_MESSAGE_SIZE]);
/* operator_client_owns; else refused, answered. */
/* When "from now on" begins: no node that is right is later. */
uint64_t operator_group_time_ms(const struct facts *facts, uint64_t client_ms);
bool request_may_act(struct operator_request *request, const struct facts *facts,
                     const char *service);
/* declared.c: what a person says of the members of a replica set. */
/* The service's set as it is seen now, with the request's word on it; false: refused, answered. */
bool declared_take(struct operator_request *request, const struct facts *facts, uint32_t service,
                   enum execution_kind kind, uint32_t to, struct mongo_view *ret);
/* runs.c: runbooks. */
void operator_run_begin(struct operator_request *request, const struct facts *facts);
void operator_run_choice_begin(struct operator_request *request, const struct facts *facts);
/* On any node; in output.c. */
void operator_output_begin(struct operator_request *request);
/* The dry run of a runbook: its steps. */
void operator_run_preview(struct operator_request *request, const struct facts *facts, bool stale);
/* After the command was applied. */
void operator_run_say_done(const Noctua__Request *message, const struct facts *facts,
                           uint64_t index, struct answer *answer);
/* spec.c */
/* The dry run of a spec. */
void operator_command_check_spec(struct operator_request *request, const struct facts *facts,
                                 bool stale);
/* Parses the request's spec and makes its command; false: answered. */
bool operator_spec_build(struct operator_request *request, const struct facts *facts);
/* transfer.c */
void operator_transfer_begin(struct operator_request *request, const struct facts *facts);
/* notify.c */
void operator_notify_begin(struct operator_request *request, const struct facts *facts);
/* prepare.c */
void operator_prepare_begin(struct operator_request *request, const struct facts *facts);
/* member.c */
/* Answers that the group has no such node. */
void request_fail_node(struct operator_request *request, const struct facts *facts,
                       const char *wrong);
void operator_member_begin(struct operator_request *request, const struct facts *facts);
/* result.c: answers to commands that were applied. */
void result_answer(struct operator_request *request, enum core_error result, uint64_t index,
                   bool repeated);
/* What `plan` has, and how the move stands. */
json_t *result_moved(const struct facts *facts, uint32_t service, uint64_t index, bool repeated);

/* watch.c */
void watch_begin(struct operator_request *request, const struct facts *facts, bool stale);
/* Gives a watch what is new. */
void watch_feed(struct operator_client *client, const struct facts *facts);

#endif

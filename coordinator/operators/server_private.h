/* What the files of the server behind noctuactl share. Everything runs on the main loop.
 *
 * A client has one request at a time. A request outlives its client while it waits for a proposal
 * or a barrier. The callback then finds that `client` is NULL, and only frees the request.
 *
 * A function that checks a request also sends the refusal. So if such a function returns false or
 * NONE_INDEX, the request has been answered, and the caller must only return. */
#ifndef OPERATORS_SERVER_PRIVATE_H
#define OPERATORS_SERVER_PRIVATE_H

#include <jansson.h>
#include <stdint.h>
#include <uv.h>

#include "config/findings.h"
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

/* The file of a backup, which a client fetches in parts. */
struct kept_backup {
    struct buffer file; /* empty if this place is free */
    uint64_t id;        /* chosen by the client */
    uint64_t asked_ms;  /* when a part was last asked for */
    bool is_sent;       /* the last part was sent */
};

struct operator_server {
    struct clock clock;
    struct operator_calls calls;
    struct tls_listener *listener;
    uv_timer_t sweep;
    struct operator_client *clients;
    uint32_t connection_count;       /* clients with a stream */
    struct operator_request *passed; /* requests that wait for the answer of another node */
    uint64_t passed_count;           /* requests ever passed on; gives each its number */
    uint32_t request_count;          /* requests that haven't been freed yet */
    uint64_t refused_logged_ms;
    struct kept_backup backups[2]; /* a further client waits */
    bool closing, listener_closed, sweep_closed;
    void (*closed)(void *context);
    void *closed_context;
};

struct operator_watch {
    bool open;
    uint64_t next_number;     /* of the next event to consider */
    char service[NAME_SIZE];  /* "" means all services */
    uint64_t epoch, sequence; /* `sequence` is copied from the Request into each Reply */
    uint64_t said_ms;         /* when the last Reply was sent */
    /* For each service, a hash of the last cause of a wait that was sent: for each step, and last
     * for the move as a whole. */
    uint32_t told[SERVICE_MAX][STEP_MAX + 1];
};

struct operator_client {
    struct operator_client *next;
    struct operator_server *server;
    /* NULL if this client stands for a single request that another node has passed on. */
    struct tls_stream *stream;
    uint64_t passed_from, passed_number; /* that node's ID, and its number for the request */
    struct frame_parser parser;
    char actor[ACTOR_SIZE];
    char owners[TLS_OWNERS_SIZE]; /* whose services an operator may act on; "" means all */
    enum role role;               /* ROLE_NODE: a node's certificate, which may not act */
    uint64_t active_ms;
    struct operator_request *request; /* the request that has no answer yet, or NULL */
    struct operator_watch watch;
    bool closing;
};

struct operator_request {
    struct operator_server *server;
    struct operator_client *client; /* NULL once the client has its answer, or is gone */
    Noctua__Request *message;
    struct command *command;                  /* what is proposed to the log; NULL for a query */
    struct spec *spec;                        /* parsed from the text of `spec apply` */
    char check_warning[FINDING_MESSAGE_SIZE]; /* what a trial of that spec's checks has found */
    char node_name[NAME_SIZE];                /* the node that `transfer-leader` makes the leader */
    uint64_t begun_ms;
    bool waiting; /* for a callback or for another node; request_end then keeps the request */
    struct operator_request *next_passed;
    uint64_t passed_to, passed_number; /* `passed_to` is a node's ID, or 0 if not passed on */
    enum error_code pass_error;        /* why the request couldn't be passed on */
    bool is_stale; /* answered from this node's own state, which no leader has confirmed */
    char age[ANSWER_AGE_SIZE]; /* how old that state is, as a sentence for the user; or "" */
    bool lacks_quorum;
};

/* The contents of one Reply. */
struct answer {
    uint32_t exit_code;
    const char *error_code; /* NULL or "" if there is no error */
    char message[ANSWER_MESSAGE_SIZE];
    struct refusal_parts parts;
    json_t *document; /* released when the answer is sent */
    uint64_t index;
    bool more, stale;
    ProtobufCBinaryData part; /* of a backup, which has `whole_bytes` */
    uint64_t whole_bytes;
    const struct facts *facts; /* may be NULL; saves the time of gathering the facts again */
};

/* server.c */
void operator_client_add(struct operator_server *server, struct operator_client *client);
/* Closes the connection. The client is freed later, when its stream has ended. */
void operator_client_close(struct operator_client *client);
/* Frees the server if it is closing and has no client, request or handle left. */
void operator_server_settle(struct operator_server *server);

/* session.c */
struct facts server_facts(const struct operator_server *server);
/* Sets the answer's message. */
__attribute__((format(printf, 2, 3))) void answer_say(struct answer *answer, const char *format,
                                                      ...);
/* Sets the exit code, error code and message that belong to an error of the core (outcome.h).
 * `service` may be NULL. */
void answer_outcome(struct answer *answer, enum core_error error, const struct service *service);
/* Refuses a request for a service that isn't managed because its adoption or release is still under
 * way. Returns false, and sends nothing, in any other situation. */
bool request_fail_under_way(struct operator_request *request, const struct facts *facts,
                            uint32_t service);
/* Sends a Reply with this sequence number, and releases the answer's document. */
void session_send(struct operator_client *client, uint64_t sequence, struct answer *answer);
/* Sends a Reply that is already encoded. */
void session_send_bytes(struct operator_client *client, const uint8_t *bytes, size_t size_bytes);
/* Decodes a request and begins to handle it. Returns false, and sends no answer, if the bytes can't
 * be decoded or the client may not send a request now. */
bool session_begin(struct operator_client *client, const uint8_t *payload, size_t size_bytes);
/* Sends the request's only answer, and detaches the request from its client. */
void request_answer(struct operator_request *request, struct answer *answer);
/* Answers with an error. Always returns false, so that a check can return the result. */
bool request_fail(struct operator_request *request, enum exit_code exit_code,
                  const char *error_code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void request_fail_not_leader(struct operator_request *request);
/* Answers that nothing was done yet, and why. noctuactl then repeats the request for a while. */
void request_put_off(struct operator_request *request, const char *why);
/* Call this first in a callback that a request waits for. If the client no longer waits for the
 * answer, this frees the request and returns false. */
bool request_resume(struct operator_request *request);
/* Frees a request that was answered or abandoned, unless it waits for a callback. */
void request_end(struct operator_request *request);
/* Detaches the request from its client. */
void request_abandon(struct operator_request *request);

/* pass.c */
/* Passes the request on to the leader. Returns false if that isn't possible, and leaves the
 * answer to the caller. request->pass_error may have the reason. */
bool pass_on(struct operator_request *request, const struct facts *facts);
/* For a request that only the node `name` can answer. Returns true if that is this node. Otherwise
 * passes the request to that node, directly or through the leader, or refuses it. */
bool pass_is_for_here(struct operator_request *request, const struct facts *facts,
                      const char *name);
/* Sends an encoded Reply back to the node that passed the client's request on. An empty Reply makes
 * that node close its connection to noctuactl. */
void pass_send_reply(struct operator_client *client, const uint8_t *bytes, size_t size_bytes);
/* Gives up passed requests whose client is gone, or whose receiver is no longer the leader. */
void pass_sweep(struct operator_server *server);
void pass_end(struct operator_server *server);

/* query.c */
/* Whether the request changes nothing: a query, a watch or a dry run. */
bool request_only_asks(const Noctua__Request *message);
void query_begin(struct operator_request *request);
/* Returns the index of the service. If the group has only one service, "" names that service. */
uint32_t request_find_service(struct operator_request *request, const struct facts *facts,
                              const char *name);
/* Checks that `name` is a service of the spec, or is "" for all services. */
bool request_check_service(struct operator_request *request, const struct facts *facts,
                           const char *name);
uint32_t request_find_region(struct operator_request *request, const struct facts *facts,
                             const char *name);
/* Answers that no `kind` has the name `wrong`, and suggests one of `known`. Returns false. */
bool request_fail_unknown(struct operator_request *request, const char *error_code,
                          const char *kind, const char *wrong, const char *const *known,
                          uint32_t count);

/* command.c */
/* Copies a text of the request into an array, if the text fits and is UTF-8. */
bool request_take_text(struct operator_request *request, const char *what, const char *text,
                       char *to, size_t to_size);
void operator_command_begin(struct operator_request *request);
/* Creates request->command in the name of the client's user, and checks the user's role. */
bool operator_command_make(struct operator_request *request, enum command_kind kind,
                           const char *reason);
void operator_command_propose(struct operator_request *request);
/* Returns the time from which a duration such as "--for 30m" counts. */
uint64_t operator_group_time_ms(const struct facts *facts, uint64_t client_ms);

/* rights.c */
/* Checks that the client's certificate has at least this role. The refusal names `action`. */
bool request_has_role(struct operator_request *request, enum role role, const char *action);
/* Checks that the client's certificate covers the service. "" means all services. */
bool request_may_act(struct operator_request *request, const struct facts *facts,
                     const char *service);
/* Returns the reason why the client may not send this command, or JSON null if it may. Anybody may
 * ask for a dry run, so the dry run's answer tells the user this before they confirm the plan. */
json_t *request_why_not_allowed(const struct operator_request *request, const struct facts *facts,
                                enum command_kind kind, const char *service);

/* declared.c: fills `ret` with the current view of the service's replica set, and marks the members
 * that the request declares dead or readmits. */
bool declared_take(struct operator_request *request, const struct facts *facts, uint32_t service,
                   enum execution_kind kind, uint32_t to, struct mongo_view *ret);

/* The handlers of requests, each in the file that its name suggests. A *_begin function handles a
 * command on the leader, and a *_preview function answers that command's dry run. */
void operator_move_begin(struct operator_request *request, const struct facts *facts);
void operator_move_preview(struct operator_request *request, const struct facts *facts);
void operator_run_begin(struct operator_request *request, const struct facts *facts);
void operator_run_preview(struct operator_request *request, const struct facts *facts);
void operator_run_choice_begin(struct operator_request *request, const struct facts *facts);
void operator_spec_begin(struct operator_request *request, const struct facts *facts);
void operator_spec_preview(struct operator_request *request, const struct facts *facts);
void operator_transfer_begin(struct operator_request *request, const struct facts *facts);
void operator_notify_begin(struct operator_request *request, const struct facts *facts);
void operator_prepare_begin(struct operator_request *request, const struct facts *facts);
/* Returns the service whose latch a selftest of this zone times, or NULL. */
const struct spec_service *selftest_timed_service(const struct spec *spec, const char *zone);
void operator_selftest_begin(struct operator_request *request, const struct facts *facts);
void operator_member_begin(struct operator_request *request, const struct facts *facts);
/* A request for a program's output needs no leader, so this handler runs on any node. */
void operator_output_begin(struct operator_request *request);

/* --- alarm_test.c --- */

void operator_alarm_test_begin(struct operator_request *request);

/* adoption.c */
/* Chooses the region in which a service is adopted after a recovery, or checks the region `*to` if
 * the request names one. `skip` has the gates that the request skips. */
bool adoption_take_region(struct operator_request *request, const struct facts *facts,
                          uint32_t service, uint32_t skip, uint32_t *to, bool *ret_overrules);
/* Answers the question of `adopt --all`: what would become of each service that isn't adopted. */
void operator_adoption_answer(struct operator_request *request, const struct facts *facts);

/* backup.c */
void operator_backup_answer(struct operator_request *request, const struct facts *facts);
/* Frees the backups that nobody fetches any more, or all of them if the server is closing. */
void operator_backups_sweep(struct operator_server *server);

/* runs.c: fills the answer to a runbook command that was applied. */
void operator_run_say_done(const Noctua__Request *message, const struct facts *facts,
                           uint64_t index, struct answer *answer);
/* member.c: answers that the group has no node with the name `wrong`. */
void request_fail_node(struct operator_request *request, const struct facts *facts,
                       const char *wrong);

/* result.c: answers a command that was applied at `index`, successfully or not. */
void result_answer(struct operator_request *request, enum core_error result, uint64_t index,
                   bool repeated);
/* Returns the document of a move that has begun: its plan, and its progress. */
json_t *result_moved(const struct facts *facts, uint32_t service, uint64_t index, bool repeated);

/* watch.c */
void watch_begin(struct operator_request *request, const struct facts *facts);
/* Sends the new events to a watch. With `first`, a Reply is sent even if there is no event. */
void watch_feed(struct operator_client *client, const struct facts *facts, bool first);

#endif

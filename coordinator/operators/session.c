/* The life of a request: decoding it, handing it to its handler, and encoding its answer. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "core/adoption.h"
#include "base/allocate.h"
#include "base/text.h"
#include "explain/document_memory.h"
#include "server_private.h"

#define REQUEST_VERSION 1

struct facts server_facts(const struct operator_server *server) {
    struct facts facts;
    server->calls.facts(server->calls.context, &facts);
    return facts;
}

void answer_say(struct answer *answer, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(answer->message, sizeof answer->message, format, arguments);
    va_end(arguments);
}

void answer_outcome(struct answer *answer, enum core_error error, const struct service *service) {
    const char *name = service == NULL ? "" : service->name;
    answer->exit_code = outcome_exit_code(error);
    answer->error_code = core_error_name(error);
    outcome_sentence(error, name, answer->message, sizeof answer->message);
    answer->parts = outcome_parts(error, name);
    if (error == CORE_NOT_ADOPTED && service != NULL && service_is_given_up(service)) {
        (void)TEXT_COPY(answer->parts.reason, "a newer group has taken the service over");
        (void)TEXT_COPY(answer->parts.command, ADVICE(status));
        answer_say(answer, "%s. See %s", answer->parts.reason, answer->parts.command);
    }
}

void request_end(struct operator_request *request) {
    struct operator_server *server = request->server;
    if (request->waiting) {
        return;
    }
    assert(request->client == NULL);
    noctua__request__free_unpacked(request->message, NULL);
    free(request->command);
    free(request->spec);
    free(request);
    server->request_count--;
    operator_server_settle(server);
}

void request_abandon(struct operator_request *request) {
    request->client->request = NULL;
    request->client = NULL;
}

bool request_resume(struct operator_request *request) {
    struct operator_client *client = request->client;
    request->waiting = false;
    if (client != NULL && !client->closing) {
        return true;
    }
    if (client != NULL) {
        request_abandon(request);
    }
    request_end(request);
    return false;
}

/* Renders the answer's document as text, which the caller frees. *ret_text is NULL if there is no
 * document. If the text is too large, the answer becomes a refusal. Returns false if memory ran
 * out. */
static bool render_document(struct answer *answer, char **ret_text) {
    if (answer->document == NULL) {
        *ret_text = NULL;
        return !document_memory_lacked();
    }
    char *text = document_render(answer->document, JSON_COMPACT);
    answer->document = NULL;
    if (text == NULL) {
        return false;
    }
    if (strlen(text) > OPERATOR_REPLY_MAX_BYTES - 4096) {
        free(text);
        text = NULL;
        answer->exit_code = EXIT_CODE_REFUSED;
        answer->error_code = "LIMIT";
        (void)TEXT_COPY(answer->message, "the answer is too large: ask for less of it");
    }
    *ret_text = text;
    return true;
}

void session_send_bytes(struct operator_client *client, const uint8_t *bytes, size_t size_bytes) {
    uint8_t header[FRAME_HEADER_BYTES];
    if (client->stream == NULL) {
        pass_send_reply(client, bytes, size_bytes);
        return;
    }
    client->active_ms = clock_boottime_ms(&client->server->clock);
    frame_encode_header(FRAME_RESPONSE, size_bytes, header);
    uv_buf_t buffers[] = {uv_buf_init((char *)header, sizeof header),
                          uv_buf_init((char *)bytes, (unsigned)size_bytes)};
    if (tls_stream_write(client->stream, buffers, 2, NULL, NULL) != ERROR_OK) {
        operator_client_close(client); /* the client is gone, or doesn't read its replies */
    }
}

static void send_reply(struct operator_client *client, const Noctua__Reply *reply) {
    size_t size = noctua__reply__get_packed_size(reply);
    uint8_t *bytes = malloc(size == 0 ? 1 : size);
    if (bytes == NULL) {
        operator_client_close(client);
        return;
    }
    session_send_bytes(client, bytes, noctua__reply__pack(reply, bytes));
    free(bytes);
}

void session_send(struct operator_client *client, uint64_t sequence, struct answer *answer) {
    if (client->closing) {
        json_decref(answer->document);
        return; /* the rest of the node may be closing, too */
    }
    struct facts facts = answer->facts != NULL ? *answer->facts : server_facts(client->server);
    uint32_t leader = state_find_node(facts.state, facts.leader_id);
    /* The message may quote any bytes of the request, and may be cut in the middle of a character.
     * A protobuf string must be UTF-8. */
    (void)text_clean(answer->message);
    char *document = NULL;
    if (!render_document(answer, &document)) {
        operator_client_close(client); /* never send half an answer; the client may ask again */
        return;
    }
    Noctua__Reply reply = NOCTUA__REPLY__INIT;
    reply.version = REQUEST_VERSION;
    reply.exit_code = answer->exit_code;
    reply.error_code = (char *)(answer->error_code == NULL ? "" : answer->error_code);
    reply.message = answer->message;
    reply.reason = answer->parts.reason;
    reply.command = answer->parts.command;
    reply.document = document == NULL ? (char *)"" : document;
    reply.index = answer->index;
    reply.more = answer->more;
    reply.leader_name = (char *)(leader == NONE_INDEX ? "" : facts.state->nodes[leader].name);
    reply.stale = answer->stale;
    reply.sequence = sequence;
    reply.part = answer->part;
    reply.whole_bytes = answer->whole_bytes;
    send_reply(client, &reply);
    free(document);
}

void request_answer(struct operator_request *request, struct answer *answer) {
    struct operator_client *client = request->client;
    if (client == NULL) {
        json_decref(answer->document); /* nobody waits any more */
        answer->document = NULL;
        return;
    }
    uint64_t sequence = request->message->sequence;
    request_abandon(request);
    session_send(client, sequence, answer);
}

bool request_fail(struct operator_request *request, enum exit_code exit_code,
                  const char *error_code, const char *format, ...) {
    struct answer answer = {.exit_code = exit_code, .error_code = error_code};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(answer.message, sizeof answer.message, format, arguments);
    va_end(arguments);
    if (request->age[0] != '\0') { /* this node's state is old, so the error may be wrong */
        (void)TEXT_APPEND(answer.message, " (%s)", request->age);
        answer.exit_code = request->lacks_quorum ? EXIT_CODE_UNREACHABLE : exit_code;
        answer.stale = true;
    }
    request_answer(request, &answer);
    return false;
}

void request_fail_not_leader(struct operator_request *request) {
    struct facts facts = server_facts(request->server);
    uint32_t leader = state_find_node(facts.state, facts.leader_id);
    const char *name = leader == NONE_INDEX ? NULL : facts.state->nodes[leader].name;
    if (name == NULL) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "%s knows no leader: is a majority of the nodes up?", facts.node);
    } else if (text_equal(name, facts.node)) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "%s is becoming the leader: ask again", name);
    } else {
        const char *why =
            request->pass_error == ERROR_UNAVAILABLE ? ", to which this node has no link" : "";
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER", "%s doesn't lead: ask %s%s",
                     facts.node, name, why);
    }
}

void request_put_off(struct operator_request *request, const char *why) {
    request_fail(request, EXIT_CODE_STILL_RUNNING, "AGAIN",
                 "%s. Repeat the command in a few seconds", why);
}

/* A command needs a client ID and a sequence number, so that the log can apply it only once. */
static bool has_identity(const Noctua__Request *message) {
    return message->client_id.len == sizeof((struct command_origin *)0)->client_id &&
           message->sequence > 0;
}

static void dispatch(struct operator_request *request) {
    const Noctua__Request *message = request->message;
    const struct operator_client *client = request->client;
    if (message->version != REQUEST_VERSION ||
        message->body_case == NOCTUA__REQUEST__BODY__NOT_SET) {
        request_fail(request, EXIT_CODE_INTERNAL, "NOT_SUPPORTED",
                     "this node doesn't know this request: noctuactl is newer than the node");
    } else if (client->stream == NULL && message->body_case == NOCTUA__REQUEST__BODY_WATCH) {
        request_fail(request, EXIT_CODE_INTERNAL, "NOT_SUPPORTED",
                     "a watch isn't passed on: each node has the events");
    } else if (client->role == ROLE_NODE || client->role == ROLE_NONE) {
        request_fail(request, EXIT_CODE_NOT_AUTHORISED, "ROLE",
                     "a node's certificate may not act here. Use a user's: %s",
                     ADVICE(pki_issue_user));
    } else if (message->body_case == NOCTUA__REQUEST__BODY_OUTPUT) {
        operator_output_begin(request);
    } else if (message->body_case == NOCTUA__REQUEST__BODY_ALARM_TEST) {
        operator_alarm_test_begin(request);
    } else if (request_only_asks(message)) {
        query_begin(request);
    } else if (!has_identity(message)) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                     "a command needs a client id of 16 bytes and a sequence above 0");
    } else {
        operator_command_begin(request);
    }
}

bool session_begin(struct operator_client *client, const uint8_t *payload, size_t size_bytes) {
    /* noctuactl sends one request at a time, and never a larger one. */
    if (client->request != NULL || client->watch.open || size_bytes > OPERATOR_REQUEST_MAX_BYTES) {
        return false;
    }
    Noctua__Request *message = noctua__request__unpack(NULL, size_bytes, payload);
    if (message == NULL) {
        return false;
    }
    struct operator_request *request = allocate_zeroed(sizeof *request);
    request->message = message;
    request->server = client->server;
    request->client = client;
    request->begun_ms = clock_boottime_ms(&client->server->clock);
    client->request = request;
    client->active_ms = request->begun_ms;
    client->server->request_count++;
    dispatch(request);
    request_end(request);
    return true;
}

/* From bytes to a request, and from an answer to bytes. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "codec/command_codec.h"
#include "explain/document_memory.h"
#include "server_private.h"

#define REQUEST_VERSION 1

void request_end(struct operator_request *request) {
    struct operator_server *server = request->server;
    if (request->waiting) {
        return;
    }
    assert(request->client == NULL);
    noctua__request__free_unpacked(request->message, NULL);
    free(request->command);
    free(request->spec);
    free(request->preview);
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

/* Reply.document as text, NULL for none; the caller frees it. Too large a one becomes a refusal.
 * False: no memory for all of it. */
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
    client->active_ms = clock_boottime_ms(&client->server->clock);
    frame_encode_header(FRAME_RESPONSE, size_bytes, header);
    uv_buf_t buffers[] = {uv_buf_init((char *)header, sizeof header),
                          uv_buf_init((char *)bytes, (unsigned)size_bytes)};
    if (tls_stream_write(client->stream, buffers, 2, NULL, NULL) != ERROR_OK) {
        operator_client_close(client); /* gone, or it doesn't read what it asked for */
    }
}

static void send_reply(struct operator_client *client, const Noctua__Reply *reply) {
    size_t size = noctua__reply__get_packed_size(reply);
    uint8_t *bytes = malloc(size == 0 ? 1 : size);
    if (bytes == NULL) {
        operator_client_close(client);
        return;
    }
    (void)noctua__reply__pack(reply, bytes);
    if (client->stream != NULL) {
        session_send_bytes(client, bytes, size);
    } else {
        pass_send_reply(client, bytes, size);
    }
    free(bytes);
}

void session_send(struct operator_client *client, uint64_t sequence, struct answer *answer) {
    struct facts facts;
    if (client->closing) {
        json_decref(answer->document);
        return; /* the rest of the node may be closing, too */
    }
    client->server->calls.facts(client->server->calls.context, &facts);
    uint32_t leader = state_find_node(facts.state, facts.leader_id);
    /* It quotes what was asked, which is any bytes and cut anywhere; a protobuf string is UTF-8. */
    (void)text_clean(answer->message);
    char *document = NULL;
    if (!render_document(answer, &document)) {
        operator_client_close(client); /* half an answer would be a wrong one: it may ask again */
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

void request_fail(struct operator_request *request, enum exit_code exit_code,
                  const char *error_code, const char *format, ...) {
    struct answer answer = {.exit_code = exit_code, .error_code = error_code};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(answer.message, sizeof answer.message, format, arguments);
    va_end(arguments);
    if (request->age[0] != '\0') { /* what this node lacks may well exist */
        (void)TEXT_APPEND(answer.message, " (%s)", request->age);
        answer.exit_code = request->lacks_quorum ? EXIT_CODE_UNREACHABLE : exit_code;
        answer.stale = true;
    }
    request_answer(request, &answer);
}

void request_fail_not_leader(struct operator_request *request) {
    struct facts facts;
    const struct operator_calls *calls = &request->server->calls;
    calls->facts(calls->context, &facts);
    uint32_t leader = state_find_node(facts.state, facts.leader_id);
    const char *name = leader == NONE_INDEX ? NULL : facts.state->nodes[leader].name;
    if (name == NULL) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "%s knows no leader: is a majority of the nodes up?", facts.node);
    } else if (text_equal(name, facts.node)) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "%s is becoming the leader: ask again", name);
    } else {
        const char *why = request->pass_error == ERROR_UNAVAILABLE
                              ? ", to which this node has no link"
                          : request->pass_error == ERROR_UNSUPPORTED
                              ? ", whose version takes no requests from other nodes"
                              : "";
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER", "%s doesn't lead: ask %s%s",
                     facts.node, name, why);
    }
}

/* A command is known by client and number, so that it is done once. */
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
    } else if (request_only_asks(message)) {
        query_begin(request);
    } else if (!has_identity(message)) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                     "a command needs a client id of 16 bytes and a sequence above 0");
    } else {
        operator_command_begin(request);
    }
}

/* One at a time, and none is so large: such a client is not ours. */
static bool is_welcome(const struct operator_client *client, size_t size_bytes) {
    return client->request == NULL && !client->watch.open &&
           size_bytes <= OPERATOR_REQUEST_MAX_BYTES;
}

bool session_begin(struct operator_client *client, const uint8_t *payload, size_t size_bytes) {
    struct operator_request *request =
        is_welcome(client, size_bytes) ? calloc(1, sizeof *request) : NULL;
    if (request != NULL) {
        request->message = noctua__request__unpack(NULL, size_bytes, payload);
    }
    if (request == NULL || request->message == NULL) {
        free(request);
        return false;
    }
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

/* Handles one whole frame; false: the connection is done for. */
static bool on_frame(enum frame_type type, const uint8_t *payload, size_t size_bytes,
                     void *context) {
    struct operator_client *client = context;
    (void)type;
    if (!session_begin(client, payload, size_bytes)) {
        operator_client_close(client);
    }
    return !client->closing;
}

void session_take(struct operator_client *client, const void *bytes, size_t size_bytes) {
    struct error error;
    if (frame_parser_feed(&client->parser, bytes, size_bytes, on_frame, client, &error) !=
        ERROR_OK) {
        operator_client_close(client);
    }
}

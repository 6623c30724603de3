/* A node that isn't the leader passes requests on to the leader, over the link between the two
 * nodes, and passes the answers back. So noctuactl needs to reach only one node.
 *
 * For each such request, the leader makes a client without a stream. A repeated command is
 * recognised by its ID, whichever way it arrives, so it is applied once. If the link or the leader
 * is lost, a passed request is answered with NOT_LEADER, and noctuactl asks again. */
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "explain/document_memory.h"
#include "explain/page.h"
#include "server_private.h"

#define DEPOSED_MS 2000 /* a former leader has this long to answer a request */

/* Encodes a PassedRequest or a PassedReply, and sends it to another node. */
static enum error_code send_to_node(const struct operator_server *server, uint64_t node_id,
                                    const ProtobufCMessage *message) {
    bool is_reply = message->descriptor == &noctua__passed_reply__descriptor;
    uint8_t *bytes = malloc(protobuf_c_message_get_packed_size(message) + 1); /* it may be empty */
    if (bytes == NULL) {
        return ERROR_NO_MEMORY;
    }
    size_t size_bytes = protobuf_c_message_pack(message, bytes);
    enum error_code code =
        server->calls.pass(server->calls.context, node_id, is_reply, bytes, size_bytes);
    free(bytes);
    return code;
}

/* --- the node that was asked --- */

static void forget(struct operator_request *request) {
    struct operator_request **at = &request->server->passed;
    while (*at != request) {
        at = &(*at)->next_passed;
    }
    *at = request->next_passed;
    request->waiting = false;
    if (request->client != NULL) {
        request_abandon(request);
    }
    request_end(request);
}

static enum error_code send_request(const struct operator_request *request, uint64_t node_id) {
    const struct operator_client *client = request->client;
    Noctua__PassedRequest passed = NOCTUA__PASSED_REQUEST__INIT;
    passed.number = request->passed_number;
    passed.actor = (char *)client->actor;
    passed.role = (Noctua__Role)client->role;
    passed.owners = (char *)client->owners;
    passed.request.data = malloc(noctua__request__get_packed_size(request->message));
    if (passed.request.data == NULL) {
        return ERROR_NO_MEMORY;
    }
    passed.request.len = noctua__request__pack(request->message, passed.request.data);
    enum error_code code = send_to_node(request->server, node_id, &passed.base);
    free(passed.request.data);
    return code;
}

/* Like pass_on, for any node. */
static bool pass_to(struct operator_request *request, uint64_t node_id) {
    struct operator_server *server = request->server;
    request->passed_number = ++server->passed_count;
    request->passed_to = node_id;
    request->pass_error = send_request(request, node_id);
    if (request->pass_error != ERROR_OK) {
        return false;
    }
    request->waiting = true;
    request->next_passed = server->passed;
    server->passed = request;
    return true;
}

bool pass_on(struct operator_request *request, const struct facts *facts) {
    uint32_t leader = state_find_node(facts->state, facts->leader_id);
    bool to_another =
        leader != NONE_INDEX && !text_equal(facts->state->nodes[leader].name, facts->node);
    /* A watch isn't passed on, because it reads this node's own state. A request that another node
     * has passed on (it has no stream) isn't passed to the leader again. */
    return to_another && request->client->stream != NULL &&
           request->message->body_case != NOCTUA__REQUEST__BODY_WATCH &&
           pass_to(request, facts->leader_id);
}

bool pass_is_for_here(struct operator_request *request, const struct facts *facts,
                      const char *name) {
    uint32_t node = state_find_node_name(facts->state, name);
    if (text_equal(name, facts->node)) {
        return true;
    }
    if (node == NONE_INDEX) {
        request_fail_node(request, facts, name);
    } else if (!pass_to(request, facts->state->nodes[node].id) && !pass_on(request, facts)) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NO_LINK",
                     "%s has no link to %s: start %s, or name it in --endpoints", facts->node, name,
                     name);
    }
    return false;
}

static void take_answer(struct operator_server *server, uint64_t from, const uint8_t *bytes,
                        size_t size_bytes) {
    Noctua__PassedReply *answer = noctua__passed_reply__unpack(NULL, size_bytes, bytes);
    if (answer == NULL) {
        return;
    }
    struct operator_request *request = server->passed;
    while (request != NULL &&
           (request->passed_number != answer->number || request->passed_to != from)) {
        request = request->next_passed;
    }
    if (request != NULL) {
        struct operator_client *client = request->client;
        if (client != NULL && !client->closing && answer->reply.len > 0) {
            request_abandon(request);
            session_send_bytes(client, answer->reply.data, answer->reply.len);
        } else if (client != NULL) {
            operator_client_close(client);
        }
        forget(request);
    }
    if (answer->page != NULL) {
        server->calls.hear_page(server->calls.context, answer->page->service,
                                answer->page->asked_ms, answer->page->document);
    }
    noctua__passed_reply__free_unpacked(answer, NULL);
}

static void give_up(struct operator_request *request) {
    if (request->client != NULL && !request->client->closing) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "the leader was lost meanwhile, so the command may still take effect: "
                     "repeat it with the same id, and it is done only once");
    }
    forget(request);
}

void operator_server_on_link_lost(struct operator_server *server, uint64_t id) {
    struct operator_request *next;
    for (struct operator_request *request = server->passed; request != NULL; request = next) {
        next = request->next_passed;
        if (request->passed_to == id) {
            give_up(request);
        }
    }
}

void pass_sweep(struct operator_server *server) {
    struct operator_request *next;
    if (server->passed == NULL) {
        return;
    }
    struct facts facts = server_facts(server);
    uint64_t now_ms = clock_boottime_ms(&server->clock);
    for (struct operator_request *request = server->passed; request != NULL; request = next) {
        next = request->next_passed;
        bool deposed = request->message->body_case != NOCTUA__REQUEST__BODY_OUTPUT &&
                       request->message->body_case != NOCTUA__REQUEST__BODY_ALARM_TEST &&
                       facts.leader_id != request->passed_to &&
                       now_ms - request->begun_ms >= DEPOSED_MS;
        if (deposed || request->client == NULL) {
            give_up(request);
        }
    }
}

void pass_end(struct operator_server *server) {
    while (server->passed != NULL) {
        forget(server->passed);
    }
}

/* --- the leader --- */

void pass_send_reply(struct operator_client *client, const uint8_t *bytes, size_t size_bytes) {
    Noctua__PassedReply answer = NOCTUA__PASSED_REPLY__INIT;
    answer.number = client->passed_number;
    answer.reply.data = (uint8_t *)bytes;
    answer.reply.len = size_bytes;
    (void)send_to_node(client->server, client->passed_from, &answer.base);
    client->closing = true; /* the client had only this request; the next sweep frees it */
}

/* The web page on a node that doesn't lead. Only the leader reads targets and hears every node, so
 * a follower asks the leader for the page's documents. No barrier is taken: a page that stays open
 * would write to the log each second, and the document itself says whether there is a quorum. */

void operator_server_ask_for_page(struct operator_server *server, uint64_t leader_id,
                                  const char *service) {
    Noctua__PassedPage page = NOCTUA__PASSED_PAGE__INIT;
    Noctua__PassedRequest request = NOCTUA__PASSED_REQUEST__INIT;
    page.service = (char *)service;
    page.asked_ms = clock_boottime_ms(&server->clock);
    request.page = &page;
    (void)send_to_node(server, leader_id, &request.base);
}

static void answer_page(struct operator_server *server, uint64_t from,
                        const Noctua__PassedPage *asked) {
    struct facts facts = server_facts(server);
    uint32_t asker = state_find_node(facts.state, from);
    if (!facts.leads || asker == NONE_INDEX) {
        return;
    }
    Noctua__PassedPage page = NOCTUA__PASSED_PAGE__INIT;
    Noctua__PassedReply reply = NOCTUA__PASSED_REPLY__INIT;
    page.service = asked->service;
    page.asked_ms = asked->asked_ms;
    page.document = document_render(
        document_page(&facts, asked->service, facts.state->nodes[asker].name), JSON_COMPACT);
    reply.page = &page;
    if (page.document != NULL && strlen(page.document) <= OPERATOR_PAGE_MAX_BYTES) {
        (void)send_to_node(server, from, &reply.base);
    }
    free(page.document);
}

static bool is_acceptable(const Noctua__PassedRequest *passed) {
    return passed->role >= NOCTUA__ROLE__ROLE_VIEWER && passed->role <= NOCTUA__ROLE__ROLE_ADMIN &&
           strlen(passed->actor) < ACTOR_SIZE && strlen(passed->owners) < TLS_OWNERS_SIZE &&
           passed->request.len <= OPERATOR_REQUEST_MAX_BYTES;
}

static void take_request(struct operator_server *server, uint64_t from, const uint8_t *bytes,
                         size_t size_bytes) {
    Noctua__PassedRequest *passed = noctua__passed_request__unpack(NULL, size_bytes, bytes);
    if (passed == NULL) {
        return;
    }
    if (is_acceptable(passed)) {
        struct operator_client *client = allocate_zeroed(sizeof *client);
        client->passed_from = from;
        client->passed_number = passed->number;
        client->role = (enum role)passed->role;
        (void)TEXT_COPY(client->actor, passed->actor);
        (void)TEXT_COPY(client->owners, passed->owners);
        operator_client_add(server, client);
        if (!session_begin(client, passed->request.data, passed->request.len)) {
            operator_client_close(client);
        }
    } else if (passed->page != NULL) {
        answer_page(server, from, passed->page);
    }
    noctua__passed_request__free_unpacked(passed, NULL);
}

void operator_server_on_passed(struct operator_server *server, uint64_t from, bool answer,
                               const uint8_t *bytes, size_t size_bytes) {
    if (server->closing) {
        return;
    }
    (answer ? take_answer : take_request)(server, from, bytes, size_bytes);
}

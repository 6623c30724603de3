/* The web page on a node that doesn't lead. Only the leader reads targets and hears every node, so
 * a follower asks the leader for the page's documents. No barrier is taken: a page that stays open
 * would write to the log each second, and the document itself says whether there is a quorum. */
#include <stdlib.h>
#include <string.h>

#include "explain/document_memory.h"
#include "explain/page.h"
#include "server_private.h"

void operator_server_ask_for_page(struct operator_server *server, uint64_t leader_id,
                                  const char *service) {
    Noctua__PassedPage page = NOCTUA__PASSED_PAGE__INIT;
    Noctua__PassedRequest request = NOCTUA__PASSED_REQUEST__INIT;
    page.service = (char *)service;
    page.asked_ms = clock_boottime_ms(&server->clock);
    request.page = &page;
    uint8_t *bytes = malloc(noctua__passed_request__get_packed_size(&request));
    if (bytes != NULL) {
        size_t size_bytes = noctua__passed_request__pack(&request, bytes);
        (void)server->calls.pass(server->calls.context, leader_id, false, bytes, size_bytes);
    }
    free(bytes);
}

void pass_answer_page(struct operator_server *server, uint64_t from,
                      const Noctua__PassedPage *asked) {
    struct facts facts;
    server->calls.facts(server->calls.context, &facts);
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
    bool fits = page.document != NULL && strlen(page.document) <= OPERATOR_PAGE_MAX_BYTES;
    uint8_t *bytes = fits ? malloc(noctua__passed_reply__get_packed_size(&reply)) : NULL;
    if (bytes != NULL) {
        size_t size_bytes = noctua__passed_reply__pack(&reply, bytes);
        (void)server->calls.pass(server->calls.context, from, true, bytes, size_bytes);
    }
    free(bytes);
    free(page.document);
}

#include "page.h"

#include <stdlib.h>
#include <string.h>

#include "explain/document_memory.h"
#include "explain/document_parts.h"
#include "explain/page.h"
#include "soon.h"

#define RENEW_EVERY_MS 500
#define UNANSWERED_MAX 2 /* questions to the leader; after them the node shows what it knows */

static void keep(struct page_document *document, const char *text, uint64_t made_ms) {
    struct view_text *kept = text == NULL ? NULL : view_text_create(text, strlen(text));
    if (kept != NULL) {
        view_text_release(document->page.text);
        document->page = (struct view_page){kept, made_ms};
    }
}

static void forget(struct page_document *document) {
    view_text_release(document->page.text);
    *document = (struct page_document){0};
}

static void renew(struct noctuad *node, const struct facts *facts, struct page_document *document,
                  const char *service) {
    bool follows = !facts->leads && facts->was_caught_up && !document_lacks_quorum(facts);
    document->renewed_ms = facts->now_ms;
    if (!follows || document->unanswered_count == UNANSWERED_MAX) {
        char *text = document_render(document_page(facts, service, facts->node), JSON_COMPACT);
        keep(document, text, facts->now_ms);
        free(text);
    }
    if (follows) {
        document->unanswered_count += document->unanswered_count < UNANSWERED_MAX;
        operator_server_ask_for_page(node->server, facts->leader_id, service);
    }
}

void node_fill_pages(struct noctuad *node, const struct facts *facts, struct view *view) {
    const struct state *state = facts->state;
    if (node->web_page->spec_index != state->spec_index) { /* services may have other places */
        node_forget_pages(node);
        node->web_page->spec_index = state->spec_index;
    }
    for (uint32_t place = 0; place <= state->spec.service_count; place++) {
        struct page_document *document = &node->web_page->documents[place];
        if (!http_endpoints_page_is_open(node->endpoints, place, facts->now_ms)) {
            forget(document);
        } else if (facts->now_ms - document->renewed_ms >= RENEW_EVERY_MS) {
            renew(node, facts, document,
                  place == VIEW_PAGE_OF_GROUP ? "" : state->services[place - 1].name);
        }
        view->pages[place] =
            (struct view_page){view_text_acquire(document->page.text), document->page.made_ms};
    }
}

void node_hear_page(void *context, const char *service, uint64_t asked_ms, const char *text) {
    struct noctuad *node = context;
    uint32_t found = state_find_service(replica_state(node->replica), service);
    if (service[0] != '\0' && found == NONE_INDEX) {
        return;
    }
    struct page_document *document =
        &node->web_page->documents[service[0] == '\0' ? VIEW_PAGE_OF_GROUP : found + 1];
    /* After a reboot the clock begins anew, and an answer to the earlier process may be ahead. */
    if (asked_ms >= document->page.made_ms && asked_ms <= clock_boottime_ms(node->clock)) {
        document->unanswered_count = 0;
        keep(document, text, asked_ms);
        node_publish_soon(node);
    }
}

void node_on_page_opened(uv_async_t *async) {
    node_publish_soon(async->data);
}

void node_forget_pages(struct noctuad *node) {
    for (uint32_t place = 0; place < VIEW_PAGE_MAX; place++) {
        forget(&node->web_page->documents[place]);
    }
}

/* Builds the views of the HTTP port (see endpoints/publisher.h).
 *
 * A document of the web page is made only while a browser asks for it, and at most twice a second,
 * however many browsers ask. A follower shows the leader's document, and its own if the leader
 * gives none. */
#include "endpoints/publisher.h"

#include <stdlib.h>
#include <string.h>

#include "explain/document_memory.h"
#include "explain/document_parts.h"
#include "explain/page.h"

#define RENEW_EVERY_MS 500
#define UNANSWERED_MAX 2 /* questions to the leader; after them the node shows what it knows */

static void keep_document(struct page_document *document, const char *text, uint64_t made_ms) {
    struct view_text *kept = text == NULL ? NULL : view_text_create(text, strlen(text));
    if (kept != NULL) {
        view_text_release(document->page.text);
        document->page = (struct view_page){kept, made_ms};
    }
}

static void forget_document(struct page_document *document) {
    view_text_release(document->page.text);
    *document = (struct page_document){0};
}

static void forget_pages(struct publisher *publisher) {
    for (uint32_t place = 0; place < VIEW_PAGE_MAX; place++) {
        forget_document(&publisher->documents[place]);
    }
}

static void renew_document(struct publisher *publisher, const struct facts *facts,
                           struct page_document *document, const char *service) {
    bool follows = !facts->leads && facts->was_caught_up && !document_lacks_quorum(facts);
    document->renewed_ms = facts->now_ms;
    if (!follows || document->unanswered_count == UNANSWERED_MAX) {
        char *text = document_render(document_page(facts, service, facts->node), JSON_COMPACT);
        keep_document(document, text, facts->now_ms);
        free(text);
    }
    if (follows) {
        document->unanswered_count += document->unanswered_count < UNANSWERED_MAX;
        publisher->ask_for_page(publisher->context, facts->leader_id, service);
    }
}

/* Gives a new view the documents that browsers ask for. */
static void fill_pages(struct publisher *publisher, const struct facts *facts, struct view *view) {
    const struct state *state = facts->state;
    if (publisher->spec_index != state->spec_index) { /* the services may have other indexes */
        forget_pages(publisher);
        publisher->spec_index = state->spec_index;
    }
    for (uint32_t place = 0; place <= state->spec.service_count; place++) {
        struct page_document *document = &publisher->documents[place];
        if (!http_endpoints_page_is_open(publisher->endpoints, place, facts->now_ms)) {
            forget_document(document);
        } else if (facts->now_ms - document->renewed_ms >= RENEW_EVERY_MS) {
            renew_document(publisher, facts, document,
                           place == VIEW_PAGE_OF_GROUP ? "" : state->services[place - 1].name);
        }
        view->pages[place] =
            (struct view_page){view_text_acquire(document->page.text), document->page.made_ms};
    }
}

bool publisher_hear_page(struct publisher *publisher, const char *service, uint64_t asked_ms,
                         uint64_t now_ms, const char *text) {
    uint32_t found = state_find_service(publisher->state, service);
    if (service[0] != '\0' && found == NONE_INDEX) {
        return false;
    }
    struct page_document *document =
        &publisher->documents[service[0] == '\0' ? VIEW_PAGE_OF_GROUP : found + 1];
    /* After a reboot the clock begins anew, and an answer to the earlier process may be ahead. */
    if (asked_ms < document->page.made_ms || asked_ms > now_ms) {
        return false;
    }
    document->unanswered_count = 0;
    keep_document(document, text, asked_ms);
    return true;
}

bool publisher_publish(struct publisher *publisher, const struct facts *facts) {
    bool renders = publisher->view == NULL ||
                   facts->now_ms - publisher->documents_ms >= publisher->documents_every_ms;
    if (renders) {
        publisher->documents_ms = facts->now_ms;
    }
    struct view *view = view_build(facts, publisher->metrics, renders ? NULL : publisher->view);
    if (view == NULL) {
        return true; /* without memory, the endpoints go on with the last view */
    }
    fill_pages(publisher, facts, view);
    bool is_stored = restart_store_routes(publisher->restart, facts);
    if (!is_stored) {
        view_keep_routes(view, publisher->view);
    }
    view_release(publisher->view);
    publisher->view = view_acquire(view);
    http_endpoints_publish(publisher->endpoints, view);
    http_endpoints_publish_events(publisher->endpoints, publisher->state);
    return is_stored;
}

void publisher_finish(struct publisher *publisher) {
    view_release(publisher->view);
    forget_pages(publisher);
}

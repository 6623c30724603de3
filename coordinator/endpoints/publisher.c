/* Builds the views of the HTTP port (see endpoints/publisher.h).
 *
 * A document of the web page is made only while a browser asks for it, and at most twice a second,
 * however many browsers ask. A follower shows the leader's document, and its own if the leader
 * gives none.
 *
 * A document may be some seconds old when it is served, above all if the leader is slow or has just
 * died. So a node that learns of an outage replaces a calm document at once by its own. */
#include "endpoints/publisher.h"

#include <stdlib.h>
#include <string.h>

#include "explain/document_memory.h"
#include "explain/group.h"
#include "explain/page.h"

#define RENEW_EVERY_MS 500
/* After this many unanswered requests to the leader, a follower shows its own document. */
#define UNANSWERED_MAX 2

/* Replaces the document's text. If `text` is NULL or memory is short, the old text stays. */
static void keep_document(struct web_document *document, const char *text, uint64_t made_ms) {
    struct view_text *kept = text == NULL ? NULL : view_text_create(text, strlen(text));
    if (kept != NULL) {
        view_text_release(document->page.text);
        document->page = (struct view_page){kept, made_ms};
        document->calm_index = document_page_calm_index(text);
    }
}

static void forget_document(struct web_document *document) {
    view_text_release(document->page.text);
    *document = (struct web_document){0};
}

static void forget_documents(struct publisher *publisher) {
    for (uint32_t position = 0; position < VIEW_PAGE_MAX; position++) {
        forget_document(&publisher->documents[position]);
    }
}

void publisher_renew_document(struct publisher *publisher, const struct facts *facts,
                              uint32_t position) {
    struct web_document *document = &publisher->documents[position];
    const char *service =
        position == VIEW_PAGE_OF_GROUP ? "" : facts->state->services[position - 1].name;
    bool is_wrong =
        document->page.text != NULL && document_page_misses_outage(facts, document->calm_index);
    if (!is_wrong && facts->now_ms - document->renewed_ms < RENEW_EVERY_MS) {
        return;
    }
    bool follows = !facts->leads && facts->was_caught_up && !facts_lacks_quorum(facts);
    document->renewed_ms = facts->now_ms;
    if (!follows || is_wrong || document->unanswered_count == UNANSWERED_MAX) {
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
static void fill_documents(struct publisher *publisher, const struct facts *facts,
                           struct view *view) {
    const struct state *state = facts->state;
    if (publisher->spec_index != state->spec_index) { /* the services may have other indexes */
        forget_documents(publisher);
        publisher->spec_index = state->spec_index;
    }
    for (uint32_t position = 0; position <= state->spec.service_count; position++) {
        struct web_document *document = &publisher->documents[position];
        if (!http_endpoints_page_is_open(publisher->endpoints, position, facts->now_ms)) {
            forget_document(document);
        } else {
            publisher_renew_document(publisher, facts, position);
        }
        view->pages[position] =
            (struct view_page){view_text_acquire(document->page.text), document->page.made_ms};
    }
}

bool publisher_store_leader_document(struct publisher *publisher, const char *service,
                                     uint64_t asked_ms, uint64_t now_ms, const char *text) {
    uint32_t found = state_find_service(publisher->state, service);
    if (service[0] != '\0' && found == NONE_INDEX) {
        return false;
    }
    struct web_document *document =
        &publisher->documents[service[0] == '\0' ? VIEW_PAGE_OF_GROUP : found + 1];
    /* Ignore an answer that is older than the current document. Also ignore an answer from the
     * future: the clock restarts at a reboot, so an answer to the previous process may carry a
     * later time. */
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
    fill_documents(publisher, facts, view);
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
    forget_documents(publisher);
}

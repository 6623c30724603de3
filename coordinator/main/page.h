/* The documents of the web page. A document is made only while a browser asks for it, and at most
 * twice a second, however many browsers ask. A follower shows the leader's document, and its own
 * when the leader gives none. */
#ifndef MAIN_PAGE_H
#define MAIN_PAGE_H

#include "endpoints/view.h"
#include "node.h"

struct page_document {
    struct view_page page;
    uint64_t renewed_ms;       /* CLOCK_BOOTTIME when it was made, or the leader was asked */
    uint32_t unanswered_count; /* questions to the leader in a row */
};

struct web_page {
    uv_async_t opened; /* by the endpoint thread */
    struct page_document documents[VIEW_PAGE_MAX];
    uint64_t spec_index; /* whose places the documents have */
};

/* Gives a new view the documents that browsers ask for. */
void node_fill_pages(struct noctuad *node, const struct facts *facts, struct view *view);
/* operator_calls.hear_page */
void node_hear_page(void *context, const char *service, uint64_t asked_ms, const char *text);
/* http_endpoints_options.page_opened */
void node_on_page_opened(uv_async_t *async);
void node_forget_pages(struct noctuad *node);

#endif

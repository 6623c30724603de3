/* The JSON documents behind the web page (docs/topics/http.md#the-web-page), and the versions of
 * other JSON documents that the HTTP port serves. Anyone who reaches that port can read them
 * without a certificate. So they copy only explicitly named keys from the full documents, and
 * withhold the text of other systems (shown_text.h). endpoints/page/documents.d.ts describes every
 * key. */
#ifndef EXPLAIN_PAGE_H
#define EXPLAIN_PAGE_H

#include <jansson.h>

#include "explain/facts.h"

#define PAGE_EVENT_MAX 40 /* a timeline shows this many of the newest events */
#define PAGE_MOVE_MAX 10  /* a service's history shows this many of the newest moves */

/* Builds the web page's document about a service, or about the whole group if `service` is "".
 * `shown_by` names the node that serves the web page. Returns NULL if there is no such service, or
 * if memory ran out. */
json_t *document_page(const struct facts *facts, const char *service, const char *shown_by);

/* Like document_status, but without the text of other systems. */
json_t *document_status_for_http(const struct facts *facts);
/* Like document_timed_event, but without the text of other systems. */
json_t *document_event_for_http(const struct state *state, uint64_t number);

/* If `text` is a document of the group that has no urgent concern, returns the index of the last
 * log entry that it knows. Otherwise returns UINT64_MAX. */
uint64_t document_page_calm_index(const char *text);
/* Whether this node has applied later entries than such a document, and now knows of an outage. */
bool document_page_misses_outage(const struct facts *facts, uint64_t calm_index);

#endif

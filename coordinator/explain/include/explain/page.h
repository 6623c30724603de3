/* The JSON documents behind the web page (docs/topics/http.md#the-web-page), and the versions of
 * other JSON documents that the HTTP port serves. Anyone who reaches that port can read them
 * without a certificate. So they copy only explicitly named keys from the full documents, and
 * withhold the output of runbooks' programs. endpoints/page/documents.d.ts describes every key. */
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

/* Like document_status, but without the output of runbooks' programs. */
json_t *document_status_for_http(const struct facts *facts);
/* Like document_timed_event, but without the output of runbooks' programs. */
json_t *document_event_for_http(const struct state *state, uint64_t number);

/* Returns how many bytes of the text step->detail may be shown, for use as the precision of "%.*s".
 * Normally that is the whole text. But the text may end with the output of the step's program,
 * which must not be served on the HTTP port. So if facts->for_http is true, the length leaves that
 * output out. */
int document_shown_length(const struct facts *facts, const struct run_step *step);

#endif

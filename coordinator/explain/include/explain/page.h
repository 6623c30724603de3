/* The documents of the web page (docs/topics/http.md#the-web-page), and what the HTTP port
 * withholds. Everybody who reaches that port reads them without a certificate, so they name each
 * key that they take from other documents. endpoints/page/documents.d.ts describes them key by key.
 */
#ifndef EXPLAIN_PAGE_H
#define EXPLAIN_PAGE_H

#include <jansson.h>

#include "explain/facts.h"

#define PAGE_EVENT_MAX 40 /* of a timeline: the newest */
#define PAGE_MOVE_MAX 10  /* of a service's history: the newest */

/* The page's document about a service, or with "" about the whole group. `shown_by`: the node that
 * serves it. NULL: there is no such service, or no memory. */
json_t *document_page(const struct facts *facts, const char *service, const char *shown_by);

/* `status`, without the output of programs. */
json_t *document_status_for_http(const struct facts *facts);
/* document_timed_event, likewise. */
json_t *document_event_for_http(const struct state *state, uint64_t number);

/* How many bytes of the step's detail these facts may show: for "%.*s". */
int document_shown_length(const struct facts *facts, const struct run_step *step);

#endif

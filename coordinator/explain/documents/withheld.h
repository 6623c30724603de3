/* Helpers for web_page.c, which builds the web page's data from the JSON output of noctuactl's
 * commands. They leave out whatever the page must not show. That matters because the HTTP port asks
 * for no certificate, so anybody who reaches it can read the data. */
#ifndef EXPLAIN_DOCUMENTS_WITHHELD_H
#define EXPLAIN_DOCUMENTS_WITHHELD_H

#include <jansson.h>

#include "explain/facts.h"

/* Returns a new object with only these keys of `from`. The keys are separated by single spaces. */
json_t *document_pick(const json_t *from, const char *keys);

/* Returns the runs of a service, or of all services if `service` is "". The programs' arguments
 * are left out, and each URL is reduced to its host. */
json_t *document_runs_for_http(const struct facts *facts, const char *service);

/* Like document_timed_event, but describes `event` in place of the state's event with this number.
 * It is defined in history.c. */
json_t *document_timed_event_as(const struct state *state, const struct event *event,
                                uint64_t number);

#endif

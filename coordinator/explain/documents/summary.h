/* Adds the concerns to the JSON output of `noctuactl status`, for the whole group (status.c) or for
 * one service (service.c): a summary in one sentence, its level, and the list of concerns. */
#ifndef EXPLAIN_DOCUMENTS_SUMMARY_H
#define EXPLAIN_DOCUMENTS_SUMMARY_H

#include "explain/document_parts.h"

/* Sets the keys `summary`, `level` and `concerns` in the JSON object `status`. */
void document_summarize(const struct facts *facts, json_t *status);

/* Sets the keys `summary` and `level` in `object`, the JSON output about one service. Returns that
 * service's concerns as a JSON array of lines of text. */
json_t *document_summarize_service(const struct facts *facts, uint32_t service, json_t *object);

/* Returns a sentence that says whether enough regions vote for a failover to start by itself, and
 * how many more may stop voting. Returns NULL if Noctua manages no service, or if the group has no
 * quorum. */
json_t *document_outlook(const struct facts *facts);

#endif

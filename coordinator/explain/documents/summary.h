/* Adds the concerns to the documents of `status`, for the whole group (status.c) or for one service
 * (service.c): a summary in one sentence, its level, and the list of concerns. */
#ifndef EXPLAIN_DOCUMENTS_SUMMARY_H
#define EXPLAIN_DOCUMENTS_SUMMARY_H

#include "explain/document_parts.h"

/* Sets the keys `summary`, `level` and `concerns` in the document `status`. */
void document_summarize(const struct facts *facts, json_t *status);

/* Sets `summary` and `level` of a document about one service, and returns its concerns as lines. */
json_t *document_summarize_service(const struct facts *facts, uint32_t service, json_t *object);

/* Returns a sentence on what the number of voting regions means for the next failover. Returns NULL
 * if no service is managed, or there is no quorum. */
json_t *document_outlook(const struct facts *facts);

#endif

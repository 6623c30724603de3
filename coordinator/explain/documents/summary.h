/* The concerns as documents show them. */
#ifndef EXPLAIN_DOCUMENTS_SUMMARY_H
#define EXPLAIN_DOCUMENTS_SUMMARY_H

#include "explain/document_parts.h"

/* Sets `summary`, `level` and `concerns` of `status`. */
void document_summarize(const struct facts *facts, json_t *status);

/* Sets `summary` and `level` of a document about one service, and returns its concerns as lines. */
json_t *document_summarize_service(const struct facts *facts, uint32_t service, json_t *object);

/* What the number of voting regions means for the next failure; NULL: there is nothing to vote on,
 * or no quorum. */
json_t *document_outlook(const struct facts *facts);

#endif

/* Shares of failed probes, as the nodes report them. */
#ifndef EXPLAIN_DOCUMENTS_ERRORS_H
#define EXPLAIN_DOCUMENTS_ERRORS_H

#include "explain/concerns.h"
#include "explain/document_parts.h"

/* [{region, check, percent, day_percent}] for each region in which a critical check has failed in
 * the last 24 hours. The shares are those that a majority of the reporting nodes has reached. */
json_t *document_errors(const struct facts *facts, uint32_t service);

/* Appends "us-east-1 fails 38% of its probes (check api: status 503)". */
void document_say_errors(const struct facts *facts, uint32_t service, uint32_t region,
                         char text[CONCERN_TEXT_SIZE]);

#endif

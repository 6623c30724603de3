/* The shares of failed probes in each region, as the nodes report them. `status`, `explain` and the
 * concerns about errors show these shares. */
#ifndef EXPLAIN_DOCUMENTS_ERRORS_H
#define EXPLAIN_DOCUMENTS_ERRORS_H

#include "explain/concerns.h"
#include "explain/document_parts.h"

/* Returns [{region, check, percent, day_percent}], with a row for each region in which a critical
 * check has failed in the last 24 hours. The shares are those that a majority of the reporting
 * nodes has reached. */
json_t *document_errors(const struct facts *facts, uint32_t service);

/* Appends "us-east-1 fails 38% of its probes (check api: status 503)". */
void document_say_errors(const struct facts *facts, uint32_t service, uint32_t region,
                         char text[CONCERN_TEXT_SIZE]);

#endif

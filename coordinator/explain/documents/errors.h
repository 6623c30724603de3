/* The shares of failed probes in each region, as the nodes report them. `status`, `explain` and the
 * concerns about errors show these shares. */
#ifndef EXPLAIN_DOCUMENTS_ERRORS_H
#define EXPLAIN_DOCUMENTS_ERRORS_H

#include "explain/concerns.h"
#include "explain/document_parts.h"

/* Returns the JSON array [{region, check, percent, day_percent}], with an entry for each region in
 * which a critical check has failed in the last 24 hours. `percent` is the current share of failed
 * probes, and `day_percent` is the worst share of those 24 hours. Each is the median of the shares
 * that the nodes report. */
json_t *document_errors(const struct facts *facts, uint32_t service);

/* Appends "us-east-1 fails 38% of its probes (check api: status 503)". */
void document_say_errors(const struct facts *facts, uint32_t service, uint32_t region,
                         char text[CONCERN_TEXT_SIZE]);

#endif

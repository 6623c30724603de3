/* What the web page takes from other documents. */
#ifndef EXPLAIN_DOCUMENTS_WITHHELD_H
#define EXPLAIN_DOCUMENTS_WITHHELD_H

#include "explain/document_parts.h"

/* A new object with these keys of `from`. `keys` has a blank between two keys. */
json_t *document_pick(const json_t *from, const char *keys);

/* The runs of a service ("": of all), without programs' output and arguments, and with only the
 * host of a URL. */
json_t *document_runs_for_http(const struct facts *facts, const char *service);

#endif

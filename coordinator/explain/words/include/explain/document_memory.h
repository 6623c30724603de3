/* Detects JSON documents (explain/documents.h) that are incomplete because memory ran out. The
 * functions that build them don't check every allocation, and leave a part out when one fails. Each
 * thread has an out-of-memory flag that records such a failure. The flag is checked before a
 * document is sent to its reader. */
#ifndef EXPLAIN_DOCUMENT_MEMORY_H
#define EXPLAIN_DOCUMENT_MEMORY_H

#include <jansson.h>
#include <stddef.h>

/* Makes every failed allocation in the JSON library jansson set this thread's out-of-memory flag.
 * Call this before the first JSON document is built; further calls have no effect. */
void document_memory_watch(void);
/* Sets this thread's out-of-memory flag. Call this when an allocation outside jansson has
 * failed. */
void document_memory_lack(void);
/* Returns this thread's out-of-memory flag, and clears it. */
bool document_memory_lacked(void);

/* Returns the JSON document as text, which the caller must free. Returns NULL if `document` is
 * NULL, or if memory ran out while it was built or rendered. Releases the document, and clears this
 * thread's out-of-memory flag. */
char *document_render(json_t *document, size_t flags);

#endif

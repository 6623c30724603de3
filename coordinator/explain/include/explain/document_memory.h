/* Detects documents that are incomplete for lack of memory. The builders don't check every
 * allocation, and leave a part out when one fails. A flag for each thread records the failure, and
 * the flag is checked before a document is sent to its reader. */
#ifndef EXPLAIN_DOCUMENT_MEMORY_H
#define EXPLAIN_DOCUMENT_MEMORY_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Makes jansson's failed allocations set the flag. Call this before the first document is built;
 * further calls have no effect. */
void document_memory_watch(void);
/* Sets the flag. Call this when an allocation outside jansson has failed. */
void document_memory_lack(void);
/* Returns this thread's flag, and clears it. */
bool document_memory_lacked(void);

/* Returns the document as text, which the caller must free. Returns NULL if `document` is NULL, or
 * if memory ran out while it was built or rendered. Releases the document, and clears the flag. */
char *document_render(json_t *document, size_t flags);

#endif

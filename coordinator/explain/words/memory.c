/* Notices when an allocation fails while a JSON document is being built, so that an incomplete
 * document is never sent. See explain/document_memory.h. Each thread has its own flag
 * `allocation_failed`, because the HTTP endpoints run on a thread of their own. */
#include "explain/document_memory.h"

#include <stdlib.h>

static thread_local bool allocation_failed;

static void *watched_malloc(size_t size_bytes) {
    void *memory = malloc(size_bytes);
    allocation_failed = allocation_failed || memory == NULL;
    return memory;
}

void document_memory_watch(void) {
    json_set_alloc_funcs(watched_malloc, free);
}

void document_memory_lack(void) {
    allocation_failed = true;
}

bool document_memory_lacked(void) {
    bool lacked = allocation_failed;
    allocation_failed = false;
    return lacked;
}

char *document_render(json_t *document, size_t flags) {
    char *text = document == NULL ? NULL : json_dumps(document, flags);
    json_decref(document);
    if (document_memory_lacked()) {
        free(text);
        text = NULL;
    }
    return text;
}

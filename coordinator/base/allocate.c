/* Allocates small objects, and ends the process if there is no memory. See base/allocate.h. */
#include "base/allocate.h"

#include <stdlib.h>
#include <string.h>

void *allocate_zeroed(size_t size_bytes) {
    void *memory = calloc(1, size_bytes);
    if (memory == NULL) {
        abort();
    }
    return memory;
}

char *allocate_text(const char *text) {
    char *copy = strdup(text);
    if (copy == NULL) {
        abort();
    }
    return copy;
}

#include "base/allocate.h"

#include <stdlib.h>

void *allocate_zeroed(size_t size_bytes) {
    void *memory = calloc(1, size_bytes);
    if (memory == NULL) {
        abort();
    }
    return memory;
}

/* Allocation of small objects. If there is no memory, these functions end the process, as libuv
 * and libbson do. The group is designed to survive the loss of a node, and a caller has no
 * better way to go on. Memory whose size a peer or a file chooses (frames, snapshots, specs)
 * comes from malloc, with an error path.
 *
 * The caller frees each result with free(). */
#ifndef BASE_ALLOCATE_H
#define BASE_ALLOCATE_H

#include <stddef.h>

void *allocate_zeroed(size_t size_bytes);

/* Returns a copy of `text`, which must not be NULL. */
char *allocate_text(const char *text);

#endif

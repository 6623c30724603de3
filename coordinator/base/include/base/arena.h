/* An arena provides the memory for encoding or decoding one message. Memory is allocated piece
 * by piece, and freed all at once. The total has a limit, so that a small hostile message can't
 * make the decoder allocate gigabytes. */
#ifndef BASE_ARENA_H
#define BASE_ARENA_H

#include <stddef.h>

#include <protobuf-c/protobuf-c.h>

struct arena_chunk;

struct arena {
    struct arena_chunk *chunks; /* newest first */
    size_t given_bytes;         /* allocated so far, in all chunks */
    size_t limit_bytes;
    /* An allocation has failed because malloc failed, and not because of the limit. */
    bool out_of_memory;
    /* For protobuf-c. It points to this arena, so an arena must not be copied. */
    ProtobufCAllocator allocator;
};

void arena_init(struct arena *arena, size_t limit_bytes);
void arena_finish(struct arena *arena);
/* Like arena_finish, but first overwrites the memory, which may hold a secret. */
void arena_forget(struct arena *arena);

/* Returns zeroed memory that is aligned for any type. Returns NULL if the limit would be
 * exceeded, or if malloc fails. */
void *arena_alloc(struct arena *arena, size_t size_bytes);

#endif

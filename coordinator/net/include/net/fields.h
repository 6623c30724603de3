/* Reads and writes the big-endian numbers of which the messages between nodes are made. The HELLO
 * message (net/hello.c) and Raft's messages (replica/wire.c) use these functions. */
#ifndef NET_FIELDS_H
#define NET_FIELDS_H

#include "base/buffer.h"

/* The unread rest of a message. A read beyond its end sets `failed`, and all later reads fail too.
 * So a decoder needs to check `failed` only once, after its last read. */
struct field_reader {
    const uint8_t *at;
    size_t left_bytes;
    bool failed;
};

/* Returns the next size_bytes bytes, or NULL if the read fails. */
const uint8_t *field_take(struct field_reader *reader, size_t size_bytes);
/* Returns the next number of size_bytes bytes, or 0 if the read fails. */
uint64_t field_take_number(struct field_reader *reader, size_t size_bytes);
/* Appends the lowest size_bytes bytes of `value`. A failure shows in to->failed. */
void field_put_number(struct buffer *to, uint64_t value, size_t size_bytes);

#endif

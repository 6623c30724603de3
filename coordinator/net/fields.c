/* The numbers in messages between nodes (see net/fields.h). */
#include "net/fields.h"

const uint8_t *field_take(struct field_reader *reader, size_t size_bytes) {
    if (reader->failed || reader->left_bytes < size_bytes) {
        reader->failed = true;
        return NULL;
    }
    const uint8_t *at = reader->at;
    reader->at += size_bytes;
    reader->left_bytes -= size_bytes;
    return at;
}

uint64_t field_take_number(struct field_reader *reader, size_t size_bytes) {
    const uint8_t *at = field_take(reader, size_bytes);
    uint64_t value = 0;
    for (size_t i = 0; at != NULL && i < size_bytes; i++) {
        value = value << 8 | at[i];
    }
    return value;
}

void field_put_number(struct buffer *to, uint64_t value, size_t size_bytes) {
    uint8_t *at = (uint8_t *)buffer_append_room(to, size_bytes);
    for (size_t i = 0; at != NULL && i < size_bytes; i++) {
        at[i] = (uint8_t)(value >> (8 * (size_bytes - 1 - i)));
    }
}

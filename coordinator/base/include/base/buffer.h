/* A growing array of bytes with an upper limit. An append fails if it would exceed the limit, or
 * if there is no memory. The failure is remembered in `failed`, so a long series of appends
 * needs only one check at its end. */
#ifndef BASE_BUFFER_H
#define BASE_BUFFER_H

#include <stddef.h>
#include <stdint.h>

struct buffer {
    char *data; /* once anything was appended, data[size_bytes] is NUL */
    size_t size_bytes;
    size_t capacity_bytes;
    size_t limit_bytes; /* 0 means no limit */
    bool failed;
    bool out_of_memory; /* the failure was a lack of memory, and not the limit */
};

void buffer_init(struct buffer *buffer, size_t limit_bytes);
void buffer_finish(struct buffer *buffer);
/* Like buffer_finish, but first overwrites the content, which may be a secret. */
void buffer_forget(struct buffer *buffer);
/* Empties the buffer and resets `failed`, but keeps the memory. */
void buffer_clear(struct buffer *buffer);
bool buffer_append(struct buffer *buffer, const void *bytes, size_t size_bytes);
/* Makes the content size_bytes longer, and returns the new bytes for the caller to fill. Returns
 * NULL on failure. */
char *buffer_append_room(struct buffer *buffer, size_t size_bytes);
bool buffer_append_text(struct buffer *buffer, const char *text);
bool buffer_append_format(struct buffer *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Appends the text, escaped so that troff (for manual pages) displays it unchanged. */
bool buffer_append_troff(struct buffer *buffer, const char *text);
/* Drops the first bytes (consumed input). */
void buffer_consume(struct buffer *buffer, size_t size_bytes);
/* Hands the memory (free with free()) to the caller, and leaves the buffer empty. */
char *buffer_take(struct buffer *buffer);

#endif

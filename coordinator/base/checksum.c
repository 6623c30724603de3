/* Adds checksums to small text files, and checks them (see base/checksum.h). */
#include "base/checksum.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MARKER "#"
#define JSON_MARKER "{\"checksum\":\""
#define HEX_DIGITS 8
#define TRAILER_BYTES (1 + sizeof TEXT_MARKER - 1 + HEX_DIGITS + 1)
#define JSON_HEAD_BYTES (sizeof JSON_MARKER - 1 + HEX_DIGITS + 2)

static_assert(TRAILER_BYTES == CHECKSUM_BYTES && JSON_HEAD_BYTES - 1 == CHECKSUM_JSON_BYTES,
              "the sizes in the header");

uint32_t checksum_of(const char *bytes, size_t size_bytes) {
    uint32_t hash = UINT32_C(0x811c9dc5);
    for (size_t i = 0; i < size_bytes; i++) {
        hash = (hash ^ (uint8_t)bytes[i]) * UINT32_C(0x01000193);
    }
    return hash;
}

static void make_trailer(const char *text, size_t size_bytes, char trailer[TRAILER_BYTES + 1]) {
    trailer[0] = '\0';
    (void)snprintf(trailer + 1, TRAILER_BYTES, TEXT_MARKER "%08" PRIx32 "\n",
                   checksum_of(text, size_bytes));
}

bool checksum_append(struct buffer *text) {
    char trailer[TRAILER_BYTES + 1];
    make_trailer(text->data, text->size_bytes, trailer);
    return buffer_append(text, trailer, TRAILER_BYTES);
}

bool checksum_strip(const char *bytes, size_t *size_bytes) {
    char trailer[TRAILER_BYTES + 1];
    size_t text_bytes = 0;
    /* Find where the file's text ends and its checksum begins. The checksum begins with a NUL and a
     * '#', and the text contains neither. Stopping at either character finds the checksum even if
     * the other character is damaged. */
    while (text_bytes < *size_bytes && bytes[text_bytes] != '\0' && bytes[text_bytes] != '#') {
        text_bytes++;
    }
    if (text_bytes == *size_bytes) {
        return true;
    }
    make_trailer(bytes, text_bytes, trailer);
    if (*size_bytes - text_bytes < TRAILER_BYTES ||
        memcmp(bytes + text_bytes, trailer, TRAILER_BYTES) != 0) {
        return false;
    }
    *size_bytes = text_bytes;
    return true;
}

static void make_json_head(const char *members, size_t size_bytes, char head[JSON_HEAD_BYTES + 1]) {
    (void)snprintf(head, JSON_HEAD_BYTES + 1, JSON_MARKER "%08" PRIx32 "\",",
                   checksum_of(members, size_bytes));
}

bool checksum_append_json(struct buffer *out, const char *object, size_t size_bytes) {
    char head[JSON_HEAD_BYTES + 1];
    assert(size_bytes > 0 && object[0] == '{');
    make_json_head(object + 1, size_bytes - 1, head);
    return buffer_append_text(out, head) && buffer_append(out, object + 1, size_bytes - 1);
}

bool checksum_json_holds(const char *bytes, size_t size_bytes) {
    char head[JSON_HEAD_BYTES + 1];
    size_t other_bytes = 0;
    for (size_t i = 0; i < strlen(JSON_MARKER); i++) {
        other_bytes += i >= size_bytes || bytes[i] != JSON_MARKER[i];
    }
    /* A file with a checksum begins with the text JSON_MARKER, but older versions wrote files
     * without a checksum. If more than one byte differs from JSON_MARKER, the file never had a
     * checksum, and is accepted. If only one byte differs, the file counts as damaged. */
    if (other_bytes > 1) {
        return true; /* no checksum */
    }
    if (size_bytes < JSON_HEAD_BYTES) {
        return false;
    }
    make_json_head(bytes + JSON_HEAD_BYTES, size_bytes - JSON_HEAD_BYTES, head);
    return memcmp(bytes, head, JSON_HEAD_BYTES) == 0;
}

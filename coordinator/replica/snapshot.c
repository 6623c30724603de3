/* Writes, checks and reads the bytes of a snapshot (see snapshot.h). */
#include "snapshot.h"

#include <assert.h>
#include <string.h>

#include "codec/state_codec.h"

/* A snapshot's first byte is one of these two protobuf tags, and shows whether it has a checksum.
 * The tags differ in four bits, so a flipped bit can't make a checksum look absent. */
#define TAG_VERSION 0x08  /* field 1 */
#define TAG_CHECKSUM 0x7a /* field 15, which noctua.proto reserves */

static void make_head(const uint8_t *snapshot, size_t size_bytes,
                      uint8_t head[SNAPSHOT_HEAD_BYTES]) {
    head[0] = TAG_CHECKSUM;
    head[1] = SNAPSHOT_HASH_BYTES;
    codec_hash(snapshot + SNAPSHOT_HEAD_BYTES, size_bytes - SNAPSHOT_HEAD_BYTES, head + 2);
}

enum snapshot_condition snapshot_check(const void *bytes, size_t size_bytes) {
    uint8_t head[SNAPSHOT_HEAD_BYTES];
    if (size_bytes > 0 && *(const uint8_t *)bytes == TAG_VERSION) {
        return SNAPSHOT_UNCHECKED;
    }
    if (size_bytes < sizeof head) {
        return SNAPSHOT_DAMAGED;
    }
    make_head(bytes, size_bytes, head);
    return memcmp(bytes, head, sizeof head) == 0 ? SNAPSHOT_INTACT : SNAPSHOT_DAMAGED;
}

enum error_code snapshot_encode(const struct state *state, struct buffer *out,
                                struct error *error) {
    assert(out->size_bytes == 0);
    if (buffer_append_room(out, SNAPSHOT_HEAD_BYTES) == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for a snapshot");
    }
    enum error_code code = codec_encode_state(state, out, error);
    if (code == ERROR_OK) {
        make_head((uint8_t *)out->data, out->size_bytes, (uint8_t *)out->data);
    }
    return code;
}

enum error_code snapshot_decode(const void *bytes, size_t size_bytes, struct state *into,
                                struct error *error) {
    enum snapshot_condition condition = snapshot_check(bytes, size_bytes);
    if (condition == SNAPSHOT_DAMAGED) {
        return error_set(error, ERROR_CORRUPT, "its checksum is wrong");
    }
    size_t head_bytes = condition == SNAPSHOT_INTACT ? SNAPSHOT_HEAD_BYTES : 0;
    enum error_code code = codec_decode_state((const uint8_t *)bytes + head_bytes,
                                              size_bytes - head_bytes, into, error);
    /* An unknown field or value normally means that a newer version of Noctua wrote the snapshot.
     * But every newer version writes a checksum. So if the snapshot has no checksum, the unknown
     * field or value must be damage. */
    if (code == ERROR_UNSUPPORTED && condition == SNAPSHOT_UNCHECKED) {
        return error_set(error, ERROR_CORRUPT, "it has a field or value that no version writes");
    }
    if (code != ERROR_OK && code != ERROR_UNSUPPORTED && code != ERROR_NO_MEMORY) {
        code = error->code = ERROR_CORRUPT;
    }
    return code;
}

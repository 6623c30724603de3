/* Backup files: what is accepted has one encoding only, and a refusal leaves the head alone. With
 * an odd first byte, the size and the checksums are made right, so that the input gets past them.
 */
#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>

#include "base/allocate.h"
#include "codec/backup_codec.h"
#include "fuzz.h"

enum { AT_SIZE = 20, AT_SEAL = 28, SEAL_BYTES = 8 };

static void make_checksums_right(uint8_t *file, size_t size_bytes) {
    uint64_t written_bytes = htobe64(size_bytes);
    uint8_t seal[SHA256_DIGEST_LENGTH];
    if (size_bytes >= AT_SEAL + SEAL_BYTES) {
        memcpy(file + AT_SIZE, &written_bytes, sizeof written_bytes);
        memcpy(file + AT_SEAL, SHA256(file, AT_SEAL, seal), SEAL_BYTES);
    }
    if (size_bytes >= AT_SEAL + SEAL_BYTES + CODEC_BACKUP_CHECKSUM_BYTES) {
        size_t covered_bytes = size_bytes - CODEC_BACKUP_CHECKSUM_BYTES;
        (void)SHA256(file, covered_bytes, file + covered_bytes);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct state *state;
    struct backup_head head;
    struct buffer again;
    state = state != NULL ? state : allocate_zeroed(sizeof *state);
    bool mends = fuzz_take(&data, &size) % 2 == 1;
    uint8_t *file = allocate_zeroed(size == 0 ? 1 : size);
    memcpy(file, data, size);
    if (mends) {
        make_checksums_right(file, size);
    }
    fuzz_taint(&head, sizeof head);
    buffer_init(&again, 0);
    if (codec_decode_backup(file, size, &head, state, NULL) == ERROR_OK) {
        enum error_code code = codec_encode_backup(state, head.node, head.wall_ms, &again, NULL);
        assert(code == ERROR_OK);
        assert(again.size_bytes == size && memcmp(again.data, file, size) == 0);
    } else {
        assert(fuzz_is_tainted(&head, sizeof head));
    }
    buffer_finish(&again);
    free(file);
    return 0;
}

/* Encodes, checks and decodes the file that `noctuactl backup` writes. That file holds Noctua's own
 * state, not a service's data. codec/backup_codec.h has the layout. */
#include "codec/backup_codec.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/text.h"

/* The offset of each field in a backup file, in bytes. */
enum {
    AT_VERSION = 16,
    AT_SIZE = AT_VERSION + 4,
    AT_SEAL = AT_SIZE + 8, /* the seal is a checksum of the fields before it */
    AT_LEVEL = AT_SEAL + 8,
    AT_INCARNATION = AT_LEVEL + 4,
    AT_INDEX = AT_INCARNATION + 8,
    AT_WALL = AT_INDEX + 8,
    AT_CLUSTER = AT_WALL + 8,
    AT_NODE = AT_CLUSTER + NAME_SIZE,
    AT_STATE = AT_NODE + NAME_SIZE,
};
static_assert(AT_STATE == CODEC_BACKUP_HEAD_BYTES, "another layout needs another version");

static const char magic[AT_VERSION] = "noctua backup\n";

static void put_number(uint8_t *to, size_t size_bytes, uint64_t number) {
    for (size_t i = size_bytes; i-- > 0; number >>= 8) {
        to[i] = (uint8_t)number;
    }
}

static uint64_t get_number(const uint8_t *from, size_t size_bytes) {
    uint64_t number = 0;
    for (size_t i = 0; i < size_bytes; i++) {
        number = number << 8 | from[i];
    }
    return number;
}

/* Computes a backup file's seal: the checksum of its first three fields, which are the magic text
 * ("noctua backup"), the format's version and the file's size. The computation uses the correct
 * magic text in place of the file's own. So a file whose seal matches is recognised as a backup
 * even if its magic text is damaged. */
static void make_seal(const uint8_t *file, uint8_t digest[CODEC_BACKUP_CHECKSUM_BYTES]) {
    uint8_t sealed[AT_SEAL];
    memcpy(sealed, file, sizeof sealed);
    memcpy(sealed, magic, sizeof magic);
    codec_hash(sealed, sizeof sealed, digest);
}

static void write_checksums(uint8_t *file, size_t size_bytes) {
    size_t covered_bytes = size_bytes - CODEC_BACKUP_CHECKSUM_BYTES;
    uint8_t seal[CODEC_BACKUP_CHECKSUM_BYTES];
    put_number(file + AT_SIZE, 8, size_bytes);
    make_seal(file, seal);
    memcpy(file + AT_SEAL, seal, AT_LEVEL - AT_SEAL);
    codec_hash(file, covered_bytes, file + covered_bytes);
}

enum error_code codec_encode_backup(const struct state *state, const char *node, uint64_t wall_ms,
                                    struct buffer *out, struct error *error) {
    assert(out->size_bytes == 0);
    if (!text_is_name(state->cluster, NAME_SIZE - 1) || !text_is_name(node, NAME_SIZE - 1)) {
        return error_set(error, ERROR_INVALID, "a backup needs the names of its group and node");
    }
    uint8_t head[AT_STATE] = {0};
    memcpy(head, magic, sizeof magic);
    put_number(head + AT_VERSION, 4, CODEC_BACKUP_VERSION);
    put_number(head + AT_LEVEL, 4, state->feature_level);
    put_number(head + AT_INCARNATION, 8, state->incarnation);
    put_number(head + AT_INDEX, 8, state->applied_index);
    put_number(head + AT_WALL, 8, wall_ms < TIME_MAX_MS ? wall_ms : TIME_MAX_MS);
    (void)text_copy((char *)head + AT_CLUSTER, NAME_SIZE, state->cluster);
    (void)text_copy((char *)head + AT_NODE, NAME_SIZE, node);
    (void)buffer_append(out, head, sizeof head);
    enum error_code code = codec_encode_state(state, out, error);
    if (code == ERROR_OK && buffer_append_room(out, CODEC_BACKUP_CHECKSUM_BYTES) == NULL) {
        code = error_set(error, ERROR_NO_MEMORY, "no memory for a backup");
    }
    if (code == ERROR_OK) {
        write_checksums((uint8_t *)out->data, out->size_bytes);
    } else {
        buffer_clear(out);
    }
    return code;
}

static enum error_code refuse_damaged(struct error *error, const char *how) {
    return error_set(error, ERROR_CORRUPT, "the backup is damaged: %s. Use another copy", how);
}

/* Checks the magic text and the seal (the checksum of the first three fields), with which every
 * version of the format begins. */
static enum error_code check_beginning(const uint8_t *file, size_t size_bytes,
                                       struct error *error) {
    if (size_bytes == 0) {
        return error_set(error, ERROR_INVALID, "the file is empty, so it holds no backup");
    }
    bool has_magic = memcmp(file, magic, size_bytes < AT_VERSION ? size_bytes : AT_VERSION) == 0;
    bool is_sealed = false;
    if (size_bytes >= AT_LEVEL) {
        uint8_t seal[CODEC_BACKUP_CHECKSUM_BYTES];
        make_seal(file, seal);
        is_sealed = memcmp(seal, file + AT_SEAL, AT_LEVEL - AT_SEAL) == 0;
    }
    if (!has_magic && !is_sealed) {
        return error_set(error, ERROR_INVALID,
                         "the file isn't a backup of Noctua. If the backup was compressed or "
                         "encrypted, unpack it first");
    }
    if (size_bytes < AT_LEVEL) {
        return error_set(error, ERROR_CORRUPT,
                         "the backup is cut short: only %zu bytes are left. Use another copy",
                         size_bytes);
    }
    return has_magic && is_sealed ? ERROR_OK : refuse_damaged(error, "its first bytes are wrong");
}

/* Checks that the file has all the bytes that were written, unchanged, and no others. */
static enum error_code check_whole(const uint8_t *file, size_t size_bytes, struct error *error) {
    assert(size_bytes >= AT_LEVEL); /* check_beginning has refused a shorter file */
    uint64_t written_bytes = get_number(file + AT_SIZE, 8);
    if (size_bytes < written_bytes) {
        return error_set(error, ERROR_CORRUPT,
                         "the backup is cut short: it has %zu of its %" PRIu64
                         " bytes. Use another copy",
                         size_bytes, written_bytes);
    }
    if (size_bytes > written_bytes) {
        return error_set(error, ERROR_CORRUPT,
                         "the backup is damaged: it has %zu bytes, but was written with %" PRIu64
                         ". Use another copy",
                         size_bytes, written_bytes);
    }
    size_t covered_bytes = size_bytes - CODEC_BACKUP_CHECKSUM_BYTES;
    uint8_t checksum[CODEC_BACKUP_CHECKSUM_BYTES];
    codec_hash(file, covered_bytes, checksum);
    if (memcmp(checksum, file + covered_bytes, sizeof checksum) != 0) {
        return refuse_damaged(error, "its checksum is wrong");
    }
    return ERROR_OK;
}

/* Copies the name of the group or node from a backup file's header. Returns false if the name is
 * invalid, or isn't padded with NULs. */
static bool get_name(const uint8_t *from, char name[NAME_SIZE]) {
    char padded[NAME_SIZE] = {0};
    memcpy(padded, from, strnlen((const char *)from, NAME_SIZE - 1));
    memcpy(name, padded, NAME_SIZE);
    return memcmp(padded, from, NAME_SIZE) == 0 && text_is_name(padded, NAME_SIZE - 1);
}

static enum error_code read_head(const uint8_t *file, size_t size_bytes,
                                 struct backup_head *ret_head, struct error *error) {
    uint64_t version = get_number(file + AT_VERSION, 4);
    if (version > CODEC_BACKUP_VERSION) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "a newer version of Noctua wrote the backup, in format %" PRIu64
                         "; this version reads format %d. Install that version",
                         version, CODEC_BACKUP_VERSION);
    }
    struct backup_head head = {0};
    if (version == 0 || size_bytes < AT_STATE + CODEC_BACKUP_CHECKSUM_BYTES ||
        !get_name(file + AT_CLUSTER, head.cluster) || !get_name(file + AT_NODE, head.node) ||
        get_number(file + AT_WALL, 8) > TIME_MAX_MS) {
        return refuse_damaged(error, "its head is malformed");
    }
    head.feature_level = (uint32_t)get_number(file + AT_LEVEL, 4);
    head.incarnation = get_number(file + AT_INCARNATION, 8);
    head.index = get_number(file + AT_INDEX, 8);
    head.wall_ms = get_number(file + AT_WALL, 8);
    *ret_head = head;
    return ERROR_OK;
}

enum error_code codec_check_backup(const void *bytes, size_t size_bytes,
                                   struct backup_head *ret_head, struct error *error) {
    if (size_bytes > CODEC_BACKUP_SIZE_MAX) {
        return error_set(error, ERROR_LIMIT, "the file has %zu bytes, but a backup at most %d",
                         size_bytes, CODEC_BACKUP_SIZE_MAX);
    }
    enum error_code code = check_beginning(bytes, size_bytes, error);
    code = code == ERROR_OK ? check_whole(bytes, size_bytes, error) : code;
    return code == ERROR_OK ? read_head(bytes, size_bytes, ret_head, error) : code;
}

static enum error_code read_state(const uint8_t *file, size_t size_bytes,
                                  const struct backup_head *head, struct state *into,
                                  struct error *error) {
    if (head->feature_level > FEATURE_LEVEL_NEWEST) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "a newer version of Noctua wrote the backup, at feature level %" PRIu32
                         "; this version has level %d. Install that version",
                         head->feature_level, FEATURE_LEVEL_NEWEST);
    }
    struct error why;
    enum error_code code = codec_decode_state(
        file + AT_STATE, size_bytes - AT_STATE - CODEC_BACKUP_CHECKSUM_BYTES, into, &why);
    if (code != ERROR_OK) {
        bool keeps_code = code == ERROR_NO_MEMORY || code == ERROR_UNSUPPORTED;
        return error_set(error, keeps_code ? code : ERROR_CORRUPT,
                         "the backup's checksum is right, but its state can't be read: %s",
                         why.message);
    }
    if (!text_equal(into->cluster, head->cluster) || into->incarnation != head->incarnation ||
        into->applied_index != head->index || into->feature_level != head->feature_level) {
        return refuse_damaged(error, "its head describes another state");
    }
    return ERROR_OK;
}

enum error_code codec_decode_backup(const void *bytes, size_t size_bytes,
                                    struct backup_head *ret_head, struct state *into,
                                    struct error *error) {
    struct backup_head head = {0};
    enum error_code code = codec_check_backup(bytes, size_bytes, &head, error);
    code = code == ERROR_OK ? read_state(bytes, size_bytes, &head, into, error) : code;
    if (code == ERROR_OK) {
        *ret_head = head;
    }
    return code;
}

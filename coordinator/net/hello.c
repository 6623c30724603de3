/* Encodes and decodes the messages with which two nodes accept or refuse each other (see
 * hello.h). */
#include "hello.h"

#include <string.h>

#include "base/text.h"
#include "net/fields.h"

/* Copies the next size_bytes bytes. If the read fails, `to` stays as it is. */
static void read_bytes(struct field_reader *reader, void *to, size_t size_bytes) {
    const uint8_t *bytes = field_take(reader, size_bytes);
    if (bytes != NULL) {
        memcpy(to, bytes, size_bytes);
    }
}

static void read_text(struct field_reader *reader, char *to, size_t to_size) {
    size_t length = field_take_number(reader, 1);
    memset(to, 0, to_size);
    reader->failed = reader->failed || length >= to_size;
    read_bytes(reader, to, length);
    /* A NUL within the text would hide the rest of the text from every later check. */
    reader->failed = reader->failed || strlen(to) != length;
}

static void write_text(struct buffer *to, const char *text) {
    size_t length = strlen(text);
    field_put_number(to, length, 1);
    buffer_append(to, text, length);
}

void hello_encode(const struct peer_hello *hello, struct buffer *to) {
    field_put_number(to, HELLO_FORMAT, 1);
    write_text(to, hello->cluster);
    write_text(to, hello->node);
    field_put_number(to, hello->numeric_id, 8);
    field_put_number(to, hello->incarnation, 8);
    buffer_append(to, hello->storage_uuid, sizeof hello->storage_uuid);
    field_put_number(to, hello->boot, 8);
    field_put_number(to, hello->last_log_index, 8);
    field_put_number(to, hello->feature_level, 4);
    write_text(to, hello->version);
}

enum error_code hello_decode(const uint8_t *bytes, size_t size_bytes, struct peer_hello *ret_hello,
                             struct error *error) {
    struct field_reader reader = {.at = bytes, .left_bytes = size_bytes};
    struct peer_hello hello;
    memset(&hello, 0, sizeof hello);
    uint64_t format = field_take_number(&reader, 1);
    if (!reader.failed && format != HELLO_FORMAT) {
        return error_set(error, ERROR_PROTOCOL, "HELLO of format %u, not %d", (unsigned)format,
                         HELLO_FORMAT);
    }
    read_text(&reader, hello.cluster, sizeof hello.cluster);
    read_text(&reader, hello.node, sizeof hello.node);
    hello.numeric_id = field_take_number(&reader, 8);
    hello.incarnation = field_take_number(&reader, 8);
    read_bytes(&reader, hello.storage_uuid, sizeof hello.storage_uuid);
    hello.boot = field_take_number(&reader, 8);
    hello.last_log_index = field_take_number(&reader, 8);
    hello.feature_level = (uint32_t)field_take_number(&reader, 4);
    read_text(&reader, hello.version, sizeof hello.version);
    if (reader.failed || reader.left_bytes != 0) {
        return error_set(error, ERROR_PROTOCOL, "malformed HELLO of %zu bytes", size_bytes);
    }
    if (!text_is_name(hello.cluster, TLS_NAME_SIZE - 1) ||
        !text_is_name(hello.node, TLS_NAME_SIZE - 1) || hello.numeric_id == 0 ||
        !text_is_utf8(hello.version, strlen(hello.version))) {
        return error_set(error, ERROR_PROTOCOL, "HELLO with an invalid name");
    }
    *ret_hello = hello;
    return ERROR_OK;
}

void refusal_encode(const struct refusal *refusal, struct buffer *to) {
    struct refusal whole = *refusal;
    size_t length = strlen(whole.reason);
    /* A reason that was cut to fit may end in the middle of a UTF-8 character. Drop that part. */
    while (length > 0 && !text_is_utf8(whole.reason, length)) {
        whole.reason[--length] = '\0';
    }
    field_put_number(to, whole.code, 2);
    write_text(to, whole.reason);
}

enum error_code refusal_decode(const uint8_t *bytes, size_t size_bytes, struct refusal *ret_refusal,
                               struct error *error) {
    struct field_reader reader = {.at = bytes, .left_bytes = size_bytes};
    struct refusal refusal;
    uint64_t code = field_take_number(&reader, 2);
    read_text(&reader, refusal.reason, sizeof refusal.reason);
    if (reader.failed || reader.left_bytes != 0 || code == PEERS_REFUSAL_NONE ||
        !text_is_utf8(refusal.reason, strlen(refusal.reason))) {
        return error_set(error, ERROR_PROTOCOL, "malformed REFUSED of %zu bytes", size_bytes);
    }
    refusal.code = code <= PEERS_REFUSAL_REMOVED ? (enum peers_refusal)code : PEERS_REFUSAL_OTHER;
    *ret_refusal = refusal;
    return ERROR_OK;
}

enum { CLAIM_HAS_LOG = 1, CLAIM_HAS_ADOPTED = 2, CLAIM_HAS_QUORUM = 4, CLAIM_FLAGS_MAX = 7 };

void claim_encode(const struct claim *claim, struct buffer *to) {
    field_put_number(to, claim->group, 8);
    field_put_number(to, claim->incarnation, 8);
    field_put_number(to,
                     (claim->has_log ? CLAIM_HAS_LOG : 0) |
                         (claim->has_adopted ? CLAIM_HAS_ADOPTED : 0) |
                         (claim->has_quorum ? CLAIM_HAS_QUORUM : 0),
                     1);
    write_text(to, claim->host);
    field_put_number(to, claim->port, 2);
}

enum error_code claim_decode(const uint8_t *bytes, size_t size_bytes, struct claim *ret_claim,
                             struct error *error) {
    struct field_reader reader = {.at = bytes, .left_bytes = size_bytes};
    struct claim claim = {0};
    claim.group = field_take_number(&reader, 8);
    claim.incarnation = field_take_number(&reader, 8);
    uint64_t flags = field_take_number(&reader, 1);
    read_text(&reader, claim.host, sizeof claim.host);
    claim.port = (uint16_t)field_take_number(&reader, 2);
    if (reader.failed || reader.left_bytes != 0 || flags > CLAIM_FLAGS_MAX ||
        strpbrk(claim.host, " \n") != NULL) {
        return error_set(error, ERROR_PROTOCOL, "malformed CLAIM of %zu bytes", size_bytes);
    }
    claim.has_log = (flags & CLAIM_HAS_LOG) != 0;
    claim.has_adopted = (flags & CLAIM_HAS_ADOPTED) != 0;
    claim.has_quorum = (flags & CLAIM_HAS_QUORUM) != 0;
    *ret_claim = claim;
    return ERROR_OK;
}

const char *peers_refusal_text(enum peers_refusal refusal) {
    switch (refusal) {
#define X(name, number, text)                                                                      \
    case PEERS_REFUSAL_##name:                                                                     \
        return text;
        PEERS_REFUSAL_TABLE(X)
#undef X
    }
    return "refused";
}

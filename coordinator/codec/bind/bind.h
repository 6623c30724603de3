/* Converts between protobuf messages and the structs of core. A table describes each struct,
 * with one row for each field of its message, in the order of the field numbers. The same rows
 * serve to encode, to decode and to check limits. A test also checks that the rows cover every
 * byte of the struct, so no member of the state can be forgotten.
 *
 * In the names here, "core" is the struct and "wire" is the message. The offsets and types in
 * the message come from protobuf-c's descriptor, whose field i belongs to row i. */
#ifndef CODEC_BIND_H
#define CODEC_BIND_H

#include <stddef.h>
#include <stdint.h>

#include <protobuf-c/protobuf-c.h>

#include "base/arena.h"
#include "base/buffer.h"
#include "base/error.h"
#include "core/limits.h"

/* The limit of log indexes, terms, epochs and counters. JSON numbers are exact up to here. */
#define BIND_INDEX_MAX (UINT64_C(1) << 53)
#define BIND_ID_MAX (UINT64_MAX >> 1) /* node ids have 63 bits */

enum bind_shape {
    BIND_ONE,
    BIND_COUNTED, /* an array, with a member that counts its elements */
    /* Like COUNTED, but an earlier field has set the count, and the array must match it. */
    BIND_FOLLOWS,
    /* An array without a count, whose indexes matter. Empty elements at its end are not encoded. */
    BIND_PLACES,
    /* A ring buffer with the last `max` elements of an ever-growing count. The oldest element is
     * encoded first. */
    BIND_RING,
};

enum bind_kind {
    BIND_NUMBER,
    BIND_BOOL,
    BIND_ENUM,
    BIND_NAME,   /* text_is_name */
    BIND_TEXT,   /* UTF-8 */
    BIND_OPAQUE, /* bytes of a fixed length; not encoded if all are zero */
    BIND_BYTES,  /* bytes, with a member that holds their number */
    BIND_MESSAGE,
};

struct bind_table;

struct bind_row {
    const char *name; /* of the protobuf field */
    size_t core;      /* offset of the member in the struct */
    size_t size;      /* size of the member, or of one element if it is an array */
    /* Offset of the member that counts the elements or bytes. It is a uint64_t for BIND_RING,
     * and otherwise a uint32_t. */
    size_t count;
    uint64_t low, high;             /* NUMBER, ENUM: both included */
    const struct bind_table *table; /* MESSAGE */
    uint32_t max;                   /* elements */
    enum bind_shape shape;
    enum bind_kind kind;
    bool or_none; /* a NUMBER may also be NONE_INDEX, and a NAME may be "" */
    bool utf8;    /* BYTES */
};

struct bind_table {
    const ProtobufCMessageDescriptor *descriptor;
    size_t core_size;
    const struct bind_row *rows;
    uint32_t row_count;
};

#define BIND_MEMBER(type, member) (((type *)0)->member)
#define BIND_AT(type, field, member_kind)                                                          \
    .name = #field, .kind = (member_kind), .core = offsetof(type, field),                          \
    .size = sizeof BIND_MEMBER(type, field)
#define BIND_EACH(type, field, member_kind)                                                        \
    .name = #field, .kind = (member_kind), .core = offsetof(type, field),                          \
    .size = sizeof BIND_MEMBER(type, field)[0],                                                    \
    .max = sizeof BIND_MEMBER(type, field) / sizeof BIND_MEMBER(type, field)[0]

#define ROW_NUMBER(type, field, highest) {BIND_AT(type, field, BIND_NUMBER), .high = (highest)}
#define ROW_INDEX(type, field) ROW_NUMBER(type, field, BIND_INDEX_MAX)
#define ROW_TIME(type, field) ROW_NUMBER(type, field, TIME_MAX_MS)
#define ROW_ID(type, field) ROW_NUMBER(type, field, BIND_ID_MAX)
#define ROW_ANY(type, field)                                                                       \
    ROW_NUMBER(type, field, sizeof BIND_MEMBER(type, field) == 8 ? UINT64_MAX : UINT32_MAX)
#define ROW_PLACE(type, field, limit)                                                              \
    {BIND_AT(type, field, BIND_NUMBER), .high = (limit) - 1, .or_none = true}
#define ROW_BOOL(type, field) {BIND_AT(type, field, BIND_BOOL), .high = 1}
#define ROW_ENUM(type, field, enum_count)                                                          \
    {BIND_AT(type, field, BIND_ENUM), .high = (enum_count) - 1}
#define ROW_NAME(type, field) {BIND_AT(type, field, BIND_NAME)}
#define ROW_NAME_OR_NONE(type, field) {BIND_AT(type, field, BIND_NAME), .or_none = true}
#define ROW_TEXT(type, field) {BIND_AT(type, field, BIND_TEXT)}
/* A struct marked_text is two fields. */
#define ROW_MARKED_TEXT(type, field)                                                               \
    {.name = #field,                                                                               \
     .kind = BIND_TEXT,                                                                            \
     .core = offsetof(type, field) + offsetof(struct marked_text, whole),                          \
     .size = MARKED_TEXT_SIZE}
#define ROW_OWN_LENGTH(type, field)                                                                \
    {.name = #field "_own_length",                                                                 \
     .kind = BIND_NUMBER,                                                                          \
     .core = offsetof(type, field) + offsetof(struct marked_text, own_length),                     \
     .size = sizeof BIND_MEMBER(type, field).own_length,                                           \
     .high = MARKED_TEXT_SIZE - 1}
#define ROW_OPAQUE(type, field) {BIND_AT(type, field, BIND_OPAQUE)}
#define ROW_BYTES(type, field, size_field, is_utf8)                                                \
    {BIND_AT(type, field, BIND_BYTES), .count = offsetof(type, size_field), .utf8 = (is_utf8)}
#define ROW_MESSAGE(type, field, of) {BIND_AT(type, field, BIND_MESSAGE), .table = &(of)}
#define ROW_COUNTED(type, field, count_field, of)                                                  \
    {BIND_EACH(type, field, BIND_MESSAGE), .shape = BIND_COUNTED,                                  \
     .count = offsetof(type, count_field), .table = &(of)}
#define ROW_FOLLOWS(type, field, count_field, of)                                                  \
    {BIND_EACH(type, field, BIND_MESSAGE), .shape = BIND_FOLLOWS,                                  \
     .count = offsetof(type, count_field), .table = &(of)}
#define ROW_RING(type, field, count_field, of)                                                     \
    {BIND_EACH(type, field, BIND_MESSAGE), .shape = BIND_RING,                                     \
     .count = offsetof(type, count_field), .table = &(of)}
#define ROW_PLACES(type, field, of)                                                                \
    {BIND_EACH(type, field, BIND_MESSAGE), .shape = BIND_PLACES, .table = &(of)}
#define ROW_COUNTED_NUMBERS(type, field, count_field, highest)                                     \
    {BIND_EACH(type, field, BIND_NUMBER), .shape = BIND_COUNTED,                                   \
     .count = offsetof(type, count_field), .high = (highest)}
#define ROW_PLACES_NUMBERS(type, field, highest)                                                   \
    {BIND_EACH(type, field, BIND_NUMBER), .shape = BIND_PLACES, .high = (highest)}
#define ROW_PLACES_TEXTS(type, field) {BIND_EACH(type, field, BIND_TEXT), .shape = BIND_PLACES}

#define BIND_TABLE(type, message_descriptor, table_rows)                                           \
    {.descriptor = &(message_descriptor),                                                          \
     .core_size = sizeof(type),                                                                    \
     .rows = (table_rows),                                                                         \
     .row_count = sizeof(table_rows) / sizeof(table_rows)[0]}

/* Defines the table `name`, which binds the struct `type` to a protobuf message. `message` is the
 * message's name as protobuf-c spells it, such as gate_reading. The other arguments are the rows.
 */
#define DEFINE_TABLE(name, type, message, ...)                                                     \
    const struct bind_table name = BIND_TABLE(type, noctua__##message##__descriptor,               \
                                              ((const struct bind_row[]){__VA_ARGS__}))

/* Whether every field has its default, so that the message would be empty. */
bool bind_is_default(const struct bind_table *table, const void *core);

/* Makes a message from the struct, in the arena. The message's texts and bytes point into the
 * struct. With `check`, values that bind_from_wire would refuse are refused here too
 * (ERROR_INVALID, ERROR_LIMIT). Without `check`, such values are encoded anyway, but a count or
 * text that exceeds its array fails an assertion. Can also fail with ERROR_NO_MEMORY. */
enum error_code bind_to_wire(const struct bind_table *table, struct arena *arena, const void *core,
                             bool check, ProtobufCMessage **ret, struct error *error);

/* Copies a message into a zeroed struct, and checks each value. An error message begins with the
 * path of the field. */
enum error_code bind_from_wire(const struct bind_table *table, const ProtobufCMessage *message,
                               void *core, struct error *error);

/* These two functions check one value against the limits in its row. Both encoding and decoding
 * use them. */
enum error_code bind_check_number(const struct bind_row *row, uint64_t value, struct error *error);
enum error_code bind_check_text(const struct bind_row *row, const char *text, size_t size_bytes,
                                struct error *error);

/* Returns the size of one element in the array that protobuf-c uses for a repeated field. */
size_t bind_element_size(const ProtobufCFieldDescriptor *field);

/* Parses bytes as a message in the arena; ERROR_PROTOCOL when they aren't one. */
enum error_code bind_unpack(const ProtobufCMessageDescriptor *descriptor, struct arena *arena,
                            const void *bytes, size_t size_bytes, const ProtobufCMessage **ret,
                            struct error *error);

/* Returns ERROR_UNSUPPORTED if the message has fields that this version doesn't know. */
enum error_code bind_check_known(const ProtobufCMessage *message, struct error *error);

/* Appends the encoded message to `out`. Fails, and leaves `out` unchanged, if the message is
 * larger than limit_bytes or there is no memory. */
enum error_code bind_pack(const ProtobufCMessage *message, size_t limit_bytes, struct buffer *out,
                          struct error *error);

/* Returns ERROR_PROTOCOL unless encoding the message gives exactly these bytes. */
enum error_code bind_check_canonical(const ProtobufCMessage *message, const void *bytes,
                                     size_t size_bytes, struct error *error);

#endif

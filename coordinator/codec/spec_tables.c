/* Binds the structs of the spec to their protobuf messages (bind/bind.h). Each struct TAG of
 * core/spec_fields.def gets a table TAG_table, with one row for each of its fields. */
#include "tables.h"

#include "core/spec.h"
#include "noctua.pb-c.h"

#define ROWS SPEC_JOIN(SPEC_STRUCT, _rows)
#define TABLE SPEC_JOIN(SPEC_STRUCT, _table)
#define DESCRIPTOR SPEC_JOIN(SPEC_JOIN(noctua__, SPEC_STRUCT), __descriptor)

#define ON_BEGIN(Message) static const struct bind_row ROWS[] = {
#define ON_SCALAR(name, kind, type, highest, ...)                                                  \
    {BIND_AT(struct SPEC_STRUCT, name, BIND_##kind), .high = (highest)},
#define ON_TEXT(name, kind, ...) ROW_##kind(struct SPEC_STRUCT, name),
#define ON_STRUCT(name, tag) ROW_MESSAGE(struct SPEC_STRUCT, name, tag##_table),
#define ON_LIST(name, tag, max, count, ...)                                                        \
    ROW_COUNTED(struct SPEC_STRUCT, name, count, tag##_table),
#define ON_REGION_LIST(name, count, ...)                                                           \
    ROW_COUNTED_NUMBERS(struct SPEC_STRUCT, name, count, REGION_MAX - 1),
#define ON_STRUCT_BY_REGION(name, tag) ROW_PLACES(struct SPEC_STRUCT, name, tag##_table),
#define ON_TEXT_BY_REGION(name, ...) ROW_PLACES_TEXTS(struct SPEC_STRUCT, name),
/* clang-format off */
#define ON_END }; \
    const struct bind_table TABLE = BIND_TABLE(struct SPEC_STRUCT, DESCRIPTOR, ROWS);
/* clang-format on */
#include "core/spec_fields.def"

/* The rest of this file only makes the compiler compare the rows with proto/noctua.proto. For each
 * message it declares a variable of protobuf-c's type, with one initializer for each row, or two
 * for a repeated field. A row without a field is an unknown member, and a field without a row is a
 * missing initializer. tests/unit/codec/test_tables.c compares their order and their types. */
#pragma GCC diagnostic error "-Wmissing-field-initializers"
#define MESSAGE SPEC_JOIN(SPEC_STRUCT, _message)
#define ONE(name) (typeof(MESSAGE.name))0,
#define REPEATED(name) ONE(n_##name) ONE(name)

/* clang-format off */
#define ON_BEGIN(Message) [[maybe_unused]] static const Noctua__##Message MESSAGE = {{0},
#define ON_SCALAR(name, ...) ONE(name)
#define ON_TEXT(name, ...) ONE(name)
#define ON_STRUCT(name, ...) ONE(name)
#define ON_LIST(name, ...) REPEATED(name)
#define ON_REGION_LIST(name, ...) REPEATED(name)
#define ON_STRUCT_BY_REGION(name, ...) REPEATED(name)
#define ON_TEXT_BY_REGION(name, ...) REPEATED(name)
#define ON_END };
/* clang-format on */
#include "core/spec_fields.def"

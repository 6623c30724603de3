/* Binds the structs of a ruling to their protobuf messages (bind/bind.h), with one row for each row
 * of core/ruling_fields.def. */
#include "tables.h"

#include "core/ruling.h"
#include "noctua.pb-c.h"

/* The limits of each KIND. */
#define ROW_OF_BOOL ROW_BOOL
#define ROW_OF_TIME ROW_TIME
#define ROW_OF_INDEX ROW_INDEX
#define ROW_OF_NUMBER ROW_ANY
#define ROW_OF_ALLOWANCE(type, name) ROW_ENUM(type, name, ALLOWANCE_COUNT)
#define ROW_OF_REGION(type, name) ROW_NUMBER(type, name, REGION_MAX - 1)
#define ROW_OF_REGION_BIT(type, name) ROW_NUMBER(type, name, UINT64_C(1) << (REGION_MAX - 1))

static const struct bind_row region_notes_rows[] = {
#define REGION_NOTES
#define X(name, KIND, ...) ROW_OF_##KIND(struct region_notes, name),
#include "core/ruling_fields.def"
};

static const struct bind_table region_notes_table =
    BIND_TABLE(struct region_notes, noctua__region_notes__descriptor, region_notes_rows);

static const struct bind_row ruling_rows[] = {
#define RULING
#define REGIONS(name) ROW_PLACES(struct ruling, name, region_notes_table),
#define X(name, KIND, ...) ROW_OF_##KIND(struct ruling, name),
#include "core/ruling_fields.def"
};

const struct bind_table ruling_table =
    BIND_TABLE(struct ruling, noctua__ruling__descriptor, ruling_rows);

/* As in spec_tables.c, the rest only makes the compiler compare the rows with proto/noctua.proto. A
 * row without a field is an unknown member, and a field without a row is a missing initializer. */
#pragma GCC diagnostic error "-Wmissing-field-initializers"

/* clang-format off */
[[maybe_unused]] static const Noctua__RegionNotes notes_message = {{0},
#define REGION_NOTES
#define X(name, ...) (typeof(notes_message.name))0,
#include "core/ruling_fields.def"
};

[[maybe_unused]] static const Noctua__Ruling ruling_message = {{0},
#define RULING
#define REGIONS(name) X(n_##name) X(name)
#define X(name, ...) (typeof(ruling_message.name))0,
#include "core/ruling_fields.def"
};
/* clang-format on */

/* The tables against both sides: each row is the field it claims to be, each byte of a struct is
 * bound by some row, and whatever is written is read back the same. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "core/command.h"
#include "core/lease.h"
#include "core/policy.h"
#include "fill.h"
#include "noctua.pb-c.h"
#include "numbers.h"
#include "tables.h"
#include "../same.h"

#define ARENA_LIMIT (64 * 1024 * 1024)

/* Every table that the codec uses, found by following the rows from the outermost tables. */
static const struct bind_table *all_tables[128];
static size_t table_count;

static void collect(const struct bind_table *table) {
    for (size_t i = 0; i < table_count; i++) {
        if (all_tables[i] == table) {
            return;
        }
    }
    assert_true(table_count < ARRAY_LENGTH(all_tables));
    all_tables[table_count++] = table;
    for (uint32_t i = 0; i < table->row_count; i++) {
        if (table->rows[i].kind == BIND_MESSAGE) {
            collect(table->rows[i].table);
        }
    }
}

static int collect_tables(void **state) {
    static const struct bind_table *const outermost[] = {
        &state_table,       &origin_table,        &lease_answer_table,
        &report_head_table, &report_window_table, &report_opinion_table,
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LENGTH(outermost); i++) {
        collect(outermost[i]);
    }
    for (unsigned kind = 1; kind < COMMAND_KIND_END; kind++) {
        if (kind != COMMAND_SPEC) {
            assert_non_null(command_table(kind));
            collect(command_table(kind));
        }
    }
    return 0;
}

static bool type_fits(const struct bind_row *row, const ProtobufCFieldDescriptor *field) {
    switch (row->kind) {
    case BIND_NUMBER:
        return (field->type == PROTOBUF_C_TYPE_UINT32 && row->size <= 4 &&
                row->high <= UINT32_MAX) ||
               (field->type == PROTOBUF_C_TYPE_UINT64 && row->size == 8);
    case BIND_BOOL:
        return field->type == PROTOBUF_C_TYPE_BOOL && row->size == sizeof(bool);
    case BIND_ENUM: {
        const ProtobufCEnumDescriptor *words = field->descriptor;
        return field->type == PROTOBUF_C_TYPE_ENUM && row->size == sizeof(int) &&
               words->n_values == row->high + 1 && numbers_are_compared(words);
    }
    case BIND_NAME:
        return field->type == PROTOBUF_C_TYPE_STRING && row->size == NAME_SIZE;
    case BIND_TEXT:
        return field->type == PROTOBUF_C_TYPE_STRING && row->size > 1;
    case BIND_OPAQUE:
    case BIND_BYTES:
        return field->type == PROTOBUF_C_TYPE_BYTES && row->shape == BIND_ONE;
    case BIND_MESSAGE:
        return field->type == PROTOBUF_C_TYPE_MESSAGE &&
               field->descriptor == row->table->descriptor && row->size == row->table->core_size;
    }
    return false;
}

static void assert_table_fits(const struct bind_table *table) {
    assert_int_equal(table->row_count, table->descriptor->n_fields);
    for (uint32_t i = 0; i < table->row_count; i++) {
        const struct bind_row *row = &table->rows[i];
        const ProtobufCFieldDescriptor *field = &table->descriptor->fields[i];
        bool repeated = field->label == PROTOBUF_C_LABEL_REPEATED;
        if (strcmp(row->name, field->name) != 0 || !type_fits(row, field) ||
            repeated != (row->shape != BIND_ONE) || (repeated && row->max == 0)) {
            fail_msg("%s: row %u is %s, field is %s", table->descriptor->name, i, row->name,
                     field->name);
        }
        /* Counts and sizes are stored as uint32_t. */
        assert_true(row->core + row->size <= table->core_size);
    }
}

TEST(each_row_is_its_field) {
    for (size_t i = 0; i < table_count; i++) {
        assert_table_fits(all_tables[i]);
    }
    assert_true(table_count >= 88);
    assert_null(command_table(0));
    assert_null(command_table(COMMAND_KIND_END));
}

TEST(each_number_is_that_of_the_proto) {
    assert_numbers_are_those_of_the_proto();
}

/* Command: field 10 + kind is of the kind's message, and there are no others. */
TEST(each_kind_has_its_field) {
    const ProtobufCMessageDescriptor *command = &noctua__command__descriptor;
    assert_int_equal(command->n_fields, 3 + COMMAND_KIND_END - 1);
    for (unsigned kind = 1; kind < COMMAND_KIND_END; kind++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(command, 10 + kind);
        assert_non_null(field);
        assert_true(field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF);
        char word[NAME_SIZE];
        assert_true(TEXT_COPY(word, command_kind_text((enum command_kind)kind)));
        for (char *at = word; *at != '\0'; at++) {
            if (*at == '-') {
                *at = '_';
            }
        }
        assert_string_equal(field->name, word);
        if (kind != COMMAND_SPEC) {
            assert_ptr_equal(field->descriptor, command_table(kind)->descriptor);
        }
    }
}

#if __has_builtin(__builtin_clear_padding)
static const struct bind_table *table_of(const char *message) {
    for (size_t i = 0; i < table_count; i++) {
        if (text_equal(all_tables[i]->descriptor->short_name, message)) {
            return all_tables[i];
        }
    }
    fail_msg("no table binds the message %s", message);
    return NULL;
}

/* Bytes of the struct that are bound by the table, set in `covered`. */
static void cover(const struct bind_table *table, unsigned char *covered) {
    for (uint32_t i = 0; i < table->row_count; i++) {
        const struct bind_row *row = &table->rows[i];
        size_t size = row->size * (row->shape == BIND_ONE ? 1 : row->max);
        memset(covered + row->core, 1, size);
        if (row->shape == BIND_COUNTED || row->kind == BIND_BYTES) {
            memset(covered + row->count, 1, sizeof(uint32_t));
        }
    }
}

static void assert_covers(const struct bind_table *table, const unsigned char *used, size_t size,
                          const char *name) {
    unsigned char *covered = allocate_zeroed(size);
    assert_int_equal(table->core_size, size);
    cover(table, covered);
    for (size_t i = 0; i < size; i++) {
        if (used[i] != 0 && covered[i] == 0) {
            fail_msg("%s: the byte at offset %zu is in no row", name, i);
        }
    }
    free(covered);
}

/* A struct of ones whose padding is then cleared shows which bytes are members'. */
#define ASSERT_COVERS(type, table)                                                                 \
    do {                                                                                           \
        typeof(type) *ones = malloc(sizeof *ones);                                                 \
        assert_non_null(ones);                                                                     \
        memset(ones, 0xff, sizeof *ones);                                                          \
        __builtin_clear_padding(ones);                                                             \
        assert_covers((table), (const unsigned char *)ones, sizeof *ones, #type);                  \
        free(ones);                                                                                \
    } while (0)
#define COMMAND_BODY(member) typeof(((struct command *)0)->member)

TEST(every_byte_of_core_is_bound) {
    ASSERT_COVERS(struct spec_region, table_of("SpecRegion"));
    ASSERT_COVERS(struct status_range, table_of("StatusRange"));
    ASSERT_COVERS(struct spec_check, table_of("SpecCheck"));
    ASSERT_COVERS(struct check_source, table_of("CheckSource"));
    ASSERT_COVERS(struct spec_zone, table_of("SpecZone"));
    ASSERT_COVERS(struct spec_record_value, table_of("SpecRecordValue"));
    ASSERT_COVERS(struct spec_record, table_of("SpecRecord"));
    ASSERT_COVERS(struct spec_policy, table_of("SpecPolicy"));
    ASSERT_COVERS(struct spec_mongo, table_of("SpecMongo"));
    ASSERT_COVERS(struct spec_capacity, table_of("SpecCapacity"));
    ASSERT_COVERS(struct spec_run_step, table_of("SpecRunStep"));
    ASSERT_COVERS(struct spec_run_input, table_of("SpecRunInput"));
    ASSERT_COVERS(struct run_input, table_of("RunInput"));
    ASSERT_COVERS(struct spec_latch, table_of("SpecLatch"));
    ASSERT_COVERS(struct spec_runbook, table_of("SpecRunbook"));
    ASSERT_COVERS(struct spec_service, table_of("SpecService"));
    ASSERT_COVERS(struct spec, table_of("Spec"));
    ASSERT_COVERS(struct gate_reading, table_of("GateReading"));
    ASSERT_COVERS(struct cited_report, table_of("CitedReport"));
    ASSERT_COVERS(struct plan, table_of("Plan"));
    ASSERT_COVERS(typeof(((struct plan *)0)->steps[0]), table_of("PlanStep"));
    ASSERT_COVERS(struct blob, table_of("Blob"));
    ASSERT_COVERS(struct command_origin, table_of("Origin"));
    ASSERT_COVERS(typeof(((struct command_nodes *)0)->nodes[0]), table_of("ConfiguredNode"));
    ASSERT_COVERS(struct node, table_of("Node"));
    ASSERT_COVERS(struct opinion, table_of("Opinion"));
    ASSERT_COVERS(typeof(((struct service *)0)->opinions[0]), table_of("OpinionRow"));
    ASSERT_COVERS(struct suspect, table_of("Suspect"));
    ASSERT_COVERS(struct step, table_of("Step"));
    ASSERT_COVERS(struct execution, table_of("Execution"));
    ASSERT_COVERS(struct debt, table_of("Debt"));
    ASSERT_COVERS(struct service, table_of("Service"));
    ASSERT_COVERS(struct override, table_of("Override"));
    ASSERT_COVERS(struct client, table_of("Client"));
    ASSERT_COVERS(struct event, table_of("Event"));
    ASSERT_COVERS(struct move, table_of("MoveRow"));
    ASSERT_COVERS(struct run_step, table_of("RunStep"));
    ASSERT_COVERS(struct run, table_of("Run"));
    ASSERT_COVERS(struct state, table_of("State"));
    ASSERT_COVERS(struct report_program, table_of("ReportProgram"));
    ASSERT_COVERS(struct lost_link, table_of("LostLink"));
    ASSERT_COVERS(struct report_checks, table_of("ObservedChecks"));
    ASSERT_COVERS(struct reach_entry, table_of("ReportRoute"));
    ASSERT_COVERS(struct report_opinion, table_of("ObservedOpinion"));
    ASSERT_COVERS(struct report_window, table_of("ObservedWindow"));
    ASSERT_COVERS(struct mongo_optime, table_of("MongoOptime"));
    ASSERT_COVERS(struct mongo_member, table_of("MongoMember"));
    ASSERT_COVERS(struct mongo_facts, table_of("MongoFacts"));
    ASSERT_COVERS(struct mongo_view, table_of("MongoView"));
    ASSERT_COVERS(struct command_nodes, command_table(COMMAND_NODES));
    ASSERT_COVERS(COMMAND_BODY(leader), command_table(COMMAND_LEADER));
    ASSERT_COVERS(COMMAND_BODY(feature), command_table(COMMAND_FEATURE));
    ASSERT_COVERS(struct command_opinion, command_table(COMMAND_OPINION));
    ASSERT_COVERS(struct command_expire, command_table(COMMAND_EXPIRE));
    ASSERT_COVERS(struct command_tick, command_table(COMMAND_TICK));
    ASSERT_COVERS(COMMAND_BODY(suspect), command_table(COMMAND_SUSPECT));
    ASSERT_COVERS(struct command_note, command_table(COMMAND_NOTE));
    ASSERT_COVERS(struct command_decide, command_table(COMMAND_DECIDE));
    ASSERT_COVERS(struct command_step, command_table(COMMAND_INTENT));
    ASSERT_COVERS(COMMAND_BODY(halt), command_table(COMMAND_HALT));
    ASSERT_COVERS(struct command_move, command_table(COMMAND_MOVE));
    ASSERT_COVERS(struct command_override, command_table(COMMAND_OVERRIDE));
    ASSERT_COVERS(struct command_choice, command_table(COMMAND_RELEASE));
    ASSERT_COVERS(struct command_run, command_table(COMMAND_RUN));
    ASSERT_COVERS(struct command_run_choice, command_table(COMMAND_RUN_CHOICE));
    ASSERT_COVERS(struct command_run_step, command_table(COMMAND_RUN_STEP));
    ASSERT_COVERS(struct command_decide, command_table(COMMAND_TURN));
    ASSERT_COVERS(struct command_repair, command_table(COMMAND_REPAIR));
    ASSERT_COVERS(struct command_raise, command_table(COMMAND_RAISE));
    ASSERT_COVERS(struct command_ruling, command_table(COMMAND_RULING));
    ASSERT_COVERS(struct ruling, table_of("Ruling"));
    ASSERT_COVERS(struct region_notes, table_of("RegionNotes"));
    ASSERT_COVERS(struct command_recover, command_table(COMMAND_RECOVER));
    ASSERT_COVERS(struct service_before, table_of("ServiceBefore"));
    ASSERT_COVERS(struct last_recovery, table_of("Recovery"));
    ASSERT_COVERS(struct command_outage, command_table(COMMAND_OUTAGE));
    ASSERT_COVERS(struct outage_notes, table_of("OutageNotes"));
    ASSERT_COVERS(struct outage_record, table_of("OutageRecord"));
    ASSERT_COVERS(struct command_slot, command_table(COMMAND_SLOT));
    ASSERT_COVERS(struct command_roster, command_table(COMMAND_ROSTER));
}
#else
TEST(every_byte_of_core_is_bound) {
    skip(); /* this compiler can't tell padding; another one runs it */
}
#endif

static void assert_round_trip(const struct bind_table *table, uint64_t seed) {
    void *before = calloc(1, table->core_size);
    void *after = calloc(1, table->core_size);
    assert_true(before != NULL && after != NULL);
    uint64_t random = seed;
    fill_struct(table, before, 3, &random);
    struct arena arena;
    struct error error = {0};
    arena_init(&arena, ARENA_LIMIT);
    struct buffer bytes = {0};
    ProtobufCMessage *message;
    const ProtobufCMessage *read;
    if (bind_to_wire(table, &arena, before, true, &message, &error) != ERROR_OK ||
        bind_pack(message, ARENA_LIMIT, &bytes, &error) != ERROR_OK ||
        bind_unpack(table->descriptor, &arena, bytes.data, bytes.size_bytes, &read, &error) !=
            ERROR_OK ||
        bind_from_wire(table, read, after, &error) != ERROR_OK) {
        fail_msg("%s, seed %llu: %s", table->descriptor->name, (unsigned long long)seed,
                 error.message);
    }
    assert_same(before, after, table->core_size);
    assert_int_equal(bind_is_default(table, before), bytes.size_bytes == 0);
    assert_int_equal(bind_check_canonical(message, bytes.data, bytes.size_bytes, &error), ERROR_OK);
    buffer_finish(&bytes);
    arena_finish(&arena);
    free(before);
    free(after);
}

static void assert_round_trips(const struct bind_table *table) {
    uint64_t rounds = table->core_size > 1000000 ? 3 : 50; /* what takes long is to compare */
    for (uint64_t seed = 1; seed <= rounds && table->row_count > 0; seed++) {
        assert_round_trip(table, seed);
    }
}

TEST(what_is_written_is_read_back) {
    for (size_t i = 0; i < table_count; i++) {
        assert_round_trips(all_tables[i]);
    }
}

/* At the limit an array is read and written, one beyond it is neither. */
static void assert_limit(const struct bind_table *table, const struct bind_row *row, void *core) {
    struct arena arena;
    struct error error;
    arena_init(&arena, ARENA_LIMIT);
    ProtobufCMessage *message;
    uint64_t seed = 1;
    memset(core, 0, table->core_size);
    *(uint32_t *)((char *)core + row->count) = row->max;
    for (uint32_t e = 0; e < row->max && row->kind == BIND_MESSAGE; e++) {
        fill_struct(row->table, (char *)core + row->core + e * row->size, 0, &seed);
    }
    enum error_code code = bind_to_wire(table, &arena, core, true, &message, &error);
    /* Other rows may refuse their default (a name that must be there), never this one. */
    assert_true(code == ERROR_OK || strncmp(error.message, row->name, strlen(row->name)) != 0);
    *(uint32_t *)((char *)core + row->count) = row->max + 1;
    code = bind_to_wire(table, &arena, core, true, &message, &error);
    assert_true(code != ERROR_OK);
    arena_finish(&arena);
}

TEST(counts_end_at_their_limits) {
    uint32_t seen = 0;
    for (size_t i = 0; i < table_count; i++) {
        const struct bind_table *table = all_tables[i];
        void *core = malloc(table->core_size + 1); /* the empty command has no size */
        assert_non_null(core);
        for (uint32_t r = 0; r < table->row_count; r++) {
            if (table->rows[r].shape == BIND_COUNTED) {
                assert_limit(table, &table->rows[r], core);
                seen++;
            }
        }
        free(core);
    }
    assert_true(seen >= 10);
}

int main(void) {
    return test_run_all(collect_tables, NULL);
}

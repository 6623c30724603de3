/* Fills tables from JSON objects, as their columns describe (columns.h). */
#include "columns.h"

#include <assert.h>
#include <stdarg.h>

const char *as_text(struct cell *cell) {
    return field_text(cell->row, cell->key);
}

const char *as_parent_text(struct cell *cell) {
    return field_text(cell->parent, cell->key);
}

const char *as_number(struct cell *cell) {
    return cell_u64(field_u64(cell->row, cell->key), cell->text);
}

const char *as_number_or_none(struct cell *cell) {
    return field_is_null(cell->row, cell->key) ? "-" : as_number(cell);
}

const char *as_number_or_unknown(struct cell *cell) {
    return field_is_null(cell->row, cell->key) ? "?" : as_number(cell);
}

const char *as_duration(struct cell *cell) {
    return cell_duration(json_object_get(cell->row, cell->key), cell->text);
}

const char *cell_printf(struct cell *cell, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(cell->text, sizeof cell->text, format, arguments);
    va_end(arguments);
    return cell->text;
}

struct table table_with_columns(const struct column *columns) {
    const char *headings[TABLE_COLUMN_MAX];
    uint32_t count = 0;
    for (; columns[count].heading != NULL; count++) {
        assert(count < TABLE_COLUMN_MAX);
        headings[count] = columns[count].heading;
    }
    struct table table;
    table_init(&table, count);
    table_add(&table, headings);
    return table;
}

void table_add_object(struct table *table, const struct column *columns, const json_t *row,
                      const json_t *parent, size_t index) {
    struct cell cells[TABLE_COLUMN_MAX];
    const char *texts[TABLE_COLUMN_MAX];
    for (uint32_t i = 0; i < table->columns; i++) {
        cells[i] = (struct cell){
            .row = row, .key = columns[i].key, .parent = parent, .index = index, .column = i};
        texts[i] = columns[i].format(&cells[i]);
    }
    table_add(table, texts);
}

void table_add_array(struct table *table, const struct column *columns, const json_t *rows,
                     const json_t *parent) {
    for (size_t i = 0; i < json_array_size(rows); i++) {
        table_add_object(table, columns, json_array_get(rows, i), parent, i);
    }
}

struct table table_of(const struct column *columns, const json_t *parent, const char *key) {
    struct table table = table_with_columns(columns);
    table_add_array(&table, columns, json_object_get(parent, key), parent);
    return table;
}

void table_show(struct table table, FILE *out) {
    table_print(&table, out);
    table_finish(&table);
}

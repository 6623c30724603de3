/* Tables that are described as data. A view declares an array of columns, each with a heading, the
 * key of a JSON member and a format, and these functions turn an array of JSON objects into the
 * rows of a `struct table` (render.h). */
#ifndef CLIENT_COLUMNS_H
#define CLIENT_COLUMNS_H

#include "render.h"

#define CELL_TEXT_SIZE 1200

/* What a format receives to make the text of one cell. */
struct cell {
    const json_t *row;
    const char *key;           /* the column's key */
    const json_t *parent;      /* the object that the rows belong to */
    size_t index;              /* the row's position in its array */
    uint32_t column;           /* the column's position in the table */
    char text[CELL_TEXT_SIZE]; /* room for the result; empty when the format is called */
};

/* An array of columns ends with {0}. */
struct column {
    const char *heading;
    const char *key; /* NULL if the format chooses the members itself */
    /* Returns the cell's text. The table shows an empty text as "-". */
    const char *(*format)(struct cell *cell);
};

/* The formats that several views use. Each shows the member that the column's key names. */
const char *as_text(struct cell *cell);
const char *as_parent_text(struct cell *cell);       /* a member of the parent, not of the row */
const char *as_number(struct cell *cell);            /* a missing number is 0 */
const char *as_number_or_none(struct cell *cell);    /* a missing number is "-" */
const char *as_number_or_unknown(struct cell *cell); /* a missing number is "?" */
const char *as_duration(struct cell *cell);          /* milliseconds, as "2m10s" */

/* Formats into cell->text, and returns that text. */
__attribute__((format(printf, 2, 3))) const char *cell_printf(struct cell *cell, const char *format,
                                                              ...);

/* A table with the headings only. */
struct table table_with_columns(const struct column *columns);
/* Adds a row for the JSON object `row`. */
void table_add_object(struct table *table, const struct column *columns, const json_t *row,
                      const json_t *parent, size_t index);
/* Adds a row for each element of the JSON array `rows`. */
void table_add_array(struct table *table, const struct column *columns, const json_t *rows,
                     const json_t *parent);
/* A table with a row for each element of the array parent[key]. The caller finishes the table. */
struct table table_of(const struct column *columns, const json_t *parent, const char *key);
/* Prints the table and finishes it. */
void table_show(struct table table, FILE *out);

#endif

/* How noctuactl shows things: tables for people, and the server's documents as JSON or YAML. */
#ifndef CLIENT_RENDER_H
#define CLIENT_RENDER_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

/* The terminal, if there is one. A pipe or a file gets whole cells and no colours. */
struct screen {
    unsigned width;  /* columns; 0: no limit */
    unsigned height; /* lines; 0: no limit */
    bool colour;     /* false with NO_COLOR (no-color.org) or TERM=dumb */
};

struct screen screen_of(FILE *out);

/* Whether a result is good, needs attention, or is bad. The mood decides its colour. */
enum mood { MOOD_NONE, MOOD_GOOD, MOOD_CARE, MOOD_BAD };
/* Returns the escape sequence that begins the mood's colour. SCREEN_PLAIN ends the colour. */
const char *screen_colour(enum mood mood);
#define SCREEN_PLAIN "\033[0m"
#define SCREEN_HOME "\033[H\033[J" /* clears the screen */

/* Prints a document for people. */
typedef void (*view_function)(const json_t *document, FILE *out);

enum output { OUTPUT_TABLE, OUTPUT_JSON, OUTPUT_YAML };

#define TABLE_COLUMN_MAX 16

/* Rows of cells, printed with columns as wide as their widest cell; the last one isn't padded. */
struct table {
    char **cells;
    uint32_t columns, rows;
    uint32_t coloured; /* bits of columns, see table_colour */
    bool cuts;         /* each row has one line, and a cell that is too wide is cut */
};

void table_init(struct table *table, uint32_t columns);
/* One row; each cell is copied, NULL is "-". */
void table_add(struct table *table, const char *const *cells);
/* Colours the results in this column too. By default only the columns STATE, RESULT, VERDICT, ROLE
 * and IF ACTIVE DIED NOW have colours, so that a name such as "down" isn't taken for a result. */
void table_colour(struct table *table, uint32_t column);
void table_print(const struct table *table, FILE *out);
/* Like table_print, for the given screen. A cell that doesn't fit continues on further
 * lines. */
void table_print_on(const struct table *table, const struct screen *screen, FILE *out);
void table_finish(struct table *table);

/* These print GitHub's Markdown. They escape the text, so that it can't act as markup. */
void markdown_print_text(const char *text, FILE *out);
void table_print_markdown(const struct table *table, FILE *out);

void render_json(const json_t *document, FILE *out);
void render_yaml(const json_t *document, FILE *out);

/* The field_* functions read a member of a JSON object. A missing member is "", 0 or false. In a
 * text, newlines and control characters become blanks, so that it can't add lines or steer a
 * terminal. */
const char *field_text(const json_t *object, const char *key);
/* Like field_text, for a JSON string such as an element of an array. */
const char *line_of(json_t *text);
/* Writes the texts of an array into `to`, with `separator` between them. Returns `to`. */
char *join_lines(const json_t *array, const char *separator, char *to, size_t size);
uint64_t field_u64(const json_t *object, const char *key);
bool field_true(const json_t *object, const char *key);
bool field_is_null(const json_t *object, const char *key);
/* Whether field_text of the member is `value`. */
bool field_is(const json_t *object, const char *key, const char *value);

/* These search an array of objects for those whose member `key` has the text `value`. rows_find
 * returns the first one, or NULL. */
json_t *rows_find(const json_t *rows, const char *key, const char *value);
size_t rows_count(const json_t *rows, const char *key, const char *value);

/* Whether a row of the document `nodes` is a voting member of the group, even a silent one. */
bool node_is_voter(const json_t *node);

#define CELL_SIZE 96
/* "0.4s", "39s", "2m10s"; "-" for null. Returns cell. */
char *cell_duration(const json_t *value, char cell[CELL_SIZE]);
/* "~0.7", "~12,300"; "-" for null. */
char *cell_about(const json_t *value, char cell[CELL_SIZE]);
char *cell_u64(uint64_t value, char cell[CELL_SIZE]);
/* These format a member of an object. The text lives until the end of the enclosing block. */
#define DURATION_TEXT(object, key)                                                                 \
    cell_duration(json_object_get(object, key), (char[CELL_SIZE]){""})
#define NUMBER_TEXT(object, key) cell_u64(field_u64(object, key), (char[CELL_SIZE]){""})

#endif

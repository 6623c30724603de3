/* Prints tables, Markdown, JSON and YAML, and reads the members of documents for display. */
#include "render.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <yaml.h>

#include "base/allocate.h"
#include "base/buffer.h"
#include "base/number.h"
#include "base/text.h"
#include "prose.h"

/* --- the terminal --- */

#define WIDTH_MIN 40 /* narrowing cells any further makes a table unreadable */

struct screen screen_of(FILE *out) {
    struct screen screen = {0};
    struct winsize size;
    int fd = fileno(out);
    if (fd < 0 || isatty(fd) == 0) {
        return screen;
    }
    const char *term = getenv("TERM");
    const char *no_color = getenv("NO_COLOR");
    screen.colour = (no_color == NULL || no_color[0] == '\0') && term != NULL && term[0] != '\0' &&
                    !text_equal(term, "dumb");
    if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) {
        screen.width = size.ws_col < WIDTH_MIN ? WIDTH_MIN : size.ws_col;
        screen.height = size.ws_row;
    }
    return screen;
}

static enum mood screen_mood(const char *result) {
    static const char *const good[] = {"up", "ok", "pass", "done", "moved", "leader", NULL};
    static const char *const care[] = {
        "silent",      "degraded",  "unknown", "confirming", "suspect",       "moving",
        "vetoed",      "paused",    "skipped", "warning",    "maintenance",   "released",
        "not-adopted", "cancelled", "lapsed",  "aborted",    "waits for you", "waits for approval",
        NULL};
    static const char *const bad[] = {
        "DOWN",   "down",    "looks-down",        "errors",     "FAIL",
        "failed", "refused", "stopped",           "half-moved", "blocked",
        "stays",  "asks",    "records-elsewhere", NULL};
    static const char *const *const results[] = {
        [MOOD_GOOD] = good, [MOOD_CARE] = care, [MOOD_BAD] = bad};
    size_t length = strcspn(result, ":"); /* "blocked: cooldown" */
    for (enum mood mood = MOOD_GOOD; mood <= MOOD_BAD; mood++) {
        for (const char *const *word = results[mood]; *word != NULL; word++) {
            if (strlen(*word) == length && strncmp(*word, result, length) == 0) {
                return mood;
            }
        }
    }
    return MOOD_NONE;
}

const char *screen_colour(enum mood mood) {
    static const char *const colours[] = {"", "\033[32m", "\033[33m", "\033[1;31m"};
    return colours[mood];
}

/* --- tables --- */

void table_init(struct table *table, uint32_t columns) {
    assert(columns > 0 && columns <= TABLE_COLUMN_MAX);
    *table = (struct table){.columns = columns};
}

void table_add(struct table *table, const char *const *cells) {
    size_t count = (size_t)table->columns * (table->rows + 1);
    char **grown = realloc(table->cells, count * sizeof *grown);
    if (grown == NULL) {
        abort(); /* as base/allocate.h does */
    }
    table->cells = grown;
    char **row = grown + (size_t)table->columns * table->rows;
    for (uint32_t i = 0; i < table->columns; i++) {
        const char *cell = cells[i] == NULL || cells[i][0] == '\0' ? "-" : cells[i];
        row[i] = text_make_line(allocate_text(cell));
    }
    table->rows++;
}

static size_t cell_width(const char *cell) {
    size_t width = 0;
    for (const char *p = cell; *p != '\0'; p++) {
        width += ((unsigned char)*p & 0xc0) != 0x80; /* UTF-8: not a byte in mid-character */
    }
    return width;
}

static const char *cell_at(const struct table *table, uint32_t row, uint32_t column) {
    return table->cells[(size_t)row * table->columns + column];
}

#define COLUMN_MIN 6
#define GAP 2

static size_t longest_word(const struct table *table, uint32_t column) {
    size_t longest = 0;
    for (uint32_t r = 0; r < table->rows; r++) {
        for (const char *word = cell_at(table, r, column); *word != '\0';) {
            size_t length = strcspn(word, " ");
            longest = larger(longest, cell_width(word) - cell_width(word + length));
            word += length + strspn(word + length, " ");
        }
    }
    return longest;
}

static size_t total_width(const size_t *widths, uint32_t columns) {
    size_t total = GAP * (size_t)(columns - 1);
    for (uint32_t i = 0; i < columns; i++) {
        total += widths[i];
    }
    return total;
}

/* How a table's cells share the lines of a screen. */
struct layout {
    uint32_t columns; /* one fewer than the table has, if the last column stands below each row */
    size_t widths[TABLE_COLUMN_MAX];
};

/* Narrows the widest column until the table fits the screen. No column gets narrower than `least`
 * says. */
static void narrow(struct layout *layout, unsigned screen_width, const size_t *least) {
    size_t *widths = layout->widths;
    for (size_t total = total_width(widths, layout->columns); total > screen_width; total--) {
        size_t *widest = NULL;
        for (uint32_t i = 0; i < layout->columns; i++) {
            if (widths[i] > least[i] && (widest == NULL || widths[i] > *widest)) {
                widest = &widths[i];
            }
        }
        if (widest == NULL) {
            return;
        }
        (*widest)--;
    }
}

/* Cells are broken between words. If that isn't enough, the last column moves below its row, unless
 * it is the row's result. Words are broken only as the last resort. */
static void fit(const struct table *table, unsigned screen_width, struct layout *layout) {
    size_t least[TABLE_COLUMN_MAX] = {0};
    uint32_t last = table->columns - 1;
    for (uint32_t i = 0; i < table->columns; i++) {
        least[i] = longest_word(table, i);
    }
    bool may_move_last = last > 0 && !text_equal(cell_at(table, 0, last), "RESULT");
    if (!table->cuts && may_move_last && total_width(least, table->columns) > screen_width) {
        layout->columns = last;
    }
    narrow(layout, screen_width, least);
    for (uint32_t i = 0; i < table->columns; i++) {
        least[i] = COLUMN_MIN;
    }
    narrow(layout, screen_width, least);
}

/* Returns where the text continues after `count` characters. It must have that many. */
static const char *skip_characters(const char *text, size_t count) {
    for (; count > 0; count--) {
        text += text_utf8_length(text, strnlen(text, 4));
    }
    return text;
}

/* Prints as much of *text as fits the width, and leaves in *text what is due on the next line. A
 * text that is too wide is cut with an ellipsis, or else broken at a blank if it has one. Returns
 * the printed width. */
static size_t print_cell(const char **text, size_t width, bool cuts, FILE *out) {
    const char *cell = *text;
    *text = "";
    if (cell_width(cell) <= width) {
        (void)fputs(cell, out);
        return cell_width(cell);
    }
    if (cuts) {
        (void)fprintf(out, "%.*s…", (int)(skip_characters(cell, width - 1) - cell), cell);
        return width;
    }
    const char *end = skip_characters(cell, width);
    const char *blank = memrchr(cell, ' ', (size_t)(end - cell) + 1);
    end = blank == NULL ? end : blank;
    (void)fprintf(out, "%.*s", (int)(end - cell), cell);
    *text = end + strspn(end, " ");
    return cell_width(cell) - cell_width(end);
}

void table_colour(struct table *table, uint32_t column) {
    table->coloured |= UINT32_C(1) << column;
}

static bool holds_results(const struct table *table, uint32_t column) {
    static const char *const heads[] = {"STATE", "RESULT", "VERDICT", "ROLE", "IF ACTIVE DIED NOW"};
    bool holds = (table->coloured >> column & 1) != 0;
    for (size_t i = 0; i < ARRAY_LENGTH(heads); i++) {
        holds = holds || text_equal(cell_at(table, 0, column), heads[i]);
    }
    return holds;
}

static void print_row(const struct table *table, uint32_t row, const struct layout *layout,
                      bool colour, FILE *out) {
    const size_t *widths = layout->widths;
    const char *texts[TABLE_COLUMN_MAX];
    enum mood moods[TABLE_COLUMN_MAX];
    for (uint32_t i = 0; i < layout->columns; i++) {
        texts[i] = cell_at(table, row, i);
        enum mood mood = row > 0 && holds_results(table, i) ? screen_mood(texts[i]) : MOOD_NONE;
        moods[i] = colour ? mood : MOOD_NONE;
    }
    /* A line ends with the last column that has text left. */
    for (uint32_t count = layout->columns; count > 0;) {
        uint32_t next_count = 0;
        for (uint32_t i = 0; i < count; i++) {
            (void)fputs(screen_colour(moods[i]), out);
            size_t used = print_cell(&texts[i], widths[i], table->cuts, out);
            (void)fputs(moods[i] == MOOD_NONE ? "" : SCREEN_PLAIN, out);
            (void)fprintf(out, "%*s", (int)(i + 1 == count ? 0 : widths[i] - used + GAP), "");
            next_count = texts[i][0] == '\0' ? next_count : i + 1;
        }
        (void)fputc('\n', out);
        count = next_count;
    }
}

static void print_last_cell_below(const struct table *table, uint32_t row, unsigned screen_width,
                                  FILE *out) {
    const char *cell = cell_at(table, row, table->columns - 1);
    if (text_equal(cell, "-")) {
        return;
    }
    struct buffer line = {0};
    buffer_append_format(&line, "  %s: %s", cell_at(table, 0, table->columns - 1), cell);
    prose_print_on(line.failed ? cell : line.data, screen_width, out);
    buffer_finish(&line);
}

void table_print_on(const struct table *table, const struct screen *screen, FILE *out) {
    struct layout layout = {.columns = table->columns};
    for (uint32_t r = 0; r < table->rows; r++) {
        for (uint32_t i = 0; i < table->columns; i++) {
            layout.widths[i] = larger(layout.widths[i], cell_width(cell_at(table, r, i)));
        }
    }
    if (screen->width > 0 && table->rows > 0) {
        fit(table, screen->width, &layout);
    }
    for (uint32_t r = 0; r < table->rows; r++) {
        print_row(table, r, &layout, screen->colour, out);
        if (r > 0 && layout.columns < table->columns) {
            print_last_cell_below(table, r, screen->width, out);
        }
    }
}

void table_print(const struct table *table, FILE *out) {
    struct screen screen = screen_of(out);
    table_print_on(table, &screen, out);
}

void markdown_print_text(const char *text, FILE *out) {
    for (const char *p = text; *p != '\0'; p++) {
        bool is_in_word = p > text && isalnum((unsigned char)p[-1]) && isalnum((unsigned char)p[1]);
        if (strchr("\\`*[]<|&~$", *p) != NULL || (*p == '_' && !is_in_word)) {
            (void)fputc('\\', out);
        }
        (void)fputc(*p, out);
    }
}

void table_print_markdown(const struct table *table, FILE *out) {
    for (uint32_t r = 0; r < table->rows; r++) {
        for (uint32_t i = 0; i < table->columns; i++) {
            (void)fputs("| ", out);
            markdown_print_text(cell_at(table, r, i), out);
            (void)fputc(' ', out);
        }
        (void)fputs("|\n", out);
        for (uint32_t i = 0; r == 0 && i < table->columns; i++) {
            (void)fputs(i + 1 < table->columns ? "|---" : "|---|\n", out);
        }
    }
}

void table_finish(struct table *table) {
    for (size_t i = 0; i < (size_t)table->columns * table->rows; i++) {
        free(table->cells[i]);
    }
    free(table->cells);
    *table = (struct table){.columns = table->columns};
}

/* --- JSON and YAML --- */

void render_json(const json_t *document, FILE *out) {
    (void)json_dumpf(document, out, JSON_INDENT(2) | JSON_ENCODE_ANY);
    (void)fputc('\n', out);
}

static bool emit(yaml_emitter_t *emitter, yaml_event_t *event, int initialized) {
    return initialized != 0 && yaml_emitter_emit(emitter, event) != 0;
}

static bool emit_scalar(yaml_emitter_t *emitter, const char *text, bool quoted) {
    yaml_event_t event;
    int rv = yaml_scalar_event_initialize(
        &event, NULL, NULL, (const yaml_char_t *)text, (int)strlen(text), 1, 1,
        quoted ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE);
    return emit(emitter, &event, rv);
}

/* A text that a YAML reader would take for something else must be quoted. */
static bool needs_quotes(const char *text) {
    static const char *const words[] = {"",    "null", "true", "false", "yes", "no", "on",
                                        "off", "~",    "y",    "n",     "=",   "<<"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return true;
        }
    }
    return strchr("0123456789+-.", text[0]) != NULL;
}

/* The shortest form that is read as the same number. */
static void format_real(double value, char number[CELL_SIZE]) {
    for (int digits = 15; digits <= 17; digits++) {
        (void)snprintf(number, CELL_SIZE, "%.*g", digits, value);
        if (strtod(number, NULL) == value) {
            return;
        }
    }
}

static bool emit_value(yaml_emitter_t *emitter, const json_t *value);

static bool emit_object(yaml_emitter_t *emitter, const json_t *value) {
    yaml_event_t event;
    const char *key;
    json_t *member;
    bool ok =
        emit(emitter, &event,
             yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, YAML_BLOCK_MAPPING_STYLE));
    json_object_foreach((json_t *)value, key, member) {
        ok = ok && emit_scalar(emitter, key, needs_quotes(key)) && emit_value(emitter, member);
    }
    return ok && emit(emitter, &event, yaml_mapping_end_event_initialize(&event));
}

static bool emit_array(yaml_emitter_t *emitter, const json_t *value) {
    yaml_event_t event;
    bool ok = emit(
        emitter, &event,
        yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, YAML_BLOCK_SEQUENCE_STYLE));
    for (size_t i = 0; i < json_array_size(value); i++) {
        ok = ok && emit_value(emitter, json_array_get(value, i));
    }
    return ok && emit(emitter, &event, yaml_sequence_end_event_initialize(&event));
}

static bool emit_value(yaml_emitter_t *emitter, const json_t *value) {
    char number[CELL_SIZE] = "";
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        return emit_object(emitter, value);
    case JSON_ARRAY:
        return emit_array(emitter, value);
    case JSON_STRING:
        return emit_scalar(emitter, json_string_value(value),
                           needs_quotes(json_string_value(value)));
    case JSON_REAL:
        format_real(json_real_value(value), number);
        return emit_scalar(emitter, number, false);
    default: /* an integer, true, false and null are written as in JSON */
        (void)json_dumpb(value, number, sizeof number - 1, JSON_ENCODE_ANY);
        return emit_scalar(emitter, number, false);
    }
}

void render_yaml(const json_t *document, FILE *out) {
    yaml_emitter_t emitter;
    yaml_event_t event;
    if (yaml_emitter_initialize(&emitter) == 0) {
        return;
    }
    yaml_emitter_set_output_file(&emitter, out);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_width(&emitter, -1);
    bool ok =
        emit(&emitter, &event, yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING)) &&
        emit(&emitter, &event, yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1)) &&
        emit_value(&emitter, document) &&
        emit(&emitter, &event, yaml_document_end_event_initialize(&event, 1)) &&
        emit(&emitter, &event, yaml_stream_end_event_initialize(&event));
    if (!ok) {
        (void)fprintf(stderr, "noctuactl: can't write YAML: %s\n",
                      emitter.problem == NULL ? "out of memory" : emitter.problem);
    }
    yaml_emitter_delete(&emitter);
}

/* --- members of documents --- */

/* The cleaned text replaces the JSON string, so the result lives as long as the document. */
const char *line_of(json_t *text) {
    const char *value = json_string_value(text);
    if (value == NULL || text_is_line(value)) {
        return value == NULL ? "" : value;
    }
    char *line = allocate_text(value);
    bool cleaned = json_string_set(text, text_make_line(line)) == 0;
    free(line);
    return cleaned ? json_string_value(text) : "?";
}

const char *field_text(const json_t *object, const char *key) {
    return line_of(json_object_get(object, key));
}

char *join_lines(const json_t *array, const char *separator, char *to, size_t size) {
    to[0] = '\0';
    for (size_t i = 0; i < json_array_size(array); i++) {
        (void)text_append(to, size, "%s%s", i == 0 ? "" : separator,
                          line_of(json_array_get(array, i)));
    }
    return to;
}

uint64_t field_u64(const json_t *object, const char *key) {
    json_int_t value = json_integer_value(json_object_get(object, key));
    return value < 0 ? 0 : (uint64_t)value;
}

bool field_true(const json_t *object, const char *key) {
    return json_is_true(json_object_get(object, key));
}

bool field_is_null(const json_t *object, const char *key) {
    const json_t *value = json_object_get(object, key);
    return value == NULL || json_is_null(value);
}

bool field_is(const json_t *object, const char *key, const char *value) {
    return text_equal(field_text(object, key), value);
}

json_t *rows_find(const json_t *rows, const char *key, const char *value) {
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (field_is(json_array_get(rows, i), key, value)) {
            return json_array_get(rows, i);
        }
    }
    return NULL;
}

size_t rows_count(const json_t *rows, const char *key, const char *value) {
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        count += field_is(json_array_get(rows, i), key, value);
    }
    return count;
}

bool node_is_voter(const json_t *node) {
    return !field_is(node, "role", "joining") && !field_is(node, "role", "not added");
}

char *cell_u64(uint64_t value, char cell[CELL_SIZE]) {
    (void)snprintf(cell, CELL_SIZE, "%" PRIu64, value);
    return cell;
}

char *cell_duration(const json_t *value, char cell[CELL_SIZE]) {
    if (!json_is_integer(value) || json_integer_value(value) < 0) {
        (void)snprintf(cell, CELL_SIZE, "-");
        return cell;
    }
    uint64_t ms = (uint64_t)json_integer_value(value);
    uint64_t s = ms / 1000;
    if (ms < 100) {
        (void)snprintf(cell, CELL_SIZE, "%" PRIu64 "ms", ms);
    } else if (ms < 10000) {
        (void)snprintf(cell, CELL_SIZE, "%" PRIu64 ".%" PRIu64 "s", s, ms % 1000 / 100);
    } else if (s < 120) {
        (void)snprintf(cell, CELL_SIZE, "%" PRIu64 "s", s);
    } else if (s < 7200) {
        (void)snprintf(cell, CELL_SIZE, "%" PRIu64 "m%02" PRIu64 "s", s / 60, s % 60);
    } else if (s < 48 * 3600) {
        (void)snprintf(cell, CELL_SIZE, "%" PRIu64 "h%02" PRIu64 "m", s / 3600, s / 60 % 60);
    } else {
        (void)snprintf(cell, CELL_SIZE, "%" PRIu64 "d", s / 86400);
    }
    return cell;
}

char *cell_about(const json_t *value, char cell[CELL_SIZE]) {
    double number = json_number_value(value);
    if (!json_is_number(value) || !(number >= 0 && number < 1e15)) {
        (void)snprintf(cell, CELL_SIZE, "-");
    } else if (number < 9.95) {
        (void)snprintf(cell, CELL_SIZE, "~%.1f", number);
    } else {
        (void)text_about((uint64_t)(number + 0.5), cell);
    }
    return cell;
}

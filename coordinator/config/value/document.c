/* Generates documentation from a value table (table.h): reference pages for people, and a JSON
 * Schema for their editors and CI. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "table.h"

/* --- the page --- */

static bool is_listed(const struct value_row *row) {
    return row->type != VALUE_LATER && !row->unlisted;
}

void value_table_print(const struct value_table *table, struct buffer *out) {
    buffer_append_text(out,
                       "| key | values | default | reload | meaning |\n|---|---|---|---|---|\n");
    for (uint32_t i = 0; i < table->count; i++) {
        const struct value_row *row = &table->rows[i];
        char text[VALUE_MESSAGE_SIZE];
        if (!is_listed(row)) {
            continue;
        }
        buffer_append_format(out, "| `%s` | %s | ", row->key, value_describe(row, text));
        if (row->standard != NULL) {
            buffer_append_format(out, "`%s`", row->standard);
        } else if (row->required) {
            buffer_append_text(out, "required");
        }
        buffer_append_format(out, " | %s | %s |\n", row->reloadable ? "yes" : "restart", row->doc);
    }
}

/* Appends " (1 to 20; default `3`)", or nothing if the row has neither values nor a default. */
static void append_remarks(const struct value_row *row, struct buffer *out) {
    char text[VALUE_MESSAGE_SIZE];
    const char *values = row->type == VALUE_TEXT ? "" : value_describe(row, text);
    const char *between = values[0] == '\0' ? "" : "; ";
    if (row->standard != NULL) {
        buffer_append_format(out, " (%s%sdefault `%s`)", values, between, row->standard);
    } else if (row->required) {
        buffer_append_format(out, " (%s%srequired)", values, between);
    } else if (values[0] != '\0') {
        buffer_append_format(out, " (%s)", values);
    }
}

void value_table_print_list(const struct value_table *table, struct buffer *out) {
    for (uint32_t i = 0; i < table->count; i++) {
        const struct value_row *row = &table->rows[i];
        if (is_listed(row)) {
            buffer_append_format(out, "- `%s`", row->key);
            append_remarks(row, out);
            buffer_append_format(out, ": %s\n", row->doc);
        }
    }
}

void value_table_print_manual(const struct value_table *table, struct buffer *out) {
    for (uint32_t i = 0; i < table->count; i++) {
        const struct value_row *row = &table->rows[i];
        char text[VALUE_MESSAGE_SIZE];
        const char *values = value_describe(row, text);
        if (!is_listed(row)) {
            continue;
        }
        buffer_append_text(out, ".TP\n.B ");
        buffer_append_troff(out, row->key);
        buffer_append_text(out, "\n");
        buffer_append_troff(out, row->doc);
        buffer_append_text(out, values[0] == '\0' ? "" : " (");
        buffer_append_troff(out, values);
        buffer_append_text(out, values[0] == '\0' ? "" : ")");
        if (row->required) {
            buffer_append_text(out, ". Required");
        } else if (row->standard != NULL) {
            buffer_append_text(out, ". Default: ");
            buffer_append_troff(out, row->standard);
        }
        buffer_append_text(out, row->reloadable ? ". SIGHUP reads it again.\n" : ".\n");
    }
}

/* --- the schema --- */

#define SCHEMA_MATCHING(pattern) "{\"type\": \"string\", \"pattern\": \"" pattern "\"}"

/* The schemas of the types that need nothing from their row. */
static const char *const type_schemas[VALUE_LATER + 1] = {
    [VALUE_TEXT] = SCHEMA_TEXT,
    [VALUE_NAME] = SCHEMA_NAME,
    [VALUE_DURATION] = SCHEMA_MATCHING("^" TEXT_DURATION_PATTERN "$"),
    [VALUE_PERCENT] = SCHEMA_MATCHING("^[0-9]+%$"),
    [VALUE_BOOL] = "{\"type\": \"boolean\"}",
    [VALUE_LATER] = "{\"enum\": [\"none\", null]}",
};

/* Appends a JSON string. The descriptions have no control characters, so none are escaped. */
static void append_json_text(const char *text, struct buffer *out) {
    buffer_append_text(out, "\"");
    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '"' || *p == '\\') {
            buffer_append_text(out, "\\");
        }
        (void)buffer_append(out, p, 1);
    }
    buffer_append_text(out, "\"");
}

static void append_words(const struct value_row *row, struct buffer *out) {
    buffer_append_text(out, "{\"enum\": [");
    for (uint32_t i = 0; row->words[i] != NULL; i++) {
        buffer_append_format(out, "%s\"%s\"", i == 0 ? "" : ", ", row->words[i]);
    }
    buffer_append_text(out, "]}");
}

static void append_mapping(const struct value_row *row, struct buffer *out) {
    if (row->or_text) {
        buffer_append_text(out, "{\"anyOf\": [{\"type\": \"string\"}, ");
        value_table_print_schema(row->table, out);
        buffer_append_text(out, "]}");
        return;
    }
    if (!row->or_list) {
        value_table_print_schema(row->table, out);
        return;
    }
    buffer_append_text(out, "{\"anyOf\": [{\"enum\": [\"none\", null]}, ");
    value_table_print_schema(row->table, out);
    buffer_append_text(out, ", {\"type\": \"array\", \"items\": ");
    value_table_print_schema(row->items != NULL ? row->items : row->table, out);
    buffer_append_text(out, "}]}");
}

static void append_value(const struct value_row *row, struct buffer *out) {
    const char *schema = row->schema != NULL ? row->schema : type_schemas[row->type];
    if (schema != NULL) {
        buffer_append_text(out, schema);
    } else if (row->table != NULL) {
        append_mapping(row, out);
    } else if (row->words != NULL) {
        append_words(row, out);
    } else if (row->pattern != NULL) {
        buffer_append_format(out, SCHEMA_MATCHING("%s"), row->pattern);
    } else if (row->type == VALUE_NUMBER) {
        buffer_append_format(
            out, "{\"type\": \"integer\", \"minimum\": %" PRIu64 ", \"maximum\": %" PRIu64 "}",
            row->low, row->high);
    } else if (row->type == VALUE_NUMBER_OR_WORD) {
        buffer_append_format(
            out,
            "{\"anyOf\": [{\"const\": \"%s\"}, {\"type\": \"integer\", \"minimum\": %" PRIu64 "}]}",
            row->zero_word, row->low);
    } else {
        buffer_append_text(out, "{\"type\": \"string\"}");
    }
}

/* Appends a key with its description and its schema. `allOf` joins the two, so the schema can be
 * inserted as a whole. Keys, words, patterns and defaults have nothing that JSON must escape. */
static void append_property(const struct value_row *row, const char *key, struct buffer *out) {
    buffer_append_format(out, "\"%s\": {\"description\": ", key);
    append_json_text(row->doc, out);
    buffer_append_text(out, row->unlisted ? ", \"deprecated\": true" : "");
    if (row->standard != NULL) {
        buffer_append_format(out, ", \"$comment\": \"default: %s\"", row->standard);
    }
    buffer_append_text(out, ", \"allOf\": [");
    if (row->by_name) {
        buffer_append_format(out, "{\"type\": %s, \"additionalProperties\": ",
                             row->may_be_null ? "[\"object\", \"null\"]" : "\"object\"");
    }
    append_value(row, out);
    buffer_append_text(out, row->by_name ? "}]}" : "]}");
}

/* Appends the row at `index`. Adjacent keys such as "a.b" and "a.c" become one mapping `a`. */
static void append_row(const struct value_table *table, uint32_t index, struct buffer *out) {
    const struct value_row *row = &table->rows[index];
    const char *dot = strchr(row->key, '.');
    size_t length = dot == NULL ? 0 : (size_t)(dot - row->key) + 1; /* of "a." */
    if (dot != NULL && (index == 0 || strncmp(row[-1].key, row->key, length) != 0)) {
        buffer_append_format(out,
                             "\"%.*s\": {\"type\": [\"object\", \"null\"], "
                             "\"additionalProperties\": false, \"properties\": {",
                             (int)length - 1, row->key);
    }
    append_property(row, row->key + length, out);
    if (dot != NULL && (index + 1 == table->count || strncmp(row[1].key, row->key, length) != 0)) {
        buffer_append_text(out, "}}");
    }
}

void value_table_print_schema(const struct value_table *table, struct buffer *out) {
    char required[VALUE_MESSAGE_SIZE] = "";
    for (uint32_t i = 0; i < table->count; i++) {
        if (table->rows[i].required) {
            bool fits = TEXT_APPEND(required, "%s\"%s\"", required[0] == '\0' ? "" : ", ",
                                    table->rows[i].key);
            assert(fits);
        }
    }
    buffer_append_format(out, "{\"type\": %s, \"additionalProperties\": false, \"properties\": {",
                         required[0] != '\0' ? "\"object\"" : "[\"object\", \"null\"]");
    for (uint32_t i = 0; i < table->count; i++) {
        buffer_append_text(out, i == 0 ? "" : ", ");
        append_row(table, i, out);
    }
    buffer_append_format(out, "}, \"required\": [%s]}", required);
}

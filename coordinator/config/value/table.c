/* Reads a YAML mapping by its value table (table.h), and reports unknown and missing keys. */
#include "table.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/guess.h"
#include "config/secret.h"

#define KEY_PATH_SIZE 128
#define SIBLING_MAX 64

void find_at(struct spec_findings *findings, enum finding_severity severity,
             const struct yaml_node *node, const char *format, ...) {
    char message[FINDING_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    findings_add(findings, severity, node == NULL ? 0 : node->line, node == NULL ? 0 : node->column,
                 "%s", message);
}

const struct yaml_node *key_or_node(const struct yaml_node *node) {
    return node != NULL && node->key != NULL ? node->key : node;
}

static void set_defaults(const struct value_table *table, void *into) {
    for (uint32_t i = 0; i < table->count; i++) {
        const struct value_row *row = &table->rows[i];
        if (row->standard != NULL && row->type != VALUE_OTHER && row->type != VALUE_LATER) {
            char message[VALUE_MESSAGE_SIZE];
            const char *wrong = value_parse(row, row->standard, into, message);
            assert(wrong == NULL);
        }
    }
}

static const struct value_row *find_row(const struct value_table *table, const char *path) {
    for (uint32_t i = 0; i < table->count; i++) {
        if (text_equal(table->rows[i].key, path)) {
            return &table->rows[i];
        }
    }
    return NULL;
}

/* Returns the first row whose key begins with `prefix`, such as "listen.", or NULL. */
static const struct value_row *first_row_below(const struct value_table *table,
                                               const char *prefix) {
    for (uint32_t i = 0; i < table->count; i++) {
        if (text_starts_with(table->rows[i].key, prefix)) {
            return &table->rows[i];
        }
    }
    return NULL;
}

/* Suggests a similar key among those directly below `prefix` ("" or "listen."), or lists them. */
static void tell_unknown_key(const struct value_table *table, const char *prefix,
                             const struct yaml_node *node, struct spec_findings *findings) {
    char names[SIBLING_MAX][KEY_PATH_SIZE];
    const char *siblings[SIBLING_MAX] = {NULL};
    char list[FINDING_MESSAGE_SIZE / 2] = "";
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->count && count < SIBLING_MAX; i++) {
        if (!text_starts_with(table->rows[i].key, prefix) || table->rows[i].unlisted) {
            continue;
        }
        const char *name = table->rows[i].key + strlen(prefix);
        int length = snprintf(names[count], KEY_PATH_SIZE, "%.*s", (int)strcspn(name, "."), name);
        assert(length < KEY_PATH_SIZE);
        /* The rows of a group such as `listen` are adjacent, and the group is named only once. */
        if (count == 0 || !text_equal(names[count - 1], names[count])) {
            (void)TEXT_APPEND(list, "%s%s", count == 0 ? "" : ", ", names[count]);
            siblings[count] = names[count];
            count++;
        }
    }
    const char *key = node->key->text;
    const char *near = guess_word(key, siblings, count);
    if (strcasecmp(key, "true") == 0 && find_row(table, "on") != NULL) {
        find_error_at_key(findings, node,
                          "unknown key '%s': a tool for YAML 1.1, such as PyYAML or Ansible, has "
                          "made it of the key `on`; write 'on' with quotes in that tool's input",
                          key);
    } else if (near != NULL) {
        find_error_at_key(findings, node, "unknown key '%.64s'; did you mean '%s'?", key, near);
    } else {
        find_error_at_key(findings, node, "unknown key '%.64s' in %s; there are %s", key,
                          table->what, list);
    }
}

void value_read_text(const struct value_row *row, const struct yaml_node *node, void *into,
                     struct spec_findings *findings) {
    char message[VALUE_MESSAGE_SIZE];
    if (value_parse(row, node->text, into, message) != NULL) {
        find_error(findings, node, "%s: %s", node->key->text, message);
    }
}

static void read_value(const struct value_row *row, const struct yaml_node *node, void *into,
                       struct spec_findings *findings) {
    const char *key = node->key->text;
    /* Released specs may leave a value of these two types empty, which keeps the default. */
    bool is_count = row->type == VALUE_NUMBER_OR_WORD || row->type == VALUE_PERCENT;
    if (row->type == VALUE_OTHER || yaml_says_null(node) || (is_count && yaml_is_null(node)) ||
        (row->type == VALUE_LATER && yaml_is_none(node))) {
        return;
    }
    if (row->type == VALUE_LATER) {
        find_error_at_key(findings, node, "'%s' is not in this version of Noctua; %s", key,
                          row->doc);
    } else if (node->kind != YAML_SCALAR) {
        find_error(findings, node, "%s: a single value is wanted here, not a %s", key,
                   node->kind == YAML_MAPPING ? "mapping" : "list");
    } else if (yaml_is_null(node) || (is_count && node->text[0] == '\0')) {
        find_error_at_key(findings, node, "%s has no value", key);
    } else {
        value_read_text(row, node, into, findings);
    }
}

static void note_level(const struct value_table *table, const struct value_row *row,
                       struct spec_findings *findings) {
    if (!level_has(findings->newest_key_level, row->feature)) {
        findings->newest_key_level = row->feature;
        (void)snprintf(findings->newest_key, sizeof findings->newest_key, "`%s` of %s", row->key,
                       table->what);
    }
}

static bool read_group(const struct value_table *table, const char *prefix,
                       const struct yaml_node *mapping, void *into,
                       struct spec_findings *findings) {
    if (yaml_is_null(mapping) || (prefix[0] != '\0' && yaml_is_none(mapping))) {
        return true;
    }
    if (mapping->kind != YAML_MAPPING && prefix[0] != '\0') {
        find_error(findings, mapping, "%s: keys and values are wanted here, as in %s: ...",
                   mapping->key->text, first_row_below(table, prefix)->key + strlen(prefix));
        return false;
    }
    if (mapping->kind != YAML_MAPPING) {
        find_error(findings, mapping, "%s%s: keys and values are wanted here",
                   mapping->key != NULL ? mapping->key->text : table->what,
                   mapping->key != NULL ? "" : " is a mapping");
        return false;
    }
    bool fine = true;
    for (const struct yaml_node *node = mapping->first; node != NULL; node = node->next) {
        char path[KEY_PATH_SIZE] = "";
        bool fits = TEXT_APPEND(path, "%s%s", prefix, node->key->text);
        const struct value_row *row = fits ? find_row(table, path) : NULL;
        if (row != NULL) {
            note_level(table, row, findings);
            read_value(row, node, into, findings);
        } else if (TEXT_APPEND(path, ".") && first_row_below(table, path) != NULL) {
            fine = read_group(table, path, node, into, findings) && fine;
        } else {
            tell_unknown_key(table, prefix, node, findings);
        }
    }
    return fine;
}

bool value_table_read(const struct value_table *table, const struct yaml_node *mapping,
                      const struct yaml_node *place, void *into, struct spec_findings *findings) {
    set_defaults(table, into);
    if (!read_group(table, "", mapping, into, findings)) {
        return false;
    }
    for (uint32_t i = 0; i < table->count; i++) {
        const struct value_row *row = &table->rows[i];
        /* Only keys of the mapping itself are required, not those of groups in it. */
        const struct yaml_node *entry = yaml_find_entry(mapping, row->key);
        if (row->required && (entry == NULL || (yaml_says_null(entry) && !row->may_be_null))) {
            find_error_at_key(findings, place, "%s needs '%s': %s", table->what, row->key,
                              row->doc);
        }
    }
    return true;
}

struct value_choice value_table_choose(const struct value_table *table, uint32_t count,
                                       const struct yaml_node *mapping) {
    struct value_choice choice = {0};
    for (uint32_t i = 0; i < count && choice.second == NULL; i++) {
        const struct yaml_node *value = yaml_find(mapping, table->rows[i].key);
        if (choice.chosen == NULL) {
            choice = (struct value_choice){.chosen = value, .row = i};
        } else {
            choice.second = value;
        }
    }
    return choice;
}

bool value_read_name(const struct yaml_node *entry, const char *what, char name[NAME_SIZE],
                     struct spec_findings *findings) {
    const char *key = entry->key->text;
    bool is_name = text_is_name(key, NAME_SIZE - 1) && text_copy(name, NAME_SIZE, key);
    if (!is_name) {
        find_error_at_key(findings, entry, "'%.64s' is not %s's name: a-z, 0-9 and inside - _ .",
                          key, what);
    }
    return is_name;
}

bool value_check_secret(const struct yaml_node *node, struct spec_findings *findings) {
    struct error error;
    bool is_reference = secret_reference_parse(node->text, NULL, &error) == ERROR_OK;
    if (!is_reference) {
        find_error(findings, node, "%s: %s", node->key->text, error.message);
    }
    return is_reference;
}

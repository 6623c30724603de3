/* Writes a capacity's settings from the spec, and reads them again for a driver (see
 * settings.h). */
#include "settings.h"

#include <string.h>

#include "config/control.h"

/* --- read again --- */

static const struct setting *find_setting(const struct settings_table *table, const char *key) {
    for (size_t i = 0; i < table->count; i++) {
        if (text_equal(table->rows[i].key, key)) {
            return &table->rows[i];
        }
    }
    return NULL;
}

enum error_code settings_check(const struct settings_table *table, const char *key,
                               const char *value, struct error *error) {
    const struct setting *setting = find_setting(table, key);
    if (setting == NULL) {
        return error_set(error, ERROR_INVALID, "'%.64s' is no setting of this version", key);
    }
    if (strlen(value) < setting->size && setting->is_right(value)) {
        return ERROR_OK;
    }
    if (setting->words == NULL) { /* somebody may have written the file's content there */
        return error_set(error, ERROR_INVALID,
                         "%s: write file:NAME; NAME is a file in the secrets directory, of "
                         "letters, digits and _ - .",
                         key);
    }
    return error_set(error, ERROR_INVALID, "%s: '%.64s' is %s", key, value, setting->words);
}

/* Reads one line "KEY VALUE", which has no newline. */
static enum error_code read_line(const struct settings_table *table, char *line, const char *region,
                                 char *into, struct error *error) {
    char value[CAPACITY_SETTINGS_SIZE];
    char *blank = strchr(line, ' ');
    if (blank == NULL || !reader_expand(blank + 1, region, "", value, sizeof value)) {
        return error_set(error, ERROR_INVALID, "'%.64s' is no setting", line);
    }
    *blank = '\0';
    if (settings_check(table, line, value, error) != ERROR_OK) {
        return ERROR_INVALID;
    }
    const struct setting *setting = find_setting(table, line);
    (void)text_copy(into + setting->offset, setting->size, value);
    return ERROR_OK;
}

enum error_code settings_read(const struct settings_table *table, const char *settings,
                              const char *region, void *into, struct error *error) {
    char text[CAPACITY_SETTINGS_SIZE];
    if (!TEXT_COPY(text, settings)) {
        return error_set(error, ERROR_INVALID, "the settings are too long");
    }
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); rest != NULL; line = strsep(&rest, "\n")) {
        if (read_line(table, line, region, into, error) != ERROR_OK) {
            return ERROR_INVALID;
        }
    }
    return ERROR_OK;
}

/* --- from the spec --- */

/* Checks the value for each region, with $region replaced. */
static bool check_value(const struct service_reader *s, const struct yaml_node *node,
                        const struct settings_table *table, const char *key, const char *text) {
    char value[CAPACITY_SETTINGS_SIZE];
    struct error error;
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        if (strstr(text, "$region") != NULL && !reader_may_serve(s, region)) {
            continue;
        }
        if (!reader_expand(text, s->spec->regions[region].name, "", value, sizeof value)) {
            find_error(s->findings, node, "%s is too long", key);
            return false;
        }
        if (settings_check(table, key, value, &error) != ERROR_OK) {
            find_error(s->findings, node, "%s", error.message);
            return false;
        }
    }
    return true;
}

static void write_value(const struct service_reader *s, const struct yaml_node *node,
                        const struct settings_table *table, const char *key,
                        char settings[CAPACITY_SETTINGS_SIZE]) {
    char value[CAPACITY_SETTINGS_SIZE];
    const char *text = reader_template(s, node, key);
    if (text == NULL) {
        return;
    }
    if (!reader_expand(text, "$region", s->service->name, value, sizeof value)) {
        find_error(s->findings, node, "%s is too long", key);
    } else if (check_value(s, node, table, key, value) &&
               !text_append(settings, CAPACITY_SETTINGS_SIZE, "%s %s\n", key, value)) {
        find_error(s->findings, node, "%s: all values together are too long", key);
    }
}

bool settings_write(const struct service_reader *s, const struct yaml_node *node,
                    const struct value_table *keys, const struct settings_table *table,
                    char settings[CAPACITY_SETTINGS_SIZE]) {
    uint32_t errors_before = s->findings->error_count;
    char text[CAPACITY_SETTINGS_SIZE] = "";
    if (!value_table_read(keys, node, node, NULL, s->findings)) {
        return false;
    }
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct value_row *row = &keys->rows[i];
        const struct yaml_node *value = yaml_find(node, row->key);
        if (value != NULL) {
            write_value(s, value, table, row->key, text);
        } else if (row->standard != NULL) {
            (void)TEXT_APPEND(text, "%s %s\n", row->key, row->standard);
        }
    }
    if (s->findings->error_count == errors_before) {
        (void)text_copy(settings, CAPACITY_SETTINGS_SIZE, text);
    }
    return true;
}

void settings_need(const struct service_reader *s, const struct yaml_node *node, const char *key,
                   const char *other) {
    const struct yaml_node *value = yaml_find(node, key);
    if (value != NULL && yaml_find(node, other) == NULL) {
        find_error_at_key(s->findings, value, "%s: only with `%s`", key, other);
    }
}

void settings_need_aws_region(const struct service_reader *s, const struct yaml_node *node,
                              const char *advice) {
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        const char *name = s->spec->regions[region].name;
        if (reader_may_serve(s, region) && !control_is_aws_region(name)) {
            find_warning(s->findings, node, "%s: '%s' is not a region of AWS, so %s",
                         node->key->text, name, advice);
            return;
        }
    }
}

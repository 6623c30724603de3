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
    spec_settings_of_region(settings, region, text);
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); rest != NULL; line = strsep(&rest, "\n")) {
        if (read_line(table, line, region, into, error) != ERROR_OK) {
            return ERROR_INVALID;
        }
    }
    return ERROR_OK;
}

/* The result is cut if it doesn't fit. */
static void expand_for_region(const char *settings, const char *region, char *to, size_t size) {
    char text[CAPACITY_SETTINGS_SIZE];
    spec_settings_of_region(settings, region, text);
    (void)reader_expand(text, region, "", to, size);
}

bool settings_are_same(const char *a, const char *a_region, const char *b, const char *b_region) {
    char of_a[2 * CAPACITY_SETTINGS_SIZE], of_b[2 * CAPACITY_SETTINGS_SIZE];
    expand_for_region(a, a_region, of_a, sizeof of_a);
    expand_for_region(b, b_region, of_b, sizeof of_b);
    return text_equal(of_a, of_b);
}

/* --- from the spec --- */

/* One key of a section, while its lines are appended to the settings. */
struct key_writer {
    const struct service_reader *s;
    const struct settings_table *table;
    const struct value_row *row;
    char *settings;
};

/* Checks the value with $region replaced. `only` is the region that it is for, or NONE_INDEX if it
 * is for all. */
static bool check_value(const struct key_writer *w, const struct yaml_node *node, uint32_t only,
                        const char *text) {
    const struct service_reader *s = w->s;
    char value[CAPACITY_SETTINGS_SIZE];
    struct error error;
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        if ((only != NONE_INDEX && region != only) ||
            (strstr(text, "$region") != NULL && !reader_may_serve(s, region))) {
            continue;
        }
        if (!reader_expand(text, s->spec->regions[region].name, "", value, sizeof value)) {
            find_error(s->findings, node, "%s is too long", w->row->key);
            return false;
        }
        if (settings_check(w->table, w->row->key, value, &error) != ERROR_OK) {
            find_error(s->findings, node, "%s", error.message);
            return false;
        }
    }
    return true;
}

static void write_line(const struct key_writer *w, const struct yaml_node *node, uint32_t only,
                       const char *value) {
    char prefix[NAME_SIZE + 2] = "";
    if (only != NONE_INDEX) {
        (void)TEXT_APPEND(prefix, "@%s ", w->s->spec->regions[only].name);
    }
    if (!text_append(w->settings, CAPACITY_SETTINGS_SIZE, "%s%s %s\n", prefix, w->row->key,
                     value)) {
        find_error(w->s->findings, node,
                   "%s: all values together are too long: at most %d bytes, with their keys and "
                   "regions",
                   w->row->key, CAPACITY_SETTINGS_SIZE - 1);
    }
}

/* With swapped values, a move scales the dead region, and `--standby` the region that serves. */
static void check_unswapped(const struct key_writer *w, const struct yaml_node *node, uint32_t own,
                            const char *value) {
    const struct spec *spec = w->s->spec;
    for (uint32_t other = 0; own != NONE_INDEX && other < spec->region_count; other++) {
        if (reader_may_serve(w->s, other) &&
            reader_names_region(value, spec->regions[other].name) &&
            !reader_names_region(value, spec->regions[own].name)) {
            find_warning(w->s->findings, node,
                         "%s: the value for %s names %s, so Noctua may scale the wrong region",
                         w->row->key, spec->regions[own].name, spec->regions[other].name);
        }
    }
}

static void write_value(const struct key_writer *w, const struct yaml_node *node, uint32_t only) {
    char value[CAPACITY_SETTINGS_SIZE];
    const char *text = reader_template(w->s, node, w->row->key);
    if (text == NULL) {
        return;
    }
    if (!reader_expand(text, "$region", w->s->service->name, value, sizeof value)) {
        find_error(w->s->findings, node, "%s is too long", w->row->key);
    } else if (check_value(w, node, only, value)) {
        check_unswapped(w, node, only, value);
        write_line(w, node, only, value);
    }
}

/* An empty value doesn't count, because it may be a template's variable that wasn't set. */
static bool is_left_out(const struct yaml_node *value) {
    return value != NULL && yaml_is_none(value) && value->text[0] != '\0';
}

/* The lines have the order of the spec's regions, so that the mapping's order changes nothing. A
 * mapping with equal values still gets a line for each region, and so needs the feature level. */
static void write_mapping(const struct key_writer *w, const struct yaml_node *mapping) {
    const struct service_reader *s = w->s;
    struct region_value values[REGION_MAX];
    uint32_t left_out = 0;
    uint32_t count = reader_by_region(s, mapping, values);
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        const char *name = s->spec->regions[region].name;
        const struct yaml_node *node = yaml_find_entry(mapping, name);
        if (node == NULL || !reader_may_serve(s, region)) {
            continue;
        }
        if (!is_left_out(node)) {
            write_value(w, node, region);
        } else if (w->row->required) {
            find_error_at_key(s->findings, node, "%s: %s needs a value", w->row->key, name);
        } else if (++left_out == count) {
            find_error_at_key(s->findings, mapping, "%s has no value in any region", w->row->key);
        } else if (w->row->standard != NULL) {
            write_line(w, node, region, w->row->standard);
        }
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
        const struct key_writer w = {s, table, &keys->rows[i], text};
        const struct yaml_node *value = yaml_find(node, w.row->key);
        if (value != NULL && value->kind == YAML_MAPPING) {
            write_mapping(&w, value);
        } else if (value != NULL) {
            write_value(&w, value, NONE_INDEX);
        } else if (w.row->standard != NULL) {
            write_line(&w, node, NONE_INDEX, w.row->standard);
        }
    }
    if (s->findings->error_count == errors_before) {
        (void)text_copy(settings, CAPACITY_SETTINGS_SIZE, text);
    }
    return true;
}

/* --- rules between the keys --- */

void settings_check_regions(const struct service_reader *s, const struct yaml_node *node,
                            const char *settings, void (*check)(const struct section_view *view)) {
    uint32_t findings_before = s->findings->count;
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        if (reader_may_serve(s, region) && s->findings->count == findings_before) {
            check(&(struct section_view){s, node, settings, region, s->spec->regions[region].name});
        }
    }
}

const struct yaml_node *section_find(const struct section_view *view, const char *key) {
    const struct yaml_node *value = yaml_find(view->node, key);
    const struct yaml_node *own = yaml_find_entry(value, view->region_name);
    if (is_left_out(own)) {
        return NULL;
    }
    return own != NULL ? own : value;
}

void settings_need(const struct service_reader *s, const struct yaml_node *node, const char *key,
                   const char *other) {
    const struct yaml_node *value = yaml_find(node, key);
    if (value != NULL && yaml_find(node, other) == NULL) {
        find_error_at_key(s->findings, value, "%s: only with `%s`", key, other);
    }
}

void settings_need_aws_region(const struct section_view *view, const struct yaml_node *node,
                              const char *advice) {
    if (!control_is_aws_region(view->region_name)) {
        find_warning(view->s->findings, node, "%s: '%s' is not a region of AWS, so %s",
                     node->key->text, view->region_name, advice);
    }
}

/* What a kind of capacity keeps of its section in the spec: a line "KEY VALUE" for each key, with
 * $region as it is (core/spec.h). One table says what each value has to be. It counts when the spec
 * is read, and again when a driver reads the settings for one region. */
#ifndef YAML_SPEC_SETTINGS_H
#define YAML_SPEC_SETTINGS_H

#include "reader.h"

struct setting {
    const char *key;
    size_t offset, size; /* of the text in what the kind reads them into: SETTING_AT */
    bool (*is_right)(const char *value);
    const char *words; /* after "KEY: 'VALUE' is "; NULL: it names a secret as file:NAME */
};
#define SETTING_AT(type, member) offsetof(type, member), sizeof(((type *)0)->member)

struct settings_table {
    const struct setting *rows;
    size_t count;
};

/* Whether the value, in which no variable stands any more, may belong to the key; else INVALID, and
 * a message that says what to write. */
enum error_code settings_check(const struct settings_table *table, const char *key,
                               const char *value, struct error *error);

/* For one region. Keys that aren't there leave their texts as they are. INVALID: a later version
 * wrote it, or nobody. */
enum error_code settings_read(const struct settings_table *table, const char *settings,
                              const char *region, void *into, struct error *error);

/* Makes the settings of a section, in the order of its keys; with findings `settings` stays as it
 * was. False: the section is no mapping. */
bool settings_write(const struct service_reader *s, const struct yaml_node *node,
                    const struct value_table *keys, const struct settings_table *table,
                    char settings[CAPACITY_SETTINGS_SIZE]);

/* A finding for a key that means nothing without the other one. */
void settings_need(const struct service_reader *s, const struct yaml_node *node, const char *key,
                   const char *other);

/* Its API is asked in the region of that name: warns of the first that is none of AWS's. `advice`
 * ends the sentence. */
void settings_need_aws_region(const struct service_reader *s, const struct yaml_node *node,
                              const char *advice);

#endif

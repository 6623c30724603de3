/* A capacity's section in the spec is stored as settings: a line "KEY VALUE" for each key, in which
 * $region is not yet replaced (core/spec.h). One table for each kind says which values are valid.
 * The table is used when the spec is read, and again when a driver reads the settings for one
 * region. */
#ifndef CONFIG_SPEC_SETTINGS_H
#define CONFIG_SPEC_SETTINGS_H

#include "reader.h"

struct setting {
    const char *key;
    size_t offset, size; /* where the value is stored in the kind's struct: SETTING_AT */
    bool (*is_right)(const char *value);
    const char *words; /* completes "KEY: 'VALUE' is "; NULL if the value must be file:NAME */
};
#define SETTING_AT(type, member) offsetof(type, member), sizeof(((type *)0)->member)

struct settings_table {
    const struct setting *rows;
    size_t count;
};

/* Checks a value whose variables were already replaced. Returns ERROR_INVALID, with a message that
 * says what to write, if the key doesn't take that value. */
enum error_code settings_check(const struct settings_table *table, const char *key,
                               const char *value, struct error *error);

/* Reads the settings for one region into the kind's struct. The member for a missing key is left
 * unchanged. Returns ERROR_INVALID if the settings are malformed or come from a later version. */
enum error_code settings_read(const struct settings_table *table, const char *settings,
                              const char *region, void *into, struct error *error);

/* Writes the settings of a section, in the order of `keys`. If the section has errors, `settings`
 * is left unchanged. Returns false if the section is no mapping. */
bool settings_write(const struct service_reader *s, const struct yaml_node *node,
                    const struct value_table *keys, const struct settings_table *table,
                    char settings[CAPACITY_SETTINGS_SIZE]);

/* Adds a finding if the mapping has `key`, but lacks the key `other`. */
void settings_need(const struct service_reader *s, const struct yaml_node *node, const char *key,
                   const char *other);

/* For a capacity whose AWS API is called in the service's own regions. Warns of the first such
 * region whose name isn't that of an AWS region. `advice` ends the warning's sentence. */
void settings_need_aws_region(const struct service_reader *s, const struct yaml_node *node,
                              const char *advice);

#endif

/* A value table describes the keys of one YAML mapping, with a row for each key. The same rows read
 * and check the values, fill in the defaults, and write the reference page and the JSON Schema. A
 * default is a text that is parsed like a person's value, so the page can't differ from what the
 * program does. The node's config has one table, and the spec has one for each kind of mapping. */
#ifndef CONFIG_VALUE_TABLE_H
#define CONFIG_VALUE_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/text.h"
#include "config/config.h"
#include "config/findings.h"
#include "config/tree.h"
#include "core/features.h"

enum value_type {
    VALUE_TEXT,           /* a char array */
    VALUE_NAME,           /* a text that text_is_name accepts */
    VALUE_PATH,           /* an absolute path */
    VALUE_FILE,           /* an absolute path, or a file in the secrets directory */
    VALUE_DURATION,       /* milliseconds, in a uint32_t or uint64_t */
    VALUE_NUMBER,         /* a uint32_t */
    VALUE_NUMBER_OR_WORD, /* a uint32_t, or the row's `zero_word` */
    VALUE_PERCENT,        /* 0% to 100%, in a uint32_t */
    VALUE_BOOL,
    VALUE_WORD,    /* an enum, written as one of the row's `words` */
    VALUE_ADDRESS, /* a struct config_address; "none" is allowed if the row's `low` is 0 */
    VALUE_OTHER,   /* a known key whose value the caller reads */
    VALUE_LATER,   /* a key of a later version, which is refused with the row's `doc` as advice */
};

struct value_row {
    const char *key; /* "listen.peer" is the key `peer` inside the mapping `listen` */
    enum value_type type;
    enum feature feature; /* of a spec's key that the last release can't read */
    bool required, reloadable;
    bool unlisted;            /* released specs may have this key, but the manual leaves it out */
    bool may_be_null;         /* a required key must be written, but may have no value */
    bool by_name;             /* the value is a mapping from names to what the row describes */
    bool or_list;             /* the value may also be a list of such mappings, or `none` */
    bool or_text;             /* the value may also be a string instead of a mapping */
    size_t offset, size;      /* where the value is stored: VALUE_AT */
    uint64_t low, high;       /* the range of a duration or number, with both ends included */
    const char *const *words; /* the allowed words, in the enum's order and ending with NULL */
    const char *zero_word;    /* a word that is stored as 0 or as the empty text, such as "none" */
    const char *standard;     /* the default; without a default, the value stays zero */
    const char *doc;
    /* The remaining members, and `words`, describe a VALUE_OTHER for the reference page and the
     * schema. If none of them is set, the value is a string. */
    const struct value_table *table; /* a mapping with these keys */
    const struct value_table *items; /* the keys of a list's items, if they differ from `table` */
    const char *pattern;             /* a string that matches this regular expression */
    const char *schema;              /* the JSON Schema of any other value */
};

struct value_table {
    const struct value_row *rows;
    uint32_t count;
    const char *what; /* "a check": in messages */
};

/* Fragments of schemas. */
#define SCHEMA_NAME                                                                                \
    "{\"type\": \"string\", \"pattern\": \"^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$\", \"maxLength\": "   \
    "63}"
#define SCHEMA_TEXT "{\"type\": [\"string\", \"number\", \"boolean\"]}"
#define SCHEMA_STRING_OR_MAPPING "{\"type\": [\"string\", \"object\"]}"
#define SCHEMA_STATUSES "{\"type\": [\"integer\", \"string\", \"array\"]}"

#define VALUE_AT(type, member) .offset = offsetof(type, member), .size = sizeof(((type *)0)->member)

/* Sets of characters, for strspn. */
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

/* Stores the defaults in `into`, and then the mapping's values. An unknown key, a wrong value or a
 * missing key becomes a finding, and the default stays. A `mapping` that is NULL or empty counts as
 * a mapping without keys. Missing keys are reported at `place`. Returns false if the node is no
 * mapping. */
bool value_table_read(const struct value_table *table, const struct yaml_node *mapping,
                      const struct yaml_node *place, void *into, struct spec_findings *findings);

/* Some mappings must have exactly one of several keys, such as `alias`, `cname` or `values`. */
struct value_choice {
    const struct yaml_node *chosen; /* the value of the first such key in the table, or NULL */
    const struct yaml_node *second; /* the value of a second such key, which is a mistake */
    uint32_t row;                   /* the row of `chosen` */
};
/* Looks for the keys of the table's first `count` rows in the mapping. */
struct value_choice value_table_choose(const struct value_table *table, uint32_t count,
                                       const struct yaml_node *mapping);

/* Parses a node's text as the row says, and stores the value or adds a finding. */
void value_read_text(const struct value_row *row, const struct yaml_node *node, void *into,
                     struct spec_findings *findings);

/* Copies the key of an entry in a named list to `name`. If the key is not a name, adds a finding
 * and returns false. `what` is the kind of entry, such as "a backup". */
bool value_read_name(const struct yaml_node *entry, const char *what, char name[NAME_SIZE],
                     struct spec_findings *findings);

/* Returns whether a key's value is a reference to a secret, and adds a finding if it isn't. */
bool value_check_secret(const struct yaml_node *node, struct spec_findings *findings);

/* Returns the index of the text among `words`, which end with NULL, or else NONE_INDEX. */
uint32_t value_find_word(const char *const *words, const char *text);
#define IS_ONE_OF(text, ...)                                                                       \
    (value_find_word((const char *const[]){__VA_ARGS__, NULL}, text) != NONE_INDEX)
/* Whether the first `length` bytes of the text are exactly the word. */
bool value_is_word(const char *text, size_t length, const char *word);

/* Parses one value. Returns NULL, or `message` with what is wrong. */
#define VALUE_MESSAGE_SIZE 256
const char *value_parse(const struct value_row *row, const char *text, void *into,
                        char message[VALUE_MESSAGE_SIZE]);

/* Parses the first `length` bytes of the text as a number from low to high. */
#define VALUE_DIGITS_MAX 7
bool value_parse_digits(const char *text, size_t length, uint64_t low, uint64_t high,
                        uint64_t *ret);

/* Says which values the row takes, as in "1 to 20", "a name" or "observe, advise or auto". Returns
 * "" if there is nothing to say. The result may lie in `text`. */
const char *value_describe(const struct value_row *row, char text[VALUE_MESSAGE_SIZE]);

/* A Markdown table of the keys, with a column that says which are read again at a reload. */
void value_table_print(const struct value_table *table, struct buffer *out);
/* A Markdown list of the keys. */
void value_table_print_list(const struct value_table *table, struct buffer *out);
/* The keys as paragraphs of a manual page (troff, man macros). */
void value_table_print_manual(const struct value_table *table, struct buffer *out);
/* JSON Schema (draft 2020-12) of a mapping, with all that it holds. */
void value_table_print_schema(const struct value_table *table, struct buffer *out);

/* Parses host:port or [IPv6]:port, with a port from 1 to 65535. Returns false for any other
 * text. */
bool value_parse_address(const char *text, struct config_address *ret);

/* Adds a finding at the node. A `node` of NULL means the file as a whole. */
void find_at(struct spec_findings *findings, enum finding_severity severity,
             const struct yaml_node *node, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
#define find_error(findings, node, ...) find_at(findings, FINDING_ERROR, node, __VA_ARGS__)
#define find_warning(findings, node, ...) find_at(findings, FINDING_WARNING, node, __VA_ARGS__)

/* Points at the node's key if it has one, which suits a missing or superfluous entry. */
#define find_error_at_key(findings, node, ...) find_error(findings, key_or_node(node), __VA_ARGS__)
const struct yaml_node *key_or_node(const struct yaml_node *node);

#endif

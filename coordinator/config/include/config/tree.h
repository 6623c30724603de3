/* Reads a YAML document into a tree whose nodes know their line and column. Size, depth and the
 * number of nodes are limited for any input. Only mappings, sequences and plain text are supported.
 * Anchors, aliases, tags, several documents and duplicate keys are refused. */
#ifndef CONFIG_TREE_H
#define CONFIG_TREE_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "config/findings.h"

#define YAML_DEPTH_MAX 16
#define YAML_NODE_MAX 32768
#define YAML_KEY_MAX 1024 /* in one mapping */

enum yaml_kind { YAML_SCALAR, YAML_SEQUENCE, YAML_MAPPING };

struct yaml_node {
    enum yaml_kind kind;
    uint32_t line, column; /* from 1 */
    const char *text; /* UTF-8 without control characters but tab and newline; "" unless a scalar */
    /* Parts of a scalar's source that YAML drops, or NULL. `typed` is the text as it was typed, if
     * it has several lines. `comment` is the comment after unquoted text, including the blanks
     * before its `#`. */
    const char *typed, *comment;
    bool quoted;           /* scalar: 'x' or "x" or a block, so never null, true or a number */
    struct yaml_node *key; /* of a mapping's entry: a scalar; NULL elsewhere */
    struct yaml_node *first, *next; /* children in order; siblings */
    uint32_t count;                 /* children */
};

struct yaml_tree {
    struct yaml_node *root; /* NULL: empty document */
    void *memory;           /* all nodes and texts */
};

/* Turns the bytes of a YAML file into UTF-8 with Unix line ends and no byte order mark. The file
 * may have any encoding and line ends that libyaml reads. If it isn't text, adds a finding and
 * returns ERROR_INVALID. The caller frees `ret_text`, whose data is never NULL. */
enum error_code yaml_decode(const char *bytes, size_t size_bytes, struct buffer *ret_text,
                            struct spec_findings *findings);

/* Decodes and reads one document. After a mistake, adds a finding, leaves `ret` empty and returns
 * ERROR_INVALID. A duplicate key is the exception: it adds an error, the first value is kept, and
 * the result may be ERROR_OK. So callers must also check findings->error_count. */
enum error_code yaml_tree_read(const char *text, size_t size_bytes, size_t limit_bytes,
                               struct yaml_tree *ret, struct spec_findings *findings);
void yaml_tree_finish(struct yaml_tree *tree);

/* Returns the value of a key, or NULL if the key is missing or its value is written as `null` or
 * `~`, which is how tools write a value that is left out. Also returns NULL if `mapping` is NULL or
 * is no mapping, so calls can be nested. */
struct yaml_node *yaml_find(const struct yaml_node *mapping, const char *key);
/* Like yaml_find, but also finds a key whose value is `null`. */
struct yaml_node *yaml_find_entry(const struct yaml_node *mapping, const char *key);
/* Returns the first entry of a mapping or item of a list. Returns NULL if `node` is NULL. */
const struct yaml_node *yaml_first_child(const struct yaml_node *node);

/* Whether the node is NULL, or an unquoted scalar that is empty, `~` or `null`. */
bool yaml_is_null(const struct yaml_node *node);
/* Whether the node is written as `~` or `null`. An empty value doesn't count, because it may be an
 * oversight. */
bool yaml_says_null(const struct yaml_node *node);
/* Whether an optional value is absent: the node is NULL, is null, or says `none`. */
bool yaml_is_none(const struct yaml_node *node);

/* These two iterate over a value that may be a single item or a list of items. An empty list is
 * itself the only item, so that the caller reports it as a wrong value. */
const struct yaml_node *yaml_first_item(const struct yaml_node *value);
const struct yaml_node *yaml_next_item(const struct yaml_node *value, const struct yaml_node *item);

#endif

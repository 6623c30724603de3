/* Builds the tree of a YAML document from libyaml's events, and looks up its keys (see
 * config/tree.h). */
#include "config/tree.h"

#include <stdlib.h>
#include <string.h>

#include <yaml.h>

#include "base/arena.h"
#include "base/text.h"
#include "syntax.h"

/* Limits the memory of a tree. A node may come from a single byte of input, so the tree can be many
 * times larger than the text. */
#define TREE_MEMORY_MAX (16 * 1024 * 1024)

/* A mapping or sequence whose end has not been read yet. */
struct open_node {
    struct yaml_node *node, *last_child;
    struct yaml_node *key; /* the key of a mapping whose value comes next */
    bool is_duplicate;     /* the mapping already has that key, so the value is dropped */
};

struct builder {
    yaml_parser_t parser;
    struct arena *arena;
    struct spec_findings *findings;
    struct open_node stack[YAML_DEPTH_MAX];
    uint32_t depth;
    uint32_t node_count;
    struct yaml_node *root;
    uint32_t document_line;
    struct yaml_place place; /* of the last key or value */
    bool is_ascii;
    bool failed;
    bool out_of_memory; /* libyaml ran out of memory, and no finding was added yet */
};

static void fail_at(struct builder *b, const yaml_mark_t *mark, const char *message) {
    findings_add(b->findings, FINDING_ERROR, (uint32_t)mark->line + 1, (uint32_t)mark->column + 1,
                 "%s", message);
    b->failed = true;
}

static struct yaml_node *new_node(struct builder *b, const yaml_event_t *event,
                                  enum yaml_kind kind) {
    struct yaml_node *node =
        b->node_count < YAML_NODE_MAX ? arena_alloc(b->arena, sizeof *node) : NULL;
    if (node == NULL) {
        b->failed = true;
        if (!b->arena->out_of_memory) {
            fail_at(b, &event->start_mark, "too many values");
        }
        return NULL;
    }
    b->node_count++;
    node->kind = kind;
    node->text = "";
    node->line = (uint32_t)event->start_mark.line + 1;
    node->column = (uint32_t)event->start_mark.column + 1;
    return node;
}

/* Sets the root. Some tools write `---` at the end as well as at the start, so empty documents are
 * ignored. */
static void place_document(struct builder *b, struct yaml_node *node) {
    if (yaml_is_null(b->root)) {
        b->root = node;
    } else if (!yaml_is_null(node)) {
        findings_add(b->findings, FINDING_ERROR, b->document_line, 1,
                     "a second document: one file is one document");
        b->failed = true;
    }
}

/* Links a node into the tree: as the root, the next item of a sequence, or the value of the key
 * that was read last. */
static void place_node(struct builder *b, struct yaml_node *node) {
    if (b->depth == 0) {
        place_document(b, node);
        return;
    }
    struct open_node *parent = &b->stack[b->depth - 1];
    node->key = parent->key;
    parent->key = NULL;
    if (parent->is_duplicate) {
        return;
    }
    if (parent->last_child == NULL) {
        parent->node->first = node;
    } else {
        parent->last_child->next = node;
    }
    parent->last_child = node;
    parent->node->count++;
}

static bool waits_for_key(const struct builder *b) {
    return b->depth > 0 && b->stack[b->depth - 1].node->kind == YAML_MAPPING &&
           b->stack[b->depth - 1].key == NULL;
}

static void take_key(struct builder *b, struct yaml_node *key) {
    struct open_node *mapping = &b->stack[b->depth - 1];
    if (mapping->node->count >= YAML_KEY_MAX) {
        findings_add(b->findings, FINDING_ERROR, key->line, key->column, "too many keys");
        b->failed = true;
        return;
    }
    const struct yaml_node *first = yaml_find_entry(mapping->node, key->text);
    mapping->key = key;
    mapping->is_duplicate = first != NULL;
    if (first != NULL) {
        findings_add_repeated(b->findings, key->line, key->column, first->key->line,
                              "key '%.64s' is here twice", key->text);
    }
}

static const char *keep(struct builder *b, const char *text, size_t length) {
    char *copy = arena_alloc(b->arena, length + 1);
    if (copy == NULL) {
        b->failed = true;
        return NULL;
    }
    return memcpy(copy, text, length);
}

static void keep_what_is_dropped(struct builder *b, const yaml_event_t *event, const char *begin,
                                 struct yaml_node *node) {
    yaml_place_advance(&b->place, event->end_mark.index);
    const char *end = b->place.next;
    const char *sign = end;
    if (event->end_mark.line > event->start_mark.line) {
        node->typed = keep(b, begin, (size_t)(end - begin));
    }
    while (sign < b->place.end && (*sign == ' ' || *sign == '\t')) {
        sign++;
    }
    if (!node->quoted && sign < b->place.end && *sign == '#') {
        const char *line_end = memchr(sign, '\n', (size_t)(b->place.end - sign));
        node->comment = keep(b, end, (size_t)((line_end != NULL ? line_end : b->place.end) - end));
    }
}

static void on_scalar(struct builder *b, const yaml_event_t *event) {
    const char *text = (const char *)event->data.scalar.value;
    size_t length = event->data.scalar.length;
    yaml_scalar_style_t style = event->data.scalar.style;
    if (!text_is_utf8(text, length)) {
        fail_at(b, &event->start_mark, "a control character in a value");
        return;
    }
    yaml_place_advance(&b->place, event->start_mark.index);
    const char *begin = b->place.next;
    if (!b->is_ascii) {
        yaml_warn_of_lookalike(&b->place, event, b->findings);
    }
    /* Newlines at the end of a block (`|`, `>`) are no part of the value. The same holds for '...',
     * because PyYAML and yq write such a block in single quotes with empty lines. Only a "\n" in
     * double quotes is taken as intended. */
    while (style != YAML_DOUBLE_QUOTED_SCALAR_STYLE && length > 0 && text[length - 1] == '\n') {
        length--;
    }
    struct yaml_node *node = new_node(b, event, YAML_SCALAR);
    const char *copy = node == NULL ? NULL : keep(b, text, length);
    if (copy == NULL) {
        return;
    }
    node->text = copy;
    node->quoted = style != YAML_PLAIN_SCALAR_STYLE;
    keep_what_is_dropped(b, event, begin, node);
    if (waits_for_key(b)) {
        take_key(b, node);
    } else {
        place_node(b, node);
    }
}

static void on_begin(struct builder *b, const yaml_event_t *event, enum yaml_kind kind) {
    if (waits_for_key(b)) {
        fail_at(b, &event->start_mark,
                "a key must be plain text; if {{ }} belongs to a template, render it first");
        return;
    }
    if (b->depth == YAML_DEPTH_MAX) {
        fail_at(b, &event->start_mark, "nested too deeply");
        return;
    }
    struct yaml_node *node = new_node(b, event, kind);
    if (node != NULL) {
        place_node(b, node);
        b->stack[b->depth++] = (struct open_node){.node = node};
    }
}

/* Handles an event that begins a node, which must have neither an anchor nor a tag. */
static void on_node(struct builder *b, const yaml_event_t *event, enum yaml_kind kind,
                    const void *anchor, const void *tag) {
    if (anchor != NULL) {
        fail_at(b, &event->start_mark, "anchors (&name) are not allowed: write it out");
    } else if (tag != NULL) {
        fail_at(b, &event->start_mark, "tags (!name) are not allowed: write the plain value");
    } else if (kind == YAML_SCALAR) {
        on_scalar(b, event);
    } else {
        on_begin(b, event, kind);
    }
}

static void on_event(struct builder *b, const yaml_event_t *event) {
    switch (event->type) {
    case YAML_DOCUMENT_START_EVENT:
        b->document_line = (uint32_t)event->start_mark.line + 1;
        break;
    case YAML_SCALAR_EVENT:
        on_node(b, event, YAML_SCALAR, event->data.scalar.anchor, event->data.scalar.tag);
        break;
    case YAML_SEQUENCE_START_EVENT:
        on_node(b, event, YAML_SEQUENCE, event->data.sequence_start.anchor,
                event->data.sequence_start.tag);
        break;
    case YAML_MAPPING_START_EVENT:
        on_node(b, event, YAML_MAPPING, event->data.mapping_start.anchor,
                event->data.mapping_start.tag);
        break;
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        b->depth--;
        break;
    case YAML_ALIAS_EVENT:
        fail_at(b, &event->start_mark, "aliases (*name) are not allowed: write it out");
        break;
    default:
        break;
    }
}

static void build(struct builder *b, const char *text, size_t size_bytes) {
    b->place = (struct yaml_place){text, text + size_bytes, 0, 1, 1};
    b->is_ascii = true;
    for (size_t i = 0; i < size_bytes && b->is_ascii; i++) {
        b->is_ascii = (unsigned char)text[i] < 0x80;
    }
    if (!b->is_ascii) {
        yaml_warn_of_separator(b->place, b->findings);
    }
    yaml_parser_set_encoding(&b->parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&b->parser, (const unsigned char *)text, size_bytes);
    for (bool end = false; !end && !b->failed;) {
        yaml_event_t event;
        if (yaml_parser_parse(&b->parser, &event) == 0) {
            b->failed = true;
            b->out_of_memory = b->parser.error == YAML_MEMORY_ERROR;
            if (!b->out_of_memory) {
                yaml_tell_syntax_error(&b->parser, text, size_bytes, b->findings);
            }
            return;
        }
        end = event.type == YAML_STREAM_END_EVENT;
        on_event(b, &event);
        yaml_event_delete(&event);
    }
}

static enum error_code read_clean(const char *text, size_t size_bytes, struct yaml_tree *ret,
                                  struct spec_findings *findings) {
    struct arena *arena = malloc(sizeof *arena);
    struct builder b = {.arena = arena, .findings = findings};
    if (arena == NULL || yaml_parser_initialize(&b.parser) == 0) {
        free(arena);
        return findings_add_no_memory(findings);
    }
    arena_init(arena, TREE_MEMORY_MAX);
    build(&b, text, size_bytes);
    yaml_parser_delete(&b.parser);
    ret->memory = arena;
    if (b.failed) {
        bool out_of_memory = b.out_of_memory || arena->out_of_memory;
        yaml_tree_finish(ret);
        return out_of_memory ? findings_add_no_memory(findings) : ERROR_INVALID;
    }
    ret->root = b.root;
    return ERROR_OK;
}

enum error_code yaml_tree_read(const char *text, size_t size_bytes, size_t limit_bytes,
                               struct yaml_tree *ret, struct spec_findings *findings) {
    *ret = (struct yaml_tree){0};
    if (size_bytes > limit_bytes) {
        findings_add(findings, FINDING_ERROR, 0, 0, "%zu bytes: at most %zu are read", size_bytes,
                     limit_bytes);
        return ERROR_INVALID;
    }
    struct buffer clean = {0};
    enum error_code code = yaml_decode(text, size_bytes, &clean, findings);
    if (code == ERROR_OK) {
        code = read_clean(clean.data, clean.size_bytes, ret, findings);
    }
    buffer_forget(&clean); /* a kubeconfig holds secrets */
    return code;
}

void yaml_tree_finish(struct yaml_tree *tree) {
    if (tree->memory != NULL) {
        arena_forget(tree->memory);
        free(tree->memory);
    }
    *tree = (struct yaml_tree){0};
}

const struct yaml_node *yaml_first_child(const struct yaml_node *node) {
    return node == NULL ? NULL : node->first;
}

struct yaml_node *yaml_find_entry(const struct yaml_node *mapping, const char *key) {
    struct yaml_node *node =
        mapping != NULL && mapping->kind == YAML_MAPPING ? mapping->first : NULL;
    while (node != NULL && !text_equal(node->key->text, key)) {
        node = node->next;
    }
    return node;
}

struct yaml_node *yaml_find(const struct yaml_node *mapping, const char *key) {
    struct yaml_node *node = yaml_find_entry(mapping, key);
    return yaml_says_null(node) ? NULL : node;
}

bool yaml_is_null(const struct yaml_node *node) {
    return node == NULL || yaml_says_null(node) ||
           (node->kind == YAML_SCALAR && !node->quoted && node->text[0] == '\0');
}

bool yaml_says_null(const struct yaml_node *node) {
    return node != NULL && !node->quoted &&
           (text_equal(node->text, "~") || text_equal(node->text, "null"));
}

bool yaml_is_none(const struct yaml_node *node) {
    return yaml_is_null(node) || text_equal(node->text, "none");
}

const struct yaml_node *yaml_first_item(const struct yaml_node *value) {
    return value->kind == YAML_SEQUENCE && value->first != NULL ? value->first : value;
}

const struct yaml_node *yaml_next_item(const struct yaml_node *value,
                                       const struct yaml_node *item) {
    return item == value ? NULL : item->next;
}

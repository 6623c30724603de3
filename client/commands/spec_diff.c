/* noctuactl spec diff compares two texts of a spec key by key, so that order, comments and layout
 * don't matter. It needs the group only to fetch the group's own text. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "config/tree.h"
#include "commands.h"
#include "core/limits.h"

#define PATH_SIZE 512

struct line {
    char *path, *value;
    bool is_derived; /* computed, not written; shown only if both texts have it */
};

/* A spec as "services.nocturnal.policy.confirm" -> "30s", sorted by path. */
struct lines {
    struct line *items;
    size_t count, room;
    bool failed;
};

static void add_line(struct lines *lines, const char *path, const char *value, bool is_derived) {
    if (lines->count == lines->room) {
        size_t room = lines->room == 0 ? 64 : 2 * lines->room;
        struct line *grown = realloc(lines->items, room * sizeof *grown);
        if (grown == NULL) {
            lines->failed = true;
            return;
        }
        lines->items = grown;
        lines->room = room;
    }
    lines->items[lines->count++] =
        (struct line){allocate_text(path), allocate_text(value), is_derived};
}

static void walk(struct lines *lines, const struct yaml_node *node, const char *path) {
    if (node->kind == YAML_SCALAR || node->first == NULL) {
        add_line(lines, path,
                 node->kind == YAML_MAPPING    ? "{}"
                 : node->kind == YAML_SEQUENCE ? "[]"
                 : yaml_is_null(node)          ? "{}" /* an empty mapping, as far as keys go */
                                               : node->text,
                 false);
        return;
    }
    unsigned place = 0;
    for (const struct yaml_node *child = node->first; child != NULL; child = child->next) {
        char below[PATH_SIZE];
        if (child->key != NULL && yaml_says_null(child) && !text_equal(path, "regions")) {
            continue; /* null counts as left out, but a region needs no value */
        }
        int length = child->key != NULL ? snprintf(below, sizeof below, "%s%s%s", path,
                                                   path[0] == '\0' ? "" : ".", child->key->text)
                                        : snprintf(below, sizeof below, "%s[%u]", path, place++);
        lines->failed = lines->failed || length >= (int)sizeof below;
        walk(lines, child, below);
    }
}

static bool is_witness(const struct yaml_node *region) {
    const struct yaml_node *role = yaml_find(region, "role");
    return role != NULL && text_equal(role->text, "witness");
}

/* A service without `targets` prefers regions in the order of `regions`. This is the only place
 * where the order of keys matters, so add a line with that order. */
static void add_targets(struct lines *lines, const struct yaml_node *service,
                        const struct yaml_node *regions) {
    const struct yaml_node *home = yaml_find(service, "home");
    char path[PATH_SIZE];
    struct buffer order = {0};
    if (home == NULL || home->kind != YAML_SCALAR || yaml_find(service, "targets") != NULL) {
        return;
    }
    for (const struct yaml_node *region = regions->first; region != NULL; region = region->next) {
        if (!is_witness(region) && !text_equal(region->key->text, home->text)) {
            buffer_append_format(&order, "%s%s", order.size_bytes == 0 ? "" : ", ",
                                 region->key->text);
        }
    }
    (void)snprintf(path, sizeof path, "services.%s.targets", service->key->text);
    add_line(lines, path, order.data == NULL ? "" : order.data, true);
    buffer_finish(&order);
}

static void add_derived(struct lines *lines, const struct yaml_node *root) {
    const struct yaml_node *regions = yaml_find(root, "regions");
    const struct yaml_node *services = regions == NULL ? NULL : yaml_find(root, "services");
    if (services == NULL || services->kind != YAML_MAPPING || regions->kind != YAML_MAPPING) {
        return;
    }
    for (const struct yaml_node *service = services->first; service != NULL;
         service = service->next) {
        add_targets(lines, service, regions);
    }
}

static int compare_paths(const void *a, const void *b) {
    return strcmp(((const struct line *)a)->path, ((const struct line *)b)->path);
}

static void lines_finish(struct lines *lines) {
    for (size_t i = 0; i < lines->count; i++) {
        free(lines->items[i].path);
        free(lines->items[i].value);
    }
    free(lines->items);
}

/* Returns an exit code. */
static int lines_read(const char *name, const struct buffer *text, struct lines *ret) {
    struct spec_findings findings;
    struct yaml_tree tree;
    findings_init(&findings, name);
    if (yaml_tree_read(text->data == NULL ? "" : text->data, text->size_bytes, SPEC_TEXT_MAX, &tree,
                       &findings) != ERROR_OK) {
        spec_print_findings(&findings);
        return EXIT_USAGE;
    }
    if (tree.root != NULL) {
        walk(ret, tree.root, "");
        add_derived(ret, tree.root);
    }
    yaml_tree_finish(&tree);
    if (ret->failed) {
        return complain_with(EXIT_INTERNAL, "%s: too large, or a key is too long", name);
    }
    if (ret->count > 0) {
        qsort(ret->items, ret->count, sizeof ret->items[0], compare_paths);
    }
    return EXIT_DONE;
}

/* Adds a row if the two lines of a path differ. A line is NULL if its text lacks the path. */
static void add_difference(json_t *differences, const struct line *from, const struct line *to) {
    const struct line *either = from != NULL ? from : to;
    bool differs =
        from != NULL && to != NULL ? !text_equal(from->value, to->value) : !either->is_derived;
    if (differs) {
        json_t *row =
            json_pack("{ss ss? ss?}", "path", either->path, "from",
                      from == NULL ? NULL : from->value, "to", to == NULL ? NULL : to->value);
        (void)json_array_append_new(differences, row);
    }
}

/* Walks through both sorted lists at once, as a merge does. */
static json_t *compare(const struct lines *from, const struct lines *to) {
    json_t *differences = json_array();
    size_t i = 0;
    size_t j = 0;
    while (i < from->count || j < to->count) {
        int order = i == from->count ? 1
                    : j == to->count ? -1
                                     : strcmp(from->items[i].path, to->items[j].path);
        const struct line *old = order <= 0 ? &from->items[i++] : NULL;
        const struct line *new = order >= 0 ? &to->items[j++] : NULL;
        add_difference(differences, old, new);
    }
    return differences;
}

void spec_view_differences(const json_t *document, FILE *out) {
    const json_t *differences = json_object_get(document, "differences");
    for (size_t i = 0; i < json_array_size(differences); i++) {
        const json_t *row = json_array_get(differences, i);
        const char *path = field_text(row, "path");
        if (field_is_null(row, "from")) {
            (void)fprintf(out, "+ %s: %s\n", path, field_text(row, "to"));
        } else if (field_is_null(row, "to")) {
            (void)fprintf(out, "- %s: %s\n", path, field_text(row, "from"));
        } else {
            (void)fprintf(out, "~ %s: %s -> %s\n", path, field_text(row, "from"),
                          field_text(row, "to"));
        }
    }
}

int spec_compare(const char *old_name, const struct buffer *from, const char *new_name,
                 const struct buffer *to, json_t **ret_document) {
    struct lines old = {NULL, 0, 0, false};
    struct lines new = {NULL, 0, 0, false};
    int status = lines_read(old_name, from, &old);
    status = status == EXIT_DONE ? lines_read(new_name, to, &new) : status;
    if (status == EXIT_DONE) {
        json_t *differences = compare(&old, &new);
        status = json_array_size(differences) > 0 ? EXIT_DIFFERENCES : EXIT_DONE;
        *ret_document = json_pack("{so}", "differences", differences);
    }
    lines_finish(&old);
    lines_finish(&new);
    return status;
}

int run_spec_diff(const struct options *options) {
    struct buffer from;
    struct buffer to;
    json_t *document = NULL;
    buffer_init(&from, SPEC_TEXT_MAX);
    int status = spec_read(options->arguments[0], &to, NULL);
    if (status == EXIT_DONE) {
        status = options->against != NULL ? spec_read(options->against, &from, NULL)
                                          : spec_fetch(options, &from);
    }
    if (status == EXIT_DONE) {
        status = spec_compare(options->against != NULL ? options->against : "the group's spec",
                              &from, options->arguments[0], &to, &document);
    }
    output_result(options, document, spec_view_differences);
    buffer_finish(&from);
    buffer_finish(&to);
    return status;
}
